/**
 * Asks members whether they can serve requests.
 *
 * A probe is a member list that requires a leader. Every etcd release serves that call, and it touches no key. Its
 * linearizable form succeeds only if the member reaches a quorum. Members check the token last, so a rejected token
 * proves as much as a response.
 */

import { ClusterService } from '../generated/etcdserverpb/cluster.ts'
import { Code, type Reason, RequestError } from '../rules/errors.ts'
import { AbortScope } from './background.ts'
import { codeOf, isUnavailable } from './errors.ts'
import type { Header } from './header.ts'
import type { Link } from './link.ts'
import { createMetadata } from './metadata.ts'
import { sendUnary } from './unary-call.ts'

/** The latest result of the probes of one link. */
export interface Reading {
  readonly state: 'pending' | 'healthy' | 'unhealthy'
  /** The member's Raft term, or 0 if the response did not include it. */
  readonly term: number
  /** The member that responded, or 0 if the response did not name it. */
  readonly memberId: bigint
  /** True if any probe of this survey found that the member had lost its leader. */
  readonly hasLostLeader: boolean
  /** True if the member is a learner, which rejects most calls with an error that is not retried. */
  readonly isLearner: boolean
}

/** The client's token, until a member rejects it. Probes never log in, and etcd logs a warning for each invalid token. */
export class ProbeToken {
  readonly #read: () => string | undefined
  #rejected: string | undefined

  constructor(read: () => string | undefined) {
    this.#read = read
  }

  get value(): string | undefined {
    const token = this.#read()
    return token === this.#rejected ? undefined : token
  }

  reject(token: string | undefined): void {
    if (token === this.#read()) this.#rejected = token
  }
}

export interface SurveyOptions {
  readonly token: ProbeToken
  /** Ends the survey. */
  readonly signal: AbortSignal
  /** If false, a healthy member responds and has a leader, but may not reach a quorum. */
  readonly linearizable: boolean
}

const pending: Reading = { state: 'pending', term: 0, memberId: 0n, hasLostLeader: false, isLearner: false }
/** A probe is sent even if earlier ones are pending, because a member rejects only new calls when it loses its leader. */
const repeatMs = 400
const probeTimeoutMs = 5000
export const pollMs = 100
/** A longer wait means that this process was paused, which is not the fault of any member. */
export const countedWaitMsMax = 250
const unfitReasons: ReadonlySet<Reason> = new Set(['NotSupportedForLearner', 'NotCapable', 'Corrupt'])

/** Probes a set of links repeatedly, until it is disposed of. */
export class Survey implements Disposable {
  readonly #options: SurveyOptions
  readonly #scope: AbortScope
  readonly #readings = new WeakMap<Link, Reading>()
  readonly #timers = new Map<Link, NodeJS.Timeout>()
  #wake = (): void => {}
  #elapsedMs = 0

  constructor(options: SurveyOptions) {
    this.#options = options
    this.#scope = new AbortScope(options.signal)
    this.#scope.signal.addEventListener('abort', () => this.#wake())
  }

  /** For how long the survey has waited, not counting pauses of this process. */
  get elapsedMs(): number {
    return this.#elapsedMs
  }

  /** Starts to probe the link, unless it is being probed already. */
  add(link: Link): void {
    if (this.#readings.has(link)) return
    this.#readings.set(link, pending)
    const probe = (): void => void this.#probe(link) // never rejects
    this.#timers.set(link, setInterval(probe, repeatMs))
    probe()
  }

  read(link: Link): Reading {
    return this.#readings.get(link) ?? pending
  }

  /** Waits for the next result, but only briefly. Returns false if the survey has ended. */
  async next(): Promise<boolean> {
    const startMs = performance.now()
    await new Promise<void>((resolve) => {
      const timer = setTimeout(resolve, pollMs)
      this.#wake = () => {
        clearTimeout(timer)
        resolve()
      }
    })
    this.#elapsedMs += Math.min(performance.now() - startMs, countedWaitMsMax)
    return !this.#scope.signal.aborted
  }

  [Symbol.dispose](): void {
    for (const timer of this.#timers.values()) clearInterval(timer)
    this.#scope.abort()
  }

  async #probe(link: Link): Promise<void> {
    if (this.#scope.signal.aborted) return
    if (link.isClosed) {
      clearInterval(this.#timers.get(link))
      this.#timers.delete(link)
      return this.#record(link, 'unhealthy')
    }
    const { linearizable } = this.#options
    const token = this.#options.token.value
    using scope = new AbortScope(this.#scope.signal)
    try {
      const { header } = await sendUnary(
        link,
        ClusterService.methods.memberList,
        { linearizable },
        {
          metadata: createMetadata(true, token),
          deadlineMs: performance.now() + probeTimeoutMs,
          signal: scope.signal,
          recovery: 'none',
          patientUntilMs: 0,
        },
      )
      this.#record(link, 'healthy', header)
    } catch (error) {
      const reason = error instanceof RequestError ? error.reason : undefined
      if (reason === 'InvalidAuthToken') this.#options.token.reject(token)
      // A timeout says nothing new, because later probes have been sent since.
      if (reason === 'DeadlineExceeded' || reason === 'Canceled') return
      const isUnfit = isUnavailable(error) || codeOf(error) === Code.Internal || (reason && unfitReasons.has(reason))
      this.#record(link, isUnfit ? 'unhealthy' : 'healthy', undefined, reason)
    }
  }

  #record(link: Link, state: Reading['state'], header?: Header, reason?: Reason): void {
    const { raftTerm: term = 0, memberId = 0n } = header ?? {}
    const hasLostLeader = reason === 'NoLeader' || reason === 'LeaderChanged' || this.read(link).hasLostLeader
    this.#readings.set(link, { state, term, memberId, hasLostLeader, isLearner: reason === 'NotSupportedForLearner' })
    this.#wake()
  }
}
