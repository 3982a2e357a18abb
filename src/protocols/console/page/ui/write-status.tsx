import { useState } from 'preact/hooks'
import type { WriteContext } from '../server/outcome.ts'
import { Notice } from './parts.tsx'

/** Returns a dialog's status, which says what a write is waiting for, and a function that runs such a write. */
export function useWriteStatus() {
  const [reason, onWait] = useState<string>()
  const status = reason !== undefined && (
    <div role="status">
      <Notice tone="warn">{reason}</Notice>
    </div>
  )
  const run = <T,>(signal: AbortSignal, write: (context: WriteContext) => Promise<T>): Promise<T> =>
    write({ signal, onWait }).finally(() => onWait(undefined))
  return { status, run }
}
