/** One change of a plan, and its text. */
import { formatKey, formatName } from '../../base/format-key.ts'
import type { ObjectKind } from './ledger.ts'
import type { AccessCommand } from './state.ts'

export interface Change {
  readonly action: 'add' | 'change' | 'remove' | 'release' | 'enable'
  readonly kind: ObjectKind | 'authentication'
  /** A quota's prefix is quoted. */
  readonly name: string
  readonly details: readonly string[]
  readonly commands: readonly AccessCommand[]
}

export function showName(kind: ObjectKind, name: string): string {
  return kind === 'quota' ? formatKey(name) : name
}

export function describeObject({ kind, name }: Pick<Change, 'kind' | 'name'>): string {
  if (kind === 'authentication') return kind
  return `${kind} ${kind === 'quota' ? name : formatName(name)}`
}

export function describeChange({ action, kind, name, details }: Change): string {
  return `${action} ${describeObject({ kind, name })}${details.length > 0 ? `: ${details.join('; ')}` : ''}`
}
