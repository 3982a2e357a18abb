/** The callbacks through which the state machine reaches the rest of the member. */
import type { Reason, RequestError } from '../../../base/errors.ts'
import type { ConfChange, ConfState } from '../../../consensus/raft/conf-state.ts'
import type { Span } from '../../../platform/telemetry/tracing.ts'
import type { CommandRequest } from '../../../protocols/api/member-port.ts'
import type { Lease } from '../../../state/lease/leases.ts'
import type { Excess } from '../../../state/mvcc/usage-tracker.ts'
import type { PendingRequest } from '../loop/proposals.ts'
import type { EntrySpans } from '../tracing/entry-spans.ts'
import type { CommandKind } from './command-table.ts'

export interface StateMachineHooks {
  /**
   * Removes and returns the local request that is waiting for the entry with these bytes. `epoch` is the entry's index
   * if proposal ids are enabled, otherwise 0.
   */
  take(data: Buffer, epoch: number): PendingRequest | undefined
  /** Applies a configuration change to the Raft core and returns the new configuration. */
  applyConfChange(change: ConfChange): ConfState
  /**
   * True if a request that grew the store must return `NoSpace` even though it was applied, because it exceeded the
   * quota.
   */
  overQuota(costBytes: number): boolean
  /** Returns the error for a local request that the quota of a prefix has rejected. */
  onQuotaExceeded(excess: Excess): RequestError
  /** Called after the quota of a prefix is set or removed. */
  onQuotaChanged(prefix: string): void
  /** Called after the first entry of `term` is applied. No entry of an earlier term follows. */
  onTerm(term: number): void
  onLeaseGranted(lease: Lease): void
  onLeaseCheckpoint?(lease: Lease): void
  onLeaseRevoked(id: bigint): void
  /** Called when a configuration change is applied, or rejected at apply time. */
  onConfChange(changeId: bigint, failed: Reason | undefined): void
  onClusterVersion(change: { readonly from: string | undefined; readonly to: string }): void
  /** Called when a downgrade starts or ends. */
  onDowngrade(): void
  /** Called after a command about users, roles or tokens is applied. `index` is its entry's index. */
  onAuthApplied(request: CommandRequest, index: number): void
  /**
   * Called after a replica has copied the source cluster's users and roles, with the users whose tokens are no longer
   * valid.
   */
  onUsersReplaced(outdatedUsers: readonly string[]): void
  /** Called after the replica state has changed. */
  onReplicaState(): void
  /** Called after a replica has applied changes from its source cluster. */
  onCopied(): void
  /** Called once a compaction's rows are deleted from this member. */
  onCompacted(): void
  /** Called when the engine's disk fails. Nothing more is written to it, and the log must not be truncated. */
  onDiskFailure(error: Error): void
  /** Called when an index checkpoint could not be written, which makes the next start slower. */
  onCheckpointFailed(error: Error): void
  /** The engine could not record a clean stop, so the next start counts the rows. */
  onStopNotRecorded?(reason: string): void
  onBackendCommit(seconds: number): void
  /** Called after a command is applied or rejected. `span` is set if the command is traced. */
  onApplied(kind: CommandKind, ok: boolean, seconds: number, span: Span | undefined): void
  /** Set only if tracing is enabled. */
  readonly spans?: Pick<EntrySpans, 'onCommand' | 'dispatch' | 'onFlushed'> | undefined
}
