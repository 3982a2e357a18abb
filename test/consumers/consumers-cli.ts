/**
 * `npm run tools -- consumers [NAME...]`: installs the third-party programs that tests run, or the named ones. A failed installation
 * does not stop the others, but sets exit code 1.
 */

import { createCondaEnvironment } from '../support/conda.ts'
import { type Installation, installations } from '../support/external-programs.ts'
import { createVirtualEnvironment, installOnce, pipInstall } from '../support/install.ts'

function install({ directory, condaPackages, pipPackages }: Installation): boolean {
  if (condaPackages === undefined) return pipPackages !== undefined && createVirtualEnvironment(directory, pipPackages)
  if (!createCondaEnvironment(directory, condaPackages)) return false
  return pipPackages === undefined || pipInstall(directory, pipPackages)
}

const names = process.argv.slice(2)
const unknown = names.find((name) => !Object.hasOwn(installations, name))
if (unknown !== undefined) {
  console.error(`unknown program "${unknown}": use ${Object.keys(installations).join(', ')}`)
  process.exit(2)
}

for (const installation of Object.values(installations)) {
  if (names.length > 0 && !names.includes(installation.name)) continue
  if (installOnce(installation.directory, () => install(installation))) continue
  console.error(`cannot install ${installation.name}, so its tests are skipped: it needs ${installation.prerequisite}`)
  process.exitCode = 1
}
