/** Faults that end a lease early or late, block a renewal, or report a revoked lease. */
import { type Mutant, mutate } from './mutate.ts'

const leases = 'server/member/leases'

// biome-ignore format: one row per fault
export const leaseMutants: readonly Mutant[] = [
  ...mutate(`${leases}/deadline-transfer.ts`, {
    'times skip an intermediate leader': ['this.#tenure.term !== term + 1', 'this.#tenure.term <= term'],
    'the second primary of a term accepts times': [' || !this.#tenure.isFirstOfTerm', ''],
    'times apply to a later snapshot': [' || appliedIndex < this.#baseIndex', ''],
    'times apply to a lease that was granted again': ['machine.leases.wasGrantedBy(id, appliedIndex)', 'true'],
    'a lagging successor loses the times': ['await catchUp()', ''],
    'a stopping member does not wait for its calls': ['this.#senders > 0 || ', ''],
    'a stopping member does not wait for its successor': [' || this.#expectsSuccessor', ''],
  }),
  ...mutate('state/lease/expiry.ts', {
    'a transferred time undoes a renewal': [' || entry.isRenewed', ''],
    'a transferred lease has no minimum': ['Math.max(remainingMs, shortenedMinMs)', 'remainingMs'],
    'a late time lengthens a lease': [' || entry.expiresMs <= expiresMs', ''],
    'a shortened lease expires at its old deadline': ['this.#heap.move(entry, expiresMs)', ''],
  }, `src/${leases}/deadline-transfer.test.ts`),
  ...mutate(`${leases}/member-leases.ts`, {
    'a leader overlooks what its followers have committed': ['consensus.status().commit', '0'],
    'a leader overlooks what other regions have committed': ['regions?.visibleIndex ?? 0', '0'],
    'every TTL query waits for a stalled leader': ['withKeys ? visibleIndex()', 'true ? visibleIndex()'],
    'the list is stale': [' ?? this.#tryToCatchUp()', ''],
    'a deposed leader waits for its disk': ['leadership.untilLeaderChanges(confirmLeader(options))', 'confirmLeader(options)'],
  }),
  ...mutate(`${leases}/lease-calls.ts`, { 'a stalled leader fails a renewal': ["'DiskStalled', ", ''] }, `src/${leases}/member-leases.test.ts`),
  ...mutate('server/member/loop/reads.ts', { 'a quorum check waits for other reads': ['quorumOnly ? this', 'false ? this'] }),
  ...mutate('consensus/raft/reads.ts', { 'a quorum check waits for offers': ['isQuorumCheck(read.context)', 'false'] }, 'test/raft/early-commit.test.ts'),
]
