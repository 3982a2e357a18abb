/** The chart's NetworkPolicy, enforced by kube-router. Each test continues from the state of the previous one. */
import assert from 'node:assert/strict'
import { after, test } from 'node:test'
import { eventually } from '../../support/eventually.ts'
import { pluginEnvironment, startPlugin } from '../../support/kubernetes/kubectl-plugin.ts'
import { testDirectory } from '../../support/temporary-directory.ts'
import { skipWithoutAddons as skip } from '../addons.ts'
import { ChartRelease } from '../chart-release.ts'
import { ClientPod, enforcePolicies } from '../network-policy.ts'

const release = new ChartRelease(skip, {}, enforcePolicies)
const home = testDirectory({ after })
const limitMs = 600_000
let env: Record<string, string> = {}
let neighbor: ClientPod
let outsider: ClientPod

async function plugin(...words: readonly string[]): Promise<string> {
  await using command = startPlugin(env, ...words)
  assert.equal((await command.ended(limitMs)).code, 0, command.transcript())
  return command.stdout.join('\n')
}

const readThroughService = (pod: ClientPod) =>
  pod.run('keelsonctl', '--endpoints=keelson.default.svc:2379', 'get', 'order', '--print-value-only')

async function waitForOpenPorts(pod: ClientPod, expected: readonly string[]): Promise<void> {
  await eventually(`the open ports are ${expected.join()}`, async () => {
    assert.deepEqual(await pod.openPorts('default'), expected)
    return true
  })
}

/** Writes a key, and waits until the archive has its revision. */
async function writeAndArchive(value: string): Promise<void> {
  const { header } = JSON.parse(await plugin('put', 'order', value, '--write-out=json'))
  const list = ['keelsonctl', 'archive', 'list', '/backup/keelson-archive', '--write-out=json']
  const check = async () => {
    const { generations } = JSON.parse(await release.plane.kubectl('exec', 'deployment/keelson-archive', '--', ...list))
    return generations.at(-1).to_revision >= header.revision || undefined
  }
  await eventually(`revision ${header.revision} is archived`, check, limitMs)
}

test('the cluster starts, and the plugin and `helm test` work', { skip }, async () => {
  await release.install(
    '--wait',
    'minReadySeconds=0,backup.enabled=true,backup.schedule=0 0 29 2 *,backup.archive.enabled=true',
  )
  await release.rolledOut()
  env = pluginEnvironment(home, release.plane.kubeconfig)
  await plugin('put', 'order', 'first')
  assert.match(await plugin('k8s', 'status'), /keelson-2/)
  assert.equal((await plugin('endpoint', 'status', '--cluster')).split('\n').length, 3)
  await release.plane.helm('test', 'keelson')
})

test("the release's namespace reaches only the client port, and another namespace nothing", { skip }, async () => {
  outsider = await ClientPod.start(release.plane, 'shop')
  neighbor = await ClientPod.start(release.plane, 'default')
  await waitForOpenPorts(neighbor, ['member:2379'])
  assert.equal(await readThroughService(neighbor), 'first\n')
  assert.deepEqual(await outsider.openPorts('default'), [])
  await assert.rejects(readThroughService(outsider))
})

test('the cluster scales up and down', { skip }, async () => {
  for (const replicas of [5, 3]) {
    await release.plane.scale(replicas)
    await release.rolledOut()
  }
})

test('a backup, the archiver and a restore work', { skip }, async () => {
  await writeAndArchive('saved')
  const [snapshot = ''] = /keelson-\S+/.exec(await plugin('backup')) ?? []
  await plugin('put', 'order', 'later')
  const preview = await plugin('restore', snapshot, '--dry-run')
  await plugin('restore', snapshot, /--confirm=\w+/.exec(preview)?.[0] ?? assert.fail(preview))
  assert.equal(await eventually('a read after the restore', () => readThroughService(neighbor)), 'saved\n')
})

test("if only another namespace is admitted, it connects, and the chart's own pods still do", { skip }, async () => {
  await release.upgrade('networkPolicy.clients[0].namespaceSelector.matchLabels.kubernetes\\.io/metadata\\.name=shop')
  await waitForOpenPorts(outsider, ['member:2379'])
  await waitForOpenPorts(neighbor, [])
  assert.equal(await readThroughService(outsider), 'saved\n')
  await release.rolledOut()
  // The firewall would keep the archiver's existing connection.
  await release.plane.kubectl('delete', 'pod', '--selector=app.kubernetes.io/component=archive')
  await writeAndArchive('last')
  await plugin('backup')
  await release.plane.helm('test', 'keelson')
})
