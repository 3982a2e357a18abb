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
  fromInt64Number,
  fromList,
  fromObject,
  latin1ToBase64,
  optional,
  pick,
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
  sizeLatin1,
  sizeNumber,
  writeBool,
  writeKept,
  writeLatin1,
  writeNumber,
} from '../runtime/writer.ts'

/** A field that is 0 or absent sets no limit. */
export interface QuotaLimits {
  /** The total size of the current keys and values. */
  readonly bytes: number
  /** The number of current keys. */
  readonly keys: number
  /** The size of the keys and values that are put each second, through all members together. */
  readonly writeBytesPerSecond: number
}

/** To be encoded: what is missing has its default. */
export interface QuotaLimitsInit {
  readonly bytes?: number | undefined
  readonly keys?: number | undefined
  readonly writeBytesPerSecond?: number | undefined
}

export const QuotaLimits: Codec<QuotaLimits, QuotaLimitsInit> = {
  typeName: 'keelson.quota.QuotaLimits',
  encode(message, headroom = 0) {
    rewind()
    const end = headroom + sizeQuotaLimits(message)
    rewind()
    const buffer = allocate(end, headroom)
    checkEnd(writeQuotaLimits(message, buffer, headroom), end)
    return buffer
  },
  size(message) {
    rewind()
    return sizeQuotaLimits(message)
  },
  encodeInto(message, buffer, at) {
    rewind()
    const end = at + sizeQuotaLimits(message)
    checkRoom(buffer, at, end)
    rewind()
    checkEnd(writeQuotaLimits(message, buffer, at), end)
    return end
  },
  decode(buffer, start = 0, end = buffer.length) {
    return readQuotaLimits(new Reader(buffer, start, end))
  },
  create: createQuotaLimits,
  toJson: toJsonQuotaLimits,
  fromJson: (json) => fromJsonQuotaLimits(json),
}

export function sizeQuotaLimits(m: QuotaLimitsInit): number {
  let bytes = 0
  if (m.bytes !== undefined && m.bytes !== 0) {
    bytes += 1 + sizeNumber(m.bytes)
  }
  if (m.keys !== undefined && m.keys !== 0) {
    bytes += 1 + sizeNumber(m.keys)
  }
  if (m.writeBytesPerSecond !== undefined && m.writeBytesPerSecond !== 0) {
    bytes += 1 + sizeNumber(m.writeBytesPerSecond)
  }
  return bytes
}

export function writeQuotaLimits(m: QuotaLimitsInit, buffer: Buffer, start: number): number {
  let at = start
  if (m.bytes !== undefined && m.bytes !== 0) {
    buffer[at++] = 8
    at = writeNumber(buffer, at, m.bytes)
  }
  if (m.keys !== undefined && m.keys !== 0) {
    buffer[at++] = 16
    at = writeNumber(buffer, at, m.keys)
  }
  if (m.writeBytesPerSecond !== undefined && m.writeBytesPerSecond !== 0) {
    buffer[at++] = 24
    at = writeNumber(buffer, at, m.writeBytesPerSecond)
  }
  return at
}

const fieldsOfQuotaLimits: FieldNames = { 1: 'bytes', 2: 'keys', 3: 'write_bytes_per_second' }

/** A field that comes twice continues the message that came first: `earlier`. */
export function readQuotaLimits(r: Reader, earlier?: QuotaLimits): QuotaLimits {
  let bytes: number = 0
  let keys: number = 0
  let writeBytesPerSecond: number = 0
  if (earlier !== undefined) {
    bytes = earlier.bytes
    keys = earlier.keys
    writeBytesPerSecond = earlier.writeBytesPerSecond
  }
  while (r.position < r.end) {
    const tag = r.tag()
    switch (tag) {
      case 8:
        bytes = r.int64Number()
        break
      case 16:
        keys = r.int64Number()
        break
      case 24:
        writeBytesPerSecond = r.int64Number()
        break
      default:
        r.skip(tag, 'keelson.quota.QuotaLimits', fieldsOfQuotaLimits)
    }
  }
  return { bytes, keys, writeBytesPerSecond }
}

export function createQuotaLimits(init?: QuotaLimitsInit): QuotaLimits {
  return {
    bytes: init?.bytes ?? 0,
    keys: init?.keys ?? 0,
    writeBytesPerSecond: init?.writeBytesPerSecond ?? 0,
  }
}

export function toJsonQuotaLimits(m: QuotaLimitsInit, _lists?: ListsToJson): JsonObject {
  const json: JsonObject = {}
  if (m.bytes !== undefined && m.bytes !== 0) json['bytes'] = String(m.bytes)
  if (m.keys !== undefined && m.keys !== 0) json['keys'] = String(m.keys)
  if (m.writeBytesPerSecond !== undefined && m.writeBytesPerSecond !== 0)
    json['write_bytes_per_second'] = String(m.writeBytesPerSecond)
  return json
}

export function fromJsonQuotaLimits(json: unknown, depth = 0): QuotaLimits {
  const from = fromObject(json, 'keelson.quota.QuotaLimits', depth)

  return {
    bytes: fromInt64Number(pick(from, 'bytes', 'bytes'), 'keelson.quota.QuotaLimits.bytes'),
    keys: fromInt64Number(pick(from, 'keys', 'keys'), 'keelson.quota.QuotaLimits.keys'),
    writeBytesPerSecond: fromInt64Number(
      pick(from, 'write_bytes_per_second', 'writeBytesPerSecond'),
      'keelson.quota.QuotaLimits.write_bytes_per_second',
    ),
  }
}

/** A stored quota: QuotaLimits plus the quota's state. An encoded QuotaLimits is a valid row. */
export interface QuotaRow {
  readonly bytes: number
  readonly keys: number
  readonly writeBytesPerSecond: number
  /** The bytes that small updates have added above the limit. See src/state/mvcc/prefix-quota/quota-allowance.ts. */
  readonly allowanceUsedBytes: number
}

/** To be encoded: what is missing has its default. */
export interface QuotaRowInit {
  readonly bytes?: number | undefined
  readonly keys?: number | undefined
  readonly writeBytesPerSecond?: number | undefined
  readonly allowanceUsedBytes?: number | undefined
}

export const QuotaRow: Codec<QuotaRow, QuotaRowInit> = {
  typeName: 'keelson.quota.QuotaRow',
  encode(message, headroom = 0) {
    rewind()
    const end = headroom + sizeQuotaRow(message)
    rewind()
    const buffer = allocate(end, headroom)
    checkEnd(writeQuotaRow(message, buffer, headroom), end)
    return buffer
  },
  size(message) {
    rewind()
    return sizeQuotaRow(message)
  },
  encodeInto(message, buffer, at) {
    rewind()
    const end = at + sizeQuotaRow(message)
    checkRoom(buffer, at, end)
    rewind()
    checkEnd(writeQuotaRow(message, buffer, at), end)
    return end
  },
  decode(buffer, start = 0, end = buffer.length) {
    return readQuotaRow(new Reader(buffer, start, end))
  },
  create: createQuotaRow,
  toJson: toJsonQuotaRow,
  fromJson: (json) => fromJsonQuotaRow(json),
}

export function sizeQuotaRow(m: QuotaRowInit): number {
  let bytes = 0
  if (m.bytes !== undefined && m.bytes !== 0) {
    bytes += 1 + sizeNumber(m.bytes)
  }
  if (m.keys !== undefined && m.keys !== 0) {
    bytes += 1 + sizeNumber(m.keys)
  }
  if (m.writeBytesPerSecond !== undefined && m.writeBytesPerSecond !== 0) {
    bytes += 1 + sizeNumber(m.writeBytesPerSecond)
  }
  if (m.allowanceUsedBytes !== undefined && m.allowanceUsedBytes !== 0) {
    bytes += 2 + sizeNumber(m.allowanceUsedBytes)
  }
  return bytes
}

export function writeQuotaRow(m: QuotaRowInit, buffer: Buffer, start: number): number {
  let at = start
  if (m.bytes !== undefined && m.bytes !== 0) {
    buffer[at++] = 8
    at = writeNumber(buffer, at, m.bytes)
  }
  if (m.keys !== undefined && m.keys !== 0) {
    buffer[at++] = 16
    at = writeNumber(buffer, at, m.keys)
  }
  if (m.writeBytesPerSecond !== undefined && m.writeBytesPerSecond !== 0) {
    buffer[at++] = 24
    at = writeNumber(buffer, at, m.writeBytesPerSecond)
  }
  if (m.allowanceUsedBytes !== undefined && m.allowanceUsedBytes !== 0) {
    buffer[at++] = 160
    buffer[at++] = 6
    at = writeNumber(buffer, at, m.allowanceUsedBytes)
  }
  return at
}

const fieldsOfQuotaRow: FieldNames = { 1: 'bytes', 2: 'keys', 3: 'write_bytes_per_second', 100: 'allowance_used_bytes' }

export function readQuotaRow(r: Reader): QuotaRow {
  let bytes: number = 0
  let keys: number = 0
  let writeBytesPerSecond: number = 0
  let allowanceUsedBytes: number = 0

  while (r.position < r.end) {
    const tag = r.tag()
    switch (tag) {
      case 8:
        bytes = r.int64Number()
        break
      case 16:
        keys = r.int64Number()
        break
      case 24:
        writeBytesPerSecond = r.int64Number()
        break
      case 800:
        allowanceUsedBytes = r.int64Number()
        break
      default:
        r.skip(tag, 'keelson.quota.QuotaRow', fieldsOfQuotaRow)
    }
  }
  return { bytes, keys, writeBytesPerSecond, allowanceUsedBytes }
}

export function createQuotaRow(init?: QuotaRowInit): QuotaRow {
  return {
    bytes: init?.bytes ?? 0,
    keys: init?.keys ?? 0,
    writeBytesPerSecond: init?.writeBytesPerSecond ?? 0,
    allowanceUsedBytes: init?.allowanceUsedBytes ?? 0,
  }
}

export function toJsonQuotaRow(m: QuotaRowInit, _lists?: ListsToJson): JsonObject {
  const json: JsonObject = {}
  if (m.bytes !== undefined && m.bytes !== 0) json['bytes'] = String(m.bytes)
  if (m.keys !== undefined && m.keys !== 0) json['keys'] = String(m.keys)
  if (m.writeBytesPerSecond !== undefined && m.writeBytesPerSecond !== 0)
    json['write_bytes_per_second'] = String(m.writeBytesPerSecond)
  if (m.allowanceUsedBytes !== undefined && m.allowanceUsedBytes !== 0)
    json['allowance_used_bytes'] = String(m.allowanceUsedBytes)
  return json
}

export function fromJsonQuotaRow(json: unknown, depth = 0): QuotaRow {
  const from = fromObject(json, 'keelson.quota.QuotaRow', depth)

  return {
    bytes: fromInt64Number(pick(from, 'bytes', 'bytes'), 'keelson.quota.QuotaRow.bytes'),
    keys: fromInt64Number(pick(from, 'keys', 'keys'), 'keelson.quota.QuotaRow.keys'),
    writeBytesPerSecond: fromInt64Number(
      pick(from, 'write_bytes_per_second', 'writeBytesPerSecond'),
      'keelson.quota.QuotaRow.write_bytes_per_second',
    ),
    allowanceUsedBytes: fromInt64Number(
      pick(from, 'allowance_used_bytes', 'allowanceUsedBytes'),
      'keelson.quota.QuotaRow.allowance_used_bytes',
    ),
  }
}

export interface Quota {
  readonly prefix: string
  readonly limits: QuotaLimits | undefined
  readonly usedBytes: number
  readonly usedKeys: number
}

/** To be encoded: what is missing has its default. */
export interface QuotaInit {
  readonly prefix?: string | undefined
  readonly limits?: QuotaLimitsInit | undefined
  readonly usedBytes?: number | undefined
  readonly usedKeys?: number | undefined
}

export const Quota: Codec<Quota, QuotaInit> = {
  typeName: 'keelson.quota.Quota',
  encode(message, headroom = 0) {
    rewind()
    const end = headroom + sizeQuota(message)
    rewind()
    const buffer = allocate(end, headroom)
    checkEnd(writeQuota(message, buffer, headroom), end)
    return buffer
  },
  size(message) {
    rewind()
    return sizeQuota(message)
  },
  encodeInto(message, buffer, at) {
    rewind()
    const end = at + sizeQuota(message)
    checkRoom(buffer, at, end)
    rewind()
    checkEnd(writeQuota(message, buffer, at), end)
    return end
  },
  decode(buffer, start = 0, end = buffer.length) {
    return readQuota(new Reader(buffer, start, end))
  },
  create: createQuota,
  toJson: toJsonQuota,
  fromJson: (json) => fromJsonQuota(json),
}

export function sizeQuota(m: QuotaInit): number {
  let bytes = 0
  if (m.prefix !== undefined && m.prefix !== '') {
    bytes += 1 + sizeLatin1(m.prefix)
  }
  if (m.limits !== undefined) {
    bytes += 1 + keep(reserve(), sizeQuotaLimits(m.limits))
  }
  if (m.usedBytes !== undefined && m.usedBytes !== 0) {
    bytes += 1 + sizeNumber(m.usedBytes)
  }
  if (m.usedKeys !== undefined && m.usedKeys !== 0) {
    bytes += 1 + sizeNumber(m.usedKeys)
  }
  return bytes
}

export function writeQuota(m: QuotaInit, buffer: Buffer, start: number): number {
  let at = start
  if (m.prefix !== undefined && m.prefix !== '') {
    buffer[at++] = 10
    at = writeLatin1(buffer, at, m.prefix)
  }
  if (m.limits !== undefined) {
    buffer[at++] = 18
    at = writeKept(buffer, at)
    at = writeQuotaLimits(m.limits, buffer, at)
  }
  if (m.usedBytes !== undefined && m.usedBytes !== 0) {
    buffer[at++] = 24
    at = writeNumber(buffer, at, m.usedBytes)
  }
  if (m.usedKeys !== undefined && m.usedKeys !== 0) {
    buffer[at++] = 32
    at = writeNumber(buffer, at, m.usedKeys)
  }
  return at
}

const fieldsOfQuota: FieldNames = { 1: 'prefix', 2: 'limits', 3: 'used_bytes', 4: 'used_keys' }

/** A field that comes twice continues the message that came first: `earlier`. */
export function readQuota(r: Reader, earlier?: Quota): Quota {
  let prefix: string = ''
  let limits: QuotaLimits | undefined
  let usedBytes: number = 0
  let usedKeys: number = 0
  if (earlier !== undefined) {
    prefix = earlier.prefix
    limits = earlier.limits
    usedBytes = earlier.usedBytes
    usedKeys = earlier.usedKeys
  }
  while (r.position < r.end) {
    const tag = r.tag()
    switch (tag) {
      case 10:
        prefix = r.latin1()
        break
      case 18: {
        const outer = r.enter()
        limits = readQuotaLimits(r, limits)
        r.leave(outer)
        break
      }
      case 24:
        usedBytes = r.int64Number()
        break
      case 32:
        usedKeys = r.int64Number()
        break
      default:
        r.skip(tag, 'keelson.quota.Quota', fieldsOfQuota)
    }
  }
  return { prefix, limits, usedBytes, usedKeys }
}

export function createQuota(init?: QuotaInit): Quota {
  return {
    prefix: init?.prefix ?? '',
    limits: init?.limits === undefined ? undefined : createQuotaLimits(init.limits),
    usedBytes: init?.usedBytes ?? 0,
    usedKeys: init?.usedKeys ?? 0,
  }
}

export function toJsonQuota(m: QuotaInit, lists: ListsToJson = eagerLists): JsonObject {
  const json: JsonObject = {}
  if (m.prefix !== undefined && m.prefix !== '') json['prefix'] = latin1ToBase64(m.prefix)
  if (m.limits !== undefined) json['limits'] = toJsonQuotaLimits(m.limits, lists)
  if (m.usedBytes !== undefined && m.usedBytes !== 0) json['used_bytes'] = String(m.usedBytes)
  if (m.usedKeys !== undefined && m.usedKeys !== 0) json['used_keys'] = String(m.usedKeys)
  return json
}

export function fromJsonQuota(json: unknown, depth = 0): Quota {
  const from = fromObject(json, 'keelson.quota.Quota', depth)

  return {
    prefix: fromBase64Latin1(pick(from, 'prefix', 'prefix'), 'keelson.quota.Quota.prefix'),
    limits: optional(pick(from, 'limits', 'limits'), (value) => fromJsonQuotaLimits(value, depth + 1)),
    usedBytes: fromInt64Number(pick(from, 'used_bytes', 'usedBytes'), 'keelson.quota.Quota.used_bytes'),
    usedKeys: fromInt64Number(pick(from, 'used_keys', 'usedKeys'), 'keelson.quota.Quota.used_keys'),
  }
}

export interface QuotaSetRequest {
  readonly prefix: string
  /** At least one limit must be set. A limit may be below the current usage. */
  readonly limits: QuotaLimits | undefined
}

/** To be encoded: what is missing has its default. */
export interface QuotaSetRequestInit {
  readonly prefix?: string | undefined
  readonly limits?: QuotaLimitsInit | undefined
}

export const QuotaSetRequest: Codec<QuotaSetRequest, QuotaSetRequestInit> = {
  typeName: 'keelson.quota.QuotaSetRequest',
  encode(message, headroom = 0) {
    rewind()
    const end = headroom + sizeQuotaSetRequest(message)
    rewind()
    const buffer = allocate(end, headroom)
    checkEnd(writeQuotaSetRequest(message, buffer, headroom), end)
    return buffer
  },
  size(message) {
    rewind()
    return sizeQuotaSetRequest(message)
  },
  encodeInto(message, buffer, at) {
    rewind()
    const end = at + sizeQuotaSetRequest(message)
    checkRoom(buffer, at, end)
    rewind()
    checkEnd(writeQuotaSetRequest(message, buffer, at), end)
    return end
  },
  decode(buffer, start = 0, end = buffer.length) {
    return readQuotaSetRequest(new Reader(buffer, start, end))
  },
  create: createQuotaSetRequest,
  toJson: toJsonQuotaSetRequest,
  fromJson: (json) => fromJsonQuotaSetRequest(json),
}

export function sizeQuotaSetRequest(m: QuotaSetRequestInit): number {
  let bytes = 0
  if (m.prefix !== undefined && m.prefix !== '') {
    bytes += 1 + sizeLatin1(m.prefix)
  }
  if (m.limits !== undefined) {
    bytes += 1 + keep(reserve(), sizeQuotaLimits(m.limits))
  }
  return bytes
}

export function writeQuotaSetRequest(m: QuotaSetRequestInit, buffer: Buffer, start: number): number {
  let at = start
  if (m.prefix !== undefined && m.prefix !== '') {
    buffer[at++] = 10
    at = writeLatin1(buffer, at, m.prefix)
  }
  if (m.limits !== undefined) {
    buffer[at++] = 18
    at = writeKept(buffer, at)
    at = writeQuotaLimits(m.limits, buffer, at)
  }
  return at
}

const fieldsOfQuotaSetRequest: FieldNames = { 1: 'prefix', 2: 'limits' }

/** A field that comes twice continues the message that came first: `earlier`. */
export function readQuotaSetRequest(r: Reader, earlier?: QuotaSetRequest): QuotaSetRequest {
  let prefix: string = ''
  let limits: QuotaLimits | undefined
  if (earlier !== undefined) {
    prefix = earlier.prefix
    limits = earlier.limits
  }
  while (r.position < r.end) {
    const tag = r.tag()
    switch (tag) {
      case 10:
        prefix = r.latin1()
        break
      case 18: {
        const outer = r.enter()
        limits = readQuotaLimits(r, limits)
        r.leave(outer)
        break
      }
      default:
        r.skip(tag, 'keelson.quota.QuotaSetRequest', fieldsOfQuotaSetRequest)
    }
  }
  return { prefix, limits }
}

export function createQuotaSetRequest(init?: QuotaSetRequestInit): QuotaSetRequest {
  return {
    prefix: init?.prefix ?? '',
    limits: init?.limits === undefined ? undefined : createQuotaLimits(init.limits),
  }
}

export function toJsonQuotaSetRequest(m: QuotaSetRequestInit, lists: ListsToJson = eagerLists): JsonObject {
  const json: JsonObject = {}
  if (m.prefix !== undefined && m.prefix !== '') json['prefix'] = latin1ToBase64(m.prefix)
  if (m.limits !== undefined) json['limits'] = toJsonQuotaLimits(m.limits, lists)
  return json
}

export function fromJsonQuotaSetRequest(json: unknown, depth = 0): QuotaSetRequest {
  const from = fromObject(json, 'keelson.quota.QuotaSetRequest', depth)

  return {
    prefix: fromBase64Latin1(pick(from, 'prefix', 'prefix'), 'keelson.quota.QuotaSetRequest.prefix'),
    limits: optional(pick(from, 'limits', 'limits'), (value) => fromJsonQuotaLimits(value, depth + 1)),
  }
}

export interface QuotaSetResponse {
  readonly header: ResponseHeader | undefined
  readonly quota: Quota | undefined
  /** Absent if the prefix had no quota. */
  readonly previousLimits: QuotaLimits | undefined
}

/** To be encoded: what is missing has its default. */
export interface QuotaSetResponseInit {
  readonly header?: ResponseHeaderInit | undefined
  readonly quota?: QuotaInit | undefined
  readonly previousLimits?: QuotaLimitsInit | undefined
}

export const QuotaSetResponse: Codec<QuotaSetResponse, QuotaSetResponseInit> = {
  typeName: 'keelson.quota.QuotaSetResponse',
  encode(message, headroom = 0) {
    rewind()
    const end = headroom + sizeQuotaSetResponse(message)
    rewind()
    const buffer = allocate(end, headroom)
    checkEnd(writeQuotaSetResponse(message, buffer, headroom), end)
    return buffer
  },
  size(message) {
    rewind()
    return sizeQuotaSetResponse(message)
  },
  encodeInto(message, buffer, at) {
    rewind()
    const end = at + sizeQuotaSetResponse(message)
    checkRoom(buffer, at, end)
    rewind()
    checkEnd(writeQuotaSetResponse(message, buffer, at), end)
    return end
  },
  decode(buffer, start = 0, end = buffer.length) {
    return readQuotaSetResponse(new Reader(buffer, start, end))
  },
  create: createQuotaSetResponse,
  toJson: toJsonQuotaSetResponse,
  fromJson: (json) => fromJsonQuotaSetResponse(json),
}

export function sizeQuotaSetResponse(m: QuotaSetResponseInit): number {
  let bytes = 0
  if (m.header !== undefined) {
    bytes += 1 + keep(reserve(), sizeResponseHeader(m.header))
  }
  if (m.quota !== undefined) {
    bytes += 1 + keep(reserve(), sizeQuota(m.quota))
  }
  if (m.previousLimits !== undefined) {
    bytes += 1 + keep(reserve(), sizeQuotaLimits(m.previousLimits))
  }
  return bytes
}

export function writeQuotaSetResponse(m: QuotaSetResponseInit, buffer: Buffer, start: number): number {
  let at = start
  if (m.header !== undefined) {
    buffer[at++] = 10
    at = writeKept(buffer, at)
    at = writeResponseHeader(m.header, buffer, at)
  }
  if (m.quota !== undefined) {
    buffer[at++] = 18
    at = writeKept(buffer, at)
    at = writeQuota(m.quota, buffer, at)
  }
  if (m.previousLimits !== undefined) {
    buffer[at++] = 26
    at = writeKept(buffer, at)
    at = writeQuotaLimits(m.previousLimits, buffer, at)
  }
  return at
}

const fieldsOfQuotaSetResponse: FieldNames = { 1: 'header', 2: 'quota', 3: 'previous_limits' }

export function readQuotaSetResponse(r: Reader): QuotaSetResponse {
  let header: ResponseHeader | undefined
  let quota: Quota | undefined
  let previousLimits: QuotaLimits | undefined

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
        quota = readQuota(r, quota)
        r.leave(outer)
        break
      }
      case 26: {
        const outer = r.enter()
        previousLimits = readQuotaLimits(r, previousLimits)
        r.leave(outer)
        break
      }
      default:
        r.skip(tag, 'keelson.quota.QuotaSetResponse', fieldsOfQuotaSetResponse)
    }
  }
  return { header, quota, previousLimits }
}

export function createQuotaSetResponse(init?: QuotaSetResponseInit): QuotaSetResponse {
  return {
    header: init?.header === undefined ? undefined : createResponseHeader(init.header),
    quota: init?.quota === undefined ? undefined : createQuota(init.quota),
    previousLimits: init?.previousLimits === undefined ? undefined : createQuotaLimits(init.previousLimits),
  }
}

export function toJsonQuotaSetResponse(m: QuotaSetResponseInit, lists: ListsToJson = eagerLists): JsonObject {
  const json: JsonObject = {}
  if (m.header !== undefined) json['header'] = toJsonResponseHeader(m.header, lists)
  if (m.quota !== undefined) json['quota'] = toJsonQuota(m.quota, lists)
  if (m.previousLimits !== undefined) json['previous_limits'] = toJsonQuotaLimits(m.previousLimits, lists)
  return json
}

export function fromJsonQuotaSetResponse(json: unknown, depth = 0): QuotaSetResponse {
  const from = fromObject(json, 'keelson.quota.QuotaSetResponse', depth)

  return {
    header: optional(pick(from, 'header', 'header'), (value) => fromJsonResponseHeader(value, depth + 1)),
    quota: optional(pick(from, 'quota', 'quota'), (value) => fromJsonQuota(value, depth + 1)),
    previousLimits: optional(pick(from, 'previous_limits', 'previousLimits'), (value) =>
      fromJsonQuotaLimits(value, depth + 1),
    ),
  }
}

export interface QuotaListRequest {
  /** Lists only the quotas whose prefix starts with these bytes. */
  readonly prefix: string
  /** Reads this member's local state, which needs no quorum. */
  readonly serializable: boolean
}

/** To be encoded: what is missing has its default. */
export interface QuotaListRequestInit {
  readonly prefix?: string | undefined
  readonly serializable?: boolean | undefined
}

export const QuotaListRequest: Codec<QuotaListRequest, QuotaListRequestInit> = {
  typeName: 'keelson.quota.QuotaListRequest',
  encode(message, headroom = 0) {
    rewind()
    const end = headroom + sizeQuotaListRequest(message)
    rewind()
    const buffer = allocate(end, headroom)
    checkEnd(writeQuotaListRequest(message, buffer, headroom), end)
    return buffer
  },
  size(message) {
    rewind()
    return sizeQuotaListRequest(message)
  },
  encodeInto(message, buffer, at) {
    rewind()
    const end = at + sizeQuotaListRequest(message)
    checkRoom(buffer, at, end)
    rewind()
    checkEnd(writeQuotaListRequest(message, buffer, at), end)
    return end
  },
  decode(buffer, start = 0, end = buffer.length) {
    return readQuotaListRequest(new Reader(buffer, start, end))
  },
  create: createQuotaListRequest,
  toJson: toJsonQuotaListRequest,
  fromJson: (json) => fromJsonQuotaListRequest(json),
}

export function sizeQuotaListRequest(m: QuotaListRequestInit): number {
  let bytes = 0
  if (m.prefix !== undefined && m.prefix !== '') {
    bytes += 1 + sizeLatin1(m.prefix)
  }
  if (m.serializable !== undefined && m.serializable) {
    bytes += 1 + 1
  }
  return bytes
}

export function writeQuotaListRequest(m: QuotaListRequestInit, buffer: Buffer, start: number): number {
  let at = start
  if (m.prefix !== undefined && m.prefix !== '') {
    buffer[at++] = 10
    at = writeLatin1(buffer, at, m.prefix)
  }
  if (m.serializable !== undefined && m.serializable) {
    buffer[at++] = 16
    at = writeBool(buffer, at, m.serializable)
  }
  return at
}

const fieldsOfQuotaListRequest: FieldNames = { 1: 'prefix', 2: 'serializable' }

export function readQuotaListRequest(r: Reader): QuotaListRequest {
  let prefix: string = ''
  let serializable: boolean = false

  while (r.position < r.end) {
    const tag = r.tag()
    switch (tag) {
      case 10:
        prefix = r.latin1()
        break
      case 16:
        serializable = r.bool()
        break
      default:
        r.skip(tag, 'keelson.quota.QuotaListRequest', fieldsOfQuotaListRequest)
    }
  }
  return { prefix, serializable }
}

export function createQuotaListRequest(init?: QuotaListRequestInit): QuotaListRequest {
  return {
    prefix: init?.prefix ?? '',
    serializable: init?.serializable ?? false,
  }
}

export function toJsonQuotaListRequest(m: QuotaListRequestInit, _lists?: ListsToJson): JsonObject {
  const json: JsonObject = {}
  if (m.prefix !== undefined && m.prefix !== '') json['prefix'] = latin1ToBase64(m.prefix)
  if (m.serializable !== undefined && m.serializable) json['serializable'] = m.serializable
  return json
}

export function fromJsonQuotaListRequest(json: unknown, depth = 0): QuotaListRequest {
  const from = fromObject(json, 'keelson.quota.QuotaListRequest', depth)

  return {
    prefix: fromBase64Latin1(pick(from, 'prefix', 'prefix'), 'keelson.quota.QuotaListRequest.prefix'),
    serializable: fromBool(pick(from, 'serializable', 'serializable'), 'keelson.quota.QuotaListRequest.serializable'),
  }
}

export interface QuotaListResponse {
  readonly header: ResponseHeader | undefined
  /** Sorted by prefix. The usage is that at the header's revision. */
  readonly quotas: readonly Quota[]
}

/** To be encoded: what is missing has its default. */
export interface QuotaListResponseInit {
  readonly header?: ResponseHeaderInit | undefined
  readonly quotas?: readonly QuotaInit[] | undefined
}

export const QuotaListResponse: Codec<QuotaListResponse, QuotaListResponseInit> = {
  typeName: 'keelson.quota.QuotaListResponse',
  encode(message, headroom = 0) {
    rewind()
    const end = headroom + sizeQuotaListResponse(message)
    rewind()
    const buffer = allocate(end, headroom)
    checkEnd(writeQuotaListResponse(message, buffer, headroom), end)
    return buffer
  },
  size(message) {
    rewind()
    return sizeQuotaListResponse(message)
  },
  encodeInto(message, buffer, at) {
    rewind()
    const end = at + sizeQuotaListResponse(message)
    checkRoom(buffer, at, end)
    rewind()
    checkEnd(writeQuotaListResponse(message, buffer, at), end)
    return end
  },
  decode(buffer, start = 0, end = buffer.length) {
    return readQuotaListResponse(new Reader(buffer, start, end))
  },
  create: createQuotaListResponse,
  toJson: toJsonQuotaListResponse,
  fromJson: (json) => fromJsonQuotaListResponse(json),
}

export function sizeQuotaListResponse(m: QuotaListResponseInit): number {
  let bytes = 0
  if (m.header !== undefined) {
    bytes += 1 + keep(reserve(), sizeResponseHeader(m.header))
  }
  if (m.quotas !== undefined) {
    for (const item of m.quotas) {
      bytes += 1 + keep(reserve(), sizeQuota(item))
    }
  }
  return bytes
}

export function writeQuotaListResponse(m: QuotaListResponseInit, buffer: Buffer, start: number): number {
  let at = start
  if (m.header !== undefined) {
    buffer[at++] = 10
    at = writeKept(buffer, at)
    at = writeResponseHeader(m.header, buffer, at)
  }
  if (m.quotas !== undefined) {
    for (const item of m.quotas) {
      buffer[at++] = 18
      at = writeKept(buffer, at)
      at = writeQuota(item, buffer, at)
    }
  }
  return at
}

const fieldsOfQuotaListResponse: FieldNames = { 1: 'header', 2: 'quotas' }

export function readQuotaListResponse(r: Reader): QuotaListResponse {
  let header: ResponseHeader | undefined
  const quotas: Quota[] = []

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
        quotas.push(readQuota(r))
        r.leave(outer)
        break
      }
      default:
        r.skip(tag, 'keelson.quota.QuotaListResponse', fieldsOfQuotaListResponse)
    }
  }
  return { header, quotas }
}

export function createQuotaListResponse(init?: QuotaListResponseInit): QuotaListResponse {
  return {
    header: init?.header === undefined ? undefined : createResponseHeader(init.header),
    quotas: init?.quotas?.map((item) => createQuota(item)) ?? [],
  }
}

export function toJsonQuotaListResponse(m: QuotaListResponseInit, lists: ListsToJson = eagerLists): JsonObject {
  const json: JsonObject = {}
  if (m.header !== undefined) json['header'] = toJsonResponseHeader(m.header, lists)
  if (m.quotas !== undefined && m.quotas.length > 0)
    json['quotas'] = lists(m.quotas, (item) => toJsonQuota(item, lists))
  return json
}

export function fromJsonQuotaListResponse(json: unknown, depth = 0): QuotaListResponse {
  const from = fromObject(json, 'keelson.quota.QuotaListResponse', depth)

  return {
    header: optional(pick(from, 'header', 'header'), (value) => fromJsonResponseHeader(value, depth + 1)),
    quotas: fromList(pick(from, 'quotas', 'quotas'), 'keelson.quota.QuotaListResponse.quotas', (item) =>
      fromJsonQuota(item, depth + 1),
    ),
  }
}

export interface QuotaRemoveRequest {
  readonly prefix: string
}

/** To be encoded: what is missing has its default. */
export interface QuotaRemoveRequestInit {
  readonly prefix?: string | undefined
}

export const QuotaRemoveRequest: Codec<QuotaRemoveRequest, QuotaRemoveRequestInit> = {
  typeName: 'keelson.quota.QuotaRemoveRequest',
  encode(message, headroom = 0) {
    rewind()
    const end = headroom + sizeQuotaRemoveRequest(message)
    rewind()
    const buffer = allocate(end, headroom)
    checkEnd(writeQuotaRemoveRequest(message, buffer, headroom), end)
    return buffer
  },
  size(message) {
    rewind()
    return sizeQuotaRemoveRequest(message)
  },
  encodeInto(message, buffer, at) {
    rewind()
    const end = at + sizeQuotaRemoveRequest(message)
    checkRoom(buffer, at, end)
    rewind()
    checkEnd(writeQuotaRemoveRequest(message, buffer, at), end)
    return end
  },
  decode(buffer, start = 0, end = buffer.length) {
    return readQuotaRemoveRequest(new Reader(buffer, start, end))
  },
  create: createQuotaRemoveRequest,
  toJson: toJsonQuotaRemoveRequest,
  fromJson: (json) => fromJsonQuotaRemoveRequest(json),
}

export function sizeQuotaRemoveRequest(m: QuotaRemoveRequestInit): number {
  let bytes = 0
  if (m.prefix !== undefined && m.prefix !== '') {
    bytes += 1 + sizeLatin1(m.prefix)
  }
  return bytes
}

export function writeQuotaRemoveRequest(m: QuotaRemoveRequestInit, buffer: Buffer, start: number): number {
  let at = start
  if (m.prefix !== undefined && m.prefix !== '') {
    buffer[at++] = 10
    at = writeLatin1(buffer, at, m.prefix)
  }
  return at
}

const fieldsOfQuotaRemoveRequest: FieldNames = { 1: 'prefix' }

/** A field that comes twice continues the message that came first: `earlier`. */
export function readQuotaRemoveRequest(r: Reader, earlier?: QuotaRemoveRequest): QuotaRemoveRequest {
  let prefix: string = ''
  if (earlier !== undefined) {
    prefix = earlier.prefix
  }
  while (r.position < r.end) {
    const tag = r.tag()
    switch (tag) {
      case 10:
        prefix = r.latin1()
        break
      default:
        r.skip(tag, 'keelson.quota.QuotaRemoveRequest', fieldsOfQuotaRemoveRequest)
    }
  }
  return { prefix }
}

export function createQuotaRemoveRequest(init?: QuotaRemoveRequestInit): QuotaRemoveRequest {
  return {
    prefix: init?.prefix ?? '',
  }
}

export function toJsonQuotaRemoveRequest(m: QuotaRemoveRequestInit, _lists?: ListsToJson): JsonObject {
  const json: JsonObject = {}
  if (m.prefix !== undefined && m.prefix !== '') json['prefix'] = latin1ToBase64(m.prefix)
  return json
}

export function fromJsonQuotaRemoveRequest(json: unknown, depth = 0): QuotaRemoveRequest {
  const from = fromObject(json, 'keelson.quota.QuotaRemoveRequest', depth)

  return {
    prefix: fromBase64Latin1(pick(from, 'prefix', 'prefix'), 'keelson.quota.QuotaRemoveRequest.prefix'),
  }
}

export interface QuotaRemoveResponse {
  readonly header: ResponseHeader | undefined
}

/** To be encoded: what is missing has its default. */
export interface QuotaRemoveResponseInit {
  readonly header?: ResponseHeaderInit | undefined
}

export const QuotaRemoveResponse: Codec<QuotaRemoveResponse, QuotaRemoveResponseInit> = {
  typeName: 'keelson.quota.QuotaRemoveResponse',
  encode(message, headroom = 0) {
    rewind()
    const end = headroom + sizeQuotaRemoveResponse(message)
    rewind()
    const buffer = allocate(end, headroom)
    checkEnd(writeQuotaRemoveResponse(message, buffer, headroom), end)
    return buffer
  },
  size(message) {
    rewind()
    return sizeQuotaRemoveResponse(message)
  },
  encodeInto(message, buffer, at) {
    rewind()
    const end = at + sizeQuotaRemoveResponse(message)
    checkRoom(buffer, at, end)
    rewind()
    checkEnd(writeQuotaRemoveResponse(message, buffer, at), end)
    return end
  },
  decode(buffer, start = 0, end = buffer.length) {
    return readQuotaRemoveResponse(new Reader(buffer, start, end))
  },
  create: createQuotaRemoveResponse,
  toJson: toJsonQuotaRemoveResponse,
  fromJson: (json) => fromJsonQuotaRemoveResponse(json),
}

export function sizeQuotaRemoveResponse(m: QuotaRemoveResponseInit): number {
  let bytes = 0
  if (m.header !== undefined) {
    bytes += 1 + keep(reserve(), sizeResponseHeader(m.header))
  }
  return bytes
}

export function writeQuotaRemoveResponse(m: QuotaRemoveResponseInit, buffer: Buffer, start: number): number {
  let at = start
  if (m.header !== undefined) {
    buffer[at++] = 10
    at = writeKept(buffer, at)
    at = writeResponseHeader(m.header, buffer, at)
  }
  return at
}

const fieldsOfQuotaRemoveResponse: FieldNames = { 1: 'header' }

export function readQuotaRemoveResponse(r: Reader): QuotaRemoveResponse {
  let header: ResponseHeader | undefined

  while (r.position < r.end) {
    const tag = r.tag()
    switch (tag) {
      case 10: {
        const outer = r.enter()
        header = readResponseHeader(r, header)
        r.leave(outer)
        break
      }
      default:
        r.skip(tag, 'keelson.quota.QuotaRemoveResponse', fieldsOfQuotaRemoveResponse)
    }
  }
  return { header }
}

export function createQuotaRemoveResponse(init?: QuotaRemoveResponseInit): QuotaRemoveResponse {
  return {
    header: init?.header === undefined ? undefined : createResponseHeader(init.header),
  }
}

export function toJsonQuotaRemoveResponse(m: QuotaRemoveResponseInit, lists: ListsToJson = eagerLists): JsonObject {
  const json: JsonObject = {}
  if (m.header !== undefined) json['header'] = toJsonResponseHeader(m.header, lists)
  return json
}

export function fromJsonQuotaRemoveResponse(json: unknown, depth = 0): QuotaRemoveResponse {
  const from = fromObject(json, 'keelson.quota.QuotaRemoveResponse', depth)

  return {
    header: optional(pick(from, 'header', 'header'), (value) => fromJsonResponseHeader(value, depth + 1)),
  }
}

/** A replicated hint that a quota is about to be set on many keys. Each member starts to count them in the background. */
export interface QuotaPrepare {
  readonly prefix: string
}

/** To be encoded: what is missing has its default. */
export interface QuotaPrepareInit {
  readonly prefix?: string | undefined
}

export const QuotaPrepare: Codec<QuotaPrepare, QuotaPrepareInit> = {
  typeName: 'keelson.quota.QuotaPrepare',
  encode(message, headroom = 0) {
    rewind()
    const end = headroom + sizeQuotaPrepare(message)
    rewind()
    const buffer = allocate(end, headroom)
    checkEnd(writeQuotaPrepare(message, buffer, headroom), end)
    return buffer
  },
  size(message) {
    rewind()
    return sizeQuotaPrepare(message)
  },
  encodeInto(message, buffer, at) {
    rewind()
    const end = at + sizeQuotaPrepare(message)
    checkRoom(buffer, at, end)
    rewind()
    checkEnd(writeQuotaPrepare(message, buffer, at), end)
    return end
  },
  decode(buffer, start = 0, end = buffer.length) {
    return readQuotaPrepare(new Reader(buffer, start, end))
  },
  create: createQuotaPrepare,
  toJson: toJsonQuotaPrepare,
  fromJson: (json) => fromJsonQuotaPrepare(json),
}

export function sizeQuotaPrepare(m: QuotaPrepareInit): number {
  let bytes = 0
  if (m.prefix !== undefined && m.prefix !== '') {
    bytes += 1 + sizeLatin1(m.prefix)
  }
  return bytes
}

export function writeQuotaPrepare(m: QuotaPrepareInit, buffer: Buffer, start: number): number {
  let at = start
  if (m.prefix !== undefined && m.prefix !== '') {
    buffer[at++] = 10
    at = writeLatin1(buffer, at, m.prefix)
  }
  return at
}

const fieldsOfQuotaPrepare: FieldNames = { 1: 'prefix' }

/** A field that comes twice continues the message that came first: `earlier`. */
export function readQuotaPrepare(r: Reader, earlier?: QuotaPrepare): QuotaPrepare {
  let prefix: string = ''
  if (earlier !== undefined) {
    prefix = earlier.prefix
  }
  while (r.position < r.end) {
    const tag = r.tag()
    switch (tag) {
      case 10:
        prefix = r.latin1()
        break
      default:
        r.skip(tag, 'keelson.quota.QuotaPrepare', fieldsOfQuotaPrepare)
    }
  }
  return { prefix }
}

export function createQuotaPrepare(init?: QuotaPrepareInit): QuotaPrepare {
  return {
    prefix: init?.prefix ?? '',
  }
}

export function toJsonQuotaPrepare(m: QuotaPrepareInit, _lists?: ListsToJson): JsonObject {
  const json: JsonObject = {}
  if (m.prefix !== undefined && m.prefix !== '') json['prefix'] = latin1ToBase64(m.prefix)
  return json
}

export function fromJsonQuotaPrepare(json: unknown, depth = 0): QuotaPrepare {
  const from = fromObject(json, 'keelson.quota.QuotaPrepare', depth)

  return {
    prefix: fromBase64Latin1(pick(from, 'prefix', 'prefix'), 'keelson.quota.QuotaPrepare.prefix'),
  }
}

/** Quotas by key prefix. A write must satisfy every quota whose prefix matches its key. */
export const QuotasService = {
  name: 'keelson.quota.Quotas',
  methods: {
    /** Creates the quota of a prefix, or replaces all its limits. Needs the root role. */
    quotaSet: {
      name: 'QuotaSet',
      path: '/keelson.quota.Quotas/QuotaSet',
      requestStream: false,
      responseStream: false,
      request: QuotaSetRequest,
      response: QuotaSetResponse,
      rest: ['/v3/quota/set'],
    },
    /** Lists the quotas with their usage. Omits a quota unless the caller may read its whole prefix. */
    quotaList: {
      name: 'QuotaList',
      path: '/keelson.quota.Quotas/QuotaList',
      requestStream: false,
      responseStream: false,
      request: QuotaListRequest,
      response: QuotaListResponse,
      rest: ['/v3/quota/list'],
    },
    /** Removes the quota of a prefix. Its keys are not changed. Needs the root role. */
    quotaRemove: {
      name: 'QuotaRemove',
      path: '/keelson.quota.Quotas/QuotaRemove',
      requestStream: false,
      responseStream: false,
      request: QuotaRemoveRequest,
      response: QuotaRemoveResponse,
      rest: ['/v3/quota/remove'],
    },
  },
} as const satisfies ServiceDefinition
