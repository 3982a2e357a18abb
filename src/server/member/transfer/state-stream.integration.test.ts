import assert from 'node:assert/strict'
import { test } from 'node:test'
import { SimulatedDisk } from '../../../../test/support/simulated/disk.ts'
import { peerLimitsDefault } from '../../../consensus/peer/peer-limits.ts'
import { appliedKey, encodeApplied, RowCounter, readApplied } from '../../../storage/engine/applied.ts'
import type { Engine, Row } from '../../../storage/engine/engine.ts'
import { revisionKey, spaceKey, spaceOf } from '../../../storage/engine/keyspace.ts'
import { openEngine } from '../../../storage/engine/open.ts'
import { openStateStream, readStateStream, SnapshotStreamError } from './state-stream.ts'

const { chunkBytesMax } = peerLimitsDefault

const openEmpty = (): Promise<Engine> =>
  openEngine({ kind: 'memory', directory: '/state', files: new SimulatedDisk(1).start() })

async function engineWith(rows: readonly Row[]): Promise<Engine> {
  const engine = await openEmpty()
  const counts = new RowCounter()
  for (const { key } of rows) counts.add(spaceOf(key) ?? 'engine', 1)
  const applied = { index: 12, term: 3, confState: Buffer.from('{}'), rows: counts.toRowCounts() }
  await engine.write([...rows, { key: appliedKey, value: encodeApplied(applied) }])
  return engine
}

async function piecesOf(engine: Engine): Promise<Buffer[]> {
  const chunks: Buffer[] = []
  for await (const piece of (await openStateStream(engine)).chunks) chunks.push(piece)
  return chunks
}

async function* given(chunks: readonly Buffer[]): AsyncGenerator<Buffer> {
  yield* chunks
}

/** Writes the snapshot in `chunks` to an engine and returns all its rows. */
async function installed(chunks: AsyncIterable<Buffer>): Promise<Row[]> {
  await using engine = await openEmpty()
  for await (const chunk of (await readStateStream(chunks)).rows) await engine.write(chunk)
  const rows: Row[] = []
  for await (const chunk of engine.scan({ from: Buffer.of(0), to: Buffer.of(255) })) rows.push(...chunk)
  return rows
}

const rows: readonly Row[] = [
  { key: spaceKey('leases', 'l'), value: Buffer.from('lease') },
  { key: revisionKey(5, 0), value: Buffer.alloc(300_000, 'x') },
  { key: revisionKey(9, 2), value: Buffer.alloc(0) },
]

test('the receiving engine ends up with the rows that were sent', async () => {
  await using engine = await engineWith(rows)
  const chunks = await piecesOf(engine)
  assert.deepEqual((await readStateStream(given(chunks))).applied, await readApplied(engine))
  assert.deepEqual(await installed(given(chunks)), rows)
})

test('rows of any size arrive in chunks of bounded size', async () => {
  const sizes = [
    1000,
    chunkBytesMax + 1000,
    10,
    200_000,
    chunkBytesMax - 1000,
    3 * chunkBytesMax,
    0,
    chunkBytesMax - 10,
  ]
  const large = sizes.map((size, i) => ({ key: revisionKey(i + 2, 0), value: Buffer.alloc(size, `${i}`) }))
  await using engine = await engineWith(large)
  const chunks = await piecesOf(engine)
  assert.ok(chunks.every((piece) => piece.length <= chunkBytesMax))
  const arrived = await installed(given(chunks))
  assert.ok(arrived.every(({ key, value }, i) => large[i]?.key.equals(key) && large[i]?.value.equals(value)))
  assert.equal(arrived.length, large.length)
  const cutAt = 1 + chunks.findLastIndex((piece) => piece.length === chunkBytesMax)
  await assert.rejects(installed(given(chunks.slice(0, cutAt))), /ends in the middle of a row/)
})

test('a row that fits in a chunk is never split, because release 0.1 cannot reassemble rows', async () => {
  const sizes = [200_000, chunkBytesMax - 100, 200_000, chunkBytesMax / 2, chunkBytesMax / 2, 10]
  await using engine = await engineWith(
    sizes.map((size, i) => ({ key: revisionKey(i + 2, 0), value: Buffer.alloc(size) })),
  )
  const [, ...chunks] = await piecesOf(engine)
  for (const piece of chunks) {
    let at = 0
    while (at < piece.length) at += 4 + piece.readUInt32LE(at)
    assert.equal(at, piece.length, 'a piece ends with a row')
  }
})

test('a stream contains the state as of when it was opened', async () => {
  await using engine = await engineWith(rows)
  const { chunks } = await openStateStream(engine)
  await engine.write([{ key: revisionKey(10, 0), value: Buffer.from('later') }])
  assert.deepEqual(await installed(chunks), rows)
})

test('a stream that is truncated, too long or malformed is rejected', async () => {
  await using engine = await engineWith(rows)
  const chunks = await piecesOf(engine)
  await assert.rejects(installed(given([])), SnapshotStreamError)
  await assert.rejects(installed(given(chunks.slice(0, -1))), /row counts do not match its applied record: revisions/)
  await assert.rejects(installed(given([...chunks, chunks.at(-1) ?? Buffer.of()])), SnapshotStreamError)
  const last = chunks.at(-1) ?? Buffer.of()
  for (const end of [1, 4, 9, last.length - 1]) {
    await assert.rejects(
      installed(given([...chunks.slice(0, -1), last.subarray(0, end)])),
      SnapshotStreamError,
      `cut at ${end}`,
    )
  }
  await assert.rejects(installed(given([Buffer.from('SQLite format 3'), ...chunks])), /was written by/)
})
