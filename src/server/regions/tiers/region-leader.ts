/**
 * The region leader ("speaker" in flags, metrics and output) represents its region in the global group. The leader of
 * the local group has this role for the duration of its local term.
 *
 * Where a plain member writes to its disk, the region leader proposes the write to the local group, and sends the
 * dependent messages once it is committed there. To other regions, a new region leader looks like the same member after
 * a restart. A deposed region leader that is still running cannot commit locally, so it cannot acknowledge anything.
 * For reads, see `Confirmations`.
 */

import { assertCount } from '../../../base/bookkeeping.ts'
import { takeWhile } from '../../../base/take-while.ts'
import { decodeConfChange } from '../../../consensus/raft/conf-change-codec.ts'
import { type Entry, type Index, isConfChange, type MemberId, noMember } from '../../../consensus/raft/entry.ts'
import { Log } from '../../../consensus/raft/log.ts'
import type { StoredChange } from '../../../consensus/raft/log-image.ts'
import { type Message, newMessage } from '../../../consensus/raft/message.ts'
import { RawNode } from '../../../consensus/raft/raw-node.ts'
import type { ReadState } from '../../../consensus/raft/ready.ts'
import type { LogWrite } from '../../../consensus/raft/storage.ts'
import { type Fitness, rankSuccessors } from '../../../consensus/raft/successors.ts'
import { Confirmations } from './confirmations.ts'
import { RegionEarlyCommitFollower, RegionEarlyCommitLeader } from './decisive-appends.ts'
import { encodeWrite, type Lead } from './global-store.ts'
import type { LocalGroup } from './local-group.ts'
import { PayloadRefs } from './payload-refs.ts'
import { bounds, type GlobalMessage, type RegionId, type TierPorts, type TierSettings } from './ports.ts'
import { ProposalBatcher } from './proposal-batcher.ts'
import { reconcileConfiguration } from './reconcile.ts'
import { WriteQueue } from './write-queue.ts'

export class RegionLeader {
  readonly node: RawNode
  readonly localTerm: number
  readonly batcher: ProposalBatcher
  readonly confirmations: Confirmations
  readonly #settings: TierSettings
  readonly #ports: TierPorts
  readonly #local: LocalGroup
  readonly #log: Log
  readonly #findRegionLeader: (region: RegionId) => MemberId | undefined
  readonly #writes: WriteQueue
  readonly #payloadRefs: PayloadRefs
  readonly #earlyCommitFollower = new RegionEarlyCommitFollower()
  /** Set while this region leads the global group. */
  #earlyCommitLeader: RegionEarlyCommitLeader | undefined
  readonly #toApply: (readonly Entry[])[] = []
  #writtenLead: Lead
  /** The sender of the latest append, heartbeat or snapshot in the global group. */
  #lastGlobalLeader: MemberId = noMember
  #restoredIndex = 0
  /**
   * Reconciling waits until this index is applied, because an earlier leader may have acted on the member list there.
   */
  #minMemberListIndex: Index
  #heldAppends = 0
  #ticks = 0
  #ticksAtReady = 0
  #sawLeader = false
  #lastSeenTerm: number

  constructor(
    settings: TierSettings,
    ports: TierPorts,
    local: LocalGroup,
    findRegionLeader: (region: RegionId) => MemberId | undefined,
  ) {
    const { store } = local
    this.#settings = settings
    this.#ports = ports
    this.#local = local
    this.#findRegionLeader = findRegionLeader
    this.#writtenLead = store.lead
    this.#minMemberListIndex = store.decided
    this.#lastSeenTerm = store.hardState.term
    this.localTerm = local.node.term
    this.#writes = new WriteQueue(local, ports)
    this.#payloadRefs = new PayloadRefs(this.localTerm)
    this.batcher = new ProposalBatcher(settings, ports)
    this.confirmations = new Confirmations(local.node, ports)
    this.#log = new Log(store.contents())
    this.node = new RawNode({
      id: settings.region,
      electionTicks: settings.globalElectionTicks,
      heartbeatTicks: settings.globalHeartbeatTicks,
      log: this.#log,
      confState: store.confState,
      slots: store.slots,
      getSnapshot: () => store.snapshot,
      applied: store.hardState.commit,
      maxSizePerMessage: settings.batchBytesMax,
      maxCommittedSizePerReady: Number.POSITIVE_INFINITY,
      maxUncommittedEntriesSize: bounds.uncommittedBytes,
      maxInflightMessages: settings.inflightBatchesMax,
      maxInflightBytes: bounds.inflightBytes,
      fastPath: settings.fastPath,
      random: ports.random,
      logEvent: ports.log('global'),
    })
    const { region } = settings
    const { voters } = store.confState
    // If this region led the global group, the other regions still follow it, and would ignore an ordinary vote request
    // until a global election timeout has passed. Campaign as in a leadership transfer, which they do not ignore.
    if (store.lead.leadingRegion === region || (voters.length === 1 && voters[0] === region)) {
      this.node.step(newMessage({ type: 'MsgTimeoutNow', to: region, from: region, term: this.node.term }))
    }
  }

  get lead(): Lead {
    const { leader: leadingRegion, role } = this.node.basicStatus()
    if (role === 'leader') return { leadingRegion, leader: this.#settings.id }
    return { leadingRegion, leader: leadingRegion === noMember ? noMember : this.#lastGlobalLeader }
  }

  /** The highest index that other regions may already have applied through early commit. */
  get earlyCommitIndex(): Index {
    return this.#earlyCommitLeader?.lastIndex ?? 0
  }

  /** The writes and held appends that wait for the local log. */
  get pendingWrites(): number {
    return this.#writes.length
  }

  /** True if the region has stored nothing for a long time, although writes are pending. */
  get isStorageStalled(): boolean {
    return this.#writes.silentTicks >= this.#settings.stallTicks
  }

  /**
   * Gives up the global leadership without waiting for storage, and makes the candidate with the longest log campaign,
   * or the fittest of several.
   * An ordinary transfer would first bring the successor up to date, with appends that wait for this region's storage.
   */
  stepDown(candidates: readonly RegionId[], fitnessOf: (region: RegionId) => Fitness): void {
    const { id, term, progress } = this.node.status()
    const match = (region: RegionId): number => progress.get(region)?.match ?? 0
    const [successor] = rankSuccessors(candidates, fitnessOf).sort((a, b) => match(b) - match(a))
    if (successor !== undefined) this.#send(newMessage({ type: 'MsgTimeoutNow', to: successor, from: id, term }))
    // Entering the next term stops the heartbeats, so the others elect a leader even if the successor does not win.
    this.node.step(newMessage({ type: 'MsgAppResp', to: id, from: id, term: term + 1, reject: true }))
  }

  /** Frees the entries that the store has truncated. */
  followTruncation(): void {
    this.#log.dropThrough(this.#local.store.entries.base.index)
  }

  tick(): void {
    this.#writes.tick()
    this.node.tick()
    this.#ticks++
    if (this.#ticks % this.#settings.globalHeartbeatTicks !== 0) return
    this.#campaignEarly()
    this.#reconcile()
  }

  /**
   * Avoids waiting a global election timeout when all regions start together. A pre-vote does not disrupt a live
   * leader.
   */
  #campaignEarly(): void {
    const { globalElectionTicks, globalHeartbeatTicks, region } = this.#settings
    if (this.#sawLeader || this.#ticks < 2 * globalHeartbeatTicks || this.#ticks > globalElectionTicks) return
    // A new term means that an election is in progress, and a second election would depose its winner.
    const isElecting = this.node.term !== this.#lastSeenTerm
    this.#lastSeenTerm = this.node.term
    const { voters } = this.#local.store.confState
    if (!isElecting && voters.includes(region) && this.#ports.random(voters.length) === 0) this.node.campaign()
  }

  #reconcile(): void {
    const applied = this.#ports.committed.appliedIndex()
    if (applied < this.#minMemberListIndex || applied > this.#local.store.decided) return
    const regions = this.#ports.regions()
    const own = regions.find(({ id }) => id === this.#settings.region)
    const left =
      own === undefined || !this.#local.isConfDurable
        ? []
        : reconcileConfiguration(this.#local.node, own.members, this.#ports.fitnessOf)
    if (this.#leads) left.push(...reconcileConfiguration(this.node, regions).flatMap(({ members }) => members))
    for (const { id } of left) this.#ports.onLeft(id)
  }

  get #leads(): boolean {
    return this.node.basicStatus().role === 'leader'
  }

  /** Steps a global group message. `sender` is the leader of the region `message.from`. */
  step(sender: MemberId, received: GlobalMessage): void {
    const message = this.#payloadRefs.unpack(received)
    if (message === undefined) return
    if (received.decisive) this.#earlyCommitFollower.onDecisive(message)
    if (message.type === 'MsgReadIndex') this.#read(message.context, () => this.node.step(message))
    else if (message.type === 'MsgReadIndexResp') this.#respondToRead(message)
    else if (message.type === 'MsgProp') this.batcher.add(message.entries, { fast: false })
    else this.#stepCore(sender, message)
  }

  #stepCore(sender: MemberId, message: Message): void {
    const { type, term, snapshot } = message
    const restores = this.node.needsSnapshot(message)
    this.node.step(message)
    if (restores && this.node.basicStatus().commit === snapshot?.index) this.#restoredIndex = snapshot.index
    const fromLeader = type === 'MsgApp' || type === 'MsgHeartbeat' || type === 'MsgSnap'
    if (fromLeader && term === this.node.term) this.#lastGlobalLeader = sender
  }

  /** Handles a proposal or read from a member of this region. */
  onRequest(member: MemberId, { type, entries, context, fast }: Message): void {
    const tagged = `${member}/${context}`
    if (type === 'MsgProp') this.batcher.add(entries, { fast })
    else this.#read(tagged, () => this.node.readIndex(tagged))
  }

  /** The global leader counts its own region in a read's quorum, so it must confirm its local leadership first. */
  #read(context: string, startRead: () => void): void {
    this.#earlyCommitLeader?.onRead(context)
    if (this.#leads) this.confirmations.after(startRead)
    else startRead()
  }

  #respondToRead({ index, context: tagged }: ReadState): void {
    const slash = tagged.indexOf('/')
    const to = BigInt(tagged.slice(0, slash))
    const context = tagged.slice(slash + 1)
    if (to === this.#settings.id) this.#ports.onReadState({ index, context })
    else this.#ports.send(to, { case: 'request', value: newMessage({ type: 'MsgReadIndexResp', to, index, context }) })
  }

  /**
   * Each write to the local group costs a round of messages and an fsync on every member of the region. Only one write
   * is therefore in flight at a time, and the next one batches everything that accumulated. Ticks do not wait, so that
   * a slow disk cannot delay heartbeats.
   */
  work(): void {
    for (;;) {
      this.#writes.work()
      this.#applyCommitted()
      if (!this.#writes.isEmpty && this.#ticksAtReady === this.#ticks) break
      this.batcher.flush(this.node)
      if (!this.node.hasReady()) break
      this.#ticksAtReady = this.#ticks
      this.#takeReady()
    }
    this.confirmations.startRound()
  }

  #takeReady(): void {
    const { readStates, messages, write, committed } = this.node.ready()
    this.#updateRole()
    for (const state of readStates)
      this.#earlyCommitLeader?.holdReadResponse(state, (index) => this.#respondToRead({ ...state, index }))
    // Queue the write first, because an append that allows early commit (a decisive append) must wait for the write.
    if (write !== undefined) this.#store(write)
    for (const message of messages) this.#deliver(message)
    if (committed.length > 0) this.#toApply.push(committed)
    this.#earlyCommitLeader?.releaseReadResponses()
    const { leader, leadingRegion } = this.lead
    if (leader !== noMember) this.#sawLeader = true
    if (leader !== this.#writtenLead.leader || leadingRegion !== this.#writtenLead.leadingRegion)
      this.#writes.add(this.#encode({}, []), () => undefined)
  }

  #updateRole(): void {
    if (!this.#leads) this.#earlyCommitLeader = undefined
    else if (this.#earlyCommitLeader?.term !== this.node.term) {
      this.#earlyCommitLeader = new RegionEarlyCommitLeader(this.node, this.#local.store)
      this.#minMemberListIndex = this.node.basicStatus().lastIndex
    }
  }

  #deliver(message: Message): void {
    const { to, type, context } = message
    if (to === this.#settings.region) this.node.step(message)
    else if (type === 'MsgHeartbeatResp' && context !== '') this.confirmations.after(() => this.#send(message))
    else if (type === 'MsgReadIndexResp')
      this.#earlyCommitLeader?.holdReadResponse(message, (index) => this.#send({ ...message, index }))
    else if (type === 'MsgApp') this.#sendAppend(message)
    else this.#send(message)
  }

  /** Keeps appends in order. The follower would reject an append that overtook a decisive append still held here. */
  #sendAppend(append: Message): void {
    if (this.#earlyCommitLeader?.trySkip(append)) return
    const decisive = this.#settings.earlyCommit && (this.#earlyCommitLeader?.tryOffer(append) ?? false)
    if (!decisive && this.#heldAppends === 0) {
      this.#send(append)
      return
    }
    this.#heldAppends++
    this.#writes.add(undefined, () => {
      this.#heldAppends--
      assertCount('held global appends', this.#heldAppends)
      this.#send(append, { decisive })
    })
  }

  #send(message: Message, { decisive = false } = {}): void {
    const regionLeader = this.#findRegionLeader(message.to)
    if (regionLeader !== undefined)
      this.#ports.send(regionLeader, { case: 'global', value: { decisive, ...this.#payloadRefs.pack(message) } })
    // As in the local group, the snapshot is offered again until it is acknowledged.
    if (message.type === 'MsgSnap') this.node.reportSnapshot(message.to, false)
  }

  #store(write: LogWrite): void {
    this.#earlyCommitLeader?.onWrite(write)
    this.#writes.add(changesStore(write) ? this.#encode(write, write.replies) : undefined, () => {
      for (const reply of write.replies) this.#deliver(reply)
      const before = this.#log.durable
      this.node.onDurable(write)
      if (this.#log.durable > before) this.#log.share(this.#local.store.between(before, this.#log.durable))
    })
  }

  /** Every write to the store also records the current leader. */
  #encode(change: StoredChange, replies: readonly Message[]): Buffer {
    this.#writtenLead = this.lead
    return encodeWrite(change, this.#writtenLead, this.#earlyCommitFollower.decidedBy(replies, this.node.term))
  }

  /**
   * A configuration takes effect only once it is in the store, so the next region leader never starts with an older
   * one.
   */
  #applyCommitted(): void {
    if (this.#toApply.length === 0) return
    const { commit } = this.#local.store.hardState
    for (const entries of takeWhile(this.#toApply, (batch) => (batch.at(-1)?.index ?? 0) <= commit)) {
      for (const entry of entries) {
        if (isConfChange(entry) && entry.index > this.#restoredIndex) this.node.applyConfChange(decodeConfChange(entry))
      }
      this.node.onApplied(entries)
    }
  }
}

function changesStore({ hardState, entries, slots, snapshot }: LogWrite): boolean {
  return hardState !== undefined || entries.length > 0 || slots.length > 0 || snapshot !== undefined
}
