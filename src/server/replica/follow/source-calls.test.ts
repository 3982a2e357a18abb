import assert from 'node:assert/strict'
import { test } from 'node:test'
import { NotSent } from '../../../operations/follower/errors.ts'
import type { RemoteCluster } from '../../../operations/follower/remote-cluster.ts'
import { realClock } from '../../../platform/io/clock.ts'
import type { Member } from '../../member/member.ts'
import { LocalCluster } from '../local-cluster.ts'
import { readFromSource } from './source-calls.ts'

test('a read continues on the new connection after a leader change has closed the old one', async () => {
  const local = new LocalCluster({ limits: { requestTimeoutMs: 60_000 } } as Member, realClock)
  const remotes = [
    { member: () => Promise.reject(new NotSent('closed')) },
    { member: async () => ({ endpoint: 'new' }) },
  ]
  const next = () => remotes.shift() as unknown as RemoteCluster
  assert.equal(await readFromSource(local, next, async ({ endpoint }) => endpoint), 'new')
})
