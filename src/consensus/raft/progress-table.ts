/** A leader's `Progress` for each member, itself included. It lasts for one term, and no other role has one. */
import { defined } from '../../base/assert.ts'
import type { ConfChangeSingle } from './conf-state.ts'
import type { Configuration } from './configuration.ts'
import type { Index, MemberId } from './entry.ts'
import { type FlowLimits, Progress } from './progress.ts'
import { isQuorum, reachedByQuorum, type VoterSets } from './quorum.ts'
import type { PeerStatus } from './ready.ts'

export class ProgressTable {
  readonly #self: MemberId
  readonly #limits: FlowLimits
  #config: Configuration
  #byId: ReadonlyMap<MemberId, Progress> = new Map()
  // Derived from `#byId`, because every append and acknowledgement needs them.
  #peers: readonly Progress[] = []
  #voters: VoterSets<Progress> = []

  /** A new leader assumes that every log ends where its own does, at `lastIndex` (Raft paper 5.3). */
  constructor(self: MemberId, config: Configuration, lastIndex: Index, limits: FlowLimits) {
    this.#self = self
    this.#limits = limits
    this.#config = config
    this.#fill((id) => {
      const progress = new Progress(id, lastIndex + 1, limits)
      if (id !== self) return progress
      progress.recentActive = true
      progress.onAcknowledged(lastIndex, 0)
      return progress
    })
  }

  get(id: MemberId): Progress | undefined {
    return this.#byId.get(id)
  }

  /** The other members, in the order in which they are sent messages. */
  get peers(): readonly Progress[] {
    return this.#peers
  }

  /** The highest index that a quorum holds. */
  get quorumIndex(): Index {
    return reachedByQuorum(this.#voters, matchOf)
  }

  /** The highest index that all members hold. */
  get commonIndex(): Index {
    let index = Number.POSITIVE_INFINITY
    for (const { match } of this.#byId.values()) index = Math.min(index, match)
    return index
  }

  /** Returns true if a quorum has responded since the previous call (Raft thesis 6.2). */
  checkQuorum(): boolean {
    const hasQuorum = isQuorum(this.#voters, ({ recentActive }) => recentActive)
    for (const peer of this.#peers) peer.recentActive = false
    return hasQuorum
  }

  /** Switches to the configuration that `steps` have produced. A member that they remove and add again starts over. */
  reconfigure(config: Configuration, steps: readonly ConfChangeSingle[], lastIndex: Index): void {
    const before = this.#byId
    const hasLeft = (id: MemberId): boolean =>
      !config.formerVoters.includes(id) && steps.some(({ type, nodeId }) => type === 'removeNode' && nodeId === id)
    this.#config = config
    this.#fill((id) => {
      const known = before.get(id)
      if (known !== undefined && !hasLeft(id)) return known
      // The first probe has an entry to send, and the next quorum check does not expect a response yet.
      const added = new Progress(id, Math.max(lastIndex, 1), this.#limits)
      added.recentActive = true
      return added
    })
  }

  status(): Map<MemberId, PeerStatus> {
    return new Map([...this.#byId].map(([id, progress]) => [id, progress.status(!this.#config.isVoter(id))]))
  }

  #fill(progressOf: (id: MemberId) => Progress): void {
    const { members, voters } = this.#config
    const all = members.map(progressOf)
    this.#byId = new Map(all.map((progress) => [progress.id, progress]))
    this.#peers = all.filter(({ id }) => id !== this.#self)
    const lookUp = (id: MemberId): Progress => defined(this.get(id), 'each voter is a member', id)
    this.#voters = voters.map((set) => set.map(lookUp))
  }
}

function matchOf({ match }: Progress): Index {
  return match
}
