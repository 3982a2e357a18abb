/**
 * Flag value types. Each one defines how a value is parsed and formatted.
 *
 * `parse` throws an Error with the message that Go's flag package (or etcd's own value type) would give. If that
 * message names no remedy, a second line does.
 */
import { errorMessage } from '../../base/error-message.ts'
import { parseTime } from '../../base/human-time.ts'
import {
  durationRemedy,
  formatGoDuration,
  parseBool,
  parseDuration,
  parseInteger,
} from '../../platform/command-line/go-values.ts'
import { parseFeatureGates } from './feature-gates.ts'
import { formatUrlList, parseUrls, type Url, type UrlUse } from './urls.ts'

export interface FlagKind<T> {
  /** The type name in help text, such as `int` or `duration`. A `bool` flag may be given without a value. */
  readonly typeName: string
  readonly parse: (text: string) => T
  readonly show: (value: T) => string
  /** Milliseconds per unit for durations, which are integers in the config file. */
  readonly fileUnitMs?: number
}

export const text: FlagKind<string> = { typeName: 'string', parse: (given) => given, show: String }

export const bool: FlagKind<boolean> = { typeName: 'bool', parse: parseBool, show: String }

const safe = Number.MAX_SAFE_INTEGER

function integer(typeName: string, min: number, max: number, remedy?: (given: string) => string): FlagKind<number> {
  const range = max < safe ? ` from ${min} to ${max}` : min === 0 ? ', 0 or more,' : ''
  const parse = (given: string): number => {
    try {
      return parseInteger(given, { min, max })
    } catch (cause) {
      throw new Error(`${errorMessage(cause)}\n${remedy?.(given) ?? `Use a whole number${range} without a unit.`}`, {
        cause,
      })
    }
  }
  return { typeName, parse, show: String }
}

function sizeRemedy(given: string): string {
  const [, amount = '8', prefix = 'M'] = /^(\d+(?:\.\d+)?) ?([KMGT])i?B?$/i.exec(given) ?? []
  const size = Math.round(Number(amount) * 1024 ** (1 + 'KMGT'.indexOf(prefix.toUpperCase())))
  return `Use a number of bytes without a unit, such as ${size} for ${amount} ${prefix.toUpperCase()}iB.`
}

export const int = integer('int', -safe, safe)
export const uint = integer('uint', 0, safe)
export const uint32 = integer('uint', 0, 0xffff_ffff)
/** etcd's sizes, which take no unit. */
export const intBytes = integer('int', -safe, safe, sizeRemedy)
export const uintBytes = integer('uint', 0, safe, sizeRemedy)

const byteUnits: { readonly [unit: string]: number } = { '': 1, KiB: 1024, MiB: 1024 ** 2, GiB: 1024 ** 3 }

/** A byte size, such as `1048576` or `64MiB`. */
export const bytes: FlagKind<number> = {
  typeName: 'bytes',
  parse: (given) => {
    const [, amount, unit = ''] = /^(\d[\d_]*)(KiB|MiB|GiB)?$/.exec(given) ?? []
    if (amount === undefined) throw new Error('want a number of bytes, optionally with KiB, MiB or GiB')
    return parseInteger(amount, { min: 0, max: safe }) * (byteUnits[unit] ?? 1)
  },
  show: (value) => {
    const unit = ['GiB', 'MiB', 'KiB'].find((name) => value > 0 && value % (byteUnits[name] ?? 1) === 0)
    return unit === undefined ? String(value) : `${value / (byteUnits[unit] ?? 1)}${unit}`
  },
}

/** Restricts a numeric kind to the range `min` to `max`. */
export function withMax(kind: FlagKind<number>, max: number, { min } = { min: 1 }): FlagKind<number> {
  return {
    ...kind,
    parse: (given) => {
      const value = kind.parse(given)
      if (value < min || value > max) throw new Error(`want ${min} to ${kind.show(max)}`)
      return value
    },
  }
}

/** A duration in milliseconds, `1m30s` on the command line and nanoseconds in the config file. */
export const duration: FlagKind<number> = {
  typeName: 'duration',
  parse: (given) => {
    try {
      return parseDuration(given)
    } catch (cause) {
      throw new Error(`parse error\n${durationRemedy(given)}`, { cause })
    }
  },
  show: formatGoDuration,
  fileUnitMs: 1e-6,
}

export const nonNegativeDuration: FlagKind<number> = {
  ...duration,
  parse: (given) => {
    const ms = duration.parse(given)
    if (ms < 0) throw new Error('want 0 or more')
    return ms
  },
}

/** A time with a zone, or `latest`. A relative time is rejected, because its meaning would depend on when a pod starts. */
export const restoreTime: FlagKind<string> = {
  ...text,
  parse: (given) => {
    if (/ago\s*$/i.test(given)) throw new Error('want an absolute time such as 2026-12-17T14:05:00Z, or latest')
    if (given !== '' && given !== 'latest') parseTime(given, 0)
    return given
  },
}

export function urls(use: UrlUse): FlagKind<readonly Url[]> {
  return { typeName: 'urls', parse: (given) => parseUrls(given, use), show: formatUrlList }
}

/** A comma-separated list of strings. */
export const list: FlagKind<readonly string[]> = {
  typeName: 'list',
  parse: (given) => [...new Set(given.split(',').map((word) => word.trim()))].filter((word) => word !== ''),
  show: (value) => value.join(','),
}

/** A comma-separated subset of the given words. */
export function multiChoice<const W extends string>(words: readonly W[]): FlagKind<readonly W[]> {
  return {
    typeName: 'list',
    parse: (given) =>
      list.parse(given).map((named) => {
        const word = words.find((known) => known === named.toLowerCase())
        if (word === undefined) throw new Error(`${JSON.stringify(named)} is none of ${words.join(', ')}`)
        return word
      }),
    show: (value) => value.join(','),
  }
}

/** A list of feature gates. Unlisted gates keep their defaults: see `feature-gates.ts`. */
export const gates: FlagKind<string> = {
  typeName: 'gates',
  parse: (given) => {
    parseFeatureGates(given)
    return given
  },
  show: String,
}

/**
 * One of the given words, case-insensitive.
 * @param rejection builds the error message, which differs between etcd's flags
 * @param synonyms mapped to the words that they stand for
 */
export function choice<const W extends string>(
  words: readonly W[],
  rejection: (given: string) => string = () => 'invalid value',
  synonyms: { readonly [word: string]: W } = {},
): FlagKind<W> {
  return {
    typeName: words.join('|'),
    parse: (given) => {
      const lowerCase = given.toLowerCase()
      const synonym = Object.hasOwn(synonyms, lowerCase) ? synonyms[lowerCase] : undefined
      const word = words.find((known) => known.toLowerCase() === lowerCase) ?? synonym
      if (word === undefined) throw new Error(`${rejection(given)}\nUse one of: ${words.join(', ')}.`)
      return word
    },
    show: String,
  }
}
