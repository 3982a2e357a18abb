/** Builds the images that a sandbox loads. Nothing is pulled, and the layers stay in the tool cache. */
import { createHash } from 'node:crypto'
import { mkdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { type Buildah, createBaseImages, debianImage, output, registryAccess } from '../../support/base-images.ts'
import { cacheDirectory, installOnce } from '../../support/install.ts'
import { projectRoot } from '../../support/installation.ts'
import { systemdImage } from './names.ts'
import { condaPrograms } from './programs.ts'

/** A build after a source change adds about twenty images and 400 MB. Above this number, the cached build steps are deleted. */
const imagesMax = 200
const builtImages = 'localhost/keelson'

/** Each command has its own mount namespace, so no mount outlives it. buildah also keeps a cache in /var/lib. */
function buildahIn(store: string): Buildah {
  const confine = ['--mount', 'sh', '-c', 'mount --bind "$0/var-lib" /var/lib && exec "$@"', store]
  const options = ['--storage-driver=overlay', `--root=${store}/root`, `--runroot=${store}/run`]
  return (...args) => output('unshare', ...confine, 'env', 'BUILDAH_ISOLATION=chroot', 'buildah', ...options, ...args)
}

/** Covers every file that .dockerignore admits. buildah needs much longer to find that each step is cached. */
function hashBuildContext(): string {
  const admitted = readFileSync(join(projectRoot, '.dockerignore'), 'utf8').match(/(?<=^!).+/gm) ?? []
  const files = output('find', '.dockerignore', 'deploy/Dockerfile', ...admitted, '-type', 'f').split('\n')
  const hash = createHash('sha256')
  for (const file of files.sort()) hash.update(`\0${file}\0`).update(readFileSync(join(projectRoot, file)))
  return hash.digest('hex').slice(0, 16)
}

/** Work trees share the store, so each build method returns a reference that depends on the image's content. */
export class ImageStore {
  readonly #buildah: Buildah

  /** Creates the base images once. They contain the address of the npm registry, so each address has its own store. */
  constructor() {
    const access = createHash('sha256').update(JSON.stringify(registryAccess())).digest('hex').slice(0, 6)
    const store = cacheDirectory(
      `image-store-${access}`,
      ...['node-releases.mjs', 'base-images.ts'].map((name) => join(projectRoot, 'test/support', name)),
    )
    this.#buildah = buildahIn(store)
    installOnce(store, () => {
      mkdirSync(join(store, 'var-lib'), { recursive: true })
      createBaseImages(this.#buildah)
      return true
    })
  }

  /** Builds deploy/Dockerfile from the work tree, and repeats only the steps whose inputs have changed. */
  buildKeelson(): string {
    const tag = `${builtImages}:${hashBuildContext()}`
    const images = this.#buildah('images', '--all', '--format={{.Name}}:{{.Tag}}').split('\n')
    if (images.includes(tag)) return tag
    if (images.length > imagesMax) {
      for (const image of images.filter((name) => name.startsWith(builtImages))) this.#buildah('rmi', image)
      this.#buildah('rmi', '--prune')
    }
    // Only Docker's image format has a health check.
    this.#buildah(
      'build',
      '--layers',
      '--pull-never',
      '--format=docker',
      '--file=deploy/Dockerfile',
      `--tag=${tag}`,
      '.',
    )
    return tag
  }

  /** The image of the container that holds a pod's namespaces. */
  buildPause(): string {
    const container = this.#buildah('from', '--pull-never', debianImage)
    this.#buildah('config', '--entrypoint=["sleep", "infinity"]', '--user=65535:65535', container)
    return this.#commit(container)
  }

  /** One image for kubeadm's static pods, except etcd's. */
  buildControlPlane(): string {
    const container = this.#buildah('from', '--pull-never', debianImage)
    const programs = ['apiserver', 'controller-manager', 'scheduler'].map((name) => `${condaPrograms}/kube-${name}`)
    this.#buildah('copy', container, ...programs, '/usr/local/bin/')
    return this.#commit(container)
  }

  /** A Debian that can boot. */
  buildSystemd(): string {
    if (this.#buildah('images', '--format={{.Name}}:{{.Tag}}').split('\n').includes(systemdImage)) return systemdImage
    const container = this.#buildah('from', '--pull-never', debianImage)
    this.#buildah(
      'run',
      container,
      'sh',
      '-ec',
      'apt-get update; apt-get install --yes --no-install-recommends systemd',
    )
    this.#buildah('tag', this.#commit(container), systemdImage)
    return systemdImage
  }

  /** Writes an archive in which the image has the given name. */
  save(image: string, name: string, archive: string): void {
    this.#buildah('push', '--quiet', image, `docker-archive:${archive}:${name}`)
  }

  /** With a fixed timestamp, the same content gives the same image, so the store does not grow. */
  #commit(container: string): string {
    return this.#buildah('commit', '--quiet', '--rm', '--timestamp=0', container)
  }
}
