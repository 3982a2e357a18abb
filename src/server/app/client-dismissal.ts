import type { Clock, Timer } from '../../platform/io/clock.ts'
import { isWorthLeaving } from '../../protocols/api/calls/outage.ts'
import type { Dismissal } from '../../protocols/rpc/dismissal.ts'
import type { MemberCondition } from '../member/condition/member-condition.ts'

const roundMs = 1_000
/**
 * A member that still serves closes its connections less often, and rarely once a load balancer has had time to drop it.
 * The clients that remain have no other member, and each new connection costs a TLS handshake.
 */
const whileServing = { earlyRounds: 60, earlyEvery: 5, lateEvery: 30 }

export interface ClientDismissalOptions {
  readonly clock: Pick<Clock, 'every'>
  readonly dismiss: (dismissal: Dismissal) => void
  /** True if the connection has carried a call that needs another member. */
  readonly isStranded: (connection: object) => boolean
}

/**
 * Closes connections gracefully, again and again, while a member's clients are better off elsewhere. A client behind a
 * load balancer has a single connection, and reaches another member only with a new one.
 */
export class ClientDismissal {
  readonly #options: ClientDismissalOptions
  #condition: MemberCondition | undefined
  #timer: Timer | undefined
  #rounds = 0

  constructor(options: ClientDismissalOptions) {
    this.#options = options
  }

  onCondition(condition: MemberCondition): void {
    if (condition.permits.keepsClients || condition !== this.#condition) this.stop()
    this.#condition = condition
    if (!condition.permits.keepsClients) this.#timer ??= this.#options.clock.every(roundMs, () => this.#run(condition))
  }

  stop(): void {
    this.#timer?.cancel()
    this.#timer = undefined
    this.#rounds = 0
  }

  #run({ permits, outage, facts }: MemberCondition): void {
    const { dismiss, isStranded } = this.#options
    const { earlyRounds, earlyEvery, lateEvery } = whileServing
    if (!permits.reads || isWorthLeaving(outage)) dismiss({ selects: () => true, isUrgent: true })
    // Without a quorum a Service has no endpoints, so a client that only reads locally could not connect again.
    else if (outage?.reason === 'CutOff' && outage.stage !== 'brief') dismiss({ selects: isStranded, isUrgent: true })
    // The outage is brief or over, or a stalled member has asked its peers and none of them serves.
    else if (outage !== undefined || facts.slowCause === undefined) return
    else if (++this.#rounds % (this.#rounds <= earlyRounds ? earlyEvery : lateEvery) === 0)
      dismiss({ selects: () => true, isUrgent: false })
  }
}
