/** Membership changes. `test/chaos/chaos-changes.test.ts` covers them under load and faults. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { methods } from '../../support/client.ts'
import type { ClusterMember } from '../../support/cluster.ts'
import { startCluster } from '../../support/cluster.ts'
import { type CommandResult, etcdctl, etcdctlMissing } from '../../support/etcdctl.ts'
import { eventually } from '../../support/eventually.ts'
import { fullFormOnly } from '../../support/full-form.ts'
import { parseMetricSamples, scrape } from '../../support/metrics-session.ts'

const removedText = 'the member has been permanently removed from the cluster'

const run = (through: ClusterMember, ...args: string[]): Promise<CommandResult> => etcdctl(through.endpoint, args)

/** Retries a command, since a cluster rejects changes in its first seconds and just after another change. */
function succeeds(through: ClusterMember, ...args: string[]): Promise<string> {
  return eventually(`etcdctl ${args.join(' ')}`, async () => {
    const { status, stdout, stderr } = await run(through, ...args)
    if (status !== 0) throw new Error(stderr)
    return stdout
  })
}

/**
 * Matches etcdctl's confirmation for a member. etcdctl pads ids with spaces to 16 characters, and one id in sixteen is
 * shorter.
 */
const confirmationPattern = (id: string, done: string): RegExp => new RegExp(`^Member ${id.padStart(16)} ${done}`, 'm')

/** Parses the output of `member add`. */
function parseMemberAdd(added: string): { readonly id: string; readonly initialCluster: string } {
  const id = /^Member +([0-9a-f]+) added(?: as learner)? to cluster +[0-9a-f]+$/m.exec(added)?.[1]
  const initialCluster = /^ETCD_INITIAL_CLUSTER="(.*)"$/m.exec(added)?.[1]
  assert.ok(id !== undefined && initialCluster !== undefined, added)
  return { id, initialCluster }
}

/** Asserts that a removed member exits on its own and logs the reason. */
async function assertExitsAsRemoved(member: ClusterMember): Promise<void> {
  const { lines } = member.running
  assert.deepEqual(await member.ended(), { code: 0, signal: null })
  assert.ok(
    lines.some(({ error }) => error === removedText),
    'a removed member says why it ends',
  )
}

test('etcdctl member: add a learner, promote it, transfer leadership to it, remove the old leader', async (t) => {
  const missing = etcdctlMissing()
  if (missing !== undefined) return t.skip(missing)
  await using cluster = await startCluster()
  const leader = await cluster.leader()
  const newcomer = await cluster.newMember()
  for (let i = 0; i < 20; i++) await leader.client.put(`k${i}`, 'x')

  const added = await succeeds(leader, 'member', 'add', newcomer.name, '--learner', `--peer-urls=${newcomer.peerUrl}`)
  const { id, initialCluster } = parseMemberAdd(added)
  assert.match(added, /^ETCD_INITIAL_CLUSTER_STATE="existing"$/m)
  assert.match(
    (await run(leader, 'member', 'list')).stdout,
    new RegExp(`${id}, unstarted, , ${newcomer.peerUrl}, , true`),
  )
  assert.match(
    (await run(leader, 'member', 'add', 'other', '--learner', '--peer-urls=http://127.0.0.1:1')).stderr,
    /etcdserver: too many learner members in cluster/,
  )
  assert.match(
    (await run(leader, 'member', 'promote', id)).stderr,
    /etcdserver: can only promote a learner member which is in sync with leader/,
  )

  newcomer.args = [`--initial-cluster=${initialCluster}`, '--initial-cluster-state=existing']
  await newcomer.start()
  assert.equal(newcomer.idHex, id)
  assert.match(await succeeds(leader, 'member', 'promote', id), confirmationPattern(id, 'promoted in cluster'))
  await cluster.assertConsistent()

  const [other] = (await cluster.followers()).filter((member) => member !== newcomer)
  assert.ok(other !== undefined)
  assert.match((await run(other, 'move-leader', id)).stderr, /no leader endpoint given/)
  assert.match(await succeeds(leader, 'move-leader', id), /Leadership transferred from/)
  assert.equal(await cluster.leader(), newcomer)

  assert.ok((await scrape(other.endpoint)).includes(`To="${leader.idHex}"`))
  assert.match(await succeeds(newcomer, 'member', 'remove', leader.idHex), confirmationPattern(leader.idHex, 'removed'))
  await assertExitsAsRemoved(leader)
  await cluster.assertConsistent()
  const page = await scrape(other.endpoint)
  assert.deepEqual(
    page.split('\n').filter((line) => line.includes(`"${leader.idHex}"`)),
    [],
    'series of the removed member',
  )
  const samples = parseMetricSamples(page)
  assert.equal(samples.get('keelson_recent_leader_changes_count'), samples.get('etcd_server_leader_changes_seen_total'))
  assert.match((await run(newcomer, 'member', 'remove', leader.idHex)).stderr, /etcdserver: member not found/)
  assert.match((await run(newcomer, 'member', 'list')).stdout, new RegExp(`${id}, started, ${newcomer.name}, `))
  await cluster.assertConsistent()
})

test('etcdctl member: add a voter, update its peer URL, remove it', { skip: fullFormOnly }, async (t) => {
  const missing = etcdctlMissing()
  if (missing !== undefined) return t.skip(missing)
  await using cluster = await startCluster()
  const first = cluster.member(0)
  const newcomer = await cluster.newMember()
  const added = await succeeds(first, 'member', 'add', newcomer.name, `--peer-urls=${newcomer.peerUrl}`)
  const { id, initialCluster } = parseMemberAdd(added)
  assert.match(await succeeds(first, 'member', 'list'), new RegExp(`${id}, unstarted, , ${newcomer.peerUrl}, , false`))
  newcomer.args = [`--initial-cluster=${initialCluster}`, '--initial-cluster-state=existing']
  await newcomer.start()
  assert.equal(newcomer.idHex, id)
  assert.match(
    await succeeds(first, 'member', 'list'),
    new RegExp(`${id}, started, ${newcomer.name}, ${newcomer.peerUrl}, http://${newcomer.endpoint}, false`),
  )
  await cluster.assertConsistent()
  const elsewhere = 'http://127.0.0.1:1'
  assert.match(
    await succeeds(first, 'member', 'update', id, `--peer-urls=${elsewhere}`),
    confirmationPattern(id, 'updated in cluster'),
  )
  assert.match(await succeeds(first, 'member', 'list'), new RegExp(`${id}, started, ${newcomer.name}, ${elsewhere}, `))
  await succeeds(first, 'member', 'update', id, `--peer-urls=${newcomer.peerUrl}`)
  assert.match(await succeeds(first, 'member', 'remove', id), confirmationPattern(id, 'removed'))
  await assertExitsAsRemoved(newcomer)
  await cluster.assertConsistent()
})

test('a member that joined with --join restarts without the flag', { skip: fullFormOnly }, async () => {
  await using cluster = await startCluster({ members: 1 })
  const first = cluster.member(0)
  const joined = await cluster.newMember([`--join=${first.peerUrl}`])
  await (await joined.start()).waitForLine(({ msg }) => msg === 'promoted to a voter')
  await joined.stop()
  joined.args = []
  await joined.start()
  await joined.client.put('k', 'v')
  await cluster.assertConsistent()
})

test('a member responds to its own removal, even if it only learns of it from its peers', {
  skip: fullFormOnly,
}, async () => {
  await using cluster = await startCluster({ members: 5, proxied: true, args: ['--strict-reconfig-check=false'] })
  const leader = await cluster.leader()
  const [first, second, third] = await cluster.followers()
  assert.ok(first !== undefined && second !== undefined && third !== undefined)
  const remaining = async (through: ClusterMember, removed: ClusterMember): Promise<readonly bigint[]> => {
    const { members } = await through.client.call(methods.memberRemove, { id: removed.id })
    return members.map(({ id }) => id)
  }
  assert.ok(!(await remaining(first, first)).includes(first.id))
  await assertExitsAsRemoved(first)

  // The leader's messages no longer reach this member, but its own still reach the leader.
  cluster.cut(leader, second)
  assert.ok(!(await remaining(second, second)).includes(second.id))
  await assertExitsAsRemoved(second)

  // A member that is removed while partitioned finds out when it reconnects.
  cluster.isolate(third)
  await remaining(leader, third)
  cluster.heal()
  await assertExitsAsRemoved(third)
  const { members } = await leader.client.call(methods.memberList, { linearizable: true })
  assert.equal(members.length, 2)
})

test('with two voters, one confirms its own removal only once the other can continue alone after a kill', {
  skip: fullFormOnly,
}, async () => {
  await using cluster = await startCluster({ members: 2, args: ['--strict-reconfig-check=false'] })
  const stays = await cluster.leader()
  const [leaves] = await cluster.followers()
  assert.ok(leaves !== undefined)
  await leaves.client.call(methods.memberRemove, { id: leaves.id })
  await stays.kill()
  await assertExitsAsRemoved(leaves)
  await stays.start()
  await stays.client.put('alone', 'x')
})
