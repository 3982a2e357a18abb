/** Serves the archiver's metrics. */
import { createServer } from 'node:http'
import { everyInterface, formatHostPort, type HostPort } from '../../base/address.ts'
import { errorMessage } from '../../base/error-message.ts'
import { listen } from '../../platform/io/listen.ts'
import { archiveMetricTable } from '../../platform/telemetry/archive-table.ts'
import type { Logger } from '../../platform/telemetry/log.ts'
import { createMetricSet, metricsContentType } from '../../platform/telemetry/metrics.ts'
import type { Archiver } from './archiver.ts'

export async function serveMetrics(archiver: Archiver, { host, port }: HostPort, logger: Logger): Promise<Disposable> {
  const { cells, render } = createMetricSet(archiveMetricTable)
  const server = createServer((request, response) => {
    if (request.url?.split('?')[0] !== '/metrics') return void response.writeHead(404).end('404 page not found\n')
    cells.lag.value = Math.max(0, Date.now() - archiver.completeUntilMs) / 1000
    cells.revision.value = archiver.revision
    cells.baseSnapshots.value = archiver.totals.baseSnapshots
    cells.gaps.value = archiver.totals.gaps
    cells.failures.value = archiver.totals.failures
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
