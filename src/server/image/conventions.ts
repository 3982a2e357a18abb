/**
 * Runs a container that was defined for etcd's image or Bitnami's. The definition either works, or the member exits and names
 * the edit. It never serves an empty or an open store instead.
 */
import { isAbsolute, join, resolve } from 'node:path'
import { quoteShellWord } from '../../base/shell-word.ts'
import type { DeferredLogLine } from '../../platform/telemetry/log.ts'
import type { Conventions, Settings } from '../config/command-line.ts'
import { defaultInitialCluster, resolveDataDir } from '../config/config.ts'
import { startupConfigError } from '../config/config-error.ts'
import { type Environment, variableSuffix } from '../config/environment.ts'
import { flags } from '../config/flags.ts'
import { memberDirectory, memberNames, walDirectory } from '../member/data-files.ts'
import { type BitnamiVariables, bitnamiConfigFile, readBitnamiVariables, scriptAuthVariable } from './bitnami.ts'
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
        const initialRootPassword = chooseRootPassword(settings, bitnami, log)
        if (configFile === bitnamiConfigFile) completeConfigFile(settings, bitnami)
        const dataDir = chooseDataDir(settings, container, log)
        const earlier = findEarlierDataDir(givenFlags, env, container)
        rejectAbandonedData(dataDir, earlier, container)
        if (container.inspect(dataDir) === 'none') checkEmptyStart(dataDir, settings, bitnami, container)
        const wasLocal = earlier === resolve(dataDir) && lacksListenRecord(dataDir, settings, container)
        if (bitnami.isUsed && configFile === undefined) applyBitnamiUrls(settings, wasLocal, log)
        return {
          initialRootPassword,
          usesBitnamiAddress: settings.sourceName('listen-client-urls') === sourceName,
        }
      },
    }
  }
}

/**
 * Returns the password with which a new cluster enables authentication, or ''.
 * @throws ConfigError if the definition asks for a password and has none, which is usually a Compose variable that was left unset
 */
function chooseRootPassword(settings: Settings, bitnami: BitnamiVariables, log: DeferredLogLine[]): string {
  const { isUsed, allowsAnonymous, rootPassword, hasStartScript, scriptEnablesAuth } = bitnami
  const warn = (msg: string, advice: string): void => void log.push({ level: 'warn', msg, fields: { advice } })
  if (settings.values()['initial-root-password-file'] !== '') {
    if (scriptEnablesAuth) warn(`${scriptAuthVariable} has no effect`, 'remove --initial-root-password-file')
    return rootPassword
  }
  if (scriptEnablesAuth && hasStartScript) {
    warn(
      `${scriptAuthVariable} is set, so a new cluster is open until the start script enables authentication`,
      "check the result with 'keelsonctl auth status'",
    )
    return ''
  }
  if (scriptEnablesAuth) warn(`${scriptAuthVariable} has no effect`, 'it applies only if a script starts etcd')
  if (rootPassword !== '' && hasStartScript) {
    warn(
      'ETCD_ROOT_PASSWORD enables the authentication of a new cluster before the start script can connect',
      `if the script creates the users and enables authentication itself, set ${scriptAuthVariable}=yes`,
    )
  }
  if (rootPassword !== '' || !isUsed || allowsAnonymous) return rootPassword
  const remedy = 'set it, or set ALLOW_NONE_AUTHENTICATION=yes to start without a password'
  if (!hasStartScript) throw startupConfigError(`ETCD_ROOT_PASSWORD is empty: ${remedy}`)
  // The script would outlive the member, so the container would keep running without a server.
  warn(
    'ETCD_ROOT_PASSWORD is empty, so a new cluster is open: ALLOW_NONE_AUTHENTICATION does not stop a start script',
    `${remedy}. If the script enables authentication itself, set ${scriptAuthVariable}=yes`,
  )
  return ''
}

/** For stored data: release 0.5 ignored Bitnami's variables, so its store may be open, and protected only by listening on localhost. */
function applyBitnamiUrls(settings: Settings, wasLocal: boolean, log: DeferredLogLine[]): void {
  const url = 'http://0.0.0.0:2379'
  if (wasLocal && settings.sourceName('listen-client-urls') === undefined) {
    const advice = `to accept remote clients, check 'keelsonctl auth status', and set ETCD_LISTEN_CLIENT_URLS=${url}`
    log.push({
      level: 'warn',
      msg: 'listening only on localhost, because this existing store may be open',
      fields: { advice },
    })
    return
  }
  settings.setDefault('listen-client-urls', url, sourceName)
  settings.setDefault('advertise-client-urls', 'http://127.0.0.1:2379', sourceName)
}

/** True for Keelson's data that has never been served on Bitnami's address. */
function lacksListenRecord(
  dataDir: string,
  settings: Settings,
  { inspect, awaitsImport, mayExist }: Container,
): boolean {
  const member = memberDirectory(dataDir)
  if (inspect(dataDir) === 'none' || awaitsImport(walDirectory(member, settings.values()['wal-dir']))) return false
  return !mayExist(join(member, memberNames.listenRecord))
}

/** Bitnami's scripts would write these variables into the file. */
function completeConfigFile(settings: Settings, { overrides, env }: BitnamiVariables): void {
  if (overrides.length > 0)
    throw startupConfigError(`${bitnamiConfigFile} replaces all variables: move ${overrides.join(', ')} into it`)
  const members = env['ETCD_INITIAL_CLUSTER']
  if (members) settings.set('initial-cluster', members, 'ETCD_INITIAL_CLUSTER')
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

/** For stored data: release 0.5 ignored Bitnami's config file and variables, so its data is where the flags and etcd's variables point. */
function findEarlierDataDir(
  givenFlags: ReadonlyMap<string, string>,
  env: Environment,
  container: Container,
): string | undefined {
  const read = (name: string): string =>
    givenFlags.get(name) || env[`ETCD_${variableSuffix(name)}`] || env[`KEELSON_${variableSuffix(name)}`] || ''
  if (read('config-file') !== '') return undefined
  const values = { 'data-dir': read('data-dir'), name: read('name') || flags.name.default }
  return resolve(container.workingDirectory, resolveDataDir(values))
}

/** @throws ConfigError if the member would leave the data of release 0.5 behind */
function rejectAbandonedData(dataDir: string, earlier: string | undefined, container: Container): void {
  if (earlier === undefined || earlier === resolve(dataDir) || container.inspect(earlier) === 'none') return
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
