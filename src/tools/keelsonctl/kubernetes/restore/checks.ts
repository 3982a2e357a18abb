/** What `restore` checks and reports before it changes anything. */
import { formatByteSize } from '../../../../base/format-size.ts'
import type { BootstrapRecord } from '../../../../kubernetes/controller/model/observed.ts'
import { ExitCode, Failure } from '../../../../platform/command-line/failure.ts'
import { replacedIdsVariable } from '../../../../platform/kubernetes/replaced-ids.ts'
import { defaultRevisionBump } from '../../../../state/mvcc/types/revision-bump.ts'
import { deriveCode, describeContext } from './confirmation.ts'
import { type MemberVolume, readFlag, type Site, type SiteMember } from './site.ts'
import type { Source } from './source.ts'

/** RocksDB holds some rows twice while it compacts. */
const spacePerByte = 1.5
/** For the new member's log, and for the old member's writes until it stops. */
const spareBytes = 256 * 2 ** 20

type MemberSpec = Pick<SiteMember, 'name' | 'container'>

/** @throws Failure if the controller could not replace the cluster of these members */
export function checkMembers(members: readonly MemberSpec[]): void {
  members.forEach(checkMember)
  // With one image, any pod that takes the backup vouches for all.
  const images = [...new Set(members.map(({ container }) => container.image))]
  if (images.length > 1)
    reject(`the pods run different images (${images.join(', ')}). Finish or undo the rollout first`)
}

function reject(why: string): never {
  throw new Failure(ExitCode.Error, `cannot restore in place: ${why}`)
}

function checkMember({ name, container: { args, env } }: MemberSpec): void {
  if (readFlag(args, 'membership') !== 'managed')
    reject('the release has no controller. Install a new one with restore.from')
  if (readFlag(args, 'enable-c-raft') === 'true')
    reject('the release is only one region of a cluster. Install new releases instead')
  if (readFlag(args, 'follow')) reject('the release is a replica. Promote it, and remove follow.endpoints')
  // Without the variable, a replaced member that returns would serve the old data.
  if (!env?.some((each) => each.name === replacedIdsVariable))
    reject(
      `${name} lacks the variable ${replacedIdsVariable}. Upgrade the release, and delete the pod if the rollout does not reach it`,
    )
}

/**
 * Returns the volume that gets the snapshot file. Every volume keeps its old data, and needs room for the restored data.
 * @throws Failure if there is too little space
 */
export function chooseVolume<T extends Pick<MemberVolume, 'name' | 'freeBytes'>>(
  volumes: readonly T[],
  bytes: number,
): T {
  const neededBytes = spacePerByte * bytes + spareBytes
  const chosen = volumes.find(({ freeBytes }) => freeBytes >= neededBytes + bytes)
  if (chosen !== undefined && volumes.every(({ freeBytes }) => freeBytes >= neededBytes)) return chosen
  const free = volumes.map(({ name, freeBytes }) => `${name} has ${formatByteSize(freeBytes)}`).join(', ')
  throw new Failure(
    ExitCode.Error,
    `not enough free space: each volume needs ${formatByteSize(neededBytes)}, and one ${formatByteSize(neededBytes + bytes)}, but ${free}. Raise persistence.size`,
  )
}

/** Exceeds every revision that a client can have seen, also if earlier restores have raised the revision. */
export function chooseRevision(
  { highestRevision }: Pick<Source, 'highestRevision'>,
  volumes: readonly Pick<MemberVolume, 'revision'>[],
  record: Pick<BootstrapRecord, 'restore'> | undefined,
): number {
  const known = [highestRevision, record?.restore?.minRevision ?? 0, ...volumes.map(({ revision = 0 }) => revision)]
  return Math.max(...known) + defaultRevisionBump
}

/** The code is valid only for this backup and this cluster, so a repeated command cannot restore a second time. */
export function confirmationCode(
  { revision, keys, bytes }: Pick<Source, 'revision' | 'keys' | 'bytes'>,
  record: Pick<BootstrapRecord, 'nonce' | 'clusterId'> | undefined,
): string {
  return deriveCode([record?.nonce, record?.clusterId, revision, keys, bytes])
}

export function describeRestore(
  { namespace, statefulSet }: Site,
  source: Source,
  volumes: readonly MemberVolume[],
): string {
  const current = Math.max(0, ...volumes.map(({ revision = 0 }) => revision))
  const later = current - source.revision
  const count =
    later > 0 && later < defaultRevisionBump / 2
      ? `: revisions ${source.revision + 1} to ${current}, and later writes`
      : ''
  return `Backup:   ${source.description}: revision ${source.revision}, ${source.keys} keys, ${formatByteSize(source.bytes)}, verified
Context:  ${describeContext(namespace)}
Replaces: ${namespace.name}/${statefulSet}, ${current === 0 ? 'whose revision is not known' : `at revision ${current}`}
Lost:     every change that the backup lacks${count}
          Leases, and the users and quotas that the release does not declare, also return to the backup's state.
All members stop until the backup is loaded. Their old data stays on the volumes.
`
}
