/** The `archive` commands: the guides against a real etcd, S3, and bad input. */
import assert from 'node:assert/strict'
import { execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { promisify } from 'node:util'
import { generateX25519Identity, identityToRecipient } from 'age-encryption'
import { Client } from '../../../src/client/index.ts'
import { openBackup } from '../../../src/server/app/open-backup.ts'
import { TestServer } from '../../../src/testing/index.ts'
import { changeEverything, fingerprintCluster } from '../../support/archive.ts'
import { EtcdProcess, etcdMissing, etcdUrls } from '../../support/etcd-process.ts'
import { etcdutlProgram } from '../../support/etcd-programs.ts'
import { eventually } from '../../support/eventually.ts'
import { fullFormOnly, isFullForm } from '../../support/full-form.ts'
import { minimalEnv } from '../../support/minimal-env.ts'
import { keelsonctlProgram, runKeelsonctl, scriptWithKeelsonctl } from '../../support/run-keelsonctl.ts'
import { noS3, S3Server } from '../../support/s3-server.ts'
import { testDirectory } from '../../support/temporary-directory.ts'
import { runInProcess } from '../cli/in-process.ts'

const run = promisify(execFile)
type Environment = Readonly<Record<string, string>>

function readShellBlocks(page: string, heading: string): string[] {
  const guide = readFileSync(new URL(`../../../docs/guides/${page}`, import.meta.url), 'utf8')
  const section = guide.split(/^## /m).find((text) => text.startsWith(`${heading}\n`)) ?? assert.fail(heading)
  return [...section.matchAll(/```sh\n(.*?)```/gs)].map(([, text = '']) => text)
}

/** Starts `keelsonctl` with arguments that include `--listen-metrics`. */
async function spawnArchiver(t: TestContext, args: readonly string[], cwd: string, env: Environment) {
  const child = spawn(process.execPath, [keelsonctlProgram, ...args, '--every=50ms'], { cwd, env })
  t.after(() => child.kill('SIGKILL'))
  const exited = once(child, 'close')
  let log = ''
  child.stderr.on('data', (chunk) => {
    log += chunk
  })
  await eventually('the archive is open', () => /saved a base|resuming/.test(log) || undefined, 60_000).catch(() =>
    assert.fail(log),
  )
  const get = async (path: string) => (await fetch(`http://127.0.0.1:${/"port":(\d+)/.exec(log)?.[1]}${path}`)).text()
  const metric = async (name: string): Promise<number> => {
    const page = await get('/metrics')
    return Number(new RegExp(`^keelson_archive_${name} (\\S+)`, 'm').exec(page)?.[1])
  }
  return {
    exited,
    log: () => log,
    async catchUp(): Promise<void> {
      const calledMs = Date.now()
      const isCurrent = async () => Date.now() - 1000 * (await metric('lag_seconds')) > calledMs + 1200 || undefined
      await eventually('the archiver has caught up', isCurrent, 60_000)
    },
    async stop(): Promise<void> {
      assert.equal(await get('/forecast'), '{}', 'a restore would not refuse')
      child.kill('SIGTERM')
      assert.deepEqual(await exited, [0, null], log)
    },
  }
}

test('the commands of the guides undo a deletion in etcd, and etcd starts from the snapshot', {
  skip: etcdMissing() ?? false,
}, async (t) => {
  const [start = ''] = readShellBlocks('backup.md', 'Continuous archive')
  const [freeSpace = ''] = readShellBlocks('backup.md', 'Retention')
  const [find = '', undo = ''] = readShellBlocks('undo.md', 'Revert from the archive')
  const [restore = ''] = readShellBlocks('restore.md', 'Restore to a point in time')
  const cwd = testDirectory(t)
  await using etcd = await EtcdProcess.start(join(cwd, 'source'), [...(await etcdUrls()), '--bcrypt-cost=4'])
  const options = { credentials: { user: 'root', password: 'secret' }, dialTimeoutMs: 30_000, requestTimeoutMs: 30_000 }
  await using client = new Client({ endpoints: etcd.endpoint, ...options })
  const env = {
    ...minimalEnv,
    KEELSONCTL_ENDPOINTS: etcd.endpoint,
    KEELSONCTL_USER: 'root:secret',
    KEELSONCTL_DIAL_TIMEOUT: '60s',
  }
  await changeEverything(client, 0)
  const onFreePort = start.trim().replace(/:\d+$/, ':0')
  const archiver = await spawnArchiver(t, onFreePort.split(' ').slice(1), cwd, env)
  await Promise.all(Array.from({ length: 300 }, (_, i) => client.kv.put(`/app/${i}`, `value ${i}`)))
  await archiver.catchUp()
  for (const round of [1, 2]) await changeEverything(client, round)
  await client.auth.addUser('root', 'secret')
  await client.auth.grantRole('root', 'root')
  await client.auth.enable()
  await client.kv.put('/app/lock', '', { leaseId: (await client.leases.grant(900, { id: 7n })).id })
  await archiver.catchUp()
  const wanted = await fingerprintCluster(client)
  const before = new Date().toISOString()
  await archiver.catchUp()

  await client.leases.revoke(7n)
  const { header } = await client.kv.delete('/app/', { prefix: true })
  await client.kv.put('/app/new', '')
  await archiver.catchUp()
  await client.kv.compact(header.revision)

  const runShell = async (commands: string): Promise<string> => {
    const variables = { ...env, BEFORE: before, REVISION: String(wanted.revision) }
    return (await run('bash', ['-ec', scriptWithKeelsonctl(commands)], { cwd, env: variables })).stdout
  }
  assert.match(await runShell(freeSpace), /^Generation 2 begins at revision .*No generation has expired/s)
  await archiver.stop()

  const deletions = (await runShell(find)).split('\n').filter((line) => line.includes('\t'))
  assert.match(deletions[0] ?? '', new RegExp(`^${wanted.revision + 1}\\t~?20\\S+Z\\tDELETE\\t/app/lock$`))
  assert.equal(deletions.length, 301)
  const onlyDeleted = await runShell(
    'keelsonctl archive revert file:archive /app/ --to-time "$BEFORE" --only-deleted --dry-run',
  )
  assert.match(
    onlyDeleted,
    new RegExp(`300 to change.*revision ${wanted.revision}, archived at .* (state at|from then to) ${before}`, 's'),
  )
  const stdout = await runShell(undo + restore)
  assert.match(stdout, /DELETE\t\/app\/0\n.*CREATE\t\/app\/new\n302 changed from revision/s)
  assert.match(stdout, /Dry run: 301 to change, 0 unchanged, 1 skipped.*301 changed.*The archive is intact/s)
  const { kvs } = await client.kv.get('/app/', { prefix: true })
  assert.deepEqual([kvs.length, kvs[0]?.value.toString()], [300, 'value 0'])

  await runShell('keelsonctl archive restore file:archive - --to-time "$BEFORE" | cmp - before.snap')

  await run(etcdutlProgram(), ['snapshot', 'restore', 'before.snap', '--data-dir=restored/etcd'], { cwd })
  await using restored = await EtcdProcess.start(join(cwd, 'restored'), await etcdUrls())
  await using restoredClient = new Client({ endpoints: restored.endpoint, ...options })
  assert.deepEqual(await fingerprintCluster(restoredClient), wanted)
  assert.equal((await restoredClient.auth.status()).enabled, true)

  await using backup = await openBackup({ restoreFrom: join(cwd, 'archive'), restoreToTime: before })
  assert.equal(await backup?.revision(), wanted.revision, '--restore-from reads the same point')

  assert.match(await runShell('keelsonctl archive prune file:archive --keep 1'), /^Deleted generation 1\./)
  await assert.rejects(openBackup({ restoreFrom: join(cwd, 'archive'), restoreToTime: before }), /does not cover/)
})

test('an encrypted archive in S3 has one archiver, restores, and contains no credentials', {
  skip: fullFormOnly || noS3,
}, async (t) => {
  // The short form does not load the SDK.
  const { CreateBucketCommand, PutObjectCommand, S3Client } = await import('@aws-sdk/client-s3')
  await using s3 = await S3Server.start()
  await using server = await TestServer.start()
  const secretAccessKey = 'not-to-be-printed'
  process.env['AWS_SDK_JS_NODE_VERSION_SUPPORT_WARNING_DISABLED'] = 'true'
  const credentials = { accessKeyId: 'tester', secretAccessKey }
  const sdk = new S3Client({ endpoint: s3.url, region: 'us-east-1', credentials, forcePathStyle: true })
  await sdk.send(new CreateBucketCommand({ Bucket: 'backups' }))
  const cwd = testDirectory(t)
  const env = {
    HOME: cwd,
    KEELSONCTL_ENDPOINTS: server.endpoint,
    KEELSONCTL_DIAL_TIMEOUT: '60s',
    AWS_ENDPOINT_URL_S3: s3.url,
    AWS_ACCESS_KEY_ID: 'tester',
    AWS_SECRET_ACCESS_KEY: secretAccessKey,
    AWS_EC2_METADATA_DISABLED: 'true',
  }
  const identity = await generateX25519Identity()
  writeFileSync(join(cwd, 'key'), identity)
  const recipient = `--recipient=${await identityToRecipient(identity)}`
  const args = ['archive', 'run', '--to=s3://backups/berlin', '--listen-metrics=127.0.0.1:0', recipient]
  const both = [await spawnArchiver(t, args, cwd, env), await spawnArchiver(t, args, cwd, env)]
  const client = server.client()
  await changeEverything(client, 1)
  const loser = await Promise.race(both.map(({ exited }, index) => exited.then(() => index)))
  assert.match(both[loser]?.log() ?? '', /another archiver has written or removed s3:\/\/backups\/berlin\/00000001-/)
  await both[1 - loser]?.catchUp()
  await both[1 - loser]?.stop()

  const outputs = both.map(({ log }) => log())
  for (const command of [
    'archive verify s3://backups/berlin/',
    'archive restore s3://backups/berlin all.snap --identity=key',
    'snapshot hashkv all.snap',
  ]) {
    const { status, stdout, stderr } = await runKeelsonctl(command.split(' '), { cwd, env })
    assert.equal(status, 0, stderr)
    outputs.push(stdout + stderr)
  }
  await using other = await TestServer.start()
  const revert = ['archive', 'revert', 's3://backups/berlin', 'k', '--to-revision=1', `--endpoints=${other.endpoint}`]
  const { KEELSONCTL_ENDPOINTS: _, ...withoutEndpoints } = env
  assert.match(
    (await runKeelsonctl([...revert, '--identity=key'], { cwd, env: withoutEndpoints })).stderr,
    /the archive is of cluster \w+, but --endpoints is/,
  )
  const { hash, revision } = await fingerprintCluster(client)
  assert.equal(outputs.at(-1), `${hash}, ${revision}, -1\n`)
  assert.ok(!outputs.join().includes(secretAccessKey))

  // S3 rejects a range request for an empty object.
  await sdk.send(new PutObjectCommand({ Bucket: 'backups', Key: 'berlin/00000002-00000000.seg', Body: '' }))
  const restore = ['archive', 'restore', 's3://backups/berlin', 'earlier.snap', '--identity=key']
  assert.match((await runKeelsonctl(restore, { cwd, env })).stderr, /00000002-00000000.seg is truncated/)
  const earlier = await runKeelsonctl([...restore, `--to-revision=${revision}`], { cwd, env })
  assert.equal(earlier.status, 0, earlier.stderr)
})

test('bad input is rejected with the value and the remedy', async (t) => {
  const cwd = testDirectory(t)
  const cases: readonly (readonly [args: readonly string[], error: RegExp])[] = [
    [['run', '--to=gs://bucket'], /"gs:\/\/bucket" is not an archive: write s3:/],
    [['run', '--to=a', '--keep=forever'], /--keep is "forever": want a number of bases/],
    [['run', '--to=a', '--recipient='], /--recipient is empty/],
    [['run', '--to=a', '--wait-for-cluster=-1s'], /--wait-for-cluster is -1000ms/],
    [['run', '--to=a', '--take-over=yes'], /--take-over is "yes": want a cluster ID/],
    [['log', 'a', '--since=9', '--until=3'], /--since "9" is after --until "3"/],
    [['log', 'a', '--since=1m ago', '--until=1h ago'], /--since "1m ago" is after --until "1h ago"/],
    [['prune', '.'], /needs --keep/],
    [['list', '.'], /holds no archive: 'keelsonctl archive run' creates one/],
    [['restore', 'a', 'b', '--to-time=2026-12-17 14:05'], /"2026-12-17 14:05" is ambiguous without a time zone: write/],
    [['restore', 'a', 'b', '--to-time='], /--to-time "" is not a date/],
    [['revert', 'a', '', '--to-revision=2'], /one prefix that is not empty, or --all/],
    [['revert', 'a', '/app/'], /needs --to-time or --to-revision/],
  ]
  for (const [args, error] of cases) {
    const { status, stderr } = await (isFullForm ? runKeelsonctl : runInProcess)(['archive', ...args], { cwd })
    assert.match(stderr, error)
    assert.notEqual(status, 0)
  }
})
