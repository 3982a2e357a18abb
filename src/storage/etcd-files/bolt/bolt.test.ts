import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import type { OpenFile } from '../../../platform/io/files.ts'
import type { Row } from '../../engine/engine.ts'
import { BoltCorruptError, BoltReader } from './reader.ts'
import { type BoltShape, BoltWriter, boltFileBytes } from './writer.ts'

type Buckets = Readonly<Record<string, readonly Row[]>>

/** An in-memory file. */
function fileOf(bytes: Buffer): OpenFile {
  const refuse = (): Promise<never> => Promise.reject(new Error('only read here'))
  const read = async (buffer: Buffer, position: number): Promise<number> => bytes.subarray(position).copy(buffer)
  return { read, write: refuse, sync: refuse, truncate: refuse, close: async () => undefined }
}

function fill(writer: BoltWriter, buckets: Buckets): BoltShape {
  for (const [name, rows] of Object.entries(buckets)) {
    writer.beginBucket(name)
    for (const { key, value } of rows) writer.add(key, value)
  }
  return writer.finish()
}

function bytesOf(buckets: Buckets): Buffer {
  const shape = fill(new BoltWriter(), buckets)
  const writer = new BoltWriter(shape)
  fill(writer, buckets)
  const bytes = Buffer.concat(writer.takePages())
  assert.equal(bytes.length, boltFileBytes(shape))
  return bytes
}

async function readAll(bytes: Buffer): Promise<Buckets> {
  const reader = await BoltReader.open(fileOf(bytes), bytes.length)
  const found: Record<string, Row[]> = {}
  for (const name of reader.buckets) {
    const rows: Row[] = []
    for await (const chunk of reader.scan(name)) rows.push(...chunk.map(({ key, value }) => ({ key, value })))
    assert.deepEqual((await reader.last(name))?.key, rows.at(-1)?.key)
    found[name] = rows
  }
  return found
}

const size = fc.oneof(
  { weight: 9, arbitrary: fc.nat(300) },
  { weight: 1, arbitrary: fc.integer({ min: 4_000, max: 20_000 }) },
)
const rows = fc
  .uniqueArray(fc.uint8Array({ minLength: 1, maxLength: 600 }), {
    selector: (key) => Buffer.from(key).toString('latin1'),
  })
  .chain((keys) =>
    fc
      .array(size, { minLength: keys.length, maxLength: keys.length })
      .map((sizes) =>
        keys
          .map((key, i) => ({ key: Buffer.from(key), value: Buffer.alloc(sizes[i] ?? 0, i) }))
          .sort((a, b) => a.key.compare(b.key)),
      ),
  )

test('bolt: rows round-trip in key order, with buckets sorted by name', async () => {
  await fc.assert(
    fc.property(fc.dictionary(fc.stringMatching(/^[a-z]{1,9}$/), rows, { noNullPrototype: true }), async (buckets) => {
      const sorted = Object.fromEntries(Object.entries(buckets).sort(([a], [b]) => (a < b ? -1 : 1)))
      assert.deepEqual(await readAll(bytesOf(buckets)), sorted)
    }),
    { numRuns: 60 },
  )
})

/** Enough rows for a tree of three levels. */
const many = Array.from({ length: 60_000 }, (_, i) => ({
  key: Buffer.from(`key-${String(i).padStart(16, '0')}`),
  value: Buffer.of(i & 255),
}))

test('bolt: a multi-level tree round-trips', async () => {
  assert.deepEqual(await readAll(bytesOf({ key: many, nothing: [] })), { key: many, nothing: [] })
})

function sizedBytesOf(key: readonly Row[], bytesOff = 0): Buffer {
  const bytes = key.reduce((sum, row) => sum + row.key.length + row.value.length, bytesOff)
  const size = { rows: key.length, bytes, keyBytes: key[0]?.key.length ?? 0 }
  const counter = new BoltWriter()
  counter.beginBucket('key', size)
  const shape = counter.finish()
  const writer = new BoltWriter(shape)
  writer.beginBucket('key', size)
  for (const row of key) writer.add(row.key, row.value)
  writer.finish()
  const file = Buffer.concat(writer.takePages())
  assert.equal(file.length, boltFileBytes(shape))
  return file
}

test('bolt: a bucket of known size fits in the pages reserved without reading its rows', async () => {
  // With key, element and header, this is one byte over a page boundary, which wastes the most space in a leaf.
  const worst = 33 * 4096 + 1 - 1_500 - 32
  const sizes = fc.array(fc.oneof(size, fc.constant(worst), fc.nat(300_000)), { maxLength: 30, size: 'max' })
  await fc.assert(
    fc.property(sizes, async (valueBytes) => {
      const key = valueBytes.map((bytes, i) => ({ key: Buffer.alloc(1_500, i), value: Buffer.alloc(bytes, i) }))
      assert.deepEqual(await readAll(sizedBytesOf(key)), { key })
    }),
    { numRuns: 30, examples: [[[]], [Array(30).fill(worst)]] },
  )
  assert.ok(sizedBytesOf(many).length < 1.05 * bytesOf({ key: many }).length)
})

test('bolt: a bucket larger than its declared size is an error', () => {
  assert.throws(() => sizedBytesOf(many, -500_000), /the bucket key is \d+ pages larger than announced/)
})

test('bolt: corruption raises its own error type or only changes values, and a truncated file is rejected', async () => {
  const bytes = bytesOf({ key: many.slice(0, 300) })
  await fc.assert(
    fc.property(fc.nat(bytes.length - 1), fc.integer({ min: 1, max: 255 }), async (at, bits) => {
      const damaged = Buffer.from(bytes)
      damaged[at] = (damaged[at] ?? 0) ^ bits
      await readAll(damaged).catch((error: unknown) => assert.ok(error instanceof BoltCorruptError, String(error)))
    }),
    // This example makes an inline bucket's page shorter than its header.
    { numRuns: 300, examples: [[24_596, 1]] },
  )
  for (const end of [0, 10, 4096, bytes.length - 1]) {
    await assert.rejects(BoltReader.open(fileOf(bytes.subarray(0, end)), end), BoltCorruptError, `cut at ${end}`)
  }
})

test('bolt: a corrupt meta page is ignored in favour of the other', async () => {
  const bytes = bytesOf({ key: many.slice(0, 10) })
  for (const page of [0, 1]) {
    const damaged = Buffer.from(bytes)
    damaged[page * 4096 + 40] = 0xff
    assert.deepEqual(Object.keys(await readAll(damaged)), ['key'])
  }
})
