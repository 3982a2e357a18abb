/** Server features that a chart upgrade enables and disables. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Client } from '../../../src/client/index.ts'
import { eventually } from '../../support/eventually.ts'
import { skipLong as skip } from '../../support/kubernetes/control-plane.ts'
import { pluginEnvironment, startPlugin } from '../../support/kubernetes/kubectl-plugin.ts'
import { testDirectory } from '../../support/temporary-directory.ts'
import { ChartRelease } from '../chart-release.ts'

const release = new ChartRelease(skip)
const acknowledged: string[] = []

async function addresses(): Promise<string[]> {
  return (await release.members()).flatMap(({ status }) => status.podIP ?? [])
}

/** Sums an unlabeled metric over all members. */
async function total(metric: string): Promise<number> {
  let sum = 0
  for (const address of await addresses()) {
    const text = await (await fetch(`http://${address}:2381/metrics`)).text()
    sum += Number(new RegExp(`^${metric} (\\S+)$`, 'm').exec(text)?.[1] ?? 0)
  }
  return sum
}

async function writeAtEachMember(): Promise<void> {
  for (const address of await addresses()) {
    await using client = new Client({ endpoints: [`${address}:2379`] })
    const key = `written/${acknowledged.length}`
    await client.kv.put(key, '')
    acknowledged.push(key)
  }
}

async function waitForCommit(metric: 'keelson_early_commits_total' | 'keelson_fast_commits_total'): Promise<void> {
  await release.rolledOut()
  await eventually(`a write raises ${metric}`, async () => {
    const before = await total(metric)
    await writeAtEachMember()
    return (await total(metric)) > before || undefined
  })
}

async function consoleStatus(): Promise<number> {
  return (await fetch(`http://${await release.endpoint()}/ui/`)).status
}

test('early commit is the default, the fast path opens with five voters, and one flag turns both off', {
  skip,
}, async () => {
  await release.install('controller.replicas=1,minReadySeconds=1,probes.startup.periodSeconds=2')
  await waitForCommit('keelson_early_commits_total')
  await release.upgrade('extraFlags.enable-fast-path=true,extraFlags.fast-path-min-round-trip=0s')
  await waitForCommit('keelson_early_commits_total')
  assert.equal(await total('keelson_fast_open'), 0)
  await release.plane.scale(5)
  await waitForCommit('keelson_fast_commits_total')
  await release.plane.scale(3)
  await waitForCommit('keelson_early_commits_total')
  await release.upgrade('extraFlags.enable-fast-path=false')
  await release.rolledOut()
  // During the rollout, a restarted member still accepts the offers of a leader with the old flags.
  const earlyCommits = await total('keelson_early_commits_total')
  await writeAtEachMember()
  assert.equal(await total('keelson_early_commits_total'), earlyCommits)
  for (const metric of ['keelson_fast_open', 'keelson_fast_commits_total']) assert.equal(await total(metric), 0, metric)
  await using client = new Client({ endpoints: [await release.endpoint()] })
  const { kvs } = await client.kv.get('written/', { prefix: true })
  assert.deepEqual(
    kvs.map(({ key }) => key.toString()),
    acknowledged.toSorted(),
  )
  // Compares the members' hashes.
  await release.plane.helm('test', 'keelson')
})

test('console.enabled: the instructions in the notes reach the console', { skip }, async (t) => {
  assert.equal(await consoleStatus(), 404)
  const notes = await release.upgrade('console.enabled=true')
  await release.rolledOut()
  const [, words = ''] = /kubectl keelson (.* console)/.exec(notes) ?? assert.fail(notes)
  await using plugin = startPlugin(pluginEnvironment(testDirectory(t), release.plane.kubeconfig), ...words.split(' '))
  const page = await fetch(await eventually('the URL', () => plugin.stdout[0]))
  assert.equal(page.status, 200)
  assert.match(await page.text(), /<title>/)
})
