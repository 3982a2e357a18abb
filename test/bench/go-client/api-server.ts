/** The API server's clients update Leases and ConfigMaps, 4 to 1. */
import { randomBytes } from 'node:crypto'
import { percentile } from '../figures.ts'
import { clientCount, objectWriter, startKubernetes } from './kubernetes.ts'
import { startCounting } from './member-cost.ts'
import type { Figures, Run } from './run.ts'

const leasesPerConfigMap = 4
const configMapBytes = 5000

const leases = '/apis/coordination.k8s.io/v1/namespaces/default/leases'
const lease = () => ({ spec: { holderIdentity: randomBytes(8).toString('hex'), leaseDurationSeconds: 40 } })
const configMaps = '/api/v1/namespaces/default/configmaps'
const configMap = () => ({ data: { text: randomBytes(configMapBytes / 2).toString('hex') } })

type Write = () => Promise<unknown>

/** Each client repeats its writes in order. Returns all latencies. */
async function load(clients: readonly (readonly Write[])[], seconds: number): Promise<number[]> {
  const latenciesMs: number[] = []
  const endMs = performance.now() + 1000 * seconds
  const repeat = async (writes: readonly Write[]): Promise<void> => {
    for (let i = 0; performance.now() < endMs; i++) {
      const startMs = performance.now()
      await writes[i % writes.length]?.()
      latenciesMs.push(performance.now() - startMs)
    }
  }
  await Promise.all(clients.map(repeat))
  return latenciesMs
}

/** Measures 10 s of writes after 12 s of load. */
export async function apiServerWrites(run: Run): Promise<Figures> {
  await using kubernetes = await startKubernetes(run)
  const clients = Array.from({ length: clientCount }, (_, i) => [
    ...new Array<Write>(leasesPerConfigMap).fill(objectWriter(kubernetes, leases, `client-${i}`, lease)),
    objectWriter(kubernetes, configMaps, `client-${i}`, configMap),
  ])
  await load(clients, 12 * run.scale)
  const endCounting = await startCounting(run, kubernetes.cluster)
  const startMs = performance.now()
  const latenciesMs = await load(clients, 10 * run.scale)
  return {
    'writes/s': (1000 * latenciesMs.length) / (performance.now() - startMs),
    'p99, ms': percentile(latenciesMs, 0.99),
    ...(await endCounting(latenciesMs.length)),
  }
}
