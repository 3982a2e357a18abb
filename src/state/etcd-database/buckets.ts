/**
 * The buckets of etcd's database (its `server/storage/schema`), and how Keelson's key spaces map to them.
 *
 *   key              revision -> KeyValue, as in Keelson            lease      id u64be -> LeaseRow
 *   members          id in hex -> JSON                              members_removed   id in hex -> "removed"
 *   auth             authEnabled -> 0 | 1, authRevision -> u64be    authUsers, authRoles   name -> as in Keelson
 *   alarm            AlarmMember -> empty                           cluster    clusterVersion, downgrade
 *   meta             consistent_index, term -> u64be; confState -> JSON; storageVersion; compaction markers
 *
 * Keelson adds the bucket `keelson_origin`, and `keelson_quotas` if there are quotas. etcd ignores a bucket that it does not know.
 */

import { AlarmMember } from '../../generated/etcdserverpb/maintenance.ts'
import { LeaseRow } from '../../generated/keelson/etcd_files.ts'
import { type Applied, RowCounter } from '../../storage/engine/applied.ts'
import type { EngineView, Row } from '../../storage/engine/engine.ts'
import {
  finishedCompactionKey,
  keyWithoutPrefix,
  type SpaceName,
  scheduledCompactionKey,
  spaceKey,
  spaceRange,
} from '../../storage/engine/keyspace.ts'
import { Alarms, isSupersededAlarm } from '../cluster/alarms.ts'
import { decodeConfState } from '../cluster/conf-state-record.ts'
import { Membership } from '../cluster/membership.ts'
import { ifAssigned } from '../cluster/origin.ts'
import { isWaitingForTarget } from '../cluster/replica-status.ts'
import { Leases } from '../lease/leases.ts'
import { encodeOriginRow, originBucket } from './origin-bucket.ts'
import { handleEachKind } from './state-kinds.ts'

export const metaKeys = {
  appliedIndex: 'consistent_index',
  appliedTerm: 'term',
  confState: 'confState',
  storageVersion: 'storageVersion',
  scheduledCompaction: 'scheduledCompactRev',
  finishedCompaction: 'finishedCompactRev',
  /** Keelson's own, in a snapshot from an archive that has seen a later recovery. See `BackupState.minRevision`. */
  minRevision: 'keelsonMinRevision',
} as const

export const authKeys = { enabled: 'authEnabled', revision: 'authRevision' } as const

/** Buckets whose rows are identical in both formats, except for Keelson's one-byte key prefix. */
export const sharedBuckets = {
  key: 'revisions',
  authUsers: 'users',
  authRoles: 'roles',
  keelson_quotas: 'quotas',
} as const satisfies Record<string, SpaceName>

/**
 * The version written into a snapshot while this cluster waits to feed an etcd, which will be restored from that
 * snapshot. etcd 3.6 does not start from a database that is marked 3.7, although the schema is the same. etcd 3.7
 * upgrades the version, and etcd 3.5 ignores it.
 */
export const feedTargetVersion = '3.6.0'

/**
 * Returns all buckets except `key`, with sorted rows. They fit in memory because the member already holds the same data
 * there.
 */
export async function smallBuckets(
  view: EngineView,
  { applied, storageVersion }: { readonly applied: Applied; readonly storageVersion: string },
): Promise<ReadonlyMap<string, readonly Row[]>> {
  const membership = new Membership(new RowCounter())
  await membership.restore(view)
  const alarms = new Alarms(new RowCounter())
  await alarms.restore(view)
  const leases = new Leases(new RowCounter())
  await leases.restore(view)
  const settings = new Map(
    (await readSpace(view, 'authSettings')).map(({ key, value }) => [keyWithoutPrefix('authSettings', key), value]),
  )
  const authRevision = settings.get('revision')
  const markers = await readSpace(view, 'history')
  const quotas = await withoutPrefix(view, sharedBuckets.keelson_quotas)
  const { downgrade } = membership
  const versions = isWaitingForTarget(membership.replica)
    ? { cluster: feedTargetVersion, storage: feedTargetVersion }
    : { cluster: membership.version, storage: storageVersion }
  const position = [
    row(metaKeys.appliedIndex, u64(BigInt(applied.index))),
    row(metaKeys.appliedTerm, u64(BigInt(applied.term))),
    row(metaKeys.confState, encodeConfStateJson(applied.confState)),
  ]
  const origin = ifAssigned(membership.origin)
  const positionValues = position.map(({ value }) => value)
  const parts = handleEachKind<Readonly<Record<string, readonly Row[]>>>({
    keys: 'the caller streams them',
    alarms: {
      // A cluster that is restored in order to look at the old data must serve reads. The fence still stops its writes.
      alarm: alarms
        .list()
        .filter((each) => !isSupersededAlarm(each))
        .map(({ memberId, alarm }) => ({ key: AlarmMember.encode({ memberId, alarm }), value: emptyValue })),
    },
    auth: {
      auth: [
        row(authKeys.enabled, Buffer.of(settings.has('enabled') ? 1 : 0)),
        ...(authRevision === undefined ? [] : [row(authKeys.revision, authRevision)]),
      ],
      authRoles: await withoutPrefix(view, sharedBuckets.authRoles),
      authUsers: await withoutPrefix(view, sharedBuckets.authUsers),
    },
    quotas: quotas.length === 0 ? {} : { keelson_quotas: quotas },
    leases: {
      lease: [...leases.list()].map(({ id, ttlSeconds, remainingTtlSeconds }) => ({
        key: u64(id),
        value: LeaseRow.encode({ id, ttl: ttlSeconds, remainingTtl: remainingTtlSeconds }),
      })),
    },
    membership: {
      cluster: [
        ...(versions.cluster === undefined ? [] : [row('clusterVersion', versions.cluster)]),
        row('downgrade', JSON.stringify({ 'target-version': downgrade.targetVersion, enabled: downgrade.enabled })),
      ],
      ...(origin && { [originBucket]: [encodeOriginRow(origin, positionValues)] }),
      members: membership.members().map((member) => row(member.id.toString(16), encodeMemberJson(member))),
      members_removed: membership.removed().map((id) => row(id.toString(16), 'removed')),
      meta: [...position, ...(versions.storage === '' ? [] : [row(metaKeys.storageVersion, versions.storage)])],
    },
    compaction: {
      meta: markers.map(({ key, value }) =>
        row(markerNames.get(key.toString('latin1')) ?? '', encodeCompactionMarker(value)),
      ),
    },
  })
  const buckets = new Map<string, Row[]>()
  for (const [name, rows] of parts.flatMap((part) => Object.entries(part)))
    buckets.set(name, [...(buckets.get(name) ?? []), ...rows])
  for (const rows of buckets.values()) rows.sort((a, b) => a.key.compare(b.key))
  return new Map([...buckets].sort(([a], [b]) => (a < b ? -1 : 1)))
}

const emptyValue = Buffer.alloc(0)

const markerNames: ReadonlyMap<string, string> = new Map([
  [scheduledCompactionKey.toString('latin1'), metaKeys.scheduledCompaction],
  [finishedCompactionKey.toString('latin1'), metaKeys.finishedCompaction],
])

function row(key: string, value: string | Buffer): Row {
  return { key: Buffer.from(key), value: typeof value === 'string' ? Buffer.from(value) : value }
}

export function u64(value: bigint): Buffer {
  const bytes = Buffer.allocUnsafe(8)
  bytes.writeBigUInt64BE(BigInt.asUintN(64, value))
  return bytes
}

/** etcd stores a compaction marker as a revision key, of which only the main revision matters. */
export function encodeCompactionMarker(revision: Buffer): Buffer {
  return Buffer.concat([revision, Buffer.from('_'), Buffer.alloc(8)])
}

async function readSpace(view: EngineView, space: SpaceName): Promise<readonly Row[]> {
  const all: Row[] = []
  for await (const rows of view.scan(spaceRange(space))) all.push(...rows)
  return all
}

async function withoutPrefix(view: EngineView, space: SpaceName): Promise<readonly Row[]> {
  const prefixBytes = spaceKey(space, '').length
  return (await readSpace(view, space)).map(({ key, value }) => ({ key: key.subarray(prefixBytes), value }))
}

/** The id is inserted as a string of digits, because it does not fit in a JavaScript number. */
function encodeMemberJson(member: ReturnType<Membership['members']>[number]): string {
  const { id, peerUrls, isLearner, name, clientUrls } = member
  const rest = JSON.stringify({
    peerURLs: peerUrls,
    ...(isLearner ? { isLearner } : {}),
    ...(name === '' ? {} : { name }),
    ...(clientUrls.length === 0 ? {} : { clientURLs: clientUrls }),
  })
  return `{"id":${id},${rest.slice(1)}`
}

function encodeConfStateJson(record: Buffer): string {
  const { voters, learners, votersOutgoing, learnersNext, autoLeave } = decodeConfState(record)
  const lists = { voters, learners, voters_outgoing: votersOutgoing, learners_next: learnersNext }
  const fields = Object.entries(lists).flatMap(([name, ids]) => (ids.length === 0 ? [] : [`"${name}":[${ids.join()}]`]))
  return `{${[...fields, `"auto_leave":${autoLeave}`].join()}}`
}
