/**
 * Owns a process's data directory, its peer transport, and the member that runs on them.
 *
 * The member can be replaced at runtime. Installing a snapshot from the leader takes these steps:
 *
 * 1. Receive the snapshot into a new engine next to the current one, then check that it is still needed.
 * 2. Stop the member, and durably record the snapshot and the hard state in the WAL.
 * 3. Swap in the new state and open a new member on it, as a normal start does.
 *
 * Between the two members, requests are rejected as if the member were stopping, and clients retry here or elsewhere. A
 * failure after step 1 is fatal, and the next start completes the install.
 */

import { assert } from '../../base/assert.ts'
import { hexId } from '../../base/bytes.ts'
import { toError } from '../../base/error-message.ts'
import { RequestError } from '../../base/errors.ts'
import type { BoundAddress } from '../../consensus/peer/peer-server.ts'
import type { Message } from '../../consensus/raft/message.ts'
import type {
  Call,
  CommandRequest,
  CommandResults,
  Done,
  MemberPort,
  ReadScope,
} from '../../protocols/api/member-port.ts'
import { Resources } from '../../resources/resources.ts'
import { encodeConfState } from '../../state/cluster/conf-state-record.ts'
import { supportedLevel } from '../../state/cluster/protocol-level.ts'
import { isStateDamage } from '../../storage/engine/damage.ts'
import type { Engine } from '../../storage/engine/engine.ts'
import { BulkJobs } from './bulk/bulk-jobs.ts'
import type { StartJob } from './bulk/jobs.ts'
import { startThread } from './bulk/start-thread.ts'
import { removeLeftoverCopies, StateCopies } from './bulk/state-copies.ts'
import { stateDirectories } from './data-files.ts'
import { waitForWritableDisk } from './disk-recovery.ts'
import { markIfLogDiverged } from './history/divergence-marker.ts'
import type { Member } from './member.ts'
import { type OpenMemberOptions, openMember } from './open-member.ts'
import { type PeerObserver, Peers, type PeersOptions } from './peers/peers.ts'
import { DamageMonitor } from './repair/damage-monitor.ts'
import { StateFetch } from './repair/fetch-state.ts'
import { openOrRepair } from './repair/open-or-repair.ts'
import type { DamageMarker } from './repair/records.ts'
import { isRepairSnapshot } from './repair/sources.ts'
import type { RepairStatus } from './repair/status.ts'
import { RepairTracker } from './repair/tracker.ts'
import type { MemberIdentity } from './start/bootstrap.ts'
import { type LockedDataDirectory, lockDataDirectory } from './start/data-directory.ts'
import { prepareStart, type StartConfig, type StartSources } from './start/prepare-start.ts'
import { checkSameCluster } from './start/same-cluster.ts'
import { openStateEngine } from './start-options.ts'
import { countChunks, startSnapshotInstallSpan } from './tracing/snapshot-spans.ts'
import type { TracedMessage } from './tracing/traced-message.ts'
import { chooseFormat, type SnapshotFormat } from './transfer/file-offer.ts'
import { swapInNextState } from './transfer/incoming-state.ts'
import { receiveStateSnapshot } from './transfer/snapshot-transfer.ts'

export interface HostConfig extends StartConfig {
  readonly dataDir: string
  /** If empty, the WAL is inside the data directory. */
  readonly walDir: string
  readonly listenPeerUrls: readonly string[]
  readonly autoRepair: boolean
}

export interface HostOptions
  extends Omit<
      OpenMemberOptions,
      'directory' | 'peers' | 'config' | 'onReadOnly' | 'onHalted' | 'resources' | 'copies' | 'bulkJobs'
    >,
    StartSources {
  readonly config: OpenMemberOptions['config'] & HostConfig
  readonly observePeers: PeerObserver
  /** Defaults to a worker thread for each job. */
  readonly startBulkJob?: StartJob
  /** The controller's RPCs, which are served on the peer port. */
  readonly lifecycle?: PeersOptions['extraCalls']
  /** Peer RPCs made by other members' consoles and Clients services. */
  readonly consoleCalls?: PeersOptions['extraCalls']
  /** A snapshot is about to replace the member. Watch streams carry over; other streams have to be closed. */
  readonly onReplaced: () => void
  /** The only voter has failed to write to its disk, and serves only reads from now on. */
  readonly onReadOnly?: () => void
  /** Called when the disk accepts writes again. The owner must stop this host and open a new one. */
  readonly onDiskRecovered: () => void
  /** The state is damaged. The owner must send its clients away, stop this host and open a new one, which repairs it. */
  readonly onRepairNeeded: () => void
  /** Also called while `open` is pending. */
  readonly onRepairStatus?: ((status: RepairStatus) => void) | undefined
  /** Interrupts a repair, which makes `open` reject. */
  readonly signal?: AbortSignal | undefined
}

/** How often a learner that used `--join` requests promotion. */
const promotionRetryMs = 1_000

function snapshotLogFields({ snapshot, from }: Message) {
  return { 'snapshot-index': snapshot?.index, 'from-peer': hexId(from) }
}

export class Host implements MemberPort {
  readonly resources = new Resources(setImmediate)
  readonly #options: HostOptions
  readonly #directory: LockedDataDirectory
  readonly #copies: StateCopies
  readonly #bulkJobs: BulkJobs
  #member: Member | undefined
  /** While a snapshot is installed: the member that it replaces, which still supplies response headers and limits. */
  #replaced: Member | undefined
  #peers: Peers | undefined
  #bound: readonly BoundAddress[] | undefined
  readonly #repairs: RepairTracker
  /** Set while the host is opening, when a snapshot can only be for a repair. */
  #fetch: StateFetch | undefined
  #monitor: DamageMonitor | undefined
  #receiving = false
  /** The most recent member replacement. Any failure has been reported to `onFatal`. */
  #replacing: Promise<void> | undefined
  #stopping = false
  /** True if this start bootstrapped a new cluster, rather than reopening or joining one. */
  #bootstrapping = false
  #identity: MemberIdentity | undefined
  #onPublished: () => void = () => undefined
  /** Resolves once the member has published its name and URLs to the cluster. It serves clients from then on. */
  readonly published = new Promise<void>((resolve) => {
    this.#onPublished = resolve
  })

  private constructor(options: HostOptions, directory: LockedDataDirectory) {
    this.#options = options
    this.#directory = directory
    this.#repairs = new RepairTracker(options, directory.member)
    const { files, clock, logger, startBulkJob: start = startThread } = options
    this.#copies = new StateCopies({ files, directory: directory.member, clock, logger })
    this.#bulkJobs = new BulkJobs({ copies: this.#copies, start, memory: this.resources.memory, logger })
    this.resources.clients.findUser = (call) => this.#member?.auth.findUser(call)
  }

  /**
   * Locks the data directory and opens a member on it. Call `start` to run the member. A damaged state is repaired
   * first, which may wait for a healthy peer indefinitely.
   */
  static async open(options: HostOptions): Promise<Host> {
    const { config, files, logger } = options
    const directory = await lockDataDirectory(files, config.dataDir, config.walDir)
    if (directory.limitation !== undefined) {
      logger.warn('the data directory lock does not exclude other containers or machines', {
        reason: directory.limitation,
      })
    }
    const host = new Host({ ...options, files: directory.files }, directory)
    try {
      await removeLeftoverCopies(files, directory.member)
      await host.#openOrRepair()
      await host.#releaseOuterLock()
      return host
    } catch (error) {
      await host.#peers?.close()
      await directory.release()
      throw error
    }
  }

  async #openOrRepair(): Promise<void> {
    const options = { ...this.#options, directory: this.#directory, resources: this.resources, tracker: this.#repairs }
    const { config, signal, onFatal } = options
    this.#fetch = new StateFetch({
      ...options,
      listen: async (identity) => {
        const peers = this.#getPeerLink(identity)
        await this.#listen()
        return peers
      },
      receive: (message, chunks) => this.#receive(message, chunks),
    })
    const abortTransfer = (): void => void Promise.all([this.#bulkJobs.close(), this.#peers?.close()]).catch(onFatal)
    signal?.addEventListener('abort', abortTransfer)
    try {
      await openOrRepair({
        ...options,
        fetch: this.#fetch,
        keepsState: config.forceNewCluster !== false,
        hasRegionLog: options.openRegions !== undefined,
        prepare: async () => {
          this.#bootstrapping = (await prepareStart(options)).bootstrapped
        },
        open: async (marker) => {
          this.#member = await this.#openMember(marker)
        },
      })
    } finally {
      signal?.removeEventListener('abort', abortTransfer)
      this.#fetch = undefined
    }
  }

  /** Keeps the lock unless RocksDB's lock takes its place. See `data-directory.ts`. */
  async #releaseOuterLock(): Promise<void> {
    if (this.#member?.machine.engine.kind !== 'rocksdb') return
    await this.#directory
      .setOuterLock(false)
      .catch((error: unknown) => this.#options.logger.warn('cannot remove the lock files', { error }))
  }

  /** Call it before exiting with `failure`, because after a restart a snapshot may replace the state. Never rejects. */
  async keepDivergedState(failure: unknown): Promise<void> {
    const { files, logger } = this.#options
    await markIfLogDiverged(files, this.#directory.member, failure).catch((error: unknown) =>
      logger.error('cannot mark the state as diverged', { error }),
    )
  }

  get repairStatus(): RepairStatus {
    return this.#repairs.status
  }

  get hasHealthierPeer(): boolean {
    return this.#monitor?.hasHealthierPeer ?? false
  }

  /**
   * The current member.
   * @throws RequestError `Stopped` if there is none
   */
  get member(): Member {
    if (this.#member === undefined) throw new RequestError('Stopped')
    return this.#member
  }

  /** Like `member`, but undefined while a snapshot replaces the member. */
  get running(): Member | undefined {
    return this.#member
  }

  /** True while a snapshot from the leader is being received or installed. */
  get receiving(): boolean {
    return this.#receiving
  }

  get peers(): Peers | undefined {
    return this.#peers
  }

  /** Store and Raft statistics, for display. @throws RequestError `Stopped` while no member runs */
  summary() {
    const { revision, compactRevision, keyCount } = this.member.machine.store
    const { leader, leaderChanges } = this.member.consensus
    return { revision, compactRevision, keyCount, leader, leaderChanges }
  }

  /** Must be called on the leader. @throws RequestError */
  transferLeadership(target: bigint, timeoutMs: number): Promise<void> {
    return this.member.leadership.transferTo(target, timeoutMs)
  }

  /** Starts the member. Resolves with its peer addresses once peers can reach it. */
  async start(): Promise<readonly BoundAddress[]> {
    const bound = await this.#listen()
    const { member } = this
    this.#peers?.setMembers(member.machine.membership.members())
    this.#prepareAndRun(member).catch(this.#options.onFatal)
    this.#checkSameCluster()
    if (this.#options.config.join.length > 0) this.#promoteSelf()
    return bound
  }

  /** Opens the peer port, unless a repair has already done so. */
  async #listen(): Promise<readonly BoundAddress[]> {
    if (this.#bound !== undefined) return this.#bound
    this.#bound = (await this.#peers?.transport.listen(this.#options.config.listenPeerUrls)) ?? []
    for (const { url, host, port } of this.#bound) {
      this.#options.logger.info('now serving peer', { address: url, bound: `${host}:${port}` })
    }
    return this.#bound
  }

  async #prepareAndRun(member: Member): Promise<void> {
    await member.prepare(this.#options.tls)
    if (!this.#stopping) this.#run(member)
  }

  /** Checks in the background that the peers belong to this member's cluster. A mismatch is fatal to the process. */
  #checkSameCluster(): void {
    const { clock, tls, logger, onFatal } = this.#options
    let published = false
    void this.published.then(() => {
      published = true
    })
    const others = (): string[] => {
      const membership = this.#member?.machine.membership
      if (published || this.#stopping || membership === undefined) return []
      return membership.members().flatMap(({ id, peerUrls }) => (id === this.memberId ? [] : peerUrls.slice(0, 1)))
    }
    const bootstrapping = this.#bootstrapping
    checkSameCluster({ clusterId: this.clusterId, clock, tls, logger, bootstrapping, others }).catch(onFatal)
  }

  #run(member: Member): void {
    void member.published.then(this.#onPublished) // never rejects
    this.#monitor?.start()
    member.start()
  }

  async stop(): Promise<void> {
    this.#stopping = true
    if (this.#member === undefined) await Promise.allSettled([this.#replacing])
    await Promise.all([this.#member?.stop(), this.#bulkJobs.close()])
    await this.#monitor?.stop()
    await this.#peers?.close()
    await this.#copies.close()
    await this.#directory.release()
    if (this.#member?.machine.engine.isStuck === true) {
      throw new Error('RocksDB cannot be closed after the failed write: this process exits and has to be restarted')
    }
  }

  async #openMember(marker?: DamageMarker): Promise<Member> {
    const { onFatal, onRepairNeeded } = this.#options
    const member: Member = await openMember({
      ...this.#options,
      directory: this.#directory,
      resources: this.resources,
      copies: this.#copies,
      bulkJobs: this.#bulkJobs,
      peers: (identity) => this.#getPeerLink(identity),
      onReadOnly: () => void this.#recoverDisk().catch(onFatal),
      onOutvoted: () => {
        if (!this.#stopping) onRepairNeeded()
      },
      onHalted: (damage) => this.#monitor?.onHalted(damage),
      onFatal: (error) => (isStateDamage(error) ? member.consensus.onDiskFailure(error) : onFatal(error)),
    })
    this.#monitor = new DamageMonitor({
      ...this.#options,
      member,
      marker,
      directory: this.#directory.member,
      tracker: this.#repairs,
      peers: this.#getPeerLink({ memberId: member.memberId, clusterId: member.clusterId }),
      onRepairNeeded: () => {
        if (!this.#stopping) onRepairNeeded()
      },
    })
    return member
  }

  async #recoverDisk(): Promise<void> {
    const { config, onReadOnly, onDiskRecovered } = this.#options
    onReadOnly?.()
    const directories = config.walDir === '' ? [this.#directory.member] : [this.#directory.member, this.#directory.wal]
    if (await waitForWritableDisk({ ...this.#options, directories, isCancelled: () => this.#stopping }))
      onDiskRecovered()
  }

  /** Returns the peer transport, which is created once the identity is known and shared by all later members. */
  #getPeerLink(identity: MemberIdentity): Peers {
    const { memberId } = this.#identity ?? identity
    assert(
      memberId === identity.memberId,
      'the member id does not change within a process',
      memberId,
      identity.memberId,
    )
    this.#identity = identity
    const { config, clock, entropy, files, logger, tls, observePeers } = this.#options
    this.#peers ??= new Peers({
      identity,
      version: config.serverVersion,
      maxRequestBytes: config.maxRequestBytes,
      clock,
      entropy,
      logger: logger.child('consensus/peer/transport.ts'),
      tls,
      secret: this.#options.peerSecret,
      peerUrls: () => this.#member?.machine.membership.member(identity.memberId)?.peerUrls ?? config.advertisePeerUrls,
      advertisedUrls: config.advertisePeerUrls,
      initialCluster: config.managed ? [] : config.initialCluster,
      member: () => this.#member,
      versions: () => ({
        etcdserver: config.serverVersion,
        etcdcluster: this.clusterVersion() ?? 'not_decided',
        storage: this.storageVersion() ?? 'unknown',
        rules: supportedLevel,
      }),
      onRemoved: () => {
        this.#member?.cluster.onRemovedByOthers()
        this.#options.onRemoved()
      },
      onSnapshotOffer: (offer) =>
        chooseFormat(
          { files, directory: this.#directory.member, engineKind: config.storageEngine, isReceiving: this.#receiving },
          offer,
        ).catch((error: unknown) => {
          this.#fetch?.onOfferRejected(error)
          throw error
        }),
      onSnapshot: (message, chunks) => this.#fetch?.onSnapshot(message, chunks) ?? this.#onSnapshot(message, chunks),
      observe: observePeers,
      tracer: this.#options.tracer,
      extraCalls: { ...this.#options.consoleCalls, ...this.#options.lifecycle },
    })
    return this.#peers
  }

  /** A learner that joined with `--join` requests promotion until it becomes a voter. */
  #promoteSelf(): void {
    if (this.#stopping) return
    const again = (): void => void this.#options.clock.setTimer(promotionRetryMs, () => this.#promoteSelf())
    const member = this.#member
    if (member === undefined || member.machine.membership.member(member.memberId) === undefined) {
      again()
      return
    }
    if (!member.isLearner) return
    member.cluster.promoteMember(member.memberId, undefined).then(
      () => this.#options.logger.info('promoted to a voter', { 'local-member-id': hexId(member.memberId) }),
      (error: unknown) => {
        this.#options.logger.debug('not promoted yet', { error })
        again()
      },
    )
  }

  /** Receives a snapshot from the leader next to the current state, then installs it. */
  async #onSnapshot(message: TracedMessage, chunks: AsyncIterable<Buffer>): Promise<void> {
    if (this.#receiving) throw new RequestError('SnapshotBusy')
    if (isRepairSnapshot(message) || !this.#needsSnapshot(message)) throw new RequestError('SnapshotStale')
    this.#receiving = true
    const span = startSnapshotInstallSpan(message, this.#options.tracer)
    try {
      await this.#directory.setOuterLock(true)
      await this.#install(message, span === undefined ? chunks : countChunks(chunks, span))
      span?.end()
    } catch (error) {
      span?.end(toError(error))
      throw error
    } finally {
      await this.#releaseOuterLock()
      this.#receiving = false
    }
  }

  /** Stores a snapshot as `state.next`. */
  async #receive(message: TracedMessage, chunks: AsyncIterable<Buffer>): Promise<SnapshotFormat> {
    const { config, logger, clock, observe } = this.#options
    const logFields = snapshotLogFields(message)
    logger.info('receiving database snapshot', logFields)
    const beganMs = clock.monotonicMs()
    let incoming: Engine | undefined
    const format = await receiveStateSnapshot({
      files: this.#options.files,
      directory: this.#directory.member,
      open: async (path) => {
        incoming = await openStateEngine(this.#options, path)
        return incoming
      },
      verify: config.storageEngine === 'rocksdb' ? (path, applied) => this.#bulkJobs.verify(path, applied) : undefined,
      onCheckpointUnusable: (reason) =>
        logger.warn("dropped the snapshot's index checkpoint", { ...logFields, reason }),
      message,
      chunks,
      nowMs: () => clock.monotonicMs(),
      onSynced: (seconds) => observe?.onWork('stateSync', seconds),
    }).catch((error: unknown) => {
      // Normally the leader sends the snapshot again. A stuck engine would make every further attempt fail.
      if (incoming?.isStuck === true) this.#options.onFatal(error)
      throw error
    })
    observe?.onWork('stateSave', (clock.monotonicMs() - beganMs) / 1000)
    return format
  }

  async #install(message: TracedMessage, chunks: AsyncIterable<Buffer>): Promise<void> {
    const format = await this.#receive(message, chunks)
    // During the transfer, the entries may have arrived another way, or the term may have changed.
    if (!this.#needsSnapshot(message)) {
      await this.#options.files.remove(stateDirectories(this.#directory.member).next)
      throw new RequestError('SnapshotStale')
    }
    this.#replacing = this.#replace(message)
    await this.#replacing
    this.#options.logger.info('applied database snapshot', { ...snapshotLogFields(message), format })
  }

  #needsSnapshot(message: TracedMessage): boolean {
    return !this.#stopping && this.#member?.consensus.shouldInstallSnapshot(message) === true
  }

  async #replace(message: Message): Promise<void> {
    const { member } = this
    const { snapshot } = message
    if (snapshot === undefined) return
    this.#member = undefined
    this.#replaced = member
    this.#options.onReplaced()
    try {
      await member.abandon(async (log) => {
        const { term, vote, commit } = member.consensus.status()
        assert(commit <= snapshot.index, 'a received snapshot covers all committed entries', commit, snapshot.index)
        await log.append({
          entries: [],
          snapshot: { index: snapshot.index, term: snapshot.term, data: encodeConfState(snapshot.confState) },
          hardState: {
            term: Math.max(term, message.term),
            vote: message.term > term ? 0n : vote,
            commit: snapshot.index,
          },
          mustSync: true,
        })
      })
      await this.#monitor?.stop()
      await swapInNextState(this.#options.files, this.#directory.member)
      // This member never applies the entries that the snapshot covers, and they may have invalidated any token.
      this.#options.access.tokens.invalidateAll()
      this.#member = await this.#openMember()
      const { appliedIndex } = this.#member.machine
      assert(
        appliedIndex === snapshot.index,
        'the applied index matches the installed snapshot',
        appliedIndex,
        snapshot.index,
      )
      this.#replaced = undefined
      member.machine.hub.moveStreamsTo(this.#member.machine.hub)
      this.#run(this.#member)
    } catch (error) {
      // A half-installed snapshot cannot be served. The next start completes the install.
      if (isStateDamage(error)) this.#options.onRepairNeeded()
      else this.#options.onFatal(error)
      throw error
    }
  }

  // --- MemberPort: delegates to the current member ---

  get clusterId(): bigint {
    return this.#identity?.clusterId ?? 0n
  }

  get memberId(): bigint {
    return this.#identity?.memberId ?? 0n
  }

  get raftTerm(): number {
    return (this.#member ?? this.#replaced)?.raftTerm ?? 0
  }

  get revision(): number {
    return (this.#member ?? this.#replaced)?.revision ?? 0
  }

  get isLearner(): boolean {
    return (this.#member ?? this.#replaced)?.isLearner ?? false
  }

  get limits(): MemberPort['limits'] {
    return (this.#replaced ?? this.member).limits
  }

  get installing(): Promise<void> | undefined {
    return this.#replaced === undefined ? undefined : this.#replacing
  }

  isReadOnly(): boolean {
    return this.#member?.isReadOnly() ?? false
  }

  hasLeader(): boolean {
    return (this.#member ?? this.#replaced)?.hasLeader() ?? false
  }

  isBlockedByDisk(): boolean {
    return this.#member?.isBlockedByDisk() ?? false
  }

  checkQuota(costBytes: number): RequestError | undefined {
    return this.#member?.checkQuota(costBytes)
  }

  checkAlarms(request: CommandRequest): RequestError | undefined {
    return this.#member?.checkAlarms(request)
  }

  propose<K extends keyof CommandResults>(
    request: Extract<CommandRequest, { readonly case: K }>,
    call: Call,
    done: Done<CommandResults[K]>,
  ): void {
    if (this.#member === undefined) setImmediate(() => done(new RequestError('Stopped'), undefined))
    else this.#member.propose(request, call, done)
  }

  linearize(call: Call, done: Done<void>, scope?: ReadScope): void {
    if (this.#member === undefined) setImmediate(() => done(new RequestError('Stopped'), undefined))
    else this.#member.linearize(call, done, scope)
  }

  linearizeWithWriteErrors(call: Call, done: Done<void>): void {
    if (this.#member === undefined) setImmediate(() => done(new RequestError('Stopped'), undefined))
    else this.#member.linearizeWithWriteErrors(call, done)
  }

  get keys(): MemberPort['keys'] {
    return this.member.replica?.keys ?? this.member.keys
  }

  get localKeys(): MemberPort['keys'] {
    return this.member.keys
  }

  get leases(): MemberPort['leases'] {
    return this.member.leases
  }

  get auth(): MemberPort['auth'] {
    return this.member.auth
  }

  get cluster(): MemberPort['cluster'] {
    return this.member.cluster
  }

  get maintenance(): MemberPort['maintenance'] {
    return this.member.maintenance
  }

  get quotas(): MemberPort['quotas'] {
    return this.member.quotas
  }

  clusterVersion(): string | undefined {
    return (this.#member ?? this.#replaced)?.clusterVersion()
  }

  /** The storage format version. Undefined until the cluster agrees on a version above the minimum. */
  storageVersion(): string | undefined {
    return this.#member?.maintenance.storageVersion()
  }
}
