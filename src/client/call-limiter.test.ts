import assert from 'node:assert/strict'
import { test } from 'node:test'
import { CallLimiter } from './call-limiter.ts'

test('50,000 calls started at once all run, in order and with limited concurrency', async () => {
  const turns = new CallLimiter()
  const begun: number[] = []
  let inProgress = 0
  let most = 0
  const call = async (i: number): Promise<void> => {
    const end = await turns.acquire(undefined)
    begun.push(i)
    most = Math.max(most, ++inProgress)
    await new Promise((resolve) => setImmediate(resolve))
    inProgress--
    end()
  }
  const all = Array.from({ length: 50_000 }, (_, i) => i)
  await Promise.all(all.map(call))
  assert.equal(most, 256)
  assert.deepEqual(begun, all)
})

test('a waiting call can be aborted, and the next call takes its place', async () => {
  const turns = new CallLimiter()
  const ends = await Promise.all(Array.from({ length: 256 }, () => turns.acquire(undefined)))
  const stop = new AbortController()
  const late = turns.acquire(stop.signal)
  const next = turns.acquire(undefined)
  stop.abort(new Error('enough'))
  await assert.rejects(late, /enough/)
  ends[0]?.()
  const end = await next
  end()
  for (const each of ends.slice(1)) each()
  await assert.rejects(turns.acquire(stop.signal), /enough/)
})

test('no call is sent until all calls started with it are queued', async () => {
  const turns = new CallLimiter()
  let started = 0
  const begun = Array.from({ length: 300 }, async () => {
    // Like a real call, each takes a moment to start.
    await undefined
    started++
    const end = await turns.acquire(undefined)
    assert.equal(started, 300)
    end()
  })
  await Promise.all(begun)
})
