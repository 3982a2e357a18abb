/**
 * Options shared by all HTTP/1 servers, chosen to match etcd.
 *
 * Idle connections stay open, because clients and proxies keep them for minutes and a request that races with a close
 * is lost. TCP detects dead peers. Requests have no timeout either, since some, such as watches, are long-lived.
 */
import type { ServerOptions } from 'node:http'

/** Limit on the request line plus all headers, the same as Go's. */
export const maxHttpHeaderBytes = 1024 * 1024

export const httpServerOptions: ServerOptions = {
  maxHeaderSize: maxHttpHeaderBytes,
  keepAliveTimeout: 0,
  requestTimeout: 0,
}
