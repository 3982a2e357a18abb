/**
 * Handles a slow shutdown, which an unresponsive disk can block forever. After a delay a warning is logged, and the
 * next signal kills the process. Every acknowledged write is in the WAL, so the next start recovers as it would after a
 * power failure.
 */
import type { Clock } from '../../platform/io/clock.ts'
import { stopSignals } from '../../platform/process/stop-signals.ts'
import type { Logger } from '../../platform/telemetry/log.ts'

/**
 * Supervisors and terminals often send a signal twice in quick succession, so repeated signals are ignored for this
 * long.
 */
const slowMs = 5_000

export interface SlowStopOptions {
  readonly clock: Clock
  readonly logger: Pick<Logger, 'warn'>
  /** The source of signals. */
  readonly process: Pick<NodeJS.EventEmitter, 'on' | 'off'>
  /** Kills this process immediately. */
  readonly kill: () => void
}

/** Waits for the shutdown to finish. */
export async function stopOrKill<T>(stopped: Promise<T>, options: SlowStopOptions): Promise<T> {
  const { clock, logger, process, kill } = options
  const timer = clock.setTimer(slowMs, () => {
    const message =
      'shutdown is slow, possibly because the disk is unresponsive: send another signal to exit immediately'
    logger.warn(message, { 'data-loss': 'none: acknowledged writes are in the WAL' })
    for (const signal of stopSignals) process.on(signal, kill)
  })
  try {
    return await stopped
  } finally {
    timer.cancel()
    for (const signal of stopSignals) process.off(signal, kill)
  }
}
