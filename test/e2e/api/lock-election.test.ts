/**
 * The Lock and Election services as clients see them. Runs one script on Keelson and on a real etcd, if available, and
 * compares the responses. Then tests the cases where Keelson improves on etcd, and multi-member clusters.
 */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as grpc from '@grpc/grpc-js'
import { AuthService } from '../../../src/generated/etcdserverpb/auth.ts'
import type { LeaderResponse } from '../../../src/generated/v3electionpb/v3election.ts'
import { ElectionService } from '../../../src/generated/v3electionpb/v3election.ts'
import { LockService } from '../../../src/generated/v3lockpb/v3lock.ts'
import { methods, StreamReader, TestClient } from '../../support/client.ts'
import { startCluster } from '../../support/cluster.ts'
import { EtcdProcess, etcdMissing } from '../../support/etcd-process.ts'
import { eventually } from '../../support/eventually.ts'
import { fullFormOnly } from '../../support/full-form.ts'
import { KeelsonProcess } from '../../support/keelson-process.ts'
import { temporaryDirectory } from '../../support/temporary-directory.ts'

const { lock, unlock } = LockService.methods
const { campaign, proclaim, leader, observe, resign } = ElectionService.methods
const value = (text: string): Buffer => Buffer.from(text)

/** Returns the response without cluster-specific fields, or the error's code and message. */
async function normalizeOutcome(answer: Promise<object>): Promise<unknown> {
  try {
    const plain = JSON.stringify(await answer, (name, field: unknown) => {
      if (name === 'clusterId' || name === 'memberId' || name === 'raftTerm') return undefined
      return typeof field === 'bigint' ? field.toString() : field
    })
    return JSON.parse(plain)
  } catch (error) {
    const { code, details } = error as grpc.ServiceError
    // Server and client share the deadline, and whichever notices first determines the code and message.
    const isLate = code === grpc.status.DEADLINE_EXCEEDED || code === grpc.status.CANCELLED
    return isLate ? 'too late' : { code, details }
  }
}

/** The keys under a name, oldest first. */
async function keysBelow(client: TestClient, name: string): Promise<string[]> {
  const { kvs } = await client.call(methods.range, { key: `${name}/`, rangeEnd: `${name}0` })
  return kvs.toSorted((a, b) => a.createRevision - b.createRevision).map(({ key }) => key)
}

function keyCount(client: TestClient, name: string, count: number): Promise<string[]> {
  return eventually(`${count} keys below ${name}`, async () => {
    const keys = await keysBelow(client, name)
    return keys.length === count ? keys : undefined
  })
}

function grantAll(client: TestClient, ids: readonly bigint[], ttl = 60): Promise<unknown> {
  return Promise.all(ids.map((id) => client.call(methods.leaseGrant, { id, ttl })))
}

async function script(client: TestClient): Promise<unknown[]> {
  const answers: unknown[] = []
  const note = async (answer: Promise<object>): Promise<void> => {
    answers.push(await normalizeOutcome(answer))
  }
  await grantAll(client, [0x1an, 0x2bn, 0x3cn, 0x4dn])

  await note(client.call(lock, { name: 'l', lease: 0x1an }))
  await note(client.call(lock, { name: 'l', lease: 0x1an }))
  const second = normalizeOutcome(client.call(lock, { name: 'l', lease: 0x2bn }))
  await keyCount(client, 'l', 2)
  const third = normalizeOutcome(client.call(lock, { name: 'l', lease: 0x3cn }))
  await keyCount(client, 'l', 3)
  await note(client.call(unlock, { key: 'l/1a' }))
  answers.push(await second)
  // The third waits for the second, which is removed with its lease.
  await client.call(methods.leaseRevoke, { id: 0x2bn })
  answers.push(await third, await keysBelow(client, 'l'))
  // A waiter whose deadline passes leaves the queue.
  const late = normalizeOutcome(client.call(lock, { name: 'l', lease: 0x4dn }, { deadlineMs: 2_000 }))
  await keyCount(client, 'l', 2)
  answers.push(await late)
  answers.push(await keyCount(client, 'l', 1))
  await note(client.call(unlock, { key: 'l/3c' }))
  await note(client.call(unlock, { key: 'none' }))
  await note(client.call(unlock, { key: '' }))
  await note(client.call(lock, { name: 'l', lease: 0x99n }))
  await note(client.call(lock, { name: 'l', lease: -2n }))
  await note(client.call(lock, { name: '', lease: 0x1an }))
  const own = await client.call(lock, { name: 'own', lease: 0n })
  const { grantedTtl, id } = await client.call(methods.leaseTimeToLive, { id: BigInt(`0x${own.key.slice(4)}`) })
  answers.push(grantedTtl, own.key === `own/${id.toString(16)}`)

  await note(client.call(leader, { name: 'e' }))
  const seen = new StreamReader<LeaderResponse>(client.serverStream(observe, { name: 'e' }))
  await note(client.call(campaign, { name: 'e', lease: 0x1an, value: value('one') }))
  await note(seen.next())
  await note(client.call(campaign, { name: 'e', lease: 0x1an, value: value('one') }))
  await note(client.call(campaign, { name: 'e', lease: 0x1an, value: value('uno') }))
  await note(seen.next())
  const { leader: office } = await client.call(campaign, { name: 'e', lease: 0x1an, value: value('uno') })
  const rival = normalizeOutcome(client.call(campaign, { name: 'e', lease: 0x3cn, value: value('three') }))
  await keyCount(client, 'e', 2)
  await note(client.call(proclaim, { leader: office, value: value('eins') }))
  await note(seen.next())
  await note(client.call(leader, { name: 'e' }))
  await note(client.call(proclaim, { leader: { ...office, rev: 1 }, value: value('x') }))
  await note(client.call(proclaim, { value: value('x') }))
  await note(client.call(proclaim, { leader: { key: '', lease: 0x1an }, value: value('x') }))
  await note(client.call(resign, {}))
  await note(client.call(resign, { leader: { ...office, rev: 1 } }))
  await note(client.call(resign, { leader: office }))
  answers.push(await rival)
  await note(seen.next())
  await note(client.call(resign, { leader: office }))
  const lateRival = normalizeOutcome(
    client.call(campaign, { name: 'e', lease: 0x4dn, value: value('four') }, { deadlineMs: 2_000 }),
  )
  await keyCount(client, 'e', 2)
  answers.push(await lateRival)
  answers.push(await keyCount(client, 'e', 1))
  await note(client.call(campaign, { name: 'e', lease: 0x99n, value: value('x') }))
  return answers
}

test("locks and elections: every response matches etcd's", { skip: fullFormOnly }, async (t) => {
  const missing = etcdMissing()
  if (missing !== undefined) return t.skip(missing)
  await using data = await temporaryDirectory()
  await using server = await KeelsonProcess.start({ dataDir: `${data.path}/keelson` })
  await using etcd = await EtcdProcess.start(data.path)
  using ours = new TestClient(server.endpoint)
  using theirs = new TestClient(etcd.endpoint)
  const [got, want] = await Promise.all([script(ours), script(theirs)])
  assert.deepEqual(got, want)
})

/** A user with permission only on `l/` requests locks there, elsewhere, and without a token. */
async function scriptWithAuth(client: TestClient): Promise<unknown[]> {
  const auth = AuthService.methods
  await grantAll(client, [1n, 2n])
  for (const name of ['root', 'user']) {
    await client.call(auth.userAdd, { name, password: name })
    await client.call(auth.roleAdd, { name })
    await client.call(auth.userGrantRole, { user: name, role: name })
  }
  const readWrite = { permType: 2, key: 'l/', rangeEnd: 'l0' } as const
  await client.call(auth.roleGrantPermission, { name: 'user', perm: readWrite })
  await client.call(auth.authEnable, {})
  const { token } = await client.call(auth.authenticate, { name: 'user', password: 'user' })
  const metadata = { token }
  const answers: unknown[] = []
  for (const [name, known] of [
    ['l', true],
    ['m', true],
    ['l', false],
  ] as const) {
    const options = known ? { metadata } : {}
    answers.push(await normalizeOutcome(client.call(lock, { name, lease: 1n }, options)))
    answers.push(await normalizeOutcome(client.call(leader, { name }, options)))
    answers.push(await normalizeOutcome(client.call(unlock, { key: `${name}/1` }, options)))
    answers.push(await normalizeOutcome(client.call(campaign, { name, lease: 2n, value: value('x') }, options)))
  }
  answers.push(await normalizeOutcome(client.call(lock, { name: 'l', lease: 1n }, { metadata: { token: 'junk' } })))
  return answers
}

test('with authentication enabled, locks and elections need permission on their keys, as in etcd', async (t) => {
  const missing = etcdMissing()
  if (missing !== undefined) return t.skip(missing)
  await using data = await temporaryDirectory()
  await using server = await KeelsonProcess.start({ dataDir: `${data.path}/keelson` })
  await using etcd = await EtcdProcess.start(data.path)
  using ours = new TestClient(server.endpoint)
  using theirs = new TestClient(etcd.endpoint)
  const [got, want] = await Promise.all([scriptWithAuth(ours), scriptWithAuth(theirs)])
  assert.deepEqual(got, want)
  // A waiter that gives up leaves no key. etcd's deletion has no token, so there the key stays until its lease expires.
  const { token } = await ours.call(AuthService.methods.authenticate, { name: 'user', password: 'user' })
  const options = { metadata: { token } }
  await normalizeOutcome(ours.call(lock, { name: 'l', lease: 1n }, { ...options, deadlineMs: 300 }))
  await eventually('the key is gone', async () => {
    const { kvs } = await ours.call(methods.range, { key: 'l/', rangeEnd: 'l0' }, options)
    return kvs.length === 1 && kvs[0]?.key === 'l/2' ? true : undefined
  })
})

/** Starts a Lock call that can be canceled. */
function callLock(client: TestClient, name: string, lease: bigint): grpc.ClientUnaryCall {
  const deserialize = (bytes: Buffer): unknown => lock.response.decode(bytes)
  return client.grpc.makeUnaryRequest(lock.path, lock.request.encode, deserialize, { name, lease }, () => undefined)
}

async function watchers({ endpoint }: KeelsonProcess): Promise<number> {
  const page = await (await fetch(`http://${endpoint}/metrics`)).text()
  return Number(/^etcd_debugging_mvcc_watcher_total (\d+)$/m.exec(page)?.[1])
}

for (const host of ['native', 'grpc-js']) {
  test(`${host}: a lock waiter is released when its lease expires, when it cancels, and when the member stops`, {
    skip: host !== 'native' && fullFormOnly,
  }, async () => {
    await using data = await temporaryDirectory()
    await using server = await KeelsonProcess.start({ dataDir: data.path, args: [`--grpc-host=${host}`] })
    using client = new TestClient(server.endpoint)
    await grantAll(client, [1n, 2n, 3n, 4n])
    await client.call(lock, { name: 'l', lease: 1n })
    const expires = normalizeOutcome(client.call(lock, { name: 'l', lease: 2n }))
    await keyCount(client, 'l', 2)
    const leaver = callLock(client, 'l', 3n)
    await keyCount(client, 'l', 3)
    // etcd reports this only after all earlier waiters are gone.
    await client.call(methods.leaseRevoke, { id: 2n })
    assert.deepEqual(await expires, { code: grpc.status.UNKNOWN, details: 'mutex: session is expired' })
    leaver.cancel()
    await keyCount(client, 'l', 1)
    assert.equal(await eventually('nobody watches', async () => ((await watchers(server)) === 0 ? 0 : undefined)), 0)
    // etcd would let a candidate with a long-expired lease win.
    await client.call(campaign, { name: 'e', lease: 1n, value: value('one') })
    const late = normalizeOutcome(client.call(campaign, { name: 'e', lease: 4n, value: value('four') }))
    await keyCount(client, 'e', 2)
    await client.call(methods.leaseRevoke, { id: 4n })
    assert.deepEqual(await late, { code: grpc.status.UNKNOWN, details: 'election: session is expired' })

    const stays = normalizeOutcome(client.call(lock, { name: 'l', lease: 3n }))
    await keyCount(client, 'l', 2)
    assert.equal((await server.stop()).code, 0)
    assert.deepEqual(await stays, { code: grpc.status.UNAVAILABLE, details: 'etcdserver: server stopped' })
  })
}

test('a lock has one holder at a time, whichever member each client uses', { skip: fullFormOnly }, async () => {
  await using cluster = await startCluster()
  const { client } = cluster.member(0)
  const ids = Array.from({ length: 12 }, (_, i) => BigInt(i + 1))
  await grantAll(client, ids)
  let holders = 0
  await Promise.all(
    ids.map(async (lease, i) => {
      const own = cluster.member(i % 3).client
      const { key } = await own.call(lock, { name: 'shared', lease })
      holders++
      assert.equal(holders, 1, `${key} is not alone`)
      const before = Number((await own.get('count')) ?? 0)
      await own.put('count', String(before + 1))
      holders--
      await own.call(unlock, { key })
    }),
  )
  assert.equal(String(await client.get('count')), '12')
  await cluster.assertConsistent()
})

test('an observer on one member sees every leader that campaigned on the others', { skip: fullFormOnly }, async () => {
  await using cluster = await startCluster()
  const { client } = cluster.member(0)
  await grantAll(client, [1n, 2n])
  const seen = new StreamReader<LeaderResponse>(cluster.member(2).client.serverStream(observe, { name: 'e' }))
  const first = await client.call(campaign, { name: 'e', lease: 1n, value: value('one') })
  assert.equal(String((await seen.next()).kv?.value), 'one')
  const second = cluster.member(1).client.call(campaign, { name: 'e', lease: 2n, value: value('two') })
  await keyCount(client, 'e', 2)
  await client.call(resign, { leader: first.leader })
  assert.equal((await second).leader?.key, 'e/2')
  assert.equal(String((await seen.next()).kv?.value), 'two')
  await client.call(methods.leaseRevoke, { id: 2n })
  await client.call(campaign, { name: 'e', lease: 1n, value: value('again') })
  assert.equal(String((await seen.next()).kv?.value), 'again')
})
