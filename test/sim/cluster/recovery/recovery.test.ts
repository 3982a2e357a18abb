/** The short form of the recovery runs. `sweep.damage.test.ts` is the long form. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { drawSchedule, faultKinds, passingFaultKinds, passingFaultsOf } from '../../../support/fault-schedule.ts'
import { fullFormOnly, isFullForm } from '../../../support/full-form.ts'
import { patchedSources } from '../../../support/patch.ts'
import { Totals } from '../runner/report.ts'
import { checkSeed, formatVerdict, openRecoverySimulator } from './check-seed.ts'
import { mutants } from './mutants.ts'

/** A seed's schedule does not depend on the member's code. */
const seeds = isFullForm ? [7, 11, 13, 20, 22, 24, 40, 43, 200] : [11, 13, 20, 24, 40]
/** The short form checks the schedules of these seeds, but does not run them. */
const slowSeeds = new Set([13, 20, 24])

test('the fixed seeds draw every fault, both cluster sizes, the fast path and C-Raft', () => {
  const schedules = seeds.map(drawSchedule)
  assert.deepEqual(new Set(schedules.flatMap(({ faults }) => faults.map(({ kind }) => kind))), new Set(faultKinds))
  assert.deepEqual(new Set(seeds.flatMap(passingFaultsOf)), new Set(passingFaultKinds))
  assert.deepEqual(new Set(schedules.map(({ profile }) => profile.members)), new Set([3, 5]))
  assert.ok(schedules.some(({ profile }) => profile.fastPath === 1))
  assert.ok(schedules.some(({ profile }) => profile.regions !== undefined))
})

test('under up to three faults, repairs do no worse than --auto-repair=false, and the cluster comes back', async (t) => {
  using simulator = await openRecoverySimulator()
  const totals = new Totals()
  for (const seed of seeds) {
    await t.test(`seed ${seed}`, { skip: slowSeeds.has(seed) && fullFormOnly }, async () => {
      const verdict = await checkSeed(simulator, { seed })
      totals.add(verdict.on)
      assert.equal(verdict.violation, undefined, formatVerdict(verdict))
    })
  }
  const events = [
    ...passingFaultKinds.map((kind) => `runs with ${kind}`),
    'members that open halted',
    'comebacks',
    'recoveries from rows',
    'recoveries from state',
    'scrubs that report bad rows',
    'scrubs that replace a segment',
  ]
  await t.test('the runs reach every kind of recovery', { skip: fullFormOnly }, () => {
    for (const event of events) assert.ok(event in totals.eventCounts, `no run got as far as ${event}: ${totals}`)
  })
})

test('every mutant of the tenth rule still applies to the sources', () => {
  for (const { patch } of Object.values(mutants)) assert.equal(patchedSources([patch]).size, 1)
})
