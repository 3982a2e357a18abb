/** Pods of 30 KB through the API server, and its start on them. */
import { randomBytes } from 'node:crypto'
import { clientCount, objectWriter, startKubernetes } from './kubernetes.ts'
import { type Figures, type Run, scaled } from './run.ts'

const podBytes = 30_000
const namespace = '/api/v1/namespaces/default'

/** The bulk is one annotation, because the API server would spend most of the run on the managed fields of a long spec. */
function pod() {
  const setting = () => `SETTING_${randomBytes(4).toString('hex')}=http://service.default.svc.cluster.local/ `
  const settings = Array.from({ length: podBytes / setting().length }, setting).join('')
  return {
    metadata: { annotations: { settings } },
    // An update must repeat what the admission plugins have added.
    spec: {
      serviceAccountName: 'default',
      automountServiceAccountToken: false,
      priority: 0,
      preemptionPolicy: 'PreemptLowerPriority',
      tolerations: ['not-ready', 'unreachable'].map((name) => ({
        key: `node.kubernetes.io/${name}`,
        operator: 'Exists',
        effect: 'NoExecute',
        tolerationSeconds: 300,
      })),
      containers: [{ name: 'app', image: 'registry.example/app' }],
    },
  }
}

export async function apiServerPods(run: Run): Promise<Figures> {
  await using kubernetes = await startKubernetes(run)
  await kubernetes.call('POST', `${namespace}/serviceaccounts`, { metadata: { name: 'default' } })
  const variants = Array.from({ length: 257 }, pod)
  let next = 0
  const nextPod = () => variants[next++ % variants.length] ?? pod()
  const writers = Array.from({ length: scaled(run, 8000) }, (_, i) =>
    objectWriter(kubernetes, `${namespace}/pods`, `pod-${i}`, nextPod),
  )
  const writeAll = async (writes: typeof writers): Promise<void> => {
    const queue = writes.values()
    const client = async (): Promise<void> => {
      for (const write of queue) await write()
    }
    await Promise.all(Array.from({ length: clientCount }, client))
  }
  const measure = async (name: string, step: () => Promise<void>): Promise<Figures> => {
    const [startMs, before] = [performance.now(), kubernetes.cpuSeconds().members]
    await step()
    return {
      [`${name}, ms`]: performance.now() - startMs,
      [`${name}: members' CPU time, ms`]: 1000 * (kubernetes.cpuSeconds().members - before),
    }
  }
  return {
    ...(await measure('creates', () => writeAll(writers))),
    ...(await measure('updates', () => writeAll(writers.filter((_, i) => i % 2 === 0)))),
    ...(await measure('API server start', () => kubernetes.restart())),
  }
}
