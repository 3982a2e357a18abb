import { globSync } from 'node:fs'
import { type Patch, patch, root } from '../support/patch.ts'

export interface Mutant {
  readonly name: string
  readonly patch: Patch
  /** The test file that must fail, relative to the project root. */
  readonly test: string
}

type Faults = Readonly<Record<string, readonly [find: string, put: string]>>

/** The test next to a file of `src`, whose name may include its stage. */
export function findOwnTest(file: string): string {
  const stem = `src/${file.replace(/\.ts$/, '')}`
  return globSync(`${stem}.{integration,e2e}.test.ts`, { cwd: root })[0] ?? `${stem}.test.ts`
}

/** @param test by default, the test next to the file */
export function mutate(file: string, faults: Faults, test = findOwnTest(file)): Mutant[] {
  return Object.entries(faults).map(([fault, [find, put]]) => ({
    name: `${file}: ${fault}`,
    patch: patch(file, find, put),
    test,
  }))
}
