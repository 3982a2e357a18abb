/** Parses a file as JSON or YAML. A malformed file is never retried in the other format. */
import { checkJsonSize, JsonParser } from './json-parser.ts'
import { type ParseOptions, rejectZeroBytes, type SyntaxNode } from './syntax.ts'
import { parseYaml } from './yaml-parser.ts'

export type FileFormat = 'json' | 'yaml'

/**
 * Returns the format that a file name declares, if any.
 * @throws Error if the name declares another format, parts of which may happen to be valid YAML
 */
export function findFormat(fileName: string): FileFormat | undefined {
  if (/\.(json[lc5]?|ndjson)$/i.test(fileName)) return 'json'
  if (/\.ya?ml$/i.test(fileName)) return 'yaml'
  const other = /\.(env|ini|toml|properties|xml|csv|tsv|hcl)$/i.exec(fileName)?.[0]
  if (other !== undefined) throw new Error(`A ${other} file cannot be imported. Convert it to JSON or YAML.`)
  return undefined
}

/**
 * @param format if undefined, text that starts with a bracket or a JavaScript comment is JSON, and other text is YAML
 * @throws PositionError
 */
export function parseDocuments(text: string, format: FileFormat | undefined, options: ParseOptions): SyntaxNode[] {
  rejectZeroBytes(text)
  const isJson = format === undefined ? /^\s*([{[]|\/[/*]\s)/.test(text) : format === 'json'
  if (!isJson) return parseYaml(text, options)
  checkJsonSize(text, options.valuesMax.json)
  return new JsonParser(text).parseDocuments()
}
