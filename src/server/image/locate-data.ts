/**
 * Finds the data of a container whose definition has no absolute data directory, and so relies on its image's default.
 * Keelson's own default would start an empty store next to the volume.
 *
 * The first rule that applies decides:
 *  1. Data in Keelson's default directory stays in use.
 *  2. Data in the default directory of another image is used there.
 *  3. Data elsewhere in a volume stops the start. No image would have used it unasked, so it may be an old copy.
 *  4. A new member uses another image's default directory if that is on a volume, and otherwise Keelson's.
 */
import { join, resolve } from 'node:path'
import { startupConfigError } from '../config/config-error.ts'
import type { Container } from './container.ts'

export const bitnamiDataDir = '/bitnami/etcd/data'
/** Of etcd's image, its older releases, and Bitnami's image. */
const workingDirectories = ['/var/lib/etcd', '/', '/opt/bitnami/etcd']
/** An unreadable directory counts as data only here. Elsewhere, it may hold certificates or another program's files. */
const usualVolume = /^\/(bitnami|data|(var\/(lib\/)?)?etcd([-_]?data)?|[^/]+\.etcd)(\/|$)/

export interface DataLocation {
  readonly path: string
  /** Other directories that hold data. */
  readonly unused: readonly string[]
}

/**
 * @param relativePath `--data-dir`, or its default
 * @throws ConfigError if the user must choose
 */
export function locateData(relativePath: string, { workingDirectory, volumes, inspect }: Container): DataLocation {
  const own = resolve(workingDirectory, relativePath)
  const defaults = [bitnamiDataDir, ...workingDirectories.map((directory) => join(directory, relativePath))]
  const inUse = [...new Set(defaults)].filter((path) => path !== own && inspect(path) !== 'none')
  if (inspect(own) !== 'none') return { path: own, unused: inUse }
  if (inUse.length > 1) throw choiceError(inUse, own)
  if (inUse[0] !== undefined) return { path: inUse[0], unused: [] }

  const mayHoldData = (path: string): boolean =>
    usualVolume.test(path) ? inspect(path) !== 'none' : inspect(path) === 'data'
  const elsewhere = volumes.flatMap(
    (volume) => ['', 'data', 'etcd', relativePath].map((name) => join(volume, name)).find(mayHoldData) ?? [],
  )
  const onVolume = defaults.find((path) => volumes.some((volume) => `${path}/`.startsWith(`${volume}/`)))
  if (elsewhere.length > 0) throw choiceError(elsewhere, onVolume ?? own)
  return { path: onVolume ?? own, unused: [] }
}

function choiceError(found: readonly string[], empty: string): Error {
  return startupConfigError(
    `${found.join(' and ')} may hold this member's data, but no absolute data directory is set. Nothing was changed. ` +
      `Set ETCD_DATA_DIR, --data-dir or the config file's data-dir to ${found.join(' or ')}, or to ${empty} to start empty`,
  )
}
