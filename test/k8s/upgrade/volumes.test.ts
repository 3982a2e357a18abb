/** Changes the volume size, storage class and access mode of a running release through its values. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { methods, TestClient } from '../../support/client.ts'
import { eventually } from '../../support/eventually.ts'
import { at } from '../../support/kubernetes/chart.ts'
import { skipLong as skip } from '../../support/kubernetes/control-plane.ts'
import { ChartRelease } from '../chart-release.ts'
import { waitForControllerCondition, waitForControllerEvent } from '../controller-status.ts'

const release = new ChartRelease(skip)
const ofClaims = (path: string): Promise<string> =>
  release.plane.kubectl('get', 'pvc', `--output=jsonpath={.items[*].spec.${path}}`)
const podUids = async (): Promise<string[]> => (await release.members()).map(({ metadata }) => metadata.uid)

test('a class that cannot expand is reported; once it can, claims grow in place, including those of later members', {
  skip,
}, async () => {
  const { plane } = release
  await release.install('persistence.size=4Gi', 'replicaCount=1')
  await plane.settled(1)
  const before = await podUids()
  await release.upgrade('persistence.size=6Gi')
  await waitForControllerEvent(plane, 'VolumeChangeBlocked', /data-keelson-0 .* cannot expand .*replaceVolumes=true/)
  await plane.kubectl('patch', 'storageclass', 'standard', '--patch={"allowVolumeExpansion":true}')
  await plane.scale(3)
  await eventually(
    'larger claims',
    async () => (await ofClaims('resources.requests.storage')) === '6Gi 6Gi 6Gi' || undefined,
  )
  // This control plane has no storage driver to perform the resize.
  await waitForControllerCondition(plane, 'VolumesSynced', /^Growing: data-keelson-0 has 4Gi of 6Gi/)
  await plane.settled(3)
  assert.equal((await podUids())[0], before[0])
})

test('an infeasible size raises an event, and a lower value corrects the claim', { skip }, async () => {
  const { plane } = release
  const requests = (want: string) =>
    eventually(want, async () => (await ofClaims('resources.requests.storage')) === want || undefined)
  // Simulates the storage driver.
  const report = async (storage: string | null): Promise<void> => {
    const patch = JSON.stringify({ status: { allocatedResourceStatuses: { storage } } })
    for (const ordinal of [0, 1, 2]) {
      await plane.kubectl('patch', 'pvc', `data-keelson-${ordinal}`, '--subresource=status', `--patch=${patch}`)
    }
  }
  await release.upgrade('persistence.size=200Ti')
  await requests('200Ti 200Ti 200Ti')
  await report('ControllerResizeInfeasible')
  await waitForControllerEvent(plane, 'VolumeChangeBlocked', /cannot grow to 200Ti: .* infeasible/)
  await release.upgrade('persistence.size=6Gi')
  await requests('6Gi 6Gi 6Gi')
  await report(null)
})

test('a nonexistent storage class takes down only one member', { skip }, async () => {
  const { plane } = release
  using client = new TestClient(await release.endpoint())
  await client.call(methods.put, { key: 'kept', value: Buffer.from('yes') })
  const before = await podUids()
  await release.upgrade('persistence.storageClass=typo', 'controller.replaceVolumes=true')
  await waitForControllerEvent(plane, 'PodFailing', /keelson-2 has no node/)
  assert.equal(await ofClaims('storageClassName'), 'standard standard typo')
  assert.deepEqual((await podUids()).slice(0, 2), before.slice(0, 2))
})

test('a new class and access mode replace each volume, keeping the data and replica count', { skip }, async () => {
  const { plane } = release
  await release.upgrade('persistence.storageClass=retain', 'persistence.accessModes={ReadWriteOncePod}')
  await waitForControllerEvent(plane, 'VolumeReplaced', /data-keelson-1/)
  await plane.kubectl('delete', 'pods', '--selector=app.kubernetes.io/component=controller', '--force')
  await waitForControllerEvent(plane, 'MemberPromoted', /pod 0/)
  await waitForControllerCondition(plane, 'VolumesSynced', /^Synced/)
  await plane.settled(3)
  assert.equal(await ofClaims('storageClassName'), 'retain retain retain')
  assert.equal(await ofClaims('accessModes[0]'), 'ReadWriteOncePod ReadWriteOncePod ReadWriteOncePod')
  using client = new TestClient(await release.endpoint())
  assert.equal((await client.call(methods.range, { key: 'kept' })).kvs[0]?.value.toString(), 'yes')
})

test('Helm still owns the recreated StatefulSet, and uninstall leaves only the certificates', {
  skip,
}, async () => {
  const { plane } = release
  const set = await plane.json('statefulset', 'keelson', '--show-managed-fields')
  const managers = at<{ manager: string }[]>(set, 'metadata', 'managedFields').filter((each) =>
    JSON.stringify(each).includes('f:template'),
  )
  assert.deepEqual(
    managers.map(({ manager }) => manager),
    ['helm'],
  )
  await release.upgrade('controller.replaceVolumes=false')
  assert.equal(await release.replicas(), 3)
  await release.purge()
  await eventually('the other objects are garbage collected', async () => {
    const selector = '--selector=app.kubernetes.io/managed-by=keelson-controller'
    const left = await plane.kubectl('get', 'configmaps,secrets', selector, '--output=name')
    assert.deepEqual(left.trim().split('\n'), ['secret/keelson-peer-ca', 'secret/keelson-peer-tls'])
    return true
  })
})
