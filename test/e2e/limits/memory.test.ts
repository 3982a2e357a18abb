/** A member with little memory reaches NOSPACE before it runs out, and can be brought back with deletes and compactions. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { AuthService } from '../../../src/generated/etcdserverpb/auth.ts'
import type { RequestOpInit } from '../../../src/generated/etcdserverpb/kv.ts'
import type { WatchResponse } from '../../../src/generated/etcdserverpb/watch.ts'
import { methods, StreamReader, TestClient } from '../../support/client.ts'
import { eventually } from '../../support/eventually.ts'
import { fullFormOnly } from '../../support/full-form.ts'
import { KeelsonProcess } from '../../support/keelson-process.ts'
import { temporaryDirectory } from '../../support/temporary-directory.ts'

const noSpace = { details: 'etcdserver: mvcc: database space exceeded' }
const tooManyKeys = { details: /^keelson: the range has too many keys for the memory/ }
const batch = 1_000
const all = { key: 'k', rangeEnd: 'l' }
const keyOf = (i: number): string => `k${String(i).padStart(9, '0')}`

/** Of 128 MiB, the member uses a fifth for keys and revisions. */
const memoryLimit = '--memory-limit-bytes=128MiB'

async function smallMember(dataDir: string) {
  const server = await KeelsonProcess.start({
    dataDir,
    args: ['--unsafe-no-fsync', `--max-txn-ops=${batch}`, memoryLimit],
    env: { NODE_OPTIONS: '--max-old-space-size=64 --max-semi-space-size=8' },
  })
  const client = new TestClient(server.endpoint)
  return {
    server,
    client,
    /** Writes keys until NOSPACE; returns how many writes were acknowledged. */
    async fill(keyAt: (i: number) => string, lease = 0n, keysPerTxn = batch): Promise<number> {
      let written = 0
      const put = (i: number): RequestOpInit => ({
        request: { case: 'requestPut', value: { key: keyAt(written + i), value: Buffer.from('v'), lease } },
      })
      await assert.rejects(async () => {
        for (; ; written += keysPerTxn)
          await client.call(methods.txn, { success: Array.from({ length: keysPerTxn }, (_, i) => put(i)) })
      }, noSpace)
      return written
    },
    async compact(): Promise<void> {
      const { header } = await client.call(methods.range, { key: 'k' })
      await client.call(methods.compact, { revision: header?.revision ?? 0, physical: true }, { deadlineMs: 120_000 })
    },
    async [Symbol.asyncDispose]() {
      client[Symbol.dispose]()
      await server.kill()
    },
  }
}

test('small keys raise NOSPACE; then the member restarts, reads, deletes and recovers', {
  skip: fullFormOnly,
}, async () => {
  await using data = await temporaryDirectory()
  let written: number
  {
    await using member = await smallMember(data.path)
    await member.server.waitForLine(({ msg }) => msg.includes('the memory limit is too low'))
    written = await member.fill(keyOf)
    await member.server.waitForLine(({ msg }) => msg.includes('used up the memory budget'))
    const page = await (await fetch(`http://${member.server.endpoint}/metrics`)).text()
    assert.match(page, /^keelson_memory_headroom_ratio 0$/m)
  }
  await using member = await smallMember(data.path)
  const { client } = member
  assert.ok((await client.call(methods.range, { ...all, countOnly: true })).count >= written)
  assert.equal((await client.call(methods.range, { ...all, limit: 5_000 })).kvs.length, 5_000)
  await assert.rejects(client.call(methods.range, all), tooManyKeys)
  await assert.rejects(client.call(methods.deleteRange, all), tooManyKeys)

  // The largest deletes that are admitted, with a watcher that makes them as expensive as they can be.
  const watch = client.stream(methods.watch)
  watch.write({ requestUnion: { case: 'createRequest', value: { ...all, fragment: true } } })
  await new StreamReader<WatchResponse>(watch).next()
  for (let from = 0, size = written; from < written / 4;) {
    try {
      await client.call(
        methods.deleteRange,
        { key: keyOf(from), rangeEnd: keyOf(from + size) },
        { deadlineMs: 120_000 },
      )
      from += size
    } catch (error) {
      const { details } = error as { details: string }
      if (/compact, then delete more/.test(details)) await member.compact()
      else {
        assert.match(details, tooManyKeys.details)
        size = Math.floor(0.9 * size)
      }
    }
  }
  watch.cancel()
  await client.call(methods.deleteRange, { key: keyOf(written - 1) })
  await member.compact()
  await eventually('the alarm is disarmed', () => client.put('after', 'v'))
})

test('deletes under NOSPACE ask for a compaction before their history exhausts the memory', {
  skip: fullFormOnly,
}, async () => {
  await using data = await temporaryDirectory()
  await using member = await smallMember(data.path)
  const written = await member.fill(keyOf)
  let deleted = 0
  const deleteSome = () =>
    member.client.call(methods.deleteRange, { key: keyOf(deleted), rangeEnd: keyOf(deleted + 500) })
  await assert.rejects(
    async () => {
      for (; deleted < written; deleted += 500) await deleteSome()
    },
    { details: /compact, then delete more/ },
  )
  await member.compact()
  assert.equal((await deleteSome()).deleted, 500)
})

test('revisions raise NOSPACE, and a compaction ends it', { skip: fullFormOnly }, async () => {
  await using data = await temporaryDirectory()
  await using member = await smallMember(data.path)
  await member.fill((i) => keyOf(i % 40_000))
  await member.compact()
  await eventually('the alarm is disarmed', () => member.client.put('after', 'v'))
})

test('deleting all keys in one request and compacting at that revision ends NOSPACE', {
  skip: fullFormOnly,
}, async () => {
  await using data = await temporaryDirectory()
  await using member = await smallMember(data.path)
  await member.server.waitForLine(({ msg }) => msg.includes('the memory limit is too low'))
  await member.fill((i) => keyOf(i).padEnd(10_000, 'x'), 0n, 20)
  await member.server.waitForLine(({ msg }) => msg.includes('used up the memory budget'))
  await member.client.call(methods.deleteRange, all, { deadlineMs: 120_000 })
  await member.compact()
  await eventually('the alarm is disarmed', () => member.client.put('after', 'v'))
  await member.client.put('and', 'again')
})

test('a lease can always be revoked, however many keys were attached to it', { skip: fullFormOnly }, async () => {
  await using data = await temporaryDirectory()
  await using member = await smallMember(data.path)
  await member.client.call(methods.leaseGrant, { id: 1n, ttl: 3600 })
  await member.fill(keyOf, 1n)
  await member.client.call(methods.leaseRevoke, { id: 1n }, { deadlineMs: 120_000 })
  assert.equal((await member.client.call(methods.range, { ...all, countOnly: true })).count, 0)
})

test('watchers and roles are rejected before they exhaust the heap', async () => {
  await using data = await temporaryDirectory()
  await using member = await smallMember(data.path)
  const watch = member.client.stream(methods.watch)
  const reader = new StreamReader<WatchResponse>(watch)
  for (let i = 0, reason = ''; reason === ''; i++) {
    watch.write({ requestUnion: { case: 'createRequest', value: { key: keyOf(i).padEnd(100_000, 'x') } } })
    reason = (await reader.next()).cancelReason
    assert.match(reason, /^$|too many watchers/)
  }
  watch.cancel()
  await assert.rejects(async () => {
    for (let i = 0; ; i++) await member.client.call(AuthService.methods.roleAdd, { name: keyOf(i).padEnd(30_000, 'x') })
  }, noSpace)
})
