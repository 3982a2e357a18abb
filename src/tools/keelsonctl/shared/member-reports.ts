/** Completes a view of the cluster with what the reachable members know about the others. */
import { codeOf } from '../../../client/errors.ts'
import type { Client, Member } from '../../../client/index.ts'
import { DiagnosticsService, type MemberReportsResponse } from '../../../generated/keelson/diagnostics.ts'
import { getMemberDisplayName, type MemberView } from '../../../operations/doctor/cluster-view.ts'
import { MetricsText } from '../../../operations/metrics/metrics-text.ts'

/** Returns undefined if the member cannot report, as with etcd. */
export async function fetchMemberReports(
  client: Client,
  options: { readonly endpoint: string; readonly timeoutMs: number },
): Promise<MemberReportsResponse | undefined> {
  try {
    return await client.call(DiagnosticsService.methods.memberReports, {}, options)
  } catch (error) {
    if (codeOf(error) !== undefined) return undefined
    throw error
  }
}

export function listReportedMembers({ reports }: MemberReportsResponse): Member[] {
  return reports.flatMap(({ member }) => member ?? [])
}

/** What the member told the observer directly takes precedence over what it told a peer. */
export function withReports(view: MemberView, responses: readonly MemberReportsResponse[]): MemberView {
  const found = responses.flatMap((response) =>
    response.reports.filter(({ member }) => member?.id === view.member.id).map((report) => ({ report, response })),
  )
  const best = found.find(({ report }) => report.status !== undefined)
  if (best === undefined) {
    if (view.status !== undefined) return view
    const reason = found.some(({ report }) => report.halted) ? 'StateDamaged' : view.reason
    return { ...view, reason, isUnresponsive: found.some(({ report }) => report.unresponsive) }
  }
  const { status, metrics, recent, links } = best.report
  const reporter = listReportedMembers(best.response).find(({ id }) => id === best.response.header?.memberId)
  return {
    ...view,
    ...(view.status === undefined && { status, reportedBy: reporter ? getMemberDisplayName(reporter) : 'a peer' }),
    metrics: view.metrics ?? new MetricsText(metrics),
    recent: view.recent ?? (recent && { ...recent, diskP99Ms: recent.diskP99Micros / 1000 }),
    links: new Map(links.map(({ id, connected }) => [id, connected])),
  }
}
