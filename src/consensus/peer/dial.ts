/** Creates an HTTP request to a peer without sending it. */

import type { Agent, ClientRequest, RequestOptions } from 'node:http'
import { request as httpsRequest } from 'node:https'
import { formatHostPort } from '../../base/address.ts'
import { trackAddressTimeouts } from '../../platform/io/dns/address-order.ts'
import { lookup } from '../../platform/io/dns/lookup.ts'
import { isSelfConnection } from '../../platform/io/listen.ts'
import { request as httpRequest } from '../../platform/io/node-http.ts'
import { TlsAgent } from '../../platform/tls/connect.ts'
import type { PeerTls } from './peer-tls.ts'
import type { PeerUrl } from './peer-url.ts'

export interface DialOptions {
  readonly method: 'GET' | 'POST'
  /** Includes the query string. */
  readonly path: string
  readonly headers?: Readonly<Record<string, string>>
  readonly tls: Pick<PeerTls, 'client'> | undefined
  /** Replaces the DNS lookup. The certificate and the `Host` header still have the URL's host name. */
  readonly address?: string | undefined
  /** A connection pool. If undefined, the request gets its own connection. */
  readonly agent?: Agent | TlsAgent | undefined
}

interface Target extends Pick<RequestOptions, 'host' | 'port' | 'socketPath'> {
  readonly servername?: string
  readonly headers?: { readonly host: string }
}

const keepAliveProbeMs = 15_000

/**
 * Every request asks for keep-alive, and the client closes a single-use connection itself. With `Connection: close`, a
 * server that rejects a partly sent request would reset the connection, and the response would be lost.
 */
const keepAlive = { connection: 'keep-alive' }

/**
 * The caller must handle the `error`, `response` and `upgrade` events.
 * @throws Error if the URL requires TLS and no peer TLS is configured
 */
export function dial(url: PeerUrl, { method, path, headers, tls, agent, address }: DialOptions): ClientRequest {
  const target: Target = 'path' in url.address ? { socketPath: url.address.path } : tcpOptions(url.address, address)
  const options: RequestOptions = {
    ...target,
    lookup,
    method,
    path,
    headers: { ...keepAlive, ...target.headers, ...headers },
    agent: agent ?? (url.secure ? new TlsAgent() : false),
  }
  const request = url.secure ? httpsRequest({ ...clientOptions(tls, url), ...options }) : httpRequest(options)
  request.setNoDelay(true)
  request.setSocketKeepAlive(true, keepAliveProbeMs)
  request.once('socket', (socket) => {
    if (!socket.connecting) return
    trackAddressTimeouts(socket)
    socket.once('connect', () => {
      if (isSelfConnection(socket)) socket.resetAndDestroy()
    })
  })
  return request
}

function tcpOptions(
  { host, port }: { readonly host: string; readonly port: number },
  address: string | undefined,
): Target {
  return address === undefined
    ? { host, port }
    : { host: address, port, servername: host, headers: { host: formatHostPort({ host, port }) } }
}

function clientOptions(tls: DialOptions['tls'], url: PeerUrl): object {
  if (tls === undefined) throw new Error(`${url.text} requires TLS, but no peer certificates are configured`)
  return tls.client()
}
