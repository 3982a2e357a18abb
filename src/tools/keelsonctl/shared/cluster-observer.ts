/**
 * Polls all reachable members of a cluster, for `top` and `doctor`.
 *
 * Members come from the member list. If a given endpoint leads to a member, it is preferred over that member's
 * advertised URLs, which may be unreachable from the operator's machine.
 */

import { causeMessage } from '../../../base/error-message.ts'
import type { AlarmMember, Client, Member, Members, StatusResponse } from '../../../client/index.ts'
import { type ClusterView, getMemberDisplayName, type MemberView } from '../../../operations/doctor/cluster-view.ts'
import { readRecentLoad } from '../../../operations/doctor/member-metrics.ts'
import { MetricsText } from '../../../operations/metrics/metrics-text.ts'
import { httpGet, type MemberAccess, type MemberHttpResponse } from './member-http.ts'
import { fetchRegions } from './regions.ts'

interface StatusProbe {
  readonly endpoint: string
  readonly status: StatusResponse
  readonly roundTripMs: number
}

export class ClusterObserver {
  readonly #client: Client
  readonly #endpoints: readonly string[]
  readonly #access: MemberAccess
  readonly #timeoutMs: number
  /** The last member list, used when the endpoint that served it becomes unreachable. */
  #lastMembers: Members | undefined

  constructor(client: Client, endpoints: readonly string[], options: { access: MemberAccess; timeoutMs: number }) {
    this.#client = client
    this.#endpoints = endpoints
    this.#access = options.access
    this.#timeoutMs = options.timeoutMs
  }

  /** @throws the member list error, if that request has never succeeded */
  async observe(): Promise<ClusterView> {
    const atMs = performance.now()
    const { header, members } = await this.#listMembers()
    const given = await Promise.all(this.#endpoints.map((endpoint) => this.#probe(endpoint)))
    const views = await Promise.all(
      members.map((member) => this.#observeMember(member, given.filter(isSuccessfulProbe))),
    )
    const byName = views.toSorted((a, b) => (getMemberDisplayName(a.member) < getMemberDisplayName(b.member) ? -1 : 1))
    const [alarms, regions] = await Promise.all([this.#fetchAlarms(byName), this.#fetchRegions(byName)])
    return { atMs, clusterId: header.clusterId, members: byName, alarms, regions }
  }

  /** Prefers a member that has a leader, because a partitioned member cannot reach the other regions. */
  async #fetchRegions(views: readonly MemberView[]): Promise<ClusterView['regions']> {
    const reachable = views.filter(({ status }) => status !== undefined)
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
    const result = known ?? (await this.#probeAny(member.clientUrls))
    if (!isSuccessfulProbe(result)) {
      const endpoint = member.clientUrls[0] ?? ''
      const noStatus = { status: undefined, roundTripMs: 0, metrics: undefined, http: undefined }
      return { member, endpoint, trouble: result, ...noStatus }
    }
    const http = await this.#fetchMetrics(result.endpoint)
    const metrics = http?.status === 200 ? new MetricsText(http.body) : undefined
    return { member, ...result, trouble: '', metrics, recent: readRecentLoad(metrics), http }
  }

  /** Returns the status from the first endpoint that responds, or the reason why none did. */
  async #probeAny(endpoints: readonly string[]): Promise<StatusProbe | string> {
    let trouble = 'it has not been started yet'
    for (const endpoint of endpoints) {
      const result = await this.#probe(endpoint)
      if (isSuccessfulProbe(result)) return result
      trouble = result
    }
    return trouble
  }

  async #probe(endpoint: string): Promise<StatusProbe | string> {
    const start = performance.now()
    try {
      const status = await this.#client.maintenance.status({ endpoint, timeoutMs: this.#timeoutMs })
      return { endpoint, status, roundTripMs: performance.now() - start }
    } catch (error) {
      if (!(error instanceof Error)) throw error
      return causeMessage(error)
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

  async #fetchAlarms(views: readonly MemberView[]): Promise<readonly AlarmMember[] | undefined> {
    const [reachable] = views.filter(({ status }) => status !== undefined)
    if (reachable === undefined) return undefined
    try {
      const { endpoint } = reachable
      return (await this.#client.maintenance.alarms({ endpoint, timeoutMs: this.#timeoutMs })).alarms
    } catch (error) {
      // Listing alarms goes through the Raft log, so it fails without a quorum.
      if (error instanceof Error) return undefined
      throw error
    }
  }
}

function isSuccessfulProbe(result: StatusProbe | string): result is StatusProbe {
  return typeof result !== 'string'
}
