/**
 * Selects the SDK's OTLP exporter and its destination from the flag and the standard variables:
 * OTEL_EXPORTER_OTLP_ENDPOINT, _PROTOCOL, _HEADERS, _CERTIFICATE, _CLIENT_CERTIFICATE, _CLIENT_KEY, _INSECURE,
 * _COMPRESSION and _TIMEOUT, each also as OTEL_EXPORTER_OTLP_TRACES_...
 *
 * Each variable takes effect independently of the others.
 */

import { readFileSync } from 'node:fs'
import { createSecureContext } from 'node:tls'
// Without this import, the exporter would load gRPC during its first export, and block the event loop while requests wait.
import { ChannelCredentials } from '@grpc/grpc-js'
import { OTLPTraceExporter as GrpcExporter } from '@opentelemetry/exporter-trace-otlp-grpc'
import { OTLPTraceExporter as HttpExporter } from '@opentelemetry/exporter-trace-otlp-proto'
import type { SpanExporter } from '@opentelemetry/sdk-trace'
import { completeUrl, isLoopback, localhost, stripBrackets } from '../../base/address.ts'
import { connectTls } from '../tls/connect.ts'
import { withHandshake } from '../tls/grpc-handshake.ts'
import { oneOf, readVariable, trueOrFalse, type VariableType } from './otel-variables.ts'

/** The SDK's enumeration of `gzip` and `none`, which the exporters' packages do not export. */
type Compression = NonNullable<NonNullable<ConstructorParameters<typeof GrpcExporter>[0]>['compression']>

/** The TRACES variant of a variable takes precedence. */
function readOtlpVariable<T>(name: string, type: VariableType<T>): T | undefined {
  return readVariable(`OTEL_EXPORTER_OTLP_TRACES_${name}`, type) ?? readVariable(`OTEL_EXPORTER_OTLP_${name}`, type)
}

/**
 * @param address the collector's `host:port`, unless a variable names an endpoint
 * @throws Error if the address or a certificate is invalid
 */
export function createSpanExporter(address: string): SpanExporter {
  const insecure = readOtlpVariable('INSECURE', trueOrFalse)
  // The flag's address has no scheme, so use TLS if certificates are configured.
  const wantsTls = insecure === undefined ? hasCertificates() : insecure === 'false'
  const origin = completeUrl(address, localhost, wantsTls ? 'https' : 'http')
  const endpoint = endpointType(insecure === 'true' ? 'http' : 'https')
  const compression = (readOtlpVariable('COMPRESSION', oneOf('gzip', 'none')) ?? 'none') as Compression
  // An OTLP/HTTP collector accepts both encodings on one port, so `http/json` sends protobuf too.
  if (readOtlpVariable('PROTOCOL', oneOf('grpc', 'http/protobuf', 'http/json', 'http'))?.startsWith('http')) {
    // The flag defaults to the gRPC port, so switch to OpenTelemetry's default HTTP port.
    const fromFlag = address === defaultAddress ? origin.replace(/4317$/, '4318') : origin
    const base = readVariable('OTEL_EXPORTER_OTLP_ENDPOINT', endpoint) ?? fromFlag
    const url = readVariable('OTEL_EXPORTER_OTLP_TRACES_ENDPOINT', endpoint) ?? `${base.replace(/\/$/, '')}/v1/traces`
    return new HttpExporter({ url, compression })
  }
  const url = readOtlpVariable('ENDPOINT', endpoint) ?? origin
  const { protocol, hostname } = new URL(url)
  const host = stripBrackets(hostname)
  restrictProxy(host)
  return new GrpcExporter({ url, compression, ...(protocol === 'https:' && { credentials: tlsCredentials(host) }) })
}

/** The handshake of grpc-js would send an IP address as the server name, which Node.js rejects. */
function tlsCredentials(host: string): ChannelCredentials {
  const read = (name: string, defaultPath?: string): Buffer | undefined => {
    const path = readOtlpVariable(name, pathType) ?? defaultPath
    return path === undefined ? undefined : readFileSync(path)
  }
  const secureContext = createSecureContext({
    ca: read('CERTIFICATE', readVariable('GRPC_DEFAULT_SSL_ROOTS_FILE_PATH', pathType)),
    cert: read('CLIENT_CERTIFICATE'),
    key: read('CLIENT_KEY'),
  })
  return withHandshake(ChannelCredentials.createFromSecureContext(secureContext), (socket) =>
    connectTls({ secureContext, socket, host, servername: host, ALPNProtocols: ['h2'] }),
  )
}

/** The default of --distributed-tracing-address. */
const defaultAddress = 'localhost:4317'

const pathType: VariableType<string> = { expected: 'a path', parse: String }

function hasCertificates(): boolean {
  return ['CERTIFICATE', 'CLIENT_CERTIFICATE'].some((name) => readOtlpVariable(name, pathType) !== undefined)
}

function endpointType(defaultScheme: 'http' | 'https'): VariableType<string> {
  return {
    expected: 'a URL such as http://collector:4317 or http://[::1]:4317',
    parse: (text) => {
      const url = completeUrl(text.includes('://') ? text : `${defaultScheme}://${text}`, localhost)
      return URL.canParse(url) ? url : undefined
    },
  }
}

/**
 * Like etcd, uses no proxy for a collector on this machine or in NO_PROXY, and never uses `http_proxy`. The exporter takes
 * no channel options, so the only way to tell grpc-js is its variable `no_grpc_proxy`.
 */
function restrictProxy(host: string): void {
  const { env } = process
  const hasTunnel = Boolean(env['grpc_proxy'] || env['https_proxy'])
  if (!hasTunnel && !env['http_proxy']) return
  const exempt = (env['no_grpc_proxy'] || env['no_proxy'] || env['NO_PROXY'] || '').split(/[\s,]+/)
  if (!hasTunnel || isLoopback(host) || exempt.includes('*')) exempt.push(host)
  env['no_grpc_proxy'] = exempt.filter((entry) => entry !== '').join()
}
