import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { Slab } from '../../../base/slab.ts'
import { KeyValue as Codec } from '../../../generated/mvccpb/kv.ts'
import { revisionKey } from '../../../storage/engine/keyspace.ts'
import { sealPackedRow, unsealRow } from '../../../storage/engine/row-envelope.ts'
import { decodeRow, encodeRow, encodeTombstone, packRow, packTombstone } from './row.ts'

const number = fc.oneof(
  fc.maxSafeNat(),
  fc.integer({ min: 1, max: 300 }),
  fc.constantFrom(2 ** 28 - 1, 2 ** 28, 2 ** 32, 2 ** 35),
)
const keyValue = fc.record({
  key: fc.uint8Array({ minLength: 1, maxLength: 300 }).map((bytes) => Buffer.from(bytes).toString('latin1')),
  createRevision: number.filter((n) => n > 0),
  modRevision: number.filter((n) => n > 0),
  version: number.filter((n) => n > 0),
  value: fc.uint8Array({ maxLength: 300 }).map((bytes) => Buffer.from(bytes)),
  lease: fc.oneof(fc.constant(0n), fc.bigInt({ min: 1n, max: 2n ** 63n - 1n })),
})

test('a row matches the output of the generated protobuf codec and round-trips', async () => {
  const property = fc.property(keyValue, (kv) => {
    const row = encodeRow(kv.key, kv.createRevision, kv.modRevision, kv.version, kv.value, kv.lease)
    assert.deepEqual(row, Codec.encode(kv))
    assert.deepEqual(decodeRow(row), { ...kv })
  })
  await fc.assert(property, { seed: 3 })
})

test('a tombstone row contains only the key', () => {
  assert.deepEqual(encodeTombstone('key \xff'), Buffer.from('\x0a\x05key \xff', 'latin1'))
  assert.equal(decodeRow(encodeTombstone('key')).modRevision, 0)
})

test('a truncated row or an unknown field fails an assertion', () => {
  const row = encodeRow('key', 1, 2, 3, Buffer.from('value'), 7n)
  for (const length of [1, 3, 6, row.length - 4, row.length - 1]) {
    assert.throws(() => decodeRow(row.subarray(0, length)), { name: 'BrokenInvariant' })
  }
  assert.throws(() => decodeRow(Buffer.from([0x3a, 0])), { name: 'BrokenInvariant' })
})

test("rows packed for the storage engine contain the same bytes under their revisions' keys", async () => {
  const slab = new Slab()
  const property = fc.property(keyValue, fc.nat(1000), (kv, sub) => {
    const { key, createRevision, modRevision, version, value, lease } = kv
    const packed = packRow(slab, key, createRevision, modRevision, sub, version, value, lease)
    const tombstone = packTombstone(slab, key, modRevision, sub)
    for (const each of [packed, tombstone]) {
      assert.equal(unsealRow(each), undefined, 'not sealed yet')
      sealPackedRow(each)
    }
    const row = encodeRow(key, createRevision, modRevision, version, value, lease)
    assert.deepEqual({ ...unsealRow(packed) }, { key: revisionKey(modRevision, sub), value: row })
    assert.deepEqual(
      { ...unsealRow(tombstone) },
      { key: revisionKey(modRevision, sub, true), value: encodeTombstone(key) },
    )
  })
  await fc.assert(property, { seed: 4 })
})
