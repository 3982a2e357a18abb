import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import type { Entry } from '../../../consensus/raft/entry.ts'
import { newMessage } from '../../../consensus/raft/message.ts'
import { CatchUpAppends } from './catch-up-appends.ts'

const appendBytes = 16 * 1024 * 1024
/** The message and its entry count 200 bytes each. */
const data = Buffer.alloc(appendBytes - 400)

function appendOf(index: number) {
  const entry: Entry = { type: 'normal', term: 1, index, data }
  return newMessage({ type: 'MsgApp', to: 1n, index: index - 1, entries: [entry] })
}

test('appends wait in order while 32 MiB are unapplied, and are dropped while 128 MiB wait', async () => {
  const steps = fc.array(fc.constantFrom('receive', 'receive', 'take', 'apply'), { minLength: 50 })
  await fc.assert(
    fc.property(steps, (drawn) => {
      const queue = new CatchUpAppends()
      const held: number[] = []
      const unapplied: number[] = []
      let dropped = 0
      const step = (index: number): void => {
        queue.onStepped(appendOf(index), index)
        unapplied.push(index)
      }
      const actions = {
        receive(index: number) {
          const mustWait = held.length > 0 || unapplied.length >= 2
          assert.equal(queue.hold(appendOf(index)), mustWait)
          if (!mustWait) step(index)
          else if (held.length < 8) held.push(index)
          else dropped++
        },
        take() {
          const index = unapplied.length < 2 ? held.shift() : undefined
          assert.equal(queue.take()?.entries[0]?.index, index)
          if (index !== undefined) step(index)
        },
        apply: () => queue.onApplied(unapplied.shift() ?? 0),
      }
      for (const [i, action] of drawn.entries()) {
        actions[action](i + 1)
        assert.deepEqual(
          [queue.heldBytes, queue.unappliedBytes, queue.dropped],
          [held.length * appendBytes, unapplied.length * appendBytes, dropped],
        )
      }
    }),
  )
})

test('uncommitted and empty appends are not counted, and one apply can free several others', () => {
  const queue = new CatchUpAppends()
  for (const index of [1, 2, 3]) queue.onStepped(appendOf(index), 2)
  queue.onStepped({ ...appendOf(2), entries: [] }, 2)
  assert.equal(queue.unappliedBytes, 2 * appendBytes)
  queue.onApplied(2)
  assert.equal(queue.unappliedBytes, 0)
})
