/** The flags of the audit log and of log rotation. */
import { resolve } from 'node:path'
import { errorMessage } from '../../base/error-message.ts'
import type { LogRotation } from '../../platform/telemetry/log-backups.ts'
import { invalidConfigError } from './config-error.ts'
import type { Values } from './flags.ts'

export interface AuditConfig {
  /** `stdout` or a path. */
  readonly output: string
  readonly level: Values['audit-log-level']
  readonly maxBytes: number
  readonly maxFiles: number
  readonly onFailure: Values['audit-log-on-failure']
}

/** `--audit-log` looks like a switch, so these words must not become file names. */
const offPattern = /^(?:false|f|no|n|off|0|none|null|disabled?)$/i
const onPattern = /^(?:true|t|yes|y|on|1|enabled?)$/i

export function buildAuditConfig(values: Values): AuditConfig | undefined {
  const output = values['audit-log']
  const onFailure = values['audit-log-on-failure']
  if (onPattern.test(output))
    throw invalidConfigError(`--audit-log=${output} names no destination: use stdout or a path, such as ./audit.log`)
  if (output === '' || offPattern.test(output)) {
    if (onFailure === 'drop') return undefined
    throw invalidConfigError(
      '--audit-log-on-failure=reject has no audit log to protect: set --audit-log to a file or stdout',
    )
  }
  // Two writers would split each other's lines.
  if (
    destinationOf(output) === '/dev/stderr' ||
    values['log-outputs'].map(destinationOf).includes(destinationOf(output))
  ) {
    throw invalidConfigError(
      `--audit-log=${output} is a destination of the server's log: use a file of its own, or stdout if --log-outputs does not`,
    )
  }
  const maxBytes = values['audit-log-max-bytes'] || Number.POSITIVE_INFINITY
  const maxFiles = values['audit-log-max-files']
  return { output, level: values['audit-log-level'], maxBytes, maxFiles, onFailure }
}

function destinationOf(output: string): string {
  return output === 'stdout' || output === 'stderr' ? `/dev/${output}` : resolve(output)
}

/** As in etcd, names are case-insensitive, unknown names are ignored, and 0 or null selects the default. */
export function buildLogRotation(values: Values): LogRotation | undefined {
  if (!values['enable-log-rotation']) return undefined
  const text = values['log-rotation-config-json']
  const invalid = (problem: string): Error =>
    invalidConfigError(`invalid log rotation config: --log-rotation-config-json=${text}: ${problem}`)
  let parsed: unknown
  try {
    parsed = JSON.parse(text)
  } catch (error) {
    throw invalidConfigError(
      `improperly formatted log rotation config: --log-rotation-config-json=${text}: ${errorMessage(error)}`,
    )
  }
  if (typeof parsed !== 'object' || Array.isArray(parsed)) throw invalid('want an object, such as {"maxsize":100}')
  const fields = new Map<string, unknown>(
    Object.entries(parsed ?? {}).map(([name, value]) => [name.toLowerCase(), value]),
  )
  const readLimit = (name: string, otherwise: number): number => {
    const value = fields.get(name) ?? 0
    if (typeof value !== 'number' || !Number.isInteger(value)) throw invalid(`${name} must be an integer`)
    return value > 0 ? value : otherwise
  }
  const readSwitch = (name: string): boolean => {
    const value = fields.get(name) ?? false
    if (typeof value !== 'boolean') throw invalid(`${name} must be true or false`)
    return value
  }
  return {
    maxBytes: readLimit('maxsize', 100) * 2 ** 20,
    maxAgeDays: readLimit('maxage', Number.POSITIVE_INFINITY),
    maxBackups: readLimit('maxbackups', Number.POSITIVE_INFINITY),
    localTime: readSwitch('localtime'),
    compress: readSwitch('compress'),
  }
}
