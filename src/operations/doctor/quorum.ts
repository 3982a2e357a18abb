/** The check for the quorum, and for the members that do not respond. */
import { hexId } from '../../base/bytes.ts'
import { majoritySize } from '../../consensus/raft/quorum.ts'
import { describeReplacement } from '../../rules/replacement-advice.ts'
import { type ClusterView, getMemberDisplayName, type MemberView } from './cluster-view.ts'
import type { Evidence } from './evidence.ts'
import { clusterFinding, type Finding, memberFinding } from './finding.ts'
import { adviseOnMismatch } from './history.ts'
import { countVoters, getPresence, hasNeverStarted, isCutOffFromLeader } from './presence.ts'
import { judgeQuorum } from './quorum-verdict.ts'
import { regionFindings, regionQuorum } from './region-quorum.ts'

export function quorum({ view }: Evidence): readonly Finding[] {
  const { members, regions } = view
  const overall = regions === undefined ? memberQuorum(view) : regionQuorum(regions, view)
  const hasQuorum = overall.severity !== 'critical'
  return [
    overall,
    ...regionFindings(regions ?? [], view, hasQuorum),
    ...members.flatMap((each) => assessMember(each, view, hasQuorum) ?? []),
  ]
}

function memberQuorum(view: ClusterView): Finding {
  const { total, up, unverified } = countVoters(view.members, view.members)
  const needed = majoritySize(total)
  const summary = `${up} of ${total} voting members respond`
  const verdict = judgeQuorum(view, {
    summary,
    up,
    unverified,
    needed,
    runbook: 'docs/runbooks.md#quorum-lost-permanently',
  })
  if (verdict !== undefined) return verdict
  if (up === needed && total > 1) {
    const advice =
      up < total
        ? 'bring the other members back before doing anything else'
        : 'add a voting member before doing anything else'
    return clusterFinding('quorum', 'warning', `${summary}: one more failure stops all writes`, advice)
  }
  return clusterFinding('quorum', 'ok', total === 1 ? summary : `${summary}: ${up - needed} more may fail`)
}

const accessAdvice =
  'to query it directly, add an address that reaches it to --endpoints, and check the TLS and login flags'

function assessMember(view: MemberView, cluster: ClusterView, hasQuorum: boolean): Finding | undefined {
  const { member, endpoint, trouble, reportedBy } = view
  const report = (severity: Finding['severity'], finding: string, advice: string): Finding =>
    memberFinding('members', severity, member, finding, advice)
  const failure = `at ${endpoint === '' ? 'any address' : endpoint}: ${trouble}`
  const reportUp = (evidence: string): Finding =>
    cluster.reachesNoClientUrl === true
      ? report('note', `${evidence}, but cannot be queried from here ${failure}`, accessAdvice)
      : report('warning', `${evidence}, but cannot be queried from here ${failure}`, 'check the network path to it')
  switch (getPresence(view, cluster.members)) {
    case 'responding':
      return reportedBy === undefined ? undefined : reportUp(`responds to ${reportedBy}`)
    case 'connected': {
      const peers = cluster.members.filter(({ links }) => links?.get(member.id) === true)
      return reportUp(`is connected to ${peers.map((peer) => getMemberDisplayName(peer.member)).join(', ')}`)
    }
    case 'unresponsive':
      return report(
        'warning',
        `still has peer connections, but does not respond ${failure}`,
        'check its log, its CPU and its disk',
      )
    case 'unknown':
      return report('warning', `may be up or down: it cannot be queried from here ${failure}`, accessAdvice)
    case 'disconnected':
      return report(
        hasQuorum ? 'warning' : 'critical',
        `does not respond ${failure}`,
        adviseOnMismatch(cluster) ?? adviseOn(view, cluster, hasQuorum),
      )
  }
}

function adviseOn(view: MemberView, cluster: ClusterView, hasQuorum: boolean): string {
  const inspect = 'check its process, its log and the network to its peer URL'
  if (!hasQuorum || cluster.linearizableRead === 'failed' || !isCutOffFromLeader(view, cluster)) return inspect
  const lost = `the leader cannot reach it: ${inspect}; if it is permanently lost`
  // On Kubernetes, the controller removes and adds members.
  if (view.member.peerUrls.some((url) => /\.svc[.:]/.test(url))) return `${lost}, see docs/runbooks.md#replace-a-member`
  if (hasNeverStarted(view)) {
    const start = "start it with --join and a healthy member's peer URL"
    return `it was added, but has never started: ${start}; if it is not needed, run keelsonctl member remove ${hexId(view.member.id)}`
  }
  // A new member joins the region of the member that it contacts, so no single URL is right for a multi-region cluster.
  const peer = cluster.regions === undefined ? cluster.members.find(({ status }) => status?.leader) : undefined
  const { id, name, peerUrls } = view.member
  const steps = describeReplacement({
    name,
    peerUrls,
    id: hexId(id),
    joinUrl: peer?.member.peerUrls[0],
  })
  return `${lost}, replace it: ${steps}`
}
