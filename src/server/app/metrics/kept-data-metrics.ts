import { sleep } from '../../../platform/io/clock.ts'
import type { Metrics } from '../../../platform/telemetry/metrics.ts'
import type { HostOptions } from '../../member/host.ts'
import { keptKinds, listKeptData } from '../../member/kept-data.ts'

const intervalMs = 10_000

/** Measures in the background, so that a stalled disk does not delay a scrape. Never rejects. */
export async function measureKeptData(
  metrics: Metrics,
  { files, config, clock, logger }: HostOptions,
  signal: AbortSignal,
): Promise<void> {
  while (!signal.aborted) {
    try {
      const all = await listKeptData(files, config.dataDir)
      for (const kind of keptKinds) {
        const kept = all.filter((each) => each.kind === kind)
        metrics.keptData.with(kind).value = kept.length
        metrics.keptDataBytes.with(kind).value = kept.reduce((sum, { bytes }) => sum + bytes, 0)
      }
    } catch (error) {
      logger.warn('cannot measure the kept data; keeping the previous value', { error })
    }
    await sleep(clock, intervalMs, signal)
  }
}
