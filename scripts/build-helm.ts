/** `npm run tools -- helm`: builds Helm into the cache, unless one is already installed. */
import { mkdirSync, renameSync, rmSync } from 'node:fs'
import { dirname } from 'node:path'
import { goBuild } from '../test/support/install.ts'
import { cachedHelm, helmModule, helmProgram, helmVersion } from '../test/support/kubernetes/chart.ts'

if (helmProgram() !== undefined) {
  console.log(`${helmProgram()} is already installed`)
  process.exit(0)
}

// Build in a temporary directory and rename it, so that an interrupted build leaves no partial binary in the cache.
const directory = dirname(cachedHelm)
const temporary = `${directory}.${process.pid}`
mkdirSync(temporary, { recursive: true })
console.log(`building helm ${helmVersion} (a few minutes)`)
if (!goBuild(helmModule, `${temporary}/`, 'helm.sh/helm/v4/cmd/helm')) {
  rmSync(temporary, { recursive: true })
  console.error('cannot build helm: it needs Go on the PATH and access to the Go module proxy')
  process.exit(1)
}
rmSync(directory, { recursive: true, force: true })
renameSync(temporary, directory)
console.log(`built ${cachedHelm}`)
