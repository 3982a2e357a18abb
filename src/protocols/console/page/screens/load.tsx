/** The members' latencies and resource use in the last minute, side by side, so that the slow member stands out. */
import type { ComponentChildren } from 'preact'
import type { ClusterMember, ClusterUpdate } from '../../messages.ts'
import { slowMs } from '../formats/diagnosis.ts'
import { buildPageUrl } from '../formats/page-url.ts'
import { formatMs, formatPercent, formatSize } from '../formats/units.ts'
import { memberName } from '../server/cluster.ts'
import { session } from '../server/requests.ts'
import { Badge, Card } from '../ui/parts.tsx'
import { Table } from '../ui/table.tsx'

function latency(ms: number | null | undefined) {
  if (typeof ms !== 'number') return '–'
  return ms > slowMs ? <Badge tone="warn">{formatMs(ms)}</Badge> : formatMs(ms)
}

/** Keyed by heading. */
export const loadFigures: Readonly<Record<string, (member: ClusterMember) => ComponentChildren>> = {
  'Requests p99': ({ status }) => latency(status?.recent?.p99Ms),
  'Disk p99': ({ status }) => latency(status?.recent?.diskP99Ms),
  'Peers p99': ({ status }) => latency(status?.recent?.peerP99Ms),
  'CPU, of one core': ({ status }) => (status?.recent ? formatPercent(status.recent.cpuPercent) : '–'),
  'Main thread busy': ({ status }) => (status?.recent ? formatPercent(status.recent.eventLoopPercent) : '–'),
  Memory: ({ status }) =>
    status?.memory ? (
      <>
        {formatSize(status.memory.residentBytes)} <small>of {formatSize(status.memory.limitBytes)}</small>
      </>
    ) : (
      '–'
    ),
}

export function Load({ members }: ClusterUpdate) {
  const link = (member: ClusterMember) => <a href={buildPageUrl('cluster', member.id)}>{memberName(member)}</a>
  return (
    <Card
      title="Latency and load"
      actions={
        <>
          <span class="muted">The last minute</span>
          {session().admin && <a href={buildPageUrl('clients')}>Load by client</a>}
        </>
      }
    >
      <Table
        label="Latency and load"
        rows={members}
        empty="No members are known."
        columns={{ Member: link, ...loadFigures }}
      />
    </Card>
  )
}
