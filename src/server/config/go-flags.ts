/**
 * Parses a command line as Go's flag package does: `-x v`, `--x v` or `--x=v`. Booleans are `--x` or `--x=false`, never
 * `--x false`. The last occurrence of a flag wins, and parsing stops at the first argument that is not a flag.
 */

import { errorMessage } from '../../base/error-message.ts'
import { redactArgument, redactSetting } from '../../base/redact.ts'
import { scanGoFlags } from '../../platform/command-line/go-flag-scanner.ts'
import { suggestName } from '../../platform/command-line/suggest-name.ts'
import type { DeferredLogLine } from '../../platform/telemetry/log.ts'
import { usageError } from './config-error.ts'
import { bool, type FlagKind } from './flag-kinds.ts'
import { aliases, controlFlags, flags, isAlias, isFlagName, obsoleteFlags } from './flags.ts'
import { deprecatedNameWarning, findReplacementGate, joinGates, toCurrentName } from './old-names.ts'

export interface ScannedFlags {
  /** Each flag's validated string value, keyed by the name that was used (possibly an alias). */
  readonly given: ReadonlyMap<string, string>
  readonly help: boolean
  /** The arguments after the flags. */
  readonly rest: readonly string[]
  readonly log: readonly DeferredLogLine[]
}

/** @throws ConfigError with exit code 2 */
export function scanFlags(argv: readonly string[]): ScannedFlags {
  const given = new Map<string, string>()
  const legacyGates: string[] = []
  const log: DeferredLogLine[] = []
  const words = [...argv]
  for (const { word, name: written, takeValue } of scanGoFlags(words)) {
    if (written === '') throw usageError(`bad flag syntax: ${redactArgument(word)}`)
    const gate = findReplacementGate(written)
    if (gate !== undefined) {
      const enabled = takeValue(true) ?? ''
      checkValue(written, bool as FlagKind<unknown>, enabled)
      legacyGates.push(`${gate}=${enabled}`)
      log.push(deprecatedNameWarning(`--${written}`, `--feature-gates=${gate}=true`))
      continue
    }
    const name = toCurrentName(written)
    if (name !== written) log.push(deprecatedNameWarning(`--${written}`, `--${name}`))
    if (obsoleteFlags.includes(name)) {
      log.push({ level: 'warn', msg: 'flag is no longer supported - ignoring', fields: { 'flag-name': name } })
      continue
    }
    const kind = findFlagKind(name)
    if (kind === undefined) {
      if (name === 'h' || name === 'help') return { given, help: true, rest: [], log }
      throw usageError(`flag provided but not defined: -${redactArgument(name)}${suggestion(name)}`)
    }
    const text = takeValue(kind.typeName === 'bool')
    if (text === undefined) throw usageError(`flag needs an argument: -${name}`)
    checkValue(name, kind, text)
    given.set(name, text)
  }
  if (words[0]?.startsWith('---')) throw usageError(`bad flag syntax: ${redactArgument(words[0])}`)
  if (words[0] === '--') words.shift()
  if (legacyGates.length > 0) given.set('feature-gates', joinGates(legacyGates, given.get('feature-gates')))
  return { given, help: false, rest: words, log }
}

/** The kind of a flag, an alias or a control flag. */
export function findFlagKind(name: string): FlagKind<unknown> | undefined {
  if (isFlagName(name)) return flags[name].kind as FlagKind<unknown>
  if (isAlias(name)) return flags[aliases[name].for].kind as FlagKind<unknown>
  if (Object.hasOwn(controlFlags, name))
    return controlFlags[name as keyof typeof controlFlags].kind as FlagKind<unknown>
  return undefined
}

/** All flag names that the command line accepts. */
export const knownNames: readonly string[] = [
  ...Object.keys(flags),
  ...Object.keys(aliases),
  ...Object.keys(controlFlags),
  'help',
]

function checkValue(name: string, kind: FlagKind<unknown>, text: string): void {
  try {
    kind.parse(text)
  } catch (cause) {
    const what = kind.typeName === 'bool' ? 'boolean value' : 'value'
    const flagLabel = kind.typeName === 'bool' ? `-${name}` : `flag -${name}`
    const shown = JSON.stringify(redactSetting(name, text))
    throw usageError(`invalid ${what} ${shown} for ${flagLabel}: ${errorMessage(cause)}`, { cause })
  }
}

function suggestion(name: string): string {
  const near = suggestName(name, knownNames)
  return near === undefined ? '' : `\nDid you mean --${near}?`
}
