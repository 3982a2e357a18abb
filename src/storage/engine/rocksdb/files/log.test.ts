import assert from 'node:assert/strict'
import { readdir, readFile, writeFile } from 'node:fs/promises'
import { basename, join } from 'node:path'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { testDirectory } from '../../../../../test/support/temporary-directory.ts'
import { findHole, maskedCrc, readLog, truncateAtHole } from './log.ts'
import { readManifest } from './manifest.ts'

const blockBytes = 32 << 10

/** Encodes records as RocksDB's log writer would. */
function logOf(records: readonly Buffer[]): Buffer {
  const pieces: Buffer[] = []
  let at = 0
  const add = (piece: Buffer) => {
    pieces.push(piece)
    at += piece.length
  }
  for (const record of records) {
    let rest = record
    for (let first = true; first || rest.length > 0; first = false) {
      const left = blockBytes - (at % blockBytes)
      if (left < 7) add(Buffer.alloc(left))
      const data = rest.subarray(0, blockBytes - (at % blockBytes) - 7)
      rest = rest.subarray(data.length)
      const kind = first ? (rest.length === 0 ? 1 : 2) : rest.length === 0 ? 4 : 3
      const part = Buffer.concat([Buffer.alloc(7), data])
      part.writeUInt16LE(data.length, 4)
      part.writeUInt8(kind, 6)
      part.writeUInt32LE(maskedCrc(part, 6, part.length), 0)
      add(part)
    }
  }
  return Buffer.concat(pieces)
}

/** Builds a write batch with a valid header and filler content. */
function batch(sequence: number, changes: number, bytes = 20): Buffer {
  const data = Buffer.alloc(12 + bytes, 'x')
  data.writeBigUInt64LE(BigInt(sequence), 0)
  data.writeUInt32LE(changes, 8)
  return data
}

/** Builds a version edit that names the first live log, as at the start of a new MANIFEST. */
function edit(logNumber: number, comparator = 'leveldb.BytewiseComparator'): Buffer {
  const named = comparator === '' ? [] : [Buffer.of(1, comparator.length), Buffer.from(comparator)]
  return Buffer.concat([...named, Buffer.of(2, (logNumber & 127) | 128, logNumber >> 7), Buffer.of(9, 0, 3, 9, 4, 9)])
}

/** Creates a database directory with these logs. Those numbered `live` or higher are live. */
async function database(directory: string, live: number, logs: { readonly [name: string]: Buffer }): Promise<void> {
  await writeFile(join(directory, 'CURRENT'), 'MANIFEST-000004\n')
  await writeFile(join(directory, 'MANIFEST-000004'), logOf([edit(1), edit(live, '')]))
  for (const [name, bytes] of Object.entries(logs)) await writeFile(join(directory, name), bytes)
}

test('records of any length are read back with their offsets, across block boundaries', async () => {
  const lengths = fc.oneof(
    fc.nat(50),
    fc.integer({ min: blockBytes - 40, max: blockBytes + 20 }),
    fc.nat(3 * blockBytes),
  )
  await fc.assert(
    fc.property(fc.array(lengths, { maxLength: 6 }), (lengths) => {
      const records = lengths.map((length, i) => Buffer.alloc(length, `${i}`))
      const bytes = logOf(records)
      const { records: read, end } = readLog(bytes)
      assert.deepEqual(
        read.map(({ data }) => data),
        records,
      )
      assert.equal(end, bytes.length)
      for (const [i, { offset }] of read.entries()) assert.equal(readLog(bytes.subarray(0, offset)).records.length, i)
    }),
    { numRuns: 40 },
  )
})

test('reading stops before the first record with a corrupt byte', () => {
  const bytes = logOf([batch(1, 1), batch(2, 1), batch(3, 1)])
  const ends = readLog(bytes).records.map(({ offset }) => offset)
  for (let at = 0; at < bytes.length; at++) {
    const damaged = Buffer.from(bytes)
    damaged[at] = (damaged[at] ?? 0) ^ 0x20
    assert.equal(readLog(damaged).end, ends.filter((offset) => offset <= at).at(-1), `byte ${at}`)
  }
})

test('intact logs have no hole, and obsolete logs are ignored', async (t) => {
  const directory = testDirectory(t)
  await database(directory, 300, {
    '000299.log': Buffer.from('garbage'),
    '000300.log': logOf([batch(10, 2), batch(12, 5, 40_000)]),
    '000301.log': logOf([batch(17, 1)]),
    '000302.log': Buffer.alloc(0),
  })
  assert.equal(await findHole(directory, await readManifest(directory)), undefined)
})

const holes = [
  {
    name: 'an emptied older log',
    logs: [Buffer.alloc(0), logOf([batch(10, 1)])],
    file: '000301.log',
    keeps: 0,
    later: 0,
  },
  { name: 'a deleted older log', logs: [logOf([batch(11, 1)])], file: '000300.log', keeps: 0, later: 0 },
  {
    name: 'a torn last record',
    logs: [logOf([batch(10, 2), batch(12, 1)]).subarray(0, -1)],
    file: '000300.log',
    keeps: 1,
    later: 0,
  },
  {
    name: 'a missing batch',
    logs: [logOf([batch(10, 2), batch(13, 1)])],
    file: '000300.log',
    keeps: 1,
    later: 0,
  },
  {
    name: 'corruption in the first of two logs',
    logs: [logOf([batch(10, 1)]).fill(0), logOf([batch(11, 1)])],
    file: '000300.log',
    keeps: 0,
    later: 1,
  },
  {
    name: 'a batch missing between two logs',
    logs: [logOf([batch(10, 1)]), logOf([batch(12, 1)])],
    file: '000301.log',
    keeps: 0,
    later: 0,
  },
]
for (const { name, logs, file, keeps, later } of holes) {
  test(`the log is truncated at a hole, and nothing after it is read: ${name}`, async (t) => {
    const directory = testDirectory(t)
    await database(directory, 300, Object.fromEntries(logs.map((bytes, i) => [`00030${i}.log`, bytes])))
    const hole = await findHole(directory, await readManifest(directory))
    assert.ok(hole !== undefined)
    assert.equal(basename(hole.file), file)
    assert.equal(hole.later.length, later)
    await truncateAtHole(hole)
    assert.equal(readLog(await readFile(hole.file)).records.length, keeps)
    assert.equal((await readdir(directory)).filter((entry) => entry.endsWith('.unusable')).length, later)
    assert.equal(await findHole(directory, await readManifest(directory)), undefined)
  })
}

// A crash during a flush leaves two logs. An edit records the newest sequence number, which can be in the second.
for (const [name, manifest, edits] of [
  ['a flush', 'MANIFEST-000004', [edit(300)]],
  ['a merge before the first flush', 'MANIFEST-000299', [edit(298), Buffer.of(4, 20)]],
] as const) {
  test(`a deleted older log is a hole although ${name} has recorded its last sequence number`, async (t) => {
    const directory = testDirectory(t)
    await writeFile(join(directory, 'CURRENT'), `${manifest}\n`)
    await writeFile(join(directory, manifest), logOf(edits))
    const read = await readManifest(directory)
    const file = join(directory, '000301.log')
    await writeFile(file, logOf([batch(read.lastSequence + 1, 1)]))
    assert.deepEqual(await findHole(directory, read), { file, offset: 0, later: [] })
  })
}
