/** `--restore-from=latest` and the archiver's take-over, with the backups of real members that replace each other. */
import assert from 'node:assert/strict'
import { cp, mkdir, readdir, readFile, rm, truncate, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { generateX25519Identity, identityToRecipient } from 'age-encryption'
import { Client } from '../../../src/client/index.ts'
import { Archive } from '../../../src/operations/archive/archive.ts'
import { requestBase } from '../../../src/operations/archive/base-request.ts'
import { readExtents } from '../../../src/operations/archive/chain.ts'
import { applyRetention } from '../../../src/operations/archive/retention.ts'
import { selectState } from '../../../src/operations/archive/select-state.ts'
import { readWriter } from '../../../src/operations/archive/source.ts'
import { verifyArchive } from '../../../src/operations/archive/verify.ts'
import { defaultStoreFlags } from '../../../src/operations/backup/snapshot-store.ts'
import { searchTarget } from '../../../src/operations/latest/find-backup.ts'
import { forecastArchive } from '../../../src/operations/latest/forecast.ts'
import { findRivals, moveBackups } from '../../../src/operations/latest/set-aside.ts'
import { openBackup, type RestoreConfig } from '../../../src/server/app/open-backup.ts'
import { defaultRevisionBump as bump } from '../../../src/state/mvcc/types/revision-bump.ts'
import { fingerprintArchive, openArchive, startArchiver } from '../../support/archive.ts'
import { freePorts } from '../../support/free-port.ts'
import { fullFormOnly } from '../../support/full-form.ts'
import { KeelsonProcess } from '../../support/keelson-process.ts'
import { runKeelsonctl } from '../../support/run-keelsonctl.ts'
import { noS3, S3Server } from '../../support/s3-server.ts'
import { testDirectory } from '../../support/temporary-directory.ts'

const folder = testDirectory({ after })
const service = fullFormOnly || noS3 ? undefined : await S3Server.start()
after(() => service?.[Symbol.asyncDispose]())
const env = {
  AWS_ENDPOINT_URL_S3: service?.url ?? '',
  AWS_ACCESS_KEY_ID: 'test',
  AWS_SECRET_ACCESS_KEY: 'test',
  AWS_EC2_METADATA_DISABLED: 'true',
}
Object.assign(process.env, env)
const identity = await generateX25519Identity()
const recipient = await identityToRecipient(identity)
const keyFile = join(folder, 'key')
const wrongKeyFile = join(folder, 'wrong-key')
before(async () => {
  await writeFile(keyFile, identity)
  await writeFile(wrongKeyFile, await generateX25519Identity())
})

async function snapshot(...words: string[]): Promise<void> {
  const { status, stderr } = await runKeelsonctl(['snapshot', ...words], { env })
  assert.equal(status, 0, stderr)
}

let installations = 0

/** Starts a cluster with IDs of its own, as the controller does. */
async function install({ from = '', disk = '', port = 0, name = '' } = {}) {
  const dataDir = join(folder, `cluster-${++installations}`)
  const token = `--initial-cluster-token=${name || installations}`
  if (from !== '')
    await snapshot('restore', from, `--data-dir=${dataDir}`, token, `--bump-revision=${bump}`, '--mark-compacted')
  if (disk !== '') await cp(disk, dataDir, { recursive: true, filter: (path) => !path.includes('/lock.') })
  const member = await KeelsonProcess.start({ dataDir, port, args: [token] })
  const endpoints = [member.endpoint]
  const client = new Client({ endpoints, dialTimeoutMs: 60_000, requestTimeoutMs: 60_000 })
  return {
    endpoints,
    client,
    dataDir,
    async put(count: number): Promise<void> {
      for (let i = 0; i < count; i++) await client.put('key', dataDir)
    },
    save: (name: string, ...flags: string[]) => snapshot('save', name, `--endpoints=${member.endpoint}`, ...flags),
    async [Symbol.asyncDispose](): Promise<void> {
      client.close()
      await member[Symbol.asyncDispose]()
    },
  }
}

/** Returns the revision that is restored, and the lowest revision of the new cluster. */
async function openLatest(target: string, config: Partial<RestoreConfig> = {}) {
  await using state = await openBackup({
    restoreFrom: 'latest',
    restoreSnapshots: `${target}/k-{time}.db`,
    restoreArchive: `${target}/k-archive`,
    restoreIdentityFile: keyFile,
    ...config,
  })
  return state && [await state.revision(), state.minRevision]
}

async function restoreRevision(root: Archive, wanted = {}, cluster = ''): Promise<number> {
  const { archive, point } = await selectState(root, wanted, { cluster })
  return (await fingerprintArchive(archive, point)).revision
}

/** Returns the revision that each flag in the refusal restores. */
async function restoreChoices(archive: Archive): Promise<number[]> {
  const refusal = await selectState(archive, {}).then(() => '', String)
  const flags = refusal.matchAll(/--cluster=(\w+) for generation [^(]+\(revision \d+ at \S+Z, \d+ kB;/g)
  const revisions = await Promise.all([...flags].map(([, id]) => restoreRevision(archive, {}, id)))
  return revisions.sort((a, b) => a - b)
}

async function previewRevert(
  archive: Archive,
  { endpoints }: { endpoints: string[] },
  revision: number,
): Promise<string> {
  const flags = [`--endpoints=${endpoints}`, `--to-revision=${revision}`, '--dry-run']
  const { status, stdout, stderr } = await runKeelsonctl(['archive', 'revert', archive.location, 'key', ...flags])
  assert.equal(status, 0, stderr)
  return stdout + stderr
}

async function checkLatest(target: string, createTarget: () => Promise<unknown>): Promise<void> {
  const withoutKey = { restoreIdentityFile: join(folder, 'absent') }
  for (const config of [{ restoreArchive: '' }, { restoreSnapshots: '' }])
    await assert.rejects(openLatest(target, config), /failed: .*(NoSuchBucket|no such).*To start empty/)
  await createTarget()
  assert.equal(await openLatest(target, withoutKey), undefined)
  await assert.rejects(openLatest(target, { restoreRequired: true }), /there is no backup in/)

  await using original = await install()
  await original.put(1)
  await original.save(`${target}/k-{time}.db`)
  assert.deepEqual(await openLatest(target, withoutKey), [2, bump + 2])
  await original.put(1)
  await original.save(`${target}/k-{time}.db.age`, `--recipient=${recipient}`)
  assert.deepEqual(await openLatest(target), [3, bump + 3])
  await assert.rejects(openLatest(target, withoutKey), /db.age.*absent does not exist.*restore.identitySecret/)
  await assert.rejects(openLatest(target, { restoreIdentityFile: wrongKeyFile }), /db.age.*restore.identitySecret/)

  const archive = await Archive.open(`${target}/k-archive`, defaultStoreFlags, env)
  await using archiving = startArchiver(archive, original.endpoints, { recipients: [recipient] })
  const restoreToTime = new Date(await archiving.markTime()).toISOString()
  await original.put(1)
  await archiving.catchUp()
  await archiving.stop()
  assert.deepEqual(await openLatest(target), [4, bump + 4])
  assert.deepEqual(await openLatest(target, { restoreToTime }), [3, bump + 4])
  await assert.rejects(openLatest(target, withoutKey), /generation 1 .* is encrypted.*restore.identitySecret/)

  await using reinstalled = await install()
  await reinstalled.put(9)
  await reinstalled.save(`${target}/k-20900101T000000Z.db`)
  const takeOver = (await readExtents(archive)).extents[0]?.first.clusterId
  await using takingOver = startArchiver(archive, reinstalled.endpoints, { recipients: [recipient], takeOver })
  await takingOver.until('a base is saved', () => takingOver.archiver.totals.baseSnapshots === 1)
  await assert.rejects(openLatest(target), /The choices are .*k-20900101T000000Z.db \(revision 10 .* started empty/)

  await using named = await openBackup({
    restoreFrom: `${target}/k-archive#${takeOver}`,
    restoreToTime: 'latest',
    restoreIdentityFile: keyFile,
  })
  const { revision, predecessors = [] } = (await named?.provenance()) ?? assert.fail()
  assert.deepEqual([revision, new Set(predecessors.map(({ id }) => id)).size], [4, 2], 'the choice is recorded')

  await takingOver.stop()
  const search = { snapshots: `${target}/k-{time}.db`, archive: archive.location, identityFiles: [], environment: env }
  assert.equal(await forecastArchive(archive.location, search), 'unrelated')
  const { origin = assert.fail() } = await readWriter(reinstalled.client)
  const { backups } = await searchTarget(search)
  assert.throws(() => findRivals(origin, backups, Date.parse(restoreToTime)), /stop its archiver/)
  const { rivals } = findRivals(origin, backups, Date.now() + 3_600_000)
  const stale = rivals.map((each) => ({ ...each, toMs: 0 }))
  await assert.rejects(moveBackups({ ...search, snapshots: '' }, stale, 0).next(), /written since the preview/)
  for (const only of [{ snapshots: '' }, { archive: '' }])
    for await (const { to } of moveBackups({ ...search, ...only }, rivals, 0)) assert.match(to, /set-aside/)
  assert.equal(await forecastArchive(archive.location, search), undefined)
  const aside = `${target}/set-aside-19700101T000000Z`
  const restored = [await openLatest(target), await openLatest(aside), await openLatest(aside, { restoreArchive: '' })]
  assert.deepEqual(
    restored.map((each) => each?.[0]),
    [10, 4, 3],
    'what was set aside can be restored',
  )
}

test('latest finds the newest data of the right installation in a directory', () =>
  checkLatest(join(folder, 'target'), () => mkdir(join(folder, 'target'))))

test('latest finds the newest data of the right installation in S3', { skip: fullFormOnly || noS3 }, async (t) => {
  // The short form does not load the SDK.
  const { CreateBucketCommand, S3Client } = await import('@aws-sdk/client-s3')
  const client = new S3Client({ endpoint: env.AWS_ENDPOINT_URL_S3, region: 'us-east-1', forcePathStyle: true })
  t.after(() => client.destroy())
  await checkLatest('s3://backups/shop', () => client.send(new CreateBucketCommand({ Bucket: 'backups' })))
})

test('latest does not fall back to a snapshot if the end of the archive is damaged', {
  skip: fullFormOnly,
}, async (t) => {
  const target = testDirectory(t)
  const archive = await openArchive(`${target}/k-archive`)
  await using original = await install()
  await using archiving = startArchiver(archive, original.endpoints)
  await archiving.catchUp()
  await original.put(1)
  await archiving.catchUp()
  await archiving.stop()
  await original.save(`${target}/k-20900101T000000Z.db`)
  const last = (await readdir(archive.location)).sort().findLast((name) => name.endsWith('.seg'))
  await truncate(`${archive.location}${last}`, 10)
  await assert.rejects(openLatest(target), /generation 1 .* may be the backup to restore.*truncated/)
})

test('an archiver waits for its cluster, follows it through a restore, and keeps its last state', {
  skip: fullFormOnly,
}, async (t) => {
  const [port = 0] = await freePorts(1)
  const from = join(folder, 'with-auth.db')
  const archive = await openArchive(testDirectory(t))
  const connection = { endpoints: [`127.0.0.1:${port}`], credentials: { user: 'root', password: 'secret' } }
  const retention = { generations: 1 }
  const options = { takeOverRestored: true, waitForClusterMs: 600_000 }
  await using running = startArchiver(archive, [], { connection, retention, ...options })
  const { archiver } = running
  await running.until('it retries', () => archiver.totals.failures > 0)
  let beforeMs: number
  {
    await using original = await install({ port })
    await original.client.auth.addUser('root', 'secret')
    await original.client.auth.grantRole('root', 'root')
    await original.client.auth.enable()
    await original.save(from, '--user=root:secret')
    await using root = new Client({ ...connection, requestTimeoutMs: 60_000 })
    await root.put('only', 'in the archive')
    beforeMs = await running.markTime()
  }
  await using _restored = await install({ from, port })
  await running.until('the restored cluster is archived', () => archiver.revision > bump)
  await requestBase(archive, 120_000, t.signal)
  const afterMs = await running.markTime()
  await archiver.upkeep.deleteExpired(Date.now())
  await running.stop()
  const { extents, damage } = await verifyArchive(archive)
  assert.deepEqual([extents.map(({ generation }) => generation.id), damage], [[1, 3], []])
  assert.equal((await fingerprintArchive(archive, { timeMs: beforeMs })).revision, 2)
  assert.equal((await fingerprintArchive(archive, { timeMs: afterMs })).revision, bump + 1)
  assert.deepEqual(await applyRetention(archive, retention, Date.now()), [1])
})

test("a copy writes next to production's silent archiver, and is the latest only while production has not gone on", {
  skip: fullFormOnly,
}, async (t) => {
  const target = testDirectory(t)
  const from = join(folder, 'second-site.db')
  const archive = await openArchive(`${target}/k-archive`)
  const options = { takeOverRestored: true }
  async function putAndArchive(cluster: Awaited<ReturnType<typeof install>>) {
    await using running = startArchiver(archive, cluster.endpoints, options)
    await running.catchUp()
    await cluster.put(1)
    return { timeMs: await running.markTime(), ...running.archiver.totals }
  }
  const readRevision = (point = {}, cluster = '') => restoreRevision(archive, point, cluster)
  await using original = await install()
  const { timeMs } = await putAndArchive(original)
  await original.save(from)
  await using copy = await install({ from })
  await assert.rejects(startArchiver(archive, copy.endpoints).finished, /add --take-over/)
  await putAndArchive(copy)
  assert.equal((await openLatest(target))?.[0], bump + 3)
  assert.deepEqual([await readRevision(), await readRevision({ timeMs })], [bump + 3, 2])

  assert.equal((await putAndArchive(original)).baseSnapshots, 0, 'production resumes its generation')
  await assert.rejects(
    openLatest(target),
    /overlap in time.* --set restore.from=\S+k-archive#\w+,restore.toTime=latest/,
  )
  assert.deepEqual(await restoreChoices(archive), [3, bump + 3])
  assert.match(await previewRevert(archive, original, 2), /revision 2/)
  assert.match(await previewRevert(archive, copy, bump + 2), /revision 1000000002/)
  assert.equal((await putAndArchive(copy)).baseSnapshots, 0, 'the copy resumes its branch')
  await assert.rejects(openLatest(target), /The choices are .* started empty .*branch-.* was restored/)
  const prune = ['archive', 'prune', archive.location, '--keep=1', '--dry-run']
  assert.doesNotMatch(
    (await runKeelsonctl(prune, { env: { ETCDCTL_CLUSTER: 'true' } })).stderr,
    /--cluster is/,
    "etcdctl's variable names no branch",
  )
  const verified = await runKeelsonctl(['archive', 'verify', archive.location, '--write-out=json'])
  assert.equal(verified.status, 0, verified.stderr)
  assert.equal(await readRevision({}, JSON.parse(verified.stdout).generations[1].cluster_id), bump + 4)
})

test('a revision that two histories have is refused with the choices, unless a connected cluster decides', {
  skip: fullFormOnly,
}, async (t) => {
  const archive = await openArchive(testDirectory(t))
  const from = join(folder, 'early.db')
  const disk = join(folder, 'restored-without-bump')
  async function putAndArchive(cluster: Awaited<ReturnType<typeof install>>, count: number): Promise<void> {
    await using running = startArchiver(archive, cluster.endpoints)
    await running.catchUp()
    await cluster.put(count)
    await running.catchUp()
  }
  const chosenBranch = async (revision: number, cluster = '') =>
    (await selectState(archive, { revision }, { cluster })).archive === archive ? 'first' : 'second'
  const readChoices = async (revision: number, cluster = '') => {
    const refusal = await chosenBranch(revision, cluster).then(assert.fail, String)
    return Promise.all([...refusal.matchAll(/--cluster=(\w+) for/g)].map(([, id]) => chosenBranch(revision, id)))
  }
  {
    await using first = await install({ name: 'reused' })
    await putAndArchive(first, 2)
    await first.save(from)
    await putAndArchive(first, 5)
  }
  await snapshot('restore', from, `--data-dir=${disk}`, '--initial-cluster-token=reused', '--bump-revision=0')
  await using second = await install({ disk })
  await putAndArchive(second, 2)
  assert.equal(await chosenBranch(2), 'first')
  assert.equal(await restoreRevision(archive, { revision: 3 }), 3, 'the revision that was copied is the same in both')
  assert.deepEqual(await readChoices(4), ['first', 'second'])
  assert.deepEqual(await readChoices(7), ['first'])
  const clusterId = (await readExtents(archive)).extents[0]?.first.clusterId
  assert.deepEqual(await readChoices(4, clusterId), ['first', 'second'])
  assert.match(await previewRevert(archive, second, 4), /Using the branch/)
  await putAndArchive(second, 5)
  assert.equal(await chosenBranch(10), 'second')
})

test('a wiped store is passed over until it has a key, and a restore of the lost data ends the doubt', {
  skip: fullFormOnly,
}, async (t) => {
  const target = testDirectory(t)
  const [port = 0] = await freePorts(1)
  const archive = await openArchive(`${target}/k-archive`)
  const from = `${target}/k-20250101T000000Z.db`
  const report = `${target}/report`
  async function saveAndReport(cluster: Awaited<ReturnType<typeof install>>) {
    await cluster.save(`${target}/k-{time}.db`, '--keep=2', `--report-file=${report}`)
    const { notContinued, replaced, doubt } = JSON.parse(await readFile(report, 'utf8'))
    for (const name of await readdir(target)) if (/^k-(?!2025).*db$/.test(name)) await rm(join(target, name))
    return [notContinued, replaced, doubt]
  }
  await using running = startArchiver(archive, [`127.0.0.1:${port}`], {
    waitForClusterMs: 600_000,
    takeOverRestored: true,
  })
  const awaitBase = (count: number) =>
    running.until('a base is saved', () => running.archiver.totals.baseSnapshots === count)
  {
    await using lost = await install({ port, name: 'same' })
    await awaitBase(1)
    await lost.put(2)
    await lost.save(from)
    await lost.put(2)
    await running.catchUp()
  }
  {
    await using wiped = await install({ port, name: 'same' })
    await awaitBase(2)
    assert.equal(await restoreRevision(archive), 5)
    await wiped.put(9)
    await running.catchUp()
    assert.deepEqual(await restoreChoices(archive), [5, 10])
    await assert.rejects(restoreRevision(archive, { revision: 3 }), /ambiguous/)
    await previewRevert(archive, wiped, 3)
    assert.deepEqual(await saveAndReport(wiped), [1, 0, 'unrelated'])
    const header = `${archive.location}00000001-00000000.seg`
    const intact = await readFile(header)
    await truncate(header, 10)
    await assert.rejects(restoreRevision(archive), /generation 1 .* may be the backup to restore/)
    await writeFile(header, intact)
  }
  await using restored = await install({ port, from })
  await awaitBase(3)
  await restored.put(1)
  await running.markTime()
  assert.equal(await restoreRevision(archive), bump + 4)
  assert.deepEqual(await saveAndReport(restored), [1, 1, undefined])
})

for (const [when, puts] of [
  ['is idle', 0],
  ['has gone on', 5],
] as const) {
  test(`a clone of the disk does not stop the archiver of an original that ${when}`, {
    skip: fullFormOnly,
  }, async (t) => {
    const target = testDirectory(t)
    const archive = await openArchive(`${target}/k-archive`)
    await using original = await install()
    await using first = startArchiver(archive, original.endpoints)
    await first.catchUp()
    await using clone = await install({ disk: original.dataDir })
    await original.put(puts)
    await first.markTime()
    await using second = startArchiver(archive, clone.endpoints)
    await second.catchUp()
    await clone.put(20)
    await original.put(5)
    await Promise.all([first.markTime(), second.markTime()])
    await Promise.all([first.stop(), second.stop()])
    assert.equal(first.archiver.totals.gaps, puts === 0 ? 1 : 0)
    await assert.rejects(openLatest(target), /The choices are/)
    assert.deepEqual(await restoreChoices(archive), [puts + 6, 21])
  })
}
