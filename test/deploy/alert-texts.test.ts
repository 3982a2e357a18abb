/** Checks the texts of the alerts against their queries and the reference, because operators act on these texts. */
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { test } from 'node:test'
import { readAlertRules } from '../../scripts/alert-rules.ts'

const rules = readAlertRules()
const readReference = (name: string): string =>
  readFileSync(new URL(`../../docs/reference/${name}.md`, import.meta.url), 'utf8')

/** The factors that convert each unit of a summary to the unit of a query. A query has either a percentage or a ratio. */
const factorsByUnit: Readonly<Record<string, readonly number[]>> = {
  '%': [1, 0.01],
  ms: [0.001],
  minutes: [60],
  hours: [3600],
  days: [86_400],
  MiB: [2 ** 20],
}

/** The numbers in a query, with products multiplied out and ranges in seconds. */
function listConstants(expr: string): number[] {
  return [...expr.matchAll(/(?<![\w.])([\d.]+(?: \* [\d.]+)*)(m(?=\]))?/g)].map(([, product = '', minutes]) =>
    product.split(' * ').reduce((result, factor) => result * Number(factor), minutes === undefined ? 1 : 60),
  )
}

test("every figure in an alert's summary is in its query", () => {
  const figures = rules.flatMap(({ alert, expr, annotations }) =>
    [...annotations.summary.matchAll(/\b(\d[\d,.]*) ?(%|\w+)/g)].map(([text, digits = '', unit = '']) => {
      const values = (factorsByUnit[unit] ?? [1]).map((factor) => factor * Number(digits.replaceAll(',', '')))
      const isInQuery = listConstants(expr).some((constant) =>
        values.some((value) => Math.abs(value - constant) < 1e-9),
      )
      return { alert, text, isInQuery }
    }),
  )
  assert.ok(figures.length > 25)
  assert.deepEqual(
    figures.filter(({ isInQuery }) => !isInQuery),
    [],
  )
})

test('every metric and flag that a remedy names exists', () => {
  const reference = ['metrics', 'configuration', 'keelsonctl-reference'].map(readReference).join()
  const remedies = rules.map(({ annotations }) => annotations.remedy).join()
  // The chart's values are set with Helm's flag.
  const names = new Set(remedies.match(/\b(?:keelson|etcd|grpc_server)_\w+|--(?!set )[a-z][a-z-]+/g))
  assert.ok(names.size > 20)
  assert.deepEqual(
    [...names].filter((name) => !new RegExp(`${name}(?![\\w-])`).test(reference)),
    [],
  )
})
