/**
 * A large list copies stored rows into its response. A range in a transaction decodes and encodes them, and serves as
 * the reference for the bytes that gRPC and the HTTP gateway send.
 */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { RangeRequest, type RangeRequestInit, RangeResponse } from '../../../src/generated/etcdserverpb/kv.ts'
import { methods, TestClient } from '../../support/client.ts'
import { isFullForm } from '../../support/full-form.ts'
import { KeelsonProcess } from '../../support/keelson-process.ts'
import { temporaryDirectory } from '../../support/temporary-directory.ts'

/** Enough keys that a list without values is also read while it is sent. */
const keyCount = 6000
const keysPerTxn = 120
/** Includes an empty value, and the sizes at which the length prefixes of a value and of a row grow. */
const valueSizes = [0, 1, 100, 108, 109, 110, 127, 128, 300]
const largeSizes = [2_000, 7_000, 16_360, 16_384, 20_000, 200_000]
const leases = [0n, 0n, 5n, 0x7fff_ffff_ffff_ffffn, -7n]

const keyOf = (i: number): string => `\xff${10_000 + i}${i % 500 === 0 ? 'long'.repeat(200) : ''}`

function putOf(i: number, round: number) {
  const sizes = (i + round) % 331 === 0 ? largeSizes : valueSizes
  const value = Buffer.alloc(sizes[i % sizes.length] as number, `${i} ${round} `)
  const lease = leases[(i + round) % leases.length]
  return { request: { case: 'requestPut' as const, value: { key: keyOf(i), value, lease } } }
}

const rarely = <T>(usual: T, other: fc.Arbitrary<T>) =>
  fc.oneof({ weight: 5, arbitrary: fc.constant(usual) }, { weight: 1, arbitrary: other })
const someRevision = fc.integer({ min: 40, max: 2 + keyCount / keysPerTxn })
const ranges = fc.record({
  key: fc.nat(1000).map(keyOf),
  rangeEnd: rarely('\0', fc.nat(keyCount).map(keyOf)),
  limit: fc.oneof(fc.constant(0), fc.nat(keyCount)),
  revision: fc.oneof(fc.constant(0), someRevision),
  keysOnly: fc.boolean(),
  sortOrder: rarely(0, fc.nat(2)),
  sortTarget: rarely(0, fc.nat(4)),
  minModRevision: rarely(0, fc.nat(30)),
  maxCreateRevision: rarely(0, someRevision),
}) as fc.Arbitrary<RangeRequestInit>

test('lists have the bytes of the decoded path, whether rows are cached, unflushed or in RocksDB', async () => {
  await using data = await temporaryDirectory()
  await using server = await KeelsonProcess.start({ dataDir: data.path, args: ['--value-cache-bytes=200000'] })
  using client = new TestClient(server.endpoint)
  for (const id of leases.slice(2)) await client.call(methods.leaseGrant, { id, ttl: 3600 })
  let round = 0
  const write = (first: number) =>
    client.call(methods.txn, { success: Array.from({ length: keysPerTxn }, (_, i) => putOf(first + i, round)) })
  for (let first = 0; first < keyCount; first += keysPerTxn) await write(first)
  await client.call(methods.deleteRange, { key: keyOf(3001), rangeEnd: keyOf(3100) })
  const rawRange = { ...methods.range, response: { ...RangeResponse, decode: (bytes: Buffer) => bytes } }

  const property = fc.property(ranges, fc.nat(keyCount - keysPerTxn), async (range, changed) => {
    round++
    await write(changed)
    const bytes = await client.call(rawRange, range)
    const txn = await client.call(methods.txn, { success: [{ request: { case: 'requestRange', value: range } }] })
    const response = txn.responses[0]?.response
    assert.ok(response?.case === 'responseRange')
    const want = { ...response.value, header: txn.header }
    // Only a list in key order promises the order of its fields.
    const isInKeyOrder = [range.sortTarget, range.minModRevision, range.maxCreateRevision].every((n) => n === 0)
    const got = isInKeyOrder && range.sortOrder !== 2 ? bytes : RangeResponse.encode(RangeResponse.decode(bytes))
    assert.ok(got.equals(RangeResponse.encode(want)), 'the gRPC response has the same bytes')

    const body = JSON.stringify(RangeRequest.toJson(range))
    const text = await (await fetch(`http://${server.endpoint}/v3/kv/range`, { method: 'POST', body })).text()
    assert.ok(text === JSON.stringify(RangeResponse.toJson(want)), 'the JSON response has the same text')
  })
  const all = { key: '\0', rangeEnd: '\0', sortTarget: 0, minModRevision: 0, maxCreateRevision: 0 } as const
  const examples = [all, { ...all, keysOnly: true }, { ...all, limit: 5000, revision: 50 }]
  await fc.assert(property, {
    numRuns: isFullForm ? 25 : 7,
    endOnFailure: true,
    examples: examples.map((range): [RangeRequestInit, number] => [range, 0]),
  })
})
