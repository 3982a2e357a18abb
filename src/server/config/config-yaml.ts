/**
 * Parses the YAML of the config file, in time and memory that are linear in its size.
 *
 * The failsafe schema keeps every scalar as a string, so that a token `0123` or an id `1e3` does not become a number. Only `null` and `~`
 * mean "no value".
 */

import { createRequire } from 'node:module'
import type * as yaml from 'yaml'
import { redactArgument, redactYamlError } from '../../base/redact.ts'
import { maxDepth, PositionError, rejectZeroBytes, tooDeep, tooManyValues } from '../../operations/key-files/syntax.ts'
import { checkYamlSize } from '../../operations/key-files/yaml-size.ts'
import type { DeferredLogLine } from '../../platform/telemetry/log.ts'
import { invalidConfigError } from './config-error.ts'

/** Loaded lazily, because the YAML parser accounts for a tenth of the startup time. */
const loadYaml = (): typeof yaml => createRequire(import.meta.url)('yaml')

/** The fields and list items of a file. A member has about 200 settings. */
export const configItemsMax = 10_000
const sizeAdvice = "Check that it is the member's configuration, and remove other data from it."

export interface ParsedYaml {
  readonly document: unknown
  /** A warning for anything that was ignored. */
  readonly log: DeferredLogLine[]
  /** Returns ` at line L, column C` for a value, or '' if its position in the file is unknown. */
  readonly locate: (keys: readonly string[]) => string
}

/**
 * Parses the first document, as etcd does.
 * @throws ConfigError
 */
export function parseConfigYaml(path: string, content: string): ParsedYaml {
  // A lone carriage return is also a line ending.
  const text = content.replace(/\r(?!\n)/g, '\n')
  try {
    return parse(path, text)
  } catch (cause) {
    const reason = cause instanceof PositionError ? cause.describe(text) : redactYamlError(cause)
    throw invalidConfigError(`cannot read config file ${path}: ${reason}`, { cause })
  }
}

function parse(path: string, text: string): ParsedYaml {
  const { isNode, Lexer, LineCounter, parseAllDocuments } = loadYaml()
  rejectZeroBytes(text)
  checkYamlSize(text, new Lexer().lex(text), configItemsMax, sizeAdvice)
  const lineCounter = new LineCounter()
  const [first, ...others] = parseAllDocuments(text, {
    schema: 'failsafe',
    customTags: ['null'],
    merge: true,
    lineCounter,
    logLevel: 'error',
    // The library compares every pair of keys.
    uniqueKeys: false,
    // A pretty error quotes the surrounding lines, which may hold a password.
    prettyErrors: false,
  })
  const [error] = first?.errors ?? []
  if (error !== undefined) throw new PositionError(error.pos[0], redactYamlError(error))
  const warning = (msg: string, fields = {}): DeferredLogLine => ({ level: 'warn', msg, fields: { path, ...fields } })
  const log = [...findRepeatedKeys(first?.contents ?? null)].map((key) =>
    warning('duplicate key in the config file; using the last value', { key: redactArgument(key) }),
  )
  if (others.length > 0) log.push(warning('the config file has several documents; only the first one counts'))
  const locate: ParsedYaml['locate'] = (keys) => {
    const node = first?.getIn(keys, true)
    const offset = isNode(node) ? node.range?.[0] : undefined
    if (offset === undefined) return ''
    const { line, col } = lineCounter.linePos(offset)
    return ` at line ${line}, column ${col}`
  }
  return { document: first?.toJS() ?? null, log, locate }
}

/**
 * Returns each key that a mapping repeats. The walk counts an alias as a copy of its anchor, so it also rejects aliases that multiply or
 * contain themselves.
 * @throws PositionError
 */
function findRepeatedKeys(root: yaml.ParsedNode | null): Set<string> {
  const { isAlias, isPair, isScalar } = loadYaml()
  const repeated = new Set<string>()
  const anchors = new Map<string, yaml.ParsedNode>()
  const targets = new Map<yaml.Alias, yaml.ParsedNode | null>()
  let items = 0
  const walk = (node: yaml.ParsedNode | null, depth: number, isCopy: boolean): void => {
    if (node === null) return
    if (depth > maxDepth) throw tooDeep(node.range[0])
    if (isAlias(node)) {
      if (!isCopy) targets.set(node, anchors.get(node.source) ?? null)
      walk(targets.get(node) ?? null, depth, true)
      return
    }
    if (node.anchor !== undefined && !isCopy) anchors.set(node.anchor, node)
    if (isScalar(node)) return
    items += node.items.length
    if (items > configItemsMax) throw tooManyValues(node.range[0], configItemsMax, sizeAdvice)
    const keys = new Set<unknown>()
    for (const item of node.items) {
      for (const child of isPair(item) ? [item.key, item.value] : [item]) walk(child, depth + 1, isCopy)
      if (!isPair(item) || !isScalar(item.key)) continue
      if (keys.has(item.key.value)) repeated.add(String(item.key.value))
      keys.add(item.key.value)
    }
  }
  walk(root, 0, false)
  return repeated
}
