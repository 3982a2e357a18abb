/** A loopback OTLP collector for tests. It records the requests it receives and decodes their spans. */
import { Server, ServerCredentials } from '@grpc/grpc-js'

/** OTLP span kind numbers. */
const kinds = { internal: 1, server: 2, client: 3, producer: 4, consumer: 5 } as const

export interface ReceivedSpan {
  readonly name: string
  /** The `service.instance.id` of the sending process. */
  readonly instance: string
  readonly traceId: string
  readonly spanId: string
  readonly tracestate: string
  /** '' for a root span. */
  readonly parentId: string
  readonly kind: keyof typeof kinds
  /** Fractional milliseconds since the Unix epoch. */
  readonly startMs: number
  readonly endMs: number
  readonly attributes: Readonly<Record<string, string | number | boolean>>
  /** IDs of the linked spans. */
  readonly links: readonly string[]
  readonly events: readonly string[]
  readonly failed: boolean
}

export interface Collector {
  /** The raw requests, in order of arrival. */
  readonly exported: Buffer[]
  readonly port: number
  spans(): ReceivedSpan[]
  /** Withholds responses until the returned function is called. */
  freeze(): () => void
  close(): void
}

/** A response with an empty `partial_success`, which means that every span was accepted. */
const accepted = Buffer.from([0x0a, 0])

export async function startCollector(credentials = ServerCredentials.createInsecure()): Promise<Collector> {
  const exported: Buffer[] = []
  let withheld: (() => void)[] | undefined
  const server = new Server()
  const bytes = (value: Buffer): Buffer => value
  const path = '/opentelemetry.proto.collector.trace.v1.TraceService/Export'
  const codec = {
    requestSerialize: bytes,
    requestDeserialize: bytes,
    responseSerialize: bytes,
    responseDeserialize: bytes,
  }
  server.addService(
    { export: { path, requestStream: false, responseStream: false, ...codec } },
    {
      export: (call: { request: Buffer }, reply: (error: null, answer: Buffer) => void) => {
        exported.push(call.request)
        const respond = (): void => reply(null, accepted)
        if (withheld === undefined) respond()
        else withheld.push(respond)
      },
    },
  )
  const port = await new Promise<number>((resolve, reject) => {
    server.bindAsync('127.0.0.1:0', credentials, (error, bound) => (error === null ? resolve(bound) : reject(error)))
  })
  const freeze = () => {
    withheld = []
    return (): void => {
      for (const respond of withheld ?? []) respond()
      withheld = undefined
    }
  }
  return { exported, port, freeze, spans: () => exported.flatMap(spansIn), close: () => server.forceShutdown() }
}

/**
 * Decodes a protobuf message by field number. Varint and fixed fields become bigints, and length-delimited fields
 * become bytes.
 */
function fields(message: Buffer): Map<number, (Buffer | bigint)[]> {
  const found = new Map<number, (Buffer | bigint)[]>()
  let at = 0
  const varint = (): bigint => {
    let value = 0n
    for (let shift = 0n; ; shift += 7n) {
      const byte = message.readUInt8(at++)
      value |= BigInt(byte & 0x7f) << shift
      if (byte < 0x80) return value
    }
  }
  while (at < message.length) {
    const tag = Number(varint())
    let value: Buffer | bigint
    if ((tag & 7) === 0) value = varint()
    else if ((tag & 7) === 1) {
      value = message.readBigUInt64LE(at)
      at += 8
    } else if ((tag & 7) === 2) {
      const length = Number(varint())
      value = message.subarray(at, at + length)
      at += length
    } else {
      value = BigInt(message.readUInt32LE(at))
      at += 4
    }
    const number = tag >>> 3
    found.set(number, [...(found.get(number) ?? []), value])
  }
  return found
}

function messages(message: Buffer, number: number): Buffer[] {
  return (fields(message).get(number) ?? []).filter((value) => Buffer.isBuffer(value))
}

/**
 * Decodes the spans of an `ExportTraceServiceRequest`. Field numbers: resource_spans 1 holds resource 1 (attributes 1)
 * and scope_spans 2 (spans 2).
 */
export function spansIn(request: Buffer): ReceivedSpan[] {
  return messages(request, 1).flatMap((from) => {
    const resource = Object.fromEntries(messages(from, 1).flatMap((about) => messages(about, 1).map(readAttribute)))
    return messages(from, 2)
      .flatMap((scope) => messages(scope, 2))
      .map((span) => readSpan(span, String(resource['service.instance.id'] ?? '')))
  })
}

function readSpan(bytes: Buffer, instance: string): ReceivedSpan {
  const span = fields(bytes)
  const text = (number: number, encoding: BufferEncoding = 'utf8'): string => {
    const [value] = span.get(number) ?? []
    return Buffer.isBuffer(value) ? value.toString(encoding) : ''
  }
  const timeMs = (number: number): number => Number(span.get(number)?.[0] ?? 0n) / 1e6
  const [status] = messages(bytes, 15)
  const kind = (Object.keys(kinds) as (keyof typeof kinds)[]).find((name) => BigInt(kinds[name]) === span.get(6)?.[0])
  return {
    instance,
    traceId: text(1, 'hex'),
    spanId: text(2, 'hex'),
    tracestate: text(3),
    parentId: text(4, 'hex'),
    name: text(5),
    kind: kind ?? 'internal',
    startMs: timeMs(7),
    endMs: timeMs(8),
    attributes: Object.fromEntries(messages(bytes, 9).map(readAttribute)),
    events: messages(bytes, 11).map((event) => messages(event, 2)[0]?.toString() ?? ''),
    links: messages(bytes, 13).flatMap((link) => messages(link, 2).map((id) => id.toString('hex'))),
    failed: status !== undefined && fields(status).get(3)?.[0] === 2n,
  }
}

/** Decodes a KeyValue. Field numbers: key 1, value 2 (string 1, bool 2, int 3, double 4). */
function readAttribute(bytes: Buffer): [string, string | number | boolean] {
  const key = messages(bytes, 1)[0]?.toString() ?? ''
  const value = fields(messages(bytes, 2)[0] ?? Buffer.alloc(0))
  const [text] = value.get(1) ?? []
  if (Buffer.isBuffer(text)) return [key, text.toString()]
  const [flag] = value.get(2) ?? []
  if (flag !== undefined) return [key, flag === 1n]
  const [double] = value.get(4) ?? []
  if (typeof double === 'bigint') return [key, new Float64Array(BigUint64Array.of(double).buffer)[0] ?? Number.NaN]
  return [key, Number(value.get(3)?.[0] ?? 0n)]
}
