/** Runs the static pod that a real kubeadm writes: first with etcd, and then with the migration guide's patch. */
import assert from 'node:assert/strict'
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { parse, stringify } from 'yaml'
import { eventually } from '../../support/eventually.ts'
import { installations } from '../../support/external-programs.ts'
import { ControlPlane, programsFolder, skipLong } from '../../support/kubernetes/control-plane.ts'
import { etcdImage, keelsonImage } from '../../support/kubernetes/images.ts'
import { migrationExamples } from '../../support/migration-guide.ts'
import { commandOutput } from '../../support/run-command.ts'
import { testDirectory } from '../../support/temporary-directory.ts'

const skip = skipLong || installations.kubeadm.testOptions.skip
const pki = '/etc/kubernetes/pki/etcd'
const etcdctl = [
  ...['etcdctl', '--endpoints=https://127.0.0.1:2379', '--dial-timeout=20s', '--command-timeout=30s'],
  ...[`--cacert=${pki}/ca.crt`, `--cert=${pki}/healthcheck-client.crt`, `--key=${pki}/healthcheck-client.key`],
]

/** With a fixed version, address and runtime socket, kubeadm looks nothing up. */
const configuration = `apiVersion: kubeadm.k8s.io/v1beta4
kind: InitConfiguration
localAPIEndpoint: { advertiseAddress: 127.0.0.1 }
nodeRegistration: { name: node, criSocket: 'unix:///unused.sock' }
patches: { directory: /patches }
---
apiVersion: kubeadm.k8s.io/v1beta4
kind: ClusterConfiguration
kubernetesVersion: v1.34.3
`

/** Given a loopback address, kubeadm advertises the global address of the loopback interface, and fails if there is none. */
const nodeAddress = '192.0.2.1'

/** Runs a phase that only writes files, with the directory `node` as its root, in a network that has only a loopback interface. */
function runPhase(node: string, ...phase: readonly string[]): Promise<string> {
  const script = `ip link set lo up; ip address add ${nodeAddress}/32 dev lo; exec "$0" "$@"`
  const args = ['init', 'phase', ...phase, `--rootfs=${node}`, '--config=/kubeadm.yaml']
  return commandOutput('unshare', ['--net', 'sh', '-ec', script, installations.kubeadm.program('kubeadm'), ...args])
}

/** Replaces the pod with kubeadm's, in a network of its own. Returns the URLs of its probes, which are reachable only from within. */
async function startPod(plane: ControlPlane, node: string, patch?: string): Promise<string[]> {
  if (patch !== undefined) writeFileSync(join(node, 'patches/etcd.yaml'), patch)
  await runPhase(node, 'etcd', 'local')
  const manifest = readFileSync(join(node, 'etc/kubernetes/manifests/etcd.yaml'), 'utf8')
  const pod = parse(manifest.replaceAll(nodeAddress, '127.0.0.2'))
  for (const { hostPath } of pod.spec.volumes) hostPath.path = join(node, hostPath.path)
  const [{ startupProbe, livenessProbe, readinessProbe, ...container }] = pod.spec.containers
  const file = join(node, 'pod.yaml')
  writeFileSync(
    file,
    stringify({
      ...pod,
      metadata: { name: 'etcd' },
      spec: { ...pod.spec, hostNetwork: false, containers: [container] },
    }),
  )
  await plane.kubectl('delete', 'pod', 'etcd', '--ignore-not-found')
  await plane.kubectl('create', '--filename', file)
  const [{ containerPort }] = container.ports
  return [startupProbe, livenessProbe, readinessProbe].map(
    ({ httpGet }) => `http://${httpGet.host}:${containerPort}${httpGet.path}`,
  )
}

test("the image replaces etcd in kubeadm's static pod, and has etcd's commands", { skip }, async (t) => {
  const node = testDirectory(t)
  mkdirSync(join(node, 'patches'))
  writeFileSync(join(node, 'kubeadm.yaml'), configuration)
  for (const name of ['ca', 'server', 'peer', 'healthcheck-client']) await runPhase(node, 'certs', `etcd-${name}`)
  await using plane = await ControlPlane.up(programsFolder(), { '*/etcd:*': etcdImage, '*/keelson:*': keelsonImage() })
  const exec = (...words: readonly string[]) => plane.kubectl('exec', 'etcd', '--', ...words)

  await startPod(plane, node)
  await eventually('etcd accepts a write', () => exec(...etcdctl, 'put', 'kept', 'yes'))

  const [patch = ''] = migrationExamples('migration.md', 'kubeadm')
  await startPod(plane, node, patch.replace(/.*runAsUser.*\n/, ''))
  await eventually("the image's own user is denied access", async () => {
    assert.match(await plane.kubectl('logs', 'etcd'), /permission denied|EACCES/)
    return true
  })

  for (const url of await startPod(plane, node, patch)) await eventually(url, () => exec('curl', '--fail', url))
  assert.match(await exec('etcd', '--version'), /Keelson/)
  assert.equal(await exec(...etcdctl, 'get', 'kept'), 'kept\nyes\n')
  const snapshot = '/var/lib/etcd/saved.db'
  await exec(...etcdctl, 'snapshot', 'save', snapshot)
  const { revision } = JSON.parse(await exec('etcdutl', '--write-out=json', 'snapshot', 'status', snapshot))
  assert.ok(revision > 1)
  assert.equal(JSON.parse(await exec('etcdutl', '-w', 'json', 'hashkv', snapshot)).hashRevision, revision)
  await exec('etcdutl', '--data-dir', '/var/lib/etcd/restored', 'snapshot', 'restore', snapshot)
  await assert.rejects(exec('etcdutl', 'defrag'), /no offline defragmentation/)
})
