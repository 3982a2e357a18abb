/**
 * One simulated member: the Raft core under test, its disk, its state machine, and the loop that a real program would
 * run around them. Only the disk survives a crash.
 */
import { assert, defined } from '../../../src/base/assert.ts'
import { decodeConfChange } from '../../../src/consensus/raft/conf-change-codec.ts'
import { type ConfChange, type ConfState, isConfChangeV1 } from '../../../src/consensus/raft/conf-state.ts'
import { voterSets } from '../../../src/consensus/raft/configuration.ts'
import { isPairQuorum } from '../../../src/consensus/raft/early-commit.ts'
import {
  type Entry,
  type EntryId,
  type Index,
  isConfChange,
  type MemberId,
  noMember,
} from '../../../src/consensus/raft/entry.ts'
import { Log } from '../../../src/consensus/raft/log.ts'
import type { Message } from '../../../src/consensus/raft/message.ts'
import type { RaftConfig, Ready } from '../../../src/consensus/raft/ready.ts'
import type { LogWrite, Snapshot } from '../../../src/consensus/raft/storage.ts'
import type { TestNode } from '../../support/raft/test-node.ts'
import type { Random } from '../../support/random.ts'
import type { Flushed, SimDisk, SimStorage } from './disk.ts'
import { LogMirror } from './log-mirror.ts'
import { OldEntries } from './old-entries.ts'
import { fastWindowMax, type RaftSettings } from './profile.ts'
import type { RunStats } from './run-stats.ts'
import { digestOf, type ObservedMember, type SafetyChecker, Violation } from './safety-checker.ts'

/** The environment that a member runs in. */
export interface World {
  readonly random: Random
  readonly checker: SafetyChecker
  readonly settings: RaftSettings
  readonly stats: RunStats
  /** The current time, in steps. */
  now: number
  createNode(config: RaftConfig, storage: SimStorage): TestNode
  send(message: Message): void
  drawFeatures(): Pick<RaftConfig, 'fastPath' | 'earlyCommit'>
  /** Called when `leader` has committed by fast votes, made an offer or recovered entries from slots. */
  onFastEntries(leader: Member): void
  /** Called when `follower` has committed entries that `leader` offered. */
  onEarlyCommit(follower: Member, leader: MemberId): void
  /** Checks an entry that a follower has committed before any other member. */
  checkStoredOnQuorum(entry: EntryId): void
  onApplied(member: Member, entry: Entry): void
  onRead(member: Member, context: string): void
  /** Undefined unless tracing is enabled. */
  readonly trace: ((line: string) => void) | undefined
}

export class Member implements ObservedMember {
  readonly id: MemberId
  readonly disk: SimDisk
  readonly mirror = new LogMirror()
  /** Undefined while the member is down. */
  node: TestNode | undefined
  /** Steps between two ticks. */
  tickSteps = 1
  nextTick = 0
  /** Maximum steps until committed entries are applied. */
  applyStepsMax = 1
  flushRate = 0
  snapshotUnavailableRate = 0
  keepOldRate = 0
  /** While the member is down, the step at which it restarts. */
  restartAt = 0

  readonly #world: World
  #log: Log | undefined
  // The state machine: its applied index and the resulting state.
  #applied: Flushed
  #applying: (readonly Entry[])[] = []
  #applyDue = 0
  // Index of a snapshot that the core has accepted but the disk has not stored yet. Earlier entries are obsolete.
  #awaitedSnapshot: Index = 0
  #dirty = false
  #isHalted = false
  readonly #oldEntries = new OldEntries()
  #commitSeen: Index = 0
  #fastSeen = { commits: 0, recovered: 0 }
  #earlySeen = { commits: 0, directReads: 0 }

  constructor(id: MemberId, disk: SimDisk, world: World) {
    this.id = id
    this.disk = disk
    this.#world = world
    this.#applied = disk.storage.flushed
  }

  get running(): boolean {
    return this.node !== undefined
  }

  /** Last index that the state machine has applied. */
  get applied(): Index {
    return this.#applied.index
  }

  /** The configuration as of `applied`. */
  get confState(): ConfState {
    return this.#applied.confState
  }

  get storage(): SimStorage {
    return this.disk.storage
  }

  start(): void {
    const { random, settings, checker, trace } = this.#world
    const { storage } = this
    this.#applied = storage.flushed
    this.#awaitedSnapshot = 0
    this.#rebuildMirror()
    const { hardState } = storage
    this.#log = new Log(storage.contents())
    this.node = this.#world.createNode(
      {
        ...settings,
        ...this.#world.drawFeatures(),
        id: this.id,
        log: this.#log,
        confState: this.confState,
        slots: storage.slots,
        getSnapshot: () => (this.#takeSnapshot() ? storage.snapshot : undefined),
        readOldEntries: (from) => this.#oldEntries.read(from, this.#world.now),
        applied: this.#applied.index,
        random: (n) => random.below(n),
        ...(trace && {
          logEvent: (_, sentence, fields) => trace(`    ${this.id} ${sentence} ${Object.values(fields).join(' ')}`),
        }),
      },
      storage,
    )
    const { commit, term, vote } = this.node.basicStatus()
    if (term !== hardState.term || vote !== hardState.vote) {
      throw new Violation('election safety', `${this.id} forgets term or vote: ${term} ${vote}`)
    }
    if (commit < hardState.commit) throw new Violation('commit never goes back', `${this.id} restarts at ${commit}`)
    this.#commitSeen = commit
    this.#fastSeen = { commits: 0, recovered: 0 }
    this.#earlySeen = { commits: 0, directReads: 0 }
    checker.checkState(this, this.#applied)
    this.nextTick = this.#world.now + random.between(1, this.tickSteps)
    this.#dirty = true
    trace?.(`${this.id} starts: term ${term} vote ${vote} commit ${commit} applied ${this.applied}`)
  }

  crash(): void {
    this.node = undefined
    this.disk.crash()
    this.#applying = []
    this.#dirty = false
    this.#isHalted = false
    this.#world.checker.onStop(this)
  }

  tick(): void {
    this.#running().tick()
    this.#dirty = true
  }

  /** Delivers a message. */
  receive(message: Message): void {
    this.#running().step(message)
    this.#dirty = true
  }

  /** Makes a client request on this member's node. */
  call<T>(request: (node: TestNode) => T): T {
    this.#dirty = true
    return request(this.#running())
  }

  /** A halted member applies nothing. */
  setHalted(isHalted: boolean): void {
    this.#isHalted = isHalted
    this.call((node) => node.setHalted(isHalted))
  }

  /** Completes due disk and state machine work. Then, unless `busy`, handles the core's Readys. */
  work(busy: boolean): void {
    const { now } = this.#world
    for (const write of this.disk.complete(now)) this.#onWritten(write)
    if (this.#applying.length > 0 && this.#applyDue <= now && !this.#isHalted) this.#applyAll()
    if (this.#oldEntries.isAwaited) {
      this.#oldEntries.isAwaited = false
      this.call((node) => node.resumeReplication())
    }
    if (this.#dirty && !busy) this.#drain()
  }

  /** Truncates the log up to the applied index, keeping the last `keep` entries. */
  compact(keep: number): void {
    const { storage } = this
    if (!this.#takeSnapshot() || this.applied > storage.entries.lastIndex) return
    storage.flushed = this.#applied
    this.#world.stats.compactions++
    const { base } = storage.entries
    if (this.applied - keep > base.index && this.#world.random.chance(this.keepOldRate)) {
      this.#oldEntries.keep(base, storage.entries.read(base.index + 1, this.applied - keep))
    }
    storage.entries.dropThrough(this.applied - keep)
    this.#log?.dropThrough(this.applied - keep)
    this.#world.trace?.(`${this.id} compacts: log begins after ${storage.entries.base.index}`)
  }

  /**
   * Snapshots the current applied state, because an older snapshot may not include the member that needs it. Returns
   * false if no snapshot is available right now.
   */
  #takeSnapshot(): boolean {
    const { storage } = this
    if (this.#world.random.chance(this.snapshotUnavailableRate)) return false
    const { index, confState, digest } = this.#applied
    const term = storage.entries.term(index)
    if (index > storage.snapshot.index && term !== undefined) {
      storage.snapshot = { index, term, confState, data: snapshotData(digest) }
    }
    return true
  }

  #running(): TestNode {
    return defined(this.node, 'a member that is called is running', this.id)
  }

  /** Rebuilds the mirror from the disk after a restart. */
  #rebuildMirror(): void {
    const { storage, mirror } = this
    const { entries } = storage.contents()
    mirror.restart(storage.entries.base)
    for (const entry of entries) mirror.put(entry)
  }

  #drain(): void {
    const node = this.#running()
    this.#dirty = false
    while (node.hasReady()) {
      const ready = node.ready()
      if (ready.write !== undefined) this.#observe(ready.write)
      this.#observeStatus(node)
      this.#observeReads(ready)
      if (ready.write !== undefined) this.#observeFastPath(node)
      this.#observeEarlyCommit(node)
      this.#handleReady(ready)
    }
  }

  /** Queues work for the disk and the state machine. */
  #handleReady({ messages, write, committed }: Ready): void {
    const { now, random } = this.#world
    for (const message of messages) this.#world.send(message)
    if (write !== undefined && this.disk.begin(write, now) !== undefined) this.#onWritten(write)
    if (committed.length === 0) return
    if (this.#applying.length === 0) this.#applyDue = now + random.between(0, this.applyStepsMax)
    this.#applying.push(committed)
  }

  #onWritten(write: LogWrite): void {
    const { base, lastIndex } = this.storage.entries
    this.#world.trace?.(`${this.id} has ${base.index + 1}..${lastIndex} on disk`)
    if (write.snapshot !== undefined) this.#onSnapshotInstalled(write.snapshot)
    for (const reply of write.replies) {
      if (reply.to === this.id) this.receive(reply)
      else this.#world.send(reply)
    }
    this.call((node) => node.onDurable(write))
  }

  #onSnapshotInstalled({ index, confState, data }: Snapshot): void {
    assert(index > this.applied, 'a snapshot is ahead of what is applied', index, this.applied)
    this.#applied = { index, confState, digest: data.readUInt32LE(0) }
    this.#world.stats.snapshotsInstalled++
    this.#world.checker.checkState(this, this.#applied)
    this.#world.checker.checkConfig(this, index, confState)
  }

  #applyAll(): void {
    // The core changes its configuration when it accepts a snapshot. Handle that Ready first, or an older config change
    // would be applied on top of it.
    if (this.#dirty) this.#drain()
    const batches = this.#applying
    this.#applying = []
    for (const entries of batches) {
      this.#apply(entries)
      this.call((node) => node.onApplied(entries))
    }
  }

  #apply(entries: readonly Entry[]): void {
    const { checker, random } = this.#world
    if (entries.length === 0) return
    for (const entry of entries) {
      if (entry.index <= this.#awaitedSnapshot || entry.index <= this.applied) continue
      this.#applyOne(entry)
    }
    checker.checkState(this, this.#applied)
    if (random.chance(this.flushRate) && this.applied <= this.storage.entries.lastIndex) {
      this.storage.flushed = this.#applied
    }
  }

  #applyOne(entry: Entry): void {
    const { checker, trace, stats } = this.#world
    if (entry.index !== this.applied + 1) {
      throw new Violation('state machine safety', `${this.id} applies ${entry.index} after ${this.applied}`)
    }
    checker.onApply(this, entry)
    let { confState } = this.#applied
    if (isConfChange(entry)) {
      confState = this.#running().applyConfChange(permitted(decodeConfChange(entry), confState))
      checker.checkConfig(this, entry.index, confState)
      stats.configsApplied++
      if (confState.votersOutgoing.length > 0) stats.jointConfigsApplied++
      this.#dirty = true
      trace?.(`${this.id} applies config change ${entry.index}: ${describeConfState(confState)}`)
    }
    this.#applied = { index: entry.index, confState, digest: digestOf(this.#applied.digest, entry) }
    this.#world.onApplied(this, entry)
  }

  /** Inspects a write before it is handled. */
  #observe({ entries, snapshot }: LogWrite): void {
    const { checker, trace } = this.#world
    if (snapshot !== undefined) {
      trace?.(`${this.id} takes snapshot ${snapshot.index}/${snapshot.term}`)
      this.#awaitedSnapshot = snapshot.index
      this.mirror.restart(snapshot)
    }
    for (const entry of entries) checker.onAppend(this, entry)
  }

  #observeReads({ readStates }: Ready): void {
    for (const { context, index } of readStates) {
      this.#world.checker.onReadState(this, context, index)
      this.#world.onRead(this, context)
    }
  }

  #observeFastPath(node: TestNode): void {
    const { slots, counters } = node.fastStatus()
    if (slots > fastWindowMax) throw new Violation('the fast path stays in bounds', `${this.id} has ${slots} slots`)
    const before = this.#fastSeen
    const { commits } = counters
    const recovered = counters.recovered.decided + counters.recovered.voted
    if (commits === before.commits && recovered === before.recovered) return
    this.#world.stats.fastCommits += commits - before.commits
    this.#world.stats.entriesRecovered += recovered - before.recovered
    this.#fastSeen = { commits, recovered }
    this.#world.onFastEntries(this)
  }

  #observeEarlyCommit(node: TestNode): void {
    const before = this.#earlySeen
    const { commits, directReads } = node.earlyCommitStatus()
    this.#earlySeen = { commits, directReads }
    this.#world.stats.directReads += directReads - before.directReads
    if (commits === before.commits) return
    const { leader } = node.basicStatus()
    const isCounted = !isPairQuorum(voterSets(this.confState), leader, this.id)
    this.#world.stats[isCounted ? 'countedCommits' : 'earlyCommits'] += commits - before.commits
    this.#world.onEarlyCommit(this, leader)
  }

  #observeStatus(node: TestNode): void {
    const status = node.basicStatus()
    const { checker } = this.#world
    const isFirst = status.commit > checker.commit
    checker.onStatus(this, status, this.applied)
    const term = this.mirror.term(status.commit) ?? 0
    if (isFirst && !checker.hasLedSince(this, term)) this.#world.checkStoredOnQuorum({ index: status.commit, term })
    if (status.commit < this.#commitSeen) {
      throw new Violation('commit never goes back', `${this.id} from ${this.#commitSeen} to ${status.commit}`)
    }
    this.#commitSeen = status.commit
  }
}

/** Encodes the state machine's state for a snapshot. */
export function snapshotData(digest: number): Buffer {
  const data = Buffer.alloc(4)
  data.writeUInt32LE(digest)
  return data
}

/**
 * The application's validation of a config change. Every member identically skips a change that would leave no voters.
 */
function permitted(change: ConfChange, { voters }: ConfState): ConfChange {
  const steps = isConfChangeV1(change) ? [change] : change.changes
  const left = new Set(voters)
  for (const { type, nodeId } of steps) {
    if (type === 'addNode') left.add(nodeId)
    else if (type !== 'updateNode') left.delete(nodeId)
  }
  if (left.size > 0) return change
  if (isConfChangeV1(change)) return { ...change, nodeId: noMember }
  return { ...change, changes: change.changes.map((step) => ({ ...step, nodeId: noMember })) }
}

export function describeConfState({ voters, votersOutgoing, learners, learnersNext, autoLeave }: ConfState): string {
  const joint =
    votersOutgoing.length > 0 ? ` outgoing (${votersOutgoing.join(' ')})${autoLeave ? ' autoLeave' : ''}` : ''
  return `voters (${voters.join(' ')})${joint} learners (${learners.join(' ')}) next (${learnersNext.join(' ')})`
}
