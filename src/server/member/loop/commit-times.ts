/** Measures the time from appending a batch to the leader's log until its commit. */
import type { TimedWork } from '../observer.ts'
import type { ConsensusOptions } from './consensus-options.ts'

export class CommitTimes {
  readonly #options: Pick<ConsensusOptions, 'node' | 'observe' | 'nowMs'>
  #batches: { readonly work: TimedWork; readonly lastIndex: number; readonly sinceMs: number }[] = []

  constructor(options: Pick<ConsensusOptions, 'node' | 'observe' | 'nowMs'>) {
    this.#options = options
  }

  /** Called after the Raft core accepts a batch. On a leader, the batch is then at the end of the log. */
  onAccepted(work: TimedWork): void {
    const { node, observe, nowMs } = this.#options
    if (observe === undefined) return
    const { role, lastIndex } = node.basicStatus()
    if (role === 'leader') this.#batches.push({ work, lastIndex, sinceMs: nowMs() })
  }

  onCommitted(index: number): void {
    const { observe, nowMs } = this.#options
    for (let batch = this.#batches[0]; batch !== undefined && batch.lastIndex <= index; batch = this.#batches[0]) {
      observe?.onWork(batch.work, (nowMs() - batch.sinceMs) / 1000)
      this.#batches.shift()
    }
  }

  clear(): void {
    this.#batches = []
  }
}
