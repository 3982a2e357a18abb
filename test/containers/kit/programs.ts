/** The daemons and clients of a sandbox, in the tool cache. */
import { mkdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { createCondaEnvironment } from '../../support/conda.ts'
import { installations } from '../../support/external-programs.ts'
import { cacheDirectory, installOnce, step } from '../../support/install.ts'
import { projectRoot } from '../../support/installation.ts'

const condaList = join(projectRoot, 'test/containers/packages.conda.txt')
const debianList = join(projectRoot, 'test/containers/packages.debian.txt')
const npmList = join(projectRoot, 'test/containers/packages.npm.txt')
const conda = cacheDirectory('node-kubernetes', condaList)
const debian = cacheDirectory('node-runtime', debianList)
const { seaweedfs } = installations

export const npmPackages = cacheDirectory('node-packages', npmList)
export const condaPrograms = join(conda, 'bin')
export const cniPlugins = join(debian, 'usr/lib/cni')
export const programDirectories = [
  condaPrograms,
  join(debian, 'usr/sbin'),
  join(debian, 'usr/bin'),
  join(seaweedfs.directory, 'bin'),
]

/** Installing these packages would start their services, and enable them for the next boot. Unpacking runs no package script. */
function unpackDebianPackages(): boolean {
  const names = readFileSync(debianList, 'utf8').trim().split('\n')
  const options = { cwd: debian }
  mkdirSync(debian, { recursive: true })
  return (
    step('apt-get', ['update', '-qq']) &&
    step('apt-get', ['download', '-qq', '--option=APT::Sandbox::User=root', ...names], options) &&
    step('sh', ['-ec', 'for file in *.deb; do dpkg-deb --extract "$file" .; rm "$file"; done'], options)
  )
}

function installNpmPackages(): boolean {
  const specs = readFileSync(npmList, 'utf8').trim().split('\n')
  mkdirSync(npmPackages, { recursive: true })
  return step('npm', ['install', `--prefix=${npmPackages}`, '--ignore-scripts', '--no-audit', '--no-fund', ...specs])
}

export function installPrograms(): void {
  if (!installOnce(npmPackages, installNpmPackages)) throw new Error('cannot install Testcontainers from npm')
  if (!installOnce(debian, unpackDebianPackages))
    throw new Error('cannot unpack the container runtime: it needs Debian 12')
  if (
    !installOnce(seaweedfs.directory, () => createCondaEnvironment(seaweedfs.directory, seaweedfs.condaPackages ?? ''))
  )
    throw new Error(`cannot install SeaweedFS: it needs ${seaweedfs.prerequisite}`)
  if (!installOnce(conda, () => createCondaEnvironment(conda, condaList)))
    throw new Error('cannot install Kubernetes: it needs micromamba or conda on the PATH')
}
