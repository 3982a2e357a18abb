/**
 * Replaces a damaged state with a peer's, while no member runs. The process neither votes nor acknowledges entries in
 * that time, so Raft sees only a slow restart. docs/internals/repair.md has the invariants.
 *
 * 1. Mark the state as damaged, and listen on the peer port. The peers' URLs are in the damaged state, but the peers
 *    keep connecting, and the transport dials them back.
 * 2. Ask a healthy peer for a snapshot, and receive it as `state.next`, verified and durable.
 * 3. Write to the WAL what `log-plan.ts` decides.
 * 4. Swap the states, which also removes the marker.
 *
 * After a crash, `recoverStateSwap` completes step 4 if the log needs the new state. Otherwise the repair starts over.
 */
import { backOffMs } from '../../../base/back-off.ts'
import { hexId } from '../../../base/bytes.ts'
import { RequestError } from '../../../base/errors.ts'
import type { Snapshot } from '../../../consensus/raft/storage.ts'
import { sleep } from '../../../platform/io/clock.ts'
import { encodeConfState } from '../../../state/cluster/conf-state-record.ts'
import { readLog } from '../../../storage/wal/reader.ts'
import { Wal } from '../../../storage/wal/wal.ts'
import type { Peers } from '../peers/peers.ts'
import { decodeIdentity, type MemberIdentity } from '../start/bootstrap.ts'
import { type StartOptions, walOptions } from '../start-options.ts'
import type { TracedMessage } from '../tracing/traced-message.ts'
import { swapInNextState } from '../transfer/incoming-state.ts'
import { type LogPlan, minStateIndex, type OwnLog, planLog, possibleMembers } from './log-plan.ts'
import { readMarker, writeMarker } from './records.ts'
import { requestState, surveyPeers } from './sources.ts'
import type { RepairObstacle } from './status.ts'
import type { RepairTracker } from './tracker.ts'

/** Every running peer connects within this time. */
const discoveryMs = 5_000
/** How long a source may take to start its transfer. It first copies its files. */
const transferStartMs = 15_000
const firstRetryMs = 25
const maxRetryMs = 1_000
const failedTransfersMax = 6

export interface StateFetchOptions extends StartOptions {
  readonly tracker: RepairTracker
  readonly signal?: AbortSignal | undefined
  /** Opens the peer port. */
  readonly listen: (identity: MemberIdentity) => Promise<Peers>
  /** Stores a snapshot as `state.next`. */
  readonly receive: (message: TracedMessage, chunks: AsyncIterable<Buffer>) => Promise<unknown>
}

export type FetchOutcome = 'repaired' | 'noSource' | RepairObstacle

interface ReceivedState {
  readonly snapshot: Snapshot
  readonly plan: LogPlan
}

type SnapshotHandler = (message: TracedMessage, chunks: AsyncIterable<Buffer>) => Promise<void>

export class StateFetch {
  readonly #options: StateFetchOptions
  /** Set while a requested snapshot has not started to arrive. */
  #expected: { readonly accept: SnapshotHandler; readonly fail: (error: unknown) => void } | undefined
  /** The lowest index of a state that may fit the log. */
  #minIndex = 0

  constructor(options: StateFetchOptions) {
    this.#options = options
  }

  /**
   * @param canServe true if the member can run on its damaged state. Otherwise it waits for a source indefinitely.
   * @throws the signal's reason, or an error of this member's log or disk
   */
  async run({
    canServe,
    outvotedBy,
    isUnchecked,
  }: { readonly canServe: boolean } & Pick<OwnLog, 'outvotedBy' | 'isUnchecked'>): Promise<FetchOutcome> {
    const { files, directory, tracker, listen } = this.#options
    const { metadata, state, entries, fastPath } = await readLog(files, directory.wal)
    const log: OwnLog = { ...state, entries, needsFastPath: fastPath.anywhere, outvotedBy, isUnchecked }
    const identity = decodeIdentity(metadata)
    const others = possibleMembers(log)
    const obstacle = tracker.findObstacle({ isAlone: others.delete(identity.memberId) && others.size === 0 })
    if (obstacle !== undefined) return obstacle
    this.#minIndex = minStateIndex(log)
    const received = await this.#fetch(await listen(identity), log, canServe)
    if (typeof received === 'string') return received
    await this.#install(log, received)
    return 'repaired'
  }

  /** Resolves once the snapshot is durable. */
  async onSnapshot(message: TracedMessage, chunks: AsyncIterable<Buffer>): Promise<void> {
    if (this.#expected === undefined) throw new RequestError('SnapshotBusy')
    await this.#expected.accept(message, chunks)
  }

  /** This member has rejected the offer that precedes a snapshot, so the snapshot will not come. */
  onOfferRejected(error: unknown): void {
    this.#expected?.fail(error)
  }

  async #fetch(peers: Peers, log: OwnLog, canServe: boolean): Promise<ReceivedState | FetchOutcome> {
    const { clock, logger, tracker, signal } = this.#options
    const discoveredMs = clock.monotonicMs() + discoveryMs
    const members = possibleMembers(log)
    for (let round = 0, failures = 0; failures < failedTransfersMax; round++) {
      signal?.throwIfAborted()
      const isDiscovered = clock.monotonicMs() >= discoveredMs
      // A peer that the log does not mention is the last resort: it may have been added later, or removed long ago.
      const ids = peers.transport
        .peerIds()
        .filter((id) => log.outvotedBy?.includes(id) ?? (isDiscovered || members.has(id)))
      const { sources, hasOldPeers, hasHealthyLeader } = await surveyPeers({
        peers,
        ids,
        minIndex: this.#minIndex,
        needsLeader: log.isUnchecked === true,
        logger,
      })
      const source = sources[failures % sources.length]
      if (source !== undefined) {
        tracker.onRepairing()
        logger.info('repairing the state from a peer', { 'from-peer': hexId(source) })
        try {
          return await this.#transfer(peers, source, log)
        } catch (error) {
          signal?.throwIfAborted()
          logger.warn("failed to fetch a peer's state", { 'from-peer': hexId(source), error })
          await sleep(clock, maxRetryMs * failures++, signal)
        }
      } else if (isDiscovered) {
        if (hasOldPeers) return 'oldPeers'
        if (hasHealthyLeader && log.outvotedBy !== undefined) return 'noSource'
        tracker.onNoSource()
        if (canServe) return 'noSource'
      }
      await sleep(clock, backOffMs(round >> 2, firstRetryMs, maxRetryMs), signal)
    }
    return 'transfersFail'
  }

  async #transfer(peers: Peers, source: bigint, log: OwnLog): Promise<ReceivedState> {
    const { clock, signal } = this.#options
    const decided = new AbortController()
    let receiving: Promise<ReceivedState> | undefined
    const fail = (error: unknown): void => decided.abort(error)
    const accept: SnapshotHandler = async (message, chunks) => {
      this.#expected = undefined
      receiving = this.#receive(log, message, chunks)
      decided.abort()
      await receiving
    }
    this.#expected = { accept, fail }
    // A source ignores the request while it is still busy with an earlier snapshot for this member.
    const request = (): void => void requestState(peers, source, log.isUnchecked === true).catch(fail)
    const repeat = clock.every(maxRetryMs, request)
    request()
    await sleep(clock, transferStartMs, signal ? AbortSignal.any([signal, decided.signal]) : decided.signal)
    repeat.cancel()
    this.#expected = undefined
    if (receiving !== undefined) return receiving
    throw decided.signal.reason ?? new Error(`the transfer did not start within ${transferStartMs} ms`)
  }

  async #receive(log: OwnLog, message: TracedMessage, chunks: AsyncIterable<Buffer>): Promise<ReceivedState> {
    const { snapshot } = message
    if (snapshot === undefined) throw new RequestError('SnapshotStale')
    // With regions, this log holds only committed entries, and the terms and votes are in the region's log.
    const plan = planLog(log, snapshot, this.#options.openRegions === undefined ? message.term : 0)
    if (plan === undefined) {
      this.#minIndex = Math.max(this.#minIndex, snapshot.index + 1)
      throw new RequestError('SnapshotStale')
    }
    await this.#options.receive(message, chunks)
    return { snapshot, plan }
  }

  async #install(log: OwnLog, { snapshot: { index, term, confState }, plan }: ReceivedState): Promise<void> {
    const { files, directory, tracker, logger } = this.#options
    const snapshot = plan.keepsEntries ? undefined : { index, term, data: encodeConfState(confState) }
    // A marker that is written earlier would make the next start skip the check of the log.
    if (log.outvotedBy === undefined && (await readMarker(files, directory.member)) === undefined)
      await writeMarker(files, directory.member, { damage: tracker.status.damage, halted: false, attempts: 0 })
    // The log keeps its format, because only the state shows whether the flags may change it.
    const { wal } = await Wal.open({ ...walOptions(this.#options), fastPath: log.needsFastPath })
    try {
      await wal.append({ entries: [], snapshot, hardState: plan.hardState, mustSync: true })
    } finally {
      await wal.close()
    }
    await swapInNextState(files, directory.member)
    await tracker.recordRepair()
    logger.info('repaired the state from a peer', { 'snapshot-index': index, 'kept-log': plan.keepsEntries })
  }
}
