/** Queries a member's client port over HTTP for its metrics and clock, and over TLS for its certificate. */

import type { IncomingMessage, RequestOptions } from 'node:http'
import { request as requestHttps } from 'node:https'
import type { Readable } from 'node:stream'
import { text } from 'node:stream/consumers'
import { connect as connectTls } from 'node:tls'
import { formatHostPort } from '../../../base/address.ts'
import { parseEndpoint } from '../../../client/endpoint.ts'
import type { ClientOptions } from '../../../client/index.ts'
import type { ClockReading } from '../../../operations/doctor/cluster-view.ts'
import { request as requestHttp } from '../../../platform/io/node-http.ts'
import { dialTlsOptions, TlsAgent } from '../../../platform/tls/connect.ts'

export type MemberAccess = Pick<ClientOptions, 'tls' | 'resolveAddress'>

export interface MemberHttpResponse extends ClockReading {
  readonly status: number
  readonly body: string
}

/** @param endpoint as in `--endpoints`; without a scheme, `access.tls` determines the protocol */
export async function httpGet(
  endpoint: string,
  path: string,
  access: MemberAccess,
  timeoutMs: number,
): Promise<MemberHttpResponse> {
  const started = performance.now()
  const response = await requestMember(endpoint, access, { path, signal: AbortSignal.timeout(timeoutMs) })
  const { date } = response.headers
  return {
    status: response.statusCode ?? 0,
    memberMs: date === undefined ? undefined : Date.parse(date),
    localMs: Date.now(),
    roundTripMs: performance.now() - started,
    body: await text(response),
  }
}

/** Uses a new connection, which therefore sees the member's current certificate. */
export async function requestMember(
  endpoint: string,
  access: MemberAccess,
  given: RequestOptions,
  body?: string | Readable,
): Promise<IncomingMessage> {
  const { secure, target, authority } = await resolveTarget(endpoint, access)
  const options = { ...given, ...target, agent: false as const, headers: { host: authority, ...given.headers } }
  return new Promise((resolve, reject) => {
    const call = secure
      ? requestHttps({ ...options, ...dialTlsOptions(access.tls), agent: new TlsAgent() })
      : requestHttp(options)
    call.on('error', reject).on('response', resolve)
    if (typeof body === 'object') body.pipe(call)
    else call.end(body)
  })
}

async function resolveTarget(endpoint: string, { tls, resolveAddress }: MemberAccess) {
  const { secure, socketAddress } = parseEndpoint(endpoint, tls)
  if ('path' in socketAddress) return { secure, target: { socketPath: socketAddress.path }, authority: 'localhost' }
  const address = (await resolveAddress?.(socketAddress)) ?? socketAddress
  const target = {
    ...('path' in address ? { socketPath: address.path } : address),
    ...(resolveAddress && { servername: socketAddress.host }),
  }
  return { secure, target, authority: formatHostPort(socketAddress) }
}

export interface PresentedCertificate {
  readonly subject: string
  /** Unix milliseconds. */
  readonly validFromMs: number
  readonly validToMs: number
}

/**
 * Returns the certificate that an endpoint presents, without verifying it. Undefined for an endpoint without TLS.
 * @throws Error if the certificate cannot be fetched
 */
export async function fetchCertificate(
  endpoint: string,
  access: MemberAccess,
  timeoutMs: number,
): Promise<PresentedCertificate | undefined> {
  const { secure, target } = await resolveTarget(endpoint, access)
  if (!secure) return undefined
  const address = 'socketPath' in target ? { ...target, path: target.socketPath } : target
  return new Promise((resolve, reject) => {
    const socket = connectTls({
      ...address,
      // The certificate is inspected, not trusted: nothing is sent.
      ...dialTlsOptions({ ...access.tls, insecureSkipVerify: true }),
      timeout: timeoutMs,
    })
    const fail = (error: Error): void => {
      socket.destroy()
      reject(error)
    }
    socket.on('error', fail)
    socket.on('timeout', () => fail(new Error(`no certificate within ${timeoutMs} ms`)))
    socket.on('secureConnect', () => {
      const { subject, valid_from, valid_to } = socket.getPeerCertificate()
      // `destroy` would discard the handshake's last message, and the member would log a rejected connection.
      socket.destroySoon()
      resolve({
        subject: [subject?.CN ?? ''].flat().join(', '),
        validFromMs: Date.parse(valid_from),
        validToMs: Date.parse(valid_to),
      })
    })
  })
}
