/** Parses client endpoints: `10.0.0.1:2379`, `:2379`, `http://…`, `https://…`, `unix:///run/x.sock`. */

import type { Socket } from 'node:net'
import { resolve } from 'node:path'
import { createSecureContext } from 'node:tls'
import { fileURLToPath } from 'node:url'
import * as grpc from '@grpc/grpc-js'
import {
  type Address,
  formatHostPort,
  type HostPort,
  isSecureScheme,
  localhost,
  parseAddress,
} from '../base/address.ts'
import { redactValue } from '../base/redact.ts'
import { watchClientFiles } from '../platform/tls/client-files.ts'
import { connectTls, dialTlsOptions } from '../platform/tls/connect.ts'
import { withHandshake } from '../platform/tls/grpc-handshake.ts'
import { normalizePem, type PemKind, pemProblem } from '../platform/tls/pem.ts'
import { checkOptions, must } from './arguments.ts'

export interface TlsOptions {
  /** CA certificates in PEM, trusted instead of the system's CAs. */
  readonly ca?: Buffer | undefined
  /** The client's certificate in PEM. */
  readonly cert?: Buffer | undefined
  /** The certificate's private key in PEM. */
  readonly key?: Buffer | undefined
  /** Accepts any server certificate. For tests only. */
  readonly insecureSkipVerify?: boolean | undefined
}

/**
 * Reads TLS options from PEM files. The result follows the files, so each new connection uses renewed certificates and
 * CAs. A copy of its properties does not.
 * @throws an error that names the unusable file
 */
export function readTlsFiles(files: {
  ca?: string | undefined
  cert?: string | undefined
  key?: string | undefined
  insecureSkipVerify?: boolean | undefined
}): TlsOptions {
  const rules = { ca: must.unchecked, cert: must.unchecked, key: must.unchecked, insecureSkipVerify: must.boolean }
  checkOptions('readTlsFiles', files, rules)
  const locate = (name: 'ca' | 'cert' | 'key', path: string | URL | undefined) => ({
    flag: `tls.${name}`,
    // An absolute path stays valid if the working directory changes.
    path: path === undefined ? '' : path instanceof URL ? fileURLToPath(path) : resolve(String(path)),
  })
  const { ca, cert, key, insecureSkipVerify } = files
  return watchClientFiles({
    ca: locate('ca', ca),
    cert: locate('cert', cert),
    key: locate('key', key),
    insecureSkipVerify,
  })
}

export interface Endpoint {
  /** The name that gRPC dials. */
  readonly target: string
  /** The same address for `node:net`. */
  readonly socketAddress: HostPort | { readonly path: string }
  readonly secure: boolean
}

/** The port that gRPC uses when a target has none. */
const defaultPort = 443

/**
 * The scheme decides whether TLS is used. Without a scheme, TLS is used if `tls` is given.
 * @throws TypeError
 */
export function parseEndpoint(endpoint: string, tls: TlsOptions | undefined): Endpoint {
  let address: Address
  try {
    address = parseAddress(endpoint, { defaultPort, ignorePath: true })
  } catch (cause) {
    const forms = 'want [HOST]:PORT, http[s]://HOST:PORT or unix[s]://PATH'
    throw new TypeError(`invalid endpoint ${JSON.stringify(redactValue(endpoint))}: ${forms}`, { cause })
  }
  const { scheme, host, port, path } = address
  const secure = scheme === undefined ? tls !== undefined : isSecureScheme(scheme)
  if (path !== '') return { target: `unix:${path}`, socketAddress: { path }, secure }
  const socketAddress = { host: host || localhost, port }
  return { target: formatHostPort(socketAddress), socketAddress, secure }
}

/**
 * @param onSocket called with each TCP connection that the channel establishes
 * @throws TypeError naming the field of `tls` that is invalid
 */
export function credentialsFor(
  { secure, socketAddress }: Endpoint,
  tls: TlsOptions = {},
  onSocket: (socket: Socket) => void,
): grpc.ChannelCredentials {
  if (!secure) {
    return withHandshake(grpc.credentials.createInsecure(), async (socket) => {
      onSocket(socket)
      return socket
    })
  }
  const host = 'host' in socketAddress ? socketAddress.host : localhost
  let loaded = loadTls(tls)
  return withHandshake(grpc.credentials.createFromSecureContext(loaded.options.secureContext), (socket) => {
    onSocket(socket)
    if (tls.ca !== loaded.ca || tls.cert !== loaded.cert || tls.key !== loaded.key) loaded = loadTls(tls)
    return connectTls({ ...loaded.options, socket, host, servername: host, ALPNProtocols: ['h2'] })
  })
}

/** Returns the options of a handshake, and the buffers that they were built from. */
function loadTls(tls: TlsOptions) {
  const readPem = (name: 'ca' | 'key' | 'cert', kind: PemKind): Buffer | undefined => {
    const file = tls[name]
    if (file === undefined) return undefined
    const problem = pemProblem(file, kind)
    if (problem !== undefined) throw new TypeError(`tls.${name} ${problem}`)
    return normalizePem(file)
  }
  const ca = readPem('ca', 'certificate')
  const key = readPem('key', 'private key')
  const cert = readPem('cert', 'certificate')
  if ((key === undefined) !== (cert === undefined))
    throw new TypeError('tls.cert and tls.key must both be given, or neither')
  const { insecureSkipVerify } = tls
  const options = dialTlsOptions({ ca, key, cert, insecureSkipVerify }, process.env['GRPC_SSL_CIPHER_SUITES'])
  const secureContext = createSecureContext(options)
  return { ca: tls.ca, cert: tls.cert, key: tls.key, options: { ...options, secureContext } }
}
