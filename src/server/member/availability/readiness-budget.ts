/** Shorter than the timeouts of kubeadm's startup probe and of `helm --wait`. */
export const unreadyMsMax = 180_000
const refillMs = 300_000

/**
 * Limits for how long a member that still serves fails its readiness check. A StatefulSet's rolling update, a disruption
 * budget and a startup probe all wait for readiness, and a disk may stay slow forever.
 */
export class ReadinessBudget {
  #unreadyMs = 0
  #readyMs = 0

  get isSpent(): boolean {
    return this.#unreadyMs >= unreadyMsMax
  }

  /** @param isReady whether the member's condition permits readiness */
  pass(ms: number, isReady: boolean): void {
    this.#readyMs = isReady ? this.#readyMs + ms : 0
    if (!isReady) this.#unreadyMs += ms
    else if (this.#readyMs >= refillMs) this.#unreadyMs = 0
  }
}
