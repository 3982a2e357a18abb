import assert from 'node:assert/strict'
import { test } from 'node:test'
import { formatTable } from './table.ts'

test('headers are centred, cells are right-aligned, and columns fit their widest cell', () => {
  const table = formatTable({
    headers: ['Id', 'Is Learner'],
    rows: [
      ['8e9e05c52164694d', 'false'],
      ['1', 'true'],
    ],
  })
  assert.equal(
    table,
    [
      '┌──────────────────┬────────────┐',
      '│        ID        │ IS LEARNER │',
      '├──────────────────┼────────────┤',
      '│ 8e9e05c52164694d │      false │',
      '│                1 │       true │',
      '└──────────────────┴────────────┘',
      '',
    ].join('\n'),
  )
})

test('a table without rows has only the bottom border below its headers', () => {
  assert.equal(formatTable({ headers: ['Endpoint'], rows: [] }), '┌──────────┐\n│ ENDPOINT │\n└──────────┘\n')
})

test('wide characters take two columns', () => {
  const table = formatTable({ headers: ['Name'], rows: [['日本語']] })
  assert.match(table, /│ {2}NAME {2}│\n/)
  assert.match(table, /│ 日本語 │\n/)
})

test('control characters are escaped', () => {
  const table = formatTable({ headers: ['name'], rows: [['a\u001b[2J\u009bb']] })
  assert.match(table, /│ a\\x1b\[2J\\x9bb │/)
})
