import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { test } from 'node:test'
import { benchmarkPage } from '../../../scripts/benchmark-page.ts'
import type { RecordedTable } from '../../support/recorded-tables.ts'
import { readResults } from './results.ts'
import { allSections, sectionGroups, selectSections } from './sections.ts'

const read = (path: string): string => readFileSync(new URL(`../../../${path}`, import.meta.url), 'utf8')

function pageWith(section: string, table: RecordedTable): string {
  const origin = { version: '1.2.3', commit: 'abc', node: '26.1.0', machine: '2 cores' }
  return benchmarkPage(new Map([[section, { ...origin, commands: ['bench -- x'], seconds: 1, tables: [table] }]]))
}

test('a section runs once, even if its group is named too', () => {
  const names = [...selectSections(['damage', 'long']).keys()]
  assert.equal(names[0], 'damage')
  assert.deepEqual(names.toSorted(), Object.keys(sectionGroups['long'] ?? {}).toSorted())
})

test('an unknown name is rejected', () => {
  assert.throws(() => selectSections(['main', 'constructor']), /got "constructor"/)
})

test('docs/reference/benchmark-results.md is up to date (npm run generate -- docs)', () => {
  assert.equal(read('docs/reference/benchmark-results.md'), benchmarkPage())
})

test('every published result belongs to a section, and is from the supported major version of Node.js', () => {
  const major = (version: string): string | undefined => /\d+/.exec(version)?.[0]
  const supported = major(JSON.parse(read('package.json')).engines.node)
  for (const [name, { node }] of readResults()) {
    assert.ok(allSections.has(name), `${name} is not a section`)
    assert.equal(major(node), supported, `measure again: npm run bench -- release --only ${name}`)
  }
})

test('the page has only the measured sections, with their origin and without diagnostic rows', () => {
  const page = pageWith('leases', {
    heading: 'Medians',
    titles: ['', 'keelson', 'etcd', 'ratio', 'lowest', 'highest'],
    rows: [
      ['warm renewals/s', '10', '20', '0.50', '0.40', '0.60'],
      ['longest sync, at most, ms', '1', '1', '1.00', '1.00', '1.00'],
      ['p99, us', '3', '-', '-', '-', '-'],
      ['failed requests, total', '0', '1'],
    ],
  })
  assert.deepEqual(page.match(/^## .*/gm), ['## Node leases and bulk loads'])
  assert.match(page, /^npm run bench -- x\n```\n\nMeasured with Keelson 1\.2\.3 on Node\.js 26\.1\.0, on 2 cores\.$/m)
  assert.deepEqual(page.match(/^\|.*/gm), [
    '|  | Keelson | etcd | Ratio |',
    '|---|---|---|---|',
    '| Warm renewals a second | 10 | 20 | 0.50 (0.40 to 0.60) |',
    '| p99 (µs) | 3 | - | - |',
    '| Failed requests, total | 0 | 1 |  |',
  ])
})

test('the page sorts the rows of concurrent runs, and leaves out the rows that a section names', () => {
  const rowsOf = (section: string, ...cells: string[]) =>
    pageWith(section, { heading: '', titles: [''], rows: cells.map((cell) => [cell]) }).match(/(?<=^\| )\w.*(?= \|)/gm)
  assert.deepEqual(rowsOf('outages', 'b', 'a'), ['A', 'B'])
  assert.deepEqual(rowsOf('costs', 'b', 'default: requests', 'a'), ['B', 'A'])
})
