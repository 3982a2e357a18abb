/**
 * Waits out a read error that keeps a member from opening its Raft log.
 *
 * The log holds the member's identity, so no peer can help, and a restart would only read the same files. The member
 * therefore tries again for as long as the error lasts. A bad sector lasts forever, and the member must then be replaced.
 */
import { backOffMs } from '../../../base/back-off.ts'
import { errorMessage } from '../../../base/error-message.ts'
import { sleep } from '../../../platform/io/clock.ts'
import { isFailedRead } from '../../../platform/io/files.ts'
import { isStateDamage } from '../../../storage/engine/damage.ts'
import { WalCorruptError } from '../../../storage/wal/errors.ts'
import { Wal } from '../../../storage/wal/wal.ts'
import type { Damage } from '../condition/transitions.ts'
import { readErrorAdvice, replacementAdvice } from '../repair/status.ts'
import type { HostOptions } from './options.ts'

const firstRetryMs = 500
const maxRetryMs = 16_000
/** A pod waits at least this long before it asks to be replaced. */
const replacementDelayMs = 60_000

export interface LogWaitOptions extends Pick<HostOptions, 'config' | 'files' | 'clock' | 'logger' | 'canBeReplaced'> {
  readonly directory: { readonly wal: string }
  readonly signal: AbortSignal
  /** Called after each failed attempt. */
  readonly onWait: (damage: Damage) => Promise<void>
}

/** A read error in the state is damage instead, which a peer can repair. */
export function isLogUnreadable(error: unknown): boolean {
  return isFailedRead(error) && !isStateDamage(error)
}

/**
 * @param attempt must leave nothing open if it fails
 * @throws any other error of `attempt`; the read error, once the member should be replaced; the signal's reason
 */
export async function retryWhileUnreadable(options: LogWaitOptions, attempt: () => Promise<void>): Promise<void> {
  const { config, files, directory, clock, logger, signal, canBeReplaced, onWait } = options
  const startMs = clock.monotonicMs()
  for (let retries = 0; ; retries++) {
    try {
      return await attempt()
    } catch (error) {
      // A first start has no log yet, and reads from backups and peers.
      if (!isLogUnreadable(error) || !(await Wal.exists(files, directory.wal).catch(isFailedRead))) throw error
      if (clock.monotonicMs() - startMs >= replacementDelayMs && (await canBeReplaced?.())) throw error
      const message = error instanceof WalCorruptError ? `${error.file}: ${error.what}` : errorMessage(error)
      const advice = `${readErrorAdvice}. If the error lasts, ${replacementAdvice(config.name, config.advertisePeerUrls)}`
      logger.error('waiting for the Raft log to become readable', { error: message, advice })
      await onWait({ message, mayPass: true })
    }
    await sleep(clock, backOffMs(retries, firstRetryMs, maxRetryMs), signal)
    signal.throwIfAborted()
  }
}
