/** Only the leader sends snapshots, so a leader that cannot read its own state would keep a follower behind forever. */
import type { Clock } from '../../../platform/io/clock.ts'
import type { Logger } from '../../../platform/telemetry/log.ts'
import { isStateDamage } from '../../../storage/engine/damage.ts'

/** The next leader may be damaged too, and the two must not keep the cluster busy with elections. */
const stepDownIntervalMs = 60_000

export interface DamagedSenderOptions {
  readonly clock: Pick<Clock, 'monotonicMs'>
  readonly logger: Logger
  /** Resolves even if the transfer of leadership fails. */
  readonly stepDown: () => Promise<void>
}

/** Returns a handler for the errors of outgoing snapshots. It transfers leadership if the state is damaged. */
export function stepDownIfDamaged({
  clock,
  logger,
  stepDown,
}: DamagedSenderOptions): (error: unknown) => Promise<void> {
  let lastMs = Number.NEGATIVE_INFINITY
  return async (error) => {
    if (!isStateDamage(error) || clock.monotonicMs() - lastMs < stepDownIntervalMs) return
    lastMs = clock.monotonicMs()
    logger.error('cannot send a snapshot of a damaged state: transferring leadership', { error })
    await stepDown()
  }
}
