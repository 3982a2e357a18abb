import assert from 'node:assert/strict'
import { test } from 'node:test'
import { assertRelations, limits } from './limits.ts'

test('a window that is larger than the queue behind it is a broken invariant', () => {
  const inflightBytes = { ...limits.inflightBytes, bound: limits.peerLog.bound + 1 }
  assert.throws(() => assertRelations({ ...limits, inflightBytes }), /peerLog has room for the appends in flight/)
})

test('the relations must also hold under the lowest memory limit', () => {
  const writeBehind = { ...limits.writeBehind, memoryFraction: 1 / 1024 }
  assert.throws(() => assertRelations({ ...limits, writeBehind }), /writeBehind has room for one applied batch/)
})
