/** One member: how far it is behind the leader or how slow it is and why, its connections, and its recent events. */
import type { ClusterMember, ClusterUpdate, MemberEvent, Replication } from '../../messages.ts'
import { Replace } from '../dialogs/new-member.tsx'
import { MoveLeader } from '../dialogs/operations.tsx'
import { describeRole, diagnose, findLag, normalLag } from '../formats/diagnosis.ts'
import { buildPageUrl } from '../formats/page-url.ts'
import { formatCount, formatMs, formatSize, formatTimestamp } from '../formats/units.ts'
import { memberName } from '../server/cluster.ts'
import { DialogButton } from '../ui/action.tsx'
import { Badge, Bar, Card, Facts, Notice } from '../ui/parts.tsx'
import { Table } from '../ui/table.tsx'
import { Charts } from './charts.tsx'
import { isProblem, Problems } from './findings.tsx'
import { loadFigures } from './load.tsx'

interface MemberProps {
  readonly cluster: ClusterUpdate
  readonly member: ClusterMember
}

const replicationNames: Readonly<Record<string, string>> = { probe: 'probing', replicate: 'streaming' }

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
    <Card title="Peers" actions={<span class="muted">Round trip p99 in the last minute</span>}>
      <Table
        label="Peers"
        rows={cluster.members.filter((peer) => peer !== member)}
        empty="This is the only member."
        columns={{
          Peer: (peer) => <a href={buildPageUrl('cluster', peer.id)}>{memberName(peer)}</a>,
          Role: describeRole,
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

/** The remedies for a member that is down, and for a slow leader. */
export function MemberRemedies({ cluster, member }: MemberProps) {
  if (member.isReplaceable) {
    return (
      <DialogButton admin opens={<Replace cluster={cluster} member={member} />}>
        Replace
      </DialogButton>
    )
  }
  if (describeRole(member) !== 'leader') return null
  const successor = cluster.members.find(({ id }) => id === cluster.successorId)
  if (successor === undefined) return null
  return (
    <DialogButton admin opens={<MoveLeader {...successor} />}>
      Make {memberName(successor)} the leader
    </DialogButton>
  )
}

export function MemberDetails({ cluster, member }: MemberProps) {
  const { status, replication } = member
  const { tone, text } = diagnose(member, cluster.members)
  const lag = findLag(member)
  const facts = {
    Role: describeRole(member),
    'Entries behind': formatOrDash(lag, formatCount),
    'Received, not applied': formatOrDash(status?.applyBacklog, formatCount),
    Replication: replication?.connected ? (replicationNames[replication.state] ?? replication.state) : '–',
  }
  const load = Object.fromEntries(Object.entries(loadFigures).map(([name, show]) => [name, show(member)]))
  const findings = cluster.findings.filter((finding) => finding.member === member.name && isProblem(finding))
  return (
    <>
      <Facts kind="tiles" facts={facts} tones={{ 'Entries behind': (lag ?? 0) > normalLag ? 'warn' : undefined }} />
      <Notice tone={tone === 'good' && findings.length > 0 ? 'plain' : tone}>
        <p>{text}</p>
        {replication?.snapshot && <SnapshotProgress {...replication.snapshot} />}
      </Notice>
      {findings.length > 0 && (
        <section class="findings" aria-label="Findings">
          <Problems findings={findings} />
        </section>
      )}
      {status && (
        <Card title="Latency and load" actions={<span class="muted">The last minute</span>}>
          <Facts facts={load} />
        </Card>
      )}
      <Charts
        cluster={cluster}
        members={[member]}
        fields={['lag', 'p99Ms', 'diskP99Ms', 'peerP99Ms', 'cpuPercent', 'residentBytes']}
      />
      <Peers cluster={cluster} member={member} />
      <Events cluster={cluster} member={member} />
    </>
  )
}
