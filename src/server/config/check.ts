/**
 * Validates settings against each other. Errors use etcd's text where etcd has the same rule, and name both settings
 * when two conflict.
 */

import { completeUrl, isSecureScheme, localhost, splitAddresses } from '../../base/address.ts'
import { errorMessage } from '../../base/error-message.ts'
import { redactValue } from '../../base/redact.ts'
import { parsePodName } from '../../platform/kubernetes/stateful-set-pod.ts'
import type { DeferredLogLine } from '../../platform/telemetry/log.ts'
import { hardMaxRequestBytes } from '../../resources/request-size.ts'
import { invalidConfigError, startupConfigError } from './config-error.ts'
import { clientListenUrls, rejectIgnoredCertificateAuth } from './exposure.ts'
import { parseFeatureGates } from './feature-gates.ts'
import type { FlagName, Values } from './flags.ts'
import { clientTls, peerTls, type TlsConfig } from './tls.ts'
import { isIpAddress, type Url } from './urls.ts'

/** Returns how a flag was given (`--name`, `ETCD_NAME` or a config file key), or undefined if it was not. */
export type FlagSource = (name: FlagName) => string | undefined

const MiB = 1024 * 1024
/** Node.js needs about this much to load the server. */
const memoryLimitBytesMin = 64 * MiB

/**
 * Rejects invalid settings and warns of questionable ones.
 * @throws ConfigError
 */
export function checkValues(values: Values, given: FlagSource, warn: Warn): void {
  checkLogging(values)
  rejectLogins(values)
  checkDiscovery(values, given)
  checkListening(values, given)
  checkTimeouts(values)
  checkSizes(values)
  checkGates(values)
  checkTracing(values, warn)
  checkTls(values, warn)
  rejectIgnoredCertificateAuth(values)
  checkManaged(values, warn)
  collectWarnings(values, given, warn)
}

export type Warn = (msg: string, fields?: DeferredLogLine['fields']) => void

function checkLogging(values: Values): void {
  if (values.logger === 'capnslog') throw invalidConfigError('--logger=capnslog is removed in v3.5')
  if (values.logger !== 'zap') throw invalidConfigError(`unknown logger option ${JSON.stringify(values.logger)}`)
  const format = values['log-format']
  if (format !== 'json' && format !== 'console' && format !== 'text') {
    throw invalidConfigError(`unknown log format: ${format}, supported values json, console, text`)
  }
  const outputs = values['log-outputs']
  if (outputs.length > 1 && outputs.includes('default')) {
    throw invalidConfigError('multi logoutput for "default" is not supported yet')
  }
  const files = outputs.filter((output) => !['default', 'stderr', 'stdout', 'systemd/journal'].includes(output))
  if (values['enable-log-rotation'] && files.length !== 1) {
    throw invalidConfigError('--log-outputs requires a single file path when --log-rotate-config-json is defined')
  }
}

/** These lists are parsed later, and item by item, when an error would quote part of a password. */
function rejectLogins(values: Values): void {
  for (const name of ['discovery-endpoints', 'controller-url'] as const) {
    try {
      splitAddresses(String(values[name]))
    } catch (cause) {
      throw invalidConfigError(`--${name}: ${errorMessage(cause)}`, { cause })
    }
  }
}

function checkDiscovery(values: Values, given: FlagSource): void {
  if (values['discovery-fallback'] === 'proxy') {
    throw invalidConfigError('v2 proxy is deprecated, and --discovery-fallback can\'t be configured as "proxy"')
  }
  const endpoints = values['discovery-endpoints'] !== ''
  const srv = values['discovery-srv'] !== ''
  if ([given('initial-cluster') !== undefined, endpoints, srv].filter(Boolean).length > 1) {
    throw invalidConfigError(
      'multiple discovery or bootstrap flags are set. Choose one of "initial-cluster", "discovery-endpoints" or "discovery-srv"',
    )
  }
  if (endpoints !== (values['discovery-token'] !== '')) {
    throw invalidConfigError('both --discovery-token and --discovery-endpoints must be set')
  }
  if (values['discovery-endpoints'].split(',').some((endpoint) => endpoints && endpoint.trim() === '')) {
    throw invalidConfigError('--discovery-endpoints must not contain empty endpoints')
  }
}

const listenFlags = [
  'listen-peer-urls',
  'listen-client-urls',
  'listen-client-http-urls',
  'listen-metrics-urls',
  'listen-http-urls',
] as const

type ListenFlag = (typeof listenFlags)[number]

function checkListening(values: Values, given: FlagSource): void {
  for (const name of listenFlags) {
    for (const url of values[name]) {
      const bindable = isSocket(url) || url.host === 'localhost' || isIpAddress(url.host)
      if (!bindable) throw invalidConfigError(`expected IP in URL for binding (${url.text})`)
    }
  }
  for (const name of ['listen-peer-urls', 'listen-client-urls', 'initial-advertise-peer-urls'] as const) {
    if (values[name].length === 0) throw invalidConfigError(`--${name} must name at least one URL`)
  }
  if (given('listen-client-urls') !== undefined && given('advertise-client-urls') === undefined) {
    throw invalidConfigError('--advertise-client-urls is required when --listen-client-urls is set explicitly')
  }
  for (const url of values['initial-advertise-peer-urls'].filter(hostless)) {
    const empty = `unexpected empty host (${url.text})`
    throw invalidConfigError(`--initial-advertise-peer-urls ${JSON.stringify(url.text)} must be "host:port" (${empty})`)
  }
  for (const url of values['advertise-client-urls'].filter(hostless)) {
    const forms = '"host:port", "unix:/path/to/socket" or "unixs:/path/to/socket"'
    const empty = `unexpected empty host (${url.text})`
    throw invalidConfigError(
      `--advertise-client-urls ${JSON.stringify(url.text)} must be in the format ${forms} (${empty})`,
    )
  }
  checkAddressConflict(values, 'listen-client-urls', 'listen-client-http-urls')
  checkAddressConflict(values, 'listen-client-urls', 'listen-peer-urls')
  checkAddressConflict(values, 'listen-client-urls', 'listen-metrics-urls')
  checkAddressConflict(values, 'listen-peer-urls', 'listen-metrics-urls')
  checkAddressConflict(values, 'listen-client-urls', 'listen-http-urls')
  checkAddressConflict(values, 'listen-client-http-urls', 'listen-http-urls')
  checkAddressConflict(values, 'listen-peer-urls', 'listen-http-urls')
  checkAddressConflict(values, 'listen-metrics-urls', 'listen-http-urls')
  for (const name of ['listen-http-urls', 'http-api-prefix'] as const) {
    if (values['http-api'].length === 0 && values[name].length > 0) {
      throw invalidConfigError(`--${name} needs --http-api to select the API: vault, meta, or both`)
    }
  }
}

function checkAddressConflict(values: Values, a: ListenFlag, b: ListenFlag): void {
  for (const url of values[a]) {
    const same = values[b].find((other) => sameSocket(url, other))
    if (same !== undefined) throw invalidConfigError(`cannot bind both --${a} and --${b} on the same url ${same.text}`)
  }
}

function sameSocket(a: Url, b: Url): boolean {
  if (isSocket(a) || isSocket(b)) return isSocket(a) && isSocket(b) && a.path === b.path
  return a.host === b.host && a.port === b.port && a.port !== 0
}

function isSocket(url: Url): boolean {
  return url.scheme === 'unix' || url.scheme === 'unixs'
}

function hostless(url: Url): boolean {
  return !isSocket(url) && url.host === ''
}

function checkTimeouts(values: Values): void {
  const heartbeat = values['heartbeat-interval']
  const election = values['election-timeout']
  if (heartbeat === 0) throw invalidConfigError('--heartbeat-interval must be >0 (set to 0ms)')
  if (election === 0) throw invalidConfigError('--election-timeout must be >0 (set to 0ms)')
  if (5 * heartbeat > election) {
    throw invalidConfigError(
      `--election-timeout[${election}ms] should be at least as 5 times as --heartbeat-interval[${heartbeat}ms]`,
    )
  }
  if (election > 50_000) {
    throw invalidConfigError(`--election-timeout[${election}ms] is too long, and should be set less than 50000ms`)
  }
  const hashCheckMs = values['compact-hash-check-time']
  if (hashCheckMs <= 0) {
    const shown = hashCheckMs === 0 ? '0s' : `${hashCheckMs}ms`
    throw invalidConfigError(`--compact-hash-check-time must be >0 (set to ${shown})`)
  }
}

function checkSizes(values: Values): void {
  const bytes = values['max-request-bytes']
  if (bytes > hardMaxRequestBytes) {
    throw invalidConfigError(`--max-request-bytes=${bytes} is too large: the maximum is ${hardMaxRequestBytes} bytes`)
  }
  const limit = values['memory-limit-bytes']
  if (limit > 0 && limit < memoryLimitBytesMin) {
    const why = `no member can run in less than ${memoryLimitBytesMin / MiB} MiB`
    throw invalidConfigError(`--memory-limit-bytes=${limit} is too small: ${why}; use a value such as 512MiB`)
  }
}

function checkGates(values: Values): void {
  const gates = parseFeatureGates(values['feature-gates'])
  if (gates.LeaseCheckpointPersist && !gates.LeaseCheckpoint) {
    throw invalidConfigError(
      'enabling feature gate LeaseCheckpointPersist requires enabling feature gate LeaseCheckpoint',
    )
  }
}

function checkTracing(values: Values, warn: Warn): void {
  const rate = values['distributed-tracing-sampling-rate']
  if (values['enable-distributed-tracing'] && (rate < 0 || rate > 1_000_000)) {
    warn('tracing sampling rate must be between 0 and 1000000; clamping it to that range', { 'sampling-rate': rate })
  }
}

function checkTls(values: Values, warn: Warn): void {
  if (values['peer-cert-allowed-cn'].length > 0 && values['peer-cert-allowed-hostname'].length > 0) {
    throw invalidConfigError(
      '--peer-cert-allowed-cn and --peer-cert-allowed-hostname are mutually exclusive: set only one of them',
    )
  }
  const client = clientTls(values)
  const peer = peerTls(values)
  if (peer.requiresSameKey && (peer.certFile === '' || (!peer.clientCertAuth && peer.trustedCaFile === ''))) {
    throw invalidConfigError(
      '--peer-require-same-key checks the certificates of peers: also set --peer-cert-file and --peer-trusted-ca-file',
    )
  }
  checkListenerTls('client', '', client, clientListenUrls(values), warn)
  checkListenerTls('peer', 'peer-', peer, values['listen-peer-urls'], warn)
  const metrics = values['listen-metrics-urls'].find((url) => isSecureScheme(url.scheme) && !canServeTls(client))
  if (metrics !== undefined) {
    const flags = '(--cert-file, --key-file)'
    throw startupConfigError(`client TLS key/cert ${flags} must be provided for metrics secure url ${metrics.text}`)
  }
}

function checkRestore(values: Values): void {
  const { 'restore-from': from, 'restore-to-time': toTime, 'restore-snapshots': snapshots } = values
  if (toTime !== '' && from === '') throw invalidConfigError('--restore-to-time needs --restore-from, the archive')
  if (values['restore-identity-file'] !== '' && from === '')
    throw invalidConfigError('--restore-identity-file needs --restore-from, the encrypted backup')
  for (const flag of ['restore-snapshots', 'restore-archive'] as const)
    if (values[flag] !== '' && from !== 'latest') throw invalidConfigError(`--${flag} needs --restore-from=latest`)
  if (values['restore-required'] && from === '')
    throw invalidConfigError('--restore-required needs --restore-from=latest')
  if (snapshots === '') return
  if (!/\{time\}[^/]*$/.test(snapshots))
    throw invalidConfigError(
      `--restore-snapshots is ${snapshots}: the file name must contain {time}, as for 'snapshot save'`,
    )
  if (toTime !== '' && toTime !== 'latest' && values['restore-archive'] === '')
    throw invalidConfigError('--restore-to-time with --restore-from=latest needs --restore-archive')
}

function checkManaged(values: Values, warn: Warn): void {
  checkRestore(values)
  if (values.membership !== 'managed') {
    if (values['controller-url'].length > 0) throw invalidConfigError('--controller-url needs --membership=managed')
    if (values['restore-from'] !== '') {
      throw invalidConfigError(
        "--restore-from needs --membership=managed; without it 'keelsonctl snapshot restore' makes data directories",
      )
    }
    return
  }
  if (parsePodName(values.name) === undefined) {
    const why = `--name=${values.name} is not a StatefulSet pod name (such as keelson-0)`
    throw invalidConfigError(`--membership=managed takes --name from the pod: ${why}`)
  }
  if (values['wal-dir'] !== '') {
    throw invalidConfigError(
      '--wal-dir cannot be used with --membership=managed: the WAL of a removed member is moved aside with its data',
    )
  }
  if (values['force-new-cluster']) {
    throw invalidConfigError(
      '--force-new-cluster cannot be used with --membership=managed: annotate the StatefulSet with keelson/recover-quorum',
    )
  }
  for (const url of values['controller-url']) {
    if (!/^https?:\/\/[^/]+$/.test(completeUrl(url, localhost)))
      throw invalidConfigError(`--controller-url=${redactValue(url)} must have the form http://host:port`)
  }
  if (values['controller-url'].length === 0) {
    warn(
      'no --controller-url: on termination only the leader is asked whether this pod should leave, and a scale-down does not wait',
    )
  }
  if (values['lifecycle-secret-file'] === '' && !values['peer-client-cert-auth']) {
    warn(
      'anyone who can reach the peer port can remove members: set --lifecycle-secret-file or --peer-client-cert-auth',
    )
  }
}

function checkListenerTls(
  side: 'client' | 'peer',
  prefix: '' | 'peer-',
  tls: TlsConfig,
  urls: readonly Url[],
  warn: Warn,
): void {
  if ((tls.certFile === '') !== (tls.keyFile === '')) {
    const cert = `--${prefix}cert-file=${tls.certFile}`
    throw invalidConfigError(`--${prefix}key-file=${tls.keyFile} and ${cert} must both be given, or neither`)
  }
  for (const url of urls) {
    if (isSecureScheme(url.scheme) && !canServeTls(tls)) {
      const flags = `(--${prefix}cert-file, --${prefix}key-file)`
      throw startupConfigError(`TLS key/cert ${flags} must be provided for ${side} url ${url.text} with HTTPS scheme`)
    }
    if (isSecureScheme(url.scheme)) continue
    const field = { [`${side}-url`]: url.text }
    if (tls.certFile !== '')
      warn('scheme is HTTP while key and cert files are present; ignoring key and cert files', field)
    if (tls.clientCertAuth) warn('scheme is HTTP while --client-cert-auth is enabled; ignoring client cert auth', field)
  }
  if (tls.autoTls && tls.certFile !== '') warn(`ignoring ${side} auto TLS since certs given`)
}

function canServeTls(tls: TlsConfig): boolean {
  return tls.autoTls || tls.certFile !== ''
}

function collectWarnings(values: Values, given: FlagSource, warn: Warn): void {
  if (given('name') === undefined) warn('--name was not given; using default', { name: values.name })
  if (given('data-dir') === undefined) {
    warn("'data-dir' was empty; using default", { 'data-dir': `${values.name}.etcd` })
  }
  if (values['max-request-bytes'] > 10 * MiB) {
    warn('exceeded recommended request limit', {
      'max-request-bytes': values['max-request-bytes'],
      'recommended-request-bytes': 10 * MiB,
    })
  }
  if (values['bcrypt-cost'] < 4 || values['bcrypt-cost'] > 31) {
    warn('invalid bcrypt-cost, using default', { 'given-cost': values['bcrypt-cost'], 'default-cost': 10 })
  }
  if (values['unsafe-no-fsync']) warn('fsync is off: a power failure loses acknowledged writes')
}
