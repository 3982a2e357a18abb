/**
 * Paces a compaction. The work scheduler gives it turns between the clients' work. If `--compaction-sleep-interval` is
 * set, it also pauses after every `--compaction-batch-limit` rows.
 */
import { type Clock, sleep } from '../../../platform/io/clock.ts'
import type { CompactionPace } from '../../../state/mvcc/write/compaction.ts'
import type { MemberObserver } from '../observer.ts'

interface PaceOptions {
  readonly batchRows: number
  readonly pauseMs: number
  readonly observe?: Pick<MemberObserver, 'onWork'> | undefined
}

export function compactionPace(clock: Clock, options: PaceOptions): CompactionPace {
  const { pauseMs, observe } = options
  const batchRows = pauseMs > 0 ? options.batchRows : Number.POSITIVE_INFINITY
  const pause = (signal: AbortSignal): Promise<void> => sleep(clock, pauseMs, signal)
  const rest = (ms: number, signal: AbortSignal): Promise<void> => sleep(clock, ms, signal)
  if (observe === undefined) return { batchRows, pause, rest }
  const observer: CompactionPace['observer'] = {
    nowMs: () => clock.monotonicMs(),
    onSlice: (indexMs, rowsMs) => {
      observe.onWork('compactIndexSlice', indexMs / 1000)
      observe.onWork('compactRowsSlice', rowsMs / 1000)
    },
    onFinished: (ms) => observe.onWork('compaction', ms / 1000),
  }
  return { batchRows, pause, rest, observer }
}
