/** The components on which a member's services are built. Each service picks the ones that it uses. */

import type { Log as RaftLog } from '../../consensus/raft/log.ts'
import type { Clock } from '../../platform/io/clock.ts'
import type { Entropy } from '../../platform/io/entropy.ts'
import type { Files } from '../../platform/io/files.ts'
import type { Logger } from '../../platform/telemetry/log.ts'
import type { Tracer } from '../../platform/telemetry/tracing.ts'
import type { MemberResources } from '../../protocols/api/calls/member-resources.ts'
import type { Engine } from '../../storage/engine/engine.ts'
import type { Wal } from '../../storage/wal/wal.ts'
import type { AccessConfig } from './access/access.ts'
import type { AskClientPort } from './availability/peer-survey.ts'
import type { BulkJobs } from './bulk/bulk-jobs.ts'
import type { StateCopies } from './bulk/state-copies.ts'
import type { MemberCondition } from './condition/member-condition.ts'
import type { DataDirectory } from './directory/data-directory.ts'
import type { OwnDirectory } from './identity/own-directory.ts'
import type { Consensus } from './loop/consensus.ts'
import type { Proposals } from './loop/proposals.ts'
import type { LinearizableReads } from './loop/reads.ts'
import type { TransferPace } from './loop/transfer-pace.ts'
import type { MemberConfig } from './member-config.ts'
import type { MemberObserver } from './observer.ts'
import type { PeerLink } from './peers/peer-link.ts'
import type { QuotaEnforcer } from './prefix-quota/quota-enforcer.ts'
import type { RegionsPort } from './regions-port.ts'
import type { VerifyFiles } from './scrub/verify-files.ts'
import type { MemoryBudget } from './space/memory-budget.ts'
import type { MemoryGuard } from './space/memory-guard.ts'
import type { StorageConfig } from './start-options.ts'
import type { StateMachine } from './state/state-machine.ts'
import type { LogTruncator } from './truncation/log-truncator.ts'

/** The member takes ownership of these components, and closes them. */
export interface MemberParts {
  readonly config: MemberConfig & StorageConfig
  readonly directory: DataDirectory
  readonly memberId: bigint
  readonly clusterId: bigint
  readonly ownDirectory: OwnDirectory
  readonly clock: Clock
  readonly entropy: Entropy
  readonly files: Files
  /** Replaces `clock` for lease expiry, so that a test can skip time without causing timeouts. */
  readonly leaseClock?: Clock | undefined
  /** Replaces the scrubber's worker thread. */
  readonly verifyFiles?: VerifyFiles | undefined
  readonly logger: Logger
  readonly resources: MemberResources
  /** Shared with the members that replace this one, and closed by the host. */
  readonly bulkJobs: BulkJobs
  readonly copies: StateCopies
  readonly memoryBudget: MemoryBudget
  readonly memory: MemoryGuard
  readonly quotaEnforcer: QuotaEnforcer
  readonly engine: Engine
  readonly log: Wal
  readonly raftLog: RaftLog
  readonly condition: MemberCondition
  readonly machine: StateMachine
  readonly consensus: Consensus
  readonly proposals: Proposals
  readonly reads: LinearizableReads
  readonly transferPace: TransferPace
  readonly truncator: LogTruncator
  readonly peers: PeerLink
  /** Undefined if the members have no client ports. */
  readonly askClientPort?: AskClientPort | undefined
  /** Set only with `--enable-c-raft`. */
  readonly regions?: RegionsPort | undefined
  readonly access: AccessConfig
  readonly observe?: MemberObserver | undefined
  /** Undefined if tracing is disabled. */
  readonly tracer?: Tracer | undefined
  /** Called when this member is removed from the cluster. */
  readonly onRemoved: () => void
  /** Called on an error that requires the process to stop. */
  readonly onFatal: (error: unknown) => void
}
