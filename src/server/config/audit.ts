/** The `--audit-log` flags. */
import { resolve } from 'node:path'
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

export function buildAuditConfig(values: Values): AuditConfig | undefined {
  const output = values['audit-log']
  const onFailure = values['audit-log-on-failure']
  if (output === '') {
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
  const [maxBytes, maxFiles] = [values['audit-log-max-bytes'], values['audit-log-max-files']]
  return { output, level: values['audit-log-level'], maxBytes, maxFiles, onFailure }
}

function destinationOf(output: string): string {
  return output === 'stdout' || output === 'stderr' ? `/dev/${output}` : resolve(output)
}
