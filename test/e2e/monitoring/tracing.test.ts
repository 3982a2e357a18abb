/** Spans from real members, received by a real collector over OTLP. */

import assert from 'node:assert/strict'
import { readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { test } from 'node:test'
import { methods, TestClient } from '../../support/client.ts'
import { TestCluster } from '../../support/cluster.ts'
import { eventually } from '../../support/eventually.ts'
import { type ReceivedSpan, startCollector } from '../../support/fakes/collector.ts'
import { fullFormOnly } from '../../support/full-form.ts'
import { KeelsonProcess } from '../../support/keelson-process.ts'
import { temporaryDirectory } from '../../support/temporary-directory.ts'

const trace = '4bf92f3577b34da6a3ce929d0e0e4736'
const caller = '00f067aa0ba902b7'

test("a client's trace continues in the member, with Raft and store spans under the call", async () => {
  await using data = await temporaryDirectory()
  const collector = await startCollector()
  try {
    await using server = await KeelsonProcess.start({
      dataDir: data.path,
      args: [
        '--enable-distributed-tracing',
        `--distributed-tracing-address=127.0.0.1:${collector.port}`,
        '--distributed-tracing-instance-id=member-1',
        '--warning-unary-request-duration=1ns',
        '--warning-apply-duration=1ns',
        '--metrics=extensive',
        '--trace-keys=plain',
      ],
    })
    using client = new TestClient(server.endpoint)
    const sampled = { metadata: { traceparent: `00-${trace}-${caller}-01` } }
    await client.call(methods.put, { key: 'k', value: Buffer.from('v') }, sampled)
    await client.call(methods.range, { key: 'k', rangeEnd: 'l' }, sampled)
    await assert.rejects(client.call(methods.range, { key: 'k', revision: 99 }, sampled))
    await client.put('not', 'sampled')
    await client.call(
      methods.put,
      { key: 'k', value: Buffer.from('v') },
      { metadata: { traceparent: `00-${trace}-${caller}-00` } },
    )
    const accept = 'application/openmetrics-text;version=1.0.0,text/plain;version=0.0.4;q=0.5'
    const scraped = await (await fetch(`http://${server.endpoint}/metrics`, { headers: { accept } })).text()
    await server.stop() // flushes the remaining spans
    const spans = collector.spans()
    const below = ({ spanId }: ReceivedSpan) => spans.filter(({ parentId }) => parentId === spanId)
    // Ordered by end time.
    const calls = spans.filter(({ parentId }) => parentId === caller)
    assert.deepEqual(
      calls.map(({ name, kind, attributes, failed }) => [name, kind, attributes['rpc.status_code'], failed]),
      [
        ['etcdserverpb.KV/Put', 'server', 'OK', false],
        ['etcdserverpb.KV/Range', 'server', 'OK', false],
        ['etcdserverpb.KV/Range', 'server', 'OUT_OF_RANGE', false],
      ],
    )
    // Elections are always traced. Unsampled calls produce no spans.
    const others = spans.filter(({ traceId }) => traceId !== trace)
    assert.deepEqual(
      others.map(({ name, attributes }) => [name, attributes['keelson.reason']]),
      [['raft.election', 'alone']],
    )
    assert.deepEqual(new Set(calls.map(({ attributes }) => attributes['network.peer.address'])), new Set(['127.0.0.1']))
    const [put, range, future] = calls
    assert.ok(put !== undefined && range !== undefined && future !== undefined)
    assert.deepEqual(
      new Set(calls.map(({ attributes }) => attributes['keelson.client.id'])),
      new Set(['address:127.0.0.1']),
    )
    assert.deepEqual(
      calls.map(({ attributes }) => [
        attributes['keelson.keys_scanned'],
        Number(attributes['keelson.response.bytes']) > 0,
      ]),
      [
        [0, true],
        [1, true],
        [0, false],
      ],
    )
    const [proposal] = below(put)
    assert.equal(proposal?.name, 'put')
    assert.equal(proposal.kind, 'internal')
    assert.deepEqual(proposal.events, ['Send raft proposal', 'Receive raft result'])
    assert.equal(proposal.attributes['keelson.mvcc.revision'], 2)
    assert.equal(proposal.attributes['key'], 'k')
    assert.deepEqual(
      below(range).map(({ name }) => name),
      ['raft.read_index', 'range'],
    )
    assert.equal(below(future).find(({ name }) => name === 'range')?.failed, true)
    assert.ok(Buffer.concat(collector.exported).includes('member-1'))
    // The log line for a slow request links to its trace.
    assert.deepEqual(
      server.lines.filter(({ msg }) => msg === 'request stats').map((line) => [line['trace_id'], line['span_id']]),
      [...calls.map(({ spanId }) => [trace, spanId]), [undefined, undefined], [undefined, undefined]],
    )
    const txns = spans.filter(({ name }) => name === 'mvcc.txn')
    assert.deepEqual(
      server.lines.flatMap(({ msg, trace_id, span_id }) =>
        msg === 'apply request took too long' && trace_id !== undefined ? [[trace_id, span_id]] : [],
      ),
      txns.map(({ spanId }) => [trace, spanId]),
    )
    assert.equal(txns.length, 1)
    // Histogram exemplars link to it too. The engine write is asynchronous and may happen after the scrape.
    const nameOf = new Map(spans.map(({ spanId, name }) => [spanId, name]))
    const exemplars = [...scraped.matchAll(/^(\w+)_bucket.* # \{trace_id="(\w+)",span_id="(\w+)"\}/gm)]
      .filter(([, metric]) => metric !== 'etcd_disk_backend_commit_duration_seconds')
      .map(([, metric, traceId, spanId = '']) => `${metric} ${nameOf.get(spanId)} ${traceId}`)
    assert.deepEqual(
      [...new Set(exemplars)].sort(),
      [
        'etcd_disk_wal_fsync_duration_seconds wal.fsync',
        'etcd_server_apply_duration_seconds mvcc.txn',
        'etcd_server_range_duration_seconds etcdserverpb.KV/Range',
        'etcd_server_request_duration_seconds etcdserverpb.KV/Put',
        'etcd_server_request_duration_seconds etcdserverpb.KV/Range',
        'grpc_server_handling_seconds etcdserverpb.KV/Put',
        'grpc_server_handling_seconds etcdserverpb.KV/Range',
        'keelson_raft_apply_duration_seconds raft.apply',
        'keelson_raft_commit_duration_seconds raft.propose',
      ].map((found) => `${found} ${trace}`),
    )
  } finally {
    collector.close()
  }
})

/** Returns the member and the name path of each span under `parentId`. */
function spanPaths(spans: readonly ReceivedSpan[], parentId: string, way = ''): string[] {
  return spans.flatMap((span) => {
    if (span.parentId !== parentId) return []
    const here = `${way}/${span.name}`
    return [`${span.instance}: ${here}`, ...spanPaths(spans, span.spanId, here)]
  })
}

test("one trace follows a put to every member's WAL and state machine, whichever member received it", {
  skip: fullFormOnly,
}, async () => {
  const collector = await startCollector()
  try {
    await using cluster = await TestCluster.create()
    for (const member of cluster.members) {
      member.args = [
        ...member.args,
        '--enable-distributed-tracing',
        `--distributed-tracing-address=127.0.0.1:${collector.port}`,
      ]
    }
    await cluster.startAll()
    const asked = cluster.members.map((member, i) => ({ member, parent: String(i + 1).repeat(16) }))
    for (const { member, parent } of asked) {
      const metadata = { traceparent: `00-${trace}-${parent}-01`, tracestate: 'ot=th:8, invalid,a=b' }
      await member.client.call(methods.put, { key: 'k', value: Buffer.from('v') }, { metadata })
    }
    await cluster.assertConsistent()
    // Stop the leader last, so that it receives the followers' acknowledgements.
    for (const follower of await cluster.followers()) await follower.stop()
    for (const leader of cluster.running) await leader.stop()

    const spans = collector.spans()
    for (const { traceId, tracestate, name } of spans)
      assert.equal(tracestate, traceId === trace ? 'ot=th:8,a=b' : '', name)
    for (const { member, parent } of asked) {
      // Entries may have been sent twice.
      const found = [...new Set(spanPaths(spans, parent))].sort()
      const proposal = '/etcdserverpb.KV/Put/put/raft.propose'
      const leader = found.find((way) => way.endsWith(`${proposal}/raft.batch`))?.split(':')[0]
      const inLog = ['', '/wal.append', '/wal.append/wal.fsync']
      const applied = ['/raft.apply', '/raft.apply/mvcc.txn', '/raft.apply/storage.flush']
      const wanted = cluster.members.flatMap(({ name }) => {
        const [above, more] =
          name === leader ? ['/raft.batch', ['/raft.replicate']] : ['/raft.batch/raft.replicate/raft.replicate', []]
        return [...inLog, ...applied, ...more].map((step) => `${name}: ${proposal}${above}${step}`)
      })
      for (const way of ['/etcdserverpb.KV/Put', '/etcdserverpb.KV/Put/put', proposal])
        wanted.push(`${member.name}: ${way}`)
      assert.deepEqual(found, wanted.sort())
    }
  } finally {
    collector.close()
  }
})

test('calls without a traced caller are sampled at the configured rate', { skip: fullFormOnly }, async () => {
  await using data = await temporaryDirectory()
  const collector = await startCollector()
  try {
    await using server = await KeelsonProcess.start({
      dataDir: data.path,
      args: [
        '--enable-distributed-tracing',
        `--distributed-tracing-address=127.0.0.1:${collector.port}`,
        '--distributed-tracing-sampling-rate=1000000',
      ],
    })
    using client = new TestClient(server.endpoint)
    const watch = client.stream(methods.watch)
    await client.call(methods.txn, {
      compare: [],
      success: [{ request: { case: 'requestPut', value: { key: 'k' } } }],
      failure: [],
    })
    watch.on('error', () => undefined) // canceled below
    watch.cancel()
    await server.stop()
    const names = collector.spans().map(({ name }) => name)
    for (const name of ['etcdserverpb.KV/Txn', 'txn', 'etcdserverpb.Watch/Watch'])
      assert.ok(names.includes(name), `${name} in ${names.join(', ')}`)
  } finally {
    collector.close()
  }
})

for (const state of ['down', 'frozen']) {
  test(`a member serves requests and stops while its collector is ${state}`, {
    skip: fullFormOnly,
  }, async (t) => {
    await using data = await temporaryDirectory()
    const collector = await startCollector()
    t.after(collector.close)
    collector.freeze()
    await using server = await KeelsonProcess.start({
      dataDir: data.path,
      // A request or a shutdown that waited for an export would outlast the test.
      env: { OTEL_EXPORTER_OTLP_TIMEOUT: '3600000' },
      args: [
        '--enable-distributed-tracing',
        `--distributed-tracing-address=127.0.0.1:${collector.port}`,
        '--distributed-tracing-sampling-rate=1000000',
      ],
    })
    await eventually("the election's span is in flight", () => collector.exported[0])
    if (state === 'down') collector.close()
    using client = new TestClient(server.endpoint)
    await Promise.all(Array.from({ length: 200 }, (_, i) => client.put(`key-${i}`, 'v')))
    await server.stop()
    const warning = server.lines.find(({ msg }) => msg === 'dropped spans that could not be exported')
    assert.match(
      String(warning?.['error']),
      state === 'down' ? /CANCELLED|INTERNAL|UNAVAILABLE/ : /did not accept|Timeout/,
    )
  })
}

test('the SDK is loaded only when tracing is enabled, and never with a context manager', {
  skip: fullFormOnly,
}, async (t) => {
  await using data = await temporaryDirectory()
  const collector = await startCollector()
  t.after(collector.close)
  const preload = join(data.path, 'preload.cjs')
  const list = join(data.path, 'modules')
  await writeFile(
    preload,
    `const describe = () => JSON.stringify({
      modules: Object.keys(require.cache).join(),
      globals: Object.keys(globalThis[Symbol.for('opentelemetry.js.api.1')] ?? {}),
    })
    if (require('worker_threads').isMainThread)
      process.on('exit', () => require('fs').writeFileSync(${JSON.stringify(list)}, describe()))`,
  )
  const loadedPackages = async (enabled: boolean): Promise<string[]> => {
    await using server = await KeelsonProcess.start({
      dataDir: join(data.path, 'member'),
      nodeArgs: ['--require', preload],
      args: [`--enable-distributed-tracing=${enabled}`, `--distributed-tracing-address=127.0.0.1:${collector.port}`],
    })
    await server.stop()
    const { modules, globals } = JSON.parse(await readFile(list, 'utf8')) as { modules: string; globals: string[] }
    // A context manager would be registered as `context`.
    assert.deepEqual(globals.sort(), enabled ? ['diag', 'version'] : [])
    const names = new Set(modules.match(/(?<=@opentelemetry.)[\w-]+/g))
    // prom-client imports the API package.
    return [...names].filter((name) => name !== 'api')
  }
  assert.deepEqual(await loadedPackages(false), [])
  const loaded = await loadedPackages(true)
  assert.ok(loaded.includes('sdk-node'), loaded.join())
})
