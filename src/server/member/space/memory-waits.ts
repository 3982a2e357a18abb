/**
 * Holds the requests that lack memory which a compaction would free. Such a request is the only reason for which
 * `--compact-to-fit` removes recent revisions before a limit is nearly reached.
 *
 * The first compaction for a request frees only what it lacks. Concurrent writes can take that memory again, so each further
 * one frees a margin too, which grows with the shortfall.
 */

import type { Call } from '../../../protocols/api/calls/member-port.ts'
import { HistoryHoldsMemory } from '../../../resources/memory-shortage.ts'
import { RequestError } from '../../../rules/errors.ts'
import type { RequestOp } from '../../../state/mvcc/types/requests.ts'
import { requestTimeoutMs } from '../member-config.ts'
import type { MemberParts } from '../member-parts.ts'
import type { WaitingRequest } from './fit-survey.ts'
import { type MemoryNeed, takeTurn } from './memory-guard.ts'

export type MemoryWaitParts = Pick<MemberParts, 'config' | 'clock' | 'machine' | 'memory' | 'resources'>

/** A request that has been rejected for lack of memory. Its caller must have the permission for it. */
export interface RejectedRequest {
  readonly op: RequestOp
  readonly call: Call
  /** True if the response cannot be read while it is sent. */
  readonly isSentWhole: boolean
}

interface Wait extends WaitingRequest {
  readonly call: Call
  readonly untilMs: number
  need: MemoryNeed
  marginBytes: number
  surveyed?: { readonly compactRevision: number; readonly atMs: number }
}

/** A request stops waiting this long before its deadline, so that its client learns the cause. */
const responseMarginMs = 500
/** A survey that led to no compaction, for example because of a watcher, is repeated after this time. */
const resurveyMs = 500

export class MemoryWaits {
  readonly #parts: MemoryWaitParts
  readonly #mayCompact: () => boolean
  /** The callback resumes the request, with true if it fits now. */
  readonly #waits = new Map<Wait, (fits: boolean) => void>()
  #isStopped = false

  /** @param mayCompact false if no compaction can be due for the memory budget */
  constructor(parts: MemoryWaitParts, mayCompact: () => boolean) {
    this.#parts = parts
    this.#mayCompact = mayCompact
  }

  /**
   * Calls `attempt` each time that the request fits, until it no longer throws `HistoryHoldsMemory`.
   * @throws the latest rejection if no compaction frees the memory in time
   */
  async retry<Result>(
    first: HistoryHoldsMemory,
    { op, call, isSentWhole }: RejectedRequest,
    attempt: () => Result | Promise<Result>,
  ): Promise<Result> {
    const { config, clock, memory, resources } = this.#parts
    const untilMs = Math.min(
      clock.monotonicMs() + requestTimeoutMs(config.electionTimeoutMs),
      (call.deadlineMs ?? Number.POSITIVE_INFINITY) - responseMarginMs,
    )
    const need = { heapBytes: 0, totalBytes: 0 }
    const wait: Wait = { call, untilMs, need, marginBytes: 0, revisionMax: findRevisionMax(op) }
    for (let rejection = first; ;) {
      if (!this.#mayCompact() || clock.monotonicMs() >= untilMs) throw rejection
      // The rejection comes from one check. No history may be removed for a request that a later check rejects anyway.
      const measured = await memory.measureNeed(op, isSentWhole, () => takeTurn(resources, call))
      wait.need = { ...measured, totalBytes: Math.max(measured.totalBytes, rejection.totalBytes) }
      const fits = !this.#isStopped && (await new Promise<boolean>((resume) => this.#waits.set(wait, resume)))
      if (this.#isStopped || call.canceled) throw new RequestError(this.#isStopped ? 'Stopped' : 'Canceled')
      if (!fits) throw rejection
      try {
        return await attempt()
      } catch (error) {
        if (!(error instanceof HistoryHoldsMemory)) throw error
        rejection = error
      }
    }
  }

  /** Call periodically, after the memory pool has been resized. */
  tick(): void {
    const { clock, memory } = this.#parts
    for (const wait of this.#waits.keys()) {
      const fits = memory.measureSpareBytes(wait.need) >= 0
      if (fits || wait.call.canceled || clock.monotonicMs() >= wait.untilMs) this.#resume(wait, fits)
    }
  }

  get needsSurvey(): boolean {
    const { clock, machine } = this.#parts
    return [...this.#waits.keys()].some(
      ({ surveyed }) =>
        surveyed?.compactRevision !== machine.store.compactRevision ||
        clock.monotonicMs() - surveyed.atMs >= resurveyMs,
    )
  }

  /** Returns the requests that a survey has to plan for. Call it in the same turn as `tick`. */
  beginSurvey(): readonly WaitingRequest[] {
    const { clock, machine, memory } = this.#parts
    const { compactRevision } = machine.store
    for (const wait of this.#waits.keys()) {
      if (wait.surveyed !== undefined && wait.surveyed.compactRevision < compactRevision)
        wait.marginBytes = 2 * (wait.marginBytes - memory.measureSpareBytes(wait.need))
      wait.surveyed = { compactRevision, atMs: clock.monotonicMs() }
    }
    return [...this.#waits.keys()]
  }

  reject(requests: readonly WaitingRequest[]): void {
    for (const wait of this.#waits.keys()) if (requests.includes(wait)) this.#resume(wait, false)
  }

  stop(): void {
    this.#isStopped = true
    for (const wait of this.#waits.keys()) this.#resume(wait, false)
  }

  #resume(wait: Wait, fits: boolean): void {
    this.#waits.get(wait)?.(fits)
    this.#waits.delete(wait)
  }
}

/**
 * Returns the highest revision at which a compaction may be made for a request. It never passes a revision that the request
 * reads. A page at a fixed revision gets none: that is how old values are rescued, and a smaller page needs no compaction.
 */
function findRevisionMax({ request }: RequestOp): number {
  if (request?.case === 'requestTxn') {
    const { success, failure } = request.value
    return [...success, ...failure].reduce((max, op) => Math.min(max, findRevisionMax(op)), Number.POSITIVE_INFINITY)
  }
  if (request?.case !== 'requestRange' || request.value.revision <= 0) return Number.POSITIVE_INFINITY
  return request.value.limit > 0 ? 0 : request.value.revision
}
