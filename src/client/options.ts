/** The options of a client and of a call. */

import type { HostPort } from '../base/address.ts'
import { splitAddresses } from '../base/address.ts'
import { errorMessage } from '../base/error-message.ts'
import {
  checkArgument,
  checkOptions,
  checkPassword,
  describeArgument,
  must,
  type OptionRules,
  type Rule,
} from './arguments.ts'
import { parseEndpoint, type TlsOptions } from './endpoint.ts'
import type { TraceApi, TraceContext } from './tracing.ts'

export const defaultDialTimeoutMs = 2000

export interface ClientOptions {
  /**
   * At least one of `host:port`, `http://…`, `https://…` or `unix://…`. A single string may list several, separated by
   * commas.
   */
  readonly endpoints: readonly string[] | string
  /** PEM buffers, or the result of `readTlsFiles`. If this is set, an endpoint without a scheme uses TLS. */
  readonly tls?: TlsOptions | undefined
  /**
   * Returns the address to dial for an endpoint's host and port, such as a forwarded port or a Unix socket. The server's
   * certificate is still verified against the endpoint's host.
   */
  readonly resolveAddress?: ((address: HostPort) => Promise<HostPort | { readonly path: string }>) | undefined
  /** A user and password, exchanged for a token that is renewed when it expires. Each login reads both properties again. */
  readonly credentials?: { readonly user: string; readonly password: string } | undefined
  /** A pre-issued token to send with each call, such as a signed JWT. */
  readonly token?: string | undefined
  /** How long a call waits for a connection to any endpoint. Default 2000. */
  readonly dialTimeoutMs?: number | undefined
  /** The timeout of a call once it is sent, including all retries. Default 5000. 0 disables it. */
  readonly requestTimeoutMs?: number | undefined
  /**
   * Idle time after which a connection with open streams is pinged. The connection is closed if it then delivers
   * nothing for `keepAliveTimeoutMs`. The default and the minimum are 10000.
   */
  readonly keepAliveMs?: number | undefined
  /** Default 6000. */
  readonly keepAliveTimeoutMs?: number | undefined
  /** Also pings connections without open streams. */
  readonly keepAliveIdle?: boolean | undefined
  /** Maximum request size. The default is 2 MiB, above the server's default limit of 1.5 MiB. */
  readonly requestBytesMax?: number | undefined
  /** Maximum response size. Unlimited by default. */
  readonly responseBytesMax?: number | undefined
  /**
   * The HTTP/2 receive window of a connection and of each stream. A download moves about half a window per round trip,
   * and a stream that is not read buffers up to one window. Default 4 MiB.
   */
  readonly receiveWindowBytes?: number | undefined
  /**
   * `trace` from `@opentelemetry/api`. Each call inside a span then gets a span of its own, which members continue. Without
   * this option, OpenTelemetry's gRPC instrumentation does not see the client's unary calls.
   */
  readonly trace?: TraceApi | undefined
}

export interface CallOptions {
  /** Overrides the client's `requestTimeoutMs`. */
  readonly timeoutMs?: number | undefined
  /** Aborts the call with the signal's reason. */
  readonly signal?: AbortSignal | undefined
  /** Maximum number of attempts. By default only the timeout limits them. */
  readonly triesMax?: number | undefined
  /** Sends the call only to this endpoint, without failover. */
  readonly endpoint?: string | undefined
  /** Overrides the client's token, for callers that act on behalf of other users. */
  readonly token?: string | undefined
  /** Sends these headers instead of the active span's, for callers that forward the calls of other programs. */
  readonly traceContext?: TraceContext | undefined
  /** @internal Bypasses the limit on in-flight calls. Used by proxies, whose callers must not wait for each other. */
  readonly atOnce?: boolean | undefined
  /** Fails immediately with `NoLeader` if the contacted member has no leader, instead of waiting for one. */
  readonly requireLeader?: boolean | undefined
  /**
   * Retries a write like a read, even if its outcome is unknown. An earlier attempt may still be applied afterwards, so
   * the write must be harmless then, as a transaction that compares a revision is.
   */
  readonly idempotent?: boolean | undefined
}

const windowRule: Rule = {
  expected: 'a whole number of bytes from 65535 to 2147483647',
  accepts: (value) => typeof value === 'number' && Number.isInteger(value) && value >= 65_535 && value < 2 ** 31,
}

const traceRule: Rule = {
  expected: "the export `trace` of '@opentelemetry/api' 1.2 or later",
  accepts: (value) => must.object.accepts(value) && typeof value['getActiveSpan'] === 'function',
}

const clientRules: OptionRules<ClientOptions> = {
  endpoints: must.unchecked,
  tls: must.object,
  resolveAddress: { expected: 'a function', accepts: (value) => typeof value === 'function' },
  credentials: must.unchecked,
  token: must.string,
  dialTimeoutMs: must.number,
  requestTimeoutMs: must.number,
  keepAliveMs: must.number,
  keepAliveTimeoutMs: must.number,
  keepAliveIdle: must.boolean,
  requestBytesMax: must.number,
  responseBytesMax: must.number,
  receiveWindowBytes: windowRule,
  trace: traceRule,
}

const tlsRules: OptionRules<TlsOptions> = {
  ca: must.bytes,
  cert: must.bytes,
  key: must.bytes,
  insecureSkipVerify: must.boolean,
}

export const callRules: OptionRules<CallOptions> = {
  timeoutMs: must.number,
  signal: must.signal,
  triesMax: must.number,
  endpoint: must.string,
  token: must.string,
  traceContext: must.object,
  atOnce: must.boolean,
  requireLeader: must.boolean,
  idempotent: must.boolean,
}

/** @throws TypeError */
export function checkClientOptions(options: ClientOptions): void {
  const { tls, credentials } = checkOptions('Client', options, clientRules)
  if (tls !== undefined) checkOptions('tls', tls, tlsRules)
  if (credentials === undefined) return
  // These messages omit the value, which may contain the password.
  if (!must.object.accepts(credentials)) {
    throw new TypeError(`credentials must be { user, password }, got ${typeof credentials}`)
  }
  checkOptions('credentials', credentials, { user: must.string, password: must.unchecked })
  checkArgument('credentials.user', credentials.user, must.string)
  checkPassword(credentials.password)
}

function splitEndpoints(list: string): string[] {
  try {
    return splitAddresses(list).map((each) => each.trim())
  } catch (cause) {
    throw new TypeError(`invalid endpoint: ${errorMessage(cause)}`, { cause })
  }
}

/** @throws TypeError unless `given` is a string or a non-empty list of valid endpoints */
export function parseEndpointList(given: unknown, tls: TlsOptions | undefined): string[] {
  const endpoints: unknown = typeof given === 'string' ? splitEndpoints(given) : given
  if (!Array.isArray(endpoints))
    throw new TypeError(`endpoints must be a list of strings, got ${describeArgument(given)}`)
  for (const endpoint of endpoints) checkArgument('an endpoint', endpoint, must.string)
  const list = [...new Set(endpoints as string[])]
  if (list.length === 0) throw new TypeError('a client needs at least one endpoint')
  for (const endpoint of list) parseEndpoint(endpoint, tls)
  return list
}
