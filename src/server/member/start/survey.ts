/**
 * Asks the peers about a starting member, and acts on the verdicts of `verdicts.ts`. Every request is for a member list, which
 * any release serves to any process. A restored member also asks at which revision its peers began.
 *
 *   checkClusterIsDown   before `--force-new-cluster` changes the data
 *   warnOfIgnoredJoin    in the background, once the member is open
 *   verifyMemberIsNew    before a member with an empty log starts Raft
 *   checkSameCluster     in the background, until the member serves
 *
 * The steps share no responses, because they ask at different times, and each tolerates another delay.
 */

import { formatHostPort } from '../../../base/address.ts'
import { defined } from '../../../base/assert.ts'
import { hexId } from '../../../base/bytes.ts'
import { type PeerCaller, sendCall } from '../../../consensus/peer/calls.ts'
import { PeerClient } from '../../../consensus/peer/peer-client.ts'
import type { PeerTls } from '../../../consensus/peer/peer-tls.ts'
import { parsePeerUrl } from '../../../consensus/peer/peer-url.ts'
import { majoritySize } from '../../../consensus/raft/quorum.ts'
import { canonicalUrl } from '../../../platform/io/canonical-url.ts'
import { type Clock, sleep } from '../../../platform/io/clock.ts'
import { lookupAll } from '../../../platform/io/dns/lookup.ts'
import type { Logger } from '../../../platform/telemetry/log.ts'
import type { MemberInfo } from '../../../protocols/api/calls/member-port.ts'
import type { Membership } from '../../../state/cluster/membership.ts'
import type { MemberIdentity } from '../directory/bootstrap.ts'
import { DataMissing, StartupError } from '../directory/startup-error.ts'
import { readCondition } from '../peers/queries.ts'
import { hedgedRequest } from './hedged-request.ts'
import { hasOtherSkip, type RestoredStart } from './restored-start.ts'
import { judgeStart, type StartFacts, type StartVerdict, unsetUrl } from './verdicts.ts'

const requestTimeoutMs = 2_000
/** The timeout is short, because every recovery has to wait it out for the lost peers. */
const formerPeerTimeoutMs = 3_000
/** Short, because initial members start one after another and wait for each other. */
const newMemberRetryMs = 100
const roundsBeforeLogging = 30
const sameClusterRetryMs = 1_000

interface SurveyOptions {
  readonly clock: Clock
  readonly tls: PeerTls | undefined
  readonly logger: Logger
}

export interface OwnUrls {
  readonly advertisePeerUrls: readonly string[]
  readonly listenPeerUrls: readonly string[]
}

interface FormerClusterOptions extends SurveyOptions, Pick<StartFacts['isClusterDown'], 'knowsOwnRemoval'> {
  readonly membership: Membership
  readonly memberId: bigint
  readonly config: OwnUrls
}

/** @throws StartupError if the cluster that `--force-new-cluster` would replace is still running */
export async function checkClusterIsDown(options: FormerClusterOptions): Promise<void> {
  const { clock, tls, logger, membership, memberId, config, knowsOwnRemoval } = options
  const peerUrls = membership.members().flatMap(({ id, peerUrls }) => (id === memberId ? [] : peerUrls))
  const client = new PeerClient({ clock, tls })
  const query = { timeoutMs: formerPeerTimeoutMs, clusterId: membership.clusterId }
  const askAny = (linearizable: boolean, failure: string) =>
    hedgedRequest(peerUrls, {
      clock,
      request: (url) => listMembers(client, url, { ...query, linearizable }),
      onFailure: (url, error) => logger.info(failure, { 'peer-url': url, error }),
    })
  try {
    const responding = await askAny(false, 'a former peer does not respond')
    const withQuorum = responding && !knowsOwnRemoval ? await askAny(true, 'a former peer has no quorum') : undefined
    const { url, response } = withQuorum ?? responding ?? {}
    const listed = response?.members.find(({ id }) => id === memberId)
    const hasQuorum = withQuorum !== undefined
    const listsMember = listed !== undefined
    const isCopy = hasQuorum && listed !== undefined && (await isDeliberateCopy(config, listed.peerUrls, logger))
    const { message } = decide('isClusterDown', { url, hasQuorum, listsMember, knowsOwnRemoval, isCopy })
    if (message !== undefined) logger.warn(message, { 'peer-url': url })
  } finally {
    client.close()
  }
}

interface OpenedMember {
  readonly clusterId: bigint
  readonly machine: { readonly membership: Membership; readonly appliedIndex: number }
}

interface JoinFlagOptions extends SurveyOptions {
  readonly config: Pick<OwnUrls, 'advertisePeerUrls'> & {
    readonly join: readonly string[]
    readonly managed: boolean
    readonly dataDir: string
  }
}

/** Warns if `--join` does not lead to the cluster in the data directory. Never rejects. */
export async function warnOfIgnoredJoin(
  { clusterId, machine }: OpenedMember,
  { config, clock, tls, logger }: JoinFlagOptions,
): Promise<void> {
  const { membership, appliedIndex } = machine
  if (config.managed || appliedIndex === 0 || membership.hasOnlyIds) return
  const members = membership.members()
  const storedUrls = members.flatMap(({ peerUrls }) => peerUrls).map(canonicalUrl)
  const ownUrls = config.advertisePeerUrls.map(canonicalUrl)
  const urls = config.join.map(canonicalUrl).filter((url) => !ownUrls.includes(url))
  const findWarning = (reachesOwnCluster: boolean) =>
    decide('isJoinFlagStale', { urls, storedUrls, reachesOwnCluster }).message
  if (findWarning(false) === undefined) return
  const client = new PeerClient({ clock, tls })
  const query = { linearizable: false, clusterId, timeoutMs: requestTimeoutMs }
  const results = await Promise.allSettled(members.length > 1 ? urls.map((url) => listMembers(client, url, query)) : [])
  client.close()
  const warning = findWarning(results.some(({ status }) => status === 'fulfilled'))
  if (warning === undefined) return
  logger.warn(warning, {
    join: config.join,
    'stored-peer-urls': storedUrls,
    'data-dir': config.dataDir,
    advice:
      'the flag applies only to a first start. To join another cluster, move this data directory aside, and start again. ' +
      'If the named members have left this cluster, update or remove the flag',
  })
}

export interface NewMemberOptions extends SurveyOptions, MemberIdentity {
  /** The voters, including this member. */
  readonly voters: readonly MemberInfo[]
  readonly stopping: () => boolean
  /** Set if this member was restored from a backup. */
  readonly restored?: { readonly own: RestoredStart; readonly peers: PeerCaller } | undefined
}

/**
 * Resolves once enough peers have confirmed that this member is new, or when it stops. The members of a cluster that is being
 * bootstrapped respond to each other.
 * @throws StartupError as soon as one peer shows that it has lost its data, or a majority was restored with another skip
 */
export async function verifyMemberIsNew(options: NewMemberOptions): Promise<void> {
  const { memberId, clusterId, clock, tls, logger, voters, stopping, restored } = options
  const pending = new Set(voters.filter(({ id }) => id !== memberId))
  /** The peers that have responded and know that the cluster has served clients. Only they may have a quorum. */
  const established: MemberInfo[] = []
  const client = new PeerClient({ clock, tls })
  const ask = async ({ peerUrls: [url = ''] }: MemberInfo, linearizable: boolean) => {
    const list = await listMembers(client, url, { linearizable, clusterId, timeoutMs: requestTimeoutMs }).catch(
      logFailure(logger, 'failed to check with a peer whether this member is new', url),
    )
    rejectIfDataLost(list?.members.find(({ id }) => id === memberId))
    return list
  }
  const differing = new Set<bigint>()
  const hasSameSkip = async ({ id, peerUrls: [url = ''] }: MemberInfo): Promise<boolean> => {
    if (restored === undefined) return true
    const { own, peers } = restored
    const report = await readCondition(peers, id).catch(logFailure(logger, 'failed to ask a peer for its skip', url))
    if (report === undefined) return false
    if (!hasOtherSkip(own, report)) {
      differing.delete(id)
      return true
    }
    if (differing.has(id)) return false
    differing.add(id)
    const { message } = decide('hasSameSkip', { ...own, voterCount: voters.length, differing: [...differing] })
    if (message !== undefined) logger.error(message)
    return false
  }
  const askPending = async (peer: MemberInfo): Promise<void> => {
    const list = await ask(peer, false)
    if (list === undefined || !(await hasSameSkip(peer))) return
    pending.delete(peer)
    if (list.members.some(({ clientUrls }) => clientUrls.length > 0)) established.push(peer)
  }
  try {
    for (let round = 1; !stopping(); round++) {
      await Promise.all([...pending].map(askPending))
      const responded = voters.length - 1 - pending.size
      const isNew = (hasLinearizableList: boolean): boolean =>
        decide('isNew', { voterCount: voters.length, responded, hasLinearizableList }).action === 'proceed'
      if (isNew(false)) return
      for (const peer of established) if (isNew((await ask(peer, true)) !== undefined)) return
      if (round === roundsBeforeLogging) {
        logger.info('waiting for peers to confirm that this member is new and has not lost its data', {
          'local-member-id': hexId(memberId),
          answered: responded,
          needed: majoritySize(voters.length) - 1,
        })
      }
      await sleep(clock, newMemberRetryMs)
    }
  } finally {
    client.close()
  }
}

/** For a member with an empty log. @throws StartupError if its row in a peer's list shows that it has served before */
export function rejectIfDataLost(listed: StartFacts['hasLostData']['listed']): void {
  const { action, message } = judgeStart('hasLostData', { listed })
  if (action !== 'proceed') throw new DataMissing(defined(message, 'an exit has a message'))
}

interface SameClusterOptions extends SurveyOptions, Omit<StartFacts['isSameCluster'], 'responses'> {
  /** Returns the other members' peer URLs. An empty list ends the check. */
  readonly others: () => readonly string[]
}

/**
 * Polls until a member of this cluster responds. If another cluster takes over a peer's address later, the member keeps running.
 * @throws StartupError if all responding peers belong to another cluster
 */
export async function checkSameCluster(options: SameClusterOptions): Promise<void> {
  const { clusterId, clock, tls, logger, bootstrapping, others } = options
  const client = new PeerClient({ clock, tls })
  const ask = async (url: string) => {
    const list = await listMembers(client, url, { linearizable: false, timeoutMs: requestTimeoutMs }).catch(
      logFailure(logger, 'a peer is not responding yet', url),
    )
    return list === undefined ? [] : [{ url, clusterId: list.clusterId }]
  }
  let hasWarned = false
  try {
    for (let urls = others(); urls.length > 0; urls = others()) {
      const responses = (await Promise.all(urls.map(ask))).flat()
      const { action, message } = decide('isSameCluster', { clusterId, responses, bootstrapping })
      if (action === 'proceed') return
      if (message !== undefined && !hasWarned) logger.warn(message)
      hasWarned ||= message !== undefined
      await sleep(clock, sameClusterRetryMs)
    }
  } finally {
    client.close()
  }
}

/** @throws StartupError if the verdict is an exit */
function decide<Question extends keyof StartFacts>(
  question: Question,
  facts: StartFacts[Question],
): StartVerdict<Question> {
  const verdict = judgeStart(question, facts)
  const { action, message }: StartVerdict = verdict
  if (typeof action === 'object') throw new StartupError(action.exit, defined(message, 'an exit has a message'))
  return verdict
}

// --- The request ---

/** etcd's timeout for each peer. */
export const peerRequestTimeoutMs = 10_000

export interface PeerMemberList {
  readonly clusterId: bigint
  readonly members: readonly MemberInfo[]
}

interface ListOptions {
  readonly linearizable: boolean
  readonly timeoutMs?: number
  /** The expected cluster id, if known. Another cluster may have taken over the address. */
  readonly clusterId?: bigint
}

/** @throws Error if there is no response, or it comes from another cluster */
export async function listMembers(client: PeerClient, url: string, options: ListOptions): Promise<PeerMemberList> {
  const { linearizable, timeoutMs = peerRequestTimeoutMs, clusterId: expected } = options
  // A URL may lead to several processes, and a pooled connection would repeat each question to the same one.
  const sending = { timeoutMs, usesNewConnection: true }
  const { header, members } = await sendCall(client, url, 'memberList', { linearizable }, sending)
  const clusterId = header?.clusterId ?? 0n
  if (clusterId === 0n) throw new Error(`the response from ${url} has no cluster id: is that the peer URL of a member?`)
  if (expected !== undefined && clusterId !== expected) throw new Error(`${url} belongs to cluster ${hexId(clusterId)}`)
  return { clusterId, members }
}

function logFailure(logger: Logger, message: string, url: string): (error: unknown) => undefined {
  return (error) => void logger.debug(message, { 'peer-url': url, error })
}

// --- This process's own URLs ---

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
