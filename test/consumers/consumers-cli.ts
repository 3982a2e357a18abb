/**
 * `npm run tools -- consumers`: installs the programs that the tests in this directory run. A failed installation does not stop the others,
 * but sets exit code 1.
 */

import { type Installation, installations } from '../support/external-programs.ts'
import { createVirtualEnvironment, installOnce, pipInstall } from '../support/install.ts'
import { createCondaEnvironment } from './conda.ts'

function install({ directory, condaPackages, pipPackages }: Installation): boolean {
  if (condaPackages === undefined) return pipPackages !== undefined && createVirtualEnvironment(directory, pipPackages)
  if (!createCondaEnvironment(directory, condaPackages)) return false
  return pipPackages === undefined || pipInstall(directory, pipPackages)
}

for (const installation of Object.values(installations)) {
  if (installOnce(installation.directory, () => install(installation))) continue
  console.error(`cannot install ${installation.name}, so its tests are skipped: it needs ${installation.prerequisite}`)
  process.exitCode = 1
}
