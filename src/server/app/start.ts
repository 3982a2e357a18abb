/**
 * Starts a member in five phases:
 *
 *   bind      tries every listen address
 *   prepare   opens the files without which the start would fail
 *   open      locks the data directory, and creates or opens the member. Only this phase can found a cluster
 *   compare   meets the peers, which check the member's directory and its history, and waits for a quorum
 *   serve     opens the client ports, or takes over those that a restarting member has opened early
 *
 * Two kinds of member meet their peers during `open`: one whose state does not open, and one that was outvoted. Neither counts
 * as open before its peers have repaired or readmitted it, so that no later step touches or shows its data.
 */

import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { hexId } from '../../base/bytes.ts'
import { realFiles } from '../../platform/io/real-files.ts'
import { replaceFile } from '../../platform/io/replace-file.ts'
import { readSecret } from '../../platform/process/secret.ts'
import type { Logger } from '../../platform/telemetry/log.ts'
import type { Config } from '../config/config.ts'
import { urlStrings } from '../config/urls.ts'
import { serverVersion } from '../config/version.ts'
import { rejectEtcdVolume } from '../managed/etcd-volume.ts'
import { ManagedPod } from '../managed/managed-pod.ts'
import { isHeld, waitWhileHeld } from '../managed/restore-hold.ts'
import type { Quarantine } from '../managed/volume-plan.ts'
import { memberDirectory, memberNames } from '../member/data-files.ts'
import { Host, type HostOptions } from '../member/host.ts'
import { recordServedRelease } from '../member/start/old-release.ts'
import { warnOfIgnoredJoin } from '../member/start/survey.ts'
import { Activity, openAuditOutput } from './activity.ts'
import type { PreparedMember } from './container-health.ts'
import type { EarlyListeners } from './early-listeners.ts'
import { openHandlers } from './handlers.ts'
import { awaitsInitialAuth, enableInitialAuth } from './initial-auth.ts'
import { warnOfOtherMembers } from './initial-cluster-warning.ts'
import { EarlyProbes, Listeners } from './listeners.ts'
import { connectMetrics } from './metrics/connect-metrics.ts'
import { measureKeptData } from './metrics/kept-data-metrics.ts'
import { hostOptions, openProcessContext, type ProcessContext, type RunningComponent } from './process-context.ts'
import { waitForLostQuorum } from './quorum-wait.ts'
import { checkFollowFlag, removeDownloads } from './replica.ts'
import { reservePorts } from './reserve-ports.ts'
import { type ServedMember, ServiceLink } from './service-link.ts'
import type { ShutdownSignals } from './shutdown-signals.ts'

export const clientListeners = 'the client listeners'

interface StartOptions {
  readonly config: Config
  readonly logger: Logger
  readonly started: RunningComponent[]
  readonly shutdown: Pick<ShutdownSignals, 'add'>
  /** The client ports that are open already. */
  readonly earlyListeners?: EarlyListeners
  /** Set if an earlier run in this process found a reason why it cannot be a member. */
  readonly quarantine?: Quarantine | undefined
  /** Called when a controller has admitted this pod as a member. */
  readonly onAdmitted?: (pod: ManagedPod) => void
  /** Called before the member starts. */
  readonly onOpened?: (host: Host) => void
  /** Called when the data is ready, before the member waits for its cluster. */
  readonly onPrepared?: (member: PreparedMember) => void
  /** Set if the member runs inside another program. */
  readonly embedding?: Embedding
}

/** Adapts a member to a process that it shares with other code. An embedded member exports no process metrics. */
export interface Embedding {
  readonly overrides: Pick<HostOptions, 'clock' | 'leaseClock' | 'files'>
  /** Reports the first peer port. The member is fully opened by then, and waits for its cluster. */
  readonly onPeerPort: (host: Host, port: number) => void
  readonly onClientPort: (port: number) => void
}

interface Prepared {
  readonly context: ProcessContext
  readonly auditOutput: ReturnType<typeof openAuditOutput>
  readonly peerSecret: Buffer | undefined
}

interface Opened extends ServedMember {
  readonly context: ProcessContext
  readonly options: HostOptions
  /** Aborted when the member stops. */
  readonly signal: AbortSignal
}

/**
 * Starts a member, and resolves once it serves clients. The caller must stop every component in `started`, even if the
 * start fails.
 */
export async function start(startOptions: StartOptions): Promise<void> {
  const releasePeerPorts = await bind(startOptions)
  const prepared = await prepare(startOptions)
  const opened = await open(startOptions, prepared, releasePeerPorts)
  await compare(startOptions, opened)
  await serve(startOptions, opened)
}

/** A first start keeps its peer ports, so that of two simultaneous starts on the same ports only one founds a cluster. */
async function bind({ config, logger, started, earlyListeners }: StartOptions): Promise<() => void> {
  const release = await reservePorts(config, logger, earlyListeners)
  started.push({ name: 'the reserved ports', stop: async () => release() })
  if (config.managed || existsSync(memberDirectory(config.dataDir))) release()
  return release
}

async function prepare({ config, logger, started, embedding }: StartOptions): Promise<Prepared> {
  const context = await openProcessContext(config, logger, started, { processMetrics: embedding === undefined })
  const auditOutput = openAuditOutput(config)
  started.push({ name: 'the audit log', stop: async () => auditOutput?.close() })
  const peerSecret = readSecret(config.lifecycleSecretFile)
  const files = embedding?.overrides.files ?? realFiles
  await rejectEtcdVolume(files, { ...config, advertisePeerUrls: urlStrings(config.advertisePeerUrls) })
  return { context, auditOutput, peerSecret }
}

async function open(startOptions: StartOptions, prepared: Prepared, releasePeerPorts: () => void): Promise<Opened> {
  const { config, logger, started, shutdown, embedding } = startOptions
  const { context, auditOutput, peerSecret } = prepared
  const link = new ServiceLink()
  // The audit log stops after the member, which completes the last calls and lease expiries.
  started.push({ name: 'the audit log', stop: () => link.stopActivity() })
  const base = hostOptions(context, shutdown, () => link.interruptStreams())
  const options = { ...link.addTo({ ...base, peerSecret, releasePeerPorts }, config), ...embedding?.overrides }
  const host = await openHost(startOptions, context, options)
  startOptions.onOpened?.(host)
  if (config.usesBitnamiAddress) await recordListenAddress(options)
  checkFollowFlag(host, config, logger)
  const { membership } = host.member.machine
  if (!membership.hasOnlyIds) warnOfOtherMembers(config, membership.members(), logger)
  void warnOfIgnoredJoin(host.member, options)
  await removeDownloads(options.files, config)
  await defragmentAtStart(host, config, logger).catch((error: unknown) => rethrowUnlessDamaged(host, error))
  logger.info('starting etcd server', {
    'local-member-id': hexId(host.memberId),
    'local-server-version': serverVersion,
    'cluster-version': host.clusterVersion() ?? 'to_be_decided',
  })
  connectMetrics(context.metrics, host, config)
  const stopped = new AbortController()
  started.push({ name: 'the background work of the start', stop: async () => stopped.abort() })
  void measureKeptData(context.metrics, options, stopped.signal)

  const activity = new Activity(context, host, auditOutput)
  const handlers = await openHandlers(context, host, activity, () => listeners.servesClients)
  const listeners: Listeners = new Listeners(context, handlers, host.memberId, startOptions.earlyListeners)
  started.push({ name: 'the metrics listeners', stop: () => listeners.stopMetrics() })
  started.push({ name: clientListeners, stop: () => listeners.stopClients() })
  const served = { host, activity, handlers, listeners }
  link.connect(served)
  return { ...served, context, options, signal: stopped.signal }
}

/**
 * `host.start` leaves the checks running in the background: see `Member.prepare`. A failed check stops the process through
 * `onFatal`, and `host.published` resolves once the member may serve. That wait has no timeout.
 */
async function compare(startOptions: StartOptions, { options, host, handlers, listeners }: Opened): Promise<void> {
  const { config, started, embedding } = startOptions
  const waiting = new AbortController()
  started.push({ name: 'the wait for a quorum', stop: async () => waiting.abort() })
  startOptions.onPrepared?.({ host, health: handlers.metrics })
  await listeners.serveMetrics()
  const [peerAddress] = await host.start()
  if (peerAddress !== undefined) embedding?.onPeerPort(host, peerAddress.port)
  const published = host.published.then(() => waiting.abort())
  const hasLostQuorum = await Promise.race([published, waitForLostQuorum(host, options, waiting.signal)])
  if (hasLostQuorum && !awaitsAccessSetup(config, host)) await listeners.serveWithoutQuorum()
  await host.published
}

async function serve({ config, logger, embedding, earlyListeners }: StartOptions, opened: Opened): Promise<void> {
  const { context, options, host, activity, listeners, signal } = opened
  if (awaitsAccessSetup(config, host)) earlyListeners?.giveUp('waiting for the users to be set up')
  if (config.managed) await waitWhileHeld(host, options, signal)
  const recording = activity.recording('internal')
  await enableInitialAuth({ ...options, config, host, passwords: context.access.passwords, recording, signal })
  if (signal.aborted) return
  void recordServedRelease(options.files, memberDirectory(config.dataDir), logger) // never rejects
  if (config.featureGates.InitialCorruptCheck)
    await runInitialCorruptCheck(host, logger).catch((error: unknown) => rethrowUnlessDamaged(host, error))
  const [clientAddress] = await listeners.serveClients()
  // Testcontainers waits for this line of etcd's.
  if (listeners.servesClients) logger.info('grpc service status changed', { service: '', status: 'SERVING' })
  listeners.onCondition(host.condition)
  if (clientAddress !== undefined && 'port' in clientAddress) embedding?.onClientPort(clientAddress.port)
}

/** True while no client port may be open, because the initial password or the declared users are not in effect yet. */
function awaitsAccessSetup(config: Config, host: Host): boolean {
  return awaitsInitialAuth({ config, host }) || (config.managed && isHeld(host))
}

/** A wait for admission or for a repair can be long, so probes must report live but not ready in the meantime. */
async function openHost(startOptions: StartOptions, context: ProcessContext, options: HostOptions): Promise<Host> {
  const { config, started } = startOptions
  const stop = new AbortController()
  let host: Host | undefined
  /** What the member needs from its peers before it can open. */
  let awaited: string | undefined
  const probes = new EarlyProbes(context, () =>
    awaited ? `waiting for ${awaited}` : 'waiting to be admitted to the cluster',
  )
  started.push({ name: 'the early probes', stop: () => probes.close() })
  if (config.managed) await probes.open()
  const observed: HostOptions = {
    ...options,
    signal: stop.signal,
    onStatus: (status, condition) => {
      options.onStatus?.(status, condition)
      awaited = undefined
      if (condition.is('stateless') && condition.facts.damage?.mayPass) awaited = 'the state to become readable'
      else if (condition.is('stateless') && status.phase !== 'impossible') awaited = "a healthy peer's state"
      if (condition.is('abstaining') && host === undefined) awaited = "a majority with this member's history"
      if (awaited === undefined) return
      startOptions.earlyListeners?.giveUp(`waiting for ${awaited}`)
      probes.open().catch(options.onFatal)
    },
  }
  const opening = config.managed ? awaitAdmission(startOptions, observed, stop.signal) : Host.open(observed)
  started.push({
    name: 'the member',
    stop: async () => {
      stop.abort()
      // An interrupted repair must release the data directory, because this process may open it again.
      if (awaited) await Promise.allSettled([opening])
      await host?.stop()
    },
  })
  host = await opening
  await probes.close()
  stop.signal.throwIfAborted()
  return host
}

/** Under a controller, waits until this pod is admitted as a member. */
async function awaitAdmission(startOptions: StartOptions, options: HostOptions, signal: AbortSignal): Promise<Host> {
  const { config, started, shutdown, quarantine, onAdmitted } = startOptions
  const managed = new ManagedPod({
    slot: config.name,
    controllerUrls: config.controllerUrls,
    secret: readSecret(config.lifecycleSecretFile),
    graceMs: config.terminationGraceMs,
    leaveTimeoutMs: config.leaveTimeoutMs,
    peers: urlStrings(config.join),
    backup: config.restoreFrom === '' ? options.backup : () => loadBackup(config, options.logger),
    restoreFrom: config.restoreFrom,
    replacedIds: config.replacedIds,
    host: options,
    signal,
    onRestart: (why) => shutdown.add({ kind: 'restart', why }),
    onMissedShutdownSignal: () => shutdown.add({ kind: 'signal', signal: 'terminated' }),
  })
  started.push({ name: 'the managed pod', stop: async () => managed.close() })
  const host = await managed.openMember(quarantine)
  onAdmitted?.(managed)
  return host
}

/** Without this record, the image's next start would take the data for that of release 0.5, and listen only on localhost. */
async function recordListenAddress({ files, config }: HostOptions): Promise<void> {
  const path = join(memberDirectory(config.dataDir), memberNames.listenRecord)
  if ((await files.stat(path)) === undefined) await replaceFile(files, path, 'See docs/guides/containers.md\n')
}

/** The running member logs and repairs damage, so damage must not fail its start. */
function rethrowUnlessDamaged(host: Host, error: unknown): void {
  if (!host.condition.needsRepair) throw error
}

/** Imports the backup reader lazily, because few members need it. */
async function loadBackup(config: Config, logger: Logger) {
  const { openBackup } = await import('./open-backup.ts')
  return openBackup(config, logger)
}

/** Implements `--bootstrap-defrag-threshold-megabytes`. */
async function defragmentAtStart(host: Host, config: Config, logger: Logger): Promise<void> {
  const threshold = config.bootstrapDefragThresholdBytes
  if (threshold === 0) return
  const { dbSize, dbSizeInUse } = host.maintenance.status()
  if (dbSize - dbSizeInUse >= threshold) return host.maintenance.defragment()
  logger.info('Skipping defragmentation', {
    'current-db-size-bytes': dbSize,
    'current-db-size-in-use-bytes': dbSizeInUse,
    'bootstrap-defrag-threshold-bytes': threshold,
  })
}

/**
 * Implements the `InitialCorruptCheck` feature gate: a member whose data differs from its peers' does not start
 * serving.
 */
async function runInitialCorruptCheck(host: Host, logger: Logger): Promise<void> {
  const logFields = { 'local-member-id': hexId(host.memberId) }
  logger.info('starting initial corruption check', logFields)
  const differing = await host.member.background.corruption.findDivergedMembers()
  if (differing.length > 0) {
    throw new Error(`${hexId(host.memberId)} found data inconsistency with peers ${differing.map(hexId).join(', ')}`)
  }
  logger.info('initial corruption checking passed; no corruption', logFields)
}
