/** Chooses the member of the remote cluster that requests go to, and finds the addresses of all its members. */
import { hexId } from '../../base/bytes.ts'
import { errorMessage } from '../../base/error-message.ts'
import { AbortScope } from '../../client/background.ts'
import { ClusterService } from '../../generated/etcdserverpb/cluster.ts'
import { MaintenanceService } from '../../generated/etcdserverpb/maintenance.ts'
import { type Clock, sleep } from '../../platform/io/clock.ts'
import type { Network } from './connection.ts'
import { isAccessDenied, NotSent } from './errors.ts'
import { type OwnStreamCounts, RemoteMember } from './remote-member.ts'

export interface RemoteClusterOptions {
  readonly endpoints: readonly string[]
  /** The ID that the cluster must have, or 0n for any. */
  readonly clusterId: () => bigint
  /** Further URLs of the same cluster, for when none of the endpoints responds. */
  readonly memberUrls?: () => readonly string[]
  /** Called once per outage, when no URL works. */
  readonly onOutage?: (error: NotSent) => void
  /** Returns an error's message, with the remedy if there is one. */
  readonly explain?: (error: unknown) => string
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

/** How long the endpoints may take to respond before the fallback URLs are tried too. */
const headStartMs = 500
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
   * If it stalls while another member has a quorum, its connection is closed.
   * @throws NotSent with the failure of each endpoint
   */
  async member(): Promise<RemoteMember> {
    if (this.#current?.connection.isReady) return this.#current
    this.#choosing ??= this.#replaceShared().finally(() => {
      this.#choosing = undefined
    })
    return this.#choosing
  }

  /** Like `member`, on a connection that the caller owns and disposes of. */
  openDedicated(responseBytesMax: number): Promise<RemoteMember> {
    return this.#choose(responseBytesMax)
  }

  /**
   * Opens a separate connection to one endpoint, and checks it with a linearizable read. The caller disposes of it.
   * @throws NotSent
   */
  async connect(endpoint: string, responseBytesMax?: number): Promise<RemoteMember> {
    const member = await this.#open(endpoint, responseBytesMax)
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
      throw new NotSent(`${endpoint}: ${this.#explain(cause)}`, { cause })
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

  #explain(error: unknown): string {
    return (this.#options.explain ?? errorMessage)(error)
  }

  async #open(endpoint: string, responseBytesMax?: number): Promise<RemoteMember> {
    const connection = await this.network.connect(endpoint, responseBytesMax)
    return new RemoteMember(endpoint, connection, this.ownStreamCounts, this.#options.clock)
  }

  async #identify(endpoint: string) {
    using member = await this.#open(endpoint)
    return { endpoint, ...(await member.call(MaintenanceService.methods.status, {})) }
  }

  async #replaceShared(): Promise<RemoteMember> {
    this.#current?.[Symbol.dispose]()
    this.#current = await this.#choose()
    if (this.#closed) this.#current[Symbol.dispose]()
    return this.#current
  }

  async #choose(responseBytesMax?: number): Promise<RemoteMember> {
    const failure = this.#failure
    if (failure !== undefined && this.#options.clock.monotonicMs() < failure.untilMs) throw failure.error
    const errors: unknown[] = []
    const isDenied = (): boolean => errors.some((error) => error instanceof NotSent && isAccessDenied(error.cause))
    using scope = new AbortScope()
    const preferred = this.#connectToAny(this.endpoints, responseBytesMax, scope)
    // The fallback URLs start after the endpoints have failed, or have had a head start, because a member may hang.
    const fallback = async (): Promise<RemoteMember> => {
      await Promise.race([Promise.allSettled([preferred]), sleep(this.#options.clock, headStartMs, scope.signal)])
      return this.#connectToAny(scope.signal.aborted || isDenied() ? [] : this.fallbackUrls, responseBytesMax, scope)
    }
    const record = (cause: unknown): never => {
      errors.push(...(cause instanceof AggregateError ? cause.errors : [cause]))
      throw cause
    }
    const member = await Promise.any([preferred.catch(record), fallback().catch(record)]).catch(() => undefined) // `errors` has the causes
    if (member !== undefined) {
      this.#failure = undefined
      member.connection.monitor(() =>
        [...this.endpoints, ...this.fallbackUrls].filter((url) => url !== member.endpoint),
      )
      return member
    }
    const text = errors.map(errorMessage).join('; ')
    const error = new NotSent(text, { cause: new AggregateError(errors, text) })
    if (this.#failure === undefined && !this.#closed) this.#options.onOutage?.(error)
    this.#failure = {
      error,
      untilMs: this.#options.clock.monotonicMs() + (isDenied() ? deniedCacheMs : failureCacheMs),
    }
    throw error
  }

  /** Tries all URLs at once. The first that works aborts `race`, and later ones are closed. */
  #connectToAny(
    urls: readonly string[],
    responseBytesMax: number | undefined,
    race: AbortScope,
  ): Promise<RemoteMember> {
    return Promise.any(
      urls.map(async (url) => {
        const member = await this.connect(url, responseBytesMax)
        if (race.signal.aborted) {
          member[Symbol.dispose]()
          throw new NotSent(`${url} responded after another member`)
        }
        race.abort()
        return member
      }),
    )
  }
}

/** True for a Unix socket, a loopback host and a wildcard host. */
function isSameMachineUrl(url: string): boolean {
  return /^(unixs?:|https?:\/\/(localhost|127\.[\d.]+|0\.0\.0\.0|\[::1?\])?(:|\/|$))/i.test(url)
}
