import assert from 'node:assert/strict'
import { test } from 'node:test'
import { SeededEntropy } from '../../../test/support/simulated/entropy.ts'
import { LifecycleMembersResponse, LifecycleStatusResponse } from '../../generated/keelson/lifecycle.ts'
import { createLogger } from '../../platform/telemetry/log.ts'
import { hasMissedRemoval } from './missed-removal.ts'
import { newVolumeRecord } from './volume-record.ts'

const options = {
  findPeers: async () => ['http://down', 'http://peer'],
  volume: { ...newVolumeRecord(new SeededEntropy(1), 'k-4'), clusterId: 7n, memberId: 4n },
  logger: createLogger({ level: 'fatal', format: 'json', outputs: [], caller: 'test' }),
}

function ask({ leader = 1n, origin = 'first', ownOrigin = 'first', clusterId = 7n, removed = 4n }): Promise<boolean> {
  const lifecycle = {
    async status(url: string) {
      if (url === 'http://down') throw new Error('connect ECONNREFUSED')
      return LifecycleStatusResponse.create({ memberId: 1n, leader, origin: { id: origin } })
    },
    members: async (_url: string, about?: bigint) =>
      LifecycleMembersResponse.create({ clusterId, aboutRemoved: about === removed }),
  }
  return hasMissedRemoval(options, lifecycle, ownOrigin)
}

test("the leader of a member's timeline confirms its removal, even while another peer is down", async () => {
  assert.equal(await ask({}), true)
})

for (const [name, peer] of [
  ['the leader has removed only another member', { removed: 5n }],
  ['the peer is not the leader', { leader: 2n }],
  ['the peer is on the other side of a forced new cluster', { ownOrigin: 'forced' }],
  ['neither has recorded its timeline', { origin: '', ownOrigin: '' }],
  ['the peer belongs to another cluster', { clusterId: 8n }],
] as const) {
  test(`a member keeps running if ${name}`, async () => assert.equal(await ask(peer), false))
}
