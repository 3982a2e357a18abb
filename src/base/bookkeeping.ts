/**
 * Assertions for the counters of queues and pools. Call them wherever a counter is reduced. A counter that drifts
 * otherwise shows only much later, as a queue that is always full or a limit that never applies.
 */
import { assert } from './assert.ts'

/** Asserts that a counter is neither negative nor NaN. */
export function assertCount(name: string, count: number): void {
  assert(count >= 0, 'a counter is not negative', name, count)
}

/** Asserts that neither counter of a queue is negative, and that an empty queue has size 0. Sizes must be integers. */
export function assertQueue(name: string, length: number, size: number): void {
  if (length > 0 && size >= 0) return
  assertCount(name, length)
  assertCount(name, size)
  assert(length > 0 || size === 0, 'an empty queue holds nothing', name, size)
}
