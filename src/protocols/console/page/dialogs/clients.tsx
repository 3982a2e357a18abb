/** Dialogs that disconnect or block a client, and lift its block. Each acts only on the block that it has shown. */
import { escapeName } from '../../../../operations/key-files/bytes.ts'
import { formatQuantity, formatSeconds } from '../formats/units.ts'
import { writeRepeatable } from '../server/admin-write.ts'
import { type BlockChange, type BlockState, disconnectClient, isSameBlock, loadBlock } from '../server/clients.ts'
import { listMissing } from '../ui/author.tsx'
import { type FormValues, Select } from '../ui/form.tsx'
import { Notice } from '../ui/parts.tsx'
import { CheckedDialog, type PreviewView } from '../ui/preview-dialog.tsx'

const blockPeriods = { 60: '1 minute', 600: '10 minutes', 3600: '1 hour', 86400: '1 day' }

/** Returns the number of closed connections. Throws unless every member took part. */
async function disconnectEverywhere(id: string, change: BlockChange): Promise<number> {
  const { connections = 0, missing_members: missing = [] } = await writeRepeatable(disconnectClient(id, change))
  if (missing.length === 0) return connections
  throw new Error(`Done on all members except ${listMissing(missing)}, which did not respond. Repeat it when they do.`)
}

function ClientDialog(props: { verb: string; id: string; children: (block: BlockState) => PreviewView }) {
  const { verb, id, children } = props
  return (
    <CheckedDialog
      title={`${verb} ${escapeName(id)}`}
      subject="The client's block"
      load={(signal) => loadBlock(id, signal)}
      isSame={isSameBlock}
    >
      {children}
    </CheckedDialog>
  )
}

function describeBlock({ seconds }: BlockState): string {
  return seconds === 0 ? 'The client is not blocked now.' : `The client is blocked for ${formatSeconds(seconds)}.`
}

export function Disconnect({ id }: { id: string }) {
  const name = escapeName(id)
  const work = async () => {
    const closed = await disconnectEverywhere(id, { keep_block: true })
    return `Closed ${formatQuantity(closed, 'connection')} of ${name}.`
  }
  const preview = (block: BlockState): PreviewView => {
    if (block.seconds > 0) return { body: <p>{describeBlock(block)} The block stays.</p>, action: undefined, work }
    const body = (
      <p>
        All members close the connections of every program that uses this identity. Most programs reconnect at once: to
        stop them, block the client instead.
      </p>
    )
    return { body, action: 'Disconnect', confirm: name, work }
  }
  return (
    <ClientDialog verb="Disconnect" id={id}>
      {preview}
    </ClientDialog>
  )
}

export function Block({ id }: { id: string }) {
  const name = escapeName(id)
  const work = async (fields: FormValues) => {
    const seconds = Number(fields('block'))
    const closed = formatQuantity(await disconnectEverywhere(id, { block_seconds: seconds }), 'connection')
    return `Closed ${closed} of ${name}, and blocked it for ${formatSeconds(seconds)}.`
  }
  const preview = (block: BlockState): PreviewView => {
    const body = (
      <>
        {block.seconds > 0 && <Notice tone="warn">{describeBlock(block)} The new block replaces that one.</Notice>}
        <p>
          All members close the connections of every program that uses this identity, and reject its requests. A blocked
          client cannot renew its leases, so it may lose its locks. A member forgets its blocks when it restarts.
        </p>
        <p class="muted">If you block your own identity, you can still lift the block on this screen.</p>
        <div class="toolbar">
          <Select label="Block requests for" name="block" options={blockPeriods} initial="600" />
        </div>
      </>
    )
    return { body, action: 'Block', confirm: name, work }
  }
  return (
    <ClientDialog verb="Block" id={id}>
      {preview}
    </ClientDialog>
  )
}

export function Unblock({ id }: { id: string }) {
  const work = () => disconnectEverywhere(id, { block_seconds: 0 }).then(() => `Unblocked ${escapeName(id)}.`)
  // The action stays available without a block, because a member that has not responded may still have one.
  const preview = (block: BlockState): PreviewView => ({
    body: (
      <p>{describeBlock(block)} The members close the client's connections once more, and then accept its requests.</p>
    ),
    action: 'Unblock',
    work,
  })
  return (
    <ClientDialog verb="Unblock" id={id}>
      {preview}
    </ClientDialog>
  )
}
