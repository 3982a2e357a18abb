import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { existsSync } from 'node:fs'
import { readFile, writeFile } from 'node:fs/promises'
import { test } from 'node:test'
import { fullFormOnly } from '../../../../test/support/full-form.ts'
import { startHosts, type TestHost, until } from '../../../../test/support/host-cluster.ts'
import { SimulatedClock } from '../../../../test/support/simulated/clock.ts'
import type { Files } from '../../../platform/io/files.ts'
import { realFiles } from '../../../platform/io/real-files.ts'
import { Wal } from '../../../storage/wal/wal.ts'

const GiB = 2 ** 30

/** Starts a new segment after a snapshot marker, in a stopped member's log. Returns the previous segment's path. */
async function closeSegment(member: TestHost): Promise<string> {
  const options = { files: realFiles, clock: new SimulatedClock(), directory: member.path('wal') }
  const { wal, snapshot, entries } = await Wal.open(options)
  const { index, term } = entries.at(-1) ?? snapshot
  await wal.markSnapshot({ ...snapshot, index, term })
  const { path, sequence } = wal.segments.at(-1) ?? assert.fail()
  await wal.retire(sequence)
  await wal.close()
  return path
}

test('a member whose state does not open deletes its kept log to make room for a snapshot', {
  skip: fullFormOnly,
}, async () => {
  await using cluster = await startHosts(['a', 'b', 'c'], { storageEngine: 'rocksdb' })
  const { a, b } = cluster
  await b.stop()
  const kept = await closeSegment(b)
  const contents = await readFile(kept)
  await b.start()
  await b.put('later')
  await b.loseState()
  await closeSegment(b)
  // No member was behind, so the segment was released.
  await writeFile(kept, contents)
  for (let i = 0; i < 10; i++) await a.put(`large/${i}`, randomBytes(1 << 20).toString('base64'))
  await a.host.member.machine.drain()
  await a.host.member.machine.engine.memtables?.flush()
  // As with a store of gigabytes, the snapshot does not fit, although the start finds that the disk is not nearly full.
  const freeBytes = async (path: string): Promise<number> => (path === b.path() && existsSync(kept) ? 0 : GiB)
  const started = Promise.allSettled([b.start({ files: { ...realFiles, freeBytes } })])
  await until('b has tried a repair', () => /repaired the state|no space for a snapshot/.test(b.log))
  assert.doesNotMatch(b.log, /no space for a snapshot/)
  assert.equal((await started)[0].status, 'fulfilled')
})

test('a member starts on a disk that an unfinished snapshot has filled', async () => {
  await using cluster = await startHosts(['a'])
  const { a } = cluster
  await a.stop()
  const delivered = a.path('state.copy.delivered')
  await realFiles.makeDirectory(delivered)
  const files: Files = {
    ...realFiles,
    freeBytes: async () => (existsSync(delivered) ? 0 : GiB),
    open: async (path, options) => {
      if (options.mode === 'read' || !path.startsWith(a.path('wal')) || !existsSync(delivered))
        return realFiles.open(path, options)
      throw Object.assign(new Error('ENOSPC: no space left on device'), { code: 'ENOSPC' })
    },
  }
  await a.start({ files })
})
