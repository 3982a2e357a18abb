// Made by `npm run generate -- proto` from proto/: do not edit.

import {
  createResponseHeader,
  fromJsonResponseHeader,
  ResponseHeader,
  type ResponseHeaderInit,
  readResponseHeader,
  sizeResponseHeader,
  toJsonResponseHeader,
  writeResponseHeader,
} from '../etcdserverpb/header.ts'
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
  fromBase64Latin1,
  fromBool,
  fromEnum,
  fromInt64,
  fromInt64Number,
  fromList,
  fromObject,
  fromText,
  fromUint32,
  latin1ToBase64,
  optional,
  pick,
  refuseSecond,
  toBase64,
  toEnum,
} from '../runtime/json.ts'
import { type FieldNames, Reader } from '../runtime/reader.ts'
import type { ServiceDefinition } from '../runtime/service.ts'
import {
  allocate,
  checkEnd,
  checkRoom,
  keep,
  reserve,
  rewind,
  sizeBigint,
  sizeBytes,
  sizeInt32,
  sizeLatin1,
  sizeNumber,
  sizeUint32,
  sizeUtf8,
  writeBigint,
  writeBool,
  writeBytes,
  writeInt32,
  writeKept,
  writeLatin1,
  writeNumber,
  writeUint32,
  writeUtf8,
} from '../runtime/writer.ts'

export const SearchTarget = {
  BOTH: 0,
  KEYS: 1,
  VALUES: 2,
} as const
/** From the wire any int32 may arrive in its place. */
export type SearchTarget = (typeof SearchTarget)[keyof typeof SearchTarget]
export const SearchTargetName: Readonly<Record<number, string>> = {
  0: 'BOTH',
  1: 'KEYS',
  2: 'VALUES',
}

export const WeighOrder = {
  BYTES: 0,
  KEYS: 1,
  WRITES: 2,
  HISTORY: 3,
  /** Bytes plus history, which is the space that a prefix takes in the database. */
  TOTAL: 4,
} as const
/** From the wire any int32 may arrive in its place. */
export type WeighOrder = (typeof WeighOrder)[keyof typeof WeighOrder]
export const WeighOrderName: Readonly<Record<number, string>> = {
  0: 'BYTES',
  1: 'KEYS',
  2: 'WRITES',
  3: 'HISTORY',
  4: 'TOTAL',
}

export const ChangeAction = {
  UNSPECIFIED: 0,
  CREATE: 1,
  UPDATE: 2,
  DELETE: 3,
  /** The lease of the old value has expired, or `has_live_lease`, `is_released_lock` or `is_later_write` is set. */
  SKIP: 4,
} as const
/** From the wire any int32 may arrive in its place. */
export type ChangeAction = (typeof ChangeAction)[keyof typeof ChangeAction]
export const ChangeActionName: Readonly<Record<number, string>> = {
  0: 'UNSPECIFIED',
  1: 'CREATE',
  2: 'UPDATE',
  3: 'DELETE',
  4: 'SKIP',
}

export interface TreeRequest {
  readonly prefix: string
  /** The `next` value of the previous page. */
  readonly from: string
  readonly limit: number
  /** 0 for the latest revision. */
  readonly revision: number
  /** Include deleted keys that have not been compacted. */
  readonly deleted: boolean
}

/** To be encoded: what is missing has its default. */
export interface TreeRequestInit {
  readonly prefix?: string | undefined
  readonly from?: string | undefined
  readonly limit?: number | undefined
  readonly revision?: number | undefined
  readonly deleted?: boolean | undefined
}

export const TreeRequest: Codec<TreeRequest, TreeRequestInit> = {
  typeName: 'keelson.explorer.TreeRequest',
  encode(message, headroom = 0) {
    rewind()
    const end = headroom + sizeTreeRequest(message)
    rewind()
    const buffer = allocate(end, headroom)
    checkEnd(writeTreeRequest(message, buffer, headroom), end)
    return buffer
  },
  size(message) {
    rewind()
    return sizeTreeRequest(message)
  },
  encodeInto(message, buffer, at) {
    rewind()
    const end = at + sizeTreeRequest(message)
    checkRoom(buffer, at, end)
    rewind()
    checkEnd(writeTreeRequest(message, buffer, at), end)
    return end
  },
  decode(buffer, start = 0, end = buffer.length) {
    return readTreeRequest(new Reader(buffer, start, end))
  },
  create: createTreeRequest,
  toJson: toJsonTreeRequest,
  fromJson: (json) => fromJsonTreeRequest(json),
}

export function sizeTreeRequest(m: TreeRequestInit): number {
  let bytes = 0
  if (m.prefix !== undefined && m.prefix !== '') {
    bytes += 1 + sizeLatin1(m.prefix)
  }
  if (m.from !== undefined && m.from !== '') {
    bytes += 1 + sizeLatin1(m.from)
  }
  if (m.limit !== undefined && m.limit !== 0) {
    bytes += 1 + sizeUint32(m.limit)
  }
  if (m.revision !== undefined && m.revision !== 0) {
    bytes += 1 + sizeNumber(m.revision)
  }
  if (m.deleted !== undefined && m.deleted) {
    bytes += 1 + 1
  }
  return bytes
}

export function writeTreeRequest(m: TreeRequestInit, buffer: Buffer, start: number): number {
  let at = start
  if (m.prefix !== undefined && m.prefix !== '') {
    buffer[at++] = 10
    at = writeLatin1(buffer, at, m.prefix)
  }
  if (m.from !== undefined && m.from !== '') {
    buffer[at++] = 18
    at = writeLatin1(buffer, at, m.from)
  }
  if (m.limit !== undefined && m.limit !== 0) {
    buffer[at++] = 24
    at = writeUint32(buffer, at, m.limit)
  }
  if (m.revision !== undefined && m.revision !== 0) {
    buffer[at++] = 32
    at = writeNumber(buffer, at, m.revision)
  }
  if (m.deleted !== undefined && m.deleted) {
    buffer[at++] = 40
    at = writeBool(buffer, at, m.deleted)
  }
  return at
}

const fieldsOfTreeRequest: FieldNames = { 1: 'prefix', 2: 'from', 3: 'limit', 4: 'revision', 5: 'deleted' }

export function readTreeRequest(r: Reader): TreeRequest {
  let prefix: string = ''
  let from: string = ''
  let limit: number = 0
  let revision: number = 0
  let deleted: boolean = false

  while (r.position < r.end) {
    const tag = r.tag()
    switch (tag) {
      case 10:
        prefix = r.latin1()
        break
      case 18:
        from = r.latin1()
        break
      case 24:
        limit = r.uint32()
        break
      case 32:
        revision = r.int64Number()
        break
      case 40:
        deleted = r.bool()
        break
      default:
        r.skip(tag, 'keelson.explorer.TreeRequest', fieldsOfTreeRequest)
    }
  }
  return { prefix, from, limit, revision, deleted }
}

export function createTreeRequest(init?: TreeRequestInit): TreeRequest {
  return {
    prefix: init?.prefix ?? '',
    from: init?.from ?? '',
    limit: init?.limit ?? 0,
    revision: init?.revision ?? 0,
    deleted: init?.deleted ?? false,
  }
}

export function toJsonTreeRequest(m: TreeRequestInit, _lists?: ListsToJson): JsonObject {
  const json: JsonObject = {}
  if (m.prefix !== undefined && m.prefix !== '') json['prefix'] = latin1ToBase64(m.prefix)
  if (m.from !== undefined && m.from !== '') json['from'] = latin1ToBase64(m.from)
  if (m.limit !== undefined && m.limit !== 0) json['limit'] = m.limit
  if (m.revision !== undefined && m.revision !== 0) json['revision'] = String(m.revision)
  if (m.deleted !== undefined && m.deleted) json['deleted'] = m.deleted
  return json
}

export function fromJsonTreeRequest(json: unknown, depth = 0): TreeRequest {
  const from = fromObject(json, 'keelson.explorer.TreeRequest', depth)

  return {
    prefix: fromBase64Latin1(pick(from, 'prefix', 'prefix'), 'keelson.explorer.TreeRequest.prefix'),
    from: fromBase64Latin1(pick(from, 'from', 'from'), 'keelson.explorer.TreeRequest.from'),
    limit: fromUint32(pick(from, 'limit', 'limit'), 'keelson.explorer.TreeRequest.limit'),
    revision: fromInt64Number(pick(from, 'revision', 'revision'), 'keelson.explorer.TreeRequest.revision'),
    deleted: fromBool(pick(from, 'deleted', 'deleted'), 'keelson.explorer.TreeRequest.deleted'),
  }
}

export interface TreeEntry {
  /** For a folder, its full prefix. */
  readonly key: string
  readonly folder: boolean
  /** The number of keys in a folder. Not counted at a past revision. */
  readonly keys: number
  /** The stored size of a key. */
  readonly bytes: number
  readonly modRevision: number
  readonly deleted: boolean
  readonly lease: bigint
}

/** To be encoded: what is missing has its default. */
export interface TreeEntryInit {
  readonly key?: string | undefined
  readonly folder?: boolean | undefined
  readonly keys?: number | undefined
  readonly bytes?: number | undefined
  readonly modRevision?: number | undefined
  readonly deleted?: boolean | undefined
  readonly lease?: bigint | undefined
}

export const TreeEntry: Codec<TreeEntry, TreeEntryInit> = {
  typeName: 'keelson.explorer.TreeEntry',
  encode(message, headroom = 0) {
    rewind()
    const end = headroom + sizeTreeEntry(message)
    rewind()
    const buffer = allocate(end, headroom)
    checkEnd(writeTreeEntry(message, buffer, headroom), end)
    return buffer
  },
  size(message) {
    rewind()
    return sizeTreeEntry(message)
  },
  encodeInto(message, buffer, at) {
    rewind()
    const end = at + sizeTreeEntry(message)
    checkRoom(buffer, at, end)
    rewind()
    checkEnd(writeTreeEntry(message, buffer, at), end)
    return end
  },
  decode(buffer, start = 0, end = buffer.length) {
    return readTreeEntry(new Reader(buffer, start, end))
  },
  create: createTreeEntry,
  toJson: toJsonTreeEntry,
  fromJson: (json) => fromJsonTreeEntry(json),
}

export function sizeTreeEntry(m: TreeEntryInit): number {
  let bytes = 0
  if (m.key !== undefined && m.key !== '') {
    bytes += 1 + sizeLatin1(m.key)
  }
  if (m.folder !== undefined && m.folder) {
    bytes += 1 + 1
  }
  if (m.keys !== undefined && m.keys !== 0) {
    bytes += 1 + sizeNumber(m.keys)
  }
  if (m.bytes !== undefined && m.bytes !== 0) {
    bytes += 1 + sizeNumber(m.bytes)
  }
  if (m.modRevision !== undefined && m.modRevision !== 0) {
    bytes += 1 + sizeNumber(m.modRevision)
  }
  if (m.deleted !== undefined && m.deleted) {
    bytes += 1 + 1
  }
  if (m.lease !== undefined && m.lease !== 0n) {
    bytes += 1 + sizeBigint(m.lease)
  }
  return bytes
}

export function writeTreeEntry(m: TreeEntryInit, buffer: Buffer, start: number): number {
  let at = start
  if (m.key !== undefined && m.key !== '') {
    buffer[at++] = 10
    at = writeLatin1(buffer, at, m.key)
  }
  if (m.folder !== undefined && m.folder) {
    buffer[at++] = 16
    at = writeBool(buffer, at, m.folder)
  }
  if (m.keys !== undefined && m.keys !== 0) {
    buffer[at++] = 24
    at = writeNumber(buffer, at, m.keys)
  }
  if (m.bytes !== undefined && m.bytes !== 0) {
    buffer[at++] = 32
    at = writeNumber(buffer, at, m.bytes)
  }
  if (m.modRevision !== undefined && m.modRevision !== 0) {
    buffer[at++] = 40
    at = writeNumber(buffer, at, m.modRevision)
  }
  if (m.deleted !== undefined && m.deleted) {
    buffer[at++] = 48
    at = writeBool(buffer, at, m.deleted)
  }
  if (m.lease !== undefined && m.lease !== 0n) {
    buffer[at++] = 56
    at = writeBigint(buffer, at, m.lease)
  }
  return at
}

const fieldsOfTreeEntry: FieldNames = {
  1: 'key',
  2: 'folder',
  3: 'keys',
  4: 'bytes',
  5: 'mod_revision',
  6: 'deleted',
  7: 'lease',
}

export function readTreeEntry(r: Reader): TreeEntry {
  let key: string = ''
  let folder: boolean = false
  let keys: number = 0
  let bytes: number = 0
  let modRevision: number = 0
  let deleted: boolean = false
  let lease: bigint = 0n

  while (r.position < r.end) {
    const tag = r.tag()
    switch (tag) {
      case 10:
        key = r.latin1()
        break
      case 16:
        folder = r.bool()
        break
      case 24:
        keys = r.int64Number()
        break
      case 32:
        bytes = r.int64Number()
        break
      case 40:
        modRevision = r.int64Number()
        break
      case 48:
        deleted = r.bool()
        break
      case 56:
        lease = r.int64()
        break
      default:
        r.skip(tag, 'keelson.explorer.TreeEntry', fieldsOfTreeEntry)
    }
  }
  return { key, folder, keys, bytes, modRevision, deleted, lease }
}

export function createTreeEntry(init?: TreeEntryInit): TreeEntry {
  return {
    key: init?.key ?? '',
    folder: init?.folder ?? false,
    keys: init?.keys ?? 0,
    bytes: init?.bytes ?? 0,
    modRevision: init?.modRevision ?? 0,
    deleted: init?.deleted ?? false,
    lease: init?.lease ?? 0n,
  }
}

export function toJsonTreeEntry(m: TreeEntryInit, _lists?: ListsToJson): JsonObject {
  const json: JsonObject = {}
  if (m.key !== undefined && m.key !== '') json['key'] = latin1ToBase64(m.key)
  if (m.folder !== undefined && m.folder) json['folder'] = m.folder
  if (m.keys !== undefined && m.keys !== 0) json['keys'] = String(m.keys)
  if (m.bytes !== undefined && m.bytes !== 0) json['bytes'] = String(m.bytes)
  if (m.modRevision !== undefined && m.modRevision !== 0) json['mod_revision'] = String(m.modRevision)
  if (m.deleted !== undefined && m.deleted) json['deleted'] = m.deleted
  if (m.lease !== undefined && m.lease !== 0n) json['lease'] = String(m.lease)
  return json
}

export function fromJsonTreeEntry(json: unknown, depth = 0): TreeEntry {
  const from = fromObject(json, 'keelson.explorer.TreeEntry', depth)

  return {
    key: fromBase64Latin1(pick(from, 'key', 'key'), 'keelson.explorer.TreeEntry.key'),
    folder: fromBool(pick(from, 'folder', 'folder'), 'keelson.explorer.TreeEntry.folder'),
    keys: fromInt64Number(pick(from, 'keys', 'keys'), 'keelson.explorer.TreeEntry.keys'),
    bytes: fromInt64Number(pick(from, 'bytes', 'bytes'), 'keelson.explorer.TreeEntry.bytes'),
    modRevision: fromInt64Number(pick(from, 'mod_revision', 'modRevision'), 'keelson.explorer.TreeEntry.mod_revision'),
    deleted: fromBool(pick(from, 'deleted', 'deleted'), 'keelson.explorer.TreeEntry.deleted'),
    lease: fromInt64(pick(from, 'lease', 'lease'), 'keelson.explorer.TreeEntry.lease'),
  }
}

export interface TreeResponse {
  readonly header: ResponseHeader | undefined
  readonly entries: readonly TreeEntry[]
  readonly next: string
}

/** To be encoded: what is missing has its default. */
export interface TreeResponseInit {
  readonly header?: ResponseHeaderInit | undefined
  readonly entries?: readonly TreeEntryInit[] | undefined
  readonly next?: string | undefined
}

export const TreeResponse: Codec<TreeResponse, TreeResponseInit> = {
  typeName: 'keelson.explorer.TreeResponse',
  encode(message, headroom = 0) {
    rewind()
    const end = headroom + sizeTreeResponse(message)
    rewind()
    const buffer = allocate(end, headroom)
    checkEnd(writeTreeResponse(message, buffer, headroom), end)
    return buffer
  },
  size(message) {
    rewind()
    return sizeTreeResponse(message)
  },
  encodeInto(message, buffer, at) {
    rewind()
    const end = at + sizeTreeResponse(message)
    checkRoom(buffer, at, end)
    rewind()
    checkEnd(writeTreeResponse(message, buffer, at), end)
    return end
  },
  decode(buffer, start = 0, end = buffer.length) {
    return readTreeResponse(new Reader(buffer, start, end))
  },
  create: createTreeResponse,
  toJson: toJsonTreeResponse,
  fromJson: (json) => fromJsonTreeResponse(json),
}

export function sizeTreeResponse(m: TreeResponseInit): number {
  let bytes = 0
  if (m.header !== undefined) {
    bytes += 1 + keep(reserve(), sizeResponseHeader(m.header))
  }
  if (m.entries !== undefined) {
    for (const item of m.entries) {
      bytes += 1 + keep(reserve(), sizeTreeEntry(item))
    }
  }
  if (m.next !== undefined && m.next !== '') {
    bytes += 1 + sizeLatin1(m.next)
  }
  return bytes
}

export function writeTreeResponse(m: TreeResponseInit, buffer: Buffer, start: number): number {
  let at = start
  if (m.header !== undefined) {
    buffer[at++] = 10
    at = writeKept(buffer, at)
    at = writeResponseHeader(m.header, buffer, at)
  }
  if (m.entries !== undefined) {
    for (const item of m.entries) {
      buffer[at++] = 18
      at = writeKept(buffer, at)
      at = writeTreeEntry(item, buffer, at)
    }
  }
  if (m.next !== undefined && m.next !== '') {
    buffer[at++] = 26
    at = writeLatin1(buffer, at, m.next)
  }
  return at
}

const fieldsOfTreeResponse: FieldNames = { 1: 'header', 2: 'entries', 3: 'next' }

export function readTreeResponse(r: Reader): TreeResponse {
  let header: ResponseHeader | undefined
  const entries: TreeEntry[] = []
  let next: string = ''

  while (r.position < r.end) {
    const tag = r.tag()
    switch (tag) {
      case 10: {
        const outer = r.enter()
        header = readResponseHeader(r, header)
        r.leave(outer)
        break
      }
      case 18: {
        const outer = r.enter()
        entries.push(readTreeEntry(r))
        r.leave(outer)
        break
      }
      case 26:
        next = r.latin1()
        break
      default:
        r.skip(tag, 'keelson.explorer.TreeResponse', fieldsOfTreeResponse)
    }
  }
  return { header, entries, next }
}

export function createTreeResponse(init?: TreeResponseInit): TreeResponse {
  return {
    header: init?.header === undefined ? undefined : createResponseHeader(init.header),
    entries: init?.entries?.map((item) => createTreeEntry(item)) ?? [],
    next: init?.next ?? '',
  }
}

export function toJsonTreeResponse(m: TreeResponseInit, lists: ListsToJson = eagerLists): JsonObject {
  const json: JsonObject = {}
  if (m.header !== undefined) json['header'] = toJsonResponseHeader(m.header, lists)
  if (m.entries !== undefined && m.entries.length > 0)
    json['entries'] = lists(m.entries, (item) => toJsonTreeEntry(item, lists))
  if (m.next !== undefined && m.next !== '') json['next'] = latin1ToBase64(m.next)
  return json
}

export function fromJsonTreeResponse(json: unknown, depth = 0): TreeResponse {
  const from = fromObject(json, 'keelson.explorer.TreeResponse', depth)

  return {
    header: optional(pick(from, 'header', 'header'), (value) => fromJsonResponseHeader(value, depth + 1)),
    entries: fromList(pick(from, 'entries', 'entries'), 'keelson.explorer.TreeResponse.entries', (item) =>
      fromJsonTreeEntry(item, depth + 1),
    ),
    next: fromBase64Latin1(pick(from, 'next', 'next'), 'keelson.explorer.TreeResponse.next'),
  }
}

export interface SearchRequest {
  /** Unless `regex` is set, `\xNN` also matches the byte NN. */
  readonly pattern: string
  /** The pattern is a JavaScript regular expression. */
  readonly regex: boolean
  readonly ignoreCase: boolean
  readonly target: SearchTarget
  readonly prefix: string
  readonly limit: number
  /** Also search the names of deleted keys that have not been compacted. */
  readonly deleted: boolean
  /** Set by a proxy: the length of its namespace at the start of `prefix`. The pattern is not matched against the namespace. */
  readonly namespaceBytes: number
}

/** To be encoded: what is missing has its default. */
export interface SearchRequestInit {
  readonly pattern?: string | undefined
  readonly regex?: boolean | undefined
  readonly ignoreCase?: boolean | undefined
  readonly target?: SearchTarget | undefined
  readonly prefix?: string | undefined
  readonly limit?: number | undefined
  readonly deleted?: boolean | undefined
  readonly namespaceBytes?: number | undefined
}

export const SearchRequest: Codec<SearchRequest, SearchRequestInit> = {
  typeName: 'keelson.explorer.SearchRequest',
  encode(message, headroom = 0) {
    rewind()
    const end = headroom + sizeSearchRequest(message)
    rewind()
    const buffer = allocate(end, headroom)
    checkEnd(writeSearchRequest(message, buffer, headroom), end)
    return buffer
  },
  size(message) {
    rewind()
    return sizeSearchRequest(message)
  },
  encodeInto(message, buffer, at) {
    rewind()
    const end = at + sizeSearchRequest(message)
    checkRoom(buffer, at, end)
    rewind()
    checkEnd(writeSearchRequest(message, buffer, at), end)
    return end
  },
  decode(buffer, start = 0, end = buffer.length) {
    return readSearchRequest(new Reader(buffer, start, end))
  },
  create: createSearchRequest,
  toJson: toJsonSearchRequest,
  fromJson: (json) => fromJsonSearchRequest(json),
}

export function sizeSearchRequest(m: SearchRequestInit): number {
  let bytes = 0
  if (m.pattern !== undefined && m.pattern !== '') {
    bytes += 1 + sizeUtf8(m.pattern)
  }
  if (m.regex !== undefined && m.regex) {
    bytes += 1 + 1
  }
  if (m.ignoreCase !== undefined && m.ignoreCase) {
    bytes += 1 + 1
  }
  if (m.target !== undefined && m.target !== 0) {
    bytes += 1 + sizeInt32(m.target)
  }
  if (m.prefix !== undefined && m.prefix !== '') {
    bytes += 1 + sizeLatin1(m.prefix)
  }
  if (m.limit !== undefined && m.limit !== 0) {
    bytes += 1 + sizeUint32(m.limit)
  }
  if (m.deleted !== undefined && m.deleted) {
    bytes += 1 + 1
  }
  if (m.namespaceBytes !== undefined && m.namespaceBytes !== 0) {
    bytes += 1 + sizeUint32(m.namespaceBytes)
  }
  return bytes
}

export function writeSearchRequest(m: SearchRequestInit, buffer: Buffer, start: number): number {
  let at = start
  if (m.pattern !== undefined && m.pattern !== '') {
    buffer[at++] = 10
    at = writeUtf8(buffer, at, m.pattern)
  }
  if (m.regex !== undefined && m.regex) {
    buffer[at++] = 16
    at = writeBool(buffer, at, m.regex)
  }
  if (m.ignoreCase !== undefined && m.ignoreCase) {
    buffer[at++] = 24
    at = writeBool(buffer, at, m.ignoreCase)
  }
  if (m.target !== undefined && m.target !== 0) {
    buffer[at++] = 32
    at = writeInt32(buffer, at, m.target)
  }
  if (m.prefix !== undefined && m.prefix !== '') {
    buffer[at++] = 42
    at = writeLatin1(buffer, at, m.prefix)
  }
  if (m.limit !== undefined && m.limit !== 0) {
    buffer[at++] = 48
    at = writeUint32(buffer, at, m.limit)
  }
  if (m.deleted !== undefined && m.deleted) {
    buffer[at++] = 56
    at = writeBool(buffer, at, m.deleted)
  }
  if (m.namespaceBytes !== undefined && m.namespaceBytes !== 0) {
    buffer[at++] = 64
    at = writeUint32(buffer, at, m.namespaceBytes)
  }
  return at
}

const fieldsOfSearchRequest: FieldNames = {
  1: 'pattern',
  2: 'regex',
  3: 'ignore_case',
  4: 'target',
  5: 'prefix',
  6: 'limit',
  7: 'deleted',
  8: 'namespace_bytes',
}

export function readSearchRequest(r: Reader): SearchRequest {
  let pattern: string = ''
  let regex: boolean = false
  let ignoreCase: boolean = false
  let target: SearchTarget = 0
  let prefix: string = ''
  let limit: number = 0
  let deleted: boolean = false
  let namespaceBytes: number = 0

  while (r.position < r.end) {
    const tag = r.tag()
    switch (tag) {
      case 10:
        pattern = r.utf8()
        break
      case 16:
        regex = r.bool()
        break
      case 24:
        ignoreCase = r.bool()
        break
      case 32:
        target = r.int32() as SearchTarget
        break
      case 42:
        prefix = r.latin1()
        break
      case 48:
        limit = r.uint32()
        break
      case 56:
        deleted = r.bool()
        break
      case 64:
        namespaceBytes = r.uint32()
        break
      default:
        r.skip(tag, 'keelson.explorer.SearchRequest', fieldsOfSearchRequest)
    }
  }
  return { pattern, regex, ignoreCase, target, prefix, limit, deleted, namespaceBytes }
}

export function createSearchRequest(init?: SearchRequestInit): SearchRequest {
  return {
    pattern: init?.pattern ?? '',
    regex: init?.regex ?? false,
    ignoreCase: init?.ignoreCase ?? false,
    target: init?.target ?? 0,
    prefix: init?.prefix ?? '',
    limit: init?.limit ?? 0,
    deleted: init?.deleted ?? false,
    namespaceBytes: init?.namespaceBytes ?? 0,
  }
}

export function toJsonSearchRequest(m: SearchRequestInit, _lists?: ListsToJson): JsonObject {
  const json: JsonObject = {}
  if (m.pattern !== undefined && m.pattern !== '') json['pattern'] = m.pattern
  if (m.regex !== undefined && m.regex) json['regex'] = m.regex
  if (m.ignoreCase !== undefined && m.ignoreCase) json['ignore_case'] = m.ignoreCase
  if (m.target !== undefined && m.target !== 0) json['target'] = toEnum(m.target, SearchTargetName)
  if (m.prefix !== undefined && m.prefix !== '') json['prefix'] = latin1ToBase64(m.prefix)
  if (m.limit !== undefined && m.limit !== 0) json['limit'] = m.limit
  if (m.deleted !== undefined && m.deleted) json['deleted'] = m.deleted
  if (m.namespaceBytes !== undefined && m.namespaceBytes !== 0) json['namespace_bytes'] = m.namespaceBytes
  return json
}

export function fromJsonSearchRequest(json: unknown, depth = 0): SearchRequest {
  const from = fromObject(json, 'keelson.explorer.SearchRequest', depth)

  return {
    pattern: fromText(pick(from, 'pattern', 'pattern'), 'keelson.explorer.SearchRequest.pattern'),
    regex: fromBool(pick(from, 'regex', 'regex'), 'keelson.explorer.SearchRequest.regex'),
    ignoreCase: fromBool(pick(from, 'ignore_case', 'ignoreCase'), 'keelson.explorer.SearchRequest.ignore_case'),
    target: fromEnum(
      pick(from, 'target', 'target'),
      'keelson.explorer.SearchRequest.target',
      SearchTarget,
    ) as SearchTarget,
    prefix: fromBase64Latin1(pick(from, 'prefix', 'prefix'), 'keelson.explorer.SearchRequest.prefix'),
    limit: fromUint32(pick(from, 'limit', 'limit'), 'keelson.explorer.SearchRequest.limit'),
    deleted: fromBool(pick(from, 'deleted', 'deleted'), 'keelson.explorer.SearchRequest.deleted'),
    namespaceBytes: fromUint32(
      pick(from, 'namespace_bytes', 'namespaceBytes'),
      'keelson.explorer.SearchRequest.namespace_bytes',
    ),
  }
}

export interface SearchMatch {
  readonly key: string
  readonly modRevision: number
  readonly deleted: boolean
  readonly inKey: boolean
  readonly inValue: boolean
  /** The first match in the value, with the surrounding text. */
  readonly before: string
  readonly match: string
  readonly after: string
}

/** To be encoded: what is missing has its default. */
export interface SearchMatchInit {
  readonly key?: string | undefined
  readonly modRevision?: number | undefined
  readonly deleted?: boolean | undefined
  readonly inKey?: boolean | undefined
  readonly inValue?: boolean | undefined
  readonly before?: string | undefined
  readonly match?: string | undefined
  readonly after?: string | undefined
}

export const SearchMatch: Codec<SearchMatch, SearchMatchInit> = {
  typeName: 'keelson.explorer.SearchMatch',
  encode(message, headroom = 0) {
    rewind()
    const end = headroom + sizeSearchMatch(message)
    rewind()
    const buffer = allocate(end, headroom)
    checkEnd(writeSearchMatch(message, buffer, headroom), end)
    return buffer
  },
  size(message) {
    rewind()
    return sizeSearchMatch(message)
  },
  encodeInto(message, buffer, at) {
    rewind()
    const end = at + sizeSearchMatch(message)
    checkRoom(buffer, at, end)
    rewind()
    checkEnd(writeSearchMatch(message, buffer, at), end)
    return end
  },
  decode(buffer, start = 0, end = buffer.length) {
    return readSearchMatch(new Reader(buffer, start, end))
  },
  create: createSearchMatch,
  toJson: toJsonSearchMatch,
  fromJson: (json) => fromJsonSearchMatch(json),
}

export function sizeSearchMatch(m: SearchMatchInit): number {
  let bytes = 0
  if (m.key !== undefined && m.key !== '') {
    bytes += 1 + sizeLatin1(m.key)
  }
  if (m.modRevision !== undefined && m.modRevision !== 0) {
    bytes += 1 + sizeNumber(m.modRevision)
  }
  if (m.deleted !== undefined && m.deleted) {
    bytes += 1 + 1
  }
  if (m.inKey !== undefined && m.inKey) {
    bytes += 1 + 1
  }
  if (m.inValue !== undefined && m.inValue) {
    bytes += 1 + 1
  }
  if (m.before !== undefined && m.before !== '') {
    bytes += 1 + sizeUtf8(m.before)
  }
  if (m.match !== undefined && m.match !== '') {
    bytes += 1 + sizeUtf8(m.match)
  }
  if (m.after !== undefined && m.after !== '') {
    bytes += 1 + sizeUtf8(m.after)
  }
  return bytes
}

export function writeSearchMatch(m: SearchMatchInit, buffer: Buffer, start: number): number {
  let at = start
  if (m.key !== undefined && m.key !== '') {
    buffer[at++] = 10
    at = writeLatin1(buffer, at, m.key)
  }
  if (m.modRevision !== undefined && m.modRevision !== 0) {
    buffer[at++] = 16
    at = writeNumber(buffer, at, m.modRevision)
  }
  if (m.deleted !== undefined && m.deleted) {
    buffer[at++] = 24
    at = writeBool(buffer, at, m.deleted)
  }
  if (m.inKey !== undefined && m.inKey) {
    buffer[at++] = 32
    at = writeBool(buffer, at, m.inKey)
  }
  if (m.inValue !== undefined && m.inValue) {
    buffer[at++] = 40
    at = writeBool(buffer, at, m.inValue)
  }
  if (m.before !== undefined && m.before !== '') {
    buffer[at++] = 50
    at = writeUtf8(buffer, at, m.before)
  }
  if (m.match !== undefined && m.match !== '') {
    buffer[at++] = 58
    at = writeUtf8(buffer, at, m.match)
  }
  if (m.after !== undefined && m.after !== '') {
    buffer[at++] = 66
    at = writeUtf8(buffer, at, m.after)
  }
  return at
}

const fieldsOfSearchMatch: FieldNames = {
  1: 'key',
  2: 'mod_revision',
  3: 'deleted',
  4: 'in_key',
  5: 'in_value',
  6: 'before',
  7: 'match',
  8: 'after',
}

export function readSearchMatch(r: Reader): SearchMatch {
  let key: string = ''
  let modRevision: number = 0
  let deleted: boolean = false
  let inKey: boolean = false
  let inValue: boolean = false
  let before: string = ''
  let match: string = ''
  let after: string = ''

  while (r.position < r.end) {
    const tag = r.tag()
    switch (tag) {
      case 10:
        key = r.latin1()
        break
      case 16:
        modRevision = r.int64Number()
        break
      case 24:
        deleted = r.bool()
        break
      case 32:
        inKey = r.bool()
        break
      case 40:
        inValue = r.bool()
        break
      case 50:
        before = r.utf8()
        break
      case 58:
        match = r.utf8()
        break
      case 66:
        after = r.utf8()
        break
      default:
        r.skip(tag, 'keelson.explorer.SearchMatch', fieldsOfSearchMatch)
    }
  }
  return { key, modRevision, deleted, inKey, inValue, before, match, after }
}

export function createSearchMatch(init?: SearchMatchInit): SearchMatch {
  return {
    key: init?.key ?? '',
    modRevision: init?.modRevision ?? 0,
    deleted: init?.deleted ?? false,
    inKey: init?.inKey ?? false,
    inValue: init?.inValue ?? false,
    before: init?.before ?? '',
    match: init?.match ?? '',
    after: init?.after ?? '',
  }
}

export function toJsonSearchMatch(m: SearchMatchInit, _lists?: ListsToJson): JsonObject {
  const json: JsonObject = {}
  if (m.key !== undefined && m.key !== '') json['key'] = latin1ToBase64(m.key)
  if (m.modRevision !== undefined && m.modRevision !== 0) json['mod_revision'] = String(m.modRevision)
  if (m.deleted !== undefined && m.deleted) json['deleted'] = m.deleted
  if (m.inKey !== undefined && m.inKey) json['in_key'] = m.inKey
  if (m.inValue !== undefined && m.inValue) json['in_value'] = m.inValue
  if (m.before !== undefined && m.before !== '') json['before'] = m.before
  if (m.match !== undefined && m.match !== '') json['match'] = m.match
  if (m.after !== undefined && m.after !== '') json['after'] = m.after
  return json
}

export function fromJsonSearchMatch(json: unknown, depth = 0): SearchMatch {
  const from = fromObject(json, 'keelson.explorer.SearchMatch', depth)

  return {
    key: fromBase64Latin1(pick(from, 'key', 'key'), 'keelson.explorer.SearchMatch.key'),
    modRevision: fromInt64Number(
      pick(from, 'mod_revision', 'modRevision'),
      'keelson.explorer.SearchMatch.mod_revision',
    ),
    deleted: fromBool(pick(from, 'deleted', 'deleted'), 'keelson.explorer.SearchMatch.deleted'),
    inKey: fromBool(pick(from, 'in_key', 'inKey'), 'keelson.explorer.SearchMatch.in_key'),
    inValue: fromBool(pick(from, 'in_value', 'inValue'), 'keelson.explorer.SearchMatch.in_value'),
    before: fromText(pick(from, 'before', 'before'), 'keelson.explorer.SearchMatch.before'),
    match: fromText(pick(from, 'match', 'match'), 'keelson.explorer.SearchMatch.match'),
    after: fromText(pick(from, 'after', 'after'), 'keelson.explorer.SearchMatch.after'),
  }
}

export interface SearchResponse {
  readonly header: ResponseHeader | undefined
  readonly matches: readonly SearchMatch[]
  readonly scanned: number
  readonly total: number
  /** Set in the last message if the results were truncated. */
  readonly more: boolean
}

/** To be encoded: what is missing has its default. */
export interface SearchResponseInit {
  readonly header?: ResponseHeaderInit | undefined
  readonly matches?: readonly SearchMatchInit[] | undefined
  readonly scanned?: number | undefined
  readonly total?: number | undefined
  readonly more?: boolean | undefined
}

export const SearchResponse: Codec<SearchResponse, SearchResponseInit> = {
  typeName: 'keelson.explorer.SearchResponse',
  encode(message, headroom = 0) {
    rewind()
    const end = headroom + sizeSearchResponse(message)
    rewind()
    const buffer = allocate(end, headroom)
    checkEnd(writeSearchResponse(message, buffer, headroom), end)
    return buffer
  },
  size(message) {
    rewind()
    return sizeSearchResponse(message)
  },
  encodeInto(message, buffer, at) {
    rewind()
    const end = at + sizeSearchResponse(message)
    checkRoom(buffer, at, end)
    rewind()
    checkEnd(writeSearchResponse(message, buffer, at), end)
    return end
  },
  decode(buffer, start = 0, end = buffer.length) {
    return readSearchResponse(new Reader(buffer, start, end))
  },
  create: createSearchResponse,
  toJson: toJsonSearchResponse,
  fromJson: (json) => fromJsonSearchResponse(json),
}

export function sizeSearchResponse(m: SearchResponseInit): number {
  let bytes = 0
  if (m.header !== undefined) {
    bytes += 1 + keep(reserve(), sizeResponseHeader(m.header))
  }
  if (m.matches !== undefined) {
    for (const item of m.matches) {
      bytes += 1 + keep(reserve(), sizeSearchMatch(item))
    }
  }
  if (m.scanned !== undefined && m.scanned !== 0) {
    bytes += 1 + sizeNumber(m.scanned)
  }
  if (m.total !== undefined && m.total !== 0) {
    bytes += 1 + sizeNumber(m.total)
  }
  if (m.more !== undefined && m.more) {
    bytes += 1 + 1
  }
  return bytes
}

export function writeSearchResponse(m: SearchResponseInit, buffer: Buffer, start: number): number {
  let at = start
  if (m.header !== undefined) {
    buffer[at++] = 10
    at = writeKept(buffer, at)
    at = writeResponseHeader(m.header, buffer, at)
  }
  if (m.matches !== undefined) {
    for (const item of m.matches) {
      buffer[at++] = 18
      at = writeKept(buffer, at)
      at = writeSearchMatch(item, buffer, at)
    }
  }
  if (m.scanned !== undefined && m.scanned !== 0) {
    buffer[at++] = 24
    at = writeNumber(buffer, at, m.scanned)
  }
  if (m.total !== undefined && m.total !== 0) {
    buffer[at++] = 32
    at = writeNumber(buffer, at, m.total)
  }
  if (m.more !== undefined && m.more) {
    buffer[at++] = 40
    at = writeBool(buffer, at, m.more)
  }
  return at
}

const fieldsOfSearchResponse: FieldNames = { 1: 'header', 2: 'matches', 3: 'scanned', 4: 'total', 5: 'more' }

export function readSearchResponse(r: Reader): SearchResponse {
  let header: ResponseHeader | undefined
  const matches: SearchMatch[] = []
  let scanned: number = 0
  let total: number = 0
  let more: boolean = false

  while (r.position < r.end) {
    const tag = r.tag()
    switch (tag) {
      case 10: {
        const outer = r.enter()
        header = readResponseHeader(r, header)
        r.leave(outer)
        break
      }
      case 18: {
        const outer = r.enter()
        matches.push(readSearchMatch(r))
        r.leave(outer)
        break
      }
      case 24:
        scanned = r.int64Number()
        break
      case 32:
        total = r.int64Number()
        break
      case 40:
        more = r.bool()
        break
      default:
        r.skip(tag, 'keelson.explorer.SearchResponse', fieldsOfSearchResponse)
    }
  }
  return { header, matches, scanned, total, more }
}

export function createSearchResponse(init?: SearchResponseInit): SearchResponse {
  return {
    header: init?.header === undefined ? undefined : createResponseHeader(init.header),
    matches: init?.matches?.map((item) => createSearchMatch(item)) ?? [],
    scanned: init?.scanned ?? 0,
    total: init?.total ?? 0,
    more: init?.more ?? false,
  }
}

export function toJsonSearchResponse(m: SearchResponseInit, lists: ListsToJson = eagerLists): JsonObject {
  const json: JsonObject = {}
  if (m.header !== undefined) json['header'] = toJsonResponseHeader(m.header, lists)
  if (m.matches !== undefined && m.matches.length > 0)
    json['matches'] = lists(m.matches, (item) => toJsonSearchMatch(item, lists))
  if (m.scanned !== undefined && m.scanned !== 0) json['scanned'] = String(m.scanned)
  if (m.total !== undefined && m.total !== 0) json['total'] = String(m.total)
  if (m.more !== undefined && m.more) json['more'] = m.more
  return json
}

export function fromJsonSearchResponse(json: unknown, depth = 0): SearchResponse {
  const from = fromObject(json, 'keelson.explorer.SearchResponse', depth)

  return {
    header: optional(pick(from, 'header', 'header'), (value) => fromJsonResponseHeader(value, depth + 1)),
    matches: fromList(pick(from, 'matches', 'matches'), 'keelson.explorer.SearchResponse.matches', (item) =>
      fromJsonSearchMatch(item, depth + 1),
    ),
    scanned: fromInt64Number(pick(from, 'scanned', 'scanned'), 'keelson.explorer.SearchResponse.scanned'),
    total: fromInt64Number(pick(from, 'total', 'total'), 'keelson.explorer.SearchResponse.total'),
    more: fromBool(pick(from, 'more', 'more'), 'keelson.explorer.SearchResponse.more'),
  }
}

export interface WeighRequest {
  readonly prefix: string
  /** The number of levels below the prefix. 0 is treated as 1. */
  readonly depth: number
  readonly limit: number
  readonly order: WeighOrder
  /** Count the writes of this many recent seconds. If 0, count all writes that have not been compacted. */
  readonly seconds: number
  /** Set by a proxy: the length of its namespace at the start of `prefix`. Its clients' keys start after the namespace. */
  readonly namespaceBytes: number
  /** Also return `sample`. */
  readonly withSample: boolean
}

/** To be encoded: what is missing has its default. */
export interface WeighRequestInit {
  readonly prefix?: string | undefined
  readonly depth?: number | undefined
  readonly limit?: number | undefined
  readonly order?: WeighOrder | undefined
  readonly seconds?: number | undefined
  readonly namespaceBytes?: number | undefined
  readonly withSample?: boolean | undefined
}

export const WeighRequest: Codec<WeighRequest, WeighRequestInit> = {
  typeName: 'keelson.explorer.WeighRequest',
  encode(message, headroom = 0) {
    rewind()
    const end = headroom + sizeWeighRequest(message)
    rewind()
    const buffer = allocate(end, headroom)
    checkEnd(writeWeighRequest(message, buffer, headroom), end)
    return buffer
  },
  size(message) {
    rewind()
    return sizeWeighRequest(message)
  },
  encodeInto(message, buffer, at) {
    rewind()
    const end = at + sizeWeighRequest(message)
    checkRoom(buffer, at, end)
    rewind()
    checkEnd(writeWeighRequest(message, buffer, at), end)
    return end
  },
  decode(buffer, start = 0, end = buffer.length) {
    return readWeighRequest(new Reader(buffer, start, end))
  },
  create: createWeighRequest,
  toJson: toJsonWeighRequest,
  fromJson: (json) => fromJsonWeighRequest(json),
}

export function sizeWeighRequest(m: WeighRequestInit): number {
  let bytes = 0
  if (m.prefix !== undefined && m.prefix !== '') {
    bytes += 1 + sizeLatin1(m.prefix)
  }
  if (m.depth !== undefined && m.depth !== 0) {
    bytes += 1 + sizeUint32(m.depth)
  }
  if (m.limit !== undefined && m.limit !== 0) {
    bytes += 1 + sizeUint32(m.limit)
  }
  if (m.order !== undefined && m.order !== 0) {
    bytes += 1 + sizeInt32(m.order)
  }
  if (m.seconds !== undefined && m.seconds !== 0) {
    bytes += 1 + sizeUint32(m.seconds)
  }
  if (m.namespaceBytes !== undefined && m.namespaceBytes !== 0) {
    bytes += 1 + sizeUint32(m.namespaceBytes)
  }
  if (m.withSample !== undefined && m.withSample) {
    bytes += 1 + 1
  }
  return bytes
}

export function writeWeighRequest(m: WeighRequestInit, buffer: Buffer, start: number): number {
  let at = start
  if (m.prefix !== undefined && m.prefix !== '') {
    buffer[at++] = 10
    at = writeLatin1(buffer, at, m.prefix)
  }
  if (m.depth !== undefined && m.depth !== 0) {
    buffer[at++] = 16
    at = writeUint32(buffer, at, m.depth)
  }
  if (m.limit !== undefined && m.limit !== 0) {
    buffer[at++] = 24
    at = writeUint32(buffer, at, m.limit)
  }
  if (m.order !== undefined && m.order !== 0) {
    buffer[at++] = 32
    at = writeInt32(buffer, at, m.order)
  }
  if (m.seconds !== undefined && m.seconds !== 0) {
    buffer[at++] = 40
    at = writeUint32(buffer, at, m.seconds)
  }
  if (m.namespaceBytes !== undefined && m.namespaceBytes !== 0) {
    buffer[at++] = 48
    at = writeUint32(buffer, at, m.namespaceBytes)
  }
  if (m.withSample !== undefined && m.withSample) {
    buffer[at++] = 56
    at = writeBool(buffer, at, m.withSample)
  }
  return at
}

const fieldsOfWeighRequest: FieldNames = {
  1: 'prefix',
  2: 'depth',
  3: 'limit',
  4: 'order',
  5: 'seconds',
  6: 'namespace_bytes',
  7: 'with_sample',
}

export function readWeighRequest(r: Reader): WeighRequest {
  let prefix: string = ''
  let depth: number = 0
  let limit: number = 0
  let order: WeighOrder = 0
  let seconds: number = 0
  let namespaceBytes: number = 0
  let withSample: boolean = false

  while (r.position < r.end) {
    const tag = r.tag()
    switch (tag) {
      case 10:
        prefix = r.latin1()
        break
      case 16:
        depth = r.uint32()
        break
      case 24:
        limit = r.uint32()
        break
      case 32:
        order = r.int32() as WeighOrder
        break
      case 40:
        seconds = r.uint32()
        break
      case 48:
        namespaceBytes = r.uint32()
        break
      case 56:
        withSample = r.bool()
        break
      default:
        r.skip(tag, 'keelson.explorer.WeighRequest', fieldsOfWeighRequest)
    }
  }
  return { prefix, depth, limit, order, seconds, namespaceBytes, withSample }
}

export function createWeighRequest(init?: WeighRequestInit): WeighRequest {
  return {
    prefix: init?.prefix ?? '',
    depth: init?.depth ?? 0,
    limit: init?.limit ?? 0,
    order: init?.order ?? 0,
    seconds: init?.seconds ?? 0,
    namespaceBytes: init?.namespaceBytes ?? 0,
    withSample: init?.withSample ?? false,
  }
}

export function toJsonWeighRequest(m: WeighRequestInit, _lists?: ListsToJson): JsonObject {
  const json: JsonObject = {}
  if (m.prefix !== undefined && m.prefix !== '') json['prefix'] = latin1ToBase64(m.prefix)
  if (m.depth !== undefined && m.depth !== 0) json['depth'] = m.depth
  if (m.limit !== undefined && m.limit !== 0) json['limit'] = m.limit
  if (m.order !== undefined && m.order !== 0) json['order'] = toEnum(m.order, WeighOrderName)
  if (m.seconds !== undefined && m.seconds !== 0) json['seconds'] = m.seconds
  if (m.namespaceBytes !== undefined && m.namespaceBytes !== 0) json['namespace_bytes'] = m.namespaceBytes
  if (m.withSample !== undefined && m.withSample) json['with_sample'] = m.withSample
  return json
}

export function fromJsonWeighRequest(json: unknown, depth = 0): WeighRequest {
  const from = fromObject(json, 'keelson.explorer.WeighRequest', depth)

  return {
    prefix: fromBase64Latin1(pick(from, 'prefix', 'prefix'), 'keelson.explorer.WeighRequest.prefix'),
    depth: fromUint32(pick(from, 'depth', 'depth'), 'keelson.explorer.WeighRequest.depth'),
    limit: fromUint32(pick(from, 'limit', 'limit'), 'keelson.explorer.WeighRequest.limit'),
    order: fromEnum(pick(from, 'order', 'order'), 'keelson.explorer.WeighRequest.order', WeighOrder) as WeighOrder,
    seconds: fromUint32(pick(from, 'seconds', 'seconds'), 'keelson.explorer.WeighRequest.seconds'),
    namespaceBytes: fromUint32(
      pick(from, 'namespace_bytes', 'namespaceBytes'),
      'keelson.explorer.WeighRequest.namespace_bytes',
    ),
    withSample: fromBool(pick(from, 'with_sample', 'withSample'), 'keelson.explorer.WeighRequest.with_sample'),
  }
}

export interface Weight {
  /** A prefix with fewer levels than `depth` covers only the keys directly below it. */
  readonly prefix: string
  readonly keys: number
  readonly bytes: number
  /** The size of old revisions and deleted keys. */
  readonly historyBytes: number
  readonly writes: number
}

/** To be encoded: what is missing has its default. */
export interface WeightInit {
  readonly prefix?: string | undefined
  readonly keys?: number | undefined
  readonly bytes?: number | undefined
  readonly historyBytes?: number | undefined
  readonly writes?: number | undefined
}

export const Weight: Codec<Weight, WeightInit> = {
  typeName: 'keelson.explorer.Weight',
  encode(message, headroom = 0) {
    rewind()
    const end = headroom + sizeWeight(message)
    rewind()
    const buffer = allocate(end, headroom)
    checkEnd(writeWeight(message, buffer, headroom), end)
    return buffer
  },
  size(message) {
    rewind()
    return sizeWeight(message)
  },
  encodeInto(message, buffer, at) {
    rewind()
    const end = at + sizeWeight(message)
    checkRoom(buffer, at, end)
    rewind()
    checkEnd(writeWeight(message, buffer, at), end)
    return end
  },
  decode(buffer, start = 0, end = buffer.length) {
    return readWeight(new Reader(buffer, start, end))
  },
  create: createWeight,
  toJson: toJsonWeight,
  fromJson: (json) => fromJsonWeight(json),
}

export function sizeWeight(m: WeightInit): number {
  let bytes = 0
  if (m.prefix !== undefined && m.prefix !== '') {
    bytes += 1 + sizeLatin1(m.prefix)
  }
  if (m.keys !== undefined && m.keys !== 0) {
    bytes += 1 + sizeNumber(m.keys)
  }
  if (m.bytes !== undefined && m.bytes !== 0) {
    bytes += 1 + sizeNumber(m.bytes)
  }
  if (m.historyBytes !== undefined && m.historyBytes !== 0) {
    bytes += 1 + sizeNumber(m.historyBytes)
  }
  if (m.writes !== undefined && m.writes !== 0) {
    bytes += 1 + sizeNumber(m.writes)
  }
  return bytes
}

export function writeWeight(m: WeightInit, buffer: Buffer, start: number): number {
  let at = start
  if (m.prefix !== undefined && m.prefix !== '') {
    buffer[at++] = 10
    at = writeLatin1(buffer, at, m.prefix)
  }
  if (m.keys !== undefined && m.keys !== 0) {
    buffer[at++] = 16
    at = writeNumber(buffer, at, m.keys)
  }
  if (m.bytes !== undefined && m.bytes !== 0) {
    buffer[at++] = 24
    at = writeNumber(buffer, at, m.bytes)
  }
  if (m.historyBytes !== undefined && m.historyBytes !== 0) {
    buffer[at++] = 32
    at = writeNumber(buffer, at, m.historyBytes)
  }
  if (m.writes !== undefined && m.writes !== 0) {
    buffer[at++] = 40
    at = writeNumber(buffer, at, m.writes)
  }
  return at
}

const fieldsOfWeight: FieldNames = { 1: 'prefix', 2: 'keys', 3: 'bytes', 4: 'history_bytes', 5: 'writes' }

/** A field that comes twice continues the message that came first: `earlier`. */
export function readWeight(r: Reader, earlier?: Weight): Weight {
  let prefix: string = ''
  let keys: number = 0
  let bytes: number = 0
  let historyBytes: number = 0
  let writes: number = 0
  if (earlier !== undefined) {
    prefix = earlier.prefix
    keys = earlier.keys
    bytes = earlier.bytes
    historyBytes = earlier.historyBytes
    writes = earlier.writes
  }
  while (r.position < r.end) {
    const tag = r.tag()
    switch (tag) {
      case 10:
        prefix = r.latin1()
        break
      case 16:
        keys = r.int64Number()
        break
      case 24:
        bytes = r.int64Number()
        break
      case 32:
        historyBytes = r.int64Number()
        break
      case 40:
        writes = r.int64Number()
        break
      default:
        r.skip(tag, 'keelson.explorer.Weight', fieldsOfWeight)
    }
  }
  return { prefix, keys, bytes, historyBytes, writes }
}

export function createWeight(init?: WeightInit): Weight {
  return {
    prefix: init?.prefix ?? '',
    keys: init?.keys ?? 0,
    bytes: init?.bytes ?? 0,
    historyBytes: init?.historyBytes ?? 0,
    writes: init?.writes ?? 0,
  }
}

export function toJsonWeight(m: WeightInit, _lists?: ListsToJson): JsonObject {
  const json: JsonObject = {}
  if (m.prefix !== undefined && m.prefix !== '') json['prefix'] = latin1ToBase64(m.prefix)
  if (m.keys !== undefined && m.keys !== 0) json['keys'] = String(m.keys)
  if (m.bytes !== undefined && m.bytes !== 0) json['bytes'] = String(m.bytes)
  if (m.historyBytes !== undefined && m.historyBytes !== 0) json['history_bytes'] = String(m.historyBytes)
  if (m.writes !== undefined && m.writes !== 0) json['writes'] = String(m.writes)
  return json
}

export function fromJsonWeight(json: unknown, depth = 0): Weight {
  const from = fromObject(json, 'keelson.explorer.Weight', depth)

  return {
    prefix: fromBase64Latin1(pick(from, 'prefix', 'prefix'), 'keelson.explorer.Weight.prefix'),
    keys: fromInt64Number(pick(from, 'keys', 'keys'), 'keelson.explorer.Weight.keys'),
    bytes: fromInt64Number(pick(from, 'bytes', 'bytes'), 'keelson.explorer.Weight.bytes'),
    historyBytes: fromInt64Number(pick(from, 'history_bytes', 'historyBytes'), 'keelson.explorer.Weight.history_bytes'),
    writes: fromInt64Number(pick(from, 'writes', 'writes'), 'keelson.explorer.Weight.writes'),
  }
}

export interface WeighResponse {
  readonly header: ResponseHeader | undefined
  readonly weights: readonly Weight[]
  readonly total: Weight | undefined
  readonly more: boolean
  /** Writes are counted after this revision. After a compaction or restart it may be later than requested. */
  readonly sinceRevision: number
  /** The approximate time of that revision in Unix milliseconds, or 0 if unknown. */
  readonly sinceMs: number
  /** Up to 500 of the writes in `total`, chosen by size. Their authors show who wrote the prefix's bytes and history. */
  readonly sample: readonly SampledWrite[]
}

/** To be encoded: what is missing has its default. */
export interface WeighResponseInit {
  readonly header?: ResponseHeaderInit | undefined
  readonly weights?: readonly WeightInit[] | undefined
  readonly total?: WeightInit | undefined
  readonly more?: boolean | undefined
  readonly sinceRevision?: number | undefined
  readonly sinceMs?: number | undefined
  readonly sample?: readonly SampledWriteInit[] | undefined
}

export const WeighResponse: Codec<WeighResponse, WeighResponseInit> = {
  typeName: 'keelson.explorer.WeighResponse',
  encode(message, headroom = 0) {
    rewind()
    const end = headroom + sizeWeighResponse(message)
    rewind()
    const buffer = allocate(end, headroom)
    checkEnd(writeWeighResponse(message, buffer, headroom), end)
    return buffer
  },
  size(message) {
    rewind()
    return sizeWeighResponse(message)
  },
  encodeInto(message, buffer, at) {
    rewind()
    const end = at + sizeWeighResponse(message)
    checkRoom(buffer, at, end)
    rewind()
    checkEnd(writeWeighResponse(message, buffer, at), end)
    return end
  },
  decode(buffer, start = 0, end = buffer.length) {
    return readWeighResponse(new Reader(buffer, start, end))
  },
  create: createWeighResponse,
  toJson: toJsonWeighResponse,
  fromJson: (json) => fromJsonWeighResponse(json),
}

export function sizeWeighResponse(m: WeighResponseInit): number {
  let bytes = 0
  if (m.header !== undefined) {
    bytes += 1 + keep(reserve(), sizeResponseHeader(m.header))
  }
  if (m.weights !== undefined) {
    for (const item of m.weights) {
      bytes += 1 + keep(reserve(), sizeWeight(item))
    }
  }
  if (m.total !== undefined) {
    bytes += 1 + keep(reserve(), sizeWeight(m.total))
  }
  if (m.more !== undefined && m.more) {
    bytes += 1 + 1
  }
  if (m.sinceRevision !== undefined && m.sinceRevision !== 0) {
    bytes += 1 + sizeNumber(m.sinceRevision)
  }
  if (m.sinceMs !== undefined && m.sinceMs !== 0) {
    bytes += 1 + sizeNumber(m.sinceMs)
  }
  if (m.sample !== undefined) {
    for (const item of m.sample) {
      bytes += 1 + keep(reserve(), sizeSampledWrite(item))
    }
  }
  return bytes
}

export function writeWeighResponse(m: WeighResponseInit, buffer: Buffer, start: number): number {
  let at = start
  if (m.header !== undefined) {
    buffer[at++] = 10
    at = writeKept(buffer, at)
    at = writeResponseHeader(m.header, buffer, at)
  }
  if (m.weights !== undefined) {
    for (const item of m.weights) {
      buffer[at++] = 18
      at = writeKept(buffer, at)
      at = writeWeight(item, buffer, at)
    }
  }
  if (m.total !== undefined) {
    buffer[at++] = 26
    at = writeKept(buffer, at)
    at = writeWeight(m.total, buffer, at)
  }
  if (m.more !== undefined && m.more) {
    buffer[at++] = 32
    at = writeBool(buffer, at, m.more)
  }
  if (m.sinceRevision !== undefined && m.sinceRevision !== 0) {
    buffer[at++] = 40
    at = writeNumber(buffer, at, m.sinceRevision)
  }
  if (m.sinceMs !== undefined && m.sinceMs !== 0) {
    buffer[at++] = 48
    at = writeNumber(buffer, at, m.sinceMs)
  }
  if (m.sample !== undefined) {
    for (const item of m.sample) {
      buffer[at++] = 58
      at = writeKept(buffer, at)
      at = writeSampledWrite(item, buffer, at)
    }
  }
  return at
}

const fieldsOfWeighResponse: FieldNames = {
  1: 'header',
  2: 'weights',
  3: 'total',
  4: 'more',
  5: 'since_revision',
  6: 'since_ms',
  7: 'sample',
}

export function readWeighResponse(r: Reader): WeighResponse {
  let header: ResponseHeader | undefined
  const weights: Weight[] = []
  let total: Weight | undefined
  let more: boolean = false
  let sinceRevision: number = 0
  let sinceMs: number = 0
  const sample: SampledWrite[] = []

  while (r.position < r.end) {
    const tag = r.tag()
    switch (tag) {
      case 10: {
        const outer = r.enter()
        header = readResponseHeader(r, header)
        r.leave(outer)
        break
      }
      case 18: {
        const outer = r.enter()
        weights.push(readWeight(r))
        r.leave(outer)
        break
      }
      case 26: {
        const outer = r.enter()
        total = readWeight(r, total)
        r.leave(outer)
        break
      }
      case 32:
        more = r.bool()
        break
      case 40:
        sinceRevision = r.int64Number()
        break
      case 48:
        sinceMs = r.int64Number()
        break
      case 58: {
        const outer = r.enter()
        sample.push(readSampledWrite(r))
        r.leave(outer)
        break
      }
      default:
        r.skip(tag, 'keelson.explorer.WeighResponse', fieldsOfWeighResponse)
    }
  }
  return { header, weights, total, more, sinceRevision, sinceMs, sample }
}

export function createWeighResponse(init?: WeighResponseInit): WeighResponse {
  return {
    header: init?.header === undefined ? undefined : createResponseHeader(init.header),
    weights: init?.weights?.map((item) => createWeight(item)) ?? [],
    total: init?.total === undefined ? undefined : createWeight(init.total),
    more: init?.more ?? false,
    sinceRevision: init?.sinceRevision ?? 0,
    sinceMs: init?.sinceMs ?? 0,
    sample: init?.sample?.map((item) => createSampledWrite(item)) ?? [],
  }
}

export function toJsonWeighResponse(m: WeighResponseInit, lists: ListsToJson = eagerLists): JsonObject {
  const json: JsonObject = {}
  if (m.header !== undefined) json['header'] = toJsonResponseHeader(m.header, lists)
  if (m.weights !== undefined && m.weights.length > 0)
    json['weights'] = lists(m.weights, (item) => toJsonWeight(item, lists))
  if (m.total !== undefined) json['total'] = toJsonWeight(m.total, lists)
  if (m.more !== undefined && m.more) json['more'] = m.more
  if (m.sinceRevision !== undefined && m.sinceRevision !== 0) json['since_revision'] = String(m.sinceRevision)
  if (m.sinceMs !== undefined && m.sinceMs !== 0) json['since_ms'] = String(m.sinceMs)
  if (m.sample !== undefined && m.sample.length > 0)
    json['sample'] = lists(m.sample, (item) => toJsonSampledWrite(item, lists))
  return json
}

export function fromJsonWeighResponse(json: unknown, depth = 0): WeighResponse {
  const from = fromObject(json, 'keelson.explorer.WeighResponse', depth)

  return {
    header: optional(pick(from, 'header', 'header'), (value) => fromJsonResponseHeader(value, depth + 1)),
    weights: fromList(pick(from, 'weights', 'weights'), 'keelson.explorer.WeighResponse.weights', (item) =>
      fromJsonWeight(item, depth + 1),
    ),
    total: optional(pick(from, 'total', 'total'), (value) => fromJsonWeight(value, depth + 1)),
    more: fromBool(pick(from, 'more', 'more'), 'keelson.explorer.WeighResponse.more'),
    sinceRevision: fromInt64Number(
      pick(from, 'since_revision', 'sinceRevision'),
      'keelson.explorer.WeighResponse.since_revision',
    ),
    sinceMs: fromInt64Number(pick(from, 'since_ms', 'sinceMs'), 'keelson.explorer.WeighResponse.since_ms'),
    sample: fromList(pick(from, 'sample', 'sample'), 'keelson.explorer.WeighResponse.sample', (item) =>
      fromJsonSampledWrite(item, depth + 1),
    ),
  }
}

export interface SampledWrite {
  readonly revision: number
  /** The bytes that this write stands for, including its part of the writes that were not chosen. */
  readonly bytes: number
}

/** To be encoded: what is missing has its default. */
export interface SampledWriteInit {
  readonly revision?: number | undefined
  readonly bytes?: number | undefined
}

export const SampledWrite: Codec<SampledWrite, SampledWriteInit> = {
  typeName: 'keelson.explorer.SampledWrite',
  encode(message, headroom = 0) {
    rewind()
    const end = headroom + sizeSampledWrite(message)
    rewind()
    const buffer = allocate(end, headroom)
    checkEnd(writeSampledWrite(message, buffer, headroom), end)
    return buffer
  },
  size(message) {
    rewind()
    return sizeSampledWrite(message)
  },
  encodeInto(message, buffer, at) {
    rewind()
    const end = at + sizeSampledWrite(message)
    checkRoom(buffer, at, end)
    rewind()
    checkEnd(writeSampledWrite(message, buffer, at), end)
    return end
  },
  decode(buffer, start = 0, end = buffer.length) {
    return readSampledWrite(new Reader(buffer, start, end))
  },
  create: createSampledWrite,
  toJson: toJsonSampledWrite,
  fromJson: (json) => fromJsonSampledWrite(json),
}

export function sizeSampledWrite(m: SampledWriteInit): number {
  let bytes = 0
  if (m.revision !== undefined && m.revision !== 0) {
    bytes += 1 + sizeNumber(m.revision)
  }
  if (m.bytes !== undefined && m.bytes !== 0) {
    bytes += 1 + sizeNumber(m.bytes)
  }
  return bytes
}

export function writeSampledWrite(m: SampledWriteInit, buffer: Buffer, start: number): number {
  let at = start
  if (m.revision !== undefined && m.revision !== 0) {
    buffer[at++] = 8
    at = writeNumber(buffer, at, m.revision)
  }
  if (m.bytes !== undefined && m.bytes !== 0) {
    buffer[at++] = 16
    at = writeNumber(buffer, at, m.bytes)
  }
  return at
}

const fieldsOfSampledWrite: FieldNames = { 1: 'revision', 2: 'bytes' }

export function readSampledWrite(r: Reader): SampledWrite {
  let revision: number = 0
  let bytes: number = 0

  while (r.position < r.end) {
    const tag = r.tag()
    switch (tag) {
      case 8:
        revision = r.int64Number()
        break
      case 16:
        bytes = r.int64Number()
        break
      default:
        r.skip(tag, 'keelson.explorer.SampledWrite', fieldsOfSampledWrite)
    }
  }
  return { revision, bytes }
}

export function createSampledWrite(init?: SampledWriteInit): SampledWrite {
  return {
    revision: init?.revision ?? 0,
    bytes: init?.bytes ?? 0,
  }
}

export function toJsonSampledWrite(m: SampledWriteInit, _lists?: ListsToJson): JsonObject {
  const json: JsonObject = {}
  if (m.revision !== undefined && m.revision !== 0) json['revision'] = String(m.revision)
  if (m.bytes !== undefined && m.bytes !== 0) json['bytes'] = String(m.bytes)
  return json
}

export function fromJsonSampledWrite(json: unknown, depth = 0): SampledWrite {
  const from = fromObject(json, 'keelson.explorer.SampledWrite', depth)

  return {
    revision: fromInt64Number(pick(from, 'revision', 'revision'), 'keelson.explorer.SampledWrite.revision'),
    bytes: fromInt64Number(pick(from, 'bytes', 'bytes'), 'keelson.explorer.SampledWrite.bytes'),
  }
}

export interface HistoryRequest {
  readonly key: string
  /** Return only revisions before this one. If 0, return all. */
  readonly before: number
  readonly limit: number
}

/** To be encoded: what is missing has its default. */
export interface HistoryRequestInit {
  readonly key?: string | undefined
  readonly before?: number | undefined
  readonly limit?: number | undefined
}

export const HistoryRequest: Codec<HistoryRequest, HistoryRequestInit> = {
  typeName: 'keelson.explorer.HistoryRequest',
  encode(message, headroom = 0) {
    rewind()
    const end = headroom + sizeHistoryRequest(message)
    rewind()
    const buffer = allocate(end, headroom)
    checkEnd(writeHistoryRequest(message, buffer, headroom), end)
    return buffer
  },
  size(message) {
    rewind()
    return sizeHistoryRequest(message)
  },
  encodeInto(message, buffer, at) {
    rewind()
    const end = at + sizeHistoryRequest(message)
    checkRoom(buffer, at, end)
    rewind()
    checkEnd(writeHistoryRequest(message, buffer, at), end)
    return end
  },
  decode(buffer, start = 0, end = buffer.length) {
    return readHistoryRequest(new Reader(buffer, start, end))
  },
  create: createHistoryRequest,
  toJson: toJsonHistoryRequest,
  fromJson: (json) => fromJsonHistoryRequest(json),
}

export function sizeHistoryRequest(m: HistoryRequestInit): number {
  let bytes = 0
  if (m.key !== undefined && m.key !== '') {
    bytes += 1 + sizeLatin1(m.key)
  }
  if (m.before !== undefined && m.before !== 0) {
    bytes += 1 + sizeNumber(m.before)
  }
  if (m.limit !== undefined && m.limit !== 0) {
    bytes += 1 + sizeUint32(m.limit)
  }
  return bytes
}

export function writeHistoryRequest(m: HistoryRequestInit, buffer: Buffer, start: number): number {
  let at = start
  if (m.key !== undefined && m.key !== '') {
    buffer[at++] = 10
    at = writeLatin1(buffer, at, m.key)
  }
  if (m.before !== undefined && m.before !== 0) {
    buffer[at++] = 16
    at = writeNumber(buffer, at, m.before)
  }
  if (m.limit !== undefined && m.limit !== 0) {
    buffer[at++] = 24
    at = writeUint32(buffer, at, m.limit)
  }
  return at
}

const fieldsOfHistoryRequest: FieldNames = { 1: 'key', 2: 'before', 3: 'limit' }

export function readHistoryRequest(r: Reader): HistoryRequest {
  let key: string = ''
  let before: number = 0
  let limit: number = 0

  while (r.position < r.end) {
    const tag = r.tag()
    switch (tag) {
      case 10:
        key = r.latin1()
        break
      case 16:
        before = r.int64Number()
        break
      case 24:
        limit = r.uint32()
        break
      default:
        r.skip(tag, 'keelson.explorer.HistoryRequest', fieldsOfHistoryRequest)
    }
  }
  return { key, before, limit }
}

export function createHistoryRequest(init?: HistoryRequestInit): HistoryRequest {
  return {
    key: init?.key ?? '',
    before: init?.before ?? 0,
    limit: init?.limit ?? 0,
  }
}

export function toJsonHistoryRequest(m: HistoryRequestInit, _lists?: ListsToJson): JsonObject {
  const json: JsonObject = {}
  if (m.key !== undefined && m.key !== '') json['key'] = latin1ToBase64(m.key)
  if (m.before !== undefined && m.before !== 0) json['before'] = String(m.before)
  if (m.limit !== undefined && m.limit !== 0) json['limit'] = m.limit
  return json
}

export function fromJsonHistoryRequest(json: unknown, depth = 0): HistoryRequest {
  const from = fromObject(json, 'keelson.explorer.HistoryRequest', depth)

  return {
    key: fromBase64Latin1(pick(from, 'key', 'key'), 'keelson.explorer.HistoryRequest.key'),
    before: fromInt64Number(pick(from, 'before', 'before'), 'keelson.explorer.HistoryRequest.before'),
    limit: fromUint32(pick(from, 'limit', 'limit'), 'keelson.explorer.HistoryRequest.limit'),
  }
}

export interface KeyRevision {
  readonly modRevision: number
  readonly createRevision: number
  readonly version: number
  readonly value: Buffer
  readonly lease: bigint
  readonly deleted: boolean
  /** The approximate time when this member applied the revision, in Unix milliseconds, or 0 if unknown. */
  readonly timeMs: number
  /** How much earlier than `time_ms` it may have been. */
  readonly timeErrorMs: number
}

/** To be encoded: what is missing has its default. */
export interface KeyRevisionInit {
  readonly modRevision?: number | undefined
  readonly createRevision?: number | undefined
  readonly version?: number | undefined
  readonly value?: Uint8Array | undefined
  readonly lease?: bigint | undefined
  readonly deleted?: boolean | undefined
  readonly timeMs?: number | undefined
  readonly timeErrorMs?: number | undefined
}

export const KeyRevision: Codec<KeyRevision, KeyRevisionInit> = {
  typeName: 'keelson.explorer.KeyRevision',
  encode(message, headroom = 0) {
    rewind()
    const end = headroom + sizeKeyRevision(message)
    rewind()
    const buffer = allocate(end, headroom)
    checkEnd(writeKeyRevision(message, buffer, headroom), end)
    return buffer
  },
  size(message) {
    rewind()
    return sizeKeyRevision(message)
  },
  encodeInto(message, buffer, at) {
    rewind()
    const end = at + sizeKeyRevision(message)
    checkRoom(buffer, at, end)
    rewind()
    checkEnd(writeKeyRevision(message, buffer, at), end)
    return end
  },
  decode(buffer, start = 0, end = buffer.length) {
    return readKeyRevision(new Reader(buffer, start, end))
  },
  create: createKeyRevision,
  toJson: toJsonKeyRevision,
  fromJson: (json) => fromJsonKeyRevision(json),
}

export function sizeKeyRevision(m: KeyRevisionInit): number {
  let bytes = 0
  if (m.modRevision !== undefined && m.modRevision !== 0) {
    bytes += 1 + sizeNumber(m.modRevision)
  }
  if (m.createRevision !== undefined && m.createRevision !== 0) {
    bytes += 1 + sizeNumber(m.createRevision)
  }
  if (m.version !== undefined && m.version !== 0) {
    bytes += 1 + sizeNumber(m.version)
  }
  if (m.value !== undefined && hasBytes(m.value)) {
    bytes += 1 + sizeBytes(m.value)
  }
  if (m.lease !== undefined && m.lease !== 0n) {
    bytes += 1 + sizeBigint(m.lease)
  }
  if (m.deleted !== undefined && m.deleted) {
    bytes += 1 + 1
  }
  if (m.timeMs !== undefined && m.timeMs !== 0) {
    bytes += 1 + sizeNumber(m.timeMs)
  }
  if (m.timeErrorMs !== undefined && m.timeErrorMs !== 0) {
    bytes += 1 + sizeNumber(m.timeErrorMs)
  }
  return bytes
}

export function writeKeyRevision(m: KeyRevisionInit, buffer: Buffer, start: number): number {
  let at = start
  if (m.modRevision !== undefined && m.modRevision !== 0) {
    buffer[at++] = 8
    at = writeNumber(buffer, at, m.modRevision)
  }
  if (m.createRevision !== undefined && m.createRevision !== 0) {
    buffer[at++] = 16
    at = writeNumber(buffer, at, m.createRevision)
  }
  if (m.version !== undefined && m.version !== 0) {
    buffer[at++] = 24
    at = writeNumber(buffer, at, m.version)
  }
  if (m.value !== undefined && hasBytes(m.value)) {
    buffer[at++] = 34
    at = writeBytes(buffer, at, m.value)
  }
  if (m.lease !== undefined && m.lease !== 0n) {
    buffer[at++] = 40
    at = writeBigint(buffer, at, m.lease)
  }
  if (m.deleted !== undefined && m.deleted) {
    buffer[at++] = 48
    at = writeBool(buffer, at, m.deleted)
  }
  if (m.timeMs !== undefined && m.timeMs !== 0) {
    buffer[at++] = 56
    at = writeNumber(buffer, at, m.timeMs)
  }
  if (m.timeErrorMs !== undefined && m.timeErrorMs !== 0) {
    buffer[at++] = 64
    at = writeNumber(buffer, at, m.timeErrorMs)
  }
  return at
}

const fieldsOfKeyRevision: FieldNames = {
  1: 'mod_revision',
  2: 'create_revision',
  3: 'version',
  4: 'value',
  5: 'lease',
  6: 'deleted',
  7: 'time_ms',
  8: 'time_error_ms',
}

export function readKeyRevision(r: Reader): KeyRevision {
  let modRevision: number = 0
  let createRevision: number = 0
  let version: number = 0
  let value: Buffer = noBytes
  let lease: bigint = 0n
  let deleted: boolean = false
  let timeMs: number = 0
  let timeErrorMs: number = 0

  while (r.position < r.end) {
    const tag = r.tag()
    switch (tag) {
      case 8:
        modRevision = r.int64Number()
        break
      case 16:
        createRevision = r.int64Number()
        break
      case 24:
        version = r.int64Number()
        break
      case 34:
        value = r.bytes()
        break
      case 40:
        lease = r.int64()
        break
      case 48:
        deleted = r.bool()
        break
      case 56:
        timeMs = r.int64Number()
        break
      case 64:
        timeErrorMs = r.int64Number()
        break
      default:
        r.skip(tag, 'keelson.explorer.KeyRevision', fieldsOfKeyRevision)
    }
  }
  return { modRevision, createRevision, version, value, lease, deleted, timeMs, timeErrorMs }
}

export function createKeyRevision(init?: KeyRevisionInit): KeyRevision {
  return {
    modRevision: init?.modRevision ?? 0,
    createRevision: init?.createRevision ?? 0,
    version: init?.version ?? 0,
    value: toBuffer(init?.value),
    lease: init?.lease ?? 0n,
    deleted: init?.deleted ?? false,
    timeMs: init?.timeMs ?? 0,
    timeErrorMs: init?.timeErrorMs ?? 0,
  }
}

export function toJsonKeyRevision(m: KeyRevisionInit, _lists?: ListsToJson): JsonObject {
  const json: JsonObject = {}
  if (m.modRevision !== undefined && m.modRevision !== 0) json['mod_revision'] = String(m.modRevision)
  if (m.createRevision !== undefined && m.createRevision !== 0) json['create_revision'] = String(m.createRevision)
  if (m.version !== undefined && m.version !== 0) json['version'] = String(m.version)
  if (m.value !== undefined && hasBytes(m.value)) json['value'] = toBase64(m.value)
  if (m.lease !== undefined && m.lease !== 0n) json['lease'] = String(m.lease)
  if (m.deleted !== undefined && m.deleted) json['deleted'] = m.deleted
  if (m.timeMs !== undefined && m.timeMs !== 0) json['time_ms'] = String(m.timeMs)
  if (m.timeErrorMs !== undefined && m.timeErrorMs !== 0) json['time_error_ms'] = String(m.timeErrorMs)
  return json
}

export function fromJsonKeyRevision(json: unknown, depth = 0): KeyRevision {
  const from = fromObject(json, 'keelson.explorer.KeyRevision', depth)

  return {
    modRevision: fromInt64Number(
      pick(from, 'mod_revision', 'modRevision'),
      'keelson.explorer.KeyRevision.mod_revision',
    ),
    createRevision: fromInt64Number(
      pick(from, 'create_revision', 'createRevision'),
      'keelson.explorer.KeyRevision.create_revision',
    ),
    version: fromInt64Number(pick(from, 'version', 'version'), 'keelson.explorer.KeyRevision.version'),
    value: fromBase64(pick(from, 'value', 'value'), 'keelson.explorer.KeyRevision.value'),
    lease: fromInt64(pick(from, 'lease', 'lease'), 'keelson.explorer.KeyRevision.lease'),
    deleted: fromBool(pick(from, 'deleted', 'deleted'), 'keelson.explorer.KeyRevision.deleted'),
    timeMs: fromInt64Number(pick(from, 'time_ms', 'timeMs'), 'keelson.explorer.KeyRevision.time_ms'),
    timeErrorMs: fromInt64Number(
      pick(from, 'time_error_ms', 'timeErrorMs'),
      'keelson.explorer.KeyRevision.time_error_ms',
    ),
  }
}

export interface HistoryResponse {
  readonly header: ResponseHeader | undefined
  /** Newest first. */
  readonly revisions: readonly KeyRevision[]
  readonly more: boolean
  readonly compactRevision: number
}

/** To be encoded: what is missing has its default. */
export interface HistoryResponseInit {
  readonly header?: ResponseHeaderInit | undefined
  readonly revisions?: readonly KeyRevisionInit[] | undefined
  readonly more?: boolean | undefined
  readonly compactRevision?: number | undefined
}

export const HistoryResponse: Codec<HistoryResponse, HistoryResponseInit> = {
  typeName: 'keelson.explorer.HistoryResponse',
  encode(message, headroom = 0) {
    rewind()
    const end = headroom + sizeHistoryResponse(message)
    rewind()
    const buffer = allocate(end, headroom)
    checkEnd(writeHistoryResponse(message, buffer, headroom), end)
    return buffer
  },
  size(message) {
    rewind()
    return sizeHistoryResponse(message)
  },
  encodeInto(message, buffer, at) {
    rewind()
    const end = at + sizeHistoryResponse(message)
    checkRoom(buffer, at, end)
    rewind()
    checkEnd(writeHistoryResponse(message, buffer, at), end)
    return end
  },
  decode(buffer, start = 0, end = buffer.length) {
    return readHistoryResponse(new Reader(buffer, start, end))
  },
  create: createHistoryResponse,
  toJson: toJsonHistoryResponse,
  fromJson: (json) => fromJsonHistoryResponse(json),
}

export function sizeHistoryResponse(m: HistoryResponseInit): number {
  let bytes = 0
  if (m.header !== undefined) {
    bytes += 1 + keep(reserve(), sizeResponseHeader(m.header))
  }
  if (m.revisions !== undefined) {
    for (const item of m.revisions) {
      bytes += 1 + keep(reserve(), sizeKeyRevision(item))
    }
  }
  if (m.more !== undefined && m.more) {
    bytes += 1 + 1
  }
  if (m.compactRevision !== undefined && m.compactRevision !== 0) {
    bytes += 1 + sizeNumber(m.compactRevision)
  }
  return bytes
}

export function writeHistoryResponse(m: HistoryResponseInit, buffer: Buffer, start: number): number {
  let at = start
  if (m.header !== undefined) {
    buffer[at++] = 10
    at = writeKept(buffer, at)
    at = writeResponseHeader(m.header, buffer, at)
  }
  if (m.revisions !== undefined) {
    for (const item of m.revisions) {
      buffer[at++] = 18
      at = writeKept(buffer, at)
      at = writeKeyRevision(item, buffer, at)
    }
  }
  if (m.more !== undefined && m.more) {
    buffer[at++] = 24
    at = writeBool(buffer, at, m.more)
  }
  if (m.compactRevision !== undefined && m.compactRevision !== 0) {
    buffer[at++] = 32
    at = writeNumber(buffer, at, m.compactRevision)
  }
  return at
}

const fieldsOfHistoryResponse: FieldNames = { 1: 'header', 2: 'revisions', 3: 'more', 4: 'compact_revision' }

export function readHistoryResponse(r: Reader): HistoryResponse {
  let header: ResponseHeader | undefined
  const revisions: KeyRevision[] = []
  let more: boolean = false
  let compactRevision: number = 0

  while (r.position < r.end) {
    const tag = r.tag()
    switch (tag) {
      case 10: {
        const outer = r.enter()
        header = readResponseHeader(r, header)
        r.leave(outer)
        break
      }
      case 18: {
        const outer = r.enter()
        revisions.push(readKeyRevision(r))
        r.leave(outer)
        break
      }
      case 24:
        more = r.bool()
        break
      case 32:
        compactRevision = r.int64Number()
        break
      default:
        r.skip(tag, 'keelson.explorer.HistoryResponse', fieldsOfHistoryResponse)
    }
  }
  return { header, revisions, more, compactRevision }
}

export function createHistoryResponse(init?: HistoryResponseInit): HistoryResponse {
  return {
    header: init?.header === undefined ? undefined : createResponseHeader(init.header),
    revisions: init?.revisions?.map((item) => createKeyRevision(item)) ?? [],
    more: init?.more ?? false,
    compactRevision: init?.compactRevision ?? 0,
  }
}

export function toJsonHistoryResponse(m: HistoryResponseInit, lists: ListsToJson = eagerLists): JsonObject {
  const json: JsonObject = {}
  if (m.header !== undefined) json['header'] = toJsonResponseHeader(m.header, lists)
  if (m.revisions !== undefined && m.revisions.length > 0)
    json['revisions'] = lists(m.revisions, (item) => toJsonKeyRevision(item, lists))
  if (m.more !== undefined && m.more) json['more'] = m.more
  if (m.compactRevision !== undefined && m.compactRevision !== 0) json['compact_revision'] = String(m.compactRevision)
  return json
}

export function fromJsonHistoryResponse(json: unknown, depth = 0): HistoryResponse {
  const from = fromObject(json, 'keelson.explorer.HistoryResponse', depth)

  return {
    header: optional(pick(from, 'header', 'header'), (value) => fromJsonResponseHeader(value, depth + 1)),
    revisions: fromList(pick(from, 'revisions', 'revisions'), 'keelson.explorer.HistoryResponse.revisions', (item) =>
      fromJsonKeyRevision(item, depth + 1),
    ),
    more: fromBool(pick(from, 'more', 'more'), 'keelson.explorer.HistoryResponse.more'),
    compactRevision: fromInt64Number(
      pick(from, 'compact_revision', 'compactRevision'),
      'keelson.explorer.HistoryResponse.compact_revision',
    ),
  }
}

export interface ChangesRequest {
  readonly prefix: string
  /** List the changes of this many recent seconds. If 0, or if this member started later, list all that are not compacted. */
  readonly seconds: number
  /** Return only revisions before this one. If 0, start at the newest. */
  readonly before: number
  /** The maximum number of revisions. */
  readonly limit: number
  /** List only deletions. */
  readonly deletesOnly: boolean
  /** End the period at about this time, in Unix milliseconds. `seconds` counts back from it. If 0, the period ends now. */
  readonly untilMs: number
  /** Leave out the keys under these prefixes, of which there can be 16. */
  readonly excludedPrefixes: readonly string[]
}

/** To be encoded: what is missing has its default. */
export interface ChangesRequestInit {
  readonly prefix?: string | undefined
  readonly seconds?: number | undefined
  readonly before?: number | undefined
  readonly limit?: number | undefined
  readonly deletesOnly?: boolean | undefined
  readonly untilMs?: number | undefined
  readonly excludedPrefixes?: readonly string[] | undefined
}

export const ChangesRequest: Codec<ChangesRequest, ChangesRequestInit> = {
  typeName: 'keelson.explorer.ChangesRequest',
  encode(message, headroom = 0) {
    rewind()
    const end = headroom + sizeChangesRequest(message)
    rewind()
    const buffer = allocate(end, headroom)
    checkEnd(writeChangesRequest(message, buffer, headroom), end)
    return buffer
  },
  size(message) {
    rewind()
    return sizeChangesRequest(message)
  },
  encodeInto(message, buffer, at) {
    rewind()
    const end = at + sizeChangesRequest(message)
    checkRoom(buffer, at, end)
    rewind()
    checkEnd(writeChangesRequest(message, buffer, at), end)
    return end
  },
  decode(buffer, start = 0, end = buffer.length) {
    return readChangesRequest(new Reader(buffer, start, end))
  },
  create: createChangesRequest,
  toJson: toJsonChangesRequest,
  fromJson: (json) => fromJsonChangesRequest(json),
}

export function sizeChangesRequest(m: ChangesRequestInit): number {
  let bytes = 0
  if (m.prefix !== undefined && m.prefix !== '') {
    bytes += 1 + sizeLatin1(m.prefix)
  }
  if (m.seconds !== undefined && m.seconds !== 0) {
    bytes += 1 + sizeUint32(m.seconds)
  }
  if (m.before !== undefined && m.before !== 0) {
    bytes += 1 + sizeNumber(m.before)
  }
  if (m.limit !== undefined && m.limit !== 0) {
    bytes += 1 + sizeUint32(m.limit)
  }
  if (m.deletesOnly !== undefined && m.deletesOnly) {
    bytes += 1 + 1
  }
  if (m.untilMs !== undefined && m.untilMs !== 0) {
    bytes += 1 + sizeNumber(m.untilMs)
  }
  if (m.excludedPrefixes !== undefined) {
    for (const item of m.excludedPrefixes) {
      bytes += 1 + sizeLatin1(item)
    }
  }
  return bytes
}

export function writeChangesRequest(m: ChangesRequestInit, buffer: Buffer, start: number): number {
  let at = start
  if (m.prefix !== undefined && m.prefix !== '') {
    buffer[at++] = 10
    at = writeLatin1(buffer, at, m.prefix)
  }
  if (m.seconds !== undefined && m.seconds !== 0) {
    buffer[at++] = 16
    at = writeUint32(buffer, at, m.seconds)
  }
  if (m.before !== undefined && m.before !== 0) {
    buffer[at++] = 24
    at = writeNumber(buffer, at, m.before)
  }
  if (m.limit !== undefined && m.limit !== 0) {
    buffer[at++] = 32
    at = writeUint32(buffer, at, m.limit)
  }
  if (m.deletesOnly !== undefined && m.deletesOnly) {
    buffer[at++] = 40
    at = writeBool(buffer, at, m.deletesOnly)
  }
  if (m.untilMs !== undefined && m.untilMs !== 0) {
    buffer[at++] = 48
    at = writeNumber(buffer, at, m.untilMs)
  }
  if (m.excludedPrefixes !== undefined) {
    for (const item of m.excludedPrefixes) {
      buffer[at++] = 58
      at = writeLatin1(buffer, at, item)
    }
  }
  return at
}

const fieldsOfChangesRequest: FieldNames = {
  1: 'prefix',
  2: 'seconds',
  3: 'before',
  4: 'limit',
  5: 'deletes_only',
  6: 'until_ms',
  7: 'excluded_prefixes',
}

export function readChangesRequest(r: Reader): ChangesRequest {
  let prefix: string = ''
  let seconds: number = 0
  let before: number = 0
  let limit: number = 0
  let deletesOnly: boolean = false
  let untilMs: number = 0
  const excludedPrefixes: string[] = []

  while (r.position < r.end) {
    const tag = r.tag()
    switch (tag) {
      case 10:
        prefix = r.latin1()
        break
      case 16:
        seconds = r.uint32()
        break
      case 24:
        before = r.int64Number()
        break
      case 32:
        limit = r.uint32()
        break
      case 40:
        deletesOnly = r.bool()
        break
      case 48:
        untilMs = r.int64Number()
        break
      case 58:
        excludedPrefixes.push(r.latin1())
        break
      default:
        r.skip(tag, 'keelson.explorer.ChangesRequest', fieldsOfChangesRequest)
    }
  }
  return { prefix, seconds, before, limit, deletesOnly, untilMs, excludedPrefixes }
}

export function createChangesRequest(init?: ChangesRequestInit): ChangesRequest {
  return {
    prefix: init?.prefix ?? '',
    seconds: init?.seconds ?? 0,
    before: init?.before ?? 0,
    limit: init?.limit ?? 0,
    deletesOnly: init?.deletesOnly ?? false,
    untilMs: init?.untilMs ?? 0,
    excludedPrefixes: [...(init?.excludedPrefixes ?? [])],
  }
}

export function toJsonChangesRequest(m: ChangesRequestInit, _lists?: ListsToJson): JsonObject {
  const json: JsonObject = {}
  if (m.prefix !== undefined && m.prefix !== '') json['prefix'] = latin1ToBase64(m.prefix)
  if (m.seconds !== undefined && m.seconds !== 0) json['seconds'] = m.seconds
  if (m.before !== undefined && m.before !== 0) json['before'] = String(m.before)
  if (m.limit !== undefined && m.limit !== 0) json['limit'] = m.limit
  if (m.deletesOnly !== undefined && m.deletesOnly) json['deletes_only'] = m.deletesOnly
  if (m.untilMs !== undefined && m.untilMs !== 0) json['until_ms'] = String(m.untilMs)
  if (m.excludedPrefixes !== undefined && m.excludedPrefixes.length > 0)
    json['excluded_prefixes'] = m.excludedPrefixes.map((item) => latin1ToBase64(item))
  return json
}

export function fromJsonChangesRequest(json: unknown, depth = 0): ChangesRequest {
  const from = fromObject(json, 'keelson.explorer.ChangesRequest', depth)

  return {
    prefix: fromBase64Latin1(pick(from, 'prefix', 'prefix'), 'keelson.explorer.ChangesRequest.prefix'),
    seconds: fromUint32(pick(from, 'seconds', 'seconds'), 'keelson.explorer.ChangesRequest.seconds'),
    before: fromInt64Number(pick(from, 'before', 'before'), 'keelson.explorer.ChangesRequest.before'),
    limit: fromUint32(pick(from, 'limit', 'limit'), 'keelson.explorer.ChangesRequest.limit'),
    deletesOnly: fromBool(pick(from, 'deletes_only', 'deletesOnly'), 'keelson.explorer.ChangesRequest.deletes_only'),
    untilMs: fromInt64Number(pick(from, 'until_ms', 'untilMs'), 'keelson.explorer.ChangesRequest.until_ms'),
    excludedPrefixes: fromList(
      pick(from, 'excluded_prefixes', 'excludedPrefixes'),
      'keelson.explorer.ChangesRequest.excluded_prefixes',
      fromBase64Latin1,
    ),
  }
}

export interface ChangedKey {
  readonly key: string
  /** The key's version after the change: 1 if it was created, and 0 if it was deleted. */
  readonly version: number
}

/** To be encoded: what is missing has its default. */
export interface ChangedKeyInit {
  readonly key?: string | undefined
  readonly version?: number | undefined
}

export const ChangedKey: Codec<ChangedKey, ChangedKeyInit> = {
  typeName: 'keelson.explorer.ChangedKey',
  encode(message, headroom = 0) {
    rewind()
    const end = headroom + sizeChangedKey(message)
    rewind()
    const buffer = allocate(end, headroom)
    checkEnd(writeChangedKey(message, buffer, headroom), end)
    return buffer
  },
  size(message) {
    rewind()
    return sizeChangedKey(message)
  },
  encodeInto(message, buffer, at) {
    rewind()
    const end = at + sizeChangedKey(message)
    checkRoom(buffer, at, end)
    rewind()
    checkEnd(writeChangedKey(message, buffer, at), end)
    return end
  },
  decode(buffer, start = 0, end = buffer.length) {
    return readChangedKey(new Reader(buffer, start, end))
  },
  create: createChangedKey,
  toJson: toJsonChangedKey,
  fromJson: (json) => fromJsonChangedKey(json),
}

export function sizeChangedKey(m: ChangedKeyInit): number {
  let bytes = 0
  if (m.key !== undefined && m.key !== '') {
    bytes += 1 + sizeLatin1(m.key)
  }
  if (m.version !== undefined && m.version !== 0) {
    bytes += 1 + sizeNumber(m.version)
  }
  return bytes
}

export function writeChangedKey(m: ChangedKeyInit, buffer: Buffer, start: number): number {
  let at = start
  if (m.key !== undefined && m.key !== '') {
    buffer[at++] = 10
    at = writeLatin1(buffer, at, m.key)
  }
  if (m.version !== undefined && m.version !== 0) {
    buffer[at++] = 16
    at = writeNumber(buffer, at, m.version)
  }
  return at
}

const fieldsOfChangedKey: FieldNames = { 1: 'key', 2: 'version' }

export function readChangedKey(r: Reader): ChangedKey {
  let key: string = ''
  let version: number = 0

  while (r.position < r.end) {
    const tag = r.tag()
    switch (tag) {
      case 10:
        key = r.latin1()
        break
      case 16:
        version = r.int64Number()
        break
      default:
        r.skip(tag, 'keelson.explorer.ChangedKey', fieldsOfChangedKey)
    }
  }
  return { key, version }
}

export function createChangedKey(init?: ChangedKeyInit): ChangedKey {
  return {
    key: init?.key ?? '',
    version: init?.version ?? 0,
  }
}

export function toJsonChangedKey(m: ChangedKeyInit, _lists?: ListsToJson): JsonObject {
  const json: JsonObject = {}
  if (m.key !== undefined && m.key !== '') json['key'] = latin1ToBase64(m.key)
  if (m.version !== undefined && m.version !== 0) json['version'] = String(m.version)
  return json
}

export function fromJsonChangedKey(json: unknown, depth = 0): ChangedKey {
  const from = fromObject(json, 'keelson.explorer.ChangedKey', depth)

  return {
    key: fromBase64Latin1(pick(from, 'key', 'key'), 'keelson.explorer.ChangedKey.key'),
    version: fromInt64Number(pick(from, 'version', 'version'), 'keelson.explorer.ChangedKey.version'),
  }
}

export interface ChangedRevision {
  readonly revision: number
  /** The approximate time when this member applied the revision, in Unix milliseconds, or 0 if unknown. */
  readonly timeMs: number
  /** How much earlier than `time_ms` it may have been. */
  readonly timeErrorMs: number
  /** The first ten changed keys, and the number of all of them. */
  readonly keys: readonly ChangedKey[]
  readonly count: number
  /** The longest prefix that all of the changed keys share. */
  readonly commonPrefix: string
  /** The revision also changed keys that the request's filters or the caller's permissions leave out. */
  readonly partial: boolean
  /** How many of the `count` keys were deleted. */
  readonly deletedCount: number
  /** The stored size of the `count` writes. */
  readonly bytes: number
}

/** To be encoded: what is missing has its default. */
export interface ChangedRevisionInit {
  readonly revision?: number | undefined
  readonly timeMs?: number | undefined
  readonly timeErrorMs?: number | undefined
  readonly keys?: readonly ChangedKeyInit[] | undefined
  readonly count?: number | undefined
  readonly commonPrefix?: string | undefined
  readonly partial?: boolean | undefined
  readonly deletedCount?: number | undefined
  readonly bytes?: number | undefined
}

export const ChangedRevision: Codec<ChangedRevision, ChangedRevisionInit> = {
  typeName: 'keelson.explorer.ChangedRevision',
  encode(message, headroom = 0) {
    rewind()
    const end = headroom + sizeChangedRevision(message)
    rewind()
    const buffer = allocate(end, headroom)
    checkEnd(writeChangedRevision(message, buffer, headroom), end)
    return buffer
  },
  size(message) {
    rewind()
    return sizeChangedRevision(message)
  },
  encodeInto(message, buffer, at) {
    rewind()
    const end = at + sizeChangedRevision(message)
    checkRoom(buffer, at, end)
    rewind()
    checkEnd(writeChangedRevision(message, buffer, at), end)
    return end
  },
  decode(buffer, start = 0, end = buffer.length) {
    return readChangedRevision(new Reader(buffer, start, end))
  },
  create: createChangedRevision,
  toJson: toJsonChangedRevision,
  fromJson: (json) => fromJsonChangedRevision(json),
}

export function sizeChangedRevision(m: ChangedRevisionInit): number {
  let bytes = 0
  if (m.revision !== undefined && m.revision !== 0) {
    bytes += 1 + sizeNumber(m.revision)
  }
  if (m.timeMs !== undefined && m.timeMs !== 0) {
    bytes += 1 + sizeNumber(m.timeMs)
  }
  if (m.keys !== undefined) {
    for (const item of m.keys) {
      bytes += 1 + keep(reserve(), sizeChangedKey(item))
    }
  }
  if (m.count !== undefined && m.count !== 0) {
    bytes += 1 + sizeNumber(m.count)
  }
  if (m.commonPrefix !== undefined && m.commonPrefix !== '') {
    bytes += 1 + sizeLatin1(m.commonPrefix)
  }
  if (m.timeErrorMs !== undefined && m.timeErrorMs !== 0) {
    bytes += 1 + sizeNumber(m.timeErrorMs)
  }
  if (m.partial !== undefined && m.partial) {
    bytes += 1 + 1
  }
  if (m.deletedCount !== undefined && m.deletedCount !== 0) {
    bytes += 1 + sizeNumber(m.deletedCount)
  }
  if (m.bytes !== undefined && m.bytes !== 0) {
    bytes += 1 + sizeNumber(m.bytes)
  }
  return bytes
}

export function writeChangedRevision(m: ChangedRevisionInit, buffer: Buffer, start: number): number {
  let at = start
  if (m.revision !== undefined && m.revision !== 0) {
    buffer[at++] = 8
    at = writeNumber(buffer, at, m.revision)
  }
  if (m.timeMs !== undefined && m.timeMs !== 0) {
    buffer[at++] = 16
    at = writeNumber(buffer, at, m.timeMs)
  }
  if (m.keys !== undefined) {
    for (const item of m.keys) {
      buffer[at++] = 26
      at = writeKept(buffer, at)
      at = writeChangedKey(item, buffer, at)
    }
  }
  if (m.count !== undefined && m.count !== 0) {
    buffer[at++] = 32
    at = writeNumber(buffer, at, m.count)
  }
  if (m.commonPrefix !== undefined && m.commonPrefix !== '') {
    buffer[at++] = 66
    at = writeLatin1(buffer, at, m.commonPrefix)
  }
  if (m.timeErrorMs !== undefined && m.timeErrorMs !== 0) {
    buffer[at++] = 72
    at = writeNumber(buffer, at, m.timeErrorMs)
  }
  if (m.partial !== undefined && m.partial) {
    buffer[at++] = 80
    at = writeBool(buffer, at, m.partial)
  }
  if (m.deletedCount !== undefined && m.deletedCount !== 0) {
    buffer[at++] = 88
    at = writeNumber(buffer, at, m.deletedCount)
  }
  if (m.bytes !== undefined && m.bytes !== 0) {
    buffer[at++] = 96
    at = writeNumber(buffer, at, m.bytes)
  }
  return at
}

const fieldsOfChangedRevision: FieldNames = {
  1: 'revision',
  2: 'time_ms',
  3: 'keys',
  4: 'count',
  8: 'common_prefix',
  9: 'time_error_ms',
  10: 'partial',
  11: 'deleted_count',
  12: 'bytes',
}

export function readChangedRevision(r: Reader): ChangedRevision {
  let revision: number = 0
  let timeMs: number = 0
  let timeErrorMs: number = 0
  const keys: ChangedKey[] = []
  let count: number = 0
  let commonPrefix: string = ''
  let partial: boolean = false
  let deletedCount: number = 0
  let bytes: number = 0

  while (r.position < r.end) {
    const tag = r.tag()
    switch (tag) {
      case 8:
        revision = r.int64Number()
        break
      case 16:
        timeMs = r.int64Number()
        break
      case 26: {
        const outer = r.enter()
        keys.push(readChangedKey(r))
        r.leave(outer)
        break
      }
      case 32:
        count = r.int64Number()
        break
      case 66:
        commonPrefix = r.latin1()
        break
      case 72:
        timeErrorMs = r.int64Number()
        break
      case 80:
        partial = r.bool()
        break
      case 88:
        deletedCount = r.int64Number()
        break
      case 96:
        bytes = r.int64Number()
        break
      default:
        r.skip(tag, 'keelson.explorer.ChangedRevision', fieldsOfChangedRevision)
    }
  }
  return { revision, timeMs, timeErrorMs, keys, count, commonPrefix, partial, deletedCount, bytes }
}

export function createChangedRevision(init?: ChangedRevisionInit): ChangedRevision {
  return {
    revision: init?.revision ?? 0,
    timeMs: init?.timeMs ?? 0,
    timeErrorMs: init?.timeErrorMs ?? 0,
    keys: init?.keys?.map((item) => createChangedKey(item)) ?? [],
    count: init?.count ?? 0,
    commonPrefix: init?.commonPrefix ?? '',
    partial: init?.partial ?? false,
    deletedCount: init?.deletedCount ?? 0,
    bytes: init?.bytes ?? 0,
  }
}

export function toJsonChangedRevision(m: ChangedRevisionInit, lists: ListsToJson = eagerLists): JsonObject {
  const json: JsonObject = {}
  if (m.revision !== undefined && m.revision !== 0) json['revision'] = String(m.revision)
  if (m.timeMs !== undefined && m.timeMs !== 0) json['time_ms'] = String(m.timeMs)
  if (m.timeErrorMs !== undefined && m.timeErrorMs !== 0) json['time_error_ms'] = String(m.timeErrorMs)
  if (m.keys !== undefined && m.keys.length > 0) json['keys'] = lists(m.keys, (item) => toJsonChangedKey(item, lists))
  if (m.count !== undefined && m.count !== 0) json['count'] = String(m.count)
  if (m.commonPrefix !== undefined && m.commonPrefix !== '') json['common_prefix'] = latin1ToBase64(m.commonPrefix)
  if (m.partial !== undefined && m.partial) json['partial'] = m.partial
  if (m.deletedCount !== undefined && m.deletedCount !== 0) json['deleted_count'] = String(m.deletedCount)
  if (m.bytes !== undefined && m.bytes !== 0) json['bytes'] = String(m.bytes)
  return json
}

export function fromJsonChangedRevision(json: unknown, depth = 0): ChangedRevision {
  const from = fromObject(json, 'keelson.explorer.ChangedRevision', depth)

  return {
    revision: fromInt64Number(pick(from, 'revision', 'revision'), 'keelson.explorer.ChangedRevision.revision'),
    timeMs: fromInt64Number(pick(from, 'time_ms', 'timeMs'), 'keelson.explorer.ChangedRevision.time_ms'),
    timeErrorMs: fromInt64Number(
      pick(from, 'time_error_ms', 'timeErrorMs'),
      'keelson.explorer.ChangedRevision.time_error_ms',
    ),
    keys: fromList(pick(from, 'keys', 'keys'), 'keelson.explorer.ChangedRevision.keys', (item) =>
      fromJsonChangedKey(item, depth + 1),
    ),
    count: fromInt64Number(pick(from, 'count', 'count'), 'keelson.explorer.ChangedRevision.count'),
    commonPrefix: fromBase64Latin1(
      pick(from, 'common_prefix', 'commonPrefix'),
      'keelson.explorer.ChangedRevision.common_prefix',
    ),
    partial: fromBool(pick(from, 'partial', 'partial'), 'keelson.explorer.ChangedRevision.partial'),
    deletedCount: fromInt64Number(
      pick(from, 'deleted_count', 'deletedCount'),
      'keelson.explorer.ChangedRevision.deleted_count',
    ),
    bytes: fromInt64Number(pick(from, 'bytes', 'bytes'), 'keelson.explorer.ChangedRevision.bytes'),
  }
}

export interface ChangesResponse {
  readonly header: ResponseHeader | undefined
  /** Newest first. */
  readonly revisions: readonly ChangedRevision[]
  readonly more: boolean
  /** Set if a compaction has removed part of the requested period. Only later revisions are listed. */
  readonly compactRevision: number
}

/** To be encoded: what is missing has its default. */
export interface ChangesResponseInit {
  readonly header?: ResponseHeaderInit | undefined
  readonly revisions?: readonly ChangedRevisionInit[] | undefined
  readonly more?: boolean | undefined
  readonly compactRevision?: number | undefined
}

export const ChangesResponse: Codec<ChangesResponse, ChangesResponseInit> = {
  typeName: 'keelson.explorer.ChangesResponse',
  encode(message, headroom = 0) {
    rewind()
    const end = headroom + sizeChangesResponse(message)
    rewind()
    const buffer = allocate(end, headroom)
    checkEnd(writeChangesResponse(message, buffer, headroom), end)
    return buffer
  },
  size(message) {
    rewind()
    return sizeChangesResponse(message)
  },
  encodeInto(message, buffer, at) {
    rewind()
    const end = at + sizeChangesResponse(message)
    checkRoom(buffer, at, end)
    rewind()
    checkEnd(writeChangesResponse(message, buffer, at), end)
    return end
  },
  decode(buffer, start = 0, end = buffer.length) {
    return readChangesResponse(new Reader(buffer, start, end))
  },
  create: createChangesResponse,
  toJson: toJsonChangesResponse,
  fromJson: (json) => fromJsonChangesResponse(json),
}

export function sizeChangesResponse(m: ChangesResponseInit): number {
  let bytes = 0
  if (m.header !== undefined) {
    bytes += 1 + keep(reserve(), sizeResponseHeader(m.header))
  }
  if (m.revisions !== undefined) {
    for (const item of m.revisions) {
      bytes += 1 + keep(reserve(), sizeChangedRevision(item))
    }
  }
  if (m.more !== undefined && m.more) {
    bytes += 1 + 1
  }
  if (m.compactRevision !== undefined && m.compactRevision !== 0) {
    bytes += 1 + sizeNumber(m.compactRevision)
  }
  return bytes
}

export function writeChangesResponse(m: ChangesResponseInit, buffer: Buffer, start: number): number {
  let at = start
  if (m.header !== undefined) {
    buffer[at++] = 10
    at = writeKept(buffer, at)
    at = writeResponseHeader(m.header, buffer, at)
  }
  if (m.revisions !== undefined) {
    for (const item of m.revisions) {
      buffer[at++] = 18
      at = writeKept(buffer, at)
      at = writeChangedRevision(item, buffer, at)
    }
  }
  if (m.more !== undefined && m.more) {
    buffer[at++] = 24
    at = writeBool(buffer, at, m.more)
  }
  if (m.compactRevision !== undefined && m.compactRevision !== 0) {
    buffer[at++] = 32
    at = writeNumber(buffer, at, m.compactRevision)
  }
  return at
}

const fieldsOfChangesResponse: FieldNames = { 1: 'header', 2: 'revisions', 3: 'more', 4: 'compact_revision' }

export function readChangesResponse(r: Reader): ChangesResponse {
  let header: ResponseHeader | undefined
  const revisions: ChangedRevision[] = []
  let more: boolean = false
  let compactRevision: number = 0

  while (r.position < r.end) {
    const tag = r.tag()
    switch (tag) {
      case 10: {
        const outer = r.enter()
        header = readResponseHeader(r, header)
        r.leave(outer)
        break
      }
      case 18: {
        const outer = r.enter()
        revisions.push(readChangedRevision(r))
        r.leave(outer)
        break
      }
      case 24:
        more = r.bool()
        break
      case 32:
        compactRevision = r.int64Number()
        break
      default:
        r.skip(tag, 'keelson.explorer.ChangesResponse', fieldsOfChangesResponse)
    }
  }
  return { header, revisions, more, compactRevision }
}

export function createChangesResponse(init?: ChangesResponseInit): ChangesResponse {
  return {
    header: init?.header === undefined ? undefined : createResponseHeader(init.header),
    revisions: init?.revisions?.map((item) => createChangedRevision(item)) ?? [],
    more: init?.more ?? false,
    compactRevision: init?.compactRevision ?? 0,
  }
}

export function toJsonChangesResponse(m: ChangesResponseInit, lists: ListsToJson = eagerLists): JsonObject {
  const json: JsonObject = {}
  if (m.header !== undefined) json['header'] = toJsonResponseHeader(m.header, lists)
  if (m.revisions !== undefined && m.revisions.length > 0)
    json['revisions'] = lists(m.revisions, (item) => toJsonChangedRevision(item, lists))
  if (m.more !== undefined && m.more) json['more'] = m.more
  if (m.compactRevision !== undefined && m.compactRevision !== 0) json['compact_revision'] = String(m.compactRevision)
  return json
}

export function fromJsonChangesResponse(json: unknown, depth = 0): ChangesResponse {
  const from = fromObject(json, 'keelson.explorer.ChangesResponse', depth)

  return {
    header: optional(pick(from, 'header', 'header'), (value) => fromJsonResponseHeader(value, depth + 1)),
    revisions: fromList(pick(from, 'revisions', 'revisions'), 'keelson.explorer.ChangesResponse.revisions', (item) =>
      fromJsonChangedRevision(item, depth + 1),
    ),
    more: fromBool(pick(from, 'more', 'more'), 'keelson.explorer.ChangesResponse.more'),
    compactRevision: fromInt64Number(
      pick(from, 'compact_revision', 'compactRevision'),
      'keelson.explorer.ChangesResponse.compact_revision',
    ),
  }
}

export interface LocksRequest {
  readonly prefix: string
}

/** To be encoded: what is missing has its default. */
export interface LocksRequestInit {
  readonly prefix?: string | undefined
}

export const LocksRequest: Codec<LocksRequest, LocksRequestInit> = {
  typeName: 'keelson.explorer.LocksRequest',
  encode(message, headroom = 0) {
    rewind()
    const end = headroom + sizeLocksRequest(message)
    rewind()
    const buffer = allocate(end, headroom)
    checkEnd(writeLocksRequest(message, buffer, headroom), end)
    return buffer
  },
  size(message) {
    rewind()
    return sizeLocksRequest(message)
  },
  encodeInto(message, buffer, at) {
    rewind()
    const end = at + sizeLocksRequest(message)
    checkRoom(buffer, at, end)
    rewind()
    checkEnd(writeLocksRequest(message, buffer, at), end)
    return end
  },
  decode(buffer, start = 0, end = buffer.length) {
    return readLocksRequest(new Reader(buffer, start, end))
  },
  create: createLocksRequest,
  toJson: toJsonLocksRequest,
  fromJson: (json) => fromJsonLocksRequest(json),
}

export function sizeLocksRequest(m: LocksRequestInit): number {
  let bytes = 0
  if (m.prefix !== undefined && m.prefix !== '') {
    bytes += 1 + sizeLatin1(m.prefix)
  }
  return bytes
}

export function writeLocksRequest(m: LocksRequestInit, buffer: Buffer, start: number): number {
  let at = start
  if (m.prefix !== undefined && m.prefix !== '') {
    buffer[at++] = 10
    at = writeLatin1(buffer, at, m.prefix)
  }
  return at
}

const fieldsOfLocksRequest: FieldNames = { 1: 'prefix' }

export function readLocksRequest(r: Reader): LocksRequest {
  let prefix: string = ''

  while (r.position < r.end) {
    const tag = r.tag()
    switch (tag) {
      case 10:
        prefix = r.latin1()
        break
      default:
        r.skip(tag, 'keelson.explorer.LocksRequest', fieldsOfLocksRequest)
    }
  }
  return { prefix }
}

export function createLocksRequest(init?: LocksRequestInit): LocksRequest {
  return {
    prefix: init?.prefix ?? '',
  }
}

export function toJsonLocksRequest(m: LocksRequestInit, _lists?: ListsToJson): JsonObject {
  const json: JsonObject = {}
  if (m.prefix !== undefined && m.prefix !== '') json['prefix'] = latin1ToBase64(m.prefix)
  return json
}

export function fromJsonLocksRequest(json: unknown, depth = 0): LocksRequest {
  const from = fromObject(json, 'keelson.explorer.LocksRequest', depth)

  return {
    prefix: fromBase64Latin1(pick(from, 'prefix', 'prefix'), 'keelson.explorer.LocksRequest.prefix'),
  }
}

export interface LockClaim {
  readonly key: string
  readonly lease: bigint
  readonly createRevision: number
  /** The first 256 bytes of the value. */
  readonly value: Buffer
  /** The approximate time of `create_revision` in Unix milliseconds, or 0 if unknown. */
  readonly timeMs: number
  /** How much earlier than `time_ms` it may have been. */
  readonly timeErrorMs: number
}

/** To be encoded: what is missing has its default. */
export interface LockClaimInit {
  readonly key?: string | undefined
  readonly lease?: bigint | undefined
  readonly createRevision?: number | undefined
  readonly value?: Uint8Array | undefined
  readonly timeMs?: number | undefined
  readonly timeErrorMs?: number | undefined
}

export const LockClaim: Codec<LockClaim, LockClaimInit> = {
  typeName: 'keelson.explorer.LockClaim',
  encode(message, headroom = 0) {
    rewind()
    const end = headroom + sizeLockClaim(message)
    rewind()
    const buffer = allocate(end, headroom)
    checkEnd(writeLockClaim(message, buffer, headroom), end)
    return buffer
  },
  size(message) {
    rewind()
    return sizeLockClaim(message)
  },
  encodeInto(message, buffer, at) {
    rewind()
    const end = at + sizeLockClaim(message)
    checkRoom(buffer, at, end)
    rewind()
    checkEnd(writeLockClaim(message, buffer, at), end)
    return end
  },
  decode(buffer, start = 0, end = buffer.length) {
    return readLockClaim(new Reader(buffer, start, end))
  },
  create: createLockClaim,
  toJson: toJsonLockClaim,
  fromJson: (json) => fromJsonLockClaim(json),
}

export function sizeLockClaim(m: LockClaimInit): number {
  let bytes = 0
  if (m.key !== undefined && m.key !== '') {
    bytes += 1 + sizeLatin1(m.key)
  }
  if (m.lease !== undefined && m.lease !== 0n) {
    bytes += 1 + sizeBigint(m.lease)
  }
  if (m.createRevision !== undefined && m.createRevision !== 0) {
    bytes += 1 + sizeNumber(m.createRevision)
  }
  if (m.value !== undefined && hasBytes(m.value)) {
    bytes += 1 + sizeBytes(m.value)
  }
  if (m.timeMs !== undefined && m.timeMs !== 0) {
    bytes += 1 + sizeNumber(m.timeMs)
  }
  if (m.timeErrorMs !== undefined && m.timeErrorMs !== 0) {
    bytes += 1 + sizeNumber(m.timeErrorMs)
  }
  return bytes
}

export function writeLockClaim(m: LockClaimInit, buffer: Buffer, start: number): number {
  let at = start
  if (m.key !== undefined && m.key !== '') {
    buffer[at++] = 10
    at = writeLatin1(buffer, at, m.key)
  }
  if (m.lease !== undefined && m.lease !== 0n) {
    buffer[at++] = 16
    at = writeBigint(buffer, at, m.lease)
  }
  if (m.createRevision !== undefined && m.createRevision !== 0) {
    buffer[at++] = 24
    at = writeNumber(buffer, at, m.createRevision)
  }
  if (m.value !== undefined && hasBytes(m.value)) {
    buffer[at++] = 34
    at = writeBytes(buffer, at, m.value)
  }
  if (m.timeMs !== undefined && m.timeMs !== 0) {
    buffer[at++] = 40
    at = writeNumber(buffer, at, m.timeMs)
  }
  if (m.timeErrorMs !== undefined && m.timeErrorMs !== 0) {
    buffer[at++] = 48
    at = writeNumber(buffer, at, m.timeErrorMs)
  }
  return at
}

const fieldsOfLockClaim: FieldNames = {
  1: 'key',
  2: 'lease',
  3: 'create_revision',
  4: 'value',
  5: 'time_ms',
  6: 'time_error_ms',
}

export function readLockClaim(r: Reader): LockClaim {
  let key: string = ''
  let lease: bigint = 0n
  let createRevision: number = 0
  let value: Buffer = noBytes
  let timeMs: number = 0
  let timeErrorMs: number = 0

  while (r.position < r.end) {
    const tag = r.tag()
    switch (tag) {
      case 10:
        key = r.latin1()
        break
      case 16:
        lease = r.int64()
        break
      case 24:
        createRevision = r.int64Number()
        break
      case 34:
        value = r.bytes()
        break
      case 40:
        timeMs = r.int64Number()
        break
      case 48:
        timeErrorMs = r.int64Number()
        break
      default:
        r.skip(tag, 'keelson.explorer.LockClaim', fieldsOfLockClaim)
    }
  }
  return { key, lease, createRevision, value, timeMs, timeErrorMs }
}

export function createLockClaim(init?: LockClaimInit): LockClaim {
  return {
    key: init?.key ?? '',
    lease: init?.lease ?? 0n,
    createRevision: init?.createRevision ?? 0,
    value: toBuffer(init?.value),
    timeMs: init?.timeMs ?? 0,
    timeErrorMs: init?.timeErrorMs ?? 0,
  }
}

export function toJsonLockClaim(m: LockClaimInit, _lists?: ListsToJson): JsonObject {
  const json: JsonObject = {}
  if (m.key !== undefined && m.key !== '') json['key'] = latin1ToBase64(m.key)
  if (m.lease !== undefined && m.lease !== 0n) json['lease'] = String(m.lease)
  if (m.createRevision !== undefined && m.createRevision !== 0) json['create_revision'] = String(m.createRevision)
  if (m.value !== undefined && hasBytes(m.value)) json['value'] = toBase64(m.value)
  if (m.timeMs !== undefined && m.timeMs !== 0) json['time_ms'] = String(m.timeMs)
  if (m.timeErrorMs !== undefined && m.timeErrorMs !== 0) json['time_error_ms'] = String(m.timeErrorMs)
  return json
}

export function fromJsonLockClaim(json: unknown, depth = 0): LockClaim {
  const from = fromObject(json, 'keelson.explorer.LockClaim', depth)

  return {
    key: fromBase64Latin1(pick(from, 'key', 'key'), 'keelson.explorer.LockClaim.key'),
    lease: fromInt64(pick(from, 'lease', 'lease'), 'keelson.explorer.LockClaim.lease'),
    createRevision: fromInt64Number(
      pick(from, 'create_revision', 'createRevision'),
      'keelson.explorer.LockClaim.create_revision',
    ),
    value: fromBase64(pick(from, 'value', 'value'), 'keelson.explorer.LockClaim.value'),
    timeMs: fromInt64Number(pick(from, 'time_ms', 'timeMs'), 'keelson.explorer.LockClaim.time_ms'),
    timeErrorMs: fromInt64Number(
      pick(from, 'time_error_ms', 'timeErrorMs'),
      'keelson.explorer.LockClaim.time_error_ms',
    ),
  }
}

export interface LockQueue {
  readonly name: string
  /** The first claim holds the lock, unless `blocked_by` is set. The others are waiting, in this order. */
  readonly claims: readonly LockClaim[]
  /** The revision at which the first claim acquired the lock. If that is compacted, the revision that created the claim. */
  readonly acquiredRevision: number
  /** The approximate time of that revision in Unix milliseconds, or 0 if unknown. */
  readonly acquiredMs: number
  /** How much earlier than `acquired_ms` it may have been. */
  readonly acquiredErrorMs: number
  /**
   * The oldest key below `name/` if it is older than the first claim, such as the claim of a lock whose name is below this one's.
   * The first claim then waits too, and has not acquired the lock.
   */
  readonly blockedBy: string
}

/** To be encoded: what is missing has its default. */
export interface LockQueueInit {
  readonly name?: string | undefined
  readonly claims?: readonly LockClaimInit[] | undefined
  readonly acquiredRevision?: number | undefined
  readonly acquiredMs?: number | undefined
  readonly acquiredErrorMs?: number | undefined
  readonly blockedBy?: string | undefined
}

export const LockQueue: Codec<LockQueue, LockQueueInit> = {
  typeName: 'keelson.explorer.LockQueue',
  encode(message, headroom = 0) {
    rewind()
    const end = headroom + sizeLockQueue(message)
    rewind()
    const buffer = allocate(end, headroom)
    checkEnd(writeLockQueue(message, buffer, headroom), end)
    return buffer
  },
  size(message) {
    rewind()
    return sizeLockQueue(message)
  },
  encodeInto(message, buffer, at) {
    rewind()
    const end = at + sizeLockQueue(message)
    checkRoom(buffer, at, end)
    rewind()
    checkEnd(writeLockQueue(message, buffer, at), end)
    return end
  },
  decode(buffer, start = 0, end = buffer.length) {
    return readLockQueue(new Reader(buffer, start, end))
  },
  create: createLockQueue,
  toJson: toJsonLockQueue,
  fromJson: (json) => fromJsonLockQueue(json),
}

export function sizeLockQueue(m: LockQueueInit): number {
  let bytes = 0
  if (m.name !== undefined && m.name !== '') {
    bytes += 1 + sizeLatin1(m.name)
  }
  if (m.claims !== undefined) {
    for (const item of m.claims) {
      bytes += 1 + keep(reserve(), sizeLockClaim(item))
    }
  }
  if (m.acquiredRevision !== undefined && m.acquiredRevision !== 0) {
    bytes += 1 + sizeNumber(m.acquiredRevision)
  }
  if (m.acquiredMs !== undefined && m.acquiredMs !== 0) {
    bytes += 1 + sizeNumber(m.acquiredMs)
  }
  if (m.acquiredErrorMs !== undefined && m.acquiredErrorMs !== 0) {
    bytes += 1 + sizeNumber(m.acquiredErrorMs)
  }
  if (m.blockedBy !== undefined && m.blockedBy !== '') {
    bytes += 1 + sizeLatin1(m.blockedBy)
  }
  return bytes
}

export function writeLockQueue(m: LockQueueInit, buffer: Buffer, start: number): number {
  let at = start
  if (m.name !== undefined && m.name !== '') {
    buffer[at++] = 10
    at = writeLatin1(buffer, at, m.name)
  }
  if (m.claims !== undefined) {
    for (const item of m.claims) {
      buffer[at++] = 18
      at = writeKept(buffer, at)
      at = writeLockClaim(item, buffer, at)
    }
  }
  if (m.acquiredRevision !== undefined && m.acquiredRevision !== 0) {
    buffer[at++] = 24
    at = writeNumber(buffer, at, m.acquiredRevision)
  }
  if (m.acquiredMs !== undefined && m.acquiredMs !== 0) {
    buffer[at++] = 32
    at = writeNumber(buffer, at, m.acquiredMs)
  }
  if (m.acquiredErrorMs !== undefined && m.acquiredErrorMs !== 0) {
    buffer[at++] = 40
    at = writeNumber(buffer, at, m.acquiredErrorMs)
  }
  if (m.blockedBy !== undefined && m.blockedBy !== '') {
    buffer[at++] = 50
    at = writeLatin1(buffer, at, m.blockedBy)
  }
  return at
}

const fieldsOfLockQueue: FieldNames = {
  1: 'name',
  2: 'claims',
  3: 'acquired_revision',
  4: 'acquired_ms',
  5: 'acquired_error_ms',
  6: 'blocked_by',
}

export function readLockQueue(r: Reader): LockQueue {
  let name: string = ''
  const claims: LockClaim[] = []
  let acquiredRevision: number = 0
  let acquiredMs: number = 0
  let acquiredErrorMs: number = 0
  let blockedBy: string = ''

  while (r.position < r.end) {
    const tag = r.tag()
    switch (tag) {
      case 10:
        name = r.latin1()
        break
      case 18: {
        const outer = r.enter()
        claims.push(readLockClaim(r))
        r.leave(outer)
        break
      }
      case 24:
        acquiredRevision = r.int64Number()
        break
      case 32:
        acquiredMs = r.int64Number()
        break
      case 40:
        acquiredErrorMs = r.int64Number()
        break
      case 50:
        blockedBy = r.latin1()
        break
      default:
        r.skip(tag, 'keelson.explorer.LockQueue', fieldsOfLockQueue)
    }
  }
  return { name, claims, acquiredRevision, acquiredMs, acquiredErrorMs, blockedBy }
}

export function createLockQueue(init?: LockQueueInit): LockQueue {
  return {
    name: init?.name ?? '',
    claims: init?.claims?.map((item) => createLockClaim(item)) ?? [],
    acquiredRevision: init?.acquiredRevision ?? 0,
    acquiredMs: init?.acquiredMs ?? 0,
    acquiredErrorMs: init?.acquiredErrorMs ?? 0,
    blockedBy: init?.blockedBy ?? '',
  }
}

export function toJsonLockQueue(m: LockQueueInit, lists: ListsToJson = eagerLists): JsonObject {
  const json: JsonObject = {}
  if (m.name !== undefined && m.name !== '') json['name'] = latin1ToBase64(m.name)
  if (m.claims !== undefined && m.claims.length > 0)
    json['claims'] = lists(m.claims, (item) => toJsonLockClaim(item, lists))
  if (m.acquiredRevision !== undefined && m.acquiredRevision !== 0)
    json['acquired_revision'] = String(m.acquiredRevision)
  if (m.acquiredMs !== undefined && m.acquiredMs !== 0) json['acquired_ms'] = String(m.acquiredMs)
  if (m.acquiredErrorMs !== undefined && m.acquiredErrorMs !== 0) json['acquired_error_ms'] = String(m.acquiredErrorMs)
  if (m.blockedBy !== undefined && m.blockedBy !== '') json['blocked_by'] = latin1ToBase64(m.blockedBy)
  return json
}

export function fromJsonLockQueue(json: unknown, depth = 0): LockQueue {
  const from = fromObject(json, 'keelson.explorer.LockQueue', depth)

  return {
    name: fromBase64Latin1(pick(from, 'name', 'name'), 'keelson.explorer.LockQueue.name'),
    claims: fromList(pick(from, 'claims', 'claims'), 'keelson.explorer.LockQueue.claims', (item) =>
      fromJsonLockClaim(item, depth + 1),
    ),
    acquiredRevision: fromInt64Number(
      pick(from, 'acquired_revision', 'acquiredRevision'),
      'keelson.explorer.LockQueue.acquired_revision',
    ),
    acquiredMs: fromInt64Number(pick(from, 'acquired_ms', 'acquiredMs'), 'keelson.explorer.LockQueue.acquired_ms'),
    acquiredErrorMs: fromInt64Number(
      pick(from, 'acquired_error_ms', 'acquiredErrorMs'),
      'keelson.explorer.LockQueue.acquired_error_ms',
    ),
    blockedBy: fromBase64Latin1(pick(from, 'blocked_by', 'blockedBy'), 'keelson.explorer.LockQueue.blocked_by'),
  }
}

export interface LocksResponse {
  readonly header: ResponseHeader | undefined
  readonly locks: readonly LockQueue[]
  readonly more: boolean
}

/** To be encoded: what is missing has its default. */
export interface LocksResponseInit {
  readonly header?: ResponseHeaderInit | undefined
  readonly locks?: readonly LockQueueInit[] | undefined
  readonly more?: boolean | undefined
}

export const LocksResponse: Codec<LocksResponse, LocksResponseInit> = {
  typeName: 'keelson.explorer.LocksResponse',
  encode(message, headroom = 0) {
    rewind()
    const end = headroom + sizeLocksResponse(message)
    rewind()
    const buffer = allocate(end, headroom)
    checkEnd(writeLocksResponse(message, buffer, headroom), end)
    return buffer
  },
  size(message) {
    rewind()
    return sizeLocksResponse(message)
  },
  encodeInto(message, buffer, at) {
    rewind()
    const end = at + sizeLocksResponse(message)
    checkRoom(buffer, at, end)
    rewind()
    checkEnd(writeLocksResponse(message, buffer, at), end)
    return end
  },
  decode(buffer, start = 0, end = buffer.length) {
    return readLocksResponse(new Reader(buffer, start, end))
  },
  create: createLocksResponse,
  toJson: toJsonLocksResponse,
  fromJson: (json) => fromJsonLocksResponse(json),
}

export function sizeLocksResponse(m: LocksResponseInit): number {
  let bytes = 0
  if (m.header !== undefined) {
    bytes += 1 + keep(reserve(), sizeResponseHeader(m.header))
  }
  if (m.locks !== undefined) {
    for (const item of m.locks) {
      bytes += 1 + keep(reserve(), sizeLockQueue(item))
    }
  }
  if (m.more !== undefined && m.more) {
    bytes += 1 + 1
  }
  return bytes
}

export function writeLocksResponse(m: LocksResponseInit, buffer: Buffer, start: number): number {
  let at = start
  if (m.header !== undefined) {
    buffer[at++] = 10
    at = writeKept(buffer, at)
    at = writeResponseHeader(m.header, buffer, at)
  }
  if (m.locks !== undefined) {
    for (const item of m.locks) {
      buffer[at++] = 18
      at = writeKept(buffer, at)
      at = writeLockQueue(item, buffer, at)
    }
  }
  if (m.more !== undefined && m.more) {
    buffer[at++] = 24
    at = writeBool(buffer, at, m.more)
  }
  return at
}

const fieldsOfLocksResponse: FieldNames = { 1: 'header', 2: 'locks', 3: 'more' }

export function readLocksResponse(r: Reader): LocksResponse {
  let header: ResponseHeader | undefined
  const locks: LockQueue[] = []
  let more: boolean = false

  while (r.position < r.end) {
    const tag = r.tag()
    switch (tag) {
      case 10: {
        const outer = r.enter()
        header = readResponseHeader(r, header)
        r.leave(outer)
        break
      }
      case 18: {
        const outer = r.enter()
        locks.push(readLockQueue(r))
        r.leave(outer)
        break
      }
      case 24:
        more = r.bool()
        break
      default:
        r.skip(tag, 'keelson.explorer.LocksResponse', fieldsOfLocksResponse)
    }
  }
  return { header, locks, more }
}

export function createLocksResponse(init?: LocksResponseInit): LocksResponse {
  return {
    header: init?.header === undefined ? undefined : createResponseHeader(init.header),
    locks: init?.locks?.map((item) => createLockQueue(item)) ?? [],
    more: init?.more ?? false,
  }
}

export function toJsonLocksResponse(m: LocksResponseInit, lists: ListsToJson = eagerLists): JsonObject {
  const json: JsonObject = {}
  if (m.header !== undefined) json['header'] = toJsonResponseHeader(m.header, lists)
  if (m.locks !== undefined && m.locks.length > 0)
    json['locks'] = lists(m.locks, (item) => toJsonLockQueue(item, lists))
  if (m.more !== undefined && m.more) json['more'] = m.more
  return json
}

export function fromJsonLocksResponse(json: unknown, depth = 0): LocksResponse {
  const from = fromObject(json, 'keelson.explorer.LocksResponse', depth)

  return {
    header: optional(pick(from, 'header', 'header'), (value) => fromJsonResponseHeader(value, depth + 1)),
    locks: fromList(pick(from, 'locks', 'locks'), 'keelson.explorer.LocksResponse.locks', (item) =>
      fromJsonLockQueue(item, depth + 1),
    ),
    more: fromBool(pick(from, 'more', 'more'), 'keelson.explorer.LocksResponse.more'),
  }
}

export interface Revert {
  readonly key: string
  /** `key` is a prefix. */
  readonly prefix: boolean
  readonly revision: number
  /** Restore keys whose lease has expired, without a lease. Otherwise they are skipped. */
  readonly dropEndedLeases: boolean
  /** If the changes do not fit in one transaction, cover only the first keys and set `next` in the response. */
  readonly batched: boolean
  /** The `next` value of the previous batch. */
  readonly from: string
  /** Undo one write: cover only the keys that the revision after `revision` changed, and skip those that were written again since. */
  readonly undo: boolean
  /** The `growth` of the previous batch's preview. */
  readonly earlierGrowth: EditGrowth | undefined
  /**
   * For the first Apply after a pause: the `growth` of the last batch's preview. If that is a hazard by now, Apply writes
   * nothing, and sets `hazard`. A Preview judges it instead of its own growth, which is how a replica asks its source.
   */
  readonly wholeGrowth: EditGrowth | undefined
  /**
   * Also delete or overwrite the keys that now have a lease. Otherwise they are skipped, unless they existed without a lease
   * at `revision`. Also recreate the deleted keys of locks and elections.
   */
  readonly includeLeased: boolean
  /** Cover the keys that the caller may read. Otherwise the caller must be able to read the whole prefix. */
  readonly readableOnly: boolean
  /** With `undo`: later revisions to undo as well, such as the other transactions of a large edit. */
  readonly alsoUndo: readonly number[]
  /** With `undo`: also restore the keys that were written again since. */
  readonly overwriteLaterWrites: boolean
}

/** To be encoded: what is missing has its default. */
export interface RevertInit {
  readonly key?: string | undefined
  readonly prefix?: boolean | undefined
  readonly revision?: number | undefined
  readonly dropEndedLeases?: boolean | undefined
  readonly batched?: boolean | undefined
  readonly from?: string | undefined
  readonly undo?: boolean | undefined
  readonly earlierGrowth?: EditGrowthInit | undefined
  readonly wholeGrowth?: EditGrowthInit | undefined
  readonly includeLeased?: boolean | undefined
  readonly readableOnly?: boolean | undefined
  readonly alsoUndo?: readonly number[] | undefined
  readonly overwriteLaterWrites?: boolean | undefined
}

export const Revert: Codec<Revert, RevertInit> = {
  typeName: 'keelson.explorer.Revert',
  encode(message, headroom = 0) {
    rewind()
    const end = headroom + sizeRevert(message)
    rewind()
    const buffer = allocate(end, headroom)
    checkEnd(writeRevert(message, buffer, headroom), end)
    return buffer
  },
  size(message) {
    rewind()
    return sizeRevert(message)
  },
  encodeInto(message, buffer, at) {
    rewind()
    const end = at + sizeRevert(message)
    checkRoom(buffer, at, end)
    rewind()
    checkEnd(writeRevert(message, buffer, at), end)
    return end
  },
  decode(buffer, start = 0, end = buffer.length) {
    return readRevert(new Reader(buffer, start, end))
  },
  create: createRevert,
  toJson: toJsonRevert,
  fromJson: (json) => fromJsonRevert(json),
}

export function sizeRevert(m: RevertInit): number {
  let bytes = 0
  if (m.key !== undefined && m.key !== '') {
    bytes += 1 + sizeLatin1(m.key)
  }
  if (m.prefix !== undefined && m.prefix) {
    bytes += 1 + 1
  }
  if (m.revision !== undefined && m.revision !== 0) {
    bytes += 1 + sizeNumber(m.revision)
  }
  if (m.dropEndedLeases !== undefined && m.dropEndedLeases) {
    bytes += 1 + 1
  }
  if (m.batched !== undefined && m.batched) {
    bytes += 1 + 1
  }
  if (m.from !== undefined && m.from !== '') {
    bytes += 1 + sizeLatin1(m.from)
  }
  if (m.undo !== undefined && m.undo) {
    bytes += 1 + 1
  }
  if (m.earlierGrowth !== undefined) {
    bytes += 1 + keep(reserve(), sizeEditGrowth(m.earlierGrowth))
  }
  if (m.wholeGrowth !== undefined) {
    bytes += 1 + keep(reserve(), sizeEditGrowth(m.wholeGrowth))
  }
  if (m.includeLeased !== undefined && m.includeLeased) {
    bytes += 1 + 1
  }
  if (m.readableOnly !== undefined && m.readableOnly) {
    bytes += 1 + 1
  }
  if (m.alsoUndo !== undefined && m.alsoUndo.length > 0) {
    const place = reserve()
    let packed = 0
    for (const item of m.alsoUndo) packed += sizeNumber(item)
    bytes += 1 + keep(place, packed)
  }
  if (m.overwriteLaterWrites !== undefined && m.overwriteLaterWrites) {
    bytes += 1 + 1
  }
  return bytes
}

export function writeRevert(m: RevertInit, buffer: Buffer, start: number): number {
  let at = start
  if (m.key !== undefined && m.key !== '') {
    buffer[at++] = 10
    at = writeLatin1(buffer, at, m.key)
  }
  if (m.prefix !== undefined && m.prefix) {
    buffer[at++] = 16
    at = writeBool(buffer, at, m.prefix)
  }
  if (m.revision !== undefined && m.revision !== 0) {
    buffer[at++] = 24
    at = writeNumber(buffer, at, m.revision)
  }
  if (m.dropEndedLeases !== undefined && m.dropEndedLeases) {
    buffer[at++] = 32
    at = writeBool(buffer, at, m.dropEndedLeases)
  }
  if (m.batched !== undefined && m.batched) {
    buffer[at++] = 40
    at = writeBool(buffer, at, m.batched)
  }
  if (m.from !== undefined && m.from !== '') {
    buffer[at++] = 50
    at = writeLatin1(buffer, at, m.from)
  }
  if (m.undo !== undefined && m.undo) {
    buffer[at++] = 56
    at = writeBool(buffer, at, m.undo)
  }
  if (m.earlierGrowth !== undefined) {
    buffer[at++] = 66
    at = writeKept(buffer, at)
    at = writeEditGrowth(m.earlierGrowth, buffer, at)
  }
  if (m.wholeGrowth !== undefined) {
    buffer[at++] = 74
    at = writeKept(buffer, at)
    at = writeEditGrowth(m.wholeGrowth, buffer, at)
  }
  if (m.includeLeased !== undefined && m.includeLeased) {
    buffer[at++] = 80
    at = writeBool(buffer, at, m.includeLeased)
  }
  if (m.readableOnly !== undefined && m.readableOnly) {
    buffer[at++] = 88
    at = writeBool(buffer, at, m.readableOnly)
  }
  if (m.alsoUndo !== undefined && m.alsoUndo.length > 0) {
    buffer[at++] = 98
    at = writeKept(buffer, at)
    for (const item of m.alsoUndo) at = writeNumber(buffer, at, item)
  }
  if (m.overwriteLaterWrites !== undefined && m.overwriteLaterWrites) {
    buffer[at++] = 104
    at = writeBool(buffer, at, m.overwriteLaterWrites)
  }
  return at
}

const fieldsOfRevert: FieldNames = {
  1: 'key',
  2: 'prefix',
  3: 'revision',
  4: 'drop_ended_leases',
  5: 'batched',
  6: 'from',
  7: 'undo',
  8: 'earlier_growth',
  9: 'whole_growth',
  10: 'include_leased',
  11: 'readable_only',
  12: 'also_undo',
  13: 'overwrite_later_writes',
}

/** A field that comes twice continues the message that came first: `earlier`. */
export function readRevert(r: Reader, earlier?: Revert): Revert {
  let key: string = ''
  let prefix: boolean = false
  let revision: number = 0
  let dropEndedLeases: boolean = false
  let batched: boolean = false
  let from: string = ''
  let undo: boolean = false
  let earlierGrowth: EditGrowth | undefined
  let wholeGrowth: EditGrowth | undefined
  let includeLeased: boolean = false
  let readableOnly: boolean = false
  const alsoUndo: number[] = earlier === undefined ? [] : (earlier.alsoUndo as number[])
  let overwriteLaterWrites: boolean = false
  if (earlier !== undefined) {
    key = earlier.key
    prefix = earlier.prefix
    revision = earlier.revision
    dropEndedLeases = earlier.dropEndedLeases
    batched = earlier.batched
    from = earlier.from
    undo = earlier.undo
    earlierGrowth = earlier.earlierGrowth
    wholeGrowth = earlier.wholeGrowth
    includeLeased = earlier.includeLeased
    readableOnly = earlier.readableOnly
    overwriteLaterWrites = earlier.overwriteLaterWrites
  }
  while (r.position < r.end) {
    const tag = r.tag()
    switch (tag) {
      case 10:
        key = r.latin1()
        break
      case 16:
        prefix = r.bool()
        break
      case 24:
        revision = r.int64Number()
        break
      case 32:
        dropEndedLeases = r.bool()
        break
      case 40:
        batched = r.bool()
        break
      case 50:
        from = r.latin1()
        break
      case 56:
        undo = r.bool()
        break
      case 66: {
        const outer = r.enter()
        earlierGrowth = readEditGrowth(r, earlierGrowth)
        r.leave(outer)
        break
      }
      case 74: {
        const outer = r.enter()
        wholeGrowth = readEditGrowth(r, wholeGrowth)
        r.leave(outer)
        break
      }
      case 80:
        includeLeased = r.bool()
        break
      case 88:
        readableOnly = r.bool()
        break
      case 96:
        alsoUndo.push(r.int64Number())
        break
      case 98: {
        const outer = r.enter()
        while (r.position < r.end) alsoUndo.push(r.int64Number())
        r.leave(outer)
        break
      }
      case 104:
        overwriteLaterWrites = r.bool()
        break
      default:
        r.skip(tag, 'keelson.explorer.Revert', fieldsOfRevert)
    }
  }
  return {
    key,
    prefix,
    revision,
    dropEndedLeases,
    batched,
    from,
    undo,
    earlierGrowth,
    wholeGrowth,
    includeLeased,
    readableOnly,
    alsoUndo,
    overwriteLaterWrites,
  }
}

export function createRevert(init?: RevertInit): Revert {
  return {
    key: init?.key ?? '',
    prefix: init?.prefix ?? false,
    revision: init?.revision ?? 0,
    dropEndedLeases: init?.dropEndedLeases ?? false,
    batched: init?.batched ?? false,
    from: init?.from ?? '',
    undo: init?.undo ?? false,
    earlierGrowth: init?.earlierGrowth === undefined ? undefined : createEditGrowth(init.earlierGrowth),
    wholeGrowth: init?.wholeGrowth === undefined ? undefined : createEditGrowth(init.wholeGrowth),
    includeLeased: init?.includeLeased ?? false,
    readableOnly: init?.readableOnly ?? false,
    alsoUndo: [...(init?.alsoUndo ?? [])],
    overwriteLaterWrites: init?.overwriteLaterWrites ?? false,
  }
}

export function toJsonRevert(m: RevertInit, lists: ListsToJson = eagerLists): JsonObject {
  const json: JsonObject = {}
  if (m.key !== undefined && m.key !== '') json['key'] = latin1ToBase64(m.key)
  if (m.prefix !== undefined && m.prefix) json['prefix'] = m.prefix
  if (m.revision !== undefined && m.revision !== 0) json['revision'] = String(m.revision)
  if (m.dropEndedLeases !== undefined && m.dropEndedLeases) json['drop_ended_leases'] = m.dropEndedLeases
  if (m.batched !== undefined && m.batched) json['batched'] = m.batched
  if (m.from !== undefined && m.from !== '') json['from'] = latin1ToBase64(m.from)
  if (m.undo !== undefined && m.undo) json['undo'] = m.undo
  if (m.earlierGrowth !== undefined) json['earlier_growth'] = toJsonEditGrowth(m.earlierGrowth, lists)
  if (m.wholeGrowth !== undefined) json['whole_growth'] = toJsonEditGrowth(m.wholeGrowth, lists)
  if (m.includeLeased !== undefined && m.includeLeased) json['include_leased'] = m.includeLeased
  if (m.readableOnly !== undefined && m.readableOnly) json['readable_only'] = m.readableOnly
  if (m.alsoUndo !== undefined && m.alsoUndo.length > 0) json['also_undo'] = m.alsoUndo.map((item) => String(item))
  if (m.overwriteLaterWrites !== undefined && m.overwriteLaterWrites)
    json['overwrite_later_writes'] = m.overwriteLaterWrites
  return json
}

export function fromJsonRevert(json: unknown, depth = 0): Revert {
  const from = fromObject(json, 'keelson.explorer.Revert', depth)

  return {
    key: fromBase64Latin1(pick(from, 'key', 'key'), 'keelson.explorer.Revert.key'),
    prefix: fromBool(pick(from, 'prefix', 'prefix'), 'keelson.explorer.Revert.prefix'),
    revision: fromInt64Number(pick(from, 'revision', 'revision'), 'keelson.explorer.Revert.revision'),
    dropEndedLeases: fromBool(
      pick(from, 'drop_ended_leases', 'dropEndedLeases'),
      'keelson.explorer.Revert.drop_ended_leases',
    ),
    batched: fromBool(pick(from, 'batched', 'batched'), 'keelson.explorer.Revert.batched'),
    from: fromBase64Latin1(pick(from, 'from', 'from'), 'keelson.explorer.Revert.from'),
    undo: fromBool(pick(from, 'undo', 'undo'), 'keelson.explorer.Revert.undo'),
    earlierGrowth: optional(pick(from, 'earlier_growth', 'earlierGrowth'), (value) =>
      fromJsonEditGrowth(value, depth + 1),
    ),
    wholeGrowth: optional(pick(from, 'whole_growth', 'wholeGrowth'), (value) => fromJsonEditGrowth(value, depth + 1)),
    includeLeased: fromBool(pick(from, 'include_leased', 'includeLeased'), 'keelson.explorer.Revert.include_leased'),
    readableOnly: fromBool(pick(from, 'readable_only', 'readableOnly'), 'keelson.explorer.Revert.readable_only'),
    alsoUndo: fromList(pick(from, 'also_undo', 'alsoUndo'), 'keelson.explorer.Revert.also_undo', fromInt64Number),
    overwriteLaterWrites: fromBool(
      pick(from, 'overwrite_later_writes', 'overwriteLaterWrites'),
      'keelson.explorer.Revert.overwrite_later_writes',
    ),
  }
}

/** What the batches of a revert add to the store. A client only passes it from one preview to the next. */
export interface EditGrowth {
  readonly rowBytes: number
  /** The change in the size and in the number of the current values. */
  readonly currentBytes: number
  readonly keys: number
  /** The added memory, with all history and with only the history from the reverted revision on. */
  readonly memoryBytes: number
  readonly keptMemoryBytes: number
  /** The room in the quota that the largest transaction needs. */
  readonly costBytesMax: number
  readonly changedKeys: number
}

/** To be encoded: what is missing has its default. */
export interface EditGrowthInit {
  readonly rowBytes?: number | undefined
  readonly currentBytes?: number | undefined
  readonly keys?: number | undefined
  readonly memoryBytes?: number | undefined
  readonly keptMemoryBytes?: number | undefined
  readonly costBytesMax?: number | undefined
  readonly changedKeys?: number | undefined
}

export const EditGrowth: Codec<EditGrowth, EditGrowthInit> = {
  typeName: 'keelson.explorer.EditGrowth',
  encode(message, headroom = 0) {
    rewind()
    const end = headroom + sizeEditGrowth(message)
    rewind()
    const buffer = allocate(end, headroom)
    checkEnd(writeEditGrowth(message, buffer, headroom), end)
    return buffer
  },
  size(message) {
    rewind()
    return sizeEditGrowth(message)
  },
  encodeInto(message, buffer, at) {
    rewind()
    const end = at + sizeEditGrowth(message)
    checkRoom(buffer, at, end)
    rewind()
    checkEnd(writeEditGrowth(message, buffer, at), end)
    return end
  },
  decode(buffer, start = 0, end = buffer.length) {
    return readEditGrowth(new Reader(buffer, start, end))
  },
  create: createEditGrowth,
  toJson: toJsonEditGrowth,
  fromJson: (json) => fromJsonEditGrowth(json),
}

export function sizeEditGrowth(m: EditGrowthInit): number {
  let bytes = 0
  if (m.rowBytes !== undefined && m.rowBytes !== 0) {
    bytes += 1 + sizeNumber(m.rowBytes)
  }
  if (m.currentBytes !== undefined && m.currentBytes !== 0) {
    bytes += 1 + sizeNumber(m.currentBytes)
  }
  if (m.keys !== undefined && m.keys !== 0) {
    bytes += 1 + sizeNumber(m.keys)
  }
  if (m.memoryBytes !== undefined && m.memoryBytes !== 0) {
    bytes += 1 + sizeNumber(m.memoryBytes)
  }
  if (m.keptMemoryBytes !== undefined && m.keptMemoryBytes !== 0) {
    bytes += 1 + sizeNumber(m.keptMemoryBytes)
  }
  if (m.costBytesMax !== undefined && m.costBytesMax !== 0) {
    bytes += 1 + sizeNumber(m.costBytesMax)
  }
  if (m.changedKeys !== undefined && m.changedKeys !== 0) {
    bytes += 1 + sizeNumber(m.changedKeys)
  }
  return bytes
}

export function writeEditGrowth(m: EditGrowthInit, buffer: Buffer, start: number): number {
  let at = start
  if (m.rowBytes !== undefined && m.rowBytes !== 0) {
    buffer[at++] = 8
    at = writeNumber(buffer, at, m.rowBytes)
  }
  if (m.currentBytes !== undefined && m.currentBytes !== 0) {
    buffer[at++] = 16
    at = writeNumber(buffer, at, m.currentBytes)
  }
  if (m.keys !== undefined && m.keys !== 0) {
    buffer[at++] = 24
    at = writeNumber(buffer, at, m.keys)
  }
  if (m.memoryBytes !== undefined && m.memoryBytes !== 0) {
    buffer[at++] = 32
    at = writeNumber(buffer, at, m.memoryBytes)
  }
  if (m.keptMemoryBytes !== undefined && m.keptMemoryBytes !== 0) {
    buffer[at++] = 40
    at = writeNumber(buffer, at, m.keptMemoryBytes)
  }
  if (m.costBytesMax !== undefined && m.costBytesMax !== 0) {
    buffer[at++] = 48
    at = writeNumber(buffer, at, m.costBytesMax)
  }
  if (m.changedKeys !== undefined && m.changedKeys !== 0) {
    buffer[at++] = 56
    at = writeNumber(buffer, at, m.changedKeys)
  }
  return at
}

const fieldsOfEditGrowth: FieldNames = {
  1: 'row_bytes',
  2: 'current_bytes',
  3: 'keys',
  4: 'memory_bytes',
  5: 'kept_memory_bytes',
  6: 'cost_bytes_max',
  7: 'changed_keys',
}

/** A field that comes twice continues the message that came first: `earlier`. */
export function readEditGrowth(r: Reader, earlier?: EditGrowth): EditGrowth {
  let rowBytes: number = 0
  let currentBytes: number = 0
  let keys: number = 0
  let memoryBytes: number = 0
  let keptMemoryBytes: number = 0
  let costBytesMax: number = 0
  let changedKeys: number = 0
  if (earlier !== undefined) {
    rowBytes = earlier.rowBytes
    currentBytes = earlier.currentBytes
    keys = earlier.keys
    memoryBytes = earlier.memoryBytes
    keptMemoryBytes = earlier.keptMemoryBytes
    costBytesMax = earlier.costBytesMax
    changedKeys = earlier.changedKeys
  }
  while (r.position < r.end) {
    const tag = r.tag()
    switch (tag) {
      case 8:
        rowBytes = r.int64Number()
        break
      case 16:
        currentBytes = r.int64Number()
        break
      case 24:
        keys = r.int64Number()
        break
      case 32:
        memoryBytes = r.int64Number()
        break
      case 40:
        keptMemoryBytes = r.int64Number()
        break
      case 48:
        costBytesMax = r.int64Number()
        break
      case 56:
        changedKeys = r.int64Number()
        break
      default:
        r.skip(tag, 'keelson.explorer.EditGrowth', fieldsOfEditGrowth)
    }
  }
  return { rowBytes, currentBytes, keys, memoryBytes, keptMemoryBytes, costBytesMax, changedKeys }
}

export function createEditGrowth(init?: EditGrowthInit): EditGrowth {
  return {
    rowBytes: init?.rowBytes ?? 0,
    currentBytes: init?.currentBytes ?? 0,
    keys: init?.keys ?? 0,
    memoryBytes: init?.memoryBytes ?? 0,
    keptMemoryBytes: init?.keptMemoryBytes ?? 0,
    costBytesMax: init?.costBytesMax ?? 0,
    changedKeys: init?.changedKeys ?? 0,
  }
}

export function toJsonEditGrowth(m: EditGrowthInit, _lists?: ListsToJson): JsonObject {
  const json: JsonObject = {}
  if (m.rowBytes !== undefined && m.rowBytes !== 0) json['row_bytes'] = String(m.rowBytes)
  if (m.currentBytes !== undefined && m.currentBytes !== 0) json['current_bytes'] = String(m.currentBytes)
  if (m.keys !== undefined && m.keys !== 0) json['keys'] = String(m.keys)
  if (m.memoryBytes !== undefined && m.memoryBytes !== 0) json['memory_bytes'] = String(m.memoryBytes)
  if (m.keptMemoryBytes !== undefined && m.keptMemoryBytes !== 0) json['kept_memory_bytes'] = String(m.keptMemoryBytes)
  if (m.costBytesMax !== undefined && m.costBytesMax !== 0) json['cost_bytes_max'] = String(m.costBytesMax)
  if (m.changedKeys !== undefined && m.changedKeys !== 0) json['changed_keys'] = String(m.changedKeys)
  return json
}

export function fromJsonEditGrowth(json: unknown, depth = 0): EditGrowth {
  const from = fromObject(json, 'keelson.explorer.EditGrowth', depth)

  return {
    rowBytes: fromInt64Number(pick(from, 'row_bytes', 'rowBytes'), 'keelson.explorer.EditGrowth.row_bytes'),
    currentBytes: fromInt64Number(
      pick(from, 'current_bytes', 'currentBytes'),
      'keelson.explorer.EditGrowth.current_bytes',
    ),
    keys: fromInt64Number(pick(from, 'keys', 'keys'), 'keelson.explorer.EditGrowth.keys'),
    memoryBytes: fromInt64Number(pick(from, 'memory_bytes', 'memoryBytes'), 'keelson.explorer.EditGrowth.memory_bytes'),
    keptMemoryBytes: fromInt64Number(
      pick(from, 'kept_memory_bytes', 'keptMemoryBytes'),
      'keelson.explorer.EditGrowth.kept_memory_bytes',
    ),
    costBytesMax: fromInt64Number(
      pick(from, 'cost_bytes_max', 'costBytesMax'),
      'keelson.explorer.EditGrowth.cost_bytes_max',
    ),
    changedKeys: fromInt64Number(pick(from, 'changed_keys', 'changedKeys'), 'keelson.explorer.EditGrowth.changed_keys'),
  }
}

export interface Move {
  readonly from: string
  readonly to: string
  /** Both keys are prefixes. */
  readonly prefix: boolean
  /**
   * If the changes do not fit in one transaction, cover only the first keys and set `next` in the response. A rename deletes
   * each key in the transaction that writes its new name.
   */
  readonly batched: boolean
  /** The `next` value of the previous batch. */
  readonly start: string
  /** For Apply with `plan_revision`: the `next` value of this batch's preview. The batch ends before this key. */
  readonly end: string
}

/** To be encoded: what is missing has its default. */
export interface MoveInit {
  readonly from?: string | undefined
  readonly to?: string | undefined
  readonly prefix?: boolean | undefined
  readonly batched?: boolean | undefined
  readonly start?: string | undefined
  readonly end?: string | undefined
}

export const Move: Codec<Move, MoveInit> = {
  typeName: 'keelson.explorer.Move',
  encode(message, headroom = 0) {
    rewind()
    const end = headroom + sizeMove(message)
    rewind()
    const buffer = allocate(end, headroom)
    checkEnd(writeMove(message, buffer, headroom), end)
    return buffer
  },
  size(message) {
    rewind()
    return sizeMove(message)
  },
  encodeInto(message, buffer, at) {
    rewind()
    const end = at + sizeMove(message)
    checkRoom(buffer, at, end)
    rewind()
    checkEnd(writeMove(message, buffer, at), end)
    return end
  },
  decode(buffer, start = 0, end = buffer.length) {
    return readMove(new Reader(buffer, start, end))
  },
  create: createMove,
  toJson: toJsonMove,
  fromJson: (json) => fromJsonMove(json),
}

export function sizeMove(m: MoveInit): number {
  let bytes = 0
  if (m.from !== undefined && m.from !== '') {
    bytes += 1 + sizeLatin1(m.from)
  }
  if (m.to !== undefined && m.to !== '') {
    bytes += 1 + sizeLatin1(m.to)
  }
  if (m.prefix !== undefined && m.prefix) {
    bytes += 1 + 1
  }
  if (m.batched !== undefined && m.batched) {
    bytes += 1 + 1
  }
  if (m.start !== undefined && m.start !== '') {
    bytes += 1 + sizeLatin1(m.start)
  }
  if (m.end !== undefined && m.end !== '') {
    bytes += 1 + sizeLatin1(m.end)
  }
  return bytes
}

export function writeMove(m: MoveInit, buffer: Buffer, start: number): number {
  let at = start
  if (m.from !== undefined && m.from !== '') {
    buffer[at++] = 10
    at = writeLatin1(buffer, at, m.from)
  }
  if (m.to !== undefined && m.to !== '') {
    buffer[at++] = 18
    at = writeLatin1(buffer, at, m.to)
  }
  if (m.prefix !== undefined && m.prefix) {
    buffer[at++] = 24
    at = writeBool(buffer, at, m.prefix)
  }
  if (m.batched !== undefined && m.batched) {
    buffer[at++] = 32
    at = writeBool(buffer, at, m.batched)
  }
  if (m.start !== undefined && m.start !== '') {
    buffer[at++] = 42
    at = writeLatin1(buffer, at, m.start)
  }
  if (m.end !== undefined && m.end !== '') {
    buffer[at++] = 50
    at = writeLatin1(buffer, at, m.end)
  }
  return at
}

const fieldsOfMove: FieldNames = { 1: 'from', 2: 'to', 3: 'prefix', 4: 'batched', 5: 'start', 6: 'end' }

/** A field that comes twice continues the message that came first: `earlier`. */
export function readMove(r: Reader, earlier?: Move): Move {
  let from: string = ''
  let to: string = ''
  let prefix: boolean = false
  let batched: boolean = false
  let start: string = ''
  let end: string = ''
  if (earlier !== undefined) {
    from = earlier.from
    to = earlier.to
    prefix = earlier.prefix
    batched = earlier.batched
    start = earlier.start
    end = earlier.end
  }
  while (r.position < r.end) {
    const tag = r.tag()
    switch (tag) {
      case 10:
        from = r.latin1()
        break
      case 18:
        to = r.latin1()
        break
      case 24:
        prefix = r.bool()
        break
      case 32:
        batched = r.bool()
        break
      case 42:
        start = r.latin1()
        break
      case 50:
        end = r.latin1()
        break
      default:
        r.skip(tag, 'keelson.explorer.Move', fieldsOfMove)
    }
  }
  return { from, to, prefix, batched, start, end }
}

export function createMove(init?: MoveInit): Move {
  return {
    from: init?.from ?? '',
    to: init?.to ?? '',
    prefix: init?.prefix ?? false,
    batched: init?.batched ?? false,
    start: init?.start ?? '',
    end: init?.end ?? '',
  }
}

export function toJsonMove(m: MoveInit, _lists?: ListsToJson): JsonObject {
  const json: JsonObject = {}
  if (m.from !== undefined && m.from !== '') json['from'] = latin1ToBase64(m.from)
  if (m.to !== undefined && m.to !== '') json['to'] = latin1ToBase64(m.to)
  if (m.prefix !== undefined && m.prefix) json['prefix'] = m.prefix
  if (m.batched !== undefined && m.batched) json['batched'] = m.batched
  if (m.start !== undefined && m.start !== '') json['start'] = latin1ToBase64(m.start)
  if (m.end !== undefined && m.end !== '') json['end'] = latin1ToBase64(m.end)
  return json
}

export function fromJsonMove(json: unknown, depth = 0): Move {
  const from = fromObject(json, 'keelson.explorer.Move', depth)

  return {
    from: fromBase64Latin1(pick(from, 'from', 'from'), 'keelson.explorer.Move.from'),
    to: fromBase64Latin1(pick(from, 'to', 'to'), 'keelson.explorer.Move.to'),
    prefix: fromBool(pick(from, 'prefix', 'prefix'), 'keelson.explorer.Move.prefix'),
    batched: fromBool(pick(from, 'batched', 'batched'), 'keelson.explorer.Move.batched'),
    start: fromBase64Latin1(pick(from, 'start', 'start'), 'keelson.explorer.Move.start'),
    end: fromBase64Latin1(pick(from, 'end', 'end'), 'keelson.explorer.Move.end'),
  }
}

export interface ImportEntry {
  readonly key: string
  readonly value: Buffer
}

/** To be encoded: what is missing has its default. */
export interface ImportEntryInit {
  readonly key?: string | undefined
  readonly value?: Uint8Array | undefined
}

export const ImportEntry: Codec<ImportEntry, ImportEntryInit> = {
  typeName: 'keelson.explorer.ImportEntry',
  encode(message, headroom = 0) {
    rewind()
    const end = headroom + sizeImportEntry(message)
    rewind()
    const buffer = allocate(end, headroom)
    checkEnd(writeImportEntry(message, buffer, headroom), end)
    return buffer
  },
  size(message) {
    rewind()
    return sizeImportEntry(message)
  },
  encodeInto(message, buffer, at) {
    rewind()
    const end = at + sizeImportEntry(message)
    checkRoom(buffer, at, end)
    rewind()
    checkEnd(writeImportEntry(message, buffer, at), end)
    return end
  },
  decode(buffer, start = 0, end = buffer.length) {
    return readImportEntry(new Reader(buffer, start, end))
  },
  create: createImportEntry,
  toJson: toJsonImportEntry,
  fromJson: (json) => fromJsonImportEntry(json),
}

export function sizeImportEntry(m: ImportEntryInit): number {
  let bytes = 0
  if (m.key !== undefined && m.key !== '') {
    bytes += 1 + sizeLatin1(m.key)
  }
  if (m.value !== undefined && hasBytes(m.value)) {
    bytes += 1 + sizeBytes(m.value)
  }
  return bytes
}

export function writeImportEntry(m: ImportEntryInit, buffer: Buffer, start: number): number {
  let at = start
  if (m.key !== undefined && m.key !== '') {
    buffer[at++] = 10
    at = writeLatin1(buffer, at, m.key)
  }
  if (m.value !== undefined && hasBytes(m.value)) {
    buffer[at++] = 18
    at = writeBytes(buffer, at, m.value)
  }
  return at
}

const fieldsOfImportEntry: FieldNames = { 1: 'key', 2: 'value' }

export function readImportEntry(r: Reader): ImportEntry {
  let key: string = ''
  let value: Buffer = noBytes

  while (r.position < r.end) {
    const tag = r.tag()
    switch (tag) {
      case 10:
        key = r.latin1()
        break
      case 18:
        value = r.bytes()
        break
      default:
        r.skip(tag, 'keelson.explorer.ImportEntry', fieldsOfImportEntry)
    }
  }
  return { key, value }
}

export function createImportEntry(init?: ImportEntryInit): ImportEntry {
  return {
    key: init?.key ?? '',
    value: toBuffer(init?.value),
  }
}

export function toJsonImportEntry(m: ImportEntryInit, _lists?: ListsToJson): JsonObject {
  const json: JsonObject = {}
  if (m.key !== undefined && m.key !== '') json['key'] = latin1ToBase64(m.key)
  if (m.value !== undefined && hasBytes(m.value)) json['value'] = toBase64(m.value)
  return json
}

export function fromJsonImportEntry(json: unknown, depth = 0): ImportEntry {
  const from = fromObject(json, 'keelson.explorer.ImportEntry', depth)

  return {
    key: fromBase64Latin1(pick(from, 'key', 'key'), 'keelson.explorer.ImportEntry.key'),
    value: fromBase64(pick(from, 'value', 'value'), 'keelson.explorer.ImportEntry.value'),
  }
}

export interface Import {
  readonly entries: readonly ImportEntry[]
}

/** To be encoded: what is missing has its default. */
export interface ImportInit {
  readonly entries?: readonly ImportEntryInit[] | undefined
}

export const Import: Codec<Import, ImportInit> = {
  typeName: 'keelson.explorer.Import',
  encode(message, headroom = 0) {
    rewind()
    const end = headroom + sizeImport(message)
    rewind()
    const buffer = allocate(end, headroom)
    checkEnd(writeImport(message, buffer, headroom), end)
    return buffer
  },
  size(message) {
    rewind()
    return sizeImport(message)
  },
  encodeInto(message, buffer, at) {
    rewind()
    const end = at + sizeImport(message)
    checkRoom(buffer, at, end)
    rewind()
    checkEnd(writeImport(message, buffer, at), end)
    return end
  },
  decode(buffer, start = 0, end = buffer.length) {
    return readImport(new Reader(buffer, start, end))
  },
  create: createImport,
  toJson: toJsonImport,
  fromJson: (json) => fromJsonImport(json),
}

export function sizeImport(m: ImportInit): number {
  let bytes = 0
  if (m.entries !== undefined) {
    for (const item of m.entries) {
      bytes += 1 + keep(reserve(), sizeImportEntry(item))
    }
  }
  return bytes
}

export function writeImport(m: ImportInit, buffer: Buffer, start: number): number {
  let at = start
  if (m.entries !== undefined) {
    for (const item of m.entries) {
      buffer[at++] = 10
      at = writeKept(buffer, at)
      at = writeImportEntry(item, buffer, at)
    }
  }
  return at
}

const fieldsOfImport: FieldNames = { 1: 'entries' }

/** A field that comes twice continues the message that came first: `earlier`. */
export function readImport(r: Reader, earlier?: Import): Import {
  const entries: ImportEntry[] = earlier === undefined ? [] : (earlier.entries as ImportEntry[])

  while (r.position < r.end) {
    const tag = r.tag()
    switch (tag) {
      case 10: {
        const outer = r.enter()
        entries.push(readImportEntry(r))
        r.leave(outer)
        break
      }
      default:
        r.skip(tag, 'keelson.explorer.Import', fieldsOfImport)
    }
  }
  return { entries }
}

export function createImport(init?: ImportInit): Import {
  return {
    entries: init?.entries?.map((item) => createImportEntry(item)) ?? [],
  }
}

export function toJsonImport(m: ImportInit, lists: ListsToJson = eagerLists): JsonObject {
  const json: JsonObject = {}
  if (m.entries !== undefined && m.entries.length > 0)
    json['entries'] = lists(m.entries, (item) => toJsonImportEntry(item, lists))
  return json
}

export function fromJsonImport(json: unknown, depth = 0): Import {
  const from = fromObject(json, 'keelson.explorer.Import', depth)

  return {
    entries: fromList(pick(from, 'entries', 'entries'), 'keelson.explorer.Import.entries', (item) =>
      fromJsonImportEntry(item, depth + 1),
    ),
  }
}

export interface EditRequest {
  readonly edit:
    | { readonly case: 'revert'; readonly value: Revert }
    | { readonly case: 'copy'; readonly value: Move }
    | { readonly case: 'rename'; readonly value: Move }
    | { readonly case: 'import'; readonly value: Import }
    | undefined
  /** For Apply: the digest returned by Preview. */
  readonly digest: string
  /** Set by a proxy: the length of its namespace at the start of each key. Error messages omit the namespace. */
  readonly namespaceBytes: number
  /**
   * The revision in the header of the preview, and for a copy or rename that of the first batch's preview. Apply then overwrites no
   * key that was written after this revision, and names such a key in its error.
   *
   * The source of a copy or rename may then change, because `digest` is not compared. A copy reads the source at this revision.
   * A rename moves the keys that have existed since this revision, with their current values, and leaves a key behind if it is
   * written faster than it can be moved. If the values have grown, Apply covers only the first keys and sets `next`.
   */
  readonly planRevision: number
}

/** To be encoded: what is missing has its default. */
export interface EditRequestInit {
  readonly edit?:
    | { readonly case: 'revert'; readonly value: RevertInit }
    | { readonly case: 'copy'; readonly value: MoveInit }
    | { readonly case: 'rename'; readonly value: MoveInit }
    | { readonly case: 'import'; readonly value: ImportInit }
    | undefined
  readonly digest?: string | undefined
  readonly namespaceBytes?: number | undefined
  readonly planRevision?: number | undefined
}

export const EditRequest: Codec<EditRequest, EditRequestInit> = {
  typeName: 'keelson.explorer.EditRequest',
  encode(message, headroom = 0) {
    rewind()
    const end = headroom + sizeEditRequest(message)
    rewind()
    const buffer = allocate(end, headroom)
    checkEnd(writeEditRequest(message, buffer, headroom), end)
    return buffer
  },
  size(message) {
    rewind()
    return sizeEditRequest(message)
  },
  encodeInto(message, buffer, at) {
    rewind()
    const end = at + sizeEditRequest(message)
    checkRoom(buffer, at, end)
    rewind()
    checkEnd(writeEditRequest(message, buffer, at), end)
    return end
  },
  decode(buffer, start = 0, end = buffer.length) {
    return readEditRequest(new Reader(buffer, start, end))
  },
  create: createEditRequest,
  toJson: toJsonEditRequest,
  fromJson: (json) => fromJsonEditRequest(json),
}

export function sizeEditRequest(m: EditRequestInit): number {
  let bytes = 0
  if (m.edit !== undefined) {
    switch (m.edit.case) {
      case 'revert': {
        bytes += 1 + keep(reserve(), sizeRevert(m.edit.value))
        break
      }
      case 'copy': {
        bytes += 1 + keep(reserve(), sizeMove(m.edit.value))
        break
      }
      case 'rename': {
        bytes += 1 + keep(reserve(), sizeMove(m.edit.value))
        break
      }
      case 'import': {
        bytes += 1 + keep(reserve(), sizeImport(m.edit.value))
        break
      }
    }
  }
  if (m.digest !== undefined && m.digest !== '') {
    bytes += 1 + sizeUtf8(m.digest)
  }
  if (m.namespaceBytes !== undefined && m.namespaceBytes !== 0) {
    bytes += 1 + sizeUint32(m.namespaceBytes)
  }
  if (m.planRevision !== undefined && m.planRevision !== 0) {
    bytes += 1 + sizeNumber(m.planRevision)
  }
  return bytes
}

export function writeEditRequest(m: EditRequestInit, buffer: Buffer, start: number): number {
  let at = start
  if (m.edit !== undefined) {
    switch (m.edit.case) {
      case 'revert': {
        buffer[at++] = 10
        at = writeKept(buffer, at)
        at = writeRevert(m.edit.value, buffer, at)
        break
      }
      case 'copy': {
        buffer[at++] = 18
        at = writeKept(buffer, at)
        at = writeMove(m.edit.value, buffer, at)
        break
      }
      case 'rename': {
        buffer[at++] = 26
        at = writeKept(buffer, at)
        at = writeMove(m.edit.value, buffer, at)
        break
      }
      case 'import': {
        buffer[at++] = 34
        at = writeKept(buffer, at)
        at = writeImport(m.edit.value, buffer, at)
        break
      }
    }
  }
  if (m.digest !== undefined && m.digest !== '') {
    buffer[at++] = 42
    at = writeUtf8(buffer, at, m.digest)
  }
  if (m.namespaceBytes !== undefined && m.namespaceBytes !== 0) {
    buffer[at++] = 48
    at = writeUint32(buffer, at, m.namespaceBytes)
  }
  if (m.planRevision !== undefined && m.planRevision !== 0) {
    buffer[at++] = 56
    at = writeNumber(buffer, at, m.planRevision)
  }
  return at
}

const fieldsOfEditRequest: FieldNames = {
  1: 'revert',
  2: 'copy',
  3: 'rename',
  4: 'import',
  5: 'digest',
  6: 'namespace_bytes',
  7: 'plan_revision',
}

export function readEditRequest(r: Reader): EditRequest {
  let edit: EditRequest['edit']
  let digest: string = ''
  let namespaceBytes: number = 0
  let planRevision: number = 0

  while (r.position < r.end) {
    const tag = r.tag()
    switch (tag) {
      case 10: {
        const outer = r.enter()
        edit = { case: 'revert', value: readRevert(r, edit?.case === 'revert' ? edit.value : undefined) }
        r.leave(outer)
        break
      }
      case 18: {
        const outer = r.enter()
        edit = { case: 'copy', value: readMove(r, edit?.case === 'copy' ? edit.value : undefined) }
        r.leave(outer)
        break
      }
      case 26: {
        const outer = r.enter()
        edit = { case: 'rename', value: readMove(r, edit?.case === 'rename' ? edit.value : undefined) }
        r.leave(outer)
        break
      }
      case 34: {
        const outer = r.enter()
        edit = { case: 'import', value: readImport(r, edit?.case === 'import' ? edit.value : undefined) }
        r.leave(outer)
        break
      }
      case 42:
        digest = r.utf8()
        break
      case 48:
        namespaceBytes = r.uint32()
        break
      case 56:
        planRevision = r.int64Number()
        break
      default:
        r.skip(tag, 'keelson.explorer.EditRequest', fieldsOfEditRequest)
    }
  }
  return { edit, digest, namespaceBytes, planRevision }
}

export function createEditRequest(init?: EditRequestInit): EditRequest {
  return {
    edit: createEditRequestCase(init?.edit),
    digest: init?.digest ?? '',
    namespaceBytes: init?.namespaceBytes ?? 0,
    planRevision: init?.planRevision ?? 0,
  }
}

function createEditRequestCase(init: EditRequestInit['edit']): EditRequest['edit'] {
  if (init === undefined) return undefined
  switch (init.case) {
    case 'revert':
      return { case: 'revert', value: createRevert(init.value) }
    case 'copy':
      return { case: 'copy', value: createMove(init.value) }
    case 'rename':
      return { case: 'rename', value: createMove(init.value) }
    case 'import':
      return { case: 'import', value: createImport(init.value) }
  }
}

export function toJsonEditRequest(m: EditRequestInit, lists: ListsToJson = eagerLists): JsonObject {
  const json: JsonObject = {}
  if (m.edit !== undefined) {
    switch (m.edit.case) {
      case 'revert':
        json['revert'] = toJsonRevert(m.edit.value, lists)
        break
      case 'copy':
        json['copy'] = toJsonMove(m.edit.value, lists)
        break
      case 'rename':
        json['rename'] = toJsonMove(m.edit.value, lists)
        break
      case 'import':
        json['import'] = toJsonImport(m.edit.value, lists)
        break
    }
  }
  if (m.digest !== undefined && m.digest !== '') json['digest'] = m.digest
  if (m.namespaceBytes !== undefined && m.namespaceBytes !== 0) json['namespace_bytes'] = m.namespaceBytes
  if (m.planRevision !== undefined && m.planRevision !== 0) json['plan_revision'] = String(m.planRevision)
  return json
}

export function fromJsonEditRequest(json: unknown, depth = 0): EditRequest {
  const from = fromObject(json, 'keelson.explorer.EditRequest', depth)
  let edit: EditRequest['edit']
  const json1 = pick(from, 'revert', 'revert')
  if (json1 !== undefined) {
    refuseSecond(edit, 'keelson.explorer.EditRequest.revert')
    edit = { case: 'revert', value: fromJsonRevert(json1, depth + 1) }
  }
  const json2 = pick(from, 'copy', 'copy')
  if (json2 !== undefined) {
    refuseSecond(edit, 'keelson.explorer.EditRequest.copy')
    edit = { case: 'copy', value: fromJsonMove(json2, depth + 1) }
  }
  const json3 = pick(from, 'rename', 'rename')
  if (json3 !== undefined) {
    refuseSecond(edit, 'keelson.explorer.EditRequest.rename')
    edit = { case: 'rename', value: fromJsonMove(json3, depth + 1) }
  }
  const json4 = pick(from, 'import', 'import')
  if (json4 !== undefined) {
    refuseSecond(edit, 'keelson.explorer.EditRequest.import')
    edit = { case: 'import', value: fromJsonImport(json4, depth + 1) }
  }
  return {
    edit,
    digest: fromText(pick(from, 'digest', 'digest'), 'keelson.explorer.EditRequest.digest'),
    namespaceBytes: fromUint32(
      pick(from, 'namespace_bytes', 'namespaceBytes'),
      'keelson.explorer.EditRequest.namespace_bytes',
    ),
    planRevision: fromInt64Number(
      pick(from, 'plan_revision', 'planRevision'),
      'keelson.explorer.EditRequest.plan_revision',
    ),
  }
}

export interface KeyChange {
  readonly key: string
  readonly action: ChangeAction
  /** Up to 256 bytes of each value, starting at `offset`, and the full sizes. */
  readonly before: Buffer
  readonly after: Buffer
  readonly beforeBytes: number
  readonly afterBytes: number
  /** Shortly before the first byte that differs. Both values are equal up to here. */
  readonly offset: number
  /** The key is skipped because it now has a lease, or it is a released lock whose lease still exists. */
  readonly hasLiveLease: boolean
  /** The key is skipped because it belonged to a lock or an election, and has been deleted. */
  readonly isReleasedLock: boolean
  /**
   * The key was written again after the revision that is undone, which is the one after `Revert.revision`. SKIP keeps that write,
   * and another action discards it.
   */
  readonly isLaterWrite: boolean
  /**
   * Set by Preview: the revision that wrote the discarded value also deleted a key that is still missing, and that the revert does
   * not restore. If that was a rename, the value remains under neither name.
   */
  readonly isMoved: boolean
  /** The key's lease now, and after the edit. */
  readonly beforeLease: bigint
  readonly afterLease: bigint
}

/** To be encoded: what is missing has its default. */
export interface KeyChangeInit {
  readonly key?: string | undefined
  readonly action?: ChangeAction | undefined
  readonly before?: Uint8Array | undefined
  readonly after?: Uint8Array | undefined
  readonly beforeBytes?: number | undefined
  readonly afterBytes?: number | undefined
  readonly offset?: number | undefined
  readonly hasLiveLease?: boolean | undefined
  readonly isReleasedLock?: boolean | undefined
  readonly isLaterWrite?: boolean | undefined
  readonly isMoved?: boolean | undefined
  readonly beforeLease?: bigint | undefined
  readonly afterLease?: bigint | undefined
}

export const KeyChange: Codec<KeyChange, KeyChangeInit> = {
  typeName: 'keelson.explorer.KeyChange',
  encode(message, headroom = 0) {
    rewind()
    const end = headroom + sizeKeyChange(message)
    rewind()
    const buffer = allocate(end, headroom)
    checkEnd(writeKeyChange(message, buffer, headroom), end)
    return buffer
  },
  size(message) {
    rewind()
    return sizeKeyChange(message)
  },
  encodeInto(message, buffer, at) {
    rewind()
    const end = at + sizeKeyChange(message)
    checkRoom(buffer, at, end)
    rewind()
    checkEnd(writeKeyChange(message, buffer, at), end)
    return end
  },
  decode(buffer, start = 0, end = buffer.length) {
    return readKeyChange(new Reader(buffer, start, end))
  },
  create: createKeyChange,
  toJson: toJsonKeyChange,
  fromJson: (json) => fromJsonKeyChange(json),
}

export function sizeKeyChange(m: KeyChangeInit): number {
  let bytes = 0
  if (m.key !== undefined && m.key !== '') {
    bytes += 1 + sizeLatin1(m.key)
  }
  if (m.action !== undefined && m.action !== 0) {
    bytes += 1 + sizeInt32(m.action)
  }
  if (m.before !== undefined && hasBytes(m.before)) {
    bytes += 1 + sizeBytes(m.before)
  }
  if (m.after !== undefined && hasBytes(m.after)) {
    bytes += 1 + sizeBytes(m.after)
  }
  if (m.beforeBytes !== undefined && m.beforeBytes !== 0) {
    bytes += 1 + sizeUint32(m.beforeBytes)
  }
  if (m.afterBytes !== undefined && m.afterBytes !== 0) {
    bytes += 1 + sizeUint32(m.afterBytes)
  }
  if (m.offset !== undefined && m.offset !== 0) {
    bytes += 1 + sizeUint32(m.offset)
  }
  if (m.hasLiveLease !== undefined && m.hasLiveLease) {
    bytes += 1 + 1
  }
  if (m.isReleasedLock !== undefined && m.isReleasedLock) {
    bytes += 1 + 1
  }
  if (m.isLaterWrite !== undefined && m.isLaterWrite) {
    bytes += 1 + 1
  }
  if (m.isMoved !== undefined && m.isMoved) {
    bytes += 1 + 1
  }
  if (m.beforeLease !== undefined && m.beforeLease !== 0n) {
    bytes += 1 + sizeBigint(m.beforeLease)
  }
  if (m.afterLease !== undefined && m.afterLease !== 0n) {
    bytes += 1 + sizeBigint(m.afterLease)
  }
  return bytes
}

export function writeKeyChange(m: KeyChangeInit, buffer: Buffer, start: number): number {
  let at = start
  if (m.key !== undefined && m.key !== '') {
    buffer[at++] = 10
    at = writeLatin1(buffer, at, m.key)
  }
  if (m.action !== undefined && m.action !== 0) {
    buffer[at++] = 16
    at = writeInt32(buffer, at, m.action)
  }
  if (m.before !== undefined && hasBytes(m.before)) {
    buffer[at++] = 26
    at = writeBytes(buffer, at, m.before)
  }
  if (m.after !== undefined && hasBytes(m.after)) {
    buffer[at++] = 34
    at = writeBytes(buffer, at, m.after)
  }
  if (m.beforeBytes !== undefined && m.beforeBytes !== 0) {
    buffer[at++] = 40
    at = writeUint32(buffer, at, m.beforeBytes)
  }
  if (m.afterBytes !== undefined && m.afterBytes !== 0) {
    buffer[at++] = 48
    at = writeUint32(buffer, at, m.afterBytes)
  }
  if (m.offset !== undefined && m.offset !== 0) {
    buffer[at++] = 56
    at = writeUint32(buffer, at, m.offset)
  }
  if (m.hasLiveLease !== undefined && m.hasLiveLease) {
    buffer[at++] = 64
    at = writeBool(buffer, at, m.hasLiveLease)
  }
  if (m.isReleasedLock !== undefined && m.isReleasedLock) {
    buffer[at++] = 72
    at = writeBool(buffer, at, m.isReleasedLock)
  }
  if (m.isLaterWrite !== undefined && m.isLaterWrite) {
    buffer[at++] = 80
    at = writeBool(buffer, at, m.isLaterWrite)
  }
  if (m.isMoved !== undefined && m.isMoved) {
    buffer[at++] = 88
    at = writeBool(buffer, at, m.isMoved)
  }
  if (m.beforeLease !== undefined && m.beforeLease !== 0n) {
    buffer[at++] = 96
    at = writeBigint(buffer, at, m.beforeLease)
  }
  if (m.afterLease !== undefined && m.afterLease !== 0n) {
    buffer[at++] = 104
    at = writeBigint(buffer, at, m.afterLease)
  }
  return at
}

const fieldsOfKeyChange: FieldNames = {
  1: 'key',
  2: 'action',
  3: 'before',
  4: 'after',
  5: 'before_bytes',
  6: 'after_bytes',
  7: 'offset',
  8: 'has_live_lease',
  9: 'is_released_lock',
  10: 'is_later_write',
  11: 'is_moved',
  12: 'before_lease',
  13: 'after_lease',
}

export function readKeyChange(r: Reader): KeyChange {
  let key: string = ''
  let action: ChangeAction = 0
  let before: Buffer = noBytes
  let after: Buffer = noBytes
  let beforeBytes: number = 0
  let afterBytes: number = 0
  let offset: number = 0
  let hasLiveLease: boolean = false
  let isReleasedLock: boolean = false
  let isLaterWrite: boolean = false
  let isMoved: boolean = false
  let beforeLease: bigint = 0n
  let afterLease: bigint = 0n

  while (r.position < r.end) {
    const tag = r.tag()
    switch (tag) {
      case 10:
        key = r.latin1()
        break
      case 16:
        action = r.int32() as ChangeAction
        break
      case 26:
        before = r.bytes()
        break
      case 34:
        after = r.bytes()
        break
      case 40:
        beforeBytes = r.uint32()
        break
      case 48:
        afterBytes = r.uint32()
        break
      case 56:
        offset = r.uint32()
        break
      case 64:
        hasLiveLease = r.bool()
        break
      case 72:
        isReleasedLock = r.bool()
        break
      case 80:
        isLaterWrite = r.bool()
        break
      case 88:
        isMoved = r.bool()
        break
      case 96:
        beforeLease = r.int64()
        break
      case 104:
        afterLease = r.int64()
        break
      default:
        r.skip(tag, 'keelson.explorer.KeyChange', fieldsOfKeyChange)
    }
  }
  return {
    key,
    action,
    before,
    after,
    beforeBytes,
    afterBytes,
    offset,
    hasLiveLease,
    isReleasedLock,
    isLaterWrite,
    isMoved,
    beforeLease,
    afterLease,
  }
}

export function createKeyChange(init?: KeyChangeInit): KeyChange {
  return {
    key: init?.key ?? '',
    action: init?.action ?? 0,
    before: toBuffer(init?.before),
    after: toBuffer(init?.after),
    beforeBytes: init?.beforeBytes ?? 0,
    afterBytes: init?.afterBytes ?? 0,
    offset: init?.offset ?? 0,
    hasLiveLease: init?.hasLiveLease ?? false,
    isReleasedLock: init?.isReleasedLock ?? false,
    isLaterWrite: init?.isLaterWrite ?? false,
    isMoved: init?.isMoved ?? false,
    beforeLease: init?.beforeLease ?? 0n,
    afterLease: init?.afterLease ?? 0n,
  }
}

export function toJsonKeyChange(m: KeyChangeInit, _lists?: ListsToJson): JsonObject {
  const json: JsonObject = {}
  if (m.key !== undefined && m.key !== '') json['key'] = latin1ToBase64(m.key)
  if (m.action !== undefined && m.action !== 0) json['action'] = toEnum(m.action, ChangeActionName)
  if (m.before !== undefined && hasBytes(m.before)) json['before'] = toBase64(m.before)
  if (m.after !== undefined && hasBytes(m.after)) json['after'] = toBase64(m.after)
  if (m.beforeBytes !== undefined && m.beforeBytes !== 0) json['before_bytes'] = m.beforeBytes
  if (m.afterBytes !== undefined && m.afterBytes !== 0) json['after_bytes'] = m.afterBytes
  if (m.offset !== undefined && m.offset !== 0) json['offset'] = m.offset
  if (m.hasLiveLease !== undefined && m.hasLiveLease) json['has_live_lease'] = m.hasLiveLease
  if (m.isReleasedLock !== undefined && m.isReleasedLock) json['is_released_lock'] = m.isReleasedLock
  if (m.isLaterWrite !== undefined && m.isLaterWrite) json['is_later_write'] = m.isLaterWrite
  if (m.isMoved !== undefined && m.isMoved) json['is_moved'] = m.isMoved
  if (m.beforeLease !== undefined && m.beforeLease !== 0n) json['before_lease'] = String(m.beforeLease)
  if (m.afterLease !== undefined && m.afterLease !== 0n) json['after_lease'] = String(m.afterLease)
  return json
}

export function fromJsonKeyChange(json: unknown, depth = 0): KeyChange {
  const from = fromObject(json, 'keelson.explorer.KeyChange', depth)

  return {
    key: fromBase64Latin1(pick(from, 'key', 'key'), 'keelson.explorer.KeyChange.key'),
    action: fromEnum(pick(from, 'action', 'action'), 'keelson.explorer.KeyChange.action', ChangeAction) as ChangeAction,
    before: fromBase64(pick(from, 'before', 'before'), 'keelson.explorer.KeyChange.before'),
    after: fromBase64(pick(from, 'after', 'after'), 'keelson.explorer.KeyChange.after'),
    beforeBytes: fromUint32(pick(from, 'before_bytes', 'beforeBytes'), 'keelson.explorer.KeyChange.before_bytes'),
    afterBytes: fromUint32(pick(from, 'after_bytes', 'afterBytes'), 'keelson.explorer.KeyChange.after_bytes'),
    offset: fromUint32(pick(from, 'offset', 'offset'), 'keelson.explorer.KeyChange.offset'),
    hasLiveLease: fromBool(pick(from, 'has_live_lease', 'hasLiveLease'), 'keelson.explorer.KeyChange.has_live_lease'),
    isReleasedLock: fromBool(
      pick(from, 'is_released_lock', 'isReleasedLock'),
      'keelson.explorer.KeyChange.is_released_lock',
    ),
    isLaterWrite: fromBool(pick(from, 'is_later_write', 'isLaterWrite'), 'keelson.explorer.KeyChange.is_later_write'),
    isMoved: fromBool(pick(from, 'is_moved', 'isMoved'), 'keelson.explorer.KeyChange.is_moved'),
    beforeLease: fromInt64(pick(from, 'before_lease', 'beforeLease'), 'keelson.explorer.KeyChange.before_lease'),
    afterLease: fromInt64(pick(from, 'after_lease', 'afterLease'), 'keelson.explorer.KeyChange.after_lease'),
  }
}

export interface EditResponse {
  readonly header: ResponseHeader | undefined
  readonly changes: readonly KeyChange[]
  readonly unchanged: number
  readonly digest: string
  /** The first key of a batched edit's next batch. Empty in the last batch. */
  readonly next: string
  /** Set by the preview of a revert: the growth by this batch and the earlier ones. */
  readonly growth: EditGrowth | undefined
  /**
   * Set by the preview of a revert's last batch, if the revert's writes could make `--compact-to-fit` remove the revision
   * that it reads. It gives the cause. The client must then apply no batch.
   */
  readonly hazard: string
  /** Set by a proxy that has removed its namespace from the keys. A snapshot has them with the namespace. */
  readonly isNamespaced: boolean
  /** Set by such a proxy: a hash that tells its namespace from others. */
  readonly namespaceHash: string
  /** Always true. Without it, `keelsonctl` plans a revert itself. */
  readonly knowsIncludeLeased: boolean
  /** False at a member of release 0.9, which recreates released locks, and knows neither `plan_revision` nor later writes. */
  readonly knowsReleasedLocks: boolean
}

/** To be encoded: what is missing has its default. */
export interface EditResponseInit {
  readonly header?: ResponseHeaderInit | undefined
  readonly changes?: readonly KeyChangeInit[] | undefined
  readonly unchanged?: number | undefined
  readonly digest?: string | undefined
  readonly next?: string | undefined
  readonly growth?: EditGrowthInit | undefined
  readonly hazard?: string | undefined
  readonly isNamespaced?: boolean | undefined
  readonly namespaceHash?: string | undefined
  readonly knowsIncludeLeased?: boolean | undefined
  readonly knowsReleasedLocks?: boolean | undefined
}

export const EditResponse: Codec<EditResponse, EditResponseInit> = {
  typeName: 'keelson.explorer.EditResponse',
  encode(message, headroom = 0) {
    rewind()
    const end = headroom + sizeEditResponse(message)
    rewind()
    const buffer = allocate(end, headroom)
    checkEnd(writeEditResponse(message, buffer, headroom), end)
    return buffer
  },
  size(message) {
    rewind()
    return sizeEditResponse(message)
  },
  encodeInto(message, buffer, at) {
    rewind()
    const end = at + sizeEditResponse(message)
    checkRoom(buffer, at, end)
    rewind()
    checkEnd(writeEditResponse(message, buffer, at), end)
    return end
  },
  decode(buffer, start = 0, end = buffer.length) {
    return readEditResponse(new Reader(buffer, start, end))
  },
  create: createEditResponse,
  toJson: toJsonEditResponse,
  fromJson: (json) => fromJsonEditResponse(json),
}

export function sizeEditResponse(m: EditResponseInit): number {
  let bytes = 0
  if (m.header !== undefined) {
    bytes += 1 + keep(reserve(), sizeResponseHeader(m.header))
  }
  if (m.changes !== undefined) {
    for (const item of m.changes) {
      bytes += 1 + keep(reserve(), sizeKeyChange(item))
    }
  }
  if (m.unchanged !== undefined && m.unchanged !== 0) {
    bytes += 1 + sizeNumber(m.unchanged)
  }
  if (m.digest !== undefined && m.digest !== '') {
    bytes += 1 + sizeUtf8(m.digest)
  }
  if (m.next !== undefined && m.next !== '') {
    bytes += 1 + sizeLatin1(m.next)
  }
  if (m.growth !== undefined) {
    bytes += 1 + keep(reserve(), sizeEditGrowth(m.growth))
  }
  if (m.hazard !== undefined && m.hazard !== '') {
    bytes += 1 + sizeUtf8(m.hazard)
  }
  if (m.isNamespaced !== undefined && m.isNamespaced) {
    bytes += 1 + 1
  }
  if (m.namespaceHash !== undefined && m.namespaceHash !== '') {
    bytes += 1 + sizeUtf8(m.namespaceHash)
  }
  if (m.knowsIncludeLeased !== undefined && m.knowsIncludeLeased) {
    bytes += 1 + 1
  }
  if (m.knowsReleasedLocks !== undefined && m.knowsReleasedLocks) {
    bytes += 1 + 1
  }
  return bytes
}

export function writeEditResponse(m: EditResponseInit, buffer: Buffer, start: number): number {
  let at = start
  if (m.header !== undefined) {
    buffer[at++] = 10
    at = writeKept(buffer, at)
    at = writeResponseHeader(m.header, buffer, at)
  }
  if (m.changes !== undefined) {
    for (const item of m.changes) {
      buffer[at++] = 18
      at = writeKept(buffer, at)
      at = writeKeyChange(item, buffer, at)
    }
  }
  if (m.unchanged !== undefined && m.unchanged !== 0) {
    buffer[at++] = 24
    at = writeNumber(buffer, at, m.unchanged)
  }
  if (m.digest !== undefined && m.digest !== '') {
    buffer[at++] = 34
    at = writeUtf8(buffer, at, m.digest)
  }
  if (m.next !== undefined && m.next !== '') {
    buffer[at++] = 42
    at = writeLatin1(buffer, at, m.next)
  }
  if (m.growth !== undefined) {
    buffer[at++] = 50
    at = writeKept(buffer, at)
    at = writeEditGrowth(m.growth, buffer, at)
  }
  if (m.hazard !== undefined && m.hazard !== '') {
    buffer[at++] = 58
    at = writeUtf8(buffer, at, m.hazard)
  }
  if (m.isNamespaced !== undefined && m.isNamespaced) {
    buffer[at++] = 64
    at = writeBool(buffer, at, m.isNamespaced)
  }
  if (m.namespaceHash !== undefined && m.namespaceHash !== '') {
    buffer[at++] = 74
    at = writeUtf8(buffer, at, m.namespaceHash)
  }
  if (m.knowsIncludeLeased !== undefined && m.knowsIncludeLeased) {
    buffer[at++] = 80
    at = writeBool(buffer, at, m.knowsIncludeLeased)
  }
  if (m.knowsReleasedLocks !== undefined && m.knowsReleasedLocks) {
    buffer[at++] = 88
    at = writeBool(buffer, at, m.knowsReleasedLocks)
  }
  return at
}

const fieldsOfEditResponse: FieldNames = {
  1: 'header',
  2: 'changes',
  3: 'unchanged',
  4: 'digest',
  5: 'next',
  6: 'growth',
  7: 'hazard',
  8: 'is_namespaced',
  9: 'namespace_hash',
  10: 'knows_include_leased',
  11: 'knows_released_locks',
}

export function readEditResponse(r: Reader): EditResponse {
  let header: ResponseHeader | undefined
  const changes: KeyChange[] = []
  let unchanged: number = 0
  let digest: string = ''
  let next: string = ''
  let growth: EditGrowth | undefined
  let hazard: string = ''
  let isNamespaced: boolean = false
  let namespaceHash: string = ''
  let knowsIncludeLeased: boolean = false
  let knowsReleasedLocks: boolean = false

  while (r.position < r.end) {
    const tag = r.tag()
    switch (tag) {
      case 10: {
        const outer = r.enter()
        header = readResponseHeader(r, header)
        r.leave(outer)
        break
      }
      case 18: {
        const outer = r.enter()
        changes.push(readKeyChange(r))
        r.leave(outer)
        break
      }
      case 24:
        unchanged = r.int64Number()
        break
      case 34:
        digest = r.utf8()
        break
      case 42:
        next = r.latin1()
        break
      case 50: {
        const outer = r.enter()
        growth = readEditGrowth(r, growth)
        r.leave(outer)
        break
      }
      case 58:
        hazard = r.utf8()
        break
      case 64:
        isNamespaced = r.bool()
        break
      case 74:
        namespaceHash = r.utf8()
        break
      case 80:
        knowsIncludeLeased = r.bool()
        break
      case 88:
        knowsReleasedLocks = r.bool()
        break
      default:
        r.skip(tag, 'keelson.explorer.EditResponse', fieldsOfEditResponse)
    }
  }
  return {
    header,
    changes,
    unchanged,
    digest,
    next,
    growth,
    hazard,
    isNamespaced,
    namespaceHash,
    knowsIncludeLeased,
    knowsReleasedLocks,
  }
}

export function createEditResponse(init?: EditResponseInit): EditResponse {
  return {
    header: init?.header === undefined ? undefined : createResponseHeader(init.header),
    changes: init?.changes?.map((item) => createKeyChange(item)) ?? [],
    unchanged: init?.unchanged ?? 0,
    digest: init?.digest ?? '',
    next: init?.next ?? '',
    growth: init?.growth === undefined ? undefined : createEditGrowth(init.growth),
    hazard: init?.hazard ?? '',
    isNamespaced: init?.isNamespaced ?? false,
    namespaceHash: init?.namespaceHash ?? '',
    knowsIncludeLeased: init?.knowsIncludeLeased ?? false,
    knowsReleasedLocks: init?.knowsReleasedLocks ?? false,
  }
}

export function toJsonEditResponse(m: EditResponseInit, lists: ListsToJson = eagerLists): JsonObject {
  const json: JsonObject = {}
  if (m.header !== undefined) json['header'] = toJsonResponseHeader(m.header, lists)
  if (m.changes !== undefined && m.changes.length > 0)
    json['changes'] = lists(m.changes, (item) => toJsonKeyChange(item, lists))
  if (m.unchanged !== undefined && m.unchanged !== 0) json['unchanged'] = String(m.unchanged)
  if (m.digest !== undefined && m.digest !== '') json['digest'] = m.digest
  if (m.next !== undefined && m.next !== '') json['next'] = latin1ToBase64(m.next)
  if (m.growth !== undefined) json['growth'] = toJsonEditGrowth(m.growth, lists)
  if (m.hazard !== undefined && m.hazard !== '') json['hazard'] = m.hazard
  if (m.isNamespaced !== undefined && m.isNamespaced) json['is_namespaced'] = m.isNamespaced
  if (m.namespaceHash !== undefined && m.namespaceHash !== '') json['namespace_hash'] = m.namespaceHash
  if (m.knowsIncludeLeased !== undefined && m.knowsIncludeLeased) json['knows_include_leased'] = m.knowsIncludeLeased
  if (m.knowsReleasedLocks !== undefined && m.knowsReleasedLocks) json['knows_released_locks'] = m.knowsReleasedLocks
  return json
}

export function fromJsonEditResponse(json: unknown, depth = 0): EditResponse {
  const from = fromObject(json, 'keelson.explorer.EditResponse', depth)

  return {
    header: optional(pick(from, 'header', 'header'), (value) => fromJsonResponseHeader(value, depth + 1)),
    changes: fromList(pick(from, 'changes', 'changes'), 'keelson.explorer.EditResponse.changes', (item) =>
      fromJsonKeyChange(item, depth + 1),
    ),
    unchanged: fromInt64Number(pick(from, 'unchanged', 'unchanged'), 'keelson.explorer.EditResponse.unchanged'),
    digest: fromText(pick(from, 'digest', 'digest'), 'keelson.explorer.EditResponse.digest'),
    next: fromBase64Latin1(pick(from, 'next', 'next'), 'keelson.explorer.EditResponse.next'),
    growth: optional(pick(from, 'growth', 'growth'), (value) => fromJsonEditGrowth(value, depth + 1)),
    hazard: fromText(pick(from, 'hazard', 'hazard'), 'keelson.explorer.EditResponse.hazard'),
    isNamespaced: fromBool(pick(from, 'is_namespaced', 'isNamespaced'), 'keelson.explorer.EditResponse.is_namespaced'),
    namespaceHash: fromText(
      pick(from, 'namespace_hash', 'namespaceHash'),
      'keelson.explorer.EditResponse.namespace_hash',
    ),
    knowsIncludeLeased: fromBool(
      pick(from, 'knows_include_leased', 'knowsIncludeLeased'),
      'keelson.explorer.EditResponse.knows_include_leased',
    ),
    knowsReleasedLocks: fromBool(
      pick(from, 'knows_released_locks', 'knowsReleasedLocks'),
      'keelson.explorer.EditResponse.knows_released_locks',
    ),
  }
}

/**
 * Server-side key space queries for the console and keelsonctl. Tree, Search, Weigh, Changes and Locks read this member's local
 * state, like a serializable range, and omit keys that the caller has no permission to read.
 */
export const ExplorerService = {
  name: 'keelson.explorer.Explorer',
  methods: {
    /** Lists one level of the key space, using "/" as the separator. */
    tree: {
      name: 'Tree',
      path: '/keelson.explorer.Explorer/Tree',
      requestStream: false,
      responseStream: false,
      request: TreeRequest,
      response: TreeResponse,
      rest: ['/v3/explorer/tree'],
    },
    /** Streams matches as they are found, in no particular order. */
    search: {
      name: 'Search',
      path: '/keelson.explorer.Explorer/Search',
      requestStream: false,
      responseStream: true,
      request: SearchRequest,
      response: SearchResponse,
      rest: ['/v3/explorer/search'],
    },
    weigh: {
      name: 'Weigh',
      path: '/keelson.explorer.Explorer/Weigh',
      requestStream: false,
      responseStream: false,
      request: WeighRequest,
      response: WeighResponse,
      rest: ['/v3/explorer/weigh'],
    },
    history: {
      name: 'History',
      path: '/keelson.explorer.Explorer/History',
      requestStream: false,
      responseStream: false,
      request: HistoryRequest,
      response: HistoryResponse,
      rest: ['/v3/explorer/history'],
    },
    /** Lists the revisions that changed a key under a prefix. */
    changes: {
      name: 'Changes',
      path: '/keelson.explorer.Explorer/Changes',
      requestStream: false,
      responseStream: false,
      request: ChangesRequest,
      response: ChangesResponse,
      rest: ['/v3/explorer/changes'],
    },
    /** Lists locks and elections: keys named NAME/LEASE, where LEASE is the ID of the key's lease. */
    locks: {
      name: 'Locks',
      path: '/keelson.explorer.Explorer/Locks',
      requestStream: false,
      responseStream: false,
      request: LocksRequest,
      response: LocksResponse,
      rest: ['/v3/explorer/locks'],
    },
    /** Returns the changes that an edit would make. */
    preview: {
      name: 'Preview',
      path: '/keelson.explorer.Explorer/Preview',
      requestStream: false,
      responseStream: false,
      request: EditRequest,
      response: EditResponse,
      rest: ['/v3/explorer/preview'],
    },
    /** Applies the edit in one transaction. Fails with ABORTED if the preview no longer holds. */
    apply: {
      name: 'Apply',
      path: '/keelson.explorer.Explorer/Apply',
      requestStream: false,
      responseStream: false,
      request: EditRequest,
      response: EditResponse,
      rest: ['/v3/explorer/apply'],
    },
  },
} as const satisfies ServiceDefinition
