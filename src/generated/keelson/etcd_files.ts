// Made by `npm run generate -- proto` from proto/: do not edit.
/**
 * The records that Keelson reads and writes in etcd's files: the database (which is also the snapshot format) and the WAL.
 * Names and field numbers follow etcd's leasepb, walpb, raftpb and etcdserverpb.
 */
import {
  type Codec,
  eagerLists,
  hasBytes,
  type JsonObject,
  type ListsToJson,
  noBytes,
  toBuffer,
} from '../runtime/codec.ts'
import {
  fromBase64,
  fromBool,
  fromInt64,
  fromInt64Number,
  fromList,
  fromObject,
  fromText,
  fromUint32,
  fromUint64,
  fromUint64Number,
  optional,
  pick,
  toBase64,
} from '../runtime/json.ts'
import { type FieldNames, Reader } from '../runtime/reader.ts'
import {
  allocate,
  checkEnd,
  checkRoom,
  keep,
  reserve,
  rewind,
  sizeBigint,
  sizeBytes,
  sizeNumber,
  sizeUint32,
  sizeUtf8,
  writeBigint,
  writeBool,
  writeBytes,
  writeKept,
  writeNumber,
  writeUint32,
  writeUtf8,
} from '../runtime/writer.ts'

/** A row of the `lease` bucket. */
export interface LeaseRow {
  readonly id: bigint
  readonly ttl: number
  readonly remainingTtl: number
}

/** To be encoded: what is missing has its default. */
export interface LeaseRowInit {
  readonly id?: bigint | undefined
  readonly ttl?: number | undefined
  readonly remainingTtl?: number | undefined
}

export const LeaseRow: Codec<LeaseRow, LeaseRowInit> = {
  typeName: 'keelson.etcdfiles.LeaseRow',
  encode(message, headroom = 0) {
    rewind()
    const end = headroom + sizeLeaseRow(message)
    rewind()
    const buffer = allocate(end, headroom)
    checkEnd(writeLeaseRow(message, buffer, headroom), end)
    return buffer
  },
  size(message) {
    rewind()
    return sizeLeaseRow(message)
  },
  encodeInto(message, buffer, at) {
    rewind()
    const end = at + sizeLeaseRow(message)
    checkRoom(buffer, at, end)
    rewind()
    checkEnd(writeLeaseRow(message, buffer, at), end)
    return end
  },
  decode(buffer, start = 0, end = buffer.length) {
    return readLeaseRow(new Reader(buffer, start, end))
  },
  create: createLeaseRow,
  toJson: toJsonLeaseRow,
  fromJson: (json) => fromJsonLeaseRow(json),
}

export function sizeLeaseRow(m: LeaseRowInit): number {
  let bytes = 0
  if (m.id !== undefined && m.id !== 0n) {
    bytes += 1 + sizeBigint(m.id)
  }
  if (m.ttl !== undefined && m.ttl !== 0) {
    bytes += 1 + sizeNumber(m.ttl)
  }
  if (m.remainingTtl !== undefined && m.remainingTtl !== 0) {
    bytes += 1 + sizeNumber(m.remainingTtl)
  }
  return bytes
}

export function writeLeaseRow(m: LeaseRowInit, buffer: Buffer, start: number): number {
  let at = start
  if (m.id !== undefined && m.id !== 0n) {
    buffer[at++] = 8
    at = writeBigint(buffer, at, m.id)
  }
  if (m.ttl !== undefined && m.ttl !== 0) {
    buffer[at++] = 16
    at = writeNumber(buffer, at, m.ttl)
  }
  if (m.remainingTtl !== undefined && m.remainingTtl !== 0) {
    buffer[at++] = 24
    at = writeNumber(buffer, at, m.remainingTtl)
  }
  return at
}

const fieldsOfLeaseRow: FieldNames = { 1: 'ID', 2: 'TTL', 3: 'RemainingTTL' }

export function readLeaseRow(r: Reader): LeaseRow {
  let id: bigint = 0n
  let ttl: number = 0
  let remainingTtl: number = 0

  while (r.position < r.end) {
    const tag = r.tag()
    switch (tag) {
      case 8:
        id = r.int64()
        break
      case 16:
        ttl = r.int64Number()
        break
      case 24:
        remainingTtl = r.int64Number()
        break
      default:
        r.skip(tag, 'keelson.etcdfiles.LeaseRow', fieldsOfLeaseRow)
    }
  }
  return { id, ttl, remainingTtl }
}

export function createLeaseRow(init?: LeaseRowInit): LeaseRow {
  return {
    id: init?.id ?? 0n,
    ttl: init?.ttl ?? 0,
    remainingTtl: init?.remainingTtl ?? 0,
  }
}

export function toJsonLeaseRow(m: LeaseRowInit, _lists?: ListsToJson): JsonObject {
  const json: JsonObject = {}
  if (m.id !== undefined && m.id !== 0n) json['ID'] = String(m.id)
  if (m.ttl !== undefined && m.ttl !== 0) json['TTL'] = String(m.ttl)
  if (m.remainingTtl !== undefined && m.remainingTtl !== 0) json['RemainingTTL'] = String(m.remainingTtl)
  return json
}

export function fromJsonLeaseRow(json: unknown, depth = 0): LeaseRow {
  const from = fromObject(json, 'keelson.etcdfiles.LeaseRow', depth)

  return {
    id: fromInt64(pick(from, 'ID', 'ID'), 'keelson.etcdfiles.LeaseRow.ID'),
    ttl: fromInt64Number(pick(from, 'TTL', 'TTL'), 'keelson.etcdfiles.LeaseRow.TTL'),
    remainingTtl: fromInt64Number(
      pick(from, 'RemainingTTL', 'RemainingTTL'),
      'keelson.etcdfiles.LeaseRow.RemainingTTL',
    ),
  }
}

/** The envelope of every WAL record. */
export interface WalRecord {
  readonly type: number
  readonly crc: number
  readonly data: Buffer
}

/** To be encoded: what is missing has its default. */
export interface WalRecordInit {
  readonly type?: number | undefined
  readonly crc?: number | undefined
  readonly data?: Uint8Array | undefined
}

export const WalRecord: Codec<WalRecord, WalRecordInit> = {
  typeName: 'keelson.etcdfiles.WalRecord',
  encode(message, headroom = 0) {
    rewind()
    const end = headroom + sizeWalRecord(message)
    rewind()
    const buffer = allocate(end, headroom)
    checkEnd(writeWalRecord(message, buffer, headroom), end)
    return buffer
  },
  size(message) {
    rewind()
    return sizeWalRecord(message)
  },
  encodeInto(message, buffer, at) {
    rewind()
    const end = at + sizeWalRecord(message)
    checkRoom(buffer, at, end)
    rewind()
    checkEnd(writeWalRecord(message, buffer, at), end)
    return end
  },
  decode(buffer, start = 0, end = buffer.length) {
    return readWalRecord(new Reader(buffer, start, end))
  },
  create: createWalRecord,
  toJson: toJsonWalRecord,
  fromJson: (json) => fromJsonWalRecord(json),
}

export function sizeWalRecord(m: WalRecordInit): number {
  let bytes = 0
  if (m.type !== undefined && m.type !== 0) {
    bytes += 1 + sizeNumber(m.type)
  }
  if (m.crc !== undefined && m.crc !== 0) {
    bytes += 1 + sizeUint32(m.crc)
  }
  if (m.data !== undefined && hasBytes(m.data)) {
    bytes += 1 + sizeBytes(m.data)
  }
  return bytes
}

export function writeWalRecord(m: WalRecordInit, buffer: Buffer, start: number): number {
  let at = start
  if (m.type !== undefined && m.type !== 0) {
    buffer[at++] = 8
    at = writeNumber(buffer, at, m.type)
  }
  if (m.crc !== undefined && m.crc !== 0) {
    buffer[at++] = 16
    at = writeUint32(buffer, at, m.crc)
  }
  if (m.data !== undefined && hasBytes(m.data)) {
    buffer[at++] = 26
    at = writeBytes(buffer, at, m.data)
  }
  return at
}

const fieldsOfWalRecord: FieldNames = { 1: 'type', 2: 'crc', 3: 'data' }

export function readWalRecord(r: Reader): WalRecord {
  let type: number = 0
  let crc: number = 0
  let data: Buffer = noBytes

  while (r.position < r.end) {
    const tag = r.tag()
    switch (tag) {
      case 8:
        type = r.int64Number()
        break
      case 16:
        crc = r.uint32()
        break
      case 26:
        data = r.bytes()
        break
      default:
        r.skip(tag, 'keelson.etcdfiles.WalRecord', fieldsOfWalRecord)
    }
  }
  return { type, crc, data }
}

export function createWalRecord(init?: WalRecordInit): WalRecord {
  return {
    type: init?.type ?? 0,
    crc: init?.crc ?? 0,
    data: toBuffer(init?.data),
  }
}

export function toJsonWalRecord(m: WalRecordInit, _lists?: ListsToJson): JsonObject {
  const json: JsonObject = {}
  if (m.type !== undefined && m.type !== 0) json['type'] = String(m.type)
  if (m.crc !== undefined && m.crc !== 0) json['crc'] = m.crc
  if (m.data !== undefined && hasBytes(m.data)) json['data'] = toBase64(m.data)
  return json
}

export function fromJsonWalRecord(json: unknown, depth = 0): WalRecord {
  const from = fromObject(json, 'keelson.etcdfiles.WalRecord', depth)

  return {
    type: fromInt64Number(pick(from, 'type', 'type'), 'keelson.etcdfiles.WalRecord.type'),
    crc: fromUint32(pick(from, 'crc', 'crc'), 'keelson.etcdfiles.WalRecord.crc'),
    data: fromBase64(pick(from, 'data', 'data'), 'keelson.etcdfiles.WalRecord.data'),
  }
}

/** The first record of each WAL file. It identifies the member and the cluster. */
export interface WalMetadata {
  readonly nodeId: bigint
  readonly clusterId: bigint
}

/** To be encoded: what is missing has its default. */
export interface WalMetadataInit {
  readonly nodeId?: bigint | undefined
  readonly clusterId?: bigint | undefined
}

export const WalMetadata: Codec<WalMetadata, WalMetadataInit> = {
  typeName: 'keelson.etcdfiles.WalMetadata',
  encode(message, headroom = 0) {
    rewind()
    const end = headroom + sizeWalMetadata(message)
    rewind()
    const buffer = allocate(end, headroom)
    checkEnd(writeWalMetadata(message, buffer, headroom), end)
    return buffer
  },
  size(message) {
    rewind()
    return sizeWalMetadata(message)
  },
  encodeInto(message, buffer, at) {
    rewind()
    const end = at + sizeWalMetadata(message)
    checkRoom(buffer, at, end)
    rewind()
    checkEnd(writeWalMetadata(message, buffer, at), end)
    return end
  },
  decode(buffer, start = 0, end = buffer.length) {
    return readWalMetadata(new Reader(buffer, start, end))
  },
  create: createWalMetadata,
  toJson: toJsonWalMetadata,
  fromJson: (json) => fromJsonWalMetadata(json),
}

export function sizeWalMetadata(m: WalMetadataInit): number {
  let bytes = 0
  if (m.nodeId !== undefined && m.nodeId !== 0n) {
    bytes += 1 + sizeBigint(m.nodeId)
  }
  if (m.clusterId !== undefined && m.clusterId !== 0n) {
    bytes += 1 + sizeBigint(m.clusterId)
  }
  return bytes
}

export function writeWalMetadata(m: WalMetadataInit, buffer: Buffer, start: number): number {
  let at = start
  if (m.nodeId !== undefined && m.nodeId !== 0n) {
    buffer[at++] = 8
    at = writeBigint(buffer, at, m.nodeId)
  }
  if (m.clusterId !== undefined && m.clusterId !== 0n) {
    buffer[at++] = 16
    at = writeBigint(buffer, at, m.clusterId)
  }
  return at
}

const fieldsOfWalMetadata: FieldNames = { 1: 'NodeID', 2: 'ClusterID' }

export function readWalMetadata(r: Reader): WalMetadata {
  let nodeId: bigint = 0n
  let clusterId: bigint = 0n

  while (r.position < r.end) {
    const tag = r.tag()
    switch (tag) {
      case 8:
        nodeId = r.uint64()
        break
      case 16:
        clusterId = r.uint64()
        break
      default:
        r.skip(tag, 'keelson.etcdfiles.WalMetadata', fieldsOfWalMetadata)
    }
  }
  return { nodeId, clusterId }
}

export function createWalMetadata(init?: WalMetadataInit): WalMetadata {
  return {
    nodeId: init?.nodeId ?? 0n,
    clusterId: init?.clusterId ?? 0n,
  }
}

export function toJsonWalMetadata(m: WalMetadataInit, _lists?: ListsToJson): JsonObject {
  const json: JsonObject = {}
  if (m.nodeId !== undefined && m.nodeId !== 0n) json['NodeID'] = String(m.nodeId)
  if (m.clusterId !== undefined && m.clusterId !== 0n) json['ClusterID'] = String(m.clusterId)
  return json
}

export function fromJsonWalMetadata(json: unknown, depth = 0): WalMetadata {
  const from = fromObject(json, 'keelson.etcdfiles.WalMetadata', depth)

  return {
    nodeId: fromUint64(pick(from, 'NodeID', 'NodeID'), 'keelson.etcdfiles.WalMetadata.NodeID'),
    clusterId: fromUint64(pick(from, 'ClusterID', 'ClusterID'), 'keelson.etcdfiles.WalMetadata.ClusterID'),
  }
}

export interface WalEntry {
  readonly type: number
  readonly term: number
  readonly index: number
  readonly data: Buffer
}

/** To be encoded: what is missing has its default. */
export interface WalEntryInit {
  readonly type?: number | undefined
  readonly term?: number | undefined
  readonly index?: number | undefined
  readonly data?: Uint8Array | undefined
}

export const WalEntry: Codec<WalEntry, WalEntryInit> = {
  typeName: 'keelson.etcdfiles.WalEntry',
  encode(message, headroom = 0) {
    rewind()
    const end = headroom + sizeWalEntry(message)
    rewind()
    const buffer = allocate(end, headroom)
    checkEnd(writeWalEntry(message, buffer, headroom), end)
    return buffer
  },
  size(message) {
    rewind()
    return sizeWalEntry(message)
  },
  encodeInto(message, buffer, at) {
    rewind()
    const end = at + sizeWalEntry(message)
    checkRoom(buffer, at, end)
    rewind()
    checkEnd(writeWalEntry(message, buffer, at), end)
    return end
  },
  decode(buffer, start = 0, end = buffer.length) {
    return readWalEntry(new Reader(buffer, start, end))
  },
  create: createWalEntry,
  toJson: toJsonWalEntry,
  fromJson: (json) => fromJsonWalEntry(json),
}

export function sizeWalEntry(m: WalEntryInit): number {
  let bytes = 0
  if (m.type !== undefined && m.type !== 0) {
    bytes += 1 + sizeUint32(m.type)
  }
  if (m.term !== undefined && m.term !== 0) {
    bytes += 1 + sizeNumber(m.term)
  }
  if (m.index !== undefined && m.index !== 0) {
    bytes += 1 + sizeNumber(m.index)
  }
  if (m.data !== undefined && hasBytes(m.data)) {
    bytes += 1 + sizeBytes(m.data)
  }
  return bytes
}

export function writeWalEntry(m: WalEntryInit, buffer: Buffer, start: number): number {
  let at = start
  if (m.type !== undefined && m.type !== 0) {
    buffer[at++] = 8
    at = writeUint32(buffer, at, m.type)
  }
  if (m.term !== undefined && m.term !== 0) {
    buffer[at++] = 16
    at = writeNumber(buffer, at, m.term)
  }
  if (m.index !== undefined && m.index !== 0) {
    buffer[at++] = 24
    at = writeNumber(buffer, at, m.index)
  }
  if (m.data !== undefined && hasBytes(m.data)) {
    buffer[at++] = 34
    at = writeBytes(buffer, at, m.data)
  }
  return at
}

const fieldsOfWalEntry: FieldNames = { 1: 'Type', 2: 'Term', 3: 'Index', 4: 'Data' }

export function readWalEntry(r: Reader): WalEntry {
  let type: number = 0
  let term: number = 0
  let index: number = 0
  let data: Buffer = noBytes

  while (r.position < r.end) {
    const tag = r.tag()
    switch (tag) {
      case 8:
        type = r.uint32()
        break
      case 16:
        term = r.uint64Number()
        break
      case 24:
        index = r.uint64Number()
        break
      case 34:
        data = r.bytes()
        break
      default:
        r.skip(tag, 'keelson.etcdfiles.WalEntry', fieldsOfWalEntry)
    }
  }
  return { type, term, index, data }
}

export function createWalEntry(init?: WalEntryInit): WalEntry {
  return {
    type: init?.type ?? 0,
    term: init?.term ?? 0,
    index: init?.index ?? 0,
    data: toBuffer(init?.data),
  }
}

export function toJsonWalEntry(m: WalEntryInit, _lists?: ListsToJson): JsonObject {
  const json: JsonObject = {}
  if (m.type !== undefined && m.type !== 0) json['Type'] = m.type
  if (m.term !== undefined && m.term !== 0) json['Term'] = String(m.term)
  if (m.index !== undefined && m.index !== 0) json['Index'] = String(m.index)
  if (m.data !== undefined && hasBytes(m.data)) json['Data'] = toBase64(m.data)
  return json
}

export function fromJsonWalEntry(json: unknown, depth = 0): WalEntry {
  const from = fromObject(json, 'keelson.etcdfiles.WalEntry', depth)

  return {
    type: fromUint32(pick(from, 'Type', 'Type'), 'keelson.etcdfiles.WalEntry.Type'),
    term: fromUint64Number(pick(from, 'Term', 'Term'), 'keelson.etcdfiles.WalEntry.Term'),
    index: fromUint64Number(pick(from, 'Index', 'Index'), 'keelson.etcdfiles.WalEntry.Index'),
    data: fromBase64(pick(from, 'Data', 'Data'), 'keelson.etcdfiles.WalEntry.Data'),
  }
}

export interface WalHardState {
  readonly term: number
  readonly vote: bigint
  readonly commit: number
}

/** To be encoded: what is missing has its default. */
export interface WalHardStateInit {
  readonly term?: number | undefined
  readonly vote?: bigint | undefined
  readonly commit?: number | undefined
}

export const WalHardState: Codec<WalHardState, WalHardStateInit> = {
  typeName: 'keelson.etcdfiles.WalHardState',
  encode(message, headroom = 0) {
    rewind()
    const end = headroom + sizeWalHardState(message)
    rewind()
    const buffer = allocate(end, headroom)
    checkEnd(writeWalHardState(message, buffer, headroom), end)
    return buffer
  },
  size(message) {
    rewind()
    return sizeWalHardState(message)
  },
  encodeInto(message, buffer, at) {
    rewind()
    const end = at + sizeWalHardState(message)
    checkRoom(buffer, at, end)
    rewind()
    checkEnd(writeWalHardState(message, buffer, at), end)
    return end
  },
  decode(buffer, start = 0, end = buffer.length) {
    return readWalHardState(new Reader(buffer, start, end))
  },
  create: createWalHardState,
  toJson: toJsonWalHardState,
  fromJson: (json) => fromJsonWalHardState(json),
}

export function sizeWalHardState(m: WalHardStateInit): number {
  let bytes = 0
  if (m.term !== undefined && m.term !== 0) {
    bytes += 1 + sizeNumber(m.term)
  }
  if (m.vote !== undefined && m.vote !== 0n) {
    bytes += 1 + sizeBigint(m.vote)
  }
  if (m.commit !== undefined && m.commit !== 0) {
    bytes += 1 + sizeNumber(m.commit)
  }
  return bytes
}

export function writeWalHardState(m: WalHardStateInit, buffer: Buffer, start: number): number {
  let at = start
  if (m.term !== undefined && m.term !== 0) {
    buffer[at++] = 8
    at = writeNumber(buffer, at, m.term)
  }
  if (m.vote !== undefined && m.vote !== 0n) {
    buffer[at++] = 16
    at = writeBigint(buffer, at, m.vote)
  }
  if (m.commit !== undefined && m.commit !== 0) {
    buffer[at++] = 24
    at = writeNumber(buffer, at, m.commit)
  }
  return at
}

const fieldsOfWalHardState: FieldNames = { 1: 'term', 2: 'vote', 3: 'commit' }

export function readWalHardState(r: Reader): WalHardState {
  let term: number = 0
  let vote: bigint = 0n
  let commit: number = 0

  while (r.position < r.end) {
    const tag = r.tag()
    switch (tag) {
      case 8:
        term = r.uint64Number()
        break
      case 16:
        vote = r.uint64()
        break
      case 24:
        commit = r.uint64Number()
        break
      default:
        r.skip(tag, 'keelson.etcdfiles.WalHardState', fieldsOfWalHardState)
    }
  }
  return { term, vote, commit }
}

export function createWalHardState(init?: WalHardStateInit): WalHardState {
  return {
    term: init?.term ?? 0,
    vote: init?.vote ?? 0n,
    commit: init?.commit ?? 0,
  }
}

export function toJsonWalHardState(m: WalHardStateInit, _lists?: ListsToJson): JsonObject {
  const json: JsonObject = {}
  if (m.term !== undefined && m.term !== 0) json['term'] = String(m.term)
  if (m.vote !== undefined && m.vote !== 0n) json['vote'] = String(m.vote)
  if (m.commit !== undefined && m.commit !== 0) json['commit'] = String(m.commit)
  return json
}

export function fromJsonWalHardState(json: unknown, depth = 0): WalHardState {
  const from = fromObject(json, 'keelson.etcdfiles.WalHardState', depth)

  return {
    term: fromUint64Number(pick(from, 'term', 'term'), 'keelson.etcdfiles.WalHardState.term'),
    vote: fromUint64(pick(from, 'vote', 'vote'), 'keelson.etcdfiles.WalHardState.vote'),
    commit: fromUint64Number(pick(from, 'commit', 'commit'), 'keelson.etcdfiles.WalHardState.commit'),
  }
}

/** Records that a snapshot exists at `index`. etcd releases before 3.5 omit the configuration. */
export interface WalSnapshot {
  readonly index: number
  readonly term: number
  readonly confState: WalConfState | undefined
}

/** To be encoded: what is missing has its default. */
export interface WalSnapshotInit {
  readonly index?: number | undefined
  readonly term?: number | undefined
  readonly confState?: WalConfStateInit | undefined
}

export const WalSnapshot: Codec<WalSnapshot, WalSnapshotInit> = {
  typeName: 'keelson.etcdfiles.WalSnapshot',
  encode(message, headroom = 0) {
    rewind()
    const end = headroom + sizeWalSnapshot(message)
    rewind()
    const buffer = allocate(end, headroom)
    checkEnd(writeWalSnapshot(message, buffer, headroom), end)
    return buffer
  },
  size(message) {
    rewind()
    return sizeWalSnapshot(message)
  },
  encodeInto(message, buffer, at) {
    rewind()
    const end = at + sizeWalSnapshot(message)
    checkRoom(buffer, at, end)
    rewind()
    checkEnd(writeWalSnapshot(message, buffer, at), end)
    return end
  },
  decode(buffer, start = 0, end = buffer.length) {
    return readWalSnapshot(new Reader(buffer, start, end))
  },
  create: createWalSnapshot,
  toJson: toJsonWalSnapshot,
  fromJson: (json) => fromJsonWalSnapshot(json),
}

export function sizeWalSnapshot(m: WalSnapshotInit): number {
  let bytes = 0
  if (m.index !== undefined && m.index !== 0) {
    bytes += 1 + sizeNumber(m.index)
  }
  if (m.term !== undefined && m.term !== 0) {
    bytes += 1 + sizeNumber(m.term)
  }
  if (m.confState !== undefined) {
    bytes += 1 + keep(reserve(), sizeWalConfState(m.confState))
  }
  return bytes
}

export function writeWalSnapshot(m: WalSnapshotInit, buffer: Buffer, start: number): number {
  let at = start
  if (m.index !== undefined && m.index !== 0) {
    buffer[at++] = 8
    at = writeNumber(buffer, at, m.index)
  }
  if (m.term !== undefined && m.term !== 0) {
    buffer[at++] = 16
    at = writeNumber(buffer, at, m.term)
  }
  if (m.confState !== undefined) {
    buffer[at++] = 26
    at = writeKept(buffer, at)
    at = writeWalConfState(m.confState, buffer, at)
  }
  return at
}

const fieldsOfWalSnapshot: FieldNames = { 1: 'index', 2: 'term', 3: 'conf_state' }

export function readWalSnapshot(r: Reader): WalSnapshot {
  let index: number = 0
  let term: number = 0
  let confState: WalConfState | undefined

  while (r.position < r.end) {
    const tag = r.tag()
    switch (tag) {
      case 8:
        index = r.uint64Number()
        break
      case 16:
        term = r.uint64Number()
        break
      case 26: {
        const outer = r.enter()
        confState = readWalConfState(r, confState)
        r.leave(outer)
        break
      }
      default:
        r.skip(tag, 'keelson.etcdfiles.WalSnapshot', fieldsOfWalSnapshot)
    }
  }
  return { index, term, confState }
}

export function createWalSnapshot(init?: WalSnapshotInit): WalSnapshot {
  return {
    index: init?.index ?? 0,
    term: init?.term ?? 0,
    confState: init?.confState === undefined ? undefined : createWalConfState(init.confState),
  }
}

export function toJsonWalSnapshot(m: WalSnapshotInit, lists: ListsToJson = eagerLists): JsonObject {
  const json: JsonObject = {}
  if (m.index !== undefined && m.index !== 0) json['index'] = String(m.index)
  if (m.term !== undefined && m.term !== 0) json['term'] = String(m.term)
  if (m.confState !== undefined) json['conf_state'] = toJsonWalConfState(m.confState, lists)
  return json
}

export function fromJsonWalSnapshot(json: unknown, depth = 0): WalSnapshot {
  const from = fromObject(json, 'keelson.etcdfiles.WalSnapshot', depth)

  return {
    index: fromUint64Number(pick(from, 'index', 'index'), 'keelson.etcdfiles.WalSnapshot.index'),
    term: fromUint64Number(pick(from, 'term', 'term'), 'keelson.etcdfiles.WalSnapshot.term'),
    confState: optional(pick(from, 'conf_state', 'confState'), (value) => fromJsonWalConfState(value, depth + 1)),
  }
}

export interface WalConfState {
  readonly voters: readonly bigint[]
  readonly learners: readonly bigint[]
  readonly votersOutgoing: readonly bigint[]
  readonly learnersNext: readonly bigint[]
}

/** To be encoded: what is missing has its default. */
export interface WalConfStateInit {
  readonly voters?: readonly bigint[] | undefined
  readonly learners?: readonly bigint[] | undefined
  readonly votersOutgoing?: readonly bigint[] | undefined
  readonly learnersNext?: readonly bigint[] | undefined
}

export const WalConfState: Codec<WalConfState, WalConfStateInit> = {
  typeName: 'keelson.etcdfiles.WalConfState',
  encode(message, headroom = 0) {
    rewind()
    const end = headroom + sizeWalConfState(message)
    rewind()
    const buffer = allocate(end, headroom)
    checkEnd(writeWalConfState(message, buffer, headroom), end)
    return buffer
  },
  size(message) {
    rewind()
    return sizeWalConfState(message)
  },
  encodeInto(message, buffer, at) {
    rewind()
    const end = at + sizeWalConfState(message)
    checkRoom(buffer, at, end)
    rewind()
    checkEnd(writeWalConfState(message, buffer, at), end)
    return end
  },
  decode(buffer, start = 0, end = buffer.length) {
    return readWalConfState(new Reader(buffer, start, end))
  },
  create: createWalConfState,
  toJson: toJsonWalConfState,
  fromJson: (json) => fromJsonWalConfState(json),
}

export function sizeWalConfState(m: WalConfStateInit): number {
  let bytes = 0
  if (m.voters !== undefined && m.voters.length > 0) {
    const place = reserve()
    let packed = 0
    for (const item of m.voters) packed += sizeBigint(item)
    bytes += 1 + keep(place, packed)
  }
  if (m.learners !== undefined && m.learners.length > 0) {
    const place = reserve()
    let packed = 0
    for (const item of m.learners) packed += sizeBigint(item)
    bytes += 1 + keep(place, packed)
  }
  if (m.votersOutgoing !== undefined && m.votersOutgoing.length > 0) {
    const place = reserve()
    let packed = 0
    for (const item of m.votersOutgoing) packed += sizeBigint(item)
    bytes += 1 + keep(place, packed)
  }
  if (m.learnersNext !== undefined && m.learnersNext.length > 0) {
    const place = reserve()
    let packed = 0
    for (const item of m.learnersNext) packed += sizeBigint(item)
    bytes += 1 + keep(place, packed)
  }
  return bytes
}

export function writeWalConfState(m: WalConfStateInit, buffer: Buffer, start: number): number {
  let at = start
  if (m.voters !== undefined && m.voters.length > 0) {
    buffer[at++] = 10
    at = writeKept(buffer, at)
    for (const item of m.voters) at = writeBigint(buffer, at, item)
  }
  if (m.learners !== undefined && m.learners.length > 0) {
    buffer[at++] = 18
    at = writeKept(buffer, at)
    for (const item of m.learners) at = writeBigint(buffer, at, item)
  }
  if (m.votersOutgoing !== undefined && m.votersOutgoing.length > 0) {
    buffer[at++] = 26
    at = writeKept(buffer, at)
    for (const item of m.votersOutgoing) at = writeBigint(buffer, at, item)
  }
  if (m.learnersNext !== undefined && m.learnersNext.length > 0) {
    buffer[at++] = 34
    at = writeKept(buffer, at)
    for (const item of m.learnersNext) at = writeBigint(buffer, at, item)
  }
  return at
}

const fieldsOfWalConfState: FieldNames = { 1: 'voters', 2: 'learners', 3: 'voters_outgoing', 4: 'learners_next' }

/** A field that comes twice continues the message that came first: `earlier`. */
export function readWalConfState(r: Reader, earlier?: WalConfState): WalConfState {
  const voters: bigint[] = earlier === undefined ? [] : (earlier.voters as bigint[])
  const learners: bigint[] = earlier === undefined ? [] : (earlier.learners as bigint[])
  const votersOutgoing: bigint[] = earlier === undefined ? [] : (earlier.votersOutgoing as bigint[])
  const learnersNext: bigint[] = earlier === undefined ? [] : (earlier.learnersNext as bigint[])

  while (r.position < r.end) {
    const tag = r.tag()
    switch (tag) {
      case 8:
        voters.push(r.uint64())
        break
      case 10: {
        const outer = r.enter()
        while (r.position < r.end) voters.push(r.uint64())
        r.leave(outer)
        break
      }
      case 16:
        learners.push(r.uint64())
        break
      case 18: {
        const outer = r.enter()
        while (r.position < r.end) learners.push(r.uint64())
        r.leave(outer)
        break
      }
      case 24:
        votersOutgoing.push(r.uint64())
        break
      case 26: {
        const outer = r.enter()
        while (r.position < r.end) votersOutgoing.push(r.uint64())
        r.leave(outer)
        break
      }
      case 32:
        learnersNext.push(r.uint64())
        break
      case 34: {
        const outer = r.enter()
        while (r.position < r.end) learnersNext.push(r.uint64())
        r.leave(outer)
        break
      }
      default:
        r.skip(tag, 'keelson.etcdfiles.WalConfState', fieldsOfWalConfState)
    }
  }
  return { voters, learners, votersOutgoing, learnersNext }
}

export function createWalConfState(init?: WalConfStateInit): WalConfState {
  return {
    voters: [...(init?.voters ?? [])],
    learners: [...(init?.learners ?? [])],
    votersOutgoing: [...(init?.votersOutgoing ?? [])],
    learnersNext: [...(init?.learnersNext ?? [])],
  }
}

export function toJsonWalConfState(m: WalConfStateInit, _lists?: ListsToJson): JsonObject {
  const json: JsonObject = {}
  if (m.voters !== undefined && m.voters.length > 0) json['voters'] = m.voters.map((item) => String(item))
  if (m.learners !== undefined && m.learners.length > 0) json['learners'] = m.learners.map((item) => String(item))
  if (m.votersOutgoing !== undefined && m.votersOutgoing.length > 0)
    json['voters_outgoing'] = m.votersOutgoing.map((item) => String(item))
  if (m.learnersNext !== undefined && m.learnersNext.length > 0)
    json['learners_next'] = m.learnersNext.map((item) => String(item))
  return json
}

export function fromJsonWalConfState(json: unknown, depth = 0): WalConfState {
  const from = fromObject(json, 'keelson.etcdfiles.WalConfState', depth)

  return {
    voters: fromList(pick(from, 'voters', 'voters'), 'keelson.etcdfiles.WalConfState.voters', fromUint64),
    learners: fromList(pick(from, 'learners', 'learners'), 'keelson.etcdfiles.WalConfState.learners', fromUint64),
    votersOutgoing: fromList(
      pick(from, 'voters_outgoing', 'votersOutgoing'),
      'keelson.etcdfiles.WalConfState.voters_outgoing',
      fromUint64,
    ),
    learnersNext: fromList(
      pick(from, 'learners_next', 'learnersNext'),
      'keelson.etcdfiles.WalConfState.learners_next',
      fromUint64,
    ),
  }
}

/** The payload of an entry of type 1 (a configuration change). */
export interface WalConfChange {
  readonly id: bigint
  readonly type: number
  readonly nodeId: bigint
  readonly context: Buffer
}

/** To be encoded: what is missing has its default. */
export interface WalConfChangeInit {
  readonly id?: bigint | undefined
  readonly type?: number | undefined
  readonly nodeId?: bigint | undefined
  readonly context?: Uint8Array | undefined
}

export const WalConfChange: Codec<WalConfChange, WalConfChangeInit> = {
  typeName: 'keelson.etcdfiles.WalConfChange',
  encode(message, headroom = 0) {
    rewind()
    const end = headroom + sizeWalConfChange(message)
    rewind()
    const buffer = allocate(end, headroom)
    checkEnd(writeWalConfChange(message, buffer, headroom), end)
    return buffer
  },
  size(message) {
    rewind()
    return sizeWalConfChange(message)
  },
  encodeInto(message, buffer, at) {
    rewind()
    const end = at + sizeWalConfChange(message)
    checkRoom(buffer, at, end)
    rewind()
    checkEnd(writeWalConfChange(message, buffer, at), end)
    return end
  },
  decode(buffer, start = 0, end = buffer.length) {
    return readWalConfChange(new Reader(buffer, start, end))
  },
  create: createWalConfChange,
  toJson: toJsonWalConfChange,
  fromJson: (json) => fromJsonWalConfChange(json),
}

export function sizeWalConfChange(m: WalConfChangeInit): number {
  let bytes = 0
  if (m.id !== undefined && m.id !== 0n) {
    bytes += 1 + sizeBigint(m.id)
  }
  if (m.type !== undefined && m.type !== 0) {
    bytes += 1 + sizeUint32(m.type)
  }
  if (m.nodeId !== undefined && m.nodeId !== 0n) {
    bytes += 1 + sizeBigint(m.nodeId)
  }
  if (m.context !== undefined && hasBytes(m.context)) {
    bytes += 1 + sizeBytes(m.context)
  }
  return bytes
}

export function writeWalConfChange(m: WalConfChangeInit, buffer: Buffer, start: number): number {
  let at = start
  if (m.id !== undefined && m.id !== 0n) {
    buffer[at++] = 8
    at = writeBigint(buffer, at, m.id)
  }
  if (m.type !== undefined && m.type !== 0) {
    buffer[at++] = 16
    at = writeUint32(buffer, at, m.type)
  }
  if (m.nodeId !== undefined && m.nodeId !== 0n) {
    buffer[at++] = 24
    at = writeBigint(buffer, at, m.nodeId)
  }
  if (m.context !== undefined && hasBytes(m.context)) {
    buffer[at++] = 34
    at = writeBytes(buffer, at, m.context)
  }
  return at
}

const fieldsOfWalConfChange: FieldNames = { 1: 'ID', 2: 'Type', 3: 'NodeID', 4: 'Context' }

export function readWalConfChange(r: Reader): WalConfChange {
  let id: bigint = 0n
  let type: number = 0
  let nodeId: bigint = 0n
  let context: Buffer = noBytes

  while (r.position < r.end) {
    const tag = r.tag()
    switch (tag) {
      case 8:
        id = r.uint64()
        break
      case 16:
        type = r.uint32()
        break
      case 24:
        nodeId = r.uint64()
        break
      case 34:
        context = r.bytes()
        break
      default:
        r.skip(tag, 'keelson.etcdfiles.WalConfChange', fieldsOfWalConfChange)
    }
  }
  return { id, type, nodeId, context }
}

export function createWalConfChange(init?: WalConfChangeInit): WalConfChange {
  return {
    id: init?.id ?? 0n,
    type: init?.type ?? 0,
    nodeId: init?.nodeId ?? 0n,
    context: toBuffer(init?.context),
  }
}

export function toJsonWalConfChange(m: WalConfChangeInit, _lists?: ListsToJson): JsonObject {
  const json: JsonObject = {}
  if (m.id !== undefined && m.id !== 0n) json['ID'] = String(m.id)
  if (m.type !== undefined && m.type !== 0) json['Type'] = m.type
  if (m.nodeId !== undefined && m.nodeId !== 0n) json['NodeID'] = String(m.nodeId)
  if (m.context !== undefined && hasBytes(m.context)) json['Context'] = toBase64(m.context)
  return json
}

export function fromJsonWalConfChange(json: unknown, depth = 0): WalConfChange {
  const from = fromObject(json, 'keelson.etcdfiles.WalConfChange', depth)

  return {
    id: fromUint64(pick(from, 'ID', 'ID'), 'keelson.etcdfiles.WalConfChange.ID'),
    type: fromUint32(pick(from, 'Type', 'Type'), 'keelson.etcdfiles.WalConfChange.Type'),
    nodeId: fromUint64(pick(from, 'NodeID', 'NodeID'), 'keelson.etcdfiles.WalConfChange.NodeID'),
    context: fromBase64(pick(from, 'Context', 'Context'), 'keelson.etcdfiles.WalConfChange.Context'),
  }
}

/** The payload of an entry that holds a request of the v2 API. Times are nanoseconds since 1970. */
export interface V2Request {
  readonly id: bigint
  readonly method: string
  readonly path: Buffer
  readonly val: Buffer
  readonly dir: boolean
  readonly prevValue: Buffer
  readonly prevIndex: bigint
  /** An optional bool in etcd, where absent differs from false: no element, 0 or 1. */
  readonly prevExist: readonly number[]
  readonly expiration: bigint
  readonly recursive: boolean
  readonly time: bigint
  readonly refresh: boolean
}

/** To be encoded: what is missing has its default. */
export interface V2RequestInit {
  readonly id?: bigint | undefined
  readonly method?: string | undefined
  readonly path?: Uint8Array | undefined
  readonly val?: Uint8Array | undefined
  readonly dir?: boolean | undefined
  readonly prevValue?: Uint8Array | undefined
  readonly prevIndex?: bigint | undefined
  readonly prevExist?: readonly number[] | undefined
  readonly expiration?: bigint | undefined
  readonly recursive?: boolean | undefined
  readonly time?: bigint | undefined
  readonly refresh?: boolean | undefined
}

export const V2Request: Codec<V2Request, V2RequestInit> = {
  typeName: 'keelson.etcdfiles.V2Request',
  encode(message, headroom = 0) {
    rewind()
    const end = headroom + sizeV2Request(message)
    rewind()
    const buffer = allocate(end, headroom)
    checkEnd(writeV2Request(message, buffer, headroom), end)
    return buffer
  },
  size(message) {
    rewind()
    return sizeV2Request(message)
  },
  encodeInto(message, buffer, at) {
    rewind()
    const end = at + sizeV2Request(message)
    checkRoom(buffer, at, end)
    rewind()
    checkEnd(writeV2Request(message, buffer, at), end)
    return end
  },
  decode(buffer, start = 0, end = buffer.length) {
    return readV2Request(new Reader(buffer, start, end))
  },
  create: createV2Request,
  toJson: toJsonV2Request,
  fromJson: (json) => fromJsonV2Request(json),
}

export function sizeV2Request(m: V2RequestInit): number {
  let bytes = 0
  if (m.id !== undefined && m.id !== 0n) {
    bytes += 1 + sizeBigint(m.id)
  }
  if (m.method !== undefined && m.method !== '') {
    bytes += 1 + sizeUtf8(m.method)
  }
  if (m.path !== undefined && hasBytes(m.path)) {
    bytes += 1 + sizeBytes(m.path)
  }
  if (m.val !== undefined && hasBytes(m.val)) {
    bytes += 1 + sizeBytes(m.val)
  }
  if (m.dir !== undefined && m.dir) {
    bytes += 1 + 1
  }
  if (m.prevValue !== undefined && hasBytes(m.prevValue)) {
    bytes += 1 + sizeBytes(m.prevValue)
  }
  if (m.prevIndex !== undefined && m.prevIndex !== 0n) {
    bytes += 1 + sizeBigint(m.prevIndex)
  }
  if (m.prevExist !== undefined && m.prevExist.length > 0) {
    const place = reserve()
    let packed = 0
    for (const item of m.prevExist) packed += sizeUint32(item)
    bytes += 1 + keep(place, packed)
  }
  if (m.expiration !== undefined && m.expiration !== 0n) {
    bytes += 1 + sizeBigint(m.expiration)
  }
  if (m.recursive !== undefined && m.recursive) {
    bytes += 1 + 1
  }
  if (m.time !== undefined && m.time !== 0n) {
    bytes += 1 + sizeBigint(m.time)
  }
  if (m.refresh !== undefined && m.refresh) {
    bytes += 2 + 1
  }
  return bytes
}

export function writeV2Request(m: V2RequestInit, buffer: Buffer, start: number): number {
  let at = start
  if (m.id !== undefined && m.id !== 0n) {
    buffer[at++] = 8
    at = writeBigint(buffer, at, m.id)
  }
  if (m.method !== undefined && m.method !== '') {
    buffer[at++] = 18
    at = writeUtf8(buffer, at, m.method)
  }
  if (m.path !== undefined && hasBytes(m.path)) {
    buffer[at++] = 26
    at = writeBytes(buffer, at, m.path)
  }
  if (m.val !== undefined && hasBytes(m.val)) {
    buffer[at++] = 34
    at = writeBytes(buffer, at, m.val)
  }
  if (m.dir !== undefined && m.dir) {
    buffer[at++] = 40
    at = writeBool(buffer, at, m.dir)
  }
  if (m.prevValue !== undefined && hasBytes(m.prevValue)) {
    buffer[at++] = 50
    at = writeBytes(buffer, at, m.prevValue)
  }
  if (m.prevIndex !== undefined && m.prevIndex !== 0n) {
    buffer[at++] = 56
    at = writeBigint(buffer, at, m.prevIndex)
  }
  if (m.prevExist !== undefined && m.prevExist.length > 0) {
    buffer[at++] = 66
    at = writeKept(buffer, at)
    for (const item of m.prevExist) at = writeUint32(buffer, at, item)
  }
  if (m.expiration !== undefined && m.expiration !== 0n) {
    buffer[at++] = 72
    at = writeBigint(buffer, at, m.expiration)
  }
  if (m.recursive !== undefined && m.recursive) {
    buffer[at++] = 96
    at = writeBool(buffer, at, m.recursive)
  }
  if (m.time !== undefined && m.time !== 0n) {
    buffer[at++] = 120
    at = writeBigint(buffer, at, m.time)
  }
  if (m.refresh !== undefined && m.refresh) {
    buffer[at++] = 136
    buffer[at++] = 1
    at = writeBool(buffer, at, m.refresh)
  }
  return at
}

const fieldsOfV2Request: FieldNames = {
  1: 'ID',
  2: 'Method',
  3: 'Path',
  4: 'Val',
  5: 'Dir',
  6: 'PrevValue',
  7: 'PrevIndex',
  8: 'PrevExist',
  9: 'Expiration',
  12: 'Recursive',
  15: 'Time',
  17: 'Refresh',
}

export function readV2Request(r: Reader): V2Request {
  let id: bigint = 0n
  let method: string = ''
  let path: Buffer = noBytes
  let val: Buffer = noBytes
  let dir: boolean = false
  let prevValue: Buffer = noBytes
  let prevIndex: bigint = 0n
  const prevExist: number[] = []
  let expiration: bigint = 0n
  let recursive: boolean = false
  let time: bigint = 0n
  let refresh: boolean = false

  while (r.position < r.end) {
    const tag = r.tag()
    switch (tag) {
      case 8:
        id = r.uint64()
        break
      case 18:
        method = r.utf8()
        break
      case 26:
        path = r.bytes()
        break
      case 34:
        val = r.bytes()
        break
      case 40:
        dir = r.bool()
        break
      case 50:
        prevValue = r.bytes()
        break
      case 56:
        prevIndex = r.uint64()
        break
      case 64:
        prevExist.push(r.uint32())
        break
      case 66: {
        const outer = r.enter()
        while (r.position < r.end) prevExist.push(r.uint32())
        r.leave(outer)
        break
      }
      case 72:
        expiration = r.int64()
        break
      case 96:
        recursive = r.bool()
        break
      case 120:
        time = r.int64()
        break
      case 136:
        refresh = r.bool()
        break
      default:
        r.skip(tag, 'keelson.etcdfiles.V2Request', fieldsOfV2Request)
    }
  }
  return { id, method, path, val, dir, prevValue, prevIndex, prevExist, expiration, recursive, time, refresh }
}

export function createV2Request(init?: V2RequestInit): V2Request {
  return {
    id: init?.id ?? 0n,
    method: init?.method ?? '',
    path: toBuffer(init?.path),
    val: toBuffer(init?.val),
    dir: init?.dir ?? false,
    prevValue: toBuffer(init?.prevValue),
    prevIndex: init?.prevIndex ?? 0n,
    prevExist: [...(init?.prevExist ?? [])],
    expiration: init?.expiration ?? 0n,
    recursive: init?.recursive ?? false,
    time: init?.time ?? 0n,
    refresh: init?.refresh ?? false,
  }
}

export function toJsonV2Request(m: V2RequestInit, _lists?: ListsToJson): JsonObject {
  const json: JsonObject = {}
  if (m.id !== undefined && m.id !== 0n) json['ID'] = String(m.id)
  if (m.method !== undefined && m.method !== '') json['Method'] = m.method
  if (m.path !== undefined && hasBytes(m.path)) json['Path'] = toBase64(m.path)
  if (m.val !== undefined && hasBytes(m.val)) json['Val'] = toBase64(m.val)
  if (m.dir !== undefined && m.dir) json['Dir'] = m.dir
  if (m.prevValue !== undefined && hasBytes(m.prevValue)) json['PrevValue'] = toBase64(m.prevValue)
  if (m.prevIndex !== undefined && m.prevIndex !== 0n) json['PrevIndex'] = String(m.prevIndex)
  if (m.prevExist !== undefined && m.prevExist.length > 0) json['PrevExist'] = m.prevExist.map((item) => item)
  if (m.expiration !== undefined && m.expiration !== 0n) json['Expiration'] = String(m.expiration)
  if (m.recursive !== undefined && m.recursive) json['Recursive'] = m.recursive
  if (m.time !== undefined && m.time !== 0n) json['Time'] = String(m.time)
  if (m.refresh !== undefined && m.refresh) json['Refresh'] = m.refresh
  return json
}

export function fromJsonV2Request(json: unknown, depth = 0): V2Request {
  const from = fromObject(json, 'keelson.etcdfiles.V2Request', depth)

  return {
    id: fromUint64(pick(from, 'ID', 'ID'), 'keelson.etcdfiles.V2Request.ID'),
    method: fromText(pick(from, 'Method', 'Method'), 'keelson.etcdfiles.V2Request.Method'),
    path: fromBase64(pick(from, 'Path', 'Path'), 'keelson.etcdfiles.V2Request.Path'),
    val: fromBase64(pick(from, 'Val', 'Val'), 'keelson.etcdfiles.V2Request.Val'),
    dir: fromBool(pick(from, 'Dir', 'Dir'), 'keelson.etcdfiles.V2Request.Dir'),
    prevValue: fromBase64(pick(from, 'PrevValue', 'PrevValue'), 'keelson.etcdfiles.V2Request.PrevValue'),
    prevIndex: fromUint64(pick(from, 'PrevIndex', 'PrevIndex'), 'keelson.etcdfiles.V2Request.PrevIndex'),
    prevExist: fromList(pick(from, 'PrevExist', 'PrevExist'), 'keelson.etcdfiles.V2Request.PrevExist', fromUint32),
    expiration: fromInt64(pick(from, 'Expiration', 'Expiration'), 'keelson.etcdfiles.V2Request.Expiration'),
    recursive: fromBool(pick(from, 'Recursive', 'Recursive'), 'keelson.etcdfiles.V2Request.Recursive'),
    time: fromInt64(pick(from, 'Time', 'Time'), 'keelson.etcdfiles.V2Request.Time'),
    refresh: fromBool(pick(from, 'Refresh', 'Refresh'), 'keelson.etcdfiles.V2Request.Refresh'),
  }
}

/** A file `member/snap/*.snap`. `data` is a RaftSnapshot. */
export interface SnapFile {
  readonly crc: number
  readonly data: Buffer
}

/** To be encoded: what is missing has its default. */
export interface SnapFileInit {
  readonly crc?: number | undefined
  readonly data?: Uint8Array | undefined
}

export const SnapFile: Codec<SnapFile, SnapFileInit> = {
  typeName: 'keelson.etcdfiles.SnapFile',
  encode(message, headroom = 0) {
    rewind()
    const end = headroom + sizeSnapFile(message)
    rewind()
    const buffer = allocate(end, headroom)
    checkEnd(writeSnapFile(message, buffer, headroom), end)
    return buffer
  },
  size(message) {
    rewind()
    return sizeSnapFile(message)
  },
  encodeInto(message, buffer, at) {
    rewind()
    const end = at + sizeSnapFile(message)
    checkRoom(buffer, at, end)
    rewind()
    checkEnd(writeSnapFile(message, buffer, at), end)
    return end
  },
  decode(buffer, start = 0, end = buffer.length) {
    return readSnapFile(new Reader(buffer, start, end))
  },
  create: createSnapFile,
  toJson: toJsonSnapFile,
  fromJson: (json) => fromJsonSnapFile(json),
}

export function sizeSnapFile(m: SnapFileInit): number {
  let bytes = 0
  if (m.crc !== undefined && m.crc !== 0) {
    bytes += 1 + sizeUint32(m.crc)
  }
  if (m.data !== undefined && hasBytes(m.data)) {
    bytes += 1 + sizeBytes(m.data)
  }
  return bytes
}

export function writeSnapFile(m: SnapFileInit, buffer: Buffer, start: number): number {
  let at = start
  if (m.crc !== undefined && m.crc !== 0) {
    buffer[at++] = 8
    at = writeUint32(buffer, at, m.crc)
  }
  if (m.data !== undefined && hasBytes(m.data)) {
    buffer[at++] = 18
    at = writeBytes(buffer, at, m.data)
  }
  return at
}

const fieldsOfSnapFile: FieldNames = { 1: 'crc', 2: 'data' }

export function readSnapFile(r: Reader): SnapFile {
  let crc: number = 0
  let data: Buffer = noBytes

  while (r.position < r.end) {
    const tag = r.tag()
    switch (tag) {
      case 8:
        crc = r.uint32()
        break
      case 18:
        data = r.bytes()
        break
      default:
        r.skip(tag, 'keelson.etcdfiles.SnapFile', fieldsOfSnapFile)
    }
  }
  return { crc, data }
}

export function createSnapFile(init?: SnapFileInit): SnapFile {
  return {
    crc: init?.crc ?? 0,
    data: toBuffer(init?.data),
  }
}

export function toJsonSnapFile(m: SnapFileInit, _lists?: ListsToJson): JsonObject {
  const json: JsonObject = {}
  if (m.crc !== undefined && m.crc !== 0) json['crc'] = m.crc
  if (m.data !== undefined && hasBytes(m.data)) json['data'] = toBase64(m.data)
  return json
}

export function fromJsonSnapFile(json: unknown, depth = 0): SnapFile {
  const from = fromObject(json, 'keelson.etcdfiles.SnapFile', depth)

  return {
    crc: fromUint32(pick(from, 'crc', 'crc'), 'keelson.etcdfiles.SnapFile.crc'),
    data: fromBase64(pick(from, 'data', 'data'), 'keelson.etcdfiles.SnapFile.data'),
  }
}

export interface RaftSnapshot {
  /** The v2 store, in JSON. */
  readonly data: Buffer
  readonly metadata: RaftSnapshotMetadata | undefined
}

/** To be encoded: what is missing has its default. */
export interface RaftSnapshotInit {
  readonly data?: Uint8Array | undefined
  readonly metadata?: RaftSnapshotMetadataInit | undefined
}

export const RaftSnapshot: Codec<RaftSnapshot, RaftSnapshotInit> = {
  typeName: 'keelson.etcdfiles.RaftSnapshot',
  encode(message, headroom = 0) {
    rewind()
    const end = headroom + sizeRaftSnapshot(message)
    rewind()
    const buffer = allocate(end, headroom)
    checkEnd(writeRaftSnapshot(message, buffer, headroom), end)
    return buffer
  },
  size(message) {
    rewind()
    return sizeRaftSnapshot(message)
  },
  encodeInto(message, buffer, at) {
    rewind()
    const end = at + sizeRaftSnapshot(message)
    checkRoom(buffer, at, end)
    rewind()
    checkEnd(writeRaftSnapshot(message, buffer, at), end)
    return end
  },
  decode(buffer, start = 0, end = buffer.length) {
    return readRaftSnapshot(new Reader(buffer, start, end))
  },
  create: createRaftSnapshot,
  toJson: toJsonRaftSnapshot,
  fromJson: (json) => fromJsonRaftSnapshot(json),
}

export function sizeRaftSnapshot(m: RaftSnapshotInit): number {
  let bytes = 0
  if (m.data !== undefined && hasBytes(m.data)) {
    bytes += 1 + sizeBytes(m.data)
  }
  if (m.metadata !== undefined) {
    bytes += 1 + keep(reserve(), sizeRaftSnapshotMetadata(m.metadata))
  }
  return bytes
}

export function writeRaftSnapshot(m: RaftSnapshotInit, buffer: Buffer, start: number): number {
  let at = start
  if (m.data !== undefined && hasBytes(m.data)) {
    buffer[at++] = 10
    at = writeBytes(buffer, at, m.data)
  }
  if (m.metadata !== undefined) {
    buffer[at++] = 18
    at = writeKept(buffer, at)
    at = writeRaftSnapshotMetadata(m.metadata, buffer, at)
  }
  return at
}

const fieldsOfRaftSnapshot: FieldNames = { 1: 'data', 2: 'metadata' }

export function readRaftSnapshot(r: Reader): RaftSnapshot {
  let data: Buffer = noBytes
  let metadata: RaftSnapshotMetadata | undefined

  while (r.position < r.end) {
    const tag = r.tag()
    switch (tag) {
      case 10:
        data = r.bytes()
        break
      case 18: {
        const outer = r.enter()
        metadata = readRaftSnapshotMetadata(r, metadata)
        r.leave(outer)
        break
      }
      default:
        r.skip(tag, 'keelson.etcdfiles.RaftSnapshot', fieldsOfRaftSnapshot)
    }
  }
  return { data, metadata }
}

export function createRaftSnapshot(init?: RaftSnapshotInit): RaftSnapshot {
  return {
    data: toBuffer(init?.data),
    metadata: init?.metadata === undefined ? undefined : createRaftSnapshotMetadata(init.metadata),
  }
}

export function toJsonRaftSnapshot(m: RaftSnapshotInit, lists: ListsToJson = eagerLists): JsonObject {
  const json: JsonObject = {}
  if (m.data !== undefined && hasBytes(m.data)) json['data'] = toBase64(m.data)
  if (m.metadata !== undefined) json['metadata'] = toJsonRaftSnapshotMetadata(m.metadata, lists)
  return json
}

export function fromJsonRaftSnapshot(json: unknown, depth = 0): RaftSnapshot {
  const from = fromObject(json, 'keelson.etcdfiles.RaftSnapshot', depth)

  return {
    data: fromBase64(pick(from, 'data', 'data'), 'keelson.etcdfiles.RaftSnapshot.data'),
    metadata: optional(pick(from, 'metadata', 'metadata'), (value) => fromJsonRaftSnapshotMetadata(value, depth + 1)),
  }
}

export interface RaftSnapshotMetadata {
  readonly index: number
}

/** To be encoded: what is missing has its default. */
export interface RaftSnapshotMetadataInit {
  readonly index?: number | undefined
}

export const RaftSnapshotMetadata: Codec<RaftSnapshotMetadata, RaftSnapshotMetadataInit> = {
  typeName: 'keelson.etcdfiles.RaftSnapshotMetadata',
  encode(message, headroom = 0) {
    rewind()
    const end = headroom + sizeRaftSnapshotMetadata(message)
    rewind()
    const buffer = allocate(end, headroom)
    checkEnd(writeRaftSnapshotMetadata(message, buffer, headroom), end)
    return buffer
  },
  size(message) {
    rewind()
    return sizeRaftSnapshotMetadata(message)
  },
  encodeInto(message, buffer, at) {
    rewind()
    const end = at + sizeRaftSnapshotMetadata(message)
    checkRoom(buffer, at, end)
    rewind()
    checkEnd(writeRaftSnapshotMetadata(message, buffer, at), end)
    return end
  },
  decode(buffer, start = 0, end = buffer.length) {
    return readRaftSnapshotMetadata(new Reader(buffer, start, end))
  },
  create: createRaftSnapshotMetadata,
  toJson: toJsonRaftSnapshotMetadata,
  fromJson: (json) => fromJsonRaftSnapshotMetadata(json),
}

export function sizeRaftSnapshotMetadata(m: RaftSnapshotMetadataInit): number {
  let bytes = 0
  if (m.index !== undefined && m.index !== 0) {
    bytes += 1 + sizeNumber(m.index)
  }
  return bytes
}

export function writeRaftSnapshotMetadata(m: RaftSnapshotMetadataInit, buffer: Buffer, start: number): number {
  let at = start
  if (m.index !== undefined && m.index !== 0) {
    buffer[at++] = 16
    at = writeNumber(buffer, at, m.index)
  }
  return at
}

const fieldsOfRaftSnapshotMetadata: FieldNames = { 2: 'index' }

/** A field that comes twice continues the message that came first: `earlier`. */
export function readRaftSnapshotMetadata(r: Reader, earlier?: RaftSnapshotMetadata): RaftSnapshotMetadata {
  let index: number = 0
  if (earlier !== undefined) {
    index = earlier.index
  }
  while (r.position < r.end) {
    const tag = r.tag()
    switch (tag) {
      case 16:
        index = r.uint64Number()
        break
      default:
        r.skip(tag, 'keelson.etcdfiles.RaftSnapshotMetadata', fieldsOfRaftSnapshotMetadata)
    }
  }
  return { index }
}

export function createRaftSnapshotMetadata(init?: RaftSnapshotMetadataInit): RaftSnapshotMetadata {
  return {
    index: init?.index ?? 0,
  }
}

export function toJsonRaftSnapshotMetadata(m: RaftSnapshotMetadataInit, _lists?: ListsToJson): JsonObject {
  const json: JsonObject = {}
  if (m.index !== undefined && m.index !== 0) json['index'] = String(m.index)
  return json
}

export function fromJsonRaftSnapshotMetadata(json: unknown, depth = 0): RaftSnapshotMetadata {
  const from = fromObject(json, 'keelson.etcdfiles.RaftSnapshotMetadata', depth)

  return {
    index: fromUint64Number(pick(from, 'index', 'index'), 'keelson.etcdfiles.RaftSnapshotMetadata.index'),
  }
}
