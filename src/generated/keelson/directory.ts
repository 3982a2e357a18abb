// Made by `npm run generate -- proto` from proto/: do not edit.
/** Which data directory each member runs on. See src/server/member/identity/README.md. */
import { type Codec, eagerLists, type JsonObject, type ListsToJson } from '../runtime/codec.ts'
import { fromList, fromObject, fromText, fromUint64, fromUint64Number, pick } from '../runtime/json.ts'
import { type FieldNames, Reader } from '../runtime/reader.ts'
import {
  allocate,
  checkEnd,
  checkRoom,
  keep,
  reserve,
  rewind,
  sizeNumber,
  sizeUtf8,
  writeFixed64,
  writeKept,
  writeNumber,
  writeUtf8,
} from '../runtime/writer.ts'

export interface DirectoryRecord {
  readonly memberId: bigint
  /** Random. Empty if the member last started on a release without directory IDs. */
  readonly directoryId: string
  /** The log index that recorded the ID. */
  readonly index: number
  /** The member's records up to this log index are void. */
  readonly voidedIndex: number
}

/** To be encoded: what is missing has its default. */
export interface DirectoryRecordInit {
  readonly memberId?: bigint | undefined
  readonly directoryId?: string | undefined
  readonly index?: number | undefined
  readonly voidedIndex?: number | undefined
}

export const DirectoryRecord: Codec<DirectoryRecord, DirectoryRecordInit> = {
  typeName: 'keelson.directory.DirectoryRecord',
  encode(message, headroom = 0) {
    rewind()
    const end = headroom + sizeDirectoryRecord(message)
    rewind()
    const buffer = allocate(end, headroom)
    checkEnd(writeDirectoryRecord(message, buffer, headroom), end)
    return buffer
  },
  size(message) {
    rewind()
    return sizeDirectoryRecord(message)
  },
  encodeInto(message, buffer, at) {
    rewind()
    const end = at + sizeDirectoryRecord(message)
    checkRoom(buffer, at, end)
    rewind()
    checkEnd(writeDirectoryRecord(message, buffer, at), end)
    return end
  },
  decode(buffer, start = 0, end = buffer.length) {
    return readDirectoryRecord(new Reader(buffer, start, end))
  },
  create: createDirectoryRecord,
  toJson: toJsonDirectoryRecord,
  fromJson: (json) => fromJsonDirectoryRecord(json),
}

export function sizeDirectoryRecord(m: DirectoryRecordInit): number {
  let bytes = 0
  if (m.memberId !== undefined && m.memberId !== 0n) {
    bytes += 1 + 8
  }
  if (m.directoryId !== undefined && m.directoryId !== '') {
    bytes += 1 + sizeUtf8(m.directoryId)
  }
  if (m.index !== undefined && m.index !== 0) {
    bytes += 1 + sizeNumber(m.index)
  }
  if (m.voidedIndex !== undefined && m.voidedIndex !== 0) {
    bytes += 1 + sizeNumber(m.voidedIndex)
  }
  return bytes
}

export function writeDirectoryRecord(m: DirectoryRecordInit, buffer: Buffer, start: number): number {
  let at = start
  if (m.memberId !== undefined && m.memberId !== 0n) {
    buffer[at++] = 9
    at = writeFixed64(buffer, at, m.memberId)
  }
  if (m.directoryId !== undefined && m.directoryId !== '') {
    buffer[at++] = 18
    at = writeUtf8(buffer, at, m.directoryId)
  }
  if (m.index !== undefined && m.index !== 0) {
    buffer[at++] = 24
    at = writeNumber(buffer, at, m.index)
  }
  if (m.voidedIndex !== undefined && m.voidedIndex !== 0) {
    buffer[at++] = 32
    at = writeNumber(buffer, at, m.voidedIndex)
  }
  return at
}

const fieldsOfDirectoryRecord: FieldNames = { 1: 'member_id', 2: 'directory_id', 3: 'index', 4: 'voided_index' }

export function readDirectoryRecord(r: Reader): DirectoryRecord {
  let memberId: bigint = 0n
  let directoryId: string = ''
  let index: number = 0
  let voidedIndex: number = 0

  while (r.position < r.end) {
    const tag = r.tag()
    switch (tag) {
      case 9:
        memberId = r.fixed64()
        break
      case 18:
        directoryId = r.utf8()
        break
      case 24:
        index = r.uint64Number()
        break
      case 32:
        voidedIndex = r.uint64Number()
        break
      default:
        r.skip(tag, 'keelson.directory.DirectoryRecord', fieldsOfDirectoryRecord)
    }
  }
  return { memberId, directoryId, index, voidedIndex }
}

export function createDirectoryRecord(init?: DirectoryRecordInit): DirectoryRecord {
  return {
    memberId: init?.memberId ?? 0n,
    directoryId: init?.directoryId ?? '',
    index: init?.index ?? 0,
    voidedIndex: init?.voidedIndex ?? 0,
  }
}

export function toJsonDirectoryRecord(m: DirectoryRecordInit, _lists?: ListsToJson): JsonObject {
  const json: JsonObject = {}
  if (m.memberId !== undefined && m.memberId !== 0n) json['member_id'] = String(m.memberId)
  if (m.directoryId !== undefined && m.directoryId !== '') json['directory_id'] = m.directoryId
  if (m.index !== undefined && m.index !== 0) json['index'] = String(m.index)
  if (m.voidedIndex !== undefined && m.voidedIndex !== 0) json['voided_index'] = String(m.voidedIndex)
  return json
}

export function fromJsonDirectoryRecord(json: unknown, depth = 0): DirectoryRecord {
  const from = fromObject(json, 'keelson.directory.DirectoryRecord', depth)

  return {
    memberId: fromUint64(pick(from, 'member_id', 'memberId'), 'keelson.directory.DirectoryRecord.member_id'),
    directoryId: fromText(pick(from, 'directory_id', 'directoryId'), 'keelson.directory.DirectoryRecord.directory_id'),
    index: fromUint64Number(pick(from, 'index', 'index'), 'keelson.directory.DirectoryRecord.index'),
    voidedIndex: fromUint64Number(
      pick(from, 'voided_index', 'voidedIndex'),
      'keelson.directory.DirectoryRecord.voided_index',
    ),
  }
}

/** Stored directly after an encoded keelson.origin.Origin, whose decoder skips this field number. */
export interface DirectoryRecords {
  readonly records: readonly DirectoryRecord[]
}

/** To be encoded: what is missing has its default. */
export interface DirectoryRecordsInit {
  readonly records?: readonly DirectoryRecordInit[] | undefined
}

export const DirectoryRecords: Codec<DirectoryRecords, DirectoryRecordsInit> = {
  typeName: 'keelson.directory.DirectoryRecords',
  encode(message, headroom = 0) {
    rewind()
    const end = headroom + sizeDirectoryRecords(message)
    rewind()
    const buffer = allocate(end, headroom)
    checkEnd(writeDirectoryRecords(message, buffer, headroom), end)
    return buffer
  },
  size(message) {
    rewind()
    return sizeDirectoryRecords(message)
  },
  encodeInto(message, buffer, at) {
    rewind()
    const end = at + sizeDirectoryRecords(message)
    checkRoom(buffer, at, end)
    rewind()
    checkEnd(writeDirectoryRecords(message, buffer, at), end)
    return end
  },
  decode(buffer, start = 0, end = buffer.length) {
    return readDirectoryRecords(new Reader(buffer, start, end))
  },
  create: createDirectoryRecords,
  toJson: toJsonDirectoryRecords,
  fromJson: (json) => fromJsonDirectoryRecords(json),
}

export function sizeDirectoryRecords(m: DirectoryRecordsInit): number {
  let bytes = 0
  if (m.records !== undefined) {
    for (const item of m.records) {
      bytes += 2 + keep(reserve(), sizeDirectoryRecord(item))
    }
  }
  return bytes
}

export function writeDirectoryRecords(m: DirectoryRecordsInit, buffer: Buffer, start: number): number {
  let at = start
  if (m.records !== undefined) {
    for (const item of m.records) {
      buffer[at++] = 162
      buffer[at++] = 6
      at = writeKept(buffer, at)
      at = writeDirectoryRecord(item, buffer, at)
    }
  }
  return at
}

const fieldsOfDirectoryRecords: FieldNames = { 100: 'records' }

export function readDirectoryRecords(r: Reader): DirectoryRecords {
  const records: DirectoryRecord[] = []

  while (r.position < r.end) {
    const tag = r.tag()
    switch (tag) {
      case 802: {
        const outer = r.enter()
        records.push(readDirectoryRecord(r))
        r.leave(outer)
        break
      }
      default:
        r.skip(tag, 'keelson.directory.DirectoryRecords', fieldsOfDirectoryRecords)
    }
  }
  return { records }
}

export function createDirectoryRecords(init?: DirectoryRecordsInit): DirectoryRecords {
  return {
    records: init?.records?.map((item) => createDirectoryRecord(item)) ?? [],
  }
}

export function toJsonDirectoryRecords(m: DirectoryRecordsInit, lists: ListsToJson = eagerLists): JsonObject {
  const json: JsonObject = {}
  if (m.records !== undefined && m.records.length > 0)
    json['records'] = lists(m.records, (item) => toJsonDirectoryRecord(item, lists))
  return json
}

export function fromJsonDirectoryRecords(json: unknown, depth = 0): DirectoryRecords {
  const from = fromObject(json, 'keelson.directory.DirectoryRecords', depth)

  return {
    records: fromList(pick(from, 'records', 'records'), 'keelson.directory.DirectoryRecords.records', (item) =>
      fromJsonDirectoryRecord(item, depth + 1),
    ),
  }
}

/** What a starting member tells the others. */
export interface DirectoryAnnouncement {
  readonly directoryId: string
  /** For members that applied the earlier announcements on a release that ignores them. */
  readonly records: readonly DirectoryRecord[]
}

/** To be encoded: what is missing has its default. */
export interface DirectoryAnnouncementInit {
  readonly directoryId?: string | undefined
  readonly records?: readonly DirectoryRecordInit[] | undefined
}

export const DirectoryAnnouncement: Codec<DirectoryAnnouncement, DirectoryAnnouncementInit> = {
  typeName: 'keelson.directory.DirectoryAnnouncement',
  encode(message, headroom = 0) {
    rewind()
    const end = headroom + sizeDirectoryAnnouncement(message)
    rewind()
    const buffer = allocate(end, headroom)
    checkEnd(writeDirectoryAnnouncement(message, buffer, headroom), end)
    return buffer
  },
  size(message) {
    rewind()
    return sizeDirectoryAnnouncement(message)
  },
  encodeInto(message, buffer, at) {
    rewind()
    const end = at + sizeDirectoryAnnouncement(message)
    checkRoom(buffer, at, end)
    rewind()
    checkEnd(writeDirectoryAnnouncement(message, buffer, at), end)
    return end
  },
  decode(buffer, start = 0, end = buffer.length) {
    return readDirectoryAnnouncement(new Reader(buffer, start, end))
  },
  create: createDirectoryAnnouncement,
  toJson: toJsonDirectoryAnnouncement,
  fromJson: (json) => fromJsonDirectoryAnnouncement(json),
}

export function sizeDirectoryAnnouncement(m: DirectoryAnnouncementInit): number {
  let bytes = 0
  if (m.directoryId !== undefined && m.directoryId !== '') {
    bytes += 1 + sizeUtf8(m.directoryId)
  }
  if (m.records !== undefined) {
    for (const item of m.records) {
      bytes += 1 + keep(reserve(), sizeDirectoryRecord(item))
    }
  }
  return bytes
}

export function writeDirectoryAnnouncement(m: DirectoryAnnouncementInit, buffer: Buffer, start: number): number {
  let at = start
  if (m.directoryId !== undefined && m.directoryId !== '') {
    buffer[at++] = 10
    at = writeUtf8(buffer, at, m.directoryId)
  }
  if (m.records !== undefined) {
    for (const item of m.records) {
      buffer[at++] = 18
      at = writeKept(buffer, at)
      at = writeDirectoryRecord(item, buffer, at)
    }
  }
  return at
}

const fieldsOfDirectoryAnnouncement: FieldNames = { 1: 'directory_id', 2: 'records' }

/** A field that comes twice continues the message that came first: `earlier`. */
export function readDirectoryAnnouncement(r: Reader, earlier?: DirectoryAnnouncement): DirectoryAnnouncement {
  let directoryId: string = ''
  const records: DirectoryRecord[] = earlier === undefined ? [] : (earlier.records as DirectoryRecord[])
  if (earlier !== undefined) {
    directoryId = earlier.directoryId
  }
  while (r.position < r.end) {
    const tag = r.tag()
    switch (tag) {
      case 10:
        directoryId = r.utf8()
        break
      case 18: {
        const outer = r.enter()
        records.push(readDirectoryRecord(r))
        r.leave(outer)
        break
      }
      default:
        r.skip(tag, 'keelson.directory.DirectoryAnnouncement', fieldsOfDirectoryAnnouncement)
    }
  }
  return { directoryId, records }
}

export function createDirectoryAnnouncement(init?: DirectoryAnnouncementInit): DirectoryAnnouncement {
  return {
    directoryId: init?.directoryId ?? '',
    records: init?.records?.map((item) => createDirectoryRecord(item)) ?? [],
  }
}

export function toJsonDirectoryAnnouncement(m: DirectoryAnnouncementInit, lists: ListsToJson = eagerLists): JsonObject {
  const json: JsonObject = {}
  if (m.directoryId !== undefined && m.directoryId !== '') json['directory_id'] = m.directoryId
  if (m.records !== undefined && m.records.length > 0)
    json['records'] = lists(m.records, (item) => toJsonDirectoryRecord(item, lists))
  return json
}

export function fromJsonDirectoryAnnouncement(json: unknown, depth = 0): DirectoryAnnouncement {
  const from = fromObject(json, 'keelson.directory.DirectoryAnnouncement', depth)

  return {
    directoryId: fromText(
      pick(from, 'directory_id', 'directoryId'),
      'keelson.directory.DirectoryAnnouncement.directory_id',
    ),
    records: fromList(pick(from, 'records', 'records'), 'keelson.directory.DirectoryAnnouncement.records', (item) =>
      fromJsonDirectoryRecord(item, depth + 1),
    ),
  }
}
