import assert from 'node:assert/strict'
import { test } from 'node:test'
import { hasGo } from '../../support/install.ts'
import { testDirectory } from '../../support/temporary-directory.ts'
import { casesPerSeed, compareWithGo } from './compare-with-go.ts'
import { buildGoVerifier } from './go-verifier.ts'

const skip = hasGo() ? false : 'Go is not installed'

test('no mutated chain that Go rejects is accepted, and every one gets a verdict', { skip }, (t) => {
  const verifyInGo = buildGoVerifier(testDirectory(t))
  for (const seed of [1, 2]) {
    const { acceptedByBoth, findings } = compareWithGo(verifyInGo, seed)
    assert.deepEqual(findings, [], `repeat with: npm run fuzz -- certificates --seed ${seed} --minutes 0`)
    assert.ok(acceptedByBoth > casesPerSeed / 10, 'enough chains pass every check')
  }
})
