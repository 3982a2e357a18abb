/**
 * Decides when a restarted member opens its client ports although it does not serve yet, so that an operator can inspect
 * it and save its data.
 *
 * A closed port is the only signal that every client and load balancer understands. The ports therefore stay closed while
 * the other members may be serving, as when only this member's peer links are broken.
 */
import { connect } from 'node:net'
import { isPeerUrl, parsePeerUrl } from '../../consensus/peer/peer-url.ts'
import { sleep } from '../../platform/io/clock.ts'
import { lookup } from '../../platform/io/dns/lookup.ts'
import type { MemberInfo } from '../../protocols/api/calls/member-port.ts'
import type { Host, HostOptions } from '../member/host.ts'
import { connectionHoldMs } from './early-listeners.ts'

/** Long enough for an election, so that an ordinary restart never opens the ports early. */
const waitElectionTimeouts = 4
const connectTimeoutMs = 2_000
const responseTimeoutMs = 5_000
/** The margin is for a starting member whose timer is late. */
const outlastHoldMs = connectionHoldMs + 1_000

type Voter = Pick<MemberInfo, 'id' | 'isLearner' | 'clientUrls'>

/** Resolves to true once the cluster appears to have no quorum, or to false once `signal` has aborted. */
export async function waitForLostQuorum(
  host: Host,
  { clock, logger }: Pick<HostOptions, 'clock' | 'logger'>,
  signal: AbortSignal,
): Promise<boolean> {
  const waitMs = waitElectionTimeouts * host.limits.electionTimeoutMs
  for (let hasWarned = false; ;) {
    await sleep(clock, waitMs, signal)
    if (signal.aborted) return false
    const members = host.running?.machine.membership.members() ?? []
    const hasServed = members.some(({ id, clientUrls }) => id === host.memberId && clientUrls.length > 0)
    if (!hasServed || host.hasLeader()) continue
    const mayServe = await othersMayServe(members, host.memberId, () => sleep(clock, outlastHoldMs, signal))
    if (signal.aborted || host.hasLeader()) continue
    if (!mayServe) return true
    if (hasWarned || host.peers?.oldVoters.reason !== undefined) continue
    hasWarned = true
    logger.warn('this member has no leader although a majority is running, so its client port stays closed', {
      advice: "check the peer links. 'keelsonctl snapshot save --data-dir DIR FILE' saves its data",
    })
  }
}

/**
 * True if a majority of the voters, without `self`, responds on its client ports. A restarting member opens them for a while
 * without serving, so a voter counts only if it still does after `outlastHold`.
 */
export async function othersMayServe(
  members: readonly Voter[],
  self: bigint,
  outlastHold: () => Promise<void>,
): Promise<boolean> {
  const voters = members.filter(({ isLearner }) => !isLearner)
  const isMajority = ({ length }: readonly Voter[]): boolean => length > voters.length / 2
  const listening = await selectListening(voters.filter(({ id }) => id !== self))
  if (!isMajority(listening)) return false
  await outlastHold()
  return isMajority(await selectListening(listening))
}

async function selectListening(voters: readonly Voter[]): Promise<Voter[]> {
  const results = await Promise.all(voters.map(({ clientUrls }) => isListening(clientUrls)))
  return voters.filter((_, i) => results[i])
}

async function isListening(urls: readonly string[]): Promise<boolean> {
  return (await Promise.all(urls.filter(isPeerUrl).map(reactsToRequest))).includes(true)
}

/**
 * The kernel also accepts connections for a process that hangs, so the process must react. This member may have no client
 * certificate, but a port with TLS reacts too, by closing the connection.
 */
function reactsToRequest(url: string): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect({ ...parsePeerUrl(url).address, lookup, timeout: connectTimeoutMs }).unref()
    let isConnected = false
    const finish = (reacts: boolean): void => {
      socket.destroy()
      resolve(reacts)
    }
    socket.once('connect', () => {
      isConnected = true
      socket.setTimeout(responseTimeoutMs).write('GET /version HTTP/1.0\r\n\r\n')
    })
    socket.once('timeout', () => finish(false))
    for (const event of ['data', 'error', 'close']) socket.on(event, () => finish(isConnected))
  })
}
