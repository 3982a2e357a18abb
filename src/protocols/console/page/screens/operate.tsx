/** Administrative operations on members and on the whole store. */
import { Download } from 'lucide-preact'
import type { ClusterMember, ClusterUpdate } from '../../messages.ts'
import { AddMember, PendingMembers, Replace } from '../dialogs/new-member.tsx'
import { Compact, Defragment, Disarm, MoveLeader, Promote, Remove } from '../dialogs/operations.tsx'
import { downloadSnapshot } from '../dialogs/snapshot.tsx'
import { formatCount, formatSize } from '../formats/units.ts'
import { memberName, useCluster } from '../server/cluster.ts'
import { session } from '../server/requests.ts'
import { DialogButton } from '../ui/action.tsx'
import { InlineCommand } from '../ui/commands.tsx'
import { useSubmit } from '../ui/form.tsx'
import { Badge, Card, Failure, Heading } from '../ui/parts.tsx'
import { Table } from '../ui/table.tsx'
import { Role, StreamBadge } from './cluster.tsx'

function MemberActions({ cluster, member }: { cluster: ClusterUpdate; member: ClusterMember }) {
  return (
    <>
      {member.isReplaceable && (
        <DialogButton admin opens={<Replace cluster={cluster} member={member} />}>
          Replace
        </DialogButton>
      )}
      {member.role === 'follower' && member.status && (
        <DialogButton admin opens={<MoveLeader {...member} />}>
          Make leader
        </DialogButton>
      )}
      {member.role === 'learner' && (
        <DialogButton admin opens={<Promote {...member} />}>
          Promote
        </DialogButton>
      )}
      <DialogButton admin opens={<Defragment {...member} />}>
        Defragment
      </DialogButton>
      <DialogButton admin kind="danger" opens={<Remove {...member} />}>
        Remove
      </DialogButton>
    </>
  )
}

function Snapshot() {
  const { busy, error, onSubmit } = useSubmit(downloadSnapshot)
  const button = session().admin && (
    <form onSubmit={onSubmit}>
      <button type="submit" class="button" disabled={busy}>
        <Download /> {busy ? 'Checking…' : 'Download snapshot'}
      </button>
    </form>
  )
  return (
    <Card title="Snapshot" actions={button}>
      <p class="prose">
        All keys, leases and users in one file, for <InlineCommand text="keelsonctl snapshot restore" />.
      </p>
      <Failure error={error} />
    </Card>
  )
}

function Operations(cluster: ClusterUpdate) {
  const { members, alarms, revision, compactRevision } = cluster
  const add = (
    <DialogButton admin opens={<AddMember cluster={cluster} />}>
      Add a member
    </DialogButton>
  )
  return (
    <>
      <PendingMembers cluster={cluster} />
      <Card title="Members" actions={add}>
        <Table
          label="Members"
          rows={members}
          empty="No members are known."
          columns={{
            Member: (member) => (
              <>
                <b>{memberName(member)}</b> <small>{member.peerUrls.join(', ')}</small>
              </>
            ),
            Role: (member) => <Role member={member} />,
            Database: ({ status }) =>
              status ? `${formatSize(status.dbSize)}, ${formatSize(status.dbSizeInUse)} in use` : '–',
            Actions: (member) => <MemberActions cluster={cluster} member={member} />,
          }}
        />
      </Card>
      <Card title="Alarms">
        <Table
          label="Alarms"
          rows={alarms}
          empty="No alarm is raised."
          columns={{
            Alarm: ({ alarm }) => <Badge tone="bad">{alarm}</Badge>,
            Member: ({ memberId }) => members.find(({ id }) => id === memberId)?.name ?? memberId,
            Actions: (alarm) => (
              <DialogButton admin opens={<Disarm {...alarm} />}>
                Disarm
              </DialogButton>
            ),
          }}
        />
      </Card>
      <Card
        title="Compaction"
        actions={
          <DialogButton admin kind="danger" opens={<Compact revision={revision} />}>
            Compact
          </DialogButton>
        }
      >
        <p class="prose">
          Revisions {formatCount(Math.max(1, compactRevision))} to {formatCount(revision)} can be read and restored.
        </p>
      </Card>
      <Snapshot />
    </>
  )
}

export function OperateScreen() {
  const { cluster, isConnected, error } = useCluster()
  return (
    <>
      <Heading title="Operate" about="Leadership, membership, space and backups.">
        {cluster && <StreamBadge cluster={cluster} isConnected={isConnected} />}
      </Heading>
      <Failure error={error} />
      {cluster && <Operations {...cluster} />}
    </>
  )
}
