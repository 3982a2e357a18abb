/**
 * Options shared by all HTTP/1 servers, chosen to match etcd.
 *
 * Idle connections stay open, because clients and proxies keep them for minutes and a request that races with a close
 * is lost. TCP detects dead peers. Requests have no timeout either, since some, such as watches, are long-lived.
 */
import type { IncomingMessage, ServerOptions } from 'node:http'

/** Limit on the request line plus all headers, the same as Go's. */
export const maxHttpHeaderBytes = 1024 * 1024

export const httpServerOptions: ServerOptions = {
  maxHeaderSize: maxHttpHeaderBytes,
  keepAliveTimeout: 0,
  requestTimeout: 0,
}

/** Node.js before 26.5.1 hides the headers beyond this number. A test server runs on the Node.js of its user's tests. */
const visibleHeadersMax = 1000

/**
 * The `shouldUpgradeCallback` of a server that handles upgrades. None of its protocols starts with a body, and for a request that has
 * one, Node.js would pass the handler a stream in place of the socket. Such a request is therefore served as plain HTTP/1.
 */
export function shouldUpgrade({ headers, rawHeaders }: IncomingMessage): boolean {
  if (rawHeaders.length / 2 >= visibleHeadersMax) return false
  return headers['transfer-encoding'] === undefined && Number(headers['content-length'] ?? 0) === 0
}
