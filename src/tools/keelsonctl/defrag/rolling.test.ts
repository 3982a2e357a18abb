import assert from 'node:assert/strict'
import { test } from 'node:test'
import { clusterOf, type SeenMember } from '../../../../test/support/fixtures/cluster-view.ts'
import { nextStep, type Step } from './rolling.ts'

// The first member is the leader.
const [a, b, c]: readonly [SeenMember, SeenMember, SeenMember] = [{ name: 'a' }, { name: 'b' }, { name: 'c' }]
const preferred = 'keelson_leader_priority_info{priority="2"} 1\n'
const slow = 'keelson_member_sick_count{condition="slow",cause="disk"} 1\n'
const nobody = { status: { leader: 0n } }

const rows: readonly { name: string; members: readonly SeenMember[]; done?: readonly bigint[]; want: string }[] = [
  { name: 'a follower goes first', members: [a, b, c], want: 'defragment b' },
  { name: 'the other follower goes next', members: [a, b, c], done: [2n], want: 'defragment c' },
  {
    name: 'the leader transfers leadership before it is defragmented',
    members: [a, b, c],
    done: [2n, 3n],
    want: 'moveLeader a to b',
  },
  {
    name: 'a slow member does not take over, even if it is preferred',
    members: [a, { ...b, metrics: preferred + slow }, c],
    done: [2n, 3n],
    want: 'moveLeader a to c',
  },
  {
    name: 'the preferred member leads in the end',
    members: [a, b, { ...c, metrics: preferred }],
    done: [1n, 2n, 3n],
    want: 'moveLeader a to c',
  },
  { name: 'all members are done', members: [a, b, c], done: [1n, 2n, 3n], want: 'done' },
  { name: 'a single member does not transfer leadership', members: [a], want: 'defragment a' },
  {
    name: 'a single voter with a learner does not transfer leadership',
    members: [a, { name: 'l', learner: true, down: true }],
    want: 'defragment a',
  },
  {
    name: 'a member is down',
    members: [a, b, { name: 'c', down: true }],
    want: 'wait: c does not respond: connect ECONNREFUSED',
  },
  {
    name: 'the last member has not recovered yet',
    members: [a, b, { ...c, ...nobody }],
    done: [1n, 2n, 3n],
    want: 'wait: c has no leader',
  },
  {
    name: 'two leaders',
    members: [a, { name: 'b', status: { leader: 2n } }, c],
    want: 'wait: b follows a different leader than a',
  },
  {
    name: 'a member has nearly caught up',
    members: [a, { name: 'b', status: { raftAppliedIndex: 1 } }],
    want: 'defragment b',
  },
  {
    name: 'a member has not caught up',
    members: [{ name: 'a', status: { raftIndex: 5000, raftAppliedIndex: 5000 } }, b],
    want: 'wait: b is 1000 entries behind or more',
  },
  {
    name: 'an address that several members share',
    members: [a, { name: 'b', status: { header: { clusterId: 1n, memberId: 3n, revision: 1, raftTerm: 1 } } }],
    want: 'wait: http://10.0.0.2:2379 is served by a member other than b',
  },
]

function textOf(step: Step): string {
  switch (step.kind) {
    case 'wait':
      return `wait: ${step.reason}`
    case 'defragment':
      return `defragment ${step.view.member.name}`
    case 'moveLeader':
      return `moveLeader ${step.from.member.name} to ${step.to.member.name}`
    case 'done':
      return 'done'
  }
}

for (const { name, members, done = [], want } of rows) {
  test(`defrag --rolling: ${name}`, () => assert.equal(textOf(nextStep(clusterOf(members), new Set(done))), want))
}
