import assert from 'node:assert/strict'
import { test } from 'node:test'
import { SimulatedClock } from '../../../../test/support/simulated/clock.ts'
import type { Call } from '../../../protocols/api/member-port.ts'
import { Leases } from '../../../state/lease/leases.ts'
import { RowCounter } from '../../../storage/engine/applied.ts'
import type { MemberParts } from '../member-parts.ts'
import { MemberLeases, type MemberLeasesOptions } from './member-leases.ts'

/** A leader of term 2 whose log still holds the revoke of lease 7 from term 1. */
function newLeader(): MemberLeases {
  const leases = new Leases(new RowCounter())
  leases.grant({ id: 7n, ttlSeconds: 600 })
  const store = { waitForLeaseAttachments: async () => undefined }
  const machine = { leases, store, appliedIndex: 4, lastEmptyEntryTerm: 1 }
  const consensus = { term: 2, earlyCommitIndex: 0, status: () => ({ commit: 4 }) }
  const parts = { config: { electionTimeoutMs: 1_000 }, clock: new SimulatedClock(), machine, consensus }
  const confirmLeader: MemberLeasesOptions['confirmLeader'] = async (options) => {
    if (options?.quorumOnly === true) return
    leases.revoke(7n)
    member.lessor.onRevoked(7n)
    machine.lastEmptyEntryTerm = 2
  }
  const options = { auth: { enabled: false }, leadership: { isLeader: true }, confirmLeader, source: () => undefined }
  const member = new MemberLeases(parts as unknown as MemberParts, options as unknown as MemberLeasesOptions)
  member.lessor.onLeader(true)
  return member
}

test('a new leader answers lease questions only after it has applied an entry of its own term', async () => {
  const call: Call = { deadlineMs: undefined, canceled: false, commonName: undefined, metadata: () => undefined }
  assert.equal(await newLeader().timeToLive(7n, false, call), undefined)
  assert.deepEqual(await newLeader().ids(call), [])
  assert.deepEqual(await newLeader().renew(7n, call), { ttlSeconds: 0 })
})
