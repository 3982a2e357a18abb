import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { Random } from '../../../../test/support/random.ts'
import { SimulatedClock } from '../../../../test/support/simulated/clock.ts'
import { defined } from '../../../base/assert.ts'
import { type LeaseTimes, leaseTimes } from '../../../consensus/peer/call-messages.ts'
import { silentLogger } from '../../../platform/telemetry/log.ts'
import { Leases } from '../../../state/lease/leases.ts'
import { RowCounter } from '../../../storage/engine/applied.ts'
import { DeadlineTransfer } from './deadline-transfer.ts'
import { Lessor } from './lessor.ts'

/** Real lessors on a shared log. The test decides who leads, when members apply, and when messages arrive. */
class Cluster {
  readonly clock = new SimulatedClock()
  /** Each entry revokes the lease if it exists, and grants it. */
  readonly log: { id: bigint; ttlSeconds: number }[] = []
  readonly sent: LeaseTimes[] = []
  readonly expired = new Set<bigint>()
  readonly members = [this.newMember(), this.newMember(), this.newMember()]
  leader = this.member(0)
  term = 0
  respond = (): Promise<void> => Promise.resolve()

  member(at: number): ReturnType<Cluster['newMember']> {
    return defined(this.members[at], 'the member exists')
  }

  /** Starts from a snapshot of the whole log. */
  newMember() {
    const leases = new Leases(new RowCounter())
    for (const { id, ttlSeconds } of this.log) leases.set(id, ttlSeconds)
    const machine = { leases, appliedIndex: this.log.length }
    const consensus = { term: 0, leader: 0n, role: 'follower' }
    const shared = { clock: this.clock, electionTimeoutMs: 1_000 }
    const catchUp = async (): Promise<void> => {
      for (const grant of this.log.slice(machine.appliedIndex)) {
        leases.revoke(grant.id)
        lessor.onRevoked(grant.id)
        leases.grant(grant, ++machine.appliedIndex)
        lessor.onGranted({ ...grant, remainingTtlSeconds: 0 })
      }
    }
    const lessor = new Lessor({
      ...shared,
      leases,
      checkpoints: false,
      propose: (request): void => {
        if (request.case === 'leaseRevoke') this.expired.add(request.value.id)
      },
      confirmLeader: catchUp,
      mayBeRevoked: () => false,
      appliesEarlierTerm: () => false,
      onExpired: () => undefined,
    })
    const callLeader = (times: LeaseTimes): Promise<void> => {
      this.sent.push(leaseTimes.decode(leaseTimes.encode(times)))
      return this.respond()
    }
    const transfer = new DeadlineTransfer({
      ...shared,
      logger: silentLogger,
      lessor,
      machine,
      consensus,
      callLeader,
      catchUp,
    })
    const setPrimary = (isPrimary: boolean): void => {
      transfer.onLeader(isPrimary)
      lessor.onLeader(isPrimary)
    }
    return { lessor, transfer, consensus, catchUp, setPrimary }
  }

  async elect(at: number): Promise<void> {
    this.depose()
    this.leader = this.member(at)
    for (const member of this.members) {
      Object.assign(member.consensus, { leader: BigInt(at + 1), role: member === this.leader ? 'leader' : 'follower' })
      member.setPrimary(member === this.leader)
    }
    await this.advance(0)
  }

  depose(): void {
    this.term++
    for (const { consensus, setPrimary } of this.members) {
      Object.assign(consensus, { term: this.term, leader: 0n, role: 'follower' })
      setPrimary(false)
    }
  }

  async advance(ms: number): Promise<void> {
    this.clock.advance(ms)
    await nextTurn()
  }

  /** Delivers all messages, and returns the seconds left on a lease. */
  async deliver(id = 1n): Promise<number> {
    for (const times of this.sent.splice(0)) await this.leader.transfer.receive(times)
    return defined(this.leader.lessor.remainingMs(id), 'the lease exists') / 1000
  }
}

/** Member 0 leads, and alone has applied the grants. The leases are numbered from 1. */
async function setUp({ ttlSeconds = 600, ageSeconds = 200, count = 1 } = {}): Promise<Cluster> {
  const cluster = new Cluster()
  await cluster.elect(0)
  for (let id = 1n; id <= count; id++) cluster.log.push({ id, ttlSeconds })
  await cluster.leader.catchUp()
  await cluster.advance(ageSeconds * 1000)
  return cluster
}

for (const [ttlSeconds, ageSeconds, leftSeconds] of [
  [600, 200, 400],
  [600, 590, 60],
  [600, 700, 60],
  [61, 30, 60],
  [10, 9, 11],
] as const) {
  test(`a lease of ${ttlSeconds} s that is ${ageSeconds} s old expires ${leftSeconds} s after a transfer`, async () => {
    const cluster = await setUp({ ttlSeconds, ageSeconds })
    await cluster.member(1).catchUp()
    await cluster.elect(1)
    assert.equal(await cluster.deliver(), leftSeconds)
    cluster.leader.lessor.start()
    await cluster.advance(leftSeconds * 1000 - 1)
    assert.equal(cluster.expired.size, 0)
    await cluster.advance(1)
    assert.deepEqual([...cluster.expired], [1n])
  })
}

test('the time passes along a chain of leaders, also those that have yet to apply the grant', async () => {
  const cluster = await setUp()
  for (const [at, seconds] of [
    [1, 400],
    [2, 300],
    [0, 200],
  ] as const) {
    await cluster.elect(at)
    assert.equal(await cluster.deliver(), seconds)
    await cluster.advance(100_000)
  }
})

const regrant = { id: 1n, ttlSeconds: 600 }
const races: Record<string, (cluster: Cluster) => Promise<unknown>> = {
  'the successor has renewed it': async (cluster) => {
    await cluster.elect(1)
    await cluster.leader.lessor.renew(1n)
  },
  'an intermediate leader has renewed it': async (cluster) => {
    await cluster.elect(1)
    await cluster.leader.lessor.renew(1n)
    await cluster.elect(2)
  },
  'the successor has renewed it, and has become primary again': async (cluster) => {
    await cluster.elect(1)
    await cluster.leader.lessor.renew(1n)
    for (const isPrimary of [false, true]) cluster.leader.setPrimary(isPrimary)
  },
  'the sender has become primary again, and has renewed it': async (cluster) => {
    for (const isPrimary of [false, true]) cluster.leader.setPrimary(isPrimary)
    await cluster.leader.lessor.renew(1n)
    await cluster.elect(1)
  },
  'a stalled sender has not applied its second grant': async (cluster) => {
    cluster.log.push(regrant)
    await cluster.elect(1)
  },
  'its second grant has reached the successor in a snapshot': async (cluster) => {
    cluster.log.push(regrant)
    cluster.members[1] = cluster.newMember()
    await cluster.elect(1)
  },
  'the cluster has been a replica meanwhile': async (cluster) => {
    cluster.log.push({ id: 2n, ttlSeconds: 5 })
    await cluster.member(1).catchUp()
    cluster.member(1).transfer.onReplicaState()
    await cluster.elect(1)
  },
}
for (const [name, race] of Object.entries(races)) {
  test(`a lease keeps its full TTL if ${name}`, async () => {
    const cluster = await setUp()
    await race(cluster)
    assert.ok(cluster.sent.length > 0)
    assert.ok((await cluster.deliver()) >= 600)
  })
}

test('a late message does not lengthen a restarted lease', async () => {
  const cluster = await setUp()
  await cluster.member(1).catchUp()
  await cluster.elect(1)
  await cluster.advance(500_000)
  assert.equal(await cluster.deliver(), 101)
})

test('many leases travel in small messages, four at a time, and a stopping member waits for them', async () => {
  const cluster = await setUp({ count: 10_001 })
  const { promise: response, resolve: respond } = Promise.withResolvers<void>()
  cluster.respond = () => response
  await cluster.elect(1)
  const finished: number[] = []
  for (const ms of [100, 3_000])
    void cluster
      .member(0)
      .transfer.waitUntilSent(ms)
      .then(() => finished.push(ms))
  await cluster.advance(100)
  assert.deepEqual([cluster.sent.length, finished], [4, [100]])
  respond()
  await nextTurn()
  await cluster.advance(100)
  assert.deepEqual(finished, [100, 3_000])
  assert.ok(cluster.sent.every((times) => leaseTimes.encode(times).length <= 32 * 1024))
  await cluster.deliver()
  assert.ok(cluster.log.every(({ id }) => cluster.leader.lessor.remainingMs(id) === 400_000))
})

test('a successor that rejects the call gets no further messages, and delays no stop', async () => {
  const cluster = await setUp({ count: 10_001 })
  cluster.respond = () => Promise.reject(new Error('404'))
  await cluster.elect(1)
  await cluster.member(0).transfer.waitUntilSent(3_000)
  assert.equal(cluster.sent.length, 4)
})

test('a stopping member waits one election timeout for a successor, and only if it has long leases', async () => {
  for (const [ttlSeconds, waitMs] of [
    [60, 0],
    [61, 1_000],
  ] as const) {
    const cluster = await setUp({ ttlSeconds, ageSeconds: 0 })
    cluster.depose()
    const finishedMs = cluster.leader.transfer.waitUntilSent(3_000).then(() => cluster.clock.monotonicMs())
    for (const ms of [0, 500, 500, 2_000]) await cluster.advance(ms)
    assert.equal(await finishedMs, waitMs)
  }
})

test('no order of elections, renewals, grants, restarts and late or repeated messages ends a lease early', async () => {
  const seed = Number(process.env['SEED'] ?? 1)
  const random = new Random(seed)
  const cluster = await setUp({ count: 0 })
  const promisedMs = new Map<bigint, number>()
  let shortened = 0
  for (let step = 0; step < 4_000; step++) {
    const { leader, clock, log, sent } = cluster
    const id = BigInt(random.between(1, 4))
    const at = random.below(3)
    const nowMs = clock.monotonicMs()
    const grant = (): void => {
      const ttlSeconds = random.pick([30, 100, 600, 3_600])
      log.push({ id, ttlSeconds })
      promisedMs.set(id, nowMs + ttlSeconds * 1000)
    }
    const renew = async (): Promise<void> => {
      await leader.catchUp()
      if (!leader.lessor.isExpired(id)) promisedMs.set(id, nowMs + 1000 * (await leader.lessor.renew(id)))
    }
    const deliver = async (): Promise<void> => {
      await leader.catchUp()
      const beforeMs = leader.lessor.remainingMs(id)
      if (sent.length > 0) await leader.transfer.receive(random.pick(sent.slice(-3)))
      if (leader.lessor.remainingMs(id) !== beforeMs) shortened++
      for (const [each, untilMs] of promisedMs)
        if (untilMs > nowMs)
          assert.ok(nowMs + (leader.lessor.remainingMs(each) ?? 0) >= untilMs, `SEED=${seed}, step ${step}`)
    }
    const restart = (): void => {
      if (cluster.member(at) !== leader) cluster.members[at] = cluster.newMember()
      else for (const isPrimary of [false, true]) leader.setPrimary(isPrimary)
    }
    const wait = (): void => clock.advance(random.below(40_000))
    await random.pick([grant, renew, deliver, deliver, restart, wait, () => cluster.elect(at)])()
  }
  assert.ok(shortened > 0, `only ${shortened} leases were shortened`)
})
