/** A change of users or roles, as far as it matters to an open stream. */
export interface AccessChange {
  /** False if the change can only add read access. */
  readonly mayRevoke: boolean
  /** False if the user's credentials and permissions are certainly the same as before. */
  concerns(username: string): boolean
}

/** Authentication was enabled, or any user may have changed. */
export const changeOfAllUsers: AccessChange = { mayRevoke: true, concerns: () => true }

/** Tells open streams of each change, before the next log entry is applied. The subscriptions outlive a snapshot install, as watches do. */
export class AccessChanges {
  readonly #listeners = new Set<(change: AccessChange) => void>()

  /** Returns the function that unsubscribes. */
  subscribe(listener: (change: AccessChange) => void): () => void {
    this.#listeners.add(listener)
    return () => void this.#listeners.delete(listener)
  }

  publish(change: AccessChange): void {
    for (const listener of this.#listeners) listener(change)
  }
}
