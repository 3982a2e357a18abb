/** Queries a member's client port over HTTP for its metrics and clock, and over TLS for its certificate. */

import { request as requestHttp } from 'node:http'
import { request as requestHttps } from 'node:https'
import { connect as connectTls } from 'node:tls'
import { formatHostPort } from '../../../base/address.ts'
import { parseEndpoint, type TlsOptions } from '../../../client/endpoint.ts'
import type { ClockReading } from '../../../operations/doctor/cluster-view.ts'
import { dialTlsOptions, TlsAgent } from '../../../platform/tls/connect.ts'

export interface MemberHttpResponse extends ClockReading {
  readonly status: number
  readonly body: string
}

/** @param endpoint as in `--endpoints`; without a scheme, `tls` determines the protocol */
export function httpGet(
  endpoint: string,
  path: string,
  tls: TlsOptions | undefined,
  timeoutMs: number,
): Promise<MemberHttpResponse> {
  const { secure, target } = resolveTarget(endpoint, tls)
  const options = {
    ...target,
    path,
    // Use a fresh connection, so that it sees the member's current certificate.
    agent: false as const,
    headers: { host: 'host' in target ? formatHostPort(target) : 'localhost' },
    signal: AbortSignal.timeout(timeoutMs),
  }
  const started = performance.now()
  return new Promise((resolve, reject) => {
    const call = secure
      ? requestHttps({ ...options, ...dialTlsOptions(tls), agent: new TlsAgent() })
      : requestHttp(options)
    call.on('error', reject)
    call.on('response', (response) => {
      const roundTripMs = performance.now() - started
      const localMs = Date.now()
      const { date } = response.headers
      const chunks: Buffer[] = []
      response.on('data', (chunk: Buffer) => chunks.push(chunk))
      response.on('error', reject)
      response.on('end', () =>
        resolve({
          status: response.statusCode ?? 0,
          body: Buffer.concat(chunks).toString(),
          memberMs: date === undefined ? undefined : Date.parse(date),
          localMs,
          roundTripMs,
        }),
      )
    })
    call.end()
  })
}

function resolveTarget(endpoint: string, tls: TlsOptions | undefined) {
  const { secure, socketAddress } = parseEndpoint(endpoint, tls)
  return { secure, target: 'path' in socketAddress ? { socketPath: socketAddress.path } : socketAddress }
}

export interface PresentedCertificate {
  readonly subject: string
  /** Unix milliseconds. */
  readonly validToMs: number
}

/**
 * Returns the certificate that an endpoint presents, without verifying it. Undefined for an endpoint without TLS.
 * @throws Error if the certificate cannot be fetched
 */
export async function fetchCertificate(
  endpoint: string,
  tls: TlsOptions | undefined,
  timeoutMs: number,
): Promise<PresentedCertificate | undefined> {
  const { secure, target } = resolveTarget(endpoint, tls)
  if (!secure) return undefined
  const address = 'socketPath' in target ? { path: target.socketPath } : target
  return new Promise((resolve, reject) => {
    const socket = connectTls({
      ...address,
      // The certificate is inspected, not trusted: nothing is sent.
      ...dialTlsOptions({ ...tls, insecureSkipVerify: true }),
      timeout: timeoutMs,
    })
    const fail = (error: Error): void => {
      socket.destroy()
      reject(error)
    }
    socket.on('error', fail)
    socket.on('timeout', () => fail(new Error(`no certificate within ${timeoutMs} ms`)))
    socket.on('secureConnect', () => {
      const { subject, valid_to } = socket.getPeerCertificate()
      socket.destroy()
      resolve({ subject: [subject?.CN ?? ''].flat().join(', '), validToMs: Date.parse(valid_to) })
    })
  })
}
