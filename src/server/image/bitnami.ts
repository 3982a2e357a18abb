/** Translates the variables that the scripts of Bitnami's etcd image read. docs/guides/containers.md lists them. */
import { join } from 'node:path'
import { errorMessage } from '../../base/error-message.ts'
import { findPasswordProblem } from '../../platform/io/password-text.ts'
import { trimSecret } from '../../platform/kubernetes/member-pod.ts'
import type { DeferredLogLine } from '../../platform/telemetry/log.ts'
import { startupConfigError } from '../config/config-error.ts'
import type { Environment } from '../config/environment.ts'

export const bitnamiConfigFile = '/opt/bitnami/etcd/conf/etcd.yaml'

/** Keelson's own variable. With it, a start script receives an open store, and creates the users itself. */
export const scriptAuthVariable = 'KEELSON_SCRIPT_ENABLES_AUTH'

const backupAdvice = 'schedule backups as in docs/guides/backup.md'
const chartAdvice = "Keelson's own chart manages the members: see docs/guides/migration-bitnami.md"
/** The variables that have no effect, each with the reason or the alternative. */
export const ignoredVariables: Readonly<Record<string, string>> = {
  ETCD_DISASTER_RECOVERY:
    'a member never replaces its data with an older snapshot: see docs/guides/restore.md#recover-a-data-directory',
  ETCD_SNAPSHOTS_DIR: backupAdvice,
  ETCD_SNAPSHOT_HISTORY_LIMIT: backupAdvice,
  ETCD_ON_K8S: chartAdvice,
  ETCD_CLUSTER_DOMAIN: chartAdvice,
  ETCD_PREUPGRADE_START_DELAY: chartAdvice,
  ETCD_EXTRA_AUTH_FLAGS: 'neither the start nor the health check needs a login',
}

/** The variables that etcd itself does not know. */
const scriptVariables = [
  'ALLOW_NONE_AUTHENTICATION',
  'ETCD_ROOT_PASSWORD',
  scriptAuthVariable,
  'ETCD_START_FROM_SNAPSHOT',
  'ETCD_INIT_SNAPSHOTS_DIR',
  'ETCD_INIT_SNAPSHOT_FILENAME',
  ...Object.keys(ignoredVariables),
]

/** For each of these, `NAME_FILE` may name a file that holds the value. */
export const fileVariables: readonly string[] = [
  ...scriptVariables,
  ...['ETCD_NAME', 'ETCD_LOG_LEVEL', 'ETCD_INITIAL_CLUSTER', 'ETCD_INITIAL_CLUSTER_TOKEN'],
  ...['ETCD_LISTEN_CLIENT_URLS', 'ETCD_ADVERTISE_CLIENT_URLS'],
  ...['ETCD_LISTEN_PEER_URLS', 'ETCD_INITIAL_ADVERTISE_PEER_URLS'],
  ...['ETCD_CERT_FILE', 'ETCD_KEY_FILE', 'ETCD_TRUSTED_CA_FILE'],
  ...['ETCD_CLIENT_CERT_AUTH', 'ETCD_AUTO_TLS', 'ETCD_PEER_AUTO_TLS'],
]

export interface BitnamiVariables {
  /** The environment with only the names that etcd knows. */
  readonly env: Environment
  /** Bitnami's image does not start without one of its two access variables, so they identify a file written for it. */
  readonly isUsed: boolean
  readonly allowsAnonymous: boolean
  readonly rootPassword: string
  /** True if a script of the user's starts the member, as `deploy/launch` has found. Bitnami's image then checks no variable. */
  readonly hasStartScript: boolean
  readonly scriptEnablesAuth: boolean
  /** The snapshot that a new member must start from. */
  readonly initialSnapshot: string | undefined
  /** The names of the `ETCD_CFG_` variables. */
  readonly overrides: readonly string[]
  readonly log: readonly DeferredLogLine[]
}

/** @throws ConfigError */
export function readBitnamiVariables(given: Environment, readFile: (path: string) => string): BitnamiVariables {
  const all = expandFileVariables(given, readFile)
  const rootPassword = trimSecret(all['ETCD_ROOT_PASSWORD'] ?? '')
  const problem = findPasswordProblem(rootPassword)
  if (problem !== undefined) throw startupConfigError(`ETCD_ROOT_PASSWORD ${problem}`)

  const env = { ...all }
  const overrides = Object.keys(all).filter((name) => name.startsWith('ETCD_CFG_') && all[name] !== '')
  // `CLIENT_` selects the TLS section of the config file, and the flags of that section have no prefix.
  for (const name of overrides) env[name.replace(/CFG_(CLIENT_(?!CERT_AUTH$))?/, '')] = all[name]
  for (const name of [...scriptVariables, ...overrides]) delete env[name]

  const snapshot = join(
    all['ETCD_INIT_SNAPSHOTS_DIR'] || '/init-snapshot',
    all['ETCD_INIT_SNAPSHOT_FILENAME'] || 'FILE',
  )
  return {
    env,
    isUsed: (all['ETCD_ROOT_PASSWORD'] ?? all['ALLOW_NONE_AUTHENTICATION']) !== undefined,
    allowsAnonymous: isYes(all['ALLOW_NONE_AUTHENTICATION']),
    rootPassword,
    hasStartScript: all['_KEELSON_SCRIPT'] === '1',
    scriptEnablesAuth: isYes(all[scriptAuthVariable]),
    initialSnapshot: isYes(all['ETCD_START_FROM_SNAPSHOT']) ? snapshot : undefined,
    overrides,
    log: Object.entries(ignoredVariables)
      .filter(([name]) => !/^(|no|false)$/i.test(all[name] ?? ''))
      .map(([name, advice]) => ({ level: 'warn', msg: `${name} has no effect`, fields: { advice } })),
  }
}

/** An unreadable file is an error, because skipping a password or a TLS setting would leave the store open. */
function expandFileVariables(given: Environment, readFile: (path: string) => string): Environment {
  const env = { ...given }
  for (const name of fileVariables) {
    const path = env[`${name}_FILE`]
    delete env[`${name}_FILE`]
    if (path === undefined || path === '') continue
    try {
      env[name] = trimSecret(readFile(path))
    } catch (error) {
      throw startupConfigError(
        `cannot read ${name}_FILE=${path}: ${errorMessage(error)}. Mount a readable file, or set ${name} instead`,
      )
    }
  }
  return env
}

function isYes(text = ''): boolean {
  return /^(1|yes|true)$/i.test(text.trim())
}
