/**
 * The applied record stores the applied index of the state in the storage engine. It is written in the same batch as
 * the state itself, so a crash never leaves an entry half applied: the log is replayed from exactly `index`.
 *
 * The record also counts the rows in each key space, because RocksDB can lose data silently. RocksDB accepts a
 * truncated MANIFEST and ignores the files that are no longer listed. It also accepts corruption in the middle of its
 * own log and ignores the rest. If only the newest writes are lost, their applied records are lost with them, and
 * replaying the Raft log restores those writes. Any other loss leaves fewer rows than the record counted, and the
 * member must not start.
 */
import { assert, defined } from '../../base/assert.ts'
import type { Engine, EngineView } from './engine.ts'
import { countedSpaces, keyspace, type SpaceName, spaceKey, spaceNames, spaceRange } from './keyspace.ts'
import { StorageError } from './storage-error.ts'

/** The row count of each counted key space, in the order of `countedSpaces`. */
export type RowCounts = readonly number[]

export interface Applied {
  /** The index of the last applied entry, or 0 if there is none. */
  readonly index: number
  readonly term: number
  /** The voter configuration at `index`. Opaque to this module. */
  readonly confState: Buffer
  readonly rows: RowCounts
  /**
   * The applied proposals, as encoded by the server. They change with every batch, so they are stored here instead of
   * in a row.
   */
  readonly proposals?: Buffer | undefined
}

const spacePositions = new Map(countedSpaces.map((space, position) => [space, position]))

/**
 * The exact row count of each counted key space. Each state module updates its own counts, because the engine cannot
 * tell an insert from an overwrite.
 */
export class RowCounter {
  readonly #rows: number[]

  constructor(rows: RowCounts = []) {
    this.#rows = countedSpaces.map((_, position) => rows[position] ?? 0)
  }

  /** @param rows 1 per inserted row and -1 per deleted row; an overwrite counts as 0 */
  add(space: SpaceName, rows: number): void {
    if (keyspace[space].uncounted) return
    const position = getSpacePosition(space)
    const sum = this.#at(position) + rows
    assert(sum >= 0, `the row count of ${space} is not negative`, sum)
    this.#rows[position] = sum
  }

  of(space: SpaceName): number {
    return this.#at(getSpacePosition(space))
  }

  /** Returns a copy for an applied record. */
  toRowCounts(): RowCounts {
    return this.#rows.slice()
  }

  #at(position: number): number {
    return defined(this.#rows[position], 'every counted key space has a count', position)
  }
}

function getSpacePosition(space: SpaceName): number {
  return defined(spacePositions.get(space), 'only replicated spaces are counted', space)
}

export const appliedKey: Buffer = spaceKey('applied', 'applied')

/** Version 2: revisions are the last key space in the engine. */
const formatVersion = 2

/**
 * Record layout:
 *   | version u8 | index u64be | term u64be | length u32be, confState | spaces u8 | (prefix u8, rows u64be) * spaces | proposals |
 *
 * Key spaces are identified by prefix, so a space added later reads as empty in an older record. The engine's row
 * checksum covers the whole record.
 */
export function encodeApplied({ index, term, confState, rows, proposals }: Applied): Buffer {
  const record = Buffer.alloc(22 + confState.length + 9 * countedSpaces.length + (proposals?.length ?? 0))
  record.writeUInt8(formatVersion, 0)
  record.writeBigUInt64BE(BigInt(index), 1)
  record.writeBigUInt64BE(BigInt(term), 9)
  record.writeUInt32BE(confState.length, 17)
  confState.copy(record, 21)
  let at = 21 + confState.length
  at = record.writeUInt8(countedSpaces.length, at)
  for (const [position, space] of countedSpaces.entries()) {
    at = record.writeUInt8(keyspace[space].prefix, at)
    at = record.writeBigUInt64BE(BigInt(defined(rows[position], 'every counted key space has a count', space)), at)
  }
  proposals?.copy(record, at)
  return record
}

/** @throws StorageError `Unsupported` if the record has another format version */
export function decodeApplied(record: Buffer, directory = ''): Applied {
  const version = record.readUInt8(0)
  if (version !== formatVersion) {
    const writer = version > formatVersion ? 'a newer version' : 'a pre-release build'
    const text = `the state in ${directory} was written by ${writer} (applied record ${version}): use that version to open it`
    throw new StorageError('Unsupported', directory, text)
  }
  const confStateEnd = 21 + record.readUInt32BE(17)
  const counts = new RowCounter()
  let at = confStateEnd + 1
  for (let i = record.readUInt8(confStateEnd); i > 0; i--, at += 9) {
    const prefix = record.readUInt8(at)
    const space = spaceNames.find((name) => keyspace[name].prefix === prefix)
    counts.add(
      defined(space, 'the prefix belongs to a known key space', prefix),
      Number(record.readBigUInt64BE(at + 1)),
    )
  }
  return {
    index: Number(record.readBigUInt64BE(1)),
    term: Number(record.readBigUInt64BE(9)),
    confState: Buffer.from(record.subarray(21, confStateEnd)),
    rows: counts.toRowCounts(),
    ...(at < record.length ? { proposals: Buffer.from(record.subarray(at)) } : {}),
  }
}

/**
 * Reads the applied record. It is stored either in its own row or, if a write ended with a revision row, as a note on
 * that row. The note keeps writes in key order. Rewriting the record's own row with every batch would break that order
 * and make RocksDB compact all its files repeatedly (`src/storage/README.md`).
 *
 * The record with the higher index wins. On a tie the separate row wins, because only a write without new revisions can
 * follow at the same index.
 * @returns undefined if the engine holds no state yet
 */
export async function readApplied(engine: Engine): Promise<Applied | undefined> {
  return readNewestApplied(engine, await newestRevision(engine), engine.directory)
}

export interface StateView {
  readonly view: EngineView
  readonly applied: Applied
}

/**
 * Opens a consistent view of the state at the current applied index. The caller must close the view.
 * @throws Error if the engine holds no state
 */
export async function openStateView(engine: Engine): Promise<StateView> {
  // A view scans only forwards. To find its last revision, read the engine's newest revision first, then open the view
  // and scan from there.
  let newest = await newestRevision(engine)
  const view = engine.view()
  try {
    const all = spaceRange('revisions')
    const from = newest === undefined ? all.from : Buffer.concat([newest, Buffer.of(0)])
    for await (const rows of view.scan({ from, to: all.to })) newest = rows.at(-1)?.key
    const applied = await readNewestApplied(view, newest, engine.directory)
    if (applied === undefined) throw new Error(`${engine.directory} holds no state`)
    return { view, applied }
  } catch (error) {
    await view.close()
    throw error
  }
}

/** Returns the key of the newest revision row without reading its value, which may be large. */
export async function newestRevision(engine: Engine): Promise<Buffer | undefined> {
  const range = spaceRange('revisions')
  for await (const rows of engine.scan({ ...range, reverse: true, keysOnly: true, chunkEntries: 1 }))
    return rows[0]?.key
  return undefined
}

async function readNewestApplied(
  from: Pick<Engine, 'get' | 'readRowNote'>,
  newest: Buffer | undefined,
  directory: string,
): Promise<Applied | undefined> {
  const own = await from.get(appliedKey)
  const note = newest === undefined ? undefined : await from.readRowNote?.(newest)
  const applied = own === undefined ? undefined : decodeApplied(own, directory)
  if (note === undefined) return applied
  const noted = decodeApplied(note, directory)
  return applied !== undefined && applied.index >= noted.index ? applied : noted
}

/**
 * Compares the row counts in the applied record with those found by the startup scans.
 * @throws StorageError `RowsLost`, with the key spaces and the counts
 */
export function verifyRowCounts(
  expected: RowCounts,
  found: RowCounter,
  directory: string,
  spaces: readonly SpaceName[] = countedSpaces,
): void {
  const mismatches = countedSpaces
    .map((space, position) => ({ space, expected: expected[position] ?? 0, found: found.of(space) }))
    .filter((row) => row.expected !== row.found && spaces.includes(row.space))
    .map((row) => `${row.space}: ${row.expected} rows written, ${row.found} found`)
  if (mismatches.length === 0) return
  const text = `the state in ${directory} is incomplete (${mismatches.join('; ')})`
  throw new StorageError('RowsLost', directory, text)
}

/** Returns why startup must count the rows, or undefined if the engine's last stop proves the counts in `applied`. */
export function findReasonToCount({ lastStop }: Pick<Engine, 'lastStop'>, applied: Applied): string | undefined {
  if (lastStop === undefined) return 'the storage engine records no clean stops'
  if ('unproven' in lastStop) return lastStop.unproven
  if ('crashed' in lastStop || lastStop.appliedIndex === applied.index) return undefined
  return `the member stopped at entry ${lastStop.appliedIndex}, but its state ends at entry ${applied.index}`
}

/** Counts the rows of all counted spaces. */
export async function countRows(engine: Engine): Promise<RowCounter> {
  const counts = new RowCounter()
  for (const space of countedSpaces) counts.add(space, await engine.count(spaceRange(space)))
  return counts
}

/** The error for a state that is intact but ends before the log begins, so the entries in between are lost. */
export function stateTooOldError(at: {
  readonly appliedIndex: number
  readonly firstLogIndex: number
  readonly directory: string
}): StorageError {
  const { appliedIndex, firstLogIndex, directory } = at
  const text =
    `the state in ${directory} ends at entry ${appliedIndex}, but the log begins at entry ${firstLogIndex}: the entries in ` +
    `between cannot be replayed. State files were lost, or an older copy was restored`
  return new StorageError('TooOld', directory, text)
}
