import { errorMessage } from '../../base/error-message.ts'
import { SlotPhase } from '../../generated/keelson/lifecycle.ts'
import { realClock } from '../../platform/io/clock.ts'
import { enableHardwareCrc } from '../../platform/io/hardware-crc.ts'
import { killProcess } from '../../platform/io/kill-process.ts'
import { isTraining } from '../../platform/io/training.ts'
import { exposeYoungCollector } from '../../platform/io/young-collector.ts'
import { serveHealthSocket } from '../../platform/process/health-socket.ts'
import { reportStart, reportToSystemd } from '../../platform/process/systemd-status.ts'
import type { Logger } from '../../platform/telemetry/log.ts'
import { errorText } from '../../platform/telemetry/log-format.ts'
import { startupExitCodes } from '../../rules/exit-codes.ts'
import type { Config } from '../config/config.ts'
import type { ManagedPod } from '../managed/managed-pod.ts'
import type { Quarantine } from '../managed/volume-plan.ts'
import { exitCodeForError, StartupError } from '../member/directory/startup-error.ts'
import type { Host } from '../member/host.ts'
import { ForceAlreadyUsed } from '../member/start/force-record.ts'
import { checkPlatform } from './check-platform.ts'
import { createContainerHealth, type PreparedMember } from './container-health.ts'
import type { EarlyListeners } from './early-listeners.ts'
import { memoryLimits } from './heap-limit.ts'
import type { RunningComponent } from './process-context.ts'
import { applyProfile, chooseProfile } from './runtime-profile.ts'
import { type ShutdownReason, ShutdownSignals } from './shutdown-signals.ts'
import { stopOrKill } from './slow-stop.ts'
import { clientListeners, start } from './start.ts'
import { describeStart } from './start-status.ts'
import { adviseOnLostData, logEngineVersion, logFailedStart, logStart, warnOfLowMemory } from './startup-log.ts'

/** Runs the server until shutdown and returns the exit code. All errors have already been logged. */
export async function runServer(config: Config, logger: Logger, earlyListeners: EarlyListeners): Promise<number> {
  logStart(config, logger)
  if (!checkPlatform(process.platform, logger)) return 1
  logEngineVersion(config, logger)
  const limits = memoryLimits(config.memoryLimitBytes)
  warnOfLowMemory(config, limits, logger)
  enableHardwareCrc(logger)
  if (!isTraining) {
    applyProfile(chooseProfile(limits.processBytes))
    exposeYoungCollector()
  }
  const shutdownSignals = new ShutdownSignals()
  let prepared: PreparedMember | undefined
  const health = createContainerHealth(config, realClock, () => prepared)
  serveHealthSocket(health, logger)
  let quarantine: Quarantine | undefined
  // --force-new-cluster applies only to the first run. Repeating it would remove the members that were added since.
  for (let current = config; ; current = { ...config, forceNewCluster: false }) {
    const result = await runOnce(current, logger, earlyListeners, shutdownSignals, quarantine, (member) => {
      prepared = member
    })
    prepared = undefined
    if ('code' in result) return result.code
    if (shutdownSignals.wasSignaled) return 0
    quarantine = result.quarantine
  }
}

/** An exit code, or a request to run again. The next run stays out of the cluster if `quarantine` is set. */
type RunResult = { readonly code: number } | { readonly quarantine: Quarantine | undefined }

async function runOnce(
  config: Config,
  logger: Logger,
  earlyListeners: EarlyListeners,
  shutdownSignals: ShutdownSignals,
  quarantine: Quarantine | undefined,
  onMemberPrepared: (member: PreparedMember) => void,
): Promise<RunResult> {
  const orKill = <T>(stopped: Promise<T>): Promise<T> =>
    stopOrKill(stopped, { clock: realClock, logger, process, kill: killProcess })
  let served = false
  const started: RunningComponent[] = []
  let pod: ManagedPod | undefined
  const onAdmitted = (admitted: ManagedPod): void => {
    pod = admitted
  }
  let host: Host | undefined
  const onOpened = (opened: Host): void => {
    host = opened
  }
  let prepared: Host | undefined
  const onPrepared = (member: PreparedMember): void => {
    prepared = member.host
    onMemberPrepared(member)
  }
  try {
    const options = { config, logger, started, shutdown: shutdownSignals, quarantine, onAdmitted, onOpened, onPrepared }
    const serving = start({ ...options, earlyListeners }).then(() => {
      served = true
    })
    await reportStart(Promise.race([serving, shutdownSignals.pending]), () => describeStart(prepared), logger)
    if (served) await Promise.race([reportToSystemd('READY=1', logger), shutdownSignals.pending])
  } catch (error) {
    logFailedStart(config, logger, error)
    await orKill(stopAll(started, logger))
    return { code: exitCodeForError(error) }
  } finally {
    // A member that has not taken them by now is stopping.
    earlyListeners.close()
  }
  let reason = await shutdownSignals.take()
  // If the member was removed but its pod is not terminating, the process starts over as if its volume were empty.
  const restartsInProcess = config.managed && reason.kind === 'removed'
  if (reason.kind === 'signal') {
    logger.info('received signal; shutting down', { signal: reason.signal })
    if (pod !== undefined && served) reason = await drainBeforeExit(pod, started, shutdownSignals, logger)
  }
  if (reason.kind === 'removed') {
    logger.warn('server error', { error: 'the member has been permanently removed from the cluster' })
    if (!config.managed) logger.warn('data-dir used by this member must be removed', { 'data-dir': config.dataDir })
  } else if (reason.kind === 'restart') {
    logger.warn('exiting in order to be restarted', { why: reason.why })
  } else if (reason.kind === 'fatal') {
    // Exiting would cause a crash loop under a StatefulSet, so the process stays up and reports the problem.
    if (config.managed && isWrongClusterError(reason.error)) {
      logger.error('this volume holds the data of another cluster; leaving it untouched', { error: reason.error })
      await orKill(stopAll(started, logger))
      return { quarantine: { phase: SlotPhase.FOREIGN_DATA, reason: errorMessage(reason.error) } }
    }
    if (host !== undefined) await orKill(host.recordFailure(reason.error))
    const error = host === undefined ? reason.error : await orKill(host.explainFailure(reason.error))
    const advice = adviseOnLostData(config, error)
    const isExpected = advice !== undefined || error instanceof ForceAlreadyUsed || exitCodeForError(error) !== 1
    logger.fatal('stopping this member after a fatal error', {
      // The logger adds the stack trace of an Error.
      error: isExpected && error instanceof Error ? errorText(error) : error,
      advice,
      stack: error instanceof Error && !isExpected ? error.stack : undefined,
    })
    // In-memory state can no longer be trusted, so nothing is flushed. The next start recovers from the WAL.
    return { code: exitCodeForError(error) }
  }
  logger.info('closing etcd server', { name: config.name, 'data-dir': config.dataDir })
  const notified = restartsInProcess ? undefined : reportToSystemd('STOPPING=1', logger)
  const clean = await orKill(stopAll(started, logger))
  await notified
  logger.info('closed etcd server', { name: config.name, 'data-dir': config.dataDir })
  if (!clean) return { code: 1 }
  if (restartsInProcess) return { quarantine: undefined }
  // A removal counts as a failure only if it interrupted startup. It never does for a managed member, because the
  // controller may remove that member while its pod shuts down.
  return { code: reason.kind === 'removed' && !served && !config.managed ? startupExitCodes.removed : 0 }
}

function isWrongClusterError(error: unknown): boolean {
  return error instanceof StartupError && error.exitCode === startupExitCodes.wrongCluster
}

/**
 * Stops serving clients immediately, but keeps the member running until it can exit safely. A second signal stops the
 * wait.
 */
async function drainBeforeExit(
  managed: ManagedPod,
  started: RunningComponent[],
  shutdownSignals: ShutdownSignals,
  logger: Logger,
): Promise<ShutdownReason> {
  const signal: ShutdownReason = { kind: 'signal', signal: 'terminated' }
  const listeners = started.findIndex(({ name }) => name === clientListeners)
  if (listeners >= 0) await stopAll(started.splice(listeners, 1), logger)
  const drained = managed
    .delayShutdown()
    .then((outcome): ShutdownReason => (outcome === 'removed' ? { kind: 'removed' } : signal))
  return Promise.race([drained, shutdownSignals.take()])
}

async function stopAll(started: readonly RunningComponent[], logger: Logger): Promise<boolean> {
  let clean = true
  for (const { name, stop } of started.toReversed()) {
    try {
      await stop()
    } catch (error) {
      clean = false
      logger.error(`failed to stop ${name}`, { error })
    }
  }
  return clean
}
