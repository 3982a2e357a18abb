/** Exports spans to a collector over gRPC. */
import { Client, type ClientOptions, Metadata, type ServiceError, status } from '@grpc/grpc-js'
import type { convertLegacyOtlpGrpcOptions } from '@opentelemetry/otlp-grpc-exporter-base'
import { grpcTarget } from '../io/dns/grpc-resolver.ts'
import { type CollectorClient, type ExportResult, parseExportResponse, retryDelayMs } from './export-result.ts'

const path = '/opentelemetry.proto.collector.trace.v1.TraceService/Export'

/**
 * The retryable codes from the OTLP specification. `RESOURCE_EXHAUSTED` is retryable only with a retry delay; without
 * one it means that the request is too large.
 */
const retryableCodes: ReadonlySet<number> = new Set([
  status.CANCELLED,
  status.DEADLINE_EXCEEDED,
  status.ABORTED,
  status.OUT_OF_RANGE,
  status.UNAVAILABLE,
  status.DATA_LOSS,
])

const gzip = 2

export function createGrpcCollectorClient(options: ReturnType<typeof convertLegacyOtlpGrpcOptions>): CollectorClient {
  const channelOptions: ClientOptions = {
    'grpc.default_compression_algorithm': options.compression === 'gzip' ? gzip : 0,
    // Give each new client its own connection.
    'grpc.use_local_subchannel_pool': 1,
  }
  let client: Client | undefined
  const bytes = (message: Buffer): Buffer => message
  return {
    send: (request) =>
      new Promise((resolve) => {
        client ??= new Client(grpcTarget(options.url), options.credentials(), channelOptions)
        const deadline = Date.now() + options.timeoutMillis
        const message = Buffer.from(request.buffer, request.byteOffset, request.byteLength)
        client.makeUnaryRequest(path, bytes, bytes, message, options.metadata(), { deadline }, (error, response) => {
          if (error?.code === status.DEADLINE_EXCEEDED) {
            // Reconnect, because nothing else would detect a dead connection.
            client?.close()
            client = undefined
          }
          resolve(error === null ? parseExportResponse(response ?? Buffer.alloc(0)) : failure(error))
        })
      }),
    close: () => client?.close(),
  }
}

function failure(error: ServiceError): ExportResult {
  const [details] = (error.metadata ?? new Metadata()).get('grpc-status-details-bin')
  const waitMs = Buffer.isBuffer(details) ? retryDelayMs(details) : undefined
  if (retryableCodes.has(error.code) || (error.code === status.RESOURCE_EXHAUSTED && waitMs !== undefined)) {
    return { kind: 'retryable', error, waitMs }
  }
  return { kind: 'permanent', error }
}
