/**
 * The allowance by which small updates may exceed a quota's byte limit.
 *
 * Kubernetes deletes a pod by first adding a deletion timestamp and a final status, so a strict limit would keep a full
 * tenant from deleting anything. The values may be encrypted, so only the size can identify such an update.
 *
 * A fixed margin above the limit would need no state, but an operator may set a limit far below the usage. Each quota
 * therefore stores the bytes that it has used of its allowance, and every byte that the tenant frees gives one back.
 *
 * These rules decide the effect of log entries, so a change to them needs a new protocol level.
 */

const updateBytesMax = 1024
/** The allowance grows with the usage, because the deletion of a namespace marks all its pods at once. */
const usageDivisor = 20
const allowanceBytesMin = 16 * 1024
/** An update gets only a part of the remainder, so that larger updates leave room for deletion timestamps. */
const remainderDivisor = 16

interface Usage {
  readonly committedBytes: number
  readonly bytesMax: number
  readonly allowanceUsedBytes: number
}

/** True if the allowance covers a request with this net effect. */
export function fitsAllowance(usage: Usage, addedBytes: number, addedKeys: number): boolean {
  const allowanceBytes = Math.max(allowanceBytesMin, Math.floor(usage.committedBytes / usageDivisor))
  const remainingBytes = allowanceBytes - usage.allowanceUsedBytes
  return addedKeys <= 0 && addedBytes <= updateBytesMax && addedBytes * remainderDivisor <= remainingBytes
}

/** The used bytes of the allowance after a request with this net effect. They never exceed the usage above the limit. */
export function chargeAllowance(usage: Usage, addedBytes: number, addedKeys: number): number {
  // A replica copies revisions whatever their size. Charging those would leave it no allowance after its promotion.
  const chargedBytes = addedBytes < 0 || fitsAllowance(usage, addedBytes, addedKeys) ? addedBytes : 0
  const aboveLimitBytes = usage.committedBytes + addedBytes - usage.bytesMax
  return Math.max(0, Math.min(usage.allowanceUsedBytes + chargedBytes, aboveLimitBytes))
}
