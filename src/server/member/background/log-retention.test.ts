import assert from 'node:assert/strict'
import { test } from 'node:test'
import { LogRetention } from './log-retention.ts'

const MiB = 2 ** 20
/** Entries 1 to 1,000 are on disk, and each takes 1 MiB. Memory needs the entries after 990. */
const history = {
  bytes: 1000 * MiB,
  firstIndex: 1,
  firstIndexWithin: (bytes: number) => Math.max(1, 1001 - Math.floor(bytes / MiB)),
  freeCache: () => {},
  read: () => 'unavailable' as const,
}

const cases = [
  { name: 'what the slowest member lacks', replicated: 700, releasable: 700 },
  { name: 'at most a quarter of the store', replicated: 0, releasable: 500 },
  { name: 'more for the receiver of a snapshot', replicated: 0, pinnedMiB: 800, releasable: 200 },
  { name: 'at most a quarter of the free space beyond a reserve', replicated: 0, freeMiB: 712, releasable: 700 },
  { name: 'nothing for a small store', replicated: 0, storeMiB: 255, releasable: 990 },
  { name: 'nothing while all members are up to date', replicated: 995, releasable: 990 },
]
for (const { name, replicated, storeMiB = 2000, freeMiB = 1e6, pinnedMiB = 0, releasable } of cases) {
  test(`the log on disk retains ${name}`, async () => {
    const retention = new LogRetention({
      history,
      storeBytes: () => storeMiB * MiB,
      freeDiskBytes: async () => freeMiB * MiB,
    })
    await retention.refresh(pinnedMiB * MiB)
    assert.equal(retention.releasableIndex(990, replicated), releasable)
  })
}

test('a nearly full disk retains nothing, because even one old entry would keep its whole segment', async () => {
  // The current segment has 6 MiB. Only deleting the previous one makes room for the writes until the next truncation.
  const retention = new LogRetention({
    history: { ...history, bytes: 70 * MiB, firstIndex: 931 },
    storeBytes: () => 2000 * MiB,
    freeDiskBytes: async () => 10 * MiB,
  })
  await retention.refresh(0)
  assert.equal(retention.releasableIndex(995, 0), 995)
})

test('the log is kept for a member only if its next entry is on disk and the budget suffices', async () => {
  const retention = new LogRetention({
    history: { ...history, firstIndex: 11 },
    storeBytes: () => 2000 * MiB,
    freeDiskBytes: async () => 1e6 * MiB,
  })
  assert.equal(retention.read(11), 'compacted')
  await retention.refresh(0)
  assert.deepEqual(
    [retention.keeps(10, 500 * MiB), retention.keeps(9, 1), retention.keeps(10, 501 * MiB)],
    [true, false, false],
  )
  assert.equal(retention.read(11), 'unavailable')
})
