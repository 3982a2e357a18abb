/**
 * Log line formats: `json` for programs (etcd's default), `console` as in etcd, and `text` for people.
 *
 *   console   2026-11-20T22:24:08.466455Z<tab>info<tab>server/member.ts<tab>ready to serve<tab>{"name": "default"}
 *   text      22:24:08.466 INFO  ready to serve                           name=default
 */

import { errorMessage } from '../../base/error-message.ts'
import type { Level } from './log.ts'

export type LogFormat = 'json' | 'console' | 'text'

export interface LogRecord {
  readonly level: Level
  /** Fractional milliseconds since the Unix epoch. */
  readonly wallMs: number
  readonly caller: string
  readonly name: string | undefined
  readonly msg: string
  readonly fields: { readonly [name: string]: unknown } | undefined
  /** Whether to include the stack trace of an Error field. */
  readonly stack: boolean
}

/** Each formatter returns one line, including its newline. */
export const formatters: { readonly [format in LogFormat]: (record: LogRecord) => string } = {
  json: formatJson,
  console: formatConsole,
  text: formatText,
}

function formatJson(record: LogRecord): string {
  let line = `{"level":"${record.level}","ts":"${timestamp(record.wallMs)}"`
  if (record.name !== undefined) line += `,"logger":${JSON.stringify(record.name)}`
  line += `,"caller":${JSON.stringify(record.caller)},"msg":${JSON.stringify(record.msg)}`
  for (const [name, serialized] of serializeFields(record)) line += `,${JSON.stringify(name)}:${serialized}`
  return `${line}}\n`
}

function formatConsole(record: LogRecord): string {
  const parts = [timestamp(record.wallMs), record.level]
  if (record.name !== undefined) parts.push(record.name)
  parts.push(record.caller, record.msg)
  const fields = serializeFields(record).map(([name, serialized]) => `${JSON.stringify(name)}: ${serialized}`)
  if (fields.length > 0) parts.push(`{${fields.join(', ')}}`)
  return `${parts.join('\t')}\n`
}

/** Messages are padded to this width so that the fields of most lines align. */
const textMessageWidth = 44

function formatText(record: LogRecord): string {
  const time = timestamp(record.wallMs).slice(11, 23)
  const fields = serializeFields(record).map(([name, serialized]) => `${name}=${unquoteIfSafe(serialized)}`)
  const message = fields.length > 0 ? record.msg.padEnd(textMessageWidth) : record.msg
  return `${[time, record.level.toUpperCase().padEnd(5), message, ...fields].join(' ')}\n`
}

/** Strips the quotes from a JSON string that does not need them. */
function unquoteIfSafe(serialized: string): string {
  return /^"[^\s"\\=]+"$/.test(serialized) ? serialized.slice(1, -1) : serialized
}

let timestampSecond = -1
let timestampPrefix = ''

/** Formats RFC 3339 UTC with microseconds. The prefix up to the second is cached, because lines come in bursts. */
function timestamp(wallMs: number): string {
  const microseconds = Math.floor(wallMs * 1000)
  const second = Math.floor(microseconds / 1_000_000)
  if (second !== timestampSecond) {
    timestampSecond = second
    timestampPrefix = new Date(second * 1000).toISOString().slice(0, 20)
  }
  return `${timestampPrefix}${String(microseconds - second * 1_000_000).padStart(6, '0')}Z`
}

function serializeFields(record: LogRecord): [string, string][] {
  const serialized: [string, string][] = []
  for (const [name, value] of Object.entries(record.fields ?? {})) {
    if (value === undefined) continue
    serialized.push([name, serializeValue(value)])
    if (record.stack && value instanceof Error) serialized.push(['stacktrace', serializeValue(value.stack)])
  }
  return serialized
}

/** Logging must never throw, so a value that JSON cannot represent, such as a cycle, becomes a placeholder. */
function serializeValue(value: unknown): string {
  switch (typeof value) {
    case 'string':
      return JSON.stringify(value)
    case 'number':
      return Number.isFinite(value) ? String(value) : `"${value}"`
    case 'bigint':
      return value.toString()
    default:
      try {
        return JSON.stringify(value, jsonReplacer) ?? JSON.stringify(String(value))
      } catch (error) {
        return JSON.stringify(`(not shown: ${errorMessage(error)})`)
      }
  }
}

/** Detects a Buffer through `this[key]`, because `value` has already been converted by the Buffer's `toJSON`. */
function jsonReplacer(this: unknown, key: string, value: unknown): unknown {
  const original = (this as Record<string, unknown>)[key]
  if (original instanceof Uint8Array) return Buffer.from(original).toString('base64')
  if (value instanceof Error) return errorText(value)
  if (typeof value === 'bigint') return value.toString()
  if (value instanceof Map) return Object.fromEntries(value)
  if (value instanceof Set) return [...value]
  return value
}

/** Joins an error's message with those of its causes: `open segment 7: ENOSPC: no space left on device`. */
export function errorText(error: Error): string {
  let text = ''
  for (let next: unknown = error; next instanceof Error; next = next.cause) {
    const message = next.message === '' ? next.name : next.message
    if (!text.includes(message)) text += text === '' ? message : `: ${message}`
  }
  return text
}
