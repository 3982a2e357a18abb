/**
 * What the gateway's JSON parser accepts beyond the strict mapping, and what it rejects (reference: etcd 3.7 behind
 * grpc-gateway).
 */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { MemberAddRequest } from '../../src/generated/etcdserverpb/cluster.ts'
import { Compare, RangeRequest, RequestOp } from '../../src/generated/etcdserverpb/kv.ts'
import { LeaseGrantRequest } from '../../src/generated/etcdserverpb/lease.ts'
import { AlarmMember, StatusResponse } from '../../src/generated/etcdserverpb/maintenance.ts'
import { WatchRequest } from '../../src/generated/etcdserverpb/watch.ts'
import { HealthListResponse } from '../../src/generated/grpc/health/v1/health.ts'
import { JsonError } from '../../src/generated/runtime/codec.ts'
import { parseJson } from '../../src/generated/runtime/json.ts'

const taken = [
  { name: 'proto field names', json: { range_end: 'Yg==' }, want: { rangeEnd: 'b' } },
  { name: 'lowerCamelCase field names', json: { rangeEnd: 'Yg==' }, want: { rangeEnd: 'b' } },
  { name: 'base64 without padding', json: { key: 'Yg' }, want: { key: 'b' } },
  { name: 'URL-safe base64', json: { key: '-_8=' }, want: { key: '\xfb\xff' } },
  { name: 'standard base64', json: { key: '+/8=' }, want: { key: '\xfb\xff' } },
  { name: 'integers as strings', json: { limit: '-5' }, want: { limit: -5 } },
  { name: 'integers as numbers', json: { limit: 5 }, want: { limit: 5 } },
  { name: 'integers with an exponent', json: { limit: '2e3' }, want: { limit: 2000 } },
  {
    name: 'integers above 2^53, clamped to the largest safe integer',
    json: { limit: '9223372036854775807' },
    want: { limit: 2 ** 53 - 1 },
  },
  { name: 'enums by name', json: { sort_order: 'DESCEND' }, want: { sortOrder: 2 } },
  { name: 'enums by number', json: { sort_order: 2 }, want: { sortOrder: 2 } },
  { name: 'an unknown enum name as the default', json: { sort_order: 'SIDEWAYS' }, want: {} },
  { name: 'an enum name that is a property of Object.prototype', json: { sort_order: 'toString' }, want: {} },
  { name: 'unknown fields', json: { colour: 'red', key: 'Yg==' }, want: { key: 'b' } },
  { name: 'null as the default', json: { key: null, limit: null, serializable: null }, want: {} },
  { name: 'an empty object', json: {}, want: {} },
] as const
for (const { name, json, want } of taken) {
  test(`fromJson takes ${name}`, () => assert.deepEqual(RangeRequest.fromJson(json), RangeRequest.create(want)))
}

const refused = [
  { name: 'a list', json: [], text: 'RangeRequest: want an object, got []' },
  { name: 'null', json: null, text: 'RangeRequest: want an object' },
  {
    name: 'a key with characters outside base64',
    json: { key: 'a b' },
    text: 'RangeRequest.key: want base64, got "a b"',
  },
  { name: 'a key that is a number', json: { key: 5 }, text: 'RangeRequest.key: want base64' },
  { name: 'a fraction', json: { limit: 1.5 }, text: 'RangeRequest.limit: want an integer, got 1.5' },
  { name: 'a non-numeric string for an integer', json: { limit: 'many' }, text: 'want an integer, got "many"' },
  { name: 'a thousands separator', json: { limit: '1,000' }, text: 'want an integer, got "1,000"' },
  { name: 'an integer that overflows int64', json: { limit: '9223372036854775808' }, text: 'want an integer from' },
  { name: 'a million digits', json: { limit: '9'.repeat(1_000_000) }, text: 'want an integer' },
  { name: 'a quoted bool', json: { serializable: 'true' }, text: 'RangeRequest.serializable: want true or false' },
  { name: 'an enum that is a list', json: { sort_order: [] }, text: 'want an integer' },
] as const
for (const { name, json, text } of refused) {
  test(`fromJson refuses ${name}`, () => {
    const parse = (): unknown => RangeRequest.fromJson(json)
    assert.throws(parse, (error: Error) => error instanceof JsonError && error.message.includes(text))
  })
}

test('oneof fields are inlined in their message, and at most one may be set', () => {
  assert.deepEqual(Compare.fromJson({ key: 'Yg==', mod_revision: '0' }).targetUnion, { case: 'modRevision', value: 0 })
  assert.deepEqual(Compare.toJson({ targetUnion: { case: 'modRevision', value: 0 } }), { mod_revision: '0' })
  assert.equal(WatchRequest.fromJson({ create_request: {} }).requestUnion?.case, 'createRequest')
  assert.throws(() => Compare.fromJson({ version: 1, lease: 1 }), JsonError)
})

test('field names with capitals in the .proto file keep them in JSON', () => {
  assert.deepEqual(LeaseGrantRequest.fromJson({ TTL: 5, ID: '7' }), LeaseGrantRequest.create({ ttl: 5, id: 7n }))
  assert.deepEqual(MemberAddRequest.toJson({ peerUrls: ['http://a:1'] }), { peerURLs: ['http://a:1'] })
  assert.deepEqual(StatusResponse.toJson({ raftAppliedIndex: 3, dbSizeInUse: 4 }), {
    raftAppliedIndex: '3',
    dbSizeInUse: '4',
  })
})

test('ids keep all 64 bits', () => {
  const memberId = 2n ** 64n - 1n
  assert.deepEqual(AlarmMember.toJson({ memberId, alarm: 1 }), { memberID: '18446744073709551615', alarm: 'NOSPACE' })
  assert.equal(AlarmMember.fromJson({ memberID: '18446744073709551615' }).memberId, memberId)
  assert.equal(AlarmMember.fromJson(parseJson('{"memberID":18446744073709551615}')).memberId, memberId)
  assert.equal(LeaseGrantRequest.fromJson(parseJson('{"ID":-9223372036854775808}')).id, -(2n ** 63n))
  assert.throws(() => AlarmMember.fromJson({ memberID: -1 }), JsonError)
})

test('parseJson matches JSON.parse when no number loses precision', () => {
  const texts = [
    '{"a":[1,25,-3,"x"],"b":{"c":null,"d":true}}',
    '"1234567890123456789"',
    '"\\"1234567890123456"',
    '0',
    '-0',
  ]
  for (const text of texts) assert.deepEqual(parseJson(text), JSON.parse(text))
  assert.deepEqual(parseJson('{"\\\\":1,"k":"\\"12345678901234567"}'), { '\\': 1, k: '"12345678901234567' })
  const wrong = [
    '',
    '{',
    '{"a":12345678901234567',
    '"1234567890123456',
    '01234567890123456',
    '1.',
    '.5',
    '1e',
    '+1e3',
    '1.e2',
  ]
  for (const text of wrong) assert.throws(() => parseJson(text), SyntaxError, text)
})

const numbers = [
  ['1234567890123456789', 1234567890123456789n],
  ['-9223372036854775808', -(2n ** 63n)],
  ['9007199254740993.0', 9007199254740993n],
  ['9.007199254740993e15', 9007199254740993n],
  ['9007199254740993000E-3', 9007199254740993n],
  ['123456789012345e4', 1234567890123450000n],
  ['1.5e1', 15n],
  ['0.0e9', 0n],
  ['-0.0', 0n],
] as const
for (const [text, id] of numbers) {
  test(`the number ${text} is read exactly`, () => {
    assert.equal(LeaseGrantRequest.fromJson(parseJson(`{"ID":${text}}`)).id, id)
    assert.equal(LeaseGrantRequest.fromJson(parseJson(`{"ID":"${text}"}`)).id, id)
  })
}

const misplaced = [
  { text: '{"ID":1.5}', says: 'want an integer, got 1.5' },
  { text: '{"ID":12345e-1}', says: 'want an integer, got 12345e-1' },
  { text: '{"ID":1e400}', says: 'want an integer from' },
  { text: '{"ID":9223372036854775808}', says: 'want an integer from' },
]
for (const { text, says } of misplaced) {
  test(`${text} is rejected, and the error shows the number as written`, () => {
    const parse = (): unknown => LeaseGrantRequest.fromJson(parseJson(text))
    assert.throws(parse, (error: Error) => error instanceof JsonError && error.message.includes(says))
  })
}

test('a long number is not accepted as a string or a message', () => {
  assert.throws(
    () => RangeRequest.fromJson(parseJson('{"key":1234567890123456}')),
    /key: want base64, got 1234567890123456/,
  )
  assert.throws(() => RequestOp.fromJson(parseJson('{"request_txn":1234567890123456}')), /want an object/)
})

test('excessively nested messages are rejected', () => {
  let json: object = {}
  for (let i = 0; i < 200; i++) json = { request_txn: { success: [json] } }
  assert.throws(() => RequestOp.fromJson(json), JsonError)
})

test('a map field is a JSON object', () => {
  const response = {
    statuses: [
      { key: '', value: { status: 1 } },
      { key: 'kv', value: {} },
    ],
  } as const
  assert.deepEqual(HealthListResponse.toJson(response), { statuses: { '': { status: 'SERVING' }, kv: {} } })
  assert.deepEqual(
    HealthListResponse.fromJson(HealthListResponse.toJson(response)),
    HealthListResponse.create(response),
  )
})
