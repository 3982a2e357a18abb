import assert from 'node:assert/strict'
import { test } from 'node:test'
import { fakePeerCalls } from '../../../test/support/fakes/peer-calls.ts'
import { MemberRow } from '../../generated/keelson/raft.ts'
import { silentLogger } from '../../platform/telemetry/log.ts'
import { RegionChanges } from './changes.ts'
import { deriveRegions, initialMemberPlacement } from './layout.ts'

const accepted = new Error('the change was proposed')

/** Member 1 of two regions, in which only the members in `intact` have no damage. */
function changesWith(...intact: bigint[]): RegionChanges {
  const rows = Object.entries({ east: [1n, 2n], west: [3n, 4n] }).flatMap(([name, ids]) =>
    ids.map((id) => MemberRow.create({ id, clientUrls: ['u'], placement: initialMemberPlacement(name, ids, '') })),
  )
  const conditionOf = (id: bigint): string => (intact.includes(id) ? 'healthy' : 'damaged')
  const config = { strictReconfigCheck: true, electionTimeoutMs: 1_000 }
  const parts = {
    core: { id: 1n },
    options: { config, condition: { current: conditionOf(1n) }, logger: silentLogger },
    machine: { membership: { isRemoved: () => false, digest: '' } },
    peers: {
      connectivity: { isConnected: () => true },
      ...fakePeerCalls((id) => ({ condition: () => ({ condition: conditionOf(id) }) })),
    },
  }
  const self = {
    tiers: {},
    electionTimeoutMs: 1_000,
    regions: () => deriveRegions(rows),
    recentAnnouncement: () => ({}),
    consensus: { confirmLeader: async () => undefined, proposeConfChange: () => assert.fail(accepted) },
  }
  return new RegionChanges(...([parts, self] as unknown as ConstructorParameters<typeof RegionChanges>))
}

test('the only intact voter is not removed, alone or with its region', async () => {
  await assert.rejects(changesWith(3n).remove(3n), { reason: 'Unhealthy' })
  await assert.rejects(changesWith(3n, 4n).removeRegion('west'), /no voter but 3, 4 has an intact state/)
})

test('an intact voter of any region permits the removal', async () => {
  await assert.rejects(changesWith(2n, 3n).remove(3n), accepted)
  await assert.rejects(changesWith(1n, 3n).removeRegion('west'), accepted)
})
