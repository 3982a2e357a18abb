/** What a program learns about outages. The tests mostly wait, so they run concurrently. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { describe, test } from 'node:test'
import type { Client, OutageOptions } from '../../../src/client/index.ts'
import { TestServer } from '../../../src/testing/test-server.ts'
import { eventually } from '../../support/eventually.ts'
import { fullFormOnly } from '../../support/full-form.ts'

const patient = { requestTimeoutMs: 60_000 }
const until = (what: string, isDone: () => boolean) => eventually(what, () => isDone() || undefined)

/** Starts everything that reports outages, and records the reports of each. */
async function startService(client: Client, signal: AbortSignal) {
  const reports = new Map<string, string[]>()
  const errors: string[] = []
  const record = (name: string): OutageOptions & { signal: AbortSignal } => {
    const own: string[] = []
    reports.set(name, own)
    return { signal, onOutage: ({ message }) => own.push(message), onRecovery: () => own.push('recovered') }
  }
  const drain = async (items: AsyncIterable<unknown>): Promise<void> => {
    for await (const _ of items);
  }
  await client.waitUntilReady()
  const cache = await client.cache('config/', { ...record('cache'), onError: ({ message }) => errors.push(message) })
  await client.register('instance', 'here', { ...record('register'), ttlSeconds: 3 })
  client.monitorOutages(record('monitor'))
  let terms = 0
  const lead = ({ signal }: { signal: AbortSignal }) => {
    terms++
    return once(signal, 'abort')
  }
  const running = [
    client.elect('job', lead, record('elect')),
    client.elect('job', lead, record('other candidate')),
    drain(client.watch('key', record('watch'))),
    drain(client.election('job').observe(record('observe'))),
  ]
  const finished = Promise.allSettled(running)
  await until('a candidate leads', () => terms > 0)
  return { cache, reports, errors, finished }
}

const outages: readonly {
  readonly name: string
  readonly members: number
  readonly cause: RegExp
  readonly begin: (server: TestServer) => void
  readonly end: (server: TestServer) => unknown
}[] = [
  {
    name: 'all members are dead',
    members: 1,
    cause: /cannot connect to .*: connection refused/,
    begin: (server) => server.kill(0),
    end: (server) => server.restart(0),
  },
  {
    name: 'all members are frozen',
    members: 2,
    cause: /no member at .* responds with a quorum|cannot connect/,
    begin: (server) => [0, 1].map((index) => server.freeze(index)),
    end: (server) => server.heal(),
  },
  {
    name: 'the quorum is lost',
    members: 2,
    cause: /no member at .* reaches a quorum|no leader/,
    begin: (server) => server.isolate(0),
    end: (server) => server.heal(),
  },
]

describe('outages', { concurrency: true }, () => {
  for (const { name, members, cause, begin, end } of outages) {
    test(`each handler is called once when ${name}, and once when the outage ends`, {
      skip: name !== 'the quorum is lost' && fullFormOnly,
    }, async () => {
      await using server = await TestServer.start({ members })
      const client = server.client()
      const stop = new AbortController()
      const { cache, reports, errors, finished } = await startService(client, stop.signal)
      const allHave = (count: number) => [...reports.values()].every(({ length }) => length >= count)

      begin(server)
      await until('all report the outage', () => allHave(1))
      for (const [user, own] of reports) assert.match(own.join('\n'), cause, user)
      assert.match(errors.join('\n'), cause)

      await end(server)
      await until('all report the recovery', () => allHave(2))
      for (const [user, own] of reports) assert.deepEqual(own.slice(1), ['recovered'], user)
      await server.client(patient).put('config/mode', 'new', { idempotent: true })
      await until('the cache follows', () => cache.has('config/mode'))
      await eventually('the key is registered', () => client.get('instance'))
      stop.abort()
      await finished
    })
  }

  test('a registration that cannot write its key is in an outage, although the cluster serves', async () => {
    await using server = await TestServer.start()
    const client = server.client(patient)
    const reports: string[] = []
    client.monitorOutages({ onOutage: () => reports.push('the cluster') })
    await using _registration = await client.register('services/a', 'x'.repeat(100), {
      onError: () => {},
      onOutage: ({ message }) => reports.push(message),
      onRecovery: () => reports.push('recovered'),
    })
    await client.quotas.set('services/', { bytes: 10 })
    await client.delete('services/a')
    await until('the outage is reported', () => reports.length > 0)
    await client.quotas.remove('services/')
    await until('the recovery is reported', () => reports.length > 1)
    assert.match(reports.join('\n'), /^.*quota.*\nrecovered$/)
    assert.ok(await client.get('services/a'))
  })

  test('elect reports settings that have never worked, and leads once they are corrected', async (t) => {
    await using server = await TestServer.start()
    const client = server.client({ endpoints: server.endpoint.replace('http:', 'https:'), dialTimeoutMs: 300 })
    const warnings: string[] = []
    const onWarning = ({ message }: Error) => message.startsWith('elect') && warnings.push(message)
    process.on('warning', onWarning)
    t.after(() => process.off('warning', onWarning))
    const errors: string[] = []
    const elected = Promise.all([
      client.elect('silent', () => 'led'),
      client.elect('handled', () => 'led', { onError: ({ message }) => errors.push(message) }),
    ])
    await until('several attempts have failed', () => errors.length > 3 && warnings.length > 0)
    assert.match(errors.join(), /try http:\/\//)
    client.setEndpoints(server.endpoint)
    assert.deepEqual(await elected, ['led', 'led'])
    assert.equal(warnings.length, 1)
    assert.match(warnings.join(), /^elect .silent.: the cluster is unavailable: cannot connect .* keeps trying/)
  })

  test('waitUntilReady outlasts an outage, and rejects after its timeout or a wrong password', async () => {
    await using server = await TestServer.start()
    const { auth } = server.client(patient)
    for (const user of ['root', 'shop']) await auth.addUser(user, 'secret')
    await auth.grantRole('root', 'root')
    await auth.enable()
    server.kill(0)
    const clientWith = (password: string) => server.client({ ...patient, credentials: { user: 'shop', password } })
    const errors: Error[] = []
    const ready = clientWith('secret').waitUntilReady({ onError: (error) => errors.push(error) })
    await assert.rejects(clientWith('secret').waitUntilReady({ timeoutMs: 50 }), {
      reason: 'DeadlineExceeded',
      message: new RegExp(`the cluster is unavailable: .*${server.endpoint}`),
    })
    await until('an attempt has failed', () => errors.length > 0)
    await server.restart(0)
    await ready
    await assert.rejects(clientWith('wrong').waitUntilReady(), { reason: 'AuthFailed' })
  })
})
