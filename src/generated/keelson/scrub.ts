// Made by `npm run generate -- proto` from proto/: do not edit.
import type { Codec, JsonObject, ListsToJson } from '../runtime/codec.ts'
import { fromBool, fromInt64Number, fromList, fromObject, fromText, pick } from '../runtime/json.ts'
import { type FieldNames, Reader } from '../runtime/reader.ts'
import type { ServiceDefinition } from '../runtime/service.ts'
import {
  allocate,
  checkEnd,
  checkRoom,
  rewind,
  sizeNumber,
  sizeUtf8,
  writeBool,
  writeNumber,
  writeUtf8,
} from '../runtime/writer.ts'

export interface ScrubRequest {
  /** Starts a scrub of all files. It replaces a scrub that is running. */
  readonly start: boolean
  /** With `start`, reads at the low rate of the daily scrub. */
  readonly background: boolean
}

/** To be encoded: what is missing has its default. */
export interface ScrubRequestInit {
  readonly start?: boolean | undefined
  readonly background?: boolean | undefined
}

export const ScrubRequest: Codec<ScrubRequest, ScrubRequestInit> = {
  typeName: 'keelson.scrub.ScrubRequest',
  encode(message, headroom = 0) {
    rewind()
    const end = headroom + sizeScrubRequest(message)
    rewind()
    const buffer = allocate(end, headroom)
    checkEnd(writeScrubRequest(message, buffer, headroom), end)
    return buffer
  },
  size(message) {
    rewind()
    return sizeScrubRequest(message)
  },
  encodeInto(message, buffer, at) {
    rewind()
    const end = at + sizeScrubRequest(message)
    checkRoom(buffer, at, end)
    rewind()
    checkEnd(writeScrubRequest(message, buffer, at), end)
    return end
  },
  decode(buffer, start = 0, end = buffer.length) {
    return readScrubRequest(new Reader(buffer, start, end))
  },
  create: createScrubRequest,
  toJson: toJsonScrubRequest,
  fromJson: (json) => fromJsonScrubRequest(json),
}

export function sizeScrubRequest(m: ScrubRequestInit): number {
  let bytes = 0
  if (m.start !== undefined && m.start) {
    bytes += 1 + 1
  }
  if (m.background !== undefined && m.background) {
    bytes += 1 + 1
  }
  return bytes
}

export function writeScrubRequest(m: ScrubRequestInit, buffer: Buffer, start: number): number {
  let at = start
  if (m.start !== undefined && m.start) {
    buffer[at++] = 8
    at = writeBool(buffer, at, m.start)
  }
  if (m.background !== undefined && m.background) {
    buffer[at++] = 16
    at = writeBool(buffer, at, m.background)
  }
  return at
}

const fieldsOfScrubRequest: FieldNames = { 1: 'start', 2: 'background' }

export function readScrubRequest(r: Reader): ScrubRequest {
  let start: boolean = false
  let background: boolean = false

  while (r.position < r.end) {
    const tag = r.tag()
    switch (tag) {
      case 8:
        start = r.bool()
        break
      case 16:
        background = r.bool()
        break
      default:
        r.skip(tag, 'keelson.scrub.ScrubRequest', fieldsOfScrubRequest)
    }
  }
  return { start, background }
}

export function createScrubRequest(init?: ScrubRequestInit): ScrubRequest {
  return {
    start: init?.start ?? false,
    background: init?.background ?? false,
  }
}

export function toJsonScrubRequest(m: ScrubRequestInit, _lists?: ListsToJson): JsonObject {
  const json: JsonObject = {}
  if (m.start !== undefined && m.start) json['start'] = m.start
  if (m.background !== undefined && m.background) json['background'] = m.background
  return json
}

export function fromJsonScrubRequest(json: unknown, depth = 0): ScrubRequest {
  const from = fromObject(json, 'keelson.scrub.ScrubRequest', depth)

  return {
    start: fromBool(pick(from, 'start', 'start'), 'keelson.scrub.ScrubRequest.start'),
    background: fromBool(pick(from, 'background', 'background'), 'keelson.scrub.ScrubRequest.background'),
  }
}

/** Empty if no scrub has run since the member opened its state. */
export interface ScrubStatus {
  readonly running: boolean
  /** True if all files were checked, whether or not they are intact. */
  readonly complete: boolean
  readonly verifiedBytes: number
  readonly totalBytes: number
  /** Damage that takes another member's state to repair, or that is still in the Raft log. */
  readonly damage: readonly string[]
  /** Damage in the Raft log or in RocksDB's log that the member has repaired from its memory. */
  readonly repaired: readonly string[]
  /** Why the scrub could not finish. */
  readonly error: string
}

/** To be encoded: what is missing has its default. */
export interface ScrubStatusInit {
  readonly running?: boolean | undefined
  readonly complete?: boolean | undefined
  readonly verifiedBytes?: number | undefined
  readonly totalBytes?: number | undefined
  readonly damage?: readonly string[] | undefined
  readonly repaired?: readonly string[] | undefined
  readonly error?: string | undefined
}

export const ScrubStatus: Codec<ScrubStatus, ScrubStatusInit> = {
  typeName: 'keelson.scrub.ScrubStatus',
  encode(message, headroom = 0) {
    rewind()
    const end = headroom + sizeScrubStatus(message)
    rewind()
    const buffer = allocate(end, headroom)
    checkEnd(writeScrubStatus(message, buffer, headroom), end)
    return buffer
  },
  size(message) {
    rewind()
    return sizeScrubStatus(message)
  },
  encodeInto(message, buffer, at) {
    rewind()
    const end = at + sizeScrubStatus(message)
    checkRoom(buffer, at, end)
    rewind()
    checkEnd(writeScrubStatus(message, buffer, at), end)
    return end
  },
  decode(buffer, start = 0, end = buffer.length) {
    return readScrubStatus(new Reader(buffer, start, end))
  },
  create: createScrubStatus,
  toJson: toJsonScrubStatus,
  fromJson: (json) => fromJsonScrubStatus(json),
}

export function sizeScrubStatus(m: ScrubStatusInit): number {
  let bytes = 0
  if (m.running !== undefined && m.running) {
    bytes += 1 + 1
  }
  if (m.complete !== undefined && m.complete) {
    bytes += 1 + 1
  }
  if (m.verifiedBytes !== undefined && m.verifiedBytes !== 0) {
    bytes += 1 + sizeNumber(m.verifiedBytes)
  }
  if (m.totalBytes !== undefined && m.totalBytes !== 0) {
    bytes += 1 + sizeNumber(m.totalBytes)
  }
  if (m.damage !== undefined) {
    for (const item of m.damage) {
      bytes += 1 + sizeUtf8(item)
    }
  }
  if (m.repaired !== undefined) {
    for (const item of m.repaired) {
      bytes += 1 + sizeUtf8(item)
    }
  }
  if (m.error !== undefined && m.error !== '') {
    bytes += 1 + sizeUtf8(m.error)
  }
  return bytes
}

export function writeScrubStatus(m: ScrubStatusInit, buffer: Buffer, start: number): number {
  let at = start
  if (m.running !== undefined && m.running) {
    buffer[at++] = 8
    at = writeBool(buffer, at, m.running)
  }
  if (m.complete !== undefined && m.complete) {
    buffer[at++] = 16
    at = writeBool(buffer, at, m.complete)
  }
  if (m.verifiedBytes !== undefined && m.verifiedBytes !== 0) {
    buffer[at++] = 24
    at = writeNumber(buffer, at, m.verifiedBytes)
  }
  if (m.totalBytes !== undefined && m.totalBytes !== 0) {
    buffer[at++] = 32
    at = writeNumber(buffer, at, m.totalBytes)
  }
  if (m.damage !== undefined) {
    for (const item of m.damage) {
      buffer[at++] = 42
      at = writeUtf8(buffer, at, item)
    }
  }
  if (m.repaired !== undefined) {
    for (const item of m.repaired) {
      buffer[at++] = 50
      at = writeUtf8(buffer, at, item)
    }
  }
  if (m.error !== undefined && m.error !== '') {
    buffer[at++] = 58
    at = writeUtf8(buffer, at, m.error)
  }
  return at
}

const fieldsOfScrubStatus: FieldNames = {
  1: 'running',
  2: 'complete',
  3: 'verified_bytes',
  4: 'total_bytes',
  5: 'damage',
  6: 'repaired',
  7: 'error',
}

export function readScrubStatus(r: Reader): ScrubStatus {
  let running: boolean = false
  let complete: boolean = false
  let verifiedBytes: number = 0
  let totalBytes: number = 0
  const damage: string[] = []
  const repaired: string[] = []
  let error: string = ''

  while (r.position < r.end) {
    const tag = r.tag()
    switch (tag) {
      case 8:
        running = r.bool()
        break
      case 16:
        complete = r.bool()
        break
      case 24:
        verifiedBytes = r.int64Number()
        break
      case 32:
        totalBytes = r.int64Number()
        break
      case 42:
        damage.push(r.utf8())
        break
      case 50:
        repaired.push(r.utf8())
        break
      case 58:
        error = r.utf8()
        break
      default:
        r.skip(tag, 'keelson.scrub.ScrubStatus', fieldsOfScrubStatus)
    }
  }
  return { running, complete, verifiedBytes, totalBytes, damage, repaired, error }
}

export function createScrubStatus(init?: ScrubStatusInit): ScrubStatus {
  return {
    running: init?.running ?? false,
    complete: init?.complete ?? false,
    verifiedBytes: init?.verifiedBytes ?? 0,
    totalBytes: init?.totalBytes ?? 0,
    damage: [...(init?.damage ?? [])],
    repaired: [...(init?.repaired ?? [])],
    error: init?.error ?? '',
  }
}

export function toJsonScrubStatus(m: ScrubStatusInit, _lists?: ListsToJson): JsonObject {
  const json: JsonObject = {}
  if (m.running !== undefined && m.running) json['running'] = m.running
  if (m.complete !== undefined && m.complete) json['complete'] = m.complete
  if (m.verifiedBytes !== undefined && m.verifiedBytes !== 0) json['verified_bytes'] = String(m.verifiedBytes)
  if (m.totalBytes !== undefined && m.totalBytes !== 0) json['total_bytes'] = String(m.totalBytes)
  if (m.damage !== undefined && m.damage.length > 0) json['damage'] = m.damage.map((item) => item)
  if (m.repaired !== undefined && m.repaired.length > 0) json['repaired'] = m.repaired.map((item) => item)
  if (m.error !== undefined && m.error !== '') json['error'] = m.error
  return json
}

export function fromJsonScrubStatus(json: unknown, depth = 0): ScrubStatus {
  const from = fromObject(json, 'keelson.scrub.ScrubStatus', depth)

  return {
    running: fromBool(pick(from, 'running', 'running'), 'keelson.scrub.ScrubStatus.running'),
    complete: fromBool(pick(from, 'complete', 'complete'), 'keelson.scrub.ScrubStatus.complete'),
    verifiedBytes: fromInt64Number(
      pick(from, 'verified_bytes', 'verifiedBytes'),
      'keelson.scrub.ScrubStatus.verified_bytes',
    ),
    totalBytes: fromInt64Number(pick(from, 'total_bytes', 'totalBytes'), 'keelson.scrub.ScrubStatus.total_bytes'),
    damage: fromList(pick(from, 'damage', 'damage'), 'keelson.scrub.ScrubStatus.damage', fromText),
    repaired: fromList(pick(from, 'repaired', 'repaired'), 'keelson.scrub.ScrubStatus.repaired', fromText),
    error: fromText(pick(from, 'error', 'error'), 'keelson.scrub.ScrubStatus.error'),
  }
}

/** Verifies the files of the member that receives the call. Requires the root role. */
export const ScrubberService = {
  name: 'keelson.scrub.Scrubber',
  methods: {
    /** Returns the status of the latest scrub as soon as that has finished, and after a second at the latest. */
    scrub: {
      name: 'Scrub',
      path: '/keelson.scrub.Scrubber/Scrub',
      requestStream: false,
      responseStream: false,
      request: ScrubRequest,
      response: ScrubStatus,
      rest: ['/v3/scrub'],
    },
  },
} as const satisfies ServiceDefinition
