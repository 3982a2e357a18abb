import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ReplicaPhase, ReplicaState } from '../../generated/keelson/replica.ts'
import { realClock } from '../../platform/io/clock.ts'
import { RequestError } from '../../rules/errors.ts'
import type { Member } from '../member/member.ts'
import { LocalCluster } from './local-cluster.ts'
import { PauseRunner } from './pause.ts'

test('a pause fails if another change of the state is committed before its first entry', async () => {
  const from = ReplicaState.create({ version: 4, phase: ReplicaPhase.FEEDING })
  const membership = { replica: from }
  const local = new LocalCluster({ machine: { membership } } as unknown as Member, realClock)
  local.changeState = async () => {
    membership.replica = { ...from, version: 5, phase: ReplicaPhase.PRIMARY, stopReason: 'the feed stopped' }
    throw new RequestError('ReplicaStateChanged')
  }
  const steps = { begin: { phase: ReplicaPhase.DEMOTING }, prepare: async () => ({}), timeoutMs: 0 }
  await assert.rejects(
    new PauseRunner(local).run(from, steps, new AbortController().signal),
    /the demotion was aborted/,
  )
})
