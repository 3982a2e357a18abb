/**
 * Holds a write that does not fit in the admission queue while `--compact-to-fit` makes room. The write fails only after a survey that
 * began later has found that the current values are the problem. Writes that other members have admitted can exceed the limit by
 * their windows.
 */
import { AlarmType } from '../../../generated/etcdserverpb/maintenance.ts'
import type { CommandRequest } from '../../../protocols/api/calls/member-port.ts'
import type { MemberParts } from '../member-parts.ts'
import { quotaCost, rulesOf } from '../state/command-table.ts'
import type { SpaceQuota } from './space-quota.ts'

export type WriteWaitParts = Pick<MemberParts, 'config' | 'clock' | 'machine' | 'memory'>

/** What the waiting writes need from the compactor. */
interface Compactor {
  readonly isEnabled: boolean
  /** Plans a compaction if one is due. */
  tick(): void
}

/**
 * The share of a limit that a member with waiting writes may admit after each compaction, even before its rows are deleted.
 * Members that delete faster would otherwise take all the freed space, every time.
 */
const creditShare = 0.03
/** A waiting write asks again on each tick, so an older demand belongs to a write that has gone. */
const demandMs = 1_000

export class WriteWaits {
  readonly #parts: WriteWaitParts
  readonly #space: SpaceQuota
  readonly #compactor: Compactor
  /** The write at the head of the admission queue, if it does not fit. */
  #demand: { readonly costBytes: number; readonly compactRevision: number; readonly atMs: number } | undefined
  #creditBytes = 0

  constructor(parts: WriteWaitParts, space: SpaceQuota, compactor: Compactor) {
    this.#parts = parts
    this.#space = space
    this.#compactor = compactor
  }

  /** True while a write that does not fit waits for a compaction, and must not be rejected. */
  get holdsWrites(): boolean {
    const { alarms } = this.#parts.machine
    if (!this.#compactor.isEnabled || this.#space.isRaisingAlarm) return false
    return !alarms.has(AlarmType.NOSPACE) && !alarms.has(AlarmType.CORRUPT)
  }

  /** The cost of the write that waits for a compaction, or undefined if none does. */
  get waitingBytes(): number | undefined {
    const demand = this.#demand
    if (demand === undefined || this.#parts.clock.monotonicMs() - demand.atMs > demandMs) return undefined
    return this.holdsWrites && this.#space.isExceededBy(demand.costBytes) ? demand.costBytes : undefined
  }

  /**
   * True if the next write in the admission queue has to wait for room.
   * @param admittedBytes of this member's writes that are not yet applied
   */
  mustWait(request: CommandRequest, admittedBytes: number): boolean {
    if (!this.holdsWrites) return false
    const { config, clock, machine, memory } = this.#parts
    const { compactRevision } = machine.store
    const previous = this.#demand
    this.#demand = undefined
    const costBytes = quotaCost(request) || Number(needsMemory(request) && memory.usage >= 1)
    if (costBytes === 0) return false
    if (!this.#space.isExceededBy(costBytes + admittedBytes)) {
      this.#creditBytes = 0
      return false
    }
    if (previous !== undefined && previous.compactRevision < compactRevision) {
      const limitBytes = config.quotaBackendBytes > 0 ? config.quotaBackendBytes : Number.POSITIVE_INFINITY
      this.#creditBytes = creditShare * Math.min(limitBytes, memory.budget.dataBytesMax)
    }
    if (this.#creditBytes > 0) {
      this.#creditBytes -= costBytes
      return false
    }
    if (!this.#space.isExceededBy(costBytes)) return true
    this.#demand = { costBytes, compactRevision, atMs: clock.monotonicMs() }
    if (previous === undefined) this.#compactor.tick()
    return true
  }
}

/** True for a command that the quota lets through, but a full memory budget may reject. */
function needsMemory(request: CommandRequest): boolean {
  return rulesOf(request).growth === 'memory' || request.case === 'deleteRange' || request.case === 'txn'
}
