/** Lists the prefix quotas that the user may read. */
import type { SizeQuota } from '../../../../operations/edits/model.ts'
import type { Base64, Int64 } from '../../messages.ts'
import { decodeBase64, etcd, int64ToNumber } from './etcd.ts'

export interface Quota {
  readonly prefix: Base64
  readonly limits: { readonly bytes?: Int64; readonly keys?: Int64; readonly write_bytes_per_second?: Int64 }
  readonly used_bytes?: Int64
  readonly used_keys?: Int64
}

export function listQuotas(signal?: AbortSignal): Promise<{ readonly quotas?: readonly Quota[] }> {
  return etcd('quota/list', {}, signal)
}

export async function findQuota(prefix: Base64, signal?: AbortSignal): Promise<Quota | undefined> {
  const { quotas } = await etcd<{ quotas?: Quota[] }>('quota/list', { prefix }, signal)
  return quotas?.find((quota) => quota.prefix === prefix)
}

/** The share of the quota's fullest size limit that is in use. */
export function usedShare({ limits, used_bytes, used_keys }: Quota): number {
  const share = (used?: Int64, limit?: Int64) => (limit === undefined ? 0 : int64ToNumber(used) / int64ToNumber(limit))
  return Math.max(share(used_bytes, limits.bytes), share(used_keys, limits.keys))
}

export async function listSizeQuotas(): Promise<SizeQuota[]> {
  const { quotas = [] } = await listQuotas()
  return quotas.map(({ prefix, limits, used_keys, used_bytes }) => ({
    prefix: decodeBase64(prefix),
    limits: { keys: int64ToNumber(limits.keys), bytes: int64ToNumber(limits.bytes) },
    usedKeys: int64ToNumber(used_keys),
    usedBytes: int64ToNumber(used_bytes),
  }))
}
