/** An application with the real OpenTelemetry SDK, and members that export their spans to a collector. */
import assert from 'node:assert/strict'
import { after, beforeEach, test } from 'node:test'
import { context, createTraceState, SpanKind, SpanStatusCode, trace } from '@opentelemetry/api'
import { suppressTracing } from '@opentelemetry/core'
import { NodeSDK } from '@opentelemetry/sdk-node'
import { InMemorySpanExporter, SimpleSpanProcessor } from '@opentelemetry/sdk-trace'
import { Client, KvService, WatchService } from '../../../src/client/index.ts'
import { RequestError } from '../../../src/rules/errors.ts'
import { TestCluster } from '../../support/cluster.ts'
import { eventually } from '../../support/eventually.ts'
import { type ReceivedSpan, startCollector } from '../../support/fakes/collector.ts'
import { FakeServer, streamHandler, unaryHandler } from '../../support/fakes/server.ts'

const exporter = new InMemorySpanExporter()
// Without these, the SDK would export metrics and logs to its default address.
Object.assign(process.env, { OTEL_METRICS_EXPORTER: 'none', OTEL_LOGS_EXPORTER: 'none' })
const sdk = new NodeSDK({ spanProcessors: [new SimpleSpanProcessor({ exporter })], autoDetectResources: false })
sdk.start()
beforeEach(() => exporter.reset())
after(() => sdk.shutdown())

const patient = { dialTimeoutMs: 60_000, requestTimeoutMs: 60_000 }

/** Runs `work` in a new span of the application, and returns the span's context. */
function inSpan(work: () => Promise<unknown>) {
  return trace.getTracer('shop').startActiveSpan('checkout', async (span) => {
    await work()
    span.end()
    return span.spanContext()
  })
}

const callSpans = () => exporter.getFinishedSpans().filter(({ kind }) => kind === SpanKind.CLIENT)

function descendants(spans: readonly ReceivedSpan[], spanId: string): ReceivedSpan[] {
  return spans
    .filter(({ parentId }) => parentId === spanId)
    .flatMap((span) => [span, ...descendants(spans, span.spanId)])
}

test("one trace runs from the application's span to each member's fsync, through the leader or a follower", async (t) => {
  const collector = await startCollector()
  t.after(collector.close)
  await using cluster = await TestCluster.create()
  const flags = ['--enable-distributed-tracing', `--distributed-tracing-address=127.0.0.1:${collector.port}`]
  for (const member of cluster.members) member.args = [...member.args, ...flags]
  await cluster.startAll()
  const requests = []
  for (const member of cluster.members) {
    await using client = new Client({ endpoints: member.endpoint, trace, ...patient })
    requests.push({ member, parent: await inSpan(() => client.put('order', 'paid')) })
  }
  await cluster.assertConsistent()
  // A member exports its remaining spans when it stops.
  for (const follower of await cluster.followers()) await follower.stop()
  for (const leader of cluster.running) await leader.stop()

  for (const { member, parent } of requests) {
    const call = callSpans().find(({ parentSpanContext }) => parentSpanContext?.spanId === parent.spanId)
    assert.deepEqual(call?.attributes, {
      'rpc.system.name': 'grpc',
      'rpc.method': 'etcdserverpb.KV/Put',
      'rpc.status_code': 'OK',
      'server.address': '127.0.0.1',
      'server.port': member.clientPort,
    })
    const below = descendants(collector.spans(), call.spanContext().spanId)
    assert.deepEqual([below[0]?.name, below[0]?.instance], ['etcdserverpb.KV/Put', member.name])
    assert.deepEqual(new Set(below.map(({ traceId }) => traceId)), new Set([parent.traceId]))
    assert.deepEqual(
      new Set(below.filter(({ name }) => name === 'wal.fsync').map(({ instance }) => instance)),
      new Set(cluster.members.map(({ name }) => name)),
    )
  }
})

test("each call carries its own caller's context, and a call without one carries none", async () => {
  const headers = new Map<string, string>()
  await using server = await FakeServer.start(
    unaryHandler(KvService.methods.put, ({ key }, metadata) => {
      headers.set(key, [...metadata.get('traceparent'), ...metadata.get('tracestate')].join(' '))
      return {}
    }),
  )
  await using client = new Client({ endpoints: server.endpoint, trace, ...patient })
  await using untraced = new Client({ endpoints: server.endpoint, ...patient })
  const unsampled = {
    traceId: 'a'.repeat(32),
    spanId: 'b'.repeat(16),
    traceFlags: 0,
    traceState: createTraceState('a=b'),
  }
  const [first, second] = await Promise.all([
    inSpan(() => client.put('first', '')),
    inSpan(() => client.put('second', '')),
    context.with(trace.setSpanContext(context.active(), unsampled), () => client.put('unsampled', '')),
    client.put('outside a span', ''),
    inSpan(() => untraced.put('without the option', '')),
    inSpan(() => context.with(suppressTracing(context.active()), () => client.put('suppressed', ''))),
  ])
  assert.match(headers.get('first') ?? '', new RegExp(`^00-${first.traceId}-\\w{16}-0[13]$`))
  assert.match(headers.get('second') ?? '', new RegExp(`^00-${second.traceId}-\\w{16}-0[13]$`))
  assert.match(headers.get('unsampled') ?? '', /^00-a{32}-\w{16}-00 a=b$/)
  for (const key of ['outside a span', 'without the option', 'suppressed']) assert.equal(headers.get(key), '', key)
  assert.equal(callSpans().length, 2)
})

test('the span of a failed call has its error, and that of a closed watch has none', async () => {
  await using server = await FakeServer.start(
    unaryHandler(KvService.methods.put, () => {
      throw new RequestError('LeaseNotFound')
    }),
    streamHandler(WatchService.methods.watch, (stream) => () => stream.send({ created: true })),
  )
  await using client = new Client({ endpoints: server.endpoint, trace, ...patient })
  await inSpan(async () => {
    await assert.rejects(client.put('key', ''), RequestError)
    await using _watch = await client.watch('key').ready()
  })
  await eventually('both spans have ended', () => callSpans()[1])
  assert.deepEqual(
    callSpans().map(({ name, status, attributes }) => [name, status.code, status.message, attributes['error.type']]),
    [
      ['etcdserverpb.KV/Put', SpanStatusCode.ERROR, 'etcdserver: requested lease not found', 'NOT_FOUND'],
      ['etcdserverpb.Watch/Watch', SpanStatusCode.UNSET, undefined, undefined],
    ],
  )
})

test('another object than the trace API is rejected', () => {
  const options = { endpoints: 'unused.invalid:2379', trace: trace.getTracer('shop') as never }
  assert.throws(() => new Client(options), /trace must be the export `trace` of '@opentelemetry\/api'/)
})
