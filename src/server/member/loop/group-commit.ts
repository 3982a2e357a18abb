/**
 * Group commit for the whole cluster: while the leader's log has several uncommitted entries, new proposals wait, and are then
 * appended together.
 *
 * Each append costs every member a message in each direction, an fsync and several thread wake-ups, whatever its size.
 * Under load that is more than the entries themselves cost. Waiting adds little latency, because the next entries would
 * wait for the running fsync anyway.
 *
 * Under a light load, a wait would add most of a round trip to a write and save only one append. So a proposal never
 * waits behind fewer than `groupCommitEntries` entries, and never beyond `groupCommitDelayMs` after the previous append.
 * Appends are therefore still pipelined over a long link or to a slow disk.
 */
import type { Timer } from '../../../platform/io/clock.ts'
import type { ConsensusOptions } from './consensus-options.ts'

export const groupCommitDelayMs = 5
export const groupCommitEntries = 3
/** With this much data held or in flight, the cost of an append is negligible, and pipelining matters more. */
export const groupCommitBytes = 256 * 1024

type GroupCommitOptions = Pick<ConsensusOptions, 'node' | 'nowMs' | 'setTimer' | 'groupsCommits'>

export class GroupCommit {
  readonly #options: GroupCommitOptions
  readonly #release: () => void
  /** The last index of the previous append. */
  #lastIndex = 0
  #deadlineMs = Number.NEGATIVE_INFINITY
  /** Set while proposals wait. */
  #timer: Timer | undefined

  /** @param release submits the proposals that have waited */
  constructor(options: GroupCommitOptions, release: () => void) {
    this.#options = options
    this.#release = release
  }

  /** Called after proposals have been submitted to the core. */
  onSubmitted(): void {
    const { node, nowMs, groupsCommits } = this.#options
    if (!groupsCommits()) return
    const { role, lastIndex } = node.basicStatus()
    if (role !== 'leader' || lastIndex === this.#lastIndex) return
    this.#lastIndex = lastIndex
    this.#deadlineMs = nowMs() + groupCommitDelayMs
  }

  /**
   * Returns true if the caller should hold its proposals until `release` is called. Otherwise, it must submit all that
   * it holds.
   * @param pendingBytes the size of the held proposals, and of this member's own that are not applied yet
   */
  shouldHold(pendingBytes: number): boolean {
    const { node, nowMs, setTimer } = this.#options
    const { role, commit } = node.basicStatus()
    // Once proposals wait, they wait for the whole append.
    const entriesMin = this.#timer === undefined ? groupCommitEntries : 1
    const isInFlight = role === 'leader' && this.#lastIndex - commit >= entriesMin
    const remainingMs = isInFlight && pendingBytes < groupCommitBytes ? this.#deadlineMs - nowMs() : 0
    if (remainingMs <= 0) {
      this.cancel()
      return false
    }
    this.#timer ??= setTimer(remainingMs, () => this.#endWait())
    return true
  }

  /** Called after each step of the core. */
  onCommitted(commit: number): void {
    if (this.#timer !== undefined && commit >= this.#lastIndex) this.#endWait()
  }

  cancel(): void {
    this.#timer?.cancel()
    this.#timer = undefined
  }

  #endWait(): void {
    this.cancel()
    this.#deadlineMs = Number.NEGATIVE_INFINITY
    this.#release()
  }
}
