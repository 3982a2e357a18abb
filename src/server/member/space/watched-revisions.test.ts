import assert from 'node:assert/strict'
import { test } from 'node:test'
import { WatchedRevisions } from './watched-revisions.ts'

const nothing = Number.MAX_SAFE_INTEGER

/** A member at revision 500 that has no watcher. */
function createMember() {
  const time = { ms: 0 }
  const store = { revision: 500, compactRevision: 100 }
  const hub = { watchersOfAllKeys: 0, sparingRevision: Number.POSITIVE_INFINITY }
  const parts = { clock: { monotonicMs: () => time.ms }, machine: { store, hub } }
  const watched = new WatchedRevisions(parts as unknown as ConstructorParameters<typeof WatchedRevisions>[0])
  return { time, store, hub, watched }
}

test("a snapshot's revision stays needed when older history is compacted, until its watch begins", () => {
  const { store, hub, watched } = createMember()
  watched.onSnapshot()
  Object.assign(store, { revision: 900, compactRevision: 300 })
  watched.onSnapshot()
  assert.equal(watched.readOwn(), 499)
  store.compactRevision = 600
  assert.equal(watched.readOwn(), 899)
  hub.watchersOfAllKeys++
  assert.equal(watched.readOwn(), nothing)
})

test("a snapshot's revision stays needed for a minute after its reader's last progress", () => {
  const { time, watched } = createMember()
  const onProgress = watched.onSnapshot()
  time.ms = 50_000
  onProgress()
  time.ms = 100_000
  assert.equal(watched.readOwn(), 499)
  time.ms = 111_000
  assert.equal(watched.readOwn(), nothing)
})

test('all history is needed for a minute after a watch over all keys has closed', () => {
  const { time, hub, watched } = createMember()
  hub.watchersOfAllKeys++
  watched.tick()
  hub.watchersOfAllKeys--
  assert.equal(watched.readOwn(), 100)
  time.ms = 61_000
  assert.equal(watched.readOwn(), nothing)
})
