/** With authentication, a follower asks the leader to judge its renewals. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Client } from '../../../src/client/index.ts'
import { startCluster } from '../../support/cluster.ts'
import { builtRelease, missingRelease, previousRelease } from '../../support/releases.ts'

const { version } = previousRelease
const credentials = { user: 'root', password: 'pw' }
const program = builtRelease(version)

test(`leases are renewed and denied at each member, whether release ${version} leads or follows`, {
  skip: program === undefined && missingRelease(version),
}, async () => {
  await using cluster = await startCluster({
    members: 2,
    args: ['--bcrypt-cost=4'],
    prepare: (prepared) => {
      prepared.member(0).program = program
    },
  })
  let current = await cluster.leader()
  await using root = new Client({ endpoints: cluster.endpoints, credentials })
  for (const user of ['root', 'ann']) await root.auth.addUser(user, 'pw')
  await root.auth.grantRole('root', 'root')
  await root.auth.enable()
  const empty = await root.leases.grant(600)
  const foreign = await root.leases.grant(600)
  await root.kv.put('k', 'v', { leaseId: foreign.id })
  for (const leader of cluster.members) {
    await using admin = new Client({ endpoints: [current.endpoint], credentials })
    await admin.maintenance.moveLeader(leader.id)
    current = leader
    for (const { endpoint } of cluster.members) {
      await using ann = new Client({ endpoints: [endpoint], credentials: { user: 'ann', password: 'pw' } })
      for (let i = 0; i < 2; i++) assert.equal((await ann.leases.keepAliveOnce(empty.id)).ttlSeconds, 600)
      await assert.rejects(ann.leases.keepAliveOnce(foreign.id), { reason: 'PermissionDenied' })
    }
  }
})
