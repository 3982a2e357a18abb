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
import { type Codec, eagerLists, type JsonObject, type ListsToJson } from '../runtime/codec.ts'
import {
  fromBase64Latin1,
  fromBool,
  fromEnum,
  fromInt64Number,
  fromList,
  fromObject,
  fromText,
  fromUint32,
  fromUint64,
  latin1ToBase64,
  optional,
  pick,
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
  sizeInt32,
  sizeLatin1,
  sizeNumber,
  sizeUint32,
  sizeUtf8,
  writeBigint,
  writeBool,
  writeInt32,
  writeKept,
  writeLatin1,
  writeNumber,
  writeUint32,
  writeUtf8,
} from '../runtime/writer.ts'

export const AuthorKind = {
  /** The revision is too old, or the member that received the write has restarted since, or did not respond. */
  UNKNOWN: 0,
  CLIENT: 1,
  /** The keys were deleted because their lease expired. */
  LEASE_EXPIRY: 2,
} as const
/** From the wire any int32 may arrive in its place. */
export type AuthorKind = (typeof AuthorKind)[keyof typeof AuthorKind]
export const AuthorKindName: Readonly<Record<number, string>> = {
  0: 'UNKNOWN',
  1: 'CLIENT',
  2: 'LEASE_EXPIRY',
}

/** A member whose part of the result is missing. */
export interface MissingMember {
  readonly id: bigint
  readonly name: string
  /** Why the member did not respond. */
  readonly error: string
}

/** To be encoded: what is missing has its default. */
export interface MissingMemberInit {
  readonly id?: bigint | undefined
  readonly name?: string | undefined
  readonly error?: string | undefined
}

export const MissingMember: Codec<MissingMember, MissingMemberInit> = {
  typeName: 'keelson.clients.MissingMember',
  encode(message, headroom = 0) {
    rewind()
    const end = headroom + sizeMissingMember(message)
    rewind()
    const buffer = allocate(end, headroom)
    checkEnd(writeMissingMember(message, buffer, headroom), end)
    return buffer
  },
  size(message) {
    rewind()
    return sizeMissingMember(message)
  },
  encodeInto(message, buffer, at) {
    rewind()
    const end = at + sizeMissingMember(message)
    checkRoom(buffer, at, end)
    rewind()
    checkEnd(writeMissingMember(message, buffer, at), end)
    return end
  },
  decode(buffer, start = 0, end = buffer.length) {
    return readMissingMember(new Reader(buffer, start, end))
  },
  create: createMissingMember,
  toJson: toJsonMissingMember,
  fromJson: (json) => fromJsonMissingMember(json),
}

export function sizeMissingMember(m: MissingMemberInit): number {
  let bytes = 0
  if (m.id !== undefined && m.id !== 0n) {
    bytes += 1 + sizeBigint(m.id)
  }
  if (m.name !== undefined && m.name !== '') {
    bytes += 1 + sizeUtf8(m.name)
  }
  if (m.error !== undefined && m.error !== '') {
    bytes += 1 + sizeUtf8(m.error)
  }
  return bytes
}

export function writeMissingMember(m: MissingMemberInit, buffer: Buffer, start: number): number {
  let at = start
  if (m.id !== undefined && m.id !== 0n) {
    buffer[at++] = 8
    at = writeBigint(buffer, at, m.id)
  }
  if (m.name !== undefined && m.name !== '') {
    buffer[at++] = 18
    at = writeUtf8(buffer, at, m.name)
  }
  if (m.error !== undefined && m.error !== '') {
    buffer[at++] = 26
    at = writeUtf8(buffer, at, m.error)
  }
  return at
}

const fieldsOfMissingMember: FieldNames = { 1: 'id', 2: 'name', 3: 'error' }

export function readMissingMember(r: Reader): MissingMember {
  let id: bigint = 0n
  let name: string = ''
  let error: string = ''

  while (r.position < r.end) {
    const tag = r.tag()
    switch (tag) {
      case 8:
        id = r.uint64()
        break
      case 18:
        name = r.utf8()
        break
      case 26:
        error = r.utf8()
        break
      default:
        r.skip(tag, 'keelson.clients.MissingMember', fieldsOfMissingMember)
    }
  }
  return { id, name, error }
}

export function createMissingMember(init?: MissingMemberInit): MissingMember {
  return {
    id: init?.id ?? 0n,
    name: init?.name ?? '',
    error: init?.error ?? '',
  }
}

export function toJsonMissingMember(m: MissingMemberInit, _lists?: ListsToJson): JsonObject {
  const json: JsonObject = {}
  if (m.id !== undefined && m.id !== 0n) json['id'] = String(m.id)
  if (m.name !== undefined && m.name !== '') json['name'] = m.name
  if (m.error !== undefined && m.error !== '') json['error'] = m.error
  return json
}

export function fromJsonMissingMember(json: unknown, depth = 0): MissingMember {
  const from = fromObject(json, 'keelson.clients.MissingMember', depth)

  return {
    id: fromUint64(pick(from, 'id', 'id'), 'keelson.clients.MissingMember.id'),
    name: fromText(pick(from, 'name', 'name'), 'keelson.clients.MissingMember.name'),
    error: fromText(pick(from, 'error', 'error'), 'keelson.clients.MissingMember.error'),
  }
}

export interface ClientListRequest {
  /** The number of clients to return. 0 means 100, and the maximum is 1000. Blocked clients are returned beyond this limit. */
  readonly limit: number
}

/** To be encoded: what is missing has its default. */
export interface ClientListRequestInit {
  readonly limit?: number | undefined
}

export const ClientListRequest: Codec<ClientListRequest, ClientListRequestInit> = {
  typeName: 'keelson.clients.ClientListRequest',
  encode(message, headroom = 0) {
    rewind()
    const end = headroom + sizeClientListRequest(message)
    rewind()
    const buffer = allocate(end, headroom)
    checkEnd(writeClientListRequest(message, buffer, headroom), end)
    return buffer
  },
  size(message) {
    rewind()
    return sizeClientListRequest(message)
  },
  encodeInto(message, buffer, at) {
    rewind()
    const end = at + sizeClientListRequest(message)
    checkRoom(buffer, at, end)
    rewind()
    checkEnd(writeClientListRequest(message, buffer, at), end)
    return end
  },
  decode(buffer, start = 0, end = buffer.length) {
    return readClientListRequest(new Reader(buffer, start, end))
  },
  create: createClientListRequest,
  toJson: toJsonClientListRequest,
  fromJson: (json) => fromJsonClientListRequest(json),
}

export function sizeClientListRequest(m: ClientListRequestInit): number {
  let bytes = 0
  if (m.limit !== undefined && m.limit !== 0) {
    bytes += 1 + sizeUint32(m.limit)
  }
  return bytes
}

export function writeClientListRequest(m: ClientListRequestInit, buffer: Buffer, start: number): number {
  let at = start
  if (m.limit !== undefined && m.limit !== 0) {
    buffer[at++] = 8
    at = writeUint32(buffer, at, m.limit)
  }
  return at
}

const fieldsOfClientListRequest: FieldNames = { 1: 'limit' }

export function readClientListRequest(r: Reader): ClientListRequest {
  let limit: number = 0

  while (r.position < r.end) {
    const tag = r.tag()
    switch (tag) {
      case 8:
        limit = r.uint32()
        break
      default:
        r.skip(tag, 'keelson.clients.ClientListRequest', fieldsOfClientListRequest)
    }
  }
  return { limit }
}

export function createClientListRequest(init?: ClientListRequestInit): ClientListRequest {
  return {
    limit: init?.limit ?? 0,
  }
}

export function toJsonClientListRequest(m: ClientListRequestInit, _lists?: ListsToJson): JsonObject {
  const json: JsonObject = {}
  if (m.limit !== undefined && m.limit !== 0) json['limit'] = m.limit
  return json
}

export function fromJsonClientListRequest(json: unknown, depth = 0): ClientListRequest {
  const from = fromObject(json, 'keelson.clients.ClientListRequest', depth)

  return {
    limit: fromUint32(pick(from, 'limit', 'limit'), 'keelson.clients.ClientListRequest.limit'),
  }
}

export interface ClientListResponse {
  readonly header: ResponseHeader | undefined
  /** Sorted by `load`, the heaviest first. */
  readonly clients: readonly ClientInfo[]
  /** True if clients were omitted because of `limit`. */
  readonly more: boolean
  readonly missingMembers: readonly MissingMember[]
  /** The period that `Traffic` and `load` cover: ten seconds. */
  readonly windowSeconds: number
  /** Set only between members: the load of the omitted clients, and the part of it that their writes cause. */
  readonly omittedLoad: number
  readonly omittedWriteLoad: number
}

/** To be encoded: what is missing has its default. */
export interface ClientListResponseInit {
  readonly header?: ResponseHeaderInit | undefined
  readonly clients?: readonly ClientInfoInit[] | undefined
  readonly more?: boolean | undefined
  readonly missingMembers?: readonly MissingMemberInit[] | undefined
  readonly windowSeconds?: number | undefined
  readonly omittedLoad?: number | undefined
  readonly omittedWriteLoad?: number | undefined
}

export const ClientListResponse: Codec<ClientListResponse, ClientListResponseInit> = {
  typeName: 'keelson.clients.ClientListResponse',
  encode(message, headroom = 0) {
    rewind()
    const end = headroom + sizeClientListResponse(message)
    rewind()
    const buffer = allocate(end, headroom)
    checkEnd(writeClientListResponse(message, buffer, headroom), end)
    return buffer
  },
  size(message) {
    rewind()
    return sizeClientListResponse(message)
  },
  encodeInto(message, buffer, at) {
    rewind()
    const end = at + sizeClientListResponse(message)
    checkRoom(buffer, at, end)
    rewind()
    checkEnd(writeClientListResponse(message, buffer, at), end)
    return end
  },
  decode(buffer, start = 0, end = buffer.length) {
    return readClientListResponse(new Reader(buffer, start, end))
  },
  create: createClientListResponse,
  toJson: toJsonClientListResponse,
  fromJson: (json) => fromJsonClientListResponse(json),
}

export function sizeClientListResponse(m: ClientListResponseInit): number {
  let bytes = 0
  if (m.header !== undefined) {
    bytes += 1 + keep(reserve(), sizeResponseHeader(m.header))
  }
  if (m.clients !== undefined) {
    for (const item of m.clients) {
      bytes += 1 + keep(reserve(), sizeClientInfo(item))
    }
  }
  if (m.more !== undefined && m.more) {
    bytes += 1 + 1
  }
  if (m.missingMembers !== undefined) {
    for (const item of m.missingMembers) {
      bytes += 1 + keep(reserve(), sizeMissingMember(item))
    }
  }
  if (m.windowSeconds !== undefined && m.windowSeconds !== 0) {
    bytes += 1 + sizeUint32(m.windowSeconds)
  }
  if (m.omittedLoad !== undefined && m.omittedLoad !== 0) {
    bytes += 1 + sizeNumber(m.omittedLoad)
  }
  if (m.omittedWriteLoad !== undefined && m.omittedWriteLoad !== 0) {
    bytes += 1 + sizeNumber(m.omittedWriteLoad)
  }
  return bytes
}

export function writeClientListResponse(m: ClientListResponseInit, buffer: Buffer, start: number): number {
  let at = start
  if (m.header !== undefined) {
    buffer[at++] = 10
    at = writeKept(buffer, at)
    at = writeResponseHeader(m.header, buffer, at)
  }
  if (m.clients !== undefined) {
    for (const item of m.clients) {
      buffer[at++] = 18
      at = writeKept(buffer, at)
      at = writeClientInfo(item, buffer, at)
    }
  }
  if (m.more !== undefined && m.more) {
    buffer[at++] = 24
    at = writeBool(buffer, at, m.more)
  }
  if (m.missingMembers !== undefined) {
    for (const item of m.missingMembers) {
      buffer[at++] = 34
      at = writeKept(buffer, at)
      at = writeMissingMember(item, buffer, at)
    }
  }
  if (m.windowSeconds !== undefined && m.windowSeconds !== 0) {
    buffer[at++] = 40
    at = writeUint32(buffer, at, m.windowSeconds)
  }
  if (m.omittedLoad !== undefined && m.omittedLoad !== 0) {
    buffer[at++] = 48
    at = writeNumber(buffer, at, m.omittedLoad)
  }
  if (m.omittedWriteLoad !== undefined && m.omittedWriteLoad !== 0) {
    buffer[at++] = 56
    at = writeNumber(buffer, at, m.omittedWriteLoad)
  }
  return at
}

const fieldsOfClientListResponse: FieldNames = {
  1: 'header',
  2: 'clients',
  3: 'more',
  4: 'missing_members',
  5: 'window_seconds',
  6: 'omitted_load',
  7: 'omitted_write_load',
}

export function readClientListResponse(r: Reader): ClientListResponse {
  let header: ResponseHeader | undefined
  const clients: ClientInfo[] = []
  let more: boolean = false
  const missingMembers: MissingMember[] = []
  let windowSeconds: number = 0
  let omittedLoad: number = 0
  let omittedWriteLoad: number = 0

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
        clients.push(readClientInfo(r))
        r.leave(outer)
        break
      }
      case 24:
        more = r.bool()
        break
      case 34: {
        const outer = r.enter()
        missingMembers.push(readMissingMember(r))
        r.leave(outer)
        break
      }
      case 40:
        windowSeconds = r.uint32()
        break
      case 48:
        omittedLoad = r.int64Number()
        break
      case 56:
        omittedWriteLoad = r.int64Number()
        break
      default:
        r.skip(tag, 'keelson.clients.ClientListResponse', fieldsOfClientListResponse)
    }
  }
  return { header, clients, more, missingMembers, windowSeconds, omittedLoad, omittedWriteLoad }
}

export function createClientListResponse(init?: ClientListResponseInit): ClientListResponse {
  return {
    header: init?.header === undefined ? undefined : createResponseHeader(init.header),
    clients: init?.clients?.map((item) => createClientInfo(item)) ?? [],
    more: init?.more ?? false,
    missingMembers: init?.missingMembers?.map((item) => createMissingMember(item)) ?? [],
    windowSeconds: init?.windowSeconds ?? 0,
    omittedLoad: init?.omittedLoad ?? 0,
    omittedWriteLoad: init?.omittedWriteLoad ?? 0,
  }
}

export function toJsonClientListResponse(m: ClientListResponseInit, lists: ListsToJson = eagerLists): JsonObject {
  const json: JsonObject = {}
  if (m.header !== undefined) json['header'] = toJsonResponseHeader(m.header, lists)
  if (m.clients !== undefined && m.clients.length > 0)
    json['clients'] = lists(m.clients, (item) => toJsonClientInfo(item, lists))
  if (m.more !== undefined && m.more) json['more'] = m.more
  if (m.missingMembers !== undefined && m.missingMembers.length > 0)
    json['missing_members'] = lists(m.missingMembers, (item) => toJsonMissingMember(item, lists))
  if (m.windowSeconds !== undefined && m.windowSeconds !== 0) json['window_seconds'] = m.windowSeconds
  if (m.omittedLoad !== undefined && m.omittedLoad !== 0) json['omitted_load'] = String(m.omittedLoad)
  if (m.omittedWriteLoad !== undefined && m.omittedWriteLoad !== 0)
    json['omitted_write_load'] = String(m.omittedWriteLoad)
  return json
}

export function fromJsonClientListResponse(json: unknown, depth = 0): ClientListResponse {
  const from = fromObject(json, 'keelson.clients.ClientListResponse', depth)

  return {
    header: optional(pick(from, 'header', 'header'), (value) => fromJsonResponseHeader(value, depth + 1)),
    clients: fromList(pick(from, 'clients', 'clients'), 'keelson.clients.ClientListResponse.clients', (item) =>
      fromJsonClientInfo(item, depth + 1),
    ),
    more: fromBool(pick(from, 'more', 'more'), 'keelson.clients.ClientListResponse.more'),
    missingMembers: fromList(
      pick(from, 'missing_members', 'missingMembers'),
      'keelson.clients.ClientListResponse.missing_members',
      (item) => fromJsonMissingMember(item, depth + 1),
    ),
    windowSeconds: fromUint32(
      pick(from, 'window_seconds', 'windowSeconds'),
      'keelson.clients.ClientListResponse.window_seconds',
    ),
    omittedLoad: fromInt64Number(
      pick(from, 'omitted_load', 'omittedLoad'),
      'keelson.clients.ClientListResponse.omitted_load',
    ),
    omittedWriteLoad: fromInt64Number(
      pick(from, 'omitted_write_load', 'omittedWriteLoad'),
      'keelson.clients.ClientListResponse.omitted_write_load',
    ),
  }
}

/** One client, summed over all members. */
export interface ClientInfo {
  readonly id: string
  /** Empty if the client is not an authenticated user. */
  readonly user: string
  /** At most eight of each. Addresses have no port. */
  readonly certificateNames: readonly string[]
  readonly addresses: readonly string[]
  readonly userAgents: readonly string[]
  /** The names of the members that the client uses. */
  readonly members: readonly string[]
  readonly connections: number
  readonly watchers: number
  /** Requests that change no keys or leases, including lease renewals and administration. The bytes include watch events. */
  readonly reads: Traffic | undefined
  /** Requests that change keys or leases. */
  readonly writes: Traffic | undefined
  /**
   * The sort key: the bytes of reads and writes, with each request counted as 2 KiB more than its size, and each scanned key as
   * 128 bytes, plus `memory_bytes`.
   */
  readonly load: number
  /** For how much longer the client's requests are rejected, or 0. See ClientDisconnectRequest. */
  readonly blockedSeconds: number
  /** The memory that the client's requests and responses hold now. */
  readonly memoryBytes: number
  /**
   * While `blocked_seconds` is set: the names of the members that serve the client nevertheless, because they have restarted
   * or joined since the block, or have missed it.
   */
  readonly notBlockedOn: readonly string[]
  /** The requests that a block has rejected in the last `window_seconds`. They count neither as reads or writes nor as load. */
  readonly rejectedRequests: number
  /** The client's part of the load of each member that it affects. */
  readonly memberLoads: readonly MemberLoad[]
}

/** To be encoded: what is missing has its default. */
export interface ClientInfoInit {
  readonly id?: string | undefined
  readonly user?: string | undefined
  readonly certificateNames?: readonly string[] | undefined
  readonly addresses?: readonly string[] | undefined
  readonly userAgents?: readonly string[] | undefined
  readonly members?: readonly string[] | undefined
  readonly connections?: number | undefined
  readonly watchers?: number | undefined
  readonly reads?: TrafficInit | undefined
  readonly writes?: TrafficInit | undefined
  readonly load?: number | undefined
  readonly blockedSeconds?: number | undefined
  readonly memoryBytes?: number | undefined
  readonly notBlockedOn?: readonly string[] | undefined
  readonly rejectedRequests?: number | undefined
  readonly memberLoads?: readonly MemberLoadInit[] | undefined
}

export const ClientInfo: Codec<ClientInfo, ClientInfoInit> = {
  typeName: 'keelson.clients.ClientInfo',
  encode(message, headroom = 0) {
    rewind()
    const end = headroom + sizeClientInfo(message)
    rewind()
    const buffer = allocate(end, headroom)
    checkEnd(writeClientInfo(message, buffer, headroom), end)
    return buffer
  },
  size(message) {
    rewind()
    return sizeClientInfo(message)
  },
  encodeInto(message, buffer, at) {
    rewind()
    const end = at + sizeClientInfo(message)
    checkRoom(buffer, at, end)
    rewind()
    checkEnd(writeClientInfo(message, buffer, at), end)
    return end
  },
  decode(buffer, start = 0, end = buffer.length) {
    return readClientInfo(new Reader(buffer, start, end))
  },
  create: createClientInfo,
  toJson: toJsonClientInfo,
  fromJson: (json) => fromJsonClientInfo(json),
}

export function sizeClientInfo(m: ClientInfoInit): number {
  let bytes = 0
  if (m.id !== undefined && m.id !== '') {
    bytes += 1 + sizeUtf8(m.id)
  }
  if (m.user !== undefined && m.user !== '') {
    bytes += 1 + sizeUtf8(m.user)
  }
  if (m.certificateNames !== undefined) {
    for (const item of m.certificateNames) {
      bytes += 1 + sizeUtf8(item)
    }
  }
  if (m.addresses !== undefined) {
    for (const item of m.addresses) {
      bytes += 1 + sizeUtf8(item)
    }
  }
  if (m.userAgents !== undefined) {
    for (const item of m.userAgents) {
      bytes += 1 + sizeUtf8(item)
    }
  }
  if (m.members !== undefined) {
    for (const item of m.members) {
      bytes += 1 + sizeUtf8(item)
    }
  }
  if (m.connections !== undefined && m.connections !== 0) {
    bytes += 1 + sizeUint32(m.connections)
  }
  if (m.watchers !== undefined && m.watchers !== 0) {
    bytes += 1 + sizeUint32(m.watchers)
  }
  if (m.reads !== undefined) {
    bytes += 1 + keep(reserve(), sizeTraffic(m.reads))
  }
  if (m.writes !== undefined) {
    bytes += 1 + keep(reserve(), sizeTraffic(m.writes))
  }
  if (m.load !== undefined && m.load !== 0) {
    bytes += 1 + sizeNumber(m.load)
  }
  if (m.blockedSeconds !== undefined && m.blockedSeconds !== 0) {
    bytes += 1 + sizeUint32(m.blockedSeconds)
  }
  if (m.memoryBytes !== undefined && m.memoryBytes !== 0) {
    bytes += 1 + sizeNumber(m.memoryBytes)
  }
  if (m.notBlockedOn !== undefined) {
    for (const item of m.notBlockedOn) {
      bytes += 1 + sizeUtf8(item)
    }
  }
  if (m.rejectedRequests !== undefined && m.rejectedRequests !== 0) {
    bytes += 1 + sizeNumber(m.rejectedRequests)
  }
  if (m.memberLoads !== undefined) {
    for (const item of m.memberLoads) {
      bytes += 2 + keep(reserve(), sizeMemberLoad(item))
    }
  }
  return bytes
}

export function writeClientInfo(m: ClientInfoInit, buffer: Buffer, start: number): number {
  let at = start
  if (m.id !== undefined && m.id !== '') {
    buffer[at++] = 10
    at = writeUtf8(buffer, at, m.id)
  }
  if (m.user !== undefined && m.user !== '') {
    buffer[at++] = 18
    at = writeUtf8(buffer, at, m.user)
  }
  if (m.certificateNames !== undefined) {
    for (const item of m.certificateNames) {
      buffer[at++] = 26
      at = writeUtf8(buffer, at, item)
    }
  }
  if (m.addresses !== undefined) {
    for (const item of m.addresses) {
      buffer[at++] = 34
      at = writeUtf8(buffer, at, item)
    }
  }
  if (m.userAgents !== undefined) {
    for (const item of m.userAgents) {
      buffer[at++] = 42
      at = writeUtf8(buffer, at, item)
    }
  }
  if (m.members !== undefined) {
    for (const item of m.members) {
      buffer[at++] = 50
      at = writeUtf8(buffer, at, item)
    }
  }
  if (m.connections !== undefined && m.connections !== 0) {
    buffer[at++] = 56
    at = writeUint32(buffer, at, m.connections)
  }
  if (m.watchers !== undefined && m.watchers !== 0) {
    buffer[at++] = 64
    at = writeUint32(buffer, at, m.watchers)
  }
  if (m.reads !== undefined) {
    buffer[at++] = 74
    at = writeKept(buffer, at)
    at = writeTraffic(m.reads, buffer, at)
  }
  if (m.writes !== undefined) {
    buffer[at++] = 82
    at = writeKept(buffer, at)
    at = writeTraffic(m.writes, buffer, at)
  }
  if (m.load !== undefined && m.load !== 0) {
    buffer[at++] = 88
    at = writeNumber(buffer, at, m.load)
  }
  if (m.blockedSeconds !== undefined && m.blockedSeconds !== 0) {
    buffer[at++] = 96
    at = writeUint32(buffer, at, m.blockedSeconds)
  }
  if (m.memoryBytes !== undefined && m.memoryBytes !== 0) {
    buffer[at++] = 104
    at = writeNumber(buffer, at, m.memoryBytes)
  }
  if (m.notBlockedOn !== undefined) {
    for (const item of m.notBlockedOn) {
      buffer[at++] = 114
      at = writeUtf8(buffer, at, item)
    }
  }
  if (m.rejectedRequests !== undefined && m.rejectedRequests !== 0) {
    buffer[at++] = 120
    at = writeNumber(buffer, at, m.rejectedRequests)
  }
  if (m.memberLoads !== undefined) {
    for (const item of m.memberLoads) {
      buffer[at++] = 130
      buffer[at++] = 1
      at = writeKept(buffer, at)
      at = writeMemberLoad(item, buffer, at)
    }
  }
  return at
}

const fieldsOfClientInfo: FieldNames = {
  1: 'id',
  2: 'user',
  3: 'certificate_names',
  4: 'addresses',
  5: 'user_agents',
  6: 'members',
  7: 'connections',
  8: 'watchers',
  9: 'reads',
  10: 'writes',
  11: 'load',
  12: 'blocked_seconds',
  13: 'memory_bytes',
  14: 'not_blocked_on',
  15: 'rejected_requests',
  16: 'member_loads',
}

export function readClientInfo(r: Reader): ClientInfo {
  let id: string = ''
  let user: string = ''
  const certificateNames: string[] = []
  const addresses: string[] = []
  const userAgents: string[] = []
  const members: string[] = []
  let connections: number = 0
  let watchers: number = 0
  let reads: Traffic | undefined
  let writes: Traffic | undefined
  let load: number = 0
  let blockedSeconds: number = 0
  let memoryBytes: number = 0
  const notBlockedOn: string[] = []
  let rejectedRequests: number = 0
  const memberLoads: MemberLoad[] = []

  while (r.position < r.end) {
    const tag = r.tag()
    switch (tag) {
      case 10:
        id = r.utf8()
        break
      case 18:
        user = r.utf8()
        break
      case 26:
        certificateNames.push(r.utf8())
        break
      case 34:
        addresses.push(r.utf8())
        break
      case 42:
        userAgents.push(r.utf8())
        break
      case 50:
        members.push(r.utf8())
        break
      case 56:
        connections = r.uint32()
        break
      case 64:
        watchers = r.uint32()
        break
      case 74: {
        const outer = r.enter()
        reads = readTraffic(r, reads)
        r.leave(outer)
        break
      }
      case 82: {
        const outer = r.enter()
        writes = readTraffic(r, writes)
        r.leave(outer)
        break
      }
      case 88:
        load = r.int64Number()
        break
      case 96:
        blockedSeconds = r.uint32()
        break
      case 104:
        memoryBytes = r.int64Number()
        break
      case 114:
        notBlockedOn.push(r.utf8())
        break
      case 120:
        rejectedRequests = r.int64Number()
        break
      case 130: {
        const outer = r.enter()
        memberLoads.push(readMemberLoad(r))
        r.leave(outer)
        break
      }
      default:
        r.skip(tag, 'keelson.clients.ClientInfo', fieldsOfClientInfo)
    }
  }
  return {
    id,
    user,
    certificateNames,
    addresses,
    userAgents,
    members,
    connections,
    watchers,
    reads,
    writes,
    load,
    blockedSeconds,
    memoryBytes,
    notBlockedOn,
    rejectedRequests,
    memberLoads,
  }
}

export function createClientInfo(init?: ClientInfoInit): ClientInfo {
  return {
    id: init?.id ?? '',
    user: init?.user ?? '',
    certificateNames: [...(init?.certificateNames ?? [])],
    addresses: [...(init?.addresses ?? [])],
    userAgents: [...(init?.userAgents ?? [])],
    members: [...(init?.members ?? [])],
    connections: init?.connections ?? 0,
    watchers: init?.watchers ?? 0,
    reads: init?.reads === undefined ? undefined : createTraffic(init.reads),
    writes: init?.writes === undefined ? undefined : createTraffic(init.writes),
    load: init?.load ?? 0,
    blockedSeconds: init?.blockedSeconds ?? 0,
    memoryBytes: init?.memoryBytes ?? 0,
    notBlockedOn: [...(init?.notBlockedOn ?? [])],
    rejectedRequests: init?.rejectedRequests ?? 0,
    memberLoads: init?.memberLoads?.map((item) => createMemberLoad(item)) ?? [],
  }
}

export function toJsonClientInfo(m: ClientInfoInit, lists: ListsToJson = eagerLists): JsonObject {
  const json: JsonObject = {}
  if (m.id !== undefined && m.id !== '') json['id'] = m.id
  if (m.user !== undefined && m.user !== '') json['user'] = m.user
  if (m.certificateNames !== undefined && m.certificateNames.length > 0)
    json['certificate_names'] = m.certificateNames.map((item) => item)
  if (m.addresses !== undefined && m.addresses.length > 0) json['addresses'] = m.addresses.map((item) => item)
  if (m.userAgents !== undefined && m.userAgents.length > 0) json['user_agents'] = m.userAgents.map((item) => item)
  if (m.members !== undefined && m.members.length > 0) json['members'] = m.members.map((item) => item)
  if (m.connections !== undefined && m.connections !== 0) json['connections'] = m.connections
  if (m.watchers !== undefined && m.watchers !== 0) json['watchers'] = m.watchers
  if (m.reads !== undefined) json['reads'] = toJsonTraffic(m.reads, lists)
  if (m.writes !== undefined) json['writes'] = toJsonTraffic(m.writes, lists)
  if (m.load !== undefined && m.load !== 0) json['load'] = String(m.load)
  if (m.blockedSeconds !== undefined && m.blockedSeconds !== 0) json['blocked_seconds'] = m.blockedSeconds
  if (m.memoryBytes !== undefined && m.memoryBytes !== 0) json['memory_bytes'] = String(m.memoryBytes)
  if (m.notBlockedOn !== undefined && m.notBlockedOn.length > 0)
    json['not_blocked_on'] = m.notBlockedOn.map((item) => item)
  if (m.rejectedRequests !== undefined && m.rejectedRequests !== 0)
    json['rejected_requests'] = String(m.rejectedRequests)
  if (m.memberLoads !== undefined && m.memberLoads.length > 0)
    json['member_loads'] = lists(m.memberLoads, (item) => toJsonMemberLoad(item, lists))
  return json
}

export function fromJsonClientInfo(json: unknown, depth = 0): ClientInfo {
  const from = fromObject(json, 'keelson.clients.ClientInfo', depth)

  return {
    id: fromText(pick(from, 'id', 'id'), 'keelson.clients.ClientInfo.id'),
    user: fromText(pick(from, 'user', 'user'), 'keelson.clients.ClientInfo.user'),
    certificateNames: fromList(
      pick(from, 'certificate_names', 'certificateNames'),
      'keelson.clients.ClientInfo.certificate_names',
      fromText,
    ),
    addresses: fromList(pick(from, 'addresses', 'addresses'), 'keelson.clients.ClientInfo.addresses', fromText),
    userAgents: fromList(pick(from, 'user_agents', 'userAgents'), 'keelson.clients.ClientInfo.user_agents', fromText),
    members: fromList(pick(from, 'members', 'members'), 'keelson.clients.ClientInfo.members', fromText),
    connections: fromUint32(pick(from, 'connections', 'connections'), 'keelson.clients.ClientInfo.connections'),
    watchers: fromUint32(pick(from, 'watchers', 'watchers'), 'keelson.clients.ClientInfo.watchers'),
    reads: optional(pick(from, 'reads', 'reads'), (value) => fromJsonTraffic(value, depth + 1)),
    writes: optional(pick(from, 'writes', 'writes'), (value) => fromJsonTraffic(value, depth + 1)),
    load: fromInt64Number(pick(from, 'load', 'load'), 'keelson.clients.ClientInfo.load'),
    blockedSeconds: fromUint32(
      pick(from, 'blocked_seconds', 'blockedSeconds'),
      'keelson.clients.ClientInfo.blocked_seconds',
    ),
    memoryBytes: fromInt64Number(pick(from, 'memory_bytes', 'memoryBytes'), 'keelson.clients.ClientInfo.memory_bytes'),
    notBlockedOn: fromList(
      pick(from, 'not_blocked_on', 'notBlockedOn'),
      'keelson.clients.ClientInfo.not_blocked_on',
      fromText,
    ),
    rejectedRequests: fromInt64Number(
      pick(from, 'rejected_requests', 'rejectedRequests'),
      'keelson.clients.ClientInfo.rejected_requests',
    ),
    memberLoads: fromList(
      pick(from, 'member_loads', 'memberLoads'),
      'keelson.clients.ClientInfo.member_loads',
      (item) => fromJsonMemberLoad(item, depth + 1),
    ),
  }
}

/** Reads and held memory load only the member that serves them. A write loads every member, because all of them store and apply it. */
export interface MemberLoad {
  /** The member's name, or its ID in hex if it has none. */
  readonly member: string
  /** In the unit of `ClientInfo.load`. */
  readonly load: number
  /** The load of all clients on that member, including those that are not listed. */
  readonly totalLoad: number
}

/** To be encoded: what is missing has its default. */
export interface MemberLoadInit {
  readonly member?: string | undefined
  readonly load?: number | undefined
  readonly totalLoad?: number | undefined
}

export const MemberLoad: Codec<MemberLoad, MemberLoadInit> = {
  typeName: 'keelson.clients.MemberLoad',
  encode(message, headroom = 0) {
    rewind()
    const end = headroom + sizeMemberLoad(message)
    rewind()
    const buffer = allocate(end, headroom)
    checkEnd(writeMemberLoad(message, buffer, headroom), end)
    return buffer
  },
  size(message) {
    rewind()
    return sizeMemberLoad(message)
  },
  encodeInto(message, buffer, at) {
    rewind()
    const end = at + sizeMemberLoad(message)
    checkRoom(buffer, at, end)
    rewind()
    checkEnd(writeMemberLoad(message, buffer, at), end)
    return end
  },
  decode(buffer, start = 0, end = buffer.length) {
    return readMemberLoad(new Reader(buffer, start, end))
  },
  create: createMemberLoad,
  toJson: toJsonMemberLoad,
  fromJson: (json) => fromJsonMemberLoad(json),
}

export function sizeMemberLoad(m: MemberLoadInit): number {
  let bytes = 0
  if (m.member !== undefined && m.member !== '') {
    bytes += 1 + sizeUtf8(m.member)
  }
  if (m.load !== undefined && m.load !== 0) {
    bytes += 1 + sizeNumber(m.load)
  }
  if (m.totalLoad !== undefined && m.totalLoad !== 0) {
    bytes += 1 + sizeNumber(m.totalLoad)
  }
  return bytes
}

export function writeMemberLoad(m: MemberLoadInit, buffer: Buffer, start: number): number {
  let at = start
  if (m.member !== undefined && m.member !== '') {
    buffer[at++] = 10
    at = writeUtf8(buffer, at, m.member)
  }
  if (m.load !== undefined && m.load !== 0) {
    buffer[at++] = 16
    at = writeNumber(buffer, at, m.load)
  }
  if (m.totalLoad !== undefined && m.totalLoad !== 0) {
    buffer[at++] = 24
    at = writeNumber(buffer, at, m.totalLoad)
  }
  return at
}

const fieldsOfMemberLoad: FieldNames = { 1: 'member', 2: 'load', 3: 'total_load' }

export function readMemberLoad(r: Reader): MemberLoad {
  let member: string = ''
  let load: number = 0
  let totalLoad: number = 0

  while (r.position < r.end) {
    const tag = r.tag()
    switch (tag) {
      case 10:
        member = r.utf8()
        break
      case 16:
        load = r.int64Number()
        break
      case 24:
        totalLoad = r.int64Number()
        break
      default:
        r.skip(tag, 'keelson.clients.MemberLoad', fieldsOfMemberLoad)
    }
  }
  return { member, load, totalLoad }
}

export function createMemberLoad(init?: MemberLoadInit): MemberLoad {
  return {
    member: init?.member ?? '',
    load: init?.load ?? 0,
    totalLoad: init?.totalLoad ?? 0,
  }
}

export function toJsonMemberLoad(m: MemberLoadInit, _lists?: ListsToJson): JsonObject {
  const json: JsonObject = {}
  if (m.member !== undefined && m.member !== '') json['member'] = m.member
  if (m.load !== undefined && m.load !== 0) json['load'] = String(m.load)
  if (m.totalLoad !== undefined && m.totalLoad !== 0) json['total_load'] = String(m.totalLoad)
  return json
}

export function fromJsonMemberLoad(json: unknown, depth = 0): MemberLoad {
  const from = fromObject(json, 'keelson.clients.MemberLoad', depth)

  return {
    member: fromText(pick(from, 'member', 'member'), 'keelson.clients.MemberLoad.member'),
    load: fromInt64Number(pick(from, 'load', 'load'), 'keelson.clients.MemberLoad.load'),
    totalLoad: fromInt64Number(pick(from, 'total_load', 'totalLoad'), 'keelson.clients.MemberLoad.total_load'),
  }
}

/** Totals for the last `window_seconds`. Divide them by that time for rates. */
export interface Traffic {
  readonly requests: number
  /** Requests and responses together, in their protobuf encoding. */
  readonly bytes: number
  /** The sum of the times that unary requests waited for their responses. Divide it by `requests` for the mean latency. */
  readonly waitMs: number
  /**
   * The five prefixes with the largest shares of the requests, the bytes or the scanned keys, sorted by their load. They are
   * estimated from samples.
   */
  readonly prefixes: readonly PrefixTraffic[]
  /** The keys that were visited for ranges of keys, whether or not they were returned. */
  readonly keysScanned: number
  /** Set if a single key, used repeatedly, has at least a fifth of the requests or the bytes on a member. */
  readonly hotKey: HotKey | undefined
}

/** To be encoded: what is missing has its default. */
export interface TrafficInit {
  readonly requests?: number | undefined
  readonly bytes?: number | undefined
  readonly waitMs?: number | undefined
  readonly prefixes?: readonly PrefixTrafficInit[] | undefined
  readonly keysScanned?: number | undefined
  readonly hotKey?: HotKeyInit | undefined
}

export const Traffic: Codec<Traffic, TrafficInit> = {
  typeName: 'keelson.clients.Traffic',
  encode(message, headroom = 0) {
    rewind()
    const end = headroom + sizeTraffic(message)
    rewind()
    const buffer = allocate(end, headroom)
    checkEnd(writeTraffic(message, buffer, headroom), end)
    return buffer
  },
  size(message) {
    rewind()
    return sizeTraffic(message)
  },
  encodeInto(message, buffer, at) {
    rewind()
    const end = at + sizeTraffic(message)
    checkRoom(buffer, at, end)
    rewind()
    checkEnd(writeTraffic(message, buffer, at), end)
    return end
  },
  decode(buffer, start = 0, end = buffer.length) {
    return readTraffic(new Reader(buffer, start, end))
  },
  create: createTraffic,
  toJson: toJsonTraffic,
  fromJson: (json) => fromJsonTraffic(json),
}

export function sizeTraffic(m: TrafficInit): number {
  let bytes = 0
  if (m.requests !== undefined && m.requests !== 0) {
    bytes += 1 + sizeNumber(m.requests)
  }
  if (m.bytes !== undefined && m.bytes !== 0) {
    bytes += 1 + sizeNumber(m.bytes)
  }
  if (m.waitMs !== undefined && m.waitMs !== 0) {
    bytes += 1 + sizeNumber(m.waitMs)
  }
  if (m.prefixes !== undefined) {
    for (const item of m.prefixes) {
      bytes += 1 + keep(reserve(), sizePrefixTraffic(item))
    }
  }
  if (m.keysScanned !== undefined && m.keysScanned !== 0) {
    bytes += 1 + sizeNumber(m.keysScanned)
  }
  if (m.hotKey !== undefined) {
    bytes += 1 + keep(reserve(), sizeHotKey(m.hotKey))
  }
  return bytes
}

export function writeTraffic(m: TrafficInit, buffer: Buffer, start: number): number {
  let at = start
  if (m.requests !== undefined && m.requests !== 0) {
    buffer[at++] = 8
    at = writeNumber(buffer, at, m.requests)
  }
  if (m.bytes !== undefined && m.bytes !== 0) {
    buffer[at++] = 16
    at = writeNumber(buffer, at, m.bytes)
  }
  if (m.waitMs !== undefined && m.waitMs !== 0) {
    buffer[at++] = 24
    at = writeNumber(buffer, at, m.waitMs)
  }
  if (m.prefixes !== undefined) {
    for (const item of m.prefixes) {
      buffer[at++] = 34
      at = writeKept(buffer, at)
      at = writePrefixTraffic(item, buffer, at)
    }
  }
  if (m.keysScanned !== undefined && m.keysScanned !== 0) {
    buffer[at++] = 40
    at = writeNumber(buffer, at, m.keysScanned)
  }
  if (m.hotKey !== undefined) {
    buffer[at++] = 50
    at = writeKept(buffer, at)
    at = writeHotKey(m.hotKey, buffer, at)
  }
  return at
}

const fieldsOfTraffic: FieldNames = {
  1: 'requests',
  2: 'bytes',
  3: 'wait_ms',
  4: 'prefixes',
  5: 'keys_scanned',
  6: 'hot_key',
}

/** A field that comes twice continues the message that came first: `earlier`. */
export function readTraffic(r: Reader, earlier?: Traffic): Traffic {
  let requests: number = 0
  let bytes: number = 0
  let waitMs: number = 0
  const prefixes: PrefixTraffic[] = earlier === undefined ? [] : (earlier.prefixes as PrefixTraffic[])
  let keysScanned: number = 0
  let hotKey: HotKey | undefined
  if (earlier !== undefined) {
    requests = earlier.requests
    bytes = earlier.bytes
    waitMs = earlier.waitMs
    keysScanned = earlier.keysScanned
    hotKey = earlier.hotKey
  }
  while (r.position < r.end) {
    const tag = r.tag()
    switch (tag) {
      case 8:
        requests = r.int64Number()
        break
      case 16:
        bytes = r.int64Number()
        break
      case 24:
        waitMs = r.int64Number()
        break
      case 34: {
        const outer = r.enter()
        prefixes.push(readPrefixTraffic(r))
        r.leave(outer)
        break
      }
      case 40:
        keysScanned = r.int64Number()
        break
      case 50: {
        const outer = r.enter()
        hotKey = readHotKey(r, hotKey)
        r.leave(outer)
        break
      }
      default:
        r.skip(tag, 'keelson.clients.Traffic', fieldsOfTraffic)
    }
  }
  return { requests, bytes, waitMs, prefixes, keysScanned, hotKey }
}

export function createTraffic(init?: TrafficInit): Traffic {
  return {
    requests: init?.requests ?? 0,
    bytes: init?.bytes ?? 0,
    waitMs: init?.waitMs ?? 0,
    prefixes: init?.prefixes?.map((item) => createPrefixTraffic(item)) ?? [],
    keysScanned: init?.keysScanned ?? 0,
    hotKey: init?.hotKey === undefined ? undefined : createHotKey(init.hotKey),
  }
}

export function toJsonTraffic(m: TrafficInit, lists: ListsToJson = eagerLists): JsonObject {
  const json: JsonObject = {}
  if (m.requests !== undefined && m.requests !== 0) json['requests'] = String(m.requests)
  if (m.bytes !== undefined && m.bytes !== 0) json['bytes'] = String(m.bytes)
  if (m.waitMs !== undefined && m.waitMs !== 0) json['wait_ms'] = String(m.waitMs)
  if (m.prefixes !== undefined && m.prefixes.length > 0)
    json['prefixes'] = lists(m.prefixes, (item) => toJsonPrefixTraffic(item, lists))
  if (m.keysScanned !== undefined && m.keysScanned !== 0) json['keys_scanned'] = String(m.keysScanned)
  if (m.hotKey !== undefined) json['hot_key'] = toJsonHotKey(m.hotKey, lists)
  return json
}

export function fromJsonTraffic(json: unknown, depth = 0): Traffic {
  const from = fromObject(json, 'keelson.clients.Traffic', depth)

  return {
    requests: fromInt64Number(pick(from, 'requests', 'requests'), 'keelson.clients.Traffic.requests'),
    bytes: fromInt64Number(pick(from, 'bytes', 'bytes'), 'keelson.clients.Traffic.bytes'),
    waitMs: fromInt64Number(pick(from, 'wait_ms', 'waitMs'), 'keelson.clients.Traffic.wait_ms'),
    prefixes: fromList(pick(from, 'prefixes', 'prefixes'), 'keelson.clients.Traffic.prefixes', (item) =>
      fromJsonPrefixTraffic(item, depth + 1),
    ),
    keysScanned: fromInt64Number(pick(from, 'keys_scanned', 'keysScanned'), 'keelson.clients.Traffic.keys_scanned'),
    hotKey: optional(pick(from, 'hot_key', 'hotKey'), (value) => fromJsonHotKey(value, depth + 1)),
  }
}

export interface PrefixTraffic {
  /**
   * Ends with "/", unless the client lists exactly this prefix. It is empty for keys that have no prefix, and for ranges of all
   * keys. A request counts only for the longest listed prefix of its key.
   */
  readonly prefix: string
  /** A share that is too small to be sampled is 0. */
  readonly requests: number
  readonly bytes: number
  readonly keysScanned: number
}

/** To be encoded: what is missing has its default. */
export interface PrefixTrafficInit {
  readonly prefix?: string | undefined
  readonly requests?: number | undefined
  readonly bytes?: number | undefined
  readonly keysScanned?: number | undefined
}

export const PrefixTraffic: Codec<PrefixTraffic, PrefixTrafficInit> = {
  typeName: 'keelson.clients.PrefixTraffic',
  encode(message, headroom = 0) {
    rewind()
    const end = headroom + sizePrefixTraffic(message)
    rewind()
    const buffer = allocate(end, headroom)
    checkEnd(writePrefixTraffic(message, buffer, headroom), end)
    return buffer
  },
  size(message) {
    rewind()
    return sizePrefixTraffic(message)
  },
  encodeInto(message, buffer, at) {
    rewind()
    const end = at + sizePrefixTraffic(message)
    checkRoom(buffer, at, end)
    rewind()
    checkEnd(writePrefixTraffic(message, buffer, at), end)
    return end
  },
  decode(buffer, start = 0, end = buffer.length) {
    return readPrefixTraffic(new Reader(buffer, start, end))
  },
  create: createPrefixTraffic,
  toJson: toJsonPrefixTraffic,
  fromJson: (json) => fromJsonPrefixTraffic(json),
}

export function sizePrefixTraffic(m: PrefixTrafficInit): number {
  let bytes = 0
  if (m.prefix !== undefined && m.prefix !== '') {
    bytes += 1 + sizeLatin1(m.prefix)
  }
  if (m.requests !== undefined && m.requests !== 0) {
    bytes += 1 + sizeNumber(m.requests)
  }
  if (m.bytes !== undefined && m.bytes !== 0) {
    bytes += 1 + sizeNumber(m.bytes)
  }
  if (m.keysScanned !== undefined && m.keysScanned !== 0) {
    bytes += 1 + sizeNumber(m.keysScanned)
  }
  return bytes
}

export function writePrefixTraffic(m: PrefixTrafficInit, buffer: Buffer, start: number): number {
  let at = start
  if (m.prefix !== undefined && m.prefix !== '') {
    buffer[at++] = 10
    at = writeLatin1(buffer, at, m.prefix)
  }
  if (m.requests !== undefined && m.requests !== 0) {
    buffer[at++] = 16
    at = writeNumber(buffer, at, m.requests)
  }
  if (m.bytes !== undefined && m.bytes !== 0) {
    buffer[at++] = 24
    at = writeNumber(buffer, at, m.bytes)
  }
  if (m.keysScanned !== undefined && m.keysScanned !== 0) {
    buffer[at++] = 32
    at = writeNumber(buffer, at, m.keysScanned)
  }
  return at
}

const fieldsOfPrefixTraffic: FieldNames = { 1: 'prefix', 2: 'requests', 3: 'bytes', 4: 'keys_scanned' }

export function readPrefixTraffic(r: Reader): PrefixTraffic {
  let prefix: string = ''
  let requests: number = 0
  let bytes: number = 0
  let keysScanned: number = 0

  while (r.position < r.end) {
    const tag = r.tag()
    switch (tag) {
      case 10:
        prefix = r.latin1()
        break
      case 16:
        requests = r.int64Number()
        break
      case 24:
        bytes = r.int64Number()
        break
      case 32:
        keysScanned = r.int64Number()
        break
      default:
        r.skip(tag, 'keelson.clients.PrefixTraffic', fieldsOfPrefixTraffic)
    }
  }
  return { prefix, requests, bytes, keysScanned }
}

export function createPrefixTraffic(init?: PrefixTrafficInit): PrefixTraffic {
  return {
    prefix: init?.prefix ?? '',
    requests: init?.requests ?? 0,
    bytes: init?.bytes ?? 0,
    keysScanned: init?.keysScanned ?? 0,
  }
}

export function toJsonPrefixTraffic(m: PrefixTrafficInit, _lists?: ListsToJson): JsonObject {
  const json: JsonObject = {}
  if (m.prefix !== undefined && m.prefix !== '') json['prefix'] = latin1ToBase64(m.prefix)
  if (m.requests !== undefined && m.requests !== 0) json['requests'] = String(m.requests)
  if (m.bytes !== undefined && m.bytes !== 0) json['bytes'] = String(m.bytes)
  if (m.keysScanned !== undefined && m.keysScanned !== 0) json['keys_scanned'] = String(m.keysScanned)
  return json
}

export function fromJsonPrefixTraffic(json: unknown, depth = 0): PrefixTraffic {
  const from = fromObject(json, 'keelson.clients.PrefixTraffic', depth)

  return {
    prefix: fromBase64Latin1(pick(from, 'prefix', 'prefix'), 'keelson.clients.PrefixTraffic.prefix'),
    requests: fromInt64Number(pick(from, 'requests', 'requests'), 'keelson.clients.PrefixTraffic.requests'),
    bytes: fromInt64Number(pick(from, 'bytes', 'bytes'), 'keelson.clients.PrefixTraffic.bytes'),
    keysScanned: fromInt64Number(
      pick(from, 'keys_scanned', 'keysScanned'),
      'keelson.clients.PrefixTraffic.keys_scanned',
    ),
  }
}

/** Its traffic also counts for its prefix. */
export interface HotKey {
  readonly key: string
  readonly requests: number
  readonly bytes: number
  /** True if `key` has only the first 128 bytes of a longer key. */
  readonly truncated: boolean
}

/** To be encoded: what is missing has its default. */
export interface HotKeyInit {
  readonly key?: string | undefined
  readonly requests?: number | undefined
  readonly bytes?: number | undefined
  readonly truncated?: boolean | undefined
}

export const HotKey: Codec<HotKey, HotKeyInit> = {
  typeName: 'keelson.clients.HotKey',
  encode(message, headroom = 0) {
    rewind()
    const end = headroom + sizeHotKey(message)
    rewind()
    const buffer = allocate(end, headroom)
    checkEnd(writeHotKey(message, buffer, headroom), end)
    return buffer
  },
  size(message) {
    rewind()
    return sizeHotKey(message)
  },
  encodeInto(message, buffer, at) {
    rewind()
    const end = at + sizeHotKey(message)
    checkRoom(buffer, at, end)
    rewind()
    checkEnd(writeHotKey(message, buffer, at), end)
    return end
  },
  decode(buffer, start = 0, end = buffer.length) {
    return readHotKey(new Reader(buffer, start, end))
  },
  create: createHotKey,
  toJson: toJsonHotKey,
  fromJson: (json) => fromJsonHotKey(json),
}

export function sizeHotKey(m: HotKeyInit): number {
  let bytes = 0
  if (m.key !== undefined && m.key !== '') {
    bytes += 1 + sizeLatin1(m.key)
  }
  if (m.requests !== undefined && m.requests !== 0) {
    bytes += 1 + sizeNumber(m.requests)
  }
  if (m.bytes !== undefined && m.bytes !== 0) {
    bytes += 1 + sizeNumber(m.bytes)
  }
  if (m.truncated !== undefined && m.truncated) {
    bytes += 1 + 1
  }
  return bytes
}

export function writeHotKey(m: HotKeyInit, buffer: Buffer, start: number): number {
  let at = start
  if (m.key !== undefined && m.key !== '') {
    buffer[at++] = 10
    at = writeLatin1(buffer, at, m.key)
  }
  if (m.requests !== undefined && m.requests !== 0) {
    buffer[at++] = 16
    at = writeNumber(buffer, at, m.requests)
  }
  if (m.bytes !== undefined && m.bytes !== 0) {
    buffer[at++] = 24
    at = writeNumber(buffer, at, m.bytes)
  }
  if (m.truncated !== undefined && m.truncated) {
    buffer[at++] = 32
    at = writeBool(buffer, at, m.truncated)
  }
  return at
}

const fieldsOfHotKey: FieldNames = { 1: 'key', 2: 'requests', 3: 'bytes', 4: 'truncated' }

/** A field that comes twice continues the message that came first: `earlier`. */
export function readHotKey(r: Reader, earlier?: HotKey): HotKey {
  let key: string = ''
  let requests: number = 0
  let bytes: number = 0
  let truncated: boolean = false
  if (earlier !== undefined) {
    key = earlier.key
    requests = earlier.requests
    bytes = earlier.bytes
    truncated = earlier.truncated
  }
  while (r.position < r.end) {
    const tag = r.tag()
    switch (tag) {
      case 10:
        key = r.latin1()
        break
      case 16:
        requests = r.int64Number()
        break
      case 24:
        bytes = r.int64Number()
        break
      case 32:
        truncated = r.bool()
        break
      default:
        r.skip(tag, 'keelson.clients.HotKey', fieldsOfHotKey)
    }
  }
  return { key, requests, bytes, truncated }
}

export function createHotKey(init?: HotKeyInit): HotKey {
  return {
    key: init?.key ?? '',
    requests: init?.requests ?? 0,
    bytes: init?.bytes ?? 0,
    truncated: init?.truncated ?? false,
  }
}

export function toJsonHotKey(m: HotKeyInit, _lists?: ListsToJson): JsonObject {
  const json: JsonObject = {}
  if (m.key !== undefined && m.key !== '') json['key'] = latin1ToBase64(m.key)
  if (m.requests !== undefined && m.requests !== 0) json['requests'] = String(m.requests)
  if (m.bytes !== undefined && m.bytes !== 0) json['bytes'] = String(m.bytes)
  if (m.truncated !== undefined && m.truncated) json['truncated'] = m.truncated
  return json
}

export function fromJsonHotKey(json: unknown, depth = 0): HotKey {
  const from = fromObject(json, 'keelson.clients.HotKey', depth)

  return {
    key: fromBase64Latin1(pick(from, 'key', 'key'), 'keelson.clients.HotKey.key'),
    requests: fromInt64Number(pick(from, 'requests', 'requests'), 'keelson.clients.HotKey.requests'),
    bytes: fromInt64Number(pick(from, 'bytes', 'bytes'), 'keelson.clients.HotKey.bytes'),
    truncated: fromBool(pick(from, 'truncated', 'truncated'), 'keelson.clients.HotKey.truncated'),
  }
}

export interface ClientDisconnectRequest {
  /** A client ID. A client that has no connections is not an error. */
  readonly client: string
  /**
   * Most clients reconnect at once. Members reject the client's requests for this long, at most 86400 seconds. The value replaces
   * an earlier block, so 0 lifts it. A member forgets its blocks when it restarts. Health checks and this service are never blocked.
   */
  readonly blockSeconds: number
  /** Leaves any block as it is, and ignores `block_seconds`. */
  readonly keepBlock: boolean
}

/** To be encoded: what is missing has its default. */
export interface ClientDisconnectRequestInit {
  readonly client?: string | undefined
  readonly blockSeconds?: number | undefined
  readonly keepBlock?: boolean | undefined
}

export const ClientDisconnectRequest: Codec<ClientDisconnectRequest, ClientDisconnectRequestInit> = {
  typeName: 'keelson.clients.ClientDisconnectRequest',
  encode(message, headroom = 0) {
    rewind()
    const end = headroom + sizeClientDisconnectRequest(message)
    rewind()
    const buffer = allocate(end, headroom)
    checkEnd(writeClientDisconnectRequest(message, buffer, headroom), end)
    return buffer
  },
  size(message) {
    rewind()
    return sizeClientDisconnectRequest(message)
  },
  encodeInto(message, buffer, at) {
    rewind()
    const end = at + sizeClientDisconnectRequest(message)
    checkRoom(buffer, at, end)
    rewind()
    checkEnd(writeClientDisconnectRequest(message, buffer, at), end)
    return end
  },
  decode(buffer, start = 0, end = buffer.length) {
    return readClientDisconnectRequest(new Reader(buffer, start, end))
  },
  create: createClientDisconnectRequest,
  toJson: toJsonClientDisconnectRequest,
  fromJson: (json) => fromJsonClientDisconnectRequest(json),
}

export function sizeClientDisconnectRequest(m: ClientDisconnectRequestInit): number {
  let bytes = 0
  if (m.client !== undefined && m.client !== '') {
    bytes += 1 + sizeUtf8(m.client)
  }
  if (m.blockSeconds !== undefined && m.blockSeconds !== 0) {
    bytes += 1 + sizeUint32(m.blockSeconds)
  }
  if (m.keepBlock !== undefined && m.keepBlock) {
    bytes += 1 + 1
  }
  return bytes
}

export function writeClientDisconnectRequest(m: ClientDisconnectRequestInit, buffer: Buffer, start: number): number {
  let at = start
  if (m.client !== undefined && m.client !== '') {
    buffer[at++] = 10
    at = writeUtf8(buffer, at, m.client)
  }
  if (m.blockSeconds !== undefined && m.blockSeconds !== 0) {
    buffer[at++] = 16
    at = writeUint32(buffer, at, m.blockSeconds)
  }
  if (m.keepBlock !== undefined && m.keepBlock) {
    buffer[at++] = 24
    at = writeBool(buffer, at, m.keepBlock)
  }
  return at
}

const fieldsOfClientDisconnectRequest: FieldNames = { 1: 'client', 2: 'block_seconds', 3: 'keep_block' }

export function readClientDisconnectRequest(r: Reader): ClientDisconnectRequest {
  let client: string = ''
  let blockSeconds: number = 0
  let keepBlock: boolean = false

  while (r.position < r.end) {
    const tag = r.tag()
    switch (tag) {
      case 10:
        client = r.utf8()
        break
      case 16:
        blockSeconds = r.uint32()
        break
      case 24:
        keepBlock = r.bool()
        break
      default:
        r.skip(tag, 'keelson.clients.ClientDisconnectRequest', fieldsOfClientDisconnectRequest)
    }
  }
  return { client, blockSeconds, keepBlock }
}

export function createClientDisconnectRequest(init?: ClientDisconnectRequestInit): ClientDisconnectRequest {
  return {
    client: init?.client ?? '',
    blockSeconds: init?.blockSeconds ?? 0,
    keepBlock: init?.keepBlock ?? false,
  }
}

export function toJsonClientDisconnectRequest(m: ClientDisconnectRequestInit, _lists?: ListsToJson): JsonObject {
  const json: JsonObject = {}
  if (m.client !== undefined && m.client !== '') json['client'] = m.client
  if (m.blockSeconds !== undefined && m.blockSeconds !== 0) json['block_seconds'] = m.blockSeconds
  if (m.keepBlock !== undefined && m.keepBlock) json['keep_block'] = m.keepBlock
  return json
}

export function fromJsonClientDisconnectRequest(json: unknown, depth = 0): ClientDisconnectRequest {
  const from = fromObject(json, 'keelson.clients.ClientDisconnectRequest', depth)

  return {
    client: fromText(pick(from, 'client', 'client'), 'keelson.clients.ClientDisconnectRequest.client'),
    blockSeconds: fromUint32(
      pick(from, 'block_seconds', 'blockSeconds'),
      'keelson.clients.ClientDisconnectRequest.block_seconds',
    ),
    keepBlock: fromBool(pick(from, 'keep_block', 'keepBlock'), 'keelson.clients.ClientDisconnectRequest.keep_block'),
  }
}

export interface ClientDisconnectResponse {
  readonly header: ResponseHeader | undefined
  /** The number of connections that were closed. */
  readonly connections: number
  readonly missingMembers: readonly MissingMember[]
}

/** To be encoded: what is missing has its default. */
export interface ClientDisconnectResponseInit {
  readonly header?: ResponseHeaderInit | undefined
  readonly connections?: number | undefined
  readonly missingMembers?: readonly MissingMemberInit[] | undefined
}

export const ClientDisconnectResponse: Codec<ClientDisconnectResponse, ClientDisconnectResponseInit> = {
  typeName: 'keelson.clients.ClientDisconnectResponse',
  encode(message, headroom = 0) {
    rewind()
    const end = headroom + sizeClientDisconnectResponse(message)
    rewind()
    const buffer = allocate(end, headroom)
    checkEnd(writeClientDisconnectResponse(message, buffer, headroom), end)
    return buffer
  },
  size(message) {
    rewind()
    return sizeClientDisconnectResponse(message)
  },
  encodeInto(message, buffer, at) {
    rewind()
    const end = at + sizeClientDisconnectResponse(message)
    checkRoom(buffer, at, end)
    rewind()
    checkEnd(writeClientDisconnectResponse(message, buffer, at), end)
    return end
  },
  decode(buffer, start = 0, end = buffer.length) {
    return readClientDisconnectResponse(new Reader(buffer, start, end))
  },
  create: createClientDisconnectResponse,
  toJson: toJsonClientDisconnectResponse,
  fromJson: (json) => fromJsonClientDisconnectResponse(json),
}

export function sizeClientDisconnectResponse(m: ClientDisconnectResponseInit): number {
  let bytes = 0
  if (m.header !== undefined) {
    bytes += 1 + keep(reserve(), sizeResponseHeader(m.header))
  }
  if (m.connections !== undefined && m.connections !== 0) {
    bytes += 1 + sizeUint32(m.connections)
  }
  if (m.missingMembers !== undefined) {
    for (const item of m.missingMembers) {
      bytes += 1 + keep(reserve(), sizeMissingMember(item))
    }
  }
  return bytes
}

export function writeClientDisconnectResponse(m: ClientDisconnectResponseInit, buffer: Buffer, start: number): number {
  let at = start
  if (m.header !== undefined) {
    buffer[at++] = 10
    at = writeKept(buffer, at)
    at = writeResponseHeader(m.header, buffer, at)
  }
  if (m.connections !== undefined && m.connections !== 0) {
    buffer[at++] = 16
    at = writeUint32(buffer, at, m.connections)
  }
  if (m.missingMembers !== undefined) {
    for (const item of m.missingMembers) {
      buffer[at++] = 26
      at = writeKept(buffer, at)
      at = writeMissingMember(item, buffer, at)
    }
  }
  return at
}

const fieldsOfClientDisconnectResponse: FieldNames = { 1: 'header', 2: 'connections', 3: 'missing_members' }

export function readClientDisconnectResponse(r: Reader): ClientDisconnectResponse {
  let header: ResponseHeader | undefined
  let connections: number = 0
  const missingMembers: MissingMember[] = []

  while (r.position < r.end) {
    const tag = r.tag()
    switch (tag) {
      case 10: {
        const outer = r.enter()
        header = readResponseHeader(r, header)
        r.leave(outer)
        break
      }
      case 16:
        connections = r.uint32()
        break
      case 26: {
        const outer = r.enter()
        missingMembers.push(readMissingMember(r))
        r.leave(outer)
        break
      }
      default:
        r.skip(tag, 'keelson.clients.ClientDisconnectResponse', fieldsOfClientDisconnectResponse)
    }
  }
  return { header, connections, missingMembers }
}

export function createClientDisconnectResponse(init?: ClientDisconnectResponseInit): ClientDisconnectResponse {
  return {
    header: init?.header === undefined ? undefined : createResponseHeader(init.header),
    connections: init?.connections ?? 0,
    missingMembers: init?.missingMembers?.map((item) => createMissingMember(item)) ?? [],
  }
}

export function toJsonClientDisconnectResponse(
  m: ClientDisconnectResponseInit,
  lists: ListsToJson = eagerLists,
): JsonObject {
  const json: JsonObject = {}
  if (m.header !== undefined) json['header'] = toJsonResponseHeader(m.header, lists)
  if (m.connections !== undefined && m.connections !== 0) json['connections'] = m.connections
  if (m.missingMembers !== undefined && m.missingMembers.length > 0)
    json['missing_members'] = lists(m.missingMembers, (item) => toJsonMissingMember(item, lists))
  return json
}

export function fromJsonClientDisconnectResponse(json: unknown, depth = 0): ClientDisconnectResponse {
  const from = fromObject(json, 'keelson.clients.ClientDisconnectResponse', depth)

  return {
    header: optional(pick(from, 'header', 'header'), (value) => fromJsonResponseHeader(value, depth + 1)),
    connections: fromUint32(
      pick(from, 'connections', 'connections'),
      'keelson.clients.ClientDisconnectResponse.connections',
    ),
    missingMembers: fromList(
      pick(from, 'missing_members', 'missingMembers'),
      'keelson.clients.ClientDisconnectResponse.missing_members',
      (item) => fromJsonMissingMember(item, depth + 1),
    ),
  }
}

export interface AuthorsRequest {
  /** At most 1000. */
  readonly revisions: readonly number[]
}

/** To be encoded: what is missing has its default. */
export interface AuthorsRequestInit {
  readonly revisions?: readonly number[] | undefined
}

export const AuthorsRequest: Codec<AuthorsRequest, AuthorsRequestInit> = {
  typeName: 'keelson.clients.AuthorsRequest',
  encode(message, headroom = 0) {
    rewind()
    const end = headroom + sizeAuthorsRequest(message)
    rewind()
    const buffer = allocate(end, headroom)
    checkEnd(writeAuthorsRequest(message, buffer, headroom), end)
    return buffer
  },
  size(message) {
    rewind()
    return sizeAuthorsRequest(message)
  },
  encodeInto(message, buffer, at) {
    rewind()
    const end = at + sizeAuthorsRequest(message)
    checkRoom(buffer, at, end)
    rewind()
    checkEnd(writeAuthorsRequest(message, buffer, at), end)
    return end
  },
  decode(buffer, start = 0, end = buffer.length) {
    return readAuthorsRequest(new Reader(buffer, start, end))
  },
  create: createAuthorsRequest,
  toJson: toJsonAuthorsRequest,
  fromJson: (json) => fromJsonAuthorsRequest(json),
}

export function sizeAuthorsRequest(m: AuthorsRequestInit): number {
  let bytes = 0
  if (m.revisions !== undefined && m.revisions.length > 0) {
    const place = reserve()
    let packed = 0
    for (const item of m.revisions) packed += sizeNumber(item)
    bytes += 1 + keep(place, packed)
  }
  return bytes
}

export function writeAuthorsRequest(m: AuthorsRequestInit, buffer: Buffer, start: number): number {
  let at = start
  if (m.revisions !== undefined && m.revisions.length > 0) {
    buffer[at++] = 10
    at = writeKept(buffer, at)
    for (const item of m.revisions) at = writeNumber(buffer, at, item)
  }
  return at
}

const fieldsOfAuthorsRequest: FieldNames = { 1: 'revisions' }

export function readAuthorsRequest(r: Reader): AuthorsRequest {
  const revisions: number[] = []

  while (r.position < r.end) {
    const tag = r.tag()
    switch (tag) {
      case 8:
        revisions.push(r.int64Number())
        break
      case 10: {
        const outer = r.enter()
        while (r.position < r.end) revisions.push(r.int64Number())
        r.leave(outer)
        break
      }
      default:
        r.skip(tag, 'keelson.clients.AuthorsRequest', fieldsOfAuthorsRequest)
    }
  }
  return { revisions }
}

export function createAuthorsRequest(init?: AuthorsRequestInit): AuthorsRequest {
  return {
    revisions: [...(init?.revisions ?? [])],
  }
}

export function toJsonAuthorsRequest(m: AuthorsRequestInit, _lists?: ListsToJson): JsonObject {
  const json: JsonObject = {}
  if (m.revisions !== undefined && m.revisions.length > 0) json['revisions'] = m.revisions.map((item) => String(item))
  return json
}

export function fromJsonAuthorsRequest(json: unknown, depth = 0): AuthorsRequest {
  const from = fromObject(json, 'keelson.clients.AuthorsRequest', depth)

  return {
    revisions: fromList(
      pick(from, 'revisions', 'revisions'),
      'keelson.clients.AuthorsRequest.revisions',
      fromInt64Number,
    ),
  }
}

export interface AuthorsResponse {
  readonly header: ResponseHeader | undefined
  /** One for each requested revision, in the same order. */
  readonly authors: readonly Author[]
  /** These members may know the authors that are UNKNOWN. */
  readonly missingMembers: readonly MissingMember[]
}

/** To be encoded: what is missing has its default. */
export interface AuthorsResponseInit {
  readonly header?: ResponseHeaderInit | undefined
  readonly authors?: readonly AuthorInit[] | undefined
  readonly missingMembers?: readonly MissingMemberInit[] | undefined
}

export const AuthorsResponse: Codec<AuthorsResponse, AuthorsResponseInit> = {
  typeName: 'keelson.clients.AuthorsResponse',
  encode(message, headroom = 0) {
    rewind()
    const end = headroom + sizeAuthorsResponse(message)
    rewind()
    const buffer = allocate(end, headroom)
    checkEnd(writeAuthorsResponse(message, buffer, headroom), end)
    return buffer
  },
  size(message) {
    rewind()
    return sizeAuthorsResponse(message)
  },
  encodeInto(message, buffer, at) {
    rewind()
    const end = at + sizeAuthorsResponse(message)
    checkRoom(buffer, at, end)
    rewind()
    checkEnd(writeAuthorsResponse(message, buffer, at), end)
    return end
  },
  decode(buffer, start = 0, end = buffer.length) {
    return readAuthorsResponse(new Reader(buffer, start, end))
  },
  create: createAuthorsResponse,
  toJson: toJsonAuthorsResponse,
  fromJson: (json) => fromJsonAuthorsResponse(json),
}

export function sizeAuthorsResponse(m: AuthorsResponseInit): number {
  let bytes = 0
  if (m.header !== undefined) {
    bytes += 1 + keep(reserve(), sizeResponseHeader(m.header))
  }
  if (m.authors !== undefined) {
    for (const item of m.authors) {
      bytes += 1 + keep(reserve(), sizeAuthor(item))
    }
  }
  if (m.missingMembers !== undefined) {
    for (const item of m.missingMembers) {
      bytes += 1 + keep(reserve(), sizeMissingMember(item))
    }
  }
  return bytes
}

export function writeAuthorsResponse(m: AuthorsResponseInit, buffer: Buffer, start: number): number {
  let at = start
  if (m.header !== undefined) {
    buffer[at++] = 10
    at = writeKept(buffer, at)
    at = writeResponseHeader(m.header, buffer, at)
  }
  if (m.authors !== undefined) {
    for (const item of m.authors) {
      buffer[at++] = 18
      at = writeKept(buffer, at)
      at = writeAuthor(item, buffer, at)
    }
  }
  if (m.missingMembers !== undefined) {
    for (const item of m.missingMembers) {
      buffer[at++] = 26
      at = writeKept(buffer, at)
      at = writeMissingMember(item, buffer, at)
    }
  }
  return at
}

const fieldsOfAuthorsResponse: FieldNames = { 1: 'header', 2: 'authors', 3: 'missing_members' }

export function readAuthorsResponse(r: Reader): AuthorsResponse {
  let header: ResponseHeader | undefined
  const authors: Author[] = []
  const missingMembers: MissingMember[] = []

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
        authors.push(readAuthor(r))
        r.leave(outer)
        break
      }
      case 26: {
        const outer = r.enter()
        missingMembers.push(readMissingMember(r))
        r.leave(outer)
        break
      }
      default:
        r.skip(tag, 'keelson.clients.AuthorsResponse', fieldsOfAuthorsResponse)
    }
  }
  return { header, authors, missingMembers }
}

export function createAuthorsResponse(init?: AuthorsResponseInit): AuthorsResponse {
  return {
    header: init?.header === undefined ? undefined : createResponseHeader(init.header),
    authors: init?.authors?.map((item) => createAuthor(item)) ?? [],
    missingMembers: init?.missingMembers?.map((item) => createMissingMember(item)) ?? [],
  }
}

export function toJsonAuthorsResponse(m: AuthorsResponseInit, lists: ListsToJson = eagerLists): JsonObject {
  const json: JsonObject = {}
  if (m.header !== undefined) json['header'] = toJsonResponseHeader(m.header, lists)
  if (m.authors !== undefined && m.authors.length > 0)
    json['authors'] = lists(m.authors, (item) => toJsonAuthor(item, lists))
  if (m.missingMembers !== undefined && m.missingMembers.length > 0)
    json['missing_members'] = lists(m.missingMembers, (item) => toJsonMissingMember(item, lists))
  return json
}

export function fromJsonAuthorsResponse(json: unknown, depth = 0): AuthorsResponse {
  const from = fromObject(json, 'keelson.clients.AuthorsResponse', depth)

  return {
    header: optional(pick(from, 'header', 'header'), (value) => fromJsonResponseHeader(value, depth + 1)),
    authors: fromList(pick(from, 'authors', 'authors'), 'keelson.clients.AuthorsResponse.authors', (item) =>
      fromJsonAuthor(item, depth + 1),
    ),
    missingMembers: fromList(
      pick(from, 'missing_members', 'missingMembers'),
      'keelson.clients.AuthorsResponse.missing_members',
      (item) => fromJsonMissingMember(item, depth + 1),
    ),
  }
}

export interface Author {
  readonly revision: number
  readonly kind: AuthorKind
  /** The client ID. This field and the next three are set only for CLIENT, and only if they are known. */
  readonly client: string
  readonly certificateName: string
  /** Without the port. */
  readonly address: string
  readonly userAgent: string
  /** The name of the member that received the write, or that expired the lease. */
  readonly member: string
}

/** To be encoded: what is missing has its default. */
export interface AuthorInit {
  readonly revision?: number | undefined
  readonly kind?: AuthorKind | undefined
  readonly client?: string | undefined
  readonly certificateName?: string | undefined
  readonly address?: string | undefined
  readonly userAgent?: string | undefined
  readonly member?: string | undefined
}

export const Author: Codec<Author, AuthorInit> = {
  typeName: 'keelson.clients.Author',
  encode(message, headroom = 0) {
    rewind()
    const end = headroom + sizeAuthor(message)
    rewind()
    const buffer = allocate(end, headroom)
    checkEnd(writeAuthor(message, buffer, headroom), end)
    return buffer
  },
  size(message) {
    rewind()
    return sizeAuthor(message)
  },
  encodeInto(message, buffer, at) {
    rewind()
    const end = at + sizeAuthor(message)
    checkRoom(buffer, at, end)
    rewind()
    checkEnd(writeAuthor(message, buffer, at), end)
    return end
  },
  decode(buffer, start = 0, end = buffer.length) {
    return readAuthor(new Reader(buffer, start, end))
  },
  create: createAuthor,
  toJson: toJsonAuthor,
  fromJson: (json) => fromJsonAuthor(json),
}

export function sizeAuthor(m: AuthorInit): number {
  let bytes = 0
  if (m.revision !== undefined && m.revision !== 0) {
    bytes += 1 + sizeNumber(m.revision)
  }
  if (m.kind !== undefined && m.kind !== 0) {
    bytes += 1 + sizeInt32(m.kind)
  }
  if (m.client !== undefined && m.client !== '') {
    bytes += 1 + sizeUtf8(m.client)
  }
  if (m.certificateName !== undefined && m.certificateName !== '') {
    bytes += 1 + sizeUtf8(m.certificateName)
  }
  if (m.address !== undefined && m.address !== '') {
    bytes += 1 + sizeUtf8(m.address)
  }
  if (m.userAgent !== undefined && m.userAgent !== '') {
    bytes += 1 + sizeUtf8(m.userAgent)
  }
  if (m.member !== undefined && m.member !== '') {
    bytes += 1 + sizeUtf8(m.member)
  }
  return bytes
}

export function writeAuthor(m: AuthorInit, buffer: Buffer, start: number): number {
  let at = start
  if (m.revision !== undefined && m.revision !== 0) {
    buffer[at++] = 8
    at = writeNumber(buffer, at, m.revision)
  }
  if (m.kind !== undefined && m.kind !== 0) {
    buffer[at++] = 16
    at = writeInt32(buffer, at, m.kind)
  }
  if (m.client !== undefined && m.client !== '') {
    buffer[at++] = 26
    at = writeUtf8(buffer, at, m.client)
  }
  if (m.certificateName !== undefined && m.certificateName !== '') {
    buffer[at++] = 34
    at = writeUtf8(buffer, at, m.certificateName)
  }
  if (m.address !== undefined && m.address !== '') {
    buffer[at++] = 42
    at = writeUtf8(buffer, at, m.address)
  }
  if (m.userAgent !== undefined && m.userAgent !== '') {
    buffer[at++] = 50
    at = writeUtf8(buffer, at, m.userAgent)
  }
  if (m.member !== undefined && m.member !== '') {
    buffer[at++] = 58
    at = writeUtf8(buffer, at, m.member)
  }
  return at
}

const fieldsOfAuthor: FieldNames = {
  1: 'revision',
  2: 'kind',
  3: 'client',
  4: 'certificate_name',
  5: 'address',
  6: 'user_agent',
  7: 'member',
}

export function readAuthor(r: Reader): Author {
  let revision: number = 0
  let kind: AuthorKind = 0
  let client: string = ''
  let certificateName: string = ''
  let address: string = ''
  let userAgent: string = ''
  let member: string = ''

  while (r.position < r.end) {
    const tag = r.tag()
    switch (tag) {
      case 8:
        revision = r.int64Number()
        break
      case 16:
        kind = r.int32() as AuthorKind
        break
      case 26:
        client = r.utf8()
        break
      case 34:
        certificateName = r.utf8()
        break
      case 42:
        address = r.utf8()
        break
      case 50:
        userAgent = r.utf8()
        break
      case 58:
        member = r.utf8()
        break
      default:
        r.skip(tag, 'keelson.clients.Author', fieldsOfAuthor)
    }
  }
  return { revision, kind, client, certificateName, address, userAgent, member }
}

export function createAuthor(init?: AuthorInit): Author {
  return {
    revision: init?.revision ?? 0,
    kind: init?.kind ?? 0,
    client: init?.client ?? '',
    certificateName: init?.certificateName ?? '',
    address: init?.address ?? '',
    userAgent: init?.userAgent ?? '',
    member: init?.member ?? '',
  }
}

export function toJsonAuthor(m: AuthorInit, _lists?: ListsToJson): JsonObject {
  const json: JsonObject = {}
  if (m.revision !== undefined && m.revision !== 0) json['revision'] = String(m.revision)
  if (m.kind !== undefined && m.kind !== 0) json['kind'] = toEnum(m.kind, AuthorKindName)
  if (m.client !== undefined && m.client !== '') json['client'] = m.client
  if (m.certificateName !== undefined && m.certificateName !== '') json['certificate_name'] = m.certificateName
  if (m.address !== undefined && m.address !== '') json['address'] = m.address
  if (m.userAgent !== undefined && m.userAgent !== '') json['user_agent'] = m.userAgent
  if (m.member !== undefined && m.member !== '') json['member'] = m.member
  return json
}

export function fromJsonAuthor(json: unknown, depth = 0): Author {
  const from = fromObject(json, 'keelson.clients.Author', depth)

  return {
    revision: fromInt64Number(pick(from, 'revision', 'revision'), 'keelson.clients.Author.revision'),
    kind: fromEnum(pick(from, 'kind', 'kind'), 'keelson.clients.Author.kind', AuthorKind) as AuthorKind,
    client: fromText(pick(from, 'client', 'client'), 'keelson.clients.Author.client'),
    certificateName: fromText(
      pick(from, 'certificate_name', 'certificateName'),
      'keelson.clients.Author.certificate_name',
    ),
    address: fromText(pick(from, 'address', 'address'), 'keelson.clients.Author.address'),
    userAgent: fromText(pick(from, 'user_agent', 'userAgent'), 'keelson.clients.Author.user_agent'),
    member: fromText(pick(from, 'member', 'member'), 'keelson.clients.Author.member'),
  }
}

/**
 * Shows who uses the cluster now, and who wrote a recent revision. Every method requires the root role.
 *
 * Each member knows only its own clients, and keeps that knowledge in memory. The member that receives a call therefore asks all
 * other members over the peer port, and merges their responses. No quorum is needed. A member that does not respond within two
 * seconds is listed in `missing_members`, and the call still succeeds.
 *
 * A client ID is `user:NAME` for an authenticated user, otherwise `cert:NAME` for the common name of a client certificate,
 * otherwise `address:IP`, or `local` on a Unix socket.
 */
export const ClientsService = {
  name: 'keelson.clients.Clients',
  methods: {
    /** Lists the clients that have a connection or a block, or that sent a request in the last ten seconds. */
    clientList: {
      name: 'ClientList',
      path: '/keelson.clients.Clients/ClientList',
      requestStream: false,
      responseStream: false,
      request: ClientListRequest,
      response: ClientListResponse,
      rest: ['/v3/clients/list'],
    },
    /** Closes a client's connections on all members, except the connection that carries this call. */
    clientDisconnect: {
      name: 'ClientDisconnect',
      path: '/keelson.clients.Clients/ClientDisconnect',
      requestStream: false,
      responseStream: false,
      request: ClientDisconnectRequest,
      response: ClientDisconnectResponse,
      rest: ['/v3/clients/disconnect'],
    },
    /** Returns the authors of recent revisions. */
    authors: {
      name: 'Authors',
      path: '/keelson.clients.Clients/Authors',
      requestStream: false,
      responseStream: false,
      request: AuthorsRequest,
      response: AuthorsResponse,
      rest: ['/v3/clients/authors'],
    },
  },
} as const satisfies ServiceDefinition
