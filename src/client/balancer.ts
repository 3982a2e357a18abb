/**
 * Owns the links, and knows which one is in use. Every call and stream is sent on that link, and follows when it is
 * replaced. Only a call that names its endpoint is exempt.
 *
 * A link is probed once per second while it is in use, and also before its use if there is a choice of endpoints. Calls
 * pay nothing for this except setting a flag. A single endpoint may be a load balancer, or a name with several addresses,
 * so its alternative is a new connection to the same endpoint.
 */
import { setImmediate as immediate, setTimeout as pause } from 'node:timers/promises'
import { AbortScope, abortable, withDeadline } from './background.ts'
import { dial } from './dial.ts'
import { checkLink, findOtherMember, selectLink, type Verdict } from './health.ts'
import { Link } from './link.ts'
import { type CallOptions, type ClientOptions, defaultDialTimeoutMs, parseEndpointList } from './options.ts'
import { ProbeToken, Survey } from './probe.ts'
import { SpareLink } from './spare-link.ts'
import { drainCalls, expireForwardedCalls, moveCalls } from './stranded-calls.ts'
import type { UsedAddresses } from './used-addresses.ts'

const checkIntervalMs = 1000
/**
 * The pauses before the first checks, while the term is unknown and a leader change could go unnoticed. A probe learns
 * the term only after the client has logged in. With one endpoint they are skipped, so that a short program sends no probe.
 */
const earlyIntervalsMs = [0, 200, 400]
/** How long a check continues after the last call, so that a program whose calls time out quickly fails over too. */
const lingerMs = 3000
/**
 * A link that cannot connect for this long is replaced. While packets are dropped, the kernel retries a TCP handshake with
 * pauses of up to a minute, so the link would not notice that the network has returned.
 */
const redialMsMin = 2000
/** While calls fail on the only endpoint, this many checks in a row look for another member, and then one in this many. */
const searchChecks = 5

/** What the probes have found so far. */
export interface Contact {
  /** Counts the probes that reached a quorum. */
  readonly healthyProbes: number
  /** The bytes that the link in use has delivered. */
  readonly bytesReceived: number
  /** True if the latest check found that the member in use fails its probes, or passes only those that need no quorum. */
  readonly lacksQuorum: boolean
}

export class Balancer {
  readonly #options: ClientOptions
  readonly #dialTimeoutMs: number
  readonly #failsOver: boolean
  readonly #closed: AbortSignal
  readonly #token: ProbeToken
  readonly #usedAddresses: UsedAddresses
  readonly #links = new Map<string, Link>()
  /** Endpoints in the order in which they are to be tried. */
  #order: string[]
  #current: Link | undefined
  /** True if a call has failed on the current link, so that further calls must wait for a selection. */
  #hasFailed = false
  /** True if the member in use has failed a call since the last check. */
  #hasRejected = false
  /** The number of consecutive checks that followed such a failure. */
  #rejectedChecks = 0
  #isHealthy = false
  #healthyProbes = 0
  #lacksQuorum = (): boolean => false
  /** Aborts when the current link is replaced. */
  #tenure: AbortScope
  /** The selection in progress, shared by all calls that start during it. */
  #selecting: Promise<Link> | undefined
  /** The Raft term that the latest probe reported. */
  #term = 0
  #earlyChecks = 0
  #wasUsed = false
  #isMonitoring = false

  /** @param token returns the token for probes, without logging in */
  constructor(
    options: ClientOptions,
    closed: AbortSignal,
    token: () => string | undefined,
    { failsOver, usedAddresses }: { readonly failsOver: boolean; readonly usedAddresses: UsedAddresses },
  ) {
    this.#usedAddresses = usedAddresses
    this.#options = options
    this.#failsOver = failsOver
    this.#dialTimeoutMs = options.dialTimeoutMs ?? defaultDialTimeoutMs
    this.#closed = closed
    this.#token = new ProbeToken(token)
    this.#order = parseEndpointList(options.endpoints, options.tls)
    this.#tenure = new AbortScope(closed)
    closed.addEventListener('abort', () => {
      for (const link of this.#links.values()) link.close()
      this.#links.clear()
    })
  }

  get endpoints(): readonly string[] {
    return this.#order
  }

  /** True if the latest probe of the current link found a quorum. */
  get isHealthy(): boolean {
    return this.#isHealthy
  }

  get contact(): Contact {
    const bytesReceived = this.#current?.bytesReceived ?? 0
    return { healthyProbes: this.#healthyProbes, bytesReceived, lacksQuorum: this.#lacksQuorum() }
  }

  setEndpoints(endpoints: readonly string[] | string): void {
    const order = parseEndpointList(endpoints, this.#options.tls)
    // Report invalid TLS options here, because the monitor has no caller to report them to.
    if (this.#current !== undefined && !this.#closed.aborted) for (const endpoint of order) this.#linkTo(endpoint)
    this.#order = order
    for (const [endpoint, link] of this.#links) {
      if (this.#order.includes(endpoint)) continue
      this.#links.delete(endpoint)
      link.close()
      moveCalls(link)
    }
    if (this.#current?.isBusy) this.#noteUse()
  }

  /** Returns the link on which a call must be sent now, or undefined if the call must `connect` first. */
  pick({ endpoint }: CallOptions): Link | undefined {
    const link = endpoint === undefined ? this.#current : this.#links.get(endpoint)
    if (link === undefined || !link.isReady) return undefined
    if (endpoint !== undefined) return link
    if (this.#hasFailed) return undefined
    this.#noteUse()
    return link
  }

  /**
   * Waits for the link on which a call must be sent.
   * @param deadlineMs a deadline on the `performance.now` clock, which applies if it is earlier than the dial timeout
   * @throws RequestError DeadlineExceeded, or the signal's reason
   */
  async connect(options: CallOptions, deadlineMs: number): Promise<Link> {
    const { endpoint, signal } = options
    signal?.throwIfAborted()
    this.#closed.throwIfAborted()
    const picked = this.pick(options)
    if (picked !== undefined) return picked
    if (endpoint !== undefined) return this.#dial([endpoint], signal, deadlineMs)
    // The shared selection has no deadline, so it would not explain why this call could not connect.
    if (deadlineMs !== Number.POSITIVE_INFINITY) await this.#dial(this.#order, signal, deadlineMs)
    // Start the dial timeout only after the caller has synchronously started all its calls.
    this.#selecting ??= immediate()
      .then(() => this.#select())
      .finally(() => {
        this.#selecting = undefined
      })
    return withDeadline(abortable(this.#selecting, signal), deadlineMs)
  }

  /** Records that a call has failed on the link. Further calls prefer any other healthy endpoint. */
  leave(link: Link): void {
    if (link !== this.#current) return
    this.#hasFailed = true
    this.#hasRejected ||= link.isReady
    this.#demote(link.endpoint)
  }

  #demote(endpoint: string): void {
    if (this.#order.includes(endpoint)) this.#order = [...this.#order.filter((each) => each !== endpoint), endpoint]
  }

  #dial(endpoints: readonly string[], signal?: AbortSignal, deadlineMs = Number.POSITIVE_INFINITY): Promise<Link> {
    const options = { dialTimeoutMs: this.#dialTimeoutMs, deadlineMs, signal, closed: this.#closed }
    return dial(endpoints, (endpoint) => this.#linkTo(endpoint), options)
  }

  async #select(): Promise<Link> {
    const first = await this.#dial(this.#order)
    // The endpoint was removed during the dial.
    if (!this.#order.includes(first.endpoint)) return this.#select()
    const links = this.#order.map((endpoint) => this.#linkTo(endpoint))
    using survey = new Survey({ token: this.#token, signal: this.#closed, linearizable: true })
    const failed = this.#hasFailed ? this.#current : undefined
    const verdict =
      links.length === 1 ? { link: first, reading: survey.read(first) } : await selectLink(survey, links, first, failed)
    // The endpoints have changed or the client was closed in the meantime.
    if (verdict.link.isClosed) return this.#select()
    this.#apply(verdict)
    this.#noteUse()
    return verdict.link
  }

  #noteUse(): void {
    this.#wasUsed = true
    if (!this.#isMonitoring && this.#failsOver) void this.#monitor() // never rejects
  }

  async #monitor(): Promise<void> {
    this.#isMonitoring = true
    do {
      const isEarly = this.#term === 0 && this.#order.length > 1
      const intervalMs = (isEarly ? earlyIntervalsMs[this.#earlyChecks++] : undefined) ?? checkIntervalMs
      await pause(intervalMs, undefined, { ref: false })
      this.#wasUsed = false
      if (this.#current !== undefined && !this.#current.isClosed) await this.#check(this.#current)
    } while (!this.#closed.aborted && (this.#wasUsed || this.#current?.isBusy))
    this.#isMonitoring = false
  }

  async #check(link: Link): Promise<void> {
    let neededUntilMs = performance.now() + lingerMs
    const isNeeded = (): boolean => {
      if (this.#wasUsed || link.isBusy) neededUntilMs = performance.now() + lingerMs
      this.#wasUsed = false
      return !link.isClosed && performance.now() < neededUntilMs
    }
    using survey = new Survey({ token: this.#token, signal: this.#tenure.signal, linearizable: true })
    using local = new Survey({ token: this.#token, signal: this.#tenure.signal, linearizable: false })
    using spare = new SpareLink(survey, () => new Link(link.endpoint, this.#options, this.#usedAddresses))
    const alternatives = {
      spare: () => spare.get(),
      others: () => this.#order.filter((each) => each !== link.endpoint).map((each) => this.#linkTo(each)),
    }
    this.#lacksQuorum = () => survey.read(link).state === 'unhealthy' || local.read(link).state === 'healthy'
    let verdict = await checkLink(survey, local, link, alternatives, isNeeded)
    // A member that had lost its leader has explained the failed calls, and has recovered.
    if (this.#isSearchDue() && verdict?.link === link && !verdict.reading.hasLostLeader) {
      verdict = await findOtherMember(survey, verdict, spare.get())
    }
    if (verdict === undefined || link !== this.#current || link.isClosed || verdict.link.isClosed) return
    if (verdict.link === link) this.#observe(verdict, link)
    else this.#apply(verdict, spare.take())
  }

  /** Call it once per check. With several endpoints, a failed call has caused a selection already. */
  #isSearchDue(): boolean {
    const count = this.#hasRejected && this.#order.length === 1 ? this.#rejectedChecks + 1 : 0
    this.#rejectedChecks = count
    this.#hasRejected = false
    return count > 0 && (count < searchChecks || count % searchChecks === 0)
  }

  /** @param spare a second connection to the endpoint that was in use, which the balancer now owns */
  #apply(verdict: Verdict, spare?: Link): void {
    const previous = this.#current
    this.#current = verdict.link
    this.#hasFailed = false
    this.#observe(verdict, previous)
    if (previous === undefined || previous === verdict.link || previous.isClosed) return
    this.#hasRejected = false
    this.#tenure.abort()
    this.#tenure = new AbortScope(this.#closed)
    if (previous.endpoint !== verdict.link.endpoint) this.#demote(previous.endpoint)
    // The previous connection may be dead without having been closed, so it is never used again.
    const successor = spare ?? new Link(previous.endpoint, this.#options, this.#usedAddresses)
    this.#links.set(previous.endpoint, successor)
    previous.close()
    moveCalls(previous)
    void drainCalls(previous, successor, { token: this.#token, signal: this.#closed }) // never rejects
  }

  /** @param used the link on which calls were sent before this verdict */
  #observe({ reading }: Verdict, used: Link | undefined): void {
    this.#isHealthy = reading.state === 'healthy'
    if (!this.#isHealthy) return
    this.#healthyProbes++
    const isNewTerm = this.#term !== 0 && reading.term !== 0 && reading.term !== this.#term
    this.#term = reading.term || this.#term
    if (used !== undefined && (isNewTerm || reading.hasLostLeader)) expireForwardedCalls(used)
  }

  #linkTo(endpoint: string): Link {
    // A dial that was scheduled before the client was closed must not open a new connection.
    this.#closed.throwIfAborted()
    let link = this.#links.get(endpoint)
    if (link === undefined || link.hasDialedFor(Math.max(redialMsMin, this.#dialTimeoutMs))) {
      link?.close()
      link = new Link(endpoint, this.#options, this.#usedAddresses)
      this.#links.set(endpoint, link)
    }
    return link
  }
}
