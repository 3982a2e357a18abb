/**
 * Adds, promotes and removes members and regions. A change updates the member list through the global log, and the
 * leaders of both tiers then reconcile their Raft configurations with it (`tiers/reconcile.ts`). A departing member is
 * first marked as leaving, and stays listed and running until no quorum depends on it.
 */

import type { ConfChangeType } from '../../consensus/raft/conf-state.ts'
import { hasLogForPromotion } from '../../consensus/raft/quorum-guard.ts'
import { MemberChange, type MemberChangeInit } from '../../generated/keelson/raft.ts'
import { Placement } from '../../generated/keelson/regions.ts'
import { RequestError, throwIfFailed } from '../../rules/errors.ts'
import { checkAdd, checkPeerUrls, checkPromote } from '../../state/cluster/conf-changes.ts'
import { memberId } from '../../state/cluster/ids.ts'
import type { Member, Membership } from '../../state/cluster/membership.ts'
import { isRegionName, regionNameRule } from '../config/topology.ts'
import { requestTimeoutMs } from '../member/member-config.ts'
import {
  checkIntactStateAfter,
  checkQuorumAfter,
  findVotingMembers,
  type VotingMembers,
} from '../member/members/voting-members.ts'
import type { RegionsParts } from '../member/regions-port.ts'
import { initialMemberPlacement, type PlacedMember, type Region } from './layout.ts'
import type { RegionMember } from './region-member.ts'

type NewMemberSpec = Pick<Member, 'name' | 'peerUrls'>

export class RegionChanges {
  readonly #parts: RegionsParts
  readonly #self: RegionMember
  readonly #membership: Membership

  constructor(parts: RegionsParts, self: RegionMember) {
    this.#parts = parts
    this.#self = self
    this.#membership = parts.machine.membership
  }

  /** Adds a member to this member's region. */
  async add(peerUrls: readonly string[], isLearner: boolean): Promise<{ member: Member; members: readonly Member[] }> {
    await this.#catchUp()
    const { member: own, region } = this.#find(this.#parts.core.id)
    const member = this.#newMember({ name: '', peerUrls }, isLearner)
    const learners = region.members.filter(({ role }) => role === 'learner').length
    if (isLearner && learners >= this.#parts.options.config.maxLearners) throwIfFailed('TooManyLearners')
    await this.#add(member, Placement.encode({ ...own.placement, founders: [], leaving: false }))
    return { member, members: this.#membership.members() }
  }

  async promote(id: bigint): Promise<readonly Member[]> {
    await this.#catchUp()
    throwIfFailed(checkPromote(this.#membership, id))
    const { region } = this.#find(id)
    if (region.role !== 'voter') throw regionChangeError(`the region ${region.name} does not vote: promote the region`)
    if (!(await this.#findVoting([region])).has(id)) throwIfFailed('LearnerNotReady')
    await this.#promote(id)
    return this.#membership.members()
  }

  async remove(id: bigint): Promise<readonly Member[]> {
    await this.#catchUp()
    const voting = await this.#findVoting(this.#self.regions())
    const check = (): void => {
      const { region } = this.#find(id)
      const staying = region.members.filter((other) => other.id !== id && other.role === 'voter')
      if (staying.length === 0) throw regionChangeError(`this is the last voter of ${region.name}: remove the region`)
      if (this.#lacksQuorum(staying, voting)) throwIfFailed('Unhealthy')
      const reason = this.#checkIntactStateAfter([id], voting)
      if (reason !== undefined) throw new RequestError('Unhealthy', { cause: new Error(reason) })
    }
    await this.#markLeaving(this.#find(id).member, 'leaving', check)
    await this.#waitUntilRemoved([id])
    return this.#membership.members().filter((member) => member.id !== id)
  }

  async addRegion(name: string, newcomers: readonly NewMemberSpec[]): Promise<void> {
    if (!isRegionName(name)) throw regionChangeError(`${regionNameRule}, not "${name}"`)
    await this.#catchUp()
    const members = newcomers.map((newcomer) => this.#newMember(newcomer, true))
    const [first, ...rest] = members
    if (first === undefined) throw regionChangeError(`the region ${name} needs at least one member`)
    this.#rejectDuplicates(members)
    const { initialTopology } = this.#find(this.#parts.core.id).member.placement
    const placement = initialMemberPlacement(
      name,
      members.map(({ id }) => id),
      initialTopology,
    )
    await this.#add(first, placement, () => {
      if (this.#self.regions().some((region) => region.name === name))
        throw regionChangeError(`the region ${name} already exists`)
    })
    for (const member of rest) await this.#add(member, placement)
  }

  async promoteRegion(name: string): Promise<void> {
    await this.#catchUp()
    const region = this.#findRegion(name)
    const learners = region.members.filter(({ role, row }) => role === 'voter' && row.isLearner)
    if (learners.length === 0 || region.role === 'leaving')
      throw regionChangeError(`the region ${name} is not a learner`)
    const regionIndex = this.#self.recentAnnouncement(region)?.commit ?? 0
    const localIndex = this.#parts.machine.appliedIndex
    if (!hasLogForPromotion(regionIndex, { commit: localIndex, lastIndex: localIndex }))
      throw regionChangeError(
        `the region ${name} is at index ${regionIndex} of ${localIndex}: start its members, and let it catch up`,
      )
    await Promise.all(learners.map(({ id }) => this.#promote(id)))
    await this.#retryUntil(() => this.#self.tiers?.local.store.confState.voters.includes(region.id) === true)
  }

  async removeRegion(name: string): Promise<void> {
    await this.#catchUp()
    const { id, members } = this.#findRegion(name)
    const ids = members.map((member) => member.id)
    const voting = await this.#findVoting(this.#self.regions())
    const check = (): void => {
      const staying = this.#self.regions().filter((other) => other.id !== id && other.role === 'voter')
      if (staying.length === 0) throw regionChangeError(`${name} is the last region that votes`)
      const announced = staying.filter((other) => this.#self.recentAnnouncement(other) !== undefined)
      if (this.#lacksQuorum(staying, new Set(announced.map((other) => other.id)))) {
        throw regionChangeError(
          `without ${name}, no majority of ${staying.map((other) => other.name).join(', ')} is reachable`,
        )
      }
      if (members.some((member) => member.id === this.#parts.core.id)) {
        throw regionChangeError(`this member is part of ${name}: send the request to a member of another region`)
      }
      const reason = this.#checkIntactStateAfter(ids, voting)
      if (reason !== undefined) throw regionChangeError(`${reason}: wait until the other members are repaired`)
    }
    for (const member of members) await this.#markLeaving(member, 'regionLeaving', check)
    await this.#waitUntilRemoved(ids)
  }

  onLeft(id: bigint): void {
    this.#propose('removeNode', { id })
  }

  #newMember({ name, peerUrls: urls }: NewMemberSpec, isLearner: boolean): Member {
    const peerUrls = urls.map((url) => url.trim()).sort()
    const id = memberId(peerUrls, String(this.#parts.options.clock.wallMs()))
    const member = { id, name, peerUrls, clientUrls: [], isLearner }
    throwIfFailed(checkPeerUrls(peerUrls) ?? checkAdd(this.#membership, member))
    return member
  }

  #rejectDuplicates(members: readonly Member[]): void {
    const taken = new Set(['', ...this.#membership.members().map(({ name }) => name)])
    for (const identifier of members.flatMap(({ name, peerUrls }) => [name, ...peerUrls])) {
      if (taken.has(identifier))
        throw regionChangeError(`each member needs a name and peer URLs of its own, not "${identifier}"`)
      taken.add(identifier)
    }
  }

  #add(member: Member, placement: Buffer, check?: () => void): Promise<void> {
    const attempt = (): void => {
      check?.()
      throwIfFailed(checkAdd(this.#membership, member))
      this.#propose(member.isLearner ? 'addLearnerNode' : 'addNode', {
        ...member,
        placement,
        expected: this.#membership.digest,
      })
    }
    return this.#retryUntil(() => this.#membership.member(member.id) !== undefined, attempt)
  }

  #promote(id: bigint): Promise<void> {
    const isDone = (): boolean => !this.#find(id).member.row.isLearner
    return this.#retryUntil(isDone, () => this.#propose('addNode', { id, promote: true }))
  }

  /**
   * Marks the member as leaving only if the member list has not changed since `check` ran. Otherwise two concurrent
   * removals could each rely on the member that the other removes.
   */
  #markLeaving({ id }: PlacedMember, flag: 'leaving' | 'regionLeaving', check: () => void): Promise<void> {
    const attempt = (): void => {
      check()
      const { row, placement } = this.#find(id).member
      const marked = Placement.encode({ ...placement, [flag]: true })
      this.#propose('updateNode', { ...row, placement: marked, expected: this.#membership.digest })
    }
    return this.#retryUntil(() => this.#membership.isRemoved(id) || this.#find(id).member.placement[flag], attempt)
  }

  /** Does not wait for this member's own removal, because it receives no entries once it has left its local group. */
  #waitUntilRemoved(ids: readonly bigint[]): Promise<void> {
    return this.#retryUntil(() => ids.every((id) => id === this.#parts.core.id || this.#membership.isRemoved(id)))
  }

  /** Repeats `attempt` until done. A proposal may be lost, and all of these proposals are idempotent. */
  async #retryUntil(isDone: () => boolean, attempt?: () => void): Promise<void> {
    const { electionTimeoutMs } = this.#parts.options.config
    for (let leftMs = requestTimeoutMs(this.#self.electionTimeoutMs); !isDone(); leftMs -= electionTimeoutMs) {
      if (this.#self.tiers === undefined) throwIfFailed('Stopped')
      if (leftMs <= 0) throwIfFailed('Timeout')
      attempt?.()
      await this.#self.waitFor(isDone, electionTimeoutMs)
    }
  }

  #propose(type: ConfChangeType, change: MemberChangeInit & { readonly id: bigint }): void {
    this.#self.consensus?.proposeConfChange({ id: 0n, type, nodeId: change.id, context: MemberChange.encode(change) })
  }

  #catchUp(): Promise<void> {
    return this.#self.consensus?.confirmLeader() ?? Promise.reject(new RequestError('NoLeader'))
  }

  /** A member has client URLs once it has received a snapshot and published itself. */
  #findVoting(regions: readonly Region[]): Promise<VotingMembers> {
    const { core, peers, options } = this.#parts
    const published = regions.flatMap(({ members }) => members).filter(({ row }) => row.clientUrls.length > 0)
    return findVotingMembers(
      { memberId: core.id, peers, condition: options.condition, logger: options.logger },
      published,
    )
  }

  #lacksQuorum(voters: readonly { readonly id: bigint }[], voting: Pick<VotingMembers, 'has'>): boolean {
    const ids = voters.map(({ id }) => id)
    return this.#parts.options.config.strictReconfigCheck && checkQuorumAfter(ids, voting) !== undefined
  }

  /** A voter of any region can become the leader that repairs the others. */
  #checkIntactStateAfter(ids: readonly bigint[], voting: VotingMembers): string | undefined {
    if (!this.#parts.options.config.strictReconfigCheck) return undefined
    const members = this.#self.regions().flatMap((region) => (region.role === 'voter' ? region.members : []))
    const voters = members.flatMap(({ id, role }) => (role === 'voter' ? [id] : []))
    const staying = voters.filter((id) => !ids.includes(id))
    return checkIntactStateAfter(
      voters.filter((id) => ids.includes(id)),
      staying,
      voting,
    )
  }

  #find(id: bigint): { member: PlacedMember; region: Region } {
    for (const region of this.#self.regions()) {
      const member = region.members.find((each) => each.id === id)
      if (member !== undefined) return { member, region }
    }
    throw new RequestError('MemberNotFound')
  }

  #findRegion(name: string): Region {
    const regions = this.#self.regions()
    const region = regions.find((each) => each.name === name)
    if (region !== undefined) return region
    throw regionChangeError(`there is no region "${name}", only ${regions.map((each) => each.name).join(', ')}`)
  }
}

function regionChangeError(reason: string): RequestError {
  return new RequestError('RegionChangeRefused', { detail: reason })
}
