import assert from 'node:assert/strict'
import { test } from 'node:test'
import { callError, RpcError } from '../../../client/errors.ts'
import { NotSent } from '../../../operations/follower/errors.ts'
import type { RemoteCluster } from '../../../operations/follower/remote-cluster.ts'
import { realClock } from '../../../platform/io/clock.ts'
import { Code, errorTable, RequestError } from '../../../rules/errors.ts'
import type { Member } from '../../member/member.ts'
import { LocalCluster } from '../local-cluster.ts'
import { readFromSource, toClientError } from './source-calls.ts'

test('a read continues on the new connection after a leader change has closed the old one', async () => {
  const local = new LocalCluster({ limits: { requestTimeoutMs: 60_000 } } as Member, realClock)
  const remotes = [
    { member: () => Promise.reject(new NotSent('closed')) },
    { member: async () => ({ endpoint: 'new' }) },
  ]
  const next = () => remotes.shift() as unknown as RemoteCluster
  assert.equal(await readFromSource(local, next, async ({ endpoint }) => endpoint), 'new')
})

test('a forwarded write is reported as too large only if the source cannot have applied it', () => {
  const reasons = {
    'grpc: received message larger than max (3000000 vs. 2097152)': 'RequestTooLarge',
    'grpc: received message after decompression larger than max 2097152': 'RequestTooLarge',
    'Attempted to send message with a size larger than 2097152': 'RequestTooLarge',
    'grpc: trying to send message larger than max (3000000000 vs. 2147483647)': 'SourceUnavailable',
    'Bandwidth exhausted or memory limit exceeded': 'SourceUnavailable',
  }
  for (const [text, reason] of Object.entries(reasons))
    assert.equal(toClientError(new RpcError(Code.ResourceExhausted, text)).reason, reason, text)
})

function fromStatus(code: Code, details: string): Error {
  return callError(Object.assign(new Error(details), { code, details }))
}

test("the source's error keeps its code and text, also if it is a timeout or is not in the error table", () => {
  const statuses = [
    [errorTable.NoSpace.code, errorTable.NoSpace.text],
    [errorTable.QuotaExceeded.code, `${errorTable.QuotaExceeded.text}: a detail`],
    [Code.DeadlineExceeded, 'context deadline exceeded'],
    [Code.Canceled, 'etcdserver: request canceled'],
    [Code.InvalidArgument, 'an error of a later release'],
    [Code.Unavailable, 'keelson: an outage of a later release'],
    [Code.ResourceExhausted, 'grpc: received message larger than max (3000000 vs. 2097152)'],
  ] as const
  for (const status of statuses) {
    const { code, message } = toClientError(fromStatus(status[0], status[1]))
    assert.deepEqual([code, message], status)
  }
})

test("a failure of the replica's own connection or user is not passed on as the client's", () => {
  const rows = [
    [fromStatus(Code.DeadlineExceeded, 'Deadline exceeded after 7.001s,remote_addr=10.0.0.1:2379'), 'Timeout'],
    [new RequestError('DeadlineExceeded', { cause: new Error('cannot connect to 10.0.0.1:2379') }), 'Timeout'],
    [fromStatus(Code.Canceled, 'Call cancelled'), 'SourceUnavailable'],
    [fromStatus(Code.Unavailable, 'read ECONNRESET'), 'SourceUnavailable'],
    [fromStatus(Code.Internal, 'Received RST_STREAM with code 2'), 'SourceUnavailable'],
    [fromStatus(Code.Unimplemented, 'Received HTTP status code 404'), 'SourceUnavailable'],
    [new RpcError(Code.Unimplemented, 'No message received'), 'SourceUnavailable'],
    [fromStatus(Code.PermissionDenied, 'RBAC: access denied'), 'SourceUnavailable'],
    [fromStatus(Code.PermissionDenied, errorTable.PermissionDenied.text), 'SourceUnavailable'],
    [fromStatus(Code.Unauthenticated, errorTable.InvalidAuthToken.text), 'SourceUnavailable'],
  ] as const
  for (const [error, reason] of rows) {
    const { code, message } = toClientError(error)
    assert.deepEqual([code, message], [Code.Unavailable, errorTable[reason].text], error.message)
  }
})
