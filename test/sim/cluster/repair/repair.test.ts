/** The short form of the repair scenarios. `mutants.test.ts` and `sweep.test.ts` are the long form. */
import { after, test } from 'node:test'
import { Simulator } from '../runner/simulator.ts'
import { reachScenario, scenarios } from './scenarios.ts'

const simulator = await Simulator.open()
after(() => simulator[Symbol.dispose]())

for (const name of ['while the third member is down', 'in a region of three'] as const) {
  test(`a member that is damaged ${name} is repaired`, () => reachScenario(simulator, scenarios[name]))
}
