/**
 * The leader grants terminating members permission to stop, one after another. Otherwise several members that receive
 * SIGTERM together would each assume that the others stay up.
 */
import { checkTemporaryLeave, type VoterActivity } from '../../consensus/raft/quorum-guard.ts'

/** A request expires after this long: the member has exited or no longer wants to restart. */
const requestTtlMs = 5_000
/** A permit expires after this long. By then the member has exited and shows as disconnected. */
const permitTtlMs = 30_000

export class RestartPermits {
  readonly #nowMs: () => number
  readonly #connectedSinceMs: (id: bigint) => number | undefined
  readonly #requestedAtMs = new Map<bigint, number>()
  readonly #granted = new Map<bigint, number>()

  /** @param connectedSinceMs returns when a member connected, or undefined if it is disconnected */
  constructor(nowMs: () => number, connectedSinceMs: (id: bigint) => number | undefined) {
    this.#nowMs = nowMs
    this.#connectedSinceMs = connectedSinceMs
  }

  /** Returns the reason that the member must keep running, or undefined if the permit is granted. */
  requestPermit(id: bigint, activity: VoterActivity): string | undefined {
    const now = this.#nowMs()
    this.#requestedAtMs.set(id, now)
    for (const [other, at] of this.#requestedAtMs) if (now - at > requestTtlMs) this.#requestedAtMs.delete(other)
    for (const [other, at] of this.#granted) if (this.#isPermitFinished(other, at, now)) this.#granted.delete(other)
    const leaving = new Set([...this.#requestedAtMs.keys(), ...this.#granted.keys()].filter((other) => other !== id))
    // A member that is waiting for a permit keeps running, so normally only permit holders count as leaving. But if all
    // active voters want to stop, waiting would not help, so they all count as leaving and the permit is granted.
    const allLeaving = [...activity.active].every((voter) => voter === id || leaving.has(voter))
    const rejection = checkTemporaryLeave(activity, id, allLeaving ? leaving : new Set(this.#granted.keys()))
    if (rejection === undefined) this.#granted.set(id, now)
    return rejection
  }

  /** True if the member has reconnected since the permit was granted, or the permit has expired. */
  #isPermitFinished(id: bigint, grantedMs: number, nowMs: number): boolean {
    const since = this.#connectedSinceMs(id)
    return (since !== undefined && since > grantedMs) || nowMs - grantedMs > permitTtlMs
  }
}
