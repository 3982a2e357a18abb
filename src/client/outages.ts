/**
 * Reports outages, and their end, to the program.
 *
 * A stream cannot detect every outage: frozen members, and members without a quorum, leave it open and silent. The
 * balancer's probes can, so one `OutageDetector` per client follows them. It sends no request of its own, and runs only
 * while a program has passed a handler. Each cache, registration, election and watch adds its own failures through an
 * `OutageMonitor`, so that its outage ends only once it works again.
 *
 * Time is counted in ticks, so that a blocked event loop is not an outage.
 */
import { errorMessage, toError } from '../base/error-message.ts'
import { Code } from '../rules/errors.ts'
import { must, type OptionRules } from './arguments.ts'
import { AbortScope, createReporter } from './background.ts'
import type { Balancer } from './balancer.ts'
import { DialError, RpcError } from './errors.ts'
import { dataBytesMin } from './health.ts'

export interface OutageOptions {
  /**
   * Called once when the cluster has been unavailable for about six seconds, which is longer than a failover. A cache or a
   * registration that keeps failing for that long, as it does without a permission, counts as an outage too.
   */
  readonly onOutage?: ((error: Error) => void) | undefined
  /** Called once at the end of each reported outage. If either handler returns a promise, the other waits for it. */
  readonly onRecovery?: (() => void) | undefined
}

export const outageRules: OptionRules<OutageOptions> = { onOutage: must.function, onRecovery: must.function }

export interface MonitorOptions extends OutageOptions {
  /** Receives the start of each outage too, and exceptions from the other handlers. */
  readonly onError?: ((error: Error) => void) | undefined
  /** Aborting this signal has the same effect as calling `close()`. */
  readonly signal?: AbortSignal | undefined
}

export const monitorRules: OptionRules<MonitorOptions> = { ...outageRules, onError: must.function, signal: must.signal }

const tickMs = 1000
/** A failover takes up to five seconds, and starts up to one second after the last successful probe. */
const outageTicks = 6

/** Called on each tick, with the current outage of the cluster. */
type Listener = (outage: Error | undefined) => void

export class OutageDetector {
  readonly #balancer: Balancer
  readonly #listeners = new Set<Listener>()
  #timer: NodeJS.Timeout | undefined
  #previous = { healthyProbes: 0, bytesReceived: 0 }
  #silentTicks = 0
  #isConnecting = false
  #dialError: unknown

  constructor(balancer: Balancer) {
    this.#balancer = balancer
  }

  /** Calls the listener until the signal aborts. */
  listen(listener: Listener, signal: AbortSignal): void {
    if (signal.aborted) return
    if (this.#listeners.size === 0) {
      this.#previous = this.#balancer.contact
      this.#silentTicks = 0
      this.#timer = setInterval(() => this.#tick(), tickMs).unref()
    }
    this.#listeners.add(listener)
    signal.addEventListener('abort', () => {
      this.#listeners.delete(listener)
      if (this.#listeners.size === 0) clearInterval(this.#timer)
    })
  }

  #tick(): void {
    const { contact } = this.#balancer
    // On a slow link, a probe waits behind the data.
    const isDownloading = contact.bytesReceived - this.#previous.bytesReceived >= dataBytesMin && !contact.lacksQuorum
    if (contact.healthyProbes > this.#previous.healthyProbes) this.#silentTicks = 0
    else if (!isDownloading) this.#silentTicks++
    this.#previous = contact
    void this.#connect()
    const outage = this.#silentTicks < outageTicks ? undefined : this.#describe(contact.lacksQuorum)
    for (const listener of this.#listeners) listener(outage)
  }

  /** The balancer probes only a link that is in use. Never rejects. */
  async #connect(): Promise<void> {
    if (this.#isConnecting) return
    this.#isConnecting = true
    try {
      await this.#balancer.connect({}, Number.POSITIVE_INFINITY)
      this.#dialError = undefined
    } catch (error) {
      this.#dialError = error
    }
    this.#isConnecting = false
  }

  #describe(lacksQuorum: boolean): Error {
    if (this.#dialError !== undefined) return explainUnavailable(this.#dialError)
    const endpoints = this.#balancer.endpoints.toSorted().join(', ')
    // If the member in use is frozen, others may still respond.
    return unavailable(`no member at ${endpoints} ${lacksQuorum ? 'reaches a quorum' : 'responds with a quorum'}`)
  }
}

/** Calls one set of handlers, until it or its client is closed. */
export class OutageMonitor implements Disposable {
  readonly #options: MonitorOptions
  readonly #scope: AbortScope
  readonly #report: (error: unknown) => void
  #failure: Error | undefined
  #failedTicks = 0
  #isInOutage = false
  #isHandlerRunning = false

  constructor(detector: OutageDetector, options: MonitorOptions, clientClosed: AbortSignal) {
    const { onOutage, onRecovery, onError, signal } = options
    this.#options = options
    this.#scope = new AbortScope(clientClosed, signal)
    this.#report = createReporter('an outage handler', options)
    if (onOutage ?? onRecovery ?? onError) detector.listen((outage) => this.#update(outage), this.#scope.signal)
  }

  /** @internal Records that the monitored work has failed. Unless `noteSuccess` follows in time, that counts as an outage. */
  noteFailure(error: unknown): void {
    this.#failure = toError(error)
  }

  /** @internal */
  noteSuccess(): void {
    this.#failure = undefined
    this.#failedTicks = 0
  }

  close(): void {
    this.#scope.abort()
  }

  [Symbol.dispose](): void {
    this.close()
  }

  #update(clusterOutage: Error | undefined): void {
    const { onOutage, onRecovery } = this.#options
    if (this.#failure !== undefined) this.#failedTicks++
    // A slow `onOutage` must not finish after `onRecovery`. A later tick reports the state at that time.
    if (this.#isHandlerRunning) return
    if (this.#isInOutage) {
      if (clusterOutage !== undefined || this.#failure !== undefined) return
      this.#isInOutage = false
      void this.#runHandler(() => onRecovery?.())
      return
    }
    // One tick later than the detector, which knows the cause better.
    const outage = clusterOutage ?? (this.#failedTicks > outageTicks ? this.#failure : undefined)
    if (outage === undefined) return
    this.#isInOutage = true
    void this.#runHandler(() => onOutage?.(outage))
    if (this.#options.onError !== undefined) this.#report(outage)
  }

  /** Never rejects. */
  async #runHandler(handler: () => unknown): Promise<void> {
    this.#isHandlerRunning = true
    try {
      await handler()
    } catch (error) {
      this.#report(error)
    }
    this.#isHandlerRunning = false
  }
}

/** Moves the reason for a failed connection into the message, where etcd's text says only that a deadline has passed. */
export function explainUnavailable(error: unknown): Error {
  const { cause } = toError(error)
  return unavailable(errorMessage(cause instanceof DialError ? cause : error), { cause: error })
}

function unavailable(reason: string, options?: ErrorOptions): Error {
  return new RpcError(Code.Unavailable, `the cluster is unavailable: ${reason}`, options)
}
