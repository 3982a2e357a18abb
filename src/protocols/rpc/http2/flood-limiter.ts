/**
 * Limits the CPU time that a connection can waste with requests cancelled before their response and with no-op frames.
 *
 * Legitimate busy clients also cancel requests and send no-op frames. A client with short deadlines cancels thousands
 * of calls at once when the disk is slow, and disconnecting it would also fail its other calls and watches, while an
 * attacker would simply reconnect. So connections are throttled instead of closed. Costs are charged in microseconds of
 * CPU time against a token bucket, and reading pauses while the bucket is empty. This limits an attack to a fifth of a
 * CPU.
 */
import { TokenBucket } from '../../../base/token-bucket.ts'

/** Approximate costs in microseconds. A request that is started and dropped costs as much as one that completes. */
export const floodCostMicros = {
  /** Cancelled by the client (CVE-2023-44487) or reset by us after a stream error (CVE-2025-8671). */
  droppedRequest: 20,
  /**
   * Empty DATA, PRIORITY, SETTINGS and unknown frame types (CVE-2019-9513, CVE-2019-9515, CVE-2019-9518). Also window
   * updates, which can be abused with tiny increments (CVE-2019-9511). A legitimate client sends one update per several
   * kilobytes.
   */
  noOpFrame: 1,
  /** Per open stream, for applying a new window size from SETTINGS. */
  settingsPerStream: 0.02,
  /** Per stream with queued data, for checking whether it can send after a connection window update. */
  windowUpdatePerStream: 0.05,
} as const

/** The burst allowance: enough to cancel the maximum number of streams at once. */
export const allowanceMicros = 1_000_000
/** The allowance regained per millisecond. */
export const refillMicrosPerMs = 200

/** The budget of one connection. Reading must pause for as long as it is overdrawn. */
export function createFloodLimiter(): TokenBucket {
  return new TokenBucket(allowanceMicros, refillMicrosPerMs)
}
