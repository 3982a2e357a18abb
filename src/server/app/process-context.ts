import { hexId } from '../../base/bytes.ts'
import { realClock } from '../../platform/io/clock.ts'
import { deviceReader } from '../../platform/io/device-reader.ts'
import { realEntropy } from '../../platform/io/entropy.ts'
import { realFiles } from '../../platform/io/real-files.ts'
import type { Logger } from '../../platform/telemetry/log.ts'
import { createMetrics, type Metrics } from '../../platform/telemetry/metrics.ts'
import { startTracing, type Tracer } from '../../platform/telemetry/tracing.ts'
import { checkBootstrapConfig } from '../config/check-bootstrap.ts'
import type { Config } from '../config/config.ts'
import { urlStrings } from '../config/urls.ts'
import { keelsonVersion, serverVersion } from '../config/version.ts'
import type { HostOptions } from '../member/host.ts'
import { hasSharedCa, openTls, type Tls } from '../tls-policy/open-tls.ts'
import { createAskClientPort } from './ask-client-port.ts'
import { cacheBorrowing } from './cache-borrowing.ts'
import { memoryLimits } from './heap-limit.ts'
import { holdLastReading } from './last-reading.ts'
import { loadAccessConfig } from './load-access-config.ts'
import { applyObserver, fsyncObserver } from './metrics/connect-metrics.ts'
import { memberObserver } from './metrics/member-metrics.ts'
import type { CRaftRuntime } from './regions.ts'
import { replicaOptions } from './replica.ts'
import type { ShutdownSignals } from './shutdown-signals.ts'
import { DiscoveryError } from './startup-log.ts'

/** How long a removed member keeps running. */
const removedLingerMs = 1_000

/** Process-wide dependencies, created once before the member. */
export interface ProcessContext {
  /** Set only with `--enable-c-raft`. */
  readonly regions: CRaftRuntime | undefined
  readonly config: Config
  readonly logger: Logger
  readonly metrics: Metrics
  readonly tracer: Tracer | undefined
  readonly tls: Tls
  readonly access: HostOptions['access']
}

/** A component that must be stopped at shutdown. Lists of them are in start order, and are stopped in reverse. */
export interface RunningComponent {
  readonly name: string
  readonly stop: () => Promise<void>
}

export async function openProcessContext(
  config: Config,
  logger: Logger,
  started: RunningComponent[],
  { processMetrics }: { readonly processMetrics: boolean },
): Promise<ProcessContext> {
  const tracing = config.tracing && (await startTracing(config.tracing, logger.child('platform/telemetry/tracing.ts')))
  if (tracing !== undefined) started.push({ name: 'tracing', stop: tracing.close })
  const metrics = createMetrics({ extensive: config.metrics === 'extensive', process: processMetrics })
  const tls = await openTls(config, realClock, logger, (file, notBeforeMs, notAfterMs) => {
    metrics.certificateNotBefore.with(file).value = notBeforeMs / 1000
    metrics.certificateNotAfter.with(file).value = notAfterMs / 1000
  })
  metrics.connect({
    tlsUnusableUpdates: () => [tls.client, tls.peer].filter((side) => side?.isStale()).length,
    tlsSharedCa: () => Number(hasSharedCa(tls)),
  })
  const access = await loadAccessConfig(config, realEntropy, logger.child('server/app/load-access-config.ts'))
  started.push({ name: 'the password hashing threads', stop: () => access.passwords.close() })
  const regions = config.cRaft && new (await import('./regions.ts')).CRaftRuntime(config.cRaft, metrics)
  return { config, logger, metrics, regions, tracer: tracing?.tracer, tls, access }
}

export function hostOptions(
  context: ProcessContext,
  shutdown: Pick<ShutdownSignals, 'add'>,
  interruptStreams: () => void,
): Omit<HostOptions, 'onReplaced'> {
  const { config, logger, tracer, tls, access } = context
  const { discovery } = config
  const onFatal = (error: unknown): void => shutdown.add({ kind: 'fatal', error })
  return {
    config: {
      ...config,
      advertiseClientUrls: urlStrings(config.advertiseClientUrls),
      advertisePeerUrls: urlStrings(config.advertisePeerUrls),
      listenPeerUrls: urlStrings(config.listenPeerUrls),
      join: urlStrings(config.join),
      leaseCheckpoints: config.featureGates.LeaseCheckpoint,
      initialCorruptCheck: config.featureGates.InitialCorruptCheck,
      compactHashCheckMs: config.featureGates.CompactHashCheck ? config.compactHashCheckMs : 0,
      serverVersion,
      release: keelsonVersion,
      cacheBorrowing: cacheBorrowing(config, logger),
      readMemoryLimits: holdLastReading('the memory limit', () => memoryLimits(config.memoryLimitBytes), logger),
    },
    clock: realClock,
    entropy: realEntropy,
    files: realFiles,
    deviceReader,
    logger: logger.child('server/member/member.ts'),
    tls: tls.peer,
    askClientPort: createAskClientPort(tls.client),
    access,
    tracer,
    openRegions: context.regions?.open,
    ...replicaOptions(config, logger, { interruptStreams, onFatal }),
    ...observers(context),
    // Allow time to send the last client responses and peer messages.
    onRemoved: () => void realClock.setTimer(removedLingerMs, () => shutdown.add({ kind: 'removed' })),
    onFatal,
    bootstrapProblem: () => checkBootstrapConfig(config),
    discover:
      discovery &&
      (async () =>
        (await import('./discover-cluster.ts'))
          .discoverCluster(config, discovery, logger)
          .catch((cause: unknown) => Promise.reject(new DiscoveryError(cause)))),
  }
}

type Observers = Pick<
  HostOptions,
  'onFsync' | 'onWalWrite' | 'onBackendCommit' | 'observe' | 'onApplied' | 'observePeers' | 'onStatus'
>

function observers({ config, logger, metrics }: ProcessContext): Observers {
  return {
    onFsync: fsyncObserver(metrics, logger.child('storage/wal/wal.ts')),
    onWalWrite: (bytes, entries, seconds) => {
      metrics.walWriteBytes.value += bytes
      metrics.walWrite.observe(seconds)
      if (entries > 0) metrics.walEntriesPerSync.observe(entries)
    },
    onBackendCommit: (seconds) => {
      metrics.backendCommit.observe(seconds)
      // etcd times each phase of a backend commit separately. In Keelson, the write is the only phase.
      metrics.backendWrite.observe(seconds)
    },
    observe: memberObserver(metrics, realClock),
    onApplied: applyObserver(metrics, logger.child('server/member/state/state-machine.ts'), config.warningApplyMs),
    onStatus: ({ phase, repairs }, condition) => {
      metrics.memberCondition.clear()
      metrics.memberCondition.with(condition.current).value = 1
      metrics.stateDamaged.value = Number(phase !== 'healthy')
      metrics.repairInProgress.value = Number(phase === 'repairing')
      metrics.repairs.value = repairs
    },
    observePeers: {
      onRoundTrip: (id, seconds) => metrics.peerRoundTrip.with(hexId(id)).observe(seconds),
      onSnapshotSent: (to, seconds) => metrics.snapshotSendDuration.with(hexId(to)).observe(seconds),
      onSnapshotReceived: (from, seconds) => metrics.snapshotReceiveDuration.with(hexId(from)).observe(seconds),
    },
  }
}
