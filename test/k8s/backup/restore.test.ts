/** `kubectl keelson backups` and `restore`, with the chart's ReadWriteOnce backup volume, encryption, TLS and a declared user. */
import assert from 'node:assert/strict'
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { after, test } from 'node:test'
import { generateX25519Identity, identityToRecipient } from 'age-encryption'
import { Client } from '../../../src/client/index.ts'
import { defaultRevisionBump } from '../../../src/state/mvcc/types/revision-bump.ts'
import { eventually } from '../../support/eventually.ts'
import { at } from '../../support/kubernetes/chart.ts'
import { skip, skipLong } from '../../support/kubernetes/control-plane.ts'
import { pluginEnvironment, runPlugin, startPlugin } from '../../support/kubernetes/kubectl-plugin.ts'
import { testDirectory } from '../../support/temporary-directory.ts'
import { ChartRelease, quickProbes } from '../chart-release.ts'
import { definePluginTests, pluginValues } from '../cli/plugin-tests.ts'

const release = new ChartRelease(skip)
const home = testDirectory({ after })
const identity = `--identity=${join(home, 'right.key')}`
const restoreLimitMs = 600_000
let env: Record<string, string> = {}
let snapshot = ''
let shop: Client
after(() => shop?.close())

async function succeed(...words: readonly string[]): Promise<string> {
  await using command = startPlugin(env, ...words)
  assert.equal((await command.ended(restoreLimitMs)).code, 0, command.transcript())
  return command.stdout.join('\n')
}

async function rejectRestore(reason: RegExp, ...words: readonly string[]): Promise<string> {
  const { status, stdout, stderr } = await runPlugin(env, 'restore', ...words)
  assert.notEqual(status, 0)
  assert.match(stdout + stderr, reason)
  assert.match(stderr, /Nothing was changed/)
  return stderr
}

/** Returns the command line with its confirmation code. */
async function confirmed(...words: readonly string[]): Promise<string[]> {
  const [flag = ''] = /--confirm=\w+/.exec(await rejectRestore(/^Lost: .*not confirmed/ms, ...words)) ?? []
  return ['restore', ...words, flag]
}

let lastRead = { revision: 0, skips: 0 }

/** Reads with the client from before the restore, which has to reconnect and log in again. */
async function readOrder(): Promise<{ value: string | undefined; skips: number }> {
  const { header, kvs } = await eventually('the application reads', () => shop.kv.get('/shop/order'))
  assert.ok(header.revision >= lastRead.revision, 'the revision never falls')
  const hasSkipped = header.revision - lastRead.revision > defaultRevisionBump / 2
  lastRead = { revision: header.revision, skips: lastRead.skips + Number(hasSkipped) }
  return { value: kvs[0]?.value.toString(), skips: lastRead.skips }
}

async function listVolume(ordinal: number): Promise<string[]> {
  return readdirSync(join(await release.plane.volumeOf(`data-keelson-${ordinal}`), 'keelson'))
}

test('an encrypted snapshot on the backup volume replaces the data, and a client needs no change', {
  skip,
}, async () => {
  const { plane } = release
  const key = await generateX25519Identity()
  writeFileSync(join(home, 'right.key'), `\ufeff# saved on Windows\r\n${key}\r\n`)
  await release.install(
    'controller.replicas=1,minReadySeconds=0',
    ...quickProbes,
    pluginValues,
    '--set-json=auth.users={"shop":{"permissions":[{"prefix":"/shop/","access":"readwrite"}]}}',
    `backup.enabled=true,backup.schedule=0 0 29 2 *,backup.recipients={${await identityToRecipient(key)}}`,
  )
  await plane.settled(3, restoreLimitMs)
  env = pluginEnvironment(home, plane.kubeconfig)
  const secret = await plane.json('secret', 'keelson-user-shop')
  const read = (name: string) => Buffer.from(at<string>(secret, 'data', name), 'base64')
  const [host = ''] = (await release.endpoint()).split(':')
  shop = new Client({
    endpoints: 'https://keelson.default.svc:2379',
    resolveAddress: async ({ port }) => ({ host, port }),
    tls: { ca: read('ca.crt'), cert: read('tls.crt'), key: read('tls.key') },
    credentials: { user: 'shop', password: String(read('password')) },
    dialTimeoutMs: 30_000,
    requestTimeoutMs: 30_000,
  })
  const { header } = await eventually('the application writes', () => shop.kv.put('/shop/order', 'saved'))
  await assert.rejects(shop.get('/other'), /permission denied/)
  assert.match(await succeed('backup'), /^Snapshot saved at \/backup\/keelson-/)
  await shop.put('/shop/order', 'later')

  const listing = await succeed('backups')
  snapshot =
    RegExp(`^(keelson-\\S+) +\\S+Z +${header.revision} .*encrypted`, 'm').exec(listing)?.[1] ?? assert.fail(listing)
  const preview = await succeed('restore', snapshot, identity, '--dry-run')
  assert.match(preview, RegExp(`^Replaces: default/keelson, at revision ${header.revision + 1}$`, 'm'))
  const command = ['restore', snapshot, identity, /--confirm=\w+/.exec(preview)?.[0] ?? assert.fail(preview)]
  assert.deepEqual(await readOrder(), { value: 'later', skips: 0 })
  await succeed(...command)
  assert.deepEqual(await readOrder(), { value: 'saved', skips: 1 })
  await assert.rejects(shop.kv.get('/shop/order', { revision: header.revision + 1 }), /compacted/)
  for (const ordinal of [0, 1, 2]) {
    const names = (await listVolume(ordinal)).join()
    assert.match(names, /kept-/)
    assert.doesNotMatch(names, /restore-/)
  }
  assert.equal(await plane.kubectl('get', 'pods', '--selector=keelson/reader-of', '--output=name'), '')

  await shop.put('/shop/order', 'after the restore')
  assert.match(await succeed(...command), /^Nothing was changed(?!.*\nRestored)/s)
  assert.deepEqual(await readOrder(), { value: 'after the restore', skips: 1 })
})

definePluginTests(release, 'keelson-root', skip)

test('a missing or damaged backup, a wrong key and a wrong code change nothing', { skip: skipLong }, async () => {
  await succeed('snapshot', 'save', join(home, 'my backup.db'))
  const bytes = readFileSync(join(home, 'my backup.db'))
  writeFileSync(join(home, 'damaged.db'), bytes.fill(1, 9000, 9001))
  writeFileSync(join(home, 'wrong.key'), await generateX25519Identity())
  await rejectRestore(/neither a local file nor a backup/, 'keelson-20200101T000000Z.db')
  await rejectRestore(/damaged\.db.*is damaged/, 'damaged.db')
  await rejectRestore(/none of the given identities/, snapshot, '--identity=wrong.key')
  await rejectRestore(/has no archive/, '--to-time=20m ago')
  await rejectRestore(/for another backup or cluster/, 'my backup.db', '--confirm=0')
  assert.deepEqual(await readOrder(), { value: 'after the restore', skips: 1 })
})

test('the kept data is restored although the command, the controller and a pod are killed', {
  skip: skipLong,
}, async () => {
  const { kept } = JSON.parse(await succeed('backups', '--write-out=json'))
  const command = await confirmed(kept[0].name)
  await using first = startPlugin(env, ...command)
  await first.waitForLine(({ msg }) => /keeps its old data|to restart/.test(msg), restoreLimitMs)
  await first.kill()
  await release.plane.kubectl('delete', 'pods', '--grace-period=1', '--selector=app.kubernetes.io/component=controller')
  await release.plane.kubectl('delete', 'pod', 'keelson-0', '--grace-period=1')
  await succeed(...command)
  assert.deepEqual(await readOrder(), { value: 'later', skips: 2 })
})

test('a local file is restored without a quorum, and the old majority does not serve when it returns', {
  skip: skipLong,
}, async () => {
  const { plane } = release
  await plane.kubectl('cordon', '--selector=kubernetes.io/hostname')
  await plane.kubectl('delete', 'pods', 'keelson-0', 'keelson-1', '--grace-period=1')
  await succeed(...(await confirmed(join(home, 'my backup.db'))))
  assert.deepEqual(await readOrder(), { value: 'after the restore', skips: 3 })

  await plane.kubectl('annotate', 'statefulset', 'keelson', 'keelson/paused=true')
  await plane.kubectl('uncordon', '--selector=kubernetes.io/hostname')
  for (const ordinal of [0, 1]) {
    await plane.kubectl('wait', '--for=jsonpath={.status.phase}=Running', `pod/keelson-${ordinal}`, '--timeout=3m')
    const log = await eventually('the pod waits without the help of the controller', async () => {
      const text = await plane.kubectl('logs', `keelson-${ordinal}`)
      return text.includes('AwaitingAdmission') ? text : undefined
    })
    assert.doesNotMatch(log, /starting etcd server/)
    assert.equal((await listVolume(ordinal)).filter((name) => name.startsWith('kept-')).length, 3)
  }
  await plane.kubectl('annotate', 'statefulset', 'keelson', 'keelson/paused-')
  await plane.settled(3, restoreLimitMs)
})

test('cleanup deletes the kept data and the old snapshot from their volumes, but only with the code', {
  skip: skipLong,
}, async () => {
  assert.match(await succeed('cleanup', '--keep-backups', '--dry-run'), /^To delete:\n( {2}kept-.*\n)+This/)
  const { stdout, stderr } = await runPlugin(env, 'cleanup')
  assert.ok(stdout.includes(snapshot), stdout + stderr)
  await succeed('cleanup', /--confirm=\w+(?=\nNothing was changed)/.exec(stderr)?.[0] ?? assert.fail(stderr))
  for (const ordinal of [0, 1, 2]) assert.doesNotMatch((await listVolume(ordinal)).join(), /kept-/)
  const files = readdirSync(await release.plane.volumeOf('keelson-backup')).join()
  assert.ok(files.includes('.db.age') && !files.includes(snapshot), files)
})
