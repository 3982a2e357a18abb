import { AlarmTypeName, type FastPathStatus } from '../../generated/etcdserverpb/maintenance.ts'
import { ReplicaPhase } from '../../generated/keelson/replica.ts'
import type { Alarm, Call, HashKv, MaintenancePort, StatusInfo } from '../../protocols/api/calls/member-port.ts'
import { RequestError } from '../../rules/errors.ts'
import { ifAssigned } from '../../state/cluster/origin.ts'
import { lowestClusterVersion } from '../../state/cluster/versions.ts'
import type { BackgroundTasks } from './background/background-tasks.ts'
import { fastPathStatus } from './loop/fast-path-report.ts'
import type { MemberParts } from './member-parts.ts'
import type { VersionMonitor } from './members/version-monitor.ts'
import type { PlacementLoop } from './placement/placement-loop.ts'

type MaintenanceParts = Pick<
  MemberParts,
  'config' | 'memberId' | 'clock' | 'machine' | 'consensus' | 'regions' | 'condition'
>

export class Maintenance implements MaintenancePort {
  readonly #parts: MaintenanceParts
  readonly #background: BackgroundTasks
  readonly #placement: PlacementLoop
  readonly #versions: VersionMonitor

  constructor(
    parts: MaintenanceParts,
    background: BackgroundTasks,
    placement: PlacementLoop,
    versions: VersionMonitor,
  ) {
    this.#parts = parts
    this.#background = background
    this.#placement = placement
    this.#versions = versions
  }

  get isLearner(): boolean {
    const { machine, memberId } = this.#parts
    return machine.membership.member(memberId)?.isLearner ?? false
  }

  get #isDiverged(): boolean {
    return this.#parts.machine.membership.replica.phase === ReplicaPhase.DIVERGED
  }

  get isSuperseded(): boolean {
    return this.#parts.machine.alarms.isSuperseded
  }

  alarms(): readonly Alarm[] {
    return this.#parts.machine.alarms.list()
  }

  status(): StatusInfo {
    const { config, consensus, machine, condition } = this.#parts
    const { leader, commit, term } = consensus.status()
    const errors = leader === 0n ? ['etcdserver: no leader'] : []
    for (const { memberId, alarm } of this.alarms()) {
      const name = AlarmTypeName[alarm]
      // Protobuf's text format, which omits zero-valued fields.
      errors.push(memberId === 0n ? `alarm:${name}` : `memberID:${memberId} alarm:${name}`)
    }
    for (const reason of condition.errors) errors.push(new RequestError(reason).message)
    if (consensus.disk.isStalled && !condition.is('diskFailed') && !condition.is('stalled'))
      errors.push(new RequestError('DiskStalled').message)
    if (this.#isDiverged) errors.push(new RequestError('ReplicaDiverged').message)
    this.#background.refreshSizes()
    const { sizes } = this.#background
    return {
      version: config.serverVersion,
      storageVersion: this.storageVersion() ?? '',
      dbSize: sizes.totalBytes,
      dbSizeInUse: sizes.liveBytes,
      dbSizeQuota: config.quotaBackendBytes,
      leader,
      raftIndex: commit,
      raftTerm: term,
      raftAppliedIndex: machine.appliedIndex,
      isLearner: this.isLearner,
      errors,
      earlyCommit: this.hasEarlyCommit,
      fastPath: this.fastPath(),
      origin: ifAssigned(machine.membership.origin),
      downgrade: machine.membership.downgrade,
    }
  }

  get hasEarlyCommit(): boolean {
    return this.#parts.config.earlyCommit
  }

  fastPath(): FastPathStatus | undefined {
    const { consensus, machine } = this.#parts
    return fastPathStatus(consensus.fastStatus(), machine.appliedProposals.idsEnabled)
  }

  async hash(): Promise<number> {
    if (this.#isDiverged) throw new RequestError('ReplicaDiverged')
    return this.#background.fullScans.hash()
  }

  /** A diverged replica hashes only a revision that the caller names, because it does not have the current one. */
  async hashKv(revision: number): Promise<HashKv> {
    if (this.#isDiverged && revision === 0) throw new RequestError('ReplicaDiverged')
    return this.#background.fullScans.hashKv(revision)
  }

  async defragment(): Promise<void> {
    await this.#background.fullScans.defragment()
    this.#background.refreshSizes()
  }

  /** A diverged replica has no snapshot, because a backup job would store its outdated copy as a current backup. */
  async snapshot(): ReturnType<MaintenancePort['snapshot']> {
    if (this.#isDiverged) throw new RequestError('ReplicaDiverged')
    // An archiver or a replica goes on to watch from the snapshot's revision.
    const onProgress = this.#background.fit.watched.onSnapshot()
    return this.#background.fullScans.snapshot(this.storageVersion() ?? '', onProgress)
  }

  moveLeader(target: bigint, call: Call): Promise<void> {
    const leftMs = (call.deadlineMs ?? Number.POSITIVE_INFINITY) - this.#parts.clock.monotonicMs()
    return this.#placement.moveLeader(target, leftMs)
  }

  storageVersion(): string | undefined {
    const { version } = this.#parts.machine.membership
    return version === lowestClusterVersion ? undefined : version
  }

  async downgrade(action: 'validate' | 'enable' | 'cancel', version: string): Promise<string> {
    if (action !== 'cancel' && this.#parts.machine.quotas.size > 0) throw new RequestError('DowngradeWithQuotas')
    return this.#versions.downgrade(action, version)
  }

  /** On the leader, raises the cluster's protocol level. Returns false if some member may not support the level. */
  raiseProtocolLevel(level: number): Promise<boolean> {
    return this.#versions.raiseLevel(level)
  }
}
