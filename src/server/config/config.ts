/** A member's configuration as the rest of the program uses it: parsed, with all defaults filled in. */

import { completeUrl, localhost } from '../../base/address.ts'
import { redactSetting, redactValue } from '../../base/redact.ts'
import type { FastPathLimits } from '../../consensus/raft/fast/options.ts'
import type { DeferredLogLine } from '../../platform/telemetry/log.ts'
import type { LogRotation } from '../../platform/telemetry/log-backups.ts'
import type { TracingOptions } from '../../platform/telemetry/tracing.ts'
import { type AuthTokenConfig, parseAuthToken } from './auth-token.ts'
import { type AutoCompaction, parseAutoCompaction } from './auto-compaction.ts'
import { type CRaftConfig, cRaftConfig, usesFastPath } from './c-raft.ts'
import { checkValues, type FlagSource, type Warn } from './check.ts'
import { type FeatureGates, parseFeatureGates } from './feature-gates.ts'
import type { FlagKind } from './flag-kinds.ts'
import { type FlagName, flagNames, flags, type Values } from './flags.ts'
import { followedUrls, type RemoteAccess, remoteAccess } from './follow.ts'
import { formatInitialCluster, type InitialMember, parseInitialCluster } from './initial-cluster.ts'
import { resolveLeaderPriority } from './leader-priority.ts'
import { type AuditConfig, buildAuditConfig, buildLogRotation } from './logging.ts'
import { clientTls, peerTls, type SharedTlsSettings, sharedTlsSettings, type TlsConfig } from './tls.ts'
import type { Url } from './urls.ts'
import { keelsonVersion, serverVersion } from './version.ts'

/** Durations end in `Ms`, sizes in `Bytes`. */
export interface Config {
  readonly name: string
  readonly dataDir: string
  /** If empty, the WAL is inside the data directory. */
  readonly walDir: string
  readonly listenPeerUrls: readonly Url[]
  readonly listenClientUrls: readonly Url[]
  /** If not empty, HTTP is served here and `listenClientUrls` serve only gRPC. */
  readonly listenClientHttpUrls: readonly Url[]
  readonly listenMetricsUrls: readonly Url[]
  readonly advertisePeerUrls: readonly Url[]
  readonly advertiseClientUrls: readonly Url[]
  /** Undefined without `--enable-c-raft`. */
  readonly cRaft: CRaftConfig | undefined
  readonly heartbeatIntervalMs: number
  readonly electionTimeoutMs: number
  readonly initialElectionTickAdvance: boolean
  readonly snapshotCount: number
  readonly snapshotCatchupEntries: number
  /** Never 0, which the flag uses to select the default. A negative value disables the quota. */
  readonly quotaBackendBytes: number
  readonly autoDisarmNoSpace: boolean
  readonly compactToFit: Values['compact-to-fit']
  readonly avoidSlowMembers: boolean
  readonly earlyCommit: boolean
  readonly leaderPriority: number
  readonly autoRepair: boolean
  readonly maxTxnOps: number
  readonly maxRequestBytes: number
  readonly maxConcurrentStreams: number
  /** An interval or timeout of 0 disables it. */
  readonly grpcKeepalive: { readonly minTimeMs: number; readonly intervalMs: number; readonly timeoutMs: number }
  readonly socketReusePort: boolean
  /** Not validated: call `checkInitialCluster` before using it. */
  readonly initialCluster: readonly InitialMember[]
  /** False if `initialCluster` is the default: only this member. */
  readonly hasInitialClusterFlag: boolean
  readonly initialClusterToken: string
  readonly initialClusterState: 'new' | 'existing'
  /** If set, the members of a new cluster find each other this way instead of through `initialCluster`. */
  readonly discovery: Discovery | undefined
  readonly strictReconfigCheck: boolean
  readonly preVote: boolean
  readonly forceNewCluster: boolean
  readonly maxLearners: number
  readonly clientTls: TlsConfig
  readonly peerTls: TlsConfig
  readonly tls: SharedTlsSettings
  readonly cors: readonly string[]
  readonly hostWhitelist: readonly string[]
  readonly authToken: AuthTokenConfig
  readonly bcryptCost: number
  readonly log: {
    readonly level: Values['log-level']
    readonly format: 'json' | 'console' | 'text'
    readonly outputs: readonly string[]
  }
  /** Undefined without `--enable-log-rotation`. */
  readonly logRotation: LogRotation | undefined
  /** Undefined without `--audit-log`. */
  readonly audit: AuditConfig | undefined
  readonly autoCompaction: AutoCompaction
  readonly compactionBatchLimit: number
  readonly compactionSleepMs: number
  /** 0 disables defragmentation at startup. */
  readonly bootstrapDefragThresholdBytes: number
  /** 0 disables the check. */
  readonly corruptCheckMs: number
  readonly compactHashCheckMs: number
  readonly watchProgressNotifyMs: number
  readonly warningApplyMs: number
  readonly warningUnaryRequestMs: number
  readonly downgradeCheckMs: number
  readonly enableGrpcGateway: boolean
  readonly enablePprof: boolean
  readonly unsafeNoFsync: boolean
  readonly metrics: 'basic' | 'extensive'
  readonly tracing: TracingOptions | undefined
  /** How keys appear in request spans. */
  readonly traceKeys: 'off' | 'hash' | 'plain'
  readonly featureGates: FeatureGates
  /** Peer URLs of a cluster to join on the first start. May be empty. */
  readonly join: readonly Url[]
  /** Client URLs of the cluster to follow. Undefined without `--follow`. */
  readonly follow: readonly string[] | undefined
  readonly remoteAccess: RemoteAccess
  readonly storageEngine: 'rocksdb' | 'memory'
  readonly valueCacheBytes: number
  /** True if `--value-cache-bytes` was given, in which case the cache borrows no memory. */
  readonly isValueCacheFixed: boolean
  readonly writeBehindBytes: number
  /** 0 if the limit comes only from the cgroup and the machine. */
  readonly memoryLimitBytes: number
  /** Infinity if the flag was not given. Kubernetes passes 0 for a container without a request. */
  readonly memoryRequestBytes: number
  /** Undefined if the fast path is disabled. */
  readonly fastPath: (FastPathLimits & { readonly minRoundTripMs: number }) | undefined
  readonly console: 'auto' | 'on' | 'off' | 'read-only'
  readonly grpcHost: 'native' | 'grpc-js'
  /** The plain HTTP APIs to serve. May be empty. */
  readonly httpApi: Values['http-api']
  readonly httpApiPrefix: string
  /** If not empty, `httpApi` is served here instead of on `listenClientUrls`. */
  readonly listenHttpUrls: readonly Url[]
  /** True if a controller manages membership. `name` is then this pod's name. */
  readonly managed: boolean
  readonly controllerUrls: readonly string[]
  /** If empty, calls between members and the controller are not signed. */
  readonly lifecycleSecretFile: string
  readonly initialRootPasswordFile: string
  /** The image's `ETCD_ROOT_PASSWORD`. The file takes precedence. */
  readonly initialRootPassword?: string
  /** True if the image has chosen Bitnami's default for `listenClientUrls`. */
  readonly usesBitnamiAddress?: boolean
  /** True if a move from etcd may leave keys of the v2 API behind. */
  readonly dropsV2Data: boolean
  readonly restoreFrom: string
  /** Where to search if `restoreFrom` is `latest`. If both are empty, `restoreFrom` is a name. */
  readonly restoreSnapshots: string
  readonly restoreArchive: string
  readonly restoreRequired: boolean
  /** If not empty, `restoreFrom` is an archive or `latest`. */
  readonly restoreToTime: string
  readonly restoreIdentityFile: string
  readonly replacedIds: readonly string[]
  readonly terminationGraceMs: number
  readonly leaveTimeoutMs: number
  /** All settings by flag name, for the log. */
  readonly effective: { readonly [key: string]: unknown }
  /** The flags that the command line, the environment or the config file has set. */
  readonly givenFlags: readonly FlagName[]
}

/** How a new cluster discovers its members. */
export type Discovery =
  | { readonly by: 'dns'; readonly domain: string; readonly serviceName: string }
  | {
      /** Another cluster, in which each member registers and looks up the others. */
      readonly by: 'registry'
      readonly token: string
      readonly endpoints: readonly string[]
      /** File paths. If undefined, TLS is used only for https endpoints. */
      readonly tls:
        | {
            readonly ca: string | undefined
            readonly cert: string | undefined
            readonly key: string | undefined
            readonly insecureSkipVerify: boolean
          }
        | undefined
      readonly credentials: { readonly user: string; readonly password: string } | undefined
      readonly dialTimeoutMs: number
      readonly requestTimeoutMs: number
      readonly keepAliveMs: number
      readonly keepAliveTimeoutMs: number
    }

/** Used for `--quota-backend-bytes=0`. */
const defaultQuotaBytes = 2 * 1024 ** 3
const progressNotifyFloorMs = 100

/** @throws ConfigError if the values are invalid */
export function buildConfig(values: Values, given: FlagSource): { config: Config; log: readonly DeferredLogLine[] } {
  const warnings: DeferredLogLine[] = []
  const warn: Warn = (msg, fields = {}) => void warnings.push({ level: 'warn', msg, fields })
  checkValues(values, given, warn)
  const { autoCompaction, log: compactionLog } = parseAutoCompaction(
    values['auto-compaction-mode'],
    values['auto-compaction-retention'],
  )
  const initialCluster = parseInitialCluster(values['initial-cluster'] || defaultInitialCluster(values))
  const earlyCommit = usesEarlyCommit(values, given)
  const config: Config = {
    ...memberSettings(values, warn),
    ...clusterSettings(values),
    ...limitSettings(values),
    initialCluster,
    earlyCommit,
    isValueCacheFixed: given('value-cache-bytes') !== undefined,
    memoryRequestBytes:
      given('memory-request-bytes') === undefined ? Number.POSITIVE_INFINITY : values['memory-request-bytes'],
    fastPath: usesFastPath(values, given) ? fastPathSettings(values) : undefined,
    cRaft: cRaftConfig(values, given, initialCluster),
    authToken: parseAuthToken(values['auth-token'], values['auth-token-ttl']),
    bcryptCost: values['bcrypt-cost'] < 4 || values['bcrypt-cost'] > 31 ? 10 : values['bcrypt-cost'],
    autoCompaction,
    effective: effective({ ...values, 'early-commit': earlyCommit }, initialCluster),
    givenFlags: flagNames.filter((name) => given(name) !== undefined),
  }
  return { config, log: [...ignoredWarnings(values, given), ...warnings, ...compactionLog] }
}

/** The default `--initial-cluster`: only this member, with its advertised URLs. */
export function defaultInitialCluster(values: Values): string {
  return values['initial-advertise-peer-urls'].map(({ text }) => `${values.name}=${text}`).join(',')
}

export function resolveDataDir(values: Pick<Values, 'data-dir' | 'name'>): string {
  return values['data-dir'] || `${values.name}.etcd`
}

function memberSettings(values: Values, warn: Warn) {
  const outputs = values['log-outputs'].map((output) => (output === 'default' ? 'stderr' : output))
  return {
    name: values.name,
    avoidSlowMembers: values['avoid-slow-members'],
    leaderPriority: resolveLeaderPriority(values, warn),
    dataDir: resolveDataDir(values),
    walDir: values['wal-dir'],
    listenPeerUrls: values['listen-peer-urls'],
    listenClientUrls: values['listen-client-urls'],
    listenClientHttpUrls: values['listen-client-http-urls'],
    listenMetricsUrls: values['listen-metrics-urls'],
    advertisePeerUrls: values['initial-advertise-peer-urls'],
    advertiseClientUrls: values['advertise-client-urls'],
    socketReusePort: values['socket-reuse-port'],
    clientTls: clientTls(values),
    peerTls: peerTls(values),
    tls: sharedTlsSettings(values),
    cors: values.cors,
    hostWhitelist: values['host-whitelist'],
    audit: buildAuditConfig(values, warn),
    // `checkValues` has validated the format.
    log: { level: values['log-level'], format: values['log-format'] as Config['log']['format'], outputs },
    logRotation: buildLogRotation(values, warn),
    enableGrpcGateway: values['enable-grpc-gateway'],
    enablePprof: values['enable-pprof'],
    metrics: values.metrics,
    tracing: tracing(values),
    traceKeys: values['trace-keys'],
    join: values.join,
    follow: followedUrls(values),
    remoteAccess: remoteAccess(values),
    storageEngine: values['storage-engine'],
    valueCacheBytes: values['value-cache-bytes'],
    writeBehindBytes: values['write-behind-bytes'],
    memoryLimitBytes: values['memory-limit-bytes'],
    console: values.console,
    grpcHost: values['grpc-host'],
    httpApi: values['http-api'],
    httpApiPrefix: values['http-api-prefix'],
    listenHttpUrls: values['listen-http-urls'],
    managed: values.membership === 'managed',
    controllerUrls: values['controller-url'].map((url) => completeUrl(url, localhost)),
    lifecycleSecretFile: values['lifecycle-secret-file'],
    initialRootPasswordFile: values['initial-root-password-file'],
    dropsV2Data: dropsV2Data(values),
    restoreFrom: values['restore-from'],
    restoreSnapshots: values['restore-snapshots'],
    restoreRequired: values['restore-required'],
    restoreArchive: values['restore-archive'],
    restoreIdentityFile: values['restore-identity-file'],
    restoreToTime: values['restore-to-time'],
    replacedIds: values['replaced-ids'],
    terminationGraceMs: values['termination-grace-period'],
    leaveTimeoutMs: values['leave-timeout'],
    unsafeNoFsync: values['unsafe-no-fsync'],
  }
}

function clusterSettings(values: Values) {
  return {
    heartbeatIntervalMs: values['heartbeat-interval'],
    electionTimeoutMs: values['election-timeout'],
    initialElectionTickAdvance: values['initial-election-tick-advance'],
    snapshotCount: values['snapshot-count'] || flags['snapshot-count'].default,
    snapshotCatchupEntries: values['snapshot-catchup-entries'],
    hasInitialClusterFlag: values['initial-cluster'] !== '',
    initialClusterToken: values['initial-cluster-token'],
    initialClusterState: values['initial-cluster-state'],
    strictReconfigCheck: values['strict-reconfig-check'],
    preVote: values['pre-vote'],
    forceNewCluster: values['force-new-cluster'],
    maxLearners: values['max-learners'],
    discovery: discoverySettings(values),
    featureGates: parseFeatureGates(values['feature-gates']),
  }
}

function discoverySettings(values: Values): Discovery | undefined {
  const domain = values['discovery-srv']
  if (domain !== '') return { by: 'dns', domain, serviceName: values['discovery-srv-name'] }
  if (values['discovery-endpoints'] === '') return undefined
  const tls = {
    ca: values['discovery-cacert'] || undefined,
    cert: values['discovery-cert'] || undefined,
    key: values['discovery-key'] || undefined,
    insecureSkipVerify: values['discovery-insecure-skip-tls-verify'],
  }
  const isPlain = values['discovery-insecure-transport'] && tls.ca === undefined && tls.cert === undefined
  const [user = '', ...password] = values['discovery-user'].split(':')
  return {
    by: 'registry',
    token: values['discovery-token'],
    endpoints: values['discovery-endpoints'].split(',').map((endpoint) => endpoint.trim()),
    tls: isPlain ? undefined : tls,
    credentials: user === '' ? undefined : { user, password: values['discovery-password'] || password.join(':') },
    dialTimeoutMs: values['discovery-dial-timeout'],
    requestTimeoutMs: values['discovery-request-timeout'],
    keepAliveMs: values['discovery-keepalive-time'],
    keepAliveTimeoutMs: values['discovery-keepalive-timeout'],
  }
}

function limitSettings(values: Values) {
  const notify = values['watch-progress-notify-interval']
  return {
    quotaBackendBytes: values['quota-backend-bytes'] === 0 ? defaultQuotaBytes : values['quota-backend-bytes'],
    maxTxnOps: values['max-txn-ops'],
    maxRequestBytes: values['max-request-bytes'],
    maxConcurrentStreams: values['max-concurrent-streams'] || flags['max-concurrent-streams'].default,
    grpcKeepalive: {
      minTimeMs: values['grpc-keepalive-min-time'],
      intervalMs: values['grpc-keepalive-interval'],
      timeoutMs: values['grpc-keepalive-timeout'],
    },
    autoRepair: values['auto-repair'],
    compactToFit: values['compact-to-fit'],
    autoDisarmNoSpace: values['auto-disarm-nospace'],
    compactionBatchLimit: Math.max(values['compaction-batch-limit'], 0) || 1000,
    compactionSleepMs: values['compaction-sleep-interval'] || (values['compaction-batch-limit'] > 0 ? 10 : 0),
    bootstrapDefragThresholdBytes: values['bootstrap-defrag-threshold-megabytes'] * 2 ** 20,
    corruptCheckMs: values['corrupt-check-time'],
    compactHashCheckMs: values['compact-hash-check-time'],
    watchProgressNotifyMs: notify <= 0 ? 600_000 : Math.max(notify, progressNotifyFloorMs),
    warningApplyMs: values['warning-apply-duration'],
    warningUnaryRequestMs: values['warning-unary-request-duration'] || flags['warning-unary-request-duration'].default,
    downgradeCheckMs: values['downgrade-check-time'],
  }
}

function tracing(values: Values): Config['tracing'] {
  if (!values['enable-distributed-tracing']) return undefined
  return {
    endpoint: values['distributed-tracing-address'],
    serviceName: values['distributed-tracing-service-name'],
    serviceVersion: keelsonVersion,
    instanceId: values['distributed-tracing-instance-id'] || values.name,
    samplesPerMillion: values['distributed-tracing-sampling-rate'],
  }
}

/** Formats the settings for logging. Numbers, booleans and lists are kept, and durations use Go's format. */
function effective(values: Values, initialCluster: readonly InitialMember[]): Config['effective'] {
  const fields: Record<string, unknown> = { 'etcd-version': serverVersion, 'keelson-version': keelsonVersion }
  for (const name of flagNames) {
    if (flags[name].ignored || name.startsWith('discovery-')) continue
    const value: unknown = values[name]
    const kind = flags[name].kind as FlagKind<unknown>
    if (kind.typeName === 'urls') fields[name] = (value as readonly Url[]).map(({ text }) => text)
    else if (typeof value === 'string') fields[name] = redactSetting(name, value)
    else if (Array.isArray(value))
      fields[name] = value.map((item: unknown) => (typeof item === 'string' ? redactValue(item) : item))
    else fields[name] = kind.typeName === 'duration' ? kind.show(value) : value
  }
  return {
    ...fields,
    'data-dir': resolveDataDir(values),
    'initial-cluster': values['initial-cluster'].includes('@')
      ? fields['initial-cluster']
      : formatInitialCluster(initialCluster),
    // As in etcd, a value without effect is logged as the default. Operators who upgrade etcd search the log for this field.
    'v2-deprecation': dropsV2Data(values) ? values['v2-deprecation'] : flags['v2-deprecation'].default,
  }
}

function dropsV2Data(values: Values): boolean {
  return ['write-only-drop-data', 'write-only-skip-check'].includes(values['v2-deprecation'])
}

/** Returns etcd's warnings for the ignored flags that were given. */
function ignoredWarnings(values: Values, given: FlagSource): DeferredLogLine[] {
  return flagNames.flatMap((name) => {
    const { warn } = flags[name]
    if (name === 'v2-deprecation' && dropsV2Data(values)) return []
    return warn === undefined || given(name) === undefined ? [] : [{ level: 'warn', msg: warn, fields: {} }]
  })
}

/** The manual of release 0.8 turns early commit off with `--enable-fast-path=false`, except between regions. */
function usesEarlyCommit(values: Values, given: FlagSource): boolean {
  const olderFlagDecides =
    given('early-commit') === undefined && given('enable-fast-path') !== undefined && !values['enable-c-raft']
  return values[olderFlagDecides ? 'enable-fast-path' : 'early-commit']
}

function fastPathSettings(values: Values): Config['fastPath'] {
  return {
    window: values['fast-path-window'],
    maxEntryBytes: values['fast-path-max-entry-bytes'],
    maxInflight: values['fast-path-max-inflight'],
    maxPending: values['fast-path-max-pending'],
    minRoundTripMs: values['fast-path-min-round-trip'],
  }
}
