/** `npm run tools -- generators`: builds the programs of `test/bench/go` ahead of the tests that run them. */
import { buildGenerators } from '../support/load-generators.ts'

buildGenerators()
