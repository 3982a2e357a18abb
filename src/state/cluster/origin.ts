/**
 * Creates and updates a cluster's origin record, which backups carry.
 *
 * The members of a new cluster build equal states without communicating, so a bootstrap writes the record without an ID. Each
 * member announces its record in the entry that publishes it, and the first such entry assigns the ID.
 *
 * Earlier releases ignore announcements, so the records in a mixed cluster can differ. Merging makes them equal again once the
 * members are upgraded. A protocol level would avoid the difference, but would prevent a rolling return to those releases.
 *
 * Invariants:
 *  1. The result of no command depends on the record.
 *  2. Only a bootstrap or a forced new cluster removes an ID.
 *  3. Only the entry that assigns the ID can establish `isFoundedEmpty` or `inheritsIfNew`. Later entries pass them on under
 *     the same ID. The exception is a replica, whose leader announces `inheritsIfNew` once its source has confirmed it.
 */
import { assert } from '../../base/assert.ts'
import { type MemberStart, Origin, type OriginAnnouncement, type Predecessor } from '../../generated/keelson/origin.ts'
import { type IfNewMark, ifNewMarks, lacksSettings, mergeSettings, wasIfNewActive } from './fit-settings.ts'

export type OriginKind = 'empty' | 'restored' | 'forced' | 'replica' | 'promoted' | 'adopted'

/** As a predecessor's revision or time, covers all of its backups. */
export const unbounded = Number.MAX_SAFE_INTEGER
export const startsMax = 64
const predecessorsMax = 64

/** The record of a state that has none stored. */
export const adoptedOrigin: Origin = Origin.create({ kind: 'adopted' })
export const emptyOrigin: Origin = Origin.create({ kind: 'empty', version: 1, isFoundedEmpty: true })

/** How far a history had come when another took its place. */
export type HistoryEnd = Omit<Predecessor, 'isSource' | 'start'> & { readonly start?: string }

/** The data with which a history begins. */
export interface Provenance {
  readonly name?: string
  readonly origin: Origin | undefined
  /** A cluster ID or a member ID, which identifies data without an origin. */
  readonly fallbackId: string | undefined
  readonly revision: number
  /** Further histories whose place the new one takes. */
  readonly predecessors?: readonly HistoryEnd[]
  /** The `--compact-to-fit` with which the data is known to run, in case its origin records none. */
  readonly compactToFit?: string
}

export function isKind(origin: Origin | undefined, kind: OriginKind): boolean {
  return origin?.kind === kind
}

/** Returns the record only if the log has assigned its ID. */
export function ifAssigned(origin: Origin): Origin | undefined {
  return origin.id === '' ? undefined : origin
}

/**
 * Returns the record, without an ID, of a history that begins with another history's data.
 * @param skipped the number of revisions between that data and the new history
 */
export function deriveOrigin(kind: 'restored' | 'forced' | 'replica', from: Provenance, skipped = 0): Origin {
  const { name: source = '', origin = adoptedOrigin, revision, predecessors = [] } = from
  const id = origin.id || from.fallbackId
  const parent = id === undefined ? [] : [{ id, revision, timeMs: 0, start: '', isSource: true }]
  const others = predecessors.map((each) => ({ start: '', ...each, isSource: false }))
  // A replica need not assume a setting, because it can ask its source later.
  const inheritsIfNew = wasIfNewActive(origin, kind === 'replica' ? 'never' : from.compactToFit)
  return Origin.create({
    kind,
    source,
    sourceRevision: revision,
    startRevision: revision + skipped,
    version: 1,
    inheritsIfNew,
    predecessors: mergePredecessors([...parent, ...others, ...inheritPredecessors(origin)]),
  })
}

/** A promotion keeps the ID and `inheritsIfNew`, because the cluster continues its own data. */
export function promoteOrigin(origin: Origin, source: HistoryEnd, timeMs: number): Origin {
  return {
    ...origin,
    isFoundedEmpty: false,
    startRevision: 0,
    kind: 'promoted',
    timeMs,
    source: '',
    sourceRevision: source.revision,
    version: origin.version + 1,
    predecessors: mergePredecessors([{ start: '', ...source, isSource: true }, ...inheritPredecessors(origin)]),
  }
}

function inheritPredecessors({ predecessors, timeMs }: Origin): Predecessor[] {
  return predecessors.map((each) => ({ ...each, timeMs: each.timeMs || timeMs }))
}

function mergePredecessors(all: readonly Predecessor[]): Predecessor[] {
  const byId = new Map<string, Predecessor>()
  for (const each of all) {
    const key = `${each.id} ${each.start}`
    const { revision, timeMs, isSource } = byId.get(key) ?? each
    byId.set(key, {
      ...each,
      revision: Math.max(revision, each.revision),
      timeMs: Math.max(timeMs, each.timeMs),
      isSource: isSource || each.isSource,
    })
  }
  return [...byId.values()].slice(0, predecessorsMax)
}

/**
 * Applies the announcement in the entry at `index`.
 * @param isUnwritten true if no key has ever been written
 */
export function mergeOrigin(
  own: Origin,
  announcement: OriginAnnouncement & { readonly memberId: string },
  index: number,
  clusterId: string,
  isUnwritten = false,
): Origin {
  const { origin: announced = adoptedOrigin, nonce, timeMs } = announcement
  const assign = (origin: Origin): Origin => ifAssigned(origin) ?? { ...origin, id: nonce, timeMs, index, clusterId }
  const ours = assign(own)
  const theirs = assign(announced)
  const { id, index: assignedAt } = ours.index < theirs.index ? ours : theirs
  const later = (ours.version - theirs.version || theirs.index - ours.index) > 0 ? ours : theirs
  const byIndex = new Map([...own.starts, ...announced.starts, { index, nonce }].map((each) => [each.index, each]))
  const starts = [...byIndex.values()].sort((a, b) => a.index - b.index).slice(-startsMax)
  assert(id !== '' || own.id === '', 'an announcement never removes the ID', own.id)
  // A founding member that first starts after an upgrade announces a new record, although an earlier release founded the cluster.
  const establishes = (mark: IfNewMark): boolean => own.id === '' && announced.id === '' && announced[mark]
  const isKnown = (mark: IfNewMark): boolean => [own, announced].some((each) => each.id === id && each[mark])
  const isFoundedEmpty = (establishes('isFoundedEmpty') && isUnwritten) || isKnown('isFoundedEmpty')
  return {
    ...later,
    id,
    index: assignedAt,
    starts,
    isFoundedEmpty: isKind(later, 'empty') && isFoundedEmpty,
    inheritsIfNew: establishes('inheritsIfNew') || isKnown('inheritsIfNew'),
    memberSettings: mergeSettings(own, announcement, index),
    awaitsFloor: false,
  }
}

/** True if the announcing member has missed an update while it ran an earlier release, and needs to hear `own`. */
export function hasMissedUpdate(own: Origin, announcement: OriginAnnouncement): boolean {
  const { origin = adoptedOrigin, appliedIndex } = announcement
  if (origin.id !== '' && origin.version < own.version) return true
  if (own.id !== '' && origin.id === own.id && ifNewMarks.some((mark) => own[mark] && !origin[mark])) return true
  if (lacksSettings(own, announcement)) return true
  return own.starts.some((start) => start.index <= appliedIndex && lacksStart(origin, start))
}

/** False for a start that is too old for the record to list. */
export function lacksStart({ starts }: Origin, { index, nonce }: MemberStart): boolean {
  if (starts.length >= startsMax && starts.every((each) => each.index > index)) return false
  return !starts.some((each) => each.index === index && each.nonce === nonce)
}
