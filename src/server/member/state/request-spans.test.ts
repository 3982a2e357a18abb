import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { test } from 'node:test'
import { FakeTracer } from '../../../../test/support/fakes/spans.ts'
import { Command, type CommandInit } from '../../../generated/keelson/raft.ts'
import type { RangeRequest } from '../../../state/mvcc/types/requests.ts'
import type { TraceKeys } from '../tracing/request-attributes.ts'
import { RequestSpans } from './request-spans.ts'

const key = '/registry/secrets/default/schlüssel'
const bytes = Buffer.from(key).toString('latin1')
const value = Buffer.from('secret')
const hash = createHash('sha256').update(key).digest('hex').slice(0, 16)

/** Returns the name and attributes of a command's span. */
function shown(keys: TraceKeys, request: CommandInit['request']): { name: string; attributes: unknown } {
  const command = Command.decode(Command.encode({ request })).request
  assert.ok(command)
  const call = new FakeTracer().start('call')
  new RequestSpans(keys).begin(call, command, 3)
  const [{ name, attributes } = assert.fail()] = call.children
  const { 'keelson.raft.term': term, ...about } = JSON.parse(JSON.stringify(attributes))
  assert.equal(term, 3)
  return { name, attributes: about }
}

const put: CommandInit['request'] = { case: 'put', value: { key: bytes, value } }
const keyRows: readonly { keys: TraceKeys; want: object }[] = [
  { keys: 'off', want: {} },
  { keys: 'hash', want: { key: hash } },
  { keys: 'plain', want: { key } },
]
for (const { keys, want } of keyRows) {
  test(`--trace-keys=${keys}: a put records ${Object.keys(want).length === 0 ? 'nothing' : 'its key, not its value'}`, () => {
    assert.deepEqual(shown(keys, put), { name: 'put', attributes: want })
  })
}

test('--trace-keys=plain truncates a long key', () => {
  const { attributes } = shown('plain', { case: 'put', value: { key: 'k'.repeat(100_000), value } })
  assert.deepEqual(attributes, { key: 'k'.repeat(512) })
})

test('a transaction records the same attributes as in etcd: first key, first type and counts', () => {
  const counts = {
    success_first_type: 'delete_range',
    compare_len: 1,
    success_len: 2,
    failure_len: 0,
    read_only: false,
  }
  const request: CommandInit['request'] = {
    case: 'txn',
    value: {
      compare: [{ key: bytes, targetUnion: { case: 'value', value } }],
      success: [
        { request: { case: 'requestDeleteRange', value: { key: 'a' } } },
        { request: { case: 'requestPut', value: { key: bytes } } },
      ],
      failure: [],
    },
  }
  assert.deepEqual(shown('off', request), { name: 'txn', attributes: counts })
  const attributes = { compare_first_key: key, success_first_key: 'a', ...counts }
  assert.deepEqual(shown('plain', request), { name: 'txn', attributes })
})

test('a read records its range, even if it fails', () => {
  const call = new FakeTracer().start('call')
  const request = { key: 'a', rangeEnd: 'b', revision: 7, limit: 500, countOnly: false, keysOnly: true } as RangeRequest
  const read = (): never => {
    throw new Error('compacted')
  }
  assert.throws(() => new RequestSpans('plain').range(call, request, read), /compacted/)
  const [{ name, attributes, error } = assert.fail()] = call.children
  assert.deepEqual([name, error?.message], ['range', 'compacted'])
  const rest = { rev: 7, limit: 500, count_only: false, keys_only: true }
  assert.deepEqual(attributes, { range_begin: 'a', range_end: 'b', ...rest })
})
