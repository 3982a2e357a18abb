import { errorTable } from '../../base/errors.ts'
import { getMemberDisplayName } from './cluster-view.ts'
import type { Evidence } from './evidence.ts'
import { clusterFinding, type Finding } from './finding.ts'

/** Reports only if a member has found that its data differs from a peer's. */
export function history({ view: { members } }: Evidence): readonly Finding[] {
  if (!members.some(({ status }) => status?.errors.includes(errorTable.HistoryDiffers.text))) return []
  const revisions = members.map(({ member, status }) => {
    const name = getMemberDisplayName(member)
    return status?.header === undefined
      ? `${name} does not respond`
      : `${name} is at revision ${status.header.revision}`
  })
  const advice =
    'start all members on 0.4 or later, so that a majority can decide; if you know which member is wrong, stop it and restart the others; ' +
    'otherwise run keelsonctl snapshot save on each member, ' +
    'and restore all members from the one file that you want to keep'
  return [
    clusterFinding('history', 'critical', `the members have different histories: ${revisions.join(', ')}`, advice),
  ]
}
