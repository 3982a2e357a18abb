/** Generators for leases, locks and elections. */
import * as fc from 'fast-check'
import { KvService } from '../../../../src/generated/etcdserverpb/kv.ts'
import { LeaseService } from '../../../../src/generated/etcdserverpb/lease.ts'
import { ElectionService } from '../../../../src/generated/v3electionpb/v3election.ts'
import { LockService } from '../../../../src/generated/v3lockpb/v3lock.ts'
import { GeneratedId, RelativeRevision, type Step } from '../step.ts'
import { call, key, type Steps, steps, value, weighted } from './basics.ts'

const { methods: leases } = LeaseService
const { methods: locks } = LockService
const { methods: elections } = ElectionService

/** Either outlasts any sequence, or exceeds the maximum and is rejected. */
const ttl = weighted([9, fc.constantFrom(20_000, 50_000)], [1, fc.constant(9_000_000_001)])
const usual = fc.constantFrom(1n, 2n, 3n)
const leaseId = weighted<unknown>([9, usual], [2, fc.constantFrom<unknown>(77n, new GeneratedId(0))])

/** A lease that expires with a few keys attached. */
const ending: Steps = fc
  .array(fc.record({ key, value, lease: fc.constantFrom(9n, 9n, 0n) }), { minLength: 1, maxLength: 3 })
  .chain((puts) =>
    fc.tuple(
      steps([leases.leaseGrant, { id: 9n, ttl: 2 }], ...puts.map((put) => [KvService.methods.put, put] as const)),
      fc.constant([{ does: 'outlive', lease: 9n }] as const),
    ),
  )
  .map((parts) => parts.flat())

export const leasing = weighted<readonly Step[]>(
  [100, call(leases.leaseGrant, fc.record({ ttl, id: weighted([9, usual], [1, fc.constant(0n)]) }))],
  [60, call(leases.leaseRevoke, fc.record({ id: leaseId }))],
  [40, call(leases.leaseKeepAlive, fc.record({ id: leaseId }))],
  [60, call(leases.leaseTimeToLive, fc.record({ id: leaseId, keys: fc.boolean() }))],
  [20, call(leases.leaseLeases)],
  [1, ending],
)

/** Each lease has its own locks and elections, so that no call blocks. */
const owner = weighted([12, usual], [1, fc.constant(77n)])
const nameOf = (lease: bigint): string => `own${lease}`
/** A leader key with one of the last few revisions, one of which may be a winning campaign. */
const leader = fc.tuple(owner, fc.nat(2)).map(([lease, ago]) => ({
  name: nameOf(lease),
  key: `${nameOf(lease)}/${lease.toString(16)}`,
  rev: new RelativeRevision(ago),
  lease,
}))
const someLeader = fc.option(leader, { nil: undefined, freq: 20 })
const campaign = call(
  elections.campaign,
  fc.tuple(owner, value).map(([lease, text]) => ({ name: nameOf(lease), lease, value: text })),
)
const proclaim = call(elections.proclaim, fc.record({ leader: someLeader, value }))
const resign = call(elections.resign, fc.record({ leader: someLeader }))

export const recipes = weighted<readonly Step[]>(
  [
    3,
    call(
      locks.lock,
      owner.map((lease) => ({ name: nameOf(lease), lease })),
    ),
  ],
  [2, call(locks.unlock, fc.record({ key: weighted([6, leader.map((held) => held.key)], [1, key]) }))],
  [3, campaign],
  [2, fc.tuple(campaign, fc.oneof(proclaim, resign)).map((parts) => parts.flat())],
  [2, call(elections.leader, fc.record({ name: weighted([9, owner.map(nameOf)], [1, fc.constantFrom('', 'a')]) }))],
  [2, proclaim],
  [2, resign],
)
