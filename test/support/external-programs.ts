/**
 * Third-party programs that tests run, and where `npm run tools -- consumers` installs them. `test/consumers/packages` pins their versions.
 */
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { cacheDirectory, isInstalled } from './install.ts'

/** One environment in the cache: a conda environment if it has conda packages, otherwise a Python virtual environment. */
export class Installation {
  readonly name: string
  readonly directory: string
  /** Path of the list of packages from conda-forge. */
  readonly condaPackages: string | undefined
  /** Path of the list of packages from PyPI. */
  readonly pipPackages: string | undefined

  constructor(name: string, sources: readonly ('conda' | 'pip')[]) {
    const list = (source: string) =>
      fileURLToPath(new URL(`../consumers/packages/${name}.${source}.txt`, import.meta.url))
    this.name = name
    this.directory = cacheDirectory(name, ...sources.map(list))
    this.condaPackages = sources.includes('conda') ? list('conda') : undefined
    this.pipPackages = sources.includes('pip') ? list('pip') : undefined
  }

  /** What the machine needs for the installation. */
  get prerequisite(): string {
    return this.condaPackages === undefined
      ? 'Python 3.15 or later with venv'
      : 'micromamba or conda on the PATH (https://conda-forge.org/download/)'
  }

  /** Options for `test` that skip it, with instructions, if the program is not installed. */
  get testOptions(): { skip: string | false } {
    const advice = `${this.name} is not installed: run \`npm run tools -- consumers ${this.name}\`, which needs ${this.prerequisite}`
    return { skip: isInstalled(this.directory) ? false : advice }
  }

  program(name: string): string {
    return join(this.directory, 'bin', name)
  }

  /** The installed program, or else its bare name, for a test that also works with the version on the PATH. */
  programOrName(name: string): string {
    return isInstalled(this.directory) ? this.program(name) : name
  }
}

export const installations = {
  /** Includes PostgreSQL and its own Python, because the `python3` on the PATH may be unreadable for the user that runs PostgreSQL. */
  patroni: new Installation('patroni', ['conda', 'pip']),
  argocd: new Installation('argocd', ['conda']),
  compose: new Installation('compose', ['conda']),
  moto: new Installation('moto', ['pip']),
  grpcurl: new Installation('grpcurl', ['conda']),
  /** The oldest release line that the manual allows. */
  'oldest-helm': new Installation('oldest-helm', ['conda']),
  kubeadm: new Installation('kubeadm', ['conda']),
  prometheus: new Installation('prometheus', ['conda']),
  seaweedfs: new Installation('seaweedfs', ['conda']),
  tooz: new Installation('tooz', ['pip']),
  vault: new Installation('vault', ['conda']),
}
