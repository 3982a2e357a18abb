/**
 * Judges two members by what they claim about their data directories in the handshake. Pure.
 * src/server/member/identity/README.md has the design.
 *
 * Safety rests on the records in `matchClaims`. The other functions only choose which side exits, so they may rely on clocks.
 */
import { assert } from '../../../base/assert.ts'
import type { DirectoryClaim } from '../../../consensus/peer/directory-claim.ts'
import { adoptedPrefix } from '../../../state/cluster/directories.ts'

/** This member's claim to a peer, and that peer's claim to this member. */
export interface Claims {
  readonly own: DirectoryClaim
  readonly peer: DirectoryClaim
}

/** `unknown`: neither side has a record of the other, as in a new or just upgraded cluster. */
type Match = 'confirmed' | 'mismatch' | 'unknown'

/** The result is symmetric. */
export function matchClaims({ own, peer }: Claims): Match {
  const match = findMatch(own, peer)
  assert(match === findMatch(peer, own), 'two members judge their claims alike', own, peer)
  return match
}

function findMatch(own: DirectoryClaim, peer: DirectoryClaim): Match {
  if (contradicts(own, peer) || contradicts(peer, own)) return 'mismatch'
  if (confirms(own, peer) || confirms(peer, own)) return 'confirmed'
  return hasOtherOrigin(own, peer) || hasOtherOrigin(peer, own) ? 'mismatch' : 'unknown'
}

function hasOtherOrigin({ origin }: DirectoryClaim, { origin: other }: DirectoryClaim): boolean {
  if (origin.id === '' || other.id === '' || origin.id === other.id || origin.kind === 'adopted') return false
  // For stored data. Release 0.5 keeps no origin, so an upgraded directory makes up an `adopted` one, whose ID differs from its peers' even if
  // it has their data. The times tell the cases apart. If the peers' origin was assigned at 10:00, a directory that adopted one at 11:00
  // may be a member that was upgraded late. One that adopted at 09:00 existed before their history began, so it belongs to another one.
  return other.kind !== 'adopted' || origin.timeMs > other.timeMs
}

function confirms({ recordedId }: DirectoryClaim, { id }: DirectoryClaim): boolean {
  return recordedId !== '' && recordedId === id
}

/** True if `claim` has a valid record of another directory than the one that `other` runs on. */
export function contradicts(claim: DirectoryClaim, other: DirectoryClaim): boolean {
  const { recordedId, recordedIndex, origin } = claim
  const isVoid = origin.id === other.origin.id && recordedIndex <= other.voidedIndex
  return recordedId !== '' && recordedId !== other.id && !isVoid && !mayBeCopy(claim, other)
}

/**
 * For stored data: true if `other` and the recorded directory may be copies of one directory from before 0.7, each of which has adopted an ID.
 *
 * Copies have no record of each other, so two of them can form a quorum. A member that rejected them would be left out with the
 * newest writes. A directory that began empty or was restored from a snapshot adopts an ID too, but has another origin.
 */
function mayBeCopy({ recordedId, origin }: DirectoryClaim, other: DirectoryClaim): boolean {
  if (![recordedId, other.id].every((id) => id.startsWith(adoptedPrefix))) return false
  // Data from before 0.6 has no origin of its own, and after a crash the origin may still be only in the log.
  const isOriginUnknown = other.origin.kind === 'adopted' || origin.id === ''
  return origin.id === other.origin.id || (isOriginUnknown && other.hasKeys)
}

/** True if both sides began empty, hold keys and have run with the other member. Either may be the one below the mount points. */
export function isAmbiguous({ own, peer }: Claims): boolean {
  const areAlike = [own, peer].every(({ origin, hasKeys }) => origin.kind === 'empty' && hasKeys)
  return areAlike && contradicts(own, peer) && contradicts(peer, own)
}

/** A history that an earlier release began is older than its record. One without a record is only beginning. */
function beginMs({ origin, hasKeys }: DirectoryClaim): number {
  if (origin.kind === 'adopted' && hasKeys) return 0
  return origin.id === '' ? Number.POSITIVE_INFINITY : origin.timeMs
}

/** True if `claim` looks like a bootstrap below an empty mount point, and `other` like the data that it hides. */
export function hasStartedOver(claim: DirectoryClaim, other: DirectoryClaim): boolean {
  return ['empty', 'replica'].includes(claim.origin.kind) && beginMs(claim) > beginMs(other)
}

/** After a mismatch, true if the peer's directory is more likely to be the intended one. */
function isPeerPreferred({ own, peer }: Claims): boolean {
  if (own.origin.id === peer.origin.id) return contradicts(peer, own)
  if (hasStartedOver(peer, own) || (own.hasKeys && !peer.hasKeys)) return false
  // An empty origin that has never seen this member may only look older, because of a wrong clock at boot.
  return peer.origin.kind !== 'empty' || peer.recordedId !== ''
}

export interface Standing {
  /** The peers that have recently been rejected, by member ID. */
  readonly mismatches: ReadonlyMap<bigint, Claims>
  readonly hasServed: boolean
  readonly hasLeader: boolean
  /** The number of voters in this member's own list. */
  readonly voterCount: number
  readonly isMajority: (ids: readonly bigint[]) => boolean
}

/**
 * Returns the peers that show that this member is on the wrong directory, or none if it should keep running.
 * A quorum that holds keys keeps running unless it is outnumbered: it may be a deliberate reinstallation, and the peer a forgotten machine.
 */
export function findGroundsToExit(standing: Standing): bigint[] {
  const { mismatches, hasLeader, voterCount } = standing
  const grounds = selectGrounds(standing)
  const isQuorumWithKeys = hasLeader && grounds.some((id) => mismatches.get(id)?.own.hasKeys)
  assert(
    !isQuorumWithKeys || grounds.length > voterCount,
    'a quorum with keys exits only if it is outnumbered',
    grounds,
  )
  return grounds
}

function selectGrounds({ mismatches, hasServed, hasLeader, voterCount, isMajority }: Standing): bigint[] {
  const select = (applies: (claims: Claims) => boolean): bigint[] =>
    [...mismatches].flatMap(([id, claims]) => (applies(claims) ? [id] : []))
  // A member that has not served yet may lack keys only because it is behind.
  const withKeys = select(({ own, peer }) => !own.hasKeys && peer.hasKeys && (hasServed || hasStartedOver(own, peer)))
  if (withKeys.length > 0) return withKeys
  // The founder of a cluster that grew by joins is a quorum by itself when it starts over.
  const joined = select(({ own, peer }) => hasStartedOver(own, peer) && contradicts(peer, own))
  if (joined.length > voterCount) return joined
  const preferred = select(isPeerPreferred)
  return !hasLeader && isMajority(preferred) && select(isAmbiguous).length < mismatches.size ? preferred : []
}
