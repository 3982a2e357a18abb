/** The namespace that the kubeconfig and the global flags select. Import this module lazily: the library takes long to load. */
import type { Writable } from 'node:stream'
import type { ApiConstructor, ApiType } from '@kubernetes/client-node'
import { errorMessage } from '../../../base/error-message.ts'
import { ApiError } from '../../../kubernetes/api/api-error.ts'
import { ApiServer } from '../../../kubernetes/api/api-server.ts'
import { KubeCredentials } from '../../../kubernetes/api/credentials.ts'
import { defaultKubeconfigs, loadContext } from '../../../kubernetes/api/kubeconfig.ts'
import { ExitCode, Failure } from '../../../platform/command-line/failure.ts'
import { realClock } from '../../../platform/io/clock.ts'
import type { GlobalValues } from '../shared/global-flags.ts'

/** An RBAC rule, in the words of `kubectl auth can-i`. */
export interface Permission {
  readonly verb: string
  readonly resource: string
  /** An alternative for a user who cannot get the permission. */
  readonly otherwise?: string
}

const callTimeoutMs = 30_000

export class KubeNamespace implements Disposable {
  readonly name: string
  readonly server: ApiServer

  private constructor(name: string, server: ApiServer) {
    this.name = name
    this.server = server
  }

  /** @throws Failure if the kubeconfig is unusable, or its credential plugin fails */
  static async open(flags: GlobalValues, environment: NodeJS.ProcessEnv, stderr: Writable): Promise<KubeNamespace> {
    try {
      const context = loadContext(
        flags.kubeconfig === '' ? defaultKubeconfigs(environment) : [flags.kubeconfig],
        flags.context,
      )
      const credentials = new KubeCredentials(context, realClock, stderr)
      // A plugin may wait for a login in a browser, so it runs before any call's timeout starts.
      await credentials.config.applyToHTTPSOptions({})
      return new KubeNamespace(
        flags.namespace || context.namespace,
        new ApiServer(credentials, realClock, 'keelsonctl'),
      )
    } catch (cause) {
      throw new Failure(ExitCode.Error, `no access to Kubernetes: ${errorMessage(cause)}`, { cause })
    }
  }

  /** Makes one call with a client of the library. @throws Failure, whose cause is an ApiError if the API server responded */
  async call<C extends ApiType, T>(
    Client: ApiConstructor<C>,
    needs: Permission,
    send: (client: C, namespace: string) => Promise<T>,
  ): Promise<T> {
    try {
      return await send(this.server.client(Client, AbortSignal.timeout(callTimeoutMs)), this.name)
    } catch (cause) {
      throw this.explain(cause, needs)
    }
  }

  /** Names the missing permission if the API server denied a call. */
  explain(cause: unknown, { verb, resource, otherwise }: Permission): Failure {
    const fail = (message: string): Failure => new Failure(ExitCode.Error, message, { cause })
    if (!(cause instanceof ApiError)) {
      return fail(`cannot query the API server at ${this.server.credentials.server}: ${errorMessage(cause)}`)
    }
    const response = `the API server returned an error: ${cause.detail}`
    if (cause.code !== 403) return fail(response)
    const remedy = `You need the permission to ${verb} ${resource} in namespace ${this.name}`
    return fail(`${response}\n${remedy}${otherwise === undefined ? '' : `, or ${otherwise}`}.`)
  }

  [Symbol.dispose](): void {
    this.server.close()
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
