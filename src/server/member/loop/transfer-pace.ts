/**
 * Slows the transfers of snapshots and of the log on disk while they delay commits. No I/O.
 *
 * A transfer competes with writes for the CPU, the disk and the link, and the commit latency shows all three. The pause after
 * each chunk grows while that latency is well above its value before the transfer, and shrinks otherwise. Without commits,
 * as in an idle cluster or one whose quorum needs the receiver, a transfer runs at full speed.
 *
 * The latency may have risen for another reason, so two limits make every transfer finish: a longest pause, and twice the speed
 * at which the log grows. The log that is written meanwhile must also be kept until the end, so a transfer stops pausing long
 * before that log runs out of room.
 */
const MiB = 1024 * 1024
const pauseMsPerMiBMax = 200
/** The share of the log's room that may be written before a transfer stops pausing. The rest is for its remainder. */
const shareOfRoom = 1 / 4
const toleratedFactor = 2
const toleratedExtraMs = 5
/** The time constants of the two averages. */
const recentMs = 300
const usualMs = 10_000
/** The last commit, or the last read of the log, says nothing about the present after this long. */
const idleMs = 1_000

export interface PacedTransfer {
  /** Returns how long to pause after a chunk. */
  onSent(bytes: number): number
  end(): void
}

export class TransferPace {
  readonly #nowMs: () => number
  readonly #logBytes: () => number
  #latency: { recentMs: number; usualMs: number; atMs: number } | undefined
  #transfers = 0
  /** The reads of the log on disk count as one transfer, whose last pause ends at `resumeMs`. */
  #catchUp: { readonly transfer: PacedTransfer; resumeMs: number } | undefined

  /** @param logBytes counts the bytes written to the log */
  constructor(nowMs: () => number, logBytes: () => number) {
    this.#nowMs = nowMs
    this.#logBytes = logBytes
  }

  onCommitted(latencyMs: number): void {
    const atMs = this.#nowMs()
    this.#endIdleCatchUp(atMs)
    this.#latency ??= { recentMs: latencyMs, usualMs: latencyMs, atMs }
    const latency = this.#latency
    const elapsedMs = Math.min(atMs - latency.atMs, recentMs)
    latency.atMs = atMs
    latency.recentMs += ((latencyMs - latency.recentMs) * elapsedMs) / recentMs
    if (this.#transfers === 0) latency.usualMs += ((latencyMs - latency.usualMs) * elapsedMs) / usualMs
  }

  /** @param roomBytes how much log may be written before the transfer is in vain, or 0 if that is unknown */
  begin(roomBytes: () => number): PacedTransfer {
    const firstLogBytes = this.#logBytes()
    let sentBytes = 0
    let pauseMsPerMiB = 0
    this.#transfers++
    return {
      onSent: (bytes) => {
        const share = bytes / MiB
        sentBytes += bytes
        pauseMsPerMiB = this.#areCommitsDelayed()
          ? Math.min(pauseMsPerMiBMax, (pauseMsPerMiB + share) * 1.5 ** share)
          : pauseMsPerMiB * 0.9 ** share
        const writtenBytes = this.#logBytes() - firstLogBytes
        const canWait = sentBytes >= 2 * writtenBytes && writtenBytes < shareOfRoom * roomBytes()
        return canWait && this.#isBusy() ? Math.floor(pauseMsPerMiB * share) : 0
      },
      end: () => {
        this.#transfers--
      },
    }
  }

  /** Returns how long a read of the log on disk must wait. Reads overlap, so each also waits for the pauses of earlier ones. */
  beforeLogRead(bytes: number): number {
    const nowMs = this.#nowMs()
    this.#endIdleCatchUp(nowMs)
    // The log needs no room, because a member that receives it faster than it grows needs less and less of it.
    this.#catchUp ??= { transfer: this.begin(() => Number.POSITIVE_INFINITY), resumeMs: nowMs }
    const catchUp = this.#catchUp
    catchUp.resumeMs = Math.max(nowMs, catchUp.resumeMs) + catchUp.transfer.onSent(bytes)
    return catchUp.resumeMs - nowMs
  }

  #endIdleCatchUp(nowMs: number): void {
    if (this.#catchUp === undefined || nowMs - this.#catchUp.resumeMs < idleMs) return
    this.#catchUp.transfer.end()
    this.#catchUp = undefined
  }

  #isBusy(): boolean {
    return this.#latency !== undefined && this.#nowMs() - this.#latency.atMs < idleMs
  }

  #areCommitsDelayed(): boolean {
    const { recentMs = 0, usualMs = 0 } = this.#latency ?? {}
    return this.#isBusy() && recentMs > toleratedFactor * usualMs + toleratedExtraMs
  }
}
