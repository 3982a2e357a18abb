/** Each injected bug must break its invariant of a repair. */
import assert from 'node:assert/strict'
import { after, test } from 'node:test'
import { patchesOf } from '../mutants.ts'
import { Simulator } from '../runner/simulator.ts'
import { mutants } from './mutants.ts'
import { passScenario, planScenario, seedsMax } from './scenarios.ts'

const patches = Object.fromEntries(Object.entries(mutants).map(([name, mutant]) => [name, mutant.patches]))
const worker = new URL('../runner/worker.ts', import.meta.url)
const simulator: Simulator = await Simulator.openWorker(worker, patchesOf(Object.keys(patches), patches))
after(() => simulator[Symbol.dispose]())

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
