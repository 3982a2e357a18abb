/** The flags of the audit log and of log rotation. */
import { resolve } from 'node:path'
import { errorMessage } from '../../base/error-message.ts'
import type { LogRotation } from '../../platform/telemetry/log-backups.ts'
import type { Warn } from './check.ts'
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

/** `--audit-log` looks like a switch, so these words are probably not meant as file names. */
const offPattern = /^(?:false|f|no|n|off|0|none|null|disabled?)$/i
const onPattern = /^(?:true|t|yes|y|on|1|enabled?)$/i

export function buildAuditConfig(values: Values, warn: Warn): AuditConfig | undefined {
  const output = values['audit-log']
  const onFailure = values['audit-log-on-failure']
  if (onFailure === 'drop' && (output === '' || offPattern.test(output))) return undefined
  // Release 0.8 starts with these values, so an error would stop a member at its upgrade.
  if (onPattern.test(output) || offPattern.test(output))
    warn(`--audit-log=${output} is taken as a file name: use stdout or a path, such as ./audit.log`)
  if (output === '') {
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

/** etcd exits on invalid settings. The manual of 0.8 accepts them, so they cause only a warning. */
export function buildLogRotation(values: Values, warn: Warn): LogRotation | undefined {
  if (!values['enable-log-rotation']) return undefined
  const text = values['log-rotation-config-json']
  try {
    return parseLogRotation(text)
  } catch (error) {
    warn('invalid log rotation config: the log is not rotated until you correct --log-rotation-config-json', {
      value: text,
      error: errorMessage(error),
    })
    return undefined
  }
}

/** As in etcd, names are case-insensitive, unknown names are ignored, and 0 or null selects the default. */
function parseLogRotation(text: string): LogRotation {
  const parsed: unknown = JSON.parse(text)
  if (typeof parsed !== 'object' || Array.isArray(parsed)) throw new Error('want an object, such as {"maxsize":100}')
  const fields = new Map<string, unknown>(
    Object.entries(parsed ?? {}).map(([name, value]) => [name.toLowerCase(), value]),
  )
  const readLimit = (name: string, otherwise: number): number => {
    const value = fields.get(name) ?? 0
    if (typeof value !== 'number' || !Number.isInteger(value)) throw new Error(`${name} must be an integer`)
    return value > 0 ? value : otherwise
  }
  const readSwitch = (name: string): boolean => {
    const value = fields.get(name) ?? false
    if (typeof value !== 'boolean') throw new Error(`${name} must be true or false`)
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
