/** Transactions: compares, both branches, nesting and upfront validation. */
import assert from 'node:assert/strict'
import {
  type CompareInit,
  CompareResult,
  CompareTarget,
  type RequestOpInit,
  type TxnRequestInit,
  type TxnResponse,
} from '../../src/generated/etcdserverpb/kv.ts'
import { Code } from '../../src/rules/errors.ts'
import { assertRpcError, methods, prefixRangeEnd, revisionOf, section } from './harness.ts'

const put = (key: string, value = ''): RequestOpInit => ({
  request: { case: 'requestPut', value: { key, value: Buffer.from(value) } },
})
const get = (key: string, revision = 0): RequestOpInit => ({
  request: { case: 'requestRange', value: { key, revision } },
})
const remove = (key: string, rangeEnd = ''): RequestOpInit => ({
  request: { case: 'requestDeleteRange', value: { key, rangeEnd } },
})
const nested = (value: TxnRequestInit): RequestOpInit => ({ request: { case: 'requestTxn', value } })

const compared = (
  target: keyof typeof CompareTarget,
  result: keyof typeof CompareResult,
  key: string,
  targetUnion: CompareInit['targetUnion'],
  rangeEnd = '',
): CompareInit => ({ target: CompareTarget[target], result: CompareResult[result], key, targetUnion, rangeEnd })
const versionIs = (key: string, value: number): CompareInit =>
  compared('VERSION', 'EQUAL', key, { case: 'version', value })
const valueIs = (result: keyof typeof CompareResult, key: string, value: string, rangeEnd = ''): CompareInit =>
  compared('VALUE', result, key, { case: 'value', value: Buffer.from(value) }, rangeEnd)

/** Summarizes the response of each operation. */
function answers(response: TxnResponse): unknown[] {
  return response.responses.map(({ response: op }) => {
    switch (op?.case) {
      case 'responseRange':
        return op.value.kvs.map(({ value }) => value.toString())
      case 'responsePut':
        return 'put'
      case 'responseDeleteRange':
        return op.value.deleted
      case 'responseTxn':
        return answers(op.value)
      default:
        return 'nothing'
    }
  })
}

const tooManyOps = 'etcdserver: too many operations in txn request'
const duplicateKey = 'etcdserver: duplicate key given in txn request'

section('2.5 Txn: compares', {}, (behaviour) => {
  /** `a` = "m", written twice; `b` = "n"; `none` does not exist. */
  const rows: readonly (readonly [string, (at: string, rev: number) => CompareInit[], boolean])[] = [
    ['none at all', () => [], true],
    ['version equal', (at) => [versionIs(`${at}a`, 2)], true],
    ['version not equal', (at) => [versionIs(`${at}a`, 1)], false],
    ['version greater', (at) => [compared('VERSION', 'GREATER', `${at}a`, { case: 'version', value: 1 })], true],
    ['version less', (at) => [compared('VERSION', 'LESS', `${at}a`, { case: 'version', value: 2 })], false],
    ['creation equal', (at, r) => [compared('CREATE', 'EQUAL', `${at}a`, { case: 'createRevision', value: r })], true],
    [
      'creation greater',
      (at, r) => [compared('CREATE', 'GREATER', `${at}b`, { case: 'createRevision', value: r })],
      true,
    ],
    [
      'modification equal',
      (at, r) => [compared('MOD', 'EQUAL', `${at}a`, { case: 'modRevision', value: r + 2 })],
      true,
    ],
    ['modification less', (at, r) => [compared('MOD', 'LESS', `${at}a`, { case: 'modRevision', value: r + 2 })], false],
    ['value equal', (at) => [valueIs('EQUAL', `${at}a`, 'm')], true],
    ['value in byte order', (at) => [valueIs('GREATER', `${at}a`, 'lz')], true],
    ['value of a longer word', (at) => [valueIs('LESS', `${at}a`, 'ma')], true],
    ['value not equal', (at) => [valueIs('NOT_EQUAL', `${at}a`, 'm')], false],
    ['lease of a key without one', (at) => [compared('LEASE', 'EQUAL', `${at}a`, { case: 'lease', value: 0n })], true],
    ['two, both hold', (at) => [versionIs(`${at}a`, 2), versionIs(`${at}b`, 1)], true],
    ['two, one does not', (at) => [versionIs(`${at}a`, 2), versionIs(`${at}b`, 2)], false],
    ['a missing key has version 0', (at) => [versionIs(`${at}none`, 0)], true],
    ['an all-zero compare tests whether the key is absent', (at) => [{ key: `${at}none` }], true],
    ['an all-zero compare on an existing key', (at) => [{ key: `${at}a` }], false],
    ['a missing key has no value: equal', (at) => [valueIs('EQUAL', `${at}none`, '')], false],
    ['a missing key has no value: not equal', (at) => [valueIs('NOT_EQUAL', `${at}none`, 'x')], false],
    ['a missing key has no value: less', (at) => [valueIs('LESS', `${at}none`, 'x')], false],
    ['a range in which all keys match', (at) => [valueIs('GREATER', at, 'a', prefixRangeEnd(at))], true],
    ['a range in which one key does not match', (at) => [valueIs('EQUAL', at, 'm', prefixRangeEnd(at))], false],
    ['an empty range behaves as a missing key', (at) => [{ key: `${at}x`, rangeEnd: `${at}z` }], true],
    ['an empty range has no value', (at) => [valueIs('NOT_EQUAL', `${at}x`, 'q', `${at}z`)], false],
    // An operand for a different target counts as zero.
    [
      'an operand of another kind',
      (at) => [compared('VERSION', 'EQUAL', `${at}none`, { case: 'lease', value: 7n })],
      true,
    ],
    [
      'an unknown operator evaluates to true',
      (at) => [{ ...versionIs(`${at}a`, 7), result: 9 as CompareResult }],
      true,
    ],
  ]
  for (const [name, compare, want] of rows) {
    behaviour(name, async ({ client, prefix }) => {
      const at = prefix()
      const first = revisionOf(await client.put(`${at}a`, 'm'))
      await client.put(`${at}b`, 'n')
      await client.put(`${at}a`, 'm')
      const { succeeded } = await client.call(methods.txn, { compare: compare(at, first) })
      assert.equal(succeeded, want)
    })
  }

  behaviour('the lease of a key', async ({ client, prefix }) => {
    const key = prefix()
    const { id } = await client.call(methods.leaseGrant, { ttl: 60 })
    await client.call(methods.put, { key, lease: id })
    const compare = [compared('LEASE', 'EQUAL', key, { case: 'lease', value: id })]
    assert.equal((await client.call(methods.txn, { compare })).succeeded, true)
  })

  behaviour('an empty key is rejected', async ({ client }) => {
    const call = client.call(methods.txn, { compare: [{}] })
    await assertRpcError(call, Code.InvalidArgument, 'etcdserver: key is not provided')
  })
})

section('2.5 Txn: operations', {}, (behaviour) => {
  behaviour('only the chosen branch is executed and has responses', async ({ client, prefix }) => {
    const at = prefix()
    const txn = { compare: [versionIs(`${at}a`, 0)], success: [put(`${at}a`, 'then')], failure: [get(`${at}a`)] }
    const first = await client.call(methods.txn, txn)
    assert.deepEqual([first.succeeded, answers(first)], [true, ['put']])
    const second = await client.call(methods.txn, txn)
    assert.deepEqual([second.succeeded, answers(second)], [false, [['then']]])
    assert.equal(revisionOf(second), revisionOf(first))
  })

  behaviour(
    'all changes share one revision, and reads see earlier writes of the transaction',
    async ({ client, prefix }) => {
      const at = prefix()
      const before = revisionOf(await client.put(`${at}gone`, 'x'))
      const success = [
        get(`${at}a`),
        put(`${at}a`, '1'),
        get(`${at}a`),
        remove(`${at}gone`),
        get(`${at}gone`),
        remove(`${at}gone`),
      ]
      const answer = await client.call(methods.txn, { success })
      assert.deepEqual(answers(answer), [[], 'put', ['1'], 1, [], 0])
      assert.equal(revisionOf(answer), before + 1)
      const { kvs } = await client.call(methods.range, { key: `${at}a` })
      assert.equal(kvs[0]?.modRevision, before + 1)
    },
  )

  behaviour('operation headers contain only the revision', async ({ client, prefix }) => {
    const at = prefix()
    const before = revisionOf(await client.put(`${at}k`, 'x'))
    const success = [get(`${at}k`), put(`${at}a`), get(`${at}k`), remove(`${at}none`), nested({ success: [] })]
    const { responses } = await client.call(methods.txn, { success })
    const headers = responses.map(({ response }) => response?.value.header)
    assert.deepEqual(
      headers.map((header) => header?.revision),
      [before, before + 1, before + 1, before + 1, 0],
    )
    for (const header of headers) {
      assert.ok(header !== undefined)
      assert.deepEqual([header.clusterId, header.memberId, header.raftTerm], [0n, 0n, 0])
    }
  })

  behaviour('a read-only transaction creates no revision', async ({ client, prefix }) => {
    const at = prefix()
    const before = revisionOf(await client.put(`${at}k`, 'x'))
    const reads = await client.call(methods.txn, { success: [get(`${at}k`), get(`${at}none`)] })
    assert.deepEqual([answers(reads), revisionOf(reads)], [[['x'], []], before])
    const nothing = await client.call(methods.txn, { success: [remove(`${at}none`)] })
    assert.equal(revisionOf(nothing), before)
    const empty = await client.call(methods.txn, {})
    assert.deepEqual([empty.succeeded, empty.responses.length, revisionOf(empty)], [true, 0, before])
  })

  behaviour(
    'a nested transaction compares against the state before the outer transaction',
    async ({ client, prefix }) => {
      const at = prefix()
      const inner = nested({ compare: [versionIs(`${at}a`, 0)], success: [put(`${at}b`)], failure: [put(`${at}c`)] })
      const answer = await client.call(methods.txn, { success: [put(`${at}a`), inner] })
      assert.deepEqual(answers(answer), ['put', ['put']])
      assert.equal((await client.call(methods.range, { key: `${at}b` })).count, 1)
    },
  )

  behaviour('a range of an older revision inside a transaction', async ({ client, prefix }) => {
    const at = prefix()
    const old = revisionOf(await client.put(`${at}k`, 'old'))
    await client.put(`${at}k`, 'new')
    const answer = await client.call(methods.txn, { success: [put(`${at}a`), get(`${at}k`, old)] })
    assert.deepEqual(answers(answer), ['put', ['old']])
  })

  behaviour(
    'reading the revision that the transaction creates fails, and nothing is applied',
    async ({ client, prefix }) => {
      const at = prefix()
      const now = revisionOf(await client.put(`${at}k`, 'x'))
      const text = 'etcdserver: mvcc: required revision is a future revision'
      const call = client.call(methods.txn, { success: [put(`${at}k`, 'y'), get(`${at}k`, now + 1)] })
      await assertRpcError(call, Code.OutOfRange, text)
      assert.equal((await client.get(`${at}k`))?.toString(), 'x')
    },
  )

  behaviour('an unknown lease fails the whole transaction', async ({ client, prefix }) => {
    const at = prefix()
    const leased: RequestOpInit = { request: { case: 'requestPut', value: { key: `${at}b`, lease: 12_345n } } }
    const call = client.call(methods.txn, { success: [put(`${at}a`), leased] })
    await assertRpcError(call, Code.NotFound, 'etcdserver: requested lease not found')
    assert.equal((await client.call(methods.range, { key: `${at}a` })).count, 0)
  })

  behaviour('the error of the first invalid operation is returned', async ({ client, prefix }) => {
    const at = prefix()
    const now = revisionOf(await client.put(`${at}k`, 'x'))
    const leased: RequestOpInit = { request: { case: 'requestPut', value: { key: `${at}b`, lease: 12_345n } } }
    const future = get(`${at}k`, now + 1)
    const leaseFirst = client.call(methods.txn, { success: [leased, future] })
    await assertRpcError(leaseFirst, Code.NotFound, 'etcdserver: requested lease not found')
    const revisionFirst = client.call(methods.txn, { success: [nested({ success: [future] }), leased] })
    await assertRpcError(revisionFirst, Code.OutOfRange, 'etcdserver: mvcc: required revision is a future revision')
  })

  behaviour('ignoreValue on a missing key fails the whole transaction', async ({ client, prefix }) => {
    const at = prefix()
    const ignoring: RequestOpInit = { request: { case: 'requestPut', value: { key: `${at}b`, ignoreValue: true } } }
    const call = client.call(methods.txn, { success: [put(`${at}a`), ignoring] })
    await assertRpcError(call, Code.InvalidArgument, 'etcdserver: key not found')
    assert.equal((await client.call(methods.range, { key: `${at}a` })).count, 0)
  })

  behaviour(
    'a negative revision in a transaction counts as compacted after any compaction',
    async ({ client, prefix }) => {
      const at = prefix()
      await client.put(`${at}k`, '1')
      await client.call(methods.compact, { revision: revisionOf(await client.put(`${at}k`, '2')) })
      const call = client.call(methods.txn, { success: [get(`${at}k`, -1)] })
      await assertRpcError(call, Code.OutOfRange, 'etcdserver: mvcc: required revision has been compacted')
    },
  )
})

const many = (count: number, op: (i: number) => RequestOpInit): RequestOpInit[] =>
  Array.from({ length: count }, (_, i) => op(i))

section('2.5 Txn: rejected requests', {}, (behaviour) => {
  const rows: readonly (readonly [string, (at: string) => TxnRequestInit, string | undefined])[] = [
    ['128 operations are served', (at) => ({ success: many(128, (i) => put(`${at}${i}`)) }), undefined],
    ['129 operations', (at) => ({ success: many(129, (i) => put(`${at}${i}`)) }), tooManyOps],
    ['129 in the branch not taken', (at) => ({ failure: many(129, (i) => put(`${at}${i}`)) }), tooManyOps],
    ['129 compares', (at) => ({ compare: many(129, () => ({})).map(() => ({ key: at })) }), tooManyOps],
    [
      '128 with a non-empty nested transaction',
      (at) => ({
        success: [...many(127, (i) => put(`${at}${i}`)), nested({ success: [put(`${at}n`)] })],
      }),
      tooManyOps,
    ],
    [
      '128 with an empty nested transaction',
      (at) => ({
        success: [...many(127, (i) => put(`${at}${i}`)), nested({})],
      }),
      undefined,
    ],
    ['the same key put twice', (at) => ({ success: [put(`${at}a`), put(`${at}a`)] }), duplicateKey],
    ['put twice in the branch not taken', (at) => ({ failure: [put(`${at}a`), put(`${at}a`)] }), duplicateKey],
    ['the same key in both branches', (at) => ({ success: [put(`${at}a`)], failure: [put(`${at}a`)] }), undefined],
    ['put, then deleted', (at) => ({ success: [put(`${at}a`), remove(`${at}a`)] }), duplicateKey],
    ['deleted, then put', (at) => ({ success: [remove(`${at}a`), put(`${at}a`)] }), duplicateKey],
    [
      'put inside a deleted range',
      (at) => ({ success: [remove(at, prefixRangeEnd(at)), put(`${at}a`)] }),
      duplicateKey,
    ],
    ['put next to a deleted range', (at) => ({ success: [remove(`${at}a`, `${at}b`), put(`${at}b`)] }), undefined],
    ['deleted twice', (at) => ({ success: [remove(at, prefixRangeEnd(at)), remove(`${at}a`)] }), undefined],
    // The duplicate key check misses this case, because it treats the open-ended range as empty.
    ['put above an open-ended delete', (at) => ({ success: [remove(`${at}a`, '\0'), put(`${at}z`)] }), undefined],
    [
      'put, and put by a nested transaction',
      (at) => ({
        success: [put(`${at}a`), nested({ success: [put(`${at}a`)] })],
      }),
      duplicateKey,
    ],
    [
      'put by both branches of a nested transaction',
      (at) => ({
        success: [nested({ success: [put(`${at}a`)], failure: [put(`${at}a`)] })],
      }),
      undefined,
    ],
    [
      'put by two nested transactions',
      (at) => ({
        success: [nested({ success: [put(`${at}a`)] }), nested({ success: [put(`${at}a`)] })],
      }),
      duplicateKey,
    ],
    [
      'deleted, and put by a nested transaction',
      (at) => ({
        success: [remove(`${at}a`), nested({ success: [put(`${at}a`)] })],
      }),
      duplicateKey,
    ],
    ['an empty operation', () => ({ success: [{}] }), 'etcdserver: key not found'],
    ['a put of an empty key', () => ({ success: [put('')] }), 'etcdserver: key is not provided'],
    ['a range of an empty key', () => ({ failure: [get('')] }), 'etcdserver: key is not provided'],
    [
      'a delete of an empty key, nested',
      () => ({
        success: [nested({ failure: [remove('')] })],
      }),
      'etcdserver: key is not provided',
    ],
    [
      'too many operations is reported before empty keys',
      () => ({
        compare: [{}],
        success: many(129, () => put('')),
      }),
      tooManyOps,
    ],
    [
      'an empty compare is said before an empty put',
      () => ({
        compare: [{}],
        success: [{}],
      }),
      'etcdserver: key is not provided',
    ],
  ]
  for (const [name, txn, text] of rows) {
    behaviour(name, async ({ client, prefix }) => {
      const call = client.call(methods.txn, txn(prefix()))
      if (text === undefined) await call
      else await assertRpcError(call, Code.InvalidArgument, text)
    })
  }
})
