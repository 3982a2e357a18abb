/**
 * Builds a member's state: from the bootstrap flags on the first start, and from its disk afterwards.
 *
 * The state of a new cluster is a snapshot at index 1, term 1, which every initial member computes identically. It
 * holds the members and their ids, derived from `--initial-cluster` and the token (etcd's `NewClusterFromURLsMap`). The
 * log starts after it, so a restart never replays the bootstrap, and a member can vote immediately.
 *
 * `initialize-member.ts` defines the order in which the state and the WAL are written.
 */
import { assert } from '../../../base/assert.ts'
import { hexId } from '../../../base/bytes.ts'
import { emptyConfState } from '../../../consensus/raft/conf-state.ts'
import { type Entry, noData } from '../../../consensus/raft/entry.ts'
import { Log as RaftLog } from '../../../consensus/raft/log.ts'
import type { BasicStatus } from '../../../consensus/raft/ready.ts'
import { emptySnapshot, type HardState } from '../../../consensus/raft/storage.ts'
import type { Member } from '../../../generated/etcdserverpb/cluster.ts'
import type { Origin } from '../../../generated/keelson/origin.ts'
import { decodeConfState, encodeConfState } from '../../../state/cluster/conf-state-record.ts'
import { bootstrapMembers, Membership } from '../../../state/cluster/membership.ts'
import { emptyOrigin } from '../../../state/cluster/origin.ts'
import {
  type Applied,
  appliedKey,
  encodeApplied,
  RowCounter,
  readApplied,
  stateTooOldError,
} from '../../../storage/engine/applied.ts'
import type { Engine } from '../../../storage/engine/engine.ts'
import type { Log } from '../loop/log.ts'
import { StartupError } from './startup-error.ts'

/** The index and term of the bootstrap snapshot. */
export const bootstrapIndex = 1
export const bootstrapTerm = 1

/** True if the log shows that the member has never participated in the cluster. */
export function hasNeverParticipated({ term, vote, lastIndex }: BasicStatus): boolean {
  return term === bootstrapTerm && vote === 0n && lastIndex === bootstrapIndex
}

/**
 * Records that the peers have confirmed this member as new, by a vote for itself in the bootstrap term. That vote has no other
 * effect, because no leader is elected in that term.
 */
export async function recordParticipation(log: Log, { memberId }: MemberIdentity): Promise<void> {
  const hardState = { term: bootstrapTerm, vote: memberId, commit: bootstrapIndex }
  await log.append({ entries: [], hardState, mustSync: true })
}

export interface MemberIdentity {
  readonly memberId: bigint
  readonly clusterId: bigint
}

/** Encodes the WAL's first record, which identifies the member and the cluster. */
export function encodeIdentity({ memberId, clusterId }: MemberIdentity): Buffer {
  return Buffer.from(JSON.stringify({ memberId: hexId(memberId), clusterId: hexId(clusterId) }))
}

/** @throws Error if the bytes are not a valid identity */
export function decodeIdentity(bytes: Buffer): MemberIdentity {
  const record: unknown = JSON.parse(bytes.toString())
  const fields = (typeof record === 'object' && record !== null ? record : {}) as Record<string, unknown>
  const { memberId, clusterId } = fields
  if (typeof memberId !== 'string' || typeof clusterId !== 'string') {
    throw new Error(`the log has no valid member identity: ${bytes.toString().slice(0, 200)}`)
  }
  return { memberId: BigInt(`0x${memberId}`), clusterId: BigInt(`0x${clusterId}`) }
}

/** The parts of an opened WAL that this file needs. */
export interface OpenedLog {
  readonly hardState: HardState
  readonly snapshot: { readonly index: number; readonly term: number }
  readonly entries: readonly Entry[]
}

/** The first write of a new WAL: the bootstrap snapshot. */
export interface FirstWrite {
  readonly entries: readonly Entry[]
  readonly snapshot: { readonly index: number; readonly term: number; readonly data: Buffer }
  readonly hardState: HardState
  readonly mustSync: true
}

export interface InitialMember {
  readonly name: string
  readonly peerUrls: readonly string[]
}

/**
 * Durably writes a new cluster's state into an empty engine. Returns this member's identity and the WAL's first write.
 */
export async function bootstrapEngine(options: {
  engine: Engine
  name: string
  initialCluster: readonly InitialMember[]
  token: string
  /** Counts of the rows already in the engine, when the cluster starts from another cluster's state. */
  counts?: RowCounter
  origin?: Origin
}): Promise<MemberIdentity & { readonly firstWrite: FirstWrite }> {
  const { engine, name, initialCluster, token, counts = new RowCounter(), origin = emptyOrigin } = options
  const { clusterId, members } = bootstrapMembers(initialCluster, token)
  const own = members.find((member) => member.name === name)
  assert(own !== undefined, 'this member is in --initial-cluster', name)
  return {
    memberId: own.id,
    clusterId,
    firstWrite: await writeInitialState({ engine, clusterId, members, counts, origin }),
  }
}

/** Writes the members and their configuration as a cluster's initial state. Returns the WAL's first write. */
export async function writeInitialState(options: {
  readonly engine: Engine
  readonly clusterId: bigint
  readonly members: readonly Member[]
  /** Counts of the rows already in the engine. */
  readonly counts: RowCounter
  /** The term to continue from, when the cluster has existed before under etcd. */
  readonly term?: number
  /** Absent for the data of etcd, whose origin is unknown. */
  readonly origin?: Origin
}): Promise<FirstWrite> {
  const { engine, clusterId, members, counts, term = bootstrapTerm } = options
  const membership = new Membership(counts)
  membership.bootstrap(clusterId, members, options.origin)
  const idsOf = (learners: boolean): bigint[] =>
    members.filter(({ isLearner }) => isLearner === learners).map(({ id }) => id)
  const record = encodeConfState({ ...emptyConfState, voters: idsOf(false), learners: idsOf(true) })
  const applied: Applied = { index: bootstrapIndex, term: bootstrapTerm, confState: record, rows: counts.toRowCounts() }
  await engine.write([...membership.takeOps(), { key: appliedKey, value: encodeApplied(applied) }], { sync: true })
  await engine.sync()
  // Compact now, or these rows would stay in RocksDB's level 0, where they overlap the next file. As long as any two
  // files overlap there, RocksDB rewrites every new file instead of moving it to the next level.
  if (counts.of('revisions') === 0) await engine.compact()
  return {
    entries: [],
    snapshot: { index: bootstrapIndex, term: bootstrapTerm, data: record },
    hardState: { term: Math.max(term, bootstrapTerm), vote: 0n, commit: bootstrapIndex },
    mustSync: true,
  }
}

/**
 * Builds the Raft core's log from the WAL, and checks it against the engine.
 * @throws Error if the engine is too old for the WAL to bring up to date, or newer than the WAL
 */
export async function loadRaftLog(engine: Engine, log: OpenedLog): Promise<RaftLog> {
  const applied = await readApplied(engine)
  const lastIndex = log.entries.at(-1)?.index ?? log.snapshot.index
  if (applied === undefined || applied.index < log.snapshot.index) {
    throw stateTooOldError({
      appliedIndex: applied?.index ?? 0,
      firstLogIndex: log.snapshot.index + 1,
      directory: engine.directory,
    })
  }
  if (applied.index > lastIndex) {
    throw new StartupError(
      'dataLost',
      `${engine.directory} holds state up to log index ${applied.index}, but the log ends at ${lastIndex}: the log's ` +
        'newest entries are missing. Restore the WAL files if you have them',
    )
  }
  const { index, term } = log.snapshot
  return new RaftLog({
    snapshot: index > 0 ? { index, term, confState: decodeConfState(applied.confState), data: noData } : emptySnapshot,
    entries: log.entries,
    // The commit index is only persisted with later writes and may lag. Everything applied is known to be committed.
    hardState: { ...log.hardState, commit: Math.max(log.hardState.commit, applied.index) },
  })
}
