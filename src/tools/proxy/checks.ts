/** Health checks of the cluster through this proxy. */

import { errorMessage } from '../../base/error-message.ts'
import type { Client } from '../../client/client.ts'
import { type Reason, RequestError } from '../../rules/errors.ts'

const readTimeoutMs = 1_000
const watchTimeoutMs = 3_000

/**
 * The proxy has no credentials of its own, so its health checks may get these errors. They still prove that the cluster
 * is reachable.
 */
const authErrorReasons: ReadonlySet<Reason> = new Set(['PermissionDenied', 'UserEmpty'] as const)

/** Tries a linearizable read. Returns the reason for failure, or undefined on success. */
export async function checkClusterHealth(client: Client, namespace: string): Promise<string | undefined> {
  try {
    await client.kv.get(`${namespace}a`, { timeoutMs: readTimeoutMs })
    return undefined
  } catch (error) {
    if (error instanceof RequestError && authErrorReasons.has(error.reason)) return undefined
    return `GET ERROR:${errorMessage(error)}`
  }
}

/** Tries to create a watch. Returns the reason for failure, or undefined on success. */
export async function checkWatchHealth(client: Client, namespace: string): Promise<string | undefined> {
  const timeout = AbortSignal.timeout(watchTimeoutMs)
  try {
    for await (const _created of client.watch(`${namespace}a`, { signal: timeout }).wire()) return undefined
    return 'WATCH TIMEOUT'
  } catch (error) {
    if (error instanceof Error && 'reason' in error && authErrorReasons.has(error.reason as Reason)) return undefined
    return `WATCH ERROR:${errorMessage(error)}`
  }
}

/** True if the token belongs to a user with the root role, or if authentication is disabled. */
export async function hasRootRole(client: Client, token: string | undefined): Promise<boolean> {
  try {
    await client.auth.users({ token, timeoutMs: readTimeoutMs })
    return true
  } catch (error) {
    if (error instanceof RequestError && (authErrorReasons.has(error.reason) || error.reason === 'InvalidAuthToken'))
      return false
    throw error
  }
}
