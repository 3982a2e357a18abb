import assert from 'node:assert/strict'
import { test } from 'node:test'
import { fullFormOnly } from '../../../support/full-form.ts'
import { hasGo } from '../../../support/install.ts'
import { buildGenerators } from '../../../support/load-generators.ts'
import { libraries } from './libraries.ts'
import { lossesOf } from './outcome.ts'
import { runSituation } from './run-situation.ts'
import { diskPause } from './situations.ts'

const skip = process.platform === 'linux' && hasGo() ? false : 'the comparison needs Linux and Go'

test('no client loses a watch, a lease or a lock in a disk pause of four seconds', {
  skip: fullFormOnly || skip,
}, async ({ signal }) => {
  buildGenerators()
  const { experiences } = await runSituation(
    { name: 'build', build: {} },
    { fault: diskPause, seconds: 4 },
    { libraries: libraries.filter(({ installation }) => installation === undefined), patroni: [], signal },
  )
  assert.equal(experiences.filter(({ fates }) => 'watch' in fates).length, 9)
  const losses = experiences.flatMap((seen) =>
    lossesOf(seen).map(([name, { reason }]) => `${seen.client}, ${seen.connection}: ${name}: ${reason}`),
  )
  assert.deepEqual(losses, [])
})
