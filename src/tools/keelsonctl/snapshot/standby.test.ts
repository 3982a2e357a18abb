import assert from 'node:assert/strict'
import { test } from 'node:test'
import { FakeServer, unaryHandler } from '../../../../test/support/fakes/server.ts'
import { Client } from '../../../client/index.ts'
import {
  ReplicaPhase,
  ReplicaService,
  ReplicaStatus,
  type ReplicaStatusInit,
} from '../../../generated/keelson/replica.ts'
import { describeLostSource } from '../../../state/cluster/replica-status.ts'
import { checkSource } from './standby.ts'

const following = { phase: ReplicaPhase.FOLLOWING, revision: 5, remoteRevision: 5 }

// biome-ignore format: one row per case
const cases: readonly (readonly [cluster: string, status: ReplicaStatusInit, warning: RegExp | undefined])[] = [
  ['a primary', {}, undefined],
  ['a primary whose target is down', { phase: ReplicaPhase.FEEDING, error: 'refused' }, undefined],
  ['a promoted standby whose former source is down', { guarding: true, error: 'refused' }, undefined],
  ['a former source', { fenced: true }, /has fenced this cluster/],
  ['a standby that lags by an hour', { ...following, remoteRevision: 9000, lagMs: 3_600_000 }, undefined],
  ['a standby without a link', { ...following, error: 'refused', copiedTimeMs: 1000 }, /lost its source \(refused\).* up to 1970-/],
  ['a standby that has had no contact', { ...following, remoteRevision: 0 }, /lost its source \(its leader has had no contact/],
  ['a standby whose copy is blocked', { ...following, error: 'too large', blocked: true }, /cannot copy.*too large/],
]
for (const [cluster, status, warning] of cases) {
  test(`the backup of ${cluster} ${warning === undefined ? 'does not warn' : 'warns'}`, () => {
    assert.match(describeLostSource(ReplicaStatus.create(status)) ?? '', warning ?? /^$/)
  })
}

test("the check waits for a new leader's first contact with the source", async (t) => {
  const statuses = [{ ...following, remoteRevision: 0 }]
  await using server = await FakeServer.start(
    unaryHandler(ReplicaService.methods.status, () => statuses.shift() ?? following),
  )
  await using client = new Client({ endpoints: server.endpoint, dialTimeoutMs: 60_000 })
  assert.equal(await checkSource([client], 60_000, t.signal), undefined)
})
