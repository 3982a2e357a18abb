import { assertCount } from '../../../base/bookkeeping.ts'
import { type Entry, isConfChange } from '../../../consensus/raft/entry.ts'
import type { Message } from '../../../consensus/raft/message.ts'
import type { LogWrite } from '../../../consensus/raft/storage.ts'
import { isStateDamage } from '../../../storage/engine/damage.ts'
import type { EntrySpans } from '../tracing/entry-spans.ts'
import { memoryBytes } from './catch-up-appends.ts'
import type { ConsensusOptions } from './consensus-options.ts'
import type { DiskStallDetector } from './disk-stall-detector.ts'
import type { Outbox } from './outbox.ts'

export interface StorageLoop {
  readonly disk: DiskStallDetector
  readonly outbox: Outbox
  /** Runs `step` outside a loop iteration, then processes the core's Ready. */
  readonly resume: (step: () => void) => void
  /** Tells the core whether it may campaign. */
  readonly updateCandidacy: () => void
  readonly onDiskFailure: (error: unknown) => void
}

function isFastVote({ type }: Message): boolean {
  return type === 'MsgFastVote'
}

/** Stores the Raft core's writes and applies its committed entries, and tells the core when either is done. */
export class StorageWork {
  /** The memory of the entries that were appended while the member may not apply them. */
  unappliedBytes = 0
  readonly #options: ConsensusOptions
  readonly #loop: StorageLoop
  /** Batches of committed entries in order. They wait while `#applying` is true. */
  readonly #toApply: (readonly Entry[])[] = []
  #applying = false
  #appendsInFlight = 0
  /** The term and vote in the latest write. */
  #written: { readonly term: number; readonly vote: bigint }
  /** Resolves when the latest write that needs a sync is durable. */
  #lastSync: Promise<void> = Promise.resolve()
  /** Wakes `settled` when some work completes. */
  #onWorkDone: () => void = () => undefined

  constructor(options: ConsensusOptions, loop: StorageLoop) {
    this.#options = options
    this.#loop = loop
    this.#written = options.raftLog.durableState
    options.condition.listen(() => this.#onWorkDone())
  }

  get #spans(): EntrySpans | undefined {
    return this.#options.spans?.entries
  }

  /** Resolves when no work is in flight. It ignores the work that a disk failure or a halt has left unfinished. */
  async settled(): Promise<void> {
    const { condition } = this.#options
    while ((this.#appendsInFlight > 0 || (this.#applying && !condition.isHalted)) && !condition.is('diskFailed')) {
      await new Promise<void>((resolve) => {
        this.#onWorkDone = resolve
      })
    }
  }

  /**
   * A write that only advances the commit index is not synced, because a member learns that index again after a crash.
   * Its replies still wait for the earlier writes, which they may acknowledge. A fast vote is the exception: the
   * leader relies on the commit index that it reports.
   */
  append(write: LogWrite): void {
    const { condition, log, node, observe, nowMs } = this.#options
    const { entries, slots, hardState, replies } = write
    // Every vote and acknowledgement is a reply of a write.
    if (!condition.permits.votes) return
    if (!condition.permits.applies && entries.length > 0) this.unappliedBytes += memoryBytes(write)
    const { term, vote } = hardState ?? this.#written
    const changesTermOrVote = term !== this.#written.term || vote !== this.#written.vote
    const mustSync = entries.length > 0 || slots.length > 0 || changesTermOrVote || replies.some(isFastVote)
    if (hardState !== undefined) this.#written = hardState
    this.#appendsInFlight++
    if (mustSync) this.#loop.disk.began('log')
    const startMs = nowMs()
    const appends = this.#spans?.onAppend(entries)
    const written = log.append({ entries, slots, hardState, mustSync })
    if (mustSync) this.#lastSync = written
    else written.catch(this.#loop.onDiskFailure)
    // Wait on the log's own promise, so that completions run in the order of the writes.
    this.#lastSync.then(
      () => {
        this.#appendsInFlight--
        assertCount('appends in flight', this.#appendsInFlight)
        if (mustSync) this.#onDiskCompletion('log')
        if (entries.length > 0) observe?.onWork('append', (nowMs() - startMs) / 1000)
        if (appends !== undefined) this.#spans?.onDurable(appends, entries, log.lastFlush)
        this.#loop.resume(() => {
          this.#deliver(replies)
          node.onDurable(write)
        })
        this.#onWorkDone()
      },
      (error: unknown) => {
        this.#appendsInFlight--
        this.#loop.onDiskFailure(error)
      },
    )
  }

  apply(entries: readonly Entry[]): void {
    this.#toApply.push(entries)
    this.#applyNext()
  }

  #applyNext(): void {
    while (!this.#applying && this.#options.condition.permits.applies) {
      const entries = this.#toApply.shift()
      if (entries === undefined) return
      const { apply, node, observe, nowMs } = this.#options
      observe?.onApplyBatch(entries.length)
      const startMs = nowMs()
      this.#spans?.onApply(entries)
      const pending = entries.some(isConfChange) ? this.#applyOnceDurable(entries) : apply(entries)
      if (pending === undefined) {
        observe?.onWork('apply', (nowMs() - startMs) / 1000)
        this.#spans?.onApplied()
        node.onApplied(entries)
        continue
      }
      this.#applying = true
      this.#loop.disk.began('state')
      pending.then(
        () => {
          this.#applying = false
          this.#onDiskCompletion('state')
          observe?.onWork('apply', (nowMs() - startMs) / 1000)
          this.#spans?.onApplied()
          this.#loop.resume(() => {
            node.onApplied(entries)
            this.#applyNext()
          })
          this.#onWorkDone()
        },
        (error: unknown) => {
          // The batch is partly applied, so `#applying` stays set and blocks the later ones.
          if (isStateDamage(error)) return this.#loop.onDiskFailure(error)
          this.#applying = false
          this.#options.onFatal(error)
          this.#onWorkDone()
        },
      )
    }
  }

  /**
   * Syncs the commit index before applying a membership change. The commit index is normally not synced on its own. But
   * a removed member exits once the change is applied. If this member then restarted with an older commit index, it
   * would return to the old configuration and wait for the removed member's vote.
   */
  #applyOnceDurable(entries: readonly Entry[]): Promise<void> {
    const { log, apply } = this.#options
    // After a disk failure nothing more is applied, and `settled` does not wait for this promise.
    return new Promise<void>((resolve) => {
      log.append({ entries: [], mustSync: true }).then(resolve, this.#loop.onDiskFailure)
    }).then(() => apply(entries))
  }

  /** Steps the replies to this member, and sends the others. */
  #deliver(replies: readonly Message[]): void {
    const own = this.#options.memberId
    let toPeers: Message[] | undefined
    for (const reply of replies) {
      if (reply.to === own) this.#options.node.step(reply)
      else {
        toPeers ??= []
        toPeers.push(reply)
      }
    }
    if (toPeers !== undefined) this.#loop.outbox.send(toPeers)
  }

  /**
   * Updates the core's stall flag before the replies are stepped, because one of them may be the vote that wins an
   * election.
   */
  #onDiskCompletion(work: 'log' | 'state'): void {
    this.#loop.disk.ended(work)
    this.#loop.updateCandidacy()
  }
}
