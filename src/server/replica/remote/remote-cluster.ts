/** Chooses the member of the remote cluster that requests go to, and finds the addresses of all its members. */
import { hexId } from '../../../base/bytes.ts'
import { ClusterService } from '../../../generated/etcdserverpb/cluster.ts'
import { MaintenanceService } from '../../../generated/etcdserverpb/maintenance.ts'
import type { Clock } from '../../../platform/io/clock.ts'
import { NotSent } from '../errors.ts'
import type { Network } from './connection.ts'
import { explainRemoteError, isAccessDenied, type OwnStreamCounts, RemoteMember } from './remote-member.ts'

export interface RemoteClusterOptions {
  readonly endpoints: readonly string[]
  /** The ID that the cluster must have, or 0n for any. */
  readonly clusterId: () => bigint
  /** Further URLs of the same cluster, for when none of the endpoints responds. */
  readonly memberUrls?: () => readonly string[]
  /** Called once per outage, when no URL works. */
  readonly onOutage?: (error: NotSent) => void
  readonly network: Network
  readonly clock: Clock
}

export interface MemberAddress {
  readonly id: bigint
  readonly name: string
  /** Undefined if no URL leads to this member. */
  readonly endpoint: string | undefined
  readonly isLeader: boolean
  readonly isLearner: boolean
}

/** After all endpoints have failed, requests fail for this long without another attempt. */
const failureCacheMs = 100
/** Replaces `failureCacheMs` after a failed login, because each login costs the remote member a password hash. */
const deniedCacheMs = 3_000

export class RemoteCluster implements Disposable {
  readonly endpoints: readonly string[]
  readonly network: Network
  readonly ownStreamCounts: OwnStreamCounts = { watches: 0, keepAlives: 0, keepAlivesStarted: 0 }
  readonly #options: RemoteClusterOptions
  #current: RemoteMember | undefined
  #choosing: Promise<RemoteMember> | undefined
  #failure: { readonly error: NotSent; readonly untilMs: number } | undefined
  #closed = false

  constructor(options: RemoteClusterOptions) {
    this.#options = options
    this.endpoints = options.endpoints
    this.network = options.network
  }

  /** The known URLs of the cluster other than its endpoints. */
  get fallbackUrls(): readonly string[] {
    return (this.#options.memberUrls?.() ?? []).filter((url) => !this.endpoints.includes(url))
  }

  [Symbol.dispose](): void {
    this.#closed = true
    this.#current?.[Symbol.dispose]()
  }

  /**
   * Returns the member that all requests share. It belongs to the expected cluster and had a quorum when it was chosen.
   * @throws NotSent with the failure of each endpoint
   */
  async member(): Promise<RemoteMember> {
    if (this.#current?.connection.isReady) return this.#current
    const failure = this.#failure
    if (failure !== undefined && this.#options.clock.monotonicMs() < failure.untilMs) throw failure.error
    this.#choosing ??= this.#choose().finally(() => {
      this.#choosing = undefined
    })
    return this.#choosing
  }

  /**
   * Opens a separate connection to one endpoint, and checks it with a linearizable read. The caller disposes of it.
   * @throws NotSent
   */
  async connect(endpoint: string): Promise<RemoteMember> {
    const member = await this.#open(endpoint)
    try {
      await member.readRevision()
      const expected = this.#options.clusterId()
      if (expected !== 0n && member.clusterId !== expected) {
        throw new Error(`it belongs to cluster ${hexId(member.clusterId)} instead of ${hexId(expected)}`)
      }
      if (this.#closed) throw new Error('the connection is no longer needed')
      return member
    } catch (cause) {
      member[Symbol.dispose]()
      throw new NotSent(`${endpoint}: ${explainRemoteError(cause)}`, { cause })
    }
  }

  /**
   * Finds a working URL for each started member. Advertised URLs are preferred, because a configured endpoint may be a
   * load balancer. The configured endpoints are tried too, because the advertised URLs may be reachable only inside the
   * remote cluster's network.
   */
  async locateMembers(): Promise<MemberAddress[]> {
    const shared = await this.member()
    const { members } = await shared.call(ClusterService.methods.memberList, {})
    // etcd advertises localhost by default. On this machine, that URL may reach an unrelated etcd with the same default
    // IDs.
    const isUsable = (url: string): boolean =>
      members.length > 1 && (!isSameMachineUrl(url) || isSameMachineUrl(shared.endpoint))
    const advertised = members.flatMap(({ clientUrls }) => clientUrls.filter(isUsable))
    const urls = [...new Set([...advertised, ...this.endpoints])]
    const results = await Promise.allSettled(urls.map((url) => this.#identify(url)))
    const found = results.flatMap((result) => (result.status === 'fulfilled' ? [result.value] : []))
    return members
      .filter(({ clientUrls }) => clientUrls.length > 0)
      .map(({ id, name, isLearner }) => {
        const own = found.find(({ header }) => header?.clusterId === shared.clusterId && header.memberId === id)
        return { id, name, isLearner, endpoint: own?.endpoint, isLeader: own?.leader === id }
      })
  }

  async #open(endpoint: string): Promise<RemoteMember> {
    return new RemoteMember(endpoint, await this.network.connect(endpoint), this.ownStreamCounts, this.#options.clock)
  }

  async #identify(endpoint: string) {
    using member = await this.#open(endpoint)
    return { endpoint, ...(await member.call(MaintenanceService.methods.status, {})) }
  }

  async #choose(): Promise<RemoteMember> {
    this.#current?.[Symbol.dispose]()
    const errors: unknown[] = []
    const isDenied = (): boolean => errors.some((error) => error instanceof NotSent && isAccessDenied(error.cause))
    for (const urls of [this.endpoints, this.fallbackUrls]) {
      try {
        this.#current = await this.#connectToAny(isDenied() ? [] : urls)
        this.#failure = undefined
        if (this.#closed) this.#current[Symbol.dispose]()
        return this.#current
      } catch (cause) {
        errors.push(...(cause instanceof AggregateError ? cause.errors : [cause]))
      }
    }
    const error = new NotSent(errors.map(explainRemoteError).join('; '), { cause: errors[0] })
    if (this.#failure === undefined && !this.#closed) this.#options.onOutage?.(error)
    this.#failure = {
      error,
      untilMs: this.#options.clock.monotonicMs() + (isDenied() ? deniedCacheMs : failureCacheMs),
    }
    throw error
  }

  /** Tries all URLs at once, and keeps the first that works. */
  #connectToAny(urls: readonly string[]): Promise<RemoteMember> {
    let chosen: RemoteMember | undefined
    return Promise.any(
      urls.map(async (url) => {
        const member = await this.connect(url)
        chosen ??= member
        if (member !== chosen) member[Symbol.dispose]()
        return chosen
      }),
    )
  }
}

/** True for a Unix socket, a loopback host and a wildcard host. */
function isSameMachineUrl(url: string): boolean {
  return /^(unixs?:|https?:\/\/(localhost|127\.[\d.]+|0\.0\.0\.0|\[::1?\])?(:|\/|$))/i.test(url)
}
