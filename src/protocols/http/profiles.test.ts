import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer, type IncomingMessage, request as sendRequest } from 'node:http'
import type { AddressInfo } from 'node:net'
import test, { type TestContext } from 'node:test'
import { FakeTimers } from '../../../test/support/fakes/api.ts'
import { ProfileHandler } from './profiles.ts'

async function serving(t: TestContext) {
  const timers = new FakeTimers()
  const profiles = new ProfileHandler(timers, async (token) => token !== 'of nobody')
  let onBegun: () => void = () => undefined
  const failed: unknown[] = []
  const server = createServer((request, response) => {
    const path = (request.url ?? '').replace(/\?.*/, '')
    profiles.serve(path, request, response).catch((error: unknown) => failed.push(error))
    onBegun()
  }).listen(0, '127.0.0.1')
  await once(server, 'listening')
  t.after(() => {
    server.closeAllConnections()
    server.close()
    assert.deepEqual(failed, [])
  })
  const { port } = server.address() as AddressInfo
  const open = (path: string, headers: Record<string, string> = {}) => {
    const request = sendRequest({ host: '127.0.0.1', port, path: `/debug/pprof/${path}`, agent: false, headers })
    request.on('error', () => undefined)
    request.end()
    return request
  }
  const read = async (request: ReturnType<typeof open>) => {
    const [response] = (await once(request, 'response')) as [IncomingMessage]
    const chunks: Buffer[] = []
    for await (const chunk of response) chunks.push(chunk)
    return { status: response.statusCode, headers: response.headers, body: Buffer.concat(chunks).toString() }
  }
  const begun = () =>
    new Promise<void>((resolve) => {
      onBegun = resolve
    })
  return { timers, open, begun, ask: (...asked: Parameters<typeof open>) => read(open(...asked)), read }
}

/** Requests a profile and advances the clock past its duration. */
async function timed(t: TestContext, path: string): Promise<{ headers: IncomingMessage['headers']; json: unknown }> {
  const { timers, open, read, begun } = await serving(t)
  const started = begun()
  const request = open(path)
  await started
  timers.pass(5_000)
  const { status, headers, body } = await read(request)
  assert.equal(status, 200)
  return { headers, json: JSON.parse(body) }
}

test('profile: returns a CPU profile in the DevTools format', async (t) => {
  const { json, headers } = await timed(t, 'profile?seconds=5')
  const { nodes, startTime, endTime } = json as { nodes: unknown[]; startTime: number; endTime: number }
  assert.ok(nodes.length > 0 && endTime >= startTime)
  assert.equal(headers['content-disposition'], 'attachment; filename="keelson.cpuprofile"')
})

test('allocs: returns an allocation profile', async (t) => {
  const { json } = await timed(t, 'allocs?seconds=5')
  assert.ok((json as { head: { callFrame: unknown } }).head.callFrame !== undefined)
})

test('trace: returns named events', async (t) => {
  const { json } = await timed(t, 'trace?seconds=5')
  assert.ok((json as { traceEvents: { name: string }[] }).traceEvents.some(({ name }) => name !== ''))
})

test('heap: returns a heap snapshot', async (t) => {
  const { ask } = await serving(t)
  const { body, headers } = await ask('heap')
  assert.match(body.slice(0, 200), /^\{"snapshot":\{"meta":/)
  assert.equal(headers['content-disposition'], 'attachment; filename="keelson.heapsnapshot"')
})

test('only one profile runs at a time, and it stops when its client disconnects', async (t) => {
  const { ask, open, begun } = await serving(t)
  const started = begun()
  const first = open('profile')
  await started
  const refused = await ask('allocs')
  assert.equal(refused.status, 503)
  assert.match(refused.body, /^profile is being taken/)
  first.destroy()
  // The profiler is free once the server has seen the connection close.
  let next = await ask('heap')
  while (next.status === 503) next = await ask('heap')
  assert.equal(next.status, 200)
})

test('the index and command line are served, and unknown profiles and invalid seconds are rejected', async (t) => {
  const { ask } = await serving(t)
  assert.match((await ask('')).body, /^\/debug\/pprof\/profile\?seconds=30$/m)
  assert.equal((await ask('cmdline')).body, process.argv.join('\0'))
  assert.equal((await ask('goroutine')).status, 404)
  assert.equal((await ask('constructor')).status, 404)
  for (const seconds of ['0', '-1', 'x', '601']) assert.equal((await ask(`profile?seconds=${seconds}`)).status, 400)
})

test('an unauthorized caller cannot read anything, including the index', async (t) => {
  const { ask } = await serving(t)
  for (const path of ['', 'cmdline', 'heap', 'goroutine']) {
    const { status, body } = await ask(path, { authorization: 'of nobody' })
    assert.equal(status, 403, path)
    assert.match(body, /for the role root/)
  }
})
