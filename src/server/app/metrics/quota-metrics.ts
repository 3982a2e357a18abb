/** Reports the usage, limits and rejections of each quota. Called on each scrape. */
import { escapeKey } from '../../../base/format-key.ts'
import type { Metrics } from '../../../platform/telemetry/metrics.ts'
import type { Host } from '../../member/host.ts'

/**
 * Without `showsNames`, a quota's label is its position in `quota list`, such as `#2`. Alerts need a label that is equal on all
 * members, and a hash of the prefix could be guessed.
 */
export function refreshQuotaMetrics(
  metrics: Metrics,
  host: Host,
  { showsNames }: { readonly showsNames: boolean },
): void {
  const { quotaUsedBytes, quotaUsedKeys, quotaLimitBytes, quotaLimitKeys } = metrics
  const { quotaLimitRate, quotaWrittenBytes, quotaRejections } = metrics
  for (const family of [quotaUsedBytes, quotaUsedKeys, quotaLimitBytes, quotaLimitKeys]) family.clear()
  for (const family of [quotaLimitRate, quotaWrittenBytes, quotaRejections]) family.clear()
  if (host.running === undefined) return
  const { machine, quotas } = host.running
  for (const [index, { prefix, limits, usedBytes, usedKeys }] of machine.quotas.list().entries()) {
    const label = showsNames ? escapeKey(prefix) : `#${index + 1}`
    const bucket = quotas.rates.bucket(prefix)
    const rejections = quotas.rejectionsOf(prefix)
    quotaUsedBytes.with(label).value = usedBytes
    quotaUsedKeys.with(label).value = usedKeys
    if (limits?.bytes) {
      quotaLimitBytes.with(label).value = limits.bytes
      quotaRejections.with(label, 'bytes').value = rejections?.bytes ?? 0
    }
    if (limits?.keys) {
      quotaLimitKeys.with(label).value = limits.keys
      quotaRejections.with(label, 'keys').value = rejections?.keys ?? 0
    }
    if (bucket !== undefined) {
      quotaLimitRate.with(label).value = bucket.bytesPerSecond
      quotaWrittenBytes.with(label).value = bucket.writtenBytes
      quotaRejections.with(label, 'rate').value = rejections?.rate ?? 0
    }
  }
}
