/** A random plan seldom compacts between a member's checkpoint and its next start, so these plans do it in every round. */
import assert from 'node:assert/strict'
import { after, test } from 'node:test'
import { fullFormOnly } from '../../support/full-form.ts'
import { plainProfile } from './directed-plans.ts'
import type { Plan } from './plan.ts'
import { formatRunReport } from './runner/report.ts'
import { Simulator } from './runner/simulator.ts'

const simulator = await Simulator.open([])
after(() => simulator[Symbol.dispose]())

const roundMs = 7_000

function planOf(seed: number): Plan {
  const faults = [0, 1, 2, 3].flatMap((round) => {
    const compactMs = round * roundMs + 4_000
    // The crash comes during the compaction, or after it.
    const crashMs = compactMs + 10 * 4 ** ((seed + round) % 4)
    return [
      { name: 'restart', atMs: round * roundMs + 2_000 },
      { name: 'compact', atMs: compactMs },
      { name: 'crashAll', atMs: crashMs },
    ] as const
  })
  const config = { ...plainProfile.config, compactionBatchLimit: 3 }
  return {
    seed,
    profile: {
      ...plainProfile,
      engine: 'journaled',
      provesCounts: seed % 2 === 1,
      workloads: ['keys', 'leases'],
      config,
    },
    faults: faults.map((fault, i) => ({ ...fault, number: i + 1, forMs: 100, seed: 100 * seed + i })),
  }
}

test("members start from a checkpoint's journal after power failures during and after compactions", {
  skip: fullFormOnly,
}, async () => {
  let replays = 0
  for (let seed = 1; seed <= 30 || replays === 0; seed++) {
    assert.ok(seed <= 30, 'no start has replayed a journal')
    const outcome = await simulator.run({ seed, plan: planOf(seed) })
    assert.equal(outcome.violation, undefined, formatRunReport(outcome))
    assert.equal(outcome.eventCounts['checkpoints unusable'], undefined, `seed ${seed}`)
    assert.equal(outcome.eventCounts['starts without a count'] !== undefined, seed % 2 === 1, `seed ${seed}`)
    replays += outcome.eventCounts['checkpoint journals replayed'] ?? 0
  }
})
