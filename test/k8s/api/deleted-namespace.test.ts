/** The guide's steps bring back a namespace that was deleted from an API server whose store is Keelson. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ApiServerStore } from '../../support/kubernetes/api-server-store.ts'
import { ControlPlane, skipLong } from '../../support/kubernetes/control-plane.ts'
import { guideSections } from '../../support/kubernetes/guide-commands.ts'
import { LoggedProcess } from '../../support/logged-process.ts'
import { minimalEnv } from '../../support/minimal-env.ts'
import { commandOutput } from '../../support/run-command.ts'
import { longTimeoutEnv, scriptWithKeelsonctl } from '../../support/run-keelsonctl.ts'
import { testDirectory } from '../../support/temporary-directory.ts'

const heading = 'Bring back a namespace that an API server stored'

function claimedPod(name: string): object[] {
  const metadata = { name, namespace: 'shop' }
  const claim = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } }
  const pod = {
    terminationGracePeriodSeconds: 1,
    containers: [{ name, image: 'busybox', command: ['sleep', '3600'], volumeMounts: [{ name, mountPath: '/data' }] }],
    volumes: [{ name, persistentVolumeClaim: { claimName: name } }],
  }
  const labels = { app: name }
  const deployment = { selector: { matchLabels: labels }, template: { metadata: { labels }, spec: pod } }
  return [
    { apiVersion: 'v1', kind: 'PersistentVolumeClaim', metadata, spec: claim },
    { apiVersion: 'apps/v1', kind: 'Deployment', metadata, spec: deployment },
  ]
}

test('a revert brings back the objects of one deleted namespace, and keeps later changes', {
  skip: skipLong,
}, async (t) => {
  await using store = await ApiServerStore.start([])
  await using plane = await ControlPlane.up(store.programs)
  const cwd = testDirectory(t)
  const env = { ...minimalEnv, ...longTimeoutEnv, KEELSONCTL_ENDPOINTS: store.cluster.member(0).endpoint }
  const shell = (command: string, variables = {}) =>
    commandOutput('bash', ['-ec', scriptWithKeelsonctl(command)], { cwd, env: { ...env, ...variables } })
  const inShop = (command: string) => plane.kubectl('--namespace=shop', ...command.split(' '))
  const listObjects = () =>
    inShop('get deployments,replicasets,services,secrets,pvc -o=jsonpath={.items[*].metadata.uid}')
  const volumeOf = (claim: string) => inShop(`get pvc ${claim} -o=jsonpath={.spec.volumeName}`)

  for (const name of ['shop', 'shop-2']) await plane.kubectl('create', 'namespace', name)
  await plane.kubectl('--namespace=shop-2', 'create', 'configmap', 'shop')
  await plane.apply(...claimedPod('retained'), ...claimedPod('deleted'))
  await inShop('create service clusterip retained --tcp=80')
  await inShop('create secret generic login --from-literal=password=secret')
  await inShop('rollout status deployments --timeout=120s')
  const volume = await volumeOf('retained')
  await plane.kubectl('patch', 'pv', volume, '--patch={"spec":{"persistentVolumeReclaimPolicy":"Retain"}}')
  const deletedVolume = await volumeOf('deleted')
  const objects = await listObjects()

  await plane.kubectl('delete', 'namespace', 'shop', 'shop-2')
  await plane.kubectl('wait', `pv/${deletedVolume}`, '--for=delete', '--timeout=120s')
  await plane.kubectl('create', 'configmap', 'later')
  const steps = guideSections('undo.md').get(heading) ?? assert.fail(heading)
  const [save = '', history = '', ...reverts] = steps.flatMap((step) => ('command' in step ? [step.command] : []))
  await shell(save)
  // The oldest change is listed last, and created the namespace.
  const marking = (await shell(history)).trim().split('\n').at(-2) ?? assert.fail('the history is too short')
  const controllers = await plane.killControllers()
  for (const command of reverts) await shell(command, { REVISION: String(Number.parseInt(marking, 10) - 1) })
  await using _restarted = new LoggedProcess(controllers)

  await inShop('wait pvc/deleted --for=jsonpath={.status.phase}=Lost --timeout=120s')
  await plane.kubectl('wait', `pv/${volume}`, '--for=jsonpath={.status.phase}=Bound', '--timeout=120s')
  await inShop('delete pod --selector=app=retained')
  await inShop('rollout status deployment/retained --timeout=120s')
  assert.equal(await listObjects(), objects)
  assert.equal(await inShop('get namespace shop -o=jsonpath={.status.phase}'), 'Active')
  assert.equal(await inShop('get namespace shop-2 --ignore-not-found'), '')
  assert.equal(await plane.kubectl('get', 'configmap', 'later', '-o=name'), 'configmap/later\n')
})
