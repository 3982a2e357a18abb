/**
 * Turns a leader's proposals into the next entries of its log, or refuses them. It enforces two limits: on the bytes that wait to be
 * applied, and of one pending config change.
 */
import { MalformedConfChange, tryDecodeConfChange } from './conf-change-codec.ts'
import { toConfChangeV2 } from './conf-state.ts'
import type { Core } from './core.ts'
import { type Entry, type EntryMark, type Index, isConfChange, noData, totalDataBytes } from './entry.ts'

export type Proposal = Pick<Entry, 'type' | 'data'>

export class Intake {
  readonly #core: Core
  #lastChangeIndex: Index
  #pendingBytes = 0

  constructor(core: Core) {
    this.#core = core
    // The inherited tail may contain a config change. Waiting until all of it is applied is cheaper than scanning it.
    this.#lastChangeIndex = core.log.lastIndex
  }

  /** No later entry is a config change. */
  get lastChangeIndex(): Index {
    return this.#lastChangeIndex
  }

  get hasPendingChange(): boolean {
    return this.#lastChangeIndex > this.#core.log.applied
  }

  /** At most the payload that this leader has accepted and not yet applied. */
  get pendingBytes(): number {
    return this.#pendingBytes
  }

  /** Returns the entries for commands, which the caller must append. Undefined if they exceed the byte limit. */
  takeCommands(commands: readonly Buffer[]): readonly Entry[] | undefined {
    const { term, log } = this.#core
    const first = log.lastIndex + 1
    const entries = commands.map((data, i): Entry => ({ term, index: first + i, type: 'normal', data }))
    return this.#reserve(entries) ? entries : undefined
  }

  /**
   * Like `takeCommands`, for proposals that may include config changes. A change that is not allowed becomes an empty entry, from which
   * its proposer learns the outcome.
   */
  take(proposals: readonly Proposal[], mark?: EntryMark): readonly Entry[] | undefined {
    const core = this.#core
    const { term, log } = core
    const entries: Entry[] = []
    for (const { type, data } of proposals) {
      const index = log.lastIndex + 1 + entries.length
      if (type === 'normal') {
        entries.push(mark === undefined ? { term, index, type, data } : { term, index, type, data, mark })
        continue
      }
      const reason = this.objectionTo({ type, data }, this.#lastChangeIn(entries))
      if (reason !== undefined) core.logEvent('info', 'ignored a config change', { reason })
      entries.push(reason === undefined ? { term, index, type, data } : { term, index, type: 'normal', data: noData })
    }
    if (!this.#reserve(entries)) return undefined
    this.#lastChangeIndex = this.#lastChangeIn(entries)
    return entries
  }

  onApplied(entries: readonly Entry[]): void {
    // The entries of earlier terms were never reserved.
    this.#pendingBytes = Math.max(0, this.#pendingBytes - totalDataBytes(entries))
  }

  /**
   * A change is allowed only once the previous one is applied (Raft thesis 4.1, 4.3). It will therefore be applied to the current
   * configuration and can be validated now. An invalid change found at apply time would stop every member.
   */
  objectionTo(proposal: Proposal, previousIndex: Index): string | undefined {
    const { log, config } = this.#core
    const change = tryDecodeConfChange(proposal)
    if (change instanceof MalformedConfChange) return change.message
    if (previousIndex > log.applied) return `another change may be pending at index ${previousIndex}`
    if (toConfChangeV2(change).changes.length === 0 && !config.isJoint) return 'a change needs a step'
    const next = config.after(change)
    return typeof next === 'string' ? next : undefined
  }

  #lastChangeIn(entries: readonly Entry[]): Index {
    return entries.findLast(isConfChange)?.index ?? this.#lastChangeIndex
  }

  /**
   * An idle leader accepts any size, so that no proposal is too large forever. Entries without data always fit, so that the exit from a
   * joint configuration is never dropped.
   */
  #reserve(entries: readonly Entry[]): boolean {
    const bytes = totalDataBytes(entries)
    const pending = this.#pendingBytes
    const fits = pending === 0 || bytes === 0 || pending + bytes <= this.#core.settings.maxUncommittedEntriesSize
    if (fits) this.#pendingBytes += bytes
    return fits
  }
}
