/** `npm run tools -- release [VERSION | REVISION]...`: builds earlier releases, and prints the path of each server program. */
import { buildRelease, previousRelease } from '../test/support/releases.ts'

const named = process.argv.slice(2)
try {
  for (const name of named.length > 0 ? named : [previousRelease.version]) console.log(await buildRelease(name))
} catch (error) {
  console.error(error instanceof Error ? error.message : error)
  process.exitCode = 1
}
