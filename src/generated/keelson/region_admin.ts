// Made by `npm run generate -- proto` from proto/: do not edit.
/** Region administration. This service exists only in clusters that run with --enable-c-raft. */
import { type Codec, eagerLists, type JsonObject, type ListsToJson } from '../runtime/codec.ts'
import { fromList, fromObject, fromText, fromUint64, fromUint64Number, pick } from '../runtime/json.ts'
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
  sizeNumber,
  sizeUtf8,
  writeBigint,
  writeKept,
  writeNumber,
  writeUtf8,
} from '../runtime/writer.ts'

export type RegionListRequest = Readonly<Record<string, never>>
export type RegionListRequestInit = RegionListRequest

export const RegionListRequest: Codec<RegionListRequest, RegionListRequestInit> = {
  typeName: 'keelson.admin.RegionListRequest',
  encode(message, headroom = 0) {
    rewind()
    const end = headroom + sizeRegionListRequest(message)
    rewind()
    const buffer = allocate(end, headroom)
    checkEnd(writeRegionListRequest(message, buffer, headroom), end)
    return buffer
  },
  size(message) {
    rewind()
    return sizeRegionListRequest(message)
  },
  encodeInto(message, buffer, at) {
    rewind()
    const end = at + sizeRegionListRequest(message)
    checkRoom(buffer, at, end)
    rewind()
    checkEnd(writeRegionListRequest(message, buffer, at), end)
    return end
  },
  decode(buffer, start = 0, end = buffer.length) {
    return readRegionListRequest(new Reader(buffer, start, end))
  },
  create: createRegionListRequest,
  toJson: toJsonRegionListRequest,
  fromJson: (json) => fromJsonRegionListRequest(json),
}

export function sizeRegionListRequest(_: RegionListRequestInit): number {
  return 0
}

export function writeRegionListRequest(_: RegionListRequestInit, _buffer: Buffer, at: number): number {
  return at
}

export function readRegionListRequest(r: Reader, _earlier?: RegionListRequest): RegionListRequest {
  while (r.position < r.end) r.skip(r.tag(), 'keelson.admin.RegionListRequest', {})
  return {}
}

export function createRegionListRequest(_?: RegionListRequestInit): RegionListRequest {
  return {}
}

export function toJsonRegionListRequest(_: RegionListRequestInit, _lists?: ListsToJson): JsonObject {
  return {}
}

export function fromJsonRegionListRequest(json: unknown, depth = 0): RegionListRequest {
  fromObject(json, 'keelson.admin.RegionListRequest', depth)
  return {}
}

export interface RegionAddRequest {
  readonly name: string
  /** Names and peer URLs. */
  readonly members: readonly RegionMember[]
}

/** To be encoded: what is missing has its default. */
export interface RegionAddRequestInit {
  readonly name?: string | undefined
  readonly members?: readonly RegionMemberInit[] | undefined
}

export const RegionAddRequest: Codec<RegionAddRequest, RegionAddRequestInit> = {
  typeName: 'keelson.admin.RegionAddRequest',
  encode(message, headroom = 0) {
    rewind()
    const end = headroom + sizeRegionAddRequest(message)
    rewind()
    const buffer = allocate(end, headroom)
    checkEnd(writeRegionAddRequest(message, buffer, headroom), end)
    return buffer
  },
  size(message) {
    rewind()
    return sizeRegionAddRequest(message)
  },
  encodeInto(message, buffer, at) {
    rewind()
    const end = at + sizeRegionAddRequest(message)
    checkRoom(buffer, at, end)
    rewind()
    checkEnd(writeRegionAddRequest(message, buffer, at), end)
    return end
  },
  decode(buffer, start = 0, end = buffer.length) {
    return readRegionAddRequest(new Reader(buffer, start, end))
  },
  create: createRegionAddRequest,
  toJson: toJsonRegionAddRequest,
  fromJson: (json) => fromJsonRegionAddRequest(json),
}

export function sizeRegionAddRequest(m: RegionAddRequestInit): number {
  let bytes = 0
  if (m.name !== undefined && m.name !== '') {
    bytes += 1 + sizeUtf8(m.name)
  }
  if (m.members !== undefined) {
    for (const item of m.members) {
      bytes += 1 + keep(reserve(), sizeRegionMember(item))
    }
  }
  return bytes
}

export function writeRegionAddRequest(m: RegionAddRequestInit, buffer: Buffer, start: number): number {
  let at = start
  if (m.name !== undefined && m.name !== '') {
    buffer[at++] = 10
    at = writeUtf8(buffer, at, m.name)
  }
  if (m.members !== undefined) {
    for (const item of m.members) {
      buffer[at++] = 18
      at = writeKept(buffer, at)
      at = writeRegionMember(item, buffer, at)
    }
  }
  return at
}

const fieldsOfRegionAddRequest: FieldNames = { 1: 'name', 2: 'members' }

export function readRegionAddRequest(r: Reader): RegionAddRequest {
  let name: string = ''
  const members: RegionMember[] = []

  while (r.position < r.end) {
    const tag = r.tag()
    switch (tag) {
      case 10:
        name = r.utf8()
        break
      case 18: {
        const outer = r.enter()
        members.push(readRegionMember(r))
        r.leave(outer)
        break
      }
      default:
        r.skip(tag, 'keelson.admin.RegionAddRequest', fieldsOfRegionAddRequest)
    }
  }
  return { name, members }
}

export function createRegionAddRequest(init?: RegionAddRequestInit): RegionAddRequest {
  return {
    name: init?.name ?? '',
    members: init?.members?.map((item) => createRegionMember(item)) ?? [],
  }
}

export function toJsonRegionAddRequest(m: RegionAddRequestInit, lists: ListsToJson = eagerLists): JsonObject {
  const json: JsonObject = {}
  if (m.name !== undefined && m.name !== '') json['name'] = m.name
  if (m.members !== undefined && m.members.length > 0)
    json['members'] = lists(m.members, (item) => toJsonRegionMember(item, lists))
  return json
}

export function fromJsonRegionAddRequest(json: unknown, depth = 0): RegionAddRequest {
  const from = fromObject(json, 'keelson.admin.RegionAddRequest', depth)

  return {
    name: fromText(pick(from, 'name', 'name'), 'keelson.admin.RegionAddRequest.name'),
    members: fromList(pick(from, 'members', 'members'), 'keelson.admin.RegionAddRequest.members', (item) =>
      fromJsonRegionMember(item, depth + 1),
    ),
  }
}

export interface RegionRequest {
  readonly name: string
}

/** To be encoded: what is missing has its default. */
export interface RegionRequestInit {
  readonly name?: string | undefined
}

export const RegionRequest: Codec<RegionRequest, RegionRequestInit> = {
  typeName: 'keelson.admin.RegionRequest',
  encode(message, headroom = 0) {
    rewind()
    const end = headroom + sizeRegionRequest(message)
    rewind()
    const buffer = allocate(end, headroom)
    checkEnd(writeRegionRequest(message, buffer, headroom), end)
    return buffer
  },
  size(message) {
    rewind()
    return sizeRegionRequest(message)
  },
  encodeInto(message, buffer, at) {
    rewind()
    const end = at + sizeRegionRequest(message)
    checkRoom(buffer, at, end)
    rewind()
    checkEnd(writeRegionRequest(message, buffer, at), end)
    return end
  },
  decode(buffer, start = 0, end = buffer.length) {
    return readRegionRequest(new Reader(buffer, start, end))
  },
  create: createRegionRequest,
  toJson: toJsonRegionRequest,
  fromJson: (json) => fromJsonRegionRequest(json),
}

export function sizeRegionRequest(m: RegionRequestInit): number {
  let bytes = 0
  if (m.name !== undefined && m.name !== '') {
    bytes += 1 + sizeUtf8(m.name)
  }
  return bytes
}

export function writeRegionRequest(m: RegionRequestInit, buffer: Buffer, start: number): number {
  let at = start
  if (m.name !== undefined && m.name !== '') {
    buffer[at++] = 10
    at = writeUtf8(buffer, at, m.name)
  }
  return at
}

const fieldsOfRegionRequest: FieldNames = { 1: 'name' }

export function readRegionRequest(r: Reader): RegionRequest {
  let name: string = ''

  while (r.position < r.end) {
    const tag = r.tag()
    switch (tag) {
      case 10:
        name = r.utf8()
        break
      default:
        r.skip(tag, 'keelson.admin.RegionRequest', fieldsOfRegionRequest)
    }
  }
  return { name }
}

export function createRegionRequest(init?: RegionRequestInit): RegionRequest {
  return {
    name: init?.name ?? '',
  }
}

export function toJsonRegionRequest(m: RegionRequestInit, _lists?: ListsToJson): JsonObject {
  const json: JsonObject = {}
  if (m.name !== undefined && m.name !== '') json['name'] = m.name
  return json
}

export function fromJsonRegionRequest(json: unknown, depth = 0): RegionRequest {
  const from = fromObject(json, 'keelson.admin.RegionRequest', depth)

  return {
    name: fromText(pick(from, 'name', 'name'), 'keelson.admin.RegionRequest.name'),
  }
}

export interface RegionsResponse {
  /** Sorted by name. */
  readonly regions: readonly Region[]
}

/** To be encoded: what is missing has its default. */
export interface RegionsResponseInit {
  readonly regions?: readonly RegionInit[] | undefined
}

export const RegionsResponse: Codec<RegionsResponse, RegionsResponseInit> = {
  typeName: 'keelson.admin.RegionsResponse',
  encode(message, headroom = 0) {
    rewind()
    const end = headroom + sizeRegionsResponse(message)
    rewind()
    const buffer = allocate(end, headroom)
    checkEnd(writeRegionsResponse(message, buffer, headroom), end)
    return buffer
  },
  size(message) {
    rewind()
    return sizeRegionsResponse(message)
  },
  encodeInto(message, buffer, at) {
    rewind()
    const end = at + sizeRegionsResponse(message)
    checkRoom(buffer, at, end)
    rewind()
    checkEnd(writeRegionsResponse(message, buffer, at), end)
    return end
  },
  decode(buffer, start = 0, end = buffer.length) {
    return readRegionsResponse(new Reader(buffer, start, end))
  },
  create: createRegionsResponse,
  toJson: toJsonRegionsResponse,
  fromJson: (json) => fromJsonRegionsResponse(json),
}

export function sizeRegionsResponse(m: RegionsResponseInit): number {
  let bytes = 0
  if (m.regions !== undefined) {
    for (const item of m.regions) {
      bytes += 1 + keep(reserve(), sizeRegion(item))
    }
  }
  return bytes
}

export function writeRegionsResponse(m: RegionsResponseInit, buffer: Buffer, start: number): number {
  let at = start
  if (m.regions !== undefined) {
    for (const item of m.regions) {
      buffer[at++] = 10
      at = writeKept(buffer, at)
      at = writeRegion(item, buffer, at)
    }
  }
  return at
}

const fieldsOfRegionsResponse: FieldNames = { 1: 'regions' }

export function readRegionsResponse(r: Reader): RegionsResponse {
  const regions: Region[] = []

  while (r.position < r.end) {
    const tag = r.tag()
    switch (tag) {
      case 10: {
        const outer = r.enter()
        regions.push(readRegion(r))
        r.leave(outer)
        break
      }
      default:
        r.skip(tag, 'keelson.admin.RegionsResponse', fieldsOfRegionsResponse)
    }
  }
  return { regions }
}

export function createRegionsResponse(init?: RegionsResponseInit): RegionsResponse {
  return {
    regions: init?.regions?.map((item) => createRegion(item)) ?? [],
  }
}

export function toJsonRegionsResponse(m: RegionsResponseInit, lists: ListsToJson = eagerLists): JsonObject {
  const json: JsonObject = {}
  if (m.regions !== undefined && m.regions.length > 0)
    json['regions'] = lists(m.regions, (item) => toJsonRegion(item, lists))
  return json
}

export function fromJsonRegionsResponse(json: unknown, depth = 0): RegionsResponse {
  const from = fromObject(json, 'keelson.admin.RegionsResponse', depth)

  return {
    regions: fromList(pick(from, 'regions', 'regions'), 'keelson.admin.RegionsResponse.regions', (item) =>
      fromJsonRegion(item, depth + 1),
    ),
  }
}

export interface Region {
  readonly name: string
  /** leader, voter, learner or leaving. */
  readonly role: string
  /** The region leader, or 0 if none has announced itself within a global election timeout. */
  readonly speaker: bigint
  /** The region's last announced commit index in the global log. */
  readonly commit: number
  readonly members: readonly RegionMember[]
}

/** To be encoded: what is missing has its default. */
export interface RegionInit {
  readonly name?: string | undefined
  readonly role?: string | undefined
  readonly speaker?: bigint | undefined
  readonly commit?: number | undefined
  readonly members?: readonly RegionMemberInit[] | undefined
}

export const Region: Codec<Region, RegionInit> = {
  typeName: 'keelson.admin.Region',
  encode(message, headroom = 0) {
    rewind()
    const end = headroom + sizeRegion(message)
    rewind()
    const buffer = allocate(end, headroom)
    checkEnd(writeRegion(message, buffer, headroom), end)
    return buffer
  },
  size(message) {
    rewind()
    return sizeRegion(message)
  },
  encodeInto(message, buffer, at) {
    rewind()
    const end = at + sizeRegion(message)
    checkRoom(buffer, at, end)
    rewind()
    checkEnd(writeRegion(message, buffer, at), end)
    return end
  },
  decode(buffer, start = 0, end = buffer.length) {
    return readRegion(new Reader(buffer, start, end))
  },
  create: createRegion,
  toJson: toJsonRegion,
  fromJson: (json) => fromJsonRegion(json),
}

export function sizeRegion(m: RegionInit): number {
  let bytes = 0
  if (m.name !== undefined && m.name !== '') {
    bytes += 1 + sizeUtf8(m.name)
  }
  if (m.role !== undefined && m.role !== '') {
    bytes += 1 + sizeUtf8(m.role)
  }
  if (m.speaker !== undefined && m.speaker !== 0n) {
    bytes += 1 + sizeBigint(m.speaker)
  }
  if (m.commit !== undefined && m.commit !== 0) {
    bytes += 1 + sizeNumber(m.commit)
  }
  if (m.members !== undefined) {
    for (const item of m.members) {
      bytes += 1 + keep(reserve(), sizeRegionMember(item))
    }
  }
  return bytes
}

export function writeRegion(m: RegionInit, buffer: Buffer, start: number): number {
  let at = start
  if (m.name !== undefined && m.name !== '') {
    buffer[at++] = 10
    at = writeUtf8(buffer, at, m.name)
  }
  if (m.role !== undefined && m.role !== '') {
    buffer[at++] = 18
    at = writeUtf8(buffer, at, m.role)
  }
  if (m.speaker !== undefined && m.speaker !== 0n) {
    buffer[at++] = 24
    at = writeBigint(buffer, at, m.speaker)
  }
  if (m.commit !== undefined && m.commit !== 0) {
    buffer[at++] = 32
    at = writeNumber(buffer, at, m.commit)
  }
  if (m.members !== undefined) {
    for (const item of m.members) {
      buffer[at++] = 42
      at = writeKept(buffer, at)
      at = writeRegionMember(item, buffer, at)
    }
  }
  return at
}

const fieldsOfRegion: FieldNames = { 1: 'name', 2: 'role', 3: 'speaker', 4: 'commit', 5: 'members' }

export function readRegion(r: Reader): Region {
  let name: string = ''
  let role: string = ''
  let speaker: bigint = 0n
  let commit: number = 0
  const members: RegionMember[] = []

  while (r.position < r.end) {
    const tag = r.tag()
    switch (tag) {
      case 10:
        name = r.utf8()
        break
      case 18:
        role = r.utf8()
        break
      case 24:
        speaker = r.uint64()
        break
      case 32:
        commit = r.uint64Number()
        break
      case 42: {
        const outer = r.enter()
        members.push(readRegionMember(r))
        r.leave(outer)
        break
      }
      default:
        r.skip(tag, 'keelson.admin.Region', fieldsOfRegion)
    }
  }
  return { name, role, speaker, commit, members }
}

export function createRegion(init?: RegionInit): Region {
  return {
    name: init?.name ?? '',
    role: init?.role ?? '',
    speaker: init?.speaker ?? 0n,
    commit: init?.commit ?? 0,
    members: init?.members?.map((item) => createRegionMember(item)) ?? [],
  }
}

export function toJsonRegion(m: RegionInit, lists: ListsToJson = eagerLists): JsonObject {
  const json: JsonObject = {}
  if (m.name !== undefined && m.name !== '') json['name'] = m.name
  if (m.role !== undefined && m.role !== '') json['role'] = m.role
  if (m.speaker !== undefined && m.speaker !== 0n) json['speaker'] = String(m.speaker)
  if (m.commit !== undefined && m.commit !== 0) json['commit'] = String(m.commit)
  if (m.members !== undefined && m.members.length > 0)
    json['members'] = lists(m.members, (item) => toJsonRegionMember(item, lists))
  return json
}

export function fromJsonRegion(json: unknown, depth = 0): Region {
  const from = fromObject(json, 'keelson.admin.Region', depth)

  return {
    name: fromText(pick(from, 'name', 'name'), 'keelson.admin.Region.name'),
    role: fromText(pick(from, 'role', 'role'), 'keelson.admin.Region.role'),
    speaker: fromUint64(pick(from, 'speaker', 'speaker'), 'keelson.admin.Region.speaker'),
    commit: fromUint64Number(pick(from, 'commit', 'commit'), 'keelson.admin.Region.commit'),
    members: fromList(pick(from, 'members', 'members'), 'keelson.admin.Region.members', (item) =>
      fromJsonRegionMember(item, depth + 1),
    ),
  }
}

export interface RegionMember {
  readonly id: bigint
  readonly name: string
  readonly peerUrls: readonly string[]
}

/** To be encoded: what is missing has its default. */
export interface RegionMemberInit {
  readonly id?: bigint | undefined
  readonly name?: string | undefined
  readonly peerUrls?: readonly string[] | undefined
}

export const RegionMember: Codec<RegionMember, RegionMemberInit> = {
  typeName: 'keelson.admin.RegionMember',
  encode(message, headroom = 0) {
    rewind()
    const end = headroom + sizeRegionMember(message)
    rewind()
    const buffer = allocate(end, headroom)
    checkEnd(writeRegionMember(message, buffer, headroom), end)
    return buffer
  },
  size(message) {
    rewind()
    return sizeRegionMember(message)
  },
  encodeInto(message, buffer, at) {
    rewind()
    const end = at + sizeRegionMember(message)
    checkRoom(buffer, at, end)
    rewind()
    checkEnd(writeRegionMember(message, buffer, at), end)
    return end
  },
  decode(buffer, start = 0, end = buffer.length) {
    return readRegionMember(new Reader(buffer, start, end))
  },
  create: createRegionMember,
  toJson: toJsonRegionMember,
  fromJson: (json) => fromJsonRegionMember(json),
}

export function sizeRegionMember(m: RegionMemberInit): number {
  let bytes = 0
  if (m.id !== undefined && m.id !== 0n) {
    bytes += 1 + sizeBigint(m.id)
  }
  if (m.name !== undefined && m.name !== '') {
    bytes += 1 + sizeUtf8(m.name)
  }
  if (m.peerUrls !== undefined) {
    for (const item of m.peerUrls) {
      bytes += 1 + sizeUtf8(item)
    }
  }
  return bytes
}

export function writeRegionMember(m: RegionMemberInit, buffer: Buffer, start: number): number {
  let at = start
  if (m.id !== undefined && m.id !== 0n) {
    buffer[at++] = 8
    at = writeBigint(buffer, at, m.id)
  }
  if (m.name !== undefined && m.name !== '') {
    buffer[at++] = 18
    at = writeUtf8(buffer, at, m.name)
  }
  if (m.peerUrls !== undefined) {
    for (const item of m.peerUrls) {
      buffer[at++] = 26
      at = writeUtf8(buffer, at, item)
    }
  }
  return at
}

const fieldsOfRegionMember: FieldNames = { 1: 'id', 2: 'name', 3: 'peer_urls' }

export function readRegionMember(r: Reader): RegionMember {
  let id: bigint = 0n
  let name: string = ''
  const peerUrls: string[] = []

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
        peerUrls.push(r.utf8())
        break
      default:
        r.skip(tag, 'keelson.admin.RegionMember', fieldsOfRegionMember)
    }
  }
  return { id, name, peerUrls }
}

export function createRegionMember(init?: RegionMemberInit): RegionMember {
  return {
    id: init?.id ?? 0n,
    name: init?.name ?? '',
    peerUrls: [...(init?.peerUrls ?? [])],
  }
}

export function toJsonRegionMember(m: RegionMemberInit, _lists?: ListsToJson): JsonObject {
  const json: JsonObject = {}
  if (m.id !== undefined && m.id !== 0n) json['id'] = String(m.id)
  if (m.name !== undefined && m.name !== '') json['name'] = m.name
  if (m.peerUrls !== undefined && m.peerUrls.length > 0) json['peer_urls'] = m.peerUrls.map((item) => item)
  return json
}

export function fromJsonRegionMember(json: unknown, depth = 0): RegionMember {
  const from = fromObject(json, 'keelson.admin.RegionMember', depth)

  return {
    id: fromUint64(pick(from, 'id', 'id'), 'keelson.admin.RegionMember.id'),
    name: fromText(pick(from, 'name', 'name'), 'keelson.admin.RegionMember.name'),
    peerUrls: fromList(pick(from, 'peer_urls', 'peerUrls'), 'keelson.admin.RegionMember.peer_urls', fromText),
  }
}

export const RegionsService = {
  name: 'keelson.admin.Regions',
  methods: {
    /** Lists the regions as known to the responding member. Does not need a quorum. */
    regionList: {
      name: 'RegionList',
      path: '/keelson.admin.Regions/RegionList',
      requestStream: false,
      responseStream: false,
      request: RegionListRequest,
      response: RegionsResponse,
      rest: [],
    },
    /** Adds a non-voting region. Its members are learners. */
    regionAdd: {
      name: 'RegionAdd',
      path: '/keelson.admin.Regions/RegionAdd',
      requestStream: false,
      responseStream: false,
      request: RegionAddRequest,
      response: RegionsResponse,
      rest: [],
    },
    /** Promotes a region that has caught up to a voter. */
    regionPromote: {
      name: 'RegionPromote',
      path: '/keelson.admin.Regions/RegionPromote',
      requestStream: false,
      responseStream: false,
      request: RegionRequest,
      response: RegionsResponse,
      rest: [],
    },
    /** Removes a region and all its members. */
    regionRemove: {
      name: 'RegionRemove',
      path: '/keelson.admin.Regions/RegionRemove',
      requestStream: false,
      responseStream: false,
      request: RegionRequest,
      response: RegionsResponse,
      rest: [],
    },
  },
} as const satisfies ServiceDefinition
