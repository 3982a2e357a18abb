/**
 * What the simulation has found. A seed names another run after any change to a member, so each finding is kept as the faults that
 * lead to it, repeated often enough that the timing does not matter.
 */
import assert from 'node:assert/strict'
import { after, test } from 'node:test'
import type { FaultName } from './faults.ts'
import type { Profile } from './plan.ts'
import { storyOf } from './runner/report.ts'
import { Simulator } from './runner/simulator.ts'

interface Finding {
  readonly name: string
  readonly profile?: Partial<Profile>
  /** They strike in turns. */
  readonly faults: readonly FaultName[]
  readonly everyMs: number
  readonly forMs: number
  readonly times: number
  /** For faults that can strike only once in a run. */
  readonly runs?: number
}

const findings: readonly Finding[] = [
  {
    name: 'a leader that is behind does not say that a living lease is gone',
    faults: ['slowDisk', 'moveLeader'],
    everyMs: 1_500,
    forMs: 2_500,
    times: 30,
  },
  {
    name: 'a leader that was replaced promises a lease no more time than its successor gives',
    faults: ['deafenWhileHandingOver'],
    everyMs: 2_700,
    forMs: 2_200,
    times: 30,
  },
  {
    name: 'the last voter goes on if it crashes as the other one is removed',
    profile: { members: 2, thinkMs: 10_000, config: { strictReconfigCheck: false } },
    faults: ['crashAfterRemoval'],
    everyMs: 4_000,
    forMs: 3_000,
    times: 1,
    runs: 10,
  },
  {
    name: 'a member that reached a later term unheard comes back',
    profile: { thinkMs: 10_000, config: { preVote: true } },
    faults: ['muteSuccessor'],
    everyMs: 3_000,
    forMs: 2_000,
    times: 1,
    runs: 5,
  },
  {
    name: 'a member that lost power while it received a state soon gets another',
    profile: { thinkMs: 10_000, config: { snapshotCount: 5, snapshotCatchupEntries: 1 } },
    faults: ['crashInTransfer'],
    everyMs: 29_000,
    forMs: 4_000,
    times: 1,
    runs: 10,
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

const simulator = await Simulator.open()
after(() => simulator[Symbol.dispose]())

for (const { name, profile, faults, everyMs, forMs, times, runs = 1 } of findings) {
  test(name, async () => {
    const names = Array.from({ length: times / faults.length }, () => faults).flat()
    for (let seed = 1; seed <= runs; seed++) {
      const planned = names.map((fault, i) => ({
        number: i + 1,
        name: fault,
        atMs: (i + 1) * everyMs,
        forMs,
        seed: seed + i,
      }))
      const outcome = await simulator.run({ seed, plan: { profile: { ...plain, ...profile }, faults: planned } })
      assert.equal(outcome.violation, undefined, storyOf(outcome))
    }
  })
}
