import assert from 'node:assert/strict'
import { test } from 'node:test'
import { RequestError } from '../../../rules/errors.ts'
import { emptyOrigin } from '../../../state/cluster/origin.ts'
import { ProtocolLevel } from '../../../state/cluster/protocol-level.ts'
import { standaloneState } from '../../../state/cluster/replica-state.ts'
import { proposeFloorStep, type RestoreFloorOptions } from './restore-floor.ts'

test('a failed proposal causes a warning only while the cluster has not skipped', () => {
  const warnings: string[] = []
  const finishers: ((error: RequestError) => void)[] = []
  const origin = { ...emptyOrigin, awaitsFloor: true }
  const membership = { origin, replica: standaloneState, protocolLevel: ProtocolLevel.Replica }
  const options = {
    clock: { wallMs: () => Date.UTC(2027, 0, 1) },
    logger: { warn: (message: string) => warnings.push(message) },
    machine: { appliedIndex: 2, appliedTerm: 2, membership, store: { revision: 5 } },
    consensus: {
      status: () => ({ role: 'leader', term: 2, lastIndex: 2 }),
      proposer: { proposeInTerm: (_: unknown, finish: (error: RequestError) => void) => finishers.push(finish) },
    },
  } as unknown as RestoreFloorOptions
  proposeFloorStep(options)
  proposeFloorStep(options)
  assert.equal(finishers.length, 2)

  finishers[0]?.(new RequestError('NotLeader'))
  assert.equal(warnings.length, 1)
  membership.replica = { ...standaloneState, version: 1 }
  finishers[1]?.(new RequestError('ReplicaStateChanged'))
  assert.equal(warnings.length, 1)
})
