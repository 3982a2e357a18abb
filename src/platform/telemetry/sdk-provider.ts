/** Assembles the OpenTelemetry SDK's tracer provider. This module is loaded only when tracing is enabled. */
import { resources, tracing } from '@opentelemetry/sdk-node'
import { realClock, sleep } from '../io/clock.ts'
import { EndedSpans } from './ended-spans.ts'
import type { Logger } from './log.ts'
import { logSdkProblems } from './sdk-log.ts'
import { createTracer } from './sdk-tracer.ts'
import { createSpanExporter } from './span-exporter.ts'
import type { Tracing, TracingOptions } from './tracing.ts'

/**
 * One batch is in flight at a time, and spans that do not fit in the queue are dropped. A queued span takes about 1 KiB.
 * A batch is encoded on the event loop in one step, so a larger batch would delay requests. A partial batch waits for
 * the SDK's default of 5 seconds, because each export has a fixed cost.
 */
const batching = { maxQueueSize: 8_192, maxExportBatchSize: 512 }
/** How long a stopping process waits for the collector. */
const closeMs = 2_000

export async function startProvider(options: TracingOptions, logger: Pick<Logger, 'warn'>): Promise<Tracing> {
  const { onDropped } = logSdkProblems(logger)
  const exporter = createSpanExporter(options.endpoint)
  const ended = new EndedSpans({
    resource: await detectResource(options),
    spanProcessors: [new tracing.BatchSpanProcessor(exporter, batching)],
  })
  const close = async (): Promise<void> => {
    const closed = new AbortController()
    const timeout = sleep(realClock, closeMs, closed.signal).then(() => {
      throw new Error(`the collector did not accept the last spans within ${closeMs} ms`)
    })
    await Promise.race([ended.shutdown(), timeout]).catch(onDropped)
    closed.abort()
  }
  return { tracer: createTracer(ended, options.samplesPerMillion), close }
}

/** OTEL_SERVICE_NAME and OTEL_RESOURCE_ATTRIBUTES override the options. */
async function detectResource({
  serviceName,
  serviceVersion,
  instanceId,
}: TracingOptions): Promise<resources.Resource> {
  const { hostDetector, processDetector, envDetector } = resources
  const detected = resources.detectResources({ detectors: [hostDetector, processDetector, envDetector] })
  await detected.waitForAsyncAttributes?.()
  // The command line may contain a password.
  const { 'process.command_args': _commandLine, ...attributes } = detected.attributes
  return resources.resourceFromAttributes({
    ...resources.defaultResource().attributes,
    'service.name': serviceName,
    'service.version': serviceVersion,
    'service.instance.id': instanceId,
    ...attributes,
  })
}
