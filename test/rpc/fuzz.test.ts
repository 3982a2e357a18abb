import test from 'node:test'
import { isFullForm } from '../support/full-form.ts'
import { fuzzOnce } from '../support/rpc/fuzz.ts'

const conversations = isFullForm ? 5_000 : 1_000

test('corrupted conversations cause no exceptions and no leaks', () => {
  for (let seed = 1; seed <= conversations; seed++) {
    try {
      fuzzOnce(seed)
    } catch (cause) {
      throw new Error(`again with: npm run fuzz -- --seed ${seed}`, { cause })
    }
  }
})
