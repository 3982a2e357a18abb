/** The API server's consistent reads, which wait for the watch of their resource to reach the store's revision. */
import assert from 'node:assert/strict'
import { setTimeout as pause } from 'node:timers/promises'
import { percentile } from '../figures.ts'
import { type Kubernetes, objectWriter, startKubernetes } from './kubernetes.ts'
import { type Figures, type Run, scaled } from './run.ts'

const inNamespace = (group: string, names: readonly string[]): string[] =>
  names.map((name) => `${group}/v1/namespaces/default/${name}`)

/** Objects of these resources are valid with only a name. */
const written = [
  ...inNamespace('/api', ['configmaps', 'secrets', 'serviceaccounts', 'limitranges']),
  ...inNamespace('/apis/coordination.k8s.io', ['leases']),
  ...inNamespace('/apis/rbac.authorization.k8s.io', ['roles']),
]
const read = [
  ...written,
  ...inNamespace('/api', ['pods', 'podtemplates', 'services', 'persistentvolumeclaims', 'resourcequotas']),
  ...inNamespace('/apis/apps', ['deployments', 'replicasets', 'statefulsets', 'daemonsets', 'controllerrevisions']),
  ...inNamespace('/apis/batch', ['jobs', 'cronjobs']),
  ...inNamespace('/apis/networking.k8s.io', ['ingresses', 'networkpolicies']),
]
const writersPerResource = 4
const writesPerSecond = 400
const listsPerSecond = 10

let counter = 0
const changed = () => ({ metadata: { annotations: { counter: String(counter++) } } })

async function timed(latenciesMs: number[], call: () => Promise<unknown>): Promise<void> {
  const startMs = performance.now()
  await call()
  latenciesMs.push(performance.now() - startMs)
}

/** One client updates an object, updates another resource, and gets the object. */
async function readAfterWrites(kubernetes: Kubernetes, seconds: number): Promise<Figures> {
  const [path = '', otherPath = ''] = written
  const write = objectWriter(kubernetes, path, 'alone', changed)
  const writeOther = objectWriter(kubernetes, otherPath, 'alone', changed)
  const latenciesMs: number[] = []
  for (const endMs = performance.now() + 1000 * seconds; performance.now() < endMs;) {
    const expected = await write()
    await writeOther()
    await timed(latenciesMs, async () => {
      const { metadata } = await kubernetes.call('GET', `${path}/alone`)
      assert.equal(metadata.resourceVersion, expected, 'the get sees the update')
    })
  }
  return {
    'one client: get p50, ms': percentile(latenciesMs, 0.5),
    'one client: get p90, ms': percentile(latenciesMs, 0.9),
  }
}

/** Makes a fixed number of calls, so that the CPU times of two stores are for the same work. */
async function paced(perSecond: number, seconds: number, call: () => Promise<unknown>): Promise<void> {
  const startMs = performance.now() + (Math.random() * 1000) / perSecond
  for (let i = 0; i < perSecond * seconds; i++) {
    await pause(Math.max(0, startMs + (1000 * i) / perSecond - performance.now()))
    await call()
  }
}

async function listDuringWrites(kubernetes: Kubernetes, seconds: number): Promise<Figures> {
  const writers = written.flatMap((path) =>
    Array.from({ length: writersPerResource }, (_, i) => objectWriter(kubernetes, path, `busy-${i}`, changed)),
  )
  const load = async (): Promise<number[]> => {
    const latenciesMs: number[] = []
    await Promise.all([
      ...writers.map((write) => paced(writesPerSecond / writers.length, seconds, write)),
      ...read.map((path) =>
        paced(listsPerSecond, seconds, () => timed(latenciesMs, () => kubernetes.call('GET', path))),
      ),
    ])
    return latenciesMs
  }
  await load()
  const before = kubernetes.cpuSeconds()
  const latenciesMs = await load()
  const after = kubernetes.cpuSeconds()
  return {
    'busy: list p50, ms': percentile(latenciesMs, 0.5),
    'busy: list p90, ms': percentile(latenciesMs, 0.9),
    'busy: CPU time of the members, ms': 1000 * (after.members - before.members),
    'busy: CPU time of the API server, ms': 1000 * (after.apiServer - before.apiServer),
  }
}

export async function apiServerReads(run: Run): Promise<Figures> {
  await using kubernetes = await startKubernetes(run)
  const busy = await listDuringWrites(kubernetes, scaled(run, 10))
  return { ...(await readAfterWrites(kubernetes, 5 * run.scale)), ...busy }
}
