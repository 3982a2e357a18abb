/**
 * A strict JSON parser (RFC 8259). `JSON.parse` is not enough: it rounds large numbers, drops duplicate fields, and
 * reports positions differently or not at all, depending on the engine.
 */
import { maxDepth, PositionError, type SyntaxNode, type TextNode, tooDeep, tooManyValues } from './syntax.ts'

const whitespace = /[ \t\r\n]*/y
const literal = /(?:-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?|true|false|null)(?![\w.])/y
const unescaped = /[ !#-[\]-\uffff]*/y
const escapeSequence = /\\(?:["\\/bfnrt]|u[0-9a-fA-F]{4})/y

/**
 * Counts the values without building them, because the tree of a file at the limit takes more than a gigabyte. Malformed
 * text is left to the parser.
 * @throws PositionError if there are more than `valuesMax` values besides the first document
 */
export function checkJsonSize(text: string, valuesMax: number): void {
  let values = -1
  let isInWord = false
  for (let at = 0; at < text.length; at++) {
    const character = text.charAt(at)
    const isWord = !'"{}[],: \t\r\n'.includes(character)
    const startsValue = character === '{' || character === '[' || (isWord && !isInWord)
    isInWord = isWord
    const start = at
    if (character === '"') {
      for (at++; at < text.length && text[at] !== '"'; at++) if (text[at] === '\\') at++
      whitespace.lastIndex = at + 1
      if (whitespace.test(text) && text[whitespace.lastIndex] === ':') continue
    } else if (!startsValue) continue
    if (++values > valuesMax) throw tooManyValues(start, valuesMax)
  }
}

export class JsonParser {
  readonly #text: string
  #at = 0

  constructor(text: string) {
    this.#text = text
  }

  /** Parses text that holds exactly one value. @throws PositionError */
  parseDocument(): SyntaxNode {
    const node = this.#parseValue(0)
    if (this.#peek() !== undefined) this.#fail('the end of the text')
    return node
  }

  /** Parses any number of values that each start on a new line, as in JSON Lines. @throws PositionError */
  parseDocuments(): SyntaxNode[] {
    const nodes: SyntaxNode[] = []
    while (this.#peek() !== undefined) {
      nodes.push(this.#parseValue(0))
      if (!/[\r\n]/.test(this.#match(whitespace)) && this.#peek() !== undefined) this.#fail('the end of the line')
    }
    return nodes
  }

  #parseValue(depth: number): SyntaxNode {
    const first = this.#peek()
    const at = this.#at
    if (depth > maxDepth) throw tooDeep(at)
    if (first === '"') return this.#parseString()
    if (first === '[') return { kind: 'list', at, items: this.#parseItems(']', () => this.#parseValue(depth + 1)) }
    if (first === '{') return { kind: 'mapping', at, fields: this.#parseItems('}', () => this.#parseField(depth + 1)) }
    const text = this.#match(literal) || this.#fail('a value')
    return text === 'null' ? { kind: 'null', at } : { kind: 'text', at, text }
  }

  #parseItems<T>(close: string, parseItem: () => T): T[] {
    const items: T[] = []
    this.#at++
    if (this.#accept(close)) return items
    do items.push(parseItem())
    while (this.#accept(','))
    return this.#accept(close) ? items : this.#fail(`"," or "${close}"`)
  }

  #parseField(depth: number): [TextNode, SyntaxNode] {
    const name = this.#peek() === '"' ? this.#parseString() : this.#fail('a name in double quotes')
    return this.#accept(':') ? [name, this.#parseValue(depth)] : this.#fail('":"')
  }

  #parseString(): TextNode {
    const at = this.#at++
    do this.#match(unescaped)
    while (this.#match(escapeSequence) !== '')
    const next = this.#text[this.#at]
    if (next !== '"') this.#fail(next === '\\' ? 'an escape such as \\\\ or \\n' : 'a closing quote')
    return { kind: 'text', at, text: JSON.parse(this.#text.slice(at, ++this.#at)) }
  }

  #match(pattern: RegExp): string {
    pattern.lastIndex = this.#at
    const text = pattern.exec(this.#text)?.[0] ?? ''
    this.#at += text.length
    return text
  }

  /** Skips whitespace and returns the next character. */
  #peek(): string | undefined {
    this.#match(whitespace)
    return this.#text[this.#at]
  }

  #accept(character: string): boolean {
    if (this.#peek() !== character) return false
    this.#at++
    return true
  }

  #fail(expected: string): never {
    const rest = this.#text.slice(this.#at, this.#at + 20)
    const found = rest === '' ? 'the end of the text' : JSON.stringify(/^.+/.exec(rest)?.[0] ?? rest[0])
    const advice = /^(\/[/*]|#)/.test(rest)
      ? ' Remove comments.'
      : /^['\u201c\u201d\u2018\u2019]/.test(rest)
        ? ' Use straight double quotes.'
        : ''
    throw new PositionError(this.#at, `not valid JSON: expected ${expected}, found ${found}.${advice}`)
  }
}
