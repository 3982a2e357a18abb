/**
 * The flags shared by all commands, and the environment variables that can set them, such as `KEELSONCTL_ENDPOINTS` and
 * `ETCDCTL_ENDPOINTS`.
 */
import { errorMessage } from '../../../base/error-message.ts'
import type { TlsOptions } from '../../../client/index.ts'
import { badArguments, ExitCode, Failure } from '../../../platform/command-line/failure.ts'
import {
  addressList,
  bool,
  duration,
  type FlagSpecs,
  type FlagValues,
  integer,
  type ParsedFlags,
  parseValue,
  text,
} from '../../../platform/command-line/flags.ts'
import { type ClientFiles, watchClientFiles } from '../../../platform/tls/client-files.ts'

export const connectionFlags = {
  endpoints: {
    ...addressList('member addresses: [http[s]://][HOST]:PORT; alias --endpoint', ['127.0.0.1:2379']),
    alias: 'endpoint',
  },
  'write-out': text('output format: fields, json, protobuf, simple, table', 'simple', {
    short: 'w',
    choices: ['fields', 'json', 'protobuf', 'simple', 'table'],
  }),
  hex: bool('print bytes as hex'),
  'dial-timeout': duration('timeout for establishing a connection', 2000),
  'command-timeout': duration('timeout for each request of a short-running command, excluding dialling', 5000),
  'keepalive-time': duration('ping a connection after it has been idle this long (at least 10s)', 10_000),
  'keepalive-timeout': duration('close a connection if a ping is not acknowledged within this time', 6000),
  'max-request-bytes': integer('maximum request size in bytes; 0 means 2 MiB'),
  'max-recv-bytes': integer('maximum response size in bytes; 0 means no limit'),
  cacert: text('CA bundle for verifying server certificates', '', { isFile: true }),
  cert: text('client certificate file', '', { isFile: true }),
  key: text('private key file for the client certificate', '', { isFile: true }),
  'insecure-transport': bool('disable TLS for endpoints without a scheme', true),
  'insecure-skip-tls-verify': bool('skip server certificate verification (for testing only)'),
  user: text('name[:password]; prompts if the password is omitted'),
  password: text('password, if --user does not include one'),
  'password-file': text('file with the password, read at each login, or a pipe; takes precedence over --password', '', {
    isFile: true,
  }),
  'auth-jwt-token': text('auth token to send instead of a user and password'),
  'discovery-srv': text('domain to query for SRV records of the members, instead of --endpoints', '', { short: 'd' }),
  'discovery-srv-name': text('suffix of the etcd-client service name in SRV discovery'),
  'insecure-discovery': bool('also accept SRV records for members without TLS', true),
  debug: bool('print the underlying causes of errors to stderr'),
} as const satisfies FlagSpecs

/** Each of these flags makes the command address a release on Kubernetes. */
export const kubernetesFlags = {
  namespace: text("Kubernetes: the release's namespace (default: the context's)", '', { short: 'n' }),
  release: text('Kubernetes: the Helm release or StatefulSet, if the namespace has several'),
  pod: text("Kubernetes: address only this member's pod"),
  kubeconfig: text(
    "Kubernetes: the kubeconfig (default: KUBECONFIG, ~/.kube/config, or this pod's service account)",
    '',
    { isFile: true },
  ),
  context: text('Kubernetes: the context of the kubeconfig (default: the current one)'),
} as const satisfies FlagSpecs

export const globalFlags = { ...connectionFlags, ...kubernetesFlags } as const

export type GlobalValues = FlagValues<typeof globalFlags>

/**
 * Fills in unset flags from environment variables.
 * @param usesKubernetes ignores the `ETCDCTL_` variables, which describe some other cluster
 * @throws Failure if both a flag and its variable are set, because one of them would be ignored
 */
export function applyEnvironmentFlags(
  parsed: ParsedFlags,
  inherited: FlagSpecs,
  environment: NodeJS.ProcessEnv,
  usesKubernetes = false,
): ParsedFlags {
  const prefixes = usesKubernetes ? ['KEELSONCTL_'] : ['KEELSONCTL_', 'ETCDCTL_']
  const values: Record<string, unknown> = { ...parsed.values }
  const given = new Set(parsed.given)
  for (const [name, spec] of Object.entries(inherited)) {
    const variable = prefixes
      .map((prefix) => prefix + name.toUpperCase().replaceAll('-', '_'))
      .find((candidate) => (environment[candidate] ?? '') !== '')
    if (variable === undefined) continue
    if (parsed.given.has(name)) {
      const advice = 'unset the variable or omit the flag'
      throw new Failure(ExitCode.Error, `${variable} and --${name} are both set: ${advice}`)
    }
    values[name] = parseValue(spec, variable, environment[variable] ?? '', undefined)
    given.add(name)
  }
  return { ...parsed, values, given }
}

/** Returns undefined if no flag requests TLS. Throws a `Failure` if a file cannot be read. */
export function readGlobalTls(flags: GlobalValues): TlsOptions | undefined {
  return readTlsFiles({
    cacert: flags.cacert,
    cert: flags.cert,
    key: flags.key,
    insecureTransport: flags['insecure-transport'],
    skipVerify: flags['insecure-skip-tls-verify'],
  })
}

/** Reads the TLS files named on the command line, and follows their changes. An empty path means no file. */
export function readTlsFiles(
  named: {
    readonly cacert: string
    readonly cert: string
    readonly key: string
    readonly insecureTransport: boolean
    readonly skipVerify: boolean
    /** Precedes the names of the flags in errors. */
    readonly flagPrefix?: string
  },
  hooks: Pick<ClientFiles, 'log' | 'check'> = {},
): TlsOptions | undefined {
  const { cacert, cert, key, insecureTransport, skipVerify, flagPrefix = '' } = named
  const wanted = [cacert, cert, key].some((path) => path !== '') || skipVerify
  if (!wanted && insecureTransport) return undefined
  try {
    return watchClientFiles({
      ca: { flag: `--${flagPrefix}cacert`, path: cacert },
      cert: { flag: `--${flagPrefix}cert`, path: cert },
      key: { flag: `--${flagPrefix}key`, path: key },
      insecureSkipVerify: skipVerify,
      ...hooks,
    })
  } catch (error) {
    throw error instanceof Failure ? error : badArguments(errorMessage(error))
  }
}

/** Rejects an empty path in a TLS flag, as etcdctl does. It usually comes from an unset variable in a script. */
export function checkTlsFlags(flags: GlobalValues, given: ReadonlySet<string>): void {
  for (const name of ['cert', 'key', 'cacert'] as const) {
    if (given.has(name) && flags[name] === '') throw badArguments(`empty string is passed to --${name} option`)
  }
}
