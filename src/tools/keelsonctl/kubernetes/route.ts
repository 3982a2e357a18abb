/**
 * Chooses how a command reaches the API server. kubectl connects, except in these cases, in which this process does:
 *
 *  - kubectl is not installed, cannot start its proxy, or cannot read the kubeconfig.
 *  - The API server is behind a proxy, which `kubectl proxy` bypasses for tunnels. Pointing kubectl at a local relay instead would
 *    change the Host header, by which gateways route. Letting it make only the other calls would take a second login.
 */
import { errorMessage } from '../../../base/error-message.ts'
import type { ApiRoute } from '../../../kubernetes/api/api-server.ts'
import { KubeCredentials } from '../../../kubernetes/api/credentials.ts'
import { DirectRoute } from '../../../kubernetes/api/direct-route.ts'
import type { Person } from '../../../kubernetes/api/exec-plugin.ts'
import type { KubeContext } from '../../../kubernetes/api/kubeconfig.ts'
import { realClock } from '../../../platform/io/clock.ts'
import { findProxyVariable } from '../../../platform/io/proxy-variables.ts'
import type { Kubectl } from './kubectl.ts'
import { KubectlProxy } from './kubectl-proxy.ts'
import type { Workspace } from './workspace.ts'

export async function openRoute(
  context: KubeContext,
  kubectl: Kubectl | undefined,
  workspace: Workspace,
  person: Person,
): Promise<ApiRoute> {
  const { cluster, user } = context
  // The variables are kubectl's settings. Without it, they may be meant for other programs only.
  const proxyUrl = cluster.proxyUrl || (kubectl && findProxyVariable(cluster.server, kubectl.environment))
  const usable = kubectl?.canReadKubeconfig ? kubectl : undefined
  if (usable !== undefined && !proxyUrl && process.platform !== 'win32') {
    const proxy = new KubectlProxy(usable, workspace, person)
    try {
      await proxy.start()
      return proxy
    } catch (error) {
      person.stderr.write(`Warning: ${errorMessage(error)}, so this command connects without it\n`)
    }
  }
  const loadProviderToken =
    usable !== undefined && user.authProvider?.name === 'oidc' ? () => usable.loadOidcToken(workspace) : undefined
  const credentials = new KubeCredentials(context, realClock, { person, loadProviderToken })
  return new DirectRoute({ ...context, cluster: { ...cluster, ...(proxyUrl && { proxyUrl }) } }, credentials)
}
