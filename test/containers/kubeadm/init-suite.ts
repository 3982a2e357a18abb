/** A whole `kubeadm init` with the patch of the migration guide, so that Keelson's image is the cluster's etcd. */
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { migrationExamples } from '../../support/migration-guide.ts'
import { testDirectory } from '../../support/temporary-directory.ts'
import { run, untilPasses } from '../kit/commands.ts'
import { chartImage, script } from '../kit/names.ts'

const kubectl = (...args: string[]) => run('kubectl', '--namespace=kube-system', ...args)
const etcdStatus = (field: string) =>
  kubectl('get', 'pod', 'etcd-node', `--output=jsonpath={.status.containerStatuses[0].${field}}`)

test('`kubeadm init` creates a cluster on the image, which keeps its objects when the member is killed', async (t) => {
  const [patch = ''] = migrationExamples('migration.md', 'kubeadm')
  const image = /image: (\S+)/.exec(patch)?.[1] ?? assert.fail('the patch names no image')
  await run('ctr', '--namespace=k8s.io', 'images', 'tag', chartImage, image)
  const patches = testDirectory(t)
  writeFileSync(join(patches, 'etcd.yaml'), patch)
  await run(script('kubernetes'), patches)

  await untilPasses("kubeadm's probes succeed", async () => assert.equal(await etcdStatus('ready'), 'true'))
  assert.match(await kubectl('exec', 'etcd-node', '--', 'etcd', '--version'), /Keelson/)
  assert.equal(await etcdStatus('restartCount'), '0')
  await kubectl('create', 'configmap', 'kept', '--from-literal=greeting=hello')

  const container = (await etcdStatus('containerID')).replace('containerd://', '')
  await run('ctr', '--namespace=k8s.io', 'tasks', 'kill', '--signal=SIGKILL', container)
  await untilPasses('the kubelet has restarted the member', async () => {
    assert.deepEqual([await etcdStatus('restartCount'), await etcdStatus('ready')], ['1', 'true'])
  })
  assert.equal(await kubectl('get', 'configmap', 'kept', '--output=jsonpath={.data.greeting}'), 'hello')

  // A Deployment needs the watches of the controller manager, the scheduler and the kubelet.
  await kubectl('create', 'deployment', 'idle', '--image=localhost/pause:local')
  await kubectl('rollout', 'status', 'deployment/idle')
})
