/**
 * Collects the results of test runs for the summary of `.ci/run`. A result has `passed` (a count), `failures` (a message for each)
 * and `skipped` (a reason for each).
 */
import { appendFileSync, existsSync, readFileSync } from 'node:fs'

const resultsFile = process.env.KEELSON_TEST_RESULTS
// A test may start the runner itself, and those results must not count.
delete process.env.KEELSON_TEST_RESULTS

/** Appends to the file that `KEELSON_TEST_RESULTS` names, if any. */
export function recordResult(result) {
  if (resultsFile !== undefined) appendFileSync(resultsFile, `${JSON.stringify(result)}\n`)
}

export function readResults(file) {
  const lines = existsSync(file) ? readFileSync(file, 'utf8').trimEnd().split('\n') : []
  return lines.map((line) => JSON.parse(line))
}

/** A line for each distinct reason, with its count. */
export function describeSkips(reasons) {
  return [...new Set(reasons)].map(
    (reason) => `skipped (${reasons.filter((each) => each === reason).length}): ${reason}`,
  )
}

/** The reasons for skips, the failures, and a last line with the totals. */
export function summarize(results) {
  const passed = results.reduce((sum, result) => sum + result.passed, 0)
  const failures = results.flatMap((result) => result.failures)
  const skipped = results.flatMap((result) => result.skipped)
  return [
    ...describeSkips(skipped),
    ...failures.map((message) => `✖ ${message}`),
    `${passed} passed, ${failures.length} failed, ${skipped.length} skipped`,
  ].join('\n')
}
