/** A real kube-apiserver on three members with mutual TLS. Its clients update Leases and ConfigMaps, 4 to 1. */
import { randomBytes } from 'node:crypto'
import { join } from 'node:path'
import { eventuallyWhileRunning } from '../../support/eventually.ts'
import { apiServerMissing, prepareApiServer } from '../../support/kubernetes/api-server-command.ts'
import { KubeApi } from '../../support/kubernetes/kube-api.ts'
import { LoggedProcess, shortLogLines } from '../../support/logged-process.ts'
import { startCounting } from './member-cost.ts'
import type { Figures, Run } from './run.ts'
import { startTlsCluster, writeCertificates } from './tls-cluster.ts'

const clientCount = 32
const leasesPerConfigMap = 4
const configMapBytes = 5000

const kinds = {
  lease: {
    path: '/apis/coordination.k8s.io/v1/namespaces/default/leases',
    content: () => ({ spec: { holderIdentity: randomBytes(8).toString('hex'), leaseDurationSeconds: 40 } }),
  },
  configMap: {
    path: '/api/v1/namespaces/default/configmaps',
    content: () => ({ data: { text: randomBytes(configMapBytes / 2).toString('hex') } }),
  },
}

/** Creates the object on the first call, and updates it on each later call. */
type Write = () => Promise<void>

function objectWriter(api: KubeApi, { path, content }: (typeof kinds)[keyof typeof kinds], name: string): Write {
  let resourceVersion: string | undefined
  return async () => {
    const object = { metadata: { name, resourceVersion }, ...content() }
    const { status, body } = await (resourceVersion === undefined
      ? api.call('POST', path, object)
      : api.call('PUT', `${path}/${name}`, object))
    if (status >= 300) throw new Error(`the API server returned ${status} for ${path}/${name}: ${body.message}`)
    resourceVersion = body.metadata.resourceVersion
  }
}

/** Each client repeats its writes in order. Returns all latencies, sorted. */
async function load(clients: readonly (readonly Write[])[], seconds: number): Promise<Float64Array> {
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
  return Float64Array.from(latenciesMs).sort()
}

/** Measures 10 s of writes after 12 s of load. */
export async function apiServerWrites(run: Run): Promise<Figures> {
  const missing = apiServerMissing()
  if (missing !== undefined) throw new Error(missing)
  const { directory, scale, signal } = run
  await writeCertificates(directory)
  await using cluster = await startTlsCluster(run, 'store', 3)
  const file = (name: string): string => join(directory, name)
  const store = { urls: cluster.endpoints, ca: file('ca.crt'), cert: file('quiet.crt'), key: file('quiet.key') }
  const { command, kubeconfig } = await prepareApiServer(directory, store)
  await using server = new LoggedProcess(command, { env: process.env, logLinesMax: shortLogLines })
  signal.addEventListener('abort', () => server.signal('SIGKILL'))
  using api = new KubeApi(kubeconfig, clientCount)
  await eventuallyWhileRunning([server], 'the API server is ready', () => api.text('/readyz'))
  await eventuallyWhileRunning([server], 'the default namespace exists', () => api.text('/api/v1/namespaces/default'))
  const clients = Array.from({ length: clientCount }, (_, i) => [
    ...new Array<Write>(leasesPerConfigMap).fill(objectWriter(api, kinds.lease, `client-${i}`)),
    objectWriter(api, kinds.configMap, `client-${i}`),
  ])
  await load(clients, 12 * scale)
  const endCounting = await startCounting(run, cluster)
  const startMs = performance.now()
  const latenciesMs = await load(clients, 10 * scale)
  return {
    'writes/s': (1000 * latenciesMs.length) / (performance.now() - startMs),
    'p99, ms': latenciesMs[Math.floor(0.99 * latenciesMs.length)] ?? Number.NaN,
    ...(await endCounting(latenciesMs.length)),
  }
}
