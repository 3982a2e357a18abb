/** One member: how far it is behind the leader and why, its connections, and its recent events. */
import type { ClusterMember, ClusterUpdate, MemberEvent, Replication } from '../../messages.ts'
import { diagnose, findLag, findRecentPeak, normalLag } from '../formats/diagnosis.ts'
import { buildPageUrl } from '../formats/page-url.ts'
import { formatCount, formatMs, formatSize, formatTimestamp } from '../formats/units.ts'
import { memberName } from '../server/cluster.ts'
import { Badge, Bar, Card, Facts, Notice } from '../ui/parts.tsx'
import { Table } from '../ui/table.tsx'
import { Charts } from './charts.tsx'

interface MemberProps {
  readonly cluster: ClusterUpdate
  readonly member: ClusterMember
}

const replicationNames = { probe: 'probing', replicate: 'streaming', snapshot: 'snapshot' } as const

function formatOrDash(value: number | null | undefined, format: (value: number) => string): string {
  return typeof value === 'number' ? format(value) : '–'
}

function SnapshotProgress({ sentBytes, estimatedBytes }: NonNullable<Replication['snapshot']>) {
  return (
    <>
      <p>
        {formatSize(sentBytes)} of about {formatSize(Math.max(sentBytes, estimatedBytes))} sent
      </p>
      <Bar part={sentBytes} whole={estimatedBytes} />
    </>
  )
}

function Peers({ cluster, member }: MemberProps) {
  const findLink = (from: ClusterMember, to: ClusterMember) => from.status?.peers.find(({ id }) => id === to.id)
  const describeLink = (link: ReturnType<typeof findLink>) =>
    link?.connected === false ? <Badge tone="bad">disconnected</Badge> : formatOrDash(link?.p99Ms, formatMs)
  return (
    <Card title="Peers" actions={<span class="muted">Round trip p99 since each member started</span>}>
      <Table
        label="Peers"
        rows={cluster.members.filter((peer) => peer !== member)}
        empty="This is the only member."
        columns={{
          Peer: (peer) => <a href={buildPageUrl('cluster', peer.id)}>{memberName(peer)}</a>,
          Role: ({ role }) => role,
          'To the peer': (peer) => describeLink(findLink(member, peer)),
          'From the peer': (peer) => describeLink(findLink(peer, member)),
        }}
      />
    </Card>
  )
}

/** Includes what other members recorded about this one, which is all that is known while it is down. */
function Events({ cluster, member }: MemberProps) {
  const isShown = (source: ClusterMember, { peerId }: MemberEvent) => source === member || peerId === member.id
  const rows = cluster.members
    .flatMap((source) => source.events.filter((event) => isShown(source, event)).map((event) => ({ ...event, source })))
    .sort((a, b) => a.atMs - b.atMs)
    .reverse()
  return (
    <Card title="Recent events">
      <Table
        label="Recent events"
        rows={rows}
        empty="No events are known."
        columns={{
          Time: ({ atMs }) => `≈ ${formatTimestamp(atMs)}`,
          Kind: ({ kind }) => <Badge>{kind}</Badge>,
          'Seen by': ({ source }) => memberName(source),
          Event: ({ text }) => text,
        }}
      />
    </Card>
  )
}

export function MemberDetails({ cluster, member }: MemberProps) {
  const { status, replication, role } = member
  const { tone, text } = diagnose(member, cluster.members)
  const lag = findLag(member)
  const facts = {
    Role: role,
    'Entries behind': formatOrDash(lag, formatCount),
    'Received, not applied': formatOrDash(status?.applyBacklog, formatCount),
    Replication: replication ? replicationNames[replication.state] : '–',
    'Recent disk p99': formatOrDash(findRecentPeak(member, 'diskP99Ms'), formatMs),
    'Recent peer p99': formatOrDash(findRecentPeak(member, 'peerP99Ms'), formatMs),
  }
  return (
    <>
      <Facts kind="tiles" facts={facts} tones={{ 'Entries behind': (lag ?? 0) > normalLag ? 'warn' : undefined }} />
      <Notice tone={tone}>
        <p>{text}</p>
        {replication?.snapshot && <SnapshotProgress {...replication.snapshot} />}
      </Notice>
      <Charts cluster={cluster} members={[member]} fields={['lag', 'diskP99Ms', 'peerP99Ms']} />
      <Peers cluster={cluster} member={member} />
      <Events cluster={cluster} member={member} />
    </>
  )
}
