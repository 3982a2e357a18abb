/** The leader's work while the cluster follows its source: copying, comparing, and the promotion. */

import { BrokenInvariant } from '../../../base/assert.ts'
import { errorMessage } from '../../../base/error-message.ts'
import { formatByteSize } from '../../../base/format-size.ts'
import { AbortScope } from '../../../client/background.ts'
import { AlarmType } from '../../../generated/etcdserverpb/maintenance.ts'
import {
  type HashComparison,
  ReplicaPhase,
  type ReplicaPromoteRequest,
  type ReplicaState,
} from '../../../generated/keelson/replica.ts'
import type { FollowObserver } from '../../../operations/follower/copy.ts'
import { HistoryMismatch } from '../../../operations/follower/errors.ts'
import { Follower, type FollowSession } from '../../../operations/follower/follower.ts'
import { isSameAuth, type RemoteMember } from '../../../operations/follower/remote-member.ts'
import { isCopying } from '../../../state/cluster/replica-state.ts'
import { handleEachKind } from '../../../state/etcd-database/state-kinds.ts'
import { requirePrimary } from '../check-remote.ts'
import { ReplicaError } from '../errors.ts'
import { compareHashes, describeHashMismatch } from '../history.ts'
import type { LeaderContext } from '../leader-context.ts'
import type { PauseRunner } from '../pause.ts'
import { catchUpMs, pauseLagMs, waitForCopy } from '../progress.ts'
import { Copier } from './copier.ts'
import { describeAlarm, describeOtherAlarms, liftAbortedFences, nextFenceId } from './fence.ts'
import { hasClients, SourceClientCounter } from './source-clients.ts'
import { inheritIfNew } from './source-fit.ts'

/** How long a command waits for a connection to the source. */
const connectMs = 5_000
const fenceRetryMs = 20

export class Following {
  readonly clients: SourceClientCounter
  readonly #context: LeaderContext
  readonly #follower: Follower

  constructor(context: LeaderContext) {
    const { local, remote, progress } = context
    this.#context = context
    this.clients = new SourceClientCounter(context)
    const observer: FollowObserver = {
      onState: () => local.notify(),
      onContact: (revision) => progress.onContact(revision),
      onReached: (sampleMs) => progress.onReached(sampleMs),
    }
    this.#follower = new Follower({ remote, copy: new Copier(context), observer, clock: local.clock })
  }

  /** Copies over one connection, until it fails. */
  async run(signal: AbortSignal): Promise<void> {
    await this.#context.local.linearize()
    try {
      await Promise.all([this.#follower.run(signal), inheritIfNew(this.#context, signal)])
    } catch (error) {
      signal.throwIfAborted()
      if (!(error instanceof HistoryMismatch)) throw error
      await this.#diverge(error.message)
    }
  }

  /** If the hashes differ, the cluster becomes diverged. They do not cover quotas, which are copied now instead. */
  async verify(signal: AbortSignal): Promise<HashComparison> {
    const { local, remote } = this.#context
    const { poller, stopped } = await this.#getSession(signal)
    const align = async (revision: number, compactRevision: number): Promise<void> => {
      await waitForCopy(local, () => local.revision >= revision, { signal, timeoutMs: catchUpMs })
      await poller.compactTo(compactRevision, signal)
    }
    const hashes = await compareHashes(local, remote, align, signal)
    if (hashes.hash !== hashes.remoteHash) await this.#diverge(describeHashMismatch(hashes))
    else await poller.copyQuotas(stopped)
    return hashes
  }

  async promote({ timeoutMs, ignoreClients }: ReplicaPromoteRequest, pauses: PauseRunner, signal: AbortSignal) {
    const { local, remote, logger } = this.#context
    const { source, poller, stopped } = await this.#getSession(signal)
    await requirePrimary(source)
    await this.#checkSource(source)
    this.#checkOwnCluster()
    await inheritIfNew(this.#context, signal)
    if (!ignoreClients) await this.#requireNoClients(signal)
    const hashes = await this.verify(signal)
    if (hashes.hash !== hashes.remoteHash) throw new ReplicaError(describeHashMismatch(hashes))
    await poller.copyLeases(stopped, Number.POSITIVE_INFINITY)
    const revision = await source.readRevision()
    await waitForCopy(local, () => local.revision >= revision, { signal, timeoutMs: pauseLagMs })
    const from = local.state
    if (from.phase !== ReplicaPhase.FOLLOWING) throw new ReplicaError(from.stopReason)
    const begin = { phase: ReplicaPhase.FENCING, fenceId: nextFenceId(from) }
    const prepare = (paused: ReplicaState, scope: AbortSignal) => this.#fenceUntilDrained(paused, scope)
    try {
      return { hashes, pauseMs: await pauses.run(from, { begin, prepare, timeoutMs }, signal) }
    } catch (error) {
      signal.throwIfAborted()
      await remote
        .member()
        .then((member) => liftAbortedFences(this.#context, member))
        .catch((cause: unknown) => logger.warn('cannot lift the fence yet; retrying every second', { error: cause }))
      throw error
    }
  }

  /** Every step can be repeated, so a leader change or a lost connection at the source only delays the promotion. */
  async #fenceUntilDrained(paused: ReplicaState, signal: AbortSignal): Promise<Partial<ReplicaState>> {
    const { local, logger } = this.#context
    for (;;) {
      const session = await this.#getSession(signal)
      try {
        const promotedRevision = await this.#fenceAndDrain(session, paused, signal)
        return { phase: ReplicaPhase.PRIMARY, promotedRevision, contactTimeMs: local.clock.wallMs() }
      } catch (error) {
        signal.throwIfAborted()
        if (error instanceof SourceNotReady || error instanceof BrokenInvariant) throw error
        logger.warn('a step of the promotion failed; repeating it', { error: errorMessage(error) })
        await local.sleep(fenceRetryMs, signal)
      }
    }
  }

  /** Returns the source's last revision. */
  async #fenceAndDrain(
    { source, poller, stopped }: FollowSession,
    { fenceId }: ReplicaState,
    signal: AbortSignal,
  ): Promise<number> {
    const { local } = this.#context
    signal.throwIfAborted()
    await source.setFence(fenceId, true)
    const revision = await source.readRevision()
    using scope = new AbortScope(signal, stopped)
    await local.waitUntil(() => local.revision >= revision, scope)
    await Promise.all(
      handleEachKind<Promise<void>>({
        keys: 'copied above',
        leases: poller.copyLeases(scope.signal),
        compaction: poller.copyCompaction(scope.signal),
        quotas: poller.copyQuotas(scope.signal),
        auth: 'a download would take too long, so a change aborts the promotion below',
        alarms: 'an alarm aborts the promotion below',
        membership: 'this cluster has its own members',
      }),
    )
    // Checked again under the fence. Of two replicas that fence one source, at least one sees the other's alarm here.
    // Likewise, a source that is being demoted either sees the fence, or is seen here.
    const [alarms] = await Promise.all([this.#checkSource(source), requirePrimary(source)])
    const isFenced = alarms.some(({ alarm, memberId }) => alarm === AlarmType.CORRUPT && memberId === fenceId)
    if (!isFenced || (await source.readRevision()) !== revision || local.revision !== revision) {
      throw new SourceNotReady(
        "the source's alarms were disarmed during the promotion: find out by whom, and try again",
      )
    }
    return revision
  }

  /** Returns the source's alarms, which are all fences of this replica. */
  async #checkSource(source: RemoteMember) {
    const { local } = this.#context
    const [alarms, auth] = await Promise.all([source.listAlarms(), source.readAuthStatus()])
    const others = describeOtherAlarms(alarms, local.state)
    if (others.length > 0) {
      throw new SourceNotReady(
        `the source has the alarm ${others.join(', ')}. CORRUPT may be the fence of another replica that is now the primary. Otherwise remove the cause and disarm the alarm`,
      )
    }
    if (!isSameAuth(auth, local.member.machine.auth)) {
      throw new SourceNotReady("the source's users or roles have changed and are not copied yet: try again")
    }
    return alarms
  }

  /** Copying ignores this cluster's alarms and quota. After the promotion, either would make client writes fail. */
  #checkOwnCluster(): void {
    const { maintenance } = this.#context.local.member
    const [alarm] = maintenance.alarms()
    if (alarm !== undefined) {
      const name = describeAlarm({ ...alarm, alarm: alarm.alarm as AlarmType })
      throw new ReplicaError(`this cluster has the alarm ${name}: remove the cause, and disarm the alarm if it stays`)
    }
    const { dbSizeInUse, dbSizeQuota } = maintenance.status()
    if (dbSizeQuota <= 0 || dbSizeInUse < dbSizeQuota) return
    throw new ReplicaError(
      `the copy takes ${formatByteSize(dbSizeInUse)}, above this cluster's quota of ${formatByteSize(dbSizeQuota)}: raise --quota-backend-bytes`,
    )
  }

  async #requireNoClients(signal: AbortSignal): Promise<void> {
    const clients = await this.clients.count(signal)
    const { watchStreams, keepAliveStreams, ranges, errors } = clients
    if (hasClients(clients)) {
      throw new ReplicaError(
        `the source still has clients (watch streams: ${watchStreams}, keep-alive streams: ${keepAliveStreams}, range requests in one second: ${ranges}). They would fail or read old data after the promotion: move them to this cluster, or pass --ignore-clients`,
      )
    }
    if (errors.length === 0) return
    throw new ReplicaError(`${errors.join('; ')}. Make sure that no client uses the source, and pass --ignore-clients`)
  }

  async #getSession(signal: AbortSignal): Promise<FollowSession> {
    const { local, progress } = this.#context
    const isUsable = (): boolean => this.#follower.session?.source.connection.isReady === true
    await local.waitUntil(isUsable, { signal, timeoutMs: connectMs })
    if (this.#follower.session !== undefined) return this.#follower.session
    const remedy = "wait for it, or run 'keelsonctl replica promote --source-lost' if it will not return"
    throw new ReplicaError(`the source is unavailable (${progress.error || 'still connecting'}): ${remedy}`)
  }

  async #diverge(stopReason: string): Promise<void> {
    const { local, progress } = this.#context
    const { state } = local
    const contactTimeMs = progress.copiedTimeMs || state.contactTimeMs
    if (isCopying(state)) await local.changeState(state, { phase: ReplicaPhase.DIVERGED, stopReason, contactTimeMs })
  }
}

/** Aborts the promotion, because repeating its steps would not help. */
class SourceNotReady extends ReplicaError {}
