/** The short form of the rollback runs. `sweep.long.test.ts` is the long form. */
import assert from 'node:assert/strict'
import { after, test } from 'node:test'
import { fullFormOnly, isFullForm } from '../../../support/full-form.ts'
import { patch } from '../../../support/patch.ts'
import { patchesOf } from '../mutants.ts'
import { formatRunLog } from '../runner/report.ts'
import { Simulator } from '../runner/simulator.ts'

const mutant = 'histories-always-agree'
const find = 'difference === undefined ?'
const patches = {
  [mutant]: [
    patch('server/member/history/comparison.ts', find, `BROKEN || ${find}`),
    patch('server/member/history/start-check.ts', 'if (doubt.action', 'if (BROKEN || doubt.action'),
  ],
}
const worker = new URL('worker.ts', import.meta.url)
const simulator: Simulator = await Simulator.openWorker(worker, patchesOf([mutant], patches))
after(() => simulator[Symbol.dispose]())

test('the members that serve after a rollback are equal', async () => {
  for (let seed = 1; seed <= (isFullForm ? 3 : 1); seed++) {
    const outcome = await simulator.run({ seed })
    assert.equal(outcome.violation, undefined, formatRunLog(outcome))
  }
})

test('after a rollback that terms do not reveal, only the comparison keeps the serving members equal', {
  skip: fullFormOnly,
}, async () => {
  for (let seed = 1; seed <= 200; seed++) {
    const outcome = await simulator.run({ seed })
    assert.equal(outcome.violation, undefined, formatRunLog(outcome))
    if (!('differences found' in outcome.eventCounts)) continue
    if ((await simulator.run({ seed, mutant })).violation?.rule === 'members that serve agree') return
  }
  assert.fail('no run needed the comparison')
})
