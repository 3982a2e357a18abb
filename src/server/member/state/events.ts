/** What the state machine reports, as data. A successful put, delete or transaction produces no event. */

import type { CommandRequest } from '../../../protocols/api/calls/member-port.ts'
import type { Reason } from '../../../rules/errors.ts'
import type { Lease } from '../../../state/lease/leases.ts'
import type { EngineFlush } from '../../../storage/engine/write-behind.ts'

/**
 * An effect of one entry. Events are emitted in order once their entry is fully applied: before the next entry, because
 * receivers read the state, and before any request of the batch completes. Only `confChanged` waits for the batch's last
 * entry, so that a member acts on the latest membership.
 */
export type ApplyEvent =
  /** The entry is the first of `term`. No entry of an earlier term follows. */
  | { readonly type: 'termStarted'; readonly term: number }
  | { readonly type: 'confChanged'; readonly changeId: bigint; readonly failed: Reason | undefined }
  | { readonly type: 'clusterVersionSet'; readonly from: string | undefined; readonly to: string }
  | { readonly type: 'downgradeChanged' }
  /** A member has announced its origin and its directory. It needs a reply if its records lack an update. */
  | { readonly type: 'announced'; readonly needsReply: boolean }
  | { readonly type: 'alarmsChanged' }
  | { readonly type: 'spaceAlarmRaised'; readonly memberId: bigint; readonly limit: string }
  | { readonly type: 'leaseGranted'; readonly lease: Lease }
  | { readonly type: 'leaseCheckpointed'; readonly lease: Lease }
  | { readonly type: 'leaseRevoked'; readonly id: bigint }
  /** The entry is about users, roles or tokens. */
  | { readonly type: 'authApplied'; readonly request: CommandRequest; readonly index: number }
  /** A replica has copied its source's users and roles. The tokens of `outdatedUsers` are no longer valid. */
  | { readonly type: 'usersReplaced'; readonly outdatedUsers: readonly string[] }
  | { readonly type: 'quotaChanged'; readonly prefix: string }
  /** A local request was applied, but fails with `NoSpace`. */
  | { readonly type: 'spaceExceeded'; readonly costBytes: number }
  | { readonly type: 'replicaStateChanged' }
  | { readonly type: 'sourceChangesCopied' }

/** A result of the engine's or the store's background work. */
export type StorageEvent =
  | { readonly type: 'flushed'; readonly index: number; readonly flush: EngineFlush }
  /** A compaction's rows are deleted from this member. */
  | { readonly type: 'compacted' }
  /** The engine's disk has failed, or a read has found damage. */
  | { readonly type: 'storageFailed'; readonly error: Error }
  | { readonly type: 'checkpointFailed'; readonly error: Error }
  | { readonly type: 'stopNotRecorded'; readonly reason: string }

export type StateEvent = ApplyEvent | StorageEvent
