/**
 * Keeps a local log that may have lost its end out of elections.
 *
 * A member whose state did not open cannot check its logs. A repair gives it a state that covers all that it has
 * acknowledged, but elections compare the local log. That log is *unchecked* until it has reached the state's index.
 *
 * The member abstains in its region if the other voters can elect a leader without it. Otherwise it must vote, because only
 * a region leader can bring its log up to date. The region as a whole may then have lost entries, so whichever member leads
 * it abstains in the global group, until the other regions have supplied them again.
 */
import { majoritySize } from '../../../consensus/raft/quorum.ts'
import type { LocalGroup } from './local-group.ts'
import type { PeerView } from './peer-view.ts'
import type { TierSettings } from './ports.ts'

export class Abstention {
  readonly #settings: TierSettings
  readonly #local: LocalGroup
  readonly #peers: PeerView

  constructor(settings: TierSettings, local: LocalGroup, peers: PeerView) {
    this.#settings = settings
    this.#local = local
    this.#peers = peers
  }

  /** The index that this member's log has yet to reach, or 0. */
  get uncheckedIndex(): number {
    const { uncheckedIndex = 0 } = this.#settings
    return this.#local.store.decided < uncheckedIndex ? uncheckedIndex : 0
  }

  get isLocal(): boolean {
    if (this.uncheckedIndex === 0) return false
    const indexes = this.#indexesOfVoters()
    return indexes.filter((index) => index === 0).length >= majoritySize(indexes.length)
  }

  get isGlobal(): boolean {
    return this.#indexesOfVoters().some((index) => index > this.#local.store.decided)
  }

  #indexesOfVoters(): number[] {
    return this.#local.confState.voters.map((id) =>
      id === this.#settings.id ? this.uncheckedIndex : (this.#peers.statuses.get(id)?.uncheckedIndex ?? 0),
    )
  }
}
