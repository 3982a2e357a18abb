/** Members whose data differs although their terms and checksums are in order. */
import assert from 'node:assert/strict'
import { readdir, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { test } from 'node:test'
import { changeOldestValue } from '../../support/change-value.ts'
import { type ClusterMember, startCluster } from '../../support/cluster.ts'
import { eventually } from '../../support/eventually.ts'
import { fullFormOnly } from '../../support/full-form.ts'
import { runKeelsonctl } from '../../support/run-keelsonctl.ts'

const read = async (member: ClusterMember, key: string) => (await member.client.get(key))?.toString()
const keptStates = async ({ dataDir }: ClusterMember) =>
  (await readdir(join(dataDir, 'member'))).filter((name) => name.startsWith('state.diverged'))

test('members restored from different backups serve only once a majority agrees, and keep their data', async () => {
  await using cluster = await startCluster()
  const a = cluster.member(0)
  const b = cluster.member(1)
  const c = cluster.member(2)
  const backup = (value: string): string => `${a.dataDir}.${value}.db`
  for (const value of ['older', 'newer']) {
    await a.client.put('k', value)
    await runKeelsonctl([`--endpoints=${a.clientUrl}`, 'snapshot', 'save', backup(value)])
  }
  const initialCluster = cluster.members.map(({ name, peerUrl }) => `${name}=${peerUrl}`)
  const restore = async (member: ClusterMember): Promise<void> => {
    await member.kill()
    await rm(member.dataDir, { recursive: true })
    const { status, stderr } = await runKeelsonctl([
      ...['snapshot', 'restore', backup(member === a ? 'newer' : 'older'), `--data-dir=${member.dataDir}`],
      ...[`--name=${member.name}`, `--initial-advertise-peer-urls=${member.peerUrl}`],
      `--initial-cluster=${initialCluster}`,
    ])
    assert.equal(status, 0, stderr)
  }
  await Promise.all(cluster.members.map(restore))

  await Promise.all([a.start(), b.start()])
  for (const member of [a, b]) {
    await assert.rejects(read(member, 'k'), /differs from its peers/)
    await assert.rejects(member.client.put('k', 'v'), /differs from its peers/)
    assert.deepEqual(await keptStates(member), [])
  }
  assert.equal((await runKeelsonctl([`--endpoints=${a.clientUrl}`, 'member', 'list'])).status, 0)
  const { stdout } = await runKeelsonctl([`--endpoints=${a.clientUrl}`, 'doctor'])
  const histories = /different histories: .*is at revision (\d+), \S+ is at revision (\d+)/
  const [, newer, older] = histories.exec(stdout.replace(/\s+/g, ' ')) ?? assert.fail(stdout)
  assert.equal(Number(newer), Number(older) + 1)
  const listed = await runKeelsonctl([`--endpoints=${a.clientUrl}`, 'member', 'list'])
  assert.match(listed.stdout + listed.stderr, new RegExp(`${c.peerUrl}.*data differs.*may be outdated`, 's'))

  await c.start()
  assert.equal((await a.ended()).code, 7)
  for (const member of [b, c]) assert.equal(await eventually('a read', () => read(member, 'k')), 'older')
  const saved = await runKeelsonctl(['snapshot', 'save', '--data-dir', a.dataDir, backup('kept')])
  assert.equal(saved.status, 0, saved.stderr)
  assert.match(saved.stderr, new RegExp(`has diverged.*up to revision ${newer} `, 's'))
})

for (const isRecent of [true, false]) {
  test(`a member with a wrong value is stopped by ${isRecent ? 'its start' : 'a scrub'}, and stays down`, {
    skip: fullFormOnly,
  }, async () => {
    await using cluster = await startCluster()
    const { client, clientUrl } = await cluster.leader()
    const [member = assert.fail()] = await cluster.followers()
    await client.put('first', 'sound')
    await Promise.all(Array.from({ length: isRecent ? 1 : 200 }, (_, i) => client.put(`k${i}`, 'v')))
    await cluster.assertConsistent()
    await member.stop()
    await changeOldestValue(member.dataDir)
    if (isRecent) member.spawn()
    else {
      await member.start()
      await runKeelsonctl([`--endpoints=${clientUrl}`, 'doctor', '--scrub'])
    }
    assert.equal((await member.ended()).code, 7)
    const restarted = member.spawn()
    assert.equal((await member.ended()).code, 7)
    assert.match(
      restarted.transcript(),
      isRecent ? /other keys or values.*Keep a copy/ : /hash at revision 202 differs/,
    )
    assert.deepEqual(await keptStates(member), [])
  })
}
