import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { test } from 'node:test'
import { resultsVariable, sectionGroups, selectSections } from './sections.ts'

test('a section runs once, even if its group is named too', () => {
  const names = [...selectSections(['repair', 'long']).keys()]
  assert.equal(names[0], 'repair')
  assert.deepEqual(names.toSorted(), Object.keys(sectionGroups['long'] ?? {}).toSorted())
})

test('an unknown name is rejected', () => {
  assert.throws(() => selectSections(['main', 'constructor']), /got "constructor"/)
})

test('the benchmark page gives the flags of each main section', () => {
  const page = readFileSync(new URL('../../../docs/reference/benchmarks.md', import.meta.url), 'utf8')
  const commands = [...selectSections(['main']).values()].flat().filter((command) => !command.includes(resultsVariable))
  const missing = commands.filter((command) => !page.includes(`${command.replace('bench -- go-client ', '')}\``))
  assert.deepEqual(missing, [])
})
