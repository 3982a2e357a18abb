/** Parses YAML, and rejects the constructs that YAML would probably read differently than their author intended. */
import { isAlias, isMap, isScalar, type Pair, type ParsedNode, parseAllDocuments, type Scalar } from 'yaml'
import { PositionError, type SyntaxNode, type TextNode } from './syntax.ts'

/** Converts one document. An alias shares the node of its anchor, so aliases cannot multiply memory here. */
class Converter {
  readonly #anchors = new Map<string, SyntaxNode>()

  convert(node: ParsedNode, inFlow: boolean): SyntaxNode {
    const [at] = node.range
    if (isAlias(node)) {
      const target = this.#anchors.get(node.source)
      if (target !== undefined) return target
      throw new PositionError(at, `the alias *${node.source} has no earlier anchor. Put text in quotes.`)
    }
    if (node.tag !== undefined && !(isScalar(node) && node.tag === 'tag:yaml.org,2002:str')) {
      throw new PositionError(
        at,
        `the YAML tag ${node.tag} is not supported. Put text in quotes, and bytes in "valueBase64".`,
      )
    }
    let converted: SyntaxNode
    if (isScalar(node)) converted = convertScalar(node, inFlow)
    else if (isMap(node)) {
      converted = {
        kind: 'mapping',
        at,
        fields: node.items.map((pair) => this.#convertField(pair, node.flow === true)),
      }
    } else converted = { kind: 'list', at, items: node.items.map((item) => this.convert(item, node.flow === true)) }
    if (node.anchor !== undefined) this.#anchors.set(node.anchor, converted)
    return converted
  }

  #convertField({ key, value }: Pair<ParsedNode, ParsedNode | null>, inFlow: boolean): [TextNode, SyntaxNode] {
    const [at] = key.range
    const name = this.convert(key, inFlow)
    if (name.kind !== 'text')
      throw new PositionError(at, 'a name must be text. Put it in quotes, or render the template first.')
    if (isScalar(key) && key.type === 'PLAIN' && name.text === '<<') {
      throw new PositionError(at, 'YAML merge keys (<<) are not supported. Write out the merged fields.')
    }
    return [name, value === null ? { kind: 'null', at } : this.convert(value, inFlow)]
  }
}

function convertScalar({ range: [at], type, tag, value }: Scalar.Parsed, inFlow: boolean): SyntaxNode {
  const text = String(value)
  if (type === 'QUOTE_DOUBLE' || type === 'QUOTE_SINGLE') return { kind: 'text', at, text }
  if (text === '') return { kind: 'null', at }
  if (type !== 'PLAIN' || tag !== undefined) return { kind: 'text', at, text }
  if (/^(null|Null|NULL|~)$/.test(text)) return { kind: 'null', at }
  if (inFlow && /["“”]|(^|\s)\/[/*](\s|$)/.test(text)) {
    throw new PositionError(
      at,
      `${text.slice(0, 80)} looks like malformed JSON. Remove comments, and use straight quotes.`,
    )
  }
  return { kind: 'text', at, text }
}

/** Empty documents are omitted. @throws PositionError */
export function parseYaml(text: string): SyntaxNode[] {
  // Disable the library's check for duplicate keys, which takes quadratic time. Also convert each lone CR to LF,
  // because the library does not treat CR as a line break.
  const options = { schema: 'failsafe', logLevel: 'error', uniqueKeys: false, prettyErrors: false } as const
  return parseAllDocuments(text.replace(/\r(?!\n)/g, '\n'), options).flatMap(({ errors: [error], contents }) => {
    if (error !== undefined) throw new PositionError(error.pos[0], `not valid YAML: ${error.message}.`)
    const node = contents && new Converter().convert(contents, false)
    return node === null || node.kind === 'null' ? [] : [node]
  })
}
