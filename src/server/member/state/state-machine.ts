/**
 * The replicated state machine: keys, leases, users, members, alarms, quotas and the applied index.
 *
 * Applying is synchronous and in memory. At the end of a batch, pending requests and then watchers are notified, and the
 * batch's rows are queued for the engine. They are written atomically with the applied record, so the state and the
 * applied index on disk always agree.
 *
 * A batch waits in only three cases:
 *
 * - an evicted value must be read back from the engine;
 * - a command touches so many keys that it runs in steps;
 * - the write-behind buffer is full.
 */

import { assert } from '../../../base/assert.ts'
import { decodeConfChange, MalformedConfChange } from '../../../consensus/raft/conf-change-codec.ts'
import { type ConfState, isConfChangeV1, toConfChangeV2 } from '../../../consensus/raft/conf-state.ts'
import type { Entry } from '../../../consensus/raft/entry.ts'
import { AlarmAction, AlarmType } from '../../../generated/etcdserverpb/maintenance.ts'
import type { QuotaSetRequest } from '../../../generated/keelson/quota.ts'
import { type Command, MemberChange } from '../../../generated/keelson/raft.ts'
import { DecodeError } from '../../../generated/runtime/codec.ts'
import type { CommandRequest } from '../../../protocols/api/calls/member-port.ts'
import { type Reason, RequestError } from '../../../rules/errors.ts'
import type { AuthStore, Caller } from '../../../state/auth/auth-store.ts'
import type { AlarmType as AlarmKind, Alarms } from '../../../state/cluster/alarms.ts'
import {
  decodeConfState,
  encodeConfState,
  readEmbeddedProposalTable,
} from '../../../state/cluster/conf-state-record.ts'
import type { Membership } from '../../../state/cluster/membership.ts'
import { ProtocolLevel } from '../../../state/cluster/protocol-level.ts'
import { hasRemote } from '../../../state/cluster/replica-state.ts'
import { Leases, leaseRowBytes } from '../../../state/lease/leases.ts'
import { Store, type StoreOptions } from '../../../state/mvcc/store.ts'
import { mapOutcome, type Outcome, type PausedApply } from '../../../state/mvcc/types/requests.ts'
import { WatchHub } from '../../../state/mvcc/watch/watch-hub.ts'
import { checkQuota } from '../../../state/prefix-quota/quota-check.ts'
import { Quotas } from '../../../state/prefix-quota/quotas.ts'
import { findReasonToCount, RowCounter, readApplied, verifyRowCounts } from '../../../storage/engine/applied.ts'
import type { Engine, EngineWrite } from '../../../storage/engine/engine.ts'
import { WriteBehind, type WriteBehindOptions } from '../../../storage/engine/write-behind.ts'
import { decodeCommandBody } from '../loop/command-prefix.ts'
import type { Finish } from '../loop/proposals.ts'
import { checkBlockingAlarm } from './alarm-check.ts'
import { AppliedProposals } from './applied-proposals.ts'
import type { ApplyContext, ApplyMetrics } from './apply-context.ts'
import { applyAuthCommand } from './auth-commands.ts'
import { checkCommandPermission, quotaCost, rulesOf } from './command-table.ts'
import type { ApplyEvent, StateEvent } from './events.ts'
import { loadIntactRecords, loadRecords } from './load-records.ts'
import { applyAnnouncements, applyMemberChange } from './member-commands.ts'
import { applyLargeRevision, applySourceChanges, applyStateChange, checkReplicaPhase } from './replica-commands.ts'

export interface StateMachineOptions {
  readonly engine: Engine
  readonly store: Omit<
    StoreOptions,
    'engine' | 'leases' | 'counts' | 'provenRows' | 'loadFailure' | 'flush' | `on${string}`
  >
  readonly writeBehindBytes: NonNullable<WriteBehindOptions['maxPendingBytes']>
  /** Watch responses of this size or more are fragmented for watchers that allow it. */
  readonly watchFragmentBytes: number
  readonly watcherBytesMax?: number
  readonly watchRoundBytesMax?: () => number
  readonly nowMs: () => number
  /** See `WriteBehindOptions`. */
  readonly scheduleWrite?: WriteBehindOptions['scheduleWrite']
  readonly metrics?: ApplyMetrics | undefined
  readonly emit: (event: StateEvent) => void
}

/**
 * Entries applied per slice, a millisecond or two of work. Between slices the event loop sends responses and reads new
 * requests, which go to disk while the rest is applied.
 */
const sliceEntries = 256
/**
 * The time that shutdown may spend on the index checkpoint, which speeds up the next start. Docker kills a process
 * after 10 s, and Kubernetes after 30 s.
 */
const maxCheckpointMs = 8_000

/** A request's completion, deferred until its whole batch is applied. */
interface PendingCompletion {
  readonly finish: Finish
  readonly error: RequestError | undefined
  readonly result: unknown
}

/** A partly applied entry. `resume` runs its next step, and returns undefined once the entry is fully applied. */
interface PausedEntry extends Pick<PausedApply<unknown>, 'rows'> {
  readonly resume: () => PausedEntry | undefined
}

/** A committed command is not a case of `keelson.raft.Command` in this release. */
class UnknownCommand extends Error {}

export class StateMachine {
  readonly engine: Engine
  readonly store: Store
  readonly hub: WatchHub
  readonly leases: Leases
  readonly auth: AuthStore
  readonly membership: Membership
  readonly alarms: Alarms
  readonly quotas: Quotas
  readonly appliedProposals: AppliedProposals
  /** Why startup could not take the number of revision rows from the applied record. Undefined if it did. */
  readonly reasonToCount: string | undefined
  readonly #counts: RowCounter
  readonly #metrics: ApplyMetrics | undefined
  readonly #emit: (event: StateEvent) => void
  readonly #nowMs: () => number
  /** When the last command finished. */
  #observedMs = 0
  readonly #writeBehind: WriteBehind
  readonly #yieldToLoop: () => Promise<void>
  /** The context of the `apply` call in progress. */
  #context: ApplyContext | undefined
  /** The events of the entry that is being applied. */
  readonly #events: ApplyEvent[] = []
  #completions: PendingCompletion[] = []
  /** This batch's configuration changes, reported once the whole batch is applied. */
  #confChanges: ApplyEvent[] = []
  #confState: ConfState
  #confStateRecord: Buffer
  appliedIndex: number
  appliedTerm: number
  /**
   * The term of the last applied empty entry, which each new leader appends. Entries before the empty entry come from
   * earlier leaders, even if fast path recovery gave them the new term.
   */
  lastEmptyEntryTerm = 0
  /** Watchers and pending requests have been notified up to this index. */
  #finishedIndex: number
  /** The total number of steps run for multi-step entries. */
  #steps = 0
  /** Bytes of log entries applied since this counter was last reset. */
  appliedBytes = 0
  /** Metrics. */
  readonly totals = { leasesGranted: 0, leasesRevoked: 0 }

  private constructor(
    options: StateMachineOptions,
    parts: {
      store: Store
      leases: Leases
      auth: AuthStore
      membership: Membership
      alarms: Alarms
      quotas: Quotas
      counts: RowCounter
      reasonToCount: string | undefined
      index: number
      term: number
      confState: ConfState
      proposals: Buffer | undefined
    },
  ) {
    this.engine = options.engine
    this.store = parts.store
    this.hub = new WatchHub(parts.store, {
      fragmentBytes: options.watchFragmentBytes,
      watcherBytesMax: options.watcherBytesMax,
      roundBytesMax: options.watchRoundBytesMax,
      onFailure: (error) => options.emit({ type: 'storageFailed', error }),
    })
    this.leases = parts.leases
    this.auth = parts.auth
    this.membership = parts.membership
    this.alarms = parts.alarms
    this.quotas = parts.quotas
    this.#updateQuotaRules()
    this.appliedProposals = new AppliedProposals(parts.proposals, (id) => parts.membership.member(id) !== undefined)
    this.#counts = parts.counts
    this.reasonToCount = parts.reasonToCount
    this.appliedIndex = this.#finishedIndex = parts.index
    this.appliedTerm = parts.term
    this.#confState = parts.confState
    this.#confStateRecord = encodeConfState(parts.confState)
    this.#metrics = options.metrics
    this.#emit = options.emit
    this.#yieldToLoop = options.store.yieldToLoop
    this.#nowMs = options.nowMs
    this.#writeBehind = new WriteBehind(options.engine, parts.index, {
      maxPendingBytes: options.writeBehindBytes,
      now: options.nowMs,
      yieldToLoop: options.store.yieldToLoop,
      ...(options.scheduleWrite === undefined ? {} : { scheduleWrite: options.scheduleWrite }),
      onFlushed: (index, flush) => {
        this.store.flushed(index)
        this.store.checkpointIndexIfDue()
        options.emit({ type: 'flushed', index, flush })
      },
      onWrite: (seconds) => options.metrics?.onBackendCommit(seconds),
      onError: (error) => options.emit({ type: 'storageFailed', error }),
    })
  }

  /**
   * Loads the state from the engine. Fails if rows are missing.
   * @param loadFailure the damage that has failed an earlier call. The keys, leases and quotas are then left out. Such a
   * state is enough to vote, but nothing may be applied to it.
   */
  static async open(options: StateMachineOptions, loadFailure?: Error): Promise<StateMachine> {
    const { engine } = options
    const applied = await readApplied(engine)
    assert(applied !== undefined, 'an engine is bootstrapped before it is opened', engine.directory)
    const counts = new RowCounter()
    const leases = new Leases(counts)
    const isComplete = loadFailure === undefined
    if (isComplete) await leases.restore(engine)
    const records = await (isComplete ? loadRecords(engine, counts) : loadIntactRecords(engine, applied, loadFailure))
    const reasonToCount = findReasonToCount(engine, applied)
    let machine: StateMachine | undefined
    const store = await Store.open({
      ...options.store,
      engine,
      leases,
      counts,
      loadFailure,
      provenRows: reasonToCount === undefined ? new RowCounter(applied.rows).of('revisions') : undefined,
      flush: () => {
        assert(machine !== undefined, 'background work begins after the start')
        return machine.#flush()
      },
      onCompacted: () => options.emit({ type: 'compacted' }),
      onFailure: (error) => options.emit({ type: 'storageFailed', error }),
      onCheckpointFailed: (error) => options.emit({ type: 'checkpointFailed', error }),
    })
    if (isComplete) verifyRowCounts(applied.rows, counts, engine.directory)
    const quotas = new Quotas(store)
    if (isComplete) await quotas.restore(engine)
    machine = new StateMachine(options, {
      store,
      leases,
      ...records,
      quotas,
      counts,
      reasonToCount,
      index: applied.index,
      term: applied.term,
      confState: decodeConfState(applied.confState),
      proposals: applied.proposals ?? readEmbeddedProposalTable(applied.confState),
    })
    return machine
  }

  /** Increases with each applied entry and each step of a long entry. */
  get progress(): number {
    return this.appliedIndex + this.#steps
  }

  /**
   * True if the protocol level requires the table of applied proposals, but a release without that table wrote this
   * state.
   */
  get lacksProposalTable(): boolean {
    return this.membership.protocolLevel >= ProtocolLevel.ProposalIds && !this.appliedProposals.idsEnabled
  }

  get confState(): ConfState {
    return this.#confState
  }

  get confStateRecord(): Buffer {
    return this.#confStateRecord
  }

  /**
   * The uncompressed size of the key history and the leases, plus the membership record. The record is included so that
   * the size is never 0: JSON output would omit a zero, and clients expect the field.
   */
  get logicalBytes(): number {
    return this.store.rowBytes + this.leases.size * leaseRowBytes + this.#confStateRecord.length
  }

  get pendingBytes(): number {
    return this.#writeBehind.pendingBytes
  }

  /** The applied indexes that the engine has written and has synced. */
  get flushedIndex(): number {
    return this.#writeBehind.flushedIndex
  }

  get syncedIndex(): number {
    return this.#writeBehind.syncedIndex
  }

  /** Applies committed entries in order. Returns undefined if it finished synchronously, otherwise a promise. */
  apply(entries: readonly Entry[], context?: ApplyContext): Promise<void> | undefined {
    this.#context = context
    if (entries.length <= 1.5 * sliceEntries) return this.#applySlice(entries)
    return this.#applySlices(entries)
  }

  async #applySlices(entries: readonly Entry[]): Promise<void> {
    for (let at = 0; at < entries.length; at += sliceEntries) {
      if (at > 0) await this.#yieldToLoop()
      await this.#applySlice(entries.slice(at, at + sliceEntries))
    }
  }

  #applySlice(entries: readonly Entry[]): Promise<void> | undefined {
    this.#observedMs = this.#nowMs()
    const paused = this.#applyNext(entries)
    return paused === undefined ? this.#finishBatch() : this.#applyInSteps(entries, paused)
  }

  /** Resumes background work that the last shutdown interrupted. */
  start(): void {
    this.store.resumeCompaction()
    this.store.checkpointIndexIfDue()
  }

  /**
   * Removes all members except `id`, sets the configuration to `confState`, and returns the removed ids.
   * @param peerUrls the URLs of `id`, needed if it was itself removed
   */
  removeOtherMembers(id: bigint, confState: ConfState, peerUrls: readonly string[]): bigint[] {
    const others = this.membership.members().flatMap((member) => (member.id === id ? [] : [member.id]))
    for (const other of others) this.membership.remove(other)
    if (this.membership.isRemoved(id)) this.membership.reinstate(id, peerUrls)
    this.membership.markRemovalsAsForced()
    if (this.lacksProposalTable) this.appliedProposals.setIdsEnabled(true, this.appliedIndex)
    this.appliedProposals.dropRemovedMembers()
    if (this.membership.member(id)?.isLearner === true) this.membership.promote(id)
    if (this.membership.member(id)?.placement.length) this.membership.setPlacement(id, Buffer.alloc(0))
    this.#confState = confState
    this.#confStateRecord = encodeConfState(confState)
    this.#push(this.#takeOps())
    return others
  }

  /** Resolves once everything applied is written to the engine. */
  drain(): Promise<void> {
    return this.#writeBehind.drain()
  }

  /** Syncs the engine, and returns the lowest applied index that a restart can find. */
  sync(): Promise<number> {
    return this.#writeBehind.sync()
  }

  /**
   * @param willReopen true if the next start will use this state, in which case an index checkpoint is written and the
   * clean stop is recorded
   */
  async close({ willReopen = false } = {}): Promise<void> {
    const startMs = this.#nowMs()
    await this.hub.close()
    await this.store.close(() => willReopen && this.#nowMs() - startMs < maxCheckpointMs)
    if (this.#writeBehind.failed === undefined) {
      await this.#writeBehind.drain()
      if (willReopen) {
        await this.store.writeFinalCheckpoint()
        const reason = await this.engine.recordStopAndClose?.(this.flushedIndex)
        if (reason !== undefined) this.#emit({ type: 'stopNotRecorded', reason })
      }
    }
    await this.engine.close()
  }

  /** Applies the remaining entries. Returns the first one that needs more steps, or undefined when all are applied. */
  #applyNext(entries: readonly Entry[]): PausedEntry | undefined {
    for (const entry of entries) {
      if (entry.index <= this.appliedIndex) continue
      assert(entry.index === this.appliedIndex + 1, 'entries are applied without a gap', this.appliedIndex, entry.index)
      const paused = this.#applyOrStop(entry)
      if (paused !== undefined) return paused
    }
    return undefined
  }

  async #applyInSteps(entries: readonly Entry[], first: PausedEntry): Promise<void> {
    for (let paused: PausedEntry | undefined = first; paused !== undefined;) {
      // Complete the entries applied so far without waiting for the rest.
      if (this.appliedIndex > this.#finishedIndex) await this.#finishBatch()
      await this.store.prepare(paused)
      this.#steps++
      paused = paused.resume() ?? this.#applyNext(entries)
    }
    await this.#finishBatch()
  }

  /** Flushes the rows written by background work (compaction), together with the current applied state. */
  #flush(): Promise<void> {
    this.#push(this.#takeOps())
    return this.#writeBehind.drain()
  }

  #finishBatch(): Promise<void> | undefined {
    this.#finishedIndex = this.appliedIndex
    const completions = this.#completions
    const confChanges = this.#confChanges
    this.#completions = []
    this.#confChanges = []
    for (const event of confChanges) this.#emit(event)
    for (const { finish, error, result } of completions) finish(error, result)
    const spans = this.#context?.spans
    const dispatch = spans?.onDispatch(this.hub)
    this.hub.flush()
    if (dispatch !== undefined) spans?.onDispatched(this.hub, dispatch)
    // Done last, so that the WAL flush triggered by the completions above starts before the engine write.
    this.#push(this.#takeOps())
    if (!this.#writeBehind.full) return undefined
    return new Promise((resolve) => this.#writeBehind.onCapacity(resolve))
  }

  #takeOps(): EngineWrite[] {
    const ops = this.store.takeOps(this.appliedIndex)
    for (const part of [this.leases, this.auth, this.membership, this.alarms, this.quotas]) {
      for (const op of part.takeOps()) ops.push(op)
    }
    return ops
  }

  #push(ops: readonly EngineWrite[]): void {
    assert(this.store.loadFailure === undefined, 'a state that is partly loaded is never written')
    this.#writeBehind.push({
      ops,
      applied: {
        index: this.appliedIndex,
        term: this.appliedTerm,
        confState: this.#confStateRecord,
        rows: this.#counts.toRowCounts(),
        proposals: this.appliedProposals.encode(),
      },
    })
  }

  /**
   * Throws an error that names the entry's index if the entry cannot be decoded, or holds an unknown command. Other
   * members may be able to apply it, so skipping it would make this member diverge permanently.
   */
  #applyOrStop(entry: Entry): PausedEntry | undefined {
    try {
      return this.#applyEntry(entry)
    } catch (error) {
      if (!(error instanceof DecodeError || error instanceof MalformedConfChange || error instanceof UnknownCommand))
        throw error
      const text = `cannot read entry ${entry.index} of the log: ${error.message}. A newer release may have written it: start that one`
      throw new Error(text, { cause: error })
    }
  }

  #applyEntry(entry: Entry): PausedEntry | undefined {
    if (entry.type !== 'normal') {
      this.#applyConfChange(entry)
      return this.#onApplied(entry)
    }
    // A new leader's empty entry (Raft paper 8).
    if (entry.data.length === 0) {
      this.lastEmptyEntryTerm = entry.term
      return this.#onApplied(entry)
    }
    if (!this.appliedProposals.admits(entry)) return this.#onApplied(entry)
    const { header, request } = decodeCommandBody(entry.data)
    if (request === undefined) throw new UnknownCommand('this release does not know its command')
    const rejection = this.auth.enabled ? this.#checkAuth(header, request) : undefined
    const outcome = rejection === undefined ? this.#applyCommand(request, entry.index) : { failed: rejection }
    return this.#onCommand(entry, request, outcome)
  }

  #onCommand(entry: Entry, request: CommandRequest, outcome: Outcome<unknown>): PausedEntry | undefined {
    const { ok, failed, pause } = outcome
    if (pause !== undefined) {
      return { rows: pause.rows, resume: () => this.#onCommand(entry, request, pause.resume()) }
    }
    this.appliedProposals.record(entry.data)
    this.#observe(entry.index, request, ok, failed === undefined || failed === 'Compacted')
    if (this.#context !== undefined) this.#queueCompletion(this.#context, entry, request, outcome)
    return this.#onApplied(entry)
  }

  /** Queues the response, if a local request waits for this entry. */
  #queueCompletion(context: ApplyContext, entry: Entry, request: CommandRequest, outcome: Outcome<unknown>): void {
    const waiting = context.take(entry.data, this.appliedProposals.idsEnabled ? entry.index : 0)
    if (waiting === undefined) return
    let error: RequestError | undefined
    if (outcome.failed === undefined) error = this.#checkSpace(context, request)
    else error = outcome.excess ? context.rejectExcess(outcome.excess) : new RequestError(outcome.failed)
    this.#completions.push({ finish: waiting.finish, error, result: outcome.ok })
  }

  #onApplied(entry: Entry): undefined {
    this.appliedIndex = entry.index
    if (entry.term !== this.appliedTerm) {
      this.appliedTerm = entry.term
      this.#events.push({ type: 'termStarted', term: entry.term })
    }
    this.appliedBytes += entry.data.length
    if (this.#events.length > 0) for (const event of this.#events.splice(0)) this.#emit(event)
  }

  /** A command's duration is measured from the end of the previous one, which needs only one clock read per command. */
  #observe(index: number, request: CommandRequest, result: unknown, ok: boolean): void {
    const nowMs = this.#nowMs()
    const startMs = this.#observedMs
    const span = this.#context?.spans?.onCommand(index, request.case, result, startMs)
    this.#metrics?.onApplied(request.case, ok, (nowMs - startMs) / 1000, span)
    this.#observedMs = nowMs
  }

  #applyCommand(request: CommandRequest, index: number): Outcome<unknown> {
    const { replica, protocolLevel } = this.membership
    if (protocolLevel < rulesOf(request).minLevel) return { failed: 'NotCapable' }
    const rejection =
      (hasRemote(replica) ? checkReplicaPhase(replica, request) : undefined) ?? checkBlockingAlarm(this.alarms, request)
    if (rejection !== undefined) return { failed: rejection }
    switch (request.case) {
      case 'put':
        return this.store.applyPut(request.value)
      case 'deleteRange':
        return this.store.applyDeleteRange(request.value)
      case 'txn':
        return this.store.applyTxn(request.value)
      case 'compaction':
        return this.store.applyCompaction(request.value.revision, request.value.physical)
      case 'leaseGrant': {
        const granted = this.leases.grant({ id: request.value.id, ttlSeconds: request.value.ttl }, index)
        if ('failed' in granted) return granted
        this.totals.leasesGranted++
        this.#events.push({ type: 'leaseGranted', lease: granted.ok })
        return { ok: { id: granted.ok.id, ttlSeconds: granted.ok.ttlSeconds, revision: this.store.revision } }
      }
      case 'leaseRevoke':
        return this.#applyRevoke(request.value.id)
      case 'leaseCheckpoint': {
        for (const { id, remainingTtl } of request.value.checkpoints) {
          const updated = this.leases.checkpoint(id, remainingTtl)
          if ('ok' in updated) this.#events.push({ type: 'leaseCheckpointed', lease: updated.ok })
        }
        return { ok: undefined }
      }
      case 'alarm': {
        const { action, memberId, alarm, spaceLimit } = request.value
        if (action === AlarmAction.ACTIVATE && alarm === AlarmType.NOSPACE)
          this.#events.push({ type: 'spaceAlarmRaised', memberId, limit: spaceLimit })
        if (action !== AlarmAction.GET) this.#events.push({ type: 'alarmsChanged' })
        return { ok: { alarms: this.#applyAlarm(action, memberId, alarm), revision: this.store.revision } }
      }
      case 'quotaPrepare':
        this.quotas.prepare(request.value.prefix)
        return { ok: undefined }
      case 'quotaSet':
        return this.#notifyQuotaChange(request.value.prefix, this.#applyQuotaSet(request.value))
      case 'quotaRemove':
        return this.#notifyQuotaChange(request.value.prefix, this.quotas.remove(request.value.prefix))
      case 'protocolLevelRaise':
      case 'clusterVersionSet': {
        const change = this.membership.setVersion(request.value.ver)
        this.appliedProposals.setIdsEnabled(this.membership.protocolLevel >= ProtocolLevel.ProposalIds, index)
        this.#updateQuotaRules()
        this.#events.push({ type: 'clusterVersionSet', from: change.from, to: change.to })
        return { ok: undefined }
      }
      case 'downgradeInfoSet': {
        const { enabled, ver } = request.value
        if (enabled && this.quotas.size > 0) return { failed: 'DowngradeWithQuotas' }
        this.membership.setDowngrade(enabled ? ver : '')
        this.#events.push({ type: 'downgradeChanged' })
        return { ok: undefined }
      }
      case 'downgradeVersionTest':
        return { ok: undefined }
      case 'clusterMemberAttrSet': {
        const { memberId, memberAttributes } = request.value
        const updated = this.membership.updateAttributes(memberId, {
          name: memberAttributes?.name ?? '',
          clientUrls: memberAttributes?.clientUrls ?? [],
        })
        if ('failed' in updated) return updated
        applyAnnouncements(this, request.value, index, this.#events)
        return { ok: undefined }
      }
      case 'replicaStateChange':
        return mapOutcome(applyStateChange(this, request.value), () => {
          this.#events.push({ type: 'replicaStateChanged' })
        })
      case 'sourceChanges':
        return this.#notifyCopied(applySourceChanges(this, request.value, this.#events))
      case 'largeRevision':
        return this.#notifyCopied(applyLargeRevision(this, request.value))
      case 'authenticate':
        return this.#applyAuthenticate(request, index)
      case 'range':
      case 'authStatus':
      case 'authUserGet':
      case 'authUserList':
      case 'authRoleGet':
      case 'authRoleList':
        return { failed: 'NotCapable' }
      default: {
        const failed = applyAuthCommand(this.auth, request, protocolLevel)
        if (failed !== undefined) return { failed }
        this.#events.push({ type: 'authApplied', request, index })
        return { ok: { revision: this.store.revision } }
      }
    }
  }

  /** Checks permissions as of apply time, not proposal time. As in etcd, an alarm takes precedence. */
  #checkAuth(header: Command['header'], request: CommandRequest): Reason | undefined {
    const caller: Caller | undefined =
      header === undefined ? undefined : { username: header.username, revision: header.authRevision }
    return checkBlockingAlarm(this.alarms, request) ?? checkCommandPermission(this, caller, request)
  }

  /** The proposing member has already verified the password. */
  #applyAuthenticate(request: CommandRequest & { readonly case: 'authenticate' }, index: number): Outcome<unknown> {
    if (!this.auth.enabled) return { failed: 'AuthNotEnabled' }
    const user = this.auth.user(request.value.name)
    if (user === undefined || user.options?.noPassword) return { failed: 'AuthFailed' }
    this.#events.push({ type: 'authApplied', request, index })
    return { ok: { index, revision: this.auth.revision } }
  }

  #applyRevoke(id: bigint): Outcome<unknown> {
    if (!this.leases.exists(id)) return { failed: 'LeaseNotFound' }
    return mapOutcome(this.store.applyRevoke(this.leases.keysOf(id)), ({ revision, deleted }) => {
      const revoked = this.leases.revoke(id)
      assert('ok' in revoked, 'a lease that exists can be revoked', id)
      this.totals.leasesRevoked++
      this.#events.push({ type: 'leaseRevoked', id })
      return { revision, deleted }
    })
  }

  #updateQuotaRules(): void {
    this.store.setQuotaAllowance(this.membership.protocolLevel >= ProtocolLevel.QuotaAllowance)
  }

  #applyQuotaSet(request: QuotaSetRequest): Outcome<unknown> {
    if (request.limits === undefined || checkQuota(request) !== undefined) return { failed: 'InvalidQuota' }
    if (this.membership.downgrade.enabled) return { failed: 'DowngradeInProcess' }
    return this.quotas.set(request.prefix, request.limits)
  }

  #notifyCopied(outcome: Outcome<unknown>): Outcome<unknown> {
    return mapOutcome(outcome, (result) => {
      this.#events.push({ type: 'sourceChangesCopied' })
      return result
    })
  }

  #notifyQuotaChange(prefix: string, outcome: Outcome<unknown>): Outcome<unknown> {
    return mapOutcome(outcome, (result) => {
      this.#events.push({ type: 'quotaChanged', prefix })
      return result
    })
  }

  #applyAlarm(action: number, memberId: bigint, alarm: number): unknown {
    switch (action as AlarmAction) {
      case AlarmAction.GET:
        return this.alarms.list(alarm as 0 | AlarmKind)
      case AlarmAction.ACTIVATE:
        return alarm === 0 ? [] : this.alarms.activate(memberId, alarm as AlarmKind)
      case AlarmAction.DEACTIVATE:
        return alarm === 0 ? [] : this.alarms.deactivate(memberId, alarm as AlarmKind)
      default:
        // The service rejects unknown actions. If one is in the log anyway, it must not stop every member.
        return []
    }
  }

  #checkSpace(context: ApplyContext, request: CommandRequest): RequestError | undefined {
    const costBytes = quotaCost(request)
    if (costBytes <= 0 || !context.exceedsSpaceQuota(costBytes)) return undefined
    this.#events.push({ type: 'spaceExceeded', costBytes })
    return new RequestError('NoSpace')
  }

  /**
   * A change that is no longer valid leaves both the membership and the Raft configuration unchanged, on every member.
   */
  #applyConfChange(entry: Entry): void {
    const change = decodeConfChange(entry)
    const { changes, context } = toConfChangeV2(change)
    let failed: Reason | undefined
    if (context.length > 0) {
      const memberChange = MemberChange.decode(context)
      // The change was based on a different member list. Every member rejects it identically.
      if (memberChange.expected !== '' && memberChange.expected !== this.membership.digest) failed = 'MembersChanged'
      for (const { type } of changes) failed ??= applyMemberChange(this.membership, type, memberChange)
      this.appliedProposals.dropRemovedMembers()
    }
    if (failed === undefined && this.#context !== undefined) {
      this.#confState = this.#context.applyConfChange(change)
      this.#confStateRecord = encodeConfState(this.#confState)
    }
    const changeId = isConfChangeV1(change) ? change.id : 0n
    this.#confChanges.push({ type: 'confChanged', changeId, failed })
  }
}
