/**
 * Reads and writes key files in JSON or YAML, for the console and keelsonctl. An export is a list of `{ key, value }`,
 * with `keyBase64` or `valueBase64` for bytes that are not plain text, and `leased: true` for a key that has a lease. An import
 * also accepts a mapping from keys to values, and the output of `etcdctl get -w json`.
 */
import { stringify } from 'yaml'
import { decodeTextFile } from '../../base/decode-text.ts'
import { type Bytes, encodeText, escapeBytes, tryDecodePrintable } from './bytes.ts'
import { type FileFormat, parseDocuments } from './documents.ts'
import { type MappingNode, maxDepth, type ParseOptions, PositionError, type SyntaxNode } from './syntax.ts'

export interface Pair {
  readonly key: Bytes
  readonly value: Bytes
  /** True if the key had a lease, such as a lock. An import would make it permanent, and so skips it by default. */
  readonly isLeased?: boolean
}

export interface ReadOptions {
  /** Detected from the content by default. */
  readonly format?: FileFormat | undefined
  /** Turns each leaf of a nested mapping into a key, by joining the names and list indexes on its path with `/`. */
  readonly flatten?: boolean
}

interface Entry extends Pair {
  readonly at: number
}
type FieldsByName = ReadonlyMap<string, SyntaxNode>
type Warn = (warning: string) => void

/** JSON has room for the largest export. YAML takes about ten times the time to parse, and several times the memory. */
export const keyFileLimits: ParseOptions = { bytesMax: 256 << 20, valuesMax: { json: 12_000_000, yaml: 500_000 } }

/** Flattening repeats a name in every key below it. */
const maxFlattenedKeys = 1_000_000
const maxFlattenedBytes = 256 << 20

function writeField(name: 'key' | 'value', bytes: Bytes): Record<string, string> {
  const text = tryDecodePrintable(bytes)
  return text === undefined ? { [`${name}Base64`]: btoa(bytes) } : { [name]: text }
}

export function writeKeyFile(pairs: readonly Pair[], format: FileFormat): string {
  const entries = pairs.map(({ key, value, isLeased }) => ({
    ...writeField('key', key),
    ...writeField('value', value),
    ...(isLeased && { leased: true }),
  }))
  if (format === 'json') return `${JSON.stringify(entries, null, 2)}\n`
  // Always quote strings, so that no parser reads `no` or `010` as another type.
  return stringify(entries, { defaultKeyType: 'PLAIN', defaultStringType: 'QUOTE_DOUBLE', doubleQuotedAsJSON: true })
}

function quote(name: Bytes): string {
  return `"${escapeBytes(name.slice(0, 200))}"`
}

/** @param name names the node in errors */
function readText(node: SyntaxNode, name: Bytes): Bytes {
  const fail = (problem: string) => new PositionError(node.at, `${quote(name)} ${problem}`)
  if (node.kind === 'null') {
    throw fail('has no value. Write "" for an empty value, and put text such as null or #fff in quotes.')
  }
  if (node.kind !== 'text')
    throw fail(`is a nested ${node.kind}. Put it in quotes, or flatten a file that is one mapping.`)
  if (/\p{Cs}/u.test(node.text)) throw fail('has an unpaired surrogate escape. Put bytes in "valueBase64".')
  return encodeText(node.text)
}

function readBase64(node: SyntaxNode, name: string): Bytes {
  const text = readText(node, name)
  try {
    return atob(text)
  } catch {
    throw new PositionError(node.at, `"${name}" is not base64. Use "key" and "value" in a list for plain text.`)
  }
}

function readFields({ fields }: MappingNode): FieldsByName {
  const byName = new Map<Bytes, SyntaxNode>()
  for (const [node, value] of fields) {
    const name = readText(node, 'name')
    if (byName.has(name)) throw new PositionError(node.at, `${quote(name)} is repeated. Remove one of the two.`)
    byName.set(name, value)
  }
  return byName
}

/** Reads the mark of an export, or the lease ID of an entry that comes from etcdctl. */
function readIsLeased(fields: FieldsByName | undefined): boolean {
  const mark = fields?.get('leased')
  const lease = fields?.get('lease')
  if (mark === undefined) return lease?.kind === 'text' && /^-?[0-9a-f]+$/i.test(lease.text) && /[^-0]/.test(lease.text)
  if (mark.kind === 'text' && /^(true|false)$/i.test(mark.text)) return mark.text.toLowerCase() === 'true'
  throw new PositionError(mark.at, '"leased" must be true or false.')
}

function readEntry(node: SyntaxNode): Entry {
  const fields: FieldsByName = node.kind === 'mapping' ? readFields(node) : new Map()
  // Entries from etcdctl or Consul use base64 under the plain field names, unless a script has decoded them.
  const foreign = fields.has('valueBase64') ? undefined : ['mod_revision', 'flags'].find((name) => fields.has(name))
  if (foreign !== undefined) {
    const advice = `If so, name the fields "keyBase64" and "valueBase64"; if not, remove "${foreign}".`
    throw new PositionError(node.at, `the entry has "${foreign}", so it may be in base64. ${advice}`)
  }
  const read = (name: 'key' | 'value'): Bytes => {
    const text = fields.get(name)
    const base64 = fields.get(`${name}Base64`)
    if (text !== undefined && base64 === undefined) return readText(text, name)
    if (base64 !== undefined && text === undefined) return readBase64(base64, `${name}Base64`)
    throw new PositionError(node.at, `the entry needs either "${name}" or "${name}Base64".`)
  }
  return { at: node.at, key: read('key'), value: read('value'), isLeased: readIsLeased(fields) }
}

function isEtcdctlOutput(fields: FieldsByName): boolean {
  const header = fields.get('header')
  if (header?.kind !== 'mapping') return false
  return fields.has('kvs') || header.fields.some(([{ text }]) => text === 'cluster_id')
}

const decodedAdvice =
  'Import the output of etcdctl unchanged, or write a list of { key, value }, or of { key, valueBase64 } for binary values.'

/** Accepts only the base64 that etcdctl writes. `atob` alone forgives missing padding, and would turn `no` or `staging` into garbage. */
function readEtcdctlBytes(node: SyntaxNode | undefined, name: 'key' | 'value'): Bytes {
  if (node === undefined) return ''
  const text = readText(node, name)
  const bytes = text.length % 4 === 0 && /^[A-Za-z0-9+/]*={0,2}$/.test(text) ? atob(text) : undefined
  if (bytes !== undefined && btoa(bytes) === text) return bytes
  throw new PositionError(node.at, `"${name}" is not base64, so a script may have decoded it. ${decodedAdvice}`)
}

/**
 * True if the values are plain words or numbers that happen to be valid base64, such as `true`, `prod` and `8080`. The base64 of
 * binary data nearly always has padding or further capital letters.
 */
function arePlainWords(values: readonly Bytes[]): boolean {
  return (
    values.every((value) => /^[A-Z]?[a-z0-9]*$/.test(btoa(value))) &&
    values.some((value) => tryDecodePrintable(value) === undefined)
  )
}

/** etcdctl omits empty values, and omits all values with `--keys-only`. */
function readEtcdctlOutput(response: FieldsByName, at: number, warn: Warn): Entry[] {
  const kvs = response.get('kvs')
  if (kvs?.kind !== 'list') throw new PositionError(at, 'the etcdctl response has no keys in "kvs".')
  const rows = kvs.items.map((kv) => {
    const fields = kv.kind === 'mapping' ? readFields(kv) : undefined
    return { at: kv.at, key: fields?.get('key'), value: fields?.get('value'), isLeased: readIsLeased(fields) }
  })
  if (rows.every(({ value }) => value === undefined)) {
    const advice = 'Save it without --keys-only, or add "value": "" to a key.'
    throw new PositionError(kvs.at, `the file has no values, and would empty every key. ${advice}`)
  }
  const entries = rows.map(({ at, key, value, isLeased }) => ({
    at,
    isLeased,
    key: readEtcdctlBytes(key, 'key'),
    value: readEtcdctlBytes(value, 'value'),
  }))
  if (arePlainWords(entries.map(({ value }) => value))) {
    const problem = 'the values look like plain words and not like base64, so a script may have decoded them.'
    throw new PositionError(kvs.at, `${problem} ${decodedAdvice}`)
  }
  warnIfPartial(response, entries.length, warn)
  return entries
}

/** `count` is the size of the whole range, whatever a limit or a filter has left out. */
function warnIfPartial(response: FieldsByName, keyCount: number, warn: Warn): void {
  const read = (name: string): string | undefined => {
    const node = response.get(name)
    return node?.kind === 'text' ? node.text : undefined
  }
  const rangeCount = Number(read('count') ?? 0)
  if (rangeCount <= keyCount && read('more') !== 'true') return
  const share = rangeCount > keyCount ? `${keyCount} of the ${rangeCount} keys` : 'some of the keys'
  warn(
    `The etcdctl response is partial: it has only ${share} in its range. For all keys, save it without --limit or a filter.`,
  )
}

/** An empty list or mapping is stored as `[]` or `{}`, so that its key is not lost. */
function flattenFields(fields: FieldsByName): Entry[] {
  const entries: Entry[] = []
  let bytes = 0
  const visit = (key: Bytes, node: SyntaxNode, depth: number): void => {
    if (depth > maxDepth || entries.length >= maxFlattenedKeys || bytes > maxFlattenedBytes) {
      throw new PositionError(node.at, 'the file is too large or too deep to flatten. Split it, or remove its aliases.')
    }
    const children =
      node.kind === 'mapping' ? [...readFields(node)] : node.kind === 'list' ? [...node.items.entries()] : undefined
    for (const [name, child] of children ?? []) visit(`${key}${key.endsWith('/') ? '' : '/'}${name}`, child, depth + 1)
    if (children !== undefined && children.length > 0) return
    const value = children === undefined ? readText(node, key) : node.kind === 'list' ? '[]' : '{}'
    entries.push({ at: node.at, key, value })
    bytes += key.length + value.length
  }
  for (const [name, node] of fields) visit(name, node, 0)
  return entries
}

/** True for a mapping that names both a key and a value, or is a row of etcdctl's output. */
function resemblesEntry(document: SyntaxNode): boolean {
  if (document.kind !== 'mapping') return false
  const has = (...names: string[]): boolean => document.fields.some(([{ text }]) => names.includes(text))
  return has('key', 'keyBase64') && has('value', 'valueBase64', 'mod_revision')
}

/**
 * True if each document of the file is an entry, as in JSON Lines. One entry decides this for the whole file, so that a
 * malformed entry is an error, as in a list, and is not read as a mapping of keys to values.
 */
function holdsEntries(documents: readonly SyntaxNode[], text: string, flatten: boolean): boolean {
  const entry = documents.find(resemblesEntry)
  if (entry?.kind !== 'mapping') return false
  if (documents.length > 1) return true
  if (flatten) return false
  const isJsonLine = /^\{.*\}$/.test(text.trim())
  const isPlain = entry.fields.filter(([{ text }]) => text !== 'leased').length === 2
  if (isJsonLine || isPlain || readFields(entry).has('mod_revision')) return true
  const advice = 'Put it in a list if it is one entry, or flatten it if each field is a key.'
  throw new PositionError(entry.at, `the mapping has a key, a value and further fields. ${advice}`)
}

function readDocument(
  document: SyntaxNode,
  { flatten, isEntry }: { flatten: boolean; isEntry: boolean },
  warn: Warn,
): Entry[] {
  const { at } = document
  if (document.kind === 'list') return document.items.map(readEntry)
  if (document.kind !== 'mapping') {
    throw new PositionError(at, 'the file must hold a list of { key, value }, or a mapping of keys to values.')
  }
  const fields = readFields(document)
  if (isEtcdctlOutput(fields)) return readEtcdctlOutput(fields, at, warn)
  if (isEntry) return [readEntry(document)]
  if (flatten) return flattenFields(fields)
  return [...fields].map(([key, node]) => ({ at: node.at, key, value: readText(node, key) }))
}

function checkKeys(entries: readonly Entry[]): Pair[] {
  const seen = new Set<Bytes>()
  return entries.map(({ at, key, value, isLeased }) => {
    if (key === '') throw new PositionError(at, 'the entry has an empty key. Name it or remove it.')
    if (seen.has(key)) throw new PositionError(at, `${quote(key)} is repeated. Remove one of the two.`)
    seen.add(key)
    return isLeased ? { key, value, isLeased } : { key, value }
  })
}

/**
 * @param warn called for each response of etcdctl that lacks some keys of its range
 * @throws Error with the line and column of the first problem
 */
export function readKeyFile(
  file: Uint8Array,
  { format, flatten = false }: ReadOptions = {},
  warn: Warn = () => {},
): Pair[] {
  const text = decodeTextFile(file)
  try {
    const documents = parseDocuments(text, format, keyFileLimits)
    if (documents.length === 0) throw new Error('The file is empty.')
    const isEntry = holdsEntries(documents, text, flatten)
    return checkKeys(documents.flatMap((document) => readDocument(document, { flatten, isEntry }, warn)))
  } catch (error) {
    throw error instanceof PositionError ? new Error(error.describe(text)) : error
  }
}
