/** The peer transport over mutual TLS. */
import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { PeerClient } from '../../src/consensus/peer/peer-client.ts'
import type { PeerTls } from '../../src/consensus/peer/peer-tls.ts'
import { realClock } from '../../src/platform/io/clock.ts'
import { type Pair, TestCa } from '../support/certificates.ts'
import { type MemberOptions, TestMember } from './transport-harness.ts'

const timeout = 20_000
const hosts = ['127.0.0.1', 'localhost']

describe('peers over TLS', () => {
  const authority = new TestCa('test authority')
  const other = new TestCa('other authority')

  /** Presents `pair` to all peers and trusts certificates signed by `by`. */
  function mutual(pair: Pair, by = authority): PeerTls {
    return {
      server: () => ({ ...pair, ca: by.cert, requestCert: true, rejectUnauthorized: true }),
      client: () => ({ ...pair, ca: by.cert }),
    }
  }

  function start(id: bigint, tls: PeerTls, options: Partial<MemberOptions> = {}): Promise<TestMember> {
    return TestMember.start({ id, tls, listen: 'https://127.0.0.1:0', ...options })
  }

  test('messages, calls and snapshots are delivered', { timeout }, async () => {
    const pair = authority.issue({ cn: 'member', hosts })
    const chunks: string[] = []
    const handlers: MemberOptions['handlers'] = {
      rpc: { echo: { from: 'members', handle: (_from, body) => Promise.resolve(body) } },
      onSnapshot: async (_from, _meta, from) => {
        for await (const chunk of from) chunks.push(chunk.toString())
      },
    }
    const one = await start(1n, mutual(pair))
    const two = await start(2n, mutual(pair), { handlers })
    one.transport.setPeer(2n, [two.url])
    await one.connected(two)
    const large = 'x'.repeat(3_000_000)
    for (const text of ['first', large, 'last']) one.transport.send(2n, text, false)
    await two.until(() => two.received.length === 3)
    assert.ok(two.texts()[1] === large)
    for (const idempotent of [false, true, true]) {
      const answer = await one.transport.call(2n, 'echo', Buffer.from('hi'), { timeoutMs: 5000, idempotent })
      assert.equal(answer.toString(), 'hi')
    }
    const source = (async function* () {
      yield Buffer.from('a')
      yield Buffer.from('b')
    })()
    await one.transport.sendSnapshot(2n, { meta: Buffer.from('m'), chunks: source })
    assert.deepEqual(chunks, ['a', 'b'])
  })

  test('a member with no certificate, or one from another CA, is rejected', {
    timeout,
  }, async () => {
    const two = await start(2n, mutual(authority.issue({ cn: 'member', hosts })))
    const without: PeerTls = { server: () => ({}), client: () => ({ ca: authority.cert }) }
    const foreign: PeerTls = {
      server: () => ({}),
      client: () => ({ ...other.issue({ cn: 'member', hosts }), ca: authority.cert }),
    }
    for (const [id, tls] of [
      [3n, without],
      [4n, foreign],
    ] as const) {
      const one = await TestMember.start({ id, tls })
      one.transport.setPeer(2n, [two.url])
      await one.until(() => one.hasLogged('failed to connect to remote peer'))
      assert.equal(one.transport.activeSinceMs(2n), undefined)
    }
    await two.until(() => two.hasLogged('rejected connection on peer endpoint'))
    assert.deepEqual(two.received, [])
  })

  test('a member does not connect to an address with an untrusted certificate', { timeout }, async () => {
    const two = await start(2n, mutual(other.issue({ cn: 'member', hosts }), other))
    const one = await start(1n, mutual(authority.issue({ cn: 'member', hosts })))
    one.transport.setPeer(2n, [two.url])
    await one.until(() => one.hasLogged('unable to verify the first certificate') || one.hasLogged('self-signed'))
    assert.equal(one.transport.activeSinceMs(2n), undefined)
  })

  for (const [name, later] of [
    ['at once', (reason: string | undefined) => reason],
    ['later', (reason: string | undefined) => Promise.resolve(reason)],
  ] as const) {
    test(`a certificate that fails the custom check is rejected ${name}`, { timeout }, async () => {
      const rules = mutual(authority.issue({ cn: 'allowed', hosts }))
      const two = await start(2n, {
        ...rules,
        findRejectionReason: ({ subject }, address) => {
          assert.equal(address, '127.0.0.1')
          return later(subject.CN === 'allowed' ? undefined : 'its name is not on the list')
        },
      })
      const good = await start(1n, mutual(authority.issue({ cn: 'allowed', hosts })))
      const bad = await start(3n, mutual(authority.issue({ cn: 'someone', hosts })))
      good.transport.setPeer(2n, [two.url])
      bad.transport.setPeer(2n, [two.url])
      await good.connected(two)
      await two.until(() => two.hasLogged('its name is not on the list'))
      await bad.until(() => bad.hasLogged('failed to connect to remote peer'))
      assert.equal(bad.transport.activeSinceMs(2n), undefined)
    })
  }

  test('a reload presents the new certificates and keeps connections open', { timeout }, async () => {
    let shown = other.issue({ cn: 'old', hosts })
    const trusting: PeerTls = { server: () => ({ ...shown }), client: () => ({ ca: [authority.cert, other.cert] }) }
    const strict: PeerTls = { server: () => ({}), client: () => ({ ca: authority.cert }) }
    const two = await start(2n, trusting)
    const one = await TestMember.start({ id: 1n, tls: trusting })
    const three = await TestMember.start({ id: 3n, tls: strict })
    one.transport.setPeer(2n, [two.url])
    await one.connected(two)
    const since = one.transport.activeSinceMs(2n)
    three.transport.setPeer(2n, [two.url])
    await three.until(() => three.hasLogged('failed to connect to remote peer'))
    shown = authority.issue({ cn: 'new', hosts })
    two.transport.reloadTls()
    await three.connected(two)
    one.transport.send(2n, 'still there', false)
    await two.until(() => two.texts().includes('still there'))
    assert.equal(one.transport.activeSinceMs(2n), since)
  })

  test('one port accepts both TLS and plaintext peers when configured for both', { timeout }, async () => {
    const pair = authority.issue({ cn: 'member', hosts })
    const two = await start(2n, mutual(pair), { listen: ['https://127.0.0.1:0', 'http://127.0.0.1:0'] })
    const secure = await start(1n, mutual(pair))
    const plain = await TestMember.start({ id: 3n })
    secure.transport.setPeer(2n, [two.url.replace('http:', 'https:')])
    plain.transport.setPeer(2n, [two.url])
    for (const member of [secure, plain]) {
      await member.connected(two)
      member.transport.send(2n, `from ${member.id}`, false)
    }
    await two.until(() => two.received.length === 2)
    assert.deepEqual(two.texts().sort(), ['from 1', 'from 3'])
  })

  test("with a pre-resolved host, the certificate must match the host's name rather than its address", {
    timeout,
  }, async () => {
    const handlers = {
      rpc: { echo: { from: 'anyone', handle: (_: unknown, body: Buffer) => Promise.resolve(body) } },
    } as const
    const two = await start(2n, mutual(authority.issue({ cn: 'member', hosts })), { handlers })
    const client = new PeerClient({
      clock: realClock,
      tls: mutual(authority.issue({ cn: 'caller', hosts })),
      addressOf: () => '127.0.0.1',
    })
    const call = (host: string): Promise<Buffer> =>
      client.call(two.url.replace('127.0.0.1', host), 'echo', Buffer.from('hi'), { timeoutMs: 5000 })
    assert.equal((await call('localhost')).toString(), 'hi')
    await assert.rejects(call('pod-2.peers'), /Host: pod-2\.peers\. is not in the cert's altnames/)
    client.close()
  })

  test('an https address without certificates is rejected at startup', { timeout }, async () => {
    await assert.rejects(
      TestMember.start({ id: 1n, listen: 'https://127.0.0.1:0' }),
      /requires TLS, but no peer certificates/,
    )
  })
})
