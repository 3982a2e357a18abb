/** What any release has stored opens, whole. No test here runs an old release beside this build. */
import assert from 'node:assert/strict'
import { readdirSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { test } from 'node:test'
import { pathToFileURL } from 'node:url'
import { Wal } from '../../../src/storage/wal/wal.ts'
import { methods } from '../../support/client.ts'
import { type ClusterMember, startCluster } from '../../support/cluster.ts'
import { eventually } from '../../support/eventually.ts'
import { fullFormOnly } from '../../support/full-form.ts'
import { builtRelease, missingRelease, releases } from '../../support/releases.ts'
import { rewrite } from '../../support/rewrite-load.ts'
import { commandOutput } from '../../support/run-command.ts'
import { keelsonctlProgram } from '../../support/run-keelsonctl.ts'
import { SimulatedClock } from '../../support/simulated/clock.ts'
import { SimulatedDisk } from '../../support/simulated/disk.ts'
import { waitForDefaultLevel } from '../../support/stored-level.ts'
import { testDirectory } from '../../support/temporary-directory.ts'

/** The programs of a release, and the reason to skip a test that needs them. */
function useRelease(version: string) {
  const program = builtRelease(version)
  const ctl = join(dirname(program ?? ''), 'keelsonctl.js')
  return { program, ctl, skip: program === undefined && missingRelease(version) }
}

const run = (ctl: string, ...args: string[]) => commandOutput(process.execPath, [ctl, ...args])
const readAll = async ({ client }: ClusterMember) =>
  (await client.call(methods.range, { key: '\0', rangeEnd: '\0' })).kvs

async function upgrade(member: ClusterMember): Promise<void> {
  await member.stop()
  member.program = undefined
  await member.start()
}

for (const { version } of releases.filter((release) => release.version !== '0.1.0')) {
  const { program, ctl, skip } = useRelease(version)
  const hasQuotas = version !== '0.2.0'

  test(`a cluster of ${version} that was killed as a whole starts on this build, and so does its backup`, {
    skip: (version !== '0.3.0' && fullFormOnly) || skip,
  }, async (t) => {
    await using cluster = await startCluster({ program })
    const member = cluster.member(0)
    const endpoint = `--endpoints=${member.endpoint}`
    const backup = join(testDirectory(t), 'backup.db')
    const { id: lease } = await member.client.call(methods.leaseGrant, { ttl: 3_600 })
    await member.client.call(methods.put, { key: 'leased', lease })
    if (hasQuotas) await run(ctl, 'quota', 'set', 'tenant/', '--keys=1', endpoint)
    for (const value of ['first', 'second']) await member.client.put('tenant/a', value)
    await run(ctl, 'snapshot', 'save', backup, endpoint)
    const written = await readAll(member)
    const assertWhole = async (opened: ClusterMember): Promise<void> => {
      assert.deepEqual(await readAll(opened), written)
      if (hasQuotas) await eventually('the quota holds', () => assertFull(opened))
    }
    await Promise.all(cluster.members.map((each) => each.kill()))

    for (const each of cluster.members) each.program = undefined
    await cluster.startAll()
    await assertWhole(member)
    assert.equal(String(await member.client.get('tenant/a', 3)), 'first')
    await waitForDefaultLevel(member)
    await cluster.assertConsistent()

    await using restored = await startCluster({
      members: 1,
      prepare: async ({ members: [{ name, dataDir, peerUrl, args } = assert.fail()] }) => {
        const identity = [`--name=${name}`, `--initial-advertise-peer-urls=${peerUrl}`, ...args]
        await run(keelsonctlProgram, 'snapshot', 'restore', backup, `--data-dir=${dataDir}`, ...identity)
      },
    })
    await assertWhole(restored.member(0))
  })
}

async function assertFull({ client }: ClusterMember): Promise<true> {
  await assert.rejects(client.put('tenant/b', ''), /quota/)
  return true
}

const release3 = useRelease('0.3.0')
const release5 = useRelease('0.5.0')
const release6 = useRelease('0.6.0')

test('a cluster of 0.3 loses nothing if two members first start on this build without their volumes', {
  skip: release3.skip,
}, async () => {
  await using cluster = await startCluster({ program: release3.program })
  const [a = assert.fail(), b = assert.fail(), intact = assert.fail()] = cluster.members
  await intact.client.put('key', 'value')
  await cluster.assertConsistent()
  await Promise.all(cluster.members.map((member) => member.stop()))
  for (const member of cluster.members) member.program = undefined
  await Promise.all([a, b].map((member) => member.start([`--data-dir=${member.dataDir}-below`])))
  await intact.spawn().waitForLine((line) => JSON.stringify(line).includes('has started without its data'))
  await Promise.all([a, b].map((member) => member.kill()))
  await cluster.startAll()
  await intact.running.waitForLine(({ msg }) => msg === 'ready to serve client requests')
  assert.equal(String(await intact.client.get('key')), 'value')
  await cluster.assertConsistent()
})

test('a log that 0.3 wrote with the fast path keeps its slots, and is continued', { skip: release3.skip }, async () => {
  const walUrl = new URL('../storage/wal/wal.js', pathToFileURL(release3.program ?? ''))
  const old: { Wal: typeof Wal } = await import(walUrl.href)
  const files = new SimulatedDisk(1).start()
  const directory = '/wal'
  const options = { files, directory, clock: new SimulatedClock(), segmentBytes: 1, preparedBytes: 0, fastPath: true }
  const data = Buffer.from('data')
  const entries = [1, 2, 3, 4].map((index) => ({ term: 1, index, type: 'normal' as const, data }))
  const slots = entries.map(({ index }) => ({ term: 1, index: 1_000 + index, decided: false, data }))
  await (await old.Wal.create({ ...options, metadata: data })).close()
  for (const [i, release] of [old.Wal, old.Wal, Wal, Wal].entries()) {
    const found = await release.open(options)
    assert.deepEqual([found.entries.length, found.slots], [i, slots.slice(0, i)])
    await found.wal.append({ entries: entries.slice(i, i + 1), slots: slots.slice(i, i + 1), mustSync: true })
    await found.wal.close()
  }
})

test('a store of 0.5 adopts an origin, and its next backup prunes those of 0.5', {
  skip: fullFormOnly || release5.skip,
}, async (t) => {
  const target = testDirectory(t)
  await using cluster = await startCluster({ members: 1, program: release5.program })
  const member = cluster.member(0)
  async function backUpWith(ctl: string): Promise<void> {
    await member.client.put('key', 'value')
    const told = await run(ctl, 'snapshot', 'save', `${target}/{time}.db`, '--keep=1', `--endpoints=${member.endpoint}`)
    assert.equal(readdirSync(target).length, 1, told)
  }
  await backUpWith(release5.ctl)
  await upgrade(member)
  assert.equal((await member.client.call(methods.status, { withOrigin: true })).origin?.kind, 'adopted')
  await backUpWith(keelsonctlProgram)
})

test('a store that 0.6 founded keeps its history after the upgrade, even if it was still empty', {
  skip: release6.skip,
}, async () => {
  // As the chart passes it. Release 0.6 ignores the variable.
  const env = { KEELSON_COMPACT_TO_FIT: 'if-new' }
  const args = ['--quota-backend-bytes=1048576']
  await using cluster = await startCluster({ members: 1, env, args, program: release6.program })
  const member = cluster.member(0)
  await upgrade(member)
  await member.client.put('key', 'value')
  await assert.rejects(rewrite([member.client], { keys: 4, valueBytes: 16_384 }, 200), /database space exceeded/)
  assert.equal(String(await member.client.get('key', 2)), 'value')
})
