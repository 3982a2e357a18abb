/**
 * Computes the configuration that results from applying a change to the current one (Raft thesis 4.1 to 4.3).
 *
 *   simple      adds or removes at most one voter. Any old majority and any new majority then share a voter, so no
 *               intermediate step is needed (thesis 4.1). Any number of learners may change at the same time.
 *   enterJoint  changes any number of voters. The old voters become the outgoing half, and the incoming half is changed.
 *   leaveJoint  drops the outgoing half and completes the pending removals and demotions.
 *
 * A `Changer` only computes the result, and `ProgressTracker.install` activates it. Rejections use etcd's messages. A
 * change that was valid when proposed can still be rejected when it is applied, because another change was applied
 * first.
 */
import { assert, unreachable } from '../../base/assert.ts'
import { type ConfChangeSingle, type ConfState, sameConfState } from './conf-state.ts'
import type { Index, MemberId } from './entry.ts'
import { noMember } from './entry.ts'
import { Progress } from './progress.ts'
import { ascending, isJoint, jointVoters } from './quorum/joint.ts'
import { type Config, emptyConfig, type TrackedConfig, toConfState } from './tracker.ts'

/** The next configuration with its members' progress, or etcd's message for why the change is rejected. */
export type ConfChangeResult =
  { readonly config: Config; readonly progress: ReadonlyMap<MemberId, Progress> } | { readonly error: string }

export class Changer {
  readonly #from: TrackedConfig
  readonly #lastIndex: Index

  /**
   * @param from the current configuration; its progress objects are reused but never modified
   * @param lastIndex the last log index, from which new members are probed
   */
  constructor(from: TrackedConfig, lastIndex: Index) {
    assertConsistent(from)
    this.#from = from
    this.#lastIndex = lastIndex
  }

  /** Changes at most one voter, and any learners, in one step (Raft thesis 4.1). */
  simple(changes: readonly ConfChangeSingle[]): ConfChangeResult {
    const { voters } = this.#from.config
    if (isJoint(voters)) return { error: "can't apply simple config change in joint config" }
    const draft = new ConfigDraft(this.#from, this.#lastIndex)
    draft.apply(changes)
    if (draft.incoming.size === 0) return { error: 'removed all voters' }
    if (countDifferences(voters.incoming, draft.incoming) > 1) {
      return { error: 'more than one voter changed without entering joint config' }
    }
    return draft.finish()
  }

  /**
   * Enters a joint configuration (Raft thesis 4.3: from C_old to C_old,new). The list of changes may have any length,
   * including zero.
   * @param autoLeave whether the leader leaves the joint configuration automatically; this class only records it
   */
  enterJoint(autoLeave: boolean, changes: readonly ConfChangeSingle[]): ConfChangeResult {
    const { voters } = this.#from.config
    if (isJoint(voters)) return { error: 'config is already joint' }
    if (voters.incoming.length === 0) return { error: "can't make a zero-voter config joint" }
    const draft = new ConfigDraft(this.#from, this.#lastIndex)
    draft.enterJoint(autoLeave)
    draft.apply(changes)
    if (draft.incoming.size === 0) return { error: 'removed all voters' }
    return draft.finish()
  }

  /** Leaves the joint configuration (Raft thesis 4.3: from C_old,new to C_new). */
  leaveJoint(): ConfChangeResult {
    if (!isJoint(this.#from.config.voters)) return { error: "can't leave a non-joint config" }
    const draft = new ConfigDraft(this.#from, this.#lastIndex)
    draft.leaveJoint()
    return draft.finish()
  }

  /**
   * Rebuilds the configuration stored in a snapshot or in a restarted member's storage. The current configuration is
   * ignored, and every member gets a fresh progress.
   *
   * The configuration is built from ordinary changes so that it obeys the same rules. The outgoing voters are added
   * first, one by one. Then the joint configuration is entered with the steps that produce the incoming half. For
   * voters (1 2 3), outgoing (1 2 4 6), learners (5), learnersNext (4):
   *
   *   v1 v2 v4 v6                                        (1 2 4 6)
   *   enterJoint r1 r2 r4 r6  v1 v2 v3  l5  l4           (1 2 3)&&(1 2 4 6) learners (5) learnersNext (4)
   */
  restore(confState: ConfState): ConfChangeResult {
    const { voters, votersOutgoing, learners, learnersNext, autoLeave } = confState
    const add = (id: MemberId): ConfChangeSingle => ({ type: 'addNode', nodeId: id })
    const remove = (id: MemberId): ConfChangeSingle => ({ type: 'removeNode', nodeId: id })
    const addLearner = (id: MemberId): ConfChangeSingle => ({ type: 'addLearnerNode', nodeId: id })
    const makeIncoming = [...voters.map(add), ...learners.map(addLearner), ...learnersNext.map(addLearner)]

    const draft = new ConfigDraft({ ...this.#from, config: emptyConfig, progress: new Map() }, this.#lastIndex)
    if (votersOutgoing.length > 0) {
      draft.apply(votersOutgoing.map(add))
      draft.enterJoint(autoLeave)
      draft.apply(votersOutgoing.map(remove))
    }
    draft.apply(makeIncoming)
    const empty = votersOutgoing.length === 0 && makeIncoming.length === 0
    if (draft.incoming.size === 0 && !empty) return { error: 'removed all voters' }
    const restored = draft.finish()
    assert(
      sameConfState(toConfState(restored.config), confState),
      'the restored configuration matches the ConfState',
      confState,
    )
    return restored
  }
}

/** A mutable configuration under construction. */
class ConfigDraft {
  readonly incoming: Set<MemberId>
  #outgoing: Set<MemberId>
  readonly #learners: Set<MemberId>
  readonly #learnersNext: Set<MemberId>
  #autoLeave: boolean
  readonly #progress: Map<MemberId, Progress>
  readonly #newMember: () => Progress

  constructor({ config, progress, limits }: TrackedConfig, lastIndex: Index) {
    this.incoming = new Set(config.voters.incoming)
    this.#outgoing = new Set(config.voters.outgoing)
    this.#learners = new Set(config.learners)
    this.#learnersNext = new Set(config.learnersNext)
    this.#autoLeave = config.autoLeave
    this.#progress = new Map(progress)
    this.#newMember = () =>
      new Progress({
        match: 0,
        // A new member most likely has an empty log, which the first probe reveals.
        next: Math.max(lastIndex, 1),
        limits,
        isLearner: false,
        // The new member has had no chance to respond yet, and CheckQuorum must not make the leader step down because
        // of that.
        recentActive: true,
      })
  }

  apply(changes: readonly ConfChangeSingle[]): void {
    for (const { type, nodeId } of changes) {
      // The application zeroes the id of a step that it decided to skip.
      if (nodeId === noMember) continue
      switch (type) {
        case 'addNode':
          this.#makeVoter(nodeId)
          break
        case 'addLearnerNode':
          this.#makeLearner(nodeId)
          break
        case 'removeNode':
          this.#remove(nodeId)
          break
        case 'updateNode':
          break
        default:
          unreachable(type)
      }
    }
  }

  enterJoint(autoLeave: boolean): void {
    this.#outgoing = new Set(this.incoming)
    this.#autoLeave = autoLeave
  }

  leaveJoint(): void {
    for (const id of this.#learnersNext) this.#learners.add(id)
    this.#learnersNext.clear()
    for (const id of this.#outgoing) {
      if (!this.incoming.has(id) && !this.#learners.has(id)) this.#progress.delete(id)
    }
    this.#outgoing.clear()
    this.#autoLeave = false
  }

  finish(): { readonly config: Config; readonly progress: ReadonlyMap<MemberId, Progress> } {
    const config: Config = {
      voters: { incoming: ascending(this.incoming), outgoing: ascending(this.#outgoing) },
      learners: ascending(this.#learners),
      learnersNext: ascending(this.#learnersNext),
      autoLeave: this.#autoLeave,
    }
    const progress = new Map<MemberId, Progress>()
    for (const id of ascending(this.#progress.keys())) progress.set(id, this.#progress.get(id) as Progress)
    assertConsistent({ config, progress })
    return { config, progress }
  }

  #makeVoter(id: MemberId): void {
    this.#track(id)
    this.#learners.delete(id)
    this.#learnersNext.delete(id)
    this.incoming.add(id)
  }

  #makeLearner(id: MemberId): void {
    if (this.#learners.has(id)) return
    this.#track(id)
    this.incoming.delete(id)
    // A member that votes in the outgoing half cannot be a learner yet: see `Config`.
    if (this.#outgoing.has(id)) this.#learnersNext.add(id)
    else this.#learners.add(id)
  }

  #remove(id: MemberId): void {
    this.incoming.delete(id)
    this.#learners.delete(id)
    this.#learnersNext.delete(id)
    // A member that votes in the outgoing half still needs the log.
    if (!this.#outgoing.has(id)) this.#progress.delete(id)
  }

  #track(id: MemberId): void {
    if (!this.#progress.has(id)) this.#progress.set(id, this.#newMember())
  }
}

/** Returns the size of the symmetric difference. */
function countDifferences(before: readonly MemberId[], after: ReadonlySet<MemberId>): number {
  const kept = before.filter((id) => after.has(id)).length
  return before.length - kept + (after.size - kept)
}

/**
 * Checks the invariants that hold before and after a change: roles are mutually exclusive, and every member has a
 * progress.
 */
function assertConsistent({ config, progress }: Pick<TrackedConfig, 'config' | 'progress'>): void {
  const { voters, learners, learnersNext, autoLeave } = config
  const voting = jointVoters(voters)
  for (const id of [...voting, ...learners]) assert(progress.has(id), 'each member has a progress', id)
  assert(progress.size === voting.length + learners.length, 'a progress belongs to one member', config)
  for (const id of learners) assert(!voting.includes(id), 'a learner has no vote', id)
  for (const id of learnersNext) {
    assert(voters.outgoing.includes(id), 'a member of learnersNext is an outgoing voter', id)
    assert(!voters.incoming.includes(id), 'a member of learnersNext is not an incoming voter', id)
  }
  assert(isJoint(voters) || learnersNext.length === 0, 'only a joint config has learnersNext', config)
  assert(isJoint(voters) || !autoLeave, 'only a joint config is left automatically', config)
}
