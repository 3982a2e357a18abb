/**
 * Creates conda environments from conda-forge, with micromamba or conda.
 */
import { spawnSync } from 'node:child_process'
import { step } from './install.ts'

/** Installs the packages listed in the file `packages`. Returns false if that fails, or if neither program is on the PATH. */
export function createCondaEnvironment(directory: string, packages: string, { offline = false } = {}): boolean {
  const conda = ['micromamba', 'conda'].find((name) => spawnSync(name, ['--version']).status === 0)
  if (conda === undefined) return false
  const source = ['--override-channels', '--channel', 'conda-forge', ...(offline ? ['--offline'] : [])]
  return step(conda, ['create', '--yes', '--quiet', '--prefix', directory, ...source, '--file', packages])
}
