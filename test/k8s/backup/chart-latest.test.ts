/** A release that is lost and installed again from the same values, with `restore.from: latest`. */
import assert from 'node:assert/strict'
import { chmod, readFile } from 'node:fs/promises'
import { dirname } from 'node:path'
import { test } from 'node:test'
import { generateX25519Identity, identityToRecipient } from 'age-encryption'
import { eventually } from '../../support/eventually.ts'
import { KeelsonProcess } from '../../support/keelson-process.ts'
import { chartFolder } from '../../support/kubernetes/chart.ts'
import { programsFolder, skipLong as skip } from '../../support/kubernetes/control-plane.ts'
import { pluginEnvironment, runPlugin, startPlugin } from '../../support/kubernetes/kubectl-plugin.ts'
import { runCommand } from '../../support/run-command.ts'
import { runKeelsonctl } from '../../support/run-keelsonctl.ts'
import { testDirectory } from '../../support/temporary-directory.ts'
import { ChartRelease } from '../chart-release.ts'

const release = new ChartRelease(skip)

function keelsonctl(where: string, ...words: string[]): Promise<string> {
  return release.plane.kubectl('exec', where, '--', 'keelsonctl', ...words)
}

async function putAndArchive(key: string): Promise<void> {
  const { revision } = JSON.parse(await keelsonctl('keelson-0', 'put', key, 'yes', '--write-out=json')).header
  const isArchived = async () => {
    const list = await keelsonctl(
      'deployment/keelson-archive',
      'archive',
      'list',
      '/backup/keelson-archive',
      '--write-out=json',
    )
    return JSON.parse(list).generations.at(-1).to_revision >= revision || undefined
  }
  await eventually(`revision ${revision} is archived`, isArchived, 240_000)
}

function awaitEvent(reason: string): Promise<string> {
  const words = ['get', 'events', `--field-selector=reason=${reason}`, '--output=jsonpath={..message}']
  return eventually(`${reason} is posted`, async () => (await release.plane.kubectl(...words)) || undefined, 120_000)
}

async function backUp(job: string): Promise<void> {
  await release.plane.kubectl('create', 'job', '--from=cronjob/keelson-backup', job)
  await release.plane.kubectl('wait', '--for=condition=complete', `job/${job}`, '--timeout=3m')
}

test('the same values start empty at first, and later bring back the data and its backups', { skip }, async () => {
  const { plane } = release
  const identity = await generateX25519Identity()
  const values = [
    '--wait',
    'replicaCount=1,auth.enabled=true,restore.from=latest,restore.identitySecret=backup-key',
    `backup.enabled=true,backup.schedule=@yearly,backup.recipients={${await identityToRecipient(identity)}}`,
    'backup.archive.enabled=true,backup.archive.every=100ms',
  ]
  await release.install(...values)
  await release.loginDelivered('keelson-0')
  assert.match(await awaitEvent('ClusterStartedEmpty'), /latest found no backup/)
  await putAndArchive('in-snapshot')
  await backUp('before')
  await putAndArchive('only-in-archive')
  const archiver = '--selector=app.kubernetes.io/component=archive'
  assert.equal(await plane.kubectl('get', 'pods', archiver, '--output=jsonpath={..restartCount}'), '0')
  await release.purge()
  // A lost namespace also loses the generated root password.
  await plane.kubectl('delete', 'secrets', '--selector=keelson/login-of')

  await plane.kubectl('create', 'secret', 'generic', 'backup-key', `--from-literal=identity=${identity}`)
  await release.install(...values)
  await release.loginDelivered('keelson-0')
  assert.equal((await keelsonctl('keelson-0', 'get', 'only-in-archive', '--print-value-only')).trim(), 'yes')
  await backUp('after')
  assert.match(await awaitEvent('ClusterRestored'), /from generation 1 of \/archive\/keelson-archive/)
  assert.match(await awaitEvent('BackupsNotContinued'), /continue 1 of .* kept \/backup\/keelson-\w+\.db\.age/)
  await putAndArchive('after-the-restore')
})

test("the runbook's command moves the older backups out of the target", { skip }, async () => {
  const { plane } = release
  const [, kept = ''] = /Kept \/backup\/(\S+?)\.db/.exec(await plane.kubectl('logs', 'job/after')) ?? assert.fail()
  const runbooks = await readFile(new URL('../../../docs/runbooks.md', import.meta.url), 'utf8')
  const [, written = ''] = /# On the backup volume\n([^`]+)/.exec(runbooks) ?? assert.fail()
  const script = written.replaceAll('NAMESPACE', 'default').replace('NAME-20261217T', kept).replace('NAME', 'keelson')
  const env = {
    KUBECONFIG: plane.kubeconfig,
    PATH: `${programsFolder()}:${process.env['PATH']}`,
    HOME: dirname(plane.kubeconfig),
  }
  const { status, stderr } = await runCommand('sh', ['-c', script], { env })
  assert.equal(status, 0, stderr)
  await plane.kubectl('wait', '--for=condition=complete', 'job/move-backups', '--timeout=3m')
  await backUp('moved')
  assert.doesNotMatch(await plane.kubectl('logs', 'job/moved'), /Kept/)
})

test("doctor and k8s status warn of another cluster's snapshot until it is set aside", { skip }, async (t) => {
  const home = testDirectory(t)
  const env = pluginEnvironment(home, release.plane.kubeconfig)
  const file = `${await release.plane.volumeOf('keelson-backup')}/keelson-20900101T000000Z.db`
  await using other = await KeelsonProcess.start({ dataDir: `${home}/other` })
  for (const words of [
    ['put', 'key', 'value'],
    ['snapshot', 'save', file],
  ])
    assert.equal((await runKeelsonctl([...words, `--endpoints=${other.endpoint}`])).status, 0)
  await chmod(file, 0o644)
  await backUp('shared')
  for (const words of [['doctor'], ['k8s', 'status']])
    assert.match((await runPlugin(env, ...words)).stdout, /would refuse.* -n default .*set-aside/s)
  const { stdout, stderr } = await runPlugin(env, 'set-aside', '--dry-run')
  await using moving = startPlugin(env, 'set-aside', /--confirm=\w+/.exec(stdout)?.[0] ?? assert.fail(stdout + stderr))
  assert.equal((await moving.ended(600_000)).code, 0, moving.transcript())
  assert.match((await runPlugin(env, 'k8s', 'status')).stdout, /archive: ok, revision \d+, lag \w+\n$/)
})

test("a staging copy starts from another release's latest backup", { skip }, async () => {
  const values = 'replicaCount=1,auth.enabled=true,restore.from=latest,restore.identitySecret=backup-key'
  const source = '--set=fullnameOverride=staging,restore.source=default/keelson'
  await release.plane.helm('install', 'staging', chartFolder, '--wait', `--set=${values}`, source)
  await release.loginDelivered('staging-0')
  assert.equal((await keelsonctl('staging-0', 'get', 'after-the-restore', '--print-value-only')).trim(), 'yes')
})
