import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { test } from 'node:test'
import { compiledPath } from '../support/compiled.ts'

const cases: readonly [command: string, status: number, output: RegExp][] = [
  ['main.ts --help', 0, /--seed SEED/],
  ['main.ts --whole --seed 17 --only 999', 2, /^--only: seed 17 has the faults 1 to \d+, got 999$/m],
  ['main.ts --whole --mutants --seed 2', 2, /^--seed runs one mutant/],
  ['regions/sim-cli.ts --seed 3', 2, /Unknown option '--seed'.*--from SEED --seeds 1/s],
]
for (const [command, status, output] of cases) {
  test(`${command} explains the flags and exits with ${status}`, () => {
    const [script, ...args] = command.split(' ')
    const result = spawnSync(process.execPath, [compiledPath(`test/sim/${script}`), ...args], { encoding: 'utf8' })
    assert.match(result.stdout + result.stderr, output)
    assert.equal(result.status, status)
  })
}
