/**
 * Opens, installs, repairs and quarantines. It is the only code that closes a member, or replaces a state, while the
 * process runs. docs/internals/repair.md has the rules.
 *
 * Every replacement takes the same steps, and one runs at a time:
 *
 * 1. Receive and verify the new state next to the old one. The member keeps running, and a failure changes nothing.
 * 2. Stop the member, and durably join the log to the new state.
 * 3. Swap the states, and open a member as a start does.
 *
 * A failure after step 1 is fatal, and the next start completes the swap or undoes it.
 */
import { assert, defined, unreachable } from '../../../base/assert.ts'
import { backOffMs } from '../../../base/back-off.ts'
import { hexId } from '../../../base/bytes.ts'
import { RequestError } from '../../../base/errors.ts'
import { LogDiverged } from '../../../consensus/raft/divergence.ts'
import { sleep } from '../../../platform/io/clock.ts'
import type { Resources } from '../../../resources/resources.ts'
import { hasLostRows, isStateDamage } from '../../../storage/engine/damage.ts'
import { StorageError } from '../../../storage/engine/storage-error.ts'
import { readLog } from '../../../storage/wal/reader.ts'
import { Wal } from '../../../storage/wal/wal.ts'
import type { BulkJobs } from '../bulk/bulk-jobs.ts'
import type { StateCopies } from '../bulk/state-copies.ts'
import { HistoryDiverged, Markers, type Verdict } from '../condition/markers.ts'
import { MemberCondition } from '../condition/member-condition.ts'
import { type Action, awaitsFiles, type Damage, mayDiffer, toDamage } from '../condition/transitions.ts'
import { stateDirectories } from '../data-files.ts'
import type { Log } from '../loop/log.ts'
import type { Member } from '../member.ts'
import { openMember } from '../open-member.ts'
import { isRepairSnapshot, type PeerReport } from '../repair/calls.ts'
import { compareLogs, planLog } from '../repair/log-plan.ts'
import { assertPromisesKept, type Promises, readPromises } from '../repair/promises.ts'
import { findUnreadable, listNames, watchForReturn } from '../repair/read-error.ts'
import { addRepair, noRepairs, readHistory, writeHistory } from '../repair/records.ts'
import { Repair } from '../repair/repair.ts'
import { keepLog, promisesToKeep, RunningTarget, restartLog } from '../repair/running-target.ts'
import { StatelessTarget } from '../repair/stateless-target.ts'
import { RepairImpossible, type RepairStatus } from '../repair/status.ts'
import { decodeIdentity } from '../start/bootstrap.ts'
import type { LockedDataDirectory } from '../start/data-directory.ts'
import { recordForceFlag, resolveForceFlag } from '../start/force-record.ts'
import { prepareStart, type StartConfig } from '../start/prepare-start.ts'
import { walOptions } from '../start-options.ts'
import type { TracedMessage } from '../tracing/traced-message.ts'
import { chooseFormat } from '../transfer/file-offer.ts'
import { swapInNextState } from '../transfer/incoming-state.ts'
import { ClientView } from './client-view.ts'
import { isDiskWritable, waitForWritableDisk } from './disk-recovery.ts'
import type { HostOptions } from './options.ts'
import { PeerPort } from './peer-port.ts'
import { receiveState } from './receive-state.ts'
import { isLogUnreadable, retryWhileUnreadable } from './unreadable-log.ts'

const replayPollMs = 10
/** The delay between the checks of unreadable files. It also grows across relapses, until a quiet period has passed. */
const recheck = { firstMs: 2_000, maxMs: 16_000, quietMs: 60_000 }
/** Background jobs that fail more often than this have a lasting cause, such as a merge that does not fit on the disk. */
const unexplained = { reopensMax: 3, periodMs: 10 * 60_000 }

export interface SupervisorOptions extends HostOptions {
  readonly directory: LockedDataDirectory
  readonly resources: Resources
  readonly copies: StateCopies
  readonly bulkJobs: BulkJobs
}

/** One state, from the attempt to open it until it is closed. */
interface Generation {
  readonly condition: MemberCondition
  readonly closed: AbortController
  /** Undefined if the state does not open. */
  readonly member: Member | undefined
  readonly target: RunningTarget | StatelessTarget
  repair?: Repair | undefined
}

/** created -> opening -> opened -> running, and from any of them to stopping. While opening, a failure rejects `open`. */
type Phase = { readonly fail: (error: unknown) => void } & (
  | { readonly name: 'opening'; readonly onOpened: () => void }
  | { readonly name: 'created' | 'opened' | 'running' | 'stopping' }
)

/** Receives a snapshot, and then calls `install`. */
type Receive = (install: () => Promise<void>) => Promise<void>

export class Supervisor {
  readonly view = new ClientView()
  readonly port: PeerPort
  /** True if this start bootstrapped a new cluster, rather than reopening or joining one. */
  hasBootstrapped = false
  /** True from the start of step 1 to the end of step 3. */
  isBusy = false
  readonly #options: SupervisorOptions
  readonly #markers: Markers
  #generation: Generation | undefined
  /** The condition from a failed read of the log until the next generation begins. */
  #withoutLog: MemberCondition | undefined
  /** Ends the wait for the log. */
  readonly #stopped = new AbortController()
  #history = noRepairs
  #forceNewCluster: StartConfig['forceNewCluster'] = false
  /** The verdict of an earlier process, until it is lifted. */
  #verdict: Verdict | undefined
  /** True from a successful appeal until a running majority has agreed with this member. */
  #isAppealUnconfirmed = false
  #phase: Phase
  /** The latest run of steps 2 and 3, and the latest write of a marker. Neither rejects. */
  #switching = Promise.resolve()
  #marking = Promise.resolve()
  /** The times of the recent failures of background jobs. */
  #unexplainedMs: number[] = []
  #rechecks = { count: 0, lastMs: 0 }
  /** The comparison of the member that last ran on this state, until another member has opened it. */
  #reopenedHistory: Member['history'] | undefined
  #hasServed = false
  #onServing: () => void = () => undefined
  /** Resolves once a member has published its name and URLs, and may serve clients. */
  readonly published = new Promise<void>((resolve) => {
    this.#onServing = resolve
  })

  constructor(options: SupervisorOptions) {
    this.#options = options
    this.#phase = { name: 'created', fail: options.onFatal }
    this.#markers = new Markers(options.files, options.directory.member)
    this.port = new PeerPort(options, {
      member: () =>
        this.#isStopping || !this.#generation?.closed.signal.aborted ? this.#generation?.member : undefined,
      // The advice for a removed member is to delete its data, which an outvoted member must keep.
      onRemoved: () => {
        if (this.#verdict === undefined) options.onRemoved()
        else if (this.#phase.name === 'opening') this.#fail(new HistoryDiverged(this.#verdict))
      },
      clusterVersion: () => this.view.latest?.clusterVersion(),
      onSnapshotOffer: (offer) => this.#onOffer(offer),
      onSnapshot: (message, chunks) => this.#onSnapshot(message, chunks),
    })
  }

  get #current(): Generation {
    return defined(this.#generation, 'the supervisor has tried to open a state')
  }

  get #isStopping(): boolean {
    return this.#phase.name === 'stopping'
  }

  get condition(): MemberCondition {
    return this.#withoutLog ?? this.#current.condition
  }

  get hasHealthierPeer(): boolean {
    return this.#current.repair?.hasHealthierPeer ?? false
  }

  get status(): RepairStatus {
    const { condition } = this
    const repair = this.#withoutLog === undefined ? this.#current.repair : undefined
    const known = { damage: condition.facts.damage?.message ?? '', repairs: this.#history.total }
    return condition.needsRepair ? { phase: 'waiting', ...repair?.progress, ...known } : { phase: 'healthy', ...known }
  }

  /**
   * Resolves once a member is open. If the state does not open or was outvoted, that takes peers, and may take indefinitely long.
   * @throws RepairImpossible, HistoryDiverged, the signal's reason, or any error of the start other than damage
   */
  async open(): Promise<void> {
    const { signal } = this.#options
    signal?.throwIfAborted()
    const onAbort = (): void => {
      if (this.#phase.name === 'opening') this.#phase.fail(signal?.reason)
      this.#stopped.abort(signal?.reason)
    }
    signal?.addEventListener('abort', onAbort, { once: true })
    // Each attempt reads the records again, because the same read error may have hidden a verdict.
    await this.#retryWhileUnreadable(() => this.#openByRecords()).catch((error: unknown) => {
      throw this.#verdict !== undefined && isLogUnreadable(error) ? new HistoryDiverged(this.#verdict) : error
    })
  }

  async #openByRecords(): Promise<void> {
    await this.#readHistory()
    this.#forceNewCluster = await resolveForceFlag(this.#options)
    const verdict = this.#forceNewCluster === false ? await this.#markers.readVerdict() : undefined
    if (verdict?.isFinal) throw new HistoryDiverged(verdict)
    await (verdict === undefined ? this.#openFirst() : this.#appeal(verdict))
  }

  async #readHistory(): Promise<void> {
    this.#history = await readHistory(this.#options.files, this.#options.directory.member)
  }

  #openFirst(): Promise<void> {
    this.#options.signal?.throwIfAborted()
    return new Promise((resolve, reject) => {
      this.#phase = { name: 'opening', onOpened: resolve, fail: reject }
      this.#switch(async () => undefined).catch(reject)
    })
  }

  /** Opens an outvoted member. Any failure upholds the verdict, because other errors may get the member replaced. */
  async #appeal(verdict: Verdict): Promise<void> {
    const { logger, signal } = this.#options
    this.#verdict = verdict
    try {
      await this.#openFirst()
      // A repair has set the state aside, together with its marker.
      if (this.#verdict === undefined) return
      const { history } = defined(this.#current.member, 'a member is open')
      signal?.throwIfAborted()
      signal?.addEventListener('abort', () => this.#verdict && history.stop(), { once: true })
      await this.port.listen()
      this.#isAppealUnconfirmed = await history.appeal(verdict)
      if (this.#isAppealUnconfirmed) return await this.#liftVerdict(verdict)
    } catch (error) {
      if (this.#generation === undefined && isLogUnreadable(error)) throw error
      if (!signal?.aborted) logger.warn('cannot compare this outvoted member again', { error })
    }
    // A clean stop would truncate the entries by which the next start compares.
    await this.#switching
    if (this.#generation?.member?.stopping === false) await this.#generation.member.abandon(() => this.#marking)
    signal?.throwIfAborted()
    throw new HistoryDiverged(verdict)
  }

  async #liftVerdict(verdict: Verdict): Promise<void> {
    await this.#marking
    await this.#markers.liftVerdict(verdict)
    this.#verdict = undefined
  }

  /** Runs the member, and every member that replaces it. */
  async start(): Promise<void> {
    // A halted member may reopen its state while it waits for its peers.
    for (let prepared: Generation | undefined; prepared !== this.#current; await this.#switching) {
      prepared = this.#current
      await prepared.member?.prepare(this.#options.tls)
    }
    if (this.#isStopping || this.condition.is('outvoted')) return
    assert(this.#phase.name === 'opened', 'a supervisor starts once, after it has opened', this.#phase.name)
    this.#phase = { name: 'running', fail: this.#phase.fail }
    this.#run(this.#current)
  }

  /** @throws Error if the engine cannot be closed */
  async stop(): Promise<void> {
    this.#phase = { name: 'stopping', fail: this.#phase.fail }
    this.#stopped.abort()
    await this.#switching
    this.#generation?.closed.abort()
    await Promise.all([this.#generation?.member?.stop(), this.#options.bulkJobs.close()])
    await this.#marking
    await this.port.close()
    requireClosed(this.#generation?.member)
  }

  /** Call it before exiting with `failure`, so that the next start stays down if it must. Never rejects. */
  async recordFailure(failure: unknown): Promise<void> {
    if (failure instanceof LogDiverged)
      this.condition.report({ kind: 'outvoted', divergence: { reason: failure.message, majority: [] } })
    await this.#marking
  }

  readonly #fail = (error: unknown): void => {
    const { aborted, reason } = this.#stopped.signal
    if (!aborted || error !== reason) this.#phase.fail(error)
  }

  // --- Opening ---

  /** Steps 2 and 3. `change` closes the member, and returns the promises to keep if it has put a new state in place. */
  #switch(change: () => Promise<Promises | undefined>): Promise<void> {
    if (this.#isStopping || this.#generation?.condition.is('outvoted')) throw new RequestError('Stopped')
    this.#generation?.closed.abort()
    this.view.hide()
    if (this.#generation?.member !== undefined) this.#options.onReplaced()
    const switching = change().then((swapped) =>
      this.#generation === undefined ? this.#open(swapped) : this.#retryWhileUnreadable(() => this.#open(swapped)),
    )
    this.#switching = switching.catch(this.#fail)
    return switching
  }

  #retryWhileUnreadable(attempt: () => Promise<void>): Promise<void> {
    const onWait = async (damage: Damage): Promise<void> => {
      this.#withoutLog = new MemberCondition()
      this.#withoutLog.report({ kind: 'stateless', damage })
      this.#publishStatus()
      if (this.#generation === undefined) await this.port.listenInterim()
    }
    return retryWhileUnreadable({ ...this.#options, signal: this.#stopped.signal, onWait }, attempt)
  }

  async #open(swapped: Promises | undefined): Promise<void> {
    const { config, files, directory } = this.#options
    // Forcing a new cluster again would remove the members that were added since.
    const forceNewCluster = this.#generation === undefined && this.#forceNewCluster
    const condition = new MemberCondition()
    try {
      if (swapped === undefined) {
        const { bootstrapped } = await prepareStart({
          ...this.#options,
          config: { ...config, forceNewCluster },
          onSwapFinished: () => this.#readHistory(),
        })
        this.hasBootstrapped ||= bootstrapped
      }
      if (forceNewCluster !== false) {
        await this.#markers.clearVerdict()
        await recordForceFlag(this.#options)
      }
      await this.#openMember(condition, swapped)
    } catch (error) {
      if (!isStateDamage(error) || forceNewCluster !== false || !(await Wal.exists(files, directory.wal))) throw error
      // The wait has no end, and the controller must learn of an outvoted pod.
      if (this.#verdict !== undefined && config.managed) throw error
      await this.#waitForState(condition, toDamage(error))
    }
  }

  async #openMember(condition: MemberCondition, swapped: Promises | undefined): Promise<void> {
    const { files, clock, logger, onFatal } = this.#options
    const damage = await this.#readDamage()
    const hasOtherHash = await this.#markers.needsScrub()
    const member: Member = await openMember({
      ...this.#options,
      condition,
      peers: (identity) => this.port.connect(identity),
      onFatal: (error) => (isStateDamage(error) ? member.consensus.onDiskFailure(error) : onFatal(error)),
    })
    await this.#releaseOuterLock(member)
    const { memberId, clusterId } = member
    const peers = this.port.connect({ memberId, clusterId })
    // A process whose clients are connected keeps serving them during the comparison, as after a leader change.
    if (this.#hasServed) condition.report({ kind: 'inconclusive' })
    const wasRepaired = this.#generation?.member?.condition.needsRepair === true
    const generation = this.#begin(condition, member, new RunningTarget({ member, peers, files, clock, logger }))
    // Dial only now, because the handshake declares whether the current member is empty.
    peers.setMembers(member.machine.membership.members())
    if (swapped !== undefined) assertPromisesKept(swapped, readPromises(member.storage))
    if (this.#reopenedHistory !== undefined) member.history.inheritDispute(this.#reopenedHistory)
    this.#reopenedHistory = undefined
    condition.report({ kind: 'hashCompared', differs: hasOtherHash })
    const { engine, store } = member.machine
    if (damage !== undefined)
      engine.damage.report(
        new StorageError(damage.mayPass ? 'Unreadable' : 'Damaged', engine.directory, damage.message),
      )
    engine.damage.listen((error) => condition.report({ kind: 'damaged', damage: toDamage(error) }))
    if (store.loadFailure !== undefined) member.consensus.onDiskFailure(store.loadFailure)
    this.#showWhenCaughtUp(member, wasRepaired, generation.closed.signal).catch(onFatal)
    this.#publishStatus()
    if (this.#phase.name === 'running') this.#run(generation)
    else if (this.#phase.name === 'opening') {
      this.#phase.onOpened()
      this.#phase = { name: 'opened', fail: onFatal }
    }
  }

  /** A read error that has passed since the last process recorded it needs no repair. */
  async #readDamage(): Promise<Damage | undefined> {
    const damage = await this.#markers.readDamage()
    const { current } = stateDirectories(this.#options.directory.member)
    if (!damage?.mayPass || (await findUnreadable(this.#options, current)) !== undefined) return damage
    await this.#markers.clearDamage()
    this.#logReadable(damage)
    return undefined
  }

  #logReadable({ message }: Damage): void {
    this.#options.logger.warn('the state is readable again', { error: message, advice: 'check the disk' })
  }

  async #waitForState(condition: MemberCondition, damage: Damage): Promise<void> {
    const { files, directory, clock } = this.#options
    const { metadata, state, entries, fastPath } = await readLog(files, directory.wal)
    const identity = decodeIdentity(metadata)
    const { transport } = this.port.connect(identity)
    await this.port.listen()
    const log = { ...state, entries, needsFastPath: fastPath.anywhere }
    this.#begin(condition, undefined, new StatelessTarget(log, identity.memberId, () => transport.peerIds(), clock))
    condition.report({ kind: 'stateless', damage })
  }

  #begin(condition: MemberCondition, member: Member | undefined, target: Generation['target']): Generation {
    const generation: Generation = { condition, member, target, closed: new AbortController() }
    this.#generation = generation
    this.#withoutLog = undefined
    condition.listen((actions) => {
      if (generation.closed.signal.aborted) return
      for (const action of actions) this.#perform(generation, action)
      this.#repairIfNeeded(generation)
      this.#publishStatus()
    })
    return generation
  }

  #run(generation: Generation): void {
    void generation.member?.published.then(() => {
      this.#hasServed = true
      this.#onServing()
    }) // never rejects
    generation.member?.start()
    this.#repairIfNeeded(generation)
  }

  async #showWhenCaughtUp(member: Member, wasRepaired: boolean, closed: AbortSignal): Promise<void> {
    const { clock } = this.#options
    // Until the leader's next heartbeat, a watch that requires a leader would be canceled instead of retried.
    const untilMs = clock.monotonicMs() + (wasRepaired ? 2 * member.limits.electionTimeoutMs : 0)
    const awaitsLeader = (): boolean => !member.hasLeader() && clock.monotonicMs() < untilMs
    while (!closed.aborted && (awaitsLeader() || !this.view.tryToShow(member))) await sleep(clock, replayPollMs, closed)
  }

  /** Keeps the lock unless RocksDB's lock takes its place. See `data-directory.ts`. */
  async #releaseOuterLock(member: Member | undefined): Promise<void> {
    const { directory, logger } = this.#options
    if (member?.machine.engine.kind !== 'rocksdb' || member.stopping) return
    await directory
      .setOuterLock(false)
      .catch((error: unknown) => logger.warn('cannot remove the lock files', { error }))
  }

  // --- Reacting to the condition ---

  #publishStatus(): void {
    this.#options.onStatus?.(this.status, this.condition)
  }

  #perform(generation: Generation, action: Action): void {
    const { condition, member, target } = generation
    switch (action.kind) {
      case 'reportDamage':
        this.#options.logger.error("this member's state is damaged", { error: condition.facts.damage?.message })
        break
      case 'markDamaged':
        // Nothing would ever remove the marker of a cluster's only member.
        if (target.peerIds().length > 0)
          this.#mark(() => this.#markers.markDamaged(action.damage, condition.is('halted')))
        if (condition.is('haltedAlone') && !this.#hasServed && !action.damage.mayPass)
          this.#fail(new RepairImpossible('alone', action.damage.message))
        break
      case 'clearDamage':
        this.#mark(() => this.#markers.clearDamage())
        break
      case 'keepState':
        this.#mark(() => this.#markers.keepState(action.reason, condition.facts.hasOtherHash))
        break
      case 'releaseState': {
        this.#isAppealUnconfirmed = false
        this.#mark(() => this.#markers.releaseState())
        const instance = this.port.peers?.instance
        if (instance !== undefined) this.#mark(() => this.#markers.recordComparison(instance))
        break
      }
      case 'quarantine': {
        // A running member catches up before it compares, so its newest rows and entries may be the majority's.
        const hasJoinedMajority = this.#phase.name === 'running' && action.divergence.majority.length > 0
        const scope = {
          commit: member?.consensus.status().commit,
          needsFullHash: hasJoinedMajority || condition.facts.hasOtherHash,
          isFinal: hasJoinedMajority && this.#isAppealUnconfirmed,
        }
        this.#mark(() => this.#markers.markOutvoted(this.#verdict ?? { ...action.divergence, ...scope }))
        void this.#marking.then(() => this.#fail(new HistoryDiverged(action.divergence)))
        break
      }
      case 'waitForFiles':
        this.#resumeWhenFilesReturn(generation).catch(this.#fail)
        break
      case 'waitForDisk':
        this.#reopenWhenWritable(generation).catch(this.#fail)
        break
      case 'reopenOrExit':
        this.#reopenOrExit(generation, action.cause).catch(this.#fail)
        break
      case 'exit':
        // The followers have the entries that a leader's disk failed to write.
        void member?.leadership.stepDown().then(() => this.#fail(action.cause), this.#fail)
        break
      default:
        unreachable(action)
    }
  }

  /** The condition holds in memory, so a marker that cannot be written is no reason to stop. */
  #mark(write: () => Promise<void>): void {
    const { logger } = this.#options
    this.#marking = this.#marking
      .then(write)
      .catch((error: unknown) => logger.error("cannot record this member's condition on its disk", { error }))
  }

  #repairIfNeeded(generation: Generation): void {
    const { condition, member, target, closed } = generation
    if (
      generation.repair !== undefined ||
      !condition.seeksHelp ||
      (member !== undefined && this.#phase.name !== 'running')
    )
      return
    const { config, clock, logger } = this.#options
    const peers = defined(this.port.peers, 'the identity is known')
    const onProgress = (): void => {
      this.#publishStatus()
      const { obstacle, damage } = this.status
      // A read error may pass, and giving up helps only if there is a cluster that can replace this member.
      const waits = condition.facts.damage?.mayPass === true && !this.hasHealthierPeer
      if (obstacle !== undefined && member === undefined && !waits) this.#fail(new RepairImpossible(obstacle, damage))
    }
    const history = this.#history
    const { signal } = closed
    generation.repair = new Repair({ config, condition, target, history, peers, clock, logger, signal, onProgress })
    generation.repair.run().then(() => {
      if (!signal.aborted) generation.repair = undefined
    }, this.#fail)
  }

  async #reopenWhenWritable(generation: Generation): Promise<void> {
    if (!(await waitForWritableDisk(this.#options, () => this.#isStopping))) return
    this.#options.logger.warn('the disk accepts writes again; reopening the data directory')
    await this.#reopen(generation)
  }

  /** A reopen recovers from the log as a restart does, so it is safe even if a write has failed. @throws `cause` */
  async #reopenOrExit(generation: Generation, cause: Error): Promise<void> {
    const { clock, logger } = this.#options
    const { member, closed } = generation
    const nowMs = clock.monotonicMs()
    this.#unexplainedMs = [...this.#unexplainedMs.filter((ms) => nowMs - ms < unexplained.periodMs), nowMs]
    await member?.leadership.stepDown()
    if (this.#unexplainedMs.length > unexplained.reopensMax || !(await isDiskWritable(this.#options))) throw cause
    while (this.isBusy && !closed.signal.aborted) await sleep(clock, replayPollMs, closed.signal)
    if (closed.signal.aborted) return
    logger.warn('the disk accepts writes, so a read may have failed; reopening the data directory')
    await this.#reopen(generation)
  }

  /**
   * A member that still applies its log resumes in place. Any other opens its state again, even if the quorum depends on
   * it: its files have just been verified, and its log cannot grow forever.
   */
  async #resumeWhenFilesReturn(generation: Generation): Promise<void> {
    const { directory, clock, logger } = this.#options
    const { condition, member, closed } = generation
    const damage = defined(condition.facts.damage, 'only a damaged member waits for its files')
    const hasReturned = await watchForReturn(this.#options, stateDirectories(directory.member).current, damage)
    const isWaiting = (): boolean => !closed.signal.aborted && !this.#isStopping && awaitsFiles(condition.facts)
    // A repair under way is preferred, because it also replaces files that are only readable at times.
    const isIdle = (): boolean => isWaiting() && !this.isBusy && this.status.phase !== 'repairing'
    const onError = (error: unknown): void => logger.debug('cannot inspect the state', { error })
    while (isWaiting()) {
      await sleep(clock, this.#nextRecheckMs(), closed.signal)
      if (!isIdle() || !(await hasReturned().catch(onError))) continue
      const { isHalted } = condition
      const isIntact = member === undefined || (await this.#canResume(member, isHalted).catch(onError))
      if (!isIntact || !isIdle() || isHalted !== condition.isHalted) continue
      if (member === undefined) return this.#reopen(generation)
      this.#logReadable(damage)
      if (isHalted) {
        this.#mark(() => this.#markers.clearDamage())
        return this.#reopen(generation)
      }
      member.machine.engine.damage.clearReadError()
      return condition.report({ kind: 'readable' })
    }
  }

  /** A halted member also needs free space, because opening its state flushes, and a failure to open is fatal. */
  async #canResume({ background, machine }: Member, isHalted: boolean): Promise<boolean> {
    if (!(await background.scrubber.recheck({ withLogs: isHalted }))) return false
    if (!isHalted || (await machine.engine.memtables?.hasRoomToFlush()) !== false) return true
    this.#options.logger.warn('the disk is too full to reopen the state', {
      advice: 'free at least 32 MiB; this member then resumes by itself',
    })
    return false
  }

  #nextRecheckMs(): number {
    const nowMs = this.#options.clock.monotonicMs()
    const count = nowMs - this.#rechecks.lastMs > recheck.quietMs ? 0 : this.#rechecks.count
    this.#rechecks = { count: count + 1, lastMs: nowMs }
    return backOffMs(count, recheck.firstMs, recheck.maxMs)
  }

  #reopen({ member }: Generation): Promise<void> {
    const close = async (): Promise<undefined> => {
      await member?.abandon(() => this.#marking)
      requireClosed(member)
      this.#reopenedHistory ??= member?.history
    }
    return this.#exclusively(async () => (this.#isStopping ? undefined : this.#switch(close)))
  }

  // --- Installing ---

  async #exclusively(work: () => Promise<void>): Promise<void> {
    assert(!this.isBusy, 'one replacement runs at a time')
    this.isBusy = true
    try {
      await this.#options.directory.setOuterLock(true)
      await work()
    } finally {
      await this.#releaseOuterLock(this.#current.member)
      this.isBusy = false
    }
  }

  #onOffer(offer: Buffer): Promise<string> {
    const { config, files, directory } = this.#options
    const receiver = { files, directory: directory.member, engineKind: config.storageEngine, isReceiving: this.isBusy }
    return chooseFormat(receiver, offer).catch((error: unknown) => {
      this.#generation?.repair?.onOfferRejected(error)
      throw error
    })
  }

  async #onSnapshot(message: TracedMessage, chunks: AsyncIterable<Buffer>): Promise<void> {
    if (this.isBusy || this.#generation === undefined) throw new RequestError('SnapshotBusy')
    const { files, directory } = this.#options
    const { member, target, repair, closed } = this.#generation
    const receive: Receive = (install) =>
      this.#exclusively(async () => {
        await member?.history.requireSameHistory(message.from)
        await receiveState(this.#options, message, chunks, install).catch(async (error: unknown) => {
          // Once step 2 has begun, the log may depend on the new state.
          if (!closed.signal.aborted) await files.remove(stateDirectories(directory.member).next)
          throw error
        })
      })
    if (!isRepairSnapshot(message)) return this.#catchUp(member, message, receive)
    if (repair === undefined) throw new RequestError('SnapshotStale')
    // A denied permit ends the transfer, because the quorum may be waiting for the leader's next snapshot.
    return new Promise((endTransfer, reject) => {
      const install = (leader: PeerReport): Promise<void> => {
        if (target instanceof StatelessTarget) return this.#repairStateless(target, leader, message, receive)
        const snapshot = defined(message.snapshot, 'an accepted message has a snapshot')
        const swap = (keepsLog: boolean): Promise<void> => this.#replaceMember(message, keepsLog)
        return receive(() => target.swapWhenSafe(snapshot, swap, endTransfer))
      }
      repair.accept(message, install).then(endTransfer, reject)
    })
  }

  /** Installs the snapshot that Raft sends to a member that is behind the start of the sender's log. */
  async #catchUp(member: Member | undefined, message: TracedMessage, receive: Receive): Promise<void> {
    const requireNeed = (): void => {
      if (this.#isStopping || !member?.consensus.shouldInstallSnapshot(message)) throw new RequestError('SnapshotStale')
    }
    requireNeed()
    await receive(() => {
      // During the transfer, the entries may have arrived another way, or the term may have changed.
      requireNeed()
      return this.#replaceMember(message, false)
    })
  }

  #replaceMember(message: TracedMessage, keepsLog: boolean): Promise<void> {
    const member = defined(this.#current.member, 'a member runs')
    const snapshot = defined(message.snapshot, 'an accepted message has a snapshot')
    const promises = (): Promises => promisesToKeep(member, snapshot, isRepairSnapshot(message))
    const joinLog = async (log: Log): Promise<void> => {
      await this.#marking
      // The first attempt to write this marker may have failed. The swap must not go ahead without it.
      // A state that has lost rows could be compared only by its newest revision.
      if (mayDiffer(member.condition.facts) || hasLostRows(member.machine.store.loadFailure))
        await this.#markers.keepState(
          'it was replaced while its history was in doubt',
          member.condition.facts.hasOtherHash,
        )
      await (keepsLog ? keepLog(member, log, snapshot) : restartLog(member, log, snapshot, message.term, promises()))
    }
    return this.#switch(async () => {
      await member.abandon(joinLog)
      await this.#swapStates(snapshot.index, keepsLog)
      return promises()
    })
  }

  async #repairStateless(
    target: StatelessTarget,
    leader: PeerReport,
    message: TracedMessage,
    receive: Receive,
  ): Promise<void> {
    const { files, directory, openRegions } = this.#options
    const snapshot = defined(message.snapshot, 'an accepted message has a snapshot')
    const hasCompared = this.#verdict === undefined && (await this.#markers.wasComparedIn(leader.comparedInstances))
    const comparison = compareLogs(target.log, snapshot, { ...leader, hasCompared })
    if (comparison === 'differs' || (comparison === 'unknown' && this.#verdict !== undefined)) {
      const reason = `this member's state does not open, and the leader ${hexId(leader.id)} lacks the entry that it committed at index ${target.entryIndex}`
      this.condition.report({ kind: 'outvoted', divergence: { reason, majority: [leader.id] } })
      throw new RequestError('HistoryDiffers')
    }
    // With regions, this log holds only committed entries, and the terms and votes are in the region's log.
    const plan = planLog(
      target.log,
      snapshot,
      openRegions ? { id: 0n, term: 0 } : { id: leader.id, term: message.term },
    )
    if (plan === undefined) throw new RequestError('SnapshotStale')
    const install = async (): Promise<Promises> => {
      const hasFiles = (await listNames(files, stateDirectories(directory.member).current)) !== ''
      if (comparison === 'unknown' && hasFiles)
        await this.#markers.keepState("it could not be compared with the leader's")
      if (openRegions !== undefined) {
        this.#history = { ...this.#history, uncheckedIndex: snapshot.index }
        await writeHistory(files, directory.member, this.#history)
      }
      if (this.#verdict !== undefined) await this.#liftVerdict(this.#verdict)
      await this.#retryWhileUnreadable(() => target.writeLog(walOptions(this.#options), snapshot, plan))
      await this.#swapStates(snapshot.index, plan.keepsEntries)
      return target.promisesToKeep(snapshot)
    }
    await receive(() => this.#switch(install))
  }

  async #swapStates(index: number, keepsLog: boolean): Promise<void> {
    const { files, directory, access, clock, logger } = this.#options
    const { needsRepair } = this.condition
    if (needsRepair) {
      this.#history = addRepair(this.#history, clock.wallMs())
      this.#mark(() => writeHistory(files, stateDirectories(directory.member).next, this.#history))
      await this.#marking
    }
    await swapInNextState(files, directory.member)
    this.#reopenedHistory = undefined
    // This member never applies the entries that the state covers, and they may have invalidated any token.
    access.tokens.invalidateAll()
    if (needsRepair) logger.info('repaired the state from a peer', { 'snapshot-index': index, 'kept-log': keepsLog })
  }
}

function requireClosed(member: Member | undefined): void {
  if (member?.machine.engine.isStuck === true)
    throw new Error('RocksDB cannot be closed after the failed write: this process exits and has to be restarted')
}
