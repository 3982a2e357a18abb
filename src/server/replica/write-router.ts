/**
 * Performs a client's write on whichever cluster is the primary, and delays it during a promotion or a demotion.
 *
 * Invariants:
 *  1. A write is sent again only if it certainly had no effect: it was not sent, the fence rejected it, or this
 *     cluster's log rejected it. A write with an unknown outcome fails.
 *  2. A write goes to the source only after a ReadIndex has shown that this cluster is still a replica. A member that
 *     missed the promotion therefore cannot write to a source whose fence is missing.
 *  3. A forwarded write is acknowledged only once its revision has been copied.
 *  4. A write that has waited is dropped if its client has gone, because it could overwrite that client's later writes.
 */

import { assertCount } from '../../base/bookkeeping.ts'
import { KvService } from '../../generated/etcdserverpb/kv.ts'
import { LeaseService } from '../../generated/etcdserverpb/lease.ts'
import {
  ReplicaPhase,
  type ReplicaState,
  SourceChanges,
  type SourceChangesInit,
} from '../../generated/keelson/replica.ts'
import type { CallOptions } from '../../operations/follower/connection.ts'
import { NotSent } from '../../operations/follower/errors.ts'
import type { RemoteCluster } from '../../operations/follower/remote-cluster.ts'
import type { RemoteMember } from '../../operations/follower/remote-member.ts'
import type { CommandResults } from '../../protocols/api/calls/member-port.ts'
import { hasReason, RequestError } from '../../rules/errors.ts'
import type { Caller } from '../../state/auth/auth-store.ts'
import { acceptsWrites, hasSource, isCopying, isPaused } from '../../state/cluster/replica-state.ts'
import { isWaitingForTarget } from '../../state/cluster/replica-status.ts'
import { limits } from '../member/limits.ts'
import type { WriteOrigin } from '../member/replica-port.ts'
import { checkCommandPermission, type DataWrite } from '../member/state/command-table.ts'
import { describeOtherAlarms, isSameReplica } from './follow/fence.ts'
import { revisionOf, toDeleteRangeResult, toPutResult, toTxnResult } from './follow/results.ts'
import { readFromSource, resendMs, toClientError } from './follow/source-calls.ts'
import type { SourceUsers } from './follow/source-users.ts'
import type { LocalCluster } from './local-cluster.ts'

interface ForwardedWrite {
  readonly result: CommandResults[DataWrite['case']]
  /** The write's effects that produce no watch event. */
  readonly changes?: SourceChangesInit
}

export class WriteRouter {
  readonly #local: LocalCluster
  readonly #remote: () => RemoteCluster
  readonly #users: SourceUsers
  #inFlight = 0

  constructor(local: LocalCluster, remote: () => RemoteCluster, users: SourceUsers) {
    this.#local = local
    this.#remote = remote
    this.#users = users
  }

  /** @throws RequestError */
  async write(request: DataWrite, origin: WriteOrigin): Promise<unknown> {
    if (this.#inFlight >= limits.proposals.bound) throw new RequestError('TooManyRequests')
    this.#inFlight++
    try {
      const deadlineMs = this.#local.newDeadlineMs()
      for (;;) {
        const result = await this.#attempt(request, origin, deadlineMs)
        if (result !== undefined) return result
      }
    } finally {
      this.#inFlight--
      assertCount('routed writes', this.#inFlight)
    }
  }

  /** Returns undefined if the write had no effect and should be attempted again. */
  async #attempt(request: DataWrite, origin: WriteOrigin, deadlineMs: number): Promise<unknown> {
    const local = this.#local
    const { caller, span } = origin
    if (request.case === 'compaction') await this.#waitForCompactionHold(request.value.revision, deadlineMs)
    await local.waitWithDeadline(deadlineMs, () => !isPaused(local.state))
    this.#checkNotAbandoned(origin)
    if (acceptsWrites(local.state)) {
      try {
        return await local.propose(request, caller, span)
      } catch (error) {
        if (hasReason(error, 'NotPrimary')) return undefined
        throw error
      }
    }
    await local.linearize()
    const { state } = local
    if (!hasSource(state) || isPaused(state)) return undefined
    this.#checkAllowed(request, caller)
    if (state.phase === ReplicaPhase.DIVERGED) await this.#users.requireUnchanged()
    if (request.case === 'leaseRevoke') await this.#checkRevoke(request.value.id, caller)
    const forwarded = await this.#forward(request, origin, state, deadlineMs)
    if (forwarded === undefined) return undefined
    await this.#waitForCopy(forwarded, state)
    return forwarded.result
  }

  #checkNotAbandoned({ call }: WriteOrigin): void {
    if (call?.canceled) throw new RequestError('Canceled')
    if (this.#local.clock.monotonicMs() >= (call?.deadlineMs ?? Number.POSITIVE_INFINITY))
      throw new RequestError('Timeout')
  }

  /** A target that is being fed may catch up within the request's time. A target that is still awaited does not. */
  async #waitForCompactionHold(revision: number, deadlineMs: number): Promise<void> {
    const local = this.#local
    const isAllowed = (): boolean => revision <= local.member.background.compactionLimit || revision > local.revision
    const timeoutMs = isWaitingForTarget(local.state) ? 0 : Math.max(0, deadlineMs - local.clock.monotonicMs())
    if (!(await local.waitUntil(isAllowed, { timeoutMs }))) throw new RequestError('CompactionHeld')
  }

  /**
   * The source sees only the replica's user, so the caller's permissions are checked here, as applying the write would.
   */
  #checkAllowed(request: DataWrite, caller: Caller | undefined): void {
    const { member } = this.#local
    if (member.consensus.proposer.isTooLarge(request, caller)) throw new RequestError('RequestTooLarge')
    const alarm = member.checkAlarms(request)
    if (alarm !== undefined) throw alarm
    const denial = member.auth.enabled ? checkCommandPermission(member.machine, caller, request) : undefined
    if (denial !== undefined) throw new RequestError(denial)
  }

  /**
   * Revoking a lease deletes its keys, so the caller needs write permission on each. The keys are read from the source,
   * because this cluster may not have copied them all yet.
   */
  async #checkRevoke(id: bigint, caller: Caller | undefined): Promise<void> {
    const { auth } = this.#local.member.machine
    if (auth.grantsFor(caller) === undefined) return
    const { keys } = await readFromSource(this.#local, this.#remote, (member) =>
      member.call(LeaseService.methods.leaseTimeToLive, { id, keys: true }),
    )
    for (const key of keys) {
      const denial = auth.checkRangeAccess(caller, 'write', key)
      if (denial !== undefined) throw new RequestError(denial)
    }
  }

  async #forward(
    request: DataWrite,
    origin: WriteOrigin,
    state: ReplicaState,
    deadlineMs: number,
  ): Promise<ForwardedWrite | undefined> {
    const local = this.#local
    const isUnchanged = (now: ReplicaState): boolean => now.version === state.version
    try {
      const source = await local.whileState(isUnchanged, this.#remote().member())
      if (source === undefined) return undefined
      this.#checkNotAbandoned(origin)
      const sending = send(source, request, { timeoutMs: local.member.limits.requestTimeoutMs })
      const forwarded = await local.whileState((now) => !isLostAfter(state, now), sending)
      if (forwarded === undefined) throw new RequestError('Timeout')
      return forwarded
    } catch (error) {
      // A member without a leader rejects the request before proposing it.
      const wasNotProposed = error instanceof NotSent || hasReason(error, 'NoLeader')
      const hadNoEffect = wasNotProposed || (hasReason(error, 'Corrupt') && (await this.#isOwnFence(state)))
      if (!hadNoEffect) throw toClientError(error)
      if (local.clock.monotonicMs() >= deadlineMs) throw new RequestError('SourceUnavailable', { cause: error })
      await local.waitUntil(() => !isUnchanged(local.state), { timeoutMs: resendMs })
      return undefined
    }
  }

  /** True if the CORRUPT alarm that rejected a write is or was this replica's fence. */
  async #isOwnFence(sentIn: ReplicaState): Promise<boolean> {
    const local = this.#local
    await local.linearize()
    if (local.state.version !== sentIn.version) return true
    // The fence of an aborted promotion may not have been lifted yet.
    const alarms = await readFromSource(local, this.#remote, (member) => member.listAlarms())
    return describeOtherAlarms(alarms, sentIn).length === 0
  }

  /** @throws RequestError `Timeout` if the write reached the source but will not reach this cluster */
  async #waitForCopy({ result, changes }: ForwardedWrite, sentIn: ReplicaState): Promise<void> {
    const local = this.#local
    const deadlineMs = local.newDeadlineMs()
    await local.waitWithDeadline(deadlineMs, () => !isCopying(local.state) || local.revision >= result.revision)
    if (changes !== undefined) {
      await this.#record(changes, sentIn)
      await local.waitWithDeadline(deadlineMs, () => local.state.phase !== ReplicaPhase.FENCING)
    }
    const { state } = local
    const isLeaseMissing = changes?.leases?.some(({ id = 0n }) => !local.member.machine.leases.exists(id))
    const isCopied = hasSource(state) || (result.revision <= state.promotedRevision && !isLeaseMissing)
    if (!isCopied || !isSameReplica(state.fenceId, sentIn.fenceId)) throw new RequestError('Timeout')
  }

  /** Makes a write's effects visible here at once. If the state has changed, the leader's next poll copies them instead. */
  async #record(changes: SourceChangesInit, sentIn: ReplicaState): Promise<void> {
    if (!isCopying(sentIn)) return
    try {
      const value = SourceChanges.create({ ...changes, stateVersion: sentIn.version })
      await this.#local.propose({ case: 'sourceChanges', value })
    } catch (error) {
      if (!hasReason(error, 'ReplicaStateChanged')) throw new RequestError('Timeout', { cause: error })
    }
  }
}

/** True if the cluster was promoted without its source, which will then never respond. */
function isLostAfter(sentIn: ReplicaState, now: ReplicaState): boolean {
  return now.version > sentIn.version && acceptsWrites(now) && now.isSourceLost
}

async function send(source: RemoteMember, request: DataWrite, options: CallOptions): Promise<ForwardedWrite> {
  switch (request.case) {
    case 'put':
      return { result: toPutResult(await source.call(KvService.methods.put, request.value, options)) }
    case 'deleteRange':
      return { result: toDeleteRangeResult(await source.call(KvService.methods.deleteRange, request.value, options)) }
    case 'txn':
      return { result: toTxnResult(await source.call(KvService.methods.txn, request.value, options)) }
    case 'compaction': {
      const revision = revisionOf(await source.call(KvService.methods.compact, request.value, options))
      return { result: { revision, finished: Promise.resolve() }, changes: { compactRevision: request.value.revision } }
    }
    case 'leaseGrant': {
      const response = await source.call(LeaseService.methods.leaseGrant, request.value, options)
      const lease = { id: response.id, ttlSeconds: response.ttl }
      return { result: { ...lease, revision: revisionOf(response) }, changes: { leases: [lease] } }
    }
    case 'leaseRevoke': {
      const revision = revisionOf(await source.call(LeaseService.methods.leaseRevoke, request.value, options))
      return { result: { revision }, changes: { revokedLeases: [request.value.id] } }
    }
  }
}
