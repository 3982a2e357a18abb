/** Dialogs that disconnect or block a client, and lift its block. */
import { escapeName } from '../../../../operations/key-files/bytes.ts'
import { formatQuantity, formatSeconds } from '../formats/units.ts'
import { writeRepeatable } from '../server/admin-write.ts'
import { disconnectClient } from '../server/clients.ts'
import { listMissing } from '../ui/author.tsx'
import { FormDialog } from '../ui/dialog.tsx'
import { type FormValues, Select } from '../ui/form.tsx'

const blockPeriods = { 60: '1 minute', 600: '10 minutes', 3600: '1 hour', 86400: '1 day' }

/** Returns the number of closed connections. Throws unless every member took part. */
async function disconnectEverywhere(id: string, blockSeconds: number): Promise<number> {
  const { connections = 0, missing_members: missing = [] } = await writeRepeatable(disconnectClient(id, blockSeconds))
  if (missing.length === 0) return connections
  throw new Error(`Done on all members except ${listMissing(missing)}, which did not respond. Repeat it when they do.`)
}

export function Disconnect({ id }: { id: string }) {
  const name = escapeName(id)
  const work = async () => `Closed ${formatQuantity(await disconnectEverywhere(id, 0), 'connection')} of ${name}.`
  return (
    <FormDialog title={`Disconnect ${name}`} action="Disconnect" confirm={name} recheck="inWork" work={work}>
      <p>
        All members close the connections of every program that uses this identity. Most programs reconnect at once: to
        stop them, block the client instead.
      </p>
    </FormDialog>
  )
}

export function Block({ id }: { id: string }) {
  const name = escapeName(id)
  const work = async (fields: FormValues) => {
    const seconds = Number(fields('block'))
    const closed = formatQuantity(await disconnectEverywhere(id, seconds), 'connection')
    return `Closed ${closed} of ${name}, and blocked it for ${formatSeconds(seconds)}.`
  }
  return (
    <FormDialog title={`Block ${name}`} action="Block" confirm={name} recheck="inWork" work={work}>
      <p>
        All members close the connections of every program that uses this identity, and reject its requests. A blocked
        client cannot renew its leases, so it may lose its locks. A member forgets its blocks when it restarts.
      </p>
      <p class="muted">If you block your own identity, you can still lift the block on this screen.</p>
      <div class="toolbar">
        <Select label="Block requests for" name="block" options={blockPeriods} initial="600" />
      </div>
    </FormDialog>
  )
}

export function Unblock({ id }: { id: string }) {
  const name = escapeName(id)
  const work = () => disconnectEverywhere(id, 0).then(() => `Unblocked ${name}.`)
  return (
    <FormDialog title={`Unblock ${name}`} action="Unblock" recheck="inWork" work={work}>
      <p>The members close the client's connections once more, and then accept its requests again.</p>
    </FormDialog>
  )
}
