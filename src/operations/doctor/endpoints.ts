/** Accounts for each endpoint that `doctor` was given, because a client with the same list uses all of them. */
import { hexId } from '../../base/bytes.ts'
import type { StatusResponse } from '../../generated/etcdserverpb/maintenance.ts'
import { type EndpointView, isDirectlyReachable } from './cluster-view.ts'
import type { Evidence } from './evidence.ts'
import { clusterFinding, type Finding } from './finding.ts'

const check = 'endpoints'

interface Responding {
  readonly endpoint: string
  readonly status: StatusResponse
}

/** Clusters that began with the same flags have equal IDs, but different origins. */
function isSameCluster(one: StatusResponse, other: StatusResponse): boolean {
  if (one.header?.clusterId !== other.header?.clusterId) return false
  if (one.origin === undefined || other.origin === undefined || one.origin.id === other.origin.id) return true
  // For stored data: at their first start on data from before 0.6, the members of one cluster can briefly adopt different origins.
  const mayBeUpgrading = [one, other].every(({ origin }) => origin?.kind === 'adopted')
  return mayBeUpgrading && one.header?.memberId !== other.header?.memberId && one.leader === other.leader
}

/** Groups the endpoints that respond, in their given order. */
export function groupByCluster(views: readonly Pick<EndpointView, 'endpoint' | 'status'>[]): Responding[][] {
  const groups: Responding[][] = []
  for (const { endpoint, status } of views) {
    if (status === undefined) continue
    const group = groups.find((known) => known.every((each) => isSameCluster(each.status, status)))
    if (group === undefined) groups.push([{ endpoint, status }])
    else if (!group.some((each) => each.endpoint === endpoint)) group.push({ endpoint, status })
  }
  return groups
}

/** The other checks assume one cluster, so this finding replaces theirs. */
export function findSplit({ view }: Pick<Evidence, 'view'>): Finding | undefined {
  const direct = view.members.filter(({ reportedBy }) => reportedBy === undefined)
  const groups = groupByCluster([...(view.endpoints ?? []), ...direct])
  if (groups.length < 2) return undefined
  const finding = `${groups.length} separate clusters respond: ${groups.map(describeCluster).join('; ')}`
  const advice =
    'a client with these endpoints writes to different stores. If the list is wrong, correct it, and check each cluster on its own. ' +
    'Otherwise a member has started without its volume or has founded its own cluster: save a snapshot of each cluster, ' +
    'then follow docs/runbooks.md#wrong-data-directory'
  return clusterFinding(check, 'critical', finding, advice)
}

function describeCluster(group: readonly Responding[]): string {
  const { header, origin } = group[0]?.status ?? {}
  const since = origin && `, origin ${origin.id}, ${origin.kind} since ${new Date(origin.timeMs).toISOString()}`
  const names = group.map(({ endpoint }) => endpoint).join(', ')
  return `${names} (cluster ${hexId(header?.clusterId ?? 0n)}${since ?? ''}, revision ${header?.revision})`
}

/** Reports the endpoints that no member's finding covers. */
export function endpoints({ view: { endpoints: given = [], members } }: Evidence): readonly Finding[] {
  const reported = members
    .flatMap((view) => (isDirectlyReachable(view) ? [] : view.member.clientUrls))
    .map(withoutScheme)
  return given.flatMap(({ endpoint, status, trouble }) => {
    if (status === undefined) {
      if (reported.includes(withoutScheme(endpoint))) return []
      const advice = 'start the member at that address, or remove the endpoint from the list'
      return clusterFinding(check, 'warning', `${endpoint} returns no status: ${trouble}`, advice)
    }
    const id = status.header?.memberId ?? 0n
    // A gRPC proxy is listed without an ID.
    if (members.some(({ member }) => member.id === id || member.id === 0n)) return []
    const advice = 'if it was removed, stop it, and remove the endpoint from the list'
    return clusterFinding(check, 'warning', `${endpoint} is served by ${hexId(id)}, which is not a member`, advice)
  })
}

function withoutScheme(url: string): string {
  return url.replace(/^\w+:\/\//, '')
}
