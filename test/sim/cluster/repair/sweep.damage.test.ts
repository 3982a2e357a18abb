/** The long form of the repair scenarios: a crash at every step, and more seeds. */
import { after, test } from 'node:test'
import { Simulator } from '../runner/simulator.ts'
import { reachScenario, scenarios, sweepRepair, sweeps } from './scenarios.ts'

const seeds = 4
const simulator = await Simulator.open()
after(() => simulator[Symbol.dispose]())

for (const [name, scenario] of Object.entries(sweeps)) {
  test(`the repair of ${name} survives a kill and a power failure at every step`, async (t) => {
    t.diagnostic(`${await sweepRepair(simulator, scenario)} crashes`)
  })
}

for (const [name, scenario] of Object.entries(scenarios)) {
  test(`a member that is damaged ${name} is repaired with ${seeds} seeds`, async () => {
    await reachScenario(simulator, scenario, seeds)
  })
}
