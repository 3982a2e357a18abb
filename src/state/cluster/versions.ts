/**
 * The cluster version, and how it changes.
 *
 * Each member has a server version, such as `3.7.1`. The cluster version, `X.Y.0`, is replicated state. It is the
 * lowest version among the members, so no member receives a log entry that it does not understand. The leader raises it
 * once the last old member is gone. Only a downgrade that an operator requests lowers it, by one minor version. A
 * member older than the cluster version may not serve.
 */
import type { Reason } from '../../base/errors.ts'
import { decodeLevel, encodeVersion, ProtocolLevel, stripLevel } from './protocol-level.ts'

export interface Version {
  readonly major: number
  readonly minor: number
}

/** The version of a new cluster until all member versions are known, as in etcd. */
export const lowestClusterVersion = '3.0.0'

/** Parses `X.Y` or `X.Y.Z`, with an optional pre-release or build suffix. Only major and minor are kept. */
export function parseVersion(text: string): Version | undefined {
  const match = /^(\d{1,9})\.(\d{1,9})(\.\d{1,9}(-[\w.-]+)?(\+[\w.-]+)?)?$/.exec(text)
  return match === null ? undefined : { major: Number(match[1]), minor: Number(match[2]) }
}

/** Formats a version as it is stored in the replicated state: `3.7.0`. */
export function formatClusterVersion({ major, minor }: Version): string {
  return `${major}.${minor}.0`
}

/** Formats a cluster version for display: `3.7`. */
export function shortVersion(clusterVersion: string): string {
  return clusterVersion.split('.').slice(0, 2).join('.')
}

function compare(a: Version, b: Version): number {
  return a.major - b.major || a.minor - b.minor
}

/** The previous minor version, which is the only valid downgrade target. */
function previousMinorVersion({ major, minor }: Version): Version {
  return { major, minor: minor - 1 }
}

export interface KnownVersions {
  /** Encoded with its protocol level. Undefined until the cluster has decided on a version. */
  readonly cluster: string | undefined
  /** The server versions of all members, including the leader. Undefined where a version is currently unknown. */
  readonly members: readonly (string | undefined)[]
  /** The target of the downgrade in progress, or empty if there is none. */
  readonly downgradeTarget: string
  /** The protocol level that the features in use need. The level is not raised beyond it. */
  readonly neededLevel: number
}

/**
 * The cluster version that the leader should set, encoded with its protocol level. Undefined if it should not change.
 */
export function decideClusterVersion(known: KnownVersions): string | undefined {
  const { cluster, members, downgradeTarget, neededLevel } = known
  const plain = (text: string | undefined): string | undefined => (text === undefined ? undefined : stripLevel(text))
  const version = decideVersion({ ...known, cluster: plain(cluster), members: members.map(plain) }) ?? cluster
  if (version === undefined) return undefined
  const commonLevel = Math.min(neededLevel, ...members.map((text) => decodeLevel(text ?? '')))
  const decided = encodeVersion(
    version,
    downgradeTarget === '' ? Math.max(commonLevel, decodeLevel(cluster ?? '')) : ProtocolLevel.Initial,
  )
  return decided === cluster ? undefined : decided
}

function decideVersion({ cluster, members, downgradeTarget }: KnownVersions): string | undefined {
  const lowest = findLowestVersion(members)
  if (cluster === undefined) return lowest === undefined ? lowestClusterVersion : formatClusterVersion(lowest)
  const current = parseVersion(cluster)
  if (lowest === undefined || current === undefined) return undefined
  const target = parseVersion(downgradeTarget)
  if (target !== undefined) {
    const oneStep = compare(target, previousMinorVersion(current)) === 0
    return oneStep && compare(target, previousMinorVersion(lowest)) === 0 ? formatClusterVersion(target) : undefined
  }
  return current.major === lowest.major && current.minor < lowest.minor ? formatClusterVersion(lowest) : undefined
}

/** True if every member runs the downgrade's target version. */
export function isDowngraded(members: readonly (string | undefined)[], target: string): boolean {
  const wanted = parseVersion(target)
  return members.every((text) => {
    const version = text === undefined ? undefined : parseVersion(stripLevel(text))
    return wanted !== undefined && version !== undefined && compare(version, wanted) === 0
  })
}

/**
 * Validates a downgrade as etcd does: the target is one minor version below the cluster's, and no other downgrade is in
 * progress.
 */
export function checkDowngrade(
  target: Version,
  { cluster, downgradeTarget }: Pick<KnownVersions, 'cluster' | 'downgradeTarget'>,
): Reason | undefined {
  const current = cluster === undefined ? undefined : parseVersion(stripLevel(cluster))
  if (current === undefined) return 'ClusterVersionUnavailable'
  if (compare(target, previousMinorVersion(current)) !== 0) return 'InvalidDowngradeTargetVersion'
  return downgradeTarget === '' ? undefined : 'DowngradeInProcess'
}

/** True if the server may be a member of the cluster. Both versions are encoded with their protocol levels. */
export function isCompatibleWithCluster({
  server,
  cluster,
}: {
  readonly server: string
  readonly cluster: string
}): boolean {
  if (decodeLevel(server) < decodeLevel(cluster)) return false
  const [own, wanted] = [parseVersion(stripLevel(server)), parseVersion(stripLevel(cluster))]
  return own !== undefined && wanted !== undefined && own.major === wanted.major && compare(own, wanted) >= 0
}

/** Returns the lowest version, or undefined if any member's version is unknown. */
function findLowestVersion(members: readonly (string | undefined)[]): Version | undefined {
  let lowest: Version | undefined
  for (const text of members) {
    const version = text === undefined ? undefined : parseVersion(text)
    if (version === undefined) return undefined
    if (lowest === undefined || compare(version, lowest) < 0) lowest = version
  }
  return lowest
}
