/** Health checks of the cluster through this proxy, and scraping of a member's metrics. */

import { type IncomingMessage, request as requestHttp } from 'node:http'
import { request as requestHttps } from 'node:https'
import { text } from 'node:stream/consumers'
import { errorMessage } from '../../base/error-message.ts'
import { type Reason, RequestError } from '../../base/errors.ts'
import type { Client } from '../../client/client.ts'
import { parseEndpoint, type TlsOptions } from '../../client/endpoint.ts'
import { dialTlsOptions, TlsAgent } from '../../platform/tls/connect.ts'

const readTimeoutMs = 1_000
const watchTimeoutMs = 3_000
const scrapeTimeoutMs = 10_000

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

/** Returns `/metrics` from the first member that responds. If none responds, throws the last error. */
export async function scrapeAnyMember(endpoints: readonly string[], tls: TlsOptions | undefined): Promise<string> {
  let lastError: unknown
  for (const endpoint of endpoints) {
    try {
      return await scrapeMetrics(endpoint, tls)
    } catch (error) {
      lastError = error
    }
  }
  throw lastError
}

/** Returns one member's `/metrics`. */
export async function scrapeMetrics(endpoint: string, tls: TlsOptions | undefined): Promise<string> {
  const { target, secure } = parseEndpoint(endpoint, tls)
  const options = { path: '/metrics', timeout: scrapeTimeoutMs, agent: false }
  const socketPath = target.startsWith('unix:') ? { socketPath: target.slice('unix:'.length) } : {}
  const host = target.startsWith('unix:') ? 'localhost' : target
  const response = await new Promise<IncomingMessage>((resolve, reject) => {
    const request = secure
      ? requestHttps(
          `https://${host}`,
          { ...options, ...socketPath, ...dialTlsOptions(tls), agent: new TlsAgent() },
          resolve,
        )
      : requestHttp(`http://${host}`, { ...options, ...socketPath }, resolve)
    request.on('timeout', () =>
      request.destroy(new Error(`timed out fetching metrics from ${endpoint} after ${scrapeTimeoutMs} ms`)),
    )
    request.on('error', reject)
    request.end()
  })
  const body = await text(response)
  if (response.statusCode !== 200)
    throw new Error(`cannot fetch metrics from ${endpoint}: HTTP status ${response.statusCode}`)
  return body
}
