// Made by `npm run generate -- proto` from proto/: do not edit.

import {
  createMember,
  fromJsonMember,
  Member,
  type MemberInit,
  readMember,
  sizeMember,
  toJsonMember,
  writeMember,
} from '../etcdserverpb/cluster.ts'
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
  createStatusResponse,
  fromJsonStatusResponse,
  readStatusResponse,
  StatusResponse,
  type StatusResponseInit,
  sizeStatusResponse,
  toJsonStatusResponse,
  writeStatusResponse,
} from '../etcdserverpb/maintenance.ts'
import { type Codec, eagerLists, type JsonObject, type ListsToJson } from '../runtime/codec.ts'
import { fromBool, fromList, fromObject, fromText, fromUint32, fromUint64, optional, pick } from '../runtime/json.ts'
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
  sizeUint32,
  sizeUtf8,
  writeBigint,
  writeBool,
  writeKept,
  writeUint32,
  writeUtf8,
} from '../runtime/writer.ts'

export type MemberReportsRequest = Readonly<Record<string, never>>
export type MemberReportsRequestInit = MemberReportsRequest

export const MemberReportsRequest: Codec<MemberReportsRequest, MemberReportsRequestInit> = {
  typeName: 'keelson.diagnostics.MemberReportsRequest',
  encode(message, headroom = 0) {
    rewind()
    const end = headroom + sizeMemberReportsRequest(message)
    rewind()
    const buffer = allocate(end, headroom)
    checkEnd(writeMemberReportsRequest(message, buffer, headroom), end)
    return buffer
  },
  size(message) {
    rewind()
    return sizeMemberReportsRequest(message)
  },
  encodeInto(message, buffer, at) {
    rewind()
    const end = at + sizeMemberReportsRequest(message)
    checkRoom(buffer, at, end)
    rewind()
    checkEnd(writeMemberReportsRequest(message, buffer, at), end)
    return end
  },
  decode(buffer, start = 0, end = buffer.length) {
    return readMemberReportsRequest(new Reader(buffer, start, end))
  },
  create: createMemberReportsRequest,
  toJson: toJsonMemberReportsRequest,
  fromJson: (json) => fromJsonMemberReportsRequest(json),
}

export function sizeMemberReportsRequest(_: MemberReportsRequestInit): number {
  return 0
}

export function writeMemberReportsRequest(_: MemberReportsRequestInit, _buffer: Buffer, at: number): number {
  return at
}

export function readMemberReportsRequest(r: Reader, _earlier?: MemberReportsRequest): MemberReportsRequest {
  while (r.position < r.end) r.skip(r.tag(), 'keelson.diagnostics.MemberReportsRequest', {})
  return {}
}

export function createMemberReportsRequest(_?: MemberReportsRequestInit): MemberReportsRequest {
  return {}
}

export function toJsonMemberReportsRequest(_: MemberReportsRequestInit, _lists?: ListsToJson): JsonObject {
  return {}
}

export function fromJsonMemberReportsRequest(json: unknown, depth = 0): MemberReportsRequest {
  fromObject(json, 'keelson.diagnostics.MemberReportsRequest', depth)
  return {}
}

export interface MemberReportsResponse {
  readonly header: ResponseHeader | undefined
  readonly reports: readonly MemberReport[]
}

/** To be encoded: what is missing has its default. */
export interface MemberReportsResponseInit {
  readonly header?: ResponseHeaderInit | undefined
  readonly reports?: readonly MemberReportInit[] | undefined
}

export const MemberReportsResponse: Codec<MemberReportsResponse, MemberReportsResponseInit> = {
  typeName: 'keelson.diagnostics.MemberReportsResponse',
  encode(message, headroom = 0) {
    rewind()
    const end = headroom + sizeMemberReportsResponse(message)
    rewind()
    const buffer = allocate(end, headroom)
    checkEnd(writeMemberReportsResponse(message, buffer, headroom), end)
    return buffer
  },
  size(message) {
    rewind()
    return sizeMemberReportsResponse(message)
  },
  encodeInto(message, buffer, at) {
    rewind()
    const end = at + sizeMemberReportsResponse(message)
    checkRoom(buffer, at, end)
    rewind()
    checkEnd(writeMemberReportsResponse(message, buffer, at), end)
    return end
  },
  decode(buffer, start = 0, end = buffer.length) {
    return readMemberReportsResponse(new Reader(buffer, start, end))
  },
  create: createMemberReportsResponse,
  toJson: toJsonMemberReportsResponse,
  fromJson: (json) => fromJsonMemberReportsResponse(json),
}

export function sizeMemberReportsResponse(m: MemberReportsResponseInit): number {
  let bytes = 0
  if (m.header !== undefined) {
    bytes += 1 + keep(reserve(), sizeResponseHeader(m.header))
  }
  if (m.reports !== undefined) {
    for (const item of m.reports) {
      bytes += 1 + keep(reserve(), sizeMemberReport(item))
    }
  }
  return bytes
}

export function writeMemberReportsResponse(m: MemberReportsResponseInit, buffer: Buffer, start: number): number {
  let at = start
  if (m.header !== undefined) {
    buffer[at++] = 10
    at = writeKept(buffer, at)
    at = writeResponseHeader(m.header, buffer, at)
  }
  if (m.reports !== undefined) {
    for (const item of m.reports) {
      buffer[at++] = 18
      at = writeKept(buffer, at)
      at = writeMemberReport(item, buffer, at)
    }
  }
  return at
}

const fieldsOfMemberReportsResponse: FieldNames = { 1: 'header', 2: 'reports' }

export function readMemberReportsResponse(r: Reader): MemberReportsResponse {
  let header: ResponseHeader | undefined
  const reports: MemberReport[] = []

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
        reports.push(readMemberReport(r))
        r.leave(outer)
        break
      }
      default:
        r.skip(tag, 'keelson.diagnostics.MemberReportsResponse', fieldsOfMemberReportsResponse)
    }
  }
  return { header, reports }
}

export function createMemberReportsResponse(init?: MemberReportsResponseInit): MemberReportsResponse {
  return {
    header: init?.header === undefined ? undefined : createResponseHeader(init.header),
    reports: init?.reports?.map((item) => createMemberReport(item)) ?? [],
  }
}

export function toJsonMemberReportsResponse(m: MemberReportsResponseInit, lists: ListsToJson = eagerLists): JsonObject {
  const json: JsonObject = {}
  if (m.header !== undefined) json['header'] = toJsonResponseHeader(m.header, lists)
  if (m.reports !== undefined && m.reports.length > 0)
    json['reports'] = lists(m.reports, (item) => toJsonMemberReport(item, lists))
  return json
}

export function fromJsonMemberReportsResponse(json: unknown, depth = 0): MemberReportsResponse {
  const from = fromObject(json, 'keelson.diagnostics.MemberReportsResponse', depth)

  return {
    header: optional(pick(from, 'header', 'header'), (value) => fromJsonResponseHeader(value, depth + 1)),
    reports: fromList(pick(from, 'reports', 'reports'), 'keelson.diagnostics.MemberReportsResponse.reports', (item) =>
      fromJsonMemberReport(item, depth + 1),
    ),
  }
}

export interface MemberReport {
  readonly member: Member | undefined
  /** Unset if the member did not report. */
  readonly status: StatusResponse | undefined
  /** Why the member did not report. */
  readonly error: string
  /** The member is connected to the one that asked, but did not report: it is stalled, or has no state. */
  readonly unresponsive: boolean
  /** The member cannot report because its state is damaged, but it votes. */
  readonly halted: boolean
  /** The metrics that `keelsonctl doctor` checks, in the Prometheus text format. They may be 30 seconds old. */
  readonly metrics: string
  readonly links: readonly PeerLink[]
  /** Unset until the member has measured its load. */
  readonly recent: RecentLoad | undefined
}

/** To be encoded: what is missing has its default. */
export interface MemberReportInit {
  readonly member?: MemberInit | undefined
  readonly status?: StatusResponseInit | undefined
  readonly error?: string | undefined
  readonly unresponsive?: boolean | undefined
  readonly halted?: boolean | undefined
  readonly metrics?: string | undefined
  readonly links?: readonly PeerLinkInit[] | undefined
  readonly recent?: RecentLoadInit | undefined
}

export const MemberReport: Codec<MemberReport, MemberReportInit> = {
  typeName: 'keelson.diagnostics.MemberReport',
  encode(message, headroom = 0) {
    rewind()
    const end = headroom + sizeMemberReport(message)
    rewind()
    const buffer = allocate(end, headroom)
    checkEnd(writeMemberReport(message, buffer, headroom), end)
    return buffer
  },
  size(message) {
    rewind()
    return sizeMemberReport(message)
  },
  encodeInto(message, buffer, at) {
    rewind()
    const end = at + sizeMemberReport(message)
    checkRoom(buffer, at, end)
    rewind()
    checkEnd(writeMemberReport(message, buffer, at), end)
    return end
  },
  decode(buffer, start = 0, end = buffer.length) {
    return readMemberReport(new Reader(buffer, start, end))
  },
  create: createMemberReport,
  toJson: toJsonMemberReport,
  fromJson: (json) => fromJsonMemberReport(json),
}

export function sizeMemberReport(m: MemberReportInit): number {
  let bytes = 0
  if (m.member !== undefined) {
    bytes += 1 + keep(reserve(), sizeMember(m.member))
  }
  if (m.status !== undefined) {
    bytes += 1 + keep(reserve(), sizeStatusResponse(m.status))
  }
  if (m.error !== undefined && m.error !== '') {
    bytes += 1 + sizeUtf8(m.error)
  }
  if (m.unresponsive !== undefined && m.unresponsive) {
    bytes += 1 + 1
  }
  if (m.halted !== undefined && m.halted) {
    bytes += 1 + 1
  }
  if (m.metrics !== undefined && m.metrics !== '') {
    bytes += 1 + sizeUtf8(m.metrics)
  }
  if (m.links !== undefined) {
    for (const item of m.links) {
      bytes += 1 + keep(reserve(), sizePeerLink(item))
    }
  }
  if (m.recent !== undefined) {
    bytes += 1 + keep(reserve(), sizeRecentLoad(m.recent))
  }
  return bytes
}

export function writeMemberReport(m: MemberReportInit, buffer: Buffer, start: number): number {
  let at = start
  if (m.member !== undefined) {
    buffer[at++] = 10
    at = writeKept(buffer, at)
    at = writeMember(m.member, buffer, at)
  }
  if (m.status !== undefined) {
    buffer[at++] = 18
    at = writeKept(buffer, at)
    at = writeStatusResponse(m.status, buffer, at)
  }
  if (m.error !== undefined && m.error !== '') {
    buffer[at++] = 26
    at = writeUtf8(buffer, at, m.error)
  }
  if (m.unresponsive !== undefined && m.unresponsive) {
    buffer[at++] = 32
    at = writeBool(buffer, at, m.unresponsive)
  }
  if (m.halted !== undefined && m.halted) {
    buffer[at++] = 40
    at = writeBool(buffer, at, m.halted)
  }
  if (m.metrics !== undefined && m.metrics !== '') {
    buffer[at++] = 50
    at = writeUtf8(buffer, at, m.metrics)
  }
  if (m.links !== undefined) {
    for (const item of m.links) {
      buffer[at++] = 58
      at = writeKept(buffer, at)
      at = writePeerLink(item, buffer, at)
    }
  }
  if (m.recent !== undefined) {
    buffer[at++] = 66
    at = writeKept(buffer, at)
    at = writeRecentLoad(m.recent, buffer, at)
  }
  return at
}

const fieldsOfMemberReport: FieldNames = {
  1: 'member',
  2: 'status',
  3: 'error',
  4: 'unresponsive',
  5: 'halted',
  6: 'metrics',
  7: 'links',
  8: 'recent',
}

export function readMemberReport(r: Reader): MemberReport {
  let member: Member | undefined
  let status: StatusResponse | undefined
  let error: string = ''
  let unresponsive: boolean = false
  let halted: boolean = false
  let metrics: string = ''
  const links: PeerLink[] = []
  let recent: RecentLoad | undefined

  while (r.position < r.end) {
    const tag = r.tag()
    switch (tag) {
      case 10: {
        const outer = r.enter()
        member = readMember(r, member)
        r.leave(outer)
        break
      }
      case 18: {
        const outer = r.enter()
        status = readStatusResponse(r, status)
        r.leave(outer)
        break
      }
      case 26:
        error = r.utf8()
        break
      case 32:
        unresponsive = r.bool()
        break
      case 40:
        halted = r.bool()
        break
      case 50:
        metrics = r.utf8()
        break
      case 58: {
        const outer = r.enter()
        links.push(readPeerLink(r))
        r.leave(outer)
        break
      }
      case 66: {
        const outer = r.enter()
        recent = readRecentLoad(r, recent)
        r.leave(outer)
        break
      }
      default:
        r.skip(tag, 'keelson.diagnostics.MemberReport', fieldsOfMemberReport)
    }
  }
  return { member, status, error, unresponsive, halted, metrics, links, recent }
}

export function createMemberReport(init?: MemberReportInit): MemberReport {
  return {
    member: init?.member === undefined ? undefined : createMember(init.member),
    status: init?.status === undefined ? undefined : createStatusResponse(init.status),
    error: init?.error ?? '',
    unresponsive: init?.unresponsive ?? false,
    halted: init?.halted ?? false,
    metrics: init?.metrics ?? '',
    links: init?.links?.map((item) => createPeerLink(item)) ?? [],
    recent: init?.recent === undefined ? undefined : createRecentLoad(init.recent),
  }
}

export function toJsonMemberReport(m: MemberReportInit, lists: ListsToJson = eagerLists): JsonObject {
  const json: JsonObject = {}
  if (m.member !== undefined) json['member'] = toJsonMember(m.member, lists)
  if (m.status !== undefined) json['status'] = toJsonStatusResponse(m.status, lists)
  if (m.error !== undefined && m.error !== '') json['error'] = m.error
  if (m.unresponsive !== undefined && m.unresponsive) json['unresponsive'] = m.unresponsive
  if (m.halted !== undefined && m.halted) json['halted'] = m.halted
  if (m.metrics !== undefined && m.metrics !== '') json['metrics'] = m.metrics
  if (m.links !== undefined && m.links.length > 0) json['links'] = lists(m.links, (item) => toJsonPeerLink(item, lists))
  if (m.recent !== undefined) json['recent'] = toJsonRecentLoad(m.recent, lists)
  return json
}

export function fromJsonMemberReport(json: unknown, depth = 0): MemberReport {
  const from = fromObject(json, 'keelson.diagnostics.MemberReport', depth)

  return {
    member: optional(pick(from, 'member', 'member'), (value) => fromJsonMember(value, depth + 1)),
    status: optional(pick(from, 'status', 'status'), (value) => fromJsonStatusResponse(value, depth + 1)),
    error: fromText(pick(from, 'error', 'error'), 'keelson.diagnostics.MemberReport.error'),
    unresponsive: fromBool(pick(from, 'unresponsive', 'unresponsive'), 'keelson.diagnostics.MemberReport.unresponsive'),
    halted: fromBool(pick(from, 'halted', 'halted'), 'keelson.diagnostics.MemberReport.halted'),
    metrics: fromText(pick(from, 'metrics', 'metrics'), 'keelson.diagnostics.MemberReport.metrics'),
    links: fromList(pick(from, 'links', 'links'), 'keelson.diagnostics.MemberReport.links', (item) =>
      fromJsonPeerLink(item, depth + 1),
    ),
    recent: optional(pick(from, 'recent', 'recent'), (value) => fromJsonRecentLoad(value, depth + 1)),
  }
}

/** A member's measurements of about the last minute. */
export interface RecentLoad {
  readonly diskSyncs: number
  readonly diskP99Micros: number
  readonly eventLoopPercent: number
}

/** To be encoded: what is missing has its default. */
export interface RecentLoadInit {
  readonly diskSyncs?: number | undefined
  readonly diskP99Micros?: number | undefined
  readonly eventLoopPercent?: number | undefined
}

export const RecentLoad: Codec<RecentLoad, RecentLoadInit> = {
  typeName: 'keelson.diagnostics.RecentLoad',
  encode(message, headroom = 0) {
    rewind()
    const end = headroom + sizeRecentLoad(message)
    rewind()
    const buffer = allocate(end, headroom)
    checkEnd(writeRecentLoad(message, buffer, headroom), end)
    return buffer
  },
  size(message) {
    rewind()
    return sizeRecentLoad(message)
  },
  encodeInto(message, buffer, at) {
    rewind()
    const end = at + sizeRecentLoad(message)
    checkRoom(buffer, at, end)
    rewind()
    checkEnd(writeRecentLoad(message, buffer, at), end)
    return end
  },
  decode(buffer, start = 0, end = buffer.length) {
    return readRecentLoad(new Reader(buffer, start, end))
  },
  create: createRecentLoad,
  toJson: toJsonRecentLoad,
  fromJson: (json) => fromJsonRecentLoad(json),
}

export function sizeRecentLoad(m: RecentLoadInit): number {
  let bytes = 0
  if (m.diskSyncs !== undefined && m.diskSyncs !== 0) {
    bytes += 1 + sizeUint32(m.diskSyncs)
  }
  if (m.diskP99Micros !== undefined && m.diskP99Micros !== 0) {
    bytes += 1 + sizeUint32(m.diskP99Micros)
  }
  if (m.eventLoopPercent !== undefined && m.eventLoopPercent !== 0) {
    bytes += 1 + sizeUint32(m.eventLoopPercent)
  }
  return bytes
}

export function writeRecentLoad(m: RecentLoadInit, buffer: Buffer, start: number): number {
  let at = start
  if (m.diskSyncs !== undefined && m.diskSyncs !== 0) {
    buffer[at++] = 8
    at = writeUint32(buffer, at, m.diskSyncs)
  }
  if (m.diskP99Micros !== undefined && m.diskP99Micros !== 0) {
    buffer[at++] = 16
    at = writeUint32(buffer, at, m.diskP99Micros)
  }
  if (m.eventLoopPercent !== undefined && m.eventLoopPercent !== 0) {
    buffer[at++] = 24
    at = writeUint32(buffer, at, m.eventLoopPercent)
  }
  return at
}

const fieldsOfRecentLoad: FieldNames = { 1: 'disk_syncs', 2: 'disk_p99_micros', 3: 'event_loop_percent' }

/** A field that comes twice continues the message that came first: `earlier`. */
export function readRecentLoad(r: Reader, earlier?: RecentLoad): RecentLoad {
  let diskSyncs: number = 0
  let diskP99Micros: number = 0
  let eventLoopPercent: number = 0
  if (earlier !== undefined) {
    diskSyncs = earlier.diskSyncs
    diskP99Micros = earlier.diskP99Micros
    eventLoopPercent = earlier.eventLoopPercent
  }
  while (r.position < r.end) {
    const tag = r.tag()
    switch (tag) {
      case 8:
        diskSyncs = r.uint32()
        break
      case 16:
        diskP99Micros = r.uint32()
        break
      case 24:
        eventLoopPercent = r.uint32()
        break
      default:
        r.skip(tag, 'keelson.diagnostics.RecentLoad', fieldsOfRecentLoad)
    }
  }
  return { diskSyncs, diskP99Micros, eventLoopPercent }
}

export function createRecentLoad(init?: RecentLoadInit): RecentLoad {
  return {
    diskSyncs: init?.diskSyncs ?? 0,
    diskP99Micros: init?.diskP99Micros ?? 0,
    eventLoopPercent: init?.eventLoopPercent ?? 0,
  }
}

export function toJsonRecentLoad(m: RecentLoadInit, _lists?: ListsToJson): JsonObject {
  const json: JsonObject = {}
  if (m.diskSyncs !== undefined && m.diskSyncs !== 0) json['disk_syncs'] = m.diskSyncs
  if (m.diskP99Micros !== undefined && m.diskP99Micros !== 0) json['disk_p99_micros'] = m.diskP99Micros
  if (m.eventLoopPercent !== undefined && m.eventLoopPercent !== 0) json['event_loop_percent'] = m.eventLoopPercent
  return json
}

export function fromJsonRecentLoad(json: unknown, depth = 0): RecentLoad {
  const from = fromObject(json, 'keelson.diagnostics.RecentLoad', depth)

  return {
    diskSyncs: fromUint32(pick(from, 'disk_syncs', 'diskSyncs'), 'keelson.diagnostics.RecentLoad.disk_syncs'),
    diskP99Micros: fromUint32(
      pick(from, 'disk_p99_micros', 'diskP99Micros'),
      'keelson.diagnostics.RecentLoad.disk_p99_micros',
    ),
    eventLoopPercent: fromUint32(
      pick(from, 'event_loop_percent', 'eventLoopPercent'),
      'keelson.diagnostics.RecentLoad.event_loop_percent',
    ),
  }
}

/** The reporting member's connection to one of its peers. */
export interface PeerLink {
  readonly id: bigint
  readonly connected: boolean
}

/** To be encoded: what is missing has its default. */
export interface PeerLinkInit {
  readonly id?: bigint | undefined
  readonly connected?: boolean | undefined
}

export const PeerLink: Codec<PeerLink, PeerLinkInit> = {
  typeName: 'keelson.diagnostics.PeerLink',
  encode(message, headroom = 0) {
    rewind()
    const end = headroom + sizePeerLink(message)
    rewind()
    const buffer = allocate(end, headroom)
    checkEnd(writePeerLink(message, buffer, headroom), end)
    return buffer
  },
  size(message) {
    rewind()
    return sizePeerLink(message)
  },
  encodeInto(message, buffer, at) {
    rewind()
    const end = at + sizePeerLink(message)
    checkRoom(buffer, at, end)
    rewind()
    checkEnd(writePeerLink(message, buffer, at), end)
    return end
  },
  decode(buffer, start = 0, end = buffer.length) {
    return readPeerLink(new Reader(buffer, start, end))
  },
  create: createPeerLink,
  toJson: toJsonPeerLink,
  fromJson: (json) => fromJsonPeerLink(json),
}

export function sizePeerLink(m: PeerLinkInit): number {
  let bytes = 0
  if (m.id !== undefined && m.id !== 0n) {
    bytes += 1 + sizeBigint(m.id)
  }
  if (m.connected !== undefined && m.connected) {
    bytes += 1 + 1
  }
  return bytes
}

export function writePeerLink(m: PeerLinkInit, buffer: Buffer, start: number): number {
  let at = start
  if (m.id !== undefined && m.id !== 0n) {
    buffer[at++] = 8
    at = writeBigint(buffer, at, m.id)
  }
  if (m.connected !== undefined && m.connected) {
    buffer[at++] = 16
    at = writeBool(buffer, at, m.connected)
  }
  return at
}

const fieldsOfPeerLink: FieldNames = { 1: 'id', 2: 'connected' }

export function readPeerLink(r: Reader): PeerLink {
  let id: bigint = 0n
  let connected: boolean = false

  while (r.position < r.end) {
    const tag = r.tag()
    switch (tag) {
      case 8:
        id = r.uint64()
        break
      case 16:
        connected = r.bool()
        break
      default:
        r.skip(tag, 'keelson.diagnostics.PeerLink', fieldsOfPeerLink)
    }
  }
  return { id, connected }
}

export function createPeerLink(init?: PeerLinkInit): PeerLink {
  return {
    id: init?.id ?? 0n,
    connected: init?.connected ?? false,
  }
}

export function toJsonPeerLink(m: PeerLinkInit, _lists?: ListsToJson): JsonObject {
  const json: JsonObject = {}
  if (m.id !== undefined && m.id !== 0n) json['id'] = String(m.id)
  if (m.connected !== undefined && m.connected) json['connected'] = m.connected
  return json
}

export function fromJsonPeerLink(json: unknown, depth = 0): PeerLink {
  const from = fromObject(json, 'keelson.diagnostics.PeerLink', depth)

  return {
    id: fromUint64(pick(from, 'id', 'id'), 'keelson.diagnostics.PeerLink.id'),
    connected: fromBool(pick(from, 'connected', 'connected'), 'keelson.diagnostics.PeerLink.connected'),
  }
}

/** Lets a client that reaches only one member inspect all of them. Any user may call it. */
export const DiagnosticsService = {
  name: 'keelson.diagnostics.Diagnostics',
  methods: {
    /**
     * The member that receives the call asks every member for its report over the peer port, as its console does. No quorum is needed.
     * A member that does not respond within two seconds has no `status`, and the call still succeeds.
     */
    memberReports: {
      name: 'MemberReports',
      path: '/keelson.diagnostics.Diagnostics/MemberReports',
      requestStream: false,
      responseStream: false,
      request: MemberReportsRequest,
      response: MemberReportsResponse,
      rest: ['/v3/diagnostics/members'],
    },
  },
} as const satisfies ServiceDefinition
