// Made by `npm run generate -- proto` from proto/: do not edit.
/** C-Raft messages and records. See src/server/regions/README.md. */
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
  fromList,
  fromObject,
  fromText,
  fromUint32,
  fromUint64,
  fromUint64Number,
  pick,
  refuseSecond,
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
  writeFixed64,
  writeKept,
  writeNumber,
  writeUint32,
  writeUtf8,
} from '../runtime/writer.ts'

/** The region that a member belongs to. Stored in its row of the member list. */
export interface Placement {
  readonly region: string
  /** A region that is removed and added again gets a new ID. */
  readonly regionId: bigint
  /** The initial voters of the region's local group. Empty for a member that joined later. */
  readonly founders: readonly bigint[]
  /** The sorted --c-raft-initial-topology that the cluster was bootstrapped with. */
  readonly initialTopology: string
  /** The member is being removed from its local group. */
  readonly leaving: boolean
  /** The region is being removed from the global group. */
  readonly regionLeaving: boolean
}

/** To be encoded: what is missing has its default. */
export interface PlacementInit {
  readonly region?: string | undefined
  readonly regionId?: bigint | undefined
  readonly founders?: readonly bigint[] | undefined
  readonly initialTopology?: string | undefined
  readonly leaving?: boolean | undefined
  readonly regionLeaving?: boolean | undefined
}

export const Placement: Codec<Placement, PlacementInit> = {
  typeName: 'keelson.regions.Placement',
  encode(message, headroom = 0) {
    rewind()
    const end = headroom + sizePlacement(message)
    rewind()
    const buffer = allocate(end, headroom)
    checkEnd(writePlacement(message, buffer, headroom), end)
    return buffer
  },
  size(message) {
    rewind()
    return sizePlacement(message)
  },
  encodeInto(message, buffer, at) {
    rewind()
    const end = at + sizePlacement(message)
    checkRoom(buffer, at, end)
    rewind()
    checkEnd(writePlacement(message, buffer, at), end)
    return end
  },
  decode(buffer, start = 0, end = buffer.length) {
    return readPlacement(new Reader(buffer, start, end))
  },
  create: createPlacement,
  toJson: toJsonPlacement,
  fromJson: (json) => fromJsonPlacement(json),
}

export function sizePlacement(m: PlacementInit): number {
  let bytes = 0
  if (m.region !== undefined && m.region !== '') {
    bytes += 1 + sizeUtf8(m.region)
  }
  if (m.regionId !== undefined && m.regionId !== 0n) {
    bytes += 1 + 8
  }
  if (m.founders !== undefined && m.founders.length > 0) {
    const place = reserve()
    let packed = 0
    for (const item of m.founders) packed += sizeBigint(item)
    bytes += 1 + keep(place, packed)
  }
  if (m.initialTopology !== undefined && m.initialTopology !== '') {
    bytes += 1 + sizeUtf8(m.initialTopology)
  }
  if (m.leaving !== undefined && m.leaving) {
    bytes += 1 + 1
  }
  if (m.regionLeaving !== undefined && m.regionLeaving) {
    bytes += 1 + 1
  }
  return bytes
}

export function writePlacement(m: PlacementInit, buffer: Buffer, start: number): number {
  let at = start
  if (m.region !== undefined && m.region !== '') {
    buffer[at++] = 10
    at = writeUtf8(buffer, at, m.region)
  }
  if (m.regionId !== undefined && m.regionId !== 0n) {
    buffer[at++] = 17
    at = writeFixed64(buffer, at, m.regionId)
  }
  if (m.founders !== undefined && m.founders.length > 0) {
    buffer[at++] = 26
    at = writeKept(buffer, at)
    for (const item of m.founders) at = writeBigint(buffer, at, item)
  }
  if (m.initialTopology !== undefined && m.initialTopology !== '') {
    buffer[at++] = 34
    at = writeUtf8(buffer, at, m.initialTopology)
  }
  if (m.leaving !== undefined && m.leaving) {
    buffer[at++] = 40
    at = writeBool(buffer, at, m.leaving)
  }
  if (m.regionLeaving !== undefined && m.regionLeaving) {
    buffer[at++] = 48
    at = writeBool(buffer, at, m.regionLeaving)
  }
  return at
}

const fieldsOfPlacement: FieldNames = {
  1: 'region',
  2: 'region_id',
  3: 'founders',
  4: 'initial_topology',
  5: 'leaving',
  6: 'region_leaving',
}

export function readPlacement(r: Reader): Placement {
  let region: string = ''
  let regionId: bigint = 0n
  const founders: bigint[] = []
  let initialTopology: string = ''
  let leaving: boolean = false
  let regionLeaving: boolean = false

  while (r.position < r.end) {
    const tag = r.tag()
    switch (tag) {
      case 10:
        region = r.utf8()
        break
      case 17:
        regionId = r.fixed64()
        break
      case 24:
        founders.push(r.uint64())
        break
      case 26: {
        const outer = r.enter()
        while (r.position < r.end) founders.push(r.uint64())
        r.leave(outer)
        break
      }
      case 34:
        initialTopology = r.utf8()
        break
      case 40:
        leaving = r.bool()
        break
      case 48:
        regionLeaving = r.bool()
        break
      default:
        r.skip(tag, 'keelson.regions.Placement', fieldsOfPlacement)
    }
  }
  return { region, regionId, founders, initialTopology, leaving, regionLeaving }
}

export function createPlacement(init?: PlacementInit): Placement {
  return {
    region: init?.region ?? '',
    regionId: init?.regionId ?? 0n,
    founders: [...(init?.founders ?? [])],
    initialTopology: init?.initialTopology ?? '',
    leaving: init?.leaving ?? false,
    regionLeaving: init?.regionLeaving ?? false,
  }
}

export function toJsonPlacement(m: PlacementInit, _lists?: ListsToJson): JsonObject {
  const json: JsonObject = {}
  if (m.region !== undefined && m.region !== '') json['region'] = m.region
  if (m.regionId !== undefined && m.regionId !== 0n) json['region_id'] = String(m.regionId)
  if (m.founders !== undefined && m.founders.length > 0) json['founders'] = m.founders.map((item) => String(item))
  if (m.initialTopology !== undefined && m.initialTopology !== '') json['initial_topology'] = m.initialTopology
  if (m.leaving !== undefined && m.leaving) json['leaving'] = m.leaving
  if (m.regionLeaving !== undefined && m.regionLeaving) json['region_leaving'] = m.regionLeaving
  return json
}

export function fromJsonPlacement(json: unknown, depth = 0): Placement {
  const from = fromObject(json, 'keelson.regions.Placement', depth)

  return {
    region: fromText(pick(from, 'region', 'region'), 'keelson.regions.Placement.region'),
    regionId: fromUint64(pick(from, 'region_id', 'regionId'), 'keelson.regions.Placement.region_id'),
    founders: fromList(pick(from, 'founders', 'founders'), 'keelson.regions.Placement.founders', fromUint64),
    initialTopology: fromText(
      pick(from, 'initial_topology', 'initialTopology'),
      'keelson.regions.Placement.initial_topology',
    ),
    leaving: fromBool(pick(from, 'leaving', 'leaving'), 'keelson.regions.Placement.leaving'),
    regionLeaving: fromBool(pick(from, 'region_leaving', 'regionLeaving'), 'keelson.regions.Placement.region_leaving'),
  }
}

/** A local log entry: one write by the region's global Raft node. In a local snapshot: everything that node has stored. */
export interface GlobalWrite {
  /** A keelson.peer.RaftMessage with the entries, slots, snapshot, term and commit index. Term 0 keeps the hard state. */
  readonly content: Buffer
  readonly vote: bigint
  /** Index of the snapshot in `content`, or 0. */
  readonly base: number
  readonly leadingRegion: bigint
  /** The region leader of `leading_region`. */
  readonly leader: bigint
  /** This write proves that the global log is committed up to this index, even if the leader has not announced it yet. */
  readonly decided: number
}

/** To be encoded: what is missing has its default. */
export interface GlobalWriteInit {
  readonly content?: Uint8Array | undefined
  readonly vote?: bigint | undefined
  readonly base?: number | undefined
  readonly leadingRegion?: bigint | undefined
  readonly leader?: bigint | undefined
  readonly decided?: number | undefined
}

export const GlobalWrite: Codec<GlobalWrite, GlobalWriteInit> = {
  typeName: 'keelson.regions.GlobalWrite',
  encode(message, headroom = 0) {
    rewind()
    const end = headroom + sizeGlobalWrite(message)
    rewind()
    const buffer = allocate(end, headroom)
    checkEnd(writeGlobalWrite(message, buffer, headroom), end)
    return buffer
  },
  size(message) {
    rewind()
    return sizeGlobalWrite(message)
  },
  encodeInto(message, buffer, at) {
    rewind()
    const end = at + sizeGlobalWrite(message)
    checkRoom(buffer, at, end)
    rewind()
    checkEnd(writeGlobalWrite(message, buffer, at), end)
    return end
  },
  decode(buffer, start = 0, end = buffer.length) {
    return readGlobalWrite(new Reader(buffer, start, end))
  },
  create: createGlobalWrite,
  toJson: toJsonGlobalWrite,
  fromJson: (json) => fromJsonGlobalWrite(json),
}

export function sizeGlobalWrite(m: GlobalWriteInit): number {
  let bytes = 0
  if (m.content !== undefined && hasBytes(m.content)) {
    bytes += 1 + sizeBytes(m.content)
  }
  if (m.vote !== undefined && m.vote !== 0n) {
    bytes += 1 + 8
  }
  if (m.base !== undefined && m.base !== 0) {
    bytes += 1 + sizeNumber(m.base)
  }
  if (m.leadingRegion !== undefined && m.leadingRegion !== 0n) {
    bytes += 1 + 8
  }
  if (m.leader !== undefined && m.leader !== 0n) {
    bytes += 1 + 8
  }
  if (m.decided !== undefined && m.decided !== 0) {
    bytes += 1 + sizeNumber(m.decided)
  }
  return bytes
}

export function writeGlobalWrite(m: GlobalWriteInit, buffer: Buffer, start: number): number {
  let at = start
  if (m.content !== undefined && hasBytes(m.content)) {
    buffer[at++] = 10
    at = writeBytes(buffer, at, m.content)
  }
  if (m.vote !== undefined && m.vote !== 0n) {
    buffer[at++] = 17
    at = writeFixed64(buffer, at, m.vote)
  }
  if (m.base !== undefined && m.base !== 0) {
    buffer[at++] = 24
    at = writeNumber(buffer, at, m.base)
  }
  if (m.leadingRegion !== undefined && m.leadingRegion !== 0n) {
    buffer[at++] = 33
    at = writeFixed64(buffer, at, m.leadingRegion)
  }
  if (m.leader !== undefined && m.leader !== 0n) {
    buffer[at++] = 41
    at = writeFixed64(buffer, at, m.leader)
  }
  if (m.decided !== undefined && m.decided !== 0) {
    buffer[at++] = 48
    at = writeNumber(buffer, at, m.decided)
  }
  return at
}

const fieldsOfGlobalWrite: FieldNames = {
  1: 'content',
  2: 'vote',
  3: 'base',
  4: 'leading_region',
  5: 'leader',
  6: 'decided',
}

export function readGlobalWrite(r: Reader): GlobalWrite {
  let content: Buffer = noBytes
  let vote: bigint = 0n
  let base: number = 0
  let leadingRegion: bigint = 0n
  let leader: bigint = 0n
  let decided: number = 0

  while (r.position < r.end) {
    const tag = r.tag()
    switch (tag) {
      case 10:
        content = r.bytes()
        break
      case 17:
        vote = r.fixed64()
        break
      case 24:
        base = r.uint64Number()
        break
      case 33:
        leadingRegion = r.fixed64()
        break
      case 41:
        leader = r.fixed64()
        break
      case 48:
        decided = r.uint64Number()
        break
      default:
        r.skip(tag, 'keelson.regions.GlobalWrite', fieldsOfGlobalWrite)
    }
  }
  return { content, vote, base, leadingRegion, leader, decided }
}

export function createGlobalWrite(init?: GlobalWriteInit): GlobalWrite {
  return {
    content: toBuffer(init?.content),
    vote: init?.vote ?? 0n,
    base: init?.base ?? 0,
    leadingRegion: init?.leadingRegion ?? 0n,
    leader: init?.leader ?? 0n,
    decided: init?.decided ?? 0,
  }
}

export function toJsonGlobalWrite(m: GlobalWriteInit, _lists?: ListsToJson): JsonObject {
  const json: JsonObject = {}
  if (m.content !== undefined && hasBytes(m.content)) json['content'] = toBase64(m.content)
  if (m.vote !== undefined && m.vote !== 0n) json['vote'] = String(m.vote)
  if (m.base !== undefined && m.base !== 0) json['base'] = String(m.base)
  if (m.leadingRegion !== undefined && m.leadingRegion !== 0n) json['leading_region'] = String(m.leadingRegion)
  if (m.leader !== undefined && m.leader !== 0n) json['leader'] = String(m.leader)
  if (m.decided !== undefined && m.decided !== 0) json['decided'] = String(m.decided)
  return json
}

export function fromJsonGlobalWrite(json: unknown, depth = 0): GlobalWrite {
  const from = fromObject(json, 'keelson.regions.GlobalWrite', depth)

  return {
    content: fromBase64(pick(from, 'content', 'content'), 'keelson.regions.GlobalWrite.content'),
    vote: fromUint64(pick(from, 'vote', 'vote'), 'keelson.regions.GlobalWrite.vote'),
    base: fromUint64Number(pick(from, 'base', 'base'), 'keelson.regions.GlobalWrite.base'),
    leadingRegion: fromUint64(
      pick(from, 'leading_region', 'leadingRegion'),
      'keelson.regions.GlobalWrite.leading_region',
    ),
    leader: fromUint64(pick(from, 'leader', 'leader'), 'keelson.regions.GlobalWrite.leader'),
    decided: fromUint64Number(pick(from, 'decided', 'decided'), 'keelson.regions.GlobalWrite.decided'),
  }
}

/** A message between region leaders. */
export interface GlobalMessage {
  /** A keelson.peer.RaftMessage whose `from` and `to` are regions. */
  readonly message: Buffer
  /** `message` is compressed with Brotli. */
  readonly compressed: boolean
  /** The leader has already persisted this append's entries, so they are committed once the receiver persists them. */
  readonly decisive: boolean
  /** The local term of the region leader that assigned the numbers. */
  readonly localTerm: number
  /** In a proposal: the number of its first entry. In an append: for each entry, the number that replaces its data, or 0. */
  readonly numbers: readonly number[]
}

/** To be encoded: what is missing has its default. */
export interface GlobalMessageInit {
  readonly message?: Uint8Array | undefined
  readonly compressed?: boolean | undefined
  readonly decisive?: boolean | undefined
  readonly localTerm?: number | undefined
  readonly numbers?: readonly number[] | undefined
}

export const GlobalMessage: Codec<GlobalMessage, GlobalMessageInit> = {
  typeName: 'keelson.regions.GlobalMessage',
  encode(message, headroom = 0) {
    rewind()
    const end = headroom + sizeGlobalMessage(message)
    rewind()
    const buffer = allocate(end, headroom)
    checkEnd(writeGlobalMessage(message, buffer, headroom), end)
    return buffer
  },
  size(message) {
    rewind()
    return sizeGlobalMessage(message)
  },
  encodeInto(message, buffer, at) {
    rewind()
    const end = at + sizeGlobalMessage(message)
    checkRoom(buffer, at, end)
    rewind()
    checkEnd(writeGlobalMessage(message, buffer, at), end)
    return end
  },
  decode(buffer, start = 0, end = buffer.length) {
    return readGlobalMessage(new Reader(buffer, start, end))
  },
  create: createGlobalMessage,
  toJson: toJsonGlobalMessage,
  fromJson: (json) => fromJsonGlobalMessage(json),
}

export function sizeGlobalMessage(m: GlobalMessageInit): number {
  let bytes = 0
  if (m.message !== undefined && hasBytes(m.message)) {
    bytes += 1 + sizeBytes(m.message)
  }
  if (m.compressed !== undefined && m.compressed) {
    bytes += 1 + 1
  }
  if (m.decisive !== undefined && m.decisive) {
    bytes += 1 + 1
  }
  if (m.localTerm !== undefined && m.localTerm !== 0) {
    bytes += 1 + sizeNumber(m.localTerm)
  }
  if (m.numbers !== undefined && m.numbers.length > 0) {
    const place = reserve()
    let packed = 0
    for (const item of m.numbers) packed += sizeNumber(item)
    bytes += 1 + keep(place, packed)
  }
  return bytes
}

export function writeGlobalMessage(m: GlobalMessageInit, buffer: Buffer, start: number): number {
  let at = start
  if (m.message !== undefined && hasBytes(m.message)) {
    buffer[at++] = 10
    at = writeBytes(buffer, at, m.message)
  }
  if (m.compressed !== undefined && m.compressed) {
    buffer[at++] = 16
    at = writeBool(buffer, at, m.compressed)
  }
  if (m.decisive !== undefined && m.decisive) {
    buffer[at++] = 24
    at = writeBool(buffer, at, m.decisive)
  }
  if (m.localTerm !== undefined && m.localTerm !== 0) {
    buffer[at++] = 32
    at = writeNumber(buffer, at, m.localTerm)
  }
  if (m.numbers !== undefined && m.numbers.length > 0) {
    buffer[at++] = 42
    at = writeKept(buffer, at)
    for (const item of m.numbers) at = writeNumber(buffer, at, item)
  }
  return at
}

const fieldsOfGlobalMessage: FieldNames = {
  1: 'message',
  2: 'compressed',
  3: 'decisive',
  4: 'local_term',
  5: 'numbers',
}

/** A field that comes twice continues the message that came first: `earlier`. */
export function readGlobalMessage(r: Reader, earlier?: GlobalMessage): GlobalMessage {
  let message: Buffer = noBytes
  let compressed: boolean = false
  let decisive: boolean = false
  let localTerm: number = 0
  const numbers: number[] = earlier === undefined ? [] : (earlier.numbers as number[])
  if (earlier !== undefined) {
    message = earlier.message
    compressed = earlier.compressed
    decisive = earlier.decisive
    localTerm = earlier.localTerm
  }
  while (r.position < r.end) {
    const tag = r.tag()
    switch (tag) {
      case 10:
        message = r.bytes()
        break
      case 16:
        compressed = r.bool()
        break
      case 24:
        decisive = r.bool()
        break
      case 32:
        localTerm = r.uint64Number()
        break
      case 40:
        numbers.push(r.uint64Number())
        break
      case 42: {
        const outer = r.enter()
        while (r.position < r.end) numbers.push(r.uint64Number())
        r.leave(outer)
        break
      }
      default:
        r.skip(tag, 'keelson.regions.GlobalMessage', fieldsOfGlobalMessage)
    }
  }
  return { message, compressed, decisive, localTerm, numbers }
}

export function createGlobalMessage(init?: GlobalMessageInit): GlobalMessage {
  return {
    message: toBuffer(init?.message),
    compressed: init?.compressed ?? false,
    decisive: init?.decisive ?? false,
    localTerm: init?.localTerm ?? 0,
    numbers: [...(init?.numbers ?? [])],
  }
}

export function toJsonGlobalMessage(m: GlobalMessageInit, _lists?: ListsToJson): JsonObject {
  const json: JsonObject = {}
  if (m.message !== undefined && hasBytes(m.message)) json['message'] = toBase64(m.message)
  if (m.compressed !== undefined && m.compressed) json['compressed'] = m.compressed
  if (m.decisive !== undefined && m.decisive) json['decisive'] = m.decisive
  if (m.localTerm !== undefined && m.localTerm !== 0) json['local_term'] = String(m.localTerm)
  if (m.numbers !== undefined && m.numbers.length > 0) json['numbers'] = m.numbers.map((item) => String(item))
  return json
}

export function fromJsonGlobalMessage(json: unknown, depth = 0): GlobalMessage {
  const from = fromObject(json, 'keelson.regions.GlobalMessage', depth)

  return {
    message: fromBase64(pick(from, 'message', 'message'), 'keelson.regions.GlobalMessage.message'),
    compressed: fromBool(pick(from, 'compressed', 'compressed'), 'keelson.regions.GlobalMessage.compressed'),
    decisive: fromBool(pick(from, 'decisive', 'decisive'), 'keelson.regions.GlobalMessage.decisive'),
    localTerm: fromUint64Number(pick(from, 'local_term', 'localTerm'), 'keelson.regions.GlobalMessage.local_term'),
    numbers: fromList(pick(from, 'numbers', 'numbers'), 'keelson.regions.GlobalMessage.numbers', fromUint64Number),
  }
}

/** A region leader announces itself and its region's progress to all members. */
export interface Announcement {
  readonly region: bigint
  readonly localTerm: number
  readonly commit: number
  readonly initialTopology: string
  /** The region cannot store writes, or the region leader's disk is not responding. */
  readonly stalled: boolean
  /** The sender has not received anything from the receiver recently. */
  readonly oneWay: boolean
}

/** To be encoded: what is missing has its default. */
export interface AnnouncementInit {
  readonly region?: bigint | undefined
  readonly localTerm?: number | undefined
  readonly commit?: number | undefined
  readonly initialTopology?: string | undefined
  readonly stalled?: boolean | undefined
  readonly oneWay?: boolean | undefined
}

export const Announcement: Codec<Announcement, AnnouncementInit> = {
  typeName: 'keelson.regions.Announcement',
  encode(message, headroom = 0) {
    rewind()
    const end = headroom + sizeAnnouncement(message)
    rewind()
    const buffer = allocate(end, headroom)
    checkEnd(writeAnnouncement(message, buffer, headroom), end)
    return buffer
  },
  size(message) {
    rewind()
    return sizeAnnouncement(message)
  },
  encodeInto(message, buffer, at) {
    rewind()
    const end = at + sizeAnnouncement(message)
    checkRoom(buffer, at, end)
    rewind()
    checkEnd(writeAnnouncement(message, buffer, at), end)
    return end
  },
  decode(buffer, start = 0, end = buffer.length) {
    return readAnnouncement(new Reader(buffer, start, end))
  },
  create: createAnnouncement,
  toJson: toJsonAnnouncement,
  fromJson: (json) => fromJsonAnnouncement(json),
}

export function sizeAnnouncement(m: AnnouncementInit): number {
  let bytes = 0
  if (m.region !== undefined && m.region !== 0n) {
    bytes += 1 + 8
  }
  if (m.localTerm !== undefined && m.localTerm !== 0) {
    bytes += 1 + sizeNumber(m.localTerm)
  }
  if (m.commit !== undefined && m.commit !== 0) {
    bytes += 1 + sizeNumber(m.commit)
  }
  if (m.initialTopology !== undefined && m.initialTopology !== '') {
    bytes += 1 + sizeUtf8(m.initialTopology)
  }
  if (m.stalled !== undefined && m.stalled) {
    bytes += 1 + 1
  }
  if (m.oneWay !== undefined && m.oneWay) {
    bytes += 1 + 1
  }
  return bytes
}

export function writeAnnouncement(m: AnnouncementInit, buffer: Buffer, start: number): number {
  let at = start
  if (m.region !== undefined && m.region !== 0n) {
    buffer[at++] = 9
    at = writeFixed64(buffer, at, m.region)
  }
  if (m.localTerm !== undefined && m.localTerm !== 0) {
    buffer[at++] = 16
    at = writeNumber(buffer, at, m.localTerm)
  }
  if (m.commit !== undefined && m.commit !== 0) {
    buffer[at++] = 24
    at = writeNumber(buffer, at, m.commit)
  }
  if (m.initialTopology !== undefined && m.initialTopology !== '') {
    buffer[at++] = 34
    at = writeUtf8(buffer, at, m.initialTopology)
  }
  if (m.stalled !== undefined && m.stalled) {
    buffer[at++] = 40
    at = writeBool(buffer, at, m.stalled)
  }
  if (m.oneWay !== undefined && m.oneWay) {
    buffer[at++] = 48
    at = writeBool(buffer, at, m.oneWay)
  }
  return at
}

const fieldsOfAnnouncement: FieldNames = {
  1: 'region',
  2: 'local_term',
  3: 'commit',
  4: 'initial_topology',
  5: 'stalled',
  6: 'one_way',
}

/** A field that comes twice continues the message that came first: `earlier`. */
export function readAnnouncement(r: Reader, earlier?: Announcement): Announcement {
  let region: bigint = 0n
  let localTerm: number = 0
  let commit: number = 0
  let initialTopology: string = ''
  let stalled: boolean = false
  let oneWay: boolean = false
  if (earlier !== undefined) {
    region = earlier.region
    localTerm = earlier.localTerm
    commit = earlier.commit
    initialTopology = earlier.initialTopology
    stalled = earlier.stalled
    oneWay = earlier.oneWay
  }
  while (r.position < r.end) {
    const tag = r.tag()
    switch (tag) {
      case 9:
        region = r.fixed64()
        break
      case 16:
        localTerm = r.uint64Number()
        break
      case 24:
        commit = r.uint64Number()
        break
      case 34:
        initialTopology = r.utf8()
        break
      case 40:
        stalled = r.bool()
        break
      case 48:
        oneWay = r.bool()
        break
      default:
        r.skip(tag, 'keelson.regions.Announcement', fieldsOfAnnouncement)
    }
  }
  return { region, localTerm, commit, initialTopology, stalled, oneWay }
}

export function createAnnouncement(init?: AnnouncementInit): Announcement {
  return {
    region: init?.region ?? 0n,
    localTerm: init?.localTerm ?? 0,
    commit: init?.commit ?? 0,
    initialTopology: init?.initialTopology ?? '',
    stalled: init?.stalled ?? false,
    oneWay: init?.oneWay ?? false,
  }
}

export function toJsonAnnouncement(m: AnnouncementInit, _lists?: ListsToJson): JsonObject {
  const json: JsonObject = {}
  if (m.region !== undefined && m.region !== 0n) json['region'] = String(m.region)
  if (m.localTerm !== undefined && m.localTerm !== 0) json['local_term'] = String(m.localTerm)
  if (m.commit !== undefined && m.commit !== 0) json['commit'] = String(m.commit)
  if (m.initialTopology !== undefined && m.initialTopology !== '') json['initial_topology'] = m.initialTopology
  if (m.stalled !== undefined && m.stalled) json['stalled'] = m.stalled
  if (m.oneWay !== undefined && m.oneWay) json['one_way'] = m.oneWay
  return json
}

export function fromJsonAnnouncement(json: unknown, depth = 0): Announcement {
  const from = fromObject(json, 'keelson.regions.Announcement', depth)

  return {
    region: fromUint64(pick(from, 'region', 'region'), 'keelson.regions.Announcement.region'),
    localTerm: fromUint64Number(pick(from, 'local_term', 'localTerm'), 'keelson.regions.Announcement.local_term'),
    commit: fromUint64Number(pick(from, 'commit', 'commit'), 'keelson.regions.Announcement.commit'),
    initialTopology: fromText(
      pick(from, 'initial_topology', 'initialTopology'),
      'keelson.regions.Announcement.initial_topology',
    ),
    stalled: fromBool(pick(from, 'stalled', 'stalled'), 'keelson.regions.Announcement.stalled'),
    oneWay: fromBool(pick(from, 'one_way', 'oneWay'), 'keelson.regions.Announcement.one_way'),
  }
}

/** Every member sends its status to its neighbors, to the other regions' leaders, and to both ends of its snapshot transfers. */
export interface MemberStatus {
  readonly region: bigint
  /** The other regions whose leaders the member exchanges messages with, in both directions. */
  readonly reachableRegions: readonly bigint[]
  /** The member's disk is not responding. */
  readonly stalled: boolean
  /** The member's own copy of the global log is durable up to this index. */
  readonly durableIndex: number
  /** The member has fetched entries that its local log does not record as committed yet. */
  readonly aheadOfRegion: boolean
  /** A member of another region offers its log to this member. */
  readonly hasRemoteSource: boolean
  /** The member is sending a snapshot to the receiver, or has sent one and keeps the entries after it. */
  readonly offersLog: boolean
  /** The member's local log may lack entries that it acknowledged, up to this global index. 0 once it has caught up. */
  readonly uncheckedIndex: number
}

/** To be encoded: what is missing has its default. */
export interface MemberStatusInit {
  readonly region?: bigint | undefined
  readonly reachableRegions?: readonly bigint[] | undefined
  readonly stalled?: boolean | undefined
  readonly durableIndex?: number | undefined
  readonly aheadOfRegion?: boolean | undefined
  readonly hasRemoteSource?: boolean | undefined
  readonly offersLog?: boolean | undefined
  readonly uncheckedIndex?: number | undefined
}

export const MemberStatus: Codec<MemberStatus, MemberStatusInit> = {
  typeName: 'keelson.regions.MemberStatus',
  encode(message, headroom = 0) {
    rewind()
    const end = headroom + sizeMemberStatus(message)
    rewind()
    const buffer = allocate(end, headroom)
    checkEnd(writeMemberStatus(message, buffer, headroom), end)
    return buffer
  },
  size(message) {
    rewind()
    return sizeMemberStatus(message)
  },
  encodeInto(message, buffer, at) {
    rewind()
    const end = at + sizeMemberStatus(message)
    checkRoom(buffer, at, end)
    rewind()
    checkEnd(writeMemberStatus(message, buffer, at), end)
    return end
  },
  decode(buffer, start = 0, end = buffer.length) {
    return readMemberStatus(new Reader(buffer, start, end))
  },
  create: createMemberStatus,
  toJson: toJsonMemberStatus,
  fromJson: (json) => fromJsonMemberStatus(json),
}

export function sizeMemberStatus(m: MemberStatusInit): number {
  let bytes = 0
  if (m.region !== undefined && m.region !== 0n) {
    bytes += 1 + 8
  }
  if (m.reachableRegions !== undefined && m.reachableRegions.length > 0) {
    const place = reserve()
    let packed = 0
    for (const item of m.reachableRegions) packed += sizeBigint(item)
    bytes += 1 + keep(place, packed)
  }
  if (m.stalled !== undefined && m.stalled) {
    bytes += 1 + 1
  }
  if (m.durableIndex !== undefined && m.durableIndex !== 0) {
    bytes += 1 + sizeNumber(m.durableIndex)
  }
  if (m.aheadOfRegion !== undefined && m.aheadOfRegion) {
    bytes += 1 + 1
  }
  if (m.hasRemoteSource !== undefined && m.hasRemoteSource) {
    bytes += 1 + 1
  }
  if (m.offersLog !== undefined && m.offersLog) {
    bytes += 1 + 1
  }
  if (m.uncheckedIndex !== undefined && m.uncheckedIndex !== 0) {
    bytes += 1 + sizeNumber(m.uncheckedIndex)
  }
  return bytes
}

export function writeMemberStatus(m: MemberStatusInit, buffer: Buffer, start: number): number {
  let at = start
  if (m.region !== undefined && m.region !== 0n) {
    buffer[at++] = 9
    at = writeFixed64(buffer, at, m.region)
  }
  if (m.reachableRegions !== undefined && m.reachableRegions.length > 0) {
    buffer[at++] = 18
    at = writeKept(buffer, at)
    for (const item of m.reachableRegions) at = writeBigint(buffer, at, item)
  }
  if (m.stalled !== undefined && m.stalled) {
    buffer[at++] = 24
    at = writeBool(buffer, at, m.stalled)
  }
  if (m.durableIndex !== undefined && m.durableIndex !== 0) {
    buffer[at++] = 32
    at = writeNumber(buffer, at, m.durableIndex)
  }
  if (m.aheadOfRegion !== undefined && m.aheadOfRegion) {
    buffer[at++] = 40
    at = writeBool(buffer, at, m.aheadOfRegion)
  }
  if (m.hasRemoteSource !== undefined && m.hasRemoteSource) {
    buffer[at++] = 48
    at = writeBool(buffer, at, m.hasRemoteSource)
  }
  if (m.offersLog !== undefined && m.offersLog) {
    buffer[at++] = 56
    at = writeBool(buffer, at, m.offersLog)
  }
  if (m.uncheckedIndex !== undefined && m.uncheckedIndex !== 0) {
    buffer[at++] = 64
    at = writeNumber(buffer, at, m.uncheckedIndex)
  }
  return at
}

const fieldsOfMemberStatus: FieldNames = {
  1: 'region',
  2: 'reachable_regions',
  3: 'stalled',
  4: 'durable_index',
  5: 'ahead_of_region',
  6: 'has_remote_source',
  7: 'offers_log',
  8: 'unchecked_index',
}

/** A field that comes twice continues the message that came first: `earlier`. */
export function readMemberStatus(r: Reader, earlier?: MemberStatus): MemberStatus {
  let region: bigint = 0n
  const reachableRegions: bigint[] = earlier === undefined ? [] : (earlier.reachableRegions as bigint[])
  let stalled: boolean = false
  let durableIndex: number = 0
  let aheadOfRegion: boolean = false
  let hasRemoteSource: boolean = false
  let offersLog: boolean = false
  let uncheckedIndex: number = 0
  if (earlier !== undefined) {
    region = earlier.region
    stalled = earlier.stalled
    durableIndex = earlier.durableIndex
    aheadOfRegion = earlier.aheadOfRegion
    hasRemoteSource = earlier.hasRemoteSource
    offersLog = earlier.offersLog
    uncheckedIndex = earlier.uncheckedIndex
  }
  while (r.position < r.end) {
    const tag = r.tag()
    switch (tag) {
      case 9:
        region = r.fixed64()
        break
      case 16:
        reachableRegions.push(r.uint64())
        break
      case 18: {
        const outer = r.enter()
        while (r.position < r.end) reachableRegions.push(r.uint64())
        r.leave(outer)
        break
      }
      case 24:
        stalled = r.bool()
        break
      case 32:
        durableIndex = r.uint64Number()
        break
      case 40:
        aheadOfRegion = r.bool()
        break
      case 48:
        hasRemoteSource = r.bool()
        break
      case 56:
        offersLog = r.bool()
        break
      case 64:
        uncheckedIndex = r.uint64Number()
        break
      default:
        r.skip(tag, 'keelson.regions.MemberStatus', fieldsOfMemberStatus)
    }
  }
  return { region, reachableRegions, stalled, durableIndex, aheadOfRegion, hasRemoteSource, offersLog, uncheckedIndex }
}

export function createMemberStatus(init?: MemberStatusInit): MemberStatus {
  return {
    region: init?.region ?? 0n,
    reachableRegions: [...(init?.reachableRegions ?? [])],
    stalled: init?.stalled ?? false,
    durableIndex: init?.durableIndex ?? 0,
    aheadOfRegion: init?.aheadOfRegion ?? false,
    hasRemoteSource: init?.hasRemoteSource ?? false,
    offersLog: init?.offersLog ?? false,
    uncheckedIndex: init?.uncheckedIndex ?? 0,
  }
}

export function toJsonMemberStatus(m: MemberStatusInit, _lists?: ListsToJson): JsonObject {
  const json: JsonObject = {}
  if (m.region !== undefined && m.region !== 0n) json['region'] = String(m.region)
  if (m.reachableRegions !== undefined && m.reachableRegions.length > 0)
    json['reachable_regions'] = m.reachableRegions.map((item) => String(item))
  if (m.stalled !== undefined && m.stalled) json['stalled'] = m.stalled
  if (m.durableIndex !== undefined && m.durableIndex !== 0) json['durable_index'] = String(m.durableIndex)
  if (m.aheadOfRegion !== undefined && m.aheadOfRegion) json['ahead_of_region'] = m.aheadOfRegion
  if (m.hasRemoteSource !== undefined && m.hasRemoteSource) json['has_remote_source'] = m.hasRemoteSource
  if (m.offersLog !== undefined && m.offersLog) json['offers_log'] = m.offersLog
  if (m.uncheckedIndex !== undefined && m.uncheckedIndex !== 0) json['unchecked_index'] = String(m.uncheckedIndex)
  return json
}

export function fromJsonMemberStatus(json: unknown, depth = 0): MemberStatus {
  const from = fromObject(json, 'keelson.regions.MemberStatus', depth)

  return {
    region: fromUint64(pick(from, 'region', 'region'), 'keelson.regions.MemberStatus.region'),
    reachableRegions: fromList(
      pick(from, 'reachable_regions', 'reachableRegions'),
      'keelson.regions.MemberStatus.reachable_regions',
      fromUint64,
    ),
    stalled: fromBool(pick(from, 'stalled', 'stalled'), 'keelson.regions.MemberStatus.stalled'),
    durableIndex: fromUint64Number(
      pick(from, 'durable_index', 'durableIndex'),
      'keelson.regions.MemberStatus.durable_index',
    ),
    aheadOfRegion: fromBool(
      pick(from, 'ahead_of_region', 'aheadOfRegion'),
      'keelson.regions.MemberStatus.ahead_of_region',
    ),
    hasRemoteSource: fromBool(
      pick(from, 'has_remote_source', 'hasRemoteSource'),
      'keelson.regions.MemberStatus.has_remote_source',
    ),
    offersLog: fromBool(pick(from, 'offers_log', 'offersLog'), 'keelson.regions.MemberStatus.offers_log'),
    uncheckedIndex: fromUint64Number(
      pick(from, 'unchecked_index', 'uncheckedIndex'),
      'keelson.regions.MemberStatus.unchecked_index',
    ),
  }
}

/** A message between members. Each bytes field holds a keelson.peer.RaftMessage. */
export interface Packet {
  /** A checksum of the initial topology, or 0 if the sender has no state yet. */
  readonly topology: number
  readonly body:
    | { readonly case: 'local'; readonly value: Buffer }
    | { readonly case: 'global'; readonly value: GlobalMessage }
    | { readonly case: 'request'; readonly value: Buffer }
    | { readonly case: 'committed'; readonly value: Buffer }
    | { readonly case: 'fetchAfter'; readonly value: number }
    | { readonly case: 'announcement'; readonly value: Announcement }
    | { readonly case: 'takeLead'; readonly value: boolean }
    | { readonly case: 'status'; readonly value: MemberStatus }
    | undefined
}

/** To be encoded: what is missing has its default. */
export interface PacketInit {
  readonly topology?: number | undefined
  readonly body?:
    | { readonly case: 'local'; readonly value: Uint8Array }
    | { readonly case: 'global'; readonly value: GlobalMessageInit }
    | { readonly case: 'request'; readonly value: Uint8Array }
    | { readonly case: 'committed'; readonly value: Uint8Array }
    | { readonly case: 'fetchAfter'; readonly value: number }
    | { readonly case: 'announcement'; readonly value: AnnouncementInit }
    | { readonly case: 'takeLead'; readonly value: boolean }
    | { readonly case: 'status'; readonly value: MemberStatusInit }
    | undefined
}

export const Packet: Codec<Packet, PacketInit> = {
  typeName: 'keelson.regions.Packet',
  encode(message, headroom = 0) {
    rewind()
    const end = headroom + sizePacket(message)
    rewind()
    const buffer = allocate(end, headroom)
    checkEnd(writePacket(message, buffer, headroom), end)
    return buffer
  },
  size(message) {
    rewind()
    return sizePacket(message)
  },
  encodeInto(message, buffer, at) {
    rewind()
    const end = at + sizePacket(message)
    checkRoom(buffer, at, end)
    rewind()
    checkEnd(writePacket(message, buffer, at), end)
    return end
  },
  decode(buffer, start = 0, end = buffer.length) {
    return readPacket(new Reader(buffer, start, end))
  },
  create: createPacket,
  toJson: toJsonPacket,
  fromJson: (json) => fromJsonPacket(json),
}

export function sizePacket(m: PacketInit): number {
  let bytes = 0
  if (m.topology !== undefined && m.topology !== 0) {
    bytes += 1 + sizeUint32(m.topology)
  }
  if (m.body !== undefined) {
    switch (m.body.case) {
      case 'local': {
        bytes += 1 + sizeBytes(m.body.value)
        break
      }
      case 'global': {
        bytes += 1 + keep(reserve(), sizeGlobalMessage(m.body.value))
        break
      }
      case 'request': {
        bytes += 1 + sizeBytes(m.body.value)
        break
      }
      case 'committed': {
        bytes += 1 + sizeBytes(m.body.value)
        break
      }
      case 'fetchAfter': {
        bytes += 1 + sizeNumber(m.body.value)
        break
      }
      case 'announcement': {
        bytes += 1 + keep(reserve(), sizeAnnouncement(m.body.value))
        break
      }
      case 'takeLead': {
        bytes += 1 + 1
        break
      }
      case 'status': {
        bytes += 1 + keep(reserve(), sizeMemberStatus(m.body.value))
        break
      }
    }
  }
  return bytes
}

export function writePacket(m: PacketInit, buffer: Buffer, start: number): number {
  let at = start
  if (m.topology !== undefined && m.topology !== 0) {
    buffer[at++] = 8
    at = writeUint32(buffer, at, m.topology)
  }
  if (m.body !== undefined) {
    switch (m.body.case) {
      case 'local': {
        buffer[at++] = 18
        at = writeBytes(buffer, at, m.body.value)
        break
      }
      case 'global': {
        buffer[at++] = 26
        at = writeKept(buffer, at)
        at = writeGlobalMessage(m.body.value, buffer, at)
        break
      }
      case 'request': {
        buffer[at++] = 34
        at = writeBytes(buffer, at, m.body.value)
        break
      }
      case 'committed': {
        buffer[at++] = 42
        at = writeBytes(buffer, at, m.body.value)
        break
      }
      case 'fetchAfter': {
        buffer[at++] = 48
        at = writeNumber(buffer, at, m.body.value)
        break
      }
      case 'announcement': {
        buffer[at++] = 58
        at = writeKept(buffer, at)
        at = writeAnnouncement(m.body.value, buffer, at)
        break
      }
      case 'takeLead': {
        buffer[at++] = 64
        at = writeBool(buffer, at, m.body.value)
        break
      }
      case 'status': {
        buffer[at++] = 74
        at = writeKept(buffer, at)
        at = writeMemberStatus(m.body.value, buffer, at)
        break
      }
    }
  }
  return at
}

const fieldsOfPacket: FieldNames = {
  1: 'topology',
  2: 'local',
  3: 'global',
  4: 'request',
  5: 'committed',
  6: 'fetch_after',
  7: 'announcement',
  8: 'take_lead',
  9: 'status',
}

export function readPacket(r: Reader): Packet {
  let topology: number = 0
  let body: Packet['body']

  while (r.position < r.end) {
    const tag = r.tag()
    switch (tag) {
      case 8:
        topology = r.uint32()
        break
      case 18:
        body = { case: 'local', value: r.bytes() }
        break
      case 26: {
        const outer = r.enter()
        body = { case: 'global', value: readGlobalMessage(r, body?.case === 'global' ? body.value : undefined) }
        r.leave(outer)
        break
      }
      case 34:
        body = { case: 'request', value: r.bytes() }
        break
      case 42:
        body = { case: 'committed', value: r.bytes() }
        break
      case 48:
        body = { case: 'fetchAfter', value: r.uint64Number() }
        break
      case 58: {
        const outer = r.enter()
        body = {
          case: 'announcement',
          value: readAnnouncement(r, body?.case === 'announcement' ? body.value : undefined),
        }
        r.leave(outer)
        break
      }
      case 64:
        body = { case: 'takeLead', value: r.bool() }
        break
      case 74: {
        const outer = r.enter()
        body = { case: 'status', value: readMemberStatus(r, body?.case === 'status' ? body.value : undefined) }
        r.leave(outer)
        break
      }
      default:
        r.skip(tag, 'keelson.regions.Packet', fieldsOfPacket)
    }
  }
  return { topology, body }
}

export function createPacket(init?: PacketInit): Packet {
  return {
    topology: init?.topology ?? 0,
    body: createPacketCase(init?.body),
  }
}

function createPacketCase(init: PacketInit['body']): Packet['body'] {
  if (init === undefined) return undefined
  switch (init.case) {
    case 'local':
      return { case: 'local', value: toBuffer(init.value) }
    case 'global':
      return { case: 'global', value: createGlobalMessage(init.value) }
    case 'request':
      return { case: 'request', value: toBuffer(init.value) }
    case 'committed':
      return { case: 'committed', value: toBuffer(init.value) }
    case 'fetchAfter':
      return { case: 'fetchAfter', value: init.value }
    case 'announcement':
      return { case: 'announcement', value: createAnnouncement(init.value) }
    case 'takeLead':
      return { case: 'takeLead', value: init.value }
    case 'status':
      return { case: 'status', value: createMemberStatus(init.value) }
  }
}

export function toJsonPacket(m: PacketInit, lists: ListsToJson = eagerLists): JsonObject {
  const json: JsonObject = {}
  if (m.topology !== undefined && m.topology !== 0) json['topology'] = m.topology
  if (m.body !== undefined) {
    switch (m.body.case) {
      case 'local':
        json['local'] = toBase64(m.body.value)
        break
      case 'global':
        json['global'] = toJsonGlobalMessage(m.body.value, lists)
        break
      case 'request':
        json['request'] = toBase64(m.body.value)
        break
      case 'committed':
        json['committed'] = toBase64(m.body.value)
        break
      case 'fetchAfter':
        json['fetch_after'] = String(m.body.value)
        break
      case 'announcement':
        json['announcement'] = toJsonAnnouncement(m.body.value, lists)
        break
      case 'takeLead':
        json['take_lead'] = m.body.value
        break
      case 'status':
        json['status'] = toJsonMemberStatus(m.body.value, lists)
        break
    }
  }
  return json
}

export function fromJsonPacket(json: unknown, depth = 0): Packet {
  const from = fromObject(json, 'keelson.regions.Packet', depth)
  let body: Packet['body']
  const json2 = pick(from, 'local', 'local')
  if (json2 !== undefined) {
    refuseSecond(body, 'keelson.regions.Packet.local')
    body = { case: 'local', value: fromBase64(json2, 'keelson.regions.Packet.local') }
  }
  const json3 = pick(from, 'global', 'global')
  if (json3 !== undefined) {
    refuseSecond(body, 'keelson.regions.Packet.global')
    body = { case: 'global', value: fromJsonGlobalMessage(json3, depth + 1) }
  }
  const json4 = pick(from, 'request', 'request')
  if (json4 !== undefined) {
    refuseSecond(body, 'keelson.regions.Packet.request')
    body = { case: 'request', value: fromBase64(json4, 'keelson.regions.Packet.request') }
  }
  const json5 = pick(from, 'committed', 'committed')
  if (json5 !== undefined) {
    refuseSecond(body, 'keelson.regions.Packet.committed')
    body = { case: 'committed', value: fromBase64(json5, 'keelson.regions.Packet.committed') }
  }
  const json6 = pick(from, 'fetch_after', 'fetchAfter')
  if (json6 !== undefined) {
    refuseSecond(body, 'keelson.regions.Packet.fetch_after')
    body = { case: 'fetchAfter', value: fromUint64Number(json6, 'keelson.regions.Packet.fetch_after') }
  }
  const json7 = pick(from, 'announcement', 'announcement')
  if (json7 !== undefined) {
    refuseSecond(body, 'keelson.regions.Packet.announcement')
    body = { case: 'announcement', value: fromJsonAnnouncement(json7, depth + 1) }
  }
  const json8 = pick(from, 'take_lead', 'takeLead')
  if (json8 !== undefined) {
    refuseSecond(body, 'keelson.regions.Packet.take_lead')
    body = { case: 'takeLead', value: fromBool(json8, 'keelson.regions.Packet.take_lead') }
  }
  const json9 = pick(from, 'status', 'status')
  if (json9 !== undefined) {
    refuseSecond(body, 'keelson.regions.Packet.status')
    body = { case: 'status', value: fromJsonMemberStatus(json9, depth + 1) }
  }
  return {
    topology: fromUint32(pick(from, 'topology', 'topology'), 'keelson.regions.Packet.topology'),
    body,
  }
}
