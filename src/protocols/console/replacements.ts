/**
 * The members that were removed while they were down, and whose place is still empty. The cluster forgets their names and URLs,
 * from which the command for a replacement is built. A browser can load this file.
 */
import type { ClusterMember, ClusterUpdate, Replacement } from './messages.ts'

type Cluster = Pick<ClusterUpdate, 'members' | 'regions' | 'replacements'>

/** The oldest replacement is dropped beyond this number. */
const replacementsMax = 8

/** A member publishes its client URLs when it first starts. */
export function hasStarted({ clientUrls }: Pick<ClusterMember, 'clientUrls'>): boolean {
  return clientUrls.length > 0
}

/** @param before the cluster while the member still belonged to it */
export function planReplacement(before: Cluster, { id, name, peerUrls, clientUrls }: ClusterMember): Replacement {
  const { members, regions, replacements = [] } = before
  const region = regions.find(({ memberIds }) => memberIds.includes(id))?.name
  return { id, name, peerUrls, clientUrls, region, fullSize: members.filter(hasStarted).length + replacements.length }
}

/** True once a new member has started with the old one's name, or the cluster has its former size. */
function hasJoined({ name, fullSize }: Replacement, members: readonly ClusterMember[]): boolean {
  const started = members.filter(hasStarted)
  return started.length >= fullSize || started.some((member) => member.name === name)
}

/** Returns the replacements that are unfinished now that the cluster has these members. */
export function followReplacements(before: Cluster | undefined, members: readonly ClusterMember[]): Replacement[] {
  if (before === undefined) return []
  const removed = before.members
    .filter(
      (member) => member.status === undefined && hasStarted(member) && !members.some(({ id }) => id === member.id),
    )
    .map((member) => planReplacement(before, member))
  return [...(before.replacements ?? []), ...removed]
    .filter((each) => !hasJoined(each, members))
    .slice(-replacementsMax)
}
