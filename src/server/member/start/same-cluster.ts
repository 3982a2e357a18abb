/**
 * Checks at startup that a member's peers belong to its own cluster.
 *
 * Peers of another cluster reject its streams, so no harm is done, but the member would wait forever without
 * explanation. The check runs until one peer of the same cluster responds. If another cluster takes over a peer's
 * address later, the member keeps running.
 *
 * A cluster that is being bootstrapped may be taking over an old cluster's addresses one member at a time. The old
 * members respond until they are replaced, so the new members log a warning and wait.
 */
import { hexId } from '../../../base/bytes.ts'
import { PeerClient } from '../../../consensus/peer/peer-client.ts'
import type { PeerTls } from '../../../consensus/peer/peer-tls.ts'
import { type Clock, sleep } from '../../../platform/io/clock.ts'
import type { Logger } from '../../../platform/telemetry/log.ts'
import { listMembers } from './list-members.ts'
import { StartupError } from './startup-error.ts'

const requestTimeoutMs = 2_000
const retryMs = 1_000

export interface SameClusterOptions {
  readonly clusterId: bigint
  readonly clock: Clock
  readonly tls: PeerTls | undefined
  readonly logger: Logger
  /** True if this start bootstrapped the cluster. Peers from another cluster then cause a wait instead of an error. */
  readonly bootstrapping: boolean
  /** Returns the other members' peer URLs. An empty list ends the check. */
  readonly others: () => readonly string[]
}

/**
 * Polls until a member of this cluster responds.
 * @throws StartupError if all responding peers belong to another cluster
 */
export async function checkSameCluster(options: SameClusterOptions): Promise<void> {
  const { clusterId, clock, tls, logger, bootstrapping, others } = options
  let reported = false
  const client = new PeerClient({ clock, tls })
  try {
    for (let urls = others(); urls.length > 0; urls = others()) {
      const clusterIds = await Promise.all(urls.map((url) => fetchClusterId(client, url, logger)))
      if (clusterIds.includes(clusterId)) return
      const at = clusterIds.findIndex((id) => id !== undefined)
      if (at >= 0) {
        const text = `the member at ${urls[at]} belongs to cluster ${hexId(clusterIds[at] ?? 0n)}, this one to ${hexId(clusterId)}`
        const advice = 'check --data-dir, --initial-cluster and its token'
        if (!bootstrapping) throw new StartupError('wrongCluster', `${text}: ${advice}`)
        if (!reported)
          logger.warn(`${text}: waiting for that member to be replaced; if no replacement is planned, ${advice}`)
        reported = true
      }
      await sleep(clock, retryMs)
    }
  } finally {
    client.close()
  }
}

async function fetchClusterId(client: PeerClient, url: string, logger: Logger): Promise<bigint | undefined> {
  try {
    return (await listMembers(client, url, { linearizable: false, timeoutMs: requestTimeoutMs })).clusterId
  } catch (error) {
    logger.debug('a peer is not responding yet', { 'peer-url': url, error })
    return undefined
  }
}
