/** The README's Kubernetes commands as they are written, and then the changes that every cluster goes through. */
import assert from 'node:assert/strict'
import { documentedCommands, shell, startShell } from '../kit/commands.ts'
import { releaseTest } from '../kit/release.ts'
import { ServiceWrites } from '../kit/service-writes.ts'

const [install = '', scale = '', forward = '', readMetrics = '', monitor = '', ...others] = documentedCommands(
  'README.md',
  'On Kubernetes',
)

releaseTest("the README's cluster scales and rolls without a failed write", 'keelson', async (release, t) => {
  assert.deepEqual(others, [], 'this test runs every command of the section')
  await shell(install)
  await using writes = new ServiceWrites(t, await release.endpoint())

  await writes.assertUndisturbedBy('scaling to 5', async () => {
    await shell(scale)
    await using forwarding = startShell(forward)
    await forwarding.waitForLine(({ msg }) => msg.startsWith('Forwarding from'))
    const metrics = await shell(readMetrics)
    assert.match(metrics, /^etcd_server_has_leader 1$/m)
    assert.match(metrics, /^keelson_raft_term \d+$/m)
    await release.settled(5)
    await release.assertNoRestarts()
  })

  await writes.assertUndisturbedBy('connecting a Prometheus', async () => {
    const podIds = async () => (await release.members()).map(({ metadata }) => metadata?.uid)
    const before = await podIds()
    assert.match(await shell(monitor), /the cluster has no Prometheus Operator/)
    await release.settled(5)
    assert.deepEqual(await podIds(), before, 'the upgrade replaces no pod')
  })

  await writes.assertUndisturbedBy('scaling to 3', async () => {
    await release.kubectl('scale', 'statefulset', 'keelson', '--replicas=3')
    await release.settled(3)
    await release.assertNoRestarts()
  })

  await writes.assertUndisturbedBy('a rolling update', async () => {
    await release.upgrade('podAnnotations.rolled=once')
    await release.settled(3)
  })
  const annotations = (await release.members()).map(({ metadata }) => metadata?.annotations?.['rolled'])
  assert.deepEqual(annotations, ['once', 'once', 'once'])

  await release.helm('test', 'keelson')
  await release.assertNoRestarts()
})
