import assert from 'node:assert/strict'
import { test } from 'node:test'
import { encodeVersion } from './protocol-level.ts'
import { allRunVersion, checkDowngrade, isCompatibleWithCluster, parseVersion, planClusterVersion } from './versions.ts'

const decisions = [
  { name: 'a new cluster uses the version of its oldest member', members: ['3.7.1', '3.6.4', '3.7.0'], want: '3.6.0' },
  { name: "falls back to 3.0.0 while a member's version is unknown", members: ['3.7.1', undefined], want: '3.0.0' },
  {
    name: 'is raised once all member versions are known',
    cluster: '3.0.0',
    members: ['3.7.1', '3.7.0'],
    want: '3.7.0',
  },
  { name: 'is raised when the last old member is gone', cluster: '3.6.0', members: ['3.7.1', '3.7.1'], want: '3.7.0' },
  { name: 'is not raised while a member is old', cluster: '3.6.0', members: ['3.7.1', '3.6.9'], want: undefined },
  {
    name: "is not raised while a member's version is unknown",
    cluster: '3.6.0',
    members: ['3.7.1', undefined],
    want: undefined,
  },
  { name: 'is never lowered by an old member', cluster: '3.7.0', members: ['3.7.1', '3.6.9'], want: undefined },
  { name: 'does not move to another major version', cluster: '3.7.0', members: ['4.0.0'], want: undefined },
  { name: 'treats an unparsable version as unknown', cluster: '3.6.0', members: ['3.7.1', 'seven'], want: undefined },
  { name: 'is lowered by a downgrade', cluster: '3.7.0', members: ['3.7.1', '3.7.0'], to: '3.6.0', want: '3.6.0' },
  {
    name: 'does not change again during a downgrade',
    cluster: '3.6.0',
    members: ['3.7.1', '3.6.0'],
    to: '3.6.0',
    want: undefined,
  },
  {
    name: 'is not downgraded by two minor versions',
    cluster: '3.7.0',
    members: ['3.7.1'],
    to: '3.5.0',
    want: undefined,
  },
  {
    name: "is not downgraded while a member's version is unknown",
    cluster: '3.7.0',
    members: [undefined],
    to: '3.6.0',
    want: undefined,
  },
  {
    name: 'the protocol level skips those below the needed one',
    members: ['3.7.1 of a later release (rules 3)', '3.7.1 of a later release (rules 2)'],
    want: '3.7.0',
  },
  {
    name: 'the protocol level is not raised while a member supports none',
    cluster: '3.7.0',
    members: ['3.7.1 of a later release (rules 3)', '3.7.1'],
    want: undefined,
  },
  {
    name: 'the protocol level is not raised while a member has not reported its version',
    cluster: '3.7.0',
    members: ['3.7.1 of a later release (rules 3)', undefined],
    want: undefined,
  },
  {
    name: 'the protocol level is raised once all members support it',
    cluster: '3.7.0',
    members: ['3.7.1 of a later release (rules 3)', '3.7.2 of a later release (rules 3)'],
    want: '3.7.0 of a later release (rules 3)',
  },
  {
    name: 'the protocol level is not raised beyond what is needed',
    cluster: '3.7.0',
    members: ['3.7.1 of a later release (rules 3)'],
    neededLevel: 2,
    want: '3.7.0 of a later release (rules 2)',
  },
  {
    name: 'the protocol level is not lowered when less is needed',
    cluster: '3.7.0 of a later release (rules 3)',
    members: ['3.7.1 of a later release (rules 3)'],
    neededLevel: 2,
    want: undefined,
  },
  {
    name: 'the protocol level is not lowered by an old member',
    cluster: '3.7.0 of a later release (rules 2)',
    members: ['3.7.1 of a later release (rules 1)'],
    want: undefined,
  },
  {
    name: 'a downgrade keeps the protocol level',
    cluster: '3.7.0 of a later release (rules 1)',
    members: ['3.7.1 of a later release (rules 1)'],
    to: '3.6.0',
    want: '3.6.0 of a later release (rules 1)',
  },
  {
    name: 'the protocol level that a leader of 0.8 has lowered stays at 0 until the downgrade has finished',
    cluster: '3.6.0',
    members: ['3.7.1 of a later release (rules 3)'],
    to: '3.6.0',
    want: undefined,
  },
]
for (const { name, cluster, members, to = '', neededLevel = 3, want } of decisions) {
  test(`cluster version: ${name}`, () =>
    assert.equal(planClusterVersion({ cluster, members, downgradeTarget: to, neededLevel }), want))
}

test('a downgrade must target the previous minor version, and only one may be in progress', () => {
  const rows = [
    ['3.7.0', '', '3.6', undefined],
    [encodeVersion('3.7.0', 1), '', '3.6', undefined],
    ['3.7.0', '', '3.6.9', undefined],
    ['3.7.0', '', '3.5', 'InvalidDowngradeTargetVersion'],
    ['3.7.0', '', '3.7', 'InvalidDowngradeTargetVersion'],
    ['3.7.0', '3.6.0', '3.6', 'DowngradeInProcess'],
    ['3.6.0', '3.6.0', '3.5', 'DowngradeInProcess'],
    ['3.6.0', '3.6.0', '3.6', 'InvalidDowngradeTargetVersion'],
    [undefined, '', '3.6', 'ClusterVersionUnavailable'],
  ] as const
  for (const [cluster, downgradeTarget, to, want] of rows) {
    const target = parseVersion(to)
    assert.ok(target !== undefined)
    assert.equal(checkDowngrade(target, { cluster, downgradeTarget }), want, `${cluster} to ${to}`)
  }
})

test('a downgrade is finished when every member runs the target version', () => {
  assert.ok(allRunVersion(['3.6.1', '3.6.0'], '3.6.0'))
  assert.ok(!allRunVersion(['3.6.1', '3.7.1'], '3.6.0'))
  assert.ok(!allRunVersion(['3.6.1', undefined], '3.6.0'))
})

test('a server must not be older than its cluster or have a different major version', () => {
  assert.ok(isCompatibleWithCluster({ server: '3.7.1', cluster: '3.7.0' }))
  assert.ok(isCompatibleWithCluster({ server: '3.7.1', cluster: '3.0.0' }))
  assert.ok(!isCompatibleWithCluster({ server: '3.6.9', cluster: '3.7.0' }))
  assert.ok(!isCompatibleWithCluster({ server: '4.0.0', cluster: '3.7.0' }))
  assert.ok(!isCompatibleWithCluster({ server: '3.7.1', cluster: 'not_decided' }))
})

test("a server that does not support the cluster's protocol level cannot serve, including one at level 0", () => {
  const cluster = encodeVersion('3.7.0', 2)
  assert.ok(isCompatibleWithCluster({ server: encodeVersion('3.7.1', 2), cluster }))
  assert.ok(!isCompatibleWithCluster({ server: encodeVersion('3.7.1', 1), cluster }))
  assert.ok(!isCompatibleWithCluster({ server: '3.7.1', cluster }))
})
