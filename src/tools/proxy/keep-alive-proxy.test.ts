import assert from 'node:assert/strict'
import test from 'node:test'
import { FakeStream } from '../../../test/support/fakes/api.ts'
import { FakeServer, streamHandler } from '../../../test/support/fakes/server.ts'
import { Transport } from '../../client/transport.ts'
import {
  LeaseKeepAliveRequest,
  type LeaseKeepAliveResponse,
  type LeaseKeepAliveResponseInit,
  LeaseService,
} from '../../generated/etcdserverpb/lease.ts'
import { KeepAliveProxy } from './keep-alive-proxy.ts'

const { leaseKeepAlive } = LeaseService.methods

class Client extends FakeStream<LeaseKeepAliveRequest, LeaseKeepAliveResponseInit> {
  #wake: () => void = () => undefined

  override write(response: LeaseKeepAliveResponseInit): boolean {
    const hasRoom = super.write(response)
    this.#wake()
    return hasRoom
  }

  renew(id: bigint): void {
    this.send(LeaseKeepAliveRequest.create({ id }))
  }

  async answers(count: number): Promise<(bigint | undefined)[]> {
    while (this.written.length < count) {
      await new Promise<void>((resolve) => {
        this.#wake = resolve
      })
    }
    return this.written.map(({ id }) => id)
  }
}

/** `onRenewal` receives the renewal's sequence number, starting at 1, and decides how to handle it. */
async function proxyOf(onRenewal: (count: number) => 'answer' | 'keep' | 'break' | 'refuse') {
  const renewed: bigint[] = []
  const kept: (() => void)[] = []
  let opened = 0
  const server = await FakeServer.start(
    streamHandler(leaseKeepAlive, ({ send, fail }) => {
      opened++
      return ({ id }) => {
        renewed.push(id)
        const answer = (): void => send({ id, ttl: 60 } satisfies Partial<LeaseKeepAliveResponse>)
        const what = onRenewal(renewed.length)
        if (what === 'answer') answer()
        else if (what === 'keep') kept.push(answer)
        else fail(what === 'break' ? 'Stopped' : 'InvalidAuthToken')
      }
    }),
  )
  const transport = new Transport({ endpoints: [server.endpoint] })
  const renewals = new KeepAliveProxy(transport)
  return {
    renewals,
    renewed,
    opened: () => opened,
    answerKept: () => {
      for (const answer of kept.splice(0)) answer()
    },
    open: (metadata: Record<string, string> = {}): Client => {
      const client = new Client(metadata)
      renewals.serve(client)
      return client
    },
    [Symbol.asyncDispose]: async () => {
      transport.close()
      await server[Symbol.asyncDispose]()
    },
  }
}

test('concurrent renewals of a lease are coalesced on one stream, which closes with the last client', async () => {
  await using proxy = await proxyOf((count) => (count < 3 ? 'keep' : 'answer'))
  const a = proxy.open()
  const b = proxy.open()
  a.renew(5n)
  b.renew(5n)
  b.renew(6n)
  b.renew(7n)
  assert.deepEqual(await b.answers(1), [7n])
  assert.deepEqual(proxy.renewed, [5n, 6n, 7n])
  proxy.answerKept()
  assert.deepEqual([await a.answers(1), await b.answers(3)], [[5n], [7n, 5n, 6n]])
  assert.equal(proxy.opened(), 1)
  a.cancel()
  assert.equal(proxy.renewals.upstreamCount, 1)
  b.cancel()
  assert.equal(proxy.renewals.upstreamCount, 0)
})

test('a renewal whose response is lost is resent', async () => {
  await using proxy = await proxyOf((count) => (count === 1 ? 'break' : 'answer'))
  const client = proxy.open()
  client.renew(5n)
  assert.deepEqual(await client.answers(1), [5n])
  assert.deepEqual([proxy.renewed, proxy.opened()], [[5n, 5n], 2])
})

test('a rejected token closes only the streams that use it', async () => {
  await using proxy = await proxyOf((count) => (count === 1 ? 'refuse' : 'answer'))
  const old = proxy.open({ token: 'old' })
  const fresh = proxy.open({ token: 'new' })
  old.renew(5n)
  await old.over
  assert.equal(old.failure?.message, 'etcdserver: invalid auth token')
  fresh.renew(5n)
  assert.deepEqual(await fresh.answers(1), [5n])
})

test('a half-closed stream closes after the last response', async () => {
  await using proxy = await proxyOf(() => 'answer')
  const client = proxy.open()
  client.renew(5n)
  client.listener?.onHalfClose()
  await client.over
  assert.deepEqual([client.written.length, client.failure], [1, undefined])
})
