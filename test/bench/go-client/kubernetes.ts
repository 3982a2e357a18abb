/** A real kube-apiserver on three members with mutual TLS. */
import { join } from 'node:path'
import { eventuallyWhileRunning } from '../../support/eventually.ts'
import { apiServerMissing, prepareApiServer } from '../../support/kubernetes/api-server-command.ts'
import { KubeApi, type KubeObject } from '../../support/kubernetes/kube-api.ts'
import { LoggedProcess, shortLogLines } from '../../support/logged-process.ts'
import { cpuSeconds } from '../subjects.ts'
import type { Run } from './run.ts'
import { startTlsCluster, type TlsCluster, writeCertificates } from './tls-cluster.ts'

export const clientCount = 32

export interface Kubernetes extends AsyncDisposable {
  readonly cluster: TlsCluster
  /** Rejects unless the API server reports success. */
  call(...request: Parameters<KubeApi['call']>): Promise<KubeObject>
  /** Kills the API server, and resolves when a new one is ready. */
  restart(): Promise<void>
  cpuSeconds(): { readonly members: number; readonly apiServer: number }
}

export async function startKubernetes(run: Run): Promise<Kubernetes> {
  const missing = apiServerMissing()
  if (missing !== undefined) throw new Error(missing)
  const { directory, signal } = run
  await writeCertificates(directory)
  await using stack = new AsyncDisposableStack()
  const cluster = stack.use(await startTlsCluster(run, 'store', 3))
  const file = (name: string): string => join(directory, name)
  const store = { urls: cluster.endpoints, ca: file('ca.crt'), cert: file('quiet.crt'), key: file('quiet.key') }
  const { command, kubeconfig } = await prepareApiServer(directory, store)
  const api = stack.use(new KubeApi(kubeconfig, clientCount))
  const start = async (owner: AsyncDisposableStack): Promise<LoggedProcess> => {
    const started = owner.use(new LoggedProcess(command, { env: process.env, logLinesMax: shortLogLines }))
    signal.addEventListener('abort', () => started.signal('SIGKILL'))
    await eventuallyWhileRunning([started], 'the API server is ready', () => api.text('/readyz'))
    return started
  }
  let server = await start(stack)
  await eventuallyWhileRunning([server], 'the default namespace exists', () => api.text('/api/v1/namespaces/default'))
  const resources = stack.move()
  return {
    cluster,
    async call(method, path, object) {
      const { status, body } = await api.call(method, path, object)
      if (status >= 300) throw new Error(`the API server returned ${status} for ${method} ${path}: ${body.message}`)
      return body
    },
    async restart() {
      await server.kill()
      server = await start(resources)
    },
    cpuSeconds: () => ({
      members: cpuSeconds(cluster.members.map(({ pid }) => pid)),
      apiServer: cpuSeconds([server.pid]),
    }),
    [Symbol.asyncDispose]: () => resources.disposeAsync(),
  }
}

/** Returns a function that creates the object on its first call, and updates it on each later call. It returns the new version. */
export function objectWriter(
  kubernetes: Kubernetes,
  path: string,
  name: string,
  content: () => Readonly<Record<string, object>>,
): () => Promise<string> {
  let resourceVersion: string | undefined
  return async () => {
    const { metadata, ...rest } = content()
    const object = { metadata: { name, resourceVersion, ...metadata }, ...rest }
    const written = await (resourceVersion === undefined
      ? kubernetes.call('POST', path, object)
      : kubernetes.call('PUT', `${path}/${name}`, object))
    resourceVersion = written.metadata.resourceVersion
    return resourceVersion
  }
}
