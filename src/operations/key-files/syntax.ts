/** The syntax tree that JSON and YAML files are parsed into. Scalars stay strings, so `1.10` does not become `1.1`. */

export interface TextNode {
  readonly kind: 'text'
  /** The node's offset in the file's text. */
  readonly at: number
  readonly text: string
}
export interface MappingNode {
  readonly kind: 'mapping'
  readonly at: number
  /** In file order, including duplicates. */
  readonly fields: readonly (readonly [name: TextNode, value: SyntaxNode])[]
}
export type SyntaxNode =
  | TextNode
  | MappingNode
  | { readonly kind: 'list'; readonly at: number; readonly items: readonly SyntaxNode[] }
  | { readonly kind: 'null'; readonly at: number }

/** Bounds recursion. */
export const maxDepth = 200

/** Bounds the memory and time that a file costs. A YAML alias counts as a copy of its anchor. */
export interface ParseOptions {
  readonly bytesMax: number
  /** The number of fields and list items, by format. */
  readonly valuesMax: { readonly json: number; readonly yaml: number }
  /** Accepts YAML's merge key, `<<`. */
  readonly allowsMerge?: boolean
}

export function tooManyValues(at: number, valuesMax: number, advice = 'Split it.'): PositionError {
  return new PositionError(
    at,
    `the file exceeds the limit of ${valuesMax.toLocaleString('en-US')} fields and list items. ${advice}`,
  )
}

export function tooDeep(at: number): PositionError {
  return new PositionError(at, `the document is nested more than ${maxDepth} levels deep.`)
}

/** Neither format allows NUL, which the YAML library would nevertheless read as a part of a name or value. */
export function rejectZeroBytes(text: string): void {
  const at = text.indexOf('\0')
  if (at !== -1)
    throw new PositionError(
      at,
      'the file is binary, or is UTF-16 without a byte order mark, or UTF-32. Save it as UTF-8.',
    )
}

/** An error at an offset in a file's text. */
export class PositionError extends Error {
  override readonly name = 'PositionError'
  readonly at: number

  constructor(at: number, message: string) {
    super(message)
    this.at = at
  }

  /** Returns the message, prefixed with the line and column of the error in `text`. */
  describe(text: string): string {
    const before = text.slice(0, this.at)
    // An array of the lines of a large file could exhaust the heap.
    const lineBreak = /\r\n?|\n/g
    let line = 1
    let lineStart = 0
    for (; lineBreak.test(before); line++) lineStart = lineBreak.lastIndex
    return `Line ${line}, column ${before.length - lineStart + 1}: ${this.message}`
  }
}
