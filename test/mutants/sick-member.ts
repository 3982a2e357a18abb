/** Faults that break the rules of docs/guides/sick-member.md. `test/sim/cluster/sick` has those that need a cluster. */
import { type Mutant, mutate } from './mutate.ts'

const availability = 'server/member/availability'

// biome-ignore format: one row per fault
export const sickMemberMutants: readonly Mutant[] = [
  ...mutate('server/member/loop/proposer.ts', { 'sick member: a write that awaits its resend is retryable': ['!mayTakeEffect(each)', 'true'] }, 'src/server/member/loop/resend.test.ts'),
  ...mutate('protocols/api/calls/outage.ts', { 'sick member: a step of a call is retryable': ['call.isInner || ', ''] }),
  ...mutate('server/app/client-dismissal.ts', {
    'sick member: local readers lose their connections': ['selects: isStranded', 'selects: () => true'],
    'sick member: a slow member closes idle connections': ['isUrgent: false', 'isUrgent: true'],
  }),
  ...mutate(`${availability}/detector.ts`, {
    'sick member: an election counts as isolation': ['this.#options.isQuorum(mayRun)', 'true'],
    'sick member: a second failed peer counts as isolation': ['isQuorum(mayRun)', 'isQuorum(silent)'],
    'sick member: the first peer to serve after an election is evidence': ['  evidence: 1,', '  evidence: 0.3,'],
    'sick member: heartbeats are no evidence': ['if (hasHeartbeat)', 'if (false)'],
    'sick member: a relapse costs nothing': ['this.#outages - 1', '0'],
    'sick member: all members can be unready at once': ['peers.length === 0 ||', 'true ||'],
  }),
  ...mutate(`${availability}/detector.ts`, {
    'sick member: a brief outage counts as lasting': ['  lasting: 3,', '  lasting: 0,'],
    'sick member: an isolated member closes connections early': ['lastingWithoutEvidence: 6', 'lastingWithoutEvidence: 3'],
  }),
  ...mutate(`${availability}/monitor.ts`, {
    'sick member: an exited peer stays exited': ['this.#exitedMs.delete(id)', 'void id'],
    'sick member: the readiness budget never runs out': [' || this.#readiness.isSpent', ''],
    'sick member: a member without a quorum says that it serves': ['this.#hasQuorum && ', ''],
  }),
  ...mutate(`${availability}/peer-survey.ts`, {
    'sick member: a sick peer counts as ready': [' && !isSick', ''],
    'sick member: a response of a client port stays evidence': ['this.#clientPortStates.delete(id)', 'void id'],
  }),
  ...mutate('protocols/api/calls/watch-failover.ts', {
    'sick member: a watch ends without its progress': [' && this.#streams.get(stream)?.reportPositions()', ''],
    'sick member: a watch moves without a report of the peers': ['?? Number.POSITIVE_INFINITY', '?? 1'],
    'sick member: the watch of any client ends': ['!isGoClient(stream)', 'false'],
  }),
  ...mutate('state/mvcc/watch/watcher.ts', { 'sick member: the last progress skips unsent events': [': this.next - 1', ': publishedRevision'] }, 'src/protocols/api/calls/watch-failover.test.ts'),
  ...mutate('state/mvcc/watch/watch-stream.ts', {
    'sick member: a plain watch gets a progress notification': ["!watcher.progressNotify || watcher.status", 'watcher.status'],
    'sick member: a watch moves although the peers have compacted': ['Math.max(oldestRevision, host.compactRevision)', 'host.compactRevision'],
    'sick member: a moved watch gets an event from before its creation': ['known === 0 && host.mayHaveChanged(watcher)', 'false'],
  }, 'src/protocols/api/calls/watch-failover.test.ts'),
  ...mutate('protocols/api/locks/queue-cleanup.ts', { 'sick member: a key is deleted late although a member may not claim it': ['isSafe === true', 'true'] }),
  ...mutate(`${availability}/readiness-budget.ts`, { 'sick member: a slow member is never ready': ['this.#unreadyMs >= unreadyMsMax', 'false'] }, `src/${availability}/detector.test.ts`),
]
