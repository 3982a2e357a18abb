/** A cluster that `keelsonctl` finds by itself: a release on Kubernetes, or the member in whose pod it runs. */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { type ClientOptions, readTlsFiles, type TlsOptions } from '../../../client/index.ts'
import { readIfExists } from '../../../platform/io/text-file.ts'
import { memberPod, parseLogin } from '../../../platform/kubernetes/member-pod.ts'
import { hasReason } from '../../../rules/errors.ts'

/** The credentials are read on demand, because flags can replace them. */
export interface Deployment extends Disposable {
  /** Set for a release that is reached through the API server. */
  readonly statefulSet?: string
  /** One for each member, starting with the member that is most likely to be up to date. */
  readonly endpoints: readonly string[]
  /** The endpoints for requests that any member can serve. */
  readonly servingEndpoints: readonly string[]
  readonly resolveAddress: NonNullable<ClientOptions['resolveAddress']>
  tls(): Promise<TlsOptions | undefined>
  login(): Promise<ClientOptions['credentials']>
}

const loginRefreshMs = 10_000

/** Returns a login that follows a rotation of its password, for commands that keep running. */
export async function followLogin(read: Deployment['login']): Promise<ClientOptions['credentials']> {
  const first = await read()
  if (first === undefined) return undefined
  const login = { ...first }
  // If a read fails, the last password is still the best guess, and a login reports it if it is wrong.
  const refresh = async (): Promise<unknown> => Object.assign(login, await read().catch(() => login))
  setInterval(refresh, loginRefreshMs).unref()
  return login
}

/** A member's pod may start before the Secret with its login exists, and the kubelet adds the files only at its next sync. */
export function adviseOnMissingLogin(
  error: unknown,
  environment: NodeJS.ProcessEnv,
  directory: string = memberPod.login.path,
): string | undefined {
  if (!environment[memberPod.urlVariable] || !hasReason(error, 'UserEmpty')) return undefined
  if (!existsSync(directory) || existsSync(join(directory, 'password'))) return undefined
  return `This pod has no login in ${directory}. The kubelet takes up to two minutes to deliver a new Secret. Try again then, or use 'kubectl keelson', which reads the Secret itself.`
}

/**
 * Returns the member of this pod, or undefined outside a member's pod. The member is dialed on loopback, because DNS may still
 * have the address of the pod's predecessor, and is verified by its name, because a certificate need not cover loopback.
 */
export function findOwnMember(environment: NodeJS.ProcessEnv): Deployment | undefined {
  const url = environment[memberPod.urlVariable]
  if (!url) return undefined
  const find = (directory: string, name: string): string | undefined => {
    const path = join(directory, name)
    return existsSync(path) ? path : undefined
  }
  return {
    endpoints: [url],
    servingEndpoints: [url],
    resolveAddress: async (address) =>
      address.host === new URL(url).hostname ? { ...address, host: '127.0.0.1' } : address,
    async tls() {
      const [ca, cert, key] = ['ca.crt', 'tls.crt', 'tls.key'].map((name) => find(memberPod.clientTls.path, name))
      return cert === undefined ? undefined : readTlsFiles({ ca, cert, key })
    },
    login: () => followLogin(async () => parseLogin((name) => readIfExists(join(memberPod.login.path, name)))),
    [Symbol.dispose]: () => undefined,
  }
}
