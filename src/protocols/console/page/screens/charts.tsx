/** Charts of the members' samples from the last hour. */
import type { ClusterMember, ClusterUpdate, Sample } from '../../messages.ts'
import { fillGaps } from '../formats/series.ts'
import { formatCount, formatMs, formatPercent, formatRounded, formatSize } from '../formats/units.ts'
import { memberName } from '../server/cluster.ts'
import { Chart } from '../ui/chart.tsx'

type Field = Exclude<keyof Sample, 'atMs' | 'commit' | 'followerLag'>

/** Memory is plotted in this unit, so that its axis has round numbers. */
const mebibyte = 2 ** 20

const charts: Readonly<Record<Field, readonly [title: string, format: (value: number) => string]>> = {
  puts: ['Puts per second', formatRounded],
  reads: ['Reads per second', formatRounded],
  watchEvents: ['Watch events per second', formatRounded],
  p99Ms: ['Request latency, p99', formatMs],
  diskP99Ms: ['Disk latency, p99', formatMs],
  peerP99Ms: ['Peer round trip, p99', formatMs],
  cpuPercent: ['CPU, of one core', formatPercent],
  residentBytes: ['Memory', (value) => formatSize(value * mebibyte)],
  lag: ['Lag in entries', formatCount],
}

const minChartMs = 60_000

function buildSeries(member: ClusterMember, field: Field, all: readonly ClusterMember[]) {
  const toPoints = ({ samples }: ClusterMember, read: (sample: Sample) => number | null | undefined) =>
    samples.flatMap((sample) => {
      const value = read(sample)
      return typeof value === 'number' ? { timeMs: sample.atMs, value } : []
    })
  const unit = field === 'residentBytes' ? mebibyte : 1
  const own = toPoints(member, (sample) => sample[field]).map((point) => ({ ...point, value: point.value / unit }))
  // The leader also knows the lag of a member that is down.
  const reported =
    field === 'lag' ? all.flatMap((leader) => toPoints(leader, ({ followerLag }) => followerLag?.[member.id])) : []
  return { name: memberName(member), points: fillGaps(own, reported) }
}

export function Charts({
  cluster,
  members,
  fields,
}: {
  cluster: ClusterUpdate
  members: readonly ClusterMember[]
  fields: readonly Field[]
}) {
  const { atMs } = cluster
  const times = cluster.members.flatMap(({ samples }) => samples.map((sample) => sample.atMs))
  const span = { fromMs: Math.min(atMs - minChartMs, ...times), toMs: times.length === 0 ? atMs : Math.max(...times) }
  return (
    <section class="charts" aria-label="The last hour">
      {fields.map((field) => (
        <Chart
          key={field}
          title={charts[field][0]}
          format={charts[field][1]}
          series={members.map((member) => buildSeries(member, field, cluster.members))}
          {...span}
        />
      ))}
    </section>
  )
}
