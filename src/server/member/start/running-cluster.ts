/** Keeps `--force-new-cluster` from starting a second cluster with the ID of a cluster that is still running. */

import { formatHostPort } from '../../../base/address.ts'
import { PeerClient } from '../../../consensus/peer/peer-client.ts'
import type { PeerTls } from '../../../consensus/peer/peer-tls.ts'
import { parsePeerUrl } from '../../../consensus/peer/peer-url.ts'
import { canonicalUrl } from '../../../platform/io/canonical-url.ts'
import type { Clock } from '../../../platform/io/clock.ts'
import { lookupAll } from '../../../platform/io/dns/lookup.ts'
import type { Logger } from '../../../platform/telemetry/log.ts'
import type { Membership } from '../../../state/cluster/membership.ts'
import { hedgedRequest } from './hedged-request.ts'
import { listMembers } from './list-members.ts'
import { StartupError } from './startup-error.ts'

/** The timeout is short, because every recovery has to wait it out for the lost peers. */
const timeoutMs = 3_000
/** The default of `--initial-advertise-peer-urls`. Configuration templates also spell it out. */
const unsetUrl = 'http://localhost:2380'

export interface OwnUrls {
  readonly advertisePeerUrls: readonly string[]
  readonly listenPeerUrls: readonly string[]
}

export interface RunningClusterOptions {
  readonly clock: Clock
  readonly tls: PeerTls | undefined
  readonly logger: Logger
  readonly membership: Membership
  readonly memberId: bigint
  readonly config: OwnUrls
  /** This member's own state or log contains its removal. */
  readonly knowsOwnRemoval: boolean
}

/**
 * Checks that the old cluster is no longer running. A deliberate copy only gets a warning, because the running cluster
 * never contacts it.
 * @throws StartupError if this member was removed and a former peer responds, or if the other members have a quorum
 * without it
 */
export async function checkClusterIsDown(options: RunningClusterOptions): Promise<void> {
  const { clock, tls, logger, membership, memberId, config, knowsOwnRemoval } = options
  const peerUrls = membership.members().flatMap(({ id, peerUrls }) => (id === memberId ? [] : peerUrls))
  const client = new PeerClient({ clock, tls })
  const queryPeers = (linearizable: boolean) =>
    hedgedRequest(peerUrls, {
      clock,
      request: (url) => listMembers(client, url, { linearizable, timeoutMs, clusterId: membership.clusterId }),
      onFailure: (url, error) =>
        logger.info(linearizable ? 'a former peer has no quorum' : 'a former peer does not respond', {
          'peer-url': url,
          error,
        }),
    })
  try {
    const responding = await queryPeers(false)
    if (responding === undefined) return
    const withQuorum = knowsOwnRemoval ? undefined : await queryPeers(true)
    const { url, response } = withQuorum ?? responding
    const listed = response.members.find(({ id }) => id === memberId)
    if (listed === undefined && !knowsOwnRemoval && withQuorum === undefined) {
      // The peer may have missed this member's addition. This data directory may then be the most recent copy.
      const problem = `the peer at ${url} has no quorum and does not list this member, which was removed or added recently`
      const advice =
        'keep this data directory, stop all other members, and use the flag on the one with the newest data'
      throw new StartupError('badFlags', `--force-new-cluster: ${problem}: ${advice}`)
    }
    if (knowsOwnRemoval || listed === undefined) {
      const advice = 'move its data aside and add it as a new member; --force-new-cluster needs all others stopped'
      throw new StartupError('removed', `this member was removed, and its cluster still runs at ${url}: ${advice}`)
    }
    if (withQuorum === undefined) return
    if (!(await isDeliberateCopy(config, listed.peerUrls, logger))) {
      const advice =
        'start this member without the flag, or stop all other members first. To run a copy next to that cluster, give it ' +
        `--listen-peer-urls and --initial-advertise-peer-urls of its own, other than the default ${unsetUrl}`
      throw new StartupError('badFlags', `--force-new-cluster: the cluster still has a quorum at ${url}: ${advice}`)
    }
    logger.warn('the original cluster is still running: this copy will have the same cluster ID', { 'peer-url': url })
  } finally {
    client.close()
  }
}

/** True if the operator has given this process a peer URL, and none of its URLs is the member's under another spelling. */
export async function isDeliberateCopy(own: OwnUrls, registered: readonly string[], logger: Logger): Promise<boolean> {
  return !own.advertisePeerUrls.includes(unsetUrl) && !(await usesRegisteredUrl(own, registered, logger))
}

export async function usesRegisteredUrl(own: OwnUrls, registered: readonly string[], logger: Logger): Promise<boolean> {
  const resolveAll = async (urls: readonly string[]): Promise<string[]> =>
    (await Promise.all(urls.map((url) => resolveEndpoints(url, logger)))).flat()
  const taken = await resolveAll(registered)
  const used = await resolveAll([...own.advertisePeerUrls, ...own.listenPeerUrls])
  return used.some((endpoint) => taken.includes(endpoint))
}

/** Returns the URL's socket path, or its port with its host and with each address of that host. */
async function resolveEndpoints(url: string, logger: Logger): Promise<string[]> {
  const { address } = parsePeerUrl(canonicalUrl(url))
  if ('path' in address) return [address.path]
  const found = await lookupAll(address.host, {}).catch((error: unknown) => {
    logger.warn('cannot look up a peer URL, so only its spelling is compared', { 'peer-url': url, error })
    return []
  })
  return [address.host, ...found.map((each) => each.address)].map((host) => formatHostPort({ ...address, host }))
}
