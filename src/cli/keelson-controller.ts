#!/usr/bin/env node
/** `keelson-controller`: reconciles the cluster's membership with `spec.replicas` of its StatefulSet. */
import '../platform/process/process-defaults.ts'
import { hostname } from 'node:os'
import { readIfExists } from '../platform/io/text-file.ts'
import { requireSupportedNode } from '../platform/process/require-node.ts'
import { requireUtf8Arguments } from '../platform/process/require-utf8.ts'
import { createLogger } from '../platform/telemetry/log.ts'
import { parseControllerArgs } from '../server/config/controller-config.ts'

requireSupportedNode('keelson-controller')
requireUtf8Arguments([], 2)
/** Exists only inside a pod. */
const namespaceFile = '/var/run/secrets/kubernetes.io/serviceaccount/namespace'

const parsed = parseControllerArgs(process.argv.slice(2), {
  env: process.env,
  podNamespace: readIfExists(namespaceFile)?.trim() ?? '',
  hostName: hostname(),
  pid: process.pid,
})
if ('output' in parsed) {
  process[parsed.code === 0 ? 'stdout' : 'stderr'].write(parsed.output)
  process.exitCode = parsed.code
} else {
  const logger = createLogger({ ...parsed.config.log, caller: 'cli/keelson-controller.ts' })
  // Imported lazily, because the Kubernetes client takes a second to load.
  const { runController } = await import('../kubernetes/app/run-controller.ts')
  process.exitCode = await runController(parsed.config, logger)
  logger.close()
  process.exit()
}
