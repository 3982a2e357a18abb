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
  memory.limitBytes = 16 * MiB
  return { pool: memory, memory: new RequestMemory(memory) }
}

test("the pool follows a connection's bytes up and down, and never below zero", () => {
  const { pool, memory } = scene()
  let held = 0
  for (const change of [10, 5, -8, -7, 3, -3]) {
    memory.add(client, change)
    held += change
    assert.deepEqual([pool.usedBytes, pool.clientCount], [held, Math.sign(held)])
  }
  assert.throws(() => memory.add(client, -1), BrokenInvariant)
})

test('each restriction begins above its threshold, and only for a heavy client', () => {
  const thresholdsMiB = [
    ['mayWidenWindow', 1],
    ['needsNarrowWindow', 2],
    ['mustRejectBlockingCall', 4],
    ['mustRejectCall', 8],
    ['mustDropMessage', 18],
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
