/** How much history to keep, from `--auto-compaction-mode` and `--auto-compaction-retention`. */

import { errorMessage } from '../../base/error-message.ts'
import { parseDuration } from '../../platform/command-line/go-values.ts'
import type { DeferredLogLine } from '../../platform/telemetry/log.ts'
import { invalidConfigError } from './config-error.ts'

export type AutoCompaction =
  | { readonly mode: 'off' }
  | { readonly mode: 'periodic'; readonly periodMs: number }
  | { readonly mode: 'revision'; readonly revisions: number }

/** @throws ConfigError with etcd's message */
export function parseAutoCompaction(
  mode: string,
  retention: string,
): { autoCompaction: AutoCompaction; log: readonly DeferredLogLine[] } {
  if (mode === '') throw invalidConfigError('undefined auto-compaction-mode')
  if (mode !== 'periodic' && mode !== 'revision') {
    throw invalidConfigError(`unknown auto-compaction-mode ${JSON.stringify(mode)}\nUse one of: periodic, revision.`)
  }
  const bare = /^\+?\d+$/.test(retention) ? Number(retention) : undefined
  if (bare === 0) return { autoCompaction: { mode: 'off' }, log: [] }
  const periodMs = bare === undefined ? retentionMs(retention) : bare * 3_600_000
  if (periodMs <= 0) return { autoCompaction: { mode: 'off' }, log: [] }
  if (mode === 'periodic') return { autoCompaction: { mode, periodMs }, log: [] }
  if (bare !== undefined) return { autoCompaction: { mode, revisions: bare }, log: [] }
  // etcd treats the duration's nanoseconds as a revision count, which in effect keeps everything.
  const msg =
    '--auto-compaction-mode=revision and a duration as --auto-compaction-retention disagree: nothing is compacted'
  const line: DeferredLogLine = { level: 'warn', msg, fields: { 'auto-compaction-retention': retention } }
  return { autoCompaction: { mode, revisions: Math.round(periodMs * 1e6) }, log: [line] }
}

function retentionMs(text: string): number {
  try {
    return parseDuration(text)
  } catch (cause) {
    throw invalidConfigError(`error parsing CompactionRetention: ${errorMessage(cause)}`, { cause })
  }
}
