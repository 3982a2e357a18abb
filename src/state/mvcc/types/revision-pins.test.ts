import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setImmediate } from 'node:timers/promises'
import { BrokenInvariant } from '../../../base/assert.ts'
import { RevisionPins } from './revision-pins.ts'

test('a compaction notifies and waits for every pin below its revision, including a late one', async () => {
  const pins = new RevisionPins()
  const events: string[] = []
  const pin = (revision: number, name: string) => pins.pin(revision, () => events.push(name))
  pin(5, 'not below')
  pin(3, 'released')()
  const unpinEarly = pin(4, 'early')
  const compaction = pins.waitUntilUnpinned(5).then(() => events.push('compacted'))
  const unpinLate = pin(4, 'late')
  unpinEarly()
  await setImmediate()
  assert.deepEqual(events, ['early', 'late'])
  unpinLate()
  await Promise.race([compaction, setImmediate()])
  assert.deepEqual([events.at(-1), pins.size], ['compacted', 1])
  assert.throws(unpinLate, BrokenInvariant)
})

test('closing ends current and later waits', async () => {
  const pins = new RevisionPins()
  pins.pin(1)
  const early = pins.waitUntilUnpinned(2)
  pins.close()
  const both = Promise.all([early, pins.waitUntilUnpinned(2)]).then(() => 'ended')
  assert.equal(await Promise.race([both, setImmediate('waiting')]), 'ended')
})
