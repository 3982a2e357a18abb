import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { SimulatedClock } from '../../../../test/support/simulated/clock.ts'
import { hedgedRequest } from './hedged-request.ts'

function askAll(...urls: string[]) {
  const clock = new SimulatedClock()
  const open = new Map<string, { resolve: (response: number) => void; reject: (error: Error) => void }>()
  const failed: string[] = []
  const result = hedgedRequest(urls, {
    clock,
    request: (url) => new Promise<number>((resolve, reject) => open.set(url, { resolve, reject })),
    onFailure: (url) => failed.push(url),
  })
  const refuse = (url: string): Promise<void> => {
    open.get(url)?.reject(new Error('refused'))
    return nextTurn()
  }
  return { clock, open, failed, result, refuse }
}

// Found by the member simulation: seed 3401732 at b464159.
test('the next peer is queried after one second of silence, immediately after a failure, and never after a response', async () => {
  const { clock, open, failed, result, refuse } = askAll('a', 'b', 'c', 'd')
  clock.advance(999)
  assert.deepEqual([...open.keys()], ['a'])
  clock.advance(1)
  await refuse('b')
  assert.deepEqual([...open.keys()], ['a', 'b', 'c'])
  open.get('c')?.resolve(7)
  assert.deepEqual(await result, { url: 'c', response: 7 })
  await refuse('a')
  assert.deepEqual([open.size, failed, clock.nextTimerMs], [3, ['b'], undefined])
})

test("a slow peer's response is used if all later peers have failed", async () => {
  const { clock, open, result, refuse } = askAll('a', 'b')
  clock.advance(1_000)
  await refuse('b')
  open.get('a')?.resolve(7)
  assert.deepEqual(await result, { url: 'a', response: 7 })
})

test('the result is undefined if all peers fail or there are none', async () => {
  const { result, refuse } = askAll('a', 'b')
  await refuse('a')
  await refuse('b')
  assert.equal(await result, undefined)
  assert.equal(await askAll().result, undefined)
})
