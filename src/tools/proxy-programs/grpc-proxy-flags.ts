/** The etcd-compatible flags of `keelson grpc-proxy start`, and their validation. */

import { bool, duration, type FlagValues, integer, list, text } from '../../platform/command-line/flags.ts'
import { ConfigError } from '../../server/config/config-error.ts'
import { type SharedTlsSettings, sharedTlsSettings } from '../../server/config/tls.ts'
import { memberFlags } from './members.ts'
import { startupFailure } from './proxy-command.ts'

const isFile = { isFile: true } as const
const int32Max = 2 ** 31 - 1
const uint32Max = 2 ** 32 - 1

export const grpcProxyFlags = {
  ...memberFlags,
  'listen-addr': text('address to listen on', '127.0.0.1:23790'),
  'metrics-addr': text('additional URL on which to serve /metrics and /health'),
  'endpoints-auto-sync-interval': duration('interval for updating endpoints from the member list; 0 disables it', 0),
  'advertise-client-url': text(
    'address of this proxy to return in member lists; if empty, clients get the real members',
    '127.0.0.1:23790',
  ),
  'resolver-prefix': text('prefix under which proxies register; proxies with the same prefix discover each other'),
  'resolver-ttl': integer('TTL of the registration, in seconds'),
  namespace: text('prefix added to all keys and hidden from clients'),
  'data-dir': text('directory for the --auto-tls certificate', 'default.proxy'),
  'max-send-bytes': integer('maximum size of a request to a member', 1.5 * 1024 * 1024),
  'max-recv-bytes': integer('maximum size of a response from a member', int32Max),
  'max-concurrent-streams': integer('maximum concurrent streams per client', uint32Max),
  'dial-keepalive-time': duration(
    'ping a member after its connection has been idle this long (at least 10s); 0 disables pings',
    0,
  ),
  'dial-keepalive-timeout': duration(
    "close a member's connection if a ping is not acknowledged within this time",
    20_000,
  ),
  'permit-without-stream': bool('ping members even when no calls are active'),
  'grpc-keepalive-min-time': duration('minimum interval between client pings; faster clients are disconnected', 5_000),
  'grpc-keepalive-interval': duration('interval for pinging idle clients; 0 disables pings', 7_200_000),
  'grpc-keepalive-timeout': duration(
    "close a client's connection if a ping is not acknowledged within this time",
    20_000,
  ),
  cert: text('client certificate file for connecting to members; it must not have a common name', '', isFile),
  key: text('private key file for --cert', '', isFile),
  cacert: text('CA bundle for verifying member certificates', '', isFile),
  'insecure-skip-tls-verify': bool('skip member certificate verification (for testing only)'),
  'cert-file': text('server certificate file presented to clients', '', isFile),
  'key-file': text('private key file for --cert-file', '', isFile),
  'trusted-ca-file': text('CA bundle that client certificates must be signed by', '', isFile),
  'client-crl-file': text('revocation list file for client certificates', '', isFile),
  'listen-cipher-suites': list(
    "TLS 1.2 cipher suites for clients, by their Go names; empty uses the runtime's defaults",
    [],
  ),
  'tls-min-version': text('minimum TLS version for clients: TLS1.2 or TLS1.3', 'TLS1.2'),
  'tls-max-version': text('maximum TLS version for clients: TLS1.2, TLS1.3, or empty for no limit'),
  'auto-tls': bool('serve clients over TLS with a generated self-signed certificate'),
  'self-signed-cert-validity': integer('validity of the self-signed certificate, in years', 1),
  'enable-pprof': bool('serve profiles of this process under /debug/pprof/'),
  debug: bool('log more'),
  'experimental-enable-grpc-logging': bool('log each call'),
  'experimental-serializable-ordering': bool(
    'ensure that serializable reads never return an older revision than earlier reads',
  ),
  'experimental-leasing-prefix': text('not supported; setting it is an error'),
} as const

export type GrpcProxyFlags = FlagValues<typeof grpcProxyFlags>

/** @throws Failure, with etcd's message where etcd also rejects the flags */
export function checkFlags(flags: GrpcProxyFlags): SharedTlsSettings {
  const prefix = flags['resolver-prefix']
  const ttl = flags['resolver-ttl']
  if (prefix !== '' && ttl < 1) throw startupFailure(`invalid resolver-ttl ${ttl}`)
  if (prefix === '' && ttl > 0) throw startupFailure('invalid resolver-prefix ""')
  if (prefix !== '' && flags['advertise-client-url'] === '') throw startupFailure('invalid advertise-client-url ""')
  if (flags['auto-tls'] && flags['self-signed-cert-validity'] < 1) {
    throw startupFailure('selfSignedCertValidity is invalid,it should be greater than 0')
  }
  if (flags['experimental-leasing-prefix'] !== '') {
    const why = 'a proxy that only forwarded writes would leave other proxies with the same prefix serving stale values'
    throw startupFailure(`--experimental-leasing-prefix is not supported: ${why}`)
  }
  for (const name of ['max-send-bytes', 'max-recv-bytes', 'max-concurrent-streams'] as const) {
    if (flags[name] < 1 || flags[name] > uint32Max) throw startupFailure(`invalid ${name} ${flags[name]}`)
  }
  try {
    return sharedTlsSettings({ ...flags, 'cipher-suites': flags['listen-cipher-suites'] })
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error
    throw startupFailure(String(error.line?.fields['error'] ?? error.message), { cause: error })
  }
}
