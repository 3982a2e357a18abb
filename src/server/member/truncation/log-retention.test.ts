import assert from 'node:assert/strict'
import { test } from 'node:test'
import { LogRetention, type LogRetentionOptions } from './log-retention.ts'

const MiB = 2 ** 20
const noPin = Number.POSITIVE_INFINITY
/** Entries 1 to 1,000 are on disk, and each takes 1 MiB. Memory needs the entries after 990. */
const history = {
  bytes: 1000 * MiB,
  firstIndex: 1,
  firstIndexWithin: (bytes: number) => Math.max(1, 1001 - Math.floor(bytes / MiB)),
  freeCache: () => {},
  read: () => 'unavailable' as const,
}

async function retentionOf({ storeMiB = 2000, freeMiB = 1e6 }, overrides: Partial<LogRetentionOptions> = {}) {
  const sizes = { storeBytes: () => storeMiB * MiB, freeDiskBytes: async () => freeMiB * MiB }
  const retention = new LogRetention({ history, keepEntries: 5000, ...sizes, ...overrides })
  await retention.refresh()
  return retention
}

const cases = [
  { name: 'what the slowest member lacks, and its last entry', replicated: 700, releasable: 699 },
  { name: 'at most a quarter of a large store', releasable: 500 },
  { name: 'at most 256 MiB for a store of 500 MiB', storeMiB: 500, releasable: 744 },
  { name: "at most a small store's size", storeMiB: 100, releasable: 900 },
  { name: 'at most 64 MiB for an empty store', storeMiB: 0, releasable: 936 },
  { name: 'everything that the receiver of a snapshot lacks', storeMiB: 0, pinned: 100, releasable: 99 },
  { name: 'at most half of the spare space, even for that receiver', pinned: 100, freeMiB: 112, releasable: 700 },
  { name: 'nothing if snapshots of a small store are forced', keepEntries: 4999, storeMiB: 255, releasable: 990 },
  { name: 'the entries after a forced snapshot', keepEntries: 0, storeMiB: 1, pinned: 100, releasable: 99 },
  { name: 'the usual amount for a large store with few catch-up entries', keepEntries: 0, releasable: 500 },
  { name: 'nothing while all members are up to date', replicated: 995, releasable: 990 },
]
for (const { name, replicated = 0, pinned = noPin, keepEntries = 5000, releasable, ...sizes } of cases) {
  test(`the log on disk retains ${name}`, async () => {
    assert.equal((await retentionOf(sizes, { keepEntries })).releasableIndex(990, replicated, pinned), releasable)
  })
}

test('a nearly full disk retains nothing, because even one old entry would keep its whole segment', async () => {
  const retention = await retentionOf({ freeMiB: 442 }, { history: { ...history, bytes: 70 * MiB, firstIndex: 931 } })
  assert.equal(retention.releasableIndex(995, 0, 940), 995)
  assert.equal(retention.read(940, noPin), 'unavailable', 'what is on disk is still sent')
})

test('the disk replaces memory for a pin only if it has the next entry, and enough room', async () => {
  const retention = await retentionOf({ freeMiB: 512 }, { history: { ...history, bytes: 200 * MiB, firstIndex: 11 } })
  assert.deepEqual(
    [retention.keeps(10, 100 * MiB), retention.keeps(9, 1), retention.keeps(10, 101 * MiB)],
    [true, false, false],
  )
})

test('forced snapshots leave the log to their receivers, and a disputed log is sent to no member', async () => {
  const forced = await retentionOf({ storeMiB: 1 }, { keepEntries: 10 })
  assert.deepEqual(
    [forced.read(11, noPin), forced.read(11, 11), forced.read(11, 10)],
    ['compacted', 'compacted', 'unavailable'],
  )
  assert.equal((await retentionOf({}, { isWithheld: () => true })).read(11, 10), 'compacted')
})
