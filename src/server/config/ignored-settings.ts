/**
 * The settings that a user gives and that have no effect: flags and variables next to a config file, keys in the wrong section,
 * and names that etcd has retired. Each gets a warning. The start fails only if they would have closed a port that is now open.
 */

import type { DeferredLogLine } from '../../platform/telemetry/log.ts'
import { invalidConfigError } from './config-error.ts'
import { type Environment, type GivenSetting, listVariables } from './environment.ts'
import { findUnprotectedUrls, type Side } from './exposure.ts'
import { aliases, controlFlags, type FlagName, flags, isAlias, type Values } from './flags.ts'
import { formatUrlList, parseUrls, type Url } from './urls.ts'

/** The flags that decide whether a side's ports require certificates. */
const sides = {
  client: {
    auth: 'client-cert-auth',
    caFile: 'trusted-ca-file',
    urls: ['listen-client-urls', 'listen-client-http-urls', 'listen-http-urls'],
  },
  peer: { auth: 'peer-client-cert-auth', caFile: 'peer-trusted-ca-file', urls: ['listen-peer-urls'] },
} as const satisfies Record<Side, { auth: FlagName; caFile: FlagName; urls: readonly FlagName[] }>

/** Lists the variables and then the flags, which is their order of precedence. */
export function listDroppedSettings(givenFlags: ReadonlyMap<string, string>, env: Environment): GivenSetting[] {
  const settingFlags = [...givenFlags].filter(([name]) => !Object.hasOwn(controlFlags, name))
  return [...listVariables(env), ...settingFlags.map(([name, text]) => ({ name, text, sourceName: `--${name}` }))]
}

/** The warning shows no value, because a value can be a secret. */
export function droppedSettingsWarning(path: string, dropped: readonly GivenSetting[]): DeferredLogLine {
  return {
    level: 'warn',
    msg: 'ignoring flags and environment variables, because the config file replaces them',
    fields: { path, ignored: dropped.map(({ sourceName }) => sourceName) },
  }
}

/**
 * Returns the flag for certificates that an unknown key or variable stands for.
 *
 *   trusted-ca-file                                  --trusted-ca-file
 *   peer-transport-security.ca-file                  --peer-trusted-ca-file
 *   peer-transport-security.peer-client-cert-auth    --peer-client-cert-auth
 *   my-backup.ca-file                                none, because the section is not about a port
 */
export function findIntendedFlag(key: string): FlagName | undefined {
  const path = key.toLowerCase().replaceAll('_', '-').split('.')
  const name = path.at(-1) ?? ''
  const section = path.at(-2) ?? 'client'
  if (!/^(client|peer)/.test(section)) return undefined
  const side = sides[name.startsWith('peer-') || section.startsWith('peer') ? 'peer' : 'client']
  const plainName = name.replace(/^peer-/, '')
  if (plainName === 'client-cert-auth') return side.auth
  return plainName === 'trusted-ca-file' || plainName === 'ca-file' ? side.caFile : undefined
}

/**
 * @param configFile the file that the settings belong in, if there is one
 * @throws ConfigError if a port beyond loopback would require certificates with the ignored settings, and does not without them
 */
export function rejectLostCertificateAuth(
  values: Values,
  ignored: readonly GivenSetting[],
  configFile: string | undefined,
): void {
  for (const side of ['client', 'peer'] as const) {
    const overrides = ignored.flatMap((setting) => readOverride(side, setting) ?? [])
    const intended: Values = { ...values, ...Object.fromEntries(overrides.map(({ flag, value }) => [flag, value])) }
    const open = findUnprotectedUrls(side, values, intended)
    if (open.length === 0) continue
    const names = overrides.map(({ sourceName }) => sourceName).join(', ')
    const places = new Set(overrides.map(({ flag }) => (configFile ? (flags[flag].file ?? flag) : `--${flag}`)))
    const place = `${[...places].join(', ')}${configFile ? ` in ${configFile}` : ''}`
    throw invalidConfigError(
      `anyone can connect to ${formatUrlList(open)} without a certificate, because these settings have no effect: ${names}. Nothing was changed. ` +
        `To require ${side} certificates, set ${place} instead. To keep serving without certificates, remove those settings`,
    )
  }
}

interface Override {
  readonly flag: FlagName
  readonly value: boolean | string | readonly Url[]
  readonly sourceName: string
}

/** Returns undefined for a setting that could not make this side require certificates. */
function readOverride(side: Side, { name, text, sourceName }: GivenSetting): Override | undefined {
  const { auth, caFile, urls } = sides[side]
  const flag = findIntendedFlag(name)
  if (flag === auth) return /^(1|t|true|y|yes|on)$/i.test(text.trim()) ? { flag, value: true, sourceName } : undefined
  if (flag === caFile) return text === '' ? undefined : { flag, value: text, sourceName }
  const urlFlag = urls.find((each) => each === (isAlias(name) ? aliases[name].for : name))
  if (urlFlag === undefined) return undefined
  try {
    return { flag: urlFlag, value: parseUrls(text, 'listen'), sourceName }
  } catch {
    // An invalid list opens no port, and the warning names its variable.
    return undefined
  }
}
