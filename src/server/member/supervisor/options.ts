import type { CallOf, CallRoutes } from '../../../consensus/peer/calls.ts'
import type { PeerTransport } from '../../../consensus/peer/transport.ts'
import type { FileReader } from '../../../platform/io/files.ts'
import type { MemberResources } from '../../../protocols/api/calls/member-resources.ts'
import type { BulkJobs } from '../bulk/bulk-jobs.ts'
import type { StartJob } from '../bulk/jobs.ts'
import type { StateCopies } from '../bulk/state-copies.ts'
import type { MemberCondition } from '../condition/member-condition.ts'
import type { LockedDataDirectory } from '../directory/data-directory.ts'
import type { OpenMemberOptions } from '../open-member.ts'
import type { RepairStatus } from '../repair/status.ts'
import type { StartConfig, StartSources } from '../start/prepare-start.ts'
import type { PeerObserver } from './peers.ts'

export interface HostConfig extends StartConfig {
  readonly dataDir: string
  /** If empty, the WAL is inside the data directory. */
  readonly walDir: string
  readonly autoRepair: boolean
}

export interface HostOptions
  extends Omit<OpenMemberOptions, 'directory' | 'peers' | 'config' | 'condition' | 'resources' | 'copies' | 'bulkJobs'>,
    StartSources {
  readonly config: OpenMemberOptions['config'] & HostConfig
  readonly observePeers: PeerObserver
  /** Tests whether a read error has passed, without the page cache. Defaults to `files`. */
  readonly deviceReader?: FileReader
  /** Defaults to a worker thread for each job. */
  readonly startBulkJob?: StartJob
  /** The controller's calls, which only a managed pod serves. */
  readonly lifecycle?: CallRoutes<CallOf<'lifecycle'>> | undefined
  readonly accessCalls?: CallRoutes<CallOf<'access'>> | undefined
  /** The calls of other members' consoles and Clients services. */
  readonly serviceCalls?: CallRoutes<CallOf<'console' | 'clients'>> | undefined
  /** The member is about to be replaced. Watch streams carry over; other streams have to be closed. */
  readonly onReplaced: () => void
  /** The condition or the progress of a repair may have changed. Also called while `Host.open` is pending. */
  readonly onStatus?: ((status: RepairStatus, condition: MemberCondition) => void) | undefined
  /** True if a controller could replace this member now. Without it, the wait for an unreadable log has no end. */
  readonly canBeReplaced?: (() => Promise<boolean>) | undefined
  /** Serves the controller while the log is unreadable, because a silent pod blocks a restore. */
  readonly createInterimTransport?: (() => PeerTransport<never>) | undefined
  /** Frees the peer addresses, if the caller has reserved them. */
  readonly releasePeerPorts?: (() => void) | undefined
  /** Interrupts the wait for a volume or a repair, which makes `Host.open` reject. */
  readonly signal?: AbortSignal | undefined
}

export interface SupervisorOptions extends HostOptions {
  readonly directory: LockedDataDirectory
  readonly resources: MemberResources
  readonly copies: StateCopies
  readonly bulkJobs: BulkJobs
}
