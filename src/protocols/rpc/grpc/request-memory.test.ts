import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ManualLoop } from '../../../../test/support/fakes/event-loop.ts'
import { BrokenInvariant } from '../../../base/assert.ts'
import { Resources } from '../../../resources/resources.ts'
import { RequestMemory } from './request-memory.ts'

const MiB = 1024 * 1024
const client = { id: 'heavy', connection: {} }

function scene() {
  const loop = new ManualLoop()
  const { memory } = new Resources(loop.soon)
  memory.requests.limitBytes = 8 * MiB
  return { loop, pools: memory, memory: new RequestMemory(memory, MiB) }
}

test("the pool follows a connection's bytes up and down, and never below zero", () => {
  const { pools, memory } = scene()
  let held = 0
  for (const change of [10, 5, -8, -7, 3, -3]) {
    memory.add(client, change)
    held += change
    assert.deepEqual([pools.requests.usedBytes, pools.requests.clientCount], [held, Math.sign(held)])
  }
  assert.throws(() => memory.add(client, -1), BrokenInvariant)
})

test('each restriction begins above its threshold, and only for a heavy client', () => {
  const thresholdsMiB = [
    ['mayWidenWindow', 1],
    ['needsNarrowWindow', 2],
    ['mustRejectBlockingCall', 4],
    ['mustRejectCall', 8],
    ['mustDropMessage', 13],
  ] as const
  for (const [rule, mib] of thresholdsMiB) {
    const { memory } = scene()
    const unrestricted = rule === 'mayWidenWindow'
    memory.add(client, mib * MiB)
    assert.equal(memory[rule](client), unrestricted, rule)
    memory.add(client, 1)
    assert.deepEqual(
      [memory[rule](client), memory[rule]({ ...client, id: 'light' })],
      [!unrestricted, unrestricted],
      rule,
    )
  }
})

test('an upload waits until the pool can hold all of it', () => {
  const { loop, pools, memory } = scene()
  let admitted = 0
  const [first] = [1, 2].map(() => memory.admitUpload(client, pools.uploads.limitBytes / 2, () => admitted++))
  loop.settle()
  assert.deepEqual([admitted, memory.areUploadsWaiting], [1, true])
  first?.release()
  loop.settle()
  assert.deepEqual([admitted, memory.areUploadsWaiting], [2, false])
})
