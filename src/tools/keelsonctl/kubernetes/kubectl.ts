/** The user's kubectl, bound to the context on which the command began. */
import { execFile } from 'node:child_process'
import { accessSync, constants, statSync } from 'node:fs'
import { delimiter, resolve } from 'node:path'
import { defaultKubeconfigs, type KubeContext, loadContext } from '../../../kubernetes/api/kubeconfig.ts'
import { isSharedFile } from '../../../platform/io/input-file.ts'
import type { Workspace } from './workspace.ts'

export class Kubectl {
  readonly program: string
  readonly environment: NodeJS.ProcessEnv
  readonly context: KubeContext
  readonly #kubeconfig: string

  /** @param kubeconfig the value of `--kubeconfig` */
  constructor(program: string, environment: NodeJS.ProcessEnv, kubeconfig: string, context: KubeContext) {
    this.program = program
    this.environment = environment
    this.context = context
    this.#kubeconfig = kubeconfig
  }

  /** False for a pod's service account, and for a pipe, which this process has already read. */
  get canReadKubeconfig(): boolean {
    const files = listKubeconfigs(this.#kubeconfig, this.environment)
    return files.length > 0 && files.every(isSharedFile)
  }

  /** Returns kubectl's flags for the context. @throws Error if the context now names another server */
  selectContext(): string[] {
    this.#reload()
    return [`--context=${this.context.name}`, ...(this.#kubeconfig === '' ? [] : [`--kubeconfig=${this.#kubeconfig}`])]
  }

  /** Returns the ID token of `auth-provider: oidc`. Only kubectl refreshes it, because the next refresh token must reach the kubeconfig. */
  async loadOidcToken(workspace: Workspace): Promise<string> {
    const read = (): string => this.#reload().user.authProvider?.config?.['id-token'] ?? ''
    if (isFresh(read())) return read()
    // The request only makes kubectl log in, so its result does not matter.
    const messages = await new Promise<string>((resolve) => {
      const args = ['get', '--raw=/version', ...this.selectContext()]
      workspace.adopt(execFile(this.program, args, { env: this.environment }, (_, __, stderr) => resolve(stderr)))
    })
    if (isFresh(read())) return read()
    throw new Error(`kubectl did not refresh the OIDC token: ${messages.trim()}`)
  }

  #reload(): KubeContext {
    const { name, cluster } = this.context
    const current = loadContext(listKubeconfigs(this.#kubeconfig, this.environment), name)
    if (current.cluster.server === cluster.server) return current
    throw new Error(`the context ${name} has changed from ${cluster.server} to ${current.cluster.server}`)
  }
}

export function listKubeconfigs(flag: string, environment: NodeJS.ProcessEnv): string[] {
  return flag === '' ? defaultKubeconfigs(environment) : [flag]
}

/** Returns the path of kubectl, if it is installed. */
export function findKubectl(environment: NodeJS.ProcessEnv): string | undefined {
  const name = process.platform === 'win32' ? 'kubectl.exe' : 'kubectl'
  const directories = (environment['PATH'] ?? '').split(delimiter).filter((directory) => directory !== '')
  return directories.map((directory) => resolve(directory, name)).find(isProgram)
}

function isProgram(path: string): boolean {
  try {
    accessSync(path, constants.X_OK)
    return statSync(path).isFile()
  } catch {
    // As in a shell, the search continues in the next directory.
    return false
  }
}

/** True if the JWT has not expired. */
function isFresh(token: string): boolean {
  const claims = Buffer.from(token.split('.')[1] ?? '', 'base64url').toString()
  return Number(/"exp"\s*:\s*(\d+)/.exec(claims)?.[1]) * 1000 > Date.now()
}
