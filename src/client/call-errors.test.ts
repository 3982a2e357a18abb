import assert from 'node:assert/strict'
import { test } from 'node:test'
import { fileURLToPath } from 'node:url'
import { FakeServer, streamHandler, unaryHandler } from '../../test/support/fakes/server.ts'
import {
  Client,
  Code,
  compare,
  isTransient,
  KvService,
  LeaseService,
  op,
  RequestError,
  RpcError,
  WatchService,
} from './index.ts'
import { Transport } from './transport.ts'

const patient = { dialTimeoutMs: 60_000, requestTimeoutMs: 60_000 }
const denied = 'etcdserver: permission denied'
const deny = (): never => {
  throw new RequestError('PermissionDenied')
}

async function saveOrder(call: () => Promise<unknown>): Promise<Error> {
  try {
    await call()
  } catch (error) {
    assert.ok(error instanceof Error)
    return error
  }
  assert.fail('the call has succeeded')
}

async function drain(items: AsyncIterable<unknown>): Promise<void> {
  for await (const _ of items);
}

async function findClosedEndpoint(): Promise<string> {
  await using server = await FakeServer.start()
  return server.endpoint
}

test("a rejected call has the server's text, and a stack with the call and its caller", async () => {
  await using server = await FakeServer.start(
    ...[KvService.methods.put, KvService.methods.range, KvService.methods.txn].map((each) => unaryHandler(each, deny)),
    unaryHandler(LeaseService.methods.leaseGrant, deny),
    unaryHandler(LeaseService.methods.leaseRevoke, deny),
    streamHandler(KvService.methods.rangeStream, (stream) => () => stream.fail('PermissionDenied')),
    streamHandler(
      WatchService.methods.watch,
      (stream) => () => stream.send({ created: true, canceled: true, cancelReason: denied }),
    ),
  )
  await using client = new Client({ endpoints: server.endpoint, ...patient })
  const txn = { compare: [compare.version('a', '=', 0)], success: [...'abcde'].map((key) => op.put(key, 'secret')) }
  const calls: readonly (readonly [string, () => Promise<unknown>])[] = [
    ['KV/Put (key "é\\n$&", lease 1f)', () => client.put('é\n$&', 'secret', { leaseId: 31n })],
    ['KV/Range (key "shop/k")', () => client.namespace('shop/').getJson('k')],
    [`KV/Range (key "${'k'.repeat(200)}")`, () => client.get('k'.repeat(5000))],
    ['KV/Range (key "k")', () => client.update('k', () => 'secret')],
    ['KV/Range (key "k")', () => client.cache('k')],
    ['KV/Txn (key "a", key "b", key "c", 2 more)', () => client.kv.txn(txn)],
    ['KV/Txn (key "k")', () => client.transact((tx) => tx.put('k', 'secret'))],
    ['KV/RangeStream (key "k")', () => drain(client.kv.getStream('k'))],
    ['Watch/Watch (key "k")', () => drain(client.watch('k'))],
    ['Watch/Watch (key "k")', () => client.watch('k').ready()],
    ['Lease/LeaseGrant', () => client.lock('job', () => {})],
    ['Lease/LeaseRevoke (ID 1f)', () => client.leases.revoke(31n)],
  ]
  for (const [description, call] of calls) {
    const error = await saveOrder(call)
    const { name, message, stack = '' } = error
    assert.deepEqual([message, isTransient(error)], [denied, false])
    assert.deepEqual(stack.split('\n', 2), [`${name}: ${denied}`, `    at etcdserverpb.${description}`])
    assert.match(stack, /at async saveOrder/)
  }
})

test('calls that share a failed connection each get its cause, and their own call', async () => {
  const endpoint = await findClosedEndpoint()
  await using client = new Client({ endpoints: endpoint, dialTimeoutMs: 300 })
  const keys = ['a', 'b']
  const errors = await Promise.all(keys.map((key) => saveOrder(() => client.get(key))))
  for (const [i, error] of errors.entries()) {
    assert.ok(error instanceof RequestError && isTransient(error))
    assert.deepEqual([error.reason, error.code], ['DeadlineExceeded', Code.DeadlineExceeded])
    assert.equal(
      error.message,
      `context deadline exceeded: cannot connect to ${endpoint} within 300 ms: connection refused`,
    )
    assert.match(error.stack ?? '', new RegExp(`\\(key "${keys[i]}"\\).*saveOrder`, 's'))
  }
})

test("a connection error without an explanation is quoted, and a transport of its own keeps etcd's text", async () => {
  const options = { endpoints: `unix://${fileURLToPath(import.meta.url)}/socket`, dialTimeoutMs: 300 }
  await using client = new Client(options)
  await using plain = new Client(new Transport(options))
  await Promise.all([
    assert.rejects(client.get('k'), /within 300 ms: connect E[A-Z]+ /),
    assert.rejects(plain.get('k'), { message: 'context deadline exceeded' }),
  ])
})

test("a server's own timeout or cancellation keeps its text, and a signal's reason is not replaced", async () => {
  let failure: Error
  await using server = await FakeServer.start(
    unaryHandler(KvService.methods.put, () => {
      throw failure
    }),
  )
  await using client = new Client({ endpoints: server.endpoint, ...patient })
  for (const [code, reason, message] of [
    [Code.DeadlineExceeded, 'DeadlineExceeded', 'context deadline exceeded'],
    [Code.DeadlineExceeded, 'DeadlineExceeded', 'etcdserver: context deadline exceeded'],
    [Code.Canceled, 'Canceled', 'etcdserver: request canceled'],
  ] as const) {
    failure = new RpcError(code, message)
    await assert.rejects(client.put('k', ''), { reason, message })
  }
  const signal = AbortSignal.abort(new RequestError('LeaseNotFound'))
  assert.equal(await saveOrder(() => client.put('k', '', { signal })), signal.reason)
})

test('a lease that no server has renewed is lost with the cause, and not with the text of a server', async () => {
  await using client = new Client({ endpoints: await findClosedEndpoint(), dialTimeoutMs: 100 })
  const alive = client.leases.keepAlive(31n, { ttlSeconds: 1 })
  await alive.done
  assert.equal(alive.lost.reason.reason, 'LeaseNotFound')
  // On a slow machine, the TTL can pass before the first attempt has failed.
  assert.match(
    alive.lost.reason.message,
    /^the lease 1f may have expired: no response to lease renewals for 1000 ms($|: .*cannot connect to)/,
  )
})
