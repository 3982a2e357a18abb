import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import test, { type TestContext } from 'node:test'
import { FakeTimers, fakeMemberPort, noopObserver, silentLog } from '../../../../test/support/fakes/api.ts'
import { ClusterService } from '../../../generated/etcdserverpb/cluster.ts'
import { RequestError } from '../../../rules/errors.ts'
import type { HostedMethod } from '../../api/calls/service.ts'
import { createPlainApi } from './plain-api.ts'

/** Starts a member whose cluster rejects the given number of membership changes before it accepts one. */
async function posting(t: TestContext, rejections: number): Promise<() => Promise<Response>> {
  let left = rejections
  const { memberList, memberAdd } = ClusterService.methods
  const methods: readonly HostedMethod[] = [
    { kind: 'unary', definition: memberList, handle: (_, call) => call.reply({ members: [] }) },
    {
      kind: 'unary',
      definition: memberAdd,
      handle: (_, call) => (left-- > 0 ? call.fail(new RequestError('Unhealthy')) : call.reply({})),
    },
  ]
  const timers = Object.assign(new FakeTimers(), {
    after: (_ms: number, run: () => void) => {
      const timer = setImmediate(run)
      return { cancel: () => clearImmediate(timer) }
    },
  })
  const api = createPlainApi({
    services: [{ name: 'etcdserverpb.Cluster', methods }],
    timers,
    observer: noopObserver,
    log: silentLog,
    maxRequestBytes: 1_000,
    maxTxnOps: 10,
    prefix: '',
    dialects: ['meta'],
    member: fakeMemberPort(),
  })
  const server = createServer((request, response) => api.serve('/4', request, response)).listen(0, '127.0.0.1')
  await once(server, 'listening')
  t.after(() => server.close())
  const { port } = server.address() as AddressInfo
  const headers = { connection: 'close' }
  return () => fetch(`http://127.0.0.1:${port}/4`, { method: 'POST', body: 'http://127.0.0.1:42379', headers })
}

test('a membership change on a newly started cluster is retried until it is accepted', async (t) => {
  const post = await posting(t, 3)
  assert.equal((await post()).status, 204)
})

test('if a member is down, the response says what to do', async (t) => {
  const post = await posting(t, 1_000)
  const result = await post()
  assert.equal(result.status, 503)
  assert.match(await result.text(), /not all members are responding\. Run keelsonctl doctor/)
})
