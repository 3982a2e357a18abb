/** The KV service's responses, field by field: revisions, ranges, puts and deletes. */
import assert from 'node:assert/strict'
import {
  type RangeRequestInit,
  type RangeResponse,
  type RequestOpInit,
  SortOrder,
  SortTarget,
} from '../../src/generated/etcdserverpb/kv.ts'
import { Code } from '../../src/rules/errors.ts'
import type { TestClient } from '../support/client.ts'
import { assertRpcError, methods, prefixRangeEnd, revisionOf, section } from './harness.ts'

const emptyKey = 'etcdserver: key is not provided'
const keyNotFound = 'etcdserver: key not found'
const compacted = 'etcdserver: mvcc: required revision has been compacted'
const futureRevision = 'etcdserver: mvcc: required revision is a future revision'

/** Writes `a` three times, `b` twice and `c` once, with values in reverse key order. */
async function threeKeys(client: TestClient, prefix: string): Promise<{ first: number; last: number }> {
  const first = revisionOf(await client.put(`${prefix}a`, '3'))
  await client.put(`${prefix}b`, '2')
  await client.put(`${prefix}c`, '1')
  await client.put(`${prefix}b`, '2')
  await client.put(`${prefix}a`, '3')
  return { first, last: revisionOf(await client.put(`${prefix}a`, '3')) }
}

section('2.1 Revisions', { ownServer: true }, (behaviour) => {
  behaviour('an empty store is at revision 1, and the first write creates revision 2', async ({ client }) => {
    assert.equal(revisionOf(await client.call(methods.range, { key: 'x' })), 1)
    assert.equal(revisionOf(await client.put('x', '1')), 2)
  })

  behaviour('a compaction at 0 works once on a store that was never compacted', async ({ client }) => {
    await client.call(methods.compact, { revision: 0 })
    await assertRpcError(client.call(methods.compact, { revision: 0 }), Code.OutOfRange, compacted)
  })
})

section('2.1 Revisions', {}, (behaviour) => {
  behaviour('a put creates a revision even if the value is unchanged', async ({ client, prefix }) => {
    const key = prefix()
    const first = revisionOf(await client.put(key, 'same'))
    assert.equal(revisionOf(await client.put(key, 'same')), first + 1)
    const { kvs } = await client.call(methods.range, { key })
    assert.equal(kvs[0]?.version, 2)
    assert.equal(kvs[0]?.createRevision, first)
    assert.equal(kvs[0]?.modRevision, first + 1)
  })

  behaviour('a delete that matches no keys creates no revision', async ({ client, prefix }) => {
    const key = prefix()
    const before = revisionOf(await client.put(`${key}other`, ''))
    const nothing = await client.call(methods.deleteRange, { key })
    assert.equal(nothing.deleted, 0)
    assert.equal(revisionOf(nothing), before)
  })

  behaviour('a recreated key restarts at version 1', async ({ client, prefix }) => {
    const key = prefix()
    await client.put(key, '1')
    await client.put(key, '2')
    const deleted = revisionOf(await client.call(methods.deleteRange, { key }))
    const again = revisionOf(await client.put(key, '3'))
    assert.equal(again, deleted + 1)
    const { kvs } = await client.call(methods.range, { key })
    assert.deepEqual(
      { createRevision: kvs[0]?.createRevision, modRevision: kvs[0]?.modRevision, version: kvs[0]?.version },
      { createRevision: again, modRevision: again, version: 1 },
    )
  })

  behaviour('read headers carry the current revision, not the requested one', async ({ client, prefix }) => {
    const key = prefix()
    const old = revisionOf(await client.put(key, 'old'))
    const now = revisionOf(await client.put(key, 'new'))
    const answer = await client.call(methods.range, { key, revision: old })
    assert.equal(answer.kvs[0]?.value.toString(), 'old')
    assert.equal(revisionOf(answer), now)
  })

  behaviour('leases, alarms and members create no revision', async ({ client, prefix }) => {
    const before = revisionOf(await client.put(prefix(), ''))
    const { id } = await client.call(methods.leaseGrant, { ttl: 60 })
    await client.call(methods.alarm, { action: 0 })
    await client.call(methods.memberList, { linearizable: true })
    assert.equal(revisionOf(await client.call(methods.leaseRevoke, { id })), before)
  })
})

const sortRows: readonly (readonly [string, Partial<RangeRequestInit>, readonly string[]])[] = [
  ['the default order is by key', {}, ['a', 'b', 'c']],
  ['keys downwards', { sortOrder: SortOrder.DESCEND }, ['c', 'b', 'a']],
  ['keys upwards', { sortOrder: SortOrder.ASCEND }, ['a', 'b', 'c']],
  ['versions upwards', { sortOrder: SortOrder.ASCEND, sortTarget: SortTarget.VERSION }, ['c', 'b', 'a']],
  ['versions downwards', { sortOrder: SortOrder.DESCEND, sortTarget: SortTarget.VERSION }, ['a', 'b', 'c']],
  ['creation upwards', { sortOrder: SortOrder.ASCEND, sortTarget: SortTarget.CREATE }, ['a', 'b', 'c']],
  ['creation downwards', { sortOrder: SortOrder.DESCEND, sortTarget: SortTarget.CREATE }, ['c', 'b', 'a']],
  ['modification upwards', { sortOrder: SortOrder.ASCEND, sortTarget: SortTarget.MOD }, ['c', 'b', 'a']],
  ['modification downwards', { sortOrder: SortOrder.DESCEND, sortTarget: SortTarget.MOD }, ['a', 'b', 'c']],
  ['values upwards', { sortOrder: SortOrder.ASCEND, sortTarget: SortTarget.VALUE }, ['c', 'b', 'a']],
  ['values downwards', { sortOrder: SortOrder.DESCEND, sortTarget: SortTarget.VALUE }, ['a', 'b', 'c']],
  ['a target without an order sorts ascending', { sortTarget: SortTarget.VALUE }, ['c', 'b', 'a']],
  ['the limit applies after sorting', { sortOrder: SortOrder.DESCEND, limit: 1 }, ['c']],
  [
    'sorting by value works with keysOnly',
    { sortOrder: SortOrder.ASCEND, sortTarget: SortTarget.VALUE, keysOnly: true },
    ['c', 'b', 'a'],
  ],
  [
    'a limit with a target and an order',
    { sortOrder: SortOrder.ASCEND, sortTarget: SortTarget.VALUE, limit: 1 },
    ['c'],
  ],
]

section('2.2 Range', {}, (behaviour) => {
  for (const [name, options, want] of sortRows) {
    behaviour(`order: ${name}`, async ({ client, prefix }) => {
      const at = prefix()
      await threeKeys(client, at)
      const { kvs } = await client.call(methods.range, { key: at, rangeEnd: prefixRangeEnd(at), ...options })
      assert.deepEqual(
        kvs.map(({ key }) => key.slice(at.length)),
        want,
      )
    })
  }

  behaviour(
    'a limit with a target and no order gives the first keys, but etcd sorts only limit + 1 keys',
    async (subject) => {
      const { kind, client } = subject
      const at = subject.prefix()
      await threeKeys(client, at)
      const value = { key: at, rangeEnd: prefixRangeEnd(at), sortTarget: SortTarget.VALUE, limit: 1 }
      const inTxn = async (...others: RequestOpInit[]): Promise<Piece> => {
        const { responses } = await client.call(methods.txn, {
          success: [{ request: { case: 'requestRange', value } }, ...others],
        })
        return responses[0]?.response?.case === 'responseRange' ? responses[0].response.value : undefined
      }
      const results: Piece[] = [
        await client.call(methods.range, value),
        await inTxn(),
        await inTxn({ request: { case: 'requestPut', value: { key: subject.prefix() } } }),
      ]
      if (kind === 'keelson')
        for await (const { rangeResponse } of client.serverStream(methods.rangeStream, value))
          results.push(rangeResponse)
      const allowed = { keelson: ['c'], etcd: ['b'], given: ['b', 'c'] }[kind]
      for (const result of results) {
        assert.deepEqual([result?.kvs.length, result?.more, result?.count], [1, true, 3])
        assert.ok(allowed.includes(result?.kvs[0]?.key.slice(at.length) ?? ''), result?.kvs[0]?.key)
      }
      if (kind !== 'keelson') return
      const base64 = (text: string): string => Buffer.from(text, 'latin1').toString('base64')
      const { json } = await subject.post('/v3/kv/range', {
        key: base64(at),
        range_end: base64(value.rangeEnd),
        sort_target: 'VALUE',
        limit: 1,
      })
      assert.deepEqual(
        (json['kvs'] as { key: string }[]).map(({ key }) => key),
        [base64(`${at}c`)],
      )
    },
  )

  behaviour('limit: more is set, and count includes the keys beyond the limit', async ({ client, prefix }) => {
    const at = prefix()
    await threeKeys(client, at)
    const range = { key: at, rangeEnd: prefixRangeEnd(at) }
    const two = await client.call(methods.range, { ...range, limit: 2 })
    assert.deepEqual([two.kvs.length, two.more, two.count], [2, true, 3])
    const three = await client.call(methods.range, { ...range, limit: 3 })
    assert.deepEqual([three.kvs.length, three.more, three.count], [3, false, 3])
    const negative = await client.call(methods.range, { ...range, limit: -1 })
    assert.deepEqual([negative.kvs.length, negative.more, negative.count], [3, false, 3])
  })

  behaviour(
    'revision filters do not affect count, and more refers to the filtered keys',
    async ({ client, prefix }) => {
      const at = prefix()
      const { first, last } = await threeKeys(client, at)
      const range = { key: at, rangeEnd: prefixRangeEnd(at) }
      const keysOf = async (filter: Partial<RangeRequestInit>): Promise<unknown> => {
        const { kvs, more, count } = await client.call(methods.range, { ...range, ...filter })
        return [kvs.map(({ key }) => key.slice(at.length)).join(''), more, count]
      }
      assert.deepEqual(await keysOf({ minModRevision: last }), ['a', false, 3])
      assert.deepEqual(await keysOf({ maxModRevision: last - 1 }), ['bc', false, 3])
      assert.deepEqual(await keysOf({ minCreateRevision: first + 1, maxCreateRevision: first + 1 }), ['b', false, 3])
      assert.deepEqual(await keysOf({ minCreateRevision: first + 1, limit: 1 }), ['b', true, 3])
      assert.deepEqual(await keysOf({ minModRevision: last + 1 }), ['', false, 3])
      assert.deepEqual(await keysOf({ minModRevision: last, countOnly: true }), ['', false, 3])
    },
  )

  behaviour('keys only: values are omitted and revisions are kept', async ({ client, prefix }) => {
    const at = prefix()
    const { last } = await threeKeys(client, at)
    const { kvs } = await client.call(methods.range, { key: `${at}a`, keysOnly: true })
    assert.deepEqual([kvs[0]?.value.length, kvs[0]?.modRevision, kvs[0]?.version], [0, last, 3])
  })

  behaviour('keys that compare equal have a defined order, and a limit returns the first of them', async (subject) => {
    const { client } = subject
    const prefix = subject.prefix()
    const letters = 'abcdefghijklmnopqrstuvwxyz'
    for (const [i, letter] of [...letters].entries()) await client.put(prefix + letter, String(i % 3))
    const sorted = async (sortOrder: SortOrder, sortTarget: SortTarget): Promise<string> => {
      const range = { key: prefix, rangeEnd: prefixRangeEnd(prefix), sortOrder, sortTarget, limit: 12 }
      const { kvs } = await client.call(methods.range, range)
      return kvs.map(({ key }) => key.at(-1)).join('')
    }
    assert.equal(await sorted(SortOrder.ASCEND, SortTarget.VALUE), 'mjydvpgsawnz')
    assert.equal(await sorted(SortOrder.DESCEND, SortTarget.VALUE), 'uicorfxlwkbh')
    assert.equal(await sorted(SortOrder.DESCEND, SortTarget.VERSION), 'abcdefghijkl')
  })

  behaviour(
    'keys only: the lease is returned, but etcd 3.7 omits it unless sorting by value',
    async ({ kind, client, prefix }) => {
      const key = prefix()
      const { id } = await client.call(methods.leaseGrant, { ttl: 60 })
      await client.call(methods.put, { key, value: Buffer.from('x'), lease: id })
      const leaseOf = async (options: Partial<RangeRequestInit>): Promise<bigint | undefined> =>
        (await client.call(methods.range, { key, ...options })).kvs[0]?.lease
      assert.equal(await leaseOf({}), id)
      if (kind !== 'given') assert.equal(await leaseOf({ keysOnly: true }), kind === 'etcd' ? 0n : id)
      const byValue = { sortTarget: SortTarget.VALUE, sortOrder: SortOrder.ASCEND }
      assert.equal(await leaseOf({ keysOnly: true, ...byValue }), id)
    },
  )

  behaviour('count only: no keys, and a limit changes nothing', async ({ client, prefix }) => {
    const at = prefix()
    await threeKeys(client, at)
    const answer = await client.call(methods.range, {
      key: at,
      rangeEnd: prefixRangeEnd(at),
      countOnly: true,
      limit: 1,
    })
    assert.deepEqual([answer.kvs.length, answer.count, answer.more], [0, 3, false])
  })

  behaviour('a range end of one zero byte means all keys from the start key on', async ({ client, prefix }) => {
    const at = prefix()
    await threeKeys(client, at)
    const { kvs } = await client.call(methods.range, { key: `${at}b`, rangeEnd: '\0', limit: 2 })
    assert.deepEqual(
      kvs.map(({ key }) => key),
      [`${at}b`, `${at}c`],
    )
    const all = await client.call(methods.range, { key: '\0', rangeEnd: '\0', countOnly: true })
    assert.ok(all.count >= 3)
  })

  behaviour('a range whose end is not above its key is empty', async ({ client, prefix }) => {
    const at = prefix()
    await threeKeys(client, at)
    for (const rangeEnd of [`${at}b`, `${at}a`]) {
      const { kvs, count } = await client.call(methods.range, { key: `${at}b`, rangeEnd })
      assert.deepEqual([kvs.length, count], [0, 0])
    }
  })

  behaviour('the range end is exclusive', async ({ client, prefix }) => {
    const at = prefix()
    await threeKeys(client, at)
    const { kvs } = await client.call(methods.range, { key: `${at}a`, rangeEnd: `${at}c` })
    assert.deepEqual(
      kvs.map(({ key }) => key.slice(at.length)),
      ['a', 'b'],
    )
  })

  behaviour('keys are bytes, in byte order', async ({ client, prefix }) => {
    const at = prefix()
    const keys = ['\x00', '\x00\x00', '\x7f', '\x80', '\xc3\xa9', '\xff', '\xff\xff']
    for (const key of keys.toReversed()) await client.put(at + key, '')
    const { kvs } = await client.call(methods.range, { key: at, rangeEnd: prefixRangeEnd(at) })
    assert.deepEqual(
      kvs.map(({ key }) => key.slice(at.length)),
      keys,
    )
  })

  behaviour('an old revision shows the keys as they were', async ({ client, prefix }) => {
    const at = prefix()
    const { first } = await threeKeys(client, at)
    await client.call(methods.deleteRange, { key: at, rangeEnd: prefixRangeEnd(at) })
    const answer = await client.call(methods.range, { key: at, rangeEnd: prefixRangeEnd(at), revision: first + 1 })
    assert.deepEqual(
      answer.kvs.map(({ key, version }) => [key.slice(at.length), version]),
      [
        ['a', 1],
        ['b', 1],
      ],
    )
    assert.equal(answer.count, 2)
  })

  behaviour('a serializable read returns the same result', async ({ client, prefix }) => {
    const key = prefix()
    await client.put(key, 'x')
    const { kvs } = await client.call(methods.range, { key, serializable: true })
    assert.equal(kvs[0]?.value.toString(), 'x')
  })

  behaviour('an empty key is rejected', async ({ client }) => {
    await assertRpcError(client.call(methods.range, {}), Code.InvalidArgument, emptyKey)
    await assertRpcError(client.call(methods.range, { rangeEnd: 'z' }), Code.InvalidArgument, emptyKey)
  })

  behaviour('an unknown sort order or target is rejected', async ({ client, prefix }) => {
    const text = 'etcdserver: invalid sort option'
    const key = prefix()
    const order = 3 as SortOrder
    const target = 5 as SortTarget
    await assertRpcError(client.call(methods.range, { key, sortOrder: order }), Code.InvalidArgument, text)
    await assertRpcError(client.call(methods.range, { key, sortTarget: target }), Code.InvalidArgument, text)
  })
})

type Piece = RangeResponse | undefined

section('1.2 RangeStream', {}, (behaviour) => {
  behaviour('keys arrive in chunks, and only the last chunk has a header', async ({ client, prefix }) => {
    const at = prefix()
    for (let i = 0; i < 45; i++) await client.put(`${at}${String(i).padStart(2, '0')}`, 'x'.repeat(50))
    const pieces: Piece[] = []
    for await (const piece of client.serverStream(methods.rangeStream, { key: at, rangeEnd: prefixRangeEnd(at) })) {
      pieces.push(piece.rangeResponse)
    }
    const keys = pieces.flatMap((piece) => piece?.kvs.map(({ key }) => key) ?? [])
    assert.deepEqual(keys, keys.toSorted())
    assert.equal(keys.length, 45)
    assert.equal(pieces[0]?.kvs.length, 10, 'the first chunk is small')
    assert.ok(pieces.length >= 3)
    for (const piece of pieces.slice(0, -1)) assert.deepEqual([piece?.header, piece?.count], [undefined, 0])
    assert.deepEqual([pieces.at(-1)?.count, pieces.at(-1)?.more], [45, false])
    assert.ok((pieces.at(-1)?.header?.revision ?? 0) > 1)
  })

  behaviour('a limit truncates the stream, and the last chunk sets more', async ({ client, prefix }) => {
    const at = prefix()
    for (let i = 0; i < 5; i++) await client.put(`${at}${i}`, 'x')
    const pieces: Piece[] = []
    for await (const piece of client.serverStream(methods.rangeStream, {
      key: at,
      rangeEnd: prefixRangeEnd(at),
      limit: 3,
    })) {
      pieces.push(piece.rangeResponse)
    }
    assert.equal(pieces.flatMap((piece) => piece?.kvs ?? []).length, 3)
    assert.deepEqual([pieces.at(-1)?.more, pieces.at(-1)?.count], [true, 5])
  })

  behaviour('an empty result is one chunk with a header', async ({ client, prefix }) => {
    const pieces: Piece[] = []
    for await (const piece of client.serverStream(methods.rangeStream, { key: prefix() })) {
      pieces.push(piece.rangeResponse)
    }
    assert.equal(pieces.length, 1)
    assert.deepEqual([pieces[0]?.kvs.length, pieces[0]?.count], [0, 0])
    assert.ok(pieces[0]?.header !== undefined)
  })

  behaviour('a sort target without an order sorts ascending', async ({ client, prefix }) => {
    const at = prefix()
    for (const [key, value] of Object.entries({ a: '3', b: '1', c: '2' })) await client.put(at + key, value)
    const keys: string[] = []
    const request = { key: at, rangeEnd: prefixRangeEnd(at), sortTarget: SortTarget.VALUE }
    for await (const { rangeResponse } of client.serverStream(methods.rangeStream, request)) {
      const chunk: Piece = rangeResponse
      keys.push(...(chunk?.kvs ?? []).map(({ key }) => key.slice(at.length)))
    }
    assert.deepEqual(keys, ['b', 'c', 'a'])
  })

  behaviour('sort orders and filters are not supported', async ({ client, prefix }) => {
    const key = prefix()
    const drained = async (request: RangeRequestInit): Promise<void> => {
      for await (const _ of client.serverStream(methods.rangeStream, request)) assert.fail('no piece')
    }
    const orders = 'RangeStream does not support custom sort orders'
    await assertRpcError(drained({ key, sortOrder: SortOrder.DESCEND }), Code.Unimplemented, orders)
    await assertRpcError(
      drained({ key, sortOrder: SortOrder.ASCEND, sortTarget: SortTarget.MOD }),
      Code.Unimplemented,
      orders,
    )
    const filters = 'RangeStream does not support revision filters'
    await assertRpcError(drained({ key, minModRevision: 1 }), Code.Unimplemented, filters)
    await assertRpcError(drained({ key, maxCreateRevision: 1 }), Code.Unimplemented, filters)
    await assertRpcError(drained({}), Code.InvalidArgument, emptyKey)
    await assertRpcError(drained({ key, revision: 2 ** 50 }), Code.OutOfRange, futureRevision)
  })
})

section('2.3 Put and DeleteRange', {}, (behaviour) => {
  behaviour('the previous value is returned only if it is requested and exists', async ({ client, prefix }) => {
    const key = prefix()
    assert.equal((await client.call(methods.put, { key, value: Buffer.from('1'), prevKv: true })).prevKv, undefined)
    assert.equal((await client.put(key, '2')).prevKv, undefined)
    const { prevKv } = await client.call(methods.put, { key, value: Buffer.from('3'), prevKv: true })
    assert.deepEqual([prevKv?.key, prevKv?.value.toString(), prevKv?.version], [key, '2', 2])
  })

  behaviour('an empty value is stored', async ({ client, prefix }) => {
    const key = prefix()
    await client.put(key, '')
    const { kvs, count } = await client.call(methods.range, { key })
    assert.deepEqual([kvs[0]?.value.length, count], [0, 1])
  })

  behaviour('an empty key is rejected', async ({ client }) => {
    await assertRpcError(client.call(methods.put, { value: Buffer.from('x') }), Code.InvalidArgument, emptyKey)
    await assertRpcError(client.call(methods.deleteRange, { rangeEnd: 'x' }), Code.InvalidArgument, emptyKey)
  })

  behaviour('ignoreValue keeps the value, and rejects a request that has one', async ({ client, prefix }) => {
    const key = prefix()
    await assertRpcError(client.call(methods.put, { key, ignoreValue: true }), Code.InvalidArgument, keyNotFound)
    await client.put(key, 'stays')
    await client.call(methods.put, { key, ignoreValue: true })
    const { kvs } = await client.call(methods.range, { key })
    assert.deepEqual([kvs[0]?.value.toString(), kvs[0]?.version], ['stays', 2])
    const both = client.call(methods.put, { key, ignoreValue: true, value: Buffer.from('x') })
    await assertRpcError(both, Code.InvalidArgument, 'etcdserver: value is provided')
  })

  behaviour('ignoreLease keeps the lease, and rejects a request that has one', async ({ client, prefix }) => {
    const key = prefix()
    const { id } = await client.call(methods.leaseGrant, { ttl: 60 })
    await assertRpcError(client.call(methods.put, { key, ignoreLease: true }), Code.InvalidArgument, keyNotFound)
    await client.call(methods.put, { key, lease: id })
    await client.call(methods.put, { key, value: Buffer.from('x'), ignoreLease: true })
    assert.equal((await client.call(methods.range, { key })).kvs[0]?.lease, id)
    const both = client.call(methods.put, { key, ignoreLease: true, lease: id })
    await assertRpcError(both, Code.InvalidArgument, 'etcdserver: lease is provided')
  })

  behaviour('a range is deleted in one revision, with the previous pairs in key order', async ({ client, prefix }) => {
    const at = prefix()
    const { last } = await threeKeys(client, at)
    const answer = await client.call(methods.deleteRange, { key: at, rangeEnd: prefixRangeEnd(at), prevKv: true })
    assert.equal(revisionOf(answer), last + 1)
    assert.equal(answer.deleted, 3)
    assert.deepEqual(
      answer.prevKvs.map(({ key, version }) => [key.slice(at.length), version]),
      [
        ['a', 3],
        ['b', 2],
        ['c', 1],
      ],
    )
    const again = await client.call(methods.deleteRange, { key: at, rangeEnd: prefixRangeEnd(at), prevKv: true })
    assert.deepEqual([again.deleted, again.prevKvs.length], [0, 0])
  })

  behaviour('a range that ends where it begins deletes nothing', async ({ client, prefix }) => {
    const at = prefix()
    await threeKeys(client, at)
    const answer = await client.call(methods.deleteRange, { key: `${at}b`, rangeEnd: `${at}b` })
    assert.equal(answer.deleted, 0)
  })

  behaviour('deleted keys remain readable only at older revisions', async ({ client, prefix }) => {
    const key = prefix()
    const put = revisionOf(await client.put(key, 'x'))
    await client.call(methods.deleteRange, { key })
    assert.equal((await client.call(methods.range, { key })).count, 0)
    assert.equal((await client.call(methods.range, { key, revision: put })).kvs[0]?.value.toString(), 'x')
  })
})

section('2.4 Revision errors', {}, (behaviour) => {
  behaviour('a future revision cannot be read', async ({ client, prefix }) => {
    const key = prefix()
    const now = revisionOf(await client.put(key, 'x'))
    await assertRpcError(client.call(methods.range, { key, revision: now + 1 }), Code.OutOfRange, futureRevision)
    await client.call(methods.range, { key, revision: now })
  })

  behaviour('the compaction revision is readable, and earlier revisions are not', async ({ client, prefix }) => {
    const key = prefix()
    const old = revisionOf(await client.put(key, 'old'))
    const now = revisionOf(await client.put(key, 'new'))
    await client.call(methods.compact, { revision: now })
    await assertRpcError(client.call(methods.range, { key, revision: old }), Code.OutOfRange, compacted)
    assert.equal((await client.call(methods.range, { key, revision: now })).kvs[0]?.value.toString(), 'new')
  })

  behaviour('a negative revision reads the latest revision', async ({ client, prefix }) => {
    const key = prefix()
    await client.put(key, 'x')
    assert.equal((await client.call(methods.range, { key, revision: -1 })).kvs[0]?.value.toString(), 'x')
  })

  behaviour('a serializable read has the same limits', async ({ client, prefix }) => {
    const key = prefix()
    const now = revisionOf(await client.put(key, 'x'))
    await assertRpcError(
      client.call(methods.range, { key, revision: now + 10, serializable: true }),
      Code.OutOfRange,
      futureRevision,
    )
  })
})

section('2.7 Compaction', {}, (behaviour) => {
  behaviour('a compaction keeps the latest version of each key and drops older ones', async ({ client, prefix }) => {
    const at = prefix()
    await client.put(`${at}a`, '1')
    const second = revisionOf(await client.put(`${at}a`, '2'))
    await client.put(`${at}b`, '1')
    const answer = await client.call(methods.compact, { revision: second, physical: true })
    assert.equal(revisionOf(answer), second + 1, 'the header has the current revision')
    assert.equal((await client.call(methods.range, { key: `${at}a`, revision: second })).kvs[0]?.value.toString(), '2')
  })

  behaviour('a compaction at the same, an earlier or a future revision is rejected', async ({ client, prefix }) => {
    const key = prefix()
    await client.put(key, '1')
    const now = revisionOf(await client.put(key, '2'))
    await client.call(methods.compact, { revision: now })
    await assertRpcError(client.call(methods.compact, { revision: now }), Code.OutOfRange, compacted)
    await assertRpcError(client.call(methods.compact, { revision: now - 1 }), Code.OutOfRange, compacted)
    await assertRpcError(client.call(methods.compact, { revision: -1 }), Code.OutOfRange, compacted)
    await assertRpcError(client.call(methods.compact, { revision: now + 1 }), Code.OutOfRange, futureRevision)
  })

  behaviour('a key deleted before the compaction is gone at its revision too', async ({ client, prefix }) => {
    const at = prefix()
    await client.put(`${at}a`, '1')
    await client.call(methods.deleteRange, { key: `${at}a` })
    const later = revisionOf(await client.put(`${at}b`, '1'))
    await client.call(methods.compact, { revision: later, physical: true })
    const { kvs } = await client.call(methods.range, { key: at, rangeEnd: prefixRangeEnd(at), revision: later })
    assert.deepEqual(
      kvs.map(({ key }) => key.slice(at.length)),
      ['b'],
    )
  })
})
