/** `snapshot save` under a name that is taken by a file or a stream. */
import assert from 'node:assert/strict'
import { hash } from 'node:crypto'
import { readdirSync, readFileSync, rmSync, utimesSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { after, test } from 'node:test'
import { Decrypter, generateX25519Identity, identityToRecipient } from 'age-encryption'
import { Client } from '../../../src/client/index.ts'
import { fileStore } from '../../../src/operations/backup/snapshot-store.ts'
import { listSnapshots } from '../../../src/operations/retention/catalog.ts'
import { TestServer } from '../../../src/testing/index.ts'
import { EtcdProcess, etcdMissing } from '../../support/etcd-process.ts'
import { fullFormOnly, isFullForm } from '../../support/full-form.ts'
import { KeelsonProcess } from '../../support/keelson-process.ts'
import { MemoryBucket, respondWithError } from '../../support/memory-bucket.ts'
import { minimalEnv } from '../../support/minimal-env.ts'
import { runCommand } from '../../support/run-command.ts'
import { keelsonctlProgram, longTimeoutEnv, runKeelsonctl } from '../../support/run-keelsonctl.ts'
import { testDirectory } from '../../support/temporary-directory.ts'
import { runInProcess } from '../cli/in-process.ts'

const identity = await generateX25519Identity()
const recipient = `--recipient=${await identityToRecipient(identity)}`
const [original, reinstalled] = await Promise.all([TestServer.start(), TestServer.start()])
after(() => Promise.all([original.stop(), reinstalled.stop()]))
await original.client().put('order', 'precious')
// Only the records can tell that this cluster never had the order.
await reinstalled.client().put('other', '1')
await overwriteAndCompact(reinstalled.client(), 'other')

async function overwriteAndCompact(client: Client, key: string): Promise<void> {
  await client.put(key, 'later')
  await client.kv.compact((await client.maintenance.status()).header?.revision ?? 0, { physical: true })
}

/** Returns the new name of the old file, if it was renamed. */
async function save(name: string, from: { endpoint: string }, flags: string[] = [], env = {}) {
  const words = ['snapshot', 'save', name, `--endpoints=${from.endpoint}`, ...flags]
  const run = isFullForm || name.startsWith('s3:') ? runKeelsonctl : runInProcess
  const { status, stdout, stderr } = await run(words, { env })
  assert.equal(status, 0, stderr)
  assert.ok(stdout.startsWith(`Snapshot saved at ${name}\n`), stdout)
  assert.doesNotMatch(stderr, /without a comparison/)
  return /renamed the old \S+ to (\S+), because/.exec(stderr)?.[1]
}

for (const flags of [[], [recipient]]) {
  test(`${flags.length > 0 ? 'an encrypted' : 'a'} file with writes that the cluster lacks is renamed once`, async (t) => {
    const name = join(testDirectory(t), 'etcd.db')
    await save(name, original, flags)
    const content = readFileSync(name)
    const kept = (await save(name, reinstalled, flags)) ?? assert.fail('not renamed')
    await overwriteAndCompact(reinstalled.client(), 'other')
    assert.equal(await save(name, reinstalled, flags), undefined)
    assert.deepEqual(readFileSync(kept), content)
  })
}

test('a file that cannot be read is renamed only if it is older than the cluster', async (t) => {
  const name = join(testDirectory(t), 'etcd.db')
  await save(name, original, [recipient])
  // Release 0.8 wrote no such file.
  rmSync(`${name}.origin`)
  const words = ['snapshot', 'save', name, `--endpoints=${original.endpoint}`, recipient]
  assert.match((await runKeelsonctl(words)).stderr, /replaced without a comparison/)
  rmSync(`${name}.origin`)
  const content = readFileSync(name)
  utimesSync(name, 1000, 1000)
  const kept = (await save(name, reinstalled, [recipient])) ?? assert.fail('not renamed')
  assert.deepEqual(readFileSync(kept), content)
})

test('a renamed file belongs to no series, and is not pruned', { skip: fullFormOnly }, async (t) => {
  const directory = testDirectory(t)
  const name = join(directory, 'k-20200101T000000Z.db')
  const pattern = join(directory, 'k-{time}.db')
  await save(name, reinstalled)
  const kept = (await save(name, original)) ?? assert.fail('not renamed')
  assert.deepEqual(
    (await listSnapshots(fileStore, pattern)).map((each) => each.name),
    [name],
  )
  assert.equal(
    (await runKeelsonctl(['snapshot', 'save', pattern, '--keep=1', `--endpoints=${original.endpoint}`])).status,
    0,
  )
  assert.deepEqual(
    readdirSync(directory)
      .map((each) => join(directory, each))
      .sort()
      .slice(0, -1),
    [kept],
  )
})

test('an object is kept without the permissions to list and to delete, and is not replaced if that fails', async () => {
  await using bucket = await MemoryBucket.start()
  let isCopyDenied = true
  bucket.intercept = ({ method, url = '' }, response) => {
    const key = url.replace(/^\/backups\/|\?.*/g, '')
    const isDenied = method === 'PUT' ? isCopyDenied && key !== 'etcd.db' : method === 'DELETE' || !bucket.has(key)
    return isDenied && respondWithError(response, 403, 'AccessDenied')
  }
  const name = 's3://backups/etcd.db'
  await save(name, original, [], bucket.environment)
  const words = ['snapshot', 'save', name, `--endpoints=${reinstalled.endpoint}`]
  assert.match((await runKeelsonctl(words, { env: bucket.environment })).stderr, /could not be renamed.*AccessDenied/)
  isCopyDenied = false
  const withoutTemporaryFiles = { ...bucket.environment, TMPDIR: '/nonexistent' }
  const kept = (await save(name, reinstalled, [], withoutTemporaryFiles)) ?? assert.fail('not renamed')
  const { stdout } = await runKeelsonctl(['snapshot', 'status', kept, '-w', 'json'], { env: bucket.environment })
  assert.equal(JSON.parse(stdout).revision, 2)
  assert.equal(await save(name, reinstalled, [], bucket.environment), undefined)
})

test('a restored cluster replaces the file that it came from, and keeps a later one', {
  skip: fullFormOnly,
}, async (t) => {
  const directory = testDirectory(t)
  await using source = await TestServer.start()
  const early = join(directory, 'early.db')
  const late = join(directory, 'late.db')
  await source.client().put('seed', '1')
  await save(early, source)
  await source.client().put('order', 'precious')
  await save(late, source)
  for (const [i, flags] of [[], ['--bump-revision=1000', '--mark-compacted']].entries()) {
    const dataDir = join(directory, `data${i}`)
    const copy = (from: string): string => {
      writeFileSync(`${from}.${i}`, readFileSync(from))
      return `${from}.${i}`
    }
    assert.equal((await runKeelsonctl(['snapshot', 'restore', early, `--data-dir=${dataDir}`, ...flags])).status, 0)
    await using restored = await KeelsonProcess.start({ dataDir })
    assert.equal(await save(copy(early), restored), undefined)
    assert.notEqual(await save(copy(late), restored), undefined)
    assert.notEqual(await save(copy(late), restored, [`--data-dir=${dataDir}`]), undefined)
  }
})

test('users count as writes, and an empty snapshot is replaced', { skip: fullFormOnly }, async (t) => {
  const name = join(testDirectory(t), 'etcd.db')
  await using empty = await TestServer.start()
  await save(name, empty)
  assert.equal(await save(name, original), undefined)
  await empty.client().auth.addUser('alice', 'password')
  await save(name, empty)
  assert.notEqual(await save(name, original), undefined)
})

test('etcd replaces its own file after all keys have changed, but not after it lost its data', {
  skip: fullFormOnly || etcdMissing(),
}, async (t) => {
  const name = join(testDirectory(t), 'etcd.db')
  for (const isReinstalled of [false, true]) {
    await using etcd = await EtcdProcess.start(testDirectory(t))
    await using client = new Client({ endpoints: etcd.endpoint, dialTimeoutMs: 60_000, requestTimeoutMs: 60_000 })
    await client.put('first', '1')
    assert.equal((await save(name, etcd)) !== undefined, isReinstalled)
    await client.delete('first')
    await overwriteAndCompact(client, 'second')
    assert.equal(await save(name, etcd), undefined)
  }
})

/** Runs a shell command in which `save` stands for `snapshot save` at the original cluster. */
function runShell(cwd: string, command: string) {
  const define = `save() { "${process.execPath}" "${keelsonctlProgram}" snapshot save --endpoints=${original.endpoint} "$@"; }`
  const env = { ...minimalEnv, ...longTimeoutEnv }
  return runCommand('bash', ['-o', 'pipefail', '-c', `${define}; ${command}`], { cwd, env })
}

test('standard output receives only the snapshot, which is encrypted if asked', async (t) => {
  const directory = testDirectory(t)
  const { status, stderr } = await runShell(directory, `save - ${recipient} -w json | cat >piped`)
  assert.equal(status, 0, stderr)
  assert.deepEqual(readdirSync(directory), ['piped'])
  const decrypter = new Decrypter()
  decrypter.addIdentity(identity)
  const snapshot = Buffer.from(await decrypter.decrypt(readFileSync(join(directory, 'piped'))))
  const digest = snapshot.subarray(-32).toString('hex')
  assert.equal(hash('sha256', snapshot.subarray(0, -32)), digest)
  assert.match(stderr, new RegExp(`^Snapshot saved at -\\n.*"sha256":"${digest}"`, 's'))
})

test('a closed pipe fails the command, and so does a pipe that would also receive the messages', async (t) => {
  const directory = testDirectory(t)
  const closed = await runShell(directory, 'mkfifo pipe; exec 3<>pipe 4>pipe 3<&-; save - >&4')
  assert.match(closed.stderr, /could not save -: EPIPE/)
  assert.notEqual(closed.status, 0)
  const mixed = await runShell(directory, 'save - 2>&1')
  assert.match(mixed.stdout, /^Error: - also receives standard error/)
  assert.notEqual(mixed.status, 0)
})
