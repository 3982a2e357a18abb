/** Serves the archiver's metrics and status. */

import { everyInterface, formatHostPort, type HostPort } from '../../base/address.ts'
import { errorMessage } from '../../base/error-message.ts'
import { realClock } from '../../platform/io/clock.ts'
import { listen } from '../../platform/io/listen.ts'
import { createServer } from '../../platform/io/node-http.ts'
import { archiveMetricTable } from '../../platform/telemetry/archive-table.ts'
import type { Logger } from '../../platform/telemetry/log.ts'
import { createMetricSet, metricsContentType } from '../../platform/telemetry/metrics.ts'
import type { Archiver } from './archiver.ts'
import { type ArchiverStatus, archiverForecastPath, archiverStatusPath } from './status.ts'

/** @param forecast searches the archive, and so runs only on request */
export async function serveMetrics(
  archiver: Archiver,
  { host, port }: HostPort,
  logger: Logger,
  forecast: () => Promise<string | undefined>,
): Promise<Disposable> {
  const { cells, render } = createMetricSet(archiveMetricTable)
  const readDoubt = throttle(forecast)
  const server = createServer((request, response) => {
    const path = request.url?.split('?')[0]
    if (path === archiverStatusPath)
      return void response
        .writeHead(200, { 'content-type': 'application/json' })
        .end(JSON.stringify(getStatus(archiver)))
    if (path === archiverForecastPath)
      return void readDoubt().then(
        (doubt) => response.writeHead(200, { 'content-type': 'application/json' }).end(JSON.stringify({ doubt })),
        (error: unknown) => response.writeHead(500).end(errorMessage(error)),
      )
    if (path !== '/metrics') return void response.writeHead(404).end('404 page not found\n')
    const { totals, upkeep, options } = archiver
    cells.lag.value = Math.max(0, archiver.lagMs) / 1000
    cells.revision.value = archiver.revision
    cells.baseSnapshots.value = totals.baseSnapshots
    cells.gaps.value = totals.gaps
    cells.lastGap.value = archiver.lastGapMs / 1000
    cells.baseAge.value = archiver.baseAgeMs / 1000
    cells.baseInterval.value = options.baseIntervalMs / 1000
    cells.verifiedTime.value = (upkeep.verified?.timeMs ?? 0) / 1000
    cells.verifiedRevision.value = upkeep.verified?.revision ?? 0
    cells.verifyInterval.value = options.verifyIntervalMs / 1000
    cells.damagedFiles.value = upkeep.damagedFiles
    cells.failures.value = totals.failures + upkeep.failures
    render().then(
      (page) => response.writeHead(200, { 'content-type': metricsContentType }).end(page),
      (error: unknown) => response.writeHead(500).end(errorMessage(error)),
    )
  })
  const address = { host: host || everyInterface, port }
  await listen(server, address, { onWait: () => logger.warn('waiting for the metrics port') }).catch(
    (cause: unknown) => {
      throw new Error(`cannot listen on ${formatHostPort(address)}: ${errorMessage(cause)}`, { cause })
    },
  )
  logger.info('serving metrics', { port: (server.address() as { readonly port: number }).port })
  return { [Symbol.dispose]: () => server.close().closeAllConnections() }
}

/** Reuses a result for ten times as long as it took, so that no client can keep the store busy. */
function throttle<T>(read: () => Promise<T>): () => Promise<T> {
  let result: Promise<T> | undefined
  let expiresMs = 0
  return () => {
    const startMs = realClock.monotonicMs()
    if (result !== undefined && startMs < expiresMs) return result
    expiresMs = Number.POSITIVE_INFINITY
    result = read().finally(() => {
      const endMs = realClock.monotonicMs()
      expiresMs = endMs + 10 * (endMs - startMs)
    })
    return result
  }
}

function getStatus({ revision, lagMs, options, upkeep, lastFailure }: Archiver): ArchiverStatus {
  return {
    revision,
    lagMs: Math.max(0, lagMs),
    intervalMs: options.segmentIntervalMs,
    damagedFiles: upkeep.damagedFiles,
    lastFailure: lastFailure && { message: lastFailure.message, ageMs: realClock.monotonicMs() - lastFailure.atMs },
  }
}
