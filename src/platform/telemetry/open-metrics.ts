/**
 * Renders metrics as OpenMetrics 1.0, the format that carries exemplars and that Prometheus prefers. Names and values
 * match the text format. So do bucket bounds, although the standard prefers `le="1.0"`: Prometheus 2 stores the label as
 * written, and rules made for etcd select `le="1"`.
 *
 * prom-client does the rendering but mutates the metrics it is given. The text format uses the same metrics, so
 * prom-client gets copies.
 */
import * as prom from 'prom-client'

/** The interface that the registry actually uses, which differs from its declared types. */
interface Metric {
  readonly name: string
  readonly type: string
  get(): Promise<Family>
}

interface Family {
  readonly name: string
  readonly help: string
  readonly type: string
  readonly values: readonly Sample[]
}

interface Sample {
  readonly metricName?: string
  readonly labels: Readonly<Record<string, string | number>>
  readonly value: number
}

export function renderOpenMetrics(registry: prom.Registry): Promise<string> {
  const copies = new prom.Registry<prom.OpenMetricsContentType>()
  copies.setContentType(prom.Registry.OPENMETRICS_CONTENT_TYPE)
  for (const metric of registry.getMetricsAsArray() as unknown as readonly Metric[]) {
    const { name } = metric
    const type = typeOf(metric)
    const copy: Metric = { name, type, get: async () => toOpenMetricsFamily({ ...(await metric.get()), type }) }
    copies.registerMetric(copy as unknown as prom.Metric)
  }
  return copies.metrics()
}

const counterSuffix = '_total'

/**
 * OpenMetrics counters must end in `_total`. Some of etcd's do not, and dashboards rely on those names, so they get the
 * type `unknown`, as in the Go library.
 */
function typeOf({ name, type }: Metric): string {
  return type === 'counter' && !name.endsWith(counterSuffix) ? 'unknown' : type
}

function toOpenMetricsFamily(family: Family): Family {
  const { name, type, values } = family
  if (type !== 'counter') return family
  // The registry appends the suffix to the sample names.
  return {
    ...family,
    name: name.slice(0, -counterSuffix.length),
    values: values.map(({ labels, value }) => ({ labels, value })),
  }
}
