// Made by `npm run generate -- proto` from proto/: do not edit.
/** A replica follows another cluster, the source, revision for revision. See src/server/replica/README.md. */

import {
  createRole,
  createUser,
  fromJsonRole,
  fromJsonUser,
  Role,
  type RoleInit,
  readRole,
  readUser,
  sizeRole,
  sizeUser,
  toJsonRole,
  toJsonUser,
  User,
  type UserInit,
  writeRole,
  writeUser,
} from '../authpb/auth.ts'
import {
  createEvent,
  Event,
  type EventInit,
  fromJsonEvent,
  readEvent,
  sizeEvent,
  toJsonEvent,
  writeEvent,
} from '../mvccpb/kv.ts'
import { type Codec, eagerLists, type JsonObject, type ListsToJson } from '../runtime/codec.ts'
import {
  fromBool,
  fromEnum,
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
  refuseSecond,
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
  sizeNumber,
  sizeUint32,
  sizeUtf8,
  writeBigint,
  writeBool,
  writeFixed64,
  writeInt32,
  writeKept,
  writeNumber,
  writeUint32,
  writeUtf8,
} from '../runtime/writer.ts'

export const ReplicaPhase = {
  /** The cluster accepts writes itself. */
  PRIMARY: 0,
  /** The cluster copies the source, and forwards writes to it. */
  FOLLOWING: 1,
  /** A promotion is in progress. Writes wait. */
  FENCING: 2,
  /** The cluster accepts writes itself, and sends them to the target. */
  FEEDING: 3,
  /** A demotion is in progress. Writes and lease renewals wait. */
  DEMOTING: 4,
  /** The copy cannot be continued. Requests are proxied to the source until the cluster is rebuilt. */
  DIVERGED: 5,
} as const
/** From the wire any int32 may arrive in its place. */
export type ReplicaPhase = (typeof ReplicaPhase)[keyof typeof ReplicaPhase]
export const ReplicaPhaseName: Readonly<Record<number, string>> = {
  0: 'PRIMARY',
  1: 'FOLLOWING',
  2: 'FENCING',
  3: 'FEEDING',
  4: 'DEMOTING',
  5: 'DIVERGED',
}

export interface ReplicaStatusRequest {
  /** Compares the HashKV of both clusters. This pauses the writes of one follower of the other cluster while it hashes. */
  readonly verify: boolean
  /** Counts the source's clients now, which takes a second, instead of returning the leader's last count. */
  readonly countClients: boolean
}

/** To be encoded: what is missing has its default. */
export interface ReplicaStatusRequestInit {
  readonly verify?: boolean | undefined
  readonly countClients?: boolean | undefined
}

export const ReplicaStatusRequest: Codec<ReplicaStatusRequest, ReplicaStatusRequestInit> = {
  typeName: 'keelson.replica.ReplicaStatusRequest',
  encode(message, headroom = 0) {
    rewind()
    const end = headroom + sizeReplicaStatusRequest(message)
    rewind()
    const buffer = allocate(end, headroom)
    checkEnd(writeReplicaStatusRequest(message, buffer, headroom), end)
    return buffer
  },
  size(message) {
    rewind()
    return sizeReplicaStatusRequest(message)
  },
  encodeInto(message, buffer, at) {
    rewind()
    const end = at + sizeReplicaStatusRequest(message)
    checkRoom(buffer, at, end)
    rewind()
    checkEnd(writeReplicaStatusRequest(message, buffer, at), end)
    return end
  },
  decode(buffer, start = 0, end = buffer.length) {
    return readReplicaStatusRequest(new Reader(buffer, start, end))
  },
  create: createReplicaStatusRequest,
  toJson: toJsonReplicaStatusRequest,
  fromJson: (json) => fromJsonReplicaStatusRequest(json),
}

export function sizeReplicaStatusRequest(m: ReplicaStatusRequestInit): number {
  let bytes = 0
  if (m.verify !== undefined && m.verify) {
    bytes += 1 + 1
  }
  if (m.countClients !== undefined && m.countClients) {
    bytes += 1 + 1
  }
  return bytes
}

export function writeReplicaStatusRequest(m: ReplicaStatusRequestInit, buffer: Buffer, start: number): number {
  let at = start
  if (m.verify !== undefined && m.verify) {
    buffer[at++] = 8
    at = writeBool(buffer, at, m.verify)
  }
  if (m.countClients !== undefined && m.countClients) {
    buffer[at++] = 16
    at = writeBool(buffer, at, m.countClients)
  }
  return at
}

const fieldsOfReplicaStatusRequest: FieldNames = { 1: 'verify', 2: 'count_clients' }

/** A field that comes twice continues the message that came first: `earlier`. */
export function readReplicaStatusRequest(r: Reader, earlier?: ReplicaStatusRequest): ReplicaStatusRequest {
  let verify: boolean = false
  let countClients: boolean = false
  if (earlier !== undefined) {
    verify = earlier.verify
    countClients = earlier.countClients
  }
  while (r.position < r.end) {
    const tag = r.tag()
    switch (tag) {
      case 8:
        verify = r.bool()
        break
      case 16:
        countClients = r.bool()
        break
      default:
        r.skip(tag, 'keelson.replica.ReplicaStatusRequest', fieldsOfReplicaStatusRequest)
    }
  }
  return { verify, countClients }
}

export function createReplicaStatusRequest(init?: ReplicaStatusRequestInit): ReplicaStatusRequest {
  return {
    verify: init?.verify ?? false,
    countClients: init?.countClients ?? false,
  }
}

export function toJsonReplicaStatusRequest(m: ReplicaStatusRequestInit, _lists?: ListsToJson): JsonObject {
  const json: JsonObject = {}
  if (m.verify !== undefined && m.verify) json['verify'] = m.verify
  if (m.countClients !== undefined && m.countClients) json['count_clients'] = m.countClients
  return json
}

export function fromJsonReplicaStatusRequest(json: unknown, depth = 0): ReplicaStatusRequest {
  const from = fromObject(json, 'keelson.replica.ReplicaStatusRequest', depth)

  return {
    verify: fromBool(pick(from, 'verify', 'verify'), 'keelson.replica.ReplicaStatusRequest.verify'),
    countClients: fromBool(
      pick(from, 'count_clients', 'countClients'),
      'keelson.replica.ReplicaStatusRequest.count_clients',
    ),
  }
}

export interface ReplicaPromoteRequest {
  /** The longest time that writes may wait before the promotion is aborted. 0 means 5 seconds. */
  readonly timeoutMs: number
  /** Promotes even if other clients use the source, or if its metrics cannot be read. */
  readonly ignoreClients: boolean
  /** Promotes without a fence, because the source is unreachable. */
  readonly sourceLost: boolean
}

/** To be encoded: what is missing has its default. */
export interface ReplicaPromoteRequestInit {
  readonly timeoutMs?: number | undefined
  readonly ignoreClients?: boolean | undefined
  readonly sourceLost?: boolean | undefined
}

export const ReplicaPromoteRequest: Codec<ReplicaPromoteRequest, ReplicaPromoteRequestInit> = {
  typeName: 'keelson.replica.ReplicaPromoteRequest',
  encode(message, headroom = 0) {
    rewind()
    const end = headroom + sizeReplicaPromoteRequest(message)
    rewind()
    const buffer = allocate(end, headroom)
    checkEnd(writeReplicaPromoteRequest(message, buffer, headroom), end)
    return buffer
  },
  size(message) {
    rewind()
    return sizeReplicaPromoteRequest(message)
  },
  encodeInto(message, buffer, at) {
    rewind()
    const end = at + sizeReplicaPromoteRequest(message)
    checkRoom(buffer, at, end)
    rewind()
    checkEnd(writeReplicaPromoteRequest(message, buffer, at), end)
    return end
  },
  decode(buffer, start = 0, end = buffer.length) {
    return readReplicaPromoteRequest(new Reader(buffer, start, end))
  },
  create: createReplicaPromoteRequest,
  toJson: toJsonReplicaPromoteRequest,
  fromJson: (json) => fromJsonReplicaPromoteRequest(json),
}

export function sizeReplicaPromoteRequest(m: ReplicaPromoteRequestInit): number {
  let bytes = 0
  if (m.timeoutMs !== undefined && m.timeoutMs !== 0) {
    bytes += 1 + sizeUint32(m.timeoutMs)
  }
  if (m.ignoreClients !== undefined && m.ignoreClients) {
    bytes += 1 + 1
  }
  if (m.sourceLost !== undefined && m.sourceLost) {
    bytes += 1 + 1
  }
  return bytes
}

export function writeReplicaPromoteRequest(m: ReplicaPromoteRequestInit, buffer: Buffer, start: number): number {
  let at = start
  if (m.timeoutMs !== undefined && m.timeoutMs !== 0) {
    buffer[at++] = 8
    at = writeUint32(buffer, at, m.timeoutMs)
  }
  if (m.ignoreClients !== undefined && m.ignoreClients) {
    buffer[at++] = 16
    at = writeBool(buffer, at, m.ignoreClients)
  }
  if (m.sourceLost !== undefined && m.sourceLost) {
    buffer[at++] = 24
    at = writeBool(buffer, at, m.sourceLost)
  }
  return at
}

const fieldsOfReplicaPromoteRequest: FieldNames = { 1: 'timeout_ms', 2: 'ignore_clients', 3: 'source_lost' }

/** A field that comes twice continues the message that came first: `earlier`. */
export function readReplicaPromoteRequest(r: Reader, earlier?: ReplicaPromoteRequest): ReplicaPromoteRequest {
  let timeoutMs: number = 0
  let ignoreClients: boolean = false
  let sourceLost: boolean = false
  if (earlier !== undefined) {
    timeoutMs = earlier.timeoutMs
    ignoreClients = earlier.ignoreClients
    sourceLost = earlier.sourceLost
  }
  while (r.position < r.end) {
    const tag = r.tag()
    switch (tag) {
      case 8:
        timeoutMs = r.uint32()
        break
      case 16:
        ignoreClients = r.bool()
        break
      case 24:
        sourceLost = r.bool()
        break
      default:
        r.skip(tag, 'keelson.replica.ReplicaPromoteRequest', fieldsOfReplicaPromoteRequest)
    }
  }
  return { timeoutMs, ignoreClients, sourceLost }
}

export function createReplicaPromoteRequest(init?: ReplicaPromoteRequestInit): ReplicaPromoteRequest {
  return {
    timeoutMs: init?.timeoutMs ?? 0,
    ignoreClients: init?.ignoreClients ?? false,
    sourceLost: init?.sourceLost ?? false,
  }
}

export function toJsonReplicaPromoteRequest(m: ReplicaPromoteRequestInit, _lists?: ListsToJson): JsonObject {
  const json: JsonObject = {}
  if (m.timeoutMs !== undefined && m.timeoutMs !== 0) json['timeout_ms'] = m.timeoutMs
  if (m.ignoreClients !== undefined && m.ignoreClients) json['ignore_clients'] = m.ignoreClients
  if (m.sourceLost !== undefined && m.sourceLost) json['source_lost'] = m.sourceLost
  return json
}

export function fromJsonReplicaPromoteRequest(json: unknown, depth = 0): ReplicaPromoteRequest {
  const from = fromObject(json, 'keelson.replica.ReplicaPromoteRequest', depth)

  return {
    timeoutMs: fromUint32(pick(from, 'timeout_ms', 'timeoutMs'), 'keelson.replica.ReplicaPromoteRequest.timeout_ms'),
    ignoreClients: fromBool(
      pick(from, 'ignore_clients', 'ignoreClients'),
      'keelson.replica.ReplicaPromoteRequest.ignore_clients',
    ),
    sourceLost: fromBool(pick(from, 'source_lost', 'sourceLost'), 'keelson.replica.ReplicaPromoteRequest.source_lost'),
  }
}

export interface ReplicaFeedRequest {
  /** Client URLs of the target. */
  readonly endpoints: readonly string[]
}

/** To be encoded: what is missing has its default. */
export interface ReplicaFeedRequestInit {
  readonly endpoints?: readonly string[] | undefined
}

export const ReplicaFeedRequest: Codec<ReplicaFeedRequest, ReplicaFeedRequestInit> = {
  typeName: 'keelson.replica.ReplicaFeedRequest',
  encode(message, headroom = 0) {
    rewind()
    const end = headroom + sizeReplicaFeedRequest(message)
    rewind()
    const buffer = allocate(end, headroom)
    checkEnd(writeReplicaFeedRequest(message, buffer, headroom), end)
    return buffer
  },
  size(message) {
    rewind()
    return sizeReplicaFeedRequest(message)
  },
  encodeInto(message, buffer, at) {
    rewind()
    const end = at + sizeReplicaFeedRequest(message)
    checkRoom(buffer, at, end)
    rewind()
    checkEnd(writeReplicaFeedRequest(message, buffer, at), end)
    return end
  },
  decode(buffer, start = 0, end = buffer.length) {
    return readReplicaFeedRequest(new Reader(buffer, start, end))
  },
  create: createReplicaFeedRequest,
  toJson: toJsonReplicaFeedRequest,
  fromJson: (json) => fromJsonReplicaFeedRequest(json),
}

export function sizeReplicaFeedRequest(m: ReplicaFeedRequestInit): number {
  let bytes = 0
  if (m.endpoints !== undefined) {
    for (const item of m.endpoints) {
      bytes += 1 + sizeUtf8(item)
    }
  }
  return bytes
}

export function writeReplicaFeedRequest(m: ReplicaFeedRequestInit, buffer: Buffer, start: number): number {
  let at = start
  if (m.endpoints !== undefined) {
    for (const item of m.endpoints) {
      buffer[at++] = 10
      at = writeUtf8(buffer, at, item)
    }
  }
  return at
}

const fieldsOfReplicaFeedRequest: FieldNames = { 1: 'endpoints' }

/** A field that comes twice continues the message that came first: `earlier`. */
export function readReplicaFeedRequest(r: Reader, earlier?: ReplicaFeedRequest): ReplicaFeedRequest {
  const endpoints: string[] = earlier === undefined ? [] : (earlier.endpoints as string[])

  while (r.position < r.end) {
    const tag = r.tag()
    switch (tag) {
      case 10:
        endpoints.push(r.utf8())
        break
      default:
        r.skip(tag, 'keelson.replica.ReplicaFeedRequest', fieldsOfReplicaFeedRequest)
    }
  }
  return { endpoints }
}

export function createReplicaFeedRequest(init?: ReplicaFeedRequestInit): ReplicaFeedRequest {
  return {
    endpoints: [...(init?.endpoints ?? [])],
  }
}

export function toJsonReplicaFeedRequest(m: ReplicaFeedRequestInit, _lists?: ListsToJson): JsonObject {
  const json: JsonObject = {}
  if (m.endpoints !== undefined && m.endpoints.length > 0) json['endpoints'] = m.endpoints.map((item) => item)
  return json
}

export function fromJsonReplicaFeedRequest(json: unknown, depth = 0): ReplicaFeedRequest {
  const from = fromObject(json, 'keelson.replica.ReplicaFeedRequest', depth)

  return {
    endpoints: fromList(pick(from, 'endpoints', 'endpoints'), 'keelson.replica.ReplicaFeedRequest.endpoints', fromText),
  }
}

export interface ReplicaDemoteRequest {
  /** See ReplicaPromoteRequest. */
  readonly timeoutMs: number
}

/** To be encoded: what is missing has its default. */
export interface ReplicaDemoteRequestInit {
  readonly timeoutMs?: number | undefined
}

export const ReplicaDemoteRequest: Codec<ReplicaDemoteRequest, ReplicaDemoteRequestInit> = {
  typeName: 'keelson.replica.ReplicaDemoteRequest',
  encode(message, headroom = 0) {
    rewind()
    const end = headroom + sizeReplicaDemoteRequest(message)
    rewind()
    const buffer = allocate(end, headroom)
    checkEnd(writeReplicaDemoteRequest(message, buffer, headroom), end)
    return buffer
  },
  size(message) {
    rewind()
    return sizeReplicaDemoteRequest(message)
  },
  encodeInto(message, buffer, at) {
    rewind()
    const end = at + sizeReplicaDemoteRequest(message)
    checkRoom(buffer, at, end)
    rewind()
    checkEnd(writeReplicaDemoteRequest(message, buffer, at), end)
    return end
  },
  decode(buffer, start = 0, end = buffer.length) {
    return readReplicaDemoteRequest(new Reader(buffer, start, end))
  },
  create: createReplicaDemoteRequest,
  toJson: toJsonReplicaDemoteRequest,
  fromJson: (json) => fromJsonReplicaDemoteRequest(json),
}

export function sizeReplicaDemoteRequest(m: ReplicaDemoteRequestInit): number {
  let bytes = 0
  if (m.timeoutMs !== undefined && m.timeoutMs !== 0) {
    bytes += 1 + sizeUint32(m.timeoutMs)
  }
  return bytes
}

export function writeReplicaDemoteRequest(m: ReplicaDemoteRequestInit, buffer: Buffer, start: number): number {
  let at = start
  if (m.timeoutMs !== undefined && m.timeoutMs !== 0) {
    buffer[at++] = 8
    at = writeUint32(buffer, at, m.timeoutMs)
  }
  return at
}

const fieldsOfReplicaDemoteRequest: FieldNames = { 1: 'timeout_ms' }

/** A field that comes twice continues the message that came first: `earlier`. */
export function readReplicaDemoteRequest(r: Reader, earlier?: ReplicaDemoteRequest): ReplicaDemoteRequest {
  let timeoutMs: number = 0
  if (earlier !== undefined) {
    timeoutMs = earlier.timeoutMs
  }
  while (r.position < r.end) {
    const tag = r.tag()
    switch (tag) {
      case 8:
        timeoutMs = r.uint32()
        break
      default:
        r.skip(tag, 'keelson.replica.ReplicaDemoteRequest', fieldsOfReplicaDemoteRequest)
    }
  }
  return { timeoutMs }
}

export function createReplicaDemoteRequest(init?: ReplicaDemoteRequestInit): ReplicaDemoteRequest {
  return {
    timeoutMs: init?.timeoutMs ?? 0,
  }
}

export function toJsonReplicaDemoteRequest(m: ReplicaDemoteRequestInit, _lists?: ListsToJson): JsonObject {
  const json: JsonObject = {}
  if (m.timeoutMs !== undefined && m.timeoutMs !== 0) json['timeout_ms'] = m.timeoutMs
  return json
}

export function fromJsonReplicaDemoteRequest(json: unknown, depth = 0): ReplicaDemoteRequest {
  const from = fromObject(json, 'keelson.replica.ReplicaDemoteRequest', depth)

  return {
    timeoutMs: fromUint32(pick(from, 'timeout_ms', 'timeoutMs'), 'keelson.replica.ReplicaDemoteRequest.timeout_ms'),
  }
}

export interface ReplicaForgetRequest {
  /** Forgets a lost source although it has not been fenced, and would accept writes if it returned. */
  readonly force: boolean
}

/** To be encoded: what is missing has its default. */
export interface ReplicaForgetRequestInit {
  readonly force?: boolean | undefined
}

export const ReplicaForgetRequest: Codec<ReplicaForgetRequest, ReplicaForgetRequestInit> = {
  typeName: 'keelson.replica.ReplicaForgetRequest',
  encode(message, headroom = 0) {
    rewind()
    const end = headroom + sizeReplicaForgetRequest(message)
    rewind()
    const buffer = allocate(end, headroom)
    checkEnd(writeReplicaForgetRequest(message, buffer, headroom), end)
    return buffer
  },
  size(message) {
    rewind()
    return sizeReplicaForgetRequest(message)
  },
  encodeInto(message, buffer, at) {
    rewind()
    const end = at + sizeReplicaForgetRequest(message)
    checkRoom(buffer, at, end)
    rewind()
    checkEnd(writeReplicaForgetRequest(message, buffer, at), end)
    return end
  },
  decode(buffer, start = 0, end = buffer.length) {
    return readReplicaForgetRequest(new Reader(buffer, start, end))
  },
  create: createReplicaForgetRequest,
  toJson: toJsonReplicaForgetRequest,
  fromJson: (json) => fromJsonReplicaForgetRequest(json),
}

export function sizeReplicaForgetRequest(m: ReplicaForgetRequestInit): number {
  let bytes = 0
  if (m.force !== undefined && m.force) {
    bytes += 1 + 1
  }
  return bytes
}

export function writeReplicaForgetRequest(m: ReplicaForgetRequestInit, buffer: Buffer, start: number): number {
  let at = start
  if (m.force !== undefined && m.force) {
    buffer[at++] = 8
    at = writeBool(buffer, at, m.force)
  }
  return at
}

const fieldsOfReplicaForgetRequest: FieldNames = { 1: 'force' }

/** A field that comes twice continues the message that came first: `earlier`. */
export function readReplicaForgetRequest(r: Reader, earlier?: ReplicaForgetRequest): ReplicaForgetRequest {
  let force: boolean = false
  if (earlier !== undefined) {
    force = earlier.force
  }
  while (r.position < r.end) {
    const tag = r.tag()
    switch (tag) {
      case 8:
        force = r.bool()
        break
      default:
        r.skip(tag, 'keelson.replica.ReplicaForgetRequest', fieldsOfReplicaForgetRequest)
    }
  }
  return { force }
}

export function createReplicaForgetRequest(init?: ReplicaForgetRequestInit): ReplicaForgetRequest {
  return {
    force: init?.force ?? false,
  }
}

export function toJsonReplicaForgetRequest(m: ReplicaForgetRequestInit, _lists?: ListsToJson): JsonObject {
  const json: JsonObject = {}
  if (m.force !== undefined && m.force) json['force'] = m.force
  return json
}

export function fromJsonReplicaForgetRequest(json: unknown, depth = 0): ReplicaForgetRequest {
  const from = fromObject(json, 'keelson.replica.ReplicaForgetRequest', depth)

  return {
    force: fromBool(pick(from, 'force', 'force'), 'keelson.replica.ReplicaForgetRequest.force'),
  }
}

/** The remote cluster is the source or the target, depending on the phase. */
export interface ReplicaStatus {
  readonly phase: ReplicaPhase
  /** Empty if there is no remote cluster. */
  readonly endpoints: readonly string[]
  /** 0 while a feed waits for its target. */
  readonly remoteClusterId: bigint
  readonly revision: number
  /** The remote cluster's revision at the last contact, or 0 if there has been none since this leader was elected. */
  readonly remoteRevision: number
  /** How far the copy is behind the primary. It keeps growing while the remote cluster is unreachable. */
  readonly lagMs: number
  /** The time of the last contact in milliseconds since the Unix epoch, or 0. */
  readonly contactTimeMs: number
  /** Why the leader cannot copy, feed or guard at the moment. Empty if it can. */
  readonly error: string
  /** Why the cluster diverged, or why its last promotion, demotion or feed failed. Empty otherwise. */
  readonly stopReason: string
  /** Set while following, once the clients have been counted. */
  readonly clients: SourceClients | undefined
  /** Set if the request, or the promotion or demotion, compared hashes. */
  readonly hashes: HashComparison | undefined
  /** True while a primary keeps its former source fenced. */
  readonly guarding: boolean
  /** The last revision that was copied before the promotion. */
  readonly promotedRevision: number
  /** How long writes waited. Set in the response to a promotion or demotion. */
  readonly pauseMs: number
  /** The source's alarms other than this cluster's fence, such as NOSPACE. */
  readonly remoteAlarms: readonly string[]
  /** Every write that the source had committed at this time has been copied. In milliseconds since the Unix epoch, or 0. */
  readonly copiedTimeMs: number
  /** True if a replica of this cluster has fenced it, and may be the primary now. */
  readonly fenced: boolean
  /** True from a promotion without the source until that source has been fenced. */
  readonly sourceUnfenced: boolean
  /** The state that the copy lacks. The response to a promotion also names the settings to check. */
  readonly warnings: readonly string[]
  /** While a feed holds back compaction: the latest time at which it stops doing so. Otherwise 0. */
  readonly compactionHeldUntilMs: number
  /** True if the copy waits for something that this cluster lacks, which `error` names. The source is not at fault. */
  readonly blocked: boolean
}

/** To be encoded: what is missing has its default. */
export interface ReplicaStatusInit {
  readonly phase?: ReplicaPhase | undefined
  readonly endpoints?: readonly string[] | undefined
  readonly remoteClusterId?: bigint | undefined
  readonly revision?: number | undefined
  readonly remoteRevision?: number | undefined
  readonly lagMs?: number | undefined
  readonly contactTimeMs?: number | undefined
  readonly error?: string | undefined
  readonly stopReason?: string | undefined
  readonly clients?: SourceClientsInit | undefined
  readonly hashes?: HashComparisonInit | undefined
  readonly guarding?: boolean | undefined
  readonly promotedRevision?: number | undefined
  readonly pauseMs?: number | undefined
  readonly remoteAlarms?: readonly string[] | undefined
  readonly copiedTimeMs?: number | undefined
  readonly fenced?: boolean | undefined
  readonly sourceUnfenced?: boolean | undefined
  readonly warnings?: readonly string[] | undefined
  readonly compactionHeldUntilMs?: number | undefined
  readonly blocked?: boolean | undefined
}

export const ReplicaStatus: Codec<ReplicaStatus, ReplicaStatusInit> = {
  typeName: 'keelson.replica.ReplicaStatus',
  encode(message, headroom = 0) {
    rewind()
    const end = headroom + sizeReplicaStatus(message)
    rewind()
    const buffer = allocate(end, headroom)
    checkEnd(writeReplicaStatus(message, buffer, headroom), end)
    return buffer
  },
  size(message) {
    rewind()
    return sizeReplicaStatus(message)
  },
  encodeInto(message, buffer, at) {
    rewind()
    const end = at + sizeReplicaStatus(message)
    checkRoom(buffer, at, end)
    rewind()
    checkEnd(writeReplicaStatus(message, buffer, at), end)
    return end
  },
  decode(buffer, start = 0, end = buffer.length) {
    return readReplicaStatus(new Reader(buffer, start, end))
  },
  create: createReplicaStatus,
  toJson: toJsonReplicaStatus,
  fromJson: (json) => fromJsonReplicaStatus(json),
}

export function sizeReplicaStatus(m: ReplicaStatusInit): number {
  let bytes = 0
  if (m.phase !== undefined && m.phase !== 0) {
    bytes += 1 + sizeInt32(m.phase)
  }
  if (m.endpoints !== undefined) {
    for (const item of m.endpoints) {
      bytes += 1 + sizeUtf8(item)
    }
  }
  if (m.remoteClusterId !== undefined && m.remoteClusterId !== 0n) {
    bytes += 1 + 8
  }
  if (m.revision !== undefined && m.revision !== 0) {
    bytes += 1 + sizeNumber(m.revision)
  }
  if (m.remoteRevision !== undefined && m.remoteRevision !== 0) {
    bytes += 1 + sizeNumber(m.remoteRevision)
  }
  if (m.lagMs !== undefined && m.lagMs !== 0) {
    bytes += 1 + sizeNumber(m.lagMs)
  }
  if (m.contactTimeMs !== undefined && m.contactTimeMs !== 0) {
    bytes += 1 + sizeNumber(m.contactTimeMs)
  }
  if (m.error !== undefined && m.error !== '') {
    bytes += 1 + sizeUtf8(m.error)
  }
  if (m.stopReason !== undefined && m.stopReason !== '') {
    bytes += 1 + sizeUtf8(m.stopReason)
  }
  if (m.clients !== undefined) {
    bytes += 1 + keep(reserve(), sizeSourceClients(m.clients))
  }
  if (m.hashes !== undefined) {
    bytes += 1 + keep(reserve(), sizeHashComparison(m.hashes))
  }
  if (m.guarding !== undefined && m.guarding) {
    bytes += 1 + 1
  }
  if (m.promotedRevision !== undefined && m.promotedRevision !== 0) {
    bytes += 1 + sizeNumber(m.promotedRevision)
  }
  if (m.pauseMs !== undefined && m.pauseMs !== 0) {
    bytes += 1 + sizeUint32(m.pauseMs)
  }
  if (m.remoteAlarms !== undefined) {
    for (const item of m.remoteAlarms) {
      bytes += 1 + sizeUtf8(item)
    }
  }
  if (m.copiedTimeMs !== undefined && m.copiedTimeMs !== 0) {
    bytes += 2 + sizeNumber(m.copiedTimeMs)
  }
  if (m.fenced !== undefined && m.fenced) {
    bytes += 2 + 1
  }
  if (m.sourceUnfenced !== undefined && m.sourceUnfenced) {
    bytes += 2 + 1
  }
  if (m.warnings !== undefined) {
    for (const item of m.warnings) {
      bytes += 2 + sizeUtf8(item)
    }
  }
  if (m.compactionHeldUntilMs !== undefined && m.compactionHeldUntilMs !== 0) {
    bytes += 2 + sizeNumber(m.compactionHeldUntilMs)
  }
  if (m.blocked !== undefined && m.blocked) {
    bytes += 2 + 1
  }
  return bytes
}

export function writeReplicaStatus(m: ReplicaStatusInit, buffer: Buffer, start: number): number {
  let at = start
  if (m.phase !== undefined && m.phase !== 0) {
    buffer[at++] = 8
    at = writeInt32(buffer, at, m.phase)
  }
  if (m.endpoints !== undefined) {
    for (const item of m.endpoints) {
      buffer[at++] = 18
      at = writeUtf8(buffer, at, item)
    }
  }
  if (m.remoteClusterId !== undefined && m.remoteClusterId !== 0n) {
    buffer[at++] = 25
    at = writeFixed64(buffer, at, m.remoteClusterId)
  }
  if (m.revision !== undefined && m.revision !== 0) {
    buffer[at++] = 32
    at = writeNumber(buffer, at, m.revision)
  }
  if (m.remoteRevision !== undefined && m.remoteRevision !== 0) {
    buffer[at++] = 40
    at = writeNumber(buffer, at, m.remoteRevision)
  }
  if (m.lagMs !== undefined && m.lagMs !== 0) {
    buffer[at++] = 48
    at = writeNumber(buffer, at, m.lagMs)
  }
  if (m.contactTimeMs !== undefined && m.contactTimeMs !== 0) {
    buffer[at++] = 56
    at = writeNumber(buffer, at, m.contactTimeMs)
  }
  if (m.error !== undefined && m.error !== '') {
    buffer[at++] = 66
    at = writeUtf8(buffer, at, m.error)
  }
  if (m.stopReason !== undefined && m.stopReason !== '') {
    buffer[at++] = 74
    at = writeUtf8(buffer, at, m.stopReason)
  }
  if (m.clients !== undefined) {
    buffer[at++] = 82
    at = writeKept(buffer, at)
    at = writeSourceClients(m.clients, buffer, at)
  }
  if (m.hashes !== undefined) {
    buffer[at++] = 90
    at = writeKept(buffer, at)
    at = writeHashComparison(m.hashes, buffer, at)
  }
  if (m.guarding !== undefined && m.guarding) {
    buffer[at++] = 96
    at = writeBool(buffer, at, m.guarding)
  }
  if (m.promotedRevision !== undefined && m.promotedRevision !== 0) {
    buffer[at++] = 104
    at = writeNumber(buffer, at, m.promotedRevision)
  }
  if (m.pauseMs !== undefined && m.pauseMs !== 0) {
    buffer[at++] = 112
    at = writeUint32(buffer, at, m.pauseMs)
  }
  if (m.remoteAlarms !== undefined) {
    for (const item of m.remoteAlarms) {
      buffer[at++] = 122
      at = writeUtf8(buffer, at, item)
    }
  }
  if (m.copiedTimeMs !== undefined && m.copiedTimeMs !== 0) {
    buffer[at++] = 128
    buffer[at++] = 1
    at = writeNumber(buffer, at, m.copiedTimeMs)
  }
  if (m.fenced !== undefined && m.fenced) {
    buffer[at++] = 136
    buffer[at++] = 1
    at = writeBool(buffer, at, m.fenced)
  }
  if (m.sourceUnfenced !== undefined && m.sourceUnfenced) {
    buffer[at++] = 144
    buffer[at++] = 1
    at = writeBool(buffer, at, m.sourceUnfenced)
  }
  if (m.warnings !== undefined) {
    for (const item of m.warnings) {
      buffer[at++] = 154
      buffer[at++] = 1
      at = writeUtf8(buffer, at, item)
    }
  }
  if (m.compactionHeldUntilMs !== undefined && m.compactionHeldUntilMs !== 0) {
    buffer[at++] = 160
    buffer[at++] = 1
    at = writeNumber(buffer, at, m.compactionHeldUntilMs)
  }
  if (m.blocked !== undefined && m.blocked) {
    buffer[at++] = 168
    buffer[at++] = 1
    at = writeBool(buffer, at, m.blocked)
  }
  return at
}

const fieldsOfReplicaStatus: FieldNames = {
  1: 'phase',
  2: 'endpoints',
  3: 'remote_cluster_id',
  4: 'revision',
  5: 'remote_revision',
  6: 'lag_ms',
  7: 'contact_time_ms',
  8: 'error',
  9: 'stop_reason',
  10: 'clients',
  11: 'hashes',
  12: 'guarding',
  13: 'promoted_revision',
  14: 'pause_ms',
  15: 'remote_alarms',
  16: 'copied_time_ms',
  17: 'fenced',
  18: 'source_unfenced',
  19: 'warnings',
  20: 'compaction_held_until_ms',
  21: 'blocked',
}

/** A field that comes twice continues the message that came first: `earlier`. */
export function readReplicaStatus(r: Reader, earlier?: ReplicaStatus): ReplicaStatus {
  let phase: ReplicaPhase = 0
  const endpoints: string[] = earlier === undefined ? [] : (earlier.endpoints as string[])
  let remoteClusterId: bigint = 0n
  let revision: number = 0
  let remoteRevision: number = 0
  let lagMs: number = 0
  let contactTimeMs: number = 0
  let error: string = ''
  let stopReason: string = ''
  let clients: SourceClients | undefined
  let hashes: HashComparison | undefined
  let guarding: boolean = false
  let promotedRevision: number = 0
  let pauseMs: number = 0
  const remoteAlarms: string[] = earlier === undefined ? [] : (earlier.remoteAlarms as string[])
  let copiedTimeMs: number = 0
  let fenced: boolean = false
  let sourceUnfenced: boolean = false
  const warnings: string[] = earlier === undefined ? [] : (earlier.warnings as string[])
  let compactionHeldUntilMs: number = 0
  let blocked: boolean = false
  if (earlier !== undefined) {
    phase = earlier.phase
    remoteClusterId = earlier.remoteClusterId
    revision = earlier.revision
    remoteRevision = earlier.remoteRevision
    lagMs = earlier.lagMs
    contactTimeMs = earlier.contactTimeMs
    error = earlier.error
    stopReason = earlier.stopReason
    clients = earlier.clients
    hashes = earlier.hashes
    guarding = earlier.guarding
    promotedRevision = earlier.promotedRevision
    pauseMs = earlier.pauseMs
    copiedTimeMs = earlier.copiedTimeMs
    fenced = earlier.fenced
    sourceUnfenced = earlier.sourceUnfenced
    compactionHeldUntilMs = earlier.compactionHeldUntilMs
    blocked = earlier.blocked
  }
  while (r.position < r.end) {
    const tag = r.tag()
    switch (tag) {
      case 8:
        phase = r.int32() as ReplicaPhase
        break
      case 18:
        endpoints.push(r.utf8())
        break
      case 25:
        remoteClusterId = r.fixed64()
        break
      case 32:
        revision = r.int64Number()
        break
      case 40:
        remoteRevision = r.int64Number()
        break
      case 48:
        lagMs = r.uint64Number()
        break
      case 56:
        contactTimeMs = r.int64Number()
        break
      case 66:
        error = r.utf8()
        break
      case 74:
        stopReason = r.utf8()
        break
      case 82: {
        const outer = r.enter()
        clients = readSourceClients(r, clients)
        r.leave(outer)
        break
      }
      case 90: {
        const outer = r.enter()
        hashes = readHashComparison(r, hashes)
        r.leave(outer)
        break
      }
      case 96:
        guarding = r.bool()
        break
      case 104:
        promotedRevision = r.int64Number()
        break
      case 112:
        pauseMs = r.uint32()
        break
      case 122:
        remoteAlarms.push(r.utf8())
        break
      case 128:
        copiedTimeMs = r.int64Number()
        break
      case 136:
        fenced = r.bool()
        break
      case 144:
        sourceUnfenced = r.bool()
        break
      case 154:
        warnings.push(r.utf8())
        break
      case 160:
        compactionHeldUntilMs = r.int64Number()
        break
      case 168:
        blocked = r.bool()
        break
      default:
        r.skip(tag, 'keelson.replica.ReplicaStatus', fieldsOfReplicaStatus)
    }
  }
  return {
    phase,
    endpoints,
    remoteClusterId,
    revision,
    remoteRevision,
    lagMs,
    contactTimeMs,
    error,
    stopReason,
    clients,
    hashes,
    guarding,
    promotedRevision,
    pauseMs,
    remoteAlarms,
    copiedTimeMs,
    fenced,
    sourceUnfenced,
    warnings,
    compactionHeldUntilMs,
    blocked,
  }
}

export function createReplicaStatus(init?: ReplicaStatusInit): ReplicaStatus {
  return {
    phase: init?.phase ?? 0,
    endpoints: [...(init?.endpoints ?? [])],
    remoteClusterId: init?.remoteClusterId ?? 0n,
    revision: init?.revision ?? 0,
    remoteRevision: init?.remoteRevision ?? 0,
    lagMs: init?.lagMs ?? 0,
    contactTimeMs: init?.contactTimeMs ?? 0,
    error: init?.error ?? '',
    stopReason: init?.stopReason ?? '',
    clients: init?.clients === undefined ? undefined : createSourceClients(init.clients),
    hashes: init?.hashes === undefined ? undefined : createHashComparison(init.hashes),
    guarding: init?.guarding ?? false,
    promotedRevision: init?.promotedRevision ?? 0,
    pauseMs: init?.pauseMs ?? 0,
    remoteAlarms: [...(init?.remoteAlarms ?? [])],
    copiedTimeMs: init?.copiedTimeMs ?? 0,
    fenced: init?.fenced ?? false,
    sourceUnfenced: init?.sourceUnfenced ?? false,
    warnings: [...(init?.warnings ?? [])],
    compactionHeldUntilMs: init?.compactionHeldUntilMs ?? 0,
    blocked: init?.blocked ?? false,
  }
}

export function toJsonReplicaStatus(m: ReplicaStatusInit, lists: ListsToJson = eagerLists): JsonObject {
  const json: JsonObject = {}
  if (m.phase !== undefined && m.phase !== 0) json['phase'] = toEnum(m.phase, ReplicaPhaseName)
  if (m.endpoints !== undefined && m.endpoints.length > 0) json['endpoints'] = m.endpoints.map((item) => item)
  if (m.remoteClusterId !== undefined && m.remoteClusterId !== 0n) json['remote_cluster_id'] = String(m.remoteClusterId)
  if (m.revision !== undefined && m.revision !== 0) json['revision'] = String(m.revision)
  if (m.remoteRevision !== undefined && m.remoteRevision !== 0) json['remote_revision'] = String(m.remoteRevision)
  if (m.lagMs !== undefined && m.lagMs !== 0) json['lag_ms'] = String(m.lagMs)
  if (m.contactTimeMs !== undefined && m.contactTimeMs !== 0) json['contact_time_ms'] = String(m.contactTimeMs)
  if (m.error !== undefined && m.error !== '') json['error'] = m.error
  if (m.stopReason !== undefined && m.stopReason !== '') json['stop_reason'] = m.stopReason
  if (m.clients !== undefined) json['clients'] = toJsonSourceClients(m.clients, lists)
  if (m.hashes !== undefined) json['hashes'] = toJsonHashComparison(m.hashes, lists)
  if (m.guarding !== undefined && m.guarding) json['guarding'] = m.guarding
  if (m.promotedRevision !== undefined && m.promotedRevision !== 0)
    json['promoted_revision'] = String(m.promotedRevision)
  if (m.pauseMs !== undefined && m.pauseMs !== 0) json['pause_ms'] = m.pauseMs
  if (m.remoteAlarms !== undefined && m.remoteAlarms.length > 0)
    json['remote_alarms'] = m.remoteAlarms.map((item) => item)
  if (m.copiedTimeMs !== undefined && m.copiedTimeMs !== 0) json['copied_time_ms'] = String(m.copiedTimeMs)
  if (m.fenced !== undefined && m.fenced) json['fenced'] = m.fenced
  if (m.sourceUnfenced !== undefined && m.sourceUnfenced) json['source_unfenced'] = m.sourceUnfenced
  if (m.warnings !== undefined && m.warnings.length > 0) json['warnings'] = m.warnings.map((item) => item)
  if (m.compactionHeldUntilMs !== undefined && m.compactionHeldUntilMs !== 0)
    json['compaction_held_until_ms'] = String(m.compactionHeldUntilMs)
  if (m.blocked !== undefined && m.blocked) json['blocked'] = m.blocked
  return json
}

export function fromJsonReplicaStatus(json: unknown, depth = 0): ReplicaStatus {
  const from = fromObject(json, 'keelson.replica.ReplicaStatus', depth)

  return {
    phase: fromEnum(pick(from, 'phase', 'phase'), 'keelson.replica.ReplicaStatus.phase', ReplicaPhase) as ReplicaPhase,
    endpoints: fromList(pick(from, 'endpoints', 'endpoints'), 'keelson.replica.ReplicaStatus.endpoints', fromText),
    remoteClusterId: fromUint64(
      pick(from, 'remote_cluster_id', 'remoteClusterId'),
      'keelson.replica.ReplicaStatus.remote_cluster_id',
    ),
    revision: fromInt64Number(pick(from, 'revision', 'revision'), 'keelson.replica.ReplicaStatus.revision'),
    remoteRevision: fromInt64Number(
      pick(from, 'remote_revision', 'remoteRevision'),
      'keelson.replica.ReplicaStatus.remote_revision',
    ),
    lagMs: fromUint64Number(pick(from, 'lag_ms', 'lagMs'), 'keelson.replica.ReplicaStatus.lag_ms'),
    contactTimeMs: fromInt64Number(
      pick(from, 'contact_time_ms', 'contactTimeMs'),
      'keelson.replica.ReplicaStatus.contact_time_ms',
    ),
    error: fromText(pick(from, 'error', 'error'), 'keelson.replica.ReplicaStatus.error'),
    stopReason: fromText(pick(from, 'stop_reason', 'stopReason'), 'keelson.replica.ReplicaStatus.stop_reason'),
    clients: optional(pick(from, 'clients', 'clients'), (value) => fromJsonSourceClients(value, depth + 1)),
    hashes: optional(pick(from, 'hashes', 'hashes'), (value) => fromJsonHashComparison(value, depth + 1)),
    guarding: fromBool(pick(from, 'guarding', 'guarding'), 'keelson.replica.ReplicaStatus.guarding'),
    promotedRevision: fromInt64Number(
      pick(from, 'promoted_revision', 'promotedRevision'),
      'keelson.replica.ReplicaStatus.promoted_revision',
    ),
    pauseMs: fromUint32(pick(from, 'pause_ms', 'pauseMs'), 'keelson.replica.ReplicaStatus.pause_ms'),
    remoteAlarms: fromList(
      pick(from, 'remote_alarms', 'remoteAlarms'),
      'keelson.replica.ReplicaStatus.remote_alarms',
      fromText,
    ),
    copiedTimeMs: fromInt64Number(
      pick(from, 'copied_time_ms', 'copiedTimeMs'),
      'keelson.replica.ReplicaStatus.copied_time_ms',
    ),
    fenced: fromBool(pick(from, 'fenced', 'fenced'), 'keelson.replica.ReplicaStatus.fenced'),
    sourceUnfenced: fromBool(
      pick(from, 'source_unfenced', 'sourceUnfenced'),
      'keelson.replica.ReplicaStatus.source_unfenced',
    ),
    warnings: fromList(pick(from, 'warnings', 'warnings'), 'keelson.replica.ReplicaStatus.warnings', fromText),
    compactionHeldUntilMs: fromInt64Number(
      pick(from, 'compaction_held_until_ms', 'compactionHeldUntilMs'),
      'keelson.replica.ReplicaStatus.compaction_held_until_ms',
    ),
    blocked: fromBool(pick(from, 'blocked', 'blocked'), 'keelson.replica.ReplicaStatus.blocked'),
  }
}

/** The source's clients other than this replica, according to the metrics of its members. */
export interface SourceClients {
  readonly watchStreams: number
  /** Open streams, and streams that were opened during the count. */
  readonly keepAliveStreams: number
  /** Range requests during the count. */
  readonly ranges: number
  /** One message for each member whose metrics could not be read. */
  readonly errors: readonly string[]
}

/** To be encoded: what is missing has its default. */
export interface SourceClientsInit {
  readonly watchStreams?: number | undefined
  readonly keepAliveStreams?: number | undefined
  readonly ranges?: number | undefined
  readonly errors?: readonly string[] | undefined
}

export const SourceClients: Codec<SourceClients, SourceClientsInit> = {
  typeName: 'keelson.replica.SourceClients',
  encode(message, headroom = 0) {
    rewind()
    const end = headroom + sizeSourceClients(message)
    rewind()
    const buffer = allocate(end, headroom)
    checkEnd(writeSourceClients(message, buffer, headroom), end)
    return buffer
  },
  size(message) {
    rewind()
    return sizeSourceClients(message)
  },
  encodeInto(message, buffer, at) {
    rewind()
    const end = at + sizeSourceClients(message)
    checkRoom(buffer, at, end)
    rewind()
    checkEnd(writeSourceClients(message, buffer, at), end)
    return end
  },
  decode(buffer, start = 0, end = buffer.length) {
    return readSourceClients(new Reader(buffer, start, end))
  },
  create: createSourceClients,
  toJson: toJsonSourceClients,
  fromJson: (json) => fromJsonSourceClients(json),
}

export function sizeSourceClients(m: SourceClientsInit): number {
  let bytes = 0
  if (m.watchStreams !== undefined && m.watchStreams !== 0) {
    bytes += 1 + sizeUint32(m.watchStreams)
  }
  if (m.keepAliveStreams !== undefined && m.keepAliveStreams !== 0) {
    bytes += 1 + sizeUint32(m.keepAliveStreams)
  }
  if (m.ranges !== undefined && m.ranges !== 0) {
    bytes += 1 + sizeUint32(m.ranges)
  }
  if (m.errors !== undefined) {
    for (const item of m.errors) {
      bytes += 1 + sizeUtf8(item)
    }
  }
  return bytes
}

export function writeSourceClients(m: SourceClientsInit, buffer: Buffer, start: number): number {
  let at = start
  if (m.watchStreams !== undefined && m.watchStreams !== 0) {
    buffer[at++] = 8
    at = writeUint32(buffer, at, m.watchStreams)
  }
  if (m.keepAliveStreams !== undefined && m.keepAliveStreams !== 0) {
    buffer[at++] = 16
    at = writeUint32(buffer, at, m.keepAliveStreams)
  }
  if (m.ranges !== undefined && m.ranges !== 0) {
    buffer[at++] = 24
    at = writeUint32(buffer, at, m.ranges)
  }
  if (m.errors !== undefined) {
    for (const item of m.errors) {
      buffer[at++] = 34
      at = writeUtf8(buffer, at, item)
    }
  }
  return at
}

const fieldsOfSourceClients: FieldNames = { 1: 'watch_streams', 2: 'keep_alive_streams', 3: 'ranges', 4: 'errors' }

/** A field that comes twice continues the message that came first: `earlier`. */
export function readSourceClients(r: Reader, earlier?: SourceClients): SourceClients {
  let watchStreams: number = 0
  let keepAliveStreams: number = 0
  let ranges: number = 0
  const errors: string[] = earlier === undefined ? [] : (earlier.errors as string[])
  if (earlier !== undefined) {
    watchStreams = earlier.watchStreams
    keepAliveStreams = earlier.keepAliveStreams
    ranges = earlier.ranges
  }
  while (r.position < r.end) {
    const tag = r.tag()
    switch (tag) {
      case 8:
        watchStreams = r.uint32()
        break
      case 16:
        keepAliveStreams = r.uint32()
        break
      case 24:
        ranges = r.uint32()
        break
      case 34:
        errors.push(r.utf8())
        break
      default:
        r.skip(tag, 'keelson.replica.SourceClients', fieldsOfSourceClients)
    }
  }
  return { watchStreams, keepAliveStreams, ranges, errors }
}

export function createSourceClients(init?: SourceClientsInit): SourceClients {
  return {
    watchStreams: init?.watchStreams ?? 0,
    keepAliveStreams: init?.keepAliveStreams ?? 0,
    ranges: init?.ranges ?? 0,
    errors: [...(init?.errors ?? [])],
  }
}

export function toJsonSourceClients(m: SourceClientsInit, _lists?: ListsToJson): JsonObject {
  const json: JsonObject = {}
  if (m.watchStreams !== undefined && m.watchStreams !== 0) json['watch_streams'] = m.watchStreams
  if (m.keepAliveStreams !== undefined && m.keepAliveStreams !== 0) json['keep_alive_streams'] = m.keepAliveStreams
  if (m.ranges !== undefined && m.ranges !== 0) json['ranges'] = m.ranges
  if (m.errors !== undefined && m.errors.length > 0) json['errors'] = m.errors.map((item) => item)
  return json
}

export function fromJsonSourceClients(json: unknown, depth = 0): SourceClients {
  const from = fromObject(json, 'keelson.replica.SourceClients', depth)

  return {
    watchStreams: fromUint32(
      pick(from, 'watch_streams', 'watchStreams'),
      'keelson.replica.SourceClients.watch_streams',
    ),
    keepAliveStreams: fromUint32(
      pick(from, 'keep_alive_streams', 'keepAliveStreams'),
      'keelson.replica.SourceClients.keep_alive_streams',
    ),
    ranges: fromUint32(pick(from, 'ranges', 'ranges'), 'keelson.replica.SourceClients.ranges'),
    errors: fromList(pick(from, 'errors', 'errors'), 'keelson.replica.SourceClients.errors', fromText),
  }
}

export interface HashComparison {
  readonly revision: number
  readonly hash: number
  readonly remoteHash: number
}

/** To be encoded: what is missing has its default. */
export interface HashComparisonInit {
  readonly revision?: number | undefined
  readonly hash?: number | undefined
  readonly remoteHash?: number | undefined
}

export const HashComparison: Codec<HashComparison, HashComparisonInit> = {
  typeName: 'keelson.replica.HashComparison',
  encode(message, headroom = 0) {
    rewind()
    const end = headroom + sizeHashComparison(message)
    rewind()
    const buffer = allocate(end, headroom)
    checkEnd(writeHashComparison(message, buffer, headroom), end)
    return buffer
  },
  size(message) {
    rewind()
    return sizeHashComparison(message)
  },
  encodeInto(message, buffer, at) {
    rewind()
    const end = at + sizeHashComparison(message)
    checkRoom(buffer, at, end)
    rewind()
    checkEnd(writeHashComparison(message, buffer, at), end)
    return end
  },
  decode(buffer, start = 0, end = buffer.length) {
    return readHashComparison(new Reader(buffer, start, end))
  },
  create: createHashComparison,
  toJson: toJsonHashComparison,
  fromJson: (json) => fromJsonHashComparison(json),
}

export function sizeHashComparison(m: HashComparisonInit): number {
  let bytes = 0
  if (m.revision !== undefined && m.revision !== 0) {
    bytes += 1 + sizeNumber(m.revision)
  }
  if (m.hash !== undefined && m.hash !== 0) {
    bytes += 1 + sizeUint32(m.hash)
  }
  if (m.remoteHash !== undefined && m.remoteHash !== 0) {
    bytes += 1 + sizeUint32(m.remoteHash)
  }
  return bytes
}

export function writeHashComparison(m: HashComparisonInit, buffer: Buffer, start: number): number {
  let at = start
  if (m.revision !== undefined && m.revision !== 0) {
    buffer[at++] = 8
    at = writeNumber(buffer, at, m.revision)
  }
  if (m.hash !== undefined && m.hash !== 0) {
    buffer[at++] = 16
    at = writeUint32(buffer, at, m.hash)
  }
  if (m.remoteHash !== undefined && m.remoteHash !== 0) {
    buffer[at++] = 24
    at = writeUint32(buffer, at, m.remoteHash)
  }
  return at
}

const fieldsOfHashComparison: FieldNames = { 1: 'revision', 2: 'hash', 3: 'remote_hash' }

/** A field that comes twice continues the message that came first: `earlier`. */
export function readHashComparison(r: Reader, earlier?: HashComparison): HashComparison {
  let revision: number = 0
  let hash: number = 0
  let remoteHash: number = 0
  if (earlier !== undefined) {
    revision = earlier.revision
    hash = earlier.hash
    remoteHash = earlier.remoteHash
  }
  while (r.position < r.end) {
    const tag = r.tag()
    switch (tag) {
      case 8:
        revision = r.int64Number()
        break
      case 16:
        hash = r.uint32()
        break
      case 24:
        remoteHash = r.uint32()
        break
      default:
        r.skip(tag, 'keelson.replica.HashComparison', fieldsOfHashComparison)
    }
  }
  return { revision, hash, remoteHash }
}

export function createHashComparison(init?: HashComparisonInit): HashComparison {
  return {
    revision: init?.revision ?? 0,
    hash: init?.hash ?? 0,
    remoteHash: init?.remoteHash ?? 0,
  }
}

export function toJsonHashComparison(m: HashComparisonInit, _lists?: ListsToJson): JsonObject {
  const json: JsonObject = {}
  if (m.revision !== undefined && m.revision !== 0) json['revision'] = String(m.revision)
  if (m.hash !== undefined && m.hash !== 0) json['hash'] = m.hash
  if (m.remoteHash !== undefined && m.remoteHash !== 0) json['remote_hash'] = m.remoteHash
  return json
}

export function fromJsonHashComparison(json: unknown, depth = 0): HashComparison {
  const from = fromObject(json, 'keelson.replica.HashComparison', depth)

  return {
    revision: fromInt64Number(pick(from, 'revision', 'revision'), 'keelson.replica.HashComparison.revision'),
    hash: fromUint32(pick(from, 'hash', 'hash'), 'keelson.replica.HashComparison.hash'),
    remoteHash: fromUint32(pick(from, 'remote_hash', 'remoteHash'), 'keelson.replica.HashComparison.remote_hash'),
  }
}

/** A call that a member passes to the leader. */
export interface ReplicaLeaderRequest {
  readonly request:
    | { readonly case: 'status'; readonly value: ReplicaStatusRequest }
    | { readonly case: 'promote'; readonly value: ReplicaPromoteRequest }
    | { readonly case: 'feed'; readonly value: ReplicaFeedRequest }
    | { readonly case: 'demote'; readonly value: ReplicaDemoteRequest }
    | { readonly case: 'forget'; readonly value: ReplicaForgetRequest }
    | undefined
}

/** To be encoded: what is missing has its default. */
export interface ReplicaLeaderRequestInit {
  readonly request?:
    | { readonly case: 'status'; readonly value: ReplicaStatusRequestInit }
    | { readonly case: 'promote'; readonly value: ReplicaPromoteRequestInit }
    | { readonly case: 'feed'; readonly value: ReplicaFeedRequestInit }
    | { readonly case: 'demote'; readonly value: ReplicaDemoteRequestInit }
    | { readonly case: 'forget'; readonly value: ReplicaForgetRequestInit }
    | undefined
}

export const ReplicaLeaderRequest: Codec<ReplicaLeaderRequest, ReplicaLeaderRequestInit> = {
  typeName: 'keelson.replica.ReplicaLeaderRequest',
  encode(message, headroom = 0) {
    rewind()
    const end = headroom + sizeReplicaLeaderRequest(message)
    rewind()
    const buffer = allocate(end, headroom)
    checkEnd(writeReplicaLeaderRequest(message, buffer, headroom), end)
    return buffer
  },
  size(message) {
    rewind()
    return sizeReplicaLeaderRequest(message)
  },
  encodeInto(message, buffer, at) {
    rewind()
    const end = at + sizeReplicaLeaderRequest(message)
    checkRoom(buffer, at, end)
    rewind()
    checkEnd(writeReplicaLeaderRequest(message, buffer, at), end)
    return end
  },
  decode(buffer, start = 0, end = buffer.length) {
    return readReplicaLeaderRequest(new Reader(buffer, start, end))
  },
  create: createReplicaLeaderRequest,
  toJson: toJsonReplicaLeaderRequest,
  fromJson: (json) => fromJsonReplicaLeaderRequest(json),
}

export function sizeReplicaLeaderRequest(m: ReplicaLeaderRequestInit): number {
  let bytes = 0
  if (m.request !== undefined) {
    switch (m.request.case) {
      case 'status': {
        bytes += 1 + keep(reserve(), sizeReplicaStatusRequest(m.request.value))
        break
      }
      case 'promote': {
        bytes += 1 + keep(reserve(), sizeReplicaPromoteRequest(m.request.value))
        break
      }
      case 'feed': {
        bytes += 1 + keep(reserve(), sizeReplicaFeedRequest(m.request.value))
        break
      }
      case 'demote': {
        bytes += 1 + keep(reserve(), sizeReplicaDemoteRequest(m.request.value))
        break
      }
      case 'forget': {
        bytes += 1 + keep(reserve(), sizeReplicaForgetRequest(m.request.value))
        break
      }
    }
  }
  return bytes
}

export function writeReplicaLeaderRequest(m: ReplicaLeaderRequestInit, buffer: Buffer, start: number): number {
  let at = start
  if (m.request !== undefined) {
    switch (m.request.case) {
      case 'status': {
        buffer[at++] = 10
        at = writeKept(buffer, at)
        at = writeReplicaStatusRequest(m.request.value, buffer, at)
        break
      }
      case 'promote': {
        buffer[at++] = 18
        at = writeKept(buffer, at)
        at = writeReplicaPromoteRequest(m.request.value, buffer, at)
        break
      }
      case 'feed': {
        buffer[at++] = 26
        at = writeKept(buffer, at)
        at = writeReplicaFeedRequest(m.request.value, buffer, at)
        break
      }
      case 'demote': {
        buffer[at++] = 34
        at = writeKept(buffer, at)
        at = writeReplicaDemoteRequest(m.request.value, buffer, at)
        break
      }
      case 'forget': {
        buffer[at++] = 42
        at = writeKept(buffer, at)
        at = writeReplicaForgetRequest(m.request.value, buffer, at)
        break
      }
    }
  }
  return at
}

const fieldsOfReplicaLeaderRequest: FieldNames = { 1: 'status', 2: 'promote', 3: 'feed', 4: 'demote', 5: 'forget' }

export function readReplicaLeaderRequest(r: Reader): ReplicaLeaderRequest {
  let request: ReplicaLeaderRequest['request']

  while (r.position < r.end) {
    const tag = r.tag()
    switch (tag) {
      case 10: {
        const outer = r.enter()
        request = {
          case: 'status',
          value: readReplicaStatusRequest(r, request?.case === 'status' ? request.value : undefined),
        }
        r.leave(outer)
        break
      }
      case 18: {
        const outer = r.enter()
        request = {
          case: 'promote',
          value: readReplicaPromoteRequest(r, request?.case === 'promote' ? request.value : undefined),
        }
        r.leave(outer)
        break
      }
      case 26: {
        const outer = r.enter()
        request = {
          case: 'feed',
          value: readReplicaFeedRequest(r, request?.case === 'feed' ? request.value : undefined),
        }
        r.leave(outer)
        break
      }
      case 34: {
        const outer = r.enter()
        request = {
          case: 'demote',
          value: readReplicaDemoteRequest(r, request?.case === 'demote' ? request.value : undefined),
        }
        r.leave(outer)
        break
      }
      case 42: {
        const outer = r.enter()
        request = {
          case: 'forget',
          value: readReplicaForgetRequest(r, request?.case === 'forget' ? request.value : undefined),
        }
        r.leave(outer)
        break
      }
      default:
        r.skip(tag, 'keelson.replica.ReplicaLeaderRequest', fieldsOfReplicaLeaderRequest)
    }
  }
  return { request }
}

export function createReplicaLeaderRequest(init?: ReplicaLeaderRequestInit): ReplicaLeaderRequest {
  return {
    request: createReplicaLeaderRequestCase(init?.request),
  }
}

function createReplicaLeaderRequestCase(init: ReplicaLeaderRequestInit['request']): ReplicaLeaderRequest['request'] {
  if (init === undefined) return undefined
  switch (init.case) {
    case 'status':
      return { case: 'status', value: createReplicaStatusRequest(init.value) }
    case 'promote':
      return { case: 'promote', value: createReplicaPromoteRequest(init.value) }
    case 'feed':
      return { case: 'feed', value: createReplicaFeedRequest(init.value) }
    case 'demote':
      return { case: 'demote', value: createReplicaDemoteRequest(init.value) }
    case 'forget':
      return { case: 'forget', value: createReplicaForgetRequest(init.value) }
  }
}

export function toJsonReplicaLeaderRequest(m: ReplicaLeaderRequestInit, lists: ListsToJson = eagerLists): JsonObject {
  const json: JsonObject = {}
  if (m.request !== undefined) {
    switch (m.request.case) {
      case 'status':
        json['status'] = toJsonReplicaStatusRequest(m.request.value, lists)
        break
      case 'promote':
        json['promote'] = toJsonReplicaPromoteRequest(m.request.value, lists)
        break
      case 'feed':
        json['feed'] = toJsonReplicaFeedRequest(m.request.value, lists)
        break
      case 'demote':
        json['demote'] = toJsonReplicaDemoteRequest(m.request.value, lists)
        break
      case 'forget':
        json['forget'] = toJsonReplicaForgetRequest(m.request.value, lists)
        break
    }
  }
  return json
}

export function fromJsonReplicaLeaderRequest(json: unknown, depth = 0): ReplicaLeaderRequest {
  const from = fromObject(json, 'keelson.replica.ReplicaLeaderRequest', depth)
  let request: ReplicaLeaderRequest['request']
  const json1 = pick(from, 'status', 'status')
  if (json1 !== undefined) {
    refuseSecond(request, 'keelson.replica.ReplicaLeaderRequest.status')
    request = { case: 'status', value: fromJsonReplicaStatusRequest(json1, depth + 1) }
  }
  const json2 = pick(from, 'promote', 'promote')
  if (json2 !== undefined) {
    refuseSecond(request, 'keelson.replica.ReplicaLeaderRequest.promote')
    request = { case: 'promote', value: fromJsonReplicaPromoteRequest(json2, depth + 1) }
  }
  const json3 = pick(from, 'feed', 'feed')
  if (json3 !== undefined) {
    refuseSecond(request, 'keelson.replica.ReplicaLeaderRequest.feed')
    request = { case: 'feed', value: fromJsonReplicaFeedRequest(json3, depth + 1) }
  }
  const json4 = pick(from, 'demote', 'demote')
  if (json4 !== undefined) {
    refuseSecond(request, 'keelson.replica.ReplicaLeaderRequest.demote')
    request = { case: 'demote', value: fromJsonReplicaDemoteRequest(json4, depth + 1) }
  }
  const json5 = pick(from, 'forget', 'forget')
  if (json5 !== undefined) {
    refuseSecond(request, 'keelson.replica.ReplicaLeaderRequest.forget')
    request = { case: 'forget', value: fromJsonReplicaForgetRequest(json5, depth + 1) }
  }
  return {
    request,
  }
}

export interface ReplicaLeaderResponse {
  readonly status: ReplicaStatus | undefined
  /** Why the request was rejected or failed. */
  readonly error: string
}

/** To be encoded: what is missing has its default. */
export interface ReplicaLeaderResponseInit {
  readonly status?: ReplicaStatusInit | undefined
  readonly error?: string | undefined
}

export const ReplicaLeaderResponse: Codec<ReplicaLeaderResponse, ReplicaLeaderResponseInit> = {
  typeName: 'keelson.replica.ReplicaLeaderResponse',
  encode(message, headroom = 0) {
    rewind()
    const end = headroom + sizeReplicaLeaderResponse(message)
    rewind()
    const buffer = allocate(end, headroom)
    checkEnd(writeReplicaLeaderResponse(message, buffer, headroom), end)
    return buffer
  },
  size(message) {
    rewind()
    return sizeReplicaLeaderResponse(message)
  },
  encodeInto(message, buffer, at) {
    rewind()
    const end = at + sizeReplicaLeaderResponse(message)
    checkRoom(buffer, at, end)
    rewind()
    checkEnd(writeReplicaLeaderResponse(message, buffer, at), end)
    return end
  },
  decode(buffer, start = 0, end = buffer.length) {
    return readReplicaLeaderResponse(new Reader(buffer, start, end))
  },
  create: createReplicaLeaderResponse,
  toJson: toJsonReplicaLeaderResponse,
  fromJson: (json) => fromJsonReplicaLeaderResponse(json),
}

export function sizeReplicaLeaderResponse(m: ReplicaLeaderResponseInit): number {
  let bytes = 0
  if (m.status !== undefined) {
    bytes += 1 + keep(reserve(), sizeReplicaStatus(m.status))
  }
  if (m.error !== undefined && m.error !== '') {
    bytes += 1 + sizeUtf8(m.error)
  }
  return bytes
}

export function writeReplicaLeaderResponse(m: ReplicaLeaderResponseInit, buffer: Buffer, start: number): number {
  let at = start
  if (m.status !== undefined) {
    buffer[at++] = 10
    at = writeKept(buffer, at)
    at = writeReplicaStatus(m.status, buffer, at)
  }
  if (m.error !== undefined && m.error !== '') {
    buffer[at++] = 18
    at = writeUtf8(buffer, at, m.error)
  }
  return at
}

const fieldsOfReplicaLeaderResponse: FieldNames = { 1: 'status', 2: 'error' }

export function readReplicaLeaderResponse(r: Reader): ReplicaLeaderResponse {
  let status: ReplicaStatus | undefined
  let error: string = ''

  while (r.position < r.end) {
    const tag = r.tag()
    switch (tag) {
      case 10: {
        const outer = r.enter()
        status = readReplicaStatus(r, status)
        r.leave(outer)
        break
      }
      case 18:
        error = r.utf8()
        break
      default:
        r.skip(tag, 'keelson.replica.ReplicaLeaderResponse', fieldsOfReplicaLeaderResponse)
    }
  }
  return { status, error }
}

export function createReplicaLeaderResponse(init?: ReplicaLeaderResponseInit): ReplicaLeaderResponse {
  return {
    status: init?.status === undefined ? undefined : createReplicaStatus(init.status),
    error: init?.error ?? '',
  }
}

export function toJsonReplicaLeaderResponse(m: ReplicaLeaderResponseInit, lists: ListsToJson = eagerLists): JsonObject {
  const json: JsonObject = {}
  if (m.status !== undefined) json['status'] = toJsonReplicaStatus(m.status, lists)
  if (m.error !== undefined && m.error !== '') json['error'] = m.error
  return json
}

export function fromJsonReplicaLeaderResponse(json: unknown, depth = 0): ReplicaLeaderResponse {
  const from = fromObject(json, 'keelson.replica.ReplicaLeaderResponse', depth)

  return {
    status: optional(pick(from, 'status', 'status'), (value) => fromJsonReplicaStatus(value, depth + 1)),
    error: fromText(pick(from, 'error', 'error'), 'keelson.replica.ReplicaLeaderResponse.error'),
  }
}

/** The replicated state of a cluster that follows or feeds another cluster, or has done so. */
export interface ReplicaState {
  /** Increases by one with each change. A change is applied only to the state that it was based on. */
  readonly version: number
  readonly phase: ReplicaPhase
  readonly endpoints: readonly string[]
  readonly remoteClusterId: bigint
  /** The member ID of the latest fence. The high 40 bits are random, and the low 24 bits count promotion attempts. */
  readonly fenceId: bigint
  readonly promotedRevision: number
  readonly stopReason: string
  /** True if the source was given by --follow, and so that flag may update its endpoints. */
  readonly fromFlag: boolean
  /** A time up to which all writes of the source have been copied. It is also a lower bound on the last contact. */
  readonly contactTimeMs: number
  /** True from a promotion without a fence until the former source has been fenced. */
  readonly isSourceLost: boolean
  /** A working URL for each member of the source. They are used if none of the endpoints responds. */
  readonly memberUrls: readonly string[]
  /**
   * While a feed's target has not caught up: the highest revision that may be compacted, and when that limit expires.
   * Members check these when they propose a compaction, so a member of an earlier release may ignore them.
   */
  readonly holdRevision: number
  readonly holdUntilMs: number
}

/** To be encoded: what is missing has its default. */
export interface ReplicaStateInit {
  readonly version?: number | undefined
  readonly phase?: ReplicaPhase | undefined
  readonly endpoints?: readonly string[] | undefined
  readonly remoteClusterId?: bigint | undefined
  readonly fenceId?: bigint | undefined
  readonly promotedRevision?: number | undefined
  readonly stopReason?: string | undefined
  readonly fromFlag?: boolean | undefined
  readonly contactTimeMs?: number | undefined
  readonly isSourceLost?: boolean | undefined
  readonly memberUrls?: readonly string[] | undefined
  readonly holdRevision?: number | undefined
  readonly holdUntilMs?: number | undefined
}

export const ReplicaState: Codec<ReplicaState, ReplicaStateInit> = {
  typeName: 'keelson.replica.ReplicaState',
  encode(message, headroom = 0) {
    rewind()
    const end = headroom + sizeReplicaState(message)
    rewind()
    const buffer = allocate(end, headroom)
    checkEnd(writeReplicaState(message, buffer, headroom), end)
    return buffer
  },
  size(message) {
    rewind()
    return sizeReplicaState(message)
  },
  encodeInto(message, buffer, at) {
    rewind()
    const end = at + sizeReplicaState(message)
    checkRoom(buffer, at, end)
    rewind()
    checkEnd(writeReplicaState(message, buffer, at), end)
    return end
  },
  decode(buffer, start = 0, end = buffer.length) {
    return readReplicaState(new Reader(buffer, start, end))
  },
  create: createReplicaState,
  toJson: toJsonReplicaState,
  fromJson: (json) => fromJsonReplicaState(json),
}

export function sizeReplicaState(m: ReplicaStateInit): number {
  let bytes = 0
  if (m.version !== undefined && m.version !== 0) {
    bytes += 1 + sizeNumber(m.version)
  }
  if (m.phase !== undefined && m.phase !== 0) {
    bytes += 1 + sizeInt32(m.phase)
  }
  if (m.endpoints !== undefined) {
    for (const item of m.endpoints) {
      bytes += 1 + sizeUtf8(item)
    }
  }
  if (m.remoteClusterId !== undefined && m.remoteClusterId !== 0n) {
    bytes += 1 + 8
  }
  if (m.fenceId !== undefined && m.fenceId !== 0n) {
    bytes += 1 + 8
  }
  if (m.promotedRevision !== undefined && m.promotedRevision !== 0) {
    bytes += 1 + sizeNumber(m.promotedRevision)
  }
  if (m.stopReason !== undefined && m.stopReason !== '') {
    bytes += 1 + sizeUtf8(m.stopReason)
  }
  if (m.fromFlag !== undefined && m.fromFlag) {
    bytes += 1 + 1
  }
  if (m.contactTimeMs !== undefined && m.contactTimeMs !== 0) {
    bytes += 1 + sizeNumber(m.contactTimeMs)
  }
  if (m.isSourceLost !== undefined && m.isSourceLost) {
    bytes += 1 + 1
  }
  if (m.memberUrls !== undefined) {
    for (const item of m.memberUrls) {
      bytes += 1 + sizeUtf8(item)
    }
  }
  if (m.holdRevision !== undefined && m.holdRevision !== 0) {
    bytes += 1 + sizeNumber(m.holdRevision)
  }
  if (m.holdUntilMs !== undefined && m.holdUntilMs !== 0) {
    bytes += 1 + sizeNumber(m.holdUntilMs)
  }
  return bytes
}

export function writeReplicaState(m: ReplicaStateInit, buffer: Buffer, start: number): number {
  let at = start
  if (m.version !== undefined && m.version !== 0) {
    buffer[at++] = 8
    at = writeNumber(buffer, at, m.version)
  }
  if (m.phase !== undefined && m.phase !== 0) {
    buffer[at++] = 16
    at = writeInt32(buffer, at, m.phase)
  }
  if (m.endpoints !== undefined) {
    for (const item of m.endpoints) {
      buffer[at++] = 26
      at = writeUtf8(buffer, at, item)
    }
  }
  if (m.remoteClusterId !== undefined && m.remoteClusterId !== 0n) {
    buffer[at++] = 33
    at = writeFixed64(buffer, at, m.remoteClusterId)
  }
  if (m.fenceId !== undefined && m.fenceId !== 0n) {
    buffer[at++] = 41
    at = writeFixed64(buffer, at, m.fenceId)
  }
  if (m.promotedRevision !== undefined && m.promotedRevision !== 0) {
    buffer[at++] = 48
    at = writeNumber(buffer, at, m.promotedRevision)
  }
  if (m.stopReason !== undefined && m.stopReason !== '') {
    buffer[at++] = 58
    at = writeUtf8(buffer, at, m.stopReason)
  }
  if (m.fromFlag !== undefined && m.fromFlag) {
    buffer[at++] = 64
    at = writeBool(buffer, at, m.fromFlag)
  }
  if (m.contactTimeMs !== undefined && m.contactTimeMs !== 0) {
    buffer[at++] = 72
    at = writeNumber(buffer, at, m.contactTimeMs)
  }
  if (m.isSourceLost !== undefined && m.isSourceLost) {
    buffer[at++] = 80
    at = writeBool(buffer, at, m.isSourceLost)
  }
  if (m.memberUrls !== undefined) {
    for (const item of m.memberUrls) {
      buffer[at++] = 90
      at = writeUtf8(buffer, at, item)
    }
  }
  if (m.holdRevision !== undefined && m.holdRevision !== 0) {
    buffer[at++] = 96
    at = writeNumber(buffer, at, m.holdRevision)
  }
  if (m.holdUntilMs !== undefined && m.holdUntilMs !== 0) {
    buffer[at++] = 104
    at = writeNumber(buffer, at, m.holdUntilMs)
  }
  return at
}

const fieldsOfReplicaState: FieldNames = {
  1: 'version',
  2: 'phase',
  3: 'endpoints',
  4: 'remote_cluster_id',
  5: 'fence_id',
  6: 'promoted_revision',
  7: 'stop_reason',
  8: 'from_flag',
  9: 'contact_time_ms',
  10: 'is_source_lost',
  11: 'member_urls',
  12: 'hold_revision',
  13: 'hold_until_ms',
}

/** A field that comes twice continues the message that came first: `earlier`. */
export function readReplicaState(r: Reader, earlier?: ReplicaState): ReplicaState {
  let version: number = 0
  let phase: ReplicaPhase = 0
  const endpoints: string[] = earlier === undefined ? [] : (earlier.endpoints as string[])
  let remoteClusterId: bigint = 0n
  let fenceId: bigint = 0n
  let promotedRevision: number = 0
  let stopReason: string = ''
  let fromFlag: boolean = false
  let contactTimeMs: number = 0
  let isSourceLost: boolean = false
  const memberUrls: string[] = earlier === undefined ? [] : (earlier.memberUrls as string[])
  let holdRevision: number = 0
  let holdUntilMs: number = 0
  if (earlier !== undefined) {
    version = earlier.version
    phase = earlier.phase
    remoteClusterId = earlier.remoteClusterId
    fenceId = earlier.fenceId
    promotedRevision = earlier.promotedRevision
    stopReason = earlier.stopReason
    fromFlag = earlier.fromFlag
    contactTimeMs = earlier.contactTimeMs
    isSourceLost = earlier.isSourceLost
    holdRevision = earlier.holdRevision
    holdUntilMs = earlier.holdUntilMs
  }
  while (r.position < r.end) {
    const tag = r.tag()
    switch (tag) {
      case 8:
        version = r.uint64Number()
        break
      case 16:
        phase = r.int32() as ReplicaPhase
        break
      case 26:
        endpoints.push(r.utf8())
        break
      case 33:
        remoteClusterId = r.fixed64()
        break
      case 41:
        fenceId = r.fixed64()
        break
      case 48:
        promotedRevision = r.int64Number()
        break
      case 58:
        stopReason = r.utf8()
        break
      case 64:
        fromFlag = r.bool()
        break
      case 72:
        contactTimeMs = r.int64Number()
        break
      case 80:
        isSourceLost = r.bool()
        break
      case 90:
        memberUrls.push(r.utf8())
        break
      case 96:
        holdRevision = r.int64Number()
        break
      case 104:
        holdUntilMs = r.int64Number()
        break
      default:
        r.skip(tag, 'keelson.replica.ReplicaState', fieldsOfReplicaState)
    }
  }
  return {
    version,
    phase,
    endpoints,
    remoteClusterId,
    fenceId,
    promotedRevision,
    stopReason,
    fromFlag,
    contactTimeMs,
    isSourceLost,
    memberUrls,
    holdRevision,
    holdUntilMs,
  }
}

export function createReplicaState(init?: ReplicaStateInit): ReplicaState {
  return {
    version: init?.version ?? 0,
    phase: init?.phase ?? 0,
    endpoints: [...(init?.endpoints ?? [])],
    remoteClusterId: init?.remoteClusterId ?? 0n,
    fenceId: init?.fenceId ?? 0n,
    promotedRevision: init?.promotedRevision ?? 0,
    stopReason: init?.stopReason ?? '',
    fromFlag: init?.fromFlag ?? false,
    contactTimeMs: init?.contactTimeMs ?? 0,
    isSourceLost: init?.isSourceLost ?? false,
    memberUrls: [...(init?.memberUrls ?? [])],
    holdRevision: init?.holdRevision ?? 0,
    holdUntilMs: init?.holdUntilMs ?? 0,
  }
}

export function toJsonReplicaState(m: ReplicaStateInit, _lists?: ListsToJson): JsonObject {
  const json: JsonObject = {}
  if (m.version !== undefined && m.version !== 0) json['version'] = String(m.version)
  if (m.phase !== undefined && m.phase !== 0) json['phase'] = toEnum(m.phase, ReplicaPhaseName)
  if (m.endpoints !== undefined && m.endpoints.length > 0) json['endpoints'] = m.endpoints.map((item) => item)
  if (m.remoteClusterId !== undefined && m.remoteClusterId !== 0n) json['remote_cluster_id'] = String(m.remoteClusterId)
  if (m.fenceId !== undefined && m.fenceId !== 0n) json['fence_id'] = String(m.fenceId)
  if (m.promotedRevision !== undefined && m.promotedRevision !== 0)
    json['promoted_revision'] = String(m.promotedRevision)
  if (m.stopReason !== undefined && m.stopReason !== '') json['stop_reason'] = m.stopReason
  if (m.fromFlag !== undefined && m.fromFlag) json['from_flag'] = m.fromFlag
  if (m.contactTimeMs !== undefined && m.contactTimeMs !== 0) json['contact_time_ms'] = String(m.contactTimeMs)
  if (m.isSourceLost !== undefined && m.isSourceLost) json['is_source_lost'] = m.isSourceLost
  if (m.memberUrls !== undefined && m.memberUrls.length > 0) json['member_urls'] = m.memberUrls.map((item) => item)
  if (m.holdRevision !== undefined && m.holdRevision !== 0) json['hold_revision'] = String(m.holdRevision)
  if (m.holdUntilMs !== undefined && m.holdUntilMs !== 0) json['hold_until_ms'] = String(m.holdUntilMs)
  return json
}

export function fromJsonReplicaState(json: unknown, depth = 0): ReplicaState {
  const from = fromObject(json, 'keelson.replica.ReplicaState', depth)

  return {
    version: fromUint64Number(pick(from, 'version', 'version'), 'keelson.replica.ReplicaState.version'),
    phase: fromEnum(pick(from, 'phase', 'phase'), 'keelson.replica.ReplicaState.phase', ReplicaPhase) as ReplicaPhase,
    endpoints: fromList(pick(from, 'endpoints', 'endpoints'), 'keelson.replica.ReplicaState.endpoints', fromText),
    remoteClusterId: fromUint64(
      pick(from, 'remote_cluster_id', 'remoteClusterId'),
      'keelson.replica.ReplicaState.remote_cluster_id',
    ),
    fenceId: fromUint64(pick(from, 'fence_id', 'fenceId'), 'keelson.replica.ReplicaState.fence_id'),
    promotedRevision: fromInt64Number(
      pick(from, 'promoted_revision', 'promotedRevision'),
      'keelson.replica.ReplicaState.promoted_revision',
    ),
    stopReason: fromText(pick(from, 'stop_reason', 'stopReason'), 'keelson.replica.ReplicaState.stop_reason'),
    fromFlag: fromBool(pick(from, 'from_flag', 'fromFlag'), 'keelson.replica.ReplicaState.from_flag'),
    contactTimeMs: fromInt64Number(
      pick(from, 'contact_time_ms', 'contactTimeMs'),
      'keelson.replica.ReplicaState.contact_time_ms',
    ),
    isSourceLost: fromBool(pick(from, 'is_source_lost', 'isSourceLost'), 'keelson.replica.ReplicaState.is_source_lost'),
    memberUrls: fromList(pick(from, 'member_urls', 'memberUrls'), 'keelson.replica.ReplicaState.member_urls', fromText),
    holdRevision: fromInt64Number(
      pick(from, 'hold_revision', 'holdRevision'),
      'keelson.replica.ReplicaState.hold_revision',
    ),
    holdUntilMs: fromInt64Number(
      pick(from, 'hold_until_ms', 'holdUntilMs'),
      'keelson.replica.ReplicaState.hold_until_ms',
    ),
  }
}

/** The log command that changes the replica state. */
export interface ReplicaStateChange {
  readonly state: ReplicaState | undefined
  /** Records the current revision as the promoted revision, then skips this many revisions and marks them as compacted. */
  readonly skipRevisions: number
  /** The leader's time, which the origin records for a promotion. */
  readonly timeMs: number
}

/** To be encoded: what is missing has its default. */
export interface ReplicaStateChangeInit {
  readonly state?: ReplicaStateInit | undefined
  readonly skipRevisions?: number | undefined
  readonly timeMs?: number | undefined
}

export const ReplicaStateChange: Codec<ReplicaStateChange, ReplicaStateChangeInit> = {
  typeName: 'keelson.replica.ReplicaStateChange',
  encode(message, headroom = 0) {
    rewind()
    const end = headroom + sizeReplicaStateChange(message)
    rewind()
    const buffer = allocate(end, headroom)
    checkEnd(writeReplicaStateChange(message, buffer, headroom), end)
    return buffer
  },
  size(message) {
    rewind()
    return sizeReplicaStateChange(message)
  },
  encodeInto(message, buffer, at) {
    rewind()
    const end = at + sizeReplicaStateChange(message)
    checkRoom(buffer, at, end)
    rewind()
    checkEnd(writeReplicaStateChange(message, buffer, at), end)
    return end
  },
  decode(buffer, start = 0, end = buffer.length) {
    return readReplicaStateChange(new Reader(buffer, start, end))
  },
  create: createReplicaStateChange,
  toJson: toJsonReplicaStateChange,
  fromJson: (json) => fromJsonReplicaStateChange(json),
}

export function sizeReplicaStateChange(m: ReplicaStateChangeInit): number {
  let bytes = 0
  if (m.state !== undefined) {
    bytes += 1 + keep(reserve(), sizeReplicaState(m.state))
  }
  if (m.skipRevisions !== undefined && m.skipRevisions !== 0) {
    bytes += 1 + sizeNumber(m.skipRevisions)
  }
  if (m.timeMs !== undefined && m.timeMs !== 0) {
    bytes += 1 + sizeNumber(m.timeMs)
  }
  return bytes
}

export function writeReplicaStateChange(m: ReplicaStateChangeInit, buffer: Buffer, start: number): number {
  let at = start
  if (m.state !== undefined) {
    buffer[at++] = 10
    at = writeKept(buffer, at)
    at = writeReplicaState(m.state, buffer, at)
  }
  if (m.skipRevisions !== undefined && m.skipRevisions !== 0) {
    buffer[at++] = 16
    at = writeNumber(buffer, at, m.skipRevisions)
  }
  if (m.timeMs !== undefined && m.timeMs !== 0) {
    buffer[at++] = 24
    at = writeNumber(buffer, at, m.timeMs)
  }
  return at
}

const fieldsOfReplicaStateChange: FieldNames = { 1: 'state', 2: 'skip_revisions', 3: 'time_ms' }

/** A field that comes twice continues the message that came first: `earlier`. */
export function readReplicaStateChange(r: Reader, earlier?: ReplicaStateChange): ReplicaStateChange {
  let state: ReplicaState | undefined
  let skipRevisions: number = 0
  let timeMs: number = 0
  if (earlier !== undefined) {
    state = earlier.state
    skipRevisions = earlier.skipRevisions
    timeMs = earlier.timeMs
  }
  while (r.position < r.end) {
    const tag = r.tag()
    switch (tag) {
      case 10: {
        const outer = r.enter()
        state = readReplicaState(r, state)
        r.leave(outer)
        break
      }
      case 16:
        skipRevisions = r.int64Number()
        break
      case 24:
        timeMs = r.int64Number()
        break
      default:
        r.skip(tag, 'keelson.replica.ReplicaStateChange', fieldsOfReplicaStateChange)
    }
  }
  return { state, skipRevisions, timeMs }
}

export function createReplicaStateChange(init?: ReplicaStateChangeInit): ReplicaStateChange {
  return {
    state: init?.state === undefined ? undefined : createReplicaState(init.state),
    skipRevisions: init?.skipRevisions ?? 0,
    timeMs: init?.timeMs ?? 0,
  }
}

export function toJsonReplicaStateChange(m: ReplicaStateChangeInit, lists: ListsToJson = eagerLists): JsonObject {
  const json: JsonObject = {}
  if (m.state !== undefined) json['state'] = toJsonReplicaState(m.state, lists)
  if (m.skipRevisions !== undefined && m.skipRevisions !== 0) json['skip_revisions'] = String(m.skipRevisions)
  if (m.timeMs !== undefined && m.timeMs !== 0) json['time_ms'] = String(m.timeMs)
  return json
}

export function fromJsonReplicaStateChange(json: unknown, depth = 0): ReplicaStateChange {
  const from = fromObject(json, 'keelson.replica.ReplicaStateChange', depth)

  return {
    state: optional(pick(from, 'state', 'state'), (value) => fromJsonReplicaState(value, depth + 1)),
    skipRevisions: fromInt64Number(
      pick(from, 'skip_revisions', 'skipRevisions'),
      'keelson.replica.ReplicaStateChange.skip_revisions',
    ),
    timeMs: fromInt64Number(pick(from, 'time_ms', 'timeMs'), 'keelson.replica.ReplicaStateChange.time_ms'),
  }
}

/** The log command that copies changes from the source. Its parts are applied in the order of the fields. */
export interface SourceChanges {
  /** If not 0, the command is applied only to this version of the state. */
  readonly stateVersion: number
  /** Leases to create, or whose TTL to set. */
  readonly leases: readonly SourceLease[]
  /** Complete, consecutive revisions. A lease that an event names is created if it is unknown, with a TTL of 0. */
  readonly events: readonly Event[]
  /** Leases to remove, unless keys are attached to them. */
  readonly revokedLeases: readonly bigint[]
  readonly compactRevision: number
  /** Replaces all users and roles. A diverged replica applies only this part, which only earlier releases propose. */
  readonly auth: SourceAuth | undefined
  /** If set, these replace the fields of the state. */
  readonly contactTimeMs: number
  readonly memberUrls: readonly string[]
}

/** To be encoded: what is missing has its default. */
export interface SourceChangesInit {
  readonly stateVersion?: number | undefined
  readonly leases?: readonly SourceLeaseInit[] | undefined
  readonly events?: readonly EventInit[] | undefined
  readonly revokedLeases?: readonly bigint[] | undefined
  readonly compactRevision?: number | undefined
  readonly auth?: SourceAuthInit | undefined
  readonly contactTimeMs?: number | undefined
  readonly memberUrls?: readonly string[] | undefined
}

export const SourceChanges: Codec<SourceChanges, SourceChangesInit> = {
  typeName: 'keelson.replica.SourceChanges',
  encode(message, headroom = 0) {
    rewind()
    const end = headroom + sizeSourceChanges(message)
    rewind()
    const buffer = allocate(end, headroom)
    checkEnd(writeSourceChanges(message, buffer, headroom), end)
    return buffer
  },
  size(message) {
    rewind()
    return sizeSourceChanges(message)
  },
  encodeInto(message, buffer, at) {
    rewind()
    const end = at + sizeSourceChanges(message)
    checkRoom(buffer, at, end)
    rewind()
    checkEnd(writeSourceChanges(message, buffer, at), end)
    return end
  },
  decode(buffer, start = 0, end = buffer.length) {
    return readSourceChanges(new Reader(buffer, start, end))
  },
  create: createSourceChanges,
  toJson: toJsonSourceChanges,
  fromJson: (json) => fromJsonSourceChanges(json),
}

export function sizeSourceChanges(m: SourceChangesInit): number {
  let bytes = 0
  if (m.stateVersion !== undefined && m.stateVersion !== 0) {
    bytes += 1 + sizeNumber(m.stateVersion)
  }
  if (m.leases !== undefined) {
    for (const item of m.leases) {
      bytes += 1 + keep(reserve(), sizeSourceLease(item))
    }
  }
  if (m.events !== undefined) {
    for (const item of m.events) {
      bytes += 1 + keep(reserve(), sizeEvent(item))
    }
  }
  if (m.revokedLeases !== undefined && m.revokedLeases.length > 0) {
    const place = reserve()
    let packed = 0
    for (const item of m.revokedLeases) packed += sizeBigint(item)
    bytes += 1 + keep(place, packed)
  }
  if (m.compactRevision !== undefined && m.compactRevision !== 0) {
    bytes += 1 + sizeNumber(m.compactRevision)
  }
  if (m.auth !== undefined) {
    bytes += 1 + keep(reserve(), sizeSourceAuth(m.auth))
  }
  if (m.contactTimeMs !== undefined && m.contactTimeMs !== 0) {
    bytes += 1 + sizeNumber(m.contactTimeMs)
  }
  if (m.memberUrls !== undefined) {
    for (const item of m.memberUrls) {
      bytes += 1 + sizeUtf8(item)
    }
  }
  return bytes
}

export function writeSourceChanges(m: SourceChangesInit, buffer: Buffer, start: number): number {
  let at = start
  if (m.stateVersion !== undefined && m.stateVersion !== 0) {
    buffer[at++] = 8
    at = writeNumber(buffer, at, m.stateVersion)
  }
  if (m.leases !== undefined) {
    for (const item of m.leases) {
      buffer[at++] = 18
      at = writeKept(buffer, at)
      at = writeSourceLease(item, buffer, at)
    }
  }
  if (m.events !== undefined) {
    for (const item of m.events) {
      buffer[at++] = 26
      at = writeKept(buffer, at)
      at = writeEvent(item, buffer, at)
    }
  }
  if (m.revokedLeases !== undefined && m.revokedLeases.length > 0) {
    buffer[at++] = 34
    at = writeKept(buffer, at)
    for (const item of m.revokedLeases) at = writeBigint(buffer, at, item)
  }
  if (m.compactRevision !== undefined && m.compactRevision !== 0) {
    buffer[at++] = 40
    at = writeNumber(buffer, at, m.compactRevision)
  }
  if (m.auth !== undefined) {
    buffer[at++] = 50
    at = writeKept(buffer, at)
    at = writeSourceAuth(m.auth, buffer, at)
  }
  if (m.contactTimeMs !== undefined && m.contactTimeMs !== 0) {
    buffer[at++] = 56
    at = writeNumber(buffer, at, m.contactTimeMs)
  }
  if (m.memberUrls !== undefined) {
    for (const item of m.memberUrls) {
      buffer[at++] = 66
      at = writeUtf8(buffer, at, item)
    }
  }
  return at
}

const fieldsOfSourceChanges: FieldNames = {
  1: 'state_version',
  2: 'leases',
  3: 'events',
  4: 'revoked_leases',
  5: 'compact_revision',
  6: 'auth',
  7: 'contact_time_ms',
  8: 'member_urls',
}

/** A field that comes twice continues the message that came first: `earlier`. */
export function readSourceChanges(r: Reader, earlier?: SourceChanges): SourceChanges {
  let stateVersion: number = 0
  const leases: SourceLease[] = earlier === undefined ? [] : (earlier.leases as SourceLease[])
  const events: Event[] = earlier === undefined ? [] : (earlier.events as Event[])
  const revokedLeases: bigint[] = earlier === undefined ? [] : (earlier.revokedLeases as bigint[])
  let compactRevision: number = 0
  let auth: SourceAuth | undefined
  let contactTimeMs: number = 0
  const memberUrls: string[] = earlier === undefined ? [] : (earlier.memberUrls as string[])
  if (earlier !== undefined) {
    stateVersion = earlier.stateVersion
    compactRevision = earlier.compactRevision
    auth = earlier.auth
    contactTimeMs = earlier.contactTimeMs
  }
  while (r.position < r.end) {
    const tag = r.tag()
    switch (tag) {
      case 8:
        stateVersion = r.uint64Number()
        break
      case 18: {
        const outer = r.enter()
        leases.push(readSourceLease(r))
        r.leave(outer)
        break
      }
      case 26: {
        const outer = r.enter()
        events.push(readEvent(r))
        r.leave(outer)
        break
      }
      case 32:
        revokedLeases.push(r.int64())
        break
      case 34: {
        const outer = r.enter()
        while (r.position < r.end) revokedLeases.push(r.int64())
        r.leave(outer)
        break
      }
      case 40:
        compactRevision = r.int64Number()
        break
      case 50: {
        const outer = r.enter()
        auth = readSourceAuth(r, auth)
        r.leave(outer)
        break
      }
      case 56:
        contactTimeMs = r.int64Number()
        break
      case 66:
        memberUrls.push(r.utf8())
        break
      default:
        r.skip(tag, 'keelson.replica.SourceChanges', fieldsOfSourceChanges)
    }
  }
  return { stateVersion, leases, events, revokedLeases, compactRevision, auth, contactTimeMs, memberUrls }
}

export function createSourceChanges(init?: SourceChangesInit): SourceChanges {
  return {
    stateVersion: init?.stateVersion ?? 0,
    leases: init?.leases?.map((item) => createSourceLease(item)) ?? [],
    events: init?.events?.map((item) => createEvent(item)) ?? [],
    revokedLeases: [...(init?.revokedLeases ?? [])],
    compactRevision: init?.compactRevision ?? 0,
    auth: init?.auth === undefined ? undefined : createSourceAuth(init.auth),
    contactTimeMs: init?.contactTimeMs ?? 0,
    memberUrls: [...(init?.memberUrls ?? [])],
  }
}

export function toJsonSourceChanges(m: SourceChangesInit, lists: ListsToJson = eagerLists): JsonObject {
  const json: JsonObject = {}
  if (m.stateVersion !== undefined && m.stateVersion !== 0) json['state_version'] = String(m.stateVersion)
  if (m.leases !== undefined && m.leases.length > 0)
    json['leases'] = lists(m.leases, (item) => toJsonSourceLease(item, lists))
  if (m.events !== undefined && m.events.length > 0)
    json['events'] = lists(m.events, (item) => toJsonEvent(item, lists))
  if (m.revokedLeases !== undefined && m.revokedLeases.length > 0)
    json['revoked_leases'] = m.revokedLeases.map((item) => String(item))
  if (m.compactRevision !== undefined && m.compactRevision !== 0) json['compact_revision'] = String(m.compactRevision)
  if (m.auth !== undefined) json['auth'] = toJsonSourceAuth(m.auth, lists)
  if (m.contactTimeMs !== undefined && m.contactTimeMs !== 0) json['contact_time_ms'] = String(m.contactTimeMs)
  if (m.memberUrls !== undefined && m.memberUrls.length > 0) json['member_urls'] = m.memberUrls.map((item) => item)
  return json
}

export function fromJsonSourceChanges(json: unknown, depth = 0): SourceChanges {
  const from = fromObject(json, 'keelson.replica.SourceChanges', depth)

  return {
    stateVersion: fromUint64Number(
      pick(from, 'state_version', 'stateVersion'),
      'keelson.replica.SourceChanges.state_version',
    ),
    leases: fromList(pick(from, 'leases', 'leases'), 'keelson.replica.SourceChanges.leases', (item) =>
      fromJsonSourceLease(item, depth + 1),
    ),
    events: fromList(pick(from, 'events', 'events'), 'keelson.replica.SourceChanges.events', (item) =>
      fromJsonEvent(item, depth + 1),
    ),
    revokedLeases: fromList(
      pick(from, 'revoked_leases', 'revokedLeases'),
      'keelson.replica.SourceChanges.revoked_leases',
      fromInt64,
    ),
    compactRevision: fromInt64Number(
      pick(from, 'compact_revision', 'compactRevision'),
      'keelson.replica.SourceChanges.compact_revision',
    ),
    auth: optional(pick(from, 'auth', 'auth'), (value) => fromJsonSourceAuth(value, depth + 1)),
    contactTimeMs: fromInt64Number(
      pick(from, 'contact_time_ms', 'contactTimeMs'),
      'keelson.replica.SourceChanges.contact_time_ms',
    ),
    memberUrls: fromList(
      pick(from, 'member_urls', 'memberUrls'),
      'keelson.replica.SourceChanges.member_urls',
      fromText,
    ),
  }
}

/**
 * The log command that copies one revision whose events would not fit into a log entry. It refers to the keys and values of the
 * previous revision. See src/state/mvcc/write/large-revision.ts.
 */
export interface LargeRevision {
  readonly revision: number
  /** If not 0, further deletes skip the keys that are not attached to this lease. */
  readonly lease: bigint
  readonly parts: readonly RevisionPart[]
}

/** To be encoded: what is missing has its default. */
export interface LargeRevisionInit {
  readonly revision?: number | undefined
  readonly lease?: bigint | undefined
  readonly parts?: readonly RevisionPartInit[] | undefined
}

export const LargeRevision: Codec<LargeRevision, LargeRevisionInit> = {
  typeName: 'keelson.replica.LargeRevision',
  encode(message, headroom = 0) {
    rewind()
    const end = headroom + sizeLargeRevision(message)
    rewind()
    const buffer = allocate(end, headroom)
    checkEnd(writeLargeRevision(message, buffer, headroom), end)
    return buffer
  },
  size(message) {
    rewind()
    return sizeLargeRevision(message)
  },
  encodeInto(message, buffer, at) {
    rewind()
    const end = at + sizeLargeRevision(message)
    checkRoom(buffer, at, end)
    rewind()
    checkEnd(writeLargeRevision(message, buffer, at), end)
    return end
  },
  decode(buffer, start = 0, end = buffer.length) {
    return readLargeRevision(new Reader(buffer, start, end))
  },
  create: createLargeRevision,
  toJson: toJsonLargeRevision,
  fromJson: (json) => fromJsonLargeRevision(json),
}

export function sizeLargeRevision(m: LargeRevisionInit): number {
  let bytes = 0
  if (m.revision !== undefined && m.revision !== 0) {
    bytes += 1 + sizeNumber(m.revision)
  }
  if (m.lease !== undefined && m.lease !== 0n) {
    bytes += 1 + sizeBigint(m.lease)
  }
  if (m.parts !== undefined) {
    for (const item of m.parts) {
      bytes += 1 + keep(reserve(), sizeRevisionPart(item))
    }
  }
  return bytes
}

export function writeLargeRevision(m: LargeRevisionInit, buffer: Buffer, start: number): number {
  let at = start
  if (m.revision !== undefined && m.revision !== 0) {
    buffer[at++] = 8
    at = writeNumber(buffer, at, m.revision)
  }
  if (m.lease !== undefined && m.lease !== 0n) {
    buffer[at++] = 16
    at = writeBigint(buffer, at, m.lease)
  }
  if (m.parts !== undefined) {
    for (const item of m.parts) {
      buffer[at++] = 26
      at = writeKept(buffer, at)
      at = writeRevisionPart(item, buffer, at)
    }
  }
  return at
}

const fieldsOfLargeRevision: FieldNames = { 1: 'revision', 2: 'lease', 3: 'parts' }

/** A field that comes twice continues the message that came first: `earlier`. */
export function readLargeRevision(r: Reader, earlier?: LargeRevision): LargeRevision {
  let revision: number = 0
  let lease: bigint = 0n
  const parts: RevisionPart[] = earlier === undefined ? [] : (earlier.parts as RevisionPart[])
  if (earlier !== undefined) {
    revision = earlier.revision
    lease = earlier.lease
  }
  while (r.position < r.end) {
    const tag = r.tag()
    switch (tag) {
      case 8:
        revision = r.int64Number()
        break
      case 16:
        lease = r.int64()
        break
      case 26: {
        const outer = r.enter()
        parts.push(readRevisionPart(r))
        r.leave(outer)
        break
      }
      default:
        r.skip(tag, 'keelson.replica.LargeRevision', fieldsOfLargeRevision)
    }
  }
  return { revision, lease, parts }
}

export function createLargeRevision(init?: LargeRevisionInit): LargeRevision {
  return {
    revision: init?.revision ?? 0,
    lease: init?.lease ?? 0n,
    parts: init?.parts?.map((item) => createRevisionPart(item)) ?? [],
  }
}

export function toJsonLargeRevision(m: LargeRevisionInit, lists: ListsToJson = eagerLists): JsonObject {
  const json: JsonObject = {}
  if (m.revision !== undefined && m.revision !== 0) json['revision'] = String(m.revision)
  if (m.lease !== undefined && m.lease !== 0n) json['lease'] = String(m.lease)
  if (m.parts !== undefined && m.parts.length > 0)
    json['parts'] = lists(m.parts, (item) => toJsonRevisionPart(item, lists))
  return json
}

export function fromJsonLargeRevision(json: unknown, depth = 0): LargeRevision {
  const from = fromObject(json, 'keelson.replica.LargeRevision', depth)

  return {
    revision: fromInt64Number(pick(from, 'revision', 'revision'), 'keelson.replica.LargeRevision.revision'),
    lease: fromInt64(pick(from, 'lease', 'lease'), 'keelson.replica.LargeRevision.lease'),
    parts: fromList(pick(from, 'parts', 'parts'), 'keelson.replica.LargeRevision.parts', (item) =>
      fromJsonRevisionPart(item, depth + 1),
    ),
  }
}

export interface RevisionPart {
  /** A lease that the event names is created if it is unknown, with a TTL of 0. */
  readonly event: Event | undefined
  /** This many keys after the event's are deleted too, in key order. Keys that the revision has already changed are skipped. */
  readonly furtherDeletes: number
  /** True if the event omits its value, because the key already has that value. */
  readonly keepsValue: boolean
}

/** To be encoded: what is missing has its default. */
export interface RevisionPartInit {
  readonly event?: EventInit | undefined
  readonly furtherDeletes?: number | undefined
  readonly keepsValue?: boolean | undefined
}

export const RevisionPart: Codec<RevisionPart, RevisionPartInit> = {
  typeName: 'keelson.replica.RevisionPart',
  encode(message, headroom = 0) {
    rewind()
    const end = headroom + sizeRevisionPart(message)
    rewind()
    const buffer = allocate(end, headroom)
    checkEnd(writeRevisionPart(message, buffer, headroom), end)
    return buffer
  },
  size(message) {
    rewind()
    return sizeRevisionPart(message)
  },
  encodeInto(message, buffer, at) {
    rewind()
    const end = at + sizeRevisionPart(message)
    checkRoom(buffer, at, end)
    rewind()
    checkEnd(writeRevisionPart(message, buffer, at), end)
    return end
  },
  decode(buffer, start = 0, end = buffer.length) {
    return readRevisionPart(new Reader(buffer, start, end))
  },
  create: createRevisionPart,
  toJson: toJsonRevisionPart,
  fromJson: (json) => fromJsonRevisionPart(json),
}

export function sizeRevisionPart(m: RevisionPartInit): number {
  let bytes = 0
  if (m.event !== undefined) {
    bytes += 1 + keep(reserve(), sizeEvent(m.event))
  }
  if (m.furtherDeletes !== undefined && m.furtherDeletes !== 0) {
    bytes += 1 + sizeNumber(m.furtherDeletes)
  }
  if (m.keepsValue !== undefined && m.keepsValue) {
    bytes += 1 + 1
  }
  return bytes
}

export function writeRevisionPart(m: RevisionPartInit, buffer: Buffer, start: number): number {
  let at = start
  if (m.event !== undefined) {
    buffer[at++] = 10
    at = writeKept(buffer, at)
    at = writeEvent(m.event, buffer, at)
  }
  if (m.furtherDeletes !== undefined && m.furtherDeletes !== 0) {
    buffer[at++] = 16
    at = writeNumber(buffer, at, m.furtherDeletes)
  }
  if (m.keepsValue !== undefined && m.keepsValue) {
    buffer[at++] = 24
    at = writeBool(buffer, at, m.keepsValue)
  }
  return at
}

const fieldsOfRevisionPart: FieldNames = { 1: 'event', 2: 'further_deletes', 3: 'keeps_value' }

export function readRevisionPart(r: Reader): RevisionPart {
  let event: Event | undefined
  let furtherDeletes: number = 0
  let keepsValue: boolean = false

  while (r.position < r.end) {
    const tag = r.tag()
    switch (tag) {
      case 10: {
        const outer = r.enter()
        event = readEvent(r, event)
        r.leave(outer)
        break
      }
      case 16:
        furtherDeletes = r.int64Number()
        break
      case 24:
        keepsValue = r.bool()
        break
      default:
        r.skip(tag, 'keelson.replica.RevisionPart', fieldsOfRevisionPart)
    }
  }
  return { event, furtherDeletes, keepsValue }
}

export function createRevisionPart(init?: RevisionPartInit): RevisionPart {
  return {
    event: init?.event === undefined ? undefined : createEvent(init.event),
    furtherDeletes: init?.furtherDeletes ?? 0,
    keepsValue: init?.keepsValue ?? false,
  }
}

export function toJsonRevisionPart(m: RevisionPartInit, lists: ListsToJson = eagerLists): JsonObject {
  const json: JsonObject = {}
  if (m.event !== undefined) json['event'] = toJsonEvent(m.event, lists)
  if (m.furtherDeletes !== undefined && m.furtherDeletes !== 0) json['further_deletes'] = String(m.furtherDeletes)
  if (m.keepsValue !== undefined && m.keepsValue) json['keeps_value'] = m.keepsValue
  return json
}

export function fromJsonRevisionPart(json: unknown, depth = 0): RevisionPart {
  const from = fromObject(json, 'keelson.replica.RevisionPart', depth)

  return {
    event: optional(pick(from, 'event', 'event'), (value) => fromJsonEvent(value, depth + 1)),
    furtherDeletes: fromInt64Number(
      pick(from, 'further_deletes', 'furtherDeletes'),
      'keelson.replica.RevisionPart.further_deletes',
    ),
    keepsValue: fromBool(pick(from, 'keeps_value', 'keepsValue'), 'keelson.replica.RevisionPart.keeps_value'),
  }
}

export interface SourceLease {
  readonly id: bigint
  readonly ttlSeconds: number
}

/** To be encoded: what is missing has its default. */
export interface SourceLeaseInit {
  readonly id?: bigint | undefined
  readonly ttlSeconds?: number | undefined
}

export const SourceLease: Codec<SourceLease, SourceLeaseInit> = {
  typeName: 'keelson.replica.SourceLease',
  encode(message, headroom = 0) {
    rewind()
    const end = headroom + sizeSourceLease(message)
    rewind()
    const buffer = allocate(end, headroom)
    checkEnd(writeSourceLease(message, buffer, headroom), end)
    return buffer
  },
  size(message) {
    rewind()
    return sizeSourceLease(message)
  },
  encodeInto(message, buffer, at) {
    rewind()
    const end = at + sizeSourceLease(message)
    checkRoom(buffer, at, end)
    rewind()
    checkEnd(writeSourceLease(message, buffer, at), end)
    return end
  },
  decode(buffer, start = 0, end = buffer.length) {
    return readSourceLease(new Reader(buffer, start, end))
  },
  create: createSourceLease,
  toJson: toJsonSourceLease,
  fromJson: (json) => fromJsonSourceLease(json),
}

export function sizeSourceLease(m: SourceLeaseInit): number {
  let bytes = 0
  if (m.id !== undefined && m.id !== 0n) {
    bytes += 1 + sizeBigint(m.id)
  }
  if (m.ttlSeconds !== undefined && m.ttlSeconds !== 0) {
    bytes += 1 + sizeNumber(m.ttlSeconds)
  }
  return bytes
}

export function writeSourceLease(m: SourceLeaseInit, buffer: Buffer, start: number): number {
  let at = start
  if (m.id !== undefined && m.id !== 0n) {
    buffer[at++] = 8
    at = writeBigint(buffer, at, m.id)
  }
  if (m.ttlSeconds !== undefined && m.ttlSeconds !== 0) {
    buffer[at++] = 16
    at = writeNumber(buffer, at, m.ttlSeconds)
  }
  return at
}

const fieldsOfSourceLease: FieldNames = { 1: 'id', 2: 'ttl_seconds' }

export function readSourceLease(r: Reader): SourceLease {
  let id: bigint = 0n
  let ttlSeconds: number = 0

  while (r.position < r.end) {
    const tag = r.tag()
    switch (tag) {
      case 8:
        id = r.int64()
        break
      case 16:
        ttlSeconds = r.int64Number()
        break
      default:
        r.skip(tag, 'keelson.replica.SourceLease', fieldsOfSourceLease)
    }
  }
  return { id, ttlSeconds }
}

export function createSourceLease(init?: SourceLeaseInit): SourceLease {
  return {
    id: init?.id ?? 0n,
    ttlSeconds: init?.ttlSeconds ?? 0,
  }
}

export function toJsonSourceLease(m: SourceLeaseInit, _lists?: ListsToJson): JsonObject {
  const json: JsonObject = {}
  if (m.id !== undefined && m.id !== 0n) json['id'] = String(m.id)
  if (m.ttlSeconds !== undefined && m.ttlSeconds !== 0) json['ttl_seconds'] = String(m.ttlSeconds)
  return json
}

export function fromJsonSourceLease(json: unknown, depth = 0): SourceLease {
  const from = fromObject(json, 'keelson.replica.SourceLease', depth)

  return {
    id: fromInt64(pick(from, 'id', 'id'), 'keelson.replica.SourceLease.id'),
    ttlSeconds: fromInt64Number(pick(from, 'ttl_seconds', 'ttlSeconds'), 'keelson.replica.SourceLease.ttl_seconds'),
  }
}

export interface SourceAuth {
  readonly enabled: boolean
  readonly revision: number
  readonly users: readonly User[]
  readonly roles: readonly Role[]
}

/** To be encoded: what is missing has its default. */
export interface SourceAuthInit {
  readonly enabled?: boolean | undefined
  readonly revision?: number | undefined
  readonly users?: readonly UserInit[] | undefined
  readonly roles?: readonly RoleInit[] | undefined
}

export const SourceAuth: Codec<SourceAuth, SourceAuthInit> = {
  typeName: 'keelson.replica.SourceAuth',
  encode(message, headroom = 0) {
    rewind()
    const end = headroom + sizeSourceAuth(message)
    rewind()
    const buffer = allocate(end, headroom)
    checkEnd(writeSourceAuth(message, buffer, headroom), end)
    return buffer
  },
  size(message) {
    rewind()
    return sizeSourceAuth(message)
  },
  encodeInto(message, buffer, at) {
    rewind()
    const end = at + sizeSourceAuth(message)
    checkRoom(buffer, at, end)
    rewind()
    checkEnd(writeSourceAuth(message, buffer, at), end)
    return end
  },
  decode(buffer, start = 0, end = buffer.length) {
    return readSourceAuth(new Reader(buffer, start, end))
  },
  create: createSourceAuth,
  toJson: toJsonSourceAuth,
  fromJson: (json) => fromJsonSourceAuth(json),
}

export function sizeSourceAuth(m: SourceAuthInit): number {
  let bytes = 0
  if (m.enabled !== undefined && m.enabled) {
    bytes += 1 + 1
  }
  if (m.revision !== undefined && m.revision !== 0) {
    bytes += 1 + sizeNumber(m.revision)
  }
  if (m.users !== undefined) {
    for (const item of m.users) {
      bytes += 1 + keep(reserve(), sizeUser(item))
    }
  }
  if (m.roles !== undefined) {
    for (const item of m.roles) {
      bytes += 1 + keep(reserve(), sizeRole(item))
    }
  }
  return bytes
}

export function writeSourceAuth(m: SourceAuthInit, buffer: Buffer, start: number): number {
  let at = start
  if (m.enabled !== undefined && m.enabled) {
    buffer[at++] = 8
    at = writeBool(buffer, at, m.enabled)
  }
  if (m.revision !== undefined && m.revision !== 0) {
    buffer[at++] = 16
    at = writeNumber(buffer, at, m.revision)
  }
  if (m.users !== undefined) {
    for (const item of m.users) {
      buffer[at++] = 26
      at = writeKept(buffer, at)
      at = writeUser(item, buffer, at)
    }
  }
  if (m.roles !== undefined) {
    for (const item of m.roles) {
      buffer[at++] = 34
      at = writeKept(buffer, at)
      at = writeRole(item, buffer, at)
    }
  }
  return at
}

const fieldsOfSourceAuth: FieldNames = { 1: 'enabled', 2: 'revision', 3: 'users', 4: 'roles' }

/** A field that comes twice continues the message that came first: `earlier`. */
export function readSourceAuth(r: Reader, earlier?: SourceAuth): SourceAuth {
  let enabled: boolean = false
  let revision: number = 0
  const users: User[] = earlier === undefined ? [] : (earlier.users as User[])
  const roles: Role[] = earlier === undefined ? [] : (earlier.roles as Role[])
  if (earlier !== undefined) {
    enabled = earlier.enabled
    revision = earlier.revision
  }
  while (r.position < r.end) {
    const tag = r.tag()
    switch (tag) {
      case 8:
        enabled = r.bool()
        break
      case 16:
        revision = r.uint64Number()
        break
      case 26: {
        const outer = r.enter()
        users.push(readUser(r))
        r.leave(outer)
        break
      }
      case 34: {
        const outer = r.enter()
        roles.push(readRole(r))
        r.leave(outer)
        break
      }
      default:
        r.skip(tag, 'keelson.replica.SourceAuth', fieldsOfSourceAuth)
    }
  }
  return { enabled, revision, users, roles }
}

export function createSourceAuth(init?: SourceAuthInit): SourceAuth {
  return {
    enabled: init?.enabled ?? false,
    revision: init?.revision ?? 0,
    users: init?.users?.map((item) => createUser(item)) ?? [],
    roles: init?.roles?.map((item) => createRole(item)) ?? [],
  }
}

export function toJsonSourceAuth(m: SourceAuthInit, lists: ListsToJson = eagerLists): JsonObject {
  const json: JsonObject = {}
  if (m.enabled !== undefined && m.enabled) json['enabled'] = m.enabled
  if (m.revision !== undefined && m.revision !== 0) json['revision'] = String(m.revision)
  if (m.users !== undefined && m.users.length > 0) json['users'] = lists(m.users, (item) => toJsonUser(item, lists))
  if (m.roles !== undefined && m.roles.length > 0) json['roles'] = lists(m.roles, (item) => toJsonRole(item, lists))
  return json
}

export function fromJsonSourceAuth(json: unknown, depth = 0): SourceAuth {
  const from = fromObject(json, 'keelson.replica.SourceAuth', depth)

  return {
    enabled: fromBool(pick(from, 'enabled', 'enabled'), 'keelson.replica.SourceAuth.enabled'),
    revision: fromUint64Number(pick(from, 'revision', 'revision'), 'keelson.replica.SourceAuth.revision'),
    users: fromList(pick(from, 'users', 'users'), 'keelson.replica.SourceAuth.users', (item) =>
      fromJsonUser(item, depth + 1),
    ),
    roles: fromList(pick(from, 'roles', 'roles'), 'keelson.replica.SourceAuth.roles', (item) =>
      fromJsonRole(item, depth + 1),
    ),
  }
}

/**
 * Any member accepts these calls and passes them to the leader, which finishes a change even if the caller disconnects. Any user
 * may read the status. Hash comparisons and changes require the root role.
 */
export const ReplicaService = {
  name: 'keelson.replica.Replica',
  methods: {
    status: {
      name: 'Status',
      path: '/keelson.replica.Replica/Status',
      requestStream: false,
      responseStream: false,
      request: ReplicaStatusRequest,
      response: ReplicaStatus,
      rest: [],
    },
    /** Fences the source and makes this cluster the primary. */
    promote: {
      name: 'Promote',
      path: '/keelson.replica.Replica/Promote',
      requestStream: false,
      responseStream: false,
      request: ReplicaPromoteRequest,
      response: ReplicaStatus,
      rest: [],
    },
    /** Starts sending this primary's revisions to another cluster, the target. */
    feed: {
      name: 'Feed',
      path: '/keelson.replica.Replica/Feed',
      requestStream: false,
      responseStream: false,
      request: ReplicaFeedRequest,
      response: ReplicaStatus,
      rest: [],
    },
    /** Makes the target the primary, and starts following it. */
    demote: {
      name: 'Demote',
      path: '/keelson.replica.Replica/Demote',
      requestStream: false,
      responseStream: false,
      request: ReplicaDemoteRequest,
      response: ReplicaStatus,
      rest: [],
    },
    /** Stops feeding the target, or stops guarding the fence on the former source. */
    forget: {
      name: 'Forget',
      path: '/keelson.replica.Replica/Forget',
      requestStream: false,
      responseStream: false,
      request: ReplicaForgetRequest,
      response: ReplicaStatus,
      rest: [],
    },
  },
} as const satisfies ServiceDefinition
