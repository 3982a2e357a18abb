/** The short form of the repair scenarios. `mutants.damage.test.ts` and `sweep.damage.test.ts` are the long form. */
import assert from 'node:assert/strict'
import { after, test } from 'node:test'
import { patchedSources } from '../../../support/patch.ts'
import { Simulator } from '../runner/simulator.ts'
import { mutants } from './mutants.ts'
import { reachScenario, scenarios } from './scenarios.ts'

const simulator = await Simulator.open()
after(() => simulator[Symbol.dispose]())

for (const name of ['while the third member is down', 'under writes', 'in a region of three'] as const) {
  test(`a member that is damaged ${name} is repaired`, () => reachScenario(simulator, scenarios[name]))
}

test('every mutant of a repair still applies to the sources', () => {
  for (const { patches } of Object.values(mutants)) assert.ok(patchedSources(patches).size > 0)
})
