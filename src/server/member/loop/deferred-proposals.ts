/**
 * Holds forwarded proposals that this leader cannot accept yet, because they wait for the next group commit, or
 * because it is transferring leadership or has too many uncommitted bytes. The proposals are kept only while this
 * member leads in the same term. After that, their senders resend them to the next leader.
 */
import { totalDataBytes } from '../../../consensus/raft/entry.ts'
import { limits } from '../limits.ts'
import type { TracedMessage } from '../tracing/traced-message.ts'

export class DeferredProposals {
  #deferred: { readonly message: TracedMessage; readonly term: number }[] = []
  #bytes = 0
  /** Metric: messages dropped because the queue was full. */
  dropped = 0

  get bytes(): number {
    return this.#bytes
  }

  get isEmpty(): boolean {
    return this.#deferred.length === 0
  }

  defer(message: TracedMessage, term: number): void {
    const bytes = totalDataBytes(message.entries)
    // An empty queue accepts a message of any size, because the largest request exceeds the bound.
    if (!this.isEmpty && this.#bytes + bytes > limits.deferredProposals.bound) {
      this.dropped++
      return
    }
    this.#bytes += bytes
    this.#deferred.push({ message, term })
  }

  /** Empties the queue and returns the messages deferred in `term`. */
  take(term: number): TracedMessage[] {
    const deferred = this.#deferred
    this.#deferred = []
    this.#bytes = 0
    return deferred.filter((each) => each.term === term).map(({ message }) => message)
  }
}
