/**
 * Paces the slices of a long read. A write needs several event loop iterations and a free CPU for the disk thread, so
 * the read pauses while this member has writes in flight. The read earns pause time by working, so it cannot starve:
 * under continuous writes it pauses for a third of the time.
 */
import { type Clock, sleep } from '../../../platform/io/clock.ts'

/** The longest single pause. */
const creditMsMax = 10
/**
 * Milliseconds of pause earned per millisecond of work. A higher value slowed down a search of a million keys without
 * improving the p99 of puts.
 */
const creditPerWorkMs = 0.5
const pollMs = 1

export interface ScanPacerPorts {
  readonly clock: Pick<Clock, 'monotonicMs' | 'setTimer'>
  readonly yieldToLoop: () => Promise<void>
  readonly isWriting: () => boolean
}

/** Returns the function that a read awaits between slices. */
export function createScanPacer({ clock, yieldToLoop, isWriting }: ScanPacerPorts): () => Promise<void> {
  let creditMs = 0
  let resumedMs = clock.monotonicMs()
  return async () => {
    const pausedMs = clock.monotonicMs()
    const untilMs = pausedMs + Math.min(creditMsMax, creditMs + (pausedMs - resumedMs) * creditPerWorkMs)
    await yieldToLoop()
    while (isWriting() && clock.monotonicMs() + pollMs <= untilMs) {
      await sleep(clock, pollMs)
    }
    resumedMs = clock.monotonicMs()
    creditMs = Math.max(0, untilMs - resumedMs)
  }
}
