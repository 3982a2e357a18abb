/**
 * The `load` check: one client that causes most of a busy member's load.
 *
 * Such a client also makes the disks look slow, because its writes fill them and a busy main thread notices late that a
 * sync has finished. This check therefore comes before the checks of the symptoms. Many clusters have only one client,
 * so the finding is a warning only if the member is strained.
 */
import { hexId } from '../../base/bytes.ts'
import { formatBinarySize } from '../../base/format-size.ts'
import { quoteShellWord } from '../../base/shell-word.ts'
import type { ClientInfo, Traffic } from '../../generated/keelson/clients.ts'
import { loadOf, type Work } from '../../resources/client-load.ts'
import { escapeBytes } from '../key-files/bytes.ts'
import { getMemberDisplayName, type MemberView } from './cluster-view.ts'
import type { ClientEvidence, Evidence } from './evidence.ts'
import { clusterFinding, type Finding } from './finding.ts'
import { isStrained } from './strain.ts'

const check = 'load'
const busyEventLoopPercent = 50

/**
 * The load per second from which a member counts as busy, in small requests. The main thread's average covers a minute,
 * so the last row finds an incident that has just begun. A slow disk under a light load is the disk's fault.
 */
const busyRequestsPerSecond = { busyThread: 50, strained: 250, otherwise: 2000 }

export interface HeavyClient {
  readonly client: ClientInfo
  /** The busy members on which the client causes most of the load. */
  readonly members: readonly { readonly view: MemberView; readonly percent: number }[]
}

export function findHeavyClients({ view: cluster, clients: listed }: Evidence): HeavyClient[] {
  if (listed === undefined || 'trouble' in listed) return []
  return listed.clients.flatMap((client) => {
    const members = cluster.members.flatMap((view) => {
      const part = client.memberLoads.find(({ member }) => member === (view.member.name || hexId(view.member.id)))
      if (part === undefined || part.load <= part.totalLoad / 2) return []
      const percent = Math.round((100 * part.load) / part.totalLoad)
      return isBusy(view, part.totalLoad / listed.windowSeconds) ? { view, percent } : []
    })
    return members.length === 0 || isBlocked(client) ? [] : { client, members }
  })
}

function isBusy(view: MemberView, loadPerSecond: number): boolean {
  const { busyThread, strained, otherwise } = busyRequestsPerSecond
  const requests = hasBusyThread(view) ? busyThread : isStrained(view) ? strained : otherwise
  return loadPerSecond >= loadOf({ requests, bytes: 0 })
}

function hasBusyThread({ recent }: MemberView): boolean {
  return (recent?.eventLoopPercent ?? 0) >= busyEventLoopPercent
}

function isBlocked({ blockedSeconds, notBlockedOn }: ClientInfo): boolean {
  return blockedSeconds > 0 && notBlockedOn.length === 0
}

/**
 * Returns why the clients' shares of this member's load are unknown, or undefined if they are known. An overloaded
 * member is the most likely to be missing from the list.
 */
export function explainUnknownLoad(listed: ClientEvidence, { member }: MemberView): string | undefined {
  if ('trouble' in listed) return listed.trouble
  if (listed.clients.some(({ load, memberLoads }) => load > 0 && memberLoads.length === 0))
    return "a member before release 0.10 has responded, which does not report each member's load"
  const missing = listed.missingMembers.find(({ id }) => id === member.id)
  return missing && `${getMemberDisplayName(member)} has not listed its clients: ${missing.error}`
}

export function load(evidence: Evidence): readonly Finding[] {
  const { view: cluster, clients: listed } = evidence
  if (listed === undefined) return []
  const unknown = cluster.members.filter(
    (view) => view.status !== undefined && explainUnknownLoad(listed, view) !== undefined,
  )
  const busy = unknown.find((view) => isStrained(view) || hasBusyThread(view))
  const notes = busy === undefined ? [] : [describeUnknownLoad(listed, busy)]
  if ('trouble' in listed) return notes
  const findings = [
    ...findHeavyClients(evidence).map((heavy) => describeHeavyClient(heavy, listed.windowSeconds)),
    ...notes,
    ...describeBlocks(listed.clients.filter(isBlocked)),
  ]
  if (findings.length > 0 || unknown.length > 0) return findings
  return [clusterFinding(check, 'ok', "no client causes most of a busy member's load")]
}

function describeUnknownLoad(listed: ClientEvidence, view: MemberView): Finding {
  const finding = `a member is busy or slow, but its heaviest client is unknown: ${explainUnknownLoad(listed, view)}`
  const advice = 'one client may be the cause: run keelsonctl clients as a user with the root role'
  return clusterFinding(check, 'note', finding, advice)
}

function describeHeavyClient({ client, members }: HeavyClient, seconds: number): Finding {
  const shares = [...Map.groupBy(members, ({ percent }) => percent)].map(
    ([percent, equal]) =>
      `${percent} % of the load on ${equal.map(({ view }) => getMemberDisplayName(view.member)).join(', ')}`,
  )
  const finding = `${client.id} causes ${shares.join(', and ')}: ${describeWork(client, seconds)}`
  const block = `keelsonctl clients disconnect ${quoteShellWord(client.id)} --block 10m`
  const isCause = members.some(({ view }) => isStrained(view))
  const advice =
    `${isCause ? '' : 'if requests are slow, '}identify the program with keelsonctl clients, and reduce its load. ` +
    `To stop it now, run ${block}; that stops all programs with this client ID, and their leases expire`
  return clusterFinding(check, isCause ? 'warning' : 'note', finding, advice)
}

function describeWork({ reads, writes, memoryBytes }: ClientInfo, seconds: number): string {
  const directions = Object.entries({ reads, writes }).flatMap(([verb, traffic]) =>
    traffic === undefined ? [] : { verb, traffic },
  )
  const [heavier] = directions.sort((a, b) => loadOf(b.traffic) - loadOf(a.traffic))
  const memory = `it holds ${formatBinarySize(memoryBytes)} of memory`
  if (heavier === undefined || loadOf(heavier.traffic) === 0) return memory
  const { verb, traffic } = heavier
  const work = `${verb} ${formatRates(traffic, seconds)}${describeKeys(traffic)}`
  return memoryBytes > loadOf(traffic) ? `${memory}, and ${work}` : `it ${work}`
}

function formatRates({ requests, bytes, keysScanned = 0 }: Work, seconds: number): string {
  const rate = (count: number): string => (count / seconds).toFixed(count < 10 * seconds ? 1 : 0)
  const scans = keysScanned === 0 ? '' : ` that scan ${rate(keysScanned)} keys/s`
  return `${formatBinarySize(Math.round(bytes / seconds))}/s in ${rate(requests)} requests/s${scans}`
}

function describeKeys(traffic: Traffic): string {
  const percentOf = (part: Work): number => Math.min(100, Math.round((100 * loadOf(part)) / loadOf(traffic)))
  const { prefixes, hotKey } = traffic
  const [first] = prefixes
  const place = first?.prefix ? `under ${escapeBytes(first.prefix)}` : 'across all keys or in keys without a prefix'
  const prefix = first === undefined ? '' : `, ${percentOf(first)} % of that ${place}`
  // A key with most of the small requests is not the cause of a load that lists create.
  if (hotKey === undefined || percentOf(hotKey) < 10) return prefix
  return `${prefix}, and ${percentOf(hotKey)} % on the key ${escapeBytes(hotKey.key)}${hotKey.truncated ? '...' : ''}`
}

function describeBlocks(blocked: readonly ClientInfo[]): Finding[] {
  const [first, ...others] = blocked
  if (first === undefined) return []
  const names = others.length === 0 ? `${first.id} is` : `${first.id} and ${others.length} more are`
  const advice = 'the other checks cover a minute, so they may still show the load from before the block'
  return [clusterFinding(check, 'note', `${names} blocked`, advice)]
}
