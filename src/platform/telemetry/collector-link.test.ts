import assert from 'node:assert/strict'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { buffer } from 'node:stream/consumers'
import { after, test } from 'node:test'
import { gunzipSync } from 'node:zlib'
import { credentials, Metadata, Server, ServerCredentials, type sendUnaryData, status } from '@grpc/grpc-js'
import { createGrpcCollectorClient } from './collector-grpc.ts'
import { createHttpCollectorClient } from './collector-http.ts'
import type { CollectorClient } from './export-result.ts'

/** Encodes a length-delimited protobuf field. */
const field = (number: number, value: string | Buffer): Buffer => {
  const bytes = Buffer.from(value)
  return Buffer.concat([Buffer.from([(number << 3) | 2, bytes.length]), bytes])
}
const statusMessage = (text: string, ...details: readonly Buffer[]) =>
  Buffer.concat([field(2, text), ...details.map((detail) => field(3, detail))])
/** 3.5 seconds. */
const duration = Buffer.from([1 << 3, 3, 2 << 3, 0x80, 0xca, 0xb5, 0xee, 0x01])
const retryInfo = Buffer.concat([field(1, 'type.googleapis.com/google.rpc.RetryInfo'), field(2, field(1, duration))])
const other = Buffer.concat([field(1, 'type.googleapis.com/google.rpc.DebugInfo'), field(2, 'x')])
const partialSuccess = field(1, Buffer.concat([Buffer.from([1 << 3, 3]), field(2, 'too old')]))

/** Sends a request and returns the result, with any error reduced to its message. */
async function ask(link: CollectorClient): Promise<Record<string, unknown>> {
  const { ...answer }: Record<string, unknown> = await link.send(Buffer.from('spans'))
  if (answer['error'] !== undefined) answer['error'] = (answer['error'] as Error).message
  return answer
}

let next: { readonly code: number; readonly details: string; readonly metadata?: Metadata } | Buffer = Buffer.alloc(0)
const grpc = new Server()
const bytes = (value: Buffer): Buffer => value
grpc.addService(
  {
    export: {
      path: '/opentelemetry.proto.collector.trace.v1.TraceService/Export',
      requestStream: false,
      responseStream: false,
      requestSerialize: bytes,
      requestDeserialize: bytes,
      responseSerialize: bytes,
      responseDeserialize: bytes,
    },
  },
  {
    export: ({ request }: { request: Buffer }, reply: sendUnaryData<Buffer>) => {
      assert.equal(request.toString(), 'spans')
      if (Buffer.isBuffer(next)) reply(null, next)
      else reply(next)
    },
  },
)
const grpcPort = await new Promise<number>((resolve, reject) => {
  const started = (error: Error | null, port: number) => (error === null ? resolve(port) : reject(error))
  grpc.bindAsync('127.0.0.1:0', ServerCredentials.createInsecure(), started)
})
after(() => grpc.forceShutdown())

function withDetails(code: number, ...details: readonly Buffer[]) {
  const metadata = new Metadata()
  metadata.set('grpc-status-details-bin', statusMessage('busy', ...details))
  return { code, details: 'busy', metadata }
}
const common = { timeoutMillis: 10_000, concurrencyLimit: 1 }

const grpcRows = [
  { name: 'taken', next: Buffer.alloc(0), want: { kind: 'accepted', rejected: 0, remark: '' } },
  { name: 'some spans rejected', next: partialSuccess, want: { kind: 'accepted', rejected: 3, remark: 'too old' } },
  { name: 'a malformed response', next: Buffer.from('<html>'), want: { kind: 'accepted', rejected: 0, remark: '' } },
  { name: 'unavailable', next: { code: status.UNAVAILABLE, details: 'busy' }, want: { kind: 'retryable' } },
  {
    name: 'unavailable with a retry delay',
    next: withDetails(status.UNAVAILABLE, other, retryInfo),
    want: { kind: 'retryable', waitMs: 3500 },
  },
  {
    name: 'resource exhausted with a retry delay',
    next: withDetails(status.RESOURCE_EXHAUSTED, retryInfo),
    want: { kind: 'retryable', waitMs: 3500 },
  },
  {
    name: 'resource exhausted without a retry delay',
    next: withDetails(status.RESOURCE_EXHAUSTED, other),
    want: { kind: 'permanent' },
  },
  { name: 'nonsense', next: { code: status.INVALID_ARGUMENT, details: 'busy' }, want: { kind: 'permanent' } },
]
for (const row of grpcRows) {
  test(`gRPC collector response: ${row.name}`, async () => {
    next = row.next
    const options = { ...common, compression: 'gzip' as const, metadata: () => new Metadata() }
    const link = createGrpcCollectorClient({
      ...options,
      url: `127.0.0.1:${grpcPort}`,
      credentials: () => credentials.createInsecure(),
    })
    const { error = '', ...answer } = await ask(link)
    link.close()
    assert.deepEqual(answer, row.want.kind === 'retryable' ? { waitMs: undefined, ...row.want } : row.want)
    if (!Buffer.isBuffer(row.next)) assert.match(String(error), /busy/)
  })
}

const inAnHour = new Date(Date.now() + 3_600_000).toUTCString()
const httpRows = [
  { name: 'taken', code: 200, want: { kind: 'accepted', rejected: 0, remark: '' } },
  {
    name: 'some spans rejected',
    code: 200,
    body: partialSuccess,
    want: { kind: 'accepted', rejected: 3, remark: 'too old' },
  },
  { name: 'too many requests', code: 429, after: '7', want: { kind: 'retryable', waitMs: 7000 } },
  { name: 'unavailable until a date', code: 503, after: inAnHour, want: { kind: 'retryable', waitMs: 'an hour' } },
  { name: 'unavailable', code: 503, want: { kind: 'retryable', waitMs: undefined } },
  {
    name: 'bad gateway',
    code: 502,
    body: Buffer.from('<html>'),
    want: { kind: 'retryable', waitMs: undefined },
  },
  { name: 'too large', code: 413, after: '7', want: { kind: 'permanent' } },
  {
    name: 'nonsense',
    code: 400,
    body: statusMessage('no such field'),
    want: { kind: 'permanent' },
    says: /400.*: no such field$/,
  },
  { name: 'nothing', code: 0, want: { kind: 'retryable' }, says: /socket hang up/ },
]
for (const row of httpRows) {
  test(`HTTP collector response: ${row.name}`, async () => {
    const server = createServer(async (request, answer) => {
      assert.equal(gunzipSync(await buffer(request)).toString(), 'spans')
      if (row.code === 0) request.socket.destroy()
      else answer.writeHead(row.code, row.after === undefined ? {} : { 'retry-after': row.after }).end(row.body)
    })
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
    const { Agent } = await import('node:http')
    const link = createHttpCollectorClient({
      ...common,
      compression: 'gzip',
      url: `http://127.0.0.1:${(server.address() as AddressInfo).port}/v1/traces`,
      headers: async () => ({}),
      agentFactory: async () => new Agent({ keepAlive: true }),
    })
    const { error = '', ...answer } = await ask(link)
    link.close()
    server.close()
    if (row.after === inAnHour && Number(answer['waitMs']) > 3_000_000) answer['waitMs'] = 'an hour'
    assert.deepEqual(answer, row.want)
    assert.match(String(error), row.says ?? (row.code < 300 ? /^$/ : new RegExp(`^HTTP ${row.code} `)))
  })
}
