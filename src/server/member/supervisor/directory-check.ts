/** Applies `claims.ts` to the peers' handshakes: rejects a mismatch, explains it, and exits if this member is the wrong one. */
import { hexId } from '../../../base/bytes.ts'
import { type DirectoryClaim, type DirectoryRules, directoryMismatch } from '../../../consensus/peer/directory-claim.ts'
import type { Clock } from '../../../platform/io/clock.ts'
import type { Logger } from '../../../platform/telemetry/log.ts'
import { adoptedPrefix } from '../../../state/cluster/directories.ts'
import type { Divergence } from '../condition/transitions.ts'
import { hasNeverParticipated } from '../directory/bootstrap.ts'
import { isEmpty } from '../history/evidence.ts'
import {
  type Claims,
  contradicts,
  findGroundsToExit,
  hasStartedOver,
  isAmbiguous,
  matchClaims,
} from '../identity/claims.ts'
import type { DirectoryFile } from '../identity/directory-file.ts'
import type { DirectoryFacts } from '../identity/own-directory.ts'
import { WrongDirectory } from '../identity/wrong-directory.ts'
import type { Member } from '../member.ts'

/** A rejected peer redials about every second, so one that is silent for this long has stopped. */
const rejectionLifetimeMs = 5_000
const logIntervalMs = 60_000

export interface DirectoryCheckOptions {
  readonly member: () => Member | undefined
  readonly clock: Clock
  readonly logger: Logger
  /** Closes the streams to and from a peer. */
  readonly disconnect: (id: bigint, reason: string) => void
  readonly onOutvoted: (divergence: Divergence) => void
  readonly onWrongDirectory: (error: WrongDirectory) => void
}

export class DirectoryCheck implements DirectoryRules {
  readonly #options: DirectoryCheckOptions
  /** The claim of each peer's latest accepted stream. */
  readonly #accepted = new Map<bigint, DirectoryClaim>()
  readonly #rejected = new Map<bigint, { readonly peer: DirectoryClaim; readonly atMs: number; loggedMs: number }>()
  /** Stays in force while no member is open. */
  #facts: DirectoryFacts | undefined
  #hasGivenUp = false

  constructor(options: DirectoryCheckOptions) {
    this.#options = options
  }

  /** The number of running peers that this member rejects. */
  get rejectedCount(): number {
    this.#forgetStopped()
    return this.#rejected.size
  }

  /** For a start whose state does not open. */
  useFile(file: DirectoryFile): void {
    this.#facts ??= { ...file, records: [], revision: 0 }
  }

  claimTo(peerId: bigint): DirectoryClaim | undefined {
    this.#facts = this.#options.member()?.ownDirectory.facts ?? this.#facts
    if (this.#facts === undefined) return undefined
    const { id, origin, records } = this.#facts
    const { directoryId: recordedId = '', index: recordedIndex = 0 } =
      records.find(({ memberId }) => memberId === peerId) ?? {}
    const { voidedIndex = 0 } = records.find(({ directoryId }) => directoryId === id) ?? {}
    return { id, recordedId, recordedIndex, voidedIndex, origin, hasKeys: !isEmpty(this.#facts) }
  }

  rejects(from: bigint, peer: DirectoryClaim): boolean {
    const own = this.claimTo(from)
    if (own === undefined || matchClaims({ own, peer }) !== 'mismatch') return false
    // A member that hears of its removal is advised to delete its data, so a cluster that started over must not report one.
    return !this.#options.member()?.cluster.shouldRejectAsRemoved(from) || hasStartedOver(own, peer)
  }

  /** Returns true if a record confirms that the peer belongs to this member's cluster. */
  onAccepted(from: bigint, peer: DirectoryClaim | undefined): boolean {
    const own = this.claimTo(from)
    this.forget(from)
    if (peer === undefined) return false
    this.#accepted.set(from, peer)
    return own !== undefined && matchClaims({ own, peer }) === 'confirmed'
  }

  onRejected(from: bigint, peer: DirectoryClaim): void {
    const { clock, member } = this.#options
    const own = this.claimTo(from)
    if (own === undefined) return
    const atMs = clock.monotonicMs()
    this.#forgetStopped()
    const rejection = { peer, atMs, loggedMs: this.#rejected.get(from)?.loggedMs ?? Number.NEGATIVE_INFINITY }
    this.#rejected.set(from, rejection)
    if (atMs - rejection.loggedMs >= logIntervalMs) {
      rejection.loggedMs = atMs
      this.#log(from, { own, peer })
    }
    const running = member()
    if (running !== undefined) this.#exitIfWrong(running)
  }

  /** Call it when the records may have changed, because a stream can be older than the record that contradicts it. */
  recheck(): void {
    const { disconnect, member } = this.#options
    for (const [id, peer] of this.#accepted) {
      if (!this.rejects(id, peer)) continue
      // After all members went back to copies from before the upgrade, they replay outdated records, and then publish new ones.
      if (peer.id.startsWith(adoptedPrefix) && ['', this.#facts?.origin.id].includes(peer.origin.id)) continue
      this.#accepted.delete(id)
      disconnect(id, directoryMismatch.text)
    }
    const running = member()
    const own = running && this.claimTo(running.memberId)
    // A leader of an earlier release admits any directory, and then replicates the record.
    if (own !== undefined && own.recordedId !== '' && own.recordedId !== own.id && !own.id.startsWith(adoptedPrefix))
      this.#giveUp(`its data directory has the ID ${own.id}, but the cluster has recorded ${own.recordedId}`)
  }

  forget(id: bigint): void {
    this.#accepted.delete(id)
    this.#rejected.delete(id)
  }

  #forgetStopped(): void {
    const nowMs = this.#options.clock.monotonicMs()
    for (const [id, { atMs }] of this.#rejected) if (nowMs - atMs > rejectionLifetimeMs) this.#rejected.delete(id)
  }

  #exitIfWrong(member: Member): void {
    const status = member.consensus.status()
    // The state may not show its keys and its origin yet. A first start has its own check, with etcd's message.
    if (member.machine.appliedIndex < status.commit || hasNeverParticipated(status)) return
    const mismatches = new Map<bigint, Claims>()
    for (const [id, { peer }] of this.#rejected) {
      const own = this.claimTo(id)
      if (own !== undefined && !member.machine.membership.isRemoved(id)) mismatches.set(id, { own, peer })
    }
    const grounds = findGroundsToExit({
      mismatches,
      hasServed: member.condition.facts.hasServed,
      hasLeader: member.hasLeader(),
      voterCount: member.history.comparison.voters.length,
      isMajority: (ids) => member.history.comparison.isMajority(ids),
    })
    if (grounds.length === 0) return
    const peers = grounds.map((id) => `member ${hexId(id)}`).join(' and ')
    const isSuperseded = ({ own, peer }: Claims): boolean =>
      own.hasKeys && peer.origin.kind === 'restored' && peer.origin.timeMs > own.origin.timeMs
    if ([...mismatches.values()].every(isSuperseded))
      this.#options.onOutvoted({ reason: `${peers} were restored without this member`, majority: grounds })
    else this.#giveUp(`its data directory ${member.ownDirectory.id} does not belong to the cluster of ${peers}`)
  }

  #giveUp(evidence: string): void {
    if (this.#hasGivenUp) return
    this.#hasGivenUp = true
    this.#options.onWrongDirectory(new WrongDirectory(evidence))
  }

  #log(from: bigint, { own, peer }: Claims): void {
    this.#options.logger.error(describeMismatch({ own, peer }), {
      'remote-peer-id': hexId(from),
      'remote-directory': describeDirectory(peer, own),
      'local-directory': describeDirectory(own, peer),
      advice:
        'check that both members run on their own volumes. If one is not mounted, mount it and restart its member. If one is lost, replace ' +
        'its member while the others have a quorum, and otherwise recover the quorum from the member with the newest data. See docs/runbooks.md#wrong-data-directory',
    })
  }
}

function describeMismatch({ own, peer }: Claims): string {
  if (!isAmbiguous({ own, peer })) {
    if (hasStartedOver(peer, own)) return 'ignoring a peer that has started without its data'
    if (hasStartedOver(own, peer))
      return "this member has probably started without its data, because a peer's cluster is older"
  }
  const isPeerMoved = contradicts(own, peer)
  const isOwnMoved = contradicts(peer, own)
  if (isPeerMoved === isOwnMoved)
    return "ignoring a peer whose data directory has another origin or other records than this member's"
  return isPeerMoved
    ? 'ignoring a peer that runs on another data directory than this member has recorded for it'
    : 'ignoring a peer that has recorded another data directory for this member'
}

function describeDirectory({ id, origin }: DirectoryClaim, { recordedId }: DirectoryClaim): string {
  const since = origin.id === '' ? '' : ` since ${new Date(origin.timeMs).toISOString()}`
  return `${id} (recorded: ${recordedId || 'none'}), origin ${origin.kind}${since}`
}
