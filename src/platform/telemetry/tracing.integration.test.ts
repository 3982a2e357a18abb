import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { test } from 'node:test'
import { inspect } from 'node:util'
import { ServerCredentials } from '@grpc/grpc-js'
import * as api from '@opentelemetry/api'
import { InMemorySpanExporter, SimpleSpanProcessor, TracerProvider } from '@opentelemetry/sdk-trace'
import { TestCa, writePair } from '../../../test/support/certificates.ts'
import { eventually } from '../../../test/support/eventually.ts'
import { spansIn, startCollector } from '../../../test/support/fakes/collector.ts'
import { testDirectory } from '../../../test/support/temporary-directory.ts'
import { startTracing as tryTracing } from './tracing.ts'

const options = { serviceName: 'keelson-test', serviceVersion: '0.1.0', instanceId: 'member 1', samplesPerMillion: 0 }
const silent = { warn: assert.fail }
const trace = '4bf92f3577b34da6a3ce929d0e0e4736'
const parent = '00f067aa0ba902b7'

async function startTracing(...args: Parameters<typeof tryTracing>) {
  return (await tryTracing(...args)) ?? assert.fail('tracing is off')
}

test('sampled spans reach the collector, and unsampled spans are never created', async () => {
  const collector = await startCollector()
  try {
    const { tracer, close } = await startTracing({ ...options, endpoint: `127.0.0.1:${collector.port}` }, silent)
    assert.equal(tracer.start('not asked for'), undefined)
    assert.equal(tracer.start('parent not sampled', { traceparent: `00-${trace}-00f067aa0ba902b7-00` }), undefined)
    assert.equal(tracer.start('garbage', { traceparent: 'sampled-please' }), undefined)
    const span = tracer.start('Range', { traceparent: `00-${trace}-00f067aa0ba902b7-01`, attributes: { limit: 3 } })
    assert.ok(span)
    span.set('key', 'foo')
    const child = span.child('below', { kind: 'producer', startMs: performance.now() - 1 })
    const other = tracer.start('always', { always: true })
    assert.ok(other)
    child.link(other)
    child.event('happened')
    child.end()
    child.end() // does nothing
    child.set('late', true)
    child.event('late')
    child.link(span)
    tracer.remote(child.traceparent).child('elsewhere').end()
    other.end()
    span.end(new Error('compacted'))
    await close()
    const sent = Buffer.concat(collector.exported)
    assert.ok(sent.includes(Buffer.from(trace, 'hex')))
    for (const word of ['Range', 'limit', 'foo', 'compacted', 'keelson-test', 'member 1']) {
      assert.ok(sent.includes(word), word)
    }
    assert.ok(!sent.includes('not asked for'))
    assert.ok(!sent.includes('process.command_args'))
    const spans = collector.spans()
    const named = (name: string) => spans.find((each) => each.name === name) ?? assert.fail(name)
    const range = named('Range')
    const below = named('below')
    const elsewhere = named('elsewhere')
    const always = named('always')
    assert.deepEqual([range.parentId, range.failed, range.instance], ['00f067aa0ba902b7', true, 'member 1'])
    assert.deepEqual(
      [below.parentId, below.kind, below.events, below.links, below.attributes],
      [range.spanId, 'producer', ['happened'], [always.spanId], {}],
    )
    assert.deepEqual([elsewhere.parentId, elsewhere.traceId], [below.spanId, trace])
    assert.equal(always.parentId, '')
  } finally {
    collector.close()
  }
})

test("a caller's decision not to sample is honored", async () => {
  const collector = await startCollector()
  try {
    const all = { ...options, samplesPerMillion: 1_000_000, endpoint: `127.0.0.1:${collector.port}` }
    const { tracer, close } = await startTracing(all, silent)
    assert.ok(tracer.start('drawn'))
    assert.ok(tracer.start('garbage', { traceparent: 'not-sampled-please' }))
    const traceparent = '00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-00'
    assert.equal(tracer.start('not wanted', { traceparent }), undefined)
    await close()
  } finally {
    collector.close()
  }
})

const invalid = [
  { name: 'an all-zero trace ID', traceparent: `00-${'0'.repeat(32)}-${parent}-01` },
  { name: 'an all-zero parent ID', traceparent: `00-${trace}-${'0'.repeat(16)}-01` },
  { name: 'the invalid version ff', traceparent: `ff-${trace}-${parent}-01` },
  { name: 'extra fields in version 00', traceparent: `00-${trace}-${parent}-01-more` },
  { name: 'three-digit flags', traceparent: `01-${trace}-${parent}-011` },
  { name: 'an oversized header', traceparent: `01-${trace}-${parent}-01-${'x'.repeat(1000)}` },
]
test('an invalid traceparent is ignored', async () => {
  const collector = await startCollector()
  try {
    const endpoint = `127.0.0.1:${collector.port}`
    const none = await startTracing({ ...options, endpoint }, silent)
    for (const { name, traceparent } of invalid) assert.equal(none.tracer.start(name, { traceparent }), undefined, name)
    assert.ok(none.tracer.start('a later version', { traceparent: `01-${trace}-${parent}-01-more` }))
    assert.ok(none.tracer.start('further flags', { traceparent: `00-${trace}-${parent}-03` }))
    await none.close()
    const all = await startTracing({ ...options, samplesPerMillion: 1_000_000, endpoint }, silent)
    for (const { name, traceparent } of invalid) all.tracer.start(name, { traceparent })?.end()
    await all.close()
    const spans = collector.spans()
    assert.deepEqual(
      spans.map(({ name }) => name),
      invalid.map(({ name }) => name),
    )
    for (const { traceId, parentId } of spans) {
      assert.ok(![trace, '0'.repeat(32)].includes(traceId), traceId)
      assert.equal(parentId, '')
    }
  } finally {
    collector.close()
  }
})

test('undeliverable spans are dropped with a single warning', async () => {
  const collector = await startCollector()
  collector.close()
  const warnings: string[] = []
  const logger = { warn: (line: string) => void warnings.push(line) }
  const { tracer, close } = await startTracing({ ...options, endpoint: `127.0.0.1:${collector.port}` }, logger)
  tracer.start('lost', { always: true })?.end()
  await close()
  assert.deepEqual(warnings, ['dropped spans that could not be exported'])
})

test('a frozen collector costs one batch and a full queue, and exports continue when it recovers', async (t) => {
  const collector = await startCollector()
  t.after(collector.close)
  const thaw = collector.freeze()
  const warnings: string[] = []
  const logger = { warn: (line: string) => void warnings.push(line) }
  const { tracer, close } = await startTracing({ ...options, endpoint: `127.0.0.1:${collector.port}` }, logger)
  const batch = 512
  const queue = 8_192
  const excess = 1_024
  for (let i = 0; i < batch + queue + excess; i++) tracer.start('early', { always: true })?.end()
  await eventually('the first batch arrives', () => collector.exported[0])
  assert.deepEqual(warnings, ['OpenTelemetry: maxQueueSize reached, dropping spans'])
  thaw()
  await eventually('the queue drains', () => collector.exported[queue / batch])
  tracer.start('late', { always: true })?.end()
  await eventually('the next span arrives', () => collector.exported[queue / batch + 1])
  assert.deepEqual(warnings.slice(1), [`OpenTelemetry: Dropped ${excess} spans because maxQueueSize reached`])
  await close()
  assert.equal(collector.spans().length, batch + queue + 1)
})

test('span times keep fractions of a millisecond, and a span never ends before it starts', async (t) => {
  const collector = await startCollector()
  t.after(collector.close)
  const { tracer, close } = await startTracing({ ...options, endpoint: `127.0.0.1:${collector.port}` }, silent)
  const root = tracer.start('root', { always: true, startMs: 1 }) ?? assert.fail()
  root.end(undefined, 1.9)
  root.child('step', { startMs: 1.1 }).end(undefined, 1.25)
  root.child('abandoned', { startMs: 1.5 }).end(undefined, 1)
  await close()
  const timesMs = collector.spans().flatMap(({ startMs, endMs }) => [startMs, endMs])
  const [firstMs = 0] = timesMs
  assert.deepEqual(
    timesMs.map((ms) => Math.round((ms - firstMs) * 100) / 100),
    [0, 0.9, 0.1, 0.25, 0.5, 0.5],
  )
})

/** Sets environment variables while `work` runs. */
async function withVariables(variables: Readonly<Record<string, string>>, work: () => Promise<void>): Promise<void> {
  Object.assign(process.env, variables)
  try {
    await work()
  } finally {
    for (const name of Object.keys(variables)) delete process.env[name]
  }
}

/** An HTTP collector that rejects one span of each request. */
async function startHttpCollector() {
  const requests: { url: string | undefined; key: unknown; spans: ReturnType<typeof spansIn> }[] = []
  const server = createServer(async (request, answer) => {
    requests.push({ url: request.url, key: request.headers['api-key'], spans: spansIn(await buffer(request)) })
    answer.end(Buffer.concat([Buffer.from([0x0a, 9, 0x08, 1, 0x12, 5]), Buffer.from('quota')]))
  })
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
  return { requests, address: `127.0.0.1:${(server.address() as AddressInfo).port}`, close: () => server.close() }
}

const partialSuccess = 'OpenTelemetry: Received Partial Success response:'
const http = { OTEL_EXPORTER_OTLP_PROTOCOL: 'http/protobuf' }
const unset = { OTEL_EXPORTER_OTLP_TRACES_ENDPOINT: '', OTEL_EXPORTER_OTLP_TRACES_PROTOCOL: ' ' }
const places = [
  {
    name: 'an endpoint',
    variables: (address: string) => ({ ...http, OTEL_EXPORTER_OTLP_ENDPOINT: `http://${address}` }),
  },
  {
    name: 'a general endpoint with empty TRACES variables',
    variables: (address: string) => ({ ...http, ...unset, OTEL_EXPORTER_OTLP_ENDPOINT: `http://${address}` }),
  },
  {
    name: 'a TRACES endpoint overrides the general one',
    variables: (address: string) => ({
      ...http,
      OTEL_EXPORTER_OTLP_ENDPOINT: 'http://127.0.0.1:1',
      OTEL_EXPORTER_OTLP_TRACES_ENDPOINT: `http://${address}/v1/traces`,
    }),
  },
  { name: "a protocol alone, with the flag's address", flag: true, variables: () => http },
  { name: 'a protocol in upper case', flag: true, variables: () => ({ OTEL_EXPORTER_OTLP_PROTOCOL: 'HTTP/PROTOBUF' }) },
]
for (const { name, flag = false, variables } of places) {
  test(`OpenTelemetry variables set the endpoint, protocol and resource: ${name}`, async () => {
    const { requests, address, close: stop } = await startHttpCollector()
    const warnings: unknown[] = []
    const logger = { warn: (line: string, fields?: object) => void warnings.push([line, fields]) }
    const more = {
      OTEL_EXPORTER_OTLP_HEADERS: 'api-key=open-sesame',
      OTEL_RESOURCE_ATTRIBUTES: 'service.instance.id=keelson-0,k8s.pod.name=keelson-0',
    }
    await withVariables({ ...variables(address), ...more }, async () => {
      const { tracer, close } = await startTracing({ ...options, endpoint: flag ? address : 'nobody:4317' }, logger)
      tracer.start('seen', { always: true })?.end()
      await close()
    })
    stop()
    const [request] = requests
    assert.deepEqual([request?.url, request?.key], ['/v1/traces', 'open-sesame'])
    assert.deepEqual(
      request?.spans.map(({ name, instance }) => [name, instance]),
      [['seen', 'keelson-0']],
    )
    assert.deepEqual(warnings, [[partialSuccess, { detail: '{"rejectedSpans":1,"errorMessage":"quota"}' }]])
  })
}

test("a variable that enables TLS also applies to the flag's address", async (t) => {
  const collector = await startCollector()
  t.after(collector.close)
  await withVariables({ OTEL_EXPORTER_OTLP_INSECURE: 'false' }, async () => {
    const { tracer, close } = await startTracing(
      { ...options, endpoint: `127.0.0.1:${collector.port}` },
      { warn: () => {} },
    )
    tracer.start('secret', { always: true })?.end()
    await close()
  })
  assert.deepEqual(collector.exported, [], 'a plaintext collector gets nothing')
})

for (const [host, caVariable, want] of [
  ['127.0.0.1', 'OTEL_EXPORTER_OTLP_CERTIFICATE', ['sent']],
  ['127.0.0.1', 'GRPC_DEFAULT_SSL_ROOTS_FILE_PATH', ['sent']],
  ['192.0.2.1', 'OTEL_EXPORTER_OTLP_CERTIFICATE', []],
] as const) {
  test(`a collector at 127.0.0.1 with mutual TLS, a certificate for ${host} and its CA in ${caVariable} gets ${want.length} spans`, async (t) => {
    const directory = testDirectory(t)
    const ca = new TestCa('ca')
    const { cert, key } = ca.issue({ hosts: [host] })
    const pairs = [{ cert_chain: Buffer.from(cert), private_key: Buffer.from(key) }]
    const collector = await startCollector(ServerCredentials.createSsl(Buffer.from(ca.cert), pairs, true))
    t.after(collector.close)
    const own = await writePair(directory, 'member', ca.issue({ hosts: ['member'] }))
    writeFileSync(join(directory, 'ca.pem'), ca.cert)
    const variables = {
      [caVariable]: join(directory, 'ca.pem'),
      OTEL_EXPORTER_OTLP_CLIENT_CERTIFICATE: own.cert,
      OTEL_EXPORTER_OTLP_CLIENT_KEY: own.key,
    }
    await withVariables(variables, async () => {
      const { tracer, close } = await startTracing(
        { ...options, endpoint: `127.0.0.1:${collector.port}` },
        { warn: () => {} },
      )
      tracer.start('sent', { always: true })?.end()
      await close()
    })
    assert.deepEqual(
      collector.spans().map(({ name }) => name),
      want,
    )
  })
}

test('an invalid certificate turns tracing off, but does not crash the member', async () => {
  const warnings: string[] = []
  const logger = { warn: (line: string) => void warnings.push(line) }
  await withVariables({ OTEL_EXPORTER_OTLP_CLIENT_CERTIFICATE: import.meta.filename }, async () => {
    assert.equal(await tryTracing({ ...options, endpoint: '127.0.0.1:1' }, logger), undefined)
  })
  assert.match(warnings.join(), /^tracing is off/)
})

test("a preloaded provider keeps its own spans, and gets none of the member's", async (t) => {
  const collector = await startCollector()
  t.after(collector.close)
  const exporter = new InMemorySpanExporter()
  t.after(() => api.trace.disable())
  api.trace.setGlobalTracerProvider(new TracerProvider({ spanProcessors: [new SimpleSpanProcessor({ exporter })] }))
  const { tracer, close } = await startTracing({ ...options, endpoint: `127.0.0.1:${collector.port}` }, silent)
  tracer.start('member', { always: true })?.end()
  api.trace.getTracer('agent').startSpan('agent').end()
  await close()
  const names = [collector.spans(), exporter.getFinishedSpans()].map((spans) => spans.map(({ name }) => name))
  assert.deepEqual(names, [['member'], ['agent']])
})

test('an agent with another version of the API keeps its registration, and the member still exports', async (t) => {
  const collector = await startCollector()
  t.after(collector.close)
  const key = Symbol.for('opentelemetry.js.api.1')
  const own = Reflect.get(globalThis, key)
  const agent = { version: '1.9.0', trace: new TracerProvider({}) }
  Reflect.set(globalThis, key, { ...agent })
  t.after(() => Reflect.set(globalThis, key, own))
  const { tracer, close } = await startTracing({ ...options, endpoint: `127.0.0.1:${collector.port}` }, silent)
  tracer.start('member', { always: true })?.end()
  await close()
  assert.equal(collector.spans()[0]?.name, 'member')
  assert.equal(Reflect.get(globalThis, key).trace, agent.trace)
})

test('malformed resource attributes are reported', async () => {
  const warnings: string[] = []
  const logger = { warn: (line: string) => void warnings.push(line) }
  await withVariables({ OTEL_RESOURCE_ATTRIBUTES: 'k8s.pod.name=keelson-0,query=a=b' }, async () => {
    const { close } = await startTracing({ ...options, endpoint: 'nobody:4317' }, logger)
    await close()
  })
  assert.match(warnings.join(), /OTEL_RESOURCE_ATTRIBUTES: "query=a=b"/)
})

test("a collector's partial success message is logged once", async () => {
  const { address, close: stop, requests } = await startHttpCollector()
  const warnings: string[] = []
  const logger = { warn: (line: string) => void warnings.push(line) }
  await withVariables(http, async () => {
    const { tracer, close } = await startTracing({ ...options, endpoint: address }, logger)
    // This makes two requests, because a full batch is sent immediately.
    for (let i = 0; i < 513; i++) tracer.start('one of many', { always: true })?.end()
    await close()
  })
  stop()
  assert.equal(requests.length, 2)
  assert.deepEqual(warnings, [partialSuccess])
})

/** `PORT` is the collector's. `spans` defaults to the span whose caller has sampled it. */
const settings: { variables: Record<string, string>; address?: string; spans?: string[]; warning?: RegExp }[] = [
  { variables: { OTEL_EXPORTER_OTLP_ENDPOINT: 'http://::1:PORT' }, warning: /ignoring OTEL_EXPORTER_OTLP_ENDPOINT/ },
  { variables: { OTEL_EXPORTER_OTLP_ENDPOINT: 'HTTP://127.0.0.1:PORT' } },
  { variables: { OTEL_EXPORTER_OTLP_ENDPOINT: '127.0.0.1:PORT', OTEL_EXPORTER_OTLP_INSECURE: 'True' } },
  { variables: { OTEL_EXPORTER_OTLP_PROTOCOL: 'httpx' }, warning: /ignoring OTEL_EXPORTER_OTLP_PROTOCOL/ },
  { variables: { OTEL_EXPORTER_OTLP_COMPRESSION: 'GZIP' } },
  { variables: { OTEL_EXPORTER_OTLP_HEADERS: 'key=secret%0A1' }, warning: /^(?!.*secret).*ignoring a header/s },
  {
    variables: { OTEL_EXPORTER_OTLP_HEADERS: 'Authorization: Bearer secret==' },
    warning: /^(?!.*secret).*ignoring a header/s,
  },
  {
    variables: { ...http, OTEL_EXPORTER_OTLP_HEADERS: 'Authorization: Bearer secret==' },
    spans: [],
    warning: /^(?!.*secret)dropped spans.*OTEL_EXPORTER_OTLP_HEADERS/s,
  },
  { variables: {}, address: '::1:PORT', spans: [], warning: /^tracing is off/ },
  { variables: { OTEL_BSP_MAX_EXPORT_BATCH_SIZE: '0' }, warning: /ignoring OTEL_BSP/ },
  { variables: { OTEL_SDK_DISABLED: 'TRUE' }, spans: [] },
  { variables: { OTEL_TRACES_EXPORTER: 'none' }, spans: [] },
  { variables: { OTEL_TRACES_SAMPLER: 'ALWAYS_ON' }, spans: ['sampled', 'unsampled', 'root'] },
  { variables: { OTEL_TRACES_SAMPLER: 'parentbased_traceidratio' }, spans: ['sampled', 'root'] },
  { variables: { OTEL_TRACES_SAMPLER: 'traceidratio', OTEL_TRACES_SAMPLER_ARG: '0' }, spans: [] },
  // The collector is no proxy, so an export through it would fail.
  { variables: { http_proxy: 'http://127.0.0.1:PORT', no_grpc_proxy: 'other' } },
  { variables: { https_proxy: 'http://127.0.0.1:PORT', no_grpc_proxy: 'other' } },
]
for (const { variables, address = '127.0.0.1:PORT', spans = ['sampled'], warning = /^$/ } of settings) {
  test(`tracing to ${address} with ${JSON.stringify(variables)} exports ${spans.join() || 'nothing'}`, async (t) => {
    const collector = await startCollector()
    t.after(collector.close)
    const fill = (text: string): string => text.replaceAll('PORT"', `${collector.port}"`)
    const given = JSON.parse(fill(JSON.stringify({ variables, address })))
    const warnings: string[] = []
    const logger = { warn: (line: string, fields?: object) => void warnings.push(line + inspect(fields)) }
    await withVariables(given.variables, async () => {
      const tracing = await tryTracing({ ...options, endpoint: given.address }, logger)
      tracing?.tracer.start('sampled', { traceparent: `00-${trace}-${parent}-01` })?.end()
      tracing?.tracer.start('unsampled', { traceparent: `00-${trace}-${parent}-00` })?.end()
      tracing?.tracer.start('root')?.end()
      // On a slow machine, `close` may warn that it has stopped waiting for an export.
      if (spans.length === 0) await tracing?.close()
      assert.match(warnings.join(), warning)
      await tracing?.close()
      await eventually('the spans arrive', () => collector.spans().length >= spans.length || undefined)
    })
    assert.deepEqual(
      collector.spans().map(({ name }) => name),
      spans,
    )
  })
}
