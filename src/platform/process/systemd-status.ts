/** Reports the process's state to systemd, with etcd's log lines. A failure is logged and is never fatal. */
import { realClock, sleep } from '../io/clock.ts'
import { notifySystemd } from '../io/systemd-notify.ts'
import type { Logger } from '../telemetry/log.ts'
import { hasProgressed, readIoBytes, type StartStatus, sampleIntervalMs } from './start-progress.ts'

/** Far longer than the sample interval, because a startup step may block the event loop on a slow disk. */
const extensionUsec = 300_000_000

function hasNotifySocket(): boolean {
  return (process.env['NOTIFY_SOCKET'] ?? '') !== ''
}

export async function reportToSystemd(state: 'READY=1' | 'STOPPING=1', logger: Logger): Promise<void> {
  if (!hasNotifySocket()) return
  logger.info('notifying init daemon', { state })
  try {
    const sender = await notifySystemd(state)
    if (sender === 'self' || process.getuid?.() === 0) logger.info('successfully notified init daemon')
    else {
      logger.warn(
        'notified systemd through systemd-notify: set NotifyAccess=all in the unit or install python3, or the start will time out',
      )
    }
  } catch (error) {
    const advice = 'install python3 or systemd-notify, or use a unit that is not Type=notify'
    logger.error('failed to notify systemd for readiness', { error, advice })
  }
}

/** Reports the status of a start, and extends systemd's timeout while it progresses. Returns the result of `starting`. */
export async function reportStart<T>(starting: Promise<T>, describe: () => StartStatus, logger: Logger): Promise<T> {
  if (!hasNotifySocket()) return starting
  const finished = new AbortController()
  let hasWarned = false
  const warn = (error: unknown): void => {
    if (!hasWarned) logger.warn('failed to report the progress of the start to systemd', { error })
    hasWarned = true
  }
  const reporting = reportUntil(finished.signal, describe, (state) => notifySystemd(state).catch(warn)).catch(warn)
  try {
    return await starting
  } finally {
    finished.abort()
    // An extension that arrived after READY=1 or STOPPING=1 would extend the wrong timeout.
    await reporting
  }
}

async function reportUntil(
  signal: AbortSignal,
  describe: () => StartStatus,
  notify: (state: string) => Promise<unknown>,
): Promise<void> {
  const sample = () => ({ ...describe(), ioBytes: readIoBytes() })
  let shown = ''
  while (!signal.aborted) {
    // A notification starts a program, whose I/O must fall outside the interval.
    const before = sample()
    await sleep(realClock, sampleIntervalMs, signal)
    if (signal.aborted) break
    const after = sample()
    if (hasProgressed(before, after)) await notify(`EXTEND_TIMEOUT_USEC=${extensionUsec}`)
    if (after.text !== shown) await notify(`STATUS=${after.text}`)
    shown = after.text
  }
  if (shown !== '') await notify('STATUS=')
}
