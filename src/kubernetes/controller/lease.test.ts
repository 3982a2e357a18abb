import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ControllerLease } from './lease.ts'
import type { LeaseClient, LeaseRecord } from './model/kube.ts'

class FakeLease implements LeaseClient {
  now: LeaseRecord | undefined
  away = false
  #version = 0

  async read(): Promise<LeaseRecord | undefined> {
    if (this.away) throw new Error('the API server is away')
    return this.now
  }

  async write(lease: Omit<LeaseRecord, 'version'>, over: LeaseRecord | undefined): Promise<boolean> {
    if (this.away) throw new Error('the API server is away')
    if (over?.version !== this.now?.version) return false
    this.#version++
    this.now = { ...lease, version: String(this.#version) }
    return true
  }
}

function world() {
  const lease = new FakeLease()
  let nowMs = 0
  const clock = {
    monotonicMs: () => nowMs,
    wallMs: () => nowMs,
    setTimer: () => ({ cancel: () => undefined }),
    every: () => ({ cancel: () => undefined }),
  }
  const elector = (identity: string): ControllerLease =>
    new ControllerLease({
      lease,
      clock,
      identity,
      durationMs: 15_000,
      renewDeadlineMs: 10_000,
      onLeading: () => undefined,
      onError: () => undefined,
    })
  const a = elector('a')
  const b = elector('b')
  /** Advances the clock while these electors try to acquire or renew the lease. */
  const live = async (seconds: number, ...who: ControllerLease[]): Promise<void> => {
    for (let second = 0; second < seconds; second += 2) {
      for (const each of who) await each.hold()
      nowMs += 2_000
    }
  }
  return { lease, a, b, live }
}

test('the first controller acquires the lease and the second waits', async () => {
  const { a, b, live } = world()
  await live(60, a, b)
  assert.deepEqual([a.leading, b.leading], [true, false])
})

test('when the holder stops, the other controller takes over after the lease expires', async () => {
  const { a, b, live, lease } = world()
  await live(10, a, b)
  await live(14, b)
  assert.equal(b.leading, false)
  await live(4, b)
  assert.equal(b.leading, true)
  assert.equal(lease.now?.transitions, 1)
  // The previous holder notices that it has lost the lease.
  await live(2, a)
  assert.equal(a.leading, false)
})

test('a holder that cannot renew stops leading before another controller can take over', async () => {
  const { a, b, live, lease } = world()
  await live(10, a, b)
  lease.away = true
  await live(8, a, b)
  assert.equal(a.leading, true)
  await live(4, a, b)
  assert.deepEqual([a.leading, b.leading], [false, false])
  lease.away = false
  await live(2, a, b)
  assert.equal(a.leading, true)
})

test('resigning lets the other controller take over immediately', async () => {
  const { a, b, live } = world()
  await live(10, a, b)
  await a.release()
  await live(2, b)
  assert.deepEqual([a.leading, b.leading], [false, true])
})
