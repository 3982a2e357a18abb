/**
 * Divides the storage engine's keys into key spaces, each identified by the first byte of the key.
 *
 * Spaces marked `replicated` hold the state that the Raft log produces. They are identical on all members, are included
 * in snapshots, and are counted in the applied record unless marked `uncounted`. The other spaces are local to the
 * member.
 */
import { assert, defined } from '../../base/assert.ts'
import type { KeyRange } from './engine.ts'

export interface Space {
  /** The first byte of every key in the space. */
  readonly prefix: number
  readonly replicated: boolean
  /**
   * Set for a space that earlier releases lack. They cannot decode an applied record that counts it, so they could
   * neither take over the data directory again nor report that its protocol level is too high.
   */
  readonly uncounted?: true
  readonly doc: string
}

export type SpaceName =
  | 'engine'
  | 'applied'
  | 'cluster'
  | 'history'
  | 'leases'
  | 'members'
  | 'quotas'
  | 'roles'
  | 'authSettings'
  | 'users'
  | 'alarms'
  | 'removedMembers'
  | 'revisions'

/** Sorted by prefix, which is the on-disk order. Never reuse a prefix for another purpose. */
export const keyspace: { readonly [name in SpaceName]: Space } = {
  engine: {
    prefix: byte('!'),
    replicated: false,
    doc: 'Member-local rows: the markers of `sync` and of the log, and the journal of the index checkpoint.',
  },
  applied: { prefix: byte('A'), replicated: false, doc: 'The applied record: one row, written with every batch.' },
  cluster: {
    prefix: byte('C'),
    replicated: true,
    doc: 'Cluster-wide settings: cluster version, downgrade, replica state.',
  },
  history: { prefix: byte('H'), replicated: true, doc: 'Compaction markers: the scheduled and finished revisions.' },
  leases: { prefix: byte('L'), replicated: true, doc: 'Leases by id: TTL and remaining TTL.' },
  members: { prefix: byte('M'), replicated: true, doc: 'Members by id: name, peer and client URLs, learner or voter.' },
  quotas: { prefix: byte('Q'), replicated: true, uncounted: true, doc: 'Quotas by key prefix: their limits.' },
  roles: { prefix: byte('R'), replicated: true, doc: 'Roles by name: their permissions.' },
  authSettings: { prefix: byte('S'), replicated: true, doc: 'Whether auth is on, and the auth revision.' },
  users: { prefix: byte('U'), replicated: true, doc: 'Users by name: password hash, roles.' },
  alarms: { prefix: byte('W'), replicated: true, doc: 'Alarms raised, by member and kind.' },
  removedMembers: {
    prefix: byte('X'),
    replicated: true,
    doc: 'Ids of removed members, which cannot be reused.',
  },
  // Must be last: new revisions then sort after everything on disk, so RocksDB has no overlapping files to compact.
  revisions: { prefix: byte('k'), replicated: true, doc: 'Every revision of every key: revision -> KeyValue.' },
}

export const spaceNames = Object.keys(keyspace) as readonly SpaceName[]

/** The key spaces included in snapshots, in key order. */
export const replicatedSpaces: readonly SpaceName[] = spaceNames.filter((name) => keyspace[name].replicated)

/** The key spaces whose rows the applied record counts, in key order. */
export const countedSpaces: readonly SpaceName[] = replicatedSpaces.filter((name) => !keyspace[name].uncounted)

const nameOfPrefix = new Map(spaceNames.map((name) => [keyspace[name].prefix, name]))

/** Builds a key in `space`. A string is encoded as Latin-1, one byte per character. */
export function spaceKey(space: SpaceName, body: string | Buffer): Buffer {
  const key = Buffer.allocUnsafe(body.length + 1)
  key[0] = keyspace[space].prefix
  if (typeof body === 'string') key.write(body, 1, 'latin1')
  else body.copy(key, 1)
  return key
}

/** Returns the part of a key after the prefix, as Latin-1. */
export function keyWithoutPrefix(space: SpaceName, key: Buffer): string {
  assert(key[0] === keyspace[space].prefix, `the key is in key space ${space}`, key[0])
  return key.toString('latin1', 1)
}

/** Returns the space that contains `key`, or undefined for an unknown prefix. */
export function spaceOf(key: Buffer): SpaceName | undefined {
  return nameOfPrefix.get(key[0] ?? -1)
}

/** The range of keys in `space` whose bodies are in [from, to). Defaults to the whole space. */
export function spaceRange(space: SpaceName, from: string | Buffer = '', to?: string | Buffer): KeyRange {
  const end = to === undefined ? Buffer.of(keyspace[space].prefix + 1) : spaceKey(space, to)
  return { from: spaceKey(space, from), to: end }
}

/** Covers every key space. */
export const allKeys: KeyRange = { from: Buffer.of(0), to: Buffer.of(0xff) }

/**
 * Compaction markers in the `history` key space: 8 bytes, big-endian. The scheduled marker is written first, and the
 * finished marker once the rows are deleted.
 */
export const scheduledCompactionKey: Buffer = spaceKey('history', 'scheduledCompactRevision')
export const finishedCompactionKey: Buffer = spaceKey('history', 'finishedCompactRevision')

/** The journal of the index checkpoint. Each key is this prefix and a sequence number. */
export const journalKeyPrefix: Buffer = spaceKey('engine', 'dropped')
export const journalRange: KeyRange = spaceRange('engine', 'dropped', 'droppee')

export function isJournalKey(key: Buffer): boolean {
  return key.subarray(0, journalKeyPrefix.length).equals(journalKeyPrefix)
}

/** Encodes a 64-bit id as a big-endian key, so that keys sort by id. Negative ids are taken modulo 2^64. */
export function idKey(space: SpaceName, id: bigint): Buffer {
  const key = Buffer.allocUnsafe(9)
  key[0] = keyspace[space].prefix
  key.writeBigUInt64BE(BigInt.asUintN(64, id), 1)
  return key
}

/** Decodes the unsigned id from an `idKey`. */
export function parseIdKey(space: SpaceName, key: Buffer): bigint {
  assert(
    key.length === 9 && key[0] === keyspace[space].prefix,
    `the key is an id key in key space ${space}`,
    key.length,
  )
  return key.readBigUInt64BE(1)
}

const separator = byte('_')
const tombstoneMark = byte('t')
const revisionPrefix = keyspace.revisions.prefix

/**
 * Builds a revision key: our prefix followed by etcd's 17 or 18 bytes.
 *
 *   | 'k' | main u64be | '_' | sub u64be | 't' for a tombstone |
 */
export function revisionKey(main: number, sub: number, tombstone = false): Buffer {
  if (tombstone) return writeTombstoneKey(Buffer.allocUnsafe(tombstoneKeyBytes), main, sub)
  return writeRevisionKey(Buffer.allocUnsafe(revisionKeyBytes), main, sub)
}

/** The length of a revision key that is not a tombstone. */
export const revisionKeyBytes = 18
export const tombstoneKeyBytes = revisionKeyBytes + 1

/** Like `revisionKey`, but writes `revisionKeyBytes` bytes into `into` at offset `at`. Returns `into`. */
export function writeRevisionKey(into: Buffer, main: number, sub: number, at = 0): Buffer {
  into[at] = revisionPrefix
  writeSafeInteger(into, main, at + 1)
  into[at + 9] = separator
  writeSafeInteger(into, sub, at + 10)
  return into
}

/** Like `writeRevisionKey`, for the `tombstoneKeyBytes` bytes of a tombstone's key. */
export function writeTombstoneKey(into: Buffer, main: number, sub: number, at = 0): Buffer {
  into[at + revisionKeyBytes] = tombstoneMark
  return writeRevisionKey(into, main, sub, at)
}

export interface RevisionKey {
  readonly main: number
  readonly sub: number
  readonly tombstone: boolean
}

export function parseRevisionKey(key: Buffer): RevisionKey {
  const tombstone = key.length === 19
  assert(
    (tombstone ? key[18] === tombstoneMark : key.length === 18) &&
      key[0] === keyspace.revisions.prefix &&
      key[9] === separator,
    'the key is a revision key',
    key,
  )
  return { main: readSafeInteger(key, 1), sub: readSafeInteger(key, 10), tombstone }
}

/** The range of all revisions whose main revision is in [from, to). Unbounded if `to` is omitted. */
export function revisionRange(from: number, to?: number): KeyRange {
  const start = revisionKey(from, 0)
  return { from: start, to: to === undefined ? Buffer.of(keyspace.revisions.prefix + 1) : revisionKey(to, 0) }
}

// Writing two 32-bit halves is several times faster than using a BigInt.
function writeSafeInteger(target: Buffer, value: number, offset: number): void {
  assert(Number.isSafeInteger(value) && value >= 0, 'revisions are safe integers', value)
  target.writeUInt32BE(Math.floor(value / 0x1_0000_0000), offset)
  target.writeUInt32BE(value % 0x1_0000_0000, offset + 4)
}

function readSafeInteger(source: Buffer, offset: number): number {
  return source.readUInt32BE(offset) * 0x1_0000_0000 + source.readUInt32BE(offset + 4)
}

function byte(character: string): number {
  return defined(character.codePointAt(0), 'a prefix is one character')
}
