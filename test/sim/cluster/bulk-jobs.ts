/**
 * Runs bulk jobs on the member's own thread instead of a worker thread. The seed decides how long a job takes to start,
 * whether it fails, and whether a received file is damaged before it is verified.
 */
import { join } from 'node:path'
import type { Files } from '../../../src/platform/io/files.ts'
import { type BulkJob, type RunningJob, runJob } from '../../../src/server/member/bulk/jobs.ts'
import { countRows } from '../../../src/storage/engine/applied.ts'
import { damageError } from '../../../src/storage/engine/damage.ts'
import { openEngine } from '../../../src/storage/engine/open.ts'
import { readBadBlock } from './platform/bad-block.ts'
import type { Process } from './platform/scheduler.ts'
import type { RunLog } from './run-log.ts'

interface JobContext {
  readonly owner: Process
  readonly files: Files
  readonly runLog: RunLog
}

export function startSimulatedJob(job: BulkJob, { owner, files, runLog }: JobContext): RunningJob {
  const { entropy } = owner
  const isVerification = job.task.kind === 'verify'
  async function* run(): AsyncGenerator<Buffer> {
    await owner.sleep(entropy.below(entropy.chance(0.1) ? 1_000 : 50))
    if (entropy.chance(0.05)) throw new Error('the simulated thread cannot start')
    // The real job verifies every block, including those without a live row.
    if (isVerification && (await readBadBlock(files, job.directory))) throw damageError(job.directory, 'a bad block')
    const isDamaged = isVerification && entropy.chance(0.2)
    if (isDamaged) await damageOneFile(job.directory, files, owner)
    try {
      await using engine = await openEngine({ kind: 'rocksdb', directory: job.directory, files })
      yield* runJob(job, engine, isVerification ? await countRows(engine) : undefined)
    } catch (error) {
      if (isDamaged) runLog.count('damaged file snapshots rejected')
      throw error
    }
    if (isVerification) runLog.count('file snapshots verified')
  }
  const output = run()
  return { output, stop: async () => void (await output.return(undefined)) }
}

async function damageOneFile(directory: string, files: Files, { entropy }: Process): Promise<void> {
  const names = await files.list(directory)
  const path = join(directory, names[entropy.below(names.length)] ?? '')
  const bytes = await files.readFile(path)
  const at = entropy.below(bytes.length)
  const file = await files.open(path, { mode: 'write' })
  await file.write([Buffer.of(~bytes.readUInt8(at))], at)
  await file.close()
}
