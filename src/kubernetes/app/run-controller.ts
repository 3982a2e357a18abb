/** Wires up and runs the controller process. */

import { existsSync } from 'node:fs'
import { errorStack } from '../../base/error-message.ts'
import { AccessClient } from '../../consensus/peer/access-client.ts'
import { LifecycleClient } from '../../consensus/peer/lifecycle-client.ts'
import { PeerClient } from '../../consensus/peer/peer-client.ts'
import { realClock } from '../../platform/io/clock.ts'
import { realEntropy } from '../../platform/io/entropy.ts'
import { PasswordThreads } from '../../platform/io/passwords.ts'
import { readSecret } from '../../platform/process/secret.ts'
import { listenToSignals } from '../../platform/process/stop-signals.ts'
import { controllerMetricTable } from '../../platform/telemetry/controller-table.ts'
import type { Logger } from '../../platform/telemetry/log.ts'
import { createMetricSet } from '../../platform/telemetry/metrics.ts'
import { startTracing } from '../../platform/telemetry/tracing.ts'
import type { ControllerConfig } from '../../server/config/controller-config.ts'
import { AccessKeeper } from '../controller/access/access-keeper.ts'
import { KubeClient } from '../controller/api/kube-client.ts'
import { Controller } from '../controller/controller.ts'
import { HttpService } from '../controller/http-service.ts'
import { AuthorityKeeper } from '../controller/keepers/authority-keeper.ts'
import { BackupMonitor } from '../controller/keepers/backup-monitor.ts'
import { CertificateKeeper } from '../controller/keepers/certificate-keeper.ts'
import { CertificateMonitor } from '../controller/keepers/certificate-monitor.ts'
import { LifecycleSecretKeeper } from '../controller/keepers/lifecycle-secret-keeper.ts'
import type { KubeSet } from '../controller/model/kube.ts'
import { outliveDeletedMembers } from './namespace-deletion.ts'
import { peerTls } from './peer-tls.ts'

/** The timeout of a status request to a pod. A reconcile pass waits for all of them. */
const statusTimeoutMs = 2_000

/** Runs until a signal or a fatal error, and returns the exit code. All errors are logged. */
export async function runController(config: ControllerConfig, logger: Logger): Promise<number> {
  const { promise: shutdownRequested, resolve: requestShutdown } = Promise.withResolvers<{
    readonly fatal?: unknown
    readonly signal?: string
  }>()
  listenToSignals((signal) => requestShutdown({ signal }))
  process.on('uncaughtException', (fatal) => requestShutdown({ fatal }))
  process.on('unhandledRejection', (fatal) => requestShutdown({ fatal }))
  const { statefulSet, namespace, identity } = config
  try {
    const stop = await start(config, logger, (fatal) => requestShutdown({ fatal }))
    logger.info('managing a StatefulSet', { statefulset: statefulSet, namespace, identity })
    const { signal, fatal } = await shutdownRequested
    if (signal === undefined) {
      logger.fatal('the controller stopped on a fatal error', { error: fatal, stack: errorStack(fatal) })
      return 1
    }
    logger.info('received signal; shutting down', { signal })
    await stop()
    return 0
  } catch (error) {
    logger.fatal('the controller cannot start', { error })
    return 1
  }
}

async function start(config: ControllerConfig, logger: Logger, onFatal: (error: unknown) => void) {
  const { cells: metrics, render } = createMetricSet(controllerMetricTable)
  // The sampling rate is not used: controller actions are rare, so their spans set `always` and are all recorded.
  const tracing =
    config.tracing &&
    (await startTracing({ ...config.tracing, samplesPerMillion: 0 }, logger.child('platform/telemetry/tracing.ts')))
  let certificates: CertificateKeeper | undefined
  const tls = peerTls(config, () => certificates?.peerCredentials, logger)
  const client = new PeerClient({ clock: realClock, tls, addressOf: (host) => findPodAddress(host, kube) })
  const hasNoSecretFile = config.lifecycleSecretOptional && !existsSync(config.lifecycleSecretFile)
  const secretFromFile = hasNoSecretFile ? undefined : readSecret(config.lifecycleSecretFile)
  const signing = {
    get secret(): Buffer | undefined {
      return lifecycleSecret?.secret ?? secretFromFile
    },
    wallMs: () => realClock.wallMs(),
  }
  const lifecycle = new LifecycleClient({ client, signing, timeoutMs: statusTimeoutMs })
  const { statefulSet, namespace, identity, kubeconfig } = config
  const kube: KubeClient = new KubeClient({
    kubeconfig,
    namespace,
    statefulSet,
    identity,
    clock: realClock,
    entropy: realEntropy,
    logger: logger.child('kubernetes/controller/api/kube-client.ts'),
    onChange: () => controller.trigger(),
    onError: ({ verb, resource }, code) => metrics.kubeApiErrors.with(verb, resource, String(code)).inc(),
  })
  certificates =
    config.certificates &&
    new CertificateKeeper({
      ...config.certificates,
      kube,
      clock: realClock,
      entropy: realEntropy,
      logger: logger.child('kubernetes/controller/keepers/certificate-keeper.ts'),
      statefulSet,
    })
  const lifecycleSecret: LifecycleSecretKeeper | undefined = config.createLifecycleSecret
    ? new LifecycleSecretKeeper({
        kube,
        clock: realClock,
        entropy: realEntropy,
        logger: logger.child('kubernetes/controller/keepers/lifecycle-secret-keeper.ts'),
        statefulSet,
      })
    : undefined
  const access = new AccessKeeper({
    kube,
    namespace,
    statefulSet,
    members: new AccessClient(client, signing),
    // A pass submits one job at a time.
    openPasswords: (cost) => new PasswordThreads({ cost, waitingMax: 4 }),
    certificateMs: config.certificates?.lifetimes.certificateMs,
    clock: realClock,
    entropy: realEntropy,
    logger: logger.child('kubernetes/controller/access/access-keeper.ts'),
    isLeading: () => controller.leading,
    onChange: () => controller.trigger(),
  })
  const controller: Controller = new Controller({
    access,
    authorities: new AuthorityKeeper({
      kube,
      clock: realClock,
      logger: logger.child('kubernetes/controller/keepers/authority-keeper.ts'),
      statefulSet,
    }),
    certificates,
    certManager: new CertificateMonitor({
      kube,
      clock: realClock,
      logger: logger.child('kubernetes/controller/keepers/certificate-monitor.ts'),
    }),
    lifecycleSecret,
    kube,
    lifecycle,
    clock: realClock,
    entropy: realEntropy,
    logger: logger.child('kubernetes/controller/controller.ts'),
    metrics,
    tracer: tracing?.tracer,
    statefulSet,
    identity,
    lease: config.lease,
    policy: config.policy,
    peerUrl: (ordinal, set) => formatPeerUrl(config, ordinal, set),
    onFatal,
  })
  let isNamespaceDeleted = false
  const onDeletion = (): void => {
    isNamespaceDeleted = true
  }
  const http = new HttpService({
    shutdownIntent: async (podName) =>
      isNamespaceDeleted ? { intent: 'uninstall', mustLeave: false } : controller.shutdownIntent(podName),
    isTerminating: (podName) => controller.isTerminating(podName),
    metricsText: render,
    logger: logger.child('kubernetes/controller/http-service.ts'),
  })
  const port = await http.listen(config.listenHost, config.listenPort)
  logger.info('now serving requests from members', { address: `${config.listenHost}:${port}` })
  kube.start()
  controller.start()
  const stopping = new AbortController()
  const monitoring = new BackupMonitor({
    kube,
    clock: realClock,
    logger: logger.child('kubernetes/controller/keepers/backup-monitor.ts'),
    isLeading: () => controller.leading,
    metrics,
  }).run(stopping.signal)
  return async (): Promise<void> => {
    stopping.abort()
    await Promise.all([controller.stop(), outliveDeletedMembers({ kube, clock: realClock, logger, onDeletion })])
    await access.close()
    await kube.stop()
    await monitoring
    await http.close()
    client.close()
    await tracing?.close()
  }
}

function formatPeerUrl({ peerUrl, statefulSet, namespace }: ControllerConfig, ordinal: number, set: KubeSet): string {
  return peerUrl
    .replace('{pod}', `${statefulSet}-${ordinal}`)
    .replace('{service}', set.serviceName)
    .replace('{namespace}', namespace)
}

/**
 * Resolves a pod's address from the informer. DNS can take 30 s to learn of a new pod, and as long to forget an old
 * one.
 */
function findPodAddress(host: string, kube: KubeClient): string | undefined {
  const [name] = host.split('.', 1)
  return kube.cached().pods.find((pod) => pod.name === name)?.ip || undefined
}
