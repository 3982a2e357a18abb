/** Stand-ins for the official `node` images, so that deploy/Dockerfile builds without an image registry. Needs root and `debootstrap`. */
import { execFileSync } from 'node:child_process'
import { dirname, join } from 'node:path'
import { cacheDirectory, installOnce, step } from './install.ts'
import { projectRoot } from './installation.ts'
import { fetchNode, mainRelease } from './node-releases.mjs'

/** Runs a buildah command on one image store, and returns its output. */
export type Buildah = (...args: string[]) => string

/** A minimal Debian without Node.js. */
export const debianImage = 'localhost/debian'

/** Runs a program in the repository's root, and returns its trimmed stdout. */
export function output(program: string, ...args: string[]): string {
  return execFileSync(program, args, {
    cwd: projectRoot,
    encoding: 'utf8',
    stdio: ['ignore', 'pipe', 'inherit'],
  }).trim()
}

/** The build stages reach the npm registry in the same way as this machine. */
export function registryAccess(): { readonly registry: string; readonly extraCas: string | undefined } {
  return { registry: output('npm', 'config', 'get', 'registry'), extraCas: process.env['NODE_EXTRA_CA_CERTS'] }
}

function debianArchive(): string {
  const directory = cacheDirectory('debian-trixie-archive')
  const root = join(directory, 'root')
  const archive = join(directory, 'debian.tar')
  // debootstrap mounts /proc in the new root. In a mount namespace, an interrupted run leaves no mount behind.
  const install = (): boolean =>
    step('mkdir', ['-p', root]) &&
    step('unshare', ['--mount', 'debootstrap', '--variant=minbase', 'trixie', root]) &&
    step('tar', ['-cf', archive, '-C', root, '--exclude=./var/cache/apt/*', '.']) &&
    step('rm', ['-r', '--one-file-system', root])
  if (!installOnce(directory, install)) throw new Error('debootstrap failed')
  return archive
}

/** Creates both base images, with what the Dockerfile expects of them: Node.js in /usr/local, and the user `node` with uid 1000. */
export function createBaseImages(buildah: Buildah): void {
  const container = buildah('from', 'scratch')
  buildah('add', container, debianArchive(), '/')
  buildah('config', '--env=PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin', container)
  // Node.js needs this library, and the official images have it.
  buildah('run', container, 'sh', '-c', 'apt-get update && apt-get install --yes libatomic1')
  buildah('commit', '--quiet', container, debianImage)

  buildah('copy', container, dirname(fetchNode(mainRelease)), '/usr/local')
  buildah('run', container, 'useradd', '--uid=1000', '--user-group', 'node')
  const name = `docker.io/library/node:${Number.parseInt(mainRelease.node, 10)}-trixie`
  buildah('commit', '--quiet', container, `${name}-slim`)

  const { registry, extraCas } = registryAccess()
  buildah('config', `--env=npm_config_registry=${registry}`, container)
  if (extraCas !== undefined) {
    buildah('copy', container, extraCas, '/etc/extra-cas.pem')
    buildah('config', '--env=NODE_EXTRA_CA_CERTS=/etc/extra-cas.pem', container)
  }
  buildah('commit', '--quiet', '--rm', container, name)
}
