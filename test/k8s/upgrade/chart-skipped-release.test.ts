/** The upgrade guide's two ways out of a `helm upgrade` that skips a release. */
import assert from 'node:assert/strict'
import { join } from 'node:path'
import { test } from 'node:test'
import { Client } from '../../../src/client/index.ts'
import { longLimitMs } from '../../support/deadline.ts'
import { eventually } from '../../support/eventually.ts'
import { at } from '../../support/kubernetes/chart.ts'
import { skipLong } from '../../support/kubernetes/control-plane.ts'
import { keelsonImage } from '../../support/kubernetes/images.ts'
import { builtRelease, missingRelease } from '../../support/releases.ts'
import { ChartRelease } from '../chart-release.ts'

const version = '0.8.0'
const program = builtRelease(version)
const skip = skipLong || (program === undefined && missingRelease(version))
const tree = join(program ?? '', '../../..')
const release = new ChartRelease(skip, skip ? {} : { [`keelson:${version}`]: keelsonImage(tree) })
const small =
  'controller.replicas=1,minReadySeconds=1,probes.startup.periodSeconds=2,probes.startup.failureThreshold=150'

/** Waits until all members serve, and this many of them run the old release. */
async function waitForOldMembers(count: number): Promise<void> {
  const hasCount = async (): Promise<true | undefined> => {
    const images = (await release.members()).map((pod) => at<string>(pod, 'spec', 'containers', '0', 'image'))
    return (images.length === 3 && images.filter((image) => image.endsWith(version)).length === count) || undefined
  }
  await eventually('the pods have their image', hasCount, longLimitMs)
  await release.plane.kubectl(
    'wait',
    '--for=condition=Ready',
    'pods',
    '--selector=app.kubernetes.io/component=member',
    '--timeout=3m',
  )
  await release.plane.settled(3)
}

for (const strategy of ['RollingUpdate', 'managed']) {
  test(`${strategy}: the first pod waits and keeps its member, until a rollback or the deletion of all pods`, {
    skip,
  }, async (t) => {
    const { plane } = release
    await plane.helm('install', 'keelson', join(tree, 'helm/keelson'), `--set=${small},updateStrategy=${strategy}`)
    t.after(() => release.emptyNamespace())
    await waitForOldMembers(3)
    await using client = new Client({
      endpoints: await release.endpoint(),
      dialTimeoutMs: 60_000,
      requestTimeoutMs: 60_000,
    })
    const listIds = async () => (await client.cluster.list()).members.map(({ id }) => id)
    const ids = await listIds()
    const skipRelease = async (key: string): Promise<void> => {
      await plane.kubectl('delete', '--raw', '/api/v1/namespaces/default/events')
      await release.upgrade()
      const findEvent = async () =>
        (await plane.events()).find(({ reason, message }) => reason === 'PodFailing' && /0\.8 or older/.test(message))
      await eventually('the controller reports the wait', findEvent, longLimitMs)
      await client.kv.put(key, 'value')
    }

    await skipRelease('first')
    await plane.helm('rollback', 'keelson')
    await waitForOldMembers(3)

    await skipRelease('second')
    await plane.kubectl('delete', 'pods', '--selector=app.kubernetes.io/component=member')
    await waitForOldMembers(0)
    assert.deepEqual([await client.get('first'), await client.get('second')], ['value', 'value'])
    assert.deepEqual(await listIds(), ids)
  })
}
