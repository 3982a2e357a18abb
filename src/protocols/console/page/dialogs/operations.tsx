/** Dialogs for cluster operations, each explaining its consequences. */
import { errorTable } from '../../../../rules/errors.ts'
import {
  type ClusterMember,
  type ClusterReplica,
  type ClusterUpdate,
  type Int64,
  type ReplicaHashes,
  routes,
  type Timeline,
} from '../../messages.ts'
import { writeAndConfirm, writeRepeatable } from '../server/admin-write.ts'
import { loadClusterNow, markServingMemberRemoved, memberName } from '../server/cluster.ts'
import { etcd, etcdOnce } from '../server/etcd.ts'
import { call, session } from '../server/requests.ts'
import { FormDialog, type Recheck } from '../ui/dialog.tsx'
import { Field, type FormValues } from '../ui/form.tsx'
import { Notice } from '../ui/parts.tsx'

function toDecimalId(hexId: string): Int64 {
  return BigInt(`0x${hexId}`).toString()
}

async function findMember(id: Int64): Promise<{ readonly isLearner?: boolean } | undefined> {
  const { members } = await etcd<{ members: { ID: Int64; isLearner?: boolean }[] }>('cluster/member/list')
  return members.find(({ ID }) => ID === id)
}

/** @param object judges the member as it is now. If it has left the cluster, the action's own error says so. */
export function recheckMember({ id }: ClusterMember, object: (current: ClusterMember) => string | undefined): Recheck {
  return async () => {
    const current = (await loadClusterNow()).members.find((member) => member.id === id)
    return current && object(current)
  }
}

function requireResponse(member: ClusterMember): Recheck {
  return recheckMember(member, ({ status }) =>
    status === undefined ? `${memberName(member)} does not respond. Check it under Cluster.` : undefined,
  )
}

export function MoveLeader(member: ClusterMember) {
  const name = memberName(member)
  const work = () =>
    writeRepeatable(call(routes.moveLeader, { memberId: member.id })).then(() => `${name} is now the leader.`)
  return (
    <FormDialog
      title={`Make ${name} the leader`}
      action="Transfer leadership"
      recheck={requireResponse(member)}
      work={work}
    >
      <p>Writes pause briefly during the leadership transfer.</p>
    </FormDialog>
  )
}

export function Promote(member: ClusterMember) {
  const name = memberName(member)
  const ID = toDecimalId(member.id)
  const isVoter = () => findMember(ID).then((found) => found !== undefined && !found.isLearner)
  const work = () => writeAndConfirm('cluster/member/promote', { ID }, isVoter).then(() => `Promoted ${name}.`)
  return (
    <FormDialog title={`Promote ${name}`} action="Promote" recheck="inWork" work={work}>
      <p>The learner becomes a voter and counts towards the quorum. It must have caught up with the leader.</p>
    </FormDialog>
  )
}

export function Defragment(member: ClusterMember) {
  const name = memberName(member)
  const work = () =>
    writeRepeatable(call(routes.defragment, { memberId: member.id })).then(() => `Defragmented ${name}.`)
  return (
    <FormDialog title={`Defragment ${name}`} action="Defragment" recheck={requireResponse(member)} work={work}>
      <p>The member rewrites its files to release free space. This increases its disk load until it finishes.</p>
    </FormDialog>
  )
}

export async function removeMember({ id }: ClusterMember): Promise<void> {
  const ID = toDecimalId(id)
  await writeAndConfirm('cluster/member/remove', { ID }, async () => (await findMember(ID)) === undefined)
  if (id === session().memberId) markServingMemberRemoved()
}

export function Remove(member: ClusterMember) {
  const name = memberName(member)
  const work = () => removeMember(member).then(() => `Removed ${name}.`)
  const recheck = recheckMember(member, (current) => {
    if (member.status === undefined && current.status !== undefined)
      return `${name} responds again. To remove it nevertheless, close this dialog and choose Remove again.`
    if (member.role === 'learner' && current.role !== 'learner')
      return `${name} has become a voter. To remove it nevertheless, close this dialog and choose Remove again.`
    return undefined
  })
  return (
    <FormDialog title={`Remove ${name}`} action="Remove" confirm={name} recheck={recheck} work={work}>
      <p>The member stops. It can only rejoin as a new member with an empty data directory.</p>
      {member.id === session().memberId && <Notice tone="warn">This member serves the page that you are using.</Notice>}
    </FormDialog>
  )
}

export function Disarm({ alarm, memberId }: ClusterUpdate['alarms'][number]) {
  const request = { action: 'DEACTIVATE', memberID: toDecimalId(memberId), alarm }
  const work = () => writeRepeatable(etcdOnce('maintenance/alarm', request)).then(() => `Disarmed ${alarm}.`)
  const recheck = async () => {
    const isRaised = (await loadClusterNow()).alarms.some((each) => each.alarm === alarm && each.memberId === memberId)
    return isRaised ? undefined : 'The alarm is no longer raised.'
  }
  return (
    <FormDialog title={`Disarm ${alarm}`} action="Disarm" confirm={alarm} recheck={recheck} work={work}>
      <p>
        {alarm === 'NOSPACE'
          ? 'By default, this alarm clears by itself once a compaction leaves a tenth of the space free. Disarm it after you have raised the quota or the memory limit. Without free space, it is raised again.'
          : 'Replace the damaged member first, or clients may read wrong data from it. If a replica was promoted, the alarm is its fence and must stay.'}
      </p>
    </FormDialog>
  )
}

export function CompareHashes({ role }: ClusterReplica) {
  const work = async () => {
    const { hashes } = await call<ReplicaHashes>(routes.compareHashes)
    if (hashes === undefined) throw new Error('This cluster is not copying revisions, so there is nothing to compare.')
    if (hashes.hash === hashes.remoteHash) return `The ${role} has the same data at revision ${hashes.revision}.`
    throw new Error(`The data of the ${role} differs at revision ${hashes.revision}. Keep the clients on the primary.`)
  }
  return (
    <FormDialog title={`Compare hashes with the ${role}`} action="Compare" recheck="inWork" work={work}>
      <p>
        Both clusters read their whole database, which can take minutes. One member of the {role} pauses its writes
        meanwhile.
      </p>
    </FormDialog>
  )
}

export function Compact({ revision }: { revision: number }) {
  const work = async (fields: FormValues) => {
    const isCompacted = async () => (await call<Timeline>(routes.timeline)).oldestRevision >= Number(fields('revision'))
    await writeAndConfirm('kv/compaction', { revision: fields('revision') }, isCompacted).catch((cause: Error) => {
      if (cause.message !== errorTable.Compacted.text) throw cause
      throw new Error(`The history before revision ${fields('revision')} is compacted already.`, { cause })
    })
    return `Compacted up to revision ${fields('revision')}.`
  }
  return (
    <FormDialog title="Compact the history" action="Compact" confirm="compact" recheck="inWork" work={work}>
      <p>Earlier revisions can no longer be read, watched or restored. Current values are not affected.</p>
      <Field label="Oldest revision to keep" name="revision" type="number" initial={revision} required />
    </FormDialog>
  )
}
