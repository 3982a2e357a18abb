/**
 * The controller under adverse conditions: a low CPU limit, a quota, rejected events, a lost node and a missing backup.
 */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { eventually } from '../../support/eventually.ts'
import { at } from '../../support/kubernetes/chart.ts'
import { skipLong as skip } from '../../support/kubernetes/control-plane.ts'
import { ChartRelease } from '../chart-release.ts'
import { waitForControllerCondition, waitForControllerEvent } from '../controller-status.ts'
import { limitCpu } from '../cpu-limit.ts'

const release = new ChartRelease(skip)

test('with a CPU limit of 50m the controller creates a cluster without being restarted', { skip }, async (t) => {
  const { plane } = release
  const endLimit = limitCpu(plane, 'controller', 0.05)
  t.after(endLimit)
  await release.install()
  t.diagnostic(`three voters after ${await plane.settled(3, 300_000)} s`)
  assert.ok(endLimit() > 0)
  const restarts = '--output=jsonpath={.items[*].status.containerStatuses[0].restartCount}'
  assert.equal(await plane.kubectl('get', 'pods', '--selector=app.kubernetes.io/component=controller', restarts), '0 0')
})

test("a quota that rejects pods produces an event and a condition, and other tools' labels and annotations are kept", {
  skip,
}, async () => {
  const { plane } = release
  const objects = ['lease/keelson-controller', 'configmap/keelson-membership']
  for (const verb of ['label', 'annotate']) await plane.kubectl(verb, ...objects, 'team=db')
  await plane.kubectl('create', 'quota', 'no-pods', '--hard=pods=0')
  await plane.kubectl('wait', '--for=jsonpath={.status.hard.pods}=0', 'quota/no-pods')
  await plane.scale(5)
  const message = await waitForControllerEvent(plane, 'PodMissing', /keelson-3/)
  assert.match(await plane.kubectl(...message.replace(/.*See kubectl /, '').split(' ')), /exceeded quota: no-pods/)
  await waitForControllerCondition(plane, 'Degraded', /^PodMissing/)
  const marks = '--output=jsonpath={.items[*].metadata.labels.team} {.items[*].metadata.annotations.team}'
  assert.equal(await plane.kubectl('get', ...objects, marks), 'db db db db')
  assert.ok(at(await plane.json('lease/keelson-controller'), 'spec', 'acquireTime'))
  await plane.scale(3)
  await plane.kubectl('delete', 'quota', 'no-pods')
})

test('the controller scales up while a node is down and all events are rejected', { skip }, async () => {
  const { plane } = release
  const rules = at<{ resources: string[] }[]>(await plane.json('role/keelson-controller'), 'rules')
  for (const rule of rules) rule.resources = rule.resources.filter((resource) => resource !== 'events')
  await plane.kubectl('patch', 'role/keelson-controller', `--patch=${JSON.stringify({ rules })}`)
  const nodes = (await release.members()).map(({ spec }) => spec.nodeName ?? '')
  const node = nodes.findLast((each) => nodes.indexOf(each) === nodes.lastIndexOf(each)) ?? assert.fail(nodes.join())
  await plane.kubectl('cordon', node)
  await plane.fault('lose', node)
  await waitForControllerCondition(plane, 'QuorumHealthy', /beyond a quorum: 0/)
  await plane.scale(5)
  const hasScaled = async () => /^4\/5 voters, 1 away, leader \S+, degraded$/.exec(await plane.membershipSummary())?.[0]
  await eventually('five voters, of which one is away', hasScaled, 240_000)
  assert.equal((await plane.events()).filter(({ reason }) => reason === 'MemberPromoted').length, 2)
  await plane.fault('find', node)
})

test('a missing backup is reported in an event and in the status', { skip }, async (t) => {
  const { plane } = release
  await release.purge()
  await release.install('replicaCount=1', 'backup.enabled=true', 'restore.from=/backup/missing.db')
  t.diagnostic(await waitForControllerEvent(plane, 'PodFailing', /missing\.db/))
  await waitForControllerCondition(plane, 'Available', /^NotBootstrapped: .*missing\.db/)
})
