/**
 * What the origin record says about `--compact-to-fit`: whether `if-new` applies to the store, and each member's setting and quota.
 * They are stored there so that backups carry them. `origin.ts` merges the record.
 */
import { hexId } from '../../base/bytes.ts'
import type { MemberSettings, Origin, OriginAnnouncement } from '../../generated/keelson/origin.ts'

/** The fields of a record that each let `--compact-to-fit=if-new` remove history. */
export const ifNewMarks = ['isFoundedEmpty', 'inheritsIfNew'] as const
export type IfNewMark = (typeof ifNewMarks)[number]

/** True if the log has recorded that `--compact-to-fit=if-new` applies to the store. */
export function countsAsNew(origin: Origin): boolean {
  return origin.id !== '' && ifNewMarks.some((mark) => origin[mark])
}

/** The recorded `--compact-to-fit` of each voter. A learner never leads, so it never compacts. A store of release 0.7 has none. */
export function listVoterSettings({ memberSettings }: Origin): string[] {
  return memberSettings.filter(({ isLearner }) => !isLearner).map(({ compactToFit }) => compactToFit)
}

/**
 * True if `--compact-to-fit=if-new` was active on a voter of the store. An interrupted forced new cluster derives from a record
 * that has no ID yet.
 * @param assumedSetting counts if no setting is recorded
 */
export function wasIfNewActive(origin: Origin | undefined, assumedSetting = 'if-new'): boolean {
  if (origin === undefined) return false
  if (origin.id === '') return origin.inheritsIfNew
  const recorded = listVoterSettings(origin)
  return countsAsNew(origin) && (recorded.length > 0 ? recorded : [assumedSetting]).includes('if-new')
}

/** Drops the settings of removed members, and updates the roles of the others. */
export function trackMembers(origin: Origin, members: readonly { id: bigint; isLearner: boolean }[]): Origin {
  if (origin.memberSettings.length === 0) return origin
  const memberSettings = origin.memberSettings.flatMap((settings) =>
    members.filter(({ id }) => hexId(id) === settings.memberId).map(({ isLearner }) => ({ ...settings, isLearner })),
  )
  return { ...origin, memberSettings }
}

/** Returns each member's latest settings, among those of `own` and those that the entry at `index` announces. */
export function mergeSettings(
  own: Origin,
  { origin, memberId, compactToFit, quotaBytes }: OriginAnnouncement & { readonly memberId: string },
  index: number,
): MemberSettings[] {
  const announced = compactToFit === '' ? [] : [{ memberId, index, compactToFit, quotaBytes, isLearner: false }]
  const all = [...own.memberSettings, ...(origin?.memberSettings ?? []), ...announced]
  const byMember = new Map(all.toSorted((a, b) => a.index - b.index).map((each) => [each.memberId, each]))
  return [...byMember.values()].sort((a, b) => (a.memberId < b.memberId ? -1 : 1))
}

/** True if the announcing member has applied an entry whose settings `own` has, and its own record lacks. */
export function lacksSettings(own: Origin, { origin, appliedIndex, compactToFit }: OriginAnnouncement): boolean {
  const isMissed = ({ index }: MemberSettings): boolean =>
    index <= appliedIndex && !origin?.memberSettings.some((each) => each.index === index)
  // For stored logs: an announcement of release 0.7 has no setting.
  return compactToFit !== '' && own.memberSettings.some(isMissed)
}
