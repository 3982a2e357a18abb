/** Parses YAML, and rejects the constructs that YAML would probably read differently than their author intended. */
import { isAlias, isMap, isScalar, Lexer, type Pair, type ParsedNode, parseAllDocuments, type Scalar } from 'yaml'
import { type MappingNode, type ParseOptions, PositionError, type SyntaxNode, type TextNode } from './syntax.ts'
import { checkYamlSize } from './yaml-size.ts'

/** The size of a node with its aliases expanded. */
interface Size {
  values: number
  characters: number
}

/** Converts the documents of one file. An alias shares the node of its anchor, but counts in full, because readers expand it. */
class Converter {
  readonly #options: ParseOptions
  readonly #anchors = new Map<string, Size & { readonly node: SyntaxNode }>()
  readonly #total: Size = { values: 0, characters: 0 }

  constructor(options: ParseOptions) {
    this.#options = options
  }

  convertDocument(contents: ParsedNode): SyntaxNode {
    this.#anchors.clear()
    return this.#convert(contents, false)
  }

  #convert(node: ParsedNode, inFlow: boolean): SyntaxNode {
    const [at] = node.range
    if (isAlias(node)) {
      const target = this.#anchors.get(node.source)
      if (target === undefined)
        throw new PositionError(at, `the alias *${node.source} has no earlier anchor. Put text in quotes.`)
      this.#count(at, target)
      return target.node
    }
    if (node.tag !== undefined && !(isScalar(node) && node.tag === 'tag:yaml.org,2002:str')) {
      throw new PositionError(
        at,
        `the YAML tag ${node.tag} is not supported. Put text in quotes, and bytes in "valueBase64".`,
      )
    }
    const before = { ...this.#total }
    this.#count(
      at,
      isScalar(node)
        ? { values: 0, characters: String(node.value).length }
        : { values: node.items.length, characters: 0 },
    )
    let converted: SyntaxNode
    if (isScalar(node)) converted = convertScalar(node, inFlow)
    else if (isMap(node))
      converted = { kind: 'mapping', at, fields: this.#convertFields(node.items, node.flow === true) }
    else converted = { kind: 'list', at, items: node.items.map((item) => this.#convert(item, node.flow === true)) }
    if (node.anchor !== undefined) {
      const { values, characters } = this.#total
      this.#anchors.set(node.anchor, {
        node: converted,
        values: values - before.values,
        characters: characters - before.characters,
      })
    }
    return converted
  }

  #count(at: number, { values, characters }: Size): void {
    const { valuesMax, bytesMax } = this.#options
    this.#total.values += values
    this.#total.characters += characters
    if (this.#total.values <= valuesMax.yaml && this.#total.characters <= bytesMax) return
    const limit = `${valuesMax.yaml.toLocaleString('en-US')} fields and list items, or ${bytesMax >> 20} MiB`
    throw new PositionError(at, `with its aliases expanded, the file exceeds the limit of ${limit}. Split it.`)
  }

  /** A mapping's own fields override merged ones, and an earlier merged mapping overrides a later one. */
  #convertFields(pairs: readonly Pair<ParsedNode, ParsedNode | null>[], inFlow: boolean): MappingNode['fields'] {
    const merged = new Map<string, MappingNode['fields'][number]>()
    const own: [TextNode, SyntaxNode][] = []
    for (const pair of pairs) {
      const [name, value] = this.#convertField(pair, inFlow)
      if (!(isScalar(pair.key) && pair.key.type === 'PLAIN' && name.text === '<<')) {
        own.push([name, value])
        merged.delete(name.text)
        continue
      }
      if (!this.#options.allowsMerge)
        throw new PositionError(name.at, 'YAML merge keys (<<) are not supported. Write out the merged fields.')
      for (const source of value.kind === 'list' ? value.items.toReversed() : [value]) {
        if (source.kind !== 'mapping') throw new PositionError(name.at, '<< needs a mapping, or a list of mappings.')
        for (const field of source.fields) merged.set(field[0].text, field)
      }
      // Helm lets the merge override an earlier field, and the YAML specification does not.
      if (own.some(([{ text }]) => merged.has(text)))
        throw new PositionError(name.at, '<< repeats an earlier field. Move it to the top of its mapping.')
    }
    return [...merged.values(), ...own]
  }

  #convertField({ key, value }: Pair<ParsedNode, ParsedNode | null>, inFlow: boolean): [TextNode, SyntaxNode] {
    const [at] = key.range
    const name = this.#convert(key, inFlow)
    if (name.kind !== 'text')
      throw new PositionError(at, 'a name must be text. Put it in quotes, or render the template first.')
    return [name, value === null ? { kind: 'null', at } : this.#convert(value, inFlow)]
  }
}

function convertScalar({ range: [at], type, tag, value }: Scalar.Parsed, inFlow: boolean): SyntaxNode {
  const text = String(value)
  if (type === 'QUOTE_DOUBLE' || type === 'QUOTE_SINGLE') return { kind: 'text', at, text }
  if (text === '') return { kind: 'null', at }
  if (type !== 'PLAIN' || tag !== undefined) return { kind: 'text', at, text }
  if (/^(null|Null|NULL|~)$/.test(text)) return { kind: 'null', at }
  if (inFlow && /["\u201c\u201d]|(^|\s)\/[/*](\s|$)/.test(text)) {
    throw new PositionError(
      at,
      `${text.slice(0, 80)} looks like malformed JSON. Remove comments, and use straight quotes.`,
    )
  }
  return { kind: 'text', at, text }
}

/** The library does not treat a lone CR as a line break. `replace` would keep every line of a large file on the heap. */
function replaceLoneReturns(text: string): string {
  if (!/\r(?!\n)/.test(text)) return text
  const cr = 0x0d
  const lf = 0x0a
  const bytes = new TextEncoder().encode(text)
  for (let at = bytes.indexOf(cr); at >= 0; at = bytes.indexOf(cr, at + 1)) if (bytes[at + 1] !== lf) bytes[at] = lf
  return new TextDecoder('utf-8', { ignoreBOM: true }).decode(bytes)
}

/** Empty documents are omitted. @throws PositionError */
export function parseYaml(file: string, options: ParseOptions): SyntaxNode[] {
  const text = replaceLoneReturns(file)
  checkYamlSize(text, new Lexer().lex(text), options.valuesMax.yaml)
  const converter = new Converter(options)
  // The library's check for duplicate keys takes quadratic time.
  const settings = { schema: 'failsafe', logLevel: 'error', uniqueKeys: false, prettyErrors: false } as const
  return parseAllDocuments(text, settings).flatMap(({ errors: [error], contents }) => {
    if (error !== undefined) throw new PositionError(error.pos[0], `not valid YAML: ${error.message}.`)
    const node = contents && converter.convertDocument(contents)
    return node === null || node.kind === 'null' ? [] : [node]
  })
}
