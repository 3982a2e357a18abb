// Made by `npm run generate -- proto` from proto/: do not edit.
/**
 * Calls between members and the membership controller on the peer port: pod status, admission of empty volumes and membership
 * changes. They do not need client authentication, and they work while an alarm is active.
 */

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
  fromEnum,
  fromList,
  fromObject,
  fromText,
  fromUint32,
  fromUint64,
  fromUint64Number,
  optional,
  pick,
  toBase64,
  toEnum,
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
  sizeInt32,
  sizeNumber,
  sizeUint32,
  sizeUtf8,
  writeBigint,
  writeBool,
  writeBytes,
  writeFixed64,
  writeInt32,
  writeKept,
  writeNumber,
  writeUint32,
  writeUtf8,
} from '../runtime/writer.ts'
import {
  createOrigin,
  fromJsonOrigin,
  Origin,
  type OriginInit,
  readOrigin,
  sizeOrigin,
  toJsonOrigin,
  writeOrigin,
} from './origin.ts'
import {
  createQuota,
  fromJsonQuota,
  Quota,
  type QuotaInit,
  readQuota,
  sizeQuota,
  toJsonQuota,
  writeQuota,
} from './quota.ts'
import {
  Command,
  type CommandInit,
  createCommand,
  createMemberRow,
  fromJsonCommand,
  fromJsonMemberRow,
  MemberRow,
  type MemberRowInit,
  readCommand,
  readMemberRow,
  sizeCommand,
  sizeMemberRow,
  toJsonCommand,
  toJsonMemberRow,
  writeCommand,
  writeMemberRow,
} from './raft.ts'

export const SlotPhase = {
  /** The member is loading its data. */
  STARTING: 0,
  /** The volume is empty. The pod is waiting for a bootstrap permit, or to be added to the member list. */
  AWAITING_ADMISSION: 1,
  RUNNING: 2,
  /** The member is shutting down. */
  LEAVING: 3,
  /** The volume holds the data of a removed member. */
  REMOVED: 4,
  /** The volume holds data from a different cluster than its peers. */
  FOREIGN_DATA: 5,
  /** The data is corrupt or unacceptably stale. */
  CORRUPT: 6,
  /** The member has committed other entries than its leader. An operator decides what happens to its data. */
  DIVERGED: 7,
  /** The state is damaged, and only an operator can help: repair is turned off, or there is no other member. */
  DAMAGED: 8,
} as const
/** From the wire any int32 may arrive in its place. */
export type SlotPhase = (typeof SlotPhase)[keyof typeof SlotPhase]
export const SlotPhaseName: Readonly<Record<number, string>> = {
  0: 'STARTING',
  1: 'AWAITING_ADMISSION',
  2: 'RUNNING',
  3: 'LEAVING',
  4: 'REMOVED',
  5: 'FOREIGN_DATA',
  6: 'CORRUPT',
  7: 'DIVERGED',
  8: 'DAMAGED',
}

export const MemberChangeKind = {
  UNKNOWN_CHANGE: 0,
  ADD_LEARNER: 1,
  PROMOTE: 2,
  REMOVE: 3,
  UPDATE: 4,
  ADD_VOTER: 5,
} as const
/** From the wire any int32 may arrive in its place. */
export type MemberChangeKind = (typeof MemberChangeKind)[keyof typeof MemberChangeKind]
export const MemberChangeKindName: Readonly<Record<number, string>> = {
  0: 'UNKNOWN_CHANGE',
  1: 'ADD_LEARNER',
  2: 'PROMOTE',
  3: 'REMOVE',
  4: 'UPDATE',
  5: 'ADD_VOTER',
}

/**
 * The body of every call. The code is an HMAC-SHA256, keyed with the shared secret, of the call name, a zero byte, the time as
 * eight big-endian bytes, and the body. Without a secret the code is absent, and certificates authenticate the caller.
 */
export interface SignedCall {
  readonly body: Buffer
  /** The caller's wall clock time. Calls that differ by more than five minutes are rejected. */
  readonly unixMs: number
  readonly mac: Buffer
}

/** To be encoded: what is missing has its default. */
export interface SignedCallInit {
  readonly body?: Uint8Array | undefined
  readonly unixMs?: number | undefined
  readonly mac?: Uint8Array | undefined
}

export const SignedCall: Codec<SignedCall, SignedCallInit> = {
  typeName: 'keelson.lifecycle.SignedCall',
  encode(message, headroom = 0) {
    rewind()
    const end = headroom + sizeSignedCall(message)
    rewind()
    const buffer = allocate(end, headroom)
    checkEnd(writeSignedCall(message, buffer, headroom), end)
    return buffer
  },
  size(message) {
    rewind()
    return sizeSignedCall(message)
  },
  encodeInto(message, buffer, at) {
    rewind()
    const end = at + sizeSignedCall(message)
    checkRoom(buffer, at, end)
    rewind()
    checkEnd(writeSignedCall(message, buffer, at), end)
    return end
  },
  decode(buffer, start = 0, end = buffer.length) {
    return readSignedCall(new Reader(buffer, start, end))
  },
  create: createSignedCall,
  toJson: toJsonSignedCall,
  fromJson: (json) => fromJsonSignedCall(json),
}

export function sizeSignedCall(m: SignedCallInit): number {
  let bytes = 0
  if (m.body !== undefined && hasBytes(m.body)) {
    bytes += 1 + sizeBytes(m.body)
  }
  if (m.unixMs !== undefined && m.unixMs !== 0) {
    bytes += 1 + sizeNumber(m.unixMs)
  }
  if (m.mac !== undefined && hasBytes(m.mac)) {
    bytes += 1 + sizeBytes(m.mac)
  }
  return bytes
}

export function writeSignedCall(m: SignedCallInit, buffer: Buffer, start: number): number {
  let at = start
  if (m.body !== undefined && hasBytes(m.body)) {
    buffer[at++] = 10
    at = writeBytes(buffer, at, m.body)
  }
  if (m.unixMs !== undefined && m.unixMs !== 0) {
    buffer[at++] = 16
    at = writeNumber(buffer, at, m.unixMs)
  }
  if (m.mac !== undefined && hasBytes(m.mac)) {
    buffer[at++] = 26
    at = writeBytes(buffer, at, m.mac)
  }
  return at
}

const fieldsOfSignedCall: FieldNames = { 1: 'body', 2: 'unix_ms', 3: 'mac' }

export function readSignedCall(r: Reader): SignedCall {
  let body: Buffer = noBytes
  let unixMs: number = 0
  let mac: Buffer = noBytes

  while (r.position < r.end) {
    const tag = r.tag()
    switch (tag) {
      case 10:
        body = r.bytes()
        break
      case 16:
        unixMs = r.uint64Number()
        break
      case 26:
        mac = r.bytes()
        break
      default:
        r.skip(tag, 'keelson.lifecycle.SignedCall', fieldsOfSignedCall)
    }
  }
  return { body, unixMs, mac }
}

export function createSignedCall(init?: SignedCallInit): SignedCall {
  return {
    body: toBuffer(init?.body),
    unixMs: init?.unixMs ?? 0,
    mac: toBuffer(init?.mac),
  }
}

export function toJsonSignedCall(m: SignedCallInit, _lists?: ListsToJson): JsonObject {
  const json: JsonObject = {}
  if (m.body !== undefined && hasBytes(m.body)) json['body'] = toBase64(m.body)
  if (m.unixMs !== undefined && m.unixMs !== 0) json['unix_ms'] = String(m.unixMs)
  if (m.mac !== undefined && hasBytes(m.mac)) json['mac'] = toBase64(m.mac)
  return json
}

export function fromJsonSignedCall(json: unknown, depth = 0): SignedCall {
  const from = fromObject(json, 'keelson.lifecycle.SignedCall', depth)

  return {
    body: fromBase64(pick(from, 'body', 'body'), 'keelson.lifecycle.SignedCall.body'),
    unixMs: fromUint64Number(pick(from, 'unix_ms', 'unixMs'), 'keelson.lifecycle.SignedCall.unix_ms'),
    mac: fromBase64(pick(from, 'mac', 'mac'), 'keelson.lifecycle.SignedCall.mac'),
  }
}

export type LifecycleStatusRequest = Readonly<Record<string, never>>
export type LifecycleStatusRequestInit = LifecycleStatusRequest

export const LifecycleStatusRequest: Codec<LifecycleStatusRequest, LifecycleStatusRequestInit> = {
  typeName: 'keelson.lifecycle.LifecycleStatusRequest',
  encode(message, headroom = 0) {
    rewind()
    const end = headroom + sizeLifecycleStatusRequest(message)
    rewind()
    const buffer = allocate(end, headroom)
    checkEnd(writeLifecycleStatusRequest(message, buffer, headroom), end)
    return buffer
  },
  size(message) {
    rewind()
    return sizeLifecycleStatusRequest(message)
  },
  encodeInto(message, buffer, at) {
    rewind()
    const end = at + sizeLifecycleStatusRequest(message)
    checkRoom(buffer, at, end)
    rewind()
    checkEnd(writeLifecycleStatusRequest(message, buffer, at), end)
    return end
  },
  decode(buffer, start = 0, end = buffer.length) {
    return readLifecycleStatusRequest(new Reader(buffer, start, end))
  },
  create: createLifecycleStatusRequest,
  toJson: toJsonLifecycleStatusRequest,
  fromJson: (json) => fromJsonLifecycleStatusRequest(json),
}

export function sizeLifecycleStatusRequest(_: LifecycleStatusRequestInit): number {
  return 0
}

export function writeLifecycleStatusRequest(_: LifecycleStatusRequestInit, _buffer: Buffer, at: number): number {
  return at
}

export function readLifecycleStatusRequest(r: Reader, _earlier?: LifecycleStatusRequest): LifecycleStatusRequest {
  while (r.position < r.end) r.skip(r.tag(), 'keelson.lifecycle.LifecycleStatusRequest', {})
  return {}
}

export function createLifecycleStatusRequest(_?: LifecycleStatusRequestInit): LifecycleStatusRequest {
  return {}
}

export function toJsonLifecycleStatusRequest(_: LifecycleStatusRequestInit, _lists?: ListsToJson): JsonObject {
  return {}
}

export function fromJsonLifecycleStatusRequest(json: unknown, depth = 0): LifecycleStatusRequest {
  fromObject(json, 'keelson.lifecycle.LifecycleStatusRequest', depth)
  return {}
}

export interface LifecycleStatusResponse {
  /** The pod name. */
  readonly slot: string
  /** A random ID, written once to an empty volume. */
  readonly volumeId: string
  readonly clusterId: bigint
  readonly memberId: bigint
  readonly phase: SlotPhase
  /** A human-readable reason for the phase. */
  readonly reason: string
  readonly leader: bigint
  readonly term: number
  readonly commit: number
  readonly applied: number
  /** The index of the last log entry. */
  readonly lastIndex: number
  readonly lastTerm: number
  /** The member list as applied by this member. */
  readonly members: readonly MemberRow[]
  /** The leader's view of each member, including itself. Empty on other members. */
  readonly standing: readonly MemberStanding[]
  /** The voters that could take over from this leader, the best first. Empty on other members. */
  readonly successors: readonly bigint[]
  /** Members with a CORRUPT alarm. */
  readonly corrupt: readonly bigint[]
  /** For example, `3.7.1`. */
  readonly version: string
  /** What is damaged in the member's state, until it is repaired. */
  readonly damage: string
  /** What was damaged before a recent repair. A repair can begin and finish between two status requests. */
  readonly repairedDamage: string
  /** The volume holds kept data, or a state whose history is in doubt. */
  readonly mayHoldOnlyCopy: boolean
  /** The IDs of the restores whose snapshots are on the volume. */
  readonly stagedRestores: readonly string[]
  /** The pod's `--restore-from`. */
  readonly restoreFrom: string
  readonly origin: Origin | undefined
}

/** To be encoded: what is missing has its default. */
export interface LifecycleStatusResponseInit {
  readonly slot?: string | undefined
  readonly volumeId?: string | undefined
  readonly clusterId?: bigint | undefined
  readonly memberId?: bigint | undefined
  readonly phase?: SlotPhase | undefined
  readonly reason?: string | undefined
  readonly leader?: bigint | undefined
  readonly term?: number | undefined
  readonly commit?: number | undefined
  readonly applied?: number | undefined
  readonly lastIndex?: number | undefined
  readonly lastTerm?: number | undefined
  readonly members?: readonly MemberRowInit[] | undefined
  readonly standing?: readonly MemberStandingInit[] | undefined
  readonly successors?: readonly bigint[] | undefined
  readonly corrupt?: readonly bigint[] | undefined
  readonly version?: string | undefined
  readonly damage?: string | undefined
  readonly repairedDamage?: string | undefined
  readonly mayHoldOnlyCopy?: boolean | undefined
  readonly stagedRestores?: readonly string[] | undefined
  readonly restoreFrom?: string | undefined
  readonly origin?: OriginInit | undefined
}

export const LifecycleStatusResponse: Codec<LifecycleStatusResponse, LifecycleStatusResponseInit> = {
  typeName: 'keelson.lifecycle.LifecycleStatusResponse',
  encode(message, headroom = 0) {
    rewind()
    const end = headroom + sizeLifecycleStatusResponse(message)
    rewind()
    const buffer = allocate(end, headroom)
    checkEnd(writeLifecycleStatusResponse(message, buffer, headroom), end)
    return buffer
  },
  size(message) {
    rewind()
    return sizeLifecycleStatusResponse(message)
  },
  encodeInto(message, buffer, at) {
    rewind()
    const end = at + sizeLifecycleStatusResponse(message)
    checkRoom(buffer, at, end)
    rewind()
    checkEnd(writeLifecycleStatusResponse(message, buffer, at), end)
    return end
  },
  decode(buffer, start = 0, end = buffer.length) {
    return readLifecycleStatusResponse(new Reader(buffer, start, end))
  },
  create: createLifecycleStatusResponse,
  toJson: toJsonLifecycleStatusResponse,
  fromJson: (json) => fromJsonLifecycleStatusResponse(json),
}

export function sizeLifecycleStatusResponse(m: LifecycleStatusResponseInit): number {
  let bytes = 0
  if (m.slot !== undefined && m.slot !== '') {
    bytes += 1 + sizeUtf8(m.slot)
  }
  if (m.volumeId !== undefined && m.volumeId !== '') {
    bytes += 1 + sizeUtf8(m.volumeId)
  }
  if (m.clusterId !== undefined && m.clusterId !== 0n) {
    bytes += 1 + 8
  }
  if (m.memberId !== undefined && m.memberId !== 0n) {
    bytes += 1 + 8
  }
  if (m.phase !== undefined && m.phase !== 0) {
    bytes += 1 + sizeInt32(m.phase)
  }
  if (m.reason !== undefined && m.reason !== '') {
    bytes += 1 + sizeUtf8(m.reason)
  }
  if (m.leader !== undefined && m.leader !== 0n) {
    bytes += 1 + 8
  }
  if (m.term !== undefined && m.term !== 0) {
    bytes += 1 + sizeNumber(m.term)
  }
  if (m.commit !== undefined && m.commit !== 0) {
    bytes += 1 + sizeNumber(m.commit)
  }
  if (m.applied !== undefined && m.applied !== 0) {
    bytes += 1 + sizeNumber(m.applied)
  }
  if (m.lastIndex !== undefined && m.lastIndex !== 0) {
    bytes += 1 + sizeNumber(m.lastIndex)
  }
  if (m.lastTerm !== undefined && m.lastTerm !== 0) {
    bytes += 1 + sizeNumber(m.lastTerm)
  }
  if (m.members !== undefined) {
    for (const item of m.members) {
      bytes += 1 + keep(reserve(), sizeMemberRow(item))
    }
  }
  if (m.standing !== undefined) {
    for (const item of m.standing) {
      bytes += 1 + keep(reserve(), sizeMemberStanding(item))
    }
  }
  if (m.corrupt !== undefined && m.corrupt.length > 0) {
    const place = reserve()
    let packed = 0
    for (const item of m.corrupt) packed += sizeBigint(item)
    bytes += 1 + keep(place, packed)
  }
  if (m.version !== undefined && m.version !== '') {
    bytes += 2 + sizeUtf8(m.version)
  }
  if (m.damage !== undefined && m.damage !== '') {
    bytes += 2 + sizeUtf8(m.damage)
  }
  if (m.repairedDamage !== undefined && m.repairedDamage !== '') {
    bytes += 2 + sizeUtf8(m.repairedDamage)
  }
  if (m.mayHoldOnlyCopy !== undefined && m.mayHoldOnlyCopy) {
    bytes += 2 + 1
  }
  if (m.stagedRestores !== undefined) {
    for (const item of m.stagedRestores) {
      bytes += 2 + sizeUtf8(item)
    }
  }
  if (m.restoreFrom !== undefined && m.restoreFrom !== '') {
    bytes += 2 + sizeUtf8(m.restoreFrom)
  }
  if (m.successors !== undefined && m.successors.length > 0) {
    const place = reserve()
    let packed = 0
    for (const item of m.successors) packed += sizeBigint(item)
    bytes += 2 + keep(place, packed)
  }
  if (m.origin !== undefined) {
    bytes += 2 + keep(reserve(), sizeOrigin(m.origin))
  }
  return bytes
}

export function writeLifecycleStatusResponse(m: LifecycleStatusResponseInit, buffer: Buffer, start: number): number {
  let at = start
  if (m.slot !== undefined && m.slot !== '') {
    buffer[at++] = 10
    at = writeUtf8(buffer, at, m.slot)
  }
  if (m.volumeId !== undefined && m.volumeId !== '') {
    buffer[at++] = 18
    at = writeUtf8(buffer, at, m.volumeId)
  }
  if (m.clusterId !== undefined && m.clusterId !== 0n) {
    buffer[at++] = 25
    at = writeFixed64(buffer, at, m.clusterId)
  }
  if (m.memberId !== undefined && m.memberId !== 0n) {
    buffer[at++] = 33
    at = writeFixed64(buffer, at, m.memberId)
  }
  if (m.phase !== undefined && m.phase !== 0) {
    buffer[at++] = 40
    at = writeInt32(buffer, at, m.phase)
  }
  if (m.reason !== undefined && m.reason !== '') {
    buffer[at++] = 50
    at = writeUtf8(buffer, at, m.reason)
  }
  if (m.leader !== undefined && m.leader !== 0n) {
    buffer[at++] = 57
    at = writeFixed64(buffer, at, m.leader)
  }
  if (m.term !== undefined && m.term !== 0) {
    buffer[at++] = 64
    at = writeNumber(buffer, at, m.term)
  }
  if (m.commit !== undefined && m.commit !== 0) {
    buffer[at++] = 72
    at = writeNumber(buffer, at, m.commit)
  }
  if (m.applied !== undefined && m.applied !== 0) {
    buffer[at++] = 80
    at = writeNumber(buffer, at, m.applied)
  }
  if (m.lastIndex !== undefined && m.lastIndex !== 0) {
    buffer[at++] = 88
    at = writeNumber(buffer, at, m.lastIndex)
  }
  if (m.lastTerm !== undefined && m.lastTerm !== 0) {
    buffer[at++] = 96
    at = writeNumber(buffer, at, m.lastTerm)
  }
  if (m.members !== undefined) {
    for (const item of m.members) {
      buffer[at++] = 106
      at = writeKept(buffer, at)
      at = writeMemberRow(item, buffer, at)
    }
  }
  if (m.standing !== undefined) {
    for (const item of m.standing) {
      buffer[at++] = 114
      at = writeKept(buffer, at)
      at = writeMemberStanding(item, buffer, at)
    }
  }
  if (m.corrupt !== undefined && m.corrupt.length > 0) {
    buffer[at++] = 122
    at = writeKept(buffer, at)
    for (const item of m.corrupt) at = writeBigint(buffer, at, item)
  }
  if (m.version !== undefined && m.version !== '') {
    buffer[at++] = 130
    buffer[at++] = 1
    at = writeUtf8(buffer, at, m.version)
  }
  if (m.damage !== undefined && m.damage !== '') {
    buffer[at++] = 138
    buffer[at++] = 1
    at = writeUtf8(buffer, at, m.damage)
  }
  if (m.repairedDamage !== undefined && m.repairedDamage !== '') {
    buffer[at++] = 146
    buffer[at++] = 1
    at = writeUtf8(buffer, at, m.repairedDamage)
  }
  if (m.mayHoldOnlyCopy !== undefined && m.mayHoldOnlyCopy) {
    buffer[at++] = 152
    buffer[at++] = 1
    at = writeBool(buffer, at, m.mayHoldOnlyCopy)
  }
  if (m.stagedRestores !== undefined) {
    for (const item of m.stagedRestores) {
      buffer[at++] = 170
      buffer[at++] = 1
      at = writeUtf8(buffer, at, item)
    }
  }
  if (m.restoreFrom !== undefined && m.restoreFrom !== '') {
    buffer[at++] = 178
    buffer[at++] = 1
    at = writeUtf8(buffer, at, m.restoreFrom)
  }
  if (m.successors !== undefined && m.successors.length > 0) {
    buffer[at++] = 242
    buffer[at++] = 1
    at = writeKept(buffer, at)
    for (const item of m.successors) at = writeBigint(buffer, at, item)
  }
  if (m.origin !== undefined) {
    buffer[at++] = 194
    buffer[at++] = 2
    at = writeKept(buffer, at)
    at = writeOrigin(m.origin, buffer, at)
  }
  return at
}

const fieldsOfLifecycleStatusResponse: FieldNames = {
  1: 'slot',
  2: 'volume_id',
  3: 'cluster_id',
  4: 'member_id',
  5: 'phase',
  6: 'reason',
  7: 'leader',
  8: 'term',
  9: 'commit',
  10: 'applied',
  11: 'last_index',
  12: 'last_term',
  13: 'members',
  14: 'standing',
  15: 'corrupt',
  16: 'version',
  17: 'damage',
  18: 'repaired_damage',
  19: 'may_hold_only_copy',
  21: 'staged_restores',
  22: 'restore_from',
  30: 'successors',
  40: 'origin',
}

export function readLifecycleStatusResponse(r: Reader): LifecycleStatusResponse {
  let slot: string = ''
  let volumeId: string = ''
  let clusterId: bigint = 0n
  let memberId: bigint = 0n
  let phase: SlotPhase = 0
  let reason: string = ''
  let leader: bigint = 0n
  let term: number = 0
  let commit: number = 0
  let applied: number = 0
  let lastIndex: number = 0
  let lastTerm: number = 0
  const members: MemberRow[] = []
  const standing: MemberStanding[] = []
  const successors: bigint[] = []
  const corrupt: bigint[] = []
  let version: string = ''
  let damage: string = ''
  let repairedDamage: string = ''
  let mayHoldOnlyCopy: boolean = false
  const stagedRestores: string[] = []
  let restoreFrom: string = ''
  let origin: Origin | undefined

  while (r.position < r.end) {
    const tag = r.tag()
    switch (tag) {
      case 10:
        slot = r.utf8()
        break
      case 18:
        volumeId = r.utf8()
        break
      case 25:
        clusterId = r.fixed64()
        break
      case 33:
        memberId = r.fixed64()
        break
      case 40:
        phase = r.int32() as SlotPhase
        break
      case 50:
        reason = r.utf8()
        break
      case 57:
        leader = r.fixed64()
        break
      case 64:
        term = r.uint64Number()
        break
      case 72:
        commit = r.uint64Number()
        break
      case 80:
        applied = r.uint64Number()
        break
      case 88:
        lastIndex = r.uint64Number()
        break
      case 96:
        lastTerm = r.uint64Number()
        break
      case 106: {
        const outer = r.enter()
        members.push(readMemberRow(r))
        r.leave(outer)
        break
      }
      case 114: {
        const outer = r.enter()
        standing.push(readMemberStanding(r))
        r.leave(outer)
        break
      }
      case 120:
        corrupt.push(r.uint64())
        break
      case 122: {
        const outer = r.enter()
        while (r.position < r.end) corrupt.push(r.uint64())
        r.leave(outer)
        break
      }
      case 130:
        version = r.utf8()
        break
      case 138:
        damage = r.utf8()
        break
      case 146:
        repairedDamage = r.utf8()
        break
      case 152:
        mayHoldOnlyCopy = r.bool()
        break
      case 170:
        stagedRestores.push(r.utf8())
        break
      case 178:
        restoreFrom = r.utf8()
        break
      case 240:
        successors.push(r.uint64())
        break
      case 242: {
        const outer = r.enter()
        while (r.position < r.end) successors.push(r.uint64())
        r.leave(outer)
        break
      }
      case 322: {
        const outer = r.enter()
        origin = readOrigin(r, origin)
        r.leave(outer)
        break
      }
      default:
        r.skip(tag, 'keelson.lifecycle.LifecycleStatusResponse', fieldsOfLifecycleStatusResponse)
    }
  }
  return {
    slot,
    volumeId,
    clusterId,
    memberId,
    phase,
    reason,
    leader,
    term,
    commit,
    applied,
    lastIndex,
    lastTerm,
    members,
    standing,
    successors,
    corrupt,
    version,
    damage,
    repairedDamage,
    mayHoldOnlyCopy,
    stagedRestores,
    restoreFrom,
    origin,
  }
}

export function createLifecycleStatusResponse(init?: LifecycleStatusResponseInit): LifecycleStatusResponse {
  return {
    slot: init?.slot ?? '',
    volumeId: init?.volumeId ?? '',
    clusterId: init?.clusterId ?? 0n,
    memberId: init?.memberId ?? 0n,
    phase: init?.phase ?? 0,
    reason: init?.reason ?? '',
    leader: init?.leader ?? 0n,
    term: init?.term ?? 0,
    commit: init?.commit ?? 0,
    applied: init?.applied ?? 0,
    lastIndex: init?.lastIndex ?? 0,
    lastTerm: init?.lastTerm ?? 0,
    members: init?.members?.map((item) => createMemberRow(item)) ?? [],
    standing: init?.standing?.map((item) => createMemberStanding(item)) ?? [],
    successors: [...(init?.successors ?? [])],
    corrupt: [...(init?.corrupt ?? [])],
    version: init?.version ?? '',
    damage: init?.damage ?? '',
    repairedDamage: init?.repairedDamage ?? '',
    mayHoldOnlyCopy: init?.mayHoldOnlyCopy ?? false,
    stagedRestores: [...(init?.stagedRestores ?? [])],
    restoreFrom: init?.restoreFrom ?? '',
    origin: init?.origin === undefined ? undefined : createOrigin(init.origin),
  }
}

export function toJsonLifecycleStatusResponse(
  m: LifecycleStatusResponseInit,
  lists: ListsToJson = eagerLists,
): JsonObject {
  const json: JsonObject = {}
  if (m.slot !== undefined && m.slot !== '') json['slot'] = m.slot
  if (m.volumeId !== undefined && m.volumeId !== '') json['volume_id'] = m.volumeId
  if (m.clusterId !== undefined && m.clusterId !== 0n) json['cluster_id'] = String(m.clusterId)
  if (m.memberId !== undefined && m.memberId !== 0n) json['member_id'] = String(m.memberId)
  if (m.phase !== undefined && m.phase !== 0) json['phase'] = toEnum(m.phase, SlotPhaseName)
  if (m.reason !== undefined && m.reason !== '') json['reason'] = m.reason
  if (m.leader !== undefined && m.leader !== 0n) json['leader'] = String(m.leader)
  if (m.term !== undefined && m.term !== 0) json['term'] = String(m.term)
  if (m.commit !== undefined && m.commit !== 0) json['commit'] = String(m.commit)
  if (m.applied !== undefined && m.applied !== 0) json['applied'] = String(m.applied)
  if (m.lastIndex !== undefined && m.lastIndex !== 0) json['last_index'] = String(m.lastIndex)
  if (m.lastTerm !== undefined && m.lastTerm !== 0) json['last_term'] = String(m.lastTerm)
  if (m.members !== undefined && m.members.length > 0)
    json['members'] = lists(m.members, (item) => toJsonMemberRow(item, lists))
  if (m.standing !== undefined && m.standing.length > 0)
    json['standing'] = lists(m.standing, (item) => toJsonMemberStanding(item, lists))
  if (m.successors !== undefined && m.successors.length > 0)
    json['successors'] = m.successors.map((item) => String(item))
  if (m.corrupt !== undefined && m.corrupt.length > 0) json['corrupt'] = m.corrupt.map((item) => String(item))
  if (m.version !== undefined && m.version !== '') json['version'] = m.version
  if (m.damage !== undefined && m.damage !== '') json['damage'] = m.damage
  if (m.repairedDamage !== undefined && m.repairedDamage !== '') json['repaired_damage'] = m.repairedDamage
  if (m.mayHoldOnlyCopy !== undefined && m.mayHoldOnlyCopy) json['may_hold_only_copy'] = m.mayHoldOnlyCopy
  if (m.stagedRestores !== undefined && m.stagedRestores.length > 0)
    json['staged_restores'] = m.stagedRestores.map((item) => item)
  if (m.restoreFrom !== undefined && m.restoreFrom !== '') json['restore_from'] = m.restoreFrom
  if (m.origin !== undefined) json['origin'] = toJsonOrigin(m.origin, lists)
  return json
}

export function fromJsonLifecycleStatusResponse(json: unknown, depth = 0): LifecycleStatusResponse {
  const from = fromObject(json, 'keelson.lifecycle.LifecycleStatusResponse', depth)

  return {
    slot: fromText(pick(from, 'slot', 'slot'), 'keelson.lifecycle.LifecycleStatusResponse.slot'),
    volumeId: fromText(pick(from, 'volume_id', 'volumeId'), 'keelson.lifecycle.LifecycleStatusResponse.volume_id'),
    clusterId: fromUint64(
      pick(from, 'cluster_id', 'clusterId'),
      'keelson.lifecycle.LifecycleStatusResponse.cluster_id',
    ),
    memberId: fromUint64(pick(from, 'member_id', 'memberId'), 'keelson.lifecycle.LifecycleStatusResponse.member_id'),
    phase: fromEnum(
      pick(from, 'phase', 'phase'),
      'keelson.lifecycle.LifecycleStatusResponse.phase',
      SlotPhase,
    ) as SlotPhase,
    reason: fromText(pick(from, 'reason', 'reason'), 'keelson.lifecycle.LifecycleStatusResponse.reason'),
    leader: fromUint64(pick(from, 'leader', 'leader'), 'keelson.lifecycle.LifecycleStatusResponse.leader'),
    term: fromUint64Number(pick(from, 'term', 'term'), 'keelson.lifecycle.LifecycleStatusResponse.term'),
    commit: fromUint64Number(pick(from, 'commit', 'commit'), 'keelson.lifecycle.LifecycleStatusResponse.commit'),
    applied: fromUint64Number(pick(from, 'applied', 'applied'), 'keelson.lifecycle.LifecycleStatusResponse.applied'),
    lastIndex: fromUint64Number(
      pick(from, 'last_index', 'lastIndex'),
      'keelson.lifecycle.LifecycleStatusResponse.last_index',
    ),
    lastTerm: fromUint64Number(
      pick(from, 'last_term', 'lastTerm'),
      'keelson.lifecycle.LifecycleStatusResponse.last_term',
    ),
    members: fromList(pick(from, 'members', 'members'), 'keelson.lifecycle.LifecycleStatusResponse.members', (item) =>
      fromJsonMemberRow(item, depth + 1),
    ),
    standing: fromList(
      pick(from, 'standing', 'standing'),
      'keelson.lifecycle.LifecycleStatusResponse.standing',
      (item) => fromJsonMemberStanding(item, depth + 1),
    ),
    successors: fromList(
      pick(from, 'successors', 'successors'),
      'keelson.lifecycle.LifecycleStatusResponse.successors',
      fromUint64,
    ),
    corrupt: fromList(
      pick(from, 'corrupt', 'corrupt'),
      'keelson.lifecycle.LifecycleStatusResponse.corrupt',
      fromUint64,
    ),
    version: fromText(pick(from, 'version', 'version'), 'keelson.lifecycle.LifecycleStatusResponse.version'),
    damage: fromText(pick(from, 'damage', 'damage'), 'keelson.lifecycle.LifecycleStatusResponse.damage'),
    repairedDamage: fromText(
      pick(from, 'repaired_damage', 'repairedDamage'),
      'keelson.lifecycle.LifecycleStatusResponse.repaired_damage',
    ),
    mayHoldOnlyCopy: fromBool(
      pick(from, 'may_hold_only_copy', 'mayHoldOnlyCopy'),
      'keelson.lifecycle.LifecycleStatusResponse.may_hold_only_copy',
    ),
    stagedRestores: fromList(
      pick(from, 'staged_restores', 'stagedRestores'),
      'keelson.lifecycle.LifecycleStatusResponse.staged_restores',
      fromText,
    ),
    restoreFrom: fromText(
      pick(from, 'restore_from', 'restoreFrom'),
      'keelson.lifecycle.LifecycleStatusResponse.restore_from',
    ),
    origin: optional(pick(from, 'origin', 'origin'), (value) => fromJsonOrigin(value, depth + 1)),
  }
}

export interface MemberStanding {
  readonly id: bigint
  /** Connected for more than five seconds, and responding to the leader. */
  readonly steady: boolean
  /** The highest index known to be replicated on the member. */
  readonly match: number
}

/** To be encoded: what is missing has its default. */
export interface MemberStandingInit {
  readonly id?: bigint | undefined
  readonly steady?: boolean | undefined
  readonly match?: number | undefined
}

export const MemberStanding: Codec<MemberStanding, MemberStandingInit> = {
  typeName: 'keelson.lifecycle.MemberStanding',
  encode(message, headroom = 0) {
    rewind()
    const end = headroom + sizeMemberStanding(message)
    rewind()
    const buffer = allocate(end, headroom)
    checkEnd(writeMemberStanding(message, buffer, headroom), end)
    return buffer
  },
  size(message) {
    rewind()
    return sizeMemberStanding(message)
  },
  encodeInto(message, buffer, at) {
    rewind()
    const end = at + sizeMemberStanding(message)
    checkRoom(buffer, at, end)
    rewind()
    checkEnd(writeMemberStanding(message, buffer, at), end)
    return end
  },
  decode(buffer, start = 0, end = buffer.length) {
    return readMemberStanding(new Reader(buffer, start, end))
  },
  create: createMemberStanding,
  toJson: toJsonMemberStanding,
  fromJson: (json) => fromJsonMemberStanding(json),
}

export function sizeMemberStanding(m: MemberStandingInit): number {
  let bytes = 0
  if (m.id !== undefined && m.id !== 0n) {
    bytes += 1 + 8
  }
  if (m.steady !== undefined && m.steady) {
    bytes += 1 + 1
  }
  if (m.match !== undefined && m.match !== 0) {
    bytes += 1 + sizeNumber(m.match)
  }
  return bytes
}

export function writeMemberStanding(m: MemberStandingInit, buffer: Buffer, start: number): number {
  let at = start
  if (m.id !== undefined && m.id !== 0n) {
    buffer[at++] = 9
    at = writeFixed64(buffer, at, m.id)
  }
  if (m.steady !== undefined && m.steady) {
    buffer[at++] = 16
    at = writeBool(buffer, at, m.steady)
  }
  if (m.match !== undefined && m.match !== 0) {
    buffer[at++] = 24
    at = writeNumber(buffer, at, m.match)
  }
  return at
}

const fieldsOfMemberStanding: FieldNames = { 1: 'id', 2: 'steady', 3: 'match' }

export function readMemberStanding(r: Reader): MemberStanding {
  let id: bigint = 0n
  let steady: boolean = false
  let match: number = 0

  while (r.position < r.end) {
    const tag = r.tag()
    switch (tag) {
      case 9:
        id = r.fixed64()
        break
      case 16:
        steady = r.bool()
        break
      case 24:
        match = r.uint64Number()
        break
      default:
        r.skip(tag, 'keelson.lifecycle.MemberStanding', fieldsOfMemberStanding)
    }
  }
  return { id, steady, match }
}

export function createMemberStanding(init?: MemberStandingInit): MemberStanding {
  return {
    id: init?.id ?? 0n,
    steady: init?.steady ?? false,
    match: init?.match ?? 0,
  }
}

export function toJsonMemberStanding(m: MemberStandingInit, _lists?: ListsToJson): JsonObject {
  const json: JsonObject = {}
  if (m.id !== undefined && m.id !== 0n) json['id'] = String(m.id)
  if (m.steady !== undefined && m.steady) json['steady'] = m.steady
  if (m.match !== undefined && m.match !== 0) json['match'] = String(m.match)
  return json
}

export function fromJsonMemberStanding(json: unknown, depth = 0): MemberStanding {
  const from = fromObject(json, 'keelson.lifecycle.MemberStanding', depth)

  return {
    id: fromUint64(pick(from, 'id', 'id'), 'keelson.lifecycle.MemberStanding.id'),
    steady: fromBool(pick(from, 'steady', 'steady'), 'keelson.lifecycle.MemberStanding.steady'),
    match: fromUint64Number(pick(from, 'match', 'match'), 'keelson.lifecycle.MemberStanding.match'),
  }
}

/** Requests the member list. The member responds after a linearizable read, so it needs a quorum. */
export interface LifecycleMembersRequest {
  /** A member ID to check for removal, or 0. */
  readonly about: bigint
}

/** To be encoded: what is missing has its default. */
export interface LifecycleMembersRequestInit {
  readonly about?: bigint | undefined
}

export const LifecycleMembersRequest: Codec<LifecycleMembersRequest, LifecycleMembersRequestInit> = {
  typeName: 'keelson.lifecycle.LifecycleMembersRequest',
  encode(message, headroom = 0) {
    rewind()
    const end = headroom + sizeLifecycleMembersRequest(message)
    rewind()
    const buffer = allocate(end, headroom)
    checkEnd(writeLifecycleMembersRequest(message, buffer, headroom), end)
    return buffer
  },
  size(message) {
    rewind()
    return sizeLifecycleMembersRequest(message)
  },
  encodeInto(message, buffer, at) {
    rewind()
    const end = at + sizeLifecycleMembersRequest(message)
    checkRoom(buffer, at, end)
    rewind()
    checkEnd(writeLifecycleMembersRequest(message, buffer, at), end)
    return end
  },
  decode(buffer, start = 0, end = buffer.length) {
    return readLifecycleMembersRequest(new Reader(buffer, start, end))
  },
  create: createLifecycleMembersRequest,
  toJson: toJsonLifecycleMembersRequest,
  fromJson: (json) => fromJsonLifecycleMembersRequest(json),
}

export function sizeLifecycleMembersRequest(m: LifecycleMembersRequestInit): number {
  let bytes = 0
  if (m.about !== undefined && m.about !== 0n) {
    bytes += 1 + 8
  }
  return bytes
}

export function writeLifecycleMembersRequest(m: LifecycleMembersRequestInit, buffer: Buffer, start: number): number {
  let at = start
  if (m.about !== undefined && m.about !== 0n) {
    buffer[at++] = 9
    at = writeFixed64(buffer, at, m.about)
  }
  return at
}

const fieldsOfLifecycleMembersRequest: FieldNames = { 1: 'about' }

export function readLifecycleMembersRequest(r: Reader): LifecycleMembersRequest {
  let about: bigint = 0n

  while (r.position < r.end) {
    const tag = r.tag()
    switch (tag) {
      case 9:
        about = r.fixed64()
        break
      default:
        r.skip(tag, 'keelson.lifecycle.LifecycleMembersRequest', fieldsOfLifecycleMembersRequest)
    }
  }
  return { about }
}

export function createLifecycleMembersRequest(init?: LifecycleMembersRequestInit): LifecycleMembersRequest {
  return {
    about: init?.about ?? 0n,
  }
}

export function toJsonLifecycleMembersRequest(m: LifecycleMembersRequestInit, _lists?: ListsToJson): JsonObject {
  const json: JsonObject = {}
  if (m.about !== undefined && m.about !== 0n) json['about'] = String(m.about)
  return json
}

export function fromJsonLifecycleMembersRequest(json: unknown, depth = 0): LifecycleMembersRequest {
  const from = fromObject(json, 'keelson.lifecycle.LifecycleMembersRequest', depth)

  return {
    about: fromUint64(pick(from, 'about', 'about'), 'keelson.lifecycle.LifecycleMembersRequest.about'),
  }
}

export interface LifecycleMembersResponse {
  readonly clusterId: bigint
  /** A digest of the list. A change that includes it is rejected if the list has changed since. */
  readonly digest: string
  readonly members: readonly MemberRow[]
  /** True if `about` is the ID of a removed member. */
  readonly aboutRemoved: boolean
  readonly leader: bigint
  /** True if a quorum committed that removal, and no new cluster was forced since. */
  readonly aboutRemovedByQuorum: boolean
}

/** To be encoded: what is missing has its default. */
export interface LifecycleMembersResponseInit {
  readonly clusterId?: bigint | undefined
  readonly digest?: string | undefined
  readonly members?: readonly MemberRowInit[] | undefined
  readonly aboutRemoved?: boolean | undefined
  readonly leader?: bigint | undefined
  readonly aboutRemovedByQuorum?: boolean | undefined
}

export const LifecycleMembersResponse: Codec<LifecycleMembersResponse, LifecycleMembersResponseInit> = {
  typeName: 'keelson.lifecycle.LifecycleMembersResponse',
  encode(message, headroom = 0) {
    rewind()
    const end = headroom + sizeLifecycleMembersResponse(message)
    rewind()
    const buffer = allocate(end, headroom)
    checkEnd(writeLifecycleMembersResponse(message, buffer, headroom), end)
    return buffer
  },
  size(message) {
    rewind()
    return sizeLifecycleMembersResponse(message)
  },
  encodeInto(message, buffer, at) {
    rewind()
    const end = at + sizeLifecycleMembersResponse(message)
    checkRoom(buffer, at, end)
    rewind()
    checkEnd(writeLifecycleMembersResponse(message, buffer, at), end)
    return end
  },
  decode(buffer, start = 0, end = buffer.length) {
    return readLifecycleMembersResponse(new Reader(buffer, start, end))
  },
  create: createLifecycleMembersResponse,
  toJson: toJsonLifecycleMembersResponse,
  fromJson: (json) => fromJsonLifecycleMembersResponse(json),
}

export function sizeLifecycleMembersResponse(m: LifecycleMembersResponseInit): number {
  let bytes = 0
  if (m.clusterId !== undefined && m.clusterId !== 0n) {
    bytes += 1 + 8
  }
  if (m.digest !== undefined && m.digest !== '') {
    bytes += 1 + sizeUtf8(m.digest)
  }
  if (m.members !== undefined) {
    for (const item of m.members) {
      bytes += 1 + keep(reserve(), sizeMemberRow(item))
    }
  }
  if (m.aboutRemoved !== undefined && m.aboutRemoved) {
    bytes += 1 + 1
  }
  if (m.leader !== undefined && m.leader !== 0n) {
    bytes += 1 + 8
  }
  if (m.aboutRemovedByQuorum !== undefined && m.aboutRemovedByQuorum) {
    bytes += 1 + 1
  }
  return bytes
}

export function writeLifecycleMembersResponse(m: LifecycleMembersResponseInit, buffer: Buffer, start: number): number {
  let at = start
  if (m.clusterId !== undefined && m.clusterId !== 0n) {
    buffer[at++] = 9
    at = writeFixed64(buffer, at, m.clusterId)
  }
  if (m.digest !== undefined && m.digest !== '') {
    buffer[at++] = 18
    at = writeUtf8(buffer, at, m.digest)
  }
  if (m.members !== undefined) {
    for (const item of m.members) {
      buffer[at++] = 26
      at = writeKept(buffer, at)
      at = writeMemberRow(item, buffer, at)
    }
  }
  if (m.aboutRemoved !== undefined && m.aboutRemoved) {
    buffer[at++] = 32
    at = writeBool(buffer, at, m.aboutRemoved)
  }
  if (m.leader !== undefined && m.leader !== 0n) {
    buffer[at++] = 41
    at = writeFixed64(buffer, at, m.leader)
  }
  if (m.aboutRemovedByQuorum !== undefined && m.aboutRemovedByQuorum) {
    buffer[at++] = 48
    at = writeBool(buffer, at, m.aboutRemovedByQuorum)
  }
  return at
}

const fieldsOfLifecycleMembersResponse: FieldNames = {
  1: 'cluster_id',
  2: 'digest',
  3: 'members',
  4: 'about_removed',
  5: 'leader',
  6: 'about_removed_by_quorum',
}

export function readLifecycleMembersResponse(r: Reader): LifecycleMembersResponse {
  let clusterId: bigint = 0n
  let digest: string = ''
  const members: MemberRow[] = []
  let aboutRemoved: boolean = false
  let leader: bigint = 0n
  let aboutRemovedByQuorum: boolean = false

  while (r.position < r.end) {
    const tag = r.tag()
    switch (tag) {
      case 9:
        clusterId = r.fixed64()
        break
      case 18:
        digest = r.utf8()
        break
      case 26: {
        const outer = r.enter()
        members.push(readMemberRow(r))
        r.leave(outer)
        break
      }
      case 32:
        aboutRemoved = r.bool()
        break
      case 41:
        leader = r.fixed64()
        break
      case 48:
        aboutRemovedByQuorum = r.bool()
        break
      default:
        r.skip(tag, 'keelson.lifecycle.LifecycleMembersResponse', fieldsOfLifecycleMembersResponse)
    }
  }
  return { clusterId, digest, members, aboutRemoved, leader, aboutRemovedByQuorum }
}

export function createLifecycleMembersResponse(init?: LifecycleMembersResponseInit): LifecycleMembersResponse {
  return {
    clusterId: init?.clusterId ?? 0n,
    digest: init?.digest ?? '',
    members: init?.members?.map((item) => createMemberRow(item)) ?? [],
    aboutRemoved: init?.aboutRemoved ?? false,
    leader: init?.leader ?? 0n,
    aboutRemovedByQuorum: init?.aboutRemovedByQuorum ?? false,
  }
}

export function toJsonLifecycleMembersResponse(
  m: LifecycleMembersResponseInit,
  lists: ListsToJson = eagerLists,
): JsonObject {
  const json: JsonObject = {}
  if (m.clusterId !== undefined && m.clusterId !== 0n) json['cluster_id'] = String(m.clusterId)
  if (m.digest !== undefined && m.digest !== '') json['digest'] = m.digest
  if (m.members !== undefined && m.members.length > 0)
    json['members'] = lists(m.members, (item) => toJsonMemberRow(item, lists))
  if (m.aboutRemoved !== undefined && m.aboutRemoved) json['about_removed'] = m.aboutRemoved
  if (m.leader !== undefined && m.leader !== 0n) json['leader'] = String(m.leader)
  if (m.aboutRemovedByQuorum !== undefined && m.aboutRemovedByQuorum)
    json['about_removed_by_quorum'] = m.aboutRemovedByQuorum
  return json
}

export function fromJsonLifecycleMembersResponse(json: unknown, depth = 0): LifecycleMembersResponse {
  const from = fromObject(json, 'keelson.lifecycle.LifecycleMembersResponse', depth)

  return {
    clusterId: fromUint64(
      pick(from, 'cluster_id', 'clusterId'),
      'keelson.lifecycle.LifecycleMembersResponse.cluster_id',
    ),
    digest: fromText(pick(from, 'digest', 'digest'), 'keelson.lifecycle.LifecycleMembersResponse.digest'),
    members: fromList(pick(from, 'members', 'members'), 'keelson.lifecycle.LifecycleMembersResponse.members', (item) =>
      fromJsonMemberRow(item, depth + 1),
    ),
    aboutRemoved: fromBool(
      pick(from, 'about_removed', 'aboutRemoved'),
      'keelson.lifecycle.LifecycleMembersResponse.about_removed',
    ),
    leader: fromUint64(pick(from, 'leader', 'leader'), 'keelson.lifecycle.LifecycleMembersResponse.leader'),
    aboutRemovedByQuorum: fromBool(
      pick(from, 'about_removed_by_quorum', 'aboutRemovedByQuorum'),
      'keelson.lifecycle.LifecycleMembersResponse.about_removed_by_quorum',
    ),
  }
}

/** Permits the member with this empty volume to bootstrap a cluster. */
export interface LifecyclePermitRequest {
  readonly volumeId: string
  /** The cluster token, from which the cluster and member IDs are derived. */
  readonly token: string
  /** Set for a restore in place. */
  readonly restore: PermittedRestore | undefined
  /** If the cluster starts from a backup, it serves no client until the controller has applied the declared users. */
  readonly holdsClients: boolean
}

/** To be encoded: what is missing has its default. */
export interface LifecyclePermitRequestInit {
  readonly volumeId?: string | undefined
  readonly token?: string | undefined
  readonly restore?: PermittedRestoreInit | undefined
  readonly holdsClients?: boolean | undefined
}

export const LifecyclePermitRequest: Codec<LifecyclePermitRequest, LifecyclePermitRequestInit> = {
  typeName: 'keelson.lifecycle.LifecyclePermitRequest',
  encode(message, headroom = 0) {
    rewind()
    const end = headroom + sizeLifecyclePermitRequest(message)
    rewind()
    const buffer = allocate(end, headroom)
    checkEnd(writeLifecyclePermitRequest(message, buffer, headroom), end)
    return buffer
  },
  size(message) {
    rewind()
    return sizeLifecyclePermitRequest(message)
  },
  encodeInto(message, buffer, at) {
    rewind()
    const end = at + sizeLifecyclePermitRequest(message)
    checkRoom(buffer, at, end)
    rewind()
    checkEnd(writeLifecyclePermitRequest(message, buffer, at), end)
    return end
  },
  decode(buffer, start = 0, end = buffer.length) {
    return readLifecyclePermitRequest(new Reader(buffer, start, end))
  },
  create: createLifecyclePermitRequest,
  toJson: toJsonLifecyclePermitRequest,
  fromJson: (json) => fromJsonLifecyclePermitRequest(json),
}

export function sizeLifecyclePermitRequest(m: LifecyclePermitRequestInit): number {
  let bytes = 0
  if (m.volumeId !== undefined && m.volumeId !== '') {
    bytes += 1 + sizeUtf8(m.volumeId)
  }
  if (m.token !== undefined && m.token !== '') {
    bytes += 1 + sizeUtf8(m.token)
  }
  if (m.restore !== undefined) {
    bytes += 1 + keep(reserve(), sizePermittedRestore(m.restore))
  }
  if (m.holdsClients !== undefined && m.holdsClients) {
    bytes += 1 + 1
  }
  return bytes
}

export function writeLifecyclePermitRequest(m: LifecyclePermitRequestInit, buffer: Buffer, start: number): number {
  let at = start
  if (m.volumeId !== undefined && m.volumeId !== '') {
    buffer[at++] = 10
    at = writeUtf8(buffer, at, m.volumeId)
  }
  if (m.token !== undefined && m.token !== '') {
    buffer[at++] = 18
    at = writeUtf8(buffer, at, m.token)
  }
  if (m.restore !== undefined) {
    buffer[at++] = 26
    at = writeKept(buffer, at)
    at = writePermittedRestore(m.restore, buffer, at)
  }
  if (m.holdsClients !== undefined && m.holdsClients) {
    buffer[at++] = 32
    at = writeBool(buffer, at, m.holdsClients)
  }
  return at
}

const fieldsOfLifecyclePermitRequest: FieldNames = { 1: 'volume_id', 2: 'token', 3: 'restore', 4: 'holds_clients' }

export function readLifecyclePermitRequest(r: Reader): LifecyclePermitRequest {
  let volumeId: string = ''
  let token: string = ''
  let restore: PermittedRestore | undefined
  let holdsClients: boolean = false

  while (r.position < r.end) {
    const tag = r.tag()
    switch (tag) {
      case 10:
        volumeId = r.utf8()
        break
      case 18:
        token = r.utf8()
        break
      case 26: {
        const outer = r.enter()
        restore = readPermittedRestore(r, restore)
        r.leave(outer)
        break
      }
      case 32:
        holdsClients = r.bool()
        break
      default:
        r.skip(tag, 'keelson.lifecycle.LifecyclePermitRequest', fieldsOfLifecyclePermitRequest)
    }
  }
  return { volumeId, token, restore, holdsClients }
}

export function createLifecyclePermitRequest(init?: LifecyclePermitRequestInit): LifecyclePermitRequest {
  return {
    volumeId: init?.volumeId ?? '',
    token: init?.token ?? '',
    restore: init?.restore === undefined ? undefined : createPermittedRestore(init.restore),
    holdsClients: init?.holdsClients ?? false,
  }
}

export function toJsonLifecyclePermitRequest(
  m: LifecyclePermitRequestInit,
  lists: ListsToJson = eagerLists,
): JsonObject {
  const json: JsonObject = {}
  if (m.volumeId !== undefined && m.volumeId !== '') json['volume_id'] = m.volumeId
  if (m.token !== undefined && m.token !== '') json['token'] = m.token
  if (m.restore !== undefined) json['restore'] = toJsonPermittedRestore(m.restore, lists)
  if (m.holdsClients !== undefined && m.holdsClients) json['holds_clients'] = m.holdsClients
  return json
}

export function fromJsonLifecyclePermitRequest(json: unknown, depth = 0): LifecyclePermitRequest {
  const from = fromObject(json, 'keelson.lifecycle.LifecyclePermitRequest', depth)

  return {
    volumeId: fromText(pick(from, 'volume_id', 'volumeId'), 'keelson.lifecycle.LifecyclePermitRequest.volume_id'),
    token: fromText(pick(from, 'token', 'token'), 'keelson.lifecycle.LifecyclePermitRequest.token'),
    restore: optional(pick(from, 'restore', 'restore'), (value) => fromJsonPermittedRestore(value, depth + 1)),
    holdsClients: fromBool(
      pick(from, 'holds_clients', 'holdsClients'),
      'keelson.lifecycle.LifecyclePermitRequest.holds_clients',
    ),
  }
}

export interface PermittedRestore {
  /** Names the snapshot on the volume. */
  readonly id: string
  /** The lowest revision at which the new cluster may start. */
  readonly minRevision: number
}

/** To be encoded: what is missing has its default. */
export interface PermittedRestoreInit {
  readonly id?: string | undefined
  readonly minRevision?: number | undefined
}

export const PermittedRestore: Codec<PermittedRestore, PermittedRestoreInit> = {
  typeName: 'keelson.lifecycle.PermittedRestore',
  encode(message, headroom = 0) {
    rewind()
    const end = headroom + sizePermittedRestore(message)
    rewind()
    const buffer = allocate(end, headroom)
    checkEnd(writePermittedRestore(message, buffer, headroom), end)
    return buffer
  },
  size(message) {
    rewind()
    return sizePermittedRestore(message)
  },
  encodeInto(message, buffer, at) {
    rewind()
    const end = at + sizePermittedRestore(message)
    checkRoom(buffer, at, end)
    rewind()
    checkEnd(writePermittedRestore(message, buffer, at), end)
    return end
  },
  decode(buffer, start = 0, end = buffer.length) {
    return readPermittedRestore(new Reader(buffer, start, end))
  },
  create: createPermittedRestore,
  toJson: toJsonPermittedRestore,
  fromJson: (json) => fromJsonPermittedRestore(json),
}

export function sizePermittedRestore(m: PermittedRestoreInit): number {
  let bytes = 0
  if (m.id !== undefined && m.id !== '') {
    bytes += 1 + sizeUtf8(m.id)
  }
  if (m.minRevision !== undefined && m.minRevision !== 0) {
    bytes += 1 + sizeNumber(m.minRevision)
  }
  return bytes
}

export function writePermittedRestore(m: PermittedRestoreInit, buffer: Buffer, start: number): number {
  let at = start
  if (m.id !== undefined && m.id !== '') {
    buffer[at++] = 10
    at = writeUtf8(buffer, at, m.id)
  }
  if (m.minRevision !== undefined && m.minRevision !== 0) {
    buffer[at++] = 16
    at = writeNumber(buffer, at, m.minRevision)
  }
  return at
}

const fieldsOfPermittedRestore: FieldNames = { 1: 'id', 2: 'min_revision' }

/** A field that comes twice continues the message that came first: `earlier`. */
export function readPermittedRestore(r: Reader, earlier?: PermittedRestore): PermittedRestore {
  let id: string = ''
  let minRevision: number = 0
  if (earlier !== undefined) {
    id = earlier.id
    minRevision = earlier.minRevision
  }
  while (r.position < r.end) {
    const tag = r.tag()
    switch (tag) {
      case 10:
        id = r.utf8()
        break
      case 16:
        minRevision = r.uint64Number()
        break
      default:
        r.skip(tag, 'keelson.lifecycle.PermittedRestore', fieldsOfPermittedRestore)
    }
  }
  return { id, minRevision }
}

export function createPermittedRestore(init?: PermittedRestoreInit): PermittedRestore {
  return {
    id: init?.id ?? '',
    minRevision: init?.minRevision ?? 0,
  }
}

export function toJsonPermittedRestore(m: PermittedRestoreInit, _lists?: ListsToJson): JsonObject {
  const json: JsonObject = {}
  if (m.id !== undefined && m.id !== '') json['id'] = m.id
  if (m.minRevision !== undefined && m.minRevision !== 0) json['min_revision'] = String(m.minRevision)
  return json
}

export function fromJsonPermittedRestore(json: unknown, depth = 0): PermittedRestore {
  const from = fromObject(json, 'keelson.lifecycle.PermittedRestore', depth)

  return {
    id: fromText(pick(from, 'id', 'id'), 'keelson.lifecycle.PermittedRestore.id'),
    minRevision: fromUint64Number(
      pick(from, 'min_revision', 'minRevision'),
      'keelson.lifecycle.PermittedRestore.min_revision',
    ),
  }
}

export type LifecyclePermitResponse = Readonly<Record<string, never>>
export type LifecyclePermitResponseInit = LifecyclePermitResponse

export const LifecyclePermitResponse: Codec<LifecyclePermitResponse, LifecyclePermitResponseInit> = {
  typeName: 'keelson.lifecycle.LifecyclePermitResponse',
  encode(message, headroom = 0) {
    rewind()
    const end = headroom + sizeLifecyclePermitResponse(message)
    rewind()
    const buffer = allocate(end, headroom)
    checkEnd(writeLifecyclePermitResponse(message, buffer, headroom), end)
    return buffer
  },
  size(message) {
    rewind()
    return sizeLifecyclePermitResponse(message)
  },
  encodeInto(message, buffer, at) {
    rewind()
    const end = at + sizeLifecyclePermitResponse(message)
    checkRoom(buffer, at, end)
    rewind()
    checkEnd(writeLifecyclePermitResponse(message, buffer, at), end)
    return end
  },
  decode(buffer, start = 0, end = buffer.length) {
    return readLifecyclePermitResponse(new Reader(buffer, start, end))
  },
  create: createLifecyclePermitResponse,
  toJson: toJsonLifecyclePermitResponse,
  fromJson: (json) => fromJsonLifecyclePermitResponse(json),
}

export function sizeLifecyclePermitResponse(_: LifecyclePermitResponseInit): number {
  return 0
}

export function writeLifecyclePermitResponse(_: LifecyclePermitResponseInit, _buffer: Buffer, at: number): number {
  return at
}

export function readLifecyclePermitResponse(r: Reader, _earlier?: LifecyclePermitResponse): LifecyclePermitResponse {
  while (r.position < r.end) r.skip(r.tag(), 'keelson.lifecycle.LifecyclePermitResponse', {})
  return {}
}

export function createLifecyclePermitResponse(_?: LifecyclePermitResponseInit): LifecyclePermitResponse {
  return {}
}

export function toJsonLifecyclePermitResponse(_: LifecyclePermitResponseInit, _lists?: ListsToJson): JsonObject {
  return {}
}

export function fromJsonLifecyclePermitResponse(json: unknown, depth = 0): LifecyclePermitResponse {
  fromObject(json, 'keelson.lifecycle.LifecyclePermitResponse', depth)
  return {}
}

/** A membership change. The leader decides whether it is safe. */
export interface LifecycleChangeRequest {
  readonly kind: MemberChangeKind
  readonly memberId: bigint
  readonly peerUrls: readonly string[]
  /** For a learner: the volume that may claim the new member entry. */
  readonly volumeId: string
  /** The digest of the member list that the change is based on. If empty, any list is accepted. */
  readonly expected: string
  /** The caller's W3C Trace Context, or empty if it is not tracing. */
  readonly traceparent: string
}

/** To be encoded: what is missing has its default. */
export interface LifecycleChangeRequestInit {
  readonly kind?: MemberChangeKind | undefined
  readonly memberId?: bigint | undefined
  readonly peerUrls?: readonly string[] | undefined
  readonly volumeId?: string | undefined
  readonly expected?: string | undefined
  readonly traceparent?: string | undefined
}

export const LifecycleChangeRequest: Codec<LifecycleChangeRequest, LifecycleChangeRequestInit> = {
  typeName: 'keelson.lifecycle.LifecycleChangeRequest',
  encode(message, headroom = 0) {
    rewind()
    const end = headroom + sizeLifecycleChangeRequest(message)
    rewind()
    const buffer = allocate(end, headroom)
    checkEnd(writeLifecycleChangeRequest(message, buffer, headroom), end)
    return buffer
  },
  size(message) {
    rewind()
    return sizeLifecycleChangeRequest(message)
  },
  encodeInto(message, buffer, at) {
    rewind()
    const end = at + sizeLifecycleChangeRequest(message)
    checkRoom(buffer, at, end)
    rewind()
    checkEnd(writeLifecycleChangeRequest(message, buffer, at), end)
    return end
  },
  decode(buffer, start = 0, end = buffer.length) {
    return readLifecycleChangeRequest(new Reader(buffer, start, end))
  },
  create: createLifecycleChangeRequest,
  toJson: toJsonLifecycleChangeRequest,
  fromJson: (json) => fromJsonLifecycleChangeRequest(json),
}

export function sizeLifecycleChangeRequest(m: LifecycleChangeRequestInit): number {
  let bytes = 0
  if (m.kind !== undefined && m.kind !== 0) {
    bytes += 1 + sizeInt32(m.kind)
  }
  if (m.memberId !== undefined && m.memberId !== 0n) {
    bytes += 1 + 8
  }
  if (m.peerUrls !== undefined) {
    for (const item of m.peerUrls) {
      bytes += 1 + sizeUtf8(item)
    }
  }
  if (m.volumeId !== undefined && m.volumeId !== '') {
    bytes += 1 + sizeUtf8(m.volumeId)
  }
  if (m.expected !== undefined && m.expected !== '') {
    bytes += 1 + sizeUtf8(m.expected)
  }
  if (m.traceparent !== undefined && m.traceparent !== '') {
    bytes += 1 + sizeUtf8(m.traceparent)
  }
  return bytes
}

export function writeLifecycleChangeRequest(m: LifecycleChangeRequestInit, buffer: Buffer, start: number): number {
  let at = start
  if (m.kind !== undefined && m.kind !== 0) {
    buffer[at++] = 8
    at = writeInt32(buffer, at, m.kind)
  }
  if (m.memberId !== undefined && m.memberId !== 0n) {
    buffer[at++] = 17
    at = writeFixed64(buffer, at, m.memberId)
  }
  if (m.peerUrls !== undefined) {
    for (const item of m.peerUrls) {
      buffer[at++] = 26
      at = writeUtf8(buffer, at, item)
    }
  }
  if (m.volumeId !== undefined && m.volumeId !== '') {
    buffer[at++] = 34
    at = writeUtf8(buffer, at, m.volumeId)
  }
  if (m.expected !== undefined && m.expected !== '') {
    buffer[at++] = 42
    at = writeUtf8(buffer, at, m.expected)
  }
  if (m.traceparent !== undefined && m.traceparent !== '') {
    buffer[at++] = 50
    at = writeUtf8(buffer, at, m.traceparent)
  }
  return at
}

const fieldsOfLifecycleChangeRequest: FieldNames = {
  1: 'kind',
  2: 'member_id',
  3: 'peerURLs',
  4: 'volume_id',
  5: 'expected',
  6: 'traceparent',
}

export function readLifecycleChangeRequest(r: Reader): LifecycleChangeRequest {
  let kind: MemberChangeKind = 0
  let memberId: bigint = 0n
  const peerUrls: string[] = []
  let volumeId: string = ''
  let expected: string = ''
  let traceparent: string = ''

  while (r.position < r.end) {
    const tag = r.tag()
    switch (tag) {
      case 8:
        kind = r.int32() as MemberChangeKind
        break
      case 17:
        memberId = r.fixed64()
        break
      case 26:
        peerUrls.push(r.utf8())
        break
      case 34:
        volumeId = r.utf8()
        break
      case 42:
        expected = r.utf8()
        break
      case 50:
        traceparent = r.utf8()
        break
      default:
        r.skip(tag, 'keelson.lifecycle.LifecycleChangeRequest', fieldsOfLifecycleChangeRequest)
    }
  }
  return { kind, memberId, peerUrls, volumeId, expected, traceparent }
}

export function createLifecycleChangeRequest(init?: LifecycleChangeRequestInit): LifecycleChangeRequest {
  return {
    kind: init?.kind ?? 0,
    memberId: init?.memberId ?? 0n,
    peerUrls: [...(init?.peerUrls ?? [])],
    volumeId: init?.volumeId ?? '',
    expected: init?.expected ?? '',
    traceparent: init?.traceparent ?? '',
  }
}

export function toJsonLifecycleChangeRequest(m: LifecycleChangeRequestInit, _lists?: ListsToJson): JsonObject {
  const json: JsonObject = {}
  if (m.kind !== undefined && m.kind !== 0) json['kind'] = toEnum(m.kind, MemberChangeKindName)
  if (m.memberId !== undefined && m.memberId !== 0n) json['member_id'] = String(m.memberId)
  if (m.peerUrls !== undefined && m.peerUrls.length > 0) json['peerURLs'] = m.peerUrls.map((item) => item)
  if (m.volumeId !== undefined && m.volumeId !== '') json['volume_id'] = m.volumeId
  if (m.expected !== undefined && m.expected !== '') json['expected'] = m.expected
  if (m.traceparent !== undefined && m.traceparent !== '') json['traceparent'] = m.traceparent
  return json
}

export function fromJsonLifecycleChangeRequest(json: unknown, depth = 0): LifecycleChangeRequest {
  const from = fromObject(json, 'keelson.lifecycle.LifecycleChangeRequest', depth)

  return {
    kind: fromEnum(
      pick(from, 'kind', 'kind'),
      'keelson.lifecycle.LifecycleChangeRequest.kind',
      MemberChangeKind,
    ) as MemberChangeKind,
    memberId: fromUint64(pick(from, 'member_id', 'memberId'), 'keelson.lifecycle.LifecycleChangeRequest.member_id'),
    peerUrls: fromList(
      pick(from, 'peerURLs', 'peerURLs'),
      'keelson.lifecycle.LifecycleChangeRequest.peerURLs',
      fromText,
    ),
    volumeId: fromText(pick(from, 'volume_id', 'volumeId'), 'keelson.lifecycle.LifecycleChangeRequest.volume_id'),
    expected: fromText(pick(from, 'expected', 'expected'), 'keelson.lifecycle.LifecycleChangeRequest.expected'),
    traceparent: fromText(
      pick(from, 'traceparent', 'traceparent'),
      'keelson.lifecycle.LifecycleChangeRequest.traceparent',
    ),
  }
}

export interface LifecycleChangeResponse {
  /** Why the leader is deferring the change. Empty if the change was made. */
  readonly held: string
  readonly members: readonly MemberRow[]
  readonly memberId: bigint
}

/** To be encoded: what is missing has its default. */
export interface LifecycleChangeResponseInit {
  readonly held?: string | undefined
  readonly members?: readonly MemberRowInit[] | undefined
  readonly memberId?: bigint | undefined
}

export const LifecycleChangeResponse: Codec<LifecycleChangeResponse, LifecycleChangeResponseInit> = {
  typeName: 'keelson.lifecycle.LifecycleChangeResponse',
  encode(message, headroom = 0) {
    rewind()
    const end = headroom + sizeLifecycleChangeResponse(message)
    rewind()
    const buffer = allocate(end, headroom)
    checkEnd(writeLifecycleChangeResponse(message, buffer, headroom), end)
    return buffer
  },
  size(message) {
    rewind()
    return sizeLifecycleChangeResponse(message)
  },
  encodeInto(message, buffer, at) {
    rewind()
    const end = at + sizeLifecycleChangeResponse(message)
    checkRoom(buffer, at, end)
    rewind()
    checkEnd(writeLifecycleChangeResponse(message, buffer, at), end)
    return end
  },
  decode(buffer, start = 0, end = buffer.length) {
    return readLifecycleChangeResponse(new Reader(buffer, start, end))
  },
  create: createLifecycleChangeResponse,
  toJson: toJsonLifecycleChangeResponse,
  fromJson: (json) => fromJsonLifecycleChangeResponse(json),
}

export function sizeLifecycleChangeResponse(m: LifecycleChangeResponseInit): number {
  let bytes = 0
  if (m.held !== undefined && m.held !== '') {
    bytes += 1 + sizeUtf8(m.held)
  }
  if (m.members !== undefined) {
    for (const item of m.members) {
      bytes += 1 + keep(reserve(), sizeMemberRow(item))
    }
  }
  if (m.memberId !== undefined && m.memberId !== 0n) {
    bytes += 1 + 8
  }
  return bytes
}

export function writeLifecycleChangeResponse(m: LifecycleChangeResponseInit, buffer: Buffer, start: number): number {
  let at = start
  if (m.held !== undefined && m.held !== '') {
    buffer[at++] = 10
    at = writeUtf8(buffer, at, m.held)
  }
  if (m.members !== undefined) {
    for (const item of m.members) {
      buffer[at++] = 18
      at = writeKept(buffer, at)
      at = writeMemberRow(item, buffer, at)
    }
  }
  if (m.memberId !== undefined && m.memberId !== 0n) {
    buffer[at++] = 25
    at = writeFixed64(buffer, at, m.memberId)
  }
  return at
}

const fieldsOfLifecycleChangeResponse: FieldNames = { 1: 'held', 2: 'members', 3: 'member_id' }

export function readLifecycleChangeResponse(r: Reader): LifecycleChangeResponse {
  let held: string = ''
  const members: MemberRow[] = []
  let memberId: bigint = 0n

  while (r.position < r.end) {
    const tag = r.tag()
    switch (tag) {
      case 10:
        held = r.utf8()
        break
      case 18: {
        const outer = r.enter()
        members.push(readMemberRow(r))
        r.leave(outer)
        break
      }
      case 25:
        memberId = r.fixed64()
        break
      default:
        r.skip(tag, 'keelson.lifecycle.LifecycleChangeResponse', fieldsOfLifecycleChangeResponse)
    }
  }
  return { held, members, memberId }
}

export function createLifecycleChangeResponse(init?: LifecycleChangeResponseInit): LifecycleChangeResponse {
  return {
    held: init?.held ?? '',
    members: init?.members?.map((item) => createMemberRow(item)) ?? [],
    memberId: init?.memberId ?? 0n,
  }
}

export function toJsonLifecycleChangeResponse(
  m: LifecycleChangeResponseInit,
  lists: ListsToJson = eagerLists,
): JsonObject {
  const json: JsonObject = {}
  if (m.held !== undefined && m.held !== '') json['held'] = m.held
  if (m.members !== undefined && m.members.length > 0)
    json['members'] = lists(m.members, (item) => toJsonMemberRow(item, lists))
  if (m.memberId !== undefined && m.memberId !== 0n) json['member_id'] = String(m.memberId)
  return json
}

export function fromJsonLifecycleChangeResponse(json: unknown, depth = 0): LifecycleChangeResponse {
  const from = fromObject(json, 'keelson.lifecycle.LifecycleChangeResponse', depth)

  return {
    held: fromText(pick(from, 'held', 'held'), 'keelson.lifecycle.LifecycleChangeResponse.held'),
    members: fromList(pick(from, 'members', 'members'), 'keelson.lifecycle.LifecycleChangeResponse.members', (item) =>
      fromJsonMemberRow(item, depth + 1),
    ),
    memberId: fromUint64(pick(from, 'member_id', 'memberId'), 'keelson.lifecycle.LifecycleChangeResponse.member_id'),
  }
}

export interface LifecycleMoveLeaderRequest {
  readonly to: bigint
}

/** To be encoded: what is missing has its default. */
export interface LifecycleMoveLeaderRequestInit {
  readonly to?: bigint | undefined
}

export const LifecycleMoveLeaderRequest: Codec<LifecycleMoveLeaderRequest, LifecycleMoveLeaderRequestInit> = {
  typeName: 'keelson.lifecycle.LifecycleMoveLeaderRequest',
  encode(message, headroom = 0) {
    rewind()
    const end = headroom + sizeLifecycleMoveLeaderRequest(message)
    rewind()
    const buffer = allocate(end, headroom)
    checkEnd(writeLifecycleMoveLeaderRequest(message, buffer, headroom), end)
    return buffer
  },
  size(message) {
    rewind()
    return sizeLifecycleMoveLeaderRequest(message)
  },
  encodeInto(message, buffer, at) {
    rewind()
    const end = at + sizeLifecycleMoveLeaderRequest(message)
    checkRoom(buffer, at, end)
    rewind()
    checkEnd(writeLifecycleMoveLeaderRequest(message, buffer, at), end)
    return end
  },
  decode(buffer, start = 0, end = buffer.length) {
    return readLifecycleMoveLeaderRequest(new Reader(buffer, start, end))
  },
  create: createLifecycleMoveLeaderRequest,
  toJson: toJsonLifecycleMoveLeaderRequest,
  fromJson: (json) => fromJsonLifecycleMoveLeaderRequest(json),
}

export function sizeLifecycleMoveLeaderRequest(m: LifecycleMoveLeaderRequestInit): number {
  let bytes = 0
  if (m.to !== undefined && m.to !== 0n) {
    bytes += 1 + 8
  }
  return bytes
}

export function writeLifecycleMoveLeaderRequest(
  m: LifecycleMoveLeaderRequestInit,
  buffer: Buffer,
  start: number,
): number {
  let at = start
  if (m.to !== undefined && m.to !== 0n) {
    buffer[at++] = 9
    at = writeFixed64(buffer, at, m.to)
  }
  return at
}

const fieldsOfLifecycleMoveLeaderRequest: FieldNames = { 1: 'to' }

export function readLifecycleMoveLeaderRequest(r: Reader): LifecycleMoveLeaderRequest {
  let to: bigint = 0n

  while (r.position < r.end) {
    const tag = r.tag()
    switch (tag) {
      case 9:
        to = r.fixed64()
        break
      default:
        r.skip(tag, 'keelson.lifecycle.LifecycleMoveLeaderRequest', fieldsOfLifecycleMoveLeaderRequest)
    }
  }
  return { to }
}

export function createLifecycleMoveLeaderRequest(init?: LifecycleMoveLeaderRequestInit): LifecycleMoveLeaderRequest {
  return {
    to: init?.to ?? 0n,
  }
}

export function toJsonLifecycleMoveLeaderRequest(m: LifecycleMoveLeaderRequestInit, _lists?: ListsToJson): JsonObject {
  const json: JsonObject = {}
  if (m.to !== undefined && m.to !== 0n) json['to'] = String(m.to)
  return json
}

export function fromJsonLifecycleMoveLeaderRequest(json: unknown, depth = 0): LifecycleMoveLeaderRequest {
  const from = fromObject(json, 'keelson.lifecycle.LifecycleMoveLeaderRequest', depth)

  return {
    to: fromUint64(pick(from, 'to', 'to'), 'keelson.lifecycle.LifecycleMoveLeaderRequest.to'),
  }
}

export type LifecycleMoveLeaderResponse = Readonly<Record<string, never>>
export type LifecycleMoveLeaderResponseInit = LifecycleMoveLeaderResponse

export const LifecycleMoveLeaderResponse: Codec<LifecycleMoveLeaderResponse, LifecycleMoveLeaderResponseInit> = {
  typeName: 'keelson.lifecycle.LifecycleMoveLeaderResponse',
  encode(message, headroom = 0) {
    rewind()
    const end = headroom + sizeLifecycleMoveLeaderResponse(message)
    rewind()
    const buffer = allocate(end, headroom)
    checkEnd(writeLifecycleMoveLeaderResponse(message, buffer, headroom), end)
    return buffer
  },
  size(message) {
    rewind()
    return sizeLifecycleMoveLeaderResponse(message)
  },
  encodeInto(message, buffer, at) {
    rewind()
    const end = at + sizeLifecycleMoveLeaderResponse(message)
    checkRoom(buffer, at, end)
    rewind()
    checkEnd(writeLifecycleMoveLeaderResponse(message, buffer, at), end)
    return end
  },
  decode(buffer, start = 0, end = buffer.length) {
    return readLifecycleMoveLeaderResponse(new Reader(buffer, start, end))
  },
  create: createLifecycleMoveLeaderResponse,
  toJson: toJsonLifecycleMoveLeaderResponse,
  fromJson: (json) => fromJsonLifecycleMoveLeaderResponse(json),
}

export function sizeLifecycleMoveLeaderResponse(_: LifecycleMoveLeaderResponseInit): number {
  return 0
}

export function writeLifecycleMoveLeaderResponse(
  _: LifecycleMoveLeaderResponseInit,
  _buffer: Buffer,
  at: number,
): number {
  return at
}

export function readLifecycleMoveLeaderResponse(
  r: Reader,
  _earlier?: LifecycleMoveLeaderResponse,
): LifecycleMoveLeaderResponse {
  while (r.position < r.end) r.skip(r.tag(), 'keelson.lifecycle.LifecycleMoveLeaderResponse', {})
  return {}
}

export function createLifecycleMoveLeaderResponse(_?: LifecycleMoveLeaderResponseInit): LifecycleMoveLeaderResponse {
  return {}
}

export function toJsonLifecycleMoveLeaderResponse(
  _: LifecycleMoveLeaderResponseInit,
  _lists?: ListsToJson,
): JsonObject {
  return {}
}

export function fromJsonLifecycleMoveLeaderResponse(json: unknown, depth = 0): LifecycleMoveLeaderResponse {
  fromObject(json, 'keelson.lifecycle.LifecycleMoveLeaderResponse', depth)
  return {}
}

/** Asks the leader whether this member can stop temporarily without a loss of quorum. */
export interface LifecycleLeaveRequest {
  readonly memberId: bigint
}

/** To be encoded: what is missing has its default. */
export interface LifecycleLeaveRequestInit {
  readonly memberId?: bigint | undefined
}

export const LifecycleLeaveRequest: Codec<LifecycleLeaveRequest, LifecycleLeaveRequestInit> = {
  typeName: 'keelson.lifecycle.LifecycleLeaveRequest',
  encode(message, headroom = 0) {
    rewind()
    const end = headroom + sizeLifecycleLeaveRequest(message)
    rewind()
    const buffer = allocate(end, headroom)
    checkEnd(writeLifecycleLeaveRequest(message, buffer, headroom), end)
    return buffer
  },
  size(message) {
    rewind()
    return sizeLifecycleLeaveRequest(message)
  },
  encodeInto(message, buffer, at) {
    rewind()
    const end = at + sizeLifecycleLeaveRequest(message)
    checkRoom(buffer, at, end)
    rewind()
    checkEnd(writeLifecycleLeaveRequest(message, buffer, at), end)
    return end
  },
  decode(buffer, start = 0, end = buffer.length) {
    return readLifecycleLeaveRequest(new Reader(buffer, start, end))
  },
  create: createLifecycleLeaveRequest,
  toJson: toJsonLifecycleLeaveRequest,
  fromJson: (json) => fromJsonLifecycleLeaveRequest(json),
}

export function sizeLifecycleLeaveRequest(m: LifecycleLeaveRequestInit): number {
  let bytes = 0
  if (m.memberId !== undefined && m.memberId !== 0n) {
    bytes += 1 + 8
  }
  return bytes
}

export function writeLifecycleLeaveRequest(m: LifecycleLeaveRequestInit, buffer: Buffer, start: number): number {
  let at = start
  if (m.memberId !== undefined && m.memberId !== 0n) {
    buffer[at++] = 9
    at = writeFixed64(buffer, at, m.memberId)
  }
  return at
}

const fieldsOfLifecycleLeaveRequest: FieldNames = { 1: 'member_id' }

export function readLifecycleLeaveRequest(r: Reader): LifecycleLeaveRequest {
  let memberId: bigint = 0n

  while (r.position < r.end) {
    const tag = r.tag()
    switch (tag) {
      case 9:
        memberId = r.fixed64()
        break
      default:
        r.skip(tag, 'keelson.lifecycle.LifecycleLeaveRequest', fieldsOfLifecycleLeaveRequest)
    }
  }
  return { memberId }
}

export function createLifecycleLeaveRequest(init?: LifecycleLeaveRequestInit): LifecycleLeaveRequest {
  return {
    memberId: init?.memberId ?? 0n,
  }
}

export function toJsonLifecycleLeaveRequest(m: LifecycleLeaveRequestInit, _lists?: ListsToJson): JsonObject {
  const json: JsonObject = {}
  if (m.memberId !== undefined && m.memberId !== 0n) json['member_id'] = String(m.memberId)
  return json
}

export function fromJsonLifecycleLeaveRequest(json: unknown, depth = 0): LifecycleLeaveRequest {
  const from = fromObject(json, 'keelson.lifecycle.LifecycleLeaveRequest', depth)

  return {
    memberId: fromUint64(pick(from, 'member_id', 'memberId'), 'keelson.lifecycle.LifecycleLeaveRequest.member_id'),
  }
}

export interface LifecycleLeaveResponse {
  readonly granted: boolean
  /** Why the member should not stop yet. */
  readonly reason: string
}

/** To be encoded: what is missing has its default. */
export interface LifecycleLeaveResponseInit {
  readonly granted?: boolean | undefined
  readonly reason?: string | undefined
}

export const LifecycleLeaveResponse: Codec<LifecycleLeaveResponse, LifecycleLeaveResponseInit> = {
  typeName: 'keelson.lifecycle.LifecycleLeaveResponse',
  encode(message, headroom = 0) {
    rewind()
    const end = headroom + sizeLifecycleLeaveResponse(message)
    rewind()
    const buffer = allocate(end, headroom)
    checkEnd(writeLifecycleLeaveResponse(message, buffer, headroom), end)
    return buffer
  },
  size(message) {
    rewind()
    return sizeLifecycleLeaveResponse(message)
  },
  encodeInto(message, buffer, at) {
    rewind()
    const end = at + sizeLifecycleLeaveResponse(message)
    checkRoom(buffer, at, end)
    rewind()
    checkEnd(writeLifecycleLeaveResponse(message, buffer, at), end)
    return end
  },
  decode(buffer, start = 0, end = buffer.length) {
    return readLifecycleLeaveResponse(new Reader(buffer, start, end))
  },
  create: createLifecycleLeaveResponse,
  toJson: toJsonLifecycleLeaveResponse,
  fromJson: (json) => fromJsonLifecycleLeaveResponse(json),
}

export function sizeLifecycleLeaveResponse(m: LifecycleLeaveResponseInit): number {
  let bytes = 0
  if (m.granted !== undefined && m.granted) {
    bytes += 1 + 1
  }
  if (m.reason !== undefined && m.reason !== '') {
    bytes += 1 + sizeUtf8(m.reason)
  }
  return bytes
}

export function writeLifecycleLeaveResponse(m: LifecycleLeaveResponseInit, buffer: Buffer, start: number): number {
  let at = start
  if (m.granted !== undefined && m.granted) {
    buffer[at++] = 8
    at = writeBool(buffer, at, m.granted)
  }
  if (m.reason !== undefined && m.reason !== '') {
    buffer[at++] = 18
    at = writeUtf8(buffer, at, m.reason)
  }
  return at
}

const fieldsOfLifecycleLeaveResponse: FieldNames = { 1: 'granted', 2: 'reason' }

export function readLifecycleLeaveResponse(r: Reader): LifecycleLeaveResponse {
  let granted: boolean = false
  let reason: string = ''

  while (r.position < r.end) {
    const tag = r.tag()
    switch (tag) {
      case 8:
        granted = r.bool()
        break
      case 18:
        reason = r.utf8()
        break
      default:
        r.skip(tag, 'keelson.lifecycle.LifecycleLeaveResponse', fieldsOfLifecycleLeaveResponse)
    }
  }
  return { granted, reason }
}

export function createLifecycleLeaveResponse(init?: LifecycleLeaveResponseInit): LifecycleLeaveResponse {
  return {
    granted: init?.granted ?? false,
    reason: init?.reason ?? '',
  }
}

export function toJsonLifecycleLeaveResponse(m: LifecycleLeaveResponseInit, _lists?: ListsToJson): JsonObject {
  const json: JsonObject = {}
  if (m.granted !== undefined && m.granted) json['granted'] = m.granted
  if (m.reason !== undefined && m.reason !== '') json['reason'] = m.reason
  return json
}

export function fromJsonLifecycleLeaveResponse(json: unknown, depth = 0): LifecycleLeaveResponse {
  const from = fromObject(json, 'keelson.lifecycle.LifecycleLeaveResponse', depth)

  return {
    granted: fromBool(pick(from, 'granted', 'granted'), 'keelson.lifecycle.LifecycleLeaveResponse.granted'),
    reason: fromText(pick(from, 'reason', 'reason'), 'keelson.lifecycle.LifecycleLeaveResponse.reason'),
  }
}

/** Makes the member continue without the others. See the controller's recover-quorum command. */
export interface LifecycleRecoverRequest {
  readonly memberId: bigint
  readonly code: string
}

/** To be encoded: what is missing has its default. */
export interface LifecycleRecoverRequestInit {
  readonly memberId?: bigint | undefined
  readonly code?: string | undefined
}

export const LifecycleRecoverRequest: Codec<LifecycleRecoverRequest, LifecycleRecoverRequestInit> = {
  typeName: 'keelson.lifecycle.LifecycleRecoverRequest',
  encode(message, headroom = 0) {
    rewind()
    const end = headroom + sizeLifecycleRecoverRequest(message)
    rewind()
    const buffer = allocate(end, headroom)
    checkEnd(writeLifecycleRecoverRequest(message, buffer, headroom), end)
    return buffer
  },
  size(message) {
    rewind()
    return sizeLifecycleRecoverRequest(message)
  },
  encodeInto(message, buffer, at) {
    rewind()
    const end = at + sizeLifecycleRecoverRequest(message)
    checkRoom(buffer, at, end)
    rewind()
    checkEnd(writeLifecycleRecoverRequest(message, buffer, at), end)
    return end
  },
  decode(buffer, start = 0, end = buffer.length) {
    return readLifecycleRecoverRequest(new Reader(buffer, start, end))
  },
  create: createLifecycleRecoverRequest,
  toJson: toJsonLifecycleRecoverRequest,
  fromJson: (json) => fromJsonLifecycleRecoverRequest(json),
}

export function sizeLifecycleRecoverRequest(m: LifecycleRecoverRequestInit): number {
  let bytes = 0
  if (m.memberId !== undefined && m.memberId !== 0n) {
    bytes += 1 + 8
  }
  if (m.code !== undefined && m.code !== '') {
    bytes += 1 + sizeUtf8(m.code)
  }
  return bytes
}

export function writeLifecycleRecoverRequest(m: LifecycleRecoverRequestInit, buffer: Buffer, start: number): number {
  let at = start
  if (m.memberId !== undefined && m.memberId !== 0n) {
    buffer[at++] = 9
    at = writeFixed64(buffer, at, m.memberId)
  }
  if (m.code !== undefined && m.code !== '') {
    buffer[at++] = 18
    at = writeUtf8(buffer, at, m.code)
  }
  return at
}

const fieldsOfLifecycleRecoverRequest: FieldNames = { 1: 'member_id', 2: 'code' }

export function readLifecycleRecoverRequest(r: Reader): LifecycleRecoverRequest {
  let memberId: bigint = 0n
  let code: string = ''

  while (r.position < r.end) {
    const tag = r.tag()
    switch (tag) {
      case 9:
        memberId = r.fixed64()
        break
      case 18:
        code = r.utf8()
        break
      default:
        r.skip(tag, 'keelson.lifecycle.LifecycleRecoverRequest', fieldsOfLifecycleRecoverRequest)
    }
  }
  return { memberId, code }
}

export function createLifecycleRecoverRequest(init?: LifecycleRecoverRequestInit): LifecycleRecoverRequest {
  return {
    memberId: init?.memberId ?? 0n,
    code: init?.code ?? '',
  }
}

export function toJsonLifecycleRecoverRequest(m: LifecycleRecoverRequestInit, _lists?: ListsToJson): JsonObject {
  const json: JsonObject = {}
  if (m.memberId !== undefined && m.memberId !== 0n) json['member_id'] = String(m.memberId)
  if (m.code !== undefined && m.code !== '') json['code'] = m.code
  return json
}

export function fromJsonLifecycleRecoverRequest(json: unknown, depth = 0): LifecycleRecoverRequest {
  const from = fromObject(json, 'keelson.lifecycle.LifecycleRecoverRequest', depth)

  return {
    memberId: fromUint64(pick(from, 'member_id', 'memberId'), 'keelson.lifecycle.LifecycleRecoverRequest.member_id'),
    code: fromText(pick(from, 'code', 'code'), 'keelson.lifecycle.LifecycleRecoverRequest.code'),
  }
}

export type LifecycleRecoverResponse = Readonly<Record<string, never>>
export type LifecycleRecoverResponseInit = LifecycleRecoverResponse

export const LifecycleRecoverResponse: Codec<LifecycleRecoverResponse, LifecycleRecoverResponseInit> = {
  typeName: 'keelson.lifecycle.LifecycleRecoverResponse',
  encode(message, headroom = 0) {
    rewind()
    const end = headroom + sizeLifecycleRecoverResponse(message)
    rewind()
    const buffer = allocate(end, headroom)
    checkEnd(writeLifecycleRecoverResponse(message, buffer, headroom), end)
    return buffer
  },
  size(message) {
    rewind()
    return sizeLifecycleRecoverResponse(message)
  },
  encodeInto(message, buffer, at) {
    rewind()
    const end = at + sizeLifecycleRecoverResponse(message)
    checkRoom(buffer, at, end)
    rewind()
    checkEnd(writeLifecycleRecoverResponse(message, buffer, at), end)
    return end
  },
  decode(buffer, start = 0, end = buffer.length) {
    return readLifecycleRecoverResponse(new Reader(buffer, start, end))
  },
  create: createLifecycleRecoverResponse,
  toJson: toJsonLifecycleRecoverResponse,
  fromJson: (json) => fromJsonLifecycleRecoverResponse(json),
}

export function sizeLifecycleRecoverResponse(_: LifecycleRecoverResponseInit): number {
  return 0
}

export function writeLifecycleRecoverResponse(_: LifecycleRecoverResponseInit, _buffer: Buffer, at: number): number {
  return at
}

export function readLifecycleRecoverResponse(r: Reader, _earlier?: LifecycleRecoverResponse): LifecycleRecoverResponse {
  while (r.position < r.end) r.skip(r.tag(), 'keelson.lifecycle.LifecycleRecoverResponse', {})
  return {}
}

export function createLifecycleRecoverResponse(_?: LifecycleRecoverResponseInit): LifecycleRecoverResponse {
  return {}
}

export function toJsonLifecycleRecoverResponse(_: LifecycleRecoverResponseInit, _lists?: ListsToJson): JsonObject {
  return {}
}

export function fromJsonLifecycleRecoverResponse(json: unknown, depth = 0): LifecycleRecoverResponse {
  fromObject(json, 'keelson.lifecycle.LifecycleRecoverResponse', depth)
  return {}
}

/** Makes the process with this volume exit, because a restore has replaced its data. The next start sets the data aside. */
export interface LifecycleRetireRequest {
  readonly volumeId: string
}

/** To be encoded: what is missing has its default. */
export interface LifecycleRetireRequestInit {
  readonly volumeId?: string | undefined
}

export const LifecycleRetireRequest: Codec<LifecycleRetireRequest, LifecycleRetireRequestInit> = {
  typeName: 'keelson.lifecycle.LifecycleRetireRequest',
  encode(message, headroom = 0) {
    rewind()
    const end = headroom + sizeLifecycleRetireRequest(message)
    rewind()
    const buffer = allocate(end, headroom)
    checkEnd(writeLifecycleRetireRequest(message, buffer, headroom), end)
    return buffer
  },
  size(message) {
    rewind()
    return sizeLifecycleRetireRequest(message)
  },
  encodeInto(message, buffer, at) {
    rewind()
    const end = at + sizeLifecycleRetireRequest(message)
    checkRoom(buffer, at, end)
    rewind()
    checkEnd(writeLifecycleRetireRequest(message, buffer, at), end)
    return end
  },
  decode(buffer, start = 0, end = buffer.length) {
    return readLifecycleRetireRequest(new Reader(buffer, start, end))
  },
  create: createLifecycleRetireRequest,
  toJson: toJsonLifecycleRetireRequest,
  fromJson: (json) => fromJsonLifecycleRetireRequest(json),
}

export function sizeLifecycleRetireRequest(m: LifecycleRetireRequestInit): number {
  let bytes = 0
  if (m.volumeId !== undefined && m.volumeId !== '') {
    bytes += 1 + sizeUtf8(m.volumeId)
  }
  return bytes
}

export function writeLifecycleRetireRequest(m: LifecycleRetireRequestInit, buffer: Buffer, start: number): number {
  let at = start
  if (m.volumeId !== undefined && m.volumeId !== '') {
    buffer[at++] = 10
    at = writeUtf8(buffer, at, m.volumeId)
  }
  return at
}

const fieldsOfLifecycleRetireRequest: FieldNames = { 1: 'volume_id' }

export function readLifecycleRetireRequest(r: Reader): LifecycleRetireRequest {
  let volumeId: string = ''

  while (r.position < r.end) {
    const tag = r.tag()
    switch (tag) {
      case 10:
        volumeId = r.utf8()
        break
      default:
        r.skip(tag, 'keelson.lifecycle.LifecycleRetireRequest', fieldsOfLifecycleRetireRequest)
    }
  }
  return { volumeId }
}

export function createLifecycleRetireRequest(init?: LifecycleRetireRequestInit): LifecycleRetireRequest {
  return {
    volumeId: init?.volumeId ?? '',
  }
}

export function toJsonLifecycleRetireRequest(m: LifecycleRetireRequestInit, _lists?: ListsToJson): JsonObject {
  const json: JsonObject = {}
  if (m.volumeId !== undefined && m.volumeId !== '') json['volume_id'] = m.volumeId
  return json
}

export function fromJsonLifecycleRetireRequest(json: unknown, depth = 0): LifecycleRetireRequest {
  const from = fromObject(json, 'keelson.lifecycle.LifecycleRetireRequest', depth)

  return {
    volumeId: fromText(pick(from, 'volume_id', 'volumeId'), 'keelson.lifecycle.LifecycleRetireRequest.volume_id'),
  }
}

export type LifecycleRetireResponse = Readonly<Record<string, never>>
export type LifecycleRetireResponseInit = LifecycleRetireResponse

export const LifecycleRetireResponse: Codec<LifecycleRetireResponse, LifecycleRetireResponseInit> = {
  typeName: 'keelson.lifecycle.LifecycleRetireResponse',
  encode(message, headroom = 0) {
    rewind()
    const end = headroom + sizeLifecycleRetireResponse(message)
    rewind()
    const buffer = allocate(end, headroom)
    checkEnd(writeLifecycleRetireResponse(message, buffer, headroom), end)
    return buffer
  },
  size(message) {
    rewind()
    return sizeLifecycleRetireResponse(message)
  },
  encodeInto(message, buffer, at) {
    rewind()
    const end = at + sizeLifecycleRetireResponse(message)
    checkRoom(buffer, at, end)
    rewind()
    checkEnd(writeLifecycleRetireResponse(message, buffer, at), end)
    return end
  },
  decode(buffer, start = 0, end = buffer.length) {
    return readLifecycleRetireResponse(new Reader(buffer, start, end))
  },
  create: createLifecycleRetireResponse,
  toJson: toJsonLifecycleRetireResponse,
  fromJson: (json) => fromJsonLifecycleRetireResponse(json),
}

export function sizeLifecycleRetireResponse(_: LifecycleRetireResponseInit): number {
  return 0
}

export function writeLifecycleRetireResponse(_: LifecycleRetireResponseInit, _buffer: Buffer, at: number): number {
  return at
}

export function readLifecycleRetireResponse(r: Reader, _earlier?: LifecycleRetireResponse): LifecycleRetireResponse {
  while (r.position < r.end) r.skip(r.tag(), 'keelson.lifecycle.LifecycleRetireResponse', {})
  return {}
}

export function createLifecycleRetireResponse(_?: LifecycleRetireResponseInit): LifecycleRetireResponse {
  return {}
}

export function toJsonLifecycleRetireResponse(_: LifecycleRetireResponseInit, _lists?: ListsToJson): JsonObject {
  return {}
}

export function fromJsonLifecycleRetireResponse(json: unknown, depth = 0): LifecycleRetireResponse {
  fromObject(json, 'keelson.lifecycle.LifecycleRetireResponse', depth)
  return {}
}

/** Requests the users, roles and quotas, after a linearizable read. */
export type LifecycleAccessRequest = Readonly<Record<string, never>>
export type LifecycleAccessRequestInit = LifecycleAccessRequest

export const LifecycleAccessRequest: Codec<LifecycleAccessRequest, LifecycleAccessRequestInit> = {
  typeName: 'keelson.lifecycle.LifecycleAccessRequest',
  encode(message, headroom = 0) {
    rewind()
    const end = headroom + sizeLifecycleAccessRequest(message)
    rewind()
    const buffer = allocate(end, headroom)
    checkEnd(writeLifecycleAccessRequest(message, buffer, headroom), end)
    return buffer
  },
  size(message) {
    rewind()
    return sizeLifecycleAccessRequest(message)
  },
  encodeInto(message, buffer, at) {
    rewind()
    const end = at + sizeLifecycleAccessRequest(message)
    checkRoom(buffer, at, end)
    rewind()
    checkEnd(writeLifecycleAccessRequest(message, buffer, at), end)
    return end
  },
  decode(buffer, start = 0, end = buffer.length) {
    return readLifecycleAccessRequest(new Reader(buffer, start, end))
  },
  create: createLifecycleAccessRequest,
  toJson: toJsonLifecycleAccessRequest,
  fromJson: (json) => fromJsonLifecycleAccessRequest(json),
}

export function sizeLifecycleAccessRequest(_: LifecycleAccessRequestInit): number {
  return 0
}

export function writeLifecycleAccessRequest(_: LifecycleAccessRequestInit, _buffer: Buffer, at: number): number {
  return at
}

export function readLifecycleAccessRequest(r: Reader, _earlier?: LifecycleAccessRequest): LifecycleAccessRequest {
  while (r.position < r.end) r.skip(r.tag(), 'keelson.lifecycle.LifecycleAccessRequest', {})
  return {}
}

export function createLifecycleAccessRequest(_?: LifecycleAccessRequestInit): LifecycleAccessRequest {
  return {}
}

export function toJsonLifecycleAccessRequest(_: LifecycleAccessRequestInit, _lists?: ListsToJson): JsonObject {
  return {}
}

export function fromJsonLifecycleAccessRequest(json: unknown, depth = 0): LifecycleAccessRequest {
  fromObject(json, 'keelson.lifecycle.LifecycleAccessRequest', depth)
  return {}
}

export interface LifecycleAccessResponse {
  readonly enabled: boolean
  /** With their password hashes, so that the controller can check a password without sending it. */
  readonly users: readonly User[]
  readonly roles: readonly Role[]
  readonly quotas: readonly Quota[]
  /** The users and roles are copies of another cluster's. */
  readonly isReplica: boolean
  /** The member's `--bcrypt-cost`. */
  readonly bcryptCost: number
}

/** To be encoded: what is missing has its default. */
export interface LifecycleAccessResponseInit {
  readonly enabled?: boolean | undefined
  readonly users?: readonly UserInit[] | undefined
  readonly roles?: readonly RoleInit[] | undefined
  readonly quotas?: readonly QuotaInit[] | undefined
  readonly isReplica?: boolean | undefined
  readonly bcryptCost?: number | undefined
}

export const LifecycleAccessResponse: Codec<LifecycleAccessResponse, LifecycleAccessResponseInit> = {
  typeName: 'keelson.lifecycle.LifecycleAccessResponse',
  encode(message, headroom = 0) {
    rewind()
    const end = headroom + sizeLifecycleAccessResponse(message)
    rewind()
    const buffer = allocate(end, headroom)
    checkEnd(writeLifecycleAccessResponse(message, buffer, headroom), end)
    return buffer
  },
  size(message) {
    rewind()
    return sizeLifecycleAccessResponse(message)
  },
  encodeInto(message, buffer, at) {
    rewind()
    const end = at + sizeLifecycleAccessResponse(message)
    checkRoom(buffer, at, end)
    rewind()
    checkEnd(writeLifecycleAccessResponse(message, buffer, at), end)
    return end
  },
  decode(buffer, start = 0, end = buffer.length) {
    return readLifecycleAccessResponse(new Reader(buffer, start, end))
  },
  create: createLifecycleAccessResponse,
  toJson: toJsonLifecycleAccessResponse,
  fromJson: (json) => fromJsonLifecycleAccessResponse(json),
}

export function sizeLifecycleAccessResponse(m: LifecycleAccessResponseInit): number {
  let bytes = 0
  if (m.enabled !== undefined && m.enabled) {
    bytes += 1 + 1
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
  if (m.quotas !== undefined) {
    for (const item of m.quotas) {
      bytes += 1 + keep(reserve(), sizeQuota(item))
    }
  }
  if (m.isReplica !== undefined && m.isReplica) {
    bytes += 1 + 1
  }
  if (m.bcryptCost !== undefined && m.bcryptCost !== 0) {
    bytes += 1 + sizeUint32(m.bcryptCost)
  }
  return bytes
}

export function writeLifecycleAccessResponse(m: LifecycleAccessResponseInit, buffer: Buffer, start: number): number {
  let at = start
  if (m.enabled !== undefined && m.enabled) {
    buffer[at++] = 8
    at = writeBool(buffer, at, m.enabled)
  }
  if (m.users !== undefined) {
    for (const item of m.users) {
      buffer[at++] = 18
      at = writeKept(buffer, at)
      at = writeUser(item, buffer, at)
    }
  }
  if (m.roles !== undefined) {
    for (const item of m.roles) {
      buffer[at++] = 26
      at = writeKept(buffer, at)
      at = writeRole(item, buffer, at)
    }
  }
  if (m.quotas !== undefined) {
    for (const item of m.quotas) {
      buffer[at++] = 34
      at = writeKept(buffer, at)
      at = writeQuota(item, buffer, at)
    }
  }
  if (m.isReplica !== undefined && m.isReplica) {
    buffer[at++] = 40
    at = writeBool(buffer, at, m.isReplica)
  }
  if (m.bcryptCost !== undefined && m.bcryptCost !== 0) {
    buffer[at++] = 48
    at = writeUint32(buffer, at, m.bcryptCost)
  }
  return at
}

const fieldsOfLifecycleAccessResponse: FieldNames = {
  1: 'enabled',
  2: 'users',
  3: 'roles',
  4: 'quotas',
  5: 'is_replica',
  6: 'bcrypt_cost',
}

export function readLifecycleAccessResponse(r: Reader): LifecycleAccessResponse {
  let enabled: boolean = false
  const users: User[] = []
  const roles: Role[] = []
  const quotas: Quota[] = []
  let isReplica: boolean = false
  let bcryptCost: number = 0

  while (r.position < r.end) {
    const tag = r.tag()
    switch (tag) {
      case 8:
        enabled = r.bool()
        break
      case 18: {
        const outer = r.enter()
        users.push(readUser(r))
        r.leave(outer)
        break
      }
      case 26: {
        const outer = r.enter()
        roles.push(readRole(r))
        r.leave(outer)
        break
      }
      case 34: {
        const outer = r.enter()
        quotas.push(readQuota(r))
        r.leave(outer)
        break
      }
      case 40:
        isReplica = r.bool()
        break
      case 48:
        bcryptCost = r.uint32()
        break
      default:
        r.skip(tag, 'keelson.lifecycle.LifecycleAccessResponse', fieldsOfLifecycleAccessResponse)
    }
  }
  return { enabled, users, roles, quotas, isReplica, bcryptCost }
}

export function createLifecycleAccessResponse(init?: LifecycleAccessResponseInit): LifecycleAccessResponse {
  return {
    enabled: init?.enabled ?? false,
    users: init?.users?.map((item) => createUser(item)) ?? [],
    roles: init?.roles?.map((item) => createRole(item)) ?? [],
    quotas: init?.quotas?.map((item) => createQuota(item)) ?? [],
    isReplica: init?.isReplica ?? false,
    bcryptCost: init?.bcryptCost ?? 0,
  }
}

export function toJsonLifecycleAccessResponse(
  m: LifecycleAccessResponseInit,
  lists: ListsToJson = eagerLists,
): JsonObject {
  const json: JsonObject = {}
  if (m.enabled !== undefined && m.enabled) json['enabled'] = m.enabled
  if (m.users !== undefined && m.users.length > 0) json['users'] = lists(m.users, (item) => toJsonUser(item, lists))
  if (m.roles !== undefined && m.roles.length > 0) json['roles'] = lists(m.roles, (item) => toJsonRole(item, lists))
  if (m.quotas !== undefined && m.quotas.length > 0)
    json['quotas'] = lists(m.quotas, (item) => toJsonQuota(item, lists))
  if (m.isReplica !== undefined && m.isReplica) json['is_replica'] = m.isReplica
  if (m.bcryptCost !== undefined && m.bcryptCost !== 0) json['bcrypt_cost'] = m.bcryptCost
  return json
}

export function fromJsonLifecycleAccessResponse(json: unknown, depth = 0): LifecycleAccessResponse {
  const from = fromObject(json, 'keelson.lifecycle.LifecycleAccessResponse', depth)

  return {
    enabled: fromBool(pick(from, 'enabled', 'enabled'), 'keelson.lifecycle.LifecycleAccessResponse.enabled'),
    users: fromList(pick(from, 'users', 'users'), 'keelson.lifecycle.LifecycleAccessResponse.users', (item) =>
      fromJsonUser(item, depth + 1),
    ),
    roles: fromList(pick(from, 'roles', 'roles'), 'keelson.lifecycle.LifecycleAccessResponse.roles', (item) =>
      fromJsonRole(item, depth + 1),
    ),
    quotas: fromList(pick(from, 'quotas', 'quotas'), 'keelson.lifecycle.LifecycleAccessResponse.quotas', (item) =>
      fromJsonQuota(item, depth + 1),
    ),
    isReplica: fromBool(pick(from, 'is_replica', 'isReplica'), 'keelson.lifecycle.LifecycleAccessResponse.is_replica'),
    bcryptCost: fromUint32(
      pick(from, 'bcrypt_cost', 'bcryptCost'),
      'keelson.lifecycle.LifecycleAccessResponse.bcrypt_cost',
    ),
  }
}

/** Changes a user, a role or a quota, or enables authentication, with root's permissions. A password is given as its hash. */
export interface LifecycleAccessChangeRequest {
  readonly command: Command | undefined
}

/** To be encoded: what is missing has its default. */
export interface LifecycleAccessChangeRequestInit {
  readonly command?: CommandInit | undefined
}

export const LifecycleAccessChangeRequest: Codec<LifecycleAccessChangeRequest, LifecycleAccessChangeRequestInit> = {
  typeName: 'keelson.lifecycle.LifecycleAccessChangeRequest',
  encode(message, headroom = 0) {
    rewind()
    const end = headroom + sizeLifecycleAccessChangeRequest(message)
    rewind()
    const buffer = allocate(end, headroom)
    checkEnd(writeLifecycleAccessChangeRequest(message, buffer, headroom), end)
    return buffer
  },
  size(message) {
    rewind()
    return sizeLifecycleAccessChangeRequest(message)
  },
  encodeInto(message, buffer, at) {
    rewind()
    const end = at + sizeLifecycleAccessChangeRequest(message)
    checkRoom(buffer, at, end)
    rewind()
    checkEnd(writeLifecycleAccessChangeRequest(message, buffer, at), end)
    return end
  },
  decode(buffer, start = 0, end = buffer.length) {
    return readLifecycleAccessChangeRequest(new Reader(buffer, start, end))
  },
  create: createLifecycleAccessChangeRequest,
  toJson: toJsonLifecycleAccessChangeRequest,
  fromJson: (json) => fromJsonLifecycleAccessChangeRequest(json),
}

export function sizeLifecycleAccessChangeRequest(m: LifecycleAccessChangeRequestInit): number {
  let bytes = 0
  if (m.command !== undefined) {
    bytes += 1 + keep(reserve(), sizeCommand(m.command))
  }
  return bytes
}

export function writeLifecycleAccessChangeRequest(
  m: LifecycleAccessChangeRequestInit,
  buffer: Buffer,
  start: number,
): number {
  let at = start
  if (m.command !== undefined) {
    buffer[at++] = 10
    at = writeKept(buffer, at)
    at = writeCommand(m.command, buffer, at)
  }
  return at
}

const fieldsOfLifecycleAccessChangeRequest: FieldNames = { 1: 'command' }

export function readLifecycleAccessChangeRequest(r: Reader): LifecycleAccessChangeRequest {
  let command: Command | undefined

  while (r.position < r.end) {
    const tag = r.tag()
    switch (tag) {
      case 10: {
        const outer = r.enter()
        command = readCommand(r, command)
        r.leave(outer)
        break
      }
      default:
        r.skip(tag, 'keelson.lifecycle.LifecycleAccessChangeRequest', fieldsOfLifecycleAccessChangeRequest)
    }
  }
  return { command }
}

export function createLifecycleAccessChangeRequest(
  init?: LifecycleAccessChangeRequestInit,
): LifecycleAccessChangeRequest {
  return {
    command: init?.command === undefined ? undefined : createCommand(init.command),
  }
}

export function toJsonLifecycleAccessChangeRequest(
  m: LifecycleAccessChangeRequestInit,
  lists: ListsToJson = eagerLists,
): JsonObject {
  const json: JsonObject = {}
  if (m.command !== undefined) json['command'] = toJsonCommand(m.command, lists)
  return json
}

export function fromJsonLifecycleAccessChangeRequest(json: unknown, depth = 0): LifecycleAccessChangeRequest {
  const from = fromObject(json, 'keelson.lifecycle.LifecycleAccessChangeRequest', depth)

  return {
    command: optional(pick(from, 'command', 'command'), (value) => fromJsonCommand(value, depth + 1)),
  }
}

export type LifecycleAccessChangeResponse = Readonly<Record<string, never>>
export type LifecycleAccessChangeResponseInit = LifecycleAccessChangeResponse

export const LifecycleAccessChangeResponse: Codec<LifecycleAccessChangeResponse, LifecycleAccessChangeResponseInit> = {
  typeName: 'keelson.lifecycle.LifecycleAccessChangeResponse',
  encode(message, headroom = 0) {
    rewind()
    const end = headroom + sizeLifecycleAccessChangeResponse(message)
    rewind()
    const buffer = allocate(end, headroom)
    checkEnd(writeLifecycleAccessChangeResponse(message, buffer, headroom), end)
    return buffer
  },
  size(message) {
    rewind()
    return sizeLifecycleAccessChangeResponse(message)
  },
  encodeInto(message, buffer, at) {
    rewind()
    const end = at + sizeLifecycleAccessChangeResponse(message)
    checkRoom(buffer, at, end)
    rewind()
    checkEnd(writeLifecycleAccessChangeResponse(message, buffer, at), end)
    return end
  },
  decode(buffer, start = 0, end = buffer.length) {
    return readLifecycleAccessChangeResponse(new Reader(buffer, start, end))
  },
  create: createLifecycleAccessChangeResponse,
  toJson: toJsonLifecycleAccessChangeResponse,
  fromJson: (json) => fromJsonLifecycleAccessChangeResponse(json),
}

export function sizeLifecycleAccessChangeResponse(_: LifecycleAccessChangeResponseInit): number {
  return 0
}

export function writeLifecycleAccessChangeResponse(
  _: LifecycleAccessChangeResponseInit,
  _buffer: Buffer,
  at: number,
): number {
  return at
}

export function readLifecycleAccessChangeResponse(
  r: Reader,
  _earlier?: LifecycleAccessChangeResponse,
): LifecycleAccessChangeResponse {
  while (r.position < r.end) r.skip(r.tag(), 'keelson.lifecycle.LifecycleAccessChangeResponse', {})
  return {}
}

export function createLifecycleAccessChangeResponse(
  _?: LifecycleAccessChangeResponseInit,
): LifecycleAccessChangeResponse {
  return {}
}

export function toJsonLifecycleAccessChangeResponse(
  _: LifecycleAccessChangeResponseInit,
  _lists?: ListsToJson,
): JsonObject {
  return {}
}

export function fromJsonLifecycleAccessChangeResponse(json: unknown, depth = 0): LifecycleAccessChangeResponse {
  fromObject(json, 'keelson.lifecycle.LifecycleAccessChangeResponse', depth)
  return {}
}
