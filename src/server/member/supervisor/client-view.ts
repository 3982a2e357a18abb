import type { Member } from '../member.ts'

/**
 * Decides which member the clients see. A repaired state can be older than the one that it replaces, so the new member
 * stays hidden until it has applied as much as its predecessor. No client then sees the member go back.
 */
export class ClientView {
  /** Undefined from the start of a swap until the new member has caught up. */
  current: Member | undefined
  /** Set in that time. The predecessor still holds the watch streams, and supplies response headers and limits. */
  #hidden: { readonly predecessor: Member; readonly over: Promise<void>; readonly end: () => void } | undefined

  get latest(): Member | undefined {
    return this.current ?? this.#hidden?.predecessor
  }

  get installing(): Promise<void> | undefined {
    return this.#hidden?.over
  }

  hide(): void {
    if (this.current === undefined) return
    const { promise: over, resolve: end } = Promise.withResolvers<void>()
    this.#hidden = { predecessor: this.current, over, end }
    this.current = undefined
  }

  /** Returns false if the member is still behind its predecessor. */
  tryToShow(member: Member): boolean {
    const earlier = this.#hidden?.predecessor.machine
    if (member.machine.appliedIndex < (earlier?.appliedIndex ?? 0)) return false
    // The predecessor's watches need the keys.
    if (earlier !== undefined && member.machine.store.loadFailure !== undefined) return false
    this.current = member
    this.#hidden?.end()
    this.#hidden = undefined
    // The streams must be judged by the new users before they get the new events.
    if (earlier !== undefined) member.auth.onStateReplaced()
    earlier?.hub.moveStreamsTo(member.machine.hub)
    return true
  }
}
