/** The requests that the archiver sends to the source cluster. None of them changes its data. */

import { hexId } from '../../base/bytes.ts'
import type { Client } from '../../client/index.ts'
import { LeaseService } from '../../generated/etcdserverpb/lease.ts'
import { MaintenanceService } from '../../generated/etcdserverpb/maintenance.ts'
import { authKeys } from '../../state/etcd-database/buckets.ts'
import { type EtcdDatabase, readBucket } from '../../state/etcd-database/database.ts'
import { openSnapshotDatabase } from '../../state/etcd-database/open-snapshot.ts'
import { SnapshotFile } from '../../storage/etcd-files/snapshot-file.ts'
import { snapshotFileChunks, writeTemporaryCopy } from '../backup/snapshot-store.ts'
import { type AuthStatus, isOlderAuth } from '../follower/remote-member.ts'
import type { Writer } from '../lineage/records.ts'
import type { StateChange } from './segment.ts'

const authBuckets = ['auth', 'authUsers', 'authRoles']
/** Any key will do for reading the revision. */
const probeKey = '\0'

export interface SourceStatus {
  readonly clusterId: string
  readonly memberId: bigint
  readonly revision: number
}

/** A linearizable read. If the member has no leader, the client moves to another endpoint. */
export async function readStatus(client: Client, signal: AbortSignal): Promise<SourceStatus> {
  const { header } = await client.kv.get(probeKey, { countOnly: true, requireLeader: true, signal })
  return { clusterId: hexId(header.clusterId), memberId: header.memberId, revision: header.revision }
}

/** Identifies the cluster at the endpoints. etcd reports no origin. */
export async function readWriter(client: Client, signal?: AbortSignal): Promise<Writer> {
  const { header, origin, raftAppliedIndex } = await client.call(
    MaintenanceService.methods.status,
    { withOrigin: true },
    { signal },
  )
  if (header === undefined) throw new Error("the cluster's status has no header")
  return { clusterId: hexId(header.clusterId), origin, revision: header.revision, appliedIndex: raftAppliedIndex }
}

export async function readAuthVersion(client: Client, signal: AbortSignal): Promise<string> {
  const { enabled, authRevision } = await client.auth.status({ signal })
  return formatAuthVersion({ enabled, revision: authRevision })
}

export function formatAuthVersion({ enabled, revision }: AuthStatus): string {
  return `${enabled ? 'enabled' : 'disabled'} ${revision}`
}

/** Returns undefined if the lease no longer exists. */
export async function readGrantedTtl(client: Client, id: bigint): Promise<number | undefined> {
  const { grantedTtl } = await client.call(LeaseService.methods.leaseTimeToLive, { id })
  return grantedTtl > 0 ? grantedTtl : undefined
}

/**
 * Downloads a whole snapshot into a temporary file, because no other request returns the password hashes.
 * @throws Error if the snapshot's users and roles are older than `status`
 */
export async function readAuthBuckets(
  client: Client,
  status: AuthStatus,
  signal: AbortSignal,
): Promise<NonNullable<StateChange['auth']>> {
  // A member serves a snapshot even if it is behind. The read makes it catch up, or moves the client to another member.
  await readStatus(client, signal)
  await using copy = await writeTemporaryCopy(snapshotFileChunks(client.maintenance.snapshot({ signal })))
  await using database = await openSnapshotDatabase(await SnapshotFile.open(copy.path))
  const found = await readSnapshotAuthStatus(database)
  if (isOlderAuth(found, status))
    throw new Error(
      `the snapshot has auth revision ${found.revision}, and lacks a later change to users, roles or authentication`,
    )
  const buckets: Record<string, [string, string][]> = {}
  for (const name of authBuckets) {
    const rows = await readBucket(database.bolt, name)
    buckets[name] = rows.map(({ key, value }) => [key.toString('base64'), value.toString('base64')])
  }
  return buckets
}

async function readSnapshotAuthStatus({ bolt }: EtcdDatabase): Promise<AuthStatus> {
  const settings = new Map((await readBucket(bolt, 'auth')).map(({ key, value }) => [key.toString(), value]))
  const revision = Number(settings.get(authKeys.revision)?.readBigUInt64BE() ?? 1)
  return { enabled: settings.get(authKeys.enabled)?.[0] === 1, revision }
}
