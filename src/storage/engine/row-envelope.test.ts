import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import {
  finishPackedRow,
  getRowNote,
  maxKeyBytes,
  RowSealer,
  sealWithNote,
  trailerBytes,
  unsealRow,
  unsealValue,
} from './row-envelope.ts'

const bytes = (maxLength: number, minLength = 0) =>
  fc.uint8Array({ minLength, maxLength }).map((array) => Buffer.from(array))

test('a row round-trips', async () => {
  const sealer = new RowSealer()
  await fc.assert(
    fc.property(bytes(40, 1), bytes(400), (key, value) => {
      const sealed = sealer.seal(key, value)
      assert.deepEqual({ ...unsealRow(sealed) }, { key, value })
      assert.deepEqual(unsealValue(key, sealed), value)
      assert.equal(unsealValue(Buffer.concat([key, key]), sealed), undefined, 'a row of another key')
    }),
  )
})

test('a row larger than the scratch buffer, with the longest key, round-trips', () => {
  const sealer = new RowSealer()
  const key = Buffer.alloc(maxKeyBytes, 'k')
  const value = Buffer.alloc(1 << 20, 'v')
  assert.deepEqual({ ...unsealRow(sealer.seal(key, value)) }, { key, value })
  assert.throws(() => sealer.seal(Buffer.alloc(maxKeyBytes + 1), value), /a key fits into its row/)
})

test('adding a note leaves the key and value unchanged', async () => {
  const sealer = new RowSealer()
  await fc.assert(
    fc.property(bytes(40, 1), bytes(400), bytes(200), (key, value, note) => {
      const packed = Buffer.concat([value, key, Buffer.alloc(trailerBytes)])
      finishPackedRow(packed, key.length)
      const sealed = sealWithNote(packed, note)
      assert.deepEqual({ ...unsealRow(sealed) }, { key, value })
      assert.deepEqual(getRowNote(sealed), note)
      assert.equal(getRowNote(sealer.seal(key, value)), undefined)
    }),
  )
})

test('every bit flip and truncation is detected', () => {
  const sealed = Buffer.from(new RowSealer().seal(Buffer.from('key'), Buffer.from('the value')))
  for (let bit = 0; bit < sealed.length * 8; bit++) {
    const damaged = Buffer.from(sealed)
    damaged[bit >> 3] = (damaged[bit >> 3] ?? 0) ^ (1 << (bit & 7))
    assert.equal(unsealRow(damaged), undefined, `bit ${bit}`)
  }
  for (let length = 0; length < sealed.length; length++) assert.equal(unsealRow(sealed.subarray(0, length)), undefined)
})
