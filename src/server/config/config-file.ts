/**
 * Parses the config file: YAML or JSON with etcd's keys. As in etcd, it replaces all flags and environment variables.
 *
 * Numeric and boolean flags accept the spellings of etcd's parser (YAML 1.1). Durations are integer nanoseconds, as in etcd, but
 * `1m30s` also works.
 */

import { errorMessage } from '../../base/error-message.ts'
import { redactArgument, redactSetting } from '../../base/redact.ts'
import { suggestName } from '../../platform/command-line/suggest-name.ts'
import type { DeferredLogLine } from '../../platform/telemetry/log.ts'
import { invalidConfigError } from './config-error.ts'
import { parseConfigYaml } from './config-yaml.ts'
import type { GivenSetting } from './environment.ts'
import { bool, type FlagKind } from './flag-kinds.ts'
import { type Alias, aliases, type FlagName, flagNames, flags, isAlias } from './flags.ts'
import { findIntendedFlag } from './ignored-settings.ts'
import { deprecatedNameWarning, findReplacementGate, joinGates, toCurrentName } from './old-names.ts'

/** Maps each dotted path in the file to its flag. */
const flagsByPath: ReadonlyMap<string, FlagName> = new Map(
  flagNames.filter((name) => flags[name].file !== null).map((name) => [flags[name].file ?? name, name]),
)

/** Keys that contain nested keys. */
const sections: ReadonlySet<string> = new Set([...flagsByPath.keys()].map((path) => path.replace(/\.?[^.]*$/, '')))

export interface ConfigFile {
  readonly path: string
  readonly values: ReadonlyMap<FlagName, unknown>
  /** Validated, but not parsed. */
  readonly aliases: ReadonlyMap<Alias, string>
  /** The unknown keys that stand for a flag for certificates. */
  readonly misplaced: readonly GivenSetting[]
  readonly log: readonly DeferredLogLine[]
}

/** @throws ConfigError if the content is not YAML or a value cannot be parsed */
export function readConfigFile(path: string, content: string): ConfigFile {
  const { document, log, locate } = parseConfigYaml(path, content)
  if (document !== null && (typeof document !== 'object' || Array.isArray(document))) {
    throw invalidConfigError(`cannot read config file ${path}: want keys and values, as in "name: member-1"`)
  }
  const misshapen = findMisshapenValue(document ?? {}, [])
  if (misshapen !== undefined) {
    const { keys, problem } = misshapen
    throw invalidConfigError(`invalid value for ${keys.join('.')} in ${path}${locate(keys)}: ${problem}`)
  }
  const values = new Map<FlagName, unknown>()
  const aliasTexts = new Map<Alias, string>()
  const gates: string[] = []
  const misplaced: GivenSetting[] = []
  // Process current names first, because they take precedence over etcd 3.5 names.
  const found = [...leaves(document ?? {}, '')].toSorted(
    ([a], [b]) => Number(isDeprecatedKey(a)) - Number(isDeprecatedKey(b)),
  )
  for (const [written, text] of found) {
    // As in etcd, keys are case-insensitive.
    const key = written.toLowerCase()
    const gate = findReplacementGate(key)
    const name = flagsByPath.get(toCurrentName(key))
    if (gate !== undefined) {
      log.push(deprecatedNameWarning(written, `feature-gates: ${gate}=true`))
      if (text !== null) gates.push(`${gate}=${parseValue(path, written, bool as FlagKind<unknown>, text)}`)
    } else if (isAlias(key)) {
      if (text === null) continue
      const kind = flags[aliases[key].for].kind as FlagKind<unknown>
      aliasTexts.set(key, kind.show(parseValue(path, written, kind, text)))
    } else if (name === undefined) {
      if (text !== null || !sections.has(key)) log.push(unknownKey(path, written))
      const intended = findIntendedFlag(key)
      if (intended !== undefined && text !== null) misplaced.push({ name: intended, text, sourceName: written })
    } else {
      if (isDeprecatedKey(key)) log.push(deprecatedNameWarning(written, name))
      if (text === null || (isDeprecatedKey(key) && values.has(name))) continue
      values.set(name, parseValue(path, written, flags[name].kind as FlagKind<unknown>, text))
    }
  }
  const given = values.get('feature-gates')
  if (gates.length > 0) values.set('feature-gates', joinGates(gates, given === undefined ? given : String(given)))
  return { path, values, aliases: aliasTexts, misplaced, log }
}

/** String flags whose value is a comma-separated list, so that the file may give them as a list. */
const listLikeStrings: ReadonlySet<FlagName> = new Set(['initial-cluster', 'discovery-endpoints', 'auth-token'])

/** Finds a value of the wrong shape. Ignoring it would start the member with a default instead of the intended setting. */
function findMisshapenValue(
  section: object,
  parents: readonly string[],
): { readonly keys: readonly string[]; readonly problem: string } | undefined {
  for (const [written, value] of Object.entries(section)) {
    const keys = [...parents, written]
    const key = keys.join('.').toLowerCase()
    const problem = checkShape(key, value)
    if (problem !== undefined) return { keys, problem }
    const nested = sections.has(key) && isMapping(value) ? findMisshapenValue(value, keys) : undefined
    if (nested !== undefined) return nested
  }
  return undefined
}

function checkShape(key: string, value: unknown): string | undefined {
  if (isPlaceholder(key) || hasPlaceholder(value))
    return 'this looks like a {{ template }} placeholder: render the file first'
  if (isEmpty(value)) return undefined
  if (sections.has(key)) return isMapping(value) ? undefined : 'want nested keys, as in "cert-file: server.crt"'
  const name = isAlias(key) ? aliases[key].for : flagsByPath.get(toCurrentName(key))
  if (name === 'c-raft-initial-topology' || (name === undefined && findReplacementGate(key) === undefined))
    return undefined
  const items: readonly unknown[] = Array.isArray(value) ? value : [value]
  if (items.some((item) => typeof item === 'object')) {
    const example = name === 'initial-cluster' ? ', as in "a=http://10.0.0.1:2380,b=http://10.0.0.2:2380"' : ''
    return `want a value as on the command line${example}, without nested keys or lists`
  }
  const isSingleString = name !== undefined && flags[name].kind.typeName === 'string' && !listLikeStrings.has(name)
  return isSingleString && items.length > 1 ? `want one value, not a list of ${items.length}` : undefined
}

function isEmpty(value: unknown): boolean {
  return (value ?? '') === '' || (Array.isArray(value) && value.length === 0)
}

function isMapping(value: unknown): value is object {
  return typeof value === 'object' && value !== null && !Array.isArray(value)
}

/** YAML reads `{{ name }}` as a mapping whose only key is the mapping `{ name }`. */
function isPlaceholder(key: string): boolean {
  return /^\{.*\}$/s.test(key)
}

function hasPlaceholder(value: unknown): boolean {
  return Array.isArray(value) ? value.some(hasPlaceholder) : isMapping(value) && Object.keys(value).some(isPlaceholder)
}

function isDeprecatedKey(key: string): boolean {
  return key.toLowerCase().startsWith('experimental-')
}

/** Yields each value with its dotted path. A list becomes a comma-separated string, and an empty value becomes null. */
function* leaves(node: object, prefix: string): Generator<[path: string, text: string | null]> {
  for (const [key, value] of Object.entries(node)) {
    const path = prefix + key
    if (isEmpty(value)) yield [path, null]
    else if (path.toLowerCase() === 'c-raft-initial-topology') yield [path, topologyText(value)]
    else if (Array.isArray(value)) yield [path, value.join(',')]
    else if (typeof value === 'object') yield* leaves(value, `${path}.`)
    else yield [path, String(value)]
  }
}

/** Converts a list of regions, or a mapping from regions to members, to the flag's syntax. */
function topologyText(value: unknown): string {
  if (Array.isArray(value)) return value.map(topologyText).join(';')
  if (typeof value !== 'object') return String(value)
  return [...leaves(value ?? {}, '')].map(([region, members]) => `${region}=${members ?? ''}`).join(';')
}

function parseValue(path: string, key: string, kind: FlagKind<unknown>, text: string): unknown {
  try {
    if (kind.fileUnitMs === undefined) return kind.parse(normalizeScalar(kind.typeName, text))
    const whole = normalizeScalar('int', text).replaceAll('_', '')
    return /^-?\d+$/.test(whole) ? Number(whole) * kind.fileUnitMs : kind.parse(text)
  } catch (cause) {
    const shown = JSON.stringify(redactSetting(key, text))
    throw invalidConfigError(`invalid value ${shown} for ${key} in ${path}: ${errorMessage(cause)}`, {
      cause,
    })
  }
}

const yes = /^(?:y|yes|on)$/i
const no = /^(?:n|no|off)$/i

/** Converts YAML 1.1 spellings of booleans and integers to the flag syntax. */
function normalizeScalar(typeName: string, text: string): string {
  if (typeName === 'bool') return yes.test(text) ? 'true' : no.test(text) ? 'false' : text
  const isWhole =
    /^u?int$/.test(typeName) && /^[+-]?[\d.]+(?:e[+-]?\d+)?$/i.test(text) && Number.isSafeInteger(Number(text))
  return isWhole && !/^[+-]?0\d/.test(text) ? String(Number(text)) : text
}

/** Without a space after its colon, a key includes its value. */
function unknownKey(path: string, written: string): DeferredLogLine {
  const key = redactArgument(written)
  const intended = findIntendedFlag(key)
  const near = intended === undefined ? suggestName(key, flagsByPath.keys()) : (flags[intended].file ?? intended)
  const fields = near === undefined ? { path, key } : { path, key, nearest: near }
  return { level: 'warn', msg: 'ignoring unknown key in config file', fields }
}
