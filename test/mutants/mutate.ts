import { type Patch, patch } from '../support/patch.ts'

export interface Mutant {
  readonly name: string
  readonly patch: Patch
  /** The test file that must fail, relative to the project root. */
  readonly test: string
}

type Faults = Readonly<Record<string, readonly [find: string, put: string]>>

/** @param test by default, the test next to the file */
export function mutate(file: string, faults: Faults, test = `src/${file.replace(/\.ts$/, '.test.ts')}`): Mutant[] {
  return Object.entries(faults).map(([fault, [find, put]]) => ({
    name: `${file}: ${fault}`,
    patch: patch(file, find, put),
    test,
  }))
}
