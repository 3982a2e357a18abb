/** Times the operations that read or delete all of a store of 1 GB, on one idle member of Keelson or etcd. */
import { setTimeout as pause } from 'node:timers/promises'
import { defined } from '../../../src/base/assert.ts'
import { methods, TestClient } from '../../support/client.ts'
import { eventuallyWhileRunning } from '../../support/eventually.ts'
import { freePorts } from '../../support/free-port.ts'
import { large } from '../../support/load-generators.ts'
import { parseMetricSamples, scrape } from '../../support/metrics-session.ts'
import { type Cluster, createCluster, startSubject } from '../subjects.ts'
import { addMember, stepTimeoutMs } from './operated-cluster.ts'
import { type Figures, type Run, scaled } from './run.ts'

const patient = { deadlineMs: stepTimeoutMs }
const scrapeIntervalMs = 120

export async function wholeStore(run: Run): Promise<Figures> {
  await using cluster = await createCluster(run.server.build, 1, run.directory)
  run.signal.throwIfAborted()
  const { endpoint } = await startSubject(cluster)
  run.pauses.watch([endpoint])
  const flags = { endpoints: endpoint, objects: scaled(run, 150_000), size: 7000 }
  await large('fill', flags, run.signal)
  using client = new TestClient(endpoint)
  const backup = await secondsOf(() => large('snapshot', flags, run.signal))
  const hash = await secondsOf(() => client.call(methods.hashKv, {}, patient))
  const addition = await secondsOf(() => addLearner(cluster, client))
  await client.call(methods.deleteRange, { key: '\0', rangeEnd: '\0' }, patient)
  const compaction = await secondsOf(() => compactAll(client))
  await run.pauses.collect()
  return { 'backup, s': backup, 'hash, s': hash, 'adding a member, s': addition, 'compaction, s': compaction }
}

export async function compactAll(client: TestClient): Promise<void> {
  await client.call(methods.compact, { revision: await revisionOf(client), physical: true }, patient)
}

async function revisionOf(client: TestClient): Promise<number> {
  const { header } = await client.call(methods.range, { key: 'none', serializable: true })
  return defined(header, 'a response has a header').revision
}

/**
 * Returns once a new learner has reached the current revision, and kills it so that it does not disturb later steps. The
 * revision comes from the metrics, because etcd's learner may not serve clients until the cluster has another write.
 */
async function addLearner(cluster: Cluster, client: TestClient): Promise<void> {
  const revision = await revisionOf(client)
  const [metricsPort] = await freePorts(1)
  const metrics = `127.0.0.1:${metricsPort}`
  const member = await cluster.newMember()
  await addMember(client, member, { isLearner: true })
  await using learner = member.spawn([`--listen-metrics-urls=http://${metrics}`])
  await eventuallyWhileRunning([learner], 'the learner catches up', async () => {
    // A scrape takes CPU time from the learner.
    await pause(scrapeIntervalMs)
    return (
      parseMetricSamples(await scrape(metrics)).get('etcd_debugging_mvcc_current_revision') === revision || undefined
    )
  })
}

export async function secondsOf(work: () => Promise<unknown>): Promise<number> {
  const startMs = performance.now()
  await work()
  return (performance.now() - startMs) / 1000
}
