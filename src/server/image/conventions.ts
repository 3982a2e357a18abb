/**
 * Runs a container that was defined for etcd's image or Bitnami's. The definition either works, or the member exits and names
 * the edit. It never serves an empty or an open store instead.
 */
import { isAbsolute, resolve } from 'node:path'
import { quoteShellWord } from '../../base/shell-word.ts'
import type { DeferredLogLine } from '../../platform/telemetry/log.ts'
import type { Conventions, Settings } from '../config/command-line.ts'
import { defaultInitialCluster, resolveDataDir } from '../config/config.ts'
import { startupConfigError } from '../config/config-error.ts'
import { type Environment, variableSuffix } from '../config/environment.ts'
import { flags } from '../config/flags.ts'
import { type BitnamiVariables, bitnamiConfigFile, readBitnamiVariables } from './bitnami.ts'
import { type Container, currentContainer } from './container.ts'
import { bitnamiDataDir, locateData } from './locate-data.ts'

const sourceName = "the image's default"

export function imageConventions(container: Container = currentContainer()): Conventions {
  return (env, readFile, log, givenFlags) => {
    const bitnami = readBitnamiVariables(env, readFile)
    log.push(...bitnami.log)
    return {
      env: bitnami.env,
      defaultConfigFile: container.mayExist(bitnamiConfigFile) ? bitnamiConfigFile : undefined,
      complete: (settings, configFile) => {
        // The chart states every setting, and its controller owns the users.
        if (settings.values().membership === 'managed') return {}
        requireAccessChoice(settings, bitnami)
        applyBitnamiDefaults(settings, bitnami, configFile)
        const dataDir = chooseDataDir(settings, container, log)
        rejectAbandonedData(dataDir, givenFlags, env, container)
        if (container.inspect(dataDir) === 'none') checkEmptyStart(dataDir, settings, bitnami, container)
        return { initialRootPassword: bitnami.rootPassword }
      },
    }
  }
}

/** An empty password is usually a Compose variable that was left unset. */
function requireAccessChoice(settings: Settings, { isUsed, allowsAnonymous, rootPassword }: BitnamiVariables): void {
  if (!isUsed || allowsAnonymous || rootPassword !== '' || settings.values()['initial-root-password-file'] !== '')
    return
  throw startupConfigError(
    'ETCD_ROOT_PASSWORD is empty: set it, or set ALLOW_NONE_AUTHENTICATION=yes to start without a password',
  )
}

function applyBitnamiDefaults(settings: Settings, bitnami: BitnamiVariables, configFile: string | undefined): void {
  if (configFile === undefined) {
    if (!bitnami.isUsed) return
    settings.setDefault('listen-client-urls', 'http://0.0.0.0:2379', sourceName)
    settings.setDefault('advertise-client-urls', 'http://127.0.0.1:2379', sourceName)
  } else if (configFile === bitnamiConfigFile) {
    // Bitnami's scripts would write these variables into the file.
    if (bitnami.overrides.length > 0)
      throw startupConfigError(`${configFile} replaces all variables: move ${bitnami.overrides.join(', ')} into it`)
    const members = bitnami.env['ETCD_INITIAL_CLUSTER']
    if (members) settings.set('initial-cluster', members, 'ETCD_INITIAL_CLUSTER')
  }
}

function chooseDataDir(settings: Settings, container: Container, log: DeferredLogLine[]): string {
  const given = resolveDataDir(settings.values())
  if (isAbsolute(given)) return given
  const { path, unused } = locateData(given, container)
  settings.set('data-dir', path, sourceName)
  if (unused.length > 0) {
    const fields = { 'data-dir': path, unused, advice: 'to use the other directory instead, set ETCD_DATA_DIR to it' }
    log.push({ level: 'warn', msg: 'this member keeps its data, and ignores the data in another directory', fields })
  }
  return path
}

/**
 * Release 0.5 ignored Bitnami's config file and variables, so its data is where the flags and etcd's variables point.
 * @throws ConfigError if the member would leave that data behind
 */
function rejectAbandonedData(
  dataDir: string,
  givenFlags: ReadonlyMap<string, string>,
  env: Environment,
  container: Container,
): void {
  const read = (name: string): string =>
    givenFlags.get(name) || env[`ETCD_${variableSuffix(name)}`] || env[`KEELSON_${variableSuffix(name)}`] || ''
  if (read('config-file') !== '') return
  const values = { 'data-dir': read('data-dir'), name: read('name') || flags.name.default }
  const earlier = resolve(container.workingDirectory, resolveDataDir(values))
  if (earlier === resolve(dataDir) || container.inspect(earlier) === 'none') return
  throw startupConfigError(
    `${earlier} may hold this member's data, but Bitnami's settings select ${dataDir}. Nothing was changed. ` +
      `To keep that data, set ETCD_CFG_DATA_DIR, or data-dir in ${bitnamiConfigFile} if you mount that file, to ${earlier}. ` +
      `To use ${dataDir} instead, move that data away`,
  )
}

/** @throws ConfigError if Bitnami's image would have started with data */
function checkEmptyStart(dataDir: string, settings: Settings, bitnami: BitnamiVariables, container: Container): void {
  if (
    settings.sourceName('data-dir') === 'ETCD_DATA_DIR' &&
    bitnami.isUsed &&
    container.inspect(bitnamiDataDir) !== 'none'
  ) {
    throw startupConfigError(
      `ETCD_DATA_DIR=${dataDir} is empty, and Bitnami's image kept its data in ${bitnamiDataDir}. ` +
        'Remove the variable to use that data, or replace it with --data-dir to start empty',
    )
  }
  if (bitnami.initialSnapshot === undefined) return
  const values = settings.values()
  const peerUrls = values['initial-advertise-peer-urls'].map(({ text }) => text)
  const restore = [
    ...['etcdutl', 'snapshot', 'restore', bitnami.initialSnapshot, '--data-dir', dataDir, '--name', values.name],
    ...['--initial-cluster', values['initial-cluster'] || defaultInitialCluster(values)],
    ...[
      '--initial-cluster-token',
      values['initial-cluster-token'],
      '--initial-advertise-peer-urls',
      peerUrls.join(','),
    ],
  ]
  throw startupConfigError(
    `ETCD_START_FROM_SNAPSHOT is set, and ${dataDir} is empty. With a volume at that path, run the container once ` +
      `with this command, and then start it again: ${restore.map(quoteShellWord).join(' ')}`,
  )
}
