/** Validates a quota. The member that receives the request checks it, and every member checks it again at apply time. */
import type { QuotaSetRequest } from '../../generated/keelson/quota.ts'

/** These two bound the memory, the metric series and the size of a list response. */
export const quotasMax = 10_000
export const prefixBytesMax = 256

/** Returns what is wrong with the request and how to correct it, or undefined if it is valid. */
export function checkQuota({ prefix, limits }: QuotaSetRequest): string | undefined {
  if (prefix === '') return 'the prefix is empty: give a prefix, or limit the whole database with --quota-backend-bytes'
  if (prefix.length > prefixBytesMax) return `the prefix has ${prefix.length} bytes: use at most ${prefixBytesMax}`
  const values = {
    bytes: limits?.bytes ?? 0,
    keys: limits?.keys ?? 0,
    write_bytes_per_second: limits?.writeBytesPerSecond ?? 0,
  }
  for (const [name, value] of Object.entries(values)) {
    if (value < 0 || !Number.isSafeInteger(value))
      return `${name} is ${value}: give a number from 1 to ${Number.MAX_SAFE_INTEGER}, or omit it for no limit`
  }
  if (Object.values(values).some((value) => value > 0)) return undefined
  return 'bytes, keys and write_bytes_per_second are all 0: set at least one limit, or remove the quota'
}
