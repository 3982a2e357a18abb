/**
 * Selects the cluster, user and namespace as kubectl does. The library parses each file, but its own merge would address
 * another cluster than kubectl: it takes the last file's current context instead of the first.
 */
import { existsSync } from 'node:fs'
import { homedir } from 'node:os'
import { delimiter, dirname, join, resolve } from 'node:path'
import { type Cluster, KubeConfig, loadYaml, type User } from '@kubernetes/client-node'
import { errorMessage } from '../../base/error-message.ts'
import { readText } from '../../platform/io/text-file.ts'

export interface KubeContext {
  readonly cluster: Cluster
  readonly user: User
  readonly namespace: string
  /** The file from which the user's rotating token is read. */
  readonly tokenFile: string | undefined
  /** The directory of the file that defines the user. */
  readonly directory: string
}

/** The files that kubectl reads without `--kubeconfig`. */
export function defaultKubeconfigs(environment: NodeJS.ProcessEnv): string[] {
  const listed = environment['KUBECONFIG'] || join(environment['HOME'] || homedir(), '.kube', 'config')
  return listed.split(delimiter).filter((file) => file !== '' && existsSync(file))
}

/**
 * The first file that defines a name wins. Without files, the pod's service account is used.
 * @param name '' selects the current context
 * @throws Error if a file cannot be read, or lacks the context or its cluster
 */
export function loadContext(files: readonly string[], name = ''): KubeContext {
  if (files.length === 0) return serviceAccountContext()
  const loaded = files.flatMap(readKubeconfig)
  const findFirst = <T>(get: (config: KubeConfig) => T | null) =>
    loaded.flatMap(({ file, config }) => {
      const value = get(config)
      return value ? [{ file, value }] : []
    })[0]
  const where = files.join(delimiter)
  const selected = name || findFirst((config) => config.getCurrentContext())?.value
  if (selected === undefined) throw new Error(`${where} names no cluster: set its current-context`)
  const context = findFirst((config) => config.getContextObject(selected))?.value
  if (context === undefined) throw new Error(`there is no context ${selected} in ${where}`)
  const cluster = findFirst((config) => config.getCluster(context.cluster))?.value
  if (cluster === undefined) throw new Error(`there is no cluster ${context.cluster} in ${where}`)
  const user = findFirst((config) => config.getUser(context.user))
  return {
    cluster,
    user: user?.value ?? { name: 'anonymous' },
    namespace: context.namespace || 'default',
    tokenFile: user && findTokenFile(user.file, user.value.name),
    directory: dirname(user?.file ?? ''),
  }
}

/** kubectl accepts an empty file, and invalid entries that the selected context does not use. */
function readKubeconfig(file: string): { file: string; config: KubeConfig }[] {
  try {
    const text = readText(file)
    if (!/^\s*[^\s#]/m.test(text)) return []
    const config = new KubeConfig()
    config.loadFromString(text, { onInvalidEntry: 'filter' })
    config.makePathsAbsolute(dirname(file))
    return [{ file, config }]
  } catch (error) {
    // The parser's further lines quote the file, which holds credentials.
    throw new Error(`cannot read ${file}: ${errorMessage(error).split('\n', 1)[0]}`)
  }
}

function serviceAccountContext(): KubeContext {
  if (!process.env['KUBERNETES_SERVICE_HOST']) {
    throw new Error('there is no kubeconfig, and this is not a pod: set --kubeconfig or KUBECONFIG')
  }
  const config = new KubeConfig()
  config.loadFromCluster()
  const [[cluster], [user], [context]] = [config.getClusters(), config.getUsers(), config.getContexts()]
  if (cluster === undefined || user === undefined) throw new Error('the pod has no service account')
  return {
    cluster,
    user: { name: user.name },
    namespace: context?.namespace || 'default',
    tokenFile: user.authProvider?.config?.tokenFile,
    directory: '',
  }
}

/** The library ignores `tokenFile`. A relative path is resolved against the kubeconfig's directory. */
function findTokenFile(file: string, userName: string): string | undefined {
  type Users = { users?: readonly { name: string; user?: { tokenFile?: string } }[] }
  const { users } = loadYaml<Users>(readText(file))
  const path = users?.find(({ name }) => name === userName)?.user?.tokenFile
  return path ? resolve(dirname(file), path) : undefined
}
