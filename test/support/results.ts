/** Collects the results of test runs for the summary of `.ci/run`. */
import { appendFileSync, existsSync, readFileSync } from 'node:fs'

export interface Result {
  readonly passed: number
  /** A message for each failure. */
  readonly failures: readonly string[]
  /** A reason for each skip. */
  readonly skipped: readonly string[]
  /** True for a command that failed outside its test files. */
  readonly isAborted?: boolean
  /** The summed durations of the test files, by stage. */
  readonly fileSeconds?: Readonly<Record<string, number>>
}

const resultsFile = process.env['KEELSON_TEST_RESULTS']
// A test may start the runner itself, and those results must not count.
delete process.env['KEELSON_TEST_RESULTS']

/** Appends to the file that `KEELSON_TEST_RESULTS` names, if any. */
export function recordResult(result: Result): void {
  if (resultsFile !== undefined) appendFileSync(resultsFile, `${JSON.stringify(result)}\n`)
}

export function readResults(file: string): Result[] {
  const lines = existsSync(file) ? readFileSync(file, 'utf8').trimEnd().split('\n') : []
  return lines.map((line) => JSON.parse(line))
}

/** A line for each distinct reason, with its count. */
export function describeSkips(reasons: readonly string[]): string[] {
  return [...new Set(reasons)].map(
    (reason) => `skipped (${reasons.filter((each) => each === reason).length}): ${reason}`,
  )
}

/** The reasons for skips, the failures, and a last line with the totals. */
export function summarize(results: readonly Result[]): string {
  const passed = results.reduce((sum, result) => sum + result.passed, 0)
  const failures = results.flatMap((result) => result.failures)
  const skipped = results.flatMap((result) => result.skipped)
  return [
    ...describeSkips(skipped),
    ...failures.map((message) => `✖ ${message}`),
    `${passed} passed, ${failures.length} failed, ${skipped.length} skipped`,
  ].join('\n')
}
