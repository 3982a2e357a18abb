import assert from 'node:assert/strict'
import { test } from 'node:test'
import { toKubeSet, toPod } from './kube-objects.ts'

test("a pod's container counts as stopped only if the status shows that the member is not running", () => {
  const isStopped = (states: Record<string, string>, nodeName = 'node-1') => {
    const containerStatuses = Object.entries(states).map(([name, state]) => ({
      name,
      image: '',
      imageID: '',
      ready: false,
      restartCount: 0,
      state: { [state]: {} },
    }))
    return toPod({ spec: { nodeName, containers: [] }, status: { containerStatuses } }).isContainerStopped
  }
  assert.equal(isStopped({}, ''), true)
  assert.equal(isStopped({}), false)
  assert.equal(isStopped({ sidecar: 'running', keelson: 'waiting' }), true)
  assert.equal(isStopped({ sidecar: 'waiting', keelson: 'running' }), false)
  assert.equal(isStopped({ a: 'terminated', b: 'waiting' }), true)
  assert.equal(isStopped({ a: 'terminated', b: 'running' }), false)
})

test('outdated pods are due if Kubernetes replaces all of them, or if the chart has asked for managed updates', () => {
  const updatesPods = (updateStrategy: object, annotations = {}) =>
    toKubeSet({ metadata: { annotations }, spec: { selector: {}, template: {}, updateStrategy } }).updatesPods
  assert.equal(updatesPods({ type: 'RollingUpdate' }), true)
  assert.equal(updatesPods({ type: 'RollingUpdate', rollingUpdate: { partition: 1 } }), false)
  assert.equal(updatesPods({ type: 'OnDelete' }), false)
  assert.equal(updatesPods({ type: 'OnDelete' }, { 'keelson/managed-updates': 'true' }), true)
})

test("a pod's data is ephemeral only if the innermost mount of its data directory is an emptyDir", () => {
  const volumeMounts = [
    { name: 'data', mountPath: '/data' },
    { name: 'disk', mountPath: '/data/disk/' },
  ]
  const volumes = [
    { name: 'data', emptyDir: {} },
    { name: 'disk', hostPath: { path: '/mnt' } },
  ]
  const isEphemeral = (dataDir: string) =>
    toPod({ spec: { volumes, containers: [{ name: 'keelson', args: [`--data-dir=${dataDir}`], volumeMounts }] } })
      .hasEphemeralData
  assert.deepEqual(['/data', '/data/keelson', '/data/disk', '/database'].filter(isEphemeral), [
    '/data',
    '/data/keelson',
  ])
})
