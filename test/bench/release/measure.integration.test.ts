import assert from 'node:assert/strict'
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { testDirectory } from '../../support/temporary-directory.ts'
import { type Ending, measureSection } from './measure.ts'
import { readResults } from './results.ts'
import type { Section } from './sections.ts'

/** Prints two tables, of which one is interim, and exits with the given code. With `hang`, it waits for a signal. */
const benchmark = `
import { Table } from '${new URL('../figures.ts', import.meta.url)}'
const columns = [{ title: 'figure', width: 8 }]
new Table('One pair', columns, { isInterim: true }).row(['1'])
new Table('Medians', columns).row(['2'])
console.log('done')
if (process.argv[2] === 'hang') setInterval(() => {}, 1000)
else process.exitCode = Number(process.argv[2])`
const tables = [{ heading: 'Medians', titles: ['figure'], rows: [['2']] }]

async function measure(t: TestContext, section: Pick<Section, 'commands' | 'hasChecks'>) {
  const directory = testDirectory(t)
  writeFileSync(join(directory, 'bench.mjs'), benchmark)
  const scripts = { bench: 'exec node bench.mjs', silent: 'true' }
  writeFileSync(join(directory, 'package.json'), JSON.stringify({ scripts }))
  const interruption = new AbortController()
  const ending: Ending = await measureSection('section', section, {
    root: directory,
    directory,
    origin: { version: '1.2.3', commit: 'abc', node: '26.1.0', machine: '2 cores' },
    signal: interruption.signal,
    print: (output) => {
      if (section.commands.includes('bench -- hang') && output.includes('done')) interruption.abort()
    },
  })
  return { ending, directory, read: (name: string): string => readFileSync(join(directory, name), 'utf8') }
}

test('a section keeps all of its output, and only its final tables', async (t) => {
  const { ending, directory, read } = await measure(t, { commands: ['bench -- 0'] })
  assert.equal(ending, 'measured')
  assert.match(read('section.txt'), /One pair[\s\S]*Medians/)
  assert.deepEqual(readResults(directory).get('section')?.tables, tables)
})

test('a failed check does not lose the figures', async (t) => {
  const { ending, read } = await measure(t, { commands: ['bench -- 1', 'silent'], hasChecks: true })
  assert.equal(ending, 'finding')
  assert.deepEqual(JSON.parse(read('section.json')).tables, tables)
})

for (const [what, command, partialTables] of [
  ['fails', 'bench -- 1', tables],
  ['is interrupted', 'bench -- hang', tables],
  ['prints no table', 'silent', []],
] as const) {
  test(`a section that ${what} has only a partial result`, async (t) => {
    const { ending, directory, read } = await measure(t, { commands: [command] })
    assert.equal(ending, 'failed')
    assert.ok(!existsSync(join(directory, 'section.json')))
    assert.deepEqual(JSON.parse(read('section.json.partial')).tables, partialTables)
  })
}
