import assert from 'node:assert/strict'
import { test } from 'node:test'
import { RpcError } from '../../../client/errors.ts'
import { NotSent } from '../../../operations/follower/errors.ts'
import type { RemoteCluster } from '../../../operations/follower/remote-cluster.ts'
import { realClock } from '../../../platform/io/clock.ts'
import { Code } from '../../../rules/errors.ts'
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
