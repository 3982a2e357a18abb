import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setImmediate } from 'node:timers/promises'
import { OpenRequests, silentBeatsMax } from './open-requests.ts'

function openMany(count: number) {
  const requests = new OpenRequests()
  const timedOut: number[] = []
  const opened = Array.from({ length: count }, (_, i) =>
    requests.open({ isLimited: true, onTimeout: () => timedOut.push(i) }),
  )
  return { requests, opened, timedOut }
}

test('only a request without a sign of life times out, however long the others run', () => {
  const { requests, opened, timedOut } = openMany(3)
  const [receiving, pending] = opened
  assert.ok(receiving && pending)
  for (let beat = 1; beat <= 100; beat++) {
    requests.beat()
    assert.deepEqual(timedOut, beat < silentBeatsMax ? [] : [2])
    receiving.noteProgress()
    requests.confirm([pending.number])
  }
})

test('four calls are sent at a time, and the others wait in order for as long as the member responds', async () => {
  const { requests, opened, timedOut } = openMany(6)
  const sent: number[] = []
  for (const [i, { turn }] of opened.entries()) void turn.then(() => sent.push(i))
  for (let beat = 0; beat < 100; beat++) {
    requests.beat()
    requests.confirm(opened.slice(0, 4).map(({ number }) => number))
  }
  await requests.open({ isLimited: false, onTimeout: assert.fail }).turn
  opened[1]?.close()
  await setImmediate()
  assert.deepEqual([sent, timedOut], [[0, 1, 2, 3, 4], []])
})

test('at a silent member, the queued calls time out together with the sent ones', () => {
  const { requests, timedOut } = openMany(10)
  for (let beat = 0; beat < silentBeatsMax; beat++) requests.beat()
  assert.equal(timedOut.length, 10)
  assert.ok(requests.isEmpty)
})
