/** Checks the version of Node.js, because npm only warns about `engines`. An old Node.js must be able to load this module. */
import { restartedVariable } from './restart-variable.ts'

/** Earlier releases hide all headers of a request after the first 1,000 (CVE-2026-58044). */
const oldestAccepted = '26.5.1'
/** The release that CI tests. Distributions lag behind it, so the releases in between get only a warning. */
const oldestTested = '26.15.1'

/** Exits on a release that is not safe, and warns of one that is not tested. */
export function requireSupportedNode(program: string): void {
  const { node } = process.versions
  if (!isOlder(node, oldestTested)) return
  const found = `${process.execPath} is ${node}`
  const remedy = `install Node.js ${oldestTested} or a later release of ${Number.parseInt(oldestTested, 10)}, and put it first on the PATH`
  if (isOlder(node, oldestAccepted)) {
    process.stderr.write(`Error: ${program} needs Node.js ${oldestAccepted} or later, but ${found}: ${remedy}\n`)
    process.exit(1)
  }
  const hasWarned = process.env[restartedVariable] !== undefined
  if (!hasWarned)
    process.stderr.write(`Warning: ${program} is tested with Node.js ${oldestTested}, but ${found}: ${remedy}\n`)
}

/** Compares the three numbers of two versions. A suffix such as `-nightly` is ignored. */
export function isOlder(version: string, other: string): boolean {
  const parse = (text: string): number[] => text.split('.', 3).map((part) => Number.parseInt(part, 10))
  const others = parse(other)
  const differences = parse(version).map((number, i) => number - (others[i] ?? 0))
  return (differences.find((difference) => difference !== 0) ?? 0) < 0
}
