/**
 * Matches a pattern against keys and values, with a timeout. The event loop only copies bytes and never compiles the
 * pattern.
 */

import { type SearchRequest, SearchTarget } from '../../../generated/keelson/explorer.ts'
import { Code } from '../../../rules/errors.ts'
import type { KeyValueBatch } from '../../../state/mvcc/explore/batch.ts'
import { failure, type Timers } from '../calls/service.ts'
import {
  compilesQuickly,
  type MatchResult,
  type MatchRunner,
  startProcessRunner,
  startThreadRunner,
} from './match-runner.ts'

/** A typical pattern takes about a millisecond per batch. */
const batchSecondsMax = 10
const byteEscape = /\\x[0-9a-fA-F]{2}/

/**
 * The `u` flag is used only when needed. It rejects common expressions such as `a\-b` and `{"id"`, and it slows
 * compilation by turning each `.` and character class into a set of alternatives.
 */
function needsUnicode(pattern: string, regex: boolean): boolean {
  return (regex ? /[\u{10000}-\u{10ffff}]|\\u\{/u : /\P{ASCII}/u).test(pattern)
}

/**
 * Translates a literal pattern for text that is decoded as latin-1. The console shows a byte that is not visible text as `\xNN`,
 * so that notation matches the byte, as well as itself.
 */
function toBytePattern(pattern: string, ignoreCase: boolean): string {
  const literal = (character: string): string => {
    const cases = ignoreCase ? [character, character.toLowerCase(), character.toUpperCase()] : [character]
    return `(?:${[...new Set(cases)].map((each) => Buffer.from(each).toString('hex').replace(/../g, '\\x$&')).join('|')})`
  }
  return pattern.replace(/\\x\p{AHex}{2}|./gsu, (part) =>
    byteEscape.test(part) ? `(?:${part}|${[...part].map(literal).join('')})` : literal(part),
  )
}

function describePattern({ pattern, regex, ignoreCase }: SearchRequest) {
  if (!regex && byteEscape.test(pattern))
    return { source: toBytePattern(pattern, ignoreCase), flags: '', encoding: 'latin1' }
  return {
    source: regex ? pattern : pattern.replaceAll(/[\\^$.*+?()[\]{}|]/g, '\\$&'),
    flags: (ignoreCase ? 'i' : '') + (needsUnicode(pattern, regex) ? 'u' : ''),
    encoding: 'utf8',
  }
}

export class Matcher {
  readonly #runner: MatchRunner
  readonly #timers: Timers
  #waiting: { resolve(hits: readonly MatchResult[]): void; reject(error: unknown): void } | undefined
  #failure: unknown

  constructor(request: SearchRequest, timers: Timers) {
    const { pattern, regex, target, namespaceBytes } = request
    const unicode = needsUnicode(pattern, regex)
    const matchOptions = {
      ...describePattern(request),
      literal: !regex,
      keys: target !== SearchTarget.VALUES,
      values: target !== SearchTarget.KEYS,
      namespaceBytes,
    }
    this.#timers = timers
    this.#runner = (!regex || (!unicode && compilesQuickly(pattern)) ? startThreadRunner : startProcessRunner)(
      matchOptions,
      {
        onHits: (hits) => this.#waiting?.resolve(hits),
        onError: (error) => {
          // A RangeError means that the pattern overflowed the stack.
          const isPatternError = error.name === 'SyntaxError' || error.name === 'RangeError'
          this.#fail(
            isPatternError
              ? failure(Code.InvalidArgument, `keelson: the pattern cannot be used: ${error.message}`)
              : error,
          )
        },
      },
    )
  }

  /** Calls must not overlap. */
  async match({ content, count }: KeyValueBatch): Promise<readonly MatchResult[]> {
    if (this.#failure !== undefined) throw this.#failure
    const timeoutMessage = `keelson: the pattern took over ${batchSecondsMax} s for ${count} keys: avoid nested repetition such as (a+)+, and a leading .*`
    const timer = this.#timers.after(batchSecondsMax * 1000, () =>
      this.#fail(failure(Code.InvalidArgument, timeoutMessage)),
    )
    try {
      return await new Promise((resolve, reject) => {
        this.#waiting = { resolve, reject }
        this.#runner.send(content)
      })
    } finally {
      timer.cancel()
    }
  }

  /** Fails the match in progress. */
  cancel(): void {
    this.#fail(failure(Code.Canceled, 'context canceled'))
  }

  async close(): Promise<void> {
    await this.#runner.stop()
  }

  #fail(reason: unknown): void {
    this.#failure ??= reason
    this.#waiting?.reject(this.#failure)
  }
}
