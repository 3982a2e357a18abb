/**
 * Selects the SDK's OTLP exporter and its destination from the flag and the standard variables:
 * OTEL_EXPORTER_OTLP_ENDPOINT, _PROTOCOL, _HEADERS, _CERTIFICATE, _CLIENT_CERTIFICATE, _CLIENT_KEY, _INSECURE,
 * _COMPRESSION and _TIMEOUT, each also as OTEL_EXPORTER_OTLP_TRACES_...
 *
 * Each variable takes effect independently of the others.
 */

// The exporter would otherwise load gRPC during its first export, and block the event loop while requests wait.
import '@grpc/grpc-js'
import { OTLPTraceExporter as GrpcExporter } from '@opentelemetry/exporter-trace-otlp-grpc'
import { OTLPTraceExporter as HttpExporter } from '@opentelemetry/exporter-trace-otlp-proto'
import type { tracing } from '@opentelemetry/sdk-node'
import { completeUrl, localhost } from '../../base/address.ts'

/** The TRACES variant of a variable takes precedence. An empty value counts as unset, as elsewhere in OpenTelemetry. */
function readOtlpVariable(name: string): string | undefined {
  const { [`OTEL_EXPORTER_OTLP_TRACES_${name}`]: forTraces, [`OTEL_EXPORTER_OTLP_${name}`]: general } = process.env
  return forTraces?.trim() || general?.trim() || undefined
}

/** @param address the collector's `host:port`, unless a variable names an endpoint */
export function createSpanExporter(address: string): tracing.SpanExporter {
  const hasEndpointVariable = readOtlpVariable('ENDPOINT') !== undefined
  const origin = completeUrl(address, localhost, wantsTls() ? 'https' : 'http')
  if (readOtlpVariable('PROTOCOL')?.startsWith('http')) {
    // The flag defaults to the gRPC port, so switch to OpenTelemetry's default HTTP port.
    const url = address === defaultAddress ? origin.replace(/4317$/, '4318') : origin
    return new HttpExporter(hasEndpointVariable ? {} : { url: `${url}/v1/traces` })
  }
  return new GrpcExporter(hasEndpointVariable ? {} : { url: origin })
}

/** The default of --distributed-tracing-address. */
const defaultAddress = 'localhost:4317'

/** The flag's address has no scheme, so use TLS if certificates are configured. */
function wantsTls(): boolean {
  const insecure = readOtlpVariable('INSECURE')?.toLowerCase()
  if (insecure !== undefined) return insecure === 'false'
  return readOtlpVariable('CERTIFICATE') !== undefined || readOtlpVariable('CLIENT_CERTIFICATE') !== undefined
}
