import type { Role } from '../../consensus/raft/ready.ts'
import type { TimedWork } from './observer.ts'
import type { StateEvent } from './state/events.ts'

/** What a component reports to those built after it. `dispatch-event.ts` lists the receivers. */
export type MemberEvent =
  | StateEvent
  /** The state machine has taken a batch of entries. A long batch may still be in progress. */
  | { readonly type: 'batchApplied' }
  | { readonly type: 'proposalIdsDisabled' }
  | {
      readonly type: 'leaderChanged'
      readonly change: { readonly leader: bigint; readonly role: Role; readonly term: number }
    }
  /** The loop rejects all writes from now on, because of a disk failure or damage. */
  | { readonly type: 'writesStopped'; readonly error: Error }
  | { readonly type: 'compactionTimed'; readonly work: TimedWork; readonly seconds: number }

/** Delivers an event synchronously. */
export type Emit = (event: MemberEvent) => void
