/**
 * Chooses the member that `snapshot save` calls.
 *
 * Any member sends a snapshot, even one that is cut off and lacks acknowledged writes. A linearizable member list proves that a
 * member has them all. Unlike a read of a key, that call depends neither on a standby's source nor on a fence.
 */
import { toError } from '../../../base/error-message.ts'
import { AbortScope, abortable } from '../../../client/background.ts'
import { codeOf, DialError, isTransient } from '../../../client/errors.ts'
import type { Client } from '../../../client/index.ts'
import { MaintenanceService, type StatusResponse } from '../../../generated/etcdserverpb/maintenance.ts'
import { realClock, sleep } from '../../../platform/io/clock.ts'
import { Code, hasReason } from '../../../rules/errors.ts'
import { describeUnconfirmedMember } from '../../../rules/snapshot-doubt.ts'
import { createClient } from '../shared/create-client.ts'
import { httpGet } from '../shared/member-http.ts'
import { logInForRescue } from '../shared/rescue-login.ts'
import type { Session } from '../shared/session.ts'
import { checkSource } from './standby.ts'

/** Long enough for an election. A longer `--command-timeout` is meant for the transfer, and must not delay a rescue. */
const confirmMsMax = 10_000
/** Once a member has confirmed, the others have this long to respond. */
const stragglerMs = 1000
const retryMs = 200

interface Candidate {
  readonly endpoint: string
  /** Has only this endpoint, so the snapshot uses the connection of the check, also through a load balancer. */
  readonly client: Client
  /** Replaces the client's own login, which needs a quorum. */
  readonly token?: string | undefined
}

interface CheckedCandidate extends Candidate {
  /** Why the member is not known to have every acknowledged write, or undefined if it is. */
  readonly failure: Error | undefined
  /** Set if the member has confirmed, and named its cluster. */
  readonly clusterId?: bigint | undefined
}

/** Disposal closes the client. */
export interface SnapshotMember extends Candidate, Disposable {
  /** Says why the snapshot may lack acknowledged writes. Undefined if it has them all. */
  readonly doubt: string | undefined
  /** Says why the snapshot of a standby may lack its source's writes. Unlike a doubt, this only causes a warning. */
  readonly lostSource: string | undefined
}

/**
 * Returns the first listed member that has every acknowledged write, or else the member with the newest data.
 * @throws the error of an endpoint if none can be used; Error if the endpoints belong to different clusters
 */
export async function chooseMember(session: Session, signal: AbortSignal): Promise<SnapshotMember> {
  const options = await session.clientOptions()
  const candidates = [...new Set(await session.endpoints())].map((endpoint) => ({
    endpoint,
    client: createClient({ ...options, endpoints: [endpoint] }),
  }))
  let chosen: CheckedCandidate | undefined
  try {
    const checked = await checkAll(candidates, session, signal)
    const current = checked.filter(({ failure }) => failure === undefined)
    requireOneCluster(current)
    const clients = current.map(({ client }) => client)
    const lostSource = await checkSource(clients, getTimeoutMs(session), signal)
    chosen = current[0] ?? (await findNewest(checked, session, signal))
    const { endpoint, client, token, failure } = chosen
    const doubt = failure && describeUnconfirmedMember(endpoint, failure.message)
    return { endpoint, client, token, doubt, lostSource, [Symbol.dispose]: () => client.close() }
  } finally {
    for (const { client } of candidates) if (client !== chosen?.client) client.close()
  }
}

/** Returns the results in the order of the list, without the stragglers. */
async function checkAll(
  candidates: readonly Candidate[],
  session: Session,
  signal: AbortSignal,
): Promise<CheckedCandidate[]> {
  using scope = new AbortScope(signal)
  const results: (CheckedCandidate | undefined)[] = []
  const checks = candidates.map(async (candidate, i) => {
    const checked = await check(candidate, session, scope.signal)
    results[i] = checked
    if (checked.failure !== undefined) throw checked.failure
  })
  const afterFirst = () => sleep(realClock, stragglerMs, scope.signal)
  // `results` has the failures.
  await Promise.race([Promise.allSettled(checks), Promise.any(checks).then(afterFirst, () => {})])
  signal.throwIfAborted()
  return results.filter((each) => each !== undefined)
}

async function check(candidate: Candidate, session: Session, signal: AbortSignal): Promise<CheckedCandidate> {
  try {
    const { header } = await candidate.client.cluster.list({ timeoutMs: getTimeoutMs(session), signal })
    return { ...candidate, failure: undefined, clusterId: header.clusterId || undefined }
  } catch (error) {
    // A proxy may forward only some services.
    if (codeOf(error) === Code.Unimplemented) return { ...candidate, failure: undefined }
    if (!hasReason(error, 'NotSupportedForLearner')) return { ...candidate, failure: toError(error) }
    return { ...candidate, failure: await checkLearner(candidate, session, signal).catch(toError) }
  }
}

/** A learner rejects every linearizable call, but its readiness check performs such a read. */
async function checkLearner(candidate: Candidate, session: Session, signal: AbortSignal): Promise<Error | undefined> {
  const timeoutMs = getTimeoutMs(session)
  const access = await session.access()
  const untilMs = performance.now() + timeoutMs
  for (;;) {
    const probe = httpGet(candidate.endpoint, '/readyz/linearizable_read', access, timeoutMs)
    const response = await abortable(probe, signal).catch((error: Error) => {
      if (signal.aborted || error.name === 'AbortError') throw error
    })
    if (response?.status === 200) return undefined
    if (response?.status !== 503) break
    if (performance.now() >= untilMs) return new Error(response.body.trim())
    await sleep(realClock, retryMs, signal)
  }
  // The port serves no HTTP, or the member is an etcd without that check.
  const { leader } = await readStatus(candidate, session, signal)
  return leader === 0n ? new Error('the learner has no leader') : undefined
}

function requireOneCluster(members: readonly CheckedCandidate[]): void {
  const [first, ...others] = members.filter(({ clusterId }) => clusterId !== undefined)
  const other = others.find(({ clusterId }) => clusterId !== first?.clusterId)
  if (first === undefined || other === undefined) return
  throw new Error(
    `${first.endpoint} and ${other.endpoint} belong to different clusters: select one with --endpoints or --pod`,
  )
}

async function findNewest(
  checked: readonly CheckedCandidate[],
  session: Session,
  signal: AbortSignal,
): Promise<CheckedCandidate> {
  const connected = checked.filter(({ failure }) => !(failure?.cause instanceof DialError))
  const logins = await Promise.allSettled(connected.map((each) => addRescueToken(each, session, signal)))
  // A member that is far behind may not know the password.
  const reachable = logins.flatMap((login) => (login.status === 'fulfilled' ? [login.value] : []))
  const [first] = reachable
  if (first === undefined) throw logins[0]?.status === 'rejected' ? logins[0].reason : checked[0]?.failure
  if (reachable.length === 1) return first
  const results = await Promise.allSettled(
    reachable.map(async (candidate) => ({ candidate, ...(await readStatus(candidate, session, signal)) })),
  )
  const [newest] = results
    .flatMap((result) => (result.status === 'fulfilled' ? [result.value] : []))
    .sort((a, b) => (b.header?.revision ?? 0) - (a.header?.revision ?? 0) || b.raftAppliedIndex - a.raftAppliedIndex)
  return newest?.candidate ?? first
}

/** Without a token, the snapshot's call tries the client's own login. */
async function addRescueToken(
  candidate: CheckedCandidate,
  session: Session,
  signal: AbortSignal,
): Promise<CheckedCandidate> {
  if (!isTransient(candidate.failure)) return candidate
  return { ...candidate, token: await logInForRescue(session, candidate.client, { signal }) }
}

export function readStatus(
  { client, token }: Candidate,
  session: Session,
  signal: AbortSignal,
): Promise<StatusResponse> {
  return client.call(
    MaintenanceService.methods.status,
    { withOrigin: true },
    { timeoutMs: getTimeoutMs(session), signal, token },
  )
}

function getTimeoutMs({ globals }: Session): number {
  return Math.min(globals['command-timeout'] || confirmMsMax, confirmMsMax)
}
