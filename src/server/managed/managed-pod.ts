/**
 * Runs this process as a pod of a StatefulSet. The volume alone determines whether a member may start. If none may, the
 * process waits in quarantine, outside the cluster. On termination it delays exit until stopping is safe.
 *
 *   volume                    action
 *   replaced by a restore     move the data aside and keep it, continue as if empty
 *   has a member's WAL        start at once: after a power loss on all nodes, no leader exists to grant permission
 *   marked as removed         wait for a quorum to confirm the removal, move the data aside, continue as if empty
 *   damaged state             let `Host.open` repair it; if it cannot, `replacement.ts` decides
 *   corrupt or rolled back    report the problem and do not vote; replace the data once the member is removed
 *   marked as diverged        the same, but only an operator removes the member
 *   empty                     write a volume ID and wait for admission
 */

import { hexId } from '../../base/bytes.ts'
import { errorMessage } from '../../base/error-message.ts'
import { RequestError } from '../../base/errors.ts'
import { LifecycleClient } from '../../consensus/peer/lifecycle-client.ts'
import { PeerClient } from '../../consensus/peer/peer-client.ts'
import type { Signing } from '../../consensus/peer/signed-call.ts'
import { MemberChangeKind, SlotPhase } from '../../generated/keelson/lifecycle.ts'
import { sleep } from '../../platform/io/clock.ts'
import { isReplaced } from '../../platform/kubernetes/replaced-ids.ts'
import { Wal } from '../../storage/wal/wal.ts'
import { mayDiffer } from '../member/condition/transitions.ts'
import { Host, type HostOptions } from '../member/host.ts'
import { describeObstacle, type RepairStatus } from '../member/repair/status.ts'
import { type DataDirectory, lockDataDirectory } from '../member/start/data-directory.ts'
import { findPeers } from './find-peers.ts'
import { FormerMembers } from './former-members.ts'
import { fetchIntent, type IntentResponse } from './intent.ts'
import { type LocalPodStatus, lifecycleHandlers, type RestoreHooks, responseDelayMs } from './lifecycle-calls.ts'
import { type Admission, pollForAdmission, type QuarantineOptions, waitInQuarantine } from './quarantine.ts'
import { isBadSector, phaseAfterFailedOpen, phaseWhileRunning } from './replacement.ts'
import { waitUntilSafeToStop } from './safe-stop.ts'
import { StagedRestores } from './staged-restores.ts'
import {
  newVolumeRecord,
  readVolumeRecord,
  type VolumeRecord,
  VolumeRecordDamaged,
  writeVolumeRecord,
} from './volume-record.ts'

export interface ManagedOptions {
  /** The pod name. */
  readonly slot: string
  /** Tried in order. If empty, the pod does not ask the controller why it is being terminated. */
  readonly controllerUrls: readonly string[]
  readonly secret: Buffer | undefined
  /** The pod's termination grace period. */
  readonly graceMs: number
  /** How long a restart waits for the leader's permit. */
  readonly leaveTimeoutMs: number
  /** Peer URLs to query in addition to those found in DNS. */
  readonly peers: readonly string[]
  /** The backup to restore if this volume bootstraps the cluster. Without one, the cluster starts empty. */
  readonly backup?: HostOptions['backup']
  /** The name of that backup, for the controller's events. */
  readonly restoreFrom: string
  /** See `isReplaced`. */
  readonly replacedIds: readonly string[]
  readonly host: HostOptions
  /** Aborted on process shutdown, which also interrupts quarantine. */
  readonly signal: AbortSignal
  /** Requests that the process exit so that its supervisor restarts it. */
  readonly onRestart: (why: string) => void
  /**
   * Called if the pod is terminating but this process missed the signal, which arrived before a handler was installed.
   */
  readonly onMissedShutdownSignal: () => void
}

/** The reason that this process may not run as a member now. */
export interface Quarantine {
  readonly phase: SlotPhase
  readonly reason: string
}

const rpcTimeoutMs = 2_000
/** How long startup waits for a leader to report this member's match index before continuing without it. */
const regressionTimeoutMs = 1_000
const cleanupIntervalMs = 10_000
const intentPollMs = 5_000
/** How long the status mentions a completed repair, so that the controller sees it. */
const repairReportMs = 60_000

export class ManagedPod {
  readonly #options: ManagedOptions
  readonly #signing: Signing
  readonly #client: PeerClient
  readonly #lifecycle: LifecycleClient
  readonly #formerMembers: FormerMembers
  readonly #staged: StagedRestores
  readonly #restoreHooks: RestoreHooks
  readonly #closed = new AbortController()
  /** Cached, so that a stalled disk does not delay the status. */
  #mayHoldOnlyCopy = false
  #volume: VolumeRecord | undefined
  #host: Host | undefined
  /** The reason that shutdown is delayed, or undefined before the termination signal. */
  #shutdownDelayReason: string | undefined
  #removed = false
  #repair: RepairStatus = { phase: 'healthy', damage: '', repairs: 0 }
  #lastRepair: { readonly damage: string; readonly atMs: number } | undefined

  constructor(options: ManagedOptions) {
    const { clock, tls, files, config, logger } = options.host
    this.#formerMembers = new FormerMembers(files, config.dataDir, logger)
    this.#staged = new StagedRestores(config.dataDir, options.host)
    this.#restoreHooks = {
      status: () => ({ stagedRestores: this.#staged.ids(), restoreFrom: options.restoreFrom }),
      retire: () => clock.setTimer(responseDelayMs, () => options.onRestart('a restore has replaced the cluster')),
    }
    this.#options = options
    this.#signing = { secret: options.secret, wallMs: () => clock.wallMs() }
    this.#client = new PeerClient({
      clock,
      tls,
      addressOf: (_host, url) => this.#host?.peers?.transport.addressOf(url),
    })
    this.#lifecycle = new LifecycleClient({ client: this.#client, signing: this.#signing, timeoutMs: rpcTimeoutMs })
  }

  /**
   * Waits until a member may run on this volume, then opens it without starting it.
   * @param initialQuarantine a reason for quarantine that the previous start found
   */
  async openMember(initialQuarantine?: Quarantine): Promise<Host> {
    this.#detectLostSignal().catch(this.#options.host.onFatal)
    let quarantine = initialQuarantine
    for (;;) {
      const { admission, recover } = await this.#inspectVolume(quarantine)
      quarantine = undefined
      const isNewMember = admission?.kind === 'permit' || admission?.kind === 'admitted'
      try {
        const host = await this.#open(admission, recover)
        // If the volume record was lost, only the log names the cluster.
        if (isReplaced(this.#options.replacedIds, host)) {
          await host.stop()
          continue
        }
        const reason = await this.#checkLogRegression(host)
        if (reason === undefined) {
          this.#tendVolume().catch(this.#options.host.onFatal)
          return host
        }
        await host.stop()
        quarantine = { phase: SlotPhase.CORRUPT, reason }
      } catch (error) {
        const phase = phaseAfterFailedOpen(error)
        if (isNewMember || phase === undefined) throw error
        quarantine = { phase, reason: errorMessage(error) }
        this.#options.host.logger.error('member data is unusable; staying outside the cluster', { error })
      } finally {
        await this.#removeStaged(admission)
      }
    }
  }

  /**
   * A snapshot that has failed to load is removed too. Loading it again would keep the pod in a crash loop, where no other backup
   * can be copied to it.
   */
  async #removeStaged(admission: Admission | undefined): Promise<void> {
    if (admission?.kind === 'permit' && admission.restore !== undefined && !this.#options.signal.aborted)
      await this.#staged.remove(admission.restore.id)
  }

  /** Inspects the volume and waits in quarantine for as long as necessary. */
  async #inspectVolume(
    initialQuarantine: Quarantine | undefined,
  ): Promise<{ admission: Admission | undefined; recover: boolean }> {
    const { files, config } = this.#options.host
    const directory = await lockDataDirectory(files, config.dataDir, '')
    try {
      for (let quarantine = initialQuarantine; ; ) {
        const volume = await this.#readVolumeRecord(directory)
        this.#volume = volume
        if (isReplaced(this.#options.replacedIds, volume)) {
          if (volume.beginning) await this.#formerMembers.discardFirstStart()
          // The cluster's ID gives the kept data the same name in every pod.
          await this.#setAside(volume.clusterId, false)
          quarantine = undefined
          continue
        }
        await this.#staged.refresh()
        quarantine ??= await this.#checkQuarantine(directory, volume)
        this.#mayHoldOnlyCopy = await this.#formerMembers.mayHoldOnlyCopy()
        if (quarantine === undefined) return { admission: undefined, recover: volume.recover !== '' }
        const admission = await this.#waitInQuarantine(quarantine, volume)
        // Data without a log and a volume record has an unknown origin.
        if (admission.kind === 'admitted') await this.#formerMembers.setAside(0n, false)
        if (admission.kind === 'permit' || admission.kind === 'admitted') return { admission, recover: false }
        if (admission.kind === 'removed') await this.#setAside(volume.memberId, admission.isByQuorum)
        else await this.#saveVolume({ ...volume, removed: false })
        quarantine = undefined
      }
    } finally {
      await directory.release()
    }
  }

  /**
   * Writes a new record if it is missing or damaged. A member loses nothing by that: its log holds its IDs, its peers
   * repeat the notice of a removal, and the volume ID matters only before its first start.
   */
  async #readVolumeRecord({ path }: DataDirectory): Promise<VolumeRecord> {
    const { files, entropy, logger } = this.#options.host
    const found = await readVolumeRecord(files, path).catch((error: unknown) => {
      if (!(error instanceof VolumeRecordDamaged) && !isBadSector(error)) throw error
      logger.warn('rewriting the damaged volume record', { error })
      return undefined
    })
    if (found !== undefined) return found
    const volume = newVolumeRecord(entropy, this.#options.slot)
    await writeVolumeRecord(files, path, volume)
    return volume
  }

  async #checkQuarantine(directory: DataDirectory, volume: VolumeRecord): Promise<Quarantine | undefined> {
    const { files, entropy } = this.#options.host
    if (volume.beginning) {
      await this.#formerMembers.discardFirstStart()
      await this.#saveVolume({ ...volume, beginning: false })
    }
    if (await Wal.exists(files, directory.wal)) {
      return volume.removed
        ? { phase: SlotPhase.REMOVED, reason: 'this member was notified of its removal' }
        : undefined
    }
    if (volume.removed) {
      // The data was moved aside, but the process exited before updating the volume record.
      await this.#saveVolume(newVolumeRecord(entropy, this.#options.slot))
    } else if (volume.clusterId !== 0n) {
      return { phase: SlotPhase.CORRUPT, reason: `the log of member ${hexId(volume.memberId)} is missing` }
    }
    return { phase: SlotPhase.AWAITING_ADMISSION, reason: 'the volume is empty' }
  }

  async #waitInQuarantine(quarantine: Quarantine, volume: VolumeRecord): Promise<Admission> {
    const { host, onRestart } = this.#options
    // A quarantined pod holds no data that the cluster needs, so it may exit once its ordinal is no longer desired.
    const intentPoll = host.clock.every(intentPollMs, () => {
      void this.#queryIntent().then((response) => {
        if (response !== undefined && response.intent !== 'restart') {
          onRestart(`this pod is no longer needed: ${response.intent}`)
        }
      }) // never rejects
    })
    return waitInQuarantine(this.#quarantineOptions(quarantine, volume)).finally(() => intentPoll.cancel())
  }

  #quarantineOptions({ phase, reason }: Quarantine, volume: VolumeRecord): QuarantineOptions {
    const { host, signal, peers } = this.#options
    const { config, clock, entropy, logger, tls } = host
    return {
      phase,
      reason,
      volume,
      mayHoldOnlyCopy: this.#mayHoldOnlyCopy,
      restore: this.#restoreHooks,
      version: config.serverVersion,
      advertisePeerUrls: config.advertisePeerUrls,
      listenPeerUrls: config.listenPeerUrls,
      findPeers: async () => [...new Set([...peers, ...(await findPeers(config.advertisePeerUrls))])],
      signing: this.#signing,
      tls,
      clock,
      entropy,
      logger,
      signal,
    }
  }

  /** Moves the member's data aside, and gives the volume a new ID. */
  async #setAside(id: bigint, isRemovedByQuorum: boolean): Promise<void> {
    await this.#formerMembers.setAside(id, isRemovedByQuorum)
    await this.#saveVolume(newVolumeRecord(this.#options.host.entropy, this.#options.slot))
  }

  async #saveVolume(volume: VolumeRecord): Promise<void> {
    const { files, config } = this.#options.host
    await writeVolumeRecord(files, config.dataDir, volume)
    this.#volume = volume
  }

  async #open(admission: Admission | undefined, recover: boolean): Promise<Host> {
    const { host: options, slot } = this.#options
    const restore = admission?.kind === 'permit' ? admission.restore : undefined
    const backup = restore ? () => this.#staged.open(restore.id, restore.minRevision) : this.#options.backup
    const config = {
      ...options.config,
      initialCluster: [{ name: slot, peerUrls: options.config.advertisePeerUrls }],
      initialClusterState: 'new' as const,
      join: [],
      forceNewCluster: recover && ('skipRevisions' as const),
      ...(admission?.kind === 'permit' ? { initialClusterToken: admission.token } : {}),
      ...(admission?.kind === 'admitted' ? { admitted: admission } : {}),
    }
    const volume = this.#volume ?? newVolumeRecord(options.entropy, slot)
    // The cleanup after an interrupted first start must delete only what that start has written.
    if (admission !== undefined && !(await this.#formerMembers.hasMemberData()))
      await this.#saveVolume({ ...volume, beginning: true })
    const opened = new AbortController()
    const host = await Host.open({
      ...options,
      config,
      backup: admission?.kind === 'permit' ? backup : undefined,
      bootstrapProblem: async () => undefined,
      lifecycle: this.#handlers(),
      onRemoved: () => this.#onRemoved(),
      onStatus: (status, condition) => {
        options.onStatus?.(status, condition)
        this.#onRepairStatus(status, volume, opened.signal)
      },
    }).finally(() => opened.abort())
    this.#host = host
    const { clusterId, memberId } = host
    const idsDiffer = volume.clusterId !== clusterId || volume.memberId !== memberId
    if (admission !== undefined || idsDiffer || volume.recover !== '') {
      await this.#saveVolume({ ...volume, clusterId, memberId, beginning: false, recover: '' })
    }
    return host
  }

  #onRepairStatus(status: RepairStatus, volume: VolumeRecord, opened: AbortSignal): void {
    const { clock, onFatal } = this.#options.host
    const { damage, repairs } = this.#repair
    this.#repair = status
    if (damage !== '' && status.repairs > repairs) this.#lastRepair = { damage, atMs: clock.monotonicMs() }
    if (damage !== '' || status.damage === '' || opened.aborted) return
    // A repair waits for the peers to connect, which they never do if they have removed this member.
    const options = this.#quarantineOptions({ phase: SlotPhase.DAMAGED, reason: status.damage }, volume)
    pollForAdmission(options, this.#client, opened).then(() => {
      if (!opened.aborted) this.#onRemoved()
    }, onFatal)
  }

  #handlers() {
    return lifecycleHandlers({
      signing: this.#signing,
      restore: this.#restoreHooks,
      self: () => this.#localStatus(),
      member: () => this.#host?.running,
      permit: () => Promise.reject(new RequestError('MembersChanged')),
      recover: async (memberId, code) => {
        const volume = this.#volume
        if (volume === undefined || memberId !== volume.memberId) throw new RequestError('MemberNotFound')
        if (this.#host?.hasLeader() === true) throw new RequestError('QuorumAtRisk')
        await this.#saveVolume({ ...volume, recover: code })
        this.#options.onRestart('to force a single-member cluster, as the operator requested')
      },
    })
  }

  #localStatus(): LocalPodStatus {
    const { slot, host } = this.#options
    const { volumeId = '', clusterId = 0n, memberId = 0n } = this.#volume ?? {}
    const last = this.#lastRepair
    const repairedDamage =
      last !== undefined && host.clock.monotonicMs() - last.atMs < repairReportMs ? last.damage : ''
    const identity = { slot, volumeId, clusterId, memberId, version: host.config.serverVersion }
    return {
      ...identity,
      ...this.#phase(),
      damage: this.#repair.damage,
      repairedDamage,
      mayHoldOnlyCopy: this.#mayHoldOnlyCopy || this.#mayDiffer,
      needsNewerLeader: this.#repair.obstacle === 'oldPeers',
    }
  }

  get #mayDiffer(): boolean {
    return this.#host !== undefined && mayDiffer(this.#host.condition.facts)
  }

  #phase(): Pick<LocalPodStatus, 'phase' | 'reason'> {
    if (this.#shutdownDelayReason !== undefined) return { phase: SlotPhase.LEAVING, reason: this.#shutdownDelayReason }
    if (this.#host === undefined || this.#host.condition.is('stateless'))
      return { phase: SlotPhase.STARTING, reason: '' }
    const { obstacle } = this.#repair
    // Without a leader no replacement is possible, and the operator may have to recover the quorum from this member.
    if (obstacle === undefined || !this.#host.hasLeader()) return { phase: SlotPhase.RUNNING, reason: '' }
    return {
      phase: this.#mayDiffer ? SlotPhase.RUNNING : phaseWhileRunning(obstacle),
      reason: `it cannot repair itself: ${describeObstacle(obstacle)}`,
    }
  }

  /**
   * Records the removal on the volume. The next start then asks a quorum to confirm the removal, instead of running as
   * a member that its peers would reject forever.
   */
  #onRemoved(): void {
    if (this.#removed || this.#volume === undefined) return
    this.#removed = true
    const { onFatal, onRemoved } = this.#options.host
    this.#saveVolume({ ...this.#volume, removed: true }).then(onRemoved, onFatal)
  }

  /**
   * Returns a description of the problem if a leader reports that this member acknowledged more entries than its log
   * now holds.
   */
  async #checkLogRegression(host: Host): Promise<string | undefined> {
    const { clock, logger } = this.#options.host
    const { lastIndex } = host.member.consensus.status()
    const others = host.cluster
      .members()
      .flatMap(({ id, peerUrls }) => (id === host.memberId ? [] : peerUrls.slice(0, 1)))
    const matchIndexes = others.map(async (url) => {
      try {
        const { clusterId, standing } = await this.#lifecycle.status(url)
        return clusterId === host.clusterId ? (standing.find(({ id }) => id === host.memberId)?.match ?? 0) : 0
      } catch (error) {
        logger.debug("failed to get this member's match index from a peer", { 'peer-url': url, error })
        return 0
      }
    })
    const timeout = new Promise<number>((resolve) => clock.setTimer(regressionTimeoutMs, () => resolve(0)))
    const acknowledgedIndex = Math.max(
      0,
      ...(await Promise.all(matchIndexes.map((match) => Promise.race([match, timeout])))),
    )
    if (acknowledgedIndex <= lastIndex) return undefined
    return `the log ends at index ${lastIndex}, but this member acknowledged index ${acknowledgedIndex}: an older copy of its volume was restored`
  }

  /** Looks for kept data, and deletes obsolete data while this pod is a healthy voter. */
  async #tendVolume(): Promise<void> {
    const { host, signal } = this.#options
    const tend = async (): Promise<void> => {
      const member = this.#host?.running
      if (member?.condition.is('healthy') && !member.isLearner && member.hasLeader()) {
        await this.#formerMembers.deleteObsolete((id) => member.machine.membership.isRemovedByQuorum(id))
        await this.#staged.deleteAbandoned()
      }
      this.#mayHoldOnlyCopy = await this.#formerMembers.mayHoldOnlyCopy()
    }
    const stopped = AbortSignal.any([signal, this.#closed.signal])
    while (!stopped.aborted) {
      await tend().catch((error: unknown) =>
        host.logger.warn('failed to check or delete the data of former members', { error }),
      )
      await sleep(host.clock, cleanupIntervalMs, stopped)
    }
  }

  /** Call after the termination signal. Resolves when the process may exit. */
  async delayShutdown(): Promise<'stop' | 'removed'> {
    this.#shutdownDelayReason = ''
    const { host, graceMs, leaveTimeoutMs } = this.#options
    await this.#host?.running?.leadership.stepDown()
    return waitUntilSafeToStop({
      clock: host.clock,
      logger: host.logger,
      graceMs,
      leaveTimeoutMs,
      queryIntent: async () => (await this.#queryIntent())?.intent,
      requestRestartPermit: () => this.#requestRestartPermit(),
      isRemoved: () => this.#removed,
      removeSelf: () => this.#removeSelf(),
      onWait: (why) => {
        this.#shutdownDelayReason = why
      },
    })
  }

  /**
   * Detects a missed termination signal. A container's first process ignores SIGTERM until it has installed a handler,
   * so a pod that is deleted just as it starts never sees the signal. This method polls the controller until the first
   * response, which states whether the pod is terminating.
   */
  async #detectLostSignal(): Promise<void> {
    const { host, controllerUrls, signal, onMissedShutdownSignal } = this.#options
    if (controllerUrls.length === 0) return
    while (!signal.aborted && this.#shutdownDelayReason === undefined) {
      const response = await this.#queryIntent()
      if (response !== undefined) {
        if (response.ending) onMissedShutdownSignal()
        return
      }
      await sleep(host.clock, intentPollMs)
    }
  }

  async #queryIntent(): Promise<IntentResponse | undefined> {
    const { slot, controllerUrls, host } = this.#options
    const memberId = this.#volume === undefined ? '' : hexId(this.#volume.memberId)
    for (const url of controllerUrls) {
      try {
        return await fetchIntent(url, { slot, memberId }, rpcTimeoutMs)
      } catch (error) {
        host.logger.debug('the controller did not respond', { url, error })
      }
    }
    return undefined
  }

  /** Requests a restart permit. A member without a leader serves no clients, so it need not wait. */
  async #requestRestartPermit(): Promise<string | undefined> {
    const member = this.#host?.running
    if (member === undefined || member.isLearner || !member.hasLeader()) return undefined
    const view = member.cluster.leaderView()
    if (view !== undefined) return member.leavePermits.requestRestart(member.memberId, view.voters)
    const leader = member.machine.membership.member(member.consensus.leader)
    const [url] = leader?.peerUrls ?? []
    if (url === undefined) return undefined
    try {
      const { granted, reason } = await this.#lifecycle.leave(url, member.memberId)
      return granted ? undefined : reason
    } catch (error) {
      this.#options.host.logger.debug('the leader did not respond', { 'peer-url': url, error })
      return 'the leader did not respond'
    }
  }

  async #removeSelf(): Promise<void> {
    const member = this.#host?.running
    if (member === undefined) return
    try {
      await member.cluster.changes.execute({ kind: MemberChangeKind.REMOVE, memberId: member.memberId })
    } catch (error) {
      this.#options.host.logger.warn('cannot remove this member now; it remains a voter', { error })
    }
  }

  close(): void {
    this.#closed.abort()
    this.#client.close()
  }
}
