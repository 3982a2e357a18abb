/**
 * How many writes a second one leader thread could serve. More cores take the followers, the client and RocksDB's threads off the
 * leader's core, but do not shorten the time that its main thread needs for each write.
 */
import { readFileSync } from 'node:fs'
import { defined } from '../../../src/base/assert.ts'
import { kubeload } from '../../support/load-generators.ts'
import { cpuSeconds } from '../subjects.ts'
import { type Figures, type Run, scaled } from './run.ts'
import { startTlsCluster, writeCertificates } from './tls-cluster.ts'

/** Renews node leases as `leases-3` does, with few and with many in flight. */
export async function ceiling(run: Run): Promise<Figures> {
  await writeCertificates(run.directory)
  await using cluster = await startTlsCluster(run, 'ceiling', 3)
  const flags = { endpoints: cluster.endpoints.join(','), certs: run.directory, nodes: scaled(run, 10_000) }
  const renew = async (workers: number, seconds: number) =>
    (await kubeload({ ...flags, workers, seconds: seconds * run.scale }, run.signal)).renewals
  let { failed } = await renew(64, 12)
  const figures: Record<string, number> = {}
  for (const workers of [64, 1000]) {
    const { pid } = defined(cluster.members[await cluster.leaderIndex()], 'the leader is a member')
    const mainBefore = mainThreadSeconds(pid)
    const allBefore = cpuSeconds([pid])
    const renewals = await renew(workers, 10)
    const mainSeconds = (mainThreadSeconds(pid) - mainBefore) / renewals.count
    failed += renewals.failed
    figures[`${workers} in flight: renewals/s`] = renewals.perSecond
    figures[`${workers} in flight: leader's CPU time, us`] = (1e6 * (cpuSeconds([pid]) - allBefore)) / renewals.count
    // etcd has no main thread in this sense.
    figures[`${workers} in flight: its main thread, us`] = run.server.build ? 1e6 * mainSeconds : Number.NaN
    figures[`${workers} in flight: ceiling, writes/s`] = run.server.build ? 1 / mainSeconds : Number.NaN
  }
  return { ...figures, 'failed requests': failed }
}

function mainThreadSeconds(pid: number): number {
  const [runningNs] = readFileSync(`/proc/${pid}/task/${pid}/schedstat`, 'utf8').split(' ')
  return Number(runningNs) / 1e9
}
