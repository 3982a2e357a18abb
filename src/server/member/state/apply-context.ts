import type { ConfChange, ConfState } from '../../../consensus/raft/conf-state.ts'
import type { Span } from '../../../platform/telemetry/tracing.ts'
import type { RequestError } from '../../../rules/errors.ts'
import type { Excess } from '../../../state/mvcc/types/requests.ts'
import type { PendingRequest } from '../loop/proposals.ts'
import type { EntrySpans } from '../tracing/entry-spans.ts'
import type { CommandKind } from './command-table.ts'

/** What applying needs to know from a running member. A log that is replayed offline has no context. */
export interface ApplyContext {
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
  exceedsSpaceQuota(costBytes: number): boolean
  /** Returns the error for a local request that the quota of a prefix has rejected. */
  rejectExcess(excess: Excess): RequestError
  /** Set only if tracing is enabled. */
  readonly spans?: Pick<EntrySpans, 'onCommand' | 'onDispatch' | 'onDispatched'> | undefined
}

export interface ApplyMetrics {
  onBackendCommit(seconds: number): void
  /** Called after a command is applied or rejected. `span` is set if the command is traced. */
  onApplied(kind: CommandKind, ok: boolean, seconds: number, span: Span | undefined): void
}
