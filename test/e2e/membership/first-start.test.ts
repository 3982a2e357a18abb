/** The mistakes of a first trial: taken ports, wrong paths, and a member that has founded its own cluster. */
import assert from 'node:assert/strict'
import { existsSync, readdirSync } from 'node:fs'
import { test } from 'node:test'
import { startCluster, TestCluster } from '../../support/cluster.ts'
import { fullFormOnly, isFullForm } from '../../support/full-form.ts'
import { runKeelsonctl } from '../../support/run-keelsonctl.ts'

test('a start that fails on a port or a file founds no cluster, and the corrected command joins', {
  skip: fullFormOnly,
}, async () => {
  await using cluster = await startCluster({ members: 1 })
  const first = await cluster.leader()
  await first.client.put('k', 'v')
  const second = await cluster.newMember()
  const mistakes = [
    [`--listen-peer-urls=${first.peerUrl}`, /already in use/],
    [`--listen-client-urls=${first.clientUrl}`, /already in use/],
    [`--listen-metrics-urls=${first.clientUrl}`, /already in use/],
    ['--audit-log=/dev/null/audit', /cannot open --audit-log/],
    ['--wal-dir=/dev/null/wal', /ENOTDIR/],
  ] as const
  for (const [flag, error] of isFullForm ? mistakes : mistakes.slice(0, 1)) {
    const failed = second.spawn([flag])
    assert.equal((await second.ended()).code, 1)
    assert.match(failed.transcript(), error)
    assert.deepEqual(existsSync(second.dataDir) ? readdirSync(second.dataDir) : [], [], flag)
  }
  const joined = await second.start([`--join=${first.peerUrl}`])
  assert.equal((await second.status()).header?.revision, 2)
  assert.doesNotMatch(joined.transcript(), /ignoring --join/)
})

test('doctor reports two clusters, even with equal IDs, and an ignored --join gets a warning', {
  skip: fullFormOnly,
}, async () => {
  await using cluster = await startCluster({ members: 1 })
  const first = await cluster.leader()
  const second = await cluster.newMember()
  const doctor = () => runKeelsonctl([`--endpoints=${first.endpoint},${second.endpoint}`, 'doctor', '--hash'])

  await second.start([
    ...first.args,
    `--name=${first.name}`,
    `--initial-advertise-peer-urls=${first.peerUrl}`,
    `--data-dir=${second.dataDir}-twin`,
  ])
  assert.equal(second.id, first.id)
  const { status, stdout } = await doctor()
  assert.equal(status, 2)
  assert.match(stdout, /^CRITICAL +endpoints +2 separate clusters respond/)
  assert.doesNotMatch(stdout, /same data/)
  await second.stop()

  await second.start()
  assert.match((await doctor()).stdout, /2 separate clusters/)
  await second.stop()
  const restarted = await second.start([`--join=${first.peerUrl}`])
  assert.match(restarted.transcript(), /ignoring --join.*move this data directory aside/)
})

test('Unix sockets may lie next to a new data directory, and a kill leaves none in the way', async () => {
  await using cluster = await TestCluster.create({ members: 1 })
  const member = cluster.member(0)
  const run = `${member.dataDir}-run`
  for (let starts = 0; starts < 2; starts++) {
    await member.start([`--data-dir=${run}/data`, `--listen-peer-urls=unix://${run}/peer`])
    assert.ok(existsSync(`${run}/peer`))
    await member.kill()
  }
})
