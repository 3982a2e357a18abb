import assert from 'node:assert/strict'
import { test } from 'node:test'
import { RowCounter } from '../../storage/engine/applied.ts'
import { Alarms, type AlarmType } from './alarms.ts'

const nospace = 1
const corrupt = 2

test('an alarm is stored once, returned on each activation, and cleared only by its member and type', () => {
  const alarms = new Alarms(new RowCounter())
  assert.deepEqual(alarms.activate(7n, nospace), [{ memberId: 7n, alarm: nospace }])
  assert.equal(alarms.takeOps().length, 1)
  assert.deepEqual(alarms.activate(7n, nospace), [{ memberId: 7n, alarm: nospace }])
  assert.equal(alarms.takeOps().length, 0)
  assert.deepEqual(alarms.deactivate(0n, nospace), [])
  assert.deepEqual(alarms.deactivate(7n, corrupt), [])
  assert.equal(alarms.has(nospace), true)
  assert.deepEqual(alarms.deactivate(7n, nospace), [{ memberId: 7n, alarm: nospace }])
  assert.equal(alarms.has(nospace), false)
})

test('alarms can be listed by type or all together', () => {
  const alarms = new Alarms(new RowCounter())
  alarms.activate(1n, nospace)
  alarms.activate(2n, corrupt)
  alarms.activate(0n, corrupt)
  assert.deepEqual(
    alarms.list(corrupt).map(({ memberId }) => memberId),
    [2n, 0n],
  )
  assert.equal(alarms.list().length, 3)
  assert.equal(alarms.has(corrupt), true)
})

test('the written rows restore the same alarms and row counts, including unknown types', async () => {
  const counts = new RowCounter()
  const alarms = new Alarms(counts)
  alarms.activate((1n << 64n) - 1n, nospace)
  alarms.activate(1n, nospace)
  alarms.activate(1n, corrupt)
  alarms.activate(1n, -5 as AlarmType)
  alarms.deactivate(1n, nospace)
  const rows = new Map<string, { key: Buffer; value: Buffer }>()
  for (const { key, value } of alarms.takeOps()) {
    if (value === undefined) rows.delete(key.toString('hex'))
    else rows.set(key.toString('hex'), { key, value })
  }
  const restoredCounts = new RowCounter()
  const restored = new Alarms(restoredCounts)
  await restored.restore({
    async *scan() {
      yield [...rows.values()]
    },
  })
  assert.deepEqual(restored.list(), alarms.list())
  assert.equal(counts.of('alarms'), 3)
  assert.deepEqual(restoredCounts.toRowCounts(), counts.toRowCounts())
})
