/**
 * A process's member, as the services and the server program see it. The host locks the data directory, and passes each
 * request to the member that the supervisor currently shows to clients.
 */

import { hexId } from '../../base/bytes.ts'
import type { BoundAddress } from '../../consensus/peer/peer-server.ts'
import type {
  Call,
  CommandRequest,
  CommandResults,
  Done,
  MemberPort,
  ReadScope,
  RevertForecast,
} from '../../protocols/api/calls/member-port.ts'
import { MemberResources } from '../../protocols/api/calls/member-resources.ts'
import { RequestError } from '../../rules/errors.ts'
import { BulkJobs } from './bulk/bulk-jobs.ts'
import { startThread } from './bulk/start-thread.ts'
import { removeLeftoverCopies, StateCopies } from './bulk/state-copies.ts'
import type { MemberCondition } from './condition/member-condition.ts'
import { type LockedDataDirectory, lockDataDirectory } from './directory/data-directory.ts'
import { exitCodeForError } from './directory/startup-error.ts'
import type { Member } from './member.ts'
import type { RepairStatus } from './repair/status.ts'
import { checkSameCluster } from './start/survey.ts'
import { waitForVolumes } from './supervisor/late-volume.ts'
import type { HostOptions } from './supervisor/options.ts'
import type { Peers } from './supervisor/peers.ts'
import { Supervisor } from './supervisor/supervisor.ts'

export type { HostOptions }

/** How often a learner that used `--join` requests promotion. */
const promotionRetryMs = 1_000

export class Host implements MemberPort {
  readonly resources = new MemberResources(setImmediate)
  readonly #options: HostOptions
  readonly #directory: LockedDataDirectory
  readonly #copies: StateCopies
  readonly #supervisor: Supervisor
  #stopping = false

  private constructor(given: HostOptions, directory: LockedDataDirectory) {
    const options = { ...given, logger: given.logger.withMemberNames((id) => this.#findMemberName(id)) }
    const { clock, logger, startBulkJob: start = startThread } = options
    const { files } = directory
    const { resources } = this
    const copies = new StateCopies({ files, directory: directory.member, clock, logger })
    const bulkJobs = new BulkJobs({ copies, start, memory: resources.memory, logger })
    this.#options = options
    this.#directory = directory
    this.#copies = copies
    this.#supervisor = new Supervisor({ ...options, files, directory, resources, copies, bulkJobs })
    this.resources.clients.findUser = (call) => this.#member?.auth.findUser(call)
  }

  /**
   * Locks the data directory and opens a member on it. Call `start` to run the member. It may wait
   * indefinitely: for a volume, or for a leader that can replace a state that does not open.
   */
  static async open(options: HostOptions): Promise<Host> {
    const { config, files, logger } = options
    await waitForVolumes(options)
    const directory = await lockDataDirectory(files, config.dataDir, config.walDir)
    if (directory.limitation !== undefined) {
      logger.warn('the data directory lock does not exclude other containers or machines', {
        reason: directory.limitation,
      })
    }
    const host = new Host(options, directory)
    try {
      await removeLeftoverCopies(files, directory.member)
      await host.#supervisor.open()
      return host
    } catch (error) {
      await host.stop()
      throw error
    }
  }

  /** Resolves once the member has published its name and URLs to the cluster. It serves clients from then on. */
  get published(): Promise<void> {
    return this.#supervisor.published
  }

  /** See `Supervisor.recordFailure`. */
  recordFailure(failure: unknown): Promise<void> {
    return this.#supervisor.recordFailure(failure)
  }

  /**
   * Returns the cause to report for a fatal error. A write can fail on a moved or deleted directory before the periodic check
   * notices the loss. The exit code must still prevent a restart, which would create an empty directory. Never rejects.
   */
  async explainFailure(failure: unknown): Promise<unknown> {
    if (exitCodeForError(failure) !== 1) return failure
    const loss = await this.#directory
      .findLoss()
      .then((found) => found ?? this.#member?.background.scrubber.findLostDirectory())
      .catch((error: unknown) => this.#options.logger.debug('cannot check the data directory', { error }))
    return loss ?? failure
  }

  get condition(): MemberCondition {
    return this.#supervisor.condition
  }

  get repairStatus(): RepairStatus {
    return this.#supervisor.status
  }

  get isUnfit(): boolean {
    const { condition, hasHealthierPeer } = this.#supervisor
    return condition.isUnfit(hasHealthierPeer)
  }

  get #member(): Member | undefined {
    return this.#supervisor.view.current
  }

  /** During a swap, the member that is being replaced. */
  get #latest(): Member | undefined {
    return this.#supervisor.view.latest
  }

  /** A member that was added has no name until it has started. */
  #findMemberName(idHex: string): string | undefined {
    return this.#latest?.machine.membership.members().find(({ id }) => hexId(id) === idHex)?.name || undefined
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
    return this.#supervisor.isBusy
  }

  get peers(): Peers | undefined {
    return this.#supervisor.port.peers
  }

  /** Store and Raft statistics, for display. @throws RequestError `Stopped` while no member runs */
  summary() {
    const { revision, compactRevision, keyCount } = this.member.machine.store
    const { leader, leaderChanges } = this.member.consensus
    return { revision, compactRevision, keyCount, leader, leaderChanges: leaderChanges.total }
  }

  /** Must be called on the leader. @throws RequestError */
  transferLeadership(target: bigint, timeoutMs: number): Promise<void> {
    return this.member.placement.moveLeader(target, timeoutMs)
  }

  /** Starts the member. Resolves with its peer addresses once peers can reach it. */
  async start(): Promise<readonly BoundAddress[]> {
    const bound = await this.#supervisor.port.listen()
    this.peers?.setMembers(this.member.machine.membership.members())
    this.#supervisor.start().catch(this.#options.onFatal)
    this.#checkSameCluster()
    if (this.#options.config.join.length > 0) this.#promoteSelf()
    return bound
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
    const bootstrapping = this.#supervisor.hasBootstrapped
    checkSameCluster({ clusterId: this.clusterId, clock, tls, logger, bootstrapping, others }).catch(onFatal)
  }

  async stop(): Promise<void> {
    this.#stopping = true
    try {
      await this.#supervisor.stop()
    } finally {
      await this.#copies.close()
      await this.#directory.release()
    }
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

  // --- MemberPort: delegates to the current member ---

  get clusterId(): bigint {
    return this.#supervisor.port.identity?.clusterId ?? 0n
  }

  get memberId(): bigint {
    return this.#supervisor.port.identity?.memberId ?? 0n
  }

  get raftTerm(): number {
    return this.#latest?.raftTerm ?? 0
  }

  get revision(): number {
    return this.#latest?.revision ?? 0
  }

  get isLearner(): boolean {
    return this.#latest?.isLearner ?? false
  }

  get limits(): MemberPort['limits'] {
    return (this.#latest ?? this.member).limits
  }

  get installing(): Promise<void> | undefined {
    return this.#supervisor.view.installing
  }

  checkAvailable(): RequestError | undefined {
    return this.#member === undefined ? new RequestError('Stopped') : this.#member.condition.check('reads')
  }

  get outage(): MemberPort['outage'] {
    return this.#member?.condition.outage
  }

  get servingStatus(): MemberPort['servingStatus'] {
    return this.#member?.availability.servingStatus
  }

  get oldestPeerRevision(): number | undefined {
    return this.#member?.availability.oldestPeerRevision
  }

  get unreadyReason(): string | undefined {
    return this.#member?.availability.unreadyReason
  }

  isReadOnly(): boolean {
    return this.#member?.isReadOnly() ?? false
  }

  hasLeader(): boolean {
    return this.#latest?.hasLeader() ?? false
  }

  leaderlessMs(): number {
    return this.#latest?.leaderlessMs() ?? Number.POSITIVE_INFINITY
  }

  checkQuota(costBytes: number): Promise<never> | undefined {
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

  async findRevertHazard(forecast: RevertForecast, pause: () => Promise<void>): Promise<string | undefined> {
    return this.member.findRevertHazard(forecast, pause)
  }

  mayRetryQueueCleanup(): boolean | undefined {
    return this.#member?.mayRetryQueueCleanup()
  }

  clusterVersion(): string | undefined {
    return this.#latest?.clusterVersion()
  }

  /** The storage format version. Undefined until the cluster agrees on a version above the minimum. */
  storageVersion(): string | undefined {
    return this.#member?.maintenance.storageVersion()
  }
}
