/**
 * Regression tests for bugs that the simulation found. Any change to a member changes what a seed does, so each bug is
 * stored as the faults that trigger it and a mutant that reintroduces it. The test searches for a seed that fails with
 * the mutant, and requires it to pass without.
 */
import assert from 'node:assert/strict'
import { after, test } from 'node:test'
import { fullFormOnly } from '../../support/full-form.ts'
import { directedPlan, plainProfile } from './directed-plans.ts'
import { formatRunLog } from './runner/report.ts'
import { Simulator } from './runner/simulator.ts'

/** The correct behavior, by mutant. */
const findings = {
  'time-to-live-from-old-state': 'a lagging leader does not report a live lease as gone',
  'replaced-leader-renews': 'a replaced leader promises no more lease time than its successor grants',
  'removal-applied-before-sync': 'the last voter persists the removal of the other before that one exits',
  'removed-member-leaves-at-once': 'the last voter recovers if it crashes while the other is being removed',
  'later-term-told-once': 'a member that reached a later term while muted rejoins',
  'dead-transfer-is-waited-for': 'a member that lost power while receiving a snapshot soon gets another',
  'dns-result-kept-for-ever': 'members follow a peer whose name points to a new address',
  'full-disk-is-permanent': 'a single member accepts writes again after its disk was full',
  'forced-cluster-drops-its-tail':
    'a forced new cluster keeps the writes that its member does not know to be committed',
}

const shortFormFindings = new Set(['full-disk-is-permanent', 'forced-cluster-drops-its-tail'])
const seedsMax = 500

const simulator = await Simulator.open(Object.keys(findings))
after(() => simulator[Symbol.dispose]())

for (const [mutant, name] of Object.entries(findings)) {
  test(name, { skip: !shortFormFindings.has(mutant) && fullFormOnly }, async (t) => {
    for (let seed = 1; seed <= seedsMax; seed++) {
      const plan = directedPlan(mutant, seed)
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
test('a new member that gets a stale member list exits, and joins after a restart', {
  skip: fullFormOnly,
}, async () => {
  const profile = { ...plainProfile, members: 5, workloads: [], config: { strictReconfigCheck: false } }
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
