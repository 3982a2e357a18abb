/**
 * Finds out whether `snapshot save` is about to back up a standby that has lost its source.
 *
 * Such a standby still has a quorum, so it passes the check of `snapshot-member.ts`, although its data grows older. That is only a
 * warning: after a disaster the standby has the best copy, and its backups must not fail.
 */
import { errorMessage } from '../../../base/error-message.ts'
import { codeOf } from '../../../client/errors.ts'
import type { Client } from '../../../client/index.ts'
import { ReplicaService, type ReplicaStatus } from '../../../generated/keelson/replica.ts'
import { realClock, sleep } from '../../../platform/io/clock.ts'
import { Code, hasReason } from '../../../rules/errors.ts'
import { describeLostSource } from '../../../state/cluster/replica-status.ts'

const retryMs = 200

/**
 * Returns a clause that says why the snapshot may lack the source's writes, or undefined if there is no reason.
 * @param clients for members of one cluster that have a quorum
 */
export async function checkSource(
  clients: readonly Client[],
  timeoutMs: number,
  signal: AbortSignal,
): Promise<string | undefined> {
  for (const client of clients) {
    try {
      return describeLostSource(await readSettledStatus(client, timeoutMs, signal))
    } catch (error) {
      signal.throwIfAborted()
      // etcd has no standbys, and a proxy may forward only some services.
      if (codeOf(error) === Code.Unimplemented) return undefined
      if (hasReason(error, 'NotSupportedForLearner')) continue
      return `the cluster did not say whether it is a standby that has lost its source (${errorMessage(error)})`
    }
  }
  return undefined
}

/** A standby's new leader reports neither a contact nor an error until its first attempt has finished. */
async function readSettledStatus(client: Client, timeoutMs: number, signal: AbortSignal): Promise<ReplicaStatus> {
  const untilMs = performance.now() + timeoutMs
  for (;;) {
    const status = await client.call(ReplicaService.methods.status, {}, { timeoutMs, signal })
    const isConnecting = describeLostSource(status) !== undefined && status.error === ''
    if (!isConnecting || performance.now() >= untilMs) return status
    await sleep(realClock, retryMs, signal)
  }
}
