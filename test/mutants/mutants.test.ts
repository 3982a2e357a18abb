import assert from 'node:assert/strict'
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { patch, patchedSources, root } from '../support/patch.ts'
import { mutants } from './mutants.ts'
import { runMutant } from './run-mutant.ts'

test('every mutant still applies to the sources, and names a test that exists', () => {
  for (const mutant of mutants) {
    assert.equal(patchedSources([mutant.patch]).size, 1)
    assert.ok(existsSync(join(root, mutant.test)), `${mutant.test} is missing`)
  }
})

test('a harmful patch is killed, a harmless one survives, and a syntax error is rejected', async () => {
  const run = (put: string) =>
    runMutant({ patch: patch('base/fifo.ts', 'this.#items.push(item)', put), test: 'src/base/fifo.test.ts' })
  assert.equal(await run('this.#items.unshift(item)'), 'killed')
  assert.equal(await run('this.#items.push(...[item])'), 'survived')
  await assert.rejects(run('('), /Transform failed/)
})
