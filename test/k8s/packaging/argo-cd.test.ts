/** The GitOps guide under real Argo CD, while a client writes. The tests share one Application, and run in order. */
import assert from 'node:assert/strict'
import { after, test } from 'node:test'
import { parse } from 'yaml'
import { Client } from '../../../src/client/index.ts'
import { eventually } from '../../support/eventually.ts'
import { installations } from '../../support/external-programs.ts'
import { at, root } from '../../support/kubernetes/chart.ts'
import { skipLong } from '../../support/kubernetes/control-plane.ts'
import { guideSections } from '../../support/kubernetes/guide-commands.ts'
import { pluginEnvironment } from '../../support/kubernetes/kubectl-plugin.ts'
import { commandOutput } from '../../support/run-command.ts'
import { SteadyWrites } from '../../support/steady-writes.ts'
import { testDirectory } from '../../support/temporary-directory.ts'
import { ArgoCd, argoLimitMs } from '../argo-cd.ts'
import { ChartRelease } from '../chart-release.ts'

const skip = skipLong || installations.argocd.testOptions.skip
const resources = new AsyncDisposableStack()
after(() => resources.disposeAsync())
const release = new ChartRelease(skip)
const home = testDirectory({ after })
const guide = guideSections('kubernetes.md')
const [step] = guide.get('Deploy with Argo CD or Flux') ?? []
const application = parse(
  step !== undefined && 'yaml' in step ? step.yaml : assert.fail('the guide has no Application'),
)
const values = {
  ...application.spec.source.helm.valuesObject,
  controller: { replicas: 1 },
  minReadySeconds: 1,
  probes: {
    startup: { periodSeconds: 2, failureThreshold: 150 },
    readiness: { periodSeconds: 1, failureThreshold: 10 },
  },
}
let argo: ArgoCd
let client: Client
let writes: SteadyWrites<string>
let env: Record<string, string> | undefined

/** The kit's calls address the namespace `default`. */
async function runGuide(heading: string): Promise<string> {
  env ??= pluginEnvironment(home, release.plane.kubeconfig)
  const [first] = guide.get(heading) ?? []
  assert.ok(first !== undefined && 'command' in first, heading)
  const command = first.command.replaceAll('-n keelson', '-n default')
  return commandOutput('bash', ['-c', command], { cwd: root, env, limitMs: argoLimitMs })
}

function createApplication(): Promise<void> {
  const { metadata, spec } = application
  return argo.apply({
    ...application,
    metadata: { ...metadata, finalizers: ['resources-finalizer.argocd.argoproj.io'] },
    spec: { ...spec, source: argo.source, destination: { ...spec.destination, namespace: 'default' } },
  })
}

async function connect(): Promise<Client> {
  const timeouts = { dialTimeoutMs: 60_000, requestTimeoutMs: 60_000 }
  return resources.use(new Client({ endpoints: await release.endpoint(), ...timeouts }))
}

/** The health check alone must be enough to know that the change is complete. */
async function assertHealthyWith(voters: number): Promise<void> {
  await argo.waitFor('Healthy')
  assert.match(await release.plane.membershipSummary(), new RegExp(`^${voters}/${voters} voters, leader .*, synced$`))
}

const memberIds = async () => (await client.cluster.list()).members.map(({ id }) => id).toSorted()
const countEvents = async (reason: string) => (await release.plane.events()).filter((e) => e.reason === reason).length

test("Argo CD syncs the guide's Application", { skip }, async () => {
  argo = resources.use(new ArgoCd(release.plane, home))
  await argo.start()
  await runGuide('Add the health check to Argo CD')
  await argo.commit(values)
  await createApplication()
  await assertHealthyWith(3)
  assert.match(await runGuide('Wait until the release has settled'), /condition met/)
  client = await connect()
  const write = (id: number) => client.kv.put(`load/${id}`, `${id}`).then(() => `load/${id}`)
  writes = resources.use(new SteadyWrites({ writers: 2, gapMs: 200, write }))
})

test('a commit scales the cluster, and its revert scales it back', { skip }, async () => {
  await writes.assertUndisturbedBy(async () => {
    await argo.commit({ ...values, replicaCount: 4 })
    await assertHealthyWith(4)
    await argo.revert()
    await assertHealthyWith(3)
  })
})

test('a managed update is healthy only when all pods are updated', { skip }, async () => {
  Object.assign(values, { updateStrategy: 'managed', quotaBackendBytes: '3Gi' })
  await writes.assertUndisturbedBy(async () => {
    await argo.commit(values)
    await assertHealthyWith(3)
    const { metadata, status } = await release.plane.statefulSet()
    assert.equal(status.updatedReplicas, 3, JSON.stringify({ ...status, ...metadata.annotations }))
  })
})

test('a user that cannot be applied makes the Application degraded until the commit is reverted', {
  skip,
}, async () => {
  await argo.commit({ ...values, auth: { enabled: false, users: { shop: { existingSecret: 'missing' } } } })
  assert.match(await argo.waitFor('Degraded'), /AccessSynced is False.*missing/)
  await argo.revert()
  await assertHealthyWith(3)
})

test('a switch to external and a replaced StatefulSet remove no member', { skip }, async () => {
  const before = await memberIds()
  const { backup: _, ...withoutBackups } = values
  await writes.assertUndisturbedBy(async () => {
    // The backup claim stays, and must not keep the Application OutOfSync.
    await argo.commit({ ...withoutBackups, replicaPolicy: 'external' })
    await eventually('the count is restored', async () => (await countEvents('ReplicasSet')) === 1 || undefined)
    await runGuide('Wait until the release has settled')
    await assertHealthyWith(3)
    await argo.replaceStatefulSet()
    await eventually('the count is restored', async () => (await countEvents('ReplicasSet')) === 2 || undefined)
    await runGuide('Wait until the release has settled')
    await assertHealthyWith(3)
  })
  assert.deepEqual(await memberIds(), before)
  assert.equal(await runGuide('Keep the count out of Git'), '3')
  await argo.commit(values)
  await assertHealthyWith(3)
})

test('deleting the Application keeps the volumes, and a new one has every write', { skip }, async () => {
  const before = await memberIds()
  const claims = () => release.plane.kubectl('get', 'pvc', '-o', 'jsonpath={.items[*].metadata.uid}')
  const claimsBefore = await claims()
  await argo.kubectl('delete', 'application', 'keelson')
  assert.deepEqual(at(await release.plane.json('statefulsets'), 'items'), [])
  await createApplication()
  await assertHealthyWith(3)
  client = await connect()
  await writes.waitForProgress()
  await writes.stop()

  assert.equal(await claims(), claimsBefore)
  assert.deepEqual(await memberIds(), before)
  const stored = new Set((await client.kv.get('load/', { prefix: true })).kvs.map(({ key }) => key.toString()))
  assert.deepEqual(
    writes.acknowledged.flat().filter((key) => !stored.has(key)),
    [],
  )
  assert.equal(await countEvents('ClusterStartedEmpty'), 1)
})
