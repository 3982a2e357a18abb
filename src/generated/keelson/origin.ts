// Made by `npm run generate -- proto` from proto/: do not edit.
/** The record of where a cluster's data came from. Backups also store it as JSON. See src/operations/lineage/README.md. */
import { type Codec, eagerLists, type JsonObject, type ListsToJson } from '../runtime/codec.ts'
import {
  fromBool,
  fromInt64Number,
  fromList,
  fromObject,
  fromText,
  fromUint32,
  fromUint64Number,
  optional,
  pick,
} from '../runtime/json.ts'
import { type FieldNames, Reader } from '../runtime/reader.ts'
import {
  allocate,
  checkEnd,
  checkRoom,
  keep,
  reserve,
  rewind,
  sizeNumber,
  sizeUint32,
  sizeUtf8,
  writeBool,
  writeKept,
  writeNumber,
  writeUint32,
  writeUtf8,
} from '../runtime/writer.ts'

/** Add no field that serves another feature than the lineage of backups: every member must merge this record alike, also beside the last release. */
export interface Origin {
  /** Random, in hex. Empty until the log has assigned it. */
  readonly id: string
  /** `empty`, `restored`, `forced`, `replica` or `promoted`. `adopted` if an earlier release or etcd began the history. */
  readonly kind: string
  /** When the ID was assigned, or the replica was promoted. */
  readonly timeMs: number
  /** In hex. */
  readonly clusterId: string
  /** The name of the restored backup, if it is known. */
  readonly source: string
  /** The revision of the data with which the cluster was restored, forced or promoted. */
  readonly sourceRevision: number
  /** The most recent first. */
  readonly predecessors: readonly Predecessor[]
  /** 0 for an adopted history. A promotion raises it. */
  readonly version: number
  /** The log index that assigned the ID. */
  readonly index: number
  /** The latest starts of members, in log order. */
  readonly starts: readonly MemberStart[]
  /** True if release 0.7 or later founded the cluster without data. Release 0.6 drops the field when it updates the record. */
  readonly isFoundedEmpty: boolean
  /**
   * True if the history began with the data of a store in which `--compact-to-fit=if-new` was active. Releases up to 0.7
   * drop this field and the next when they update the record.
   */
  readonly inheritsIfNew: boolean
  /** The settings that the current members last announced, sorted by member ID. */
  readonly memberSettings: readonly MemberSettings[]
  /**
   * `source_revision` plus the revisions that the restore or the forced start skipped before the log began. 0 if it is unknown.
   * Releases up to 0.8 do not write this field, and drop it when they update the record.
   */
  readonly startRevision: number
  /**
   * True if the cluster skips further revisions before it serves. See src/server/member/start/restore-floor.ts. The entry that
   * assigns the ID clears the field, and release 0.9 drops it at that entry.
   */
  readonly awaitsFloor: boolean
}

/** To be encoded: what is missing has its default. */
export interface OriginInit {
  readonly id?: string | undefined
  readonly kind?: string | undefined
  readonly timeMs?: number | undefined
  readonly clusterId?: string | undefined
  readonly source?: string | undefined
  readonly sourceRevision?: number | undefined
  readonly predecessors?: readonly PredecessorInit[] | undefined
  readonly version?: number | undefined
  readonly index?: number | undefined
  readonly starts?: readonly MemberStartInit[] | undefined
  readonly isFoundedEmpty?: boolean | undefined
  readonly inheritsIfNew?: boolean | undefined
  readonly memberSettings?: readonly MemberSettingsInit[] | undefined
  readonly startRevision?: number | undefined
  readonly awaitsFloor?: boolean | undefined
}

export const Origin: Codec<Origin, OriginInit> = {
  typeName: 'keelson.origin.Origin',
  encode(message, headroom = 0) {
    rewind()
    const end = headroom + sizeOrigin(message)
    rewind()
    const buffer = allocate(end, headroom)
    checkEnd(writeOrigin(message, buffer, headroom), end)
    return buffer
  },
  size(message) {
    rewind()
    return sizeOrigin(message)
  },
  encodeInto(message, buffer, at) {
    rewind()
    const end = at + sizeOrigin(message)
    checkRoom(buffer, at, end)
    rewind()
    checkEnd(writeOrigin(message, buffer, at), end)
    return end
  },
  decode(buffer, start = 0, end = buffer.length) {
    return readOrigin(new Reader(buffer, start, end))
  },
  create: createOrigin,
  toJson: toJsonOrigin,
  fromJson: (json) => fromJsonOrigin(json),
}

export function sizeOrigin(m: OriginInit): number {
  let bytes = 0
  if (m.id !== undefined && m.id !== '') {
    bytes += 1 + sizeUtf8(m.id)
  }
  if (m.kind !== undefined && m.kind !== '') {
    bytes += 1 + sizeUtf8(m.kind)
  }
  if (m.timeMs !== undefined && m.timeMs !== 0) {
    bytes += 1 + sizeNumber(m.timeMs)
  }
  if (m.clusterId !== undefined && m.clusterId !== '') {
    bytes += 1 + sizeUtf8(m.clusterId)
  }
  if (m.source !== undefined && m.source !== '') {
    bytes += 1 + sizeUtf8(m.source)
  }
  if (m.sourceRevision !== undefined && m.sourceRevision !== 0) {
    bytes += 1 + sizeNumber(m.sourceRevision)
  }
  if (m.predecessors !== undefined) {
    for (const item of m.predecessors) {
      bytes += 1 + keep(reserve(), sizePredecessor(item))
    }
  }
  if (m.version !== undefined && m.version !== 0) {
    bytes += 1 + sizeUint32(m.version)
  }
  if (m.index !== undefined && m.index !== 0) {
    bytes += 1 + sizeNumber(m.index)
  }
  if (m.starts !== undefined) {
    for (const item of m.starts) {
      bytes += 1 + keep(reserve(), sizeMemberStart(item))
    }
  }
  if (m.isFoundedEmpty !== undefined && m.isFoundedEmpty) {
    bytes += 1 + 1
  }
  if (m.inheritsIfNew !== undefined && m.inheritsIfNew) {
    bytes += 1 + 1
  }
  if (m.memberSettings !== undefined) {
    for (const item of m.memberSettings) {
      bytes += 1 + keep(reserve(), sizeMemberSettings(item))
    }
  }
  if (m.startRevision !== undefined && m.startRevision !== 0) {
    bytes += 2 + sizeNumber(m.startRevision)
  }
  if (m.awaitsFloor !== undefined && m.awaitsFloor) {
    bytes += 2 + 1
  }
  return bytes
}

export function writeOrigin(m: OriginInit, buffer: Buffer, start: number): number {
  let at = start
  if (m.id !== undefined && m.id !== '') {
    buffer[at++] = 10
    at = writeUtf8(buffer, at, m.id)
  }
  if (m.kind !== undefined && m.kind !== '') {
    buffer[at++] = 18
    at = writeUtf8(buffer, at, m.kind)
  }
  if (m.timeMs !== undefined && m.timeMs !== 0) {
    buffer[at++] = 24
    at = writeNumber(buffer, at, m.timeMs)
  }
  if (m.clusterId !== undefined && m.clusterId !== '') {
    buffer[at++] = 34
    at = writeUtf8(buffer, at, m.clusterId)
  }
  if (m.source !== undefined && m.source !== '') {
    buffer[at++] = 42
    at = writeUtf8(buffer, at, m.source)
  }
  if (m.sourceRevision !== undefined && m.sourceRevision !== 0) {
    buffer[at++] = 48
    at = writeNumber(buffer, at, m.sourceRevision)
  }
  if (m.predecessors !== undefined) {
    for (const item of m.predecessors) {
      buffer[at++] = 58
      at = writeKept(buffer, at)
      at = writePredecessor(item, buffer, at)
    }
  }
  if (m.version !== undefined && m.version !== 0) {
    buffer[at++] = 64
    at = writeUint32(buffer, at, m.version)
  }
  if (m.index !== undefined && m.index !== 0) {
    buffer[at++] = 72
    at = writeNumber(buffer, at, m.index)
  }
  if (m.starts !== undefined) {
    for (const item of m.starts) {
      buffer[at++] = 82
      at = writeKept(buffer, at)
      at = writeMemberStart(item, buffer, at)
    }
  }
  if (m.isFoundedEmpty !== undefined && m.isFoundedEmpty) {
    buffer[at++] = 88
    at = writeBool(buffer, at, m.isFoundedEmpty)
  }
  if (m.inheritsIfNew !== undefined && m.inheritsIfNew) {
    buffer[at++] = 96
    at = writeBool(buffer, at, m.inheritsIfNew)
  }
  if (m.memberSettings !== undefined) {
    for (const item of m.memberSettings) {
      buffer[at++] = 114
      at = writeKept(buffer, at)
      at = writeMemberSettings(item, buffer, at)
    }
  }
  if (m.startRevision !== undefined && m.startRevision !== 0) {
    buffer[at++] = 160
    buffer[at++] = 1
    at = writeNumber(buffer, at, m.startRevision)
  }
  if (m.awaitsFloor !== undefined && m.awaitsFloor) {
    buffer[at++] = 168
    buffer[at++] = 1
    at = writeBool(buffer, at, m.awaitsFloor)
  }
  return at
}

const fieldsOfOrigin: FieldNames = {
  1: 'id',
  2: 'kind',
  3: 'time_ms',
  4: 'cluster_id',
  5: 'source',
  6: 'source_revision',
  7: 'predecessors',
  8: 'version',
  9: 'index',
  10: 'starts',
  11: 'is_founded_empty',
  12: 'inherits_if_new',
  14: 'member_settings',
  20: 'start_revision',
  21: 'awaits_floor',
}

/** A field that comes twice continues the message that came first: `earlier`. */
export function readOrigin(r: Reader, earlier?: Origin): Origin {
  let id: string = ''
  let kind: string = ''
  let timeMs: number = 0
  let clusterId: string = ''
  let source: string = ''
  let sourceRevision: number = 0
  const predecessors: Predecessor[] = earlier === undefined ? [] : (earlier.predecessors as Predecessor[])
  let version: number = 0
  let index: number = 0
  const starts: MemberStart[] = earlier === undefined ? [] : (earlier.starts as MemberStart[])
  let isFoundedEmpty: boolean = false
  let inheritsIfNew: boolean = false
  const memberSettings: MemberSettings[] = earlier === undefined ? [] : (earlier.memberSettings as MemberSettings[])
  let startRevision: number = 0
  let awaitsFloor: boolean = false
  if (earlier !== undefined) {
    id = earlier.id
    kind = earlier.kind
    timeMs = earlier.timeMs
    clusterId = earlier.clusterId
    source = earlier.source
    sourceRevision = earlier.sourceRevision
    version = earlier.version
    index = earlier.index
    isFoundedEmpty = earlier.isFoundedEmpty
    inheritsIfNew = earlier.inheritsIfNew
    startRevision = earlier.startRevision
    awaitsFloor = earlier.awaitsFloor
  }
  while (r.position < r.end) {
    const tag = r.tag()
    switch (tag) {
      case 10:
        id = r.utf8()
        break
      case 18:
        kind = r.utf8()
        break
      case 24:
        timeMs = r.int64Number()
        break
      case 34:
        clusterId = r.utf8()
        break
      case 42:
        source = r.utf8()
        break
      case 48:
        sourceRevision = r.int64Number()
        break
      case 58: {
        const outer = r.enter()
        predecessors.push(readPredecessor(r))
        r.leave(outer)
        break
      }
      case 64:
        version = r.uint32()
        break
      case 72:
        index = r.uint64Number()
        break
      case 82: {
        const outer = r.enter()
        starts.push(readMemberStart(r))
        r.leave(outer)
        break
      }
      case 88:
        isFoundedEmpty = r.bool()
        break
      case 96:
        inheritsIfNew = r.bool()
        break
      case 114: {
        const outer = r.enter()
        memberSettings.push(readMemberSettings(r))
        r.leave(outer)
        break
      }
      case 160:
        startRevision = r.int64Number()
        break
      case 168:
        awaitsFloor = r.bool()
        break
      default:
        r.skip(tag, 'keelson.origin.Origin', fieldsOfOrigin)
    }
  }
  return {
    id,
    kind,
    timeMs,
    clusterId,
    source,
    sourceRevision,
    predecessors,
    version,
    index,
    starts,
    isFoundedEmpty,
    inheritsIfNew,
    memberSettings,
    startRevision,
    awaitsFloor,
  }
}

export function createOrigin(init?: OriginInit): Origin {
  return {
    id: init?.id ?? '',
    kind: init?.kind ?? '',
    timeMs: init?.timeMs ?? 0,
    clusterId: init?.clusterId ?? '',
    source: init?.source ?? '',
    sourceRevision: init?.sourceRevision ?? 0,
    predecessors: init?.predecessors?.map((item) => createPredecessor(item)) ?? [],
    version: init?.version ?? 0,
    index: init?.index ?? 0,
    starts: init?.starts?.map((item) => createMemberStart(item)) ?? [],
    isFoundedEmpty: init?.isFoundedEmpty ?? false,
    inheritsIfNew: init?.inheritsIfNew ?? false,
    memberSettings: init?.memberSettings?.map((item) => createMemberSettings(item)) ?? [],
    startRevision: init?.startRevision ?? 0,
    awaitsFloor: init?.awaitsFloor ?? false,
  }
}

export function toJsonOrigin(m: OriginInit, lists: ListsToJson = eagerLists): JsonObject {
  const json: JsonObject = {}
  if (m.id !== undefined && m.id !== '') json['id'] = m.id
  if (m.kind !== undefined && m.kind !== '') json['kind'] = m.kind
  if (m.timeMs !== undefined && m.timeMs !== 0) json['time_ms'] = String(m.timeMs)
  if (m.clusterId !== undefined && m.clusterId !== '') json['cluster_id'] = m.clusterId
  if (m.source !== undefined && m.source !== '') json['source'] = m.source
  if (m.sourceRevision !== undefined && m.sourceRevision !== 0) json['source_revision'] = String(m.sourceRevision)
  if (m.predecessors !== undefined && m.predecessors.length > 0)
    json['predecessors'] = lists(m.predecessors, (item) => toJsonPredecessor(item, lists))
  if (m.version !== undefined && m.version !== 0) json['version'] = m.version
  if (m.index !== undefined && m.index !== 0) json['index'] = String(m.index)
  if (m.starts !== undefined && m.starts.length > 0)
    json['starts'] = lists(m.starts, (item) => toJsonMemberStart(item, lists))
  if (m.isFoundedEmpty !== undefined && m.isFoundedEmpty) json['is_founded_empty'] = m.isFoundedEmpty
  if (m.inheritsIfNew !== undefined && m.inheritsIfNew) json['inherits_if_new'] = m.inheritsIfNew
  if (m.memberSettings !== undefined && m.memberSettings.length > 0)
    json['member_settings'] = lists(m.memberSettings, (item) => toJsonMemberSettings(item, lists))
  if (m.startRevision !== undefined && m.startRevision !== 0) json['start_revision'] = String(m.startRevision)
  if (m.awaitsFloor !== undefined && m.awaitsFloor) json['awaits_floor'] = m.awaitsFloor
  return json
}

export function fromJsonOrigin(json: unknown, depth = 0): Origin {
  const from = fromObject(json, 'keelson.origin.Origin', depth)

  return {
    id: fromText(pick(from, 'id', 'id'), 'keelson.origin.Origin.id'),
    kind: fromText(pick(from, 'kind', 'kind'), 'keelson.origin.Origin.kind'),
    timeMs: fromInt64Number(pick(from, 'time_ms', 'timeMs'), 'keelson.origin.Origin.time_ms'),
    clusterId: fromText(pick(from, 'cluster_id', 'clusterId'), 'keelson.origin.Origin.cluster_id'),
    source: fromText(pick(from, 'source', 'source'), 'keelson.origin.Origin.source'),
    sourceRevision: fromInt64Number(
      pick(from, 'source_revision', 'sourceRevision'),
      'keelson.origin.Origin.source_revision',
    ),
    predecessors: fromList(pick(from, 'predecessors', 'predecessors'), 'keelson.origin.Origin.predecessors', (item) =>
      fromJsonPredecessor(item, depth + 1),
    ),
    version: fromUint32(pick(from, 'version', 'version'), 'keelson.origin.Origin.version'),
    index: fromUint64Number(pick(from, 'index', 'index'), 'keelson.origin.Origin.index'),
    starts: fromList(pick(from, 'starts', 'starts'), 'keelson.origin.Origin.starts', (item) =>
      fromJsonMemberStart(item, depth + 1),
    ),
    isFoundedEmpty: fromBool(
      pick(from, 'is_founded_empty', 'isFoundedEmpty'),
      'keelson.origin.Origin.is_founded_empty',
    ),
    inheritsIfNew: fromBool(pick(from, 'inherits_if_new', 'inheritsIfNew'), 'keelson.origin.Origin.inherits_if_new'),
    memberSettings: fromList(
      pick(from, 'member_settings', 'memberSettings'),
      'keelson.origin.Origin.member_settings',
      (item) => fromJsonMemberSettings(item, depth + 1),
    ),
    startRevision: fromInt64Number(
      pick(from, 'start_revision', 'startRevision'),
      'keelson.origin.Origin.start_revision',
    ),
    awaitsFloor: fromBool(pick(from, 'awaits_floor', 'awaitsFloor'), 'keelson.origin.Origin.awaits_floor'),
  }
}

export interface MemberSettings {
  /** In hex. */
  readonly memberId: string
  /** The log index of the announcement. */
  readonly index: number
  readonly compactToFit: string
  readonly quotaBytes: number
  readonly isLearner: boolean
}

/** To be encoded: what is missing has its default. */
export interface MemberSettingsInit {
  readonly memberId?: string | undefined
  readonly index?: number | undefined
  readonly compactToFit?: string | undefined
  readonly quotaBytes?: number | undefined
  readonly isLearner?: boolean | undefined
}

export const MemberSettings: Codec<MemberSettings, MemberSettingsInit> = {
  typeName: 'keelson.origin.MemberSettings',
  encode(message, headroom = 0) {
    rewind()
    const end = headroom + sizeMemberSettings(message)
    rewind()
    const buffer = allocate(end, headroom)
    checkEnd(writeMemberSettings(message, buffer, headroom), end)
    return buffer
  },
  size(message) {
    rewind()
    return sizeMemberSettings(message)
  },
  encodeInto(message, buffer, at) {
    rewind()
    const end = at + sizeMemberSettings(message)
    checkRoom(buffer, at, end)
    rewind()
    checkEnd(writeMemberSettings(message, buffer, at), end)
    return end
  },
  decode(buffer, start = 0, end = buffer.length) {
    return readMemberSettings(new Reader(buffer, start, end))
  },
  create: createMemberSettings,
  toJson: toJsonMemberSettings,
  fromJson: (json) => fromJsonMemberSettings(json),
}

export function sizeMemberSettings(m: MemberSettingsInit): number {
  let bytes = 0
  if (m.memberId !== undefined && m.memberId !== '') {
    bytes += 1 + sizeUtf8(m.memberId)
  }
  if (m.index !== undefined && m.index !== 0) {
    bytes += 1 + sizeNumber(m.index)
  }
  if (m.compactToFit !== undefined && m.compactToFit !== '') {
    bytes += 1 + sizeUtf8(m.compactToFit)
  }
  if (m.quotaBytes !== undefined && m.quotaBytes !== 0) {
    bytes += 1 + sizeNumber(m.quotaBytes)
  }
  if (m.isLearner !== undefined && m.isLearner) {
    bytes += 1 + 1
  }
  return bytes
}

export function writeMemberSettings(m: MemberSettingsInit, buffer: Buffer, start: number): number {
  let at = start
  if (m.memberId !== undefined && m.memberId !== '') {
    buffer[at++] = 10
    at = writeUtf8(buffer, at, m.memberId)
  }
  if (m.index !== undefined && m.index !== 0) {
    buffer[at++] = 16
    at = writeNumber(buffer, at, m.index)
  }
  if (m.compactToFit !== undefined && m.compactToFit !== '') {
    buffer[at++] = 26
    at = writeUtf8(buffer, at, m.compactToFit)
  }
  if (m.quotaBytes !== undefined && m.quotaBytes !== 0) {
    buffer[at++] = 32
    at = writeNumber(buffer, at, m.quotaBytes)
  }
  if (m.isLearner !== undefined && m.isLearner) {
    buffer[at++] = 40
    at = writeBool(buffer, at, m.isLearner)
  }
  return at
}

const fieldsOfMemberSettings: FieldNames = {
  1: 'member_id',
  2: 'index',
  3: 'compact_to_fit',
  4: 'quota_bytes',
  5: 'is_learner',
}

export function readMemberSettings(r: Reader): MemberSettings {
  let memberId: string = ''
  let index: number = 0
  let compactToFit: string = ''
  let quotaBytes: number = 0
  let isLearner: boolean = false

  while (r.position < r.end) {
    const tag = r.tag()
    switch (tag) {
      case 10:
        memberId = r.utf8()
        break
      case 16:
        index = r.uint64Number()
        break
      case 26:
        compactToFit = r.utf8()
        break
      case 32:
        quotaBytes = r.int64Number()
        break
      case 40:
        isLearner = r.bool()
        break
      default:
        r.skip(tag, 'keelson.origin.MemberSettings', fieldsOfMemberSettings)
    }
  }
  return { memberId, index, compactToFit, quotaBytes, isLearner }
}

export function createMemberSettings(init?: MemberSettingsInit): MemberSettings {
  return {
    memberId: init?.memberId ?? '',
    index: init?.index ?? 0,
    compactToFit: init?.compactToFit ?? '',
    quotaBytes: init?.quotaBytes ?? 0,
    isLearner: init?.isLearner ?? false,
  }
}

export function toJsonMemberSettings(m: MemberSettingsInit, _lists?: ListsToJson): JsonObject {
  const json: JsonObject = {}
  if (m.memberId !== undefined && m.memberId !== '') json['member_id'] = m.memberId
  if (m.index !== undefined && m.index !== 0) json['index'] = String(m.index)
  if (m.compactToFit !== undefined && m.compactToFit !== '') json['compact_to_fit'] = m.compactToFit
  if (m.quotaBytes !== undefined && m.quotaBytes !== 0) json['quota_bytes'] = String(m.quotaBytes)
  if (m.isLearner !== undefined && m.isLearner) json['is_learner'] = m.isLearner
  return json
}

export function fromJsonMemberSettings(json: unknown, depth = 0): MemberSettings {
  const from = fromObject(json, 'keelson.origin.MemberSettings', depth)

  return {
    memberId: fromText(pick(from, 'member_id', 'memberId'), 'keelson.origin.MemberSettings.member_id'),
    index: fromUint64Number(pick(from, 'index', 'index'), 'keelson.origin.MemberSettings.index'),
    compactToFit: fromText(
      pick(from, 'compact_to_fit', 'compactToFit'),
      'keelson.origin.MemberSettings.compact_to_fit',
    ),
    quotaBytes: fromInt64Number(pick(from, 'quota_bytes', 'quotaBytes'), 'keelson.origin.MemberSettings.quota_bytes'),
    isLearner: fromBool(pick(from, 'is_learner', 'isLearner'), 'keelson.origin.MemberSettings.is_learner'),
  }
}

/** The cluster has taken the place of another history, provided that that history went no further than this. */
export interface Predecessor {
  /** An origin's ID, or else a cluster ID or a member ID, in hex. */
  readonly id: string
  readonly revision: number
  /** The time of its newest backup. 0 stands for the time of the origin, and 2^53 - 1 means that it was stopped for good. */
  readonly timeMs: number
  /** True if the cluster's data descends from that history. Otherwise the history only had backups in the target, or was stopped. */
  readonly isSource: boolean
  /** If set, the claim covers only the backups whose last start has this nonce. The two sides of a rollback then have separate limits. */
  readonly start: string
}

/** To be encoded: what is missing has its default. */
export interface PredecessorInit {
  readonly id?: string | undefined
  readonly revision?: number | undefined
  readonly timeMs?: number | undefined
  readonly isSource?: boolean | undefined
  readonly start?: string | undefined
}

export const Predecessor: Codec<Predecessor, PredecessorInit> = {
  typeName: 'keelson.origin.Predecessor',
  encode(message, headroom = 0) {
    rewind()
    const end = headroom + sizePredecessor(message)
    rewind()
    const buffer = allocate(end, headroom)
    checkEnd(writePredecessor(message, buffer, headroom), end)
    return buffer
  },
  size(message) {
    rewind()
    return sizePredecessor(message)
  },
  encodeInto(message, buffer, at) {
    rewind()
    const end = at + sizePredecessor(message)
    checkRoom(buffer, at, end)
    rewind()
    checkEnd(writePredecessor(message, buffer, at), end)
    return end
  },
  decode(buffer, start = 0, end = buffer.length) {
    return readPredecessor(new Reader(buffer, start, end))
  },
  create: createPredecessor,
  toJson: toJsonPredecessor,
  fromJson: (json) => fromJsonPredecessor(json),
}

export function sizePredecessor(m: PredecessorInit): number {
  let bytes = 0
  if (m.id !== undefined && m.id !== '') {
    bytes += 1 + sizeUtf8(m.id)
  }
  if (m.revision !== undefined && m.revision !== 0) {
    bytes += 1 + sizeNumber(m.revision)
  }
  if (m.timeMs !== undefined && m.timeMs !== 0) {
    bytes += 1 + sizeNumber(m.timeMs)
  }
  if (m.isSource !== undefined && m.isSource) {
    bytes += 1 + 1
  }
  if (m.start !== undefined && m.start !== '') {
    bytes += 1 + sizeUtf8(m.start)
  }
  return bytes
}

export function writePredecessor(m: PredecessorInit, buffer: Buffer, start: number): number {
  let at = start
  if (m.id !== undefined && m.id !== '') {
    buffer[at++] = 10
    at = writeUtf8(buffer, at, m.id)
  }
  if (m.revision !== undefined && m.revision !== 0) {
    buffer[at++] = 16
    at = writeNumber(buffer, at, m.revision)
  }
  if (m.timeMs !== undefined && m.timeMs !== 0) {
    buffer[at++] = 24
    at = writeNumber(buffer, at, m.timeMs)
  }
  if (m.isSource !== undefined && m.isSource) {
    buffer[at++] = 32
    at = writeBool(buffer, at, m.isSource)
  }
  if (m.start !== undefined && m.start !== '') {
    buffer[at++] = 42
    at = writeUtf8(buffer, at, m.start)
  }
  return at
}

const fieldsOfPredecessor: FieldNames = { 1: 'id', 2: 'revision', 3: 'time_ms', 4: 'is_source', 5: 'start' }

export function readPredecessor(r: Reader): Predecessor {
  let id: string = ''
  let revision: number = 0
  let timeMs: number = 0
  let isSource: boolean = false
  let start: string = ''

  while (r.position < r.end) {
    const tag = r.tag()
    switch (tag) {
      case 10:
        id = r.utf8()
        break
      case 16:
        revision = r.int64Number()
        break
      case 24:
        timeMs = r.int64Number()
        break
      case 32:
        isSource = r.bool()
        break
      case 42:
        start = r.utf8()
        break
      default:
        r.skip(tag, 'keelson.origin.Predecessor', fieldsOfPredecessor)
    }
  }
  return { id, revision, timeMs, isSource, start }
}

export function createPredecessor(init?: PredecessorInit): Predecessor {
  return {
    id: init?.id ?? '',
    revision: init?.revision ?? 0,
    timeMs: init?.timeMs ?? 0,
    isSource: init?.isSource ?? false,
    start: init?.start ?? '',
  }
}

export function toJsonPredecessor(m: PredecessorInit, _lists?: ListsToJson): JsonObject {
  const json: JsonObject = {}
  if (m.id !== undefined && m.id !== '') json['id'] = m.id
  if (m.revision !== undefined && m.revision !== 0) json['revision'] = String(m.revision)
  if (m.timeMs !== undefined && m.timeMs !== 0) json['time_ms'] = String(m.timeMs)
  if (m.isSource !== undefined && m.isSource) json['is_source'] = m.isSource
  if (m.start !== undefined && m.start !== '') json['start'] = m.start
  return json
}

export function fromJsonPredecessor(json: unknown, depth = 0): Predecessor {
  const from = fromObject(json, 'keelson.origin.Predecessor', depth)

  return {
    id: fromText(pick(from, 'id', 'id'), 'keelson.origin.Predecessor.id'),
    revision: fromInt64Number(pick(from, 'revision', 'revision'), 'keelson.origin.Predecessor.revision'),
    timeMs: fromInt64Number(pick(from, 'time_ms', 'timeMs'), 'keelson.origin.Predecessor.time_ms'),
    isSource: fromBool(pick(from, 'is_source', 'isSource'), 'keelson.origin.Predecessor.is_source'),
    start: fromText(pick(from, 'start', 'start'), 'keelson.origin.Predecessor.start'),
  }
}

/** A disk that was rolled back or cloned keeps its origin's ID, but records other starts from then on. */
export interface MemberStart {
  readonly index: number
  /** Random, in hex. */
  readonly nonce: string
}

/** To be encoded: what is missing has its default. */
export interface MemberStartInit {
  readonly index?: number | undefined
  readonly nonce?: string | undefined
}

export const MemberStart: Codec<MemberStart, MemberStartInit> = {
  typeName: 'keelson.origin.MemberStart',
  encode(message, headroom = 0) {
    rewind()
    const end = headroom + sizeMemberStart(message)
    rewind()
    const buffer = allocate(end, headroom)
    checkEnd(writeMemberStart(message, buffer, headroom), end)
    return buffer
  },
  size(message) {
    rewind()
    return sizeMemberStart(message)
  },
  encodeInto(message, buffer, at) {
    rewind()
    const end = at + sizeMemberStart(message)
    checkRoom(buffer, at, end)
    rewind()
    checkEnd(writeMemberStart(message, buffer, at), end)
    return end
  },
  decode(buffer, start = 0, end = buffer.length) {
    return readMemberStart(new Reader(buffer, start, end))
  },
  create: createMemberStart,
  toJson: toJsonMemberStart,
  fromJson: (json) => fromJsonMemberStart(json),
}

export function sizeMemberStart(m: MemberStartInit): number {
  let bytes = 0
  if (m.index !== undefined && m.index !== 0) {
    bytes += 1 + sizeNumber(m.index)
  }
  if (m.nonce !== undefined && m.nonce !== '') {
    bytes += 1 + sizeUtf8(m.nonce)
  }
  return bytes
}

export function writeMemberStart(m: MemberStartInit, buffer: Buffer, start: number): number {
  let at = start
  if (m.index !== undefined && m.index !== 0) {
    buffer[at++] = 8
    at = writeNumber(buffer, at, m.index)
  }
  if (m.nonce !== undefined && m.nonce !== '') {
    buffer[at++] = 18
    at = writeUtf8(buffer, at, m.nonce)
  }
  return at
}

const fieldsOfMemberStart: FieldNames = { 1: 'index', 2: 'nonce' }

export function readMemberStart(r: Reader): MemberStart {
  let index: number = 0
  let nonce: string = ''

  while (r.position < r.end) {
    const tag = r.tag()
    switch (tag) {
      case 8:
        index = r.uint64Number()
        break
      case 18:
        nonce = r.utf8()
        break
      default:
        r.skip(tag, 'keelson.origin.MemberStart', fieldsOfMemberStart)
    }
  }
  return { index, nonce }
}

export function createMemberStart(init?: MemberStartInit): MemberStart {
  return {
    index: init?.index ?? 0,
    nonce: init?.nonce ?? '',
  }
}

export function toJsonMemberStart(m: MemberStartInit, _lists?: ListsToJson): JsonObject {
  const json: JsonObject = {}
  if (m.index !== undefined && m.index !== 0) json['index'] = String(m.index)
  if (m.nonce !== undefined && m.nonce !== '') json['nonce'] = m.nonce
  return json
}

export function fromJsonMemberStart(json: unknown, depth = 0): MemberStart {
  const from = fromObject(json, 'keelson.origin.MemberStart', depth)

  return {
    index: fromUint64Number(pick(from, 'index', 'index'), 'keelson.origin.MemberStart.index'),
    nonce: fromText(pick(from, 'nonce', 'nonce'), 'keelson.origin.MemberStart.nonce'),
  }
}

/** What a starting member tells the others. */
export interface OriginAnnouncement {
  readonly origin: Origin | undefined
  /** The index at which the member had that record. */
  readonly appliedIndex: number
  /** Identifies this start, and becomes the origin's ID if there is none yet. */
  readonly nonce: string
  readonly timeMs: number
  /** The member's `--compact-to-fit`. Releases up to 0.7 leave it empty. */
  readonly compactToFit: string
  /** The member's `--quota-backend-bytes`. */
  readonly quotaBytes: number
}

/** To be encoded: what is missing has its default. */
export interface OriginAnnouncementInit {
  readonly origin?: OriginInit | undefined
  readonly appliedIndex?: number | undefined
  readonly nonce?: string | undefined
  readonly timeMs?: number | undefined
  readonly compactToFit?: string | undefined
  readonly quotaBytes?: number | undefined
}

export const OriginAnnouncement: Codec<OriginAnnouncement, OriginAnnouncementInit> = {
  typeName: 'keelson.origin.OriginAnnouncement',
  encode(message, headroom = 0) {
    rewind()
    const end = headroom + sizeOriginAnnouncement(message)
    rewind()
    const buffer = allocate(end, headroom)
    checkEnd(writeOriginAnnouncement(message, buffer, headroom), end)
    return buffer
  },
  size(message) {
    rewind()
    return sizeOriginAnnouncement(message)
  },
  encodeInto(message, buffer, at) {
    rewind()
    const end = at + sizeOriginAnnouncement(message)
    checkRoom(buffer, at, end)
    rewind()
    checkEnd(writeOriginAnnouncement(message, buffer, at), end)
    return end
  },
  decode(buffer, start = 0, end = buffer.length) {
    return readOriginAnnouncement(new Reader(buffer, start, end))
  },
  create: createOriginAnnouncement,
  toJson: toJsonOriginAnnouncement,
  fromJson: (json) => fromJsonOriginAnnouncement(json),
}

export function sizeOriginAnnouncement(m: OriginAnnouncementInit): number {
  let bytes = 0
  if (m.origin !== undefined) {
    bytes += 1 + keep(reserve(), sizeOrigin(m.origin))
  }
  if (m.appliedIndex !== undefined && m.appliedIndex !== 0) {
    bytes += 1 + sizeNumber(m.appliedIndex)
  }
  if (m.nonce !== undefined && m.nonce !== '') {
    bytes += 1 + sizeUtf8(m.nonce)
  }
  if (m.timeMs !== undefined && m.timeMs !== 0) {
    bytes += 1 + sizeNumber(m.timeMs)
  }
  if (m.compactToFit !== undefined && m.compactToFit !== '') {
    bytes += 1 + sizeUtf8(m.compactToFit)
  }
  if (m.quotaBytes !== undefined && m.quotaBytes !== 0) {
    bytes += 1 + sizeNumber(m.quotaBytes)
  }
  return bytes
}

export function writeOriginAnnouncement(m: OriginAnnouncementInit, buffer: Buffer, start: number): number {
  let at = start
  if (m.origin !== undefined) {
    buffer[at++] = 10
    at = writeKept(buffer, at)
    at = writeOrigin(m.origin, buffer, at)
  }
  if (m.appliedIndex !== undefined && m.appliedIndex !== 0) {
    buffer[at++] = 16
    at = writeNumber(buffer, at, m.appliedIndex)
  }
  if (m.nonce !== undefined && m.nonce !== '') {
    buffer[at++] = 26
    at = writeUtf8(buffer, at, m.nonce)
  }
  if (m.timeMs !== undefined && m.timeMs !== 0) {
    buffer[at++] = 32
    at = writeNumber(buffer, at, m.timeMs)
  }
  if (m.compactToFit !== undefined && m.compactToFit !== '') {
    buffer[at++] = 42
    at = writeUtf8(buffer, at, m.compactToFit)
  }
  if (m.quotaBytes !== undefined && m.quotaBytes !== 0) {
    buffer[at++] = 48
    at = writeNumber(buffer, at, m.quotaBytes)
  }
  return at
}

const fieldsOfOriginAnnouncement: FieldNames = {
  1: 'origin',
  2: 'applied_index',
  3: 'nonce',
  4: 'time_ms',
  5: 'compact_to_fit',
  6: 'quota_bytes',
}

/** A field that comes twice continues the message that came first: `earlier`. */
export function readOriginAnnouncement(r: Reader, earlier?: OriginAnnouncement): OriginAnnouncement {
  let origin: Origin | undefined
  let appliedIndex: number = 0
  let nonce: string = ''
  let timeMs: number = 0
  let compactToFit: string = ''
  let quotaBytes: number = 0
  if (earlier !== undefined) {
    origin = earlier.origin
    appliedIndex = earlier.appliedIndex
    nonce = earlier.nonce
    timeMs = earlier.timeMs
    compactToFit = earlier.compactToFit
    quotaBytes = earlier.quotaBytes
  }
  while (r.position < r.end) {
    const tag = r.tag()
    switch (tag) {
      case 10: {
        const outer = r.enter()
        origin = readOrigin(r, origin)
        r.leave(outer)
        break
      }
      case 16:
        appliedIndex = r.uint64Number()
        break
      case 26:
        nonce = r.utf8()
        break
      case 32:
        timeMs = r.int64Number()
        break
      case 42:
        compactToFit = r.utf8()
        break
      case 48:
        quotaBytes = r.int64Number()
        break
      default:
        r.skip(tag, 'keelson.origin.OriginAnnouncement', fieldsOfOriginAnnouncement)
    }
  }
  return { origin, appliedIndex, nonce, timeMs, compactToFit, quotaBytes }
}

export function createOriginAnnouncement(init?: OriginAnnouncementInit): OriginAnnouncement {
  return {
    origin: init?.origin === undefined ? undefined : createOrigin(init.origin),
    appliedIndex: init?.appliedIndex ?? 0,
    nonce: init?.nonce ?? '',
    timeMs: init?.timeMs ?? 0,
    compactToFit: init?.compactToFit ?? '',
    quotaBytes: init?.quotaBytes ?? 0,
  }
}

export function toJsonOriginAnnouncement(m: OriginAnnouncementInit, lists: ListsToJson = eagerLists): JsonObject {
  const json: JsonObject = {}
  if (m.origin !== undefined) json['origin'] = toJsonOrigin(m.origin, lists)
  if (m.appliedIndex !== undefined && m.appliedIndex !== 0) json['applied_index'] = String(m.appliedIndex)
  if (m.nonce !== undefined && m.nonce !== '') json['nonce'] = m.nonce
  if (m.timeMs !== undefined && m.timeMs !== 0) json['time_ms'] = String(m.timeMs)
  if (m.compactToFit !== undefined && m.compactToFit !== '') json['compact_to_fit'] = m.compactToFit
  if (m.quotaBytes !== undefined && m.quotaBytes !== 0) json['quota_bytes'] = String(m.quotaBytes)
  return json
}

export function fromJsonOriginAnnouncement(json: unknown, depth = 0): OriginAnnouncement {
  const from = fromObject(json, 'keelson.origin.OriginAnnouncement', depth)

  return {
    origin: optional(pick(from, 'origin', 'origin'), (value) => fromJsonOrigin(value, depth + 1)),
    appliedIndex: fromUint64Number(
      pick(from, 'applied_index', 'appliedIndex'),
      'keelson.origin.OriginAnnouncement.applied_index',
    ),
    nonce: fromText(pick(from, 'nonce', 'nonce'), 'keelson.origin.OriginAnnouncement.nonce'),
    timeMs: fromInt64Number(pick(from, 'time_ms', 'timeMs'), 'keelson.origin.OriginAnnouncement.time_ms'),
    compactToFit: fromText(
      pick(from, 'compact_to_fit', 'compactToFit'),
      'keelson.origin.OriginAnnouncement.compact_to_fit',
    ),
    quotaBytes: fromInt64Number(
      pick(from, 'quota_bytes', 'quotaBytes'),
      'keelson.origin.OriginAnnouncement.quota_bytes',
    ),
  }
}
