/**
 * Compares two states at any two positions of the log, without a leader or a quorum.
 *
 * A false alarm would stop a healthy member, so the rules rest only on these invariants of one history:
 *  1. The applied index determines the revision, and the revision never falls. One entry can add any number of revisions.
 *  2. A read at a revision has the same result for as long as that revision is readable.
 *  3. A key has existed since its create revision, and has not changed since its mod revision.
 */
import type { KeySample, SampledRow, SampledRows } from '../../../state/mvcc/hash/key-sample.ts'

export interface EvidenceRequest extends KeySample {
  /** The responder reads at the nearest revision that it can, and adds the keys of its own rows around this one. */
  readonly revision: number
}

export interface Evidence extends SampledRows {
  readonly appliedIndex: number
  /** The store's revision at `appliedIndex`. */
  readonly revision: number
}

export type EvidenceSource = (request: EvidenceRequest) => Promise<Evidence>

/** True if the store has never held a key. */
export function isEmpty({ revision }: { readonly revision: number }): boolean {
  return revision <= 1
}

/** Reads two members in turn, until both have reported the keys that either has near their latest common revision. */
export async function gatherEvidence(
  readOwn: EvidenceSource,
  readPeer: EvidenceSource,
  request: EvidenceRequest,
): Promise<{ readonly own: Evidence; readonly peer: Evidence }> {
  const matching = ({ rows, readRevision }: Evidence): EvidenceRequest => ({
    keys: rows.map(({ key }) => key),
    withValues: request.withValues,
    revision: readRevision,
  })
  const peer = await readPeer(matching(await readOwn(request)))
  const own = await readOwn(matching(peer))
  return { own, peer: own.rows.length > peer.rows.length ? await readPeer(matching(own)) : peer }
}

/** Describes why no single history contains both states, with the peer as the subject. Undefined if one can. */
export function describeFork(own: Evidence, peer: Evidence): string | undefined {
  if (isAheadOfLog(own, peer) || isAheadOfLog(peer, own))
    return `is at ${describePosition(peer)}, which contradicts ${describePosition(own)}`
  const [earlier, later] = own.readRevision <= peer.readRevision ? [own, peer] : [peer, own]
  const revision = earlier.readRevision
  const laterRows = new Map(later.rows.map((row) => [row.key, row]))
  const fits = earlier.rows.every((row) => {
    const laterRow = laterRows.get(row.key)
    if (laterRow === undefined) return true
    return later.readRevision === revision ? isSameRow(row, laterRow) : canBecome(row, laterRow, revision)
  })
  return fits ? undefined : `has other keys or values at revision ${revision}`
}

function isAheadOfLog(state: Evidence, other: Evidence): boolean {
  return state.revision > other.revision && state.appliedIndex <= other.appliedIndex
}

function describePosition({ revision, appliedIndex }: Evidence): string {
  return `revision ${revision} at index ${appliedIndex}`
}

/** True if writes after `revision` can turn `row` into `later`. */
function canBecome(row: SampledRow, later: SampledRow, revision: number): boolean {
  if (later.version === 0 || later.createRevision > revision) return true
  if (later.modRevision <= revision) return isSameRow(row, later)
  return row.createRevision === later.createRevision && row.version < later.version
}

function isSameRow(a: SampledRow, b: SampledRow): boolean {
  if (a.valueHash !== undefined && b.valueHash !== undefined && a.valueHash !== b.valueHash) return false
  return a.modRevision === b.modRevision && a.createRevision === b.createRevision && a.version === b.version
}
