/**
 * Detects a disk that hangs without failing.
 *
 * Raft does not need every member's disk, so the cluster continues, and a leader keeps leading because heartbeats,
 * appends and commits do not need its own disk. Only applying on this member blocks, and with it this member's clients.
 * There are two conditions:
 *
 *   stalled    no operation has completed for a long time: this member should not become leader
 *   held back  in addition, a quorum has committed entries that wait for this disk, so another member would serve
 *              clients sooner. If all disks are equally slow, or there is no quorum, no member is held back.
 *
 * Time is counted in ticks instead of clock time. A process that was paused sees the clock jump before it sees its disk
 * completions, and would wrongly blame the disk.
 */

/** The minimum stall threshold. A sync can occasionally take seconds, which is no reason to fail over. */
const minStallThresholdMs = 2_000

/**
 * Returns the stall threshold in ticks. It is at least two election timeouts, the time that followers may need to
 * detect a dead leader.
 */
export function stallThresholdTicks(timing: {
  readonly heartbeatIntervalMs: number
  readonly electionTimeoutMs: number
}): number {
  return Math.ceil(Math.max(minStallThresholdMs, 2 * timing.electionTimeoutMs) / timing.heartbeatIntervalMs)
}

/** This member's log and apply progress. */
export interface DiskPosition {
  readonly commit: number
  /** The last log index that is durable on this member. */
  readonly durable: number
  /** Increases while applying makes progress, even within one long entry. */
  readonly progress: number
  /** True if applying has stopped because of damage, and so does not wait for the disk. */
  readonly isHalted?: boolean
}

/** How long a queue of disk operations has been waiting. See the getters of `DiskStallDetector`. */
export interface DiskWait {
  readonly silentTicks: number
  readonly heldTicks: number
}

const noWait: DiskWait = { silentTicks: 0, heldTicks: 0 }

export class DiskStallDetector {
  readonly #thresholdTicks: number
  /** WAL writes that are being waited for. */
  readonly #log = new PendingDiskWork()
  /** Committed entries being applied. They may wait for value reads or for space in the write-behind buffer. */
  readonly #state = new PendingDiskWork()
  #progress = 0
  #otherLog: () => DiskWait = () => noWait

  /** @param thresholdTicks ticks without progress after which this member is stalled or held back */
  constructor(thresholdTicks: number) {
    this.#thresholdTicks = thresholdTicks
  }

  /** Also reports the waits of a log that is written outside the Raft loop, such as the local log of a region. */
  include(otherLog: () => DiskWait): void {
    this.#otherLog = otherLog
  }

  /** Records the start of a disk operation. `ended` follows unless the disk fails. */
  began(work: 'log' | 'state'): void {
    this.#queueFor(work).begin()
  }

  ended(work: 'log' | 'state'): void {
    this.#queueFor(work).end()
  }

  tick({ commit, durable, progress, isHalted }: DiskPosition): void {
    // A long apply that makes progress is limited by the CPU, not the disk.
    if (progress !== this.#progress || isHalted) this.#state.onProgress()
    this.#progress = progress
    this.#log.tick(commit > durable)
    this.#state.tick(true)
  }

  get thresholdTicks(): number {
    return this.#thresholdTicks
  }

  /** Ticks since the disk last completed an operation, while one is pending. */
  get silentTicks(): number {
    return Math.max(this.#log.silentTicks, this.#state.silentTicks, this.#otherLog().silentTicks)
  }

  /** The part of `silentTicks` during which committed entries were waiting. */
  get heldTicks(): number {
    return Math.max(this.#log.heldTicks, this.#state.heldTicks, this.#otherLog().heldTicks)
  }

  get isStalled(): boolean {
    return this.silentTicks >= this.#thresholdTicks
  }

  get isHeldBack(): boolean {
    return this.heldTicks >= this.#thresholdTicks
  }

  #queueFor(work: 'log' | 'state'): PendingDiskWork {
    return work === 'log' ? this.#log : this.#state
  }
}

/** Tracks a queue of disk operations that complete in order. */
class PendingDiskWork {
  silentTicks = 0
  heldTicks = 0
  #waiting = 0

  begin(): void {
    this.#waiting++
  }

  end(): void {
    this.#waiting--
    this.onProgress()
  }

  onProgress(): void {
    this.silentTicks = 0
    this.heldTicks = 0
  }

  tick(holdsCommitted: boolean): void {
    if (this.#waiting === 0) return
    this.silentTicks++
    if (holdsCommitted) this.heldTicks++
  }
}
