/** Starts a real kube-apiserver that stores its objects in the cluster. The rehearsal compacts in its place. */
import { prepareApiServer } from '../../support/kubernetes/api-server-command.ts'
import { KubeApi } from '../../support/kubernetes/kube-api.ts'
import type { Site } from './site.ts'

const connections = 4

export async function startApiServer({ scope, processes, directory, credentials, urls }: Site): Promise<KubeApi> {
  const store = { urls, ca: credentials.ca, ...credentials.files('kube-apiserver') }
  const { command, kubeconfig } = await prepareApiServer(directory, store)
  processes.startUnlimited('kube-apiserver', command)
  const api = new KubeApi(kubeconfig, connections)
  scope.defer(() => api[Symbol.dispose]())
  await scope.until('the API server is ready', () => api.text('/readyz'))
  return api
}
