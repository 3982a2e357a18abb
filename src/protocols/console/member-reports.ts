/** Collects the reports that the console polls, for a `keelsonctl doctor` that cannot reach every member. */
import { StatusResponse } from '../../generated/etcdserverpb/maintenance.ts'
import type { MemberReportInit } from '../../generated/keelson/diagnostics.ts'
import type { MemberInfo } from '../api/calls/member-port.ts'
import { type MemberCalls, type Report, readLinks } from './member-calls.ts'

export async function reportMember(calls: MemberCalls, member: MemberInfo): Promise<MemberReportInit> {
  let report: Report
  try {
    report = await calls.report(member.id, Number.MAX_SAFE_INTEGER)
  } catch (error) {
    const { trouble, reason, isUnresponsive } = calls.describeFailure(member, error)
    return { member, error: trouble, unresponsive: isUnresponsive, halted: reason === 'StateDamaged' }
  }
  const { recent } = report.details
  return {
    member,
    status: StatusResponse.decode(Buffer.from(report.status, 'base64')),
    metrics: report.metrics,
    recent: recent && {
      diskSyncs: recent.diskSyncs,
      diskP99Micros: Math.round(1000 * (recent.diskP99Ms ?? 0)),
      eventLoopPercent: Math.round(recent.eventLoopPercent),
    },
    links: [...readLinks(report)].map(([id, connected]) => ({ id, connected })),
  }
}
