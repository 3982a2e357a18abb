/** Helpers for the commands that use the Explorer service, or another service that only Keelson members provide. */

import { isUtf8 } from 'node:buffer'
import { keyFromBytes, keyToBytes } from '../../../base/bytes.ts'
import { formatTime } from '../../../base/human-time.ts'
import { ChangeAction, type KeyChange, type KeyRevision } from '../../../generated/keelson/explorer.ts'
import type { MethodDefinition, RequestInitOf, ResponseOf } from '../../../generated/runtime/service.ts'
import { ExitCode, Failure } from '../../../platform/command-line/failure.ts'
import { escapedHex, escapeForTerminal, quote } from '../../../platform/command-line/go-text.ts'
import { Code } from '../../../rules/errors.ts'
import { findTimeRange } from '../../../rules/revision-time.ts'
import type { Session } from './session.ts'

export function callExplorer<M extends MethodDefinition>(
  session: Session,
  method: M,
  request: RequestInitOf<M>,
): Promise<ResponseOf<M>> {
  return session.call(method, request).catch(rethrowExplorerError)
}

export function rethrowExplorerError(error: unknown): never {
  if ((error as { readonly code?: unknown }).code !== Code.Unimplemented) throw error
  throw new Failure(
    ExitCode.BadFeature,
    'this endpoint is etcd, a proxy or an older Keelson, and does not support this command: pass an up-to-date member in --endpoints',
  )
}

export function parseKeyArgument(argument: string): string {
  return keyFromBytes(Buffer.from(argument))
}

/** Formats a key or value for a single terminal line. A backslash that looks like the start of an escape is escaped too. */
export function formatKeyOrValue({ globals }: Session, keyOrValue: string | Buffer): string {
  const bytes = typeof keyOrValue === 'string' ? keyToBytes(keyOrValue) : keyOrValue
  if (globals.hex) return escapedHex(bytes)
  return isUtf8(bytes) ? escapeForTerminal(bytes.toString().replace(/\\(?=[xu])/g, '\\x5c')) : quote(bytes)
}

/** Returns a time, a range `FROM..TO` if the member knows the time only roughly, or `-` if it is unknown. */
export function formatRevisionTime({ timeMs, timeErrorMs }: Pick<KeyRevision, 'timeMs' | 'timeErrorMs'>): string {
  if (timeMs === 0) return '-'
  const range = findTimeRange(timeMs, timeErrorMs)
  if (range === undefined) return formatTime(timeMs).replace(/\.\d+/, '')
  return [range.fromMs, range.toMs].map((ms) => formatTime(ms).replace(':00.000', '')).join('..')
}

const actionNames = new Map<number, string>(Object.entries(ChangeAction).map(([name, action]) => [action, name]))

/** Formats the changes of an edit, one per line. */
export function formatChanges(session: Session, changes: readonly KeyChange[]): string {
  return changes.map(({ action, key }) => `${actionNames.get(action)}\t${formatKeyOrValue(session, key)}\n`).join('')
}

export function changesJson(changes: readonly KeyChange[]) {
  return changes.map(({ action, key, hasLiveLease, isReleasedLock, isLaterWrite, isMoved }) => ({
    action: actionNames.get(action),
    key: keyToBytes(key),
    has_live_lease: hasLiveLease || undefined,
    is_released_lock: isReleasedLock || undefined,
    is_later_write: isLaterWrite || undefined,
    is_moved: isMoved || undefined,
  }))
}
