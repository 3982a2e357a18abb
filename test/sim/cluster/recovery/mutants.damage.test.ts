import assert from 'node:assert/strict'
import { after, test } from 'node:test'
import { passingFaultsOf } from '../../../support/fault-schedule.ts'
import { patchesOf } from '../mutants.ts'
import { openRecoverySimulator } from './check-seed.ts'
import { mutants } from './mutants.ts'

const seeds = Array.from({ length: 600 }, (_, i) => i + 1)
const patches = Object.fromEntries(Object.entries(mutants).map(([name, { patch }]) => [name, [patch]]))
const simulator = await openRecoverySimulator(patchesOf(Object.keys(patches), patches))
after(() => simulator[Symbol.dispose]())

for (const [mutant, { foundBy }] of Object.entries(mutants)) {
  test(`the mutant ${mutant} breaks the tenth rule`, async (t) => {
    for (const seed of seeds.filter((each) => passingFaultsOf(each).join() === foundBy)) {
      const { violation } = await simulator.run({ seed, autoRepair: true, mutant })
      if (!violation?.rule.startsWith('once the faults have ended')) continue
      t.diagnostic(`found by seed ${seed}`)
      assert.equal((await simulator.run({ seed, autoRepair: true })).violation, undefined)
      return
    }
    assert.fail('no seed finds it')
  })
}
