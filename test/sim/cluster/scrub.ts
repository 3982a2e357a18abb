/** Runs the real scrubber on the simulated disk. */
import { dirname } from 'node:path'
import type { Files } from '../../../src/platform/io/files.ts'
import type { VerifyFiles } from '../../../src/server/member/scrub/verify-files.ts'
import { findFault } from '../../../src/storage/engine/damage.ts'
import { verifySegment } from '../../../src/storage/wal/verify-segment.ts'
import type { Machine } from './machine.ts'
import { badBlockFault, readBadBlock, readFailure } from './platform/bad-block.ts'
import type { Process } from './platform/scheduler.ts'
import type { World } from './world.ts'

const scrubWaitMs = 60_000

/** Takes the place of the worker thread. Segments go through the real verifier, and tables are modeled. */
export function simulatedVerifier(owner: Process, files: Files): VerifyFiles {
  return async function* (job, signal) {
    for (const file of job.files) {
      await owner.sleep(owner.entropy.below(30))
      signal.throwIfAborted()
      const fault =
        file.kind === 'segment'
          ? await findFault(() => verifySegment(files, file))
          : (await readBadBlock(files, dirname(file.path))) && badBlockFault
      signal.throwIfAborted()
      const isUnreadable = owner.hasReadErrors()
      yield { file, fault: isUnreadable ? readFailure().message : fault, isUnreadable }
    }
  }
}

/** Like `keelsonctl doctor --scrub`. Does nothing unless the member serves clients. */
export function startScrub({ runLog }: World, machine: Machine): void {
  const { process } = machine
  process?.soon(async () => {
    const scrubber = process.methods && machine.member?.background.scrubber
    if (scrubber === undefined) return
    scrubber.scrubNow({ background: false })
    const { complete, damage, repaired } = await scrubber.waitForStatus(scrubWaitMs)
    if (complete) runLog.count('scrubs completed')
    if (damage.some((each) => each.includes(`: ${badBlockFault}`))) runLog.count('scrubs that report bad rows')
    if (repaired.length > 0) runLog.count('scrubs that replace a segment')
  })
}
