/**
 * Supports `GODEBUG=http2debug=2`, which is used to debug etcd connections. Go servers then print each header field
 * that they decode:
 *
 *   2026/11/20 22:24:08 http2: decoded hpack field header field ":authority" = "localhost:2379"
 */

import { quote } from '../../platform/command-line/go-text.ts'
import { openStandardStream } from '../../platform/telemetry/log-sink.ts'
import type { FieldsListener } from './http2/header-reader.ts'

/**
 * Returns a listener that prints header fields, or undefined if debugging is off.
 * @param godebug the value of GODEBUG: comma-separated settings
 * @param write receives each line; defaults to stderr
 */
export function createHeaderPrinter(godebug = '', write?: (line: string) => void): FieldsListener | undefined {
  if (!godebug.split(',').includes('http2debug=2')) return undefined
  const print = write ?? printToStderr()
  return (fields) => {
    const time = goTime(new Date())
    for (const { name, value } of fields) {
      const shown = `${quote(Buffer.from(name, 'latin1'))} = ${quote(Buffer.from(value, 'latin1'))}`
      print(`${time} http2: decoded hpack field header field ${shown}\n`)
    }
  }
}

function printToStderr(): (line: string) => void {
  const sink = openStandardStream('stderr')
  return (line) => sink.write(line)
}

/** Formats local time as Go's `log` package does. */
function goTime(now: Date): string {
  const two = (part: number): string => String(part).padStart(2, '0')
  const date = [now.getFullYear(), two(now.getMonth() + 1), two(now.getDate())].join('/')
  return `${date} ${[now.getHours(), now.getMinutes(), now.getSeconds()].map(two).join(':')}`
}
