import { PeerClient } from '../../consensus/peer/peer-client.ts'
import { canonicalUrl } from '../../platform/io/canonical-url.ts'
import type { Host, HostOptions } from '../member/host.ts'
import { listMembers } from '../member/start/list-members.ts'

const timeoutMs = 2_000

/**
 * Warns if `--join` does not lead to the cluster in the data directory. The flag applies only to the first start, so a member
 * that once ran alone would otherwise serve a second store without a word. Never rejects.
 */
export async function warnOfIgnoredJoin({ member }: Host, { config, clock, tls, logger }: HostOptions): Promise<void> {
  const { membership, appliedIndex } = member.machine
  if (config.managed || appliedIndex === 0 || membership.hasOnlyIds) return
  const members = membership.members()
  const stored = members.flatMap(({ peerUrls }) => peerUrls).map(canonicalUrl)
  const ownUrls = config.advertisePeerUrls.map(canonicalUrl)
  const urls = config.join.map(canonicalUrl).filter((url) => !ownUrls.includes(url))
  if (urls.length === 0 || urls.some((url) => stored.includes(url))) return
  // The URL may be another name for a peer, or that of a load balancer.
  const client = new PeerClient({ clock, tls })
  const query = { linearizable: false, clusterId: member.clusterId, timeoutMs }
  const results = await Promise.allSettled(members.length > 1 ? urls.map((url) => listMembers(client, url, query)) : [])
  client.close()
  if (results.some(({ status }) => status === 'fulfilled')) return
  logger.warn('ignoring --join, which leads to no other member of the cluster in the data directory', {
    join: config.join,
    'stored-peer-urls': stored,
    'data-dir': config.dataDir,
    advice:
      'the flag applies only to a first start. To join another cluster, move this data directory aside, and start again. ' +
      'If the named members have left this cluster, update or remove the flag',
  })
}
