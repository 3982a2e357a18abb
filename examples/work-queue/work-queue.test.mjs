// Run with `node --test` in a project that has keelson installed.
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { after, beforeEach, test } from 'node:test'
import { TestServer } from 'keelson/testing'
import { WorkQueue } from './work-queue.mjs'

const server = await TestServer.start()
const timeouts = { dialTimeoutMs: 60_000, requestTimeoutMs: 60_000 }
const client = server.client(timeouts)
const queue = new WorkQueue(client, 'mail')

beforeEach(() => server.reset())
after(() => server.stop())

/** Starts a worker with a client of its own. Disposing of the result stops the worker. */
function startWorker(handler) {
  const stop = new AbortController()
  const done = new WorkQueue(server.client(timeouts), 'mail').work(handler, { signal: stop.signal, ttlSeconds: 600 })
  return {
    async [Symbol.asyncDispose]() {
      stop.abort()
      await done
    },
  }
}

test('competing workers run each job once', async () => {
  const runs = []
  const double = (number) => {
    runs.push(number)
    return 2 * number
  }
  await using workers = new AsyncDisposableStack()
  for (let i = 0; i < 3; i++) workers.use(startWorker(double))
  const numbers = [0, 1, 2, 3, 4, 5, 6, 7]
  await Promise.all(numbers.map((number) => queue.add(`job-${number}`, number)))
  for (const number of numbers) assert.deepEqual(await queue.result(`job-${number}`), { value: 2 * number })
  assert.deepEqual(runs.toSorted(), numbers)
  assert.equal((await client.kv.get('mail/', { prefix: true })).count, numbers.length)
})

test('jobs start in order, an ID is used once, and a failed job does not block the queue', async () => {
  for (const id of ['c', 'a', 'b']) assert.equal(await queue.add(id, id), true)
  assert.equal(await queue.add('a', 'again'), false)
  const runs = []
  await using _worker = startWorker((payload) => {
    runs.push(payload)
    if (payload === 'a') throw new Error('no such address')
  })
  await queue.result('b')
  assert.deepEqual(runs, ['c', 'a', 'b'])
  assert.deepEqual(await queue.result('a'), { error: 'Error: no such address' })
  assert.equal(await queue.add('a', 'again'), false)
})

test('another worker takes over when a claim expires, and the first one cannot store its result', async () => {
  const started = Promise.withResolvers()
  const resumed = Promise.withResolvers()
  await queue.add('job', null)
  const stalled = startWorker(() => {
    started.resolve()
    return resumed.promise
  })
  await started.promise
  await server.clock.advance('1h')
  await using _successor = startWorker(() => 'second')
  await queue.result('job')
  resumed.resolve('first')
  await stalled[Symbol.asyncDispose]()
  assert.deepEqual(await queue.result('job'), { value: 'second' })
})

test('a worker that is stopped releases its job to a waiting worker', async () => {
  const started = Promise.withResolvers()
  await queue.add('job', null)
  const first = startWorker(async (_, { signal }) => {
    started.resolve()
    await once(signal, 'abort')
    throw signal.reason
  })
  await started.promise
  await using _second = startWorker(() => 'second')
  await first[Symbol.asyncDispose]()
  assert.deepEqual(await queue.result('job'), { value: 'second' })
})

test('a worker continues after a crash of the server', async () => {
  await using _worker = startWorker((payload) => payload)
  await queue.add('before', 1)
  await queue.result('before')
  server.kill(0)
  await server.restart(0)
  await client.waitUntilReady()
  await queue.add('after', 2)
  assert.deepEqual(await queue.result('after'), { value: 2 })
})
