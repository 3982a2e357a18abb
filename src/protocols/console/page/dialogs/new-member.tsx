/** Dialogs for adding and replacing a member. The console cannot start a process, so it shows the command that does. */

import { useEffect, useMemo, useState } from 'preact/hooks'
import { encodeText, parseEscaped, toUint8Array } from '../../../../operations/key-files/bytes.ts'
import type { ClusterMember, ClusterUpdate } from '../../messages.ts'
import { buildAddCommand, buildJoinCommand, type NewMember } from '../formats/join-command.ts'
import { memberName } from '../server/cluster.ts'
import {
  addReplacement,
  forgetReplacement,
  hasJoined,
  type Replacement,
  replacementStore,
} from '../server/replacements.ts'
import { session } from '../server/requests.ts'
import { DialogButton } from '../ui/action.tsx'
import { CopyButton } from '../ui/clipboard.tsx'
import { Dialog, FormDialog } from '../ui/dialog.tsx'
import { Field } from '../ui/form.tsx'
import { Button, Notice } from '../ui/parts.tsx'
import { useStore } from '../ui/store.ts'
import { removeMember } from './operations.tsx'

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

function AddStep({ command }: { command: string }) {
  return (
    <>
      <p>
        Authentication is on, so first add the member as root. You can skip this step if the members have peer
        certificates or a shared secret.
      </p>
      <pre class="command">{command}</pre>
      <div class="row">
        <CopyButton name="command" bytes={encodeText(command)} />
      </div>
    </>
  )
}

/** @param replaced a member that has been removed, whose name and URLs are the defaults */
export function AddMember({ cluster, replaced }: { cluster: ClusterUpdate; replaced?: Replacement }) {
  // A machine may still have the directory of an earlier member. A cluster never uses a member's ID twice.
  const suffix = useMemo(() => (replaced?.id ?? Date.now().toString(16)).slice(-8), [])
  const scheme = (urls: readonly string[] = []) => (urls[0]?.startsWith('https:') ? 'https' : 'http')
  const running = cluster.members.find(({ status }) => status)
  const initial: NewMember = {
    // A member that never started is listed under its peer URL.
    name: replaced?.clientUrls.length ? replaced.name : 'NAME',
    dataDir: `member-${suffix}.etcd`,
    peerUrls: replaced?.peerUrls.join() || `${scheme(running?.peerUrls)}://HOST:2380`,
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
        {session().authEnabled && <AddStep command={buildAddCommand(typed)} />}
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
    return <AddMember cluster={cluster} replaced={addReplacement(cluster, member)} />
  }
  return (
    <FormDialog title={`Replace ${name}`} action="Remove and continue" confirm={name} recheck="inWork" work={work}>
      <p>If the member still has its data, start it again instead: it catches up by itself.</p>
      <p>This step removes the member for good. The next step shows the command that starts its replacement.</p>
      <p class="muted">
        {kubernetesNote}: if the member's volume is lost, delete its PersistentVolumeClaim and pod instead.
      </p>
    </FormDialog>
  )
}

/** Offers the command of each unfinished replacement again. */
export function PendingReplacements({ cluster }: { cluster: ClusterUpdate }) {
  const own = useStore(replacementStore).filter(({ clusterId }) => clusterId === cluster.clusterId)
  useEffect(() => {
    for (const replacement of own) if (hasJoined(replacement, cluster)) forgetReplacement(replacement)
  })
  const toNotice = (replacement: Replacement) => (
    <Notice key={replacement.id} tone="warn">
      <p>{replacement.name} was removed, and its replacement has not joined yet.</p>
      <div class="row">
        <DialogButton admin opens={<AddMember cluster={cluster} replaced={replacement} />}>
          Show the command
        </DialogButton>
        <Button kind="quiet" onClick={() => forgetReplacement(replacement)}>
          Dismiss
        </Button>
      </div>
    </Notice>
  )
  return <>{own.map(toNotice)}</>
}
