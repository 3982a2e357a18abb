/** Measurement hooks of a running member. Each call covers one batch or operation, never a single request. */
import type { SpanParent } from '../../platform/telemetry/tracing.ts'

/**
 * Operations whose duration is reported.
 *
 * - `queue`: the oldest proposal of a batch, from its arrival until the Raft core accepts it
 * - `append`: entries and hard state, from the core to the disk, including the wait for the previous write
 * - `commit`: a batch of proposals on the leader, its own or a follower's, from the core until commit
 * - `fastCommit`: a follower's fast proposal, from its arrival at this leader until commit
 * - `apply`: a batch of committed entries, including waits for evicted values
 * - `mark`: writing a snapshot marker, the point in the log from which a restart replays. etcd calls it a snapshot.
 * - `backup`: reading a copy of the state for a client
 * - `stateSync`, `stateSave`: syncing a received snapshot, and receiving it as a whole
 */
export type TimedWork =
  | 'queue'
  | 'append'
  | 'commit'
  | 'fastCommit'
  | 'apply'
  | 'mark'
  | 'defragment'
  | 'backup'
  | 'hash'
  | 'hashAtRevision'
  | 'compactIndexSlice'
  | 'compactRowsSlice'
  | 'compaction'
  | 'stateSync'
  | 'stateSave'

/**
 * Operations that are measured elsewhere, and for which a trace provides an exemplar.
 *
 * - `fsync`: one WAL write
 * - `commit`, `apply`: as in `TimedWork`
 * - `engineWrite`: one write of applied state to the engine
 */
export type TracedWork = 'fsync' | 'commit' | 'apply' | 'engineWrite'

export interface MemberObserver {
  onWork(work: TimedWork, seconds: number): void
  /** Reports the number of entries in one apply batch. */
  onApplyBatch(entries: number): void
  onLeaseGranted(ttlSeconds: number): void
  onTraced(work: TracedWork, seconds: number, span: SpanParent): void
}
