import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setImmediate } from 'node:timers/promises'
import { ManualLoop } from '../../../../test/support/fakes/event-loop.ts'
import { Resources } from '../../../resources/resources.ts'
import type { UnaryCall } from '../calls/service.ts'
import { ClientRead } from './client-read.ts'

const MiB = 1024 * 1024

function scene() {
  const loop = new ManualLoop()
  const resources = new Resources(loop.soon)
  const { memory } = resources
  memory.limitBytes = 32 * MiB
  const onCancel: (() => void)[] = []
  const call: Partial<UnaryCall<never>> = {
    metadata: () => undefined,
    onCancel: (listener) => void onCancel.push(listener),
  }
  const open = () => new ClientRead(resources, call as UnaryCall<never>)
  return {
    loop,
    memory,
    onCancel,
    open,
    usedMiB: () => [memory.usedFor('responses') / MiB, memory.usedFor('large-reads') / MiB],
  }
}

test('a read holds one reservation at a time, and enlarges it only while memory is plentiful', async () => {
  const { open, usedMiB } = scene()
  const read = open()
  await read.reserve(4 * MiB)
  assert.deepEqual([read.tryResize(5 * MiB), usedMiB()], [false, [4, 0]])
  assert.deepEqual([read.tryResize(2 * MiB), usedMiB()], [true, [2, 0]])
  read.hold(9 * MiB)
  assert.deepEqual(usedMiB(), [0, 9])
  read.release()
  assert.deepEqual([read.tryResize(MiB), usedMiB()], [false, [0, 0]])
})

test('a read that waits for memory continues when it is freed, or fails when its call is canceled', async () => {
  const { loop, memory, onCancel, open, usedMiB } = scene()
  const holder = open()
  const canceled = open()
  const patient = open()
  for (const read of [holder, open(), open(), open()]) read.hold(6.25 * MiB)
  const rejected = canceled.reserve(MiB)
  const granted = patient.reserve(2 * MiB)
  assert.equal(holder.blocksOthers, true)
  onCancel[0]?.()
  await assert.rejects(Promise.race([rejected, setImmediate()]), { reason: 'Canceled' })
  canceled.release()
  holder.release()
  loop.settle()
  assert.equal(await Promise.race([granted, setImmediate('waiting')]), undefined)
  assert.deepEqual([usedMiB(), memory.waiting], [[20.75, 0], 0])
})
