/**
 * Polls all reachable members of a cluster, for `top` and `doctor`.
 *
 * Members come from the member list. If a given endpoint leads to a member, it is preferred over that member's
 * advertised URLs, which may be unreachable from the operator's machine.
 */

import { causeMessage } from '../../../base/error-message.ts'
import { isTransient } from '../../../client/errors.ts'
import type { Client, Member, Members, StatusResponse } from '../../../client/index.ts'
import { MaintenanceService } from '../../../generated/etcdserverpb/maintenance.ts'
import type { MemberReportsResponse } from '../../../generated/keelson/diagnostics.ts'
import { type ClusterView, getMemberDisplayName, type MemberView } from '../../../operations/doctor/cluster-view.ts'
import { isOwnPage, readPeerLinks, readRecentLoad } from '../../../operations/doctor/member-metrics.ts'
import { MetricsText } from '../../../operations/metrics/metrics-text.ts'
import { hasReason, type Reason, RequestError } from '../../../rules/errors.ts'
import { httpGet, type MemberAccess, type MemberHttpResponse } from './member-http.ts'
import { fetchMemberReports, listReportedMembers, withReports } from './member-reports.ts'
import { fetchRegions } from './regions.ts'

interface StatusProbe {
  readonly endpoint: string
  readonly status: StatusResponse
  readonly roundTripMs: number
}

interface FailedProbe {
  readonly trouble: string
  readonly reason?: Reason | undefined
}

export interface ObserverOptions {
  readonly access: MemberAccess
  readonly timeoutMs: number
  /** Also asks the members at the given endpoints for the reports of their peers. */
  readonly asksPeers?: boolean
}

export class ClusterObserver {
  readonly #client: Client
  readonly #endpoints: readonly string[]
  readonly #access: MemberAccess
  readonly #timeoutMs: number
  readonly #asksPeers: boolean
  /** The last member list, used when the endpoint that served it becomes unreachable. */
  #lastMembers: Members | undefined

  constructor(client: Client, endpoints: readonly string[], options: ObserverOptions) {
    this.#client = client
    this.#endpoints = endpoints
    this.#access = options.access
    this.#timeoutMs = options.timeoutMs
    this.#asksPeers = options.asksPeers ?? false
  }

  /** @throws the member list error, if that request has never succeeded */
  async observe(): Promise<ClusterView> {
    const atMs = performance.now()
    const listed = await this.#listMembers().catch((error: unknown) => {
      // A learner does not list the members, but its reports name them.
      if (this.#asksPeers && hasReason(error, 'NotSupportedForLearner')) return undefined
      throw error
    })
    const probes = await Promise.all(this.#endpoints.map((endpoint) => this.#probe(endpoint)))
    const given = probes.filter(isSuccessfulProbe)
    const reports = await this.#fetchReports(given)
    // A gRPC proxy lists proxies as the members, so the reports take precedence.
    const members = reports[0] === undefined ? listed?.members : listReportedMembers(reports[0])
    if (members === undefined) throw new RequestError('NotSupportedForLearner')
    const views = await Promise.all(members.map((member) => this.#observeMember(member, given)))
    const byName = views.toSorted((a, b) => (getMemberDisplayName(a.member) < getMemberDisplayName(b.member) ? -1 : 1))
    const direct = byName.filter(({ status }) => status !== undefined)
    const [read, regions] = await Promise.all([this.#readAlarms(direct), this.#fetchRegions(direct)])
    return {
      atMs,
      clusterId: (reports[0]?.header ?? listed?.header)?.clusterId ?? 0n,
      members: byName.map((view) => withReports(view, reports)),
      endpoints: this.#endpoints.map((endpoint, i) => ({ endpoint, status: undefined, trouble: '', ...probes[i] })),
      ...read,
      regions,
      reachesNoClientUrl: !direct.some((view) => isAtOwnClientUrl(view, members)),
    }
  }

  async #fetchReports(given: readonly StatusProbe[]): Promise<MemberReportsResponse[]> {
    if (!this.#asksPeers) return []
    // A partitioned member may have an outdated member list, so the most advanced member comes first.
    const sources = given.toSorted((a, b) => b.status.raftAppliedIndex - a.status.raftAppliedIndex)
    const responses = await Promise.all(
      sources.map(({ endpoint }) => fetchMemberReports(this.#client, { endpoint, timeoutMs: this.#timeoutMs })),
    )
    return responses.filter((response) => response !== undefined)
  }

  /** Prefers a member that has a leader, because a partitioned member cannot reach the other regions. */
  async #fetchRegions(reachable: readonly MemberView[]): Promise<ClusterView['regions']> {
    const source = reachable.find(({ status }) => status?.leader !== 0n) ?? reachable[0]
    return source && fetchRegions(this.#client, { endpoint: source.endpoint, timeoutMs: this.#timeoutMs })
  }

  async #listMembers(): Promise<Members> {
    try {
      // A serializable read is accurate enough here, and works without a quorum.
      this.#lastMembers = await this.#client.cluster.list({ serializable: true, timeoutMs: this.#timeoutMs })
    } catch (error) {
      if (this.#lastMembers === undefined) throw error
    }
    return this.#lastMembers
  }

  async #observeMember(member: Member, given: readonly StatusProbe[]): Promise<MemberView> {
    const known = given.find(({ status }) => status.header?.memberId === member.id)
    const result = known ?? (await this.#probeAny(member))
    if (!isSuccessfulProbe(result)) {
      const endpoint = member.clientUrls[0] ?? ''
      const noStatus = { status: undefined, roundTripMs: 0, metrics: undefined, http: undefined }
      return { member, endpoint, ...result, ...noStatus }
    }
    const http = await this.#fetchMetrics(result.endpoint)
    const page = http?.status === 200 ? new MetricsText(http.body) : undefined
    const metrics = page !== undefined && isOwnPage(page, member.id) ? page : undefined
    const links = metrics && readPeerLinks(metrics)
    return { member, ...result, trouble: '', metrics, recent: readRecentLoad(metrics), links, http }
  }

  /** Returns the status from the first client URL at which the member itself responds, or the last failure. */
  async #probeAny({ id, clientUrls }: Member): Promise<StatusProbe | FailedProbe> {
    let failure: FailedProbe = { trouble: 'it has not been started yet' }
    for (const endpoint of clientUrls) {
      const result = await this.#probe(endpoint)
      if (!isSuccessfulProbe(result)) failure = result
      // A gRPC proxy is listed without an ID.
      else if (id === 0n || result.status.header?.memberId === id) return result
      else failure = { trouble: `${endpoint} is served by another member` }
    }
    return failure
  }

  async #probe(endpoint: string): Promise<StatusProbe | FailedProbe> {
    const start = performance.now()
    try {
      const options = { endpoint, timeoutMs: this.#timeoutMs }
      const status = await this.#client.call(MaintenanceService.methods.status, { withOrigin: true }, options)
      return { endpoint, status, roundTripMs: performance.now() - start }
    } catch (error) {
      if (!(error instanceof Error)) throw error
      return { trouble: causeMessage(error), reason: error instanceof RequestError ? error.reason : undefined }
    }
  }

  async #fetchMetrics(endpoint: string): Promise<MemberHttpResponse | undefined> {
    try {
      return await httpGet(endpoint, '/metrics', this.#access, this.#timeoutMs)
    } catch (error) {
      // Metrics are optional: without them the view only has less detail.
      if (error instanceof Error) return undefined
      throw error
    }
  }

  /**
   * Lists the alarms, which is a linearizable read in Keelson and in etcd. Unlike a read of a key, it needs no
   * permission on keys, and a replica serves it with its own quorum instead of its source's. One member may be
   * partitioned, so every reachable voter that has a leader is tried.
   */
  async #readAlarms(reachable: readonly MemberView[]): Promise<Pick<ClusterView, 'alarms' | 'linearizableRead'>> {
    const voters = reachable.filter(({ member }) => !member.isLearner)
    const led = voters.filter(({ status }) => status?.leader !== 0n)
    let linearizableRead: ClusterView['linearizableRead']
    for (const { endpoint } of led.length > 0 ? led : voters.slice(0, 1)) {
      try {
        const { alarms } = await this.#client.maintenance.alarms({ endpoint, timeoutMs: this.#timeoutMs })
        return { alarms, linearizableRead: 'succeeded' }
      } catch (error) {
        if (!(error instanceof Error)) throw error
        // A denied request shows nothing about the quorum.
        if (isTransient(error)) linearizableRead = 'failed'
      }
    }
    return { alarms: undefined, linearizableRead }
  }
}

/** A URL that several members advertise belongs to a load balancer. */
function isAtOwnClientUrl({ member, endpoint }: MemberView, members: readonly Member[]): boolean {
  return members.every(({ id, clientUrls }) => clientUrls.includes(endpoint) === (id === member.id))
}

function isSuccessfulProbe(result: StatusProbe | FailedProbe): result is StatusProbe {
  return 'status' in result
}
