import assert from 'node:assert/strict'
import { test } from 'node:test'
import { assertRelations, limits, peerLimits } from './limits.ts'

test('a window that is as large as the queue behind it is a broken invariant', () => {
  const inflightBytes = { ...limits.inflightBytes, bound: limits.peerLog.bound }
  assert.throws(() => assertRelations({ ...limits, inflightBytes }), /peerLog has room for the appends in flight/)
})

test("a peer's queue has room for a full window and the largest request", () => {
  const requestBytes = 100 * 2 ** 20
  assert.ok((peerLimits(requestBytes).logQueueBytes ?? 0) > limits.inflightBytes.bound + requestBytes)
})

test('the relations must also hold under the lowest memory limit', () => {
  const writeBehind = { ...limits.writeBehind, memoryFraction: 1 / 1024 }
  assert.throws(() => assertRelations({ ...limits, writeBehind }), /writeBehind has room for one applied batch/)
})
