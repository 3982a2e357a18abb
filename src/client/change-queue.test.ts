import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setImmediate as turn } from 'node:timers/promises'
import { type CacheChange, ChangeQueue, unmergedChangesMax } from './change-queue.ts'

const change = (key: string, previous?: string, value?: string): CacheChange => ({ key, value, previous })

/** Returns a queue whose handler does not finish its first call until `first` is settled. */
function createBlockedQueue() {
  const first = Promise.withResolvers<void>()
  const closed = new AbortController()
  const calls: CacheChange[] = []
  const errors: unknown[] = []
  const handler = (each: CacheChange) => calls.push(each) === 1 && first.promise
  const queue = new ChangeQueue(handler, (error) => errors.push(error), closed.signal)
  return { queue, first, closed, calls, errors }
}

test('a synchronous handler gets each change at once', () => {
  const values: unknown[] = []
  const queue = new ChangeQueue(({ value }) => values.push(value), assert.ifError, new AbortController().signal)
  for (const each of [change('k', '0', '1'), change('k', '1', '1'), change('k', '1', '2')]) queue.add(each)
  assert.deepEqual(values, ['1', '2'])
})

test('changes wait in order for a slow handler, and continue after it has failed', async () => {
  const { queue, first, calls, errors } = createBlockedQueue()
  const changes = [change('k', '0', '1'), change('k', '1', '2'), change('other', undefined, '1'), change('k', '2')]
  for (const each of changes) queue.add(each)
  await turn()
  assert.equal(calls.length, 1)
  first.reject('failure')
  await turn()
  assert.deepEqual([calls, errors], [changes, ['failure']])
})

test('a long backlog is merged by key, and still leads from each value to the latest', async () => {
  const { queue, first, calls } = createBlockedQueue()
  const last = 3 * unmergedChangesMax
  for (let i = 1; i <= last; i++) {
    queue.add(change('k', String(i - 1), String(i)))
    queue.add(change(`brief/${i}`, undefined, ''))
    queue.add(change(`brief/${i}`, ''))
  }
  first.resolve()
  await turn()
  assert.ok(calls.length <= unmergedChangesMax + 3, `${calls.length} calls`)
  const applied = new Map([['k', '0']])
  for (const { key, value, previous } of calls) {
    assert.equal(previous, applied.get(key))
    if (value === undefined) applied.delete(key)
    else applied.set(key, value)
  }
  assert.deepEqual([...applied], [['k', String(last)]])
})

test('closing drops the waiting changes', async () => {
  const { queue, first, closed, calls } = createBlockedQueue()
  queue.add(change('k', '0', '1'))
  queue.add(change('k', '1', '2'))
  closed.abort()
  first.resolve()
  await turn()
  assert.equal(calls.length, 1)
})
