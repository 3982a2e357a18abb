/**
 * A worker process that runs every `stride`-th seed, starting at `first`. Its share is passed as the only argument. It
 * exits when the share is done or the parent disconnects.
 */
import { setImmediate } from 'node:timers/promises'
import type { BrokenRule } from '../../support/raft/broken-rules.ts'
import { type Failure, runSeed } from './run-seed.ts'

export interface Share {
  readonly first: number
  readonly stride: number
  /** The last seed, if there is one. */
  readonly last?: number
  readonly steps: number
  readonly broken?: BrokenRule
}

/** Sent every few seeds and on each failure. */
export interface Report {
  readonly runs: number
  readonly failure?: Failure
}

/** Seeds between two reports. */
const reportEvery = 20

let parentConnected = true

function report(message: Report): void {
  process.send?.(message, undefined, undefined, (error) => {
    // The parent has disconnected and needs no more reports.
    if (error !== null) parentConnected = false
  })
}

const { first, stride, last, steps, broken } = JSON.parse(process.argv[2] ?? '') as Share
let runs = 0
for (let seed = first; parentConnected && process.connected && (last === undefined || seed <= last); seed += stride) {
  const { failure } = runSeed(seed, { steps, broken })
  runs++
  if (failure !== undefined || runs === reportEvery) {
    report({ runs, ...(failure && { failure }) })
    runs = 0
  }
  // Yield, so that the process can notice a disconnect.
  await setImmediate()
}
report({ runs })
if (process.connected) process.disconnect?.()
