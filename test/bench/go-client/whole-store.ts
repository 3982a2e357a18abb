/** Times the operations that read or delete all of a store of 1 GB, on one idle member of Keelson or etcd. */
import { join } from 'node:path'
import { defined } from '../../../src/base/assert.ts'
import { methods, TestClient } from '../../support/client.ts'
import { EtcdProcess } from '../../support/etcd-process.ts'
import { eventually } from '../../support/eventually.ts'
import { large } from '../../support/load-generators.ts'
import { keelsonStarter, quotaFlag, type Start } from '../subjects.ts'
import { addMember, stepTimeoutMs } from './operated-cluster.ts'
import { type Figures, type Run, scaled, startCluster } from './run.ts'

const patient = { deadlineMs: stepTimeoutMs }

export async function wholeStore(run: Run): Promise<Figures> {
  const { endpoint } = await startCluster(run, 1)
  const flags = { endpoints: endpoint, objects: scaled(run, 150_000), size: 7000 }
  await large('fill', flags, run.signal)
  using client = new TestClient(endpoint)
  const backup = await secondsOf(() => large('snapshot', flags, run.signal))
  const hash = await secondsOf(() => client.call(methods.hashKv, {}, patient))
  const addition = await secondsOf(() => addLearner(run, client))
  await client.call(methods.deleteRange, { key: '\0', rangeEnd: '\0' }, patient)
  const compaction = await secondsOf(() => compactAll(client))
  return { 'backup, s': backup, 'hash, s': hash, 'adding a member, s': addition, 'compaction, s': compaction }
}

export async function compactAll(client: TestClient): Promise<void> {
  await client.call(methods.compact, { revision: await revisionOf(client), physical: true }, patient)
}

async function revisionOf(client: TestClient): Promise<number> {
  const { header } = await client.call(methods.range, { key: 'none', serializable: true })
  return defined(header, 'a response has a header').revision
}

/** Returns once a new learner has reached the current revision, and kills it so that it does not disturb later steps. */
async function addLearner({ server: { build }, directory }: Run, client: TestClient): Promise<void> {
  const start: Start = build === undefined ? EtcdProcess.start : keelsonStarter(build)
  const revision = await revisionOf(client)
  const flags = await addMember(client, 'learner', { isLearner: true })
  await using learner = await start(join(directory, 'learner'), [...flags, quotaFlag])
  using reader = new TestClient(learner.endpoint)
  await eventually('the learner catches up', async () => (await revisionOf(reader)) === revision || undefined)
}

export async function secondsOf(work: () => Promise<unknown>): Promise<number> {
  const startMs = performance.now()
  await work()
  return (performance.now() - startMs) / 1000
}
