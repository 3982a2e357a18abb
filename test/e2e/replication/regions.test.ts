/**
 * Three regions of real members. The tests run in order and build on each other. `npm run chaos -- regions` covers
 * faults under load.
 */
import assert from 'node:assert/strict'
import { rename } from 'node:fs/promises'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { AuthService } from '../../../src/generated/etcdserverpb/auth.ts'
import { RegionsService } from '../../../src/generated/keelson/region_admin.ts'
import { methods } from '../../support/client.ts'
import { type ClusterMember, TestCluster } from '../../support/cluster.ts'
import { eventually } from '../../support/eventually.ts'
import { fullFormOnly, isFullForm } from '../../support/full-form.ts'
import { truncateLog } from '../../support/large-store.ts'
import { enableCRaft, splitIntoRegions } from '../../support/regions.ts'
import { runKeelsonctl } from '../../support/run-keelsonctl.ts'
import { runInProcess } from '../cli/in-process.ts'

const { regionList, regionAdd, regionPromote, regionRemove } = RegionsService.methods
let cluster: TestCluster
let east: ClusterMember
let west: ClusterMember
let south: ClusterMember

before(async () => {
  cluster = await TestCluster.create({ args: ['--snapshot-count=20', '--snapshot-catchup-entries=5'] })
  enableCRaft(splitIntoRegions(cluster))
  east = cluster.member(0)
  west = cluster.member(1)
  south = cluster.member(2)
  await cluster.startAll()
})
after(() => cluster[Symbol.asyncDispose]())

const put = (at: ClusterMember, key: string, value = '') => eventually('a put', () => at.client.put(key, value))

async function get(at: ClusterMember, key: string): Promise<string | undefined> {
  const { kvs } = await eventually('a read', () => at.client.call(methods.range, { key }))
  return kvs[0]?.value.toString()
}

async function ctl(at: ClusterMember, ...args: string[]): Promise<string> {
  // `top` reads the width of the process's terminal, and `region add` checks the built program.
  const run = isFullForm || args[0] === 'top' || args[1] === 'add' ? runKeelsonctl : runInProcess
  const { stdout, stderr } = await run([`--endpoints=${at.endpoint}`, ...args])
  return stdout + stderr
}

async function refusedStart(member: ClusterMember, flags: readonly string[], why: RegExp): Promise<void> {
  const started = member.spawn(flags)
  assert.notEqual((await member.ended()).code, 0)
  assert.match(started.transcript(), why)
}

function leadFrom(member: ClusterMember): Promise<unknown> {
  return eventually('it leads', async () =>
    (await cluster.leader()).client.call(methods.moveLeader, { targetId: member.id }),
  )
}

function allHeard(at: ClusterMember): Promise<unknown> {
  return eventually('every region has a region leader', async () => {
    const { regions } = await at.client.call(regionList, {})
    return regions.every(({ speaker }) => speaker !== 0n) || undefined
  })
}

const plainFlags = ['--enable-c-raft=false', '--c-raft-cluster=', '--c-raft-initial-topology=']

test('writes in one region are visible in the others, and a lease expires everywhere', async () => {
  for (const writer of cluster.members) {
    await put(writer, 'who', writer.name)
    for (const reader of cluster.members) assert.equal(await get(reader, 'who'), writer.name)
  }
  await eventually('a key is leased', async () => {
    const { id } = await west.client.call(methods.leaseGrant, { ttl: 2 })
    return south.client.call(methods.put, { key: 'leased', lease: id })
  })
  await eventually('the key is gone', async () => (await get(east, 'leased')) === undefined || undefined)
})

test('leadership moves to another region, and keelsonctl and the metrics show the regions', async () => {
  for (const member of [east, west]) await leadFrom(member)
  await allHeard(east)
  assert.match(await ctl(east, 'region', 'list'), /^east, \w+, m1, \d+, \d+, m1\nsouth, .*, m3\nwest, .*, m2\n$/)
  assert.match(await ctl(south, 'endpoint', 'status'), /, south, m3, \d+\n$/)
  await eventually(
    'top shows the regions',
    async () => /m2 .* west\*/.exec(await ctl(east, 'top', '--once')) ?? undefined,
  )
  const page = await (await fetch(`http://${east.endpoint}/metrics`)).text()
  assert.match(page, /^keelson_craft_region_up_count\{peer_region="east"\} 1$/m)
})

test('doctor counts regions, and a downgrade is valid', async () => {
  await eventually(
    'doctor sees all regions',
    async () => /3 of 3 voting regions are up/.exec(await ctl(east, 'doctor')) ?? undefined,
  )
  assert.match(await ctl(east, 'downgrade', 'validate', '3.6'), /Downgrade validate success/)
})

test('flags that contradict the data fail startup, and a region that was down catches up from a snapshot', {
  skip: fullFormOnly,
}, async () => {
  await south.kill()
  await refusedStart(
    south,
    ['--c-raft-initial-topology=east=m1,m2;south=m3'],
    /east=m1,m2;south=m3.*east=m1;south=m3;west=m2/,
  )
  await refusedStart(south, plainFlags, /belongs to a cluster of regions/)
  const log = join(south.dataDir, 'member/wal/region')
  await rename(log, `${south.dataDir}.aside`)
  await refusedStart(south, [], /the log of region south is missing/)
  await rename(`${south.dataDir}.aside`, log)
  for (const member of [east, west]) await truncateLog(member)
  for (let i = 0; i < 80; i++) await put(east, 'count', String(i))
  await Promise.all([east.kill(), west.kill()])
  await cluster.startAll()
  assert.equal(await get(south, 'count'), '79')
  assert.match(south.running.transcript(), /applied database snapshot/)
  await cluster.assertConsistent()
})

test('a member joins a region and replaces its initial member', { skip: fullFormOnly }, async () => {
  await assert.rejects(west.client.call(methods.memberRemove, { id: east.id }), /last voter of east/)
  const joined = await cluster.newMember(['--enable-c-raft', '--c-raft-cluster=east', `--join=${east.peerUrl}`])
  await (await joined.start()).waitForLine(({ msg }) => msg === 'promoted to a voter')
  await joined.client.call(methods.memberRemove, { id: east.id })
  await east.ended()
  await cluster.forget(east)
  east = joined
  assert.equal(await get(east, 'count'), '79')
})

test('a region is added and promoted, and its vote counts once the leading region is removed', async () => {
  const north = await cluster.newMember()
  const members = [{ name: north.name, peerUrls: [north.peerUrl] }]
  await assert.rejects(east.client.call(regionAdd, { name: 'west', members }), /the region west already exists/)
  const settings = await ctl(east, 'region', 'add', 'north', `--members=${north.name}=${north.peerUrl}`)
  await assert.rejects(east.client.call(regionPromote, { name: 'north' }), /north is at index 0 of/)
  await cluster.assertConsistent()
  const flags = [...settings.matchAll(/^ETCD_(\w+)="(.*)"$/gm)]
  await north.start(flags.map(([, name = '', value]) => `--${name.toLowerCase().replaceAll('_', '-')}=${value}`))
  await eventually(
    'the region is promoted',
    async () => /promoted|not a learner/.exec(await ctl(east, 'region', 'promote', 'north')) ?? undefined,
  )
  await leadFrom(west)
  await allHeard(east)
  await assert.rejects(
    east.client.call(regionRemove, { name: 'east' }),
    /send the request to a member of another region/,
  )
  assert.equal(await ctl(east, 'region', 'remove', 'west'), 'Region west removed\n')
  await west.ended()
  await cluster.forget(west)
  await south.stop()
  await put(north, 'who', 'north')
  assert.equal(await get(east, 'who'), 'north')
})

test('with authentication enabled, listing or changing regions requires a user', async () => {
  const { userAdd, userGrantRole, authEnable } = AuthService.methods
  await east.client.call(userAdd, { name: 'root', options: { noPassword: true } })
  await east.client.call(userGrantRole, { user: 'root', role: 'root' })
  await east.client.call(authEnable, {})
  await assert.rejects(east.client.call(regionList, {}), /user name is empty/)
  await assert.rejects(east.client.call(regionRemove, { name: 'south' }), /user name is empty/)
})

test('after the other regions are lost, --force-new-cluster turns a member into a plain cluster', {
  skip: fullFormOnly,
}, async () => {
  await Promise.all(cluster.running.map((member) => member.kill()))
  await south.start([...plainFlags, '--force-new-cluster'])
  assert.equal(await get(south, 'count'), '79')
  assert.match(await ctl(south, 'region', 'list'), /does not support regions/)
  await south.stop()
  await refusedStart(south, [], /belongs to a cluster without regions/)
})
