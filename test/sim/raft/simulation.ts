/**
 * Simulates a Raft group in one process. One seed determines the behaviour of every message, disk, clock and client, so
 * a seed and a step identify a moment reproducibly. See `featuresOf` for what a seed enables.
 *
 * A run has two phases. First, all faults that the seed's profile allows are injected, and only safety is checked. Then
 * the faults stop and the group must recover: elect a leader, commit a new proposal on all members, and serve reads.
 */
import { defined } from '../../../src/base/assert.ts'
import { type ConfState, emptyConfState } from '../../../src/consensus/raft/conf-state.ts'
import { voterSets } from '../../../src/consensus/raft/configuration.ts'
import { type Entry, type EntryId, type MemberId, noMember } from '../../../src/consensus/raft/entry.ts'
import type { Message } from '../../../src/consensus/raft/message.ts'
import { isQuorum } from '../../../src/consensus/raft/quorum.ts'
import type { RaftConfig } from '../../../src/consensus/raft/ready.ts'
import { TestNode } from '../../support/raft/test-node.ts'
import { Random } from '../../support/random.ts'
import { findLeaks, raftDepths } from '../drained.ts'
import { drawConfChange, payload, payloadNumber } from './clients.ts'
import { LyingDisk, SimDisk } from './disk.ts'
import { Member, snapshotData, type World } from './member.ts'
import { Network } from './network.ts'
import { drawFastPath, drawProfile, type Features, type Profile, type RaftSettings, withoutFaults } from './profile.ts'
import { emptyRunStats } from './run-stats.ts'
import { SafetyChecker, Violation } from './safety-checker.ts'

export interface SimulationOptions {
  readonly seed: number
  /** Disks acknowledge writes before they are durable. */
  readonly lyingDisks?: boolean
  /** Receives a line for every event. */
  readonly trace?: (line: string) => void
  readonly createNode?: World['createNode']
}

/** A group must recover within this many ticks of the slowest clock after the faults stop. */
const recoveryTicksMax = 300
/** Ticks allowed per entry to catch up, because a profile may send one entry per round trip. */
const catchUpTicks = 4
/** Clients stop proposing at a member whose applied index is further than this behind its log. */
const backlogMax = 40

export class Simulation implements World {
  readonly random: Random
  readonly checker = new SafetyChecker()
  readonly settings: RaftSettings
  readonly trace: ((line: string) => void) | undefined
  readonly createNode: World['createNode']
  readonly stats = emptyRunStats()
  now = 0

  readonly #network: Network
  readonly #members: Member[] = []
  #profile: Profile
  #healAt = 0
  #ambush: { readonly leader: Member; readonly due: number } | undefined
  /** Crashes at the next step. */
  #crashNext: Member | undefined
  #termsSeen = 0
  /** The highest index offered in each term. */
  readonly #offered = new Map<number, number>()
  #proposals = 0
  // Pending reports to snapshot senders, due once the snapshot has arrived or been lost.
  readonly #snapshotReports: { readonly due: number; readonly report: () => void }[] = []
  // Recovery state: proposals from this number on count as new. The sets track which members have applied one and
  // served a read.
  #firstFresh = Number.POSITIVE_INFINITY
  readonly #appliedFresh = new Set<Member>()
  readonly #servedRead = new Set<Member>()

  constructor({ seed, lyingDisks = false, trace, createNode = (config) => new TestNode(config) }: SimulationOptions) {
    this.createNode = createNode
    this.random = new Random(seed)
    this.trace = trace
    const profile = drawProfile(this.random, featuresOf(seed))
    // Disable compaction with a lying disk, so that it only ever loses the tail of a log.
    this.#profile = lyingDisks ? { ...profile, compactRate: 0, flushRate: 0 } : profile
    this.settings = this.#profile.raft
    this.#network = new Network(this.random, profile.pool, profile)
    this.#network.onLost = (message) => this.#onLost(message)
    trace?.(JSON.stringify(this.#profile))
    this.#createMembers(lyingDisks)
  }

  /** Runs `steps` with faults, then recovers. Throws on a violation. */
  run(steps: number): void {
    try {
      for (let i = 0; i < steps; i++) this.step()
      this.#heal()
      this.#awaitRecovery()
      this.#awaitDrained()
    } finally {
      this.stats.steps = this.now
      this.stats.leaders = this.checker.terms
      this.stats.entriesCommitted = this.checker.commit
    }
  }

  /** Advances time by one step. */
  step(): void {
    this.now++
    for (const message of this.#network.advance()) this.#deliver(message)
    while ((this.#snapshotReports[0]?.due ?? this.now + 1) <= this.now) this.#snapshotReports.shift()?.report()
    this.#issueRequests()
    this.#injectFaults()
    const { busyRate } = this.#profile
    for (const member of this.#members) {
      if (!member.running) {
        if (member.restartAt === this.now) this.#restart(member)
        continue
      }
      if (member.nextTick <= this.now) {
        member.nextTick = this.now + member.tickSteps
        member.tick()
      }
      member.work(this.random.chance(busyRate))
    }
  }

  send(message: Message): void {
    if (!this.#profile.fastPath && showsFastPath(message)) {
      throw new Violation('the fast path stays in bounds', `it is off, but shows in ${describe(message)}`)
    }
    if (message.type === 'MsgFastOffer') this.#onOffer(message)
    this.#network.send(message)
  }

  drawFeatures(): Pick<RaftConfig, 'fastPath' | 'earlyCommit'> {
    const { earlyCommitRate } = this.#profile
    const earlyCommit = earlyCommitRate > 0 && this.random.chance(earlyCommitRate)
    return { fastPath: drawFastPath(this.random, this.#profile), earlyCommit }
  }

  onFastEntries(leader: Member): void {
    if (!this.random.chance(this.#profile.ambushRate)) return
    this.#ambush ??= { leader, due: this.now + this.random.between(1, 6) }
  }

  /** Sometimes crashes one of the two members that hold the entries, and keeps the other from the next election. */
  onEarlyCommit(follower: Member, leader: MemberId): void {
    if (leader === noMember || this.#ambush !== undefined || !this.random.chance(this.#profile.ambushRate / 4)) return
    const [crashed, isolated] = this.random.chance(0.5) ? [follower.id, leader] : [leader, follower.id]
    this.#isolate([isolated])
    this.#crashNext = this.#member(crashed)
  }

  checkStoredOnQuorum({ index, term }: EntryId): void {
    if (index > (this.#offered.get(term) ?? 0)) {
      throw new Violation('only offered entries are committed early', `${index}/${term} is beyond every offer`)
    }
    const holds = (id: MemberId): boolean => this.#member(id).storage.entries.term(index) === term
    if (isQuorum(voterSets(this.checker.configAt(index)), holds)) return
    throw new Violation('a quorum stores what is committed', `${index}/${term} is committed early without one`)
  }

  onApplied(member: Member, entry: Entry): void {
    if (payloadNumber(entry.data) >= this.#firstFresh) this.#appliedFresh.add(member)
  }

  onRead(member: Member): void {
    this.stats.readsServed++
    this.#servedRead.add(member)
  }

  /** Sometimes keeps the offered entries from the other members, so that the next leader may not have them. */
  #onOffer({ from, to, term, index, stored }: Message): void {
    this.#offered.set(term, Math.max(this.#offered.get(term) ?? 0, index, stored))
    if (this.#ambush !== undefined) return
    this.onFastEntries(this.#member(from))
    if (this.#ambush === undefined || this.random.chance(0.5)) return
    this.#ambush = undefined
    if (this.random.chance(0.5)) this.#isolate([from, to])
    else this.#replaceUnnoticed(from, to)
  }

  /** The others elect a successor. The leader's last follower still reaches one of them, which may not be that successor. */
  #replaceUnnoticed(leader: MemberId, follower: MemberId): void {
    this.#isolate([leader, follower])
    const others = this.#members.filter(({ id, running }) => running && id !== leader && id !== follower)
    if (others.length === 0) return
    const bridge = this.random.pick(others).id
    this.#network.connect(Number(follower), Number(bridge))
    this.trace?.(`${follower} still reaches ${bridge}`)
    for (const member of others) member.call((node) => node.forgetLeader())
    this.random.pick(others).call((node) => node.campaign())
  }

  #isolate(group: readonly MemberId[]): void {
    this.#healAt = this.now + this.random.between(1, this.#profile.partitionStepsMax)
    this.#network.isolate(group.map(Number))
    this.trace?.(`links cut until ${this.#healAt}: {${group.join(' ')}} from the rest`)
  }

  #createMembers(lyingDisks: boolean): void {
    const { members, pool } = this.#profile
    const voters = Array.from({ length: members }, (_, i) => BigInt(i + 1))
    const confState: ConfState = { ...emptyConfState, voters }
    // The group's initial history is one entry, which all initial members have as a snapshot.
    const past = { index: 1, term: 1, confState, data: snapshotData(0) }
    this.checker.begin(past)
    for (let id = 1; id <= pool; id++) {
      const disk = lyingDisks ? new LyingDisk(this.random) : new SimDisk(this.random)
      if (id <= members) {
        const hardState = { term: 1, vote: 0n, commit: 1 }
        disk.format({ snapshot: past, hardState })
      }
      const member = new Member(BigInt(id), disk, this)
      this.#applyProfile(member)
      this.#members.push(member)
      member.start()
    }
  }

  /** Sets a member's clock, disk and apply speeds from the profile. */
  #applyProfile(member: Member): void {
    const { tickSteps, clockSkew, diskStepsMax, applyStepsMax, flushRate, snapshotUnavailableRate } = this.#profile
    member.tickSteps = tickSteps + this.random.below(1 + Math.floor(tickSteps * clockSkew))
    member.disk.flushStepsMax = diskStepsMax
    member.disk.atomic = this.#profile.fastPath
    member.applyStepsMax = applyStepsMax
    member.flushRate = flushRate
    member.keepOldRate = this.#profile.keepOldRate
    member.snapshotUnavailableRate = snapshotUnavailableRate
  }

  #member(id: MemberId): Member {
    return defined(this.#members[Number(id) - 1], 'messages go to members', id)
  }

  #deliver(message: Message): void {
    const member = this.#member(message.to)
    if (!member.running || this.#network.isCut(message.from, message.to)) {
      this.#onLost(message)
      return
    }
    this.trace?.(`${describe(message)}`)
    this.stats.messages++
    member.receive(message)
    if (message.type === 'MsgSnap') this.#reportSnapshot(message, true)
  }

  #onLost(message: Message): void {
    this.trace?.(`lost ${describe(message)}`)
    if (message.type === 'MsgSnap') this.#reportSnapshot(message, false)
    else if (this.random.chance(0.1)) {
      const sender = this.#member(message.from)
      if (sender.running) sender.call((node) => node.reportUnreachable(message.to))
    }
  }

  #reportSnapshot({ from, to }: Message, ok: boolean): void {
    const report = (): void => {
      const sender = this.#member(from)
      if (sender.running) sender.call((node) => node.reportSnapshot(to, ok))
    }
    this.#snapshotReports.push({ due: this.now + 5, report })
  }

  #issueRequests(): void {
    const { random } = this
    const profile = this.#profile
    if (random.chance(profile.proposalRate)) this.#proposeSomewhere()
    if (random.chance(profile.readRate)) this.#onRandomMember((node) => node.readIndex(this.checker.beginRead()))
    if (random.chance(profile.confChangeRate)) this.#changeConfiguration()
    if (random.chance(profile.transferRate)) {
      const to = BigInt(random.between(1, profile.pool))
      this.#onRandomMember((node, from) => {
        this.trace?.(`request at ${from}: transfer leadership to ${to}`)
        node.transferLeader(to)
      })
    }
    if (random.chance(profile.campaignRate)) this.#onRandomMember((node) => node.campaign())
    if (random.chance(profile.forgetRate)) this.#onRandomMember((node) => node.forgetLeader())
    if (random.chance(profile.reportRate)) this.#onRandomMember((node, id) => this.#report(node, this.#member(id)))
  }

  #report(node: TestNode, member: Member): void {
    const { random } = this
    const { leader, commit } = node.basicStatus()
    const kind = random.pick(['stalled', 'halted', 'gone', 'stateSent'])
    this.trace?.(`report at ${member.id}: ${kind}`)
    if (kind === 'stalled') node.setStalled(random.chance(0.3))
    else if (kind === 'halted') member.setHalted(random.chance(0.3))
    else if (kind === 'gone') node.reportGone(leader)
    else {
      const { id } = random.pick(this.#members)
      if (id !== member.id) node.reportStateSent(id, commit)
    }
  }

  #onRandomMember(request: (node: TestNode, id: MemberId) => void): void {
    const member = this.random.pick(this.#members)
    if (member.running) member.call((node) => request(node, member.id))
  }

  /** Skips lagging members, so that the group can catch up once the faults stop. */
  #proposeSomewhere(): void {
    const member = this.random.pick(this.#members)
    if (!member.running || member.mirror.lastIndex - member.applied > backlogMax) return
    member.call((node) => this.#propose(node, this.random.between(1, 3)))
  }

  #propose(node: TestNode, count: number): void {
    const bytes = this.random.below(this.#profile.payloadBytesMax)
    const batch = Array.from({ length: count }, () => payload(++this.#proposals, bytes))
    const proposed = node.propose(batch)
    this.trace?.(`propose ${this.#proposals - count + 1}..${this.#proposals} ${JSON.stringify(proposed)}`)
  }

  #changeConfiguration(): void {
    const member = this.random.pick(this.#members)
    if (!member.running) return
    const { members: voters, pool } = this.#profile
    const change = drawConfChange(this.random, member.confState, { voters, pool })
    this.trace?.(`request at ${member.id}: ${text(change)}`)
    member.call((node) => node.proposeConfChange(change))
  }

  #injectFaults(): void {
    const { random } = this
    const profile = this.#profile
    if (this.now === this.#healAt) {
      this.#network.heal()
      this.trace?.('all links work')
    }
    if (random.chance(profile.partitionRate)) this.#partition()
    if (this.#ambush?.due === this.now) this.#depose(this.#ambush.leader)
    if (this.#crashNext !== undefined) this.#crash(this.#crashNext, 3)
    this.#crashNext = undefined
    if (random.chance(profile.crashRate)) this.#crashSome()
    if (this.checker.terms > this.#termsSeen) this.#onNewLeader()
    if (random.chance(profile.slowDiskRate)) {
      const member = random.pick(this.#members)
      const slow = member.disk.flushStepsMax > profile.diskStepsMax
      member.disk.flushStepsMax = slow ? profile.diskStepsMax : profile.diskStepsMax * 10
    }
    if (random.chance(profile.compactRate)) {
      const member = random.pick(this.#members)
      if (member.running) member.compact(random.pick([0, 0, 5, 20]))
    }
  }

  #partition(centre?: Member): void {
    this.#healAt = this.now + this.random.between(1, this.#profile.partitionStepsMax)
    this.stats.partitions++
    const what = this.#network.partition(Number((centre ?? this.#victim()).id))
    this.trace?.(`links cut until ${this.#healAt}: ${what}`)
  }

  #depose(leader: Member): void {
    const { random } = this
    this.#ambush = undefined
    if (this.#profile.compactRate > 0 && leader.running && random.chance(0.3)) leader.compact(0)
    if (random.chance(0.5)) this.#partition(leader)
    else this.#crash(leader, this.#profile.downStepsMax)
    if (random.chance(0.3)) this.#crash(random.pick(this.#members), 3)
    for (const member of this.#members) if (member.running) member.call((node) => node.forgetLeader())
    this.#onRandomMember((node) => node.campaign())
  }

  /** Usually crashes one member, and sometimes all of them, as in a power cut. */
  #crashSome(): void {
    const { random } = this
    if (random.chance(0.1)) {
      for (const member of this.#members) this.#crash(member, 20)
      return
    }
    // Half of the crashed members restart before they are missed.
    this.#crash(this.#victim(), random.chance(0.5) ? 3 : this.#profile.downStepsMax)
  }

  #crash(member: Member, downStepsMax: number): void {
    if (!member.running) return
    member.crash()
    this.stats.crashes++
    member.restartAt = this.now + this.random.between(1, downStepsMax)
    this.trace?.(`${member.id} crashes until ${member.restartAt}`)
  }

  /** Called when a new term has a leader. */
  #onNewLeader(): void {
    this.#termsSeen = this.checker.terms
    const leader = this.checker.leaders.at(-1)
    if (leader !== undefined && this.random.chance(this.#profile.coupRate)) this.#crash(this.#member(leader.id), 2)
  }

  /** If the profile allows it, a restarted member may campaign immediately, still using the term from its disk. */
  #restart(member: Member): void {
    member.start()
    if (this.#profile.campaignRate > 0 && this.random.chance(0.5)) member.call((node) => node.campaign())
  }

  /** Picks the target of a fault, often a leader because that matters most. */
  #victim(): Member {
    const { leaders } = this.checker
    if (leaders.length > 0 && this.random.chance(0.5)) return this.#member(this.random.pick(leaders).id)
    return this.random.pick(this.#members)
  }

  /** Stops all faults. */
  #heal(): void {
    this.trace?.('--- all faults are over')
    this.#ambush = undefined
    this.#crashNext = undefined
    this.#profile = withoutFaults(this.#profile)
    this.#network.conditions = this.#profile
    this.#network.heal()
    this.#firstFresh = this.#proposals + 1
    this.#servedRead.clear()
    for (const member of this.#members) {
      this.#applyProfile(member)
      if (!member.running) member.start()
      member.setHalted(false)
      member.call((node) => node.setStalled(false))
    }
  }

  /** The time in which the slowest member must have caught up. */
  #recoveryLimit(): { readonly ticks: number; readonly deadline: number } {
    const slowestClock = Math.max(...this.#members.map((member) => member.tickSteps))
    const backlog = this.checker.commit - Math.min(...this.#members.map((member) => member.applied))
    const ticks = recoveryTicksMax + backlog * catchUpTicks
    return { ticks, deadline: this.now + ticks * slowestClock }
  }

  #awaitDrained(): void {
    const { deadline } = this.#recoveryLimit()
    for (;;) {
      const leaks = this.#retire().flatMap(({ id, node }) =>
        findLeaks(`member ${id}`, raftDepths(defined(node, 'a member with a role runs').status())),
      )
      if (leaks.length === 0) return
      if (this.now >= deadline) throw new Violation('queues drain', leaks.join(', '))
      for (let i = 0; i < 10; i++) this.step()
    }
  }

  #awaitRecovery(): void {
    const { ticks, deadline } = this.#recoveryLimit()
    for (;;) {
      const needed = this.#retire()
      if (needed.every((member) => this.#appliedFresh.has(member) && this.#servedRead.has(member))) return
      if (this.now >= deadline) throw new Violation('liveness', this.#describeStandstill(ticks, needed))
      this.random.pick(needed).call((node) => this.#propose(node, 1))
      for (const member of needed) member.call((node) => node.readIndex(this.checker.beginRead()))
      for (let i = 0; i < 10; i++) this.step()
    }
  }

  /**
   * Stops members that no longer have a role, as an operator would, and returns those that do. A removed member is
   * stopped only once all others know of the removal, because until then they may need its vote.
   */
  #retire(): Member[] {
    const newest = this.#members.reduce((a, b) => (b.applied > a.applied ? b : a))
    const needed = rolesOf(newest.confState)
    const kept = new Set(needed)
    for (const id of needed) for (const other of rolesOf(this.#member(id).confState)) kept.add(other)
    for (const member of this.#members) {
      if (kept.has(member.id) === member.running) continue
      if (member.running) member.crash()
      else member.start()
    }
    return needed.map((id) => this.#member(id))
  }

  #describeStandstill(ticks: number, needed: readonly Member[]): string {
    const lines = needed.map((member) => {
      const status = member.call((node) => node.status())
      const fresh = this.#appliedFresh.has(member)
      return `${text(status)} applied ${member.applied} fresh ${fresh} read ${this.#servedRead.has(member)}`
    })
    return `no recovery within ${ticks} ticks\n${lines.join('\n')}`
  }
}

/** Of every four seeds, one has both features, one neither, one only the fast path, and one only early commit, the default. */
export function featuresOf(seed: number): Features {
  return { fastPath: seed % 2 === 0, earlyCommit: seed % 4 === 0 || seed % 4 === 3 }
}

function showsFastPath({ type, fast, slots, entries }: Message): boolean {
  if (type === 'MsgFastOffer' || type.startsWith('MsgReadIndex')) return false
  return type.startsWith('MsgFast') || fast || slots.length > 0 || entries.some(({ mark }) => mark !== undefined)
}

function rolesOf({ voters, votersOutgoing, learners }: ConfState): MemberId[] {
  return [...new Set([...voters, ...votersOutgoing, ...learners])]
}

/** Formats any value on one line, including bigint ids, which JSON does not support. */
function text(value: unknown): string {
  return JSON.stringify(value, (_, inner) => {
    if (typeof inner === 'bigint') return Number(inner)
    return inner instanceof Map ? Object.fromEntries(inner) : inner
  })
}

/** One line: `1->2 MsgApp term 3 log 2/7 commit 6 entries 8..9`. */
function describe(message: Message): string {
  const { type, from, to, term, logTerm, index, commit, entries, reject, rejectHint, context, snapshot } = message
  let line = `${from}->${to} ${type} term ${term} log ${logTerm}/${index}`
  if (commit > 0) line += ` commit ${commit}`
  if (message.stored > 0) line += ` stored ${message.stored}`
  if (message.listeners.length > 0) line += ` listeners ${message.listeners.join(' ')}`
  if (message.fast) line += ' fast'
  if (reject) line += ` reject hint ${rejectHint}`
  if (context !== '') line += ` ${context}`
  if (snapshot !== undefined) line += ` snapshot ${snapshot.term}/${snapshot.index}`
  if (entries.length > 0)
    line += ` entries ${entries.map((entry) => `${entry.term}/${entry.index}${entry.mark?.[0] ?? ''}`).join(' ')}`
  for (const vote of message.votes) line += ` vote ${vote.index}=${vote.id}`
  for (const slot of message.slots) line += ` slot ${slot.term}/${slot.index}=${payloadNumber(slot.data)}`
  return line
}
