/** Transport-level behaviour of a member: transport flags, metadata, sockets and profiling. */

import assert from 'node:assert/strict'
import { once } from 'node:events'
import { connect as connectHttp2 } from 'node:http2'
import { request as requestSecurely } from 'node:https'
import { connect } from 'node:net'
import { test } from 'node:test'
import * as grpc from '@grpc/grpc-js'
import type { WatchResponse } from '../../../src/generated/etcdserverpb/watch.ts'
import { methods, StreamReader, TestClient } from '../../support/client.ts'
import { startCluster } from '../../support/cluster.ts'
import { eventually } from '../../support/eventually.ts'
import { freePorts } from '../../support/free-port.ts'
import { fullFormOnly } from '../../support/full-form.ts'
import { KeelsonProcess } from '../../support/keelson-process.ts'
import { temporaryDirectory } from '../../support/temporary-directory.ts'

type Failed = { readonly code: number; readonly details: string }

async function failure(answer: Promise<unknown>): Promise<Failed> {
  try {
    await answer
  } catch (error) {
    const { code, details } = error as grpc.ServiceError
    return { code, details }
  }
  return assert.fail('it did not fail')
}

for (const host of ['native', 'grpc-js']) {
  test(`${host}: request, stream and ping limits follow the flags`, {
    skip: host !== 'native' && fullFormOnly,
  }, async () => {
    await using data = await temporaryDirectory()
    const flags = ['--max-request-bytes=1000', '--max-concurrent-streams=3', '--grpc-keepalive-min-time=1h']
    await using server = await KeelsonProcess.start({ dataDir: data.path, args: [`--grpc-host=${host}`, ...flags] })
    using client = new TestClient(server.endpoint)
    assert.deepEqual(await failure(client.put('k', Buffer.alloc(2_000))), {
      code: grpc.status.INVALID_ARGUMENT,
      details: 'etcdserver: request is too large',
    })
    const long = await failure(client.put('k', Buffer.alloc(600_000)))
    assert.equal(long.code, grpc.status.RESOURCE_EXHAUSTED)
    assert.match(long.details, /^grpc: received message larger than max \(\d+ vs\. 525288\)$/)

    const session = connectHttp2(`http://${server.endpoint}`)
    session.on('error', () => undefined)
    const [settings] = await once(session, 'remoteSettings')
    assert.equal(settings.maxConcurrentStreams, 3)
    const goAway = once(session, 'goaway')
    const ping = (): void => void session.ping(() => !session.destroyed && ping())
    ping()
    const [code, , debug] = await goAway
    assert.deepEqual([code, String(debug)], [11, 'too_many_pings'])
  })

  test(`${host}: a connection that does not respond to a ping is closed`, {
    skip: host !== 'native' && fullFormOnly,
  }, async () => {
    await using data = await temporaryDirectory()
    const flags = ['--grpc-keepalive-interval=1s', '--grpc-keepalive-timeout=1s', `--grpc-host=${host}`]
    await using server = await KeelsonProcess.start({ dataDir: data.path, args: flags })
    const [address = '', port = ''] = server.endpoint.split(':')
    const socket = connect({ host: address, port: Number(port) })
    const settings = Buffer.from([0, 0, 0, 4, 0, 0, 0, 0, 0])
    socket.write(Buffer.concat([Buffer.from('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n'), settings]))
    socket.resume()
    await once(socket, 'close')
  })
}

test('client API versions are counted, and an invalid version string is rejected', { skip: fullFormOnly }, async () => {
  await using data = await temporaryDirectory()
  await using server = await KeelsonProcess.start({ dataDir: data.path })
  using client = new TestClient(server.endpoint)
  await client.call(methods.range, { key: 'k' }, { metadata: { 'client-api-version': '3.7' } })
  await client.call(methods.range, { key: 'k' })
  const page = await (await fetch(`http://${server.endpoint}/metrics`)).text()
  assert.match(page, /^etcd_server_client_requests_total\{client_api_version="3\.7",type="unary"\} 1$/m)
  assert.match(page, /^etcd_server_client_requests_total\{client_api_version="unknown",type="unary"\} 1$/m)
})

test('calls that require a leader fail without one, immediately or after four election timeouts', {
  skip: fullFormOnly,
}, async () => {
  await using cluster = await startCluster()
  const { client } = cluster.member(0)
  const metadata = new grpc.Metadata()
  metadata.set('hasleader', 'true')
  const { path, request, response } = methods.watch
  const watch = client.grpc.makeBidiStreamRequest(path, request.encode, response.decode, metadata)
  const seen = new StreamReader<WatchResponse>(watch)
  watch.write({ requestUnion: { case: 'createRequest', value: { key: 'k' } } })
  assert.equal((await seen.next()).created, true)
  const patient = client.stream(methods.watch)
  const patientSeen = new StreamReader<WatchResponse>(patient)
  patient.write({ requestUnion: { case: 'createRequest', value: { key: 'k' } } })
  await patientSeen.next()

  await Promise.all([cluster.member(1).kill(), cluster.member(2).kill()])
  const noLeader = { code: grpc.status.UNAVAILABLE, details: 'etcdserver: no leader' }
  await eventually('reads that require a leader are rejected', async () => {
    const asked = client.call(methods.range, { key: 'k', serializable: true }, { metadata: { hasleader: 'true' } })
    return (await asked.then(() => undefined).catch((error: grpc.ServiceError) => error))?.details === noLeader.details
      ? true
      : undefined
  })
  assert.equal((await client.call(methods.range, { key: 'k', serializable: true })).count, 0)
  assert.deepEqual(await failure(seen.next()), noLeader)
  assert.equal(patientSeen.count, 0)
  patient.write({ requestUnion: { case: 'cancelRequest', value: { watchId: 0 } } })
  assert.equal((await patientSeen.next()).canceled, true, 'a stream that did not ask lives on')
  patient.cancel()
})

test('a unixs socket serves TLS', async () => {
  await using data = await temporaryDirectory()
  const path = `${data.path}/socket`
  const flags = [`--listen-client-urls=unixs://${path}`, '--advertise-client-urls=https://127.0.0.1:2379', '--auto-tls']
  await using server = KeelsonProcess.spawn({ dataDir: `${data.path}/d`, args: flags })
  await server.waitForLine(({ msg }) => msg === 'ready to serve client requests')
  const sent = requestSecurely({ socketPath: path, path: '/health', rejectUnauthorized: false, agent: false }).end()
  const [answer] = await once(sent, 'response')
  answer.resume()
  assert.equal(answer.statusCode, 200)
})

test('profiles are served only with the flag, at any log level, and never on the metrics address', {
  skip: fullFormOnly,
}, async () => {
  await using data = await temporaryDirectory()
  const statusOf = async (flags: readonly string[], metrics = false): Promise<number> => {
    const args = [...flags, '--listen-metrics-urls=http://127.0.0.1:0']
    await using server = await KeelsonProcess.start({ dataDir: data.path, args })
    const line = await server.waitForLine(({ msg }) => msg === 'now serving metrics')
    const base = metrics ? String(line['bound']) : server.endpoint
    return (await fetch(`http://${base}/debug/pprof/`)).status
  }
  assert.equal(await statusOf([]), 404)
  assert.equal(await statusOf(['--enable-pprof']), 200)
  assert.equal(await statusOf(['--log-level=debug']), 404)
  assert.equal(await statusOf(['--enable-pprof'], true), 404)
})

test('--socket-reuse-port lets two servers listen on one port', async () => {
  await using data = await temporaryDirectory()
  const [port] = await freePorts(1)
  const url = `http://127.0.0.1:${port}`
  const flags = [`--listen-client-urls=${url}`, `--advertise-client-urls=${url}`, '--socket-reuse-port']
  await using first = await KeelsonProcess.start({ dataDir: `${data.path}/1`, args: flags })
  await using second = await KeelsonProcess.start({ dataDir: `${data.path}/2`, args: flags })
  assert.equal(first.endpoint, second.endpoint)
})

test('GODEBUG=http2debug=2 prints the headers of every call, even if they repeat the previous ones', {
  skip: fullFormOnly,
}, async () => {
  await using data = await temporaryDirectory()
  await using server = await KeelsonProcess.start({ dataDir: data.path, env: { GODEBUG: 'http2debug=2' } })
  using client = new TestClient(server.endpoint)
  for (let i = 0; i < 3; i++) await client.put('k', 'v')
  const printed = (field: string): number =>
    server.lines.filter(({ msg }) => msg.endsWith(` http2: decoded hpack field header field ${field}`)).length
  // Log lines arrive on a separate pipe, in no fixed order relative to the responses.
  await eventually('all three calls are printed', () => printed('":path" = "/etcdserverpb.KV/Put"') === 3 || undefined)
  assert.equal(printed(`":authority" = "${server.endpoint}"`), 3)
})
