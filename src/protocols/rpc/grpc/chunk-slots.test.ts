import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ChunkSlots } from './chunk-slots.ts'

/** Responses whose chunks have one byte. `step` sends the chunk that got its slot first. */
function responsesOf(sizes: readonly number[]) {
  const slots = new ChunkSlots()
  const responses = sizes.map((remainingBytes, id) => ({ id, remainingBytes }))
  const granted: typeof responses = []
  const completed: number[] = []
  for (const response of responses) slots.renew(response, () => granted.push(response))
  const step = () => {
    const response = granted.shift()
    assert.ok(response, 'a response has a slot')
    if (--response.remainingBytes > 0) return slots.renew(response, () => granted.push(response))
    completed.push(response.id)
    slots.remove(response)
  }
  return { slots, responses, granted, completed, step }
}

test('responses of equal size complete one after another', () => {
  const { completed, step } = responsesOf([100, 100, 100, 100])
  for (let i = 0; i < 110; i++) step()
  assert.deepEqual(completed, [0])
  for (let i = 110; i < 400; i++) step()
  assert.equal(completed.length, 4)
})

test('a small response overtakes a large one, which still makes progress', () => {
  const { responses, completed, step } = responsesOf([1000, 100])
  while (completed.length === 0) step()
  assert.deepEqual(completed, [1])
  assert.equal(responses[0]?.remainingBytes, 993)
})

test('responses that wait for their own windows do not block others, up to 16', () => {
  const { slots, granted } = responsesOf(Array(20).fill(100))
  assert.equal(granted.length, 1)
  for (const response of granted) slots.park(response)
  assert.equal(granted.length, 16)
  slots.remove(granted[0] as (typeof granted)[number])
  assert.equal(granted.length, 17)
})
