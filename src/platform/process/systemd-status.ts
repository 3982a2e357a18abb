/** Reports the process's state to systemd, with etcd's log lines. A failure is logged and is never fatal. */
import { realClock } from '../io/clock.ts'
import { notifySystemd } from '../io/systemd-notify.ts'
import type { Logger } from '../telemetry/log.ts'

const extendIntervalMs = 3000
/** Far longer than the interval, because a startup step may block the event loop on a slow disk. */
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

/**
 * Keeps systemd's start timeout from expiring until `starting` settles, and returns its result. Migrating etcd's data,
 * restoring a backup or receiving a snapshot can outlast `TimeoutStartSec`, and a restart would only begin the same
 * work again.
 */
export async function extendStartTimeout<T>(starting: Promise<T>, logger: Logger): Promise<T> {
  if (!hasNotifySocket()) return starting
  let sending: Promise<void> | undefined
  let warned = false
  const extend = async (): Promise<void> => {
    try {
      await notifySystemd(`EXTEND_TIMEOUT_USEC=${extensionUsec}`)
    } catch (error) {
      if (!warned) logger.warn('failed to extend the start timeout of systemd', { error })
      warned = true
    }
    sending = undefined
  }
  const timer = realClock.every(extendIntervalMs, () => {
    sending ??= extend()
  })
  try {
    return await starting
  } finally {
    timer.cancel()
    // An extension that arrived after READY=1 or STOPPING=1 would extend the wrong timeout.
    await sending
  }
}
