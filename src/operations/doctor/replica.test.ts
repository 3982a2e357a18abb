import assert from 'node:assert/strict'
import { test } from 'node:test'
import { replicaStatuses } from '../../../test/support/fixtures/replica-status.ts'
import { assessReplica } from './replica.ts'

/** Matches the findings that are not `ok`, one per line, as `severity: finding -> advice`. */
const expected: Readonly<Record<keyof typeof replicaStatuses, RegExp>> = {
  ordinary: /^$/,
  ready: /^$/,
  withClients: /^note: other clients use the source: 2 watch streams, 1 range request -> move them.*$/,
  uncounted: /^note: .* cannot be counted: etcd-2: HTTP 404 -> .*--ignore-clients$/,
  lagging: /^warning: the replica is 12\.5 s \(4000 revisions\) behind -> .*$/,
  disconnected: /^warning: .* from the source: connection refused -> .*--source-lost$/,
  sourceAlarm: /^warning: the source has alarms.*NOSPACE -> .*$/,
  differentHashes: /^critical: the data of the source differs at revision 99 -> .*$/,
  abortedPromotion: /^note: the last promotion failed: timed out.*$/,
  fencing: /^note: a promotion is in progress.*$/,
  diverged: /^critical: .* at revision 100: the source compacted revision 101 -> .*$/,
  fenced: /^$/,
  formerSourceStopped: /^note: .* -> .*replica forget$/,
  sourceUnfenced: /^warning: the lost source is not fenced.* -> .*replica forget --force$/,
  fencedByReplica: /^critical: a replica has fenced this cluster.*$/,
  fencedWhileFeeding: /^critical: a replica has fenced this cluster.*$/,
  formerSourceWritten: /^critical: the former source has 3 revisions after revision 90 .*$/,
  waitingForTarget: /^note: the feed is waiting for its target.*$/,
  feeding: /^$/,
  feedStopped: /^warning: the feed stopped: another client wrote revision 98 -> .*$/,
}

for (const [name, status] of Object.entries(replicaStatuses)) {
  test(`the findings describe a replica in the situation ${name}`, () => {
    const problems = assessReplica(status).filter(({ severity }) => severity !== 'ok')
    const lines = problems.map(({ severity, finding, advice }) => `${severity}: ${finding} -> ${advice}`)
    assert.match(lines.join('\n'), expected[name as keyof typeof expected])
  })
}

test('an ordinary cluster has no replica findings', () => {
  assert.deepEqual(assessReplica(replicaStatuses.ordinary), [])
})

test('a promotion is suggested only after the source has been unreachable for a minute', () => {
  const advise = (lagMs: number) => assessReplica({ ...replicaStatuses.disconnected, lagMs })[0]?.advice ?? ''
  assert.doesNotMatch(advise(59_000), /--source-lost/)
  assert.match(advise(60_000), /may still serve its clients.*--source-lost/)
})

test('a copy that waits for its own cluster does not blame the source', () => {
  const [finding] = assessReplica({ ...replicaStatuses.disconnected, error: 'raise the limit', blocked: true })
  assert.match(`${finding?.finding} -> ${finding?.advice}`, /raise the limit -> do so before the source compacts/)
})
