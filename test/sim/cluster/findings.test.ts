/**
 * Regression tests for bugs that the simulation found. Any change to a member changes what a seed does, so each bug is
 * stored as the faults that trigger it and a mutant that reintroduces it. The test searches for a seed that fails with
 * the mutant, and requires it to pass without.
 */
import assert from 'node:assert/strict'
import { after, test } from 'node:test'
import type { FaultName } from './faults.ts'
import type { Profile } from './plan.ts'
import { formatRunLog } from './runner/report.ts'
import { Simulator } from './runner/simulator.ts'

interface Finding {
  readonly name: string
  readonly mutant: string
  readonly profile?: Partial<Profile>
  /** Injected in rotation. */
  readonly faults: readonly FaultName[]
  readonly everyMs: number
  readonly forMs: number
  readonly times: number
}

const findings: readonly Finding[] = [
  {
    name: 'a lagging leader does not report a live lease as gone',
    mutant: 'time-to-live-from-old-state',
    faults: ['slowDisk', 'moveLeader'],
    everyMs: 1_500,
    forMs: 2_500,
    times: 30,
  },
  {
    name: 'a replaced leader promises no more lease time than its successor grants',
    mutant: 'replaced-leader-renews',
    faults: ['deafenWhileHandingOver'],
    everyMs: 2_700,
    forMs: 2_200,
    times: 30,
  },
  {
    name: 'the last voter persists the removal of the other before that one exits',
    mutant: 'removal-applied-before-sync',
    profile: { members: 2, syncMs: 40, workloads: [], config: { strictReconfigCheck: false } },
    faults: ['crashAfterRemoval'],
    everyMs: 4_000,
    forMs: 3_000,
    times: 1,
  },
  {
    // Seed 1022 at 52b1b85.
    name: 'the last voter recovers if it crashes while the other is being removed',
    mutant: 'removed-member-leaves-at-once',
    profile: { members: 2, thinkMs: 10_000, config: { strictReconfigCheck: false } },
    faults: ['crashAfterRemoval'],
    everyMs: 4_000,
    forMs: 3_000,
    times: 1,
  },
  {
    // Seed 2100639 at 86b8bc6.
    name: 'a member that reached a later term while muted rejoins',
    mutant: 'later-term-told-once',
    profile: { thinkMs: 10_000, config: { preVote: true } },
    faults: ['muteSuccessor'],
    everyMs: 3_000,
    forMs: 2_000,
    times: 1,
  },
  {
    // Seed 2100394 at 86b8bc6.
    name: 'a member that lost power while receiving a snapshot soon gets another',
    mutant: 'dead-transfer-is-waited-for',
    profile: { thinkMs: 10_000, config: { snapshotCount: 5, snapshotCatchupEntries: 1 } },
    faults: ['crashInTransfer'],
    everyMs: 29_000,
    forMs: 4_000,
    times: 1,
  },
  {
    name: 'members follow a peer whose name points to a new address',
    mutant: 'dns-result-kept-for-ever',
    profile: { thinkMs: 10_000 },
    faults: ['changeAddress'],
    everyMs: 5_000,
    forMs: 2_000,
    times: 1,
  },
  {
    name: 'a single member accepts writes again after its disk was full',
    mutant: 'full-disk-is-permanent',
    profile: { members: 1 },
    faults: ['fillDisk'],
    everyMs: 5_000,
    forMs: 4_000,
    times: 1,
  },
]

const plain: Profile = {
  members: 3,
  engine: 'journaled',
  latencyMs: 1,
  syncMs: 2,
  thinkMs: 1_000,
  stretch: 1,
  smallQueues: false,
  workloads: ['keys', 'churn', 'leases', 'locks', 'explorer'],
  fastPath: 0,
  wal: { segmentBytes: 32_768, preparedBytes: 0 },
  config: {},
}

const seedsMax = 500

const simulator = await Simulator.open(findings.map(({ mutant }) => mutant))
after(() => simulator[Symbol.dispose]())

for (const { name, mutant, profile, faults, everyMs, forMs, times } of findings) {
  test(name, async (t) => {
    const names = Array.from({ length: times / faults.length }, () => faults).flat()
    for (let seed = 1; seed <= seedsMax; seed++) {
      const planned = names.map((fault, i) => ({
        number: i + 1,
        name: fault,
        atMs: (i + 1) * everyMs,
        forMs,
        seed: seed + i,
      }))
      const plan = { profile: { ...plain, ...profile }, faults: planned }
      if ((await simulator.run({ seed, plan, mutant })).violation === undefined) continue
      t.diagnostic(`seed ${seed} fails with ${mutant}`)
      const outcome = await simulator.run({ seed, plan })
      assert.equal(outcome.violation, undefined, formatRunLog(outcome))
      return
    }
    assert.fail(`these faults no longer bring out ${mutant}`)
  })
}

// A stale peer still lists a removed member in place of the new one. The lists have the same length but different URLs,
// so the new member resolves them before it reports the mismatch.
test('a new member that gets a stale member list exits, and joins after a restart', async () => {
  const profile = { ...plain, members: 5, workloads: [], config: { strictReconfigCheck: false } }
  const faults = ['isolate', 'removeMember', 'addVoter'] as const
  for (let seed = 1; seed <= seedsMax; seed++) {
    const planned = faults.map((name, i) => ({
      number: i + 1,
      name,
      atMs: (i + 1) * 3_000,
      forMs: 9_000,
      seed: seed + i,
    }))
    const outcome = await simulator.run({ seed, plan: { profile, faults: planned } })
    const log = formatRunLog(outcome)
    assert.equal(outcome.violation, undefined, log)
    if (/m6 gives up: .*no match.*m6 serves clients/s.test(log)) return
  }
  assert.fail('no new member got a stale member list')
})
