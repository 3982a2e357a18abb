/**
 * The leader's confirmed reads that wait for offered entries, which a follower may have committed and shown to a client.
 *
 * Normally the leader commits those entries a moment later. If the followers' disks stall, it does not, but then no
 * follower has committed them either. Heartbeat responses therefore report how far each log is durable, and a read is
 * released once the reports show that nothing beyond the leader's commit index was committed when the read arrived.
 *
 * A follower does not report its commit index instead: a restart can lower that below an entry that a client has seen.
 */
import type { Core } from '../core.ts'
import type { Index, MemberId } from '../entry.ts'
import type { Message } from '../message.ts'
import type { ConfirmedRead, ReadRequest } from '../read-index.ts'

export interface StorageReport {
  /** The heartbeat round that the report responds to. */
  readonly round: number
  readonly stored: Index
}

export class HeldReads {
  readonly respond: (read: ReadRequest, index: Index) => void
  readonly #core: Core
  #reads: ConfirmedRead[] = []
  readonly #reports = new Map<MemberId, StorageReport>()

  constructor(core: Core, respond: (read: ReadRequest, index: Index) => void) {
    this.#core = core
    this.respond = respond
  }

  add(read: ConfirmedRead): void {
    this.#reads.push(read)
  }

  /** A member with early commit off sends no report. */
  onHeartbeatResponse({ from, context, stored }: Message): void {
    if (stored > 0) this.#reports.set(from, { round: Number(context), stored })
  }

  /** Responds to the reads that the commit index now covers. */
  release(): void {
    if (this.#reads.length === 0) return
    const { committed } = this.#core.log
    const reads = this.#reads
    this.#reads = []
    for (const read of reads) {
      if (read.index <= committed || this.#earlyCommitBound(read) <= committed) this.respond(read, committed)
      else this.#reads.push(read)
    }
  }

  #earlyCommitBound(read: ConfirmedRead): Index {
    const storedAtMost = (id: MemberId): Index => this.storedAtMost(this.#reports.get(id), read)
    return this.#core.leadership?.offers?.earlyCommitBound(storedAtMost) ?? read.index
  }

  /** Only a report from after the read's arrival is a bound. Without one, the member may have stored every offered entry. */
  storedAtMost(report: StorageReport | undefined, read: ConfirmedRead): Index {
    return report !== undefined && report.round >= read.round ? report.stored : read.index
  }
}
