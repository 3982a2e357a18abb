/**
 * Peer authentication with a shared secret. A caller without the secret cannot act as a member, but members without
 * proofs are served during an upgrade.
 */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { PeerRpc } from '../../src/consensus/peer/handlers.ts'
import { PeerClient } from '../../src/consensus/peer/peer-client.ts'
import { realClock } from '../../src/platform/io/clock.ts'
import { TestMember, testCluster } from './transport-harness.ts'

const timeout = 20_000
const soon = { timeoutMs: 10_000 }
const secret = Buffer.from('a secret of sixteen or more')

function rpcs(): { readonly calls: string[]; readonly rpc: Readonly<Record<string, PeerRpc>> } {
  const calls: string[] = []
  const rpc = (name: string, about: Pick<PeerRpc, 'from' | 'requiresClusterSecret'>): PeerRpc => ({
    ...about,
    handle: async (from) => {
      calls.push(`${name} of ${from}`)
      return Buffer.alloc(0)
    },
  })
  return {
    calls,
    rpc: {
      change: rpc('change', { from: 'members' }),
      join: rpc('join', { from: 'anyone', requiresClusterSecret: true }),
      list: rpc('list', { from: 'anyone' }),
    },
  }
}

test('members with a shared secret exchange messages and calls, and reconnect after a restart', {
  timeout,
}, async () => {
  const { calls, rpc } = rpcs()
  const one = await TestMember.start({ id: 1n, secret, handlers: { rpc } })
  const two = await TestMember.start({ id: 2n, secret })
  one.transport.setPeer(2n, [two.url])
  two.transport.setPeer(1n, [one.url])
  await two.connected(one)
  await one.connected(two)
  two.transport.send(1n, 'hello', true)
  await one.until(() => one.received.length === 1)
  await two.transport.call(1n, 'change', Buffer.from('x'), soon)
  await one.transport.close()
  // A new process generates a new challenge.
  const again = await TestMember.start({ id: 1n, secret, handlers: { rpc }, listen: one.url })
  await two.transport.call(1n, 'change', Buffer.from('x'), { ...soon, idempotent: true })
  await two.connected(again)
  assert.deepEqual(calls, ['change of 2', 'change of 2'])
})

test('a rejected proof causes a warning only after ten seconds', { timeout }, async () => {
  let nowMs = 0
  const one = await TestMember.start({ id: 1n, secret })
  const clock = { ...realClock, monotonicMs: () => nowMs }
  const two = await TestMember.start({ id: 2n, secret: Buffer.from('another secret of some length'), clock })
  two.transport.setPeer(1n, [one.url])
  const hasWarned = (): boolean => two.lines.some((line) => line.includes('"level":"warn"') && line.includes('"401 '))
  await two.until(() => two.hasLogged('401 the caller does not prove'))
  assert.equal(hasWarned(), false)
  nowMs = 10_000
  await two.until(hasWarned)
})

test('a caller without the secret cannot impersonate any member', { timeout }, async () => {
  const { calls, rpc } = rpcs()
  const one = await TestMember.start({ id: 1n, secret, handlers: { rpc } })
  const two = await TestMember.start({ id: 2n, secret })
  one.transport.setPeer(2n, [two.url])
  two.transport.setPeer(1n, [one.url])
  await one.connected(two)
  for (const [id, known] of [
    [2n, undefined],
    [2n, Buffer.from('another secret of some length')],
    [7n, undefined],
  ] as const) {
    const stranger = await TestMember.start({ id, secret: known })
    stranger.transport.setPeer(1n, [one.url])
    await stranger.until(() => stranger.hasLogged('401 the caller does not prove'))
    for (const name of ['change', 'join']) {
      await assert.rejects(stranger.transport.call(1n, name, Buffer.alloc(0), soon), { kind: 'refused', status: 401 })
    }
  }
  const nobody = new PeerClient({ clock: realClock })
  await assert.rejects(nobody.call(one.url, 'join', Buffer.alloc(0), soon), { kind: 'refused', status: 401 })
  await nobody.call(one.url, 'list', Buffer.alloc(0), soon)
  nobody.close()
  assert.deepEqual(calls, ['list of 0'])
  assert.deepEqual(one.received, [])
})

test('a member on a release without proofs is served until it supports them', { timeout }, async () => {
  const { calls, rpc } = rpcs()
  const one = await TestMember.start({ id: 1n, secret, handlers: { rpc } })
  const old = await TestMember.start({ id: 2n })
  old.transport.setPeer(1n, [one.url])
  await old.until(() => old.hasLogged('401'))
  one.transport.setPeer(2n, [old.url])
  await old.connected(one)
  await old.transport.call(1n, 'change', Buffer.alloc(0), soon)
  await old.transport.close()
  const renewed = await TestMember.start({ id: 2n, secret, listen: old.url })
  renewed.transport.setPeer(1n, [one.url])
  await one.connected(renewed)
  const impostor = await TestMember.start({ id: 2n, clusterId: testCluster })
  impostor.transport.setPeer(1n, [one.url])
  await impostor.until(() => impostor.hasLogged('401'))
  assert.deepEqual(calls, ['change of 2'])
})
