/** The short form of the repair scenarios, and their mutants. `sweep.test.ts` is the long form. */
import assert from 'node:assert/strict'
import { after, test } from 'node:test'
import { patchesOf } from '../mutants.ts'
import { Simulator } from '../runner/simulator.ts'
import { mutants } from './mutants.ts'
import { passScenario, planScenario, scenarios, sweepRepair, sweeps } from './scenarios.ts'

const seedsMax = 60
const patches = Object.fromEntries(Object.entries(mutants).map(([name, mutant]) => [name, mutant.patches]))
const worker = new URL('../runner/worker.ts', import.meta.url)
const simulator: Simulator = await Simulator.openWorker(worker, patchesOf(Object.keys(patches), patches))
after(() => simulator[Symbol.dispose]())

for (const [name, scenario] of Object.entries(scenarios)) {
  test(`a member that is damaged ${name} is repaired`, async () => {
    for (let seed = 1; seed <= seedsMax; seed++) if (await passScenario(simulator, scenario, seed)) return
    assert.fail(`no run got as far as ${scenario.reaches}`)
  })
}

test('a repair survives a crash at a sample of its steps', async () => {
  await sweepRepair(simulator, sweeps['a running member'], 13)
})

for (const [mutant, { scenario, violates }] of Object.entries(mutants)) {
  test(`the mutant ${mutant} is detected`, async (t) => {
    const others = new Set<string>()
    for (let seed = 1; seed <= seedsMax; seed++) {
      const { violation } = await simulator.run({ ...planScenario(scenario, seed), mutant })
      if (violation === undefined) continue
      const found = `${violation.rule}: ${violation.detail.split('\n', 1)[0]}`
      others.add(found)
      if (!violates.test(found)) continue
      t.diagnostic(`seed ${seed} breaks ${found}`)
      await passScenario(simulator, scenario, seed)
      return
    }
    assert.fail(`no seed breaks ${violates}. Other violations: ${[...others].join('\n')}`)
  })
}
