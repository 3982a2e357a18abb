/**
 * Clients that continuously write and read, and record the results.
 *
 * Each client uses one member until a call fails, or for a few dozen calls, and then moves to the next. The checkers
 * allow for calls without a response, which may or may not have taken effect.
 */
import { setTimeout as pause } from 'node:timers/promises'
import { type Connect, connectPlain, type TestClient } from '../client.ts'
import { withDeadline } from '../deadline.ts'
import type { SeededEntropy } from '../simulated/entropy.ts'

/** A client moves on after one in this many calls, so that clients do not all gather on one member. */
const movesOneOf = 50
/** Pause after a failed call, so that a member that is down is not called in a tight loop. */
const failedPauseMs = 20

/** Timeout for each call. */
export const callMs = 3_000

/** The context of one client's next call. */
export interface WorkloadCall {
  readonly client: number
  readonly connection: Pick<TestClient, 'call'>
  /** A string that is unique to this call. */
  readonly unique: string
}

/** One kind of calls, and their recorded history. */
export interface Workload {
  readonly name: string
  /** Makes one call and records it. If the outcome is unknown, records that and rejects. */
  call(turn: WorkloadCall): Promise<void>
  /** Number of recorded operations. */
  readonly count: number
  /** Returns a description of the linearizability violation, or undefined if there is none. */
  problem(): string | undefined
}

export interface LoadOptions {
  readonly endpoints: () => readonly string[]
  readonly connect?: Connect
  readonly clients: number
  readonly entropy: SeededEntropy
  readonly workloads: readonly Workload[]
  /** Throttles each client to one call in this interval. All clients wait for the same instant, so their calls still overlap. */
  readonly beatMs?: number
  /** Each client pauses for a random time below this between calls, so that only some writes overlap. */
  readonly pauseMs?: number
}

export class Load {
  readonly #options: LoadOptions
  calls = 0
  /** Calls that were rejected or whose outcome is unknown. */
  failures = 0
  /** The violation that stopped the load, if any. */
  wrong: unknown
  #running: Promise<unknown> | undefined
  #stopped = false

  constructor(options: LoadOptions) {
    this.#options = options
  }

  start(): void {
    this.#running = Promise.all(Array.from({ length: this.#options.clients }, (_, client) => this.#run(client)))
    // `stop` also throws this error.
    this.#running.catch((error: unknown) => {
      this.wrong = error
    })
  }

  /** @throws any violation that a workload detected while running */
  async stop(): Promise<void> {
    this.#stopped = true
    if (this.#running !== undefined) await withDeadline('the last requests finish', this.#running)
  }

  async #run(client: number): Promise<void> {
    const { endpoints, connect = connectPlain, entropy, workloads, beatMs = 0, pauseMs = 0 } = this.#options
    let turn = client
    let connection: TestClient | undefined
    for (let i = 0; !this.#stopped; i++) {
      const all = endpoints()
      connection ??= connect(all[turn % all.length] ?? '')
      const workload = workloads[entropy.below(workloads.length)]
      if (beatMs > 0) await pause(beatMs - (performance.now() % beatMs))
      if (pauseMs > 0) await pause(entropy.below(pauseMs))
      this.calls++
      try {
        await workload?.call({ client, connection, unique: `${client}.${i}` })
        if (entropy.below(movesOneOf) > 0) continue
      } catch (error) {
        if (error instanceof HistoryViolation) throw error
        // Any other error means an unknown outcome. The checkers decide whether the cluster behaved correctly.
        this.failures++
        await pause(failedPauseMs)
      }
      connection[Symbol.dispose]()
      connection = undefined
      turn++
    }
    connection?.[Symbol.dispose]()
  }
}

/** A response that violates the store's guarantees. */
export class HistoryViolation extends Error {
  override readonly name = 'HistoryViolation'
}
