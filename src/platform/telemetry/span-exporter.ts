/**
 * Configures the span destination and the resource attributes. The OpenTelemetry SDK detects the process and reads the
 * standard variables:
 * - OTEL_EXPORTER_OTLP_ENDPOINT, _PROTOCOL, _HEADERS, _CERTIFICATE, _CLIENT_CERTIFICATE, _CLIENT_KEY, _INSECURE,
 *   _COMPRESSION and _TIMEOUT, each also as OTEL_EXPORTER_OTLP_TRACES_...
 * - OTEL_SERVICE_NAME and OTEL_RESOURCE_ATTRIBUTES
 *
 * Each variable takes effect independently of the others. This module is loaded only when tracing is enabled.
 */

import { DiagLogLevel, diag } from '@opentelemetry/api'
import { convertLegacyHttpOptions } from '@opentelemetry/otlp-exporter-base/node-http'
import { convertLegacyOtlpGrpcOptions } from '@opentelemetry/otlp-grpc-exporter-base'
import { resources } from '@opentelemetry/sdk-node'
import { completeUrl, localhost } from '../../base/address.ts'
import { createGrpcCollectorClient } from './collector-grpc.ts'
import { createHttpCollectorClient } from './collector-http.ts'
import type { CollectorClient } from './export-result.ts'
import type { Logger } from './log.ts'
import type { Attributes, TracingOptions } from './tracing.ts'

export async function openCollector(
  options: TracingOptions,
  logger: Pick<Logger, 'warn'>,
): Promise<{ readonly resource: Attributes; readonly client: CollectorClient }> {
  const warn = (message: string): void => logger.warn(`OpenTelemetry: ${message}`)
  const ignore = (): void => {}
  // Surface SDK warnings about invalid variables and unreadable certificates. The SDK reports discarded resource
  // attributes only at debug level, so raise that to a warning.
  const debug = (message: string): void => (message.startsWith('EnvDetector failed') ? warn(message) : undefined)
  const listener = { error: warn, warn, info: ignore, debug, verbose: ignore }
  diag.setLogger(listener, { logLevel: DiagLogLevel.DEBUG, suppressOverrideMessage: true })
  const { detectResources, hostDetector, processDetector, envDetector } = resources
  const detected = detectResources({ detectors: [hostDetector, processDetector, envDetector] })
  await detected.waitForAsyncAttributes?.()
  return {
    resource: { ...ownAttributes(options), ...scalarAttributes(detected.attributes) },
    client: openClient(options.endpoint),
  }
}

function ownAttributes({ serviceName, serviceVersion, instanceId }: TracingOptions): Attributes {
  return {
    'service.name': serviceName,
    'service.version': serviceVersion,
    ...(instanceId === '' ? {} : { 'service.instance.id': instanceId }),
    'telemetry.sdk.language': 'nodejs',
    'telemetry.sdk.name': 'keelson',
  }
}

/** Keeps only scalar attributes. The only non-scalar attribute is the process's command line. */
function scalarAttributes(detected: Readonly<Record<string, unknown>>): Attributes {
  const attributes: Record<string, string | number | boolean> = {}
  for (const [key, value] of Object.entries(detected)) {
    if (typeof value === 'string' || typeof value === 'number' || typeof value === 'boolean') attributes[key] = value
  }
  return attributes
}

/** The TRACES variant of a variable takes precedence. An empty value counts as unset, as elsewhere in OpenTelemetry. */
function readOtlpVariable(name: string): string | undefined {
  const { [`OTEL_EXPORTER_OTLP_TRACES_${name}`]: forTraces, [`OTEL_EXPORTER_OTLP_${name}`]: general } = process.env
  return forTraces?.trim() || general?.trim() || undefined
}

function openClient(address: string): CollectorClient {
  const hasEndpointVariable = readOtlpVariable('ENDPOINT') !== undefined
  const origin = completeUrl(address, localhost, wantsTls() ? 'https' : 'http')
  if (readOtlpVariable('PROTOCOL')?.startsWith('http')) {
    // The flag defaults to the gRPC port, so switch to OpenTelemetry's default HTTP port.
    const url = address === defaultAddress ? origin.replace(/4317$/, '4318') : origin
    const headers = { 'Content-Type': 'application/x-protobuf' }
    return createHttpCollectorClient(
      convertLegacyHttpOptions(hasEndpointVariable ? {} : { url: `${url}/v1/traces` }, 'TRACES', 'v1/traces', headers),
    )
  }
  return createGrpcCollectorClient(convertLegacyOtlpGrpcOptions(hasEndpointVariable ? {} : { url: origin }, 'TRACES'))
}

/** The default of --distributed-tracing-address. */
const defaultAddress = 'localhost:4317'

/** The flag's address has no scheme, so use TLS if certificates are configured. */
function wantsTls(): boolean {
  const insecure = readOtlpVariable('INSECURE')?.toLowerCase()
  if (insecure !== undefined) return insecure === 'false'
  return readOtlpVariable('CERTIFICATE') !== undefined || readOtlpVariable('CLIENT_CERTIFICATE') !== undefined
}
