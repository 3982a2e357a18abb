/**
 * Compares every generated codec with protobuf-es, which reads the same descriptors and shares no code with Keelson.
 */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type DescMessage, fromBinary, toBinary, toJson } from '@bufbuild/protobuf'
import * as fc from 'fast-check'
import { DecodeError } from '../../src/generated/runtime/codec.ts'
import { isFullForm } from '../../test/support/full-form.ts'
import { allMessages, arbitraryMessage, codecOf, codecs, registry, toEs, unknownField } from './testing.ts'

/** Runs per message type (there are about 120). Set `SEED=7` for different inputs. */
const runs = { numRuns: isFullForm ? 25 : 8, seed: Number(process.env['SEED'] ?? 1) }

test('every message in proto/ has a codec, and every codec has a message', () => {
  const expected = allMessages().map((desc) => desc.typeName)
  const entries = [...codecs.keys()].filter((name) => !name.endsWith('.StatusesEntry')) // map entries have no descriptor of their own here
  assert.deepEqual(entries.sort(), expected.sort())
})

async function forEveryMessage(property: (desc: DescMessage) => fc.Property<unknown>): Promise<void> {
  for (const desc of allMessages()) {
    try {
      await fc.assert(property(desc) as fc.Property<[unknown]>, runs)
    } catch (cause) {
      throw new Error(`${desc.typeName}: ${String(cause)}`, { cause })
    }
  }
}

test('messages encode to the same bytes as with protobuf-es', async () => {
  await forEveryMessage((desc) =>
    fc.property(arbitraryMessage(desc), (message) => {
      const theirs = toBinary(desc, toEs(desc, message))
      assert.deepEqual(codecOf(desc).encode(message), Buffer.from(theirs))
      assert.equal(codecOf(desc).size(message), theirs.length)
    }),
  )
})

test('decoding returns the complete message with defaults filled in', async () => {
  await forEveryMessage((desc) =>
    fc.property(arbitraryMessage(desc), (message) => {
      const codec = codecOf(desc)
      const theirs = Buffer.from(toBinary(desc, toEs(desc, message)))
      const whole = codec.create(message)
      assert.deepEqual(codec.decode(theirs), whole)
      assert.deepEqual(codec.decode(codec.encode(whole)), whole)
    }),
  )
})

test('decoded messages have their properties in the same order as created ones', () => {
  for (const desc of allMessages()) {
    const codec = codecOf(desc)
    assert.deepEqual(Object.keys(codec.decode(Buffer.alloc(0)) as object), Object.keys(codec.create() as object))
  }
})

test('toJson matches the output of protobuf-es with proto field names', async () => {
  await forEveryMessage((desc) =>
    fc.property(arbitraryMessage(desc), (message) => {
      const theirs = toJson(desc, toEs(desc, message), { useProtoFieldName: true, registry })
      assert.deepEqual(codecOf(desc).toJson(message), theirs)
    }),
  )
})

test('fromJson accepts both proto and lowerCamelCase field names', async () => {
  await forEveryMessage((desc) =>
    fc.property(arbitraryMessage(desc), (message) => {
      const codec = codecOf(desc)
      const camelCased = toJson(desc, toEs(desc, message), { registry })
      assert.deepEqual(codec.fromJson(codec.toJson(message)), codec.create(message))
      assert.deepEqual(codec.fromJson(camelCased), codec.create(message))
    }),
  )
})

test('decoding ignores the bytes outside the given range', async () => {
  await forEveryMessage((desc) =>
    fc.property(arbitraryMessage(desc), fc.uint8Array({ maxLength: 20 }), fc.nat(), (message, around, cut) => {
      const codec = codecOf(desc)
      const bytes = codec.encode(message, around.length)
      const end = bytes.length - (cut % (bytes.length - around.length + 1))
      const outcome = outcomeOf(() => codec.decode(Buffer.concat([bytes, around]), around.length, end))
      assert.deepEqual(
        outcome,
        outcomeOf(() => codec.decode(Buffer.from(bytes.subarray(around.length, end)))),
      )
    }),
  )
})

/** Returns the decoded message, or 'refused' on a DecodeError. Other errors propagate. */
function outcomeOf(decode: () => unknown): unknown {
  try {
    return decode()
  } catch (error) {
    if (error instanceof DecodeError) return 'refused'
    throw error
  }
}

test('corrupt and random bytes are rejected with a DecodeError, or decoded as protobuf-es decodes them', async () => {
  const damage = fc.array(fc.tuple(fc.nat(), fc.nat(255)), { maxLength: 2 })
  const noise = fc.oneof(fc.constant(Buffer.alloc(0)), unknownField, fc.uint8Array({ maxLength: 30 }))
  let read = 0
  let refused = 0
  await forEveryMessage((desc) =>
    fc.property(arbitraryMessage(desc), damage, noise, (message, changes, tail) => {
      const codec = codecOf(desc)
      const bytes = Buffer.concat([codec.encode(message), tail])
      for (const [at, byte] of changes) if (bytes.length > 0) bytes[at % bytes.length] = byte
      const outcome = outcomeOf(() => codec.decode(bytes))
      if (outcome === 'refused') refused++
      else {
        read++
        // After a round trip through protobuf-es, the bytes must decode to the same message.
        assert.deepEqual(codec.decode(Buffer.from(toBinary(desc, fromBinary(desc, bytes)))), outcome)
      }
    }),
  )
  assert.ok(read > 100 && refused > 100, `${read} read, ${refused} refused`)
})

test('unknown fields are skipped at any position', async () => {
  await forEveryMessage((desc) =>
    fc.property(arbitraryMessage(desc), unknownField, unknownField, (message, before, behind) => {
      const codec = codecOf(desc)
      const bytes = Buffer.concat([before, codec.encode(message), behind])
      assert.deepEqual(codec.decode(bytes), codec.create(message))
    }),
  )
})

test('concatenated messages merge: later fields win, lists are appended, nested messages merge', async () => {
  await forEveryMessage((desc) =>
    fc.property(arbitraryMessage(desc), arbitraryMessage(desc), (first, second) => {
      const codec = codecOf(desc)
      const both = Buffer.concat([codec.encode(first), codec.encode(second)])
      assert.deepEqual(codec.decode(both), codec.decode(Buffer.from(toBinary(desc, fromBinary(desc, both)))))
    }),
  )
})
