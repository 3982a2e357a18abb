/**
 * Parses flags as etcdctl does (GNU style, as in Go's `pflag`). Flags may appear anywhere among the arguments, as
 * `--x v`, `--x=v`, `-w v` or `-wv`. Booleans are `--x` or `--x=false`, and `--` ends the flags. An unknown flag is
 * rejected with the closest match as a suggestion.
 */

import { splitAddresses } from '../../base/address.ts'
import { errorMessage } from '../../base/error-message.ts'
import { redactArgument, redactSetting } from '../../base/redact.ts'
import { ExitCode, Failure } from './failure.ts'
import { parseInt64, quote } from './go-text.ts'
import { boolRemedy, formatGoDuration, parseBool, parseDuration } from './go-values.ts'
import { suggestName } from './suggest-name.ts'

export interface FlagSpec<T> {
  /** The type shown in help. Empty for a boolean, which takes no argument. */
  readonly typeName: '' | 'string' | 'int' | 'duration' | 'strings'
  readonly fallback: T
  readonly help: string
  readonly short?: string
  /** A second long name. */
  readonly alias?: string
  /** The default shown in help. Omitted if it is obvious. */
  readonly shownFallback?: string
  /** Values for shell completion. */
  readonly choices?: readonly string[]
  /** True if the value is a file path. */
  readonly isFile?: boolean
  /** @throws Error with the reason why the value is invalid */
  parse(text: string, previous: T | undefined): T
}

export type FlagSpecs = { readonly [name: string]: FlagSpec<unknown> }
export type FlagValues<F extends FlagSpecs> = { readonly [K in keyof F]: F[K] extends FlagSpec<infer T> ? T : never }

export interface ParsedFlags {
  readonly values: { readonly [name: string]: unknown }
  /** The names of the flags that were set explicitly. */
  readonly given: ReadonlySet<string>
  readonly args: readonly string[]
  /** The number of `args` before `--`, or undefined if there is no `--`. */
  readonly dashAt: number | undefined
}

export function bool(help: string, fallback = false, short?: string): FlagSpec<boolean> {
  return {
    typeName: '',
    fallback,
    help,
    ...(fallback ? { shownFallback: 'true' } : {}),
    ...(short === undefined ? {} : { short }),
    parse: (text) => {
      try {
        return parseBool(text)
      } catch (cause) {
        throw new Error(`strconv.ParseBool: parsing ${quote(text)}: invalid syntax\n${boolRemedy}`, { cause })
      }
    },
  }
}

export function text(
  help: string,
  fallback = '',
  more: Pick<FlagSpec<string>, 'short' | 'choices' | 'isFile'> = {},
): FlagSpec<string> {
  const shown = fallback === '' ? {} : { shownFallback: quote(fallback) }
  return { typeName: 'string', fallback, help, ...shown, ...more, parse: (given) => given }
}

export function integer(help: string, fallback = 0): FlagSpec<number> {
  return {
    typeName: 'int',
    fallback,
    help,
    ...(fallback === 0 ? {} : { shownFallback: String(fallback) }),
    parse: (given) => {
      const value = Number(parseInt64(given))
      if (!Number.isSafeInteger(value)) throw new Error(`${given} exceeds the maximum of ${Number.MAX_SAFE_INTEGER}`)
      return value
    },
  }
}

/** A duration flag, in milliseconds. */
export function duration(help: string, fallback: number): FlagSpec<number> {
  return { typeName: 'duration', fallback, help, shownFallback: formatGoDuration(fallback), parse: parseDuration }
}

/** A comma-separated list flag. Repeating the flag appends to the list. */
export function list(help: string, fallback: readonly string[]): FlagSpec<readonly string[]> {
  return {
    typeName: 'strings',
    fallback,
    help,
    shownFallback: `[${fallback.join(',')}]`,
    parse: (given, previous) => [...(previous ?? []), ...given.split(',').filter((each) => each !== '')],
  }
}

/** Like `list`, for addresses. */
export function addressList(help: string, fallback: readonly string[]): FlagSpec<readonly string[]> {
  const spec = list(help, fallback)
  return { ...spec, parse: (given, previous) => spec.parse(splitAddresses(given).join(), previous) }
}

/** @throws Failure for an unknown flag or an invalid value */
export function parseFlags(words: readonly string[], specs: FlagSpecs): ParsedFlags {
  const values: Record<string, unknown> = {}
  const given = new Set<string>()
  const args: string[] = []
  let dashAt: number | undefined
  const rest = [...words]
  for (let word = rest.shift(); word !== undefined; word = rest.shift()) {
    if (word === '--') {
      dashAt = args.length
      args.push(...rest)
      break
    }
    if (word === '-' || !word.startsWith('-')) {
      args.push(word)
      continue
    }
    for (const { name, inline, shown } of splitFlagArgument(word, specs)) {
      const spec = specs[name]
      if (spec === undefined) throw unknownFlag(name, specs)
      const value = inline ?? (spec.typeName === '' ? 'true' : rest.shift())
      if (value === undefined) throw usageFailure(`flag needs an argument: ${shown}`)
      values[name] = parseValue(spec, shown, value, values[name])
      given.add(name)
    }
  }
  for (const [name, spec] of Object.entries(specs)) if (!given.has(name)) values[name] = spec.fallback
  return { values, given, args, dashAt }
}

/** Parses the value of a flag or environment variable. */
export function parseValue(spec: FlagSpec<unknown>, shown: string, value: string, previous: unknown): unknown {
  try {
    return spec.parse(value, previous)
  } catch (cause) {
    const text = quote(redactSetting(shown, value))
    throw usageFailure(`invalid argument ${text} for ${quote(shown)} flag: ${errorMessage(cause)}`, { cause })
  }
}

/** `inline` is the value given within the same argument, and `shown` is the flag's name in error messages. */
type FlagUse = { name: string; inline: string | undefined; shown: string }

/** Returns the flags in one argument: a single flag, or several short booleans (`-ih`). */
function splitFlagArgument(word: string, specs: FlagSpecs): FlagUse[] {
  if (word.startsWith('--')) {
    const equals = word.indexOf('=')
    const name = resolveAlias(equals < 0 ? word.slice(2) : word.slice(2, equals), specs)
    return [{ name, inline: equals < 0 ? undefined : word.slice(equals + 1), shown: withShort(name, specs) }]
  }
  const names: FlagUse[] = []
  for (let at = 1; at < word.length; at++) {
    const letter = word[at] ?? ''
    const found = Object.entries(specs).find(([, { short }]) => short === letter)
    if (found === undefined) throw usageFailure(`unknown shorthand flag: '${letter}' in ${redactArgument(word)}`)
    const [name, spec] = found
    const after = word.slice(at + 1)
    const shown = withShort(name, specs)
    if (spec.typeName !== '' || after.startsWith('=')) {
      names.push({ name, inline: after === '' ? undefined : after.replace(/^=/, ''), shown })
      break
    }
    names.push({ name, inline: undefined, shown })
  }
  return names
}

/** Resolves an alias to the flag's primary name. Other names are returned unchanged. */
export function resolveAlias(name: string, specs: FlagSpecs): string {
  return Object.hasOwn(specs, name) ? name : (Object.keys(specs).find((own) => specs[own]?.alias === name) ?? name)
}

function withShort(name: string, specs: FlagSpecs): string {
  const short = specs[name]?.short
  return short === undefined ? `--${name}` : `-${short}, --${name}`
}

function unknownFlag(name: string, specs: FlagSpecs): Failure {
  const near = suggestName(name, Object.keys(specs))
  return usageFailure(`unknown flag: --${redactArgument(name)}${near === undefined ? '' : `\nDid you mean --${near}?`}`)
}

/** An invalid command line. The command's usage is printed with the error. */
export class UsageFailure extends Failure {}

function usageFailure(message: string, options?: ErrorOptions): UsageFailure {
  return new UsageFailure(ExitCode.Error, message, options)
}

/** Formats a command's flags for help, one per line. */
export function describeFlags(specs: FlagSpecs): string {
  const lines = Object.entries(specs)
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([name, { short, typeName, help, shownFallback }]) => {
      const left = `${short === undefined ? '    ' : `-${short}, `}--${name}${typeName === '' ? '' : ` ${typeName}`}`
      return { left, right: `${help}${shownFallback === undefined ? '' : ` (default ${shownFallback})`}` }
    })
  const columns = Math.max(...lines.map(({ left }) => left.length))
  return lines.map(({ left, right }) => `  ${left.padEnd(columns)}   ${right}\n`).join('')
}
