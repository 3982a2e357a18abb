/**
 * Joins an existing cluster, either with `--initial-cluster-state existing` for a member that was added beforehand, or
 * with `--join` for one that requests to be added.
 *
 * In both cases the member starts with only the member list and its own id, and the leader sends it a snapshot.
 */

import { hexId } from '../../../base/bytes.ts'
import { PeerAuthenticator } from '../../../consensus/peer/authenticator.ts'
import { sendCall } from '../../../consensus/peer/calls.ts'
import { PeerCallError, PeerClient } from '../../../consensus/peer/peer-client.ts'
import type { PeerTls } from '../../../consensus/peer/peer-tls.ts'
import { emptyConfState } from '../../../consensus/raft/conf-state.ts'
import { canonicalUrl } from '../../../platform/io/canonical-url.ts'
import { type Clock, sleep } from '../../../platform/io/clock.ts'
import type { Entropy } from '../../../platform/io/entropy.ts'
import { resolveUrlHosts } from '../../../platform/io/resolved-urls.ts'
import type { Logger } from '../../../platform/telemetry/log.ts'
import { errorTable, hasReason } from '../../../rules/errors.ts'
import { formatMemberAddCommand } from '../../../rules/member-add-command.ts'
import { encodeConfState } from '../../../state/cluster/conf-state-record.ts'
import { Membership, type NewMember } from '../../../state/cluster/membership.ts'
import { isCompatibleWithCluster, parseVersion } from '../../../state/cluster/versions.ts'
import { appliedKey, encodeApplied, RowCounter } from '../../../storage/engine/applied.ts'
import type { Engine } from '../../../storage/engine/engine.ts'
import type { InitialMember, MemberIdentity } from '../directory/bootstrap.ts'
import { StartupError } from '../directory/startup-error.ts'
import { hedgedRequest } from './hedged-request.ts'
import type { InitialLog } from './initialize-member.ts'
import { judgeRelease, logOldVoter, oldReleaseRetryMs, type Voter } from './old-release.ts'
import { listMembers, type PeerMemberList, peerRequestTimeoutMs, rejectIfDataLost } from './survey.ts'

export interface JoinOptions {
  readonly engine: Engine
  readonly config: {
    readonly name: string
    readonly initialCluster: readonly InitialMember[]
    readonly advertisePeerUrls: readonly string[]
    readonly join: readonly string[]
    readonly serverVersion: string
  }
  readonly clock: Clock
  readonly entropy: Entropy
  readonly tls: PeerTls | undefined
  /** The shared secret by which members of this cluster authenticate each other. */
  readonly secret: Buffer | undefined
  readonly logger: Logger
}

const versionTimeoutMs = 2_000
/** A cluster rejects new members during its first seconds, so the retries must outlast that. */
const joinTries = 30
const joinRetryMs = 1_000

/** @throws Error with etcd's message if no peer responds or the member lists disagree */
export async function joinCluster(options: JoinOptions): Promise<InitialLog> {
  const { engine, config, clock, entropy, tls, secret } = options
  const client = new PeerClient({ clock, tls, proofs: new PeerAuthenticator({ secret, entropy }) })
  try {
    const found = config.join.length > 0 ? await joinWithRetry(client, options) : await findSelf(client, options)
    return await writeJoinState(engine, found)
  } finally {
    client.close()
  }
}

/** Durably writes a joining member's initial state into an empty engine. */
export async function writeJoinState(engine: Engine, { clusterId, memberId, members }: JoinInfo): Promise<InitialLog> {
  const counts = new RowCounter()
  const membership = new Membership(counts)
  membership.bootstrap(clusterId, members)
  const applied = { index: 0, term: 0, confState: encodeConfState(emptyConfState), rows: counts.toRowCounts() }
  await engine.write([...membership.takeOps(), { key: appliedKey, value: encodeApplied(applied) }], { sync: true })
  await engine.sync()
  return { memberId, clusterId, firstWrite: undefined }
}

/** A joining member's identity, and the member list that contains it. */
export interface JoinInfo extends MemberIdentity {
  readonly members: readonly NewMember[]
}

/**
 * Returns the member list from the first peer that responds. With `linearizable`, a partitioned peer cannot return a
 * stale list. Do not set it if the cluster needs this member for a quorum, because then no peer would respond.
 */
async function listFromAny(
  client: PeerClient,
  urls: readonly string[],
  { linearizable, clock, logger }: JoinOptions & { readonly linearizable: boolean },
): Promise<PeerMemberList & { readonly url: string }> {
  const clientUrls = new Set<string>()
  const first = await hedgedRequest(urls, {
    clock,
    request: async (url) => {
      try {
        return await listMembers(client, url, { linearizable })
      } catch (error) {
        if (!(await isClientUrl(client, url, error))) throw error
        clientUrls.add(url)
        throw new Error(describeClientUrl(url))
      }
    },
    onFailure: (url, error) => logger.warn('failed to get cluster response', { 'peer-url': url, error }),
  })
  if (first !== undefined) return { ...first.response, url: first.url }
  if (urls.length > 0 && urls.every((url) => clientUrls.has(url)))
    throw new StartupError('badFlags', describeClientUrl(urls.join()))
  throw new Error(
    'cannot fetch cluster info from peer urls: could not retrieve cluster information from the given URLs',
  )
}

/** True if `url`, which rejected a peer call with `error`, serves a probe that peer ports do not. */
async function isClientUrl(client: PeerClient, url: string, error: unknown): Promise<boolean> {
  if (!(error instanceof PeerCallError) || error.status < 400 || error.status >= 500) return false
  const [probe] = await Promise.allSettled([client.getText(url, '/livez', { timeoutMs: versionTimeoutMs })])
  return probe.status === 'fulfilled'
}

function describeClientUrl(url: string): string {
  return `${url} is a client URL, but members connect to peer URLs: use the one that 'keelsonctl member list' shows (port 2380 by default)`
}

/**
 * Rejects a cluster whose version this program does not support. A cluster that does not report its version is joined
 * anyway: its snapshot contains the version and is checked before anything is served.
 * @throws StartupError
 */
async function checkClusterVersion(
  client: PeerClient,
  members: PeerMemberList['members'],
  { config, logger }: JoinOptions,
): Promise<void> {
  const urls = members.flatMap(({ name, peerUrls }) =>
    name === '' || name === config.name ? [] : peerUrls.slice(0, 1),
  )
  const versions = await Promise.all(urls.map((url) => fetchClusterVersion(client, url, logger)))
  const at = versions.findIndex(
    (cluster) => cluster !== '' && !isCompatibleWithCluster({ server: config.serverVersion, cluster }),
  )
  if (at < 0) return
  const details = `the member at ${urls[at]} reports cluster version ${versions[at]}, but this member runs ${config.serverVersion}`
  throw new StartupError('incompatibleVersion', `incompatible with current running cluster: ${details}`)
}

/** Returns '' if the peer does not report a version. */
async function fetchClusterVersion(client: PeerClient, url: string, logger: Logger): Promise<string> {
  try {
    const { json: response } = await client.getJson(url, '/version', { timeoutMs: versionTimeoutMs })
    const found =
      typeof response === 'object' && response !== null && 'etcdcluster' in response ? String(response.etcdcluster) : ''
    return parseVersion(found) === undefined ? '' : found
  } catch (error) {
    logger.warn('failed to get version', { 'peer-url': url, error })
    return ''
  }
}

/**
 * Finds this member in the cluster's list by its peer URLs. That list and `--initial-cluster` must name the same
 * members.
 */
async function findSelf(client: PeerClient, options: JoinOptions): Promise<JoinInfo> {
  const { config } = options
  const others = config.initialCluster.filter(({ name }) => name !== config.name).flatMap(({ peerUrls }) => peerUrls)
  const { clusterId, members } = await listFromAny(client, others, { ...options, linearizable: false })
  const details = `{ClusterID:${hexId(clusterId)} Members:[${members.map(({ id }) => hexId(id)).join(' ')}]}`
  if (members.length !== config.initialCluster.length) {
    throw new StartupError('membersDisagree', `error validating peerURLs ${details}: member count is unequal`)
  }
  const match = await memberFinder(members, options)
  for (const { name, peerUrls } of config.initialCluster) {
    if (match(peerUrls) !== undefined) continue
    throw new StartupError(
      'membersDisagree',
      `error validating peerURLs ${details}: PeerURLs: no match found for existing member (${name}, ${peerUrls.join()})`,
    )
  }
  const own = config.initialCluster.find(({ name }) => name === config.name)
  const self = match(own?.peerUrls ?? config.advertisePeerUrls)
  if (self === undefined)
    throw new Error(`couldn't find local name "${config.name}" in the initial cluster configuration`)
  rejectIfDataLost(self)
  await checkClusterVersion(client, members, options)
  return { clusterId, memberId: self.id, members }
}

/**
 * Returns a function that finds a member by its URLs, however they are spelled. DNS is used only if the normalized URLs
 * do not match.
 */
async function memberFinder(
  members: readonly NewMember[],
  { config: { initialCluster: configured }, clock, logger }: JoinOptions,
): Promise<(urls: readonly string[]) => NewMember | undefined> {
  const finder = (normalize: (url: string) => string) => {
    const keyOf = (urls: readonly string[]): string => urls.map(normalize).sort().join()
    return (urls: readonly string[]) => members.find(({ peerUrls }) => keyOf(peerUrls) === keyOf(urls))
  }
  const match = finder(canonicalUrl)
  if (configured.every(({ peerUrls }) => match(peerUrls) !== undefined)) return match
  try {
    const urls = [...members, ...configured].flatMap(({ peerUrls }) => peerUrls)
    return finder(await resolveUrlHosts(urls, { wait: (ms) => sleep(clock, ms) }))
  } catch (error) {
    logger.warn('cannot resolve the peer URLs; comparing them as strings', { error })
    return match
  }
}

/** Requests to be added as a learner. Retries because the cluster may have no leader or may not accept members yet. */
async function joinWithRetry(client: PeerClient, options: JoinOptions): Promise<JoinInfo> {
  const { clock, logger } = options
  const urls = new Set(options.config.join)
  for (let tries = 1; ; tries++) {
    try {
      return await tryToJoin(client, urls, options)
    } catch (error) {
      if (error instanceof StartupError || tries === joinTries) throw error
      logger.warn('not a member of the cluster yet: trying again', { error })
    }
    await sleep(clock, joinRetryMs)
  }
}

function describeMissingAdd({ name, advertisePeerUrls }: JoinOptions['config']): string {
  return (
    `${errorTable.JoinNotAdded.text}. Nothing was changed. To let members join without that step, give all of them peer certificates ` +
    'with --peer-client-cert-auth, or the same --lifecycle-secret-file. To add this member, run the following as root, and then ' +
    `start it again with the same flags: ${formatMemberAddCommand(name, advertisePeerUrls)}`
  )
}

/** Adds this member as a learner, unless the member list shows that an operator or an interrupted attempt has added it. */
async function tryToJoin(client: PeerClient, urls: Set<string>, options: JoinOptions): Promise<JoinInfo> {
  const { advertisePeerUrls } = options.config
  const sorted = [...advertisePeerUrls].sort().join()
  const { clusterId, members, url } = await listFromAny(client, [...urls], { ...options, linearizable: true })
  await checkClusterVersion(client, members, options)
  const self = members.find(({ peerUrls }) => [...peerUrls].sort().join() === sorted)
  rejectIfDataLost(self)
  if (self?.name === '') return { clusterId, memberId: self.id, members }
  await waitForOldVoters(client, { clusterId, members }, options)
  try {
    // Use only the peer that returned the list. It forwards the request to its leader, whereas another URL may belong
    // to a different cluster.
    const request = { peerUrls: [...advertisePeerUrls], isLearner: true }
    const added = await sendCall(client, url, 'memberAdd', request, { timeoutMs: peerRequestTimeoutMs })
    if (added.member === undefined) throw new Error('the response contains no member')
    return { clusterId, memberId: added.member.id, members: added.members }
  } catch (cause) {
    if (hasReason(cause, 'JoinNotAdded')) throw new StartupError('badFlags', describeMissingAdd(options.config))
    // Move this URL to the end, so that the next attempt tries the others first.
    urls.delete(url)
    urls.add(url)
    throw new Error(`join the cluster at ${url}`, { cause })
  }
}

/** Resolves once no voter of an old release responds. A learner added earlier could not start, and would block other additions. */
async function waitForOldVoters(
  client: PeerClient,
  { clusterId, members }: PeerMemberList,
  { clock, logger }: JoinOptions,
): Promise<void> {
  const isOld = async ({ peerUrls: [url = ''] }: Voter): Promise<boolean> => {
    const response = client.getJson(url, '/version', { timeoutMs: versionTimeoutMs })
    return (await judgeRelease(response, clusterId)) === 'old'
  }
  const waitFor = async (voter: Voter): Promise<void> => {
    if (!(await isOld(voter))) return
    logOldVoter(logger, voter)
    do await sleep(clock, oldReleaseRetryMs)
    while (await isOld(voter))
  }
  await Promise.all(members.filter(({ isLearner }) => !isLearner).map(waitFor))
}
