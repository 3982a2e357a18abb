/** The flag table and command line parser of `keelson-controller`. */

import { isIPv6 } from 'node:net'
import { type Address, completeUrl, type HostPort, localhost, parseTcpAddress } from '../../base/address.ts'
import { errorMessage } from '../../base/error-message.ts'
import { redactArgument, redactSetting, redactStrayWord, redactText, redactValue } from '../../base/redact.ts'
import { scanGoFlags } from '../../platform/command-line/go-flag-scanner.ts'
import { suggestName } from '../../platform/command-line/suggest-name.ts'
import type { TracingOptions } from '../../platform/telemetry/tracing.ts'
import { bool, choice, duration, type FlagKind, list, text, uint } from './flag-kinds.ts'
import { keelsonVersion } from './version.ts'

interface ControllerFlag<T> {
  readonly kind: FlagKind<T>
  readonly default: T
  readonly doc: string
}

function flag<T>(kind: FlagKind<T>, fallback: T, doc: string): ControllerFlag<T> {
  return { kind, default: fallback, doc }
}

const second = 1000
const day = 24 * 3600 * second
const certificateMinMs = 60 * second

// biome-ignore format: a table
export const controllerFlags = {
  'statefulset': flag(text, '', 'Name of the StatefulSet whose members this controller manages.'),
  'namespace': flag(text, '', "Namespace of the StatefulSet. Default: POD_NAMESPACE, or the namespace of the controller's pod."),
  'identity': flag(text, '', "This controller's identity in the Lease. Default: POD_NAME, or the host name and process id."),
  'kubeconfig': flag(text, '', "Path to a kubeconfig file. If empty, the pod's service account is used."),
  'listen': flag(text, '0.0.0.0:8080', 'host:port on which to serve member requests, health and metrics.'),
  'peer-url': flag(text, 'http://{pod}.{service}.{namespace}.svc:2380', 'Template for the peer URL that each member advertises. {pod}, {service} (the headless service) and {namespace} are substituted.'),
  'lifecycle-secret-file': flag(text, '', "File with the secret that signs calls to members. Must match the members' secret."),
  'lifecycle-secret-optional': flag(bool, false, 'Send unsigned calls if --lifecycle-secret-file does not exist. For members that authenticate the controller by its certificate.'),
  'create-lifecycle-secret': flag(bool, false, 'Sign calls with the Secret STATEFULSET-lifecycle instead of a file, and create that Secret if it is missing. Needs permission to get, create and patch Secrets.'),
  'peer-trusted-ca-file': flag(text, '', 'CA certificates (PEM) for verifying members with https peer URLs.'),
  'peer-cert-file': flag(text, '', 'Client certificate (PEM) to present to members.'),
  'peer-key-file': flag(text, '', 'Private key (PEM) for --peer-cert-file.'),
  'peer-certificate-hosts': flag(list, [], 'Host names for the peer certificate. If set, the controller issues and renews it in the Secret STATEFULSET-peer-tls. Needs permissions on Secrets.'),
  'client-certificate-hosts': flag(list, [], 'Like --peer-certificate-hosts, for the certificate served to clients, in STATEFULSET-client-tls.'),
  'certificate-duration': flag(duration, 90 * day, 'Lifetime of issued certificates. A certificate is renewed after two thirds of its lifetime.'),
  'authority-duration': flag(duration, 3650 * day, 'Lifetime of the signing CA. After two thirds of that time, a new CA is created and trusted.'),
  'initial-replicas': flag(uint, 0, 'Initial number of pods for a new StatefulSet whose manifest sets no replica count.'),
  'pvc-reclaim': flag(choice(['Retain', 'Delete']), 'Retain', 'What happens to the volume of a member removed by a scale-down. Delete needs permission to delete persistentvolumeclaims.'),
  'managed-updates': flag(bool, false, 'Replace outdated pods one at a time, as the quorum allows. For a StatefulSet with updateStrategy OnDelete. Needs permission to delete pods.'),
  'replace-volumes': flag(bool, false, 'Replace volumes that cannot be changed in place (class, access mode, a class that cannot expand), one at a time. Needs permission to create and delete the StatefulSet, and to delete pods and persistentvolumeclaims.'),
  'replace-unreachable-after': flag(duration, 0, 'Replace a member and its volume if it has been unreachable for this long and its pod cannot be scheduled. Default: never. Needs permission to delete persistentvolumeclaims.'),
  'lease-duration': flag(duration, 15 * second, 'Time after which a lease that is not renewed expires.'),
  'lease-renew-deadline': flag(duration, 10 * second, 'How long a controller keeps working while it cannot renew its lease.'),
  'lease-retry-period': flag(duration, 2 * second, 'Interval between attempts to acquire or renew the lease.'),
  'enable-distributed-tracing': flag(bool, false, 'Export spans for each membership change over OTLP.'),
  'distributed-tracing-address': flag(text, 'localhost:4317', 'host:port of the collector.'),
  'distributed-tracing-service-name': flag(text, 'keelson-controller', 'service.name of the spans.'),
  'distributed-tracing-instance-id': flag(text, '', 'service.instance.id of the spans. Default: the identity.'),
  'log-level': flag(choice(['debug', 'info', 'warn', 'error']), 'info', 'Minimum log level.'),
  'log-format': flag(choice(['json', 'console', 'text']), 'json', 'Log format.'),
  'log-outputs': flag(list, ['stderr'], 'Log destinations: stderr, stdout, or file paths.'),
  'help': flag(bool, false, 'Print this help and exit.'),
}

type FlagName = keyof typeof controllerFlags
type Values = {
  readonly [Name in FlagName]: (typeof controllerFlags)[Name] extends ControllerFlag<infer T> ? T : never
}

export interface ControllerConfig {
  readonly statefulSet: string
  readonly namespace: string
  readonly identity: string
  readonly kubeconfig: string
  readonly listenHost: string
  readonly listenPort: number
  readonly peerUrl: string
  readonly lifecycleSecretFile: string
  readonly lifecycleSecretOptional: boolean
  readonly createLifecycleSecret: boolean
  readonly peerTls: { readonly caFile: string; readonly certFile: string; readonly keyFile: string }
  /** Undefined if certificates are managed externally. */
  readonly certificates:
    | {
        readonly hosts: { readonly peer?: readonly string[]; readonly client?: readonly string[] }
        readonly lifetimes: { readonly certificateMs: number; readonly authorityMs: number }
      }
    | undefined
  readonly policy: {
    readonly initialReplicas: number
    readonly pvcReclaim: Values['pvc-reclaim']
    readonly managedUpdates: boolean
    readonly replaceVolumes: boolean
    readonly replaceUnreachableMs: number
  }
  readonly lease: { readonly durationMs: number; readonly renewDeadlineMs: number; readonly retryMs: number }
  readonly tracing: Omit<TracingOptions, 'samplesPerMillion'> | undefined
  readonly log: {
    readonly level: Values['log-level']
    readonly format: Values['log-format']
    readonly outputs: readonly string[]
  }
}

/** Values from the environment that supply defaults for flags. */
export interface ControllerEnvironment {
  readonly env: Readonly<Record<string, string | undefined>>
  /** Empty outside a pod. */
  readonly podNamespace: string
  readonly hostName: string
  readonly pid: number
}

/** @returns the configuration, or output to print with exit `code` 0 for help and 2 for an invalid command line */
export function parseControllerArgs(
  argv: readonly string[],
  context: ControllerEnvironment,
): { readonly config: ControllerConfig } | { readonly code: 0 | 2; readonly output: string } {
  try {
    const values = parseFlags(argv)
    return values.help ? { code: 0, output: helpText() } : { config: buildConfig(values, context) }
  } catch (error) {
    return {
      code: 2,
      output: `keelson-controller: ${redactText(errorMessage(error))}\nRun keelson-controller --help for all flags.\n`,
    }
  }
}

function parseFlags(argv: readonly string[]): Values {
  const values: Record<string, unknown> = Object.fromEntries(
    Object.entries(controllerFlags).map(([name, { default: fallback }]) => [name, fallback]),
  )
  const words = [...argv]
  for (const { word, name, takeValue } of scanGoFlags(words)) {
    if (!Object.hasOwn(controllerFlags, name)) {
      const near = /^[a-z-]+$/.test(name) ? suggestName(name, Object.keys(controllerFlags)) : undefined
      throw new Error(
        `${JSON.stringify(redactArgument(word))} is not a valid flag${near === undefined ? '' : `: did you mean --${near}?`}`,
      )
    }
    const kind = controllerFlags[name as FlagName].kind as FlagKind<unknown>
    const given = takeValue(kind.typeName === 'bool')
    if (given === undefined) throw new Error(`--${name} needs a value`)
    try {
      values[name] = kind.parse(given)
    } catch (cause) {
      throw new Error(
        `--${name}=${redactSetting(name, given)}: ${errorMessage(cause).replace(/$/m, `; want ${kind.typeName}`)}`,
        { cause },
      )
    }
  }
  if (words.length > 0)
    throw new Error(`${JSON.stringify(redactStrayWord(argv, argv.length - words.length))} is not a valid flag`)
  // `values` and the `Values` type are derived from the same table.
  return values as unknown as Values
}

function buildConfig(values: Values, { env, podNamespace, hostName, pid }: ControllerEnvironment): ControllerConfig {
  const statefulSet = values.statefulset
  if (statefulSet === '') throw new Error('--statefulset must name the StatefulSet of the members')
  const namespace = values.namespace || env['POD_NAMESPACE'] || podNamespace
  if (namespace === '') throw new Error('--namespace must be given outside a pod')
  const listen = listenAddress(values.listen)
  const peerUrl = completeUrl(values['peer-url'], localhost)
  if (!/^https?:\/\/\{pod\}[^/]*:\d+$/.test(peerUrl)) {
    throw new Error(
      `--peer-url=${redactValue(values['peer-url'])} must have the form http://{pod}.{service}.{namespace}.svc:2380`,
    )
  }
  const lease = {
    durationMs: values['lease-duration'],
    renewDeadlineMs: values['lease-renew-deadline'],
    retryMs: values['lease-retry-period'],
  }
  if (lease.retryMs <= 0 || lease.renewDeadlineMs <= lease.retryMs || lease.durationMs <= lease.renewDeadlineMs) {
    throw new Error(
      '--lease-duration must be greater than --lease-renew-deadline, which must be greater than --lease-retry-period',
    )
  }
  if ((values['peer-cert-file'] === '') !== (values['peer-key-file'] === '')) {
    throw new Error('--peer-cert-file and --peer-key-file must be set together')
  }
  if (values['create-lifecycle-secret'] && values['lifecycle-secret-file'] !== '') {
    throw new Error(
      `--create-lifecycle-secret conflicts with --lifecycle-secret-file=${values['lifecycle-secret-file']}: remove one of them`,
    )
  }
  const identity = values.identity || env['POD_NAME'] || `${hostName}-${pid}`
  return {
    statefulSet,
    namespace,
    identity,
    kubeconfig: values.kubeconfig,
    listenHost: listen.host,
    listenPort: listen.port,
    peerUrl,
    lifecycleSecretFile: values['lifecycle-secret-file'],
    lifecycleSecretOptional: values['lifecycle-secret-optional'],
    createLifecycleSecret: values['create-lifecycle-secret'],
    peerTls: {
      caFile: values['peer-trusted-ca-file'],
      certFile: values['peer-cert-file'],
      keyFile: values['peer-key-file'],
    },
    policy: {
      initialReplicas: values['initial-replicas'],
      pvcReclaim: values['pvc-reclaim'],
      managedUpdates: values['managed-updates'],
      replaceVolumes: values['replace-volumes'],
      replaceUnreachableMs: values['replace-unreachable-after'],
    },
    certificates: certificateSettings(values),
    lease,
    tracing: values['enable-distributed-tracing']
      ? {
          endpoint: values['distributed-tracing-address'],
          serviceName: values['distributed-tracing-service-name'],
          serviceVersion: keelsonVersion,
          instanceId: values['distributed-tracing-instance-id'] || identity,
        }
      : undefined,
    log: { level: values['log-level'], format: values['log-format'], outputs: values['log-outputs'] },
  }
}

function listenAddress(text: string): HostPort {
  const problem = `--listen=${redactValue(text)} must be host:port or :port, for plain HTTP`
  let address: Address
  try {
    address = parseTcpAddress(text)
  } catch (cause) {
    throw new Error(problem, { cause })
  }
  if (address.scheme === 'https') throw new Error(problem)
  return { host: address.host, port: address.port }
}

/** An IPv6 address must be plain hex, without a zone or an embedded IPv4 address. */
function isCertificateHost(host: string): boolean {
  return isIPv6(host) ? !/[%.]/.test(host) : /^(\*\.)?[A-Za-z0-9]([-.A-Za-z0-9]*[A-Za-z0-9])?$/.test(host)
}

function certificateSettings(values: Values): ControllerConfig['certificates'] {
  const { 'peer-certificate-hosts': peer, 'client-certificate-hosts': client } = values
  const invalid = [...peer, ...client].find((host) => !isCertificateHost(host))
  if (invalid !== undefined) {
    throw new Error(`${JSON.stringify(invalid)} is not a valid certificate host: want a name, *.name or an IP address`)
  }
  const lifetimes = { certificateMs: values['certificate-duration'], authorityMs: values['authority-duration'] }
  if (lifetimes.certificateMs < certificateMinMs) throw new Error('--certificate-duration must be at least one minute')
  if (lifetimes.authorityMs < 3 * lifetimes.certificateMs) {
    throw new Error('--authority-duration must be at least three times --certificate-duration')
  }
  if (peer.length + client.length === 0) return undefined
  return { hosts: { ...(peer.length > 0 && { peer }), ...(client.length > 0 && { client }) }, lifetimes }
}

function helpText(): string {
  const lines = Object.entries(controllerFlags).map(([name, { kind, default: fallback, doc }]) => {
    const shown = (kind as FlagKind<unknown>).show(fallback)
    return `  --${name} ${kind.typeName === 'bool' ? '' : kind.typeName}\n      ${doc}${shown === '' || kind.typeName === 'bool' ? '' : ` Default: ${shown}`}\n`
  })
  return `keelson-controller manages the members of a Keelson StatefulSet: see docs/guides/kubernetes.md.\n\n${lines.join('')}`
}
