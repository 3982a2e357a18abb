/** Dialogs for adding and replacing a member. The console cannot start a process, so it shows the command that does. */

import { useMemo, useState } from 'preact/hooks'
import { encodeText, parseEscaped, toUint8Array } from '../../../../operations/key-files/bytes.ts'
import type { ClusterMember, ClusterUpdate, Replacement } from '../../messages.ts'
import { hasStarted, planReplacement } from '../../replacements.ts'
import { buildAddCommand, buildJoinCommand, type NewMember } from '../formats/join-command.ts'
import { memberName } from '../server/cluster.ts'
import { dismissedStore, dismissReplacement } from '../server/replacements.ts'
import { session } from '../server/requests.ts'
import { DialogButton } from '../ui/action.tsx'
import { CopyButton } from '../ui/clipboard.tsx'
import { Dialog, FormDialog } from '../ui/dialog.tsx'
import { Field } from '../ui/form.tsx'
import { Button, Notice } from '../ui/parts.tsx'
import { useStore } from '../ui/store.ts'
import { recheckMember, removeMember } from './operations.tsx'

const kubernetesNote = 'If the Keelson controller manages this cluster on Kubernetes, it starts members itself'

/** Reverses the escaping of names and URLs, which is also how users type invisible characters. */
function unescapeText(text: string): string {
  return new TextDecoder().decode(toUint8Array(parseEscaped(text)))
}

/** A new member joins the region of the member that it contacts, so only members of one region are listed. */
function findJoinUrls({ members, regions }: ClusterUpdate, replaced: Replacement | undefined): string[] {
  const region = regions.find(({ name }) => name === replaced?.region) ?? regions[0]
  return members
    .filter(({ id, status }) => status !== undefined && id !== replaced?.id && (region?.memberIds.includes(id) ?? true))
    .flatMap(({ peerUrls }) => peerUrls.slice(0, 1).map(unescapeText))
}

/** Returns the member that was added with one of these peer URLs, and has not started yet. */
function findAdded({ members }: ClusterUpdate, peerUrls: readonly string[]): ClusterMember | undefined {
  return members.find((member) => !hasStarted(member) && member.peerUrls.some((url) => peerUrls.includes(url)))
}

function AddStep({ cluster, member }: { cluster: ClusterUpdate; member: NewMember }) {
  const endpoints = cluster.members
    .filter(({ status, role }) => status !== undefined && role !== 'learner')
    .flatMap(({ clientUrls }) => clientUrls.slice(0, 1).map(unescapeText))
  const command = buildAddCommand(member, session().user ?? 'root', endpoints)
  return (
    <>
      <p>
        Authentication is on, so first add the member. The command asks for your password
        {endpoints.some((url) => url.startsWith('https:')) && ', and needs your TLS flags, such as --cacert'}. You can
        skip this step if the members have peer certificates or a shared secret.
      </p>
      <pre class="command">{command}</pre>
      <div class="row">
        <CopyButton name="command" bytes={encodeText(command)} />
      </div>
    </>
  )
}

interface AddMemberProps {
  readonly cluster: ClusterUpdate
  /** A member that has been removed, whose name and URLs are the defaults. */
  readonly replaced?: Replacement
  /** A member that has been added, and has not started yet. */
  readonly added?: ClusterMember
}

export function AddMember({ cluster, replaced, added }: AddMemberProps) {
  // A machine may still have the directory of an earlier member. A cluster never uses a member's ID twice.
  const suffix = useMemo(() => ((replaced ?? added)?.id ?? Date.now().toString(16)).slice(-8), [])
  const scheme = (urls: readonly string[] = []) => (urls[0]?.startsWith('https:') ? 'https' : 'http')
  const running = cluster.members.find(({ status }) => status)
  const initial: NewMember = {
    name: replaced?.name ?? 'NAME',
    dataDir: `member-${suffix}.etcd`,
    peerUrls: (replaced ?? added)?.peerUrls.join() || `${scheme(running?.peerUrls)}://HOST:2380`,
    clientUrls: replaced?.clientUrls.join() || `${scheme(running?.clientUrls)}://HOST:2379`,
  }
  const [member, setMember] = useState(initial)
  const onInput = ({ target }: Event) => {
    const { name, value } = target as HTMLInputElement
    setMember((last) => ({ ...last, [name]: value }))
  }
  const typed = { ...member, name: unescapeText(member.name), dataDir: unescapeText(member.dataDir) }
  const command = buildJoinCommand(typed, findJoinUrls(cluster, replaced))
  return (
    <Dialog wide title={replaced ? `Start the replacement of ${replaced.name}` : 'Add a member'}>
      <div class="stack">
        {replaced && (
          <Notice tone="good">
            Removed {replaced.name}. Until its replacement joins, the Cluster screen can show this command again.
          </Notice>
        )}
        <div class="toolbar" onInput={onInput}>
          <Field label="Name" name="name" initial={initial.name} />
          <Field label="Empty data directory" name="dataDir" initial={initial.dataDir} />
          <Field label="Peer URLs" name="peerUrls" initial={initial.peerUrls} />
          <Field label="Client URLs" name="clientUrls" initial={initial.clientUrls} />
        </div>
        {cluster.members.some(({ id, name }) => name === member.name && id !== replaced?.id) && (
          <Notice tone="warn">The cluster has a member with this name. Choose another name.</Notice>
        )}
        {session().authEnabled && !findAdded(cluster, member.peerUrls.split(',')) && (
          <AddStep cluster={cluster} member={typed} />
        )}
        <p>
          Run this command on the new member's machine. Add the other flags that the members use, such as those for TLS
          {cluster.regions.length > 0 && ' and C-Raft'}, but not <code>--initial-cluster</code>. The member joins as a
          learner, and becomes a voter when it has caught up.
        </p>
        <pre class="command">{command}</pre>
        <div class="row">
          <CopyButton name="command" bytes={encodeText(command)} />
        </div>
        <p class="muted">{kubernetesNote}: scale the StatefulSet instead.</p>
      </div>
    </Dialog>
  )
}

export function Replace({ cluster, member }: { cluster: ClusterUpdate; member: ClusterMember }) {
  const name = memberName(member)
  const work = async () => {
    await removeMember(member)
    return <AddMember cluster={cluster} replaced={planReplacement(cluster, member)} />
  }
  const recheck = recheckMember(member, ({ isReplaceable, status }) => {
    if (isReplaceable) return undefined
    return status
      ? `${name} responds again, so it needs no replacement.`
      : `The leader no longer confirms that ${name} is down.`
  })
  return (
    <FormDialog title={`Replace ${name}`} action="Remove and continue" confirm={name} recheck={recheck} work={work}>
      <p>If the member still has its data, start it again instead: it catches up by itself.</p>
      <p>This step removes the member for good. The next step shows the command that starts its replacement.</p>
      <p class="muted">
        {kubernetesNote}: if the member's volume is lost, delete its PersistentVolumeClaim and pod instead.
      </p>
    </FormDialog>
  )
}

/** Offers the command for each replacement that has not joined, and for each added member that has not started. */
export function PendingMembers({ cluster }: { cluster: ClusterUpdate }) {
  const dismissed = useStore(dismissedStore)
  const replacements = cluster.replacements?.filter(({ id }) => !dismissed.includes(id)) ?? []
  const added = cluster.members.filter(
    (member) => !hasStarted(member) && !replacements.some(({ peerUrls }) => findAdded(cluster, peerUrls) === member),
  )
  return (
    <>
      {replacements.map((replacement) => (
        <Notice key={replacement.id} tone="warn">
          <p>{replacement.name} was removed while it was down, and no member has taken its place yet.</p>
          <div class="row">
            <DialogButton admin opens={<AddMember cluster={cluster} replaced={replacement} />}>
              Show the command
            </DialogButton>
            <Button kind="quiet" onClick={() => dismissReplacement(replacement.id)}>
              Dismiss
            </Button>
          </div>
        </Notice>
      ))}
      {added.map((member) => (
        <Notice key={member.id} tone="warn">
          <p>A member was added at {member.peerUrls.join(', ')}, and has not started yet.</p>
          <DialogButton admin opens={<AddMember cluster={cluster} added={member} />}>
            Show the command
          </DialogButton>
        </Notice>
      ))}
    </>
  )
}
