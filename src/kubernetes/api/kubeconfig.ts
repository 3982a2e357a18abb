/**
 * Selects the cluster, user and namespace as kubectl does. The library interprets each file, but its own merge would address
 * another cluster than kubectl: it takes the last file's current context instead of the first.
 */
import { existsSync } from 'node:fs'
import { homedir } from 'node:os'
import { delimiter, dirname, join, resolve } from 'node:path'
import { type Cluster, KubeConfig, type User } from '@kubernetes/client-node'
import { LineCounter, parseAllDocuments, YAMLParseError } from 'yaml'
import { errorMessage } from '../../base/error-message.ts'
import { redactYamlError } from '../../base/redact.ts'
import { readText } from '../../platform/io/text-file.ts'

/** A generated kubeconfig may derive each of its contexts from one anchor. The parser's default allows only 100. */
const maxAliasCount = 10_000

export interface KubeContext {
  /** '' for the pod's service account. */
  readonly name: string
  /** Its `server` has no trailing slash. */
  readonly cluster: Cluster
  readonly user: User
  readonly namespace: string
  /** The file from which the user's rotating token is read. */
  readonly tokenFile: string | undefined
  /** The directory of the file that defines the user. */
  readonly directory: string
  /** The headers for `as-uid`, `as-groups` and `as-user-extra`. */
  readonly impersonation: Readonly<Record<string, string[]>>
  /** The cluster's settings for a credential plugin. */
  readonly execExtension: unknown
}

/** The fields of a kubeconfig that the library drops. */
interface RawKubeconfig {
  readonly users?: readonly { readonly name: string; readonly user?: RawUser }[]
  readonly clusters?: readonly {
    readonly name: string
    readonly cluster?: { readonly extensions?: readonly { readonly name: string; readonly extension: unknown }[] }
  }[]
}

interface RawUser {
  readonly tokenFile?: string
  readonly 'as-uid'?: string
  readonly 'as-groups'?: string[]
  readonly 'as-user-extra'?: Readonly<Record<string, string[]>>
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
    loaded.flatMap(({ file, config, raw }) => {
      const value = get(config)
      return value ? [{ file, raw, value }] : []
    })[0]
  const where = files.join(delimiter)
  const selected = name || findFirst((config) => config.getCurrentContext())?.value
  if (selected === undefined) throw new Error(`${where} names no cluster: set its current-context`)
  const context = findFirst((config) => config.getContextObject(selected))?.value
  if (context === undefined) throw new Error(`there is no context ${selected} in ${where}`)
  const cluster = findFirst((config) => config.getCluster(context.cluster))
  if (cluster === undefined) throw new Error(`there is no cluster ${context.cluster} in ${where}`)
  const user = findFirst((config) => config.getUser(context.user))
  const directory = dirname(user?.file ?? '')
  const rawUser = user?.raw.users?.find(({ name }) => name === context.user)?.user ?? {}
  const extensions = cluster.raw.clusters?.find(({ name }) => name === context.cluster)?.cluster?.extensions
  return {
    name: selected,
    cluster: { ...cluster.value, server: cluster.value.server.replace(/\/+$/, '') },
    user: user?.value ?? { name: 'anonymous' },
    namespace: context.namespace || 'default',
    tokenFile: rawUser.tokenFile ? resolve(directory, rawUser.tokenFile) : undefined,
    directory,
    impersonation: toImpersonationHeaders(rawUser),
    execExtension: extensions?.find(({ name }) => name === 'client.authentication.k8s.io/exec')?.extension,
  }
}

/** kubectl accepts an empty file, and invalid entries that the selected context does not use. */
function readKubeconfig(file: string): { file: string; config: KubeConfig; raw: RawKubeconfig }[] {
  try {
    const text = readText(file)
    if (!/^\s*[^\s#]/m.test(text)) return []
    const raw = parseKubeconfig(text)
    const config = new KubeConfig()
    config.loadFromString(JSON.stringify(raw), { onInvalidEntry: 'filter' })
    config.makePathsAbsolute(dirname(file))
    return [{ file, config, raw }]
  } catch (error) {
    throw new Error(`cannot read ${file}: ${errorMessage(error)}`)
  }
}

/** The Kubernetes library's parser ignores merge keys. Neither an error nor a warning may quote the file, which holds credentials. */
function parseKubeconfig(text: string): RawKubeconfig {
  const lineCounter = new LineCounter()
  try {
    const [first] = parseAllDocuments(text, { merge: true, lineCounter, logLevel: 'error', prettyErrors: false })
    const [error] = first?.errors ?? []
    if (error !== undefined) throw error
    return first?.toJS({ maxAliasCount }) ?? null
  } catch (error) {
    const at = error instanceof YAMLParseError ? lineCounter.linePos(error.pos[0]) : undefined
    throw new Error(redactYamlError(error) + (at === undefined ? '' : ` at line ${at.line}, column ${at.col}`))
  }
}

function serviceAccountContext(): KubeContext {
  if (!process.env['KUBERNETES_SERVICE_HOST']) {
    throw new Error('there is no kubeconfig, and this is not a pod: set --kubeconfig or KUBECONFIG')
  }
  const config = new KubeConfig()
  config.loadFromCluster()
  const [cluster] = config.getClusters()
  const [user] = config.getUsers()
  const [context] = config.getContexts()
  if (cluster === undefined || user === undefined) throw new Error('the pod has no service account')
  return {
    name: '',
    cluster,
    user: { name: user.name },
    namespace: context?.namespace || 'default',
    tokenFile: user.authProvider?.config?.tokenFile,
    directory: '',
    impersonation: {},
    execExtension: undefined,
  }
}

function toImpersonationHeaders(user: RawUser): Record<string, string[]> {
  const { 'as-uid': uid, 'as-groups': groups, 'as-user-extra': extra } = user
  const extras = Object.entries(extra ?? {}).map(([key, all]) => [`Impersonate-Extra-${encodeURIComponent(key)}`, all])
  return {
    ...(uid && { 'Impersonate-Uid': [uid] }),
    ...(groups && { 'Impersonate-Group': groups }),
    ...Object.fromEntries(extras),
  }
}
