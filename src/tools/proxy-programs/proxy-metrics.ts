/** Metrics of `keelson grpc-proxy` itself: the same gRPC call metrics as a member has, and watch coalescing counts. */

import { services } from '../../generated/services.ts'
import { GrpcMethodCells, streamType } from '../../platform/telemetry/grpc-metrics.ts'
import type { Logger } from '../../platform/telemetry/log.ts'
import { proxyMetricTable } from '../../platform/telemetry/metric-table.ts'
import { createMetricSet } from '../../platform/telemetry/metrics.ts'
import type { Observer } from '../../protocols/api/calls/service.ts'
import { codeNames } from '../../rules/errors.ts'
import type { ReloadStatus } from '../../server/tls-policy/client-tls.ts'
import type { WatchedRanges } from '../proxy/watch/watched-ranges.ts'

export interface ProxyMetrics {
  readonly observer: Observer
  render(ranges: WatchedRanges): Promise<string>
}

/** @param log receives one line per call (`--experimental-enable-grpc-logging`) */
export function createProxyMetrics(log: Logger | undefined, tls: ReloadStatus | undefined): ProxyMetrics {
  const { cells, render } = createMetricSet(proxyMetricTable)
  const methods = new Map<string, GrpcMethodCells>()
  for (const service of Object.values(services)) {
    for (const { name, path, requestStream, responseStream } of Object.values(service.methods)) {
      const type = streamType(requestStream, responseStream)
      methods.set(path, new GrpcMethodCells(cells, null, { type, service: service.name, method: name, eager: false }))
    }
  }
  return {
    observer: {
      onClientRequest: () => undefined,
      onStarted: (path) => methods.get(path)?.start(),
      onHandled: (path, code, seconds) => {
        methods.get(path)?.handled(code, seconds)
        log?.info('finished call', { method: path, 'grpc.code': codeNames[code], 'grpc.time_ms': seconds * 1000 })
      },
      onMessage: (path, direction) => {
        if (direction === 'received') methods.get(path)?.received()
        else methods.get(path)?.sent()
      },
    },
    render(ranges) {
      const { watches, watchers } = ranges.counts
      cells.proxyWatchersCoalescing.value = watchers - watches
      cells.proxyEventsCoalescing.value = ranges.batchesShared
      cells.tlsUnusableUpdates.value = tls?.isStale() ? 1 : 0
      return render()
    },
  }
}
