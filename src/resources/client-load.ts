/** The one measure by which the tools rank clients, prefixes and keys. */
import { workCost } from './work-scheduler.ts'

export interface Work {
  readonly requests: number
  readonly bytes: number
  readonly keysScanned?: number
}

/** In bytes, like the scheduler's costs. */
export function loadOf({ requests, bytes, keysScanned = 0 }: Work): number {
  return requests * workCost.message + keysScanned * workCost.key + bytes
}
