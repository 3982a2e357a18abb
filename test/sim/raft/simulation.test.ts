import assert from 'node:assert/strict'
import { test } from 'node:test'
import { compiledPath } from '../../support/compiled.ts'
import { fullFormOnly, isFullForm } from '../../support/full-form.ts'
import { type BrokenEarlyCommitRule, brokenEarlyCommitRules } from '../../support/raft/broken-early-commit-rules.ts'
import { type BrokenRule, brokenRules } from '../../support/raft/broken-rules.ts'
import { defaultSteps, lastLines, runSeed } from './run-seed.ts'
import { runSeeds } from './run-seeds.ts'
import { emptyRunStats, type RunStats } from './run-stats.ts'
import { featuresOf } from './simulation.ts'

const program = compiledPath('test/sim/raft/seed-worker.ts')
/** The test of the events below checks the same invariants for the first 50 seeds. */
const seeds = isFullForm ? 500 : 4
/** Enough seeds to detect each broken rule several times. */
const seedsToNotice = 2_000

test(`${seeds} simulated groups keep every invariant for ${defaultSteps} steps and then recover`, async () => {
  const { runs, failure } = await runSeeds({ program, first: 1, last: seeds, steps: defaultSteps })
  if (failure !== undefined) {
    const { seed, step, what } = failure
    const trace = lastLines(seed, { steps: defaultSteps, broken: undefined }, 40).join('\n')
    assert.fail(`${trace}\nseed ${seed}, step ${step}: ${what}\nagain: npm run sim -- --seed ${seed}`)
  }
  assert.equal(runs, seeds)
})

for (const [rule, meaning] of Object.entries(brokenRules)) {
  test(`the simulation detects when ${meaning}`, { skip: rule !== 'skip-fsync' && fullFormOnly }, async () => {
    const { failure } = await runSeeds({
      program,
      first: 1,
      last: seedsToNotice,
      steps: defaultSteps,
      broken: rule as BrokenRule,
    })
    assert.ok(failure !== undefined, `${seedsToNotice} seeds did not find it`)
  })
}

// The other rules need rarer event sequences. test/raft/fast-safety.test.ts has a scenario for each.
for (const broken of ['fast-small-quorum', 'fast-volatile-slots', 'fast-no-recovery'] as const) {
  test(`the simulation detects the broken rule ${broken}`, { skip: fullFormOnly }, () => {
    const evenSeeds = Array.from({ length: seedsToNotice / 2 }, (_, i) => 2 * (i + 1))
    assert.ok(evenSeeds.some((seed) => runSeed(seed, { steps: defaultSteps, broken }).failure !== undefined))
  })
}

for (const broken of Object.keys(brokenEarlyCommitRules) as BrokenEarlyCommitRule[]) {
  test(`the simulation detects the broken rule ${broken}`, { skip: fullFormOnly }, () => {
    const earlySeeds = Array.from({ length: 4 * seedsToNotice }, (_, i) => i + 1).filter(
      (seed) => featuresOf(seed).earlyCommit,
    )
    assert.ok(earlySeeds.some((seed) => runSeed(seed, { steps: defaultSteps, broken }).failure !== undefined))
  })
}

test('every kind of event occurs often in the runs', () => {
  const runs = 50
  const sum = emptyRunStats()
  for (let seed = 1; seed <= runs; seed++) {
    const { stats, failure } = runSeed(seed, { steps: defaultSteps, broken: undefined })
    assert.equal(failure, undefined, `again: npm run sim -- --seed ${seed}`)
    for (const what of Object.keys(sum) as (keyof RunStats)[]) sum[what] += stats[what]
  }
  const rare = Object.entries(sum).filter(([, count]) => count < runs / 2)
  assert.deepEqual(rare, [])
})

test('a seed replays with an identical trace', () => {
  const trace = (): string[] => {
    const lines: string[] = []
    const { failure } = runSeed(7, { steps: 500, broken: undefined, trace: (line) => lines.push(line) })
    assert.equal(failure, undefined)
    return lines
  }
  const lines = trace()
  assert.ok(lines.length > 500, 'the trace lists the events')
  assert.deepEqual(trace(), lines)
})
