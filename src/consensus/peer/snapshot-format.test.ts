import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { test } from 'node:test'
import { SnapshotError, SnapshotReader, SnapshotWriter } from './snapshot-format.ts'

const parts = ['metadata', 'first', 'a second chunk of more than one block', 'third'].map((text) => Buffer.from(text))

/** @param switchAt the first part that may use the fast digest */
function encode(switchAt: number): Buffer {
  const writer = new SnapshotWriter()
  const encoded = parts.flatMap((part, i) => {
    writer.mayUseFastDigest = i >= switchAt
    return [writer.encodeLengthPrefix(part), part]
  })
  return Buffer.concat([...encoded, writer.end()])
}

/** Returns undefined if the snapshot is rejected or incomplete. */
function decode(body: Buffer): Buffer[] | undefined {
  const reader = new SnapshotReader({ chunkBytesMax: 100 })
  try {
    const decoded = [...body].flatMap((byte) => reader.feed(Buffer.of(byte)))
    return reader.isComplete ? decoded : undefined
  } catch (error) {
    if (error instanceof SnapshotError) return undefined
    throw error
  }
}

test('without an announcement, the digest is the SHA-256 that release 0.6 expects', () => {
  const body = encode(parts.length)
  assert.deepEqual(body.subarray(-32), createHash('sha256').update(body.subarray(0, -32)).digest())
})

test('every flipped bit is detected, wherever the sender switches to the fast digest', () => {
  for (let switchAt = 1; switchAt <= parts.length; switchAt++) {
    const body = encode(switchAt)
    assert.deepEqual(decode(body), parts)
    for (let bit = 0; bit < 8 * body.length; bit++) {
      const flipped = Buffer.from(body)
      flipped.writeUInt8(body.readUInt8(bit >> 3) ^ (1 << (bit & 7)), bit >> 3)
      assert.equal(decode(flipped), undefined, `bit ${bit}, switch at part ${switchAt}`)
    }
  }
})
