/** The cluster overview: findings, members and charts of the last hour. */
import type { ComponentChildren } from 'preact'
import { escapeBytes } from '../../../../operations/key-files/bytes.ts'
import type { ClusterMember, ClusterUpdate, MemberStatus } from '../../messages.ts'
import { PendingMembers } from '../dialogs/new-member.tsx'
import { describeRole, findLag, normalLag } from '../formats/diagnosis.ts'
import { buildPageUrl, type PageLocation } from '../formats/page-url.ts'
import { formatClock, formatCount, formatSeconds, formatSize } from '../formats/units.ts'
import { memberName, useCluster } from '../server/cluster.ts'
import { seriesClass } from '../ui/chart.tsx'
import { Badge, Card, Empty, Facts, Failure, Heading } from '../ui/parts.tsx'
import { LiveBadge } from '../ui/staleness.tsx'
import { Table } from '../ui/table.tsx'
import { Charts } from './charts.tsx'
import { Findings } from './findings.tsx'
import { Load } from './load.tsx'
import { MemberDetails, MemberRemedies } from './member.tsx'
import { Regions } from './regions.tsx'
import { Replica } from './replica.tsx'

const roleTones = { leader: 'good', follower: 'plain', learner: 'warn', unreachable: 'bad' } as const

export function Role({ member }: { member: ClusterMember }) {
  const role = describeRole(member)
  return <Badge tone={roleTones[role]}>{role}</Badge>
}

export function StreamBadge({ cluster, isConnected }: { cluster: ClusterUpdate; isConnected: boolean | undefined }) {
  if (isConnected) return <LiveBadge />
  return (
    <Badge tone="bad">
      <span class="dot" /> as of {formatClock(cluster.atMs)}, reconnecting
    </Badge>
  )
}

function statusCell(cell: (status: MemberStatus) => ComponentChildren) {
  return ({ status }: ClusterMember) => (status && cell(status)) ?? '–'
}

function certificateExpiry({ certificates }: MemberStatus) {
  const [first] = certificates.toSorted((a, b) => a.notAfterMs - b.notAfterMs)
  return first && <span title={first.file}>until {new Date(first.notAfterMs).toISOString().slice(0, 10)}</span>
}

function earlyCommitOf({ earlyCommit }: MemberStatus) {
  if (earlyCommit === undefined) return <Badge>default</Badge>
  return earlyCommit.enabled ? <Badge tone="good">on</Badge> : <Badge>off</Badge>
}

function fastPathOf({ fastPath }: MemberStatus) {
  if (fastPath === undefined) return <Badge>off</Badge>
  return (
    <>
      {fastPath.open ? <Badge tone="good">open</Badge> : <Badge tone="warn">closed</Badge>}
      <small class="reason">{fastPath.reason}</small>
    </>
  )
}

function formatLag(member: ClusterMember) {
  const lag = findLag(member)
  if (lag === undefined) return '–'
  return lag > normalLag ? <Badge tone="warn">{formatCount(lag)}</Badge> : formatCount(lag)
}

function Members({ members, regions, alarms, atMs }: ClusterUpdate) {
  const regionOf = ({ id }: ClusterMember) => {
    const region = regions.find(({ memberIds }) => memberIds.includes(id))
    return (
      <>
        {region?.name} {region?.speakerId === id && <small>speaker</small>}
      </>
    )
  }
  const alarmsOf = ({ id }: ClusterMember) => alarms.filter(({ memberId }) => memberId === id)
  return (
    <Table
      label="Members"
      rows={members}
      empty="No members are known."
      columns={{
        Member: (member) => (
          <div title={member.clientUrls.join('\n')}>
            <span class={`dot ${seriesClass(members.indexOf(member))}`} />{' '}
            <a href={buildPageUrl('cluster', member.id)}>
              <b>{member.name || 'not started'}</b>
            </a>
            <small>{member.id}</small>
          </div>
        ),
        Role: (member) => (
          <div class="row" title={member.trouble}>
            <Role member={member} />
            {alarmsOf(member).map(({ alarm }) => (
              <Badge key={alarm} tone="bad">
                {alarm}
              </Badge>
            ))}
          </div>
        ),
        ...(regions.length > 0 && { Region: regionOf }),
        ...(members.some(({ status }) => status?.earlyCommit) && { 'Early commit': statusCell(earlyCommitOf) }),
        ...(members.some(({ status }) => status?.fastPath) && { 'Fast path': statusCell(fastPathOf) }),
        Lag: formatLag,
        Database: statusCell(({ dbSize, dbSizeInUse, dbSizeQuota }) => (
          <>
            {formatSize(dbSizeInUse)} {dbSizeQuota > 0 && `of ${formatSize(dbSizeQuota)}`}
            <small>{formatSize(dbSize)} on disk</small>
          </>
        )),
        'Leader changes': statusCell(({ leaderChanges }) => leaderChanges),
        ...(members.some(({ status }) => status?.certificates.length) && {
          Certificates: statusCell(certificateExpiry),
        }),
        Version: statusCell(({ release, version }) => (
          <>
            {release && `Keelson ${release}`} <small>etcd API {version}</small>
          </>
        )),
        Uptime: statusCell(({ startedMs }) => formatSeconds((atMs - startedMs) / 1000)),
      }}
    />
  )
}

function findTones({ members, alarms, findings }: ClusterUpdate) {
  const hasQuorum = !findings.some(({ check, severity }) => check === 'quorum' && severity === 'critical')
  const quotaUsed = Math.max(
    0,
    ...members.map(({ status }) => (status?.dbSizeQuota ? status.dbSizeInUse / status.dbSizeQuota : 0)),
  )
  return {
    'Members responding': members.every(({ status }) => status) ? undefined : hasQuorum ? 'warn' : 'bad',
    Leader: members.some(({ role }) => role === 'leader') ? undefined : 'bad',
    'Largest database': quotaUsed >= 0.95 ? 'bad' : quotaUsed >= 0.8 ? 'warn' : undefined,
    Alarms: alarms.length > 0 ? 'bad' : undefined,
  } as const
}

function Overview(cluster: ClusterUpdate) {
  const { members } = cluster
  const responding = members.flatMap(({ status }) => status ?? [])
  const leader = members.find(({ role }) => role === 'leader')
  const facts = {
    'Members responding': `${responding.length} of ${members.length}`,
    Leader: (
      <>
        {leader?.name ?? 'none known'} {leader?.status && <small>term {leader.status.term}</small>}
      </>
    ),
    Keys: formatCount(cluster.keys),
    Revision: formatCount(cluster.revision),
    'Largest database': formatSize(Math.max(0, ...responding.map(({ dbSizeInUse }) => dbSizeInUse))),
    Alarms: cluster.alarms.length || 'none',
  }
  return (
    <>
      <Facts kind="tiles" facts={facts} tones={findTones(cluster)} />
      <PendingMembers cluster={cluster} />
      <Findings {...cluster} />
      <Replica {...cluster} />
      <Regions {...cluster} />
      <Card title="Members">
        <Members {...cluster} />
      </Card>
      <Load {...cluster} />
      <Charts
        cluster={cluster}
        members={members}
        fields={[
          'puts',
          'reads',
          'watchEvents',
          'p99Ms',
          'diskP99Ms',
          'lag',
          'peerP99Ms',
          'cpuPercent',
          'residentBytes',
        ]}
      />
    </>
  )
}

/** The URL may select one member by its ID or name. */
export function ClusterScreen({ path }: PageLocation) {
  const { cluster, isConnected, error } = useCluster()
  const member =
    path === '' ? undefined : cluster?.members.find(({ id, name }) => id === path || name === escapeBytes(path))
  const about = member ? `ID ${member.id} · ${member.peerUrls.join(', ')}` : cluster && `ID ${cluster.clusterId}`
  return (
    <>
      <Heading title={member ? `Member ${memberName(member)}` : 'Cluster'} about={about ?? 'Connecting…'}>
        {cluster && member && <MemberRemedies cluster={cluster} member={member} />}
        {cluster && <StreamBadge cluster={cluster} isConnected={isConnected} />}
      </Heading>
      <Failure error={error} />
      {cluster && path === '' && <Overview {...cluster} />}
      {cluster && member && <MemberDetails cluster={cluster} member={member} />}
      {cluster && path !== '' && !member && <Empty>The cluster has no such member. It may have been removed.</Empty>}
    </>
  )
}
