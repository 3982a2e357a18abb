/**
 * Reads settings from environment variables: `ETCD_` or `KEELSON_` followed by the flag's name in uppercase. A variable
 * applies only if its flag is absent. Setting both is ambiguous and is rejected.
 */

import { errorMessage } from '../../base/error-message.ts'
import { redacted, redactSetting } from '../../base/redact.ts'
import { suggestName } from '../../platform/command-line/suggest-name.ts'
import type { DeferredLogLine } from '../../platform/telemetry/log.ts'
import { ConfigError, invalidConfigError } from './config-error.ts'
import { bool, type FlagKind } from './flag-kinds.ts'
import { findFlagKind, knownNames } from './go-flags.ts'
import { deprecatedNameWarning, findReplacementGate, toCurrentName } from './old-names.ts'

/** A setting as it was written in a flag, a variable or the config file. */
export interface GivenSetting {
  /** The flag or alias it sets. */
  readonly name: string
  readonly text: string
  /** The name as it was written, such as `--name` or `ETCD_NAME`. */
  readonly sourceName: string
}

export type Environment = Readonly<Record<string, string | undefined>>

/** Variables that are read elsewhere and do not correspond to a setting. */
const nonSettingVariables = new Set([
  'ETCD_VERIFY',
  'ETCD_UNSUPPORTED_ARCH',
  'ETCD_CONFIG_FILE',
  'KEELSON_CONFIG_FILE',
  'KEELSON_VERIFY',
])

const settable = knownNames.filter((name) => name !== 'version' && name !== 'help')

/** Variables that Kubernetes injects into each pod for a service named keelson, keelson-client and so on. */
const serviceLink = /^KEELSON_(.*_)?(SERVICE_(HOST|PORT(_.*)?)|PORT(_\d+_(TCP|UDP)(_.*)?)?)$/

/**
 * In the result, `gates` lists the feature gates that were set through their etcd 3.5 names, as `Name=true`.
 * @param onCommandLine names of the flags that were given, including the targets of aliases
 * @throws `ConfigError`
 */
export function readEnvironment(
  env: Environment,
  onCommandLine: ReadonlySet<string>,
): { variables: readonly GivenSetting[]; gates: readonly string[]; log: readonly DeferredLogLine[] } {
  const variables = new Map<string, GivenSetting>()
  const gates: string[] = []
  const log: DeferredLogLine[] = []
  // Process current names first, because they take precedence over etcd 3.5 names.
  for (const sourceName of Object.keys(env).toSorted(currentNamesFirst)) {
    const text = env[sourceName]
    const written = toWrittenName(sourceName)
    if (written === undefined || text === undefined) continue
    const gate = findReplacementGate(written)
    if (gate !== undefined && text !== '') {
      checkText(bool as FlagKind<unknown>, text, sourceName)
      gates.push(`${gate}=${text}`)
      log.push(deprecatedNameWarning(sourceName, `${variablePrefix(sourceName)}FEATURE_GATES=${gate}=${text}`))
      continue
    }
    const name = toCurrentName(written)
    if (name !== written && text !== '') {
      log.push(deprecatedNameWarning(sourceName, variablePrefix(sourceName) + variableSuffix(name)))
      // Current etcd ignores the old name, so setting both names is not an error. The current name wins.
      if (onCommandLine.has(name) || variables.has(name)) continue
    }
    if (name === 'version' || findFlagKind(name) === undefined) {
      log.push(unrecognized(sourceName, text, name))
    } else if (text !== '') {
      if (onCommandLine.has(name)) throw shadowed(sourceName, text)
      checkVariable(variables.get(name), { name, text, sourceName })
      variables.set(name, { name, text, sourceName })
      if (/^(["']).*\1\r?$|\r$/s.test(text)) log.push(strayQuotesWarning(sourceName, text))
      log.push({
        level: 'debug',
        msg: 'recognized and used environment variable',
        fields: { 'variable-name': sourceName, 'variable-value': redactSetting(sourceName, text) },
      })
    }
  }
  return { variables: [...variables.values()], gates, log }
}

/** Lists the variables that have a value and are named like a setting, without validating them. */
export function listVariables(env: Environment): GivenSetting[] {
  return Object.keys(env)
    .toSorted()
    .flatMap((sourceName) => {
      const written = toWrittenName(sourceName)
      const text = env[sourceName]
      return written === undefined || !text ? [] : [{ name: toCurrentName(written), text, sourceName }]
    })
}

/** `ETCD_DATA_DIR` -> `data-dir`. Returns undefined for a variable that is not meant as a setting. */
function toWrittenName(sourceName: string): string | undefined {
  if (nonSettingVariables.has(sourceName) || serviceLink.test(sourceName)) return undefined
  return /^(?:ETCD|KEELSON)_(.+)$/.exec(sourceName)?.[1]?.toLowerCase().replaceAll('_', '-')
}

function currentNamesFirst(a: string, b: string): number {
  const isOld = (sourceName: string): boolean => /^[A-Z]+_EXPERIMENTAL_/.test(sourceName)
  return Number(isOld(a)) - Number(isOld(b)) || (a < b ? -1 : 1)
}

/** Docker's `--env-file` and similar tools keep characters that a shell would strip. */
function strayQuotesWarning(sourceName: string, text: string): DeferredLogLine {
  const msg =
    'environment variable has quotes or a carriage return around its value; they are treated as part of the value'
  return {
    level: 'warn',
    msg,
    fields: { 'variable-name': sourceName, 'variable-value': redactSetting(sourceName, text) },
  }
}

function checkVariable(other: GivenSetting | undefined, { name, text, sourceName }: GivenSetting): void {
  if (other !== undefined && other.text !== text) {
    throw invalidConfigError(
      `${other.sourceName}=${redactSetting(other.sourceName, other.text)} and ${sourceName}=${redactSetting(sourceName, text)} disagree: set one of them`,
    )
  }
  checkText(findFlagKind(name), text, sourceName)
}

function checkText(kind: FlagKind<unknown> | undefined, text: string, sourceName: string): void {
  try {
    kind?.parse(text)
  } catch (cause) {
    const shown = JSON.stringify(redactSetting(sourceName, text))
    throw invalidConfigError(`invalid value ${shown} for ${sourceName}: ${errorMessage(cause)}`, {
      cause,
    })
  }
}

/** The value is never shown, because the name of an unknown variable does not tell whether it holds a secret. */
function unrecognized(sourceName: string, text: string, name: string): DeferredLogLine {
  const near = suggestName(name, settable)
  const fields: Record<string, string> = { 'environment-variable': `${sourceName}=${text && redacted}` }
  if (near !== undefined) fields['nearest'] = variablePrefix(sourceName) + variableSuffix(near)
  return { level: 'warn', msg: 'unrecognized environment variable', fields }
}

/** `ETCD_` or `KEELSON_`. */
function variablePrefix(sourceName: string): string {
  return sourceName.slice(0, sourceName.indexOf('_') + 1)
}

/** `listen-client-urls` -> `LISTEN_CLIENT_URLS`. */
export function variableSuffix(name: string): string {
  return name.toUpperCase().replaceAll('-', '_')
}

function shadowed(sourceName: string, text: string): ConfigError {
  // The doubled closing parenthesis matches etcd's message.
  const msg =
    'conflicting environment variable is shadowed by corresponding command-line flag (either unset environment variable or disable flag))'
  return new ConfigError(1, msg, {
    level: 'fatal',
    msg,
    fields: { 'environment-variable': `${sourceName}=${redactSetting(sourceName, text)}` },
  })
}
