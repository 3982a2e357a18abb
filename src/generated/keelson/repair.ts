// Made by `npm run generate -- proto` from proto/: do not edit.
/** The peer calls of a repair. See src/server/member/repair/README.md. */
import type { Codec, JsonObject, ListsToJson } from '../runtime/codec.ts'
import {
  fromBool,
  fromInt64Number,
  fromList,
  fromObject,
  fromText,
  fromUint32,
  fromUint64Number,
  pick,
} from '../runtime/json.ts'
import { type FieldNames, Reader } from '../runtime/reader.ts'
import {
  allocate,
  checkEnd,
  checkRoom,
  rewind,
  sizeNumber,
  sizeUint32,
  sizeUtf8,
  writeBool,
  writeNumber,
  writeUint32,
  writeUtf8,
} from '../runtime/writer.ts'

export interface ConditionRequest {
  /** The index of an entry that the caller has committed, or 0. */
  readonly entryIndex: number
}

/** To be encoded: what is missing has its default. */
export interface ConditionRequestInit {
  readonly entryIndex?: number | undefined
}

export const ConditionRequest: Codec<ConditionRequest, ConditionRequestInit> = {
  typeName: 'keelson.repair.ConditionRequest',
  encode(message, headroom = 0) {
    rewind()
    const end = headroom + sizeConditionRequest(message)
    rewind()
    const buffer = allocate(end, headroom)
    checkEnd(writeConditionRequest(message, buffer, headroom), end)
    return buffer
  },
  size(message) {
    rewind()
    return sizeConditionRequest(message)
  },
  encodeInto(message, buffer, at) {
    rewind()
    const end = at + sizeConditionRequest(message)
    checkRoom(buffer, at, end)
    rewind()
    checkEnd(writeConditionRequest(message, buffer, at), end)
    return end
  },
  decode(buffer, start = 0, end = buffer.length) {
    return readConditionRequest(new Reader(buffer, start, end))
  },
  create: createConditionRequest,
  toJson: toJsonConditionRequest,
  fromJson: (json) => fromJsonConditionRequest(json),
}

export function sizeConditionRequest(m: ConditionRequestInit): number {
  let bytes = 0
  if (m.entryIndex !== undefined && m.entryIndex !== 0) {
    bytes += 1 + sizeNumber(m.entryIndex)
  }
  return bytes
}

export function writeConditionRequest(m: ConditionRequestInit, buffer: Buffer, start: number): number {
  let at = start
  if (m.entryIndex !== undefined && m.entryIndex !== 0) {
    buffer[at++] = 8
    at = writeNumber(buffer, at, m.entryIndex)
  }
  return at
}

const fieldsOfConditionRequest: FieldNames = { 1: 'entry_index' }

export function readConditionRequest(r: Reader): ConditionRequest {
  let entryIndex: number = 0

  while (r.position < r.end) {
    const tag = r.tag()
    switch (tag) {
      case 8:
        entryIndex = r.uint64Number()
        break
      default:
        r.skip(tag, 'keelson.repair.ConditionRequest', fieldsOfConditionRequest)
    }
  }
  return { entryIndex }
}

export function createConditionRequest(init?: ConditionRequestInit): ConditionRequest {
  return {
    entryIndex: init?.entryIndex ?? 0,
  }
}

export function toJsonConditionRequest(m: ConditionRequestInit, _lists?: ListsToJson): JsonObject {
  const json: JsonObject = {}
  if (m.entryIndex !== undefined && m.entryIndex !== 0) json['entry_index'] = String(m.entryIndex)
  return json
}

export function fromJsonConditionRequest(json: unknown, depth = 0): ConditionRequest {
  const from = fromObject(json, 'keelson.repair.ConditionRequest', depth)

  return {
    entryIndex: fromUint64Number(
      pick(from, 'entry_index', 'entryIndex'),
      'keelson.repair.ConditionRequest.entry_index',
    ),
  }
}

/** Add no field that serves another feature than repairs and the check of a start. Give that feature a call of its own. */
export interface ConditionResponse {
  /** The condition of the member's data, by its name in src/server/member/condition/permits.ts. */
  readonly condition: string
  readonly isLeader: boolean
  /** The end of the log. */
  readonly lastIndex: number
  /** The term and the CRC-32C of the requested entry. Each is 0 if the member does not know it. */
  readonly entryTerm: number
  readonly entryChecksum: number
  /** The member asks its clients to use other members. */
  readonly isSick: boolean
  /** The instance IDs of the caller's latest processes that compared their history with the state that this member runs on now. */
  readonly comparedInstances: readonly string[]
  /** The member is still in the bootstrap term, which has no leader. */
  readonly neverHadLeader: boolean
  /** The ID of the member's origin, if its history began with an empty bootstrap. */
  readonly emptyOriginId: string
  /** The lowest revision at which a watch can start. */
  readonly oldestRevision: number
  /**
   * The revision at which the member's restored cluster began, and how many revisions the restore skipped. Both are 0 if the
   * cluster was not restored, or the member does not know.
   */
  readonly startRevision: number
  readonly skippedRevisions: number
}

/** To be encoded: what is missing has its default. */
export interface ConditionResponseInit {
  readonly condition?: string | undefined
  readonly isLeader?: boolean | undefined
  readonly lastIndex?: number | undefined
  readonly entryTerm?: number | undefined
  readonly entryChecksum?: number | undefined
  readonly isSick?: boolean | undefined
  readonly comparedInstances?: readonly string[] | undefined
  readonly neverHadLeader?: boolean | undefined
  readonly emptyOriginId?: string | undefined
  readonly oldestRevision?: number | undefined
  readonly startRevision?: number | undefined
  readonly skippedRevisions?: number | undefined
}

export const ConditionResponse: Codec<ConditionResponse, ConditionResponseInit> = {
  typeName: 'keelson.repair.ConditionResponse',
  encode(message, headroom = 0) {
    rewind()
    const end = headroom + sizeConditionResponse(message)
    rewind()
    const buffer = allocate(end, headroom)
    checkEnd(writeConditionResponse(message, buffer, headroom), end)
    return buffer
  },
  size(message) {
    rewind()
    return sizeConditionResponse(message)
  },
  encodeInto(message, buffer, at) {
    rewind()
    const end = at + sizeConditionResponse(message)
    checkRoom(buffer, at, end)
    rewind()
    checkEnd(writeConditionResponse(message, buffer, at), end)
    return end
  },
  decode(buffer, start = 0, end = buffer.length) {
    return readConditionResponse(new Reader(buffer, start, end))
  },
  create: createConditionResponse,
  toJson: toJsonConditionResponse,
  fromJson: (json) => fromJsonConditionResponse(json),
}

export function sizeConditionResponse(m: ConditionResponseInit): number {
  let bytes = 0
  if (m.condition !== undefined && m.condition !== '') {
    bytes += 1 + sizeUtf8(m.condition)
  }
  if (m.isLeader !== undefined && m.isLeader) {
    bytes += 1 + 1
  }
  if (m.lastIndex !== undefined && m.lastIndex !== 0) {
    bytes += 1 + sizeNumber(m.lastIndex)
  }
  if (m.entryTerm !== undefined && m.entryTerm !== 0) {
    bytes += 1 + sizeNumber(m.entryTerm)
  }
  if (m.entryChecksum !== undefined && m.entryChecksum !== 0) {
    bytes += 1 + sizeUint32(m.entryChecksum)
  }
  if (m.isSick !== undefined && m.isSick) {
    bytes += 1 + 1
  }
  if (m.comparedInstances !== undefined) {
    for (const item of m.comparedInstances) {
      bytes += 1 + sizeUtf8(item)
    }
  }
  if (m.neverHadLeader !== undefined && m.neverHadLeader) {
    bytes += 1 + 1
  }
  if (m.emptyOriginId !== undefined && m.emptyOriginId !== '') {
    bytes += 1 + sizeUtf8(m.emptyOriginId)
  }
  if (m.oldestRevision !== undefined && m.oldestRevision !== 0) {
    bytes += 1 + sizeNumber(m.oldestRevision)
  }
  if (m.startRevision !== undefined && m.startRevision !== 0) {
    bytes += 1 + sizeNumber(m.startRevision)
  }
  if (m.skippedRevisions !== undefined && m.skippedRevisions !== 0) {
    bytes += 1 + sizeNumber(m.skippedRevisions)
  }
  return bytes
}

export function writeConditionResponse(m: ConditionResponseInit, buffer: Buffer, start: number): number {
  let at = start
  if (m.condition !== undefined && m.condition !== '') {
    buffer[at++] = 10
    at = writeUtf8(buffer, at, m.condition)
  }
  if (m.isLeader !== undefined && m.isLeader) {
    buffer[at++] = 16
    at = writeBool(buffer, at, m.isLeader)
  }
  if (m.lastIndex !== undefined && m.lastIndex !== 0) {
    buffer[at++] = 24
    at = writeNumber(buffer, at, m.lastIndex)
  }
  if (m.entryTerm !== undefined && m.entryTerm !== 0) {
    buffer[at++] = 32
    at = writeNumber(buffer, at, m.entryTerm)
  }
  if (m.entryChecksum !== undefined && m.entryChecksum !== 0) {
    buffer[at++] = 40
    at = writeUint32(buffer, at, m.entryChecksum)
  }
  if (m.isSick !== undefined && m.isSick) {
    buffer[at++] = 56
    at = writeBool(buffer, at, m.isSick)
  }
  if (m.comparedInstances !== undefined) {
    for (const item of m.comparedInstances) {
      buffer[at++] = 66
      at = writeUtf8(buffer, at, item)
    }
  }
  if (m.neverHadLeader !== undefined && m.neverHadLeader) {
    buffer[at++] = 72
    at = writeBool(buffer, at, m.neverHadLeader)
  }
  if (m.emptyOriginId !== undefined && m.emptyOriginId !== '') {
    buffer[at++] = 82
    at = writeUtf8(buffer, at, m.emptyOriginId)
  }
  if (m.oldestRevision !== undefined && m.oldestRevision !== 0) {
    buffer[at++] = 96
    at = writeNumber(buffer, at, m.oldestRevision)
  }
  if (m.startRevision !== undefined && m.startRevision !== 0) {
    buffer[at++] = 104
    at = writeNumber(buffer, at, m.startRevision)
  }
  if (m.skippedRevisions !== undefined && m.skippedRevisions !== 0) {
    buffer[at++] = 112
    at = writeNumber(buffer, at, m.skippedRevisions)
  }
  return at
}

const fieldsOfConditionResponse: FieldNames = {
  1: 'condition',
  2: 'is_leader',
  3: 'last_index',
  4: 'entry_term',
  5: 'entry_checksum',
  7: 'is_sick',
  8: 'compared_instances',
  9: 'never_had_leader',
  10: 'empty_origin_id',
  12: 'oldest_revision',
  13: 'start_revision',
  14: 'skipped_revisions',
}

export function readConditionResponse(r: Reader): ConditionResponse {
  let condition: string = ''
  let isLeader: boolean = false
  let lastIndex: number = 0
  let entryTerm: number = 0
  let entryChecksum: number = 0
  let isSick: boolean = false
  const comparedInstances: string[] = []
  let neverHadLeader: boolean = false
  let emptyOriginId: string = ''
  let oldestRevision: number = 0
  let startRevision: number = 0
  let skippedRevisions: number = 0

  while (r.position < r.end) {
    const tag = r.tag()
    switch (tag) {
      case 10:
        condition = r.utf8()
        break
      case 16:
        isLeader = r.bool()
        break
      case 24:
        lastIndex = r.uint64Number()
        break
      case 32:
        entryTerm = r.uint64Number()
        break
      case 40:
        entryChecksum = r.uint32()
        break
      case 56:
        isSick = r.bool()
        break
      case 66:
        comparedInstances.push(r.utf8())
        break
      case 72:
        neverHadLeader = r.bool()
        break
      case 82:
        emptyOriginId = r.utf8()
        break
      case 96:
        oldestRevision = r.int64Number()
        break
      case 104:
        startRevision = r.int64Number()
        break
      case 112:
        skippedRevisions = r.int64Number()
        break
      default:
        r.skip(tag, 'keelson.repair.ConditionResponse', fieldsOfConditionResponse)
    }
  }
  return {
    condition,
    isLeader,
    lastIndex,
    entryTerm,
    entryChecksum,
    isSick,
    comparedInstances,
    neverHadLeader,
    emptyOriginId,
    oldestRevision,
    startRevision,
    skippedRevisions,
  }
}

export function createConditionResponse(init?: ConditionResponseInit): ConditionResponse {
  return {
    condition: init?.condition ?? '',
    isLeader: init?.isLeader ?? false,
    lastIndex: init?.lastIndex ?? 0,
    entryTerm: init?.entryTerm ?? 0,
    entryChecksum: init?.entryChecksum ?? 0,
    isSick: init?.isSick ?? false,
    comparedInstances: [...(init?.comparedInstances ?? [])],
    neverHadLeader: init?.neverHadLeader ?? false,
    emptyOriginId: init?.emptyOriginId ?? '',
    oldestRevision: init?.oldestRevision ?? 0,
    startRevision: init?.startRevision ?? 0,
    skippedRevisions: init?.skippedRevisions ?? 0,
  }
}

export function toJsonConditionResponse(m: ConditionResponseInit, _lists?: ListsToJson): JsonObject {
  const json: JsonObject = {}
  if (m.condition !== undefined && m.condition !== '') json['condition'] = m.condition
  if (m.isLeader !== undefined && m.isLeader) json['is_leader'] = m.isLeader
  if (m.lastIndex !== undefined && m.lastIndex !== 0) json['last_index'] = String(m.lastIndex)
  if (m.entryTerm !== undefined && m.entryTerm !== 0) json['entry_term'] = String(m.entryTerm)
  if (m.entryChecksum !== undefined && m.entryChecksum !== 0) json['entry_checksum'] = m.entryChecksum
  if (m.isSick !== undefined && m.isSick) json['is_sick'] = m.isSick
  if (m.comparedInstances !== undefined && m.comparedInstances.length > 0)
    json['compared_instances'] = m.comparedInstances.map((item) => item)
  if (m.neverHadLeader !== undefined && m.neverHadLeader) json['never_had_leader'] = m.neverHadLeader
  if (m.emptyOriginId !== undefined && m.emptyOriginId !== '') json['empty_origin_id'] = m.emptyOriginId
  if (m.oldestRevision !== undefined && m.oldestRevision !== 0) json['oldest_revision'] = String(m.oldestRevision)
  if (m.startRevision !== undefined && m.startRevision !== 0) json['start_revision'] = String(m.startRevision)
  if (m.skippedRevisions !== undefined && m.skippedRevisions !== 0)
    json['skipped_revisions'] = String(m.skippedRevisions)
  return json
}

export function fromJsonConditionResponse(json: unknown, depth = 0): ConditionResponse {
  const from = fromObject(json, 'keelson.repair.ConditionResponse', depth)

  return {
    condition: fromText(pick(from, 'condition', 'condition'), 'keelson.repair.ConditionResponse.condition'),
    isLeader: fromBool(pick(from, 'is_leader', 'isLeader'), 'keelson.repair.ConditionResponse.is_leader'),
    lastIndex: fromUint64Number(pick(from, 'last_index', 'lastIndex'), 'keelson.repair.ConditionResponse.last_index'),
    entryTerm: fromUint64Number(pick(from, 'entry_term', 'entryTerm'), 'keelson.repair.ConditionResponse.entry_term'),
    entryChecksum: fromUint32(
      pick(from, 'entry_checksum', 'entryChecksum'),
      'keelson.repair.ConditionResponse.entry_checksum',
    ),
    isSick: fromBool(pick(from, 'is_sick', 'isSick'), 'keelson.repair.ConditionResponse.is_sick'),
    comparedInstances: fromList(
      pick(from, 'compared_instances', 'comparedInstances'),
      'keelson.repair.ConditionResponse.compared_instances',
      fromText,
    ),
    neverHadLeader: fromBool(
      pick(from, 'never_had_leader', 'neverHadLeader'),
      'keelson.repair.ConditionResponse.never_had_leader',
    ),
    emptyOriginId: fromText(
      pick(from, 'empty_origin_id', 'emptyOriginId'),
      'keelson.repair.ConditionResponse.empty_origin_id',
    ),
    oldestRevision: fromInt64Number(
      pick(from, 'oldest_revision', 'oldestRevision'),
      'keelson.repair.ConditionResponse.oldest_revision',
    ),
    startRevision: fromInt64Number(
      pick(from, 'start_revision', 'startRevision'),
      'keelson.repair.ConditionResponse.start_revision',
    ),
    skippedRevisions: fromInt64Number(
      pick(from, 'skipped_revisions', 'skippedRevisions'),
      'keelson.repair.ConditionResponse.skipped_revisions',
    ),
  }
}

/** Asks the leader for its state. */
export interface StateRequest {
  /** The caller's state is open, and has shown that its log is complete. */
  readonly hasCheckedLog: boolean
}

/** To be encoded: what is missing has its default. */
export interface StateRequestInit {
  readonly hasCheckedLog?: boolean | undefined
}

export const StateRequest: Codec<StateRequest, StateRequestInit> = {
  typeName: 'keelson.repair.StateRequest',
  encode(message, headroom = 0) {
    rewind()
    const end = headroom + sizeStateRequest(message)
    rewind()
    const buffer = allocate(end, headroom)
    checkEnd(writeStateRequest(message, buffer, headroom), end)
    return buffer
  },
  size(message) {
    rewind()
    return sizeStateRequest(message)
  },
  encodeInto(message, buffer, at) {
    rewind()
    const end = at + sizeStateRequest(message)
    checkRoom(buffer, at, end)
    rewind()
    checkEnd(writeStateRequest(message, buffer, at), end)
    return end
  },
  decode(buffer, start = 0, end = buffer.length) {
    return readStateRequest(new Reader(buffer, start, end))
  },
  create: createStateRequest,
  toJson: toJsonStateRequest,
  fromJson: (json) => fromJsonStateRequest(json),
}

export function sizeStateRequest(m: StateRequestInit): number {
  let bytes = 0
  if (m.hasCheckedLog !== undefined && m.hasCheckedLog) {
    bytes += 1 + 1
  }
  return bytes
}

export function writeStateRequest(m: StateRequestInit, buffer: Buffer, start: number): number {
  let at = start
  if (m.hasCheckedLog !== undefined && m.hasCheckedLog) {
    buffer[at++] = 8
    at = writeBool(buffer, at, m.hasCheckedLog)
  }
  return at
}

const fieldsOfStateRequest: FieldNames = { 1: 'has_checked_log' }

export function readStateRequest(r: Reader): StateRequest {
  let hasCheckedLog: boolean = false

  while (r.position < r.end) {
    const tag = r.tag()
    switch (tag) {
      case 8:
        hasCheckedLog = r.bool()
        break
      default:
        r.skip(tag, 'keelson.repair.StateRequest', fieldsOfStateRequest)
    }
  }
  return { hasCheckedLog }
}

export function createStateRequest(init?: StateRequestInit): StateRequest {
  return {
    hasCheckedLog: init?.hasCheckedLog ?? false,
  }
}

export function toJsonStateRequest(m: StateRequestInit, _lists?: ListsToJson): JsonObject {
  const json: JsonObject = {}
  if (m.hasCheckedLog !== undefined && m.hasCheckedLog) json['has_checked_log'] = m.hasCheckedLog
  return json
}

export function fromJsonStateRequest(json: unknown, depth = 0): StateRequest {
  const from = fromObject(json, 'keelson.repair.StateRequest', depth)

  return {
    hasCheckedLog: fromBool(
      pick(from, 'has_checked_log', 'hasCheckedLog'),
      'keelson.repair.StateRequest.has_checked_log',
    ),
  }
}

/** Asks the leader for the permit to swap states. */
export interface SwapRequest {
  /** Returns the permit instead. */
  readonly isFinished: boolean
}

/** To be encoded: what is missing has its default. */
export interface SwapRequestInit {
  readonly isFinished?: boolean | undefined
}

export const SwapRequest: Codec<SwapRequest, SwapRequestInit> = {
  typeName: 'keelson.repair.SwapRequest',
  encode(message, headroom = 0) {
    rewind()
    const end = headroom + sizeSwapRequest(message)
    rewind()
    const buffer = allocate(end, headroom)
    checkEnd(writeSwapRequest(message, buffer, headroom), end)
    return buffer
  },
  size(message) {
    rewind()
    return sizeSwapRequest(message)
  },
  encodeInto(message, buffer, at) {
    rewind()
    const end = at + sizeSwapRequest(message)
    checkRoom(buffer, at, end)
    rewind()
    checkEnd(writeSwapRequest(message, buffer, at), end)
    return end
  },
  decode(buffer, start = 0, end = buffer.length) {
    return readSwapRequest(new Reader(buffer, start, end))
  },
  create: createSwapRequest,
  toJson: toJsonSwapRequest,
  fromJson: (json) => fromJsonSwapRequest(json),
}

export function sizeSwapRequest(m: SwapRequestInit): number {
  let bytes = 0
  if (m.isFinished !== undefined && m.isFinished) {
    bytes += 1 + 1
  }
  return bytes
}

export function writeSwapRequest(m: SwapRequestInit, buffer: Buffer, start: number): number {
  let at = start
  if (m.isFinished !== undefined && m.isFinished) {
    buffer[at++] = 8
    at = writeBool(buffer, at, m.isFinished)
  }
  return at
}

const fieldsOfSwapRequest: FieldNames = { 1: 'is_finished' }

export function readSwapRequest(r: Reader): SwapRequest {
  let isFinished: boolean = false

  while (r.position < r.end) {
    const tag = r.tag()
    switch (tag) {
      case 8:
        isFinished = r.bool()
        break
      default:
        r.skip(tag, 'keelson.repair.SwapRequest', fieldsOfSwapRequest)
    }
  }
  return { isFinished }
}

export function createSwapRequest(init?: SwapRequestInit): SwapRequest {
  return {
    isFinished: init?.isFinished ?? false,
  }
}

export function toJsonSwapRequest(m: SwapRequestInit, _lists?: ListsToJson): JsonObject {
  const json: JsonObject = {}
  if (m.isFinished !== undefined && m.isFinished) json['is_finished'] = m.isFinished
  return json
}

export function fromJsonSwapRequest(json: unknown, depth = 0): SwapRequest {
  const from = fromObject(json, 'keelson.repair.SwapRequest', depth)

  return {
    isFinished: fromBool(pick(from, 'is_finished', 'isFinished'), 'keelson.repair.SwapRequest.is_finished'),
  }
}

export interface SwapResponse {
  /** Empty if the permit is granted. */
  readonly denial: string
}

/** To be encoded: what is missing has its default. */
export interface SwapResponseInit {
  readonly denial?: string | undefined
}

export const SwapResponse: Codec<SwapResponse, SwapResponseInit> = {
  typeName: 'keelson.repair.SwapResponse',
  encode(message, headroom = 0) {
    rewind()
    const end = headroom + sizeSwapResponse(message)
    rewind()
    const buffer = allocate(end, headroom)
    checkEnd(writeSwapResponse(message, buffer, headroom), end)
    return buffer
  },
  size(message) {
    rewind()
    return sizeSwapResponse(message)
  },
  encodeInto(message, buffer, at) {
    rewind()
    const end = at + sizeSwapResponse(message)
    checkRoom(buffer, at, end)
    rewind()
    checkEnd(writeSwapResponse(message, buffer, at), end)
    return end
  },
  decode(buffer, start = 0, end = buffer.length) {
    return readSwapResponse(new Reader(buffer, start, end))
  },
  create: createSwapResponse,
  toJson: toJsonSwapResponse,
  fromJson: (json) => fromJsonSwapResponse(json),
}

export function sizeSwapResponse(m: SwapResponseInit): number {
  let bytes = 0
  if (m.denial !== undefined && m.denial !== '') {
    bytes += 1 + sizeUtf8(m.denial)
  }
  return bytes
}

export function writeSwapResponse(m: SwapResponseInit, buffer: Buffer, start: number): number {
  let at = start
  if (m.denial !== undefined && m.denial !== '') {
    buffer[at++] = 10
    at = writeUtf8(buffer, at, m.denial)
  }
  return at
}

const fieldsOfSwapResponse: FieldNames = { 1: 'denial' }

export function readSwapResponse(r: Reader): SwapResponse {
  let denial: string = ''

  while (r.position < r.end) {
    const tag = r.tag()
    switch (tag) {
      case 10:
        denial = r.utf8()
        break
      default:
        r.skip(tag, 'keelson.repair.SwapResponse', fieldsOfSwapResponse)
    }
  }
  return { denial }
}

export function createSwapResponse(init?: SwapResponseInit): SwapResponse {
  return {
    denial: init?.denial ?? '',
  }
}

export function toJsonSwapResponse(m: SwapResponseInit, _lists?: ListsToJson): JsonObject {
  const json: JsonObject = {}
  if (m.denial !== undefined && m.denial !== '') json['denial'] = m.denial
  return json
}

export function fromJsonSwapResponse(json: unknown, depth = 0): SwapResponse {
  const from = fromObject(json, 'keelson.repair.SwapResponse', depth)

  return {
    denial: fromText(pick(from, 'denial', 'denial'), 'keelson.repair.SwapResponse.denial'),
  }
}
