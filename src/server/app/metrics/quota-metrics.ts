/** Reports the usage, limits and rejections of each quota. Called on each scrape. */
import { escapeKey } from '../../../base/format-key.ts'
import type { Metrics } from '../../../platform/telemetry/metrics.ts'
import type { Host } from '../../member/host.ts'

export function refreshQuotaMetrics(metrics: Metrics, host: Host): void {
  if (host.running === undefined) return
  const { machine, quotas } = host.member
  const { quotaUsedBytes, quotaUsedKeys, quotaLimitBytes, quotaLimitKeys } = metrics
  const { quotaLimitRate, quotaWrittenBytes, quotaRejections } = metrics
  for (const family of [quotaUsedBytes, quotaUsedKeys, quotaLimitBytes, quotaLimitKeys]) family.clear()
  for (const family of [quotaLimitRate, quotaWrittenBytes, quotaRejections]) family.clear()
  for (const { prefix, limits, usedBytes, usedKeys } of machine.quotas.list()) {
    const label = escapeKey(prefix)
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
