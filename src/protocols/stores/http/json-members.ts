/**
 * Splits a JSON object into its members. A value that is not a string is validated, but never built: `JSON.parse` would change
 * large numbers, and would need over fifty times the text's size for a value such as `[[[...]]]`.
 */
import { errorMessage } from '../../../base/error-message.ts'
import { findClosingQuote } from '../../../base/json-items.ts'
import { HttpError, quoteValue } from './http-error.ts'

const expectation = 'the body must be a JSON object of pairs, {"KEY": "VALUE"}'
const numberOrLiteral = /-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?|true|false|null/y

/**
 * Yields the names and values in order, including a repeated name. A string value is decoded, and any other value is its source text.
 * @throws `HttpError` if the text is not a JSON object, possibly after some members have been yielded
 */
export function* readJsonMembers(text: string): Generator<[name: string, value: string], void> {
  const reader = new JsonReader(text)
  if (!reader.accept('{')) throw new HttpError(400, `${expectation}, not ${quoteValue(text.trim())}`)
  if (!reader.accept('}')) {
    do {
      const name = reader.readName()
      const value = reader.readValue()
      if (/\p{Surrogate}/u.test(name + value)) {
        throw new HttpError(
          400,
          `the pair ${quoteValue(name)} contains a lone surrogate (\\uD800 to \\uDFFF), which is not valid Unicode`,
        )
      }
      yield [name, value]
    } while (reader.accept(','))
    reader.expect('}')
  }
  reader.expectEnd()
}

class JsonReader {
  readonly #text: string
  #at = 0
  /** For each level of nesting in the current value, 1 for an object and 0 for a list. */
  #isObjectAt: Uint8Array | undefined

  constructor(text: string) {
    this.#text = text
  }

  /** Consumes the next character after any whitespace, if it is this one. */
  accept(character: string): boolean {
    if (this.#peek() !== character) return false
    this.#at++
    return true
  }

  expect(character: string): void {
    if (!this.accept(character)) throw this.#unexpected()
  }

  expectEnd(): void {
    if (this.#peek() !== undefined) throw this.#unexpected()
  }

  /** Also consumes the colon. */
  readName(): string {
    const name = this.#readString()
    this.expect(':')
    return name
  }

  readValue(): string {
    if (this.#peek() === '"') return this.#readString()
    const from = this.#at
    this.#skipValue()
    return this.#text.slice(from, this.#at)
  }

  /** Does not recurse, because a value can be nested as deeply as it is long. */
  #skipValue(): void {
    this.#isObjectAt ??= new Uint8Array(this.#text.length)
    const isObjectAt = this.#isObjectAt
    let depth = 0
    do {
      const isObject = this.accept('{')
      if (!isObject && !this.accept('[')) this.#skipScalar()
      else if (!this.accept(isObject ? '}' : ']')) {
        isObjectAt[depth++] = Number(isObject)
        if (isObject) this.readName()
        continue
      }
      while (depth > 0 && !this.accept(',')) this.expect(isObjectAt[--depth] ? '}' : ']')
      if (depth > 0 && isObjectAt[depth - 1]) this.readName()
    } while (depth > 0)
  }

  #skipScalar(): void {
    if (this.#peek() === '"') {
      this.#readString()
      return
    }
    numberOrLiteral.lastIndex = this.#at
    if (!numberOrLiteral.test(this.#text)) throw this.#unexpected()
    this.#at = numberOrLiteral.lastIndex
  }

  #readString(): string {
    if (this.#peek() !== '"') throw this.#unexpected()
    const from = this.#at
    this.#at = findClosingQuote(this.#text, from) + 1
    try {
      return JSON.parse(this.#text.slice(from, this.#at)) as string
    } catch (error) {
      throw new HttpError(400, `${expectation}: the string at position ${from} is invalid: ${errorMessage(error)}`)
    }
  }

  /** Skips whitespace, and returns the next character. */
  #peek(): string | undefined {
    while (isWhitespace(this.#text[this.#at])) this.#at++
    return this.#text[this.#at]
  }

  #unexpected(): HttpError {
    const character = this.#peek()
    const found = character === undefined ? 'end' : JSON.stringify(character)
    return new HttpError(400, `${expectation}: unexpected ${found} at position ${this.#at}`)
  }
}

function isWhitespace(character: string | undefined): boolean {
  return character === ' ' || character === '\n' || character === '\r' || character === '\t'
}
