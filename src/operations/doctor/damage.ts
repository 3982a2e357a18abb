/** The checks for damaged files, repairs and scrubs. */
import { formatBinarySize } from '../../base/format-size.ts'
import { findMemberState } from '../../rules/member-states.ts'
import { isResponding, type MemberView } from './cluster-view.ts'
import type { Evidence } from './evidence.ts'
import { clusterFinding, type Finding, memberFinding } from './finding.ts'
import { checkedMetrics, hoursUp } from './member-metrics.ts'

/** A member scrubs once a day. */
const overdueHours = 72
const repairAdvice =
  'a member repairs itself once a healthy leader has a quorum without it, so start all other members; do not restart it, because its state may not open again; if it cannot repair itself, its log says why and what to do'
const diskAdvice = 'check its disk, and replace the disk if damage recurs'

/** Reports nothing for etcd. */
export function damage({ view, scrubs, nowMs }: Evidence): readonly Finding[] {
  const members = view.members.filter(({ metrics }) => metrics?.sum(checkedMetrics.scrubCompleted) !== undefined)
  const findings = view.members.flatMap((member) => assessMember(member, nowMs) ?? [])
  // After a scrub, that check says whether all is well.
  if (members.length === 0 || findings.length > 0 || scrubs !== undefined) return findings
  const hours = Math.max(...members.map((member) => hoursSinceScrub(member, nowMs)))
  const scrubbed = Number.isFinite(hours)
    ? `the oldest scrub finished ${Math.floor(hours)} h ago`
    : 'a first scrub is still to finish'
  return [clusterFinding('damage', 'ok', `no member reports damaged files; ${scrubbed}`)]
}

function assessMember(view: MemberView, nowMs: number): Finding | undefined {
  const check = 'damage'
  const { member, metrics } = view
  const read = (name: keyof typeof checkedMetrics): number => metrics?.sum(checkedMetrics[name]) ?? 0
  if (read('repairing') > 0)
    return memberFinding(check, 'warning', member, 'is repairing its state from the leader', 'let the repair finish')
  const isHalted = view.status === undefined && isResponding(view)
  if (isHalted || read('stateDamaged') > 0) {
    const condition = isHalted ? 'halted' : metrics?.samples(checkedMetrics.condition)[0]?.labels['condition']
    const effect = findMemberState(condition ?? '')?.effect
    const finding = effect === undefined ? 'has a damaged state' : `has a damaged state: ${effect}`
    return memberFinding(check, 'critical', member, finding, repairAdvice)
  }
  const hours = hoursSinceScrub(view, nowMs)
  // A state that has just arrived in a snapshot has no scrub yet, and a member that was down needs time for its next one.
  if (Number.isFinite(hours) && hours > overdueHours && (hoursUp(view) ?? 0) > 1) {
    const finding = `has not finished a scrub for ${Math.floor(hours / 24)} days`
    return memberFinding(check, 'warning', member, finding, 'run keelsonctl doctor --scrub')
  }
  const repairs = read('repairs') + read('logRepairs')
  if (repairs === 0) return undefined
  return memberFinding(
    check,
    'note',
    member,
    `has repaired damaged files ${repairs === 1 ? 'once' : `${repairs} times`}`,
    diskAdvice,
  )
}

/** Infinite if the member's state has never been scrubbed. */
function hoursSinceScrub({ metrics, http }: MemberView, nowMs: number): number {
  const seconds = metrics?.sum(checkedMetrics.scrubCompleted) ?? 0
  return seconds === 0 ? Number.POSITIVE_INFINITY : Math.max(0, (http?.memberMs ?? nowMs) / 1000 - seconds) / 3600
}

export function scrub({ view, scrubs }: Evidence): readonly Finding[] {
  if (scrubs === undefined) return []
  const check = 'scrub'
  const findings = view.members.flatMap(({ member }) => {
    const {
      damage = [],
      repaired = [],
      complete = false,
      error = 'it cannot be reached from here',
    } = scrubs.get(member.id) ?? {}
    const found = [
      ...damage.map((text) => memberFinding(check, 'critical', member, `found damage: ${text}`, repairAdvice)),
      ...repaired.map((text) => memberFinding(check, 'warning', member, `repaired its log: ${text}`, diskAdvice)),
    ]
    if (complete || damage.length > 0) return found
    const finding = `did not finish its scrub: ${error || 'it restarted or replaced its state'}`
    return [...found, memberFinding(check, 'warning', member, finding, 'check its log, and run the scrub again')]
  })
  if (findings.length > 0) return findings
  const bytes = [...scrubs.values()].reduce((sum, { verifiedBytes }) => sum + verifiedBytes, 0)
  return [clusterFinding(check, 'ok', `the files of all members are intact (${formatBinarySize(bytes)})`)]
}
