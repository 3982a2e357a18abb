/** Each mutant removes one safety rule of the replica. See `../cluster/mutants.ts` for the mechanism. */
import { type Patch, patch } from '../../support/patch.ts'
import type { FaultName, ScenarioName } from './plan.ts'

export interface Mutant {
  readonly patches: readonly Patch[]
  /** The part of the sweep that is searched for a failing run. Without a fault, only runs without faults are tried. */
  readonly scenario: ScenarioName
  readonly fault?: { readonly name: FaultName; readonly at: string }
  /** The rules that the mutant is expected to violate. */
  readonly violates: RegExp
}

const twoWriters = /there is one writer|the revision never goes back|nothing acknowledged is lost/

export const mutants: Readonly<Record<string, Mutant>> = {
  // A watch resumes only after the last revision has been compared with the source's.
  'resume-without-comparing': {
    patches: [
      patch(
        'operations/follower/follower.ts',
        'await copy.checkHistory(source, true',
        'if (!BROKEN) await copy.checkHistory(source, true',
      ),
    ],
    scenario: 'restore',
    violates: /a replica holds one history/,
  },
  // Hashes are compared too, because a restored source may repeat the last write.
  'resume-without-hash': {
    patches: [patch('server/replica/follow/copier.ts', 'await checkSameHash(', 'if (!BROKEN) await checkSameHash(')],
    scenario: 'restore-unnoticed',
    violates: /a replica holds one history/,
  },
  'pin-never-released': {
    patches: [
      patch('state/mvcc/types/revision-pins.ts', 'else this.#pins.delete(', 'else if (!BROKEN) this.#pins.delete('),
    ],
    scenario: 'promote',
    violates: /queues drain/,
  },
  'bytes-are-no-progress': {
    patches: [patch('operations/follower/remote-member.ts', 'return 4 * ms', 'return BROKEN ? Infinity : 4 * ms')],
    scenario: 'backlog',
    violates: /a replica catches up on a slow link/,
  },
  'stalled-member-kept': {
    patches: [
      patch(
        'operations/follower/remote-cluster.ts',
        'member.connection.monitor(',
        'if (!BROKEN) member.connection.monitor(',
      ),
    ],
    scenario: 'stall',
    violates: /a stall costs no lease/,
  },
  'abandoned-write-sent': {
    patches: [
      patch('server/replica/write-router.ts', 'if (call?.canceled)', 'if (BROKEN) return; if (call?.canceled)'),
    ],
    scenario: 'abandon',
    violates: /nothing acknowledged is lost/,
  },
  'fenced-cluster-demoted': {
    patches: [patch('server/replica/follow/fence.ts', 'if (!isFenced(member))', 'if (BROKEN || !isFenced(member))')],
    scenario: 'fenced-feed',
    violates: twoWriters,
  },
  'compaction-not-held': {
    patches: [
      patch('server/replica/leader.ts', 'holdRevision: local.revision', 'holdRevision: BROKEN ? 0 : local.revision'),
    ],
    scenario: 'fenced-feed',
    violates: /a feed outlasts a compaction/,
  },
  // A linearizable read waits for the source's current revision.
  'read-without-source': {
    patches: [
      patch(
        'server/replica/replica.ts',
        'return this.#reads.catchUp()',
        'return BROKEN ? Promise.resolve() : this.#reads.catchUp()',
      ),
    ],
    scenario: 'promote',
    violates: /the revision never goes back/,
  },
  // A renewal is passed on only after a ReadIndex has shown that the cluster still follows.
  'renewal-without-read-index': {
    patches: [
      patch(
        'server/replica/follow/source-leases.ts',
        'await local.linearize()',
        'if (!BROKEN) await local.linearize()',
      ),
    ],
    scenario: 'retry',
    fault: { name: 'freeze-leader', at: 'propose FENCING' },
    violates: /no lease ends early/,
  },
  // Each attempt has its own fence ID.
  'one-fence-id': {
    patches: [
      patch('server/replica/follow/fence.ts', 'return fenceId + 1n', 'return BROKEN ? fenceId | 1n : fenceId + 1n'),
    ],
    scenario: 'retry',
    fault: { name: 'delay-request', at: 'Alarm DEACTIVATE' },
    violates: twoWriters,
  },
  // Any other CORRUPT alarm aborts an attempt.
  'other-fence-ignored': {
    patches: [
      patch('server/replica/follow/following.ts', 'if (others.length > 0) {', 'if (!BROKEN && others.length > 0) {'),
    ],
    scenario: 'rival',
    violates: twoWriters,
  },
  // A fence is lifted only after the abort has been committed.
  'fence-lifted-before-abort': {
    patches: [
      patch(
        'server/replica/follow/fence.ts',
        'state.phase === ReplicaPhase.FENCING ?',
        '!BROKEN && state.phase === ReplicaPhase.FENCING ?',
      ),
    ],
    scenario: 'promote',
    fault: { name: 'deafen-leader', at: 'propose PRIMARY' },
    violates: twoWriters,
  },
  'fence-never-lifted': {
    patches: [
      patch(
        'server/replica/follow/fence.ts',
        'await source.setFence(alarm.memberId, false)',
        'if (!BROKEN) await source.setFence(alarm.memberId, false)',
      ),
    ],
    scenario: 'promote',
    fault: { name: 'crash-leader', at: 'Alarm ACTIVATE' },
    violates: /no fence is left behind/,
  },
  'fence-not-guarded': {
    patches: [
      patch(
        'server/replica/follow/fence.ts',
        'if (isGuardingFormerSource(local.state))',
        'if (!BROKEN && isGuardingFormerSource(local.state))',
      ),
    ],
    scenario: 'disarm',
    violates: /the former source stays fenced/,
  },
}
