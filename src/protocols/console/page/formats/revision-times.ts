/** Converts between revisions and times, using the member's samples. */
import { findTimeRange } from '../../../../rules/revision-time.ts'
import type { Timeline } from '../../messages.ts'
import { formatSeconds, formatTimestamp } from './units.ts'

const minutesBack = { '1 min ago': 1, '10 min ago': 10, '1 hour ago': 60, '1 day ago': 24 * 60 }

/** Returns shortcuts such as "1 hour ago" with their revisions. Omits times that are unsampled or compacted. */
export function listTimeShortcuts({ marks, atMs, oldestRevision }: Timeline): { name: string; revision: number }[] {
  return Object.entries(minutesBack).flatMap(([name, minutes]) => {
    const revision = marks.findLast((mark) => mark.atMs <= atMs - minutes * 60_000)?.revision ?? 0
    return revision < oldestRevision ? [] : { name, revision }
  })
}

export function describeRevision({ marks, atMs, revision: newest }: Timeline, revision: number): string {
  if (revision > newest) return `Revision ${revision}`
  const mark = marks.find((each) => each.revision >= revision)
  if (mark === marks[0]) return `Revision ${revision}, before ${formatTimestamp(mark?.atMs ?? atMs)}`
  return `Revision ${revision}, ${formatRevisionTime(mark?.atMs ?? atMs, mark?.errorMs ?? 0)}`
}

/** Formats a time, or the range in which it lies if the member knows it only roughly. */
export function formatRevisionTime(timeMs: number, errorMs: number): string {
  const range = findTimeRange(timeMs, errorMs)
  if (range === undefined) return `≈ ${formatTimestamp(timeMs)}`
  return `between ${formatTimestamp(range.fromMs)} and ${formatTimestamp(range.toMs)}`
}

/** @param timeMs the approximate time of a revision, or 0 if the revision predates the member's samples */
export function describeTime(timeMs: number, errorMs: number): string {
  if (timeMs === 0) return 'before this member started'
  const nowMs = Date.now()
  const bound = findTimeRange(timeMs, errorMs) === undefined ? '' : 'at least '
  return `${formatRevisionTime(timeMs, errorMs)}, ${bound}${formatSeconds((nowMs - timeMs) / 1000)} ago`
}
