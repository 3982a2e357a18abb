/** The namespace that the kubeconfig and the global flags select. Import this module lazily: the library takes long to load. */
import type { ChildProcess } from 'node:child_process'
import type { ApiConstructor, ApiType } from '@kubernetes/client-node'
import { errorMessage } from '../../../base/error-message.ts'
import { ApiError } from '../../../kubernetes/api/api-error.ts'
import { ApiServer } from '../../../kubernetes/api/api-server.ts'
import { type KubeContext, loadContext } from '../../../kubernetes/api/kubeconfig.ts'
import { PortForwarder } from '../../../kubernetes/api/port-forward.ts'
import { ExitCode, Failure } from '../../../platform/command-line/failure.ts'
import { realClock, sleep } from '../../../platform/io/clock.ts'
import type { GlobalValues } from '../shared/global-flags.ts'
import type { Streams } from '../shared/session.ts'
import { ApiRelay } from './api-relay.ts'
import { findKubectl, Kubectl, listKubeconfigs } from './kubectl.ts'
import { KubectlProxy } from './kubectl-proxy.ts'
import { describeMissingPermission, type Permission } from './permissions.ts'
import { openRoute } from './route.ts'
import { Workspace } from './workspace.ts'

const callTimeoutMs = 30_000
/** As in client-go. */
const retriesMax = 10

/** The context is resolved once. Every call, tunnel and `kubectl exec` of the command then takes the same route. */
export class KubeNamespace implements AsyncDisposable {
  readonly name: string
  /** '' for a pod's service account. */
  readonly context: string
  readonly serverUrl: string
  readonly #server: ApiServer
  readonly #workspace: Workspace
  #relay: Promise<ApiRelay> | undefined

  private constructor(name: string, context: KubeContext, server: ApiServer, workspace: Workspace) {
    this.name = name
    this.context = context.name
    this.serverUrl = context.cluster.server
    this.#server = server
    this.#workspace = workspace
  }

  /** @throws Failure if the kubeconfig is unusable, or its credential plugin fails */
  static async open(flags: GlobalValues, environment: NodeJS.ProcessEnv, streams: Streams): Promise<KubeNamespace> {
    let opened: AsyncDisposable | undefined
    try {
      const context = loadContext(listKubeconfigs(flags.kubeconfig, environment), flags.context)
      const program = findKubectl(environment)
      const kubectl = program === undefined ? undefined : new Kubectl(program, environment, flags.kubeconfig, context)
      const workspace = new Workspace()
      opened = workspace
      const route = await openRoute(context, kubectl, workspace, {
        stderr: streams.stderr,
        hasTerminal: streams.stdin.isTTY === true,
        adopt: (child) => workspace.adopt(child),
      })
      const server = new ApiServer(route, realClock, 'keelsonctl')
      const namespace = new KubeNamespace(flags.namespace || context.namespace, context, server, workspace)
      opened = namespace
      // A login may wait for the user, so it precedes the first call's timeout.
      await (route instanceof KubectlProxy ? logInThroughKubectl(server, context) : route.access())
      return namespace
    } catch (cause) {
      await opened?.[Symbol.asyncDispose]()
      throw new Failure(ExitCode.Error, `no access to Kubernetes: ${errorMessage(cause)}`, { cause })
    }
  }

  /**
   * Makes one call with a client of the library, and repeats it if the response has `Retry-After`.
   * @throws Failure, whose cause is an ApiError if the API server responded
   */
  async call<C extends ApiType, T>(
    Client: ApiConstructor<C>,
    needs: Permission,
    send: (client: C, namespace: string) => Promise<T>,
  ): Promise<T> {
    const deadlineMs = realClock.monotonicMs() + callTimeoutMs
    for (let retries = 0; ; retries++) {
      try {
        return await send(this.#server.client(Client, AbortSignal.timeout(callTimeoutMs)), this.name)
      } catch (cause) {
        const delayMs = cause instanceof ApiError ? cause.retryAfterMs : undefined
        if (delayMs === undefined || retries === retriesMax || realClock.monotonicMs() + delayMs > deadlineMs)
          throw this.explain(cause, needs)
        await sleep(realClock, delayMs)
      }
    }
  }

  /** The caller must dispose of it. */
  createForwarder(): PortForwarder {
    return new PortForwarder(this.#server, () => this.#workspace.newSocketPath())
  }

  /** Returns the flags with which kubectl shares this command's connection and namespace. */
  async kubectlFlags(): Promise<string[]> {
    this.#relay ??= ApiRelay.start(this.#server, this.#workspace.directory)
    return [...(await this.#relay).flags, `--namespace=${this.name}`]
  }

  /** Terminates the child when the command exits, even if the command is killed. */
  adopt(child: ChildProcess): void {
    this.#workspace.adopt(child)
  }

  /** Names the missing permission if the API server denied a call. */
  explain(cause: unknown, needs: Permission): Failure {
    const fail = (message: string): Failure => new Failure(ExitCode.Error, message, { cause })
    if (!(cause instanceof ApiError)) {
      return fail(`cannot query the API server at ${this.serverUrl}: ${errorMessage(cause)}`)
    }
    const response = `the API server returned an error: ${cause.detail}`
    if (cause.code !== 403) return fail(response)
    return fail(`${response}\n${describeMissingPermission(needs, this.name)}`)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    // The caller of `kubectlFlags` has reported a relay that did not start.
    const [relay] = await Promise.allSettled([this.#relay])
    if (relay.status === 'fulfilled') relay.value?.[Symbol.dispose]()
    await this.#workspace[Symbol.asyncDispose]()
    this.#server.close()
  }
}

/** kubectl runs a credential plugin only for a request. Any response of the API server shows that the plugin has finished. */
async function logInThroughKubectl(server: ApiServer, { user }: KubeContext): Promise<void> {
  if (!user.exec) return
  try {
    const response = await server.stream('/version', {})
    response.resume()
  } catch (error) {
    if (!(error instanceof ApiError)) throw error
  }
}

/** Resolves to undefined if the object of a `KubeNamespace.call` does not exist. */
export function unlessMissing<T>(call: Promise<T>): Promise<T | undefined> {
  return call.catch((error: unknown) => {
    if (statusCodeOf(error) === 404) return undefined
    throw error
  })
}

/** True if the API server could not be reached, or is overloaded. */
export function isTransient(error: unknown): boolean {
  return error instanceof Failure && error.cause !== undefined && (statusCodeOf(error) ?? 503) >= 429
}

export function statusCodeOf(error: unknown): number | undefined {
  return error instanceof Failure && error.cause instanceof ApiError ? error.cause.code : undefined
}
