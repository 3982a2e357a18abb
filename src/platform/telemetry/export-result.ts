/**
 * The result of exporting spans to a collector over gRPC or HTTP (OTLP specification, "Partial Success", "Failures",
 * "Throttling").
 *
 * Field numbers come from opentelemetry/proto/collector/trace/v1/trace_service.proto and
 * google/rpc/{status,error_details}.proto.
 */
import { DecodeError } from '../../generated/runtime/codec.ts'
import { Reader } from '../../generated/runtime/reader.ts'

export type ExportResult =
  /**
   * `rejected` counts the spans that the collector discarded, which are not resent. `remark` is the collector's reason
   * or warning, and may be empty.
   */
  | { readonly kind: 'accepted'; readonly rejected: number; readonly remark: string }
  /** A retryable failure. If the collector specified `waitMs`, no request may be sent for that long. */
  | { readonly kind: 'retryable'; readonly error: Error; readonly waitMs?: number | undefined }
  /** A permanent failure. The request must not be retried. */
  | { readonly kind: 'permanent'; readonly error: Error }

/** Sends an `ExportTraceServiceRequest`, without retries. */
export interface CollectorClient {
  send(request: Uint8Array): Promise<ExportResult>
  close(): void
}

/** Parses an `ExportTraceServiceResponse`. The spans count as accepted even if the response is malformed. */
export function parseExportResponse(response: Buffer): ExportResult {
  const [partialSuccess] = readBytesFields(response, 1)
  const fields = partialSuccess ?? Buffer.alloc(0)
  return {
    kind: 'accepted',
    rejected: readNumberField(fields, 1),
    remark: readBytesFields(fields, 2)[0]?.toString() ?? '',
  }
}

/** Returns the message of a `google.rpc.Status`, or '' if it has none. */
export function parseStatusMessage(status: Buffer): string {
  return readBytesFields(status, 2)[0]?.toString() ?? ''
}

/** Returns the delay from the `RetryInfo` of a `google.rpc.Status`, or undefined if it has none. */
export function retryDelayMs(status: Buffer): number | undefined {
  for (const detail of readBytesFields(status, 3)) {
    if (readBytesFields(detail, 1)[0]?.toString().endsWith('/google.rpc.RetryInfo') !== true) continue
    const [retryInfo = Buffer.alloc(0)] = readBytesFields(detail, 2)
    const [delay = Buffer.alloc(0)] = readBytesFields(retryInfo, 1)
    return readNumberField(delay, 1) * 1000 + readNumberField(delay, 2) / 1e6
  }
  return undefined
}

const lengthDelimited = 2
const varint = 0

function readNumberField(message: Buffer, field: number): number {
  return readFields(message, field, varint, (reader) => reader.int64Number())[0] ?? 0
}

function readBytesFields(message: Buffer, field: number): readonly Buffer[] {
  return readFields(message, field, lengthDelimited, (reader) => reader.bytes())
}

/** Stops at the first invalid protobuf, because many proxies respond with an HTML page. */
function readFields<T>(message: Buffer, field: number, type: number, read: (reader: Reader) => T): readonly T[] {
  const found: T[] = []
  const reader = new Reader(message, 0, message.length)
  try {
    while (reader.position < reader.end) {
      const tag = reader.tag()
      if (tag === ((field << 3) | type)) found.push(read(reader))
      else reader.skip(tag, 'response', {})
    }
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error
  }
  return found
}
