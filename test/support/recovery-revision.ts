import assert from 'node:assert/strict'
import { countRecoverySkip } from '../../src/state/mvcc/types/revision-bump.ts'

interface Recovery {
  /** The last revision of the recovered data. */
  readonly from: number
  /** A time before the recovery began. */
  readonly sinceMs: number
  readonly untilMs?: number
}

/** Asserts that one recovery, at some time in the period, has chosen `revision`. */
export function assertRecoveredAt(
  revision: number | undefined,
  { from, sinceMs, untilMs = Date.now() }: Recovery,
): void {
  for (let wallMs = Math.floor(sinceMs); wallMs <= untilMs; wallMs++) {
    if (revision === from + countRecoverySkip(from, wallMs)) return
  }
  assert.fail(`a recovery from revision ${from} between ${sinceMs} and ${untilMs} does not start at ${revision}`)
}
