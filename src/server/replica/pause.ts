/**
 * Runs the part of a promotion or a demotion during which writes wait.
 *
 * A pause starts with one log entry and ends with one: either the commit or the abort. The commit and the abort are
 * both a compare-and-swap on the replica state's version, so only the first of them takes effect. The leader aborts any
 * pause that no running command owns. That happens when the command fails, or when an earlier leader started the pause.
 */
import { errorMessage } from '../../base/error-message.ts'
import { AbortScope, abortable } from '../../client/background.ts'
import { ReplicaPhase, type ReplicaState } from '../../generated/keelson/replica.ts'
import { isPaused } from '../../state/cluster/replica-state.ts'
import { ReplicaError } from './errors.ts'
import type { LocalCluster } from './local-cluster.ts'

export interface PauseSteps {
  /** The change that starts the pause. */
  readonly begin: Partial<ReplicaState>
  /** Does the work of the pause, and returns the state change that commits it. */
  readonly prepare: (paused: ReplicaState, signal: AbortSignal) => Promise<Partial<ReplicaState>>
  /** 0 means the default. */
  readonly timeoutMs: number
}

/** Shorter than the request timeout, so that waiting writes can still succeed after the pause is aborted. */
const defaultTimeoutMs = 5_000

export class PauseRunner {
  readonly #local: LocalCluster
  /** The state version of the pause that a running command owns. */
  #ownedVersion: number | undefined
  #failure: { readonly version: number; readonly reason: string } | undefined

  constructor(local: LocalCluster) {
    this.#local = local
  }

  /**
   * Resolves with the length of the pause in milliseconds once it is committed.
   * @throws ReplicaError once it is aborted; the signal's reason if the outcome is unknown
   */
  async run(from: ReplicaState, { begin, prepare, timeoutMs }: PauseSteps, signal: AbortSignal): Promise<number> {
    const local = this.#local
    const version = from.version + 1
    const limitMs = timeoutMs || defaultTimeoutMs
    const startMs = local.clock.monotonicMs()
    using scope = new AbortScope(signal)
    const timeout = new ReplicaError(`it did not finish within ${limitMs} ms: try again, or raise --timeout`)
    const timer = local.clock.setTimer(limitMs, () => scope.abort(timeout))
    const steps = async (): Promise<void> => {
      const paused = await local.changeState(from, { ...begin, stopReason: '' })
      scope.signal.throwIfAborted()
      const commit = await prepare(paused, scope.signal)
      scope.signal.throwIfAborted()
      await local.changeState(paused, commit)
    }
    this.#ownedVersion = version
    try {
      signal.throwIfAborted()
      await abortable(steps(), scope.signal)
    } catch (cause) {
      this.#failure = { version, reason: errorMessage(cause) }
      this.#ownedVersion = undefined
      local.notify()
      // The commit may already be proposed, so wait to see whether the commit or the abort is applied.
      await local.waitUntil(() => local.state.version !== version || !isPaused(local.state), { signal })
      const isCommitted = local.state.version === version + 1 && local.state.stopReason === ''
      if (!isCommitted) throw new ReplicaError(describeAbort(begin.phase, errorMessage(cause)), { cause })
    } finally {
      timer.cancel()
      this.#ownedVersion = undefined
    }
    return Math.round(local.clock.monotonicMs() - startMs)
  }

  /** Aborts each pause that has no owner. */
  async abortUnowned(signal: AbortSignal): Promise<never> {
    const local = this.#local
    for (;;) {
      await local.waitUntil(() => isPaused(local.state) && local.state.version !== this.#ownedVersion, { signal })
      const { state } = local
      if (!isPaused(state)) continue
      const reason = this.#failure?.version === state.version ? this.#failure.reason : 'the leader changed'
      const phase = state.phase === ReplicaPhase.FENCING ? ReplicaPhase.FOLLOWING : ReplicaPhase.FEEDING
      await local.changeState(state, { phase, stopReason: describeAbort(state.phase, reason) })
    }
  }
}

function describeAbort(phase: ReplicaPhase | undefined, reason: string): string {
  return `the ${phase === ReplicaPhase.FENCING ? 'promotion' : 'demotion'} was aborted: ${reason}`
}
