/** Exits if an argument or environment variable is not UTF-8, before the program can misread it. */
import { checkArgumentEncoding } from '../io/argument-encoding.ts'

/** @param prefixes name prefixes of the environment variables that the program reads */
export function requireUtf8Arguments(prefixes: readonly string[], exitCode: number): void {
  const problem = checkArgumentEncoding({ words: process.argv.slice(2), environment: process.env, prefixes })
  if (problem === undefined) return
  process.stderr.write(`Error: ${problem}\n`)
  process.exit(exitCode)
}
