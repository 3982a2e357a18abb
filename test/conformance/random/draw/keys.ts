/** Generators for KV requests and watches. */
import * as fc from 'fast-check'
import { KvService } from '../../../../src/generated/etcdserverpb/kv.ts'
import { RelativeRevision, type Step } from '../step.ts'
import {
  anyKey,
  call,
  callingUser,
  chooseUser,
  filterRevision,
  lease,
  limits,
  manyKeys,
  rangeEnd,
  revision,
  type Steps,
  seldom,
  steps,
  value,
  weighted,
} from './basics.ts'

const rangeRequest = fc.record({
  key: anyKey,
  rangeEnd,
  limit: weighted([3, fc.constant(0)], [3, fc.integer({ min: 1, max: 9 })], [1, fc.constantFrom(-1, 1000)]),
  revision,
  sortOrder: weighted([12, fc.integer({ min: 0, max: 2 })], [1, fc.constantFrom(-1, 3)]),
  sortTarget: weighted([12, fc.integer({ min: 0, max: 4 })], [1, fc.constantFrom(-1, 5)]),
  serializable: fc.boolean(),
  keysOnly: seldom,
  countOnly: seldom,
  minModRevision: filterRevision,
  maxModRevision: filterRevision,
  minCreateRevision: filterRevision,
  maxCreateRevision: filterRevision,
})
/** etcd repeats keys if a stream that is not sorted by key has several chunks, so such a request covers fewer than 10 keys. */
const streamRequest = rangeRequest.map((request) =>
  request.sortOrder === 0 && request.sortTarget !== 0 ? { ...request, key: 'a', rangeEnd: 'k03', limit: 0 } : request,
)
const putRequest = fc.record({
  key: anyKey,
  value,
  lease,
  prevKv: fc.boolean(),
  ignoreValue: seldom,
  ignoreLease: seldom,
})
const deleteRequest = fc.record({ key: anyKey, rangeEnd, prevKv: fc.boolean() })

const compare = fc.record({
  result: weighted([12, fc.integer({ min: 0, max: 3 })], [1, fc.constant(4)]),
  target: fc.integer({ min: 0, max: 4 }),
  key: anyKey,
  rangeEnd: weighted([4, fc.constant('')], [1, rangeEnd]),
  targetUnion: fc.oneof(
    fc.record({ case: fc.constant('version'), value: fc.nat(3) }),
    fc.record({ case: fc.constantFrom('createRevision', 'modRevision'), value: revision }),
    fc.record({ case: fc.constant('value'), value }),
    fc.record({ case: fc.constant('lease'), value: lease }),
    fc.constant(undefined),
  ),
})

function txnRequest(depth: number): fc.Arbitrary<unknown> {
  const op = weighted<unknown>(
    [5, rangeRequest.map((of) => ({ request: { case: 'requestRange', value: of } }))],
    [8, putRequest.map((of) => ({ request: { case: 'requestPut', value: of } }))],
    [4, deleteRequest.map((of) => ({ request: { case: 'requestDeleteRange', value: of } }))],
    [depth, fc.constant({})],
    [4 * depth, txnRequestBelow(depth).map((of) => ({ request: { case: 'requestTxn', value: of } }))],
  )
  return fc.record({
    compare: fc.array(compare, { maxLength: 2 }),
    success: fc.array(op, { maxLength: 4 }),
    failure: fc.array(op, { maxLength: 3 }),
  })
}

function txnRequestBelow(depth: number): fc.Arbitrary<unknown> {
  return depth === 0 ? fc.constant({}) : txnRequest(depth - 1)
}

type Op = { readonly request?: { readonly case: string; readonly value: object } }
type Txn = { readonly success?: readonly Op[]; readonly failure?: readonly Op[] }

/**
 * etcd crashes if a key is deleted and then put with its previous value or lease, so puts in a deleting transaction
 * never request that.
 */
function avoidEtcdCrash(txn: unknown): unknown {
  const opsOf = ({ success = [], failure = [] }: Txn): readonly Op[] =>
    [...success, ...failure].flatMap((op) => [
      op,
      ...(op.request?.case === 'requestTxn' ? opsOf(op.request.value) : []),
    ])
  if (!opsOf(txn as Txn).some(({ request }) => request?.case === 'requestDeleteRange')) return txn
  const spare = ({ request }: Op): Op => {
    if (request?.case === 'requestTxn') return { request: { case: 'requestTxn', value: spareAll(request.value) } }
    if (request?.case !== 'requestPut') return request === undefined ? {} : { request }
    return { request: { case: 'requestPut', value: { ...request.value, ignoreValue: false, ignoreLease: false } } }
  }
  const spareAll = ({ success = [], failure = [], ...rest }: Txn): Txn => ({
    ...rest,
    success: success.map(spare),
    failure: failure.map(spare),
  })
  return spareAll(txn as Txn)
}

/** Read-only transactions are not replicated, so they take a different path through the server. */
const readTxn = fc.array(
  rangeRequest.map((of) => ({ request: { case: 'requestRange', value: of } })),
  { maxLength: 3 },
)

const { methods: kv } = KvService

export const keyValues = weighted<readonly Step[]>(
  [12, call(kv.range, rangeRequest)],
  [4, call(kv.rangeStream, streamRequest)],
  [14, call(kv.put, putRequest)],
  [4, call(kv.deleteRange, deleteRequest)],
  [12, call(kv.txn, txnRequest(2).map(avoidEtcdCrash))],
  [2, call(kv.txn, fc.record({ compare: fc.array(compare, { maxLength: 2 }), success: readTxn, failure: readTxn }))],
  [2, call(kv.compact, fc.record({ revision, physical: fc.boolean() }))],
)

const watchId = weighted([5, fc.constant(0)], [3, fc.integer({ min: 1, max: 3 })])
const watchMessage = weighted<unknown>(
  [
    8,
    fc.record({
      case: fc.constant('createRequest'),
      value: fc.record({
        key: anyKey,
        rangeEnd,
        startRevision: revision,
        progressNotify: fc.boolean(),
        filters: fc.array(fc.nat(1), { maxLength: 1 }),
        prevKv: fc.boolean(),
        watchId,
        fragment: fc.boolean(),
      }),
    }),
  ],
  [3, fc.record({ case: fc.constant('cancelRequest'), value: fc.record({ watchId }) })],
  [2, fc.constant({ case: 'progressRequest', value: {} })],
)
export const watching: Steps = fc.tuple(fc.nat(1), watchMessage, callingUser).map(([stream, requestUnion, by]) => {
  const user = chooseUser(requestUnion, by)
  return [{ does: 'watch', stream, message: { requestUnion }, user }]
})

/** A history larger than one message, to exercise watch fragmentation. */
export const largeHistory: Steps = fc
  .tuple(fc.boolean(), fc.boolean(), fc.constantFrom('\0', 'k20'))
  .chain(([fragment, prevKv, rangeEnd]) => {
    const large = Buffer.alloc(limits.requestBytes - 100, 'x')
    const watch = { key: 'k', rangeEnd, startRevision: new RelativeRevision(150), fragment, prevKv }
    return fc.tuple(
      steps(...Array.from({ length: 140 }, (_, i) => [kv.put, { key: manyKeys[i % 30], value: large }] as const)),
      steps([kv.deleteRange, { key: 'k', rangeEnd: 'k10' }]),
      fc.constant<readonly Step[]>([
        {
          does: 'watch',
          stream: 2,
          message: { requestUnion: { case: 'createRequest', value: watch } },
          user: 'root',
        },
      ]),
    )
  })
  .map((parts) => parts.flat())
