/** Lets the replica's tasks read this cluster's state, propose changes to it, and wait for changes. */

import { AbortScope } from '../../client/background.ts'
import { RangeRequest } from '../../generated/etcdserverpb/kv.ts'
import {
  type LargeRevision,
  type ReplicaState,
  SourceChanges,
  type SourceChangesInit,
} from '../../generated/keelson/replica.ts'
import { Waiters, type WaitOptions } from '../../operations/follower/waiters.ts'
import { type Clock, sleep } from '../../platform/io/clock.ts'
import type { Span } from '../../platform/telemetry/tracing.ts'
import { type CommandRequest, toPromise } from '../../protocols/api/calls/member-port.ts'
import { RequestError } from '../../rules/errors.ts'
import type { Caller } from '../../state/auth/auth-store.ts'
import type { RangeResult } from '../../state/mvcc/types/requests.ts'
import { decodeRow } from '../../state/mvcc/types/row.ts'
import { revisionRange } from '../../storage/engine/keyspace.ts'
import type { Member } from '../member/member.ts'
import type { CopyResult } from '../member/state/replica-commands.ts'

export class LocalCluster {
  readonly member: Member
  readonly clock: Clock
  readonly #waiters: Waiters
  #stopped = false

  constructor(member: Member, clock: Clock) {
    this.member = member
    this.clock = clock
    this.#waiters = new Waiters(clock)
  }

  get state(): ReplicaState {
    return this.member.machine.membership.replica
  }

  get revision(): number {
    return this.member.machine.store.revision
  }

  /** 0 if the store was never compacted. */
  get compactRevision(): number {
    return Math.max(0, this.member.machine.store.compactRevision)
  }

  /** Reevaluates the conditions of all waiters. */
  notify(): void {
    this.#waiters.notify()
  }

  stop(): void {
    this.#stopped = true
    this.#waiters.rejectAll(new RequestError('Stopped'))
  }

  /**
   * Waits for a condition that is checked on each `notify`.
   * @returns false after the timeout
   * @throws the signal's reason, or RequestError `Stopped`
   */
  async waitUntil(isDone: () => boolean, options: WaitOptions = {}): Promise<boolean> {
    options.signal?.throwIfAborted()
    if (this.#stopped) throw new RequestError('Stopped')
    return this.#waiters.until(isDone, options)
  }

  /** Like `waitUntil`, for a client's request. @throws RequestError `Timeout` at the deadline */
  async waitWithDeadline(deadlineMs: number, isDone: () => boolean): Promise<void> {
    const timeoutMs = Math.max(0, deadlineMs - this.clock.monotonicMs())
    if (!(await this.waitUntil(isDone, { timeoutMs }))) throw new RequestError('Timeout')
  }

  /** Resolves with the result of `work`, or with undefined as soon as the state no longer satisfies `isRelevant`. */
  async whileState<T>(isRelevant: (state: ReplicaState) => boolean, work: Promise<T>): Promise<T | undefined> {
    using scope = new AbortScope()
    const changed = this.waitUntil(() => !isRelevant(this.state), scope).then(() => undefined)
    return await Promise.race([work, changed])
  }

  /** @throws the signal's reason */
  async sleep(ms: number, signal?: AbortSignal): Promise<void> {
    await sleep(this.clock, ms, signal)
    signal?.throwIfAborted()
  }

  /** The deadline of a client's request that starts now. */
  newDeadlineMs(): number {
    return this.clock.monotonicMs() + this.member.limits.requestTimeoutMs
  }

  /** A ReadIndex: resolves once everything that was committed before the call is applied here. */
  linearize(): Promise<void> {
    return this.member.confirmLeader()
  }

  propose(request: CommandRequest, caller?: Caller, span?: Span): Promise<unknown> {
    return toPromise((finish) => this.member.consensus.propose(request, finish, caller, span))
  }

  /**
   * Commits `change`, provided that the replica's state is still `from`. Only the leader may call it.
   * @throws RequestError `ReplicaStateChanged` if another change came first. After other errors, the change may still
   * take effect.
   */
  async changeState(from: ReplicaState, change: Partial<ReplicaState>, skipRevisions = 0): Promise<ReplicaState> {
    const state = { ...from, ...change, version: from.version + 1 }
    await this.#proposeAsLeader({
      case: 'replicaStateChange',
      value: { state, skipRevisions, timeMs: Math.floor(this.clock.wallMs()) },
    })
    return state
  }

  /** Commits changes from the source. Only the leader may call it. */
  async commitChanges(changes: SourceChangesInit): Promise<CopyResult> {
    return (await this.#proposeAsLeader({ case: 'sourceChanges', value: SourceChanges.create(changes) })) as CopyResult
  }

  /** Like `commitChanges`, for the description of one revision. */
  async commitLargeRevision(value: LargeRevision): Promise<CopyResult> {
    return (await this.#proposeAsLeader({ case: 'largeRevision', value })) as CopyResult
  }

  /** Commits a command that needs the root role. Only the leader may call it. */
  async commitAsRoot(request: CommandRequest): Promise<void> {
    await this.#proposeAsLeader(request, this.member.auth.internalCaller)
  }

  /** Unlike a client's write, this is not limited by `--max-request-bytes`, and a later leader never resends it. */
  #proposeAsLeader(request: CommandRequest, caller?: Caller): Promise<unknown> {
    return toPromise((finish) => this.member.consensus.proposer.proposeInTerm(request, finish, caller))
  }

  /** @throws RequestError Compacted */
  async range(request: Partial<RangeRequest>): Promise<RangeResult> {
    return this.member.machine.store.range(RangeRequest.create(request))
  }

  /** Returns HashKV as it would be after a compaction to `compactRevision`, or undefined if that history is gone. */
  async hashAsCompacted(revision: number, compactRevision: number): Promise<number | undefined> {
    const { machine } = this.member
    await machine.drain()
    if (compactRevision < this.compactRevision || revision < this.compactRevision) return undefined
    return (await machine.store.hashKv(revision, compactRevision || -1)).hash
  }

  /** Returns the last key that `revision` changed, or undefined if the revision has no rows. */
  async readLastChangedKey(revision: number): Promise<string | undefined> {
    const { machine } = this.member
    await machine.drain()
    const scan = { ...revisionRange(revision, revision + 1), reverse: true, chunkEntries: 1 }
    for await (const [row] of machine.engine.scan(scan)) return row && decodeRow(row.value).key
    return undefined
  }
}
