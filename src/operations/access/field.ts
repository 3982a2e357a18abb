/** A place in a declaration, which may be absent. Its errors give its path and its position. */

import { formatName } from '../../base/format-key.ts'
import { suggestName } from '../../platform/command-line/suggest-name.ts'
import { PositionError, type SyntaxNode } from '../key-files/syntax.ts'

export class Field {
  readonly at: number
  /** Shared by all fields of a declaration. */
  readonly warnings: string[]
  readonly #node: SyntaxNode
  readonly #path: string

  constructor(node: SyntaxNode, path = '', at = node.at, warnings: string[] = []) {
    this.warnings = warnings
    this.#node = node
    this.#path = path
    this.at = at
  }

  error(problem: string): PositionError {
    return new PositionError(this.at, `${this.#path || 'the declaration'} ${problem}.`)
  }

  warn(doubt: string): void {
    this.warnings.push(`${this.#path} ${doubt}`)
  }

  /** The entries that are not null. As in Helm's values, null removes an entry. */
  declaredEntries(): [name: string, value: Field][] {
    return this.entries().filter(([, field]) => {
      if (field.#node.kind === 'null')
        field.warn('is null, so it is not declared. Remove it, or give it a value such as {}')
      return field.#node.kind !== 'null'
    })
  }

  /** The entries of a mapping with any names. */
  entries(): [name: string, value: Field][] {
    const node = this.#node
    if (node.kind === 'null') return []
    if (node.kind !== 'mapping') throw this.error('must be a mapping of names to values')
    const names = new Set<string>()
    return node.fields.map(([{ text: name, at }, value]) => {
      const field = new Field(value, this.#childPath(name), at, this.warnings)
      if (/\p{Cs}/u.test(name)) throw field.error('has an unpaired surrogate escape. Remove it')
      if (names.has(name)) throw field.error('appears twice')
      names.add(name)
      return [name, field]
    })
  }

  /** The fields of a mapping that may have only the names in `table`. */
  fields<Name extends string>(table: Readonly<Record<Name, string>>): Record<Name, Field> {
    const names = Object.keys(table)
    const given = new Map(this.entries())
    for (const [name, field] of given) {
      if (names.includes(name)) continue
      const near = suggestName(name, names)
      throw field.error(`is unknown. ${near === undefined ? `Use ${names.join(', ')}` : `Write ${near}`}`)
    }
    const absent = (name: string): Field => new Field({ kind: 'null', at: this.at }, this.#childPath(name))
    return Object.fromEntries(names.map((name) => [name, given.get(name) ?? absent(name)])) as Record<Name, Field>
  }

  items(): Field[] {
    const node = this.#node
    if (node.kind === 'null') return []
    if (node.kind !== 'list') throw this.error('must be a list, such as [a, b]')
    return node.items.map((item, index) => new Field(item, `${this.#path}[${index}]`, item.at, this.warnings))
  }

  text(): string | undefined {
    const node = this.#node
    if (node.kind === 'null') return undefined
    if (node.kind !== 'text') throw this.error('must be text. Put it in quotes')
    return node.text
  }

  /** Also accepts the spellings of YAML 1.1, as Helm does. An absent field is false. */
  boolean(): boolean {
    const text = this.text() ?? 'false'
    if (!/^(true|yes|y|on|false|no|n|off)$/i.test(text))
      throw this.error(`must be true or false, got ${JSON.stringify(text)}`)
    return /^(true|yes|y|on)$/i.test(text)
  }

  #childPath(name: string): string {
    return this.#path === '' ? formatName(name) : `${this.#path}.${formatName(name)}`
  }
}
