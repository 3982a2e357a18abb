/**
 * Process metrics: prom-client's defaults, plus the few extra ones that etcd exports. The extra ones are read from
 * `/proc` at scrape time, and are omitted on systems without `/proc`.
 */
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { collectDefaultMetrics, Gauge, type Metric, Registry } from 'prom-client'
import { assert } from '../../base/assert.ts'

const rows = [
  {
    name: 'process_virtual_memory_max_bytes',
    help: 'Maximum virtual memory of the process, in bytes; -1 if unlimited.',
    read: () => softLimit('Max address space'),
  },
  {
    name: 'process_network_receive_bytes_total',
    help: 'Bytes received on all interfaces in the network namespace of the process.',
    read: () => networkBytes(0),
  },
  {
    name: 'process_network_transmit_bytes_total',
    help: 'Bytes sent on all interfaces in the network namespace of the process.',
    read: () => networkBytes(8),
  },
  { name: 'os_fd_used', help: 'Open file descriptors.', read: () => readdirSync('/proc/self/fd').length },
  { name: 'os_fd_limit', help: 'Maximum number of open file descriptors.', read: () => softLimit('Max open files') },
]

/** prom-client's buckets, with more between 10 ms and 1 s, where a pause starts to delay requests and heartbeats. */
const gcDurationBuckets = [0.001, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2, 5]

/** Each sample wakes the process. At prom-client's default of 10 ms, sampling is the largest cost of an idle member. */
const lagSampleMs = 100

/** The defaults start monitors that cannot be stopped, and a process creates a registry each time it reopens its member. */
const defaults = new Registry()

export function registerProcessMetrics(registry: Registry): void {
  if (defaults.getMetricsAsArray().length === 0) {
    collectDefaultMetrics({ register: defaults, gcDurationBuckets, eventLoopMonitoringPrecision: lagSampleMs })
    subtractSampleInterval(defaults)
  }
  for (const { name } of defaults.getMetricsAsArray()) registry.registerMetric(defaults.getSingleMetric(name) as Metric)
  if (!existsSync('/proc/self/limits')) return
  for (const { name, help, read } of rows) {
    new Gauge({
      name,
      help,
      registers: [registry],
      collect() {
        this.set(read())
      },
    })
  }
}

/** prom-client reports the time between two samples as the lag, so an idle process would show a whole interval. */
function subtractSampleInterval(registry: Registry): void {
  for (const statistic of ['min', 'max', 'mean', 'p50', 'p90', 'p99']) {
    const gauge = registry.getSingleMetric(`nodejs_eventloop_lag_${statistic}_seconds`)
    assert(gauge instanceof Gauge, 'prom-client exports the event loop lag', statistic)
    const set = gauge.set.bind(gauge)
    Object.assign(gauge, { set: (_labels: object, seconds: number) => set(Math.max(0, seconds - lagSampleMs / 1000)) })
  }
}

/** Reads a soft limit from `/proc/self/limits`, whose columns are name, soft limit, hard limit and unit. */
function softLimit(name: string): number {
  const row = readFileSync('/proc/self/limits', 'latin1')
    .split('\n')
    .find((line) => line.startsWith(name))
  const limit = row?.slice(name.length).trim().split(/\s+/)[0]
  return limit === undefined || limit === 'unlimited' ? -1 : Number(limit)
}

/** Sums a column of `/proc/self/net/dev` over all interfaces: 0 is bytes received, and 8 is bytes sent. */
function networkBytes(column: 0 | 8): number {
  let total = 0
  for (const line of readFileSync('/proc/self/net/dev', 'latin1').split('\n').slice(2)) {
    const numbers = line.slice(line.indexOf(':') + 1).trim()
    if (numbers !== '') total += Number(numbers.split(/\s+/)[column])
  }
  return total
}
