/** The follower against real members, with a copy that only records what it receives. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setImmediate } from 'node:timers/promises'
import { eventually } from '../../../test/support/eventually.ts'
import { LongLink } from '../../../test/support/long-link.ts'
import { openRemote } from '../../../test/support/remote-cluster.ts'
import { type Clock, realClock } from '../../platform/io/clock.ts'
import { TestServer } from '../../testing/test-server.ts'
import type { Copy, FollowState } from './copy.ts'
import { HistoryMismatch } from './errors.ts'
import { Follower } from './follower.ts'
import { RevisionStream } from './revision-stream.ts'

function createCopy(checkHistory: Copy['checkHistory'] = async () => undefined) {
  const copy: Copy & { changes: number } = {
    revision: 1,
    compactRevision: 0,
    checkHistory,
    changes: 0,
    append: async ({ events }) => void Object.assign(copy, { revision: events.at(-1)?.kv?.modRevision }),
    listLeases: () => [],
    getLeaseTtl: () => undefined,
    updateLeases: async () => void copy.changes++,
    compact: async () => void copy.changes++,
    updateQuotas: async () => void copy.changes++,
    checkAlarms: async () => true,
    hasAuth: () => false,
    copyAuth: async () => void copy.changes++,
  }
  return copy
}

test('a member that hangs is left for one that has a quorum, and a renewal on it fails as an outage', async () => {
  await using server = await TestServer.start({ members: 3 })
  const { id } = await server.client({ requestTimeoutMs: 60_000 }).leases.grant(3600)
  await using link = await LongLink.start(server.endpoints.map((url) => Number(new URL(url).port)))
  using remote = openRemote(link.urls)
  const first = await eventually('a member is chosen', () => remote.member())
  link.proxies[link.urls.indexOf(first.endpoint)]?.hold('both')
  // Without the monitor, the renewal would fail with `Timeout`.
  await assert.rejects(first.renew(id), { name: 'RpcError', code: 14 })
  const renew = async () => (await remote.member()).renew(id)
  assert.equal(await eventually('another member renews the lease', renew), 3600)
})

test('the follower reports when it is up to date, and when it is not', async () => {
  await using server = await TestServer.start()
  const { revision } = (await server.client({ requestTimeoutMs: 60_000 }).kv.put('key', 'value')).header
  await using link = await LongLink.start([Number(new URL(server.endpoint).port)])
  using remote = openRemote(link.urls)
  const copy = createCopy()
  const states: FollowState[] = []
  const follower = new Follower({
    remote,
    copy,
    observer: { onState: (state) => states.push(state) },
    clock: realClock,
  })
  const failed = assert.rejects(follower.run(new AbortController().signal))
  await eventually('the copy is current', () => follower.state === 'current' || undefined)
  assert.deepEqual([states[0], copy.revision], ['behind', revision])
  link.hold()
  await eventually('the stall is noticed', () => follower.state !== 'current' || undefined)
  link.cut()
  await failed
  assert.equal(states.at(-1), 'disconnected')
})

test('the next revision is not read while a large one is appended', async (t) => {
  const valueBytes = 17 * 1024 * 1024
  await using server = await TestServer.start({ flags: [`--max-request-bytes=${2 * valueBytes}`] })
  const client = server.client({ requestTimeoutMs: 60_000, requestBytesMax: 2 * valueBytes })
  using remote = openRemote(server.endpoints)
  const read = t.mock.method(RevisionStream.prototype, 'read')
  const copy = createCopy()
  let nowMs = 0
  const follower = new Follower({ remote, copy, observer: {}, clock: { ...realClock, monotonicMs: () => nowMs } })
  const { append } = copy
  let readsDuringAppend: number | undefined
  copy.append = async (...args) => {
    if (copy.revision === 1) {
      await client.kv.put('next', '')
      // A change of the state wakes the task that reads.
      nowMs += 5_000
      await eventually('the copy is behind', () => follower.state === 'behind' || undefined)
      await setImmediate()
      readsDuringAppend = read.mock.callCount()
    }
    await append(...args)
  }
  const stop = new AbortController()
  const stopped = assert.rejects(follower.run(stop.signal))
  await eventually('the copy is current', () => follower.state === 'current' || undefined)
  await client.kv.put('large', Buffer.alloc(valueBytes))
  await eventually('both revisions are copied', () => copy.revision === 3 || undefined)
  stop.abort()
  await stopped
  assert.equal(readsDuringAppend, 1)
})

test('nothing is copied from a source with another history', async () => {
  await using server = await TestServer.start()
  await server.client({ requestTimeoutMs: 60_000 }).kv.put('key', 'value')
  using remote = openRemote(server.endpoints)
  const copy = createCopy(() => Promise.reject(new HistoryMismatch('another history')))
  const follower = new Follower({ remote, copy, observer: {}, clock: realClock })
  await assert.rejects(follower.run(new AbortController().signal), HistoryMismatch)
  assert.deepEqual([copy.revision, copy.changes], [1, 0])
})

test('the history is checked again on an open connection, less often if that is slow, until it differs', async () => {
  await using server = await TestServer.start()
  using remote = openRemote(server.endpoints)
  // The test fires the timers of ten minutes or more. All other timers are real.
  const longTimers: { ms: number; run: () => void }[] = []
  let skippedMs = 0
  const clock: Clock = {
    ...realClock,
    monotonicMs: () => realClock.monotonicMs() + skippedMs,
    setTimer(ms, run) {
      if (ms < 600_000) return realClock.setTimer(ms, run)
      longTimers.push({ ms, run })
      return { cancel: () => undefined }
    },
  }
  const checks: string[] = []
  const copy = createCopy(async (_source, isNewConnection) => {
    checks.push(isNewConnection ? 'new' : 'periodic')
    if (checks.length === 2) skippedMs += 2_000
    if (checks.length === 3) throw new HistoryMismatch('another history')
  })
  const follower = new Follower({ remote, copy, observer: {}, clock })
  const failed = assert.rejects(follower.run(new AbortController().signal), HistoryMismatch)
  const first = await eventually('a check is scheduled', () => longTimers[0])
  assert.deepEqual([first.ms, checks], [600_000, ['new']])
  first.run()
  const second = await eventually('the next check is scheduled', () => longTimers[1])
  assert.ok(second.ms >= 2_000_000, `a check of 2 s is repeated after ${second.ms} ms`)
  second.run()
  await failed
  assert.deepEqual([checks, follower.state], [['new', 'periodic', 'periodic'], 'disconnected'])
})
