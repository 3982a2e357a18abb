/**
 * Paces a compaction. It runs in batches of `--compaction-batch-limit` rows, with pauses of at least
 * `--compaction-sleep-interval`. A slow batch means that the disk or CPU is busy with client requests, so the pause
 * after it is longer. Compaction therefore runs at most a fifth of the time, however many rows there are.
 */
import type { Clock } from '../../../platform/io/clock.ts'
import type { CompactionPace } from '../../../state/mvcc/compaction.ts'
import type { MemberObserver } from '../observer.ts'
import { WorkThrottle } from '../work-throttle.ts'

/** The ratio of pause time to work time. */
const pausePerWork = 4

interface PaceOptions {
  readonly batchRows: number
  readonly pauseMs: number
  readonly observe?: Pick<MemberObserver, 'onWork'> | undefined
}

export function compactionPace(clock: Clock, { batchRows, pauseMs, observe }: PaceOptions): CompactionPace {
  const pauses = new WorkThrottle(clock, pausePerWork)
  const pause = (signal: AbortSignal): Promise<void> => pauses.pause({ minMs: pauseMs, signal })
  if (observe === undefined) return { batchRows, pause }
  const observer: CompactionPace['observer'] = {
    nowMs: () => clock.monotonicMs(),
    onSlice: (indexMs, rowsMs) => {
      observe.onWork('compactIndexSlice', indexMs / 1000)
      observe.onWork('compactRowsSlice', rowsMs / 1000)
    },
    onFinished: (ms) => observe.onWork('compaction', ms / 1000),
  }
  return { batchRows, pause, observer }
}
