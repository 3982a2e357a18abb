/**
 * Who is in a Raft group, as an immutable value (Raft thesis 4).
 *
 * A configuration is a table of the roles that the latest change asked for, plus the voters from before that change for as long
 * as they must still agree (thesis 4.3). A step of a change is thus one edit of the table, and everything else is derived:
 *
 *   table            former voters    votes are counted among    learners
 *   1 2 3 voters     none             1 2 3                      none
 *   1 2, 3 learner   1 2 3            1 2, and 1 2 3             none yet: 3 still votes
 *   1 2, 3 learner   none             1 2                        3
 */
import { assert, unreachable } from '../../base/assert.ts'
import { type ConfChange, type ConfChangeSingle, type ConfState, sameConfState, toConfChangeV2 } from './conf-state.ts'
import { type MemberId, noMember } from './entry.ts'
import type { VoterSets } from './quorum.ts'

type Roles = ReadonlyMap<MemberId, 'voter' | 'learner'>

/** The next configuration, or the reason to refuse the change. The reasons are etcd's texts, which its scenario files match on. */
export type ChangeResult = Configuration | string

export function voterSets({ voters, votersOutgoing }: Pick<ConfState, 'voters' | 'votersOutgoing'>): VoterSets {
  return votersOutgoing.length === 0 ? [voters] : [voters, votersOutgoing]
}

export class Configuration {
  readonly voters: VoterSets
  /** The voters from before the latest change, while the configuration is joint. */
  readonly formerVoters: readonly MemberId[]
  /** The voters of all sets, in ascending order. */
  readonly electorate: readonly MemberId[]
  /** Everyone who receives the log, in ascending order. */
  readonly members: readonly MemberId[]
  /** The members that do not vote. */
  readonly learners: readonly MemberId[]
  /** If true, the leader ends this joint configuration once it is applied. */
  readonly autoLeave: boolean
  readonly #roles: Roles

  private constructor(roles: Roles, formerVoters: readonly MemberId[] = [], autoLeave = false) {
    this.#roles = roles
    this.formerVoters = ascending(formerVoters)
    this.voters = voterSets({ voters: this.#withRole('voter'), votersOutgoing: this.formerVoters })
    this.electorate = ascending(new Set(this.voters.flat()))
    this.members = ascending(new Set([...roles.keys(), ...formerVoters]))
    this.learners = this.members.filter((id) => !this.isVoter(id))
    this.autoLeave = autoLeave && this.isJoint
  }

  /** Reads the form that snapshots and the state machine store. */
  static from(stored: ConfState): Configuration {
    const roles = new Map<MemberId, 'voter' | 'learner'>()
    for (const id of stored.voters) roles.set(id, 'voter')
    for (const id of [...stored.learners, ...stored.learnersNext]) roles.set(id, 'learner')
    const config = new Configuration(roles, stored.votersOutgoing, stored.autoLeave)
    assert(stored.voters.length > 0 || config.members.length === 0, 'a group with members has a voter', stored)
    assert(sameConfState(config.toConfState(), stored), 'a stored configuration gives each member one role', stored)
    return config
  }

  toConfState(): ConfState {
    const learners = this.#withRole('learner')
    return {
      voters: this.#withRole('voter'),
      votersOutgoing: this.formerVoters,
      learners: learners.filter((id) => !this.isVoter(id)),
      learnersNext: learners.filter((id) => this.isVoter(id)),
      autoLeave: this.autoLeave,
    }
  }

  get isJoint(): boolean {
    return this.formerVoters.length > 0
  }

  has(id: MemberId): boolean {
    return this.members.includes(id)
  }

  isVoter(id: MemberId): boolean {
    return this.electorate.includes(id)
  }

  /** Returns the result of a change from the log. `ConfChangeTransition` says which of the three kinds it is. */
  after(change: ConfChange): ChangeResult {
    const { transition, changes: steps } = toConfChangeV2(change)
    if (transition !== 'auto' || steps.length > 1) return this.enterJoint(steps, transition !== 'jointExplicit')
    return steps.length === 0 ? this.leaveJoint() : this.changeAtOnce(steps)
  }

  /** Needs no joint configuration, because the majorities of two groups that differ by one voter overlap (thesis 4.1). */
  changeAtOnce(steps: readonly ConfChangeSingle[]): ChangeResult {
    if (this.isJoint) return "can't apply simple config change in joint config"
    const next = this.#edit(steps, [], false)
    if (typeof next === 'string') return next
    const everyone = new Set([...this.electorate, ...next.electorate])
    const changed = [...everyone].filter((id) => this.isVoter(id) !== next.isVoter(id))
    return changed.length > 1 ? 'more than one voter changed without entering joint config' : next
  }

  enterJoint(steps: readonly ConfChangeSingle[], autoLeave: boolean): ChangeResult {
    if (this.isJoint) return 'config is already joint'
    if (this.electorate.length === 0) return "can't make a zero-voter config joint"
    return this.#edit(steps, this.electorate, autoLeave)
  }

  leaveJoint(): ChangeResult {
    return this.isJoint ? new Configuration(this.#roles) : "can't leave a non-joint config"
  }

  #edit(steps: readonly ConfChangeSingle[], formerVoters: readonly MemberId[], autoLeave: boolean): ChangeResult {
    const roles = new Map(this.#roles)
    for (const { type, nodeId } of steps) {
      // The state machine zeroes the id of a step that it has rejected.
      if (nodeId === noMember || type === 'updateNode') continue
      if (type === 'addNode') roles.set(nodeId, 'voter')
      else if (type === 'addLearnerNode') roles.set(nodeId, 'learner')
      else if (type === 'removeNode') roles.delete(nodeId)
      else unreachable(type)
    }
    const next = new Configuration(roles, formerVoters, autoLeave)
    return next.#withRole('voter').length === 0 ? 'removed all voters' : next
  }

  #withRole(wanted: 'voter' | 'learner'): MemberId[] {
    return ascending(this.#roles.keys()).filter((id) => this.#roles.get(id) === wanted)
  }
}

/** The order in which members are visited, printed and stored. */
function ascending(ids: Iterable<MemberId>): MemberId[] {
  return [...ids].sort((a, b) => (a < b ? -1 : 1))
}
