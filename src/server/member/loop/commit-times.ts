/** Measures the time from appending a batch to the leader's log until its commit. */
import type { TimedWork } from '../observer.ts'
import type { ConsensusOptions } from './consensus-options.ts'

export class CommitTimes {
  readonly #options: Pick<ConsensusOptions, 'node' | 'observe' | 'nowMs' | 'transferPace'>
  #batches: { readonly work: TimedWork; readonly lastIndex: number; readonly sinceMs: number }[] = []

  constructor(options: Pick<ConsensusOptions, 'node' | 'observe' | 'nowMs' | 'transferPace'>) {
    this.#options = options
  }

  /** Called after the Raft core accepts a batch. On a leader, the batch is then at the end of the log. */
  onAccepted(work: TimedWork): void {
    const { node, nowMs } = this.#options
    const { role, lastIndex } = node.basicStatus()
    if (role === 'leader') this.#batches.push({ work, lastIndex, sinceMs: nowMs() })
  }

  onCommitted(index: number): void {
    const { observe, nowMs, transferPace } = this.#options
    for (let batch = this.#batches[0]; batch !== undefined && batch.lastIndex <= index; batch = this.#batches[0]) {
      const latencyMs = nowMs() - batch.sinceMs
      observe?.onWork(batch.work, latencyMs / 1000)
      transferPace?.onCommitted(latencyMs)
      this.#batches.shift()
    }
  }

  clear(): void {
    this.#batches = []
  }
}
