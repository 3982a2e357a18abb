/** The short form of the replica simulation. `npm run sim -- replica --sweep` runs the whole sweep. */
import assert from 'node:assert/strict'
import { after, test } from 'node:test'
import { fullFormOnly, isFullForm } from '../../support/full-form.ts'
import { Simulator } from '../cluster/runner/simulator.ts'
import { mutants } from './mutants.ts'
import { generatePlan, type ScenarioName, scenarioNames } from './plan.ts'
import { findKillingRun, formatReport, openSimulator, planSweep } from './search.ts'
import type { Outcome, RunRequest } from './worker.ts'

const simulator = await openSimulator(Object.keys(mutants))
after(() => simulator[Symbol.dispose]())

/** Coprime with the number of faults per call, so that the sample moves through both the steps and the faults. */
const sampleStride = isFullForm ? 59 : 239
const mainScenarios: readonly ScenarioName[] = ['promote', 'source-lost', 'demote', 'restore-unnoticed']

async function pass(request: RunRequest): Promise<Outcome> {
  const outcome = await simulator.run(request)
  assert.equal(outcome.violation, undefined, formatReport(outcome))
  return outcome
}

for (const scenario of scenarioNames) {
  test(`the scenario ${scenario} keeps the guarantees without faults, and in a sample of its sweep`, {
    skip: !mainScenarios.includes(scenario) && fullFormOnly,
  }, async () => {
    const plans = await planSweep(simulator, { seed: 1, scenario })
    assert.ok(plans.length > 1, 'the scenario has no steps')
    for (const plan of plans.filter((_, i) => i % sampleStride === 0)) {
      const { eventCounts } = await pass(plan)
      assert.equal(eventCounts['faults'] ?? 0, plan.faults.length, 'the run did not reach the step of its fault')
    }
  })
}

test('a replica keeps the guarantees under several random faults', async () => {
  for (let seed = 1; seed <= (isFullForm ? 10 : 1); seed++) await pass(generatePlan(seed))
})

// One mutant shows that the checks can fail. The nightly stage `mutants` runs all of them.
for (const mutant of Object.keys(mutants).slice(0, 1)) {
  test(`the mutant ${mutant} is detected`, async () => {
    assert.notEqual(await findKillingRun(simulator, mutant), undefined)
  })
}

test('a seed runs identically in another process and with tracing', async () => {
  const plan = generatePlan(2, 'demote')
  const { fingerprint } = await pass(plan)
  simulator.restart()
  assert.equal((await pass({ ...plan, verbose: true })).fingerprint, fingerprint)
})

test('a seed runs identically when it takes longer than the timeouts of the HTTP server', {
  skip: fullFormOnly,
}, async () => {
  const patches = ['headersTimeoutMs', 'connectionsCheckMs'].map((name) => ({
    file: 'src/consensus/peer/peer-server.ts',
    find: `const ${name} = `,
    put: `const ${name} = 1 // `,
  }))
  using impatient = await Simulator.openWorker<RunRequest, Outcome>(new URL('worker.ts', import.meta.url), patches)
  const plan = generatePlan(2, 'demote')
  assert.equal((await impatient.run(plan)).fingerprint, (await pass(plan)).fingerprint)
})
