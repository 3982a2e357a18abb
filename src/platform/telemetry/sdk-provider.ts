/** Assembles the OpenTelemetry SDK's tracer provider. This module is loaded only when tracing is enabled. */
import * as resources from '@opentelemetry/resources'
import { BatchSpanProcessor, type BatchSpanProcessorOptions } from '@opentelemetry/sdk-trace'
import { realClock, sleep } from '../io/clock.ts'
import { EndedSpans } from './ended-spans.ts'
import type { Logger } from './log.ts'
import { fraction, oneOf, positiveInteger, readVariable, trueOrFalse } from './otel-variables.ts'
import { logSdkProblems } from './sdk-log.ts'
import { createTracer, type Sampling } from './sdk-tracer.ts'
import { createSpanExporter } from './span-exporter.ts'
import type { Tracing, TracingOptions } from './tracing.ts'

/**
 * One batch is in flight at a time, and spans that do not fit in the queue are dropped. A queued span takes about 1 KiB.
 * A batch is encoded on the event loop in one step, so a larger batch would delay requests. A partial batch waits for
 * the SDK's default of 5 seconds, because each export has a fixed cost.
 */
function readBatching(): Omit<BatchSpanProcessorOptions, 'exporter'> {
  return {
    maxQueueSize: readVariable('OTEL_BSP_MAX_QUEUE_SIZE', positiveInteger) ?? 8_192,
    maxExportBatchSize: readVariable('OTEL_BSP_MAX_EXPORT_BATCH_SIZE', positiveInteger) ?? 512,
    scheduledDelayMillis: readVariable('OTEL_BSP_SCHEDULE_DELAY', positiveInteger) ?? 5_000,
    exportTimeoutMillis: readVariable('OTEL_BSP_EXPORT_TIMEOUT', positiveInteger) ?? 30_000,
  }
}

/** How long a stopping process waits for the collector. */
const closeMs = 2_000

export async function startProvider(
  options: TracingOptions,
  logger: Pick<Logger, 'warn'>,
): Promise<Tracing | undefined> {
  const { onDropped } = logSdkProblems(logger)
  const sampling = readSampling(options)
  if (sampling === undefined) return undefined
  const exporter = createSpanExporter(options.endpoint)
  const ended = new EndedSpans({
    resource: await detectResource(options),
    spanProcessors: [new BatchSpanProcessor({ exporter, ...readBatching() })],
  })
  const close = async (): Promise<void> => {
    const closed = new AbortController()
    const timeout = sleep(realClock, closeMs, closed.signal).then(() => {
      throw new Error(`the collector did not accept the last spans within ${closeMs} ms`)
    })
    await Promise.race([ended.shutdown(), timeout]).catch(onDropped)
    closed.abort()
  }
  return { tracer: createTracer(ended, sampling), close }
}

const rootSamplers = ['always_on', 'always_off', 'traceidratio']
const samplers = oneOf(...rootSamplers, ...rootSamplers.map((name) => `parentbased_${name}`))

/** Returns undefined if a variable turns tracing off. */
function readSampling({ samplesPerMillion }: TracingOptions): Sampling | undefined {
  if (readVariable('OTEL_SDK_DISABLED', trueOrFalse) === 'true') return undefined
  if (readVariable('OTEL_TRACES_EXPORTER', oneOf('otlp', 'none')) === 'none') return undefined
  const sampler = readVariable('OTEL_TRACES_SAMPLER', samplers)
  if (sampler === undefined) return { ratio: samplesPerMillion / 1_000_000, followsCaller: true }
  if (sampler === 'always_off') return undefined
  const followsCaller = sampler.startsWith('parentbased')
  if (sampler.endsWith('ratio')) return { ratio: readVariable('OTEL_TRACES_SAMPLER_ARG', fraction) ?? 1, followsCaller }
  return { ratio: sampler.endsWith('_on') ? 1 : 0, followsCaller }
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
