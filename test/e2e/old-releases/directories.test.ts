/** Directories of release 0.6, which have no IDs, and adopt them on release 0.8 or on this build. */
import assert from 'node:assert/strict'
import { cp, readFile, rename, rm } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { test } from 'node:test'
import { type ClusterMember, startCluster } from '../../support/cluster.ts'
import { eventually, pollUntil } from '../../support/eventually.ts'
import { fullFormOnly } from '../../support/full-form.ts'
import { builtRelease, missingRelease, previousProgram, previousRelease } from '../../support/releases.ts'
import { commandOutput } from '../../support/run-command.ts'
import { runKeelsonctl } from '../../support/run-keelsonctl.ts'

const old = builtRelease('0.6.0')
/** The last release that runs beside 0.6. */
const adopting = builtRelease('0.8.0')
const previous = previousProgram()
const skip =
  (old === undefined && missingRelease('0.6.0')) ||
  (adopting === undefined && missingRelease('0.8.0')) ||
  (previous === undefined && missingRelease(previousRelease.version))

const oldCtl = (...args: string[]) =>
  commandOutput(process.execPath, [join(dirname(old ?? ''), 'keelsonctl.js'), ...args])
const readId = async ({ dataDir }: ClusterMember) =>
  (await readFile(join(dataDir, 'member/wal/directory.id'), 'utf8')).split(',')[0]

test('directories stay bound through an upgrade of all members at once, a restore by 0.6, and a second upgrade', {
  skip,
}, async () => {
  await using cluster = await startCluster({ program: old })
  const { members } = cluster
  const [a = assert.fail(), b = assert.fail(), c = assert.fail()] = members
  let writes = 0
  const write = async (member: ClusterMember): Promise<void> => {
    await eventually('a write succeeds', () => member.client.put(`k${writes}`, 'v'))
    writes++
  }
  const stopAll = () => Promise.all(members.map((member) => member.stop()))
  const upgradeAll = async (): Promise<void> => {
    await stopAll()
    for (const member of members) member.program = undefined
    await cluster.startAll()
    for (const member of members) await write(member)
  }
  const assertBound = async (): Promise<void> => {
    const id = await readId(a)
    await stopAll()
    await Promise.all([a, b].map((member) => member.start([`--data-dir=${member.dataDir}-below`])))
    await a.client.put('stray', 'v')
    await b.client.get('stray')
    await c.spawn().waitForLine((line) => String(line['remote-directory']).includes(`recorded: ${id}`))
    await a.running.waitForLine((line) => 'remote-directory' in line)
    const { stdout } = await runKeelsonctl([`--endpoints=${a.endpoint}`, 'doctor'])
    assert.match(stdout, /CRITICAL +directory/)
    assert.doesNotMatch(stdout, /member remove/)
    await Promise.all([a.stop(), b.stop()])
    await Promise.all([a.start(), b.start()])
    await write(c)
  }

  await upgradeAll()
  await assertBound()
  const snapshot = `${a.dataDir}.db`
  const firstId = await readId(a)
  await oldCtl(`--endpoints=${a.endpoint}`, 'snapshot', 'save', snapshot)
  const saved = writes
  await cluster.assertConsistent()

  await stopAll()
  for (const { name, dataDir, peerUrl, args } of members) {
    await rm(dataDir, { recursive: true })
    const identity = [`--name=${name}`, `--initial-advertise-peer-urls=${peerUrl}`, ...args]
    await oldCtl('snapshot', 'restore', snapshot, `--data-dir=${dataDir}`, ...identity)
  }
  writes = saved
  for (const member of members) member.program = old
  await Promise.all(members.map((member) => member.start()))
  await upgradeAll()
  assert.notEqual(await readId(a), firstId)
  await assertBound()
  await cluster.assertConsistent()
  for (let i = 0; i < writes; i++) assert.ok(await a.client.get(`k${i}`), `k${i}`)
})

test('a cluster keeps its quorum on disk copies that were each made just before the upgrade of their member', {
  skip: skip || fullFormOnly,
}, async () => {
  await using cluster = await startCluster({ program: old })
  for (const member of cluster.members) {
    await eventually('a write succeeds', () => member.client.put(member.name, 'v'))
    await member.stop()
    await cp(member.dataDir, `${member.dataDir}-copy`, { recursive: true })
    member.program = adopting
    await member.start()
  }
  for (const member of cluster.members) {
    await member.stop()
    member.program = undefined
    await rm(member.dataDir, { recursive: true })
    await rename(`${member.dataDir}-copy`, member.dataDir)
  }
  // The last copy's log holds the ID that the first member adopted after its own copy was made.
  const [first = assert.fail(), , last = assert.fail()] = cluster.members
  await Promise.all([first.start(), last.start()])
  await first.stop()
  await first.start()
  assert.ok(await first.client.get(last.name))
})

test('copies from before the upgrade catch up from the one member that has every write', { skip }, async () => {
  await using cluster = await startCluster({ program: old })
  const [a = assert.fail(), b = assert.fail(), survivor = assert.fail()] = cluster.members
  await a.client.put('state', 'night')
  for (const member of cluster.members) {
    await member.stop()
    await cp(member.dataDir, `${member.dataDir}-copy`, { recursive: true })
    member.program = adopting
    await member.start()
  }
  for (const member of cluster.members) {
    await member.stop()
    member.program = previous
    await member.start()
  }
  for (const member of cluster.members) member.program = undefined
  await survivor.stop()
  await survivor.start()
  await eventually('a write succeeds', () => survivor.client.put('state', 'newest'))
  await Promise.all([a.stop(), b.stop()])
  await pollUntil('the survivor has no leader', async () => (await survivor.status()).leader === 0n, {
    intervalMs: 100,
  })
  for (const member of [a, b]) {
    await rm(member.dataDir, { recursive: true })
    await rename(`${member.dataDir}-copy`, member.dataDir)
    await member.start()
    assert.equal(String(await member.client.get('state')), 'newest')
  }
  await cluster.assertConsistent()
})
