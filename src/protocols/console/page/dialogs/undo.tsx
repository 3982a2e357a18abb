/** Undoes a row of the Changes screen. Its filters may show only a part of the revision, so the revision is read again. */
import type { Bytes } from '../../../../operations/key-files/bytes.ts'
import { type ChangedRevision, type ChangesResponse, routes } from '../../messages.ts'
import { formatQuantity } from '../formats/units.ts'
import { decodeBase64, int64ToNumber } from '../server/etcd.ts'
import { call } from '../server/requests.ts'
import { openDialog } from '../ui/dialog.tsx'
import { Button, KeyText } from '../ui/parts.tsx'
import { confirmationText, EditDialog, type Plan } from './preview.tsx'

/** Returns the deepest folder that contains all keys of the change, but no folder above `path`. */
export function findFolder({ common_prefix }: ChangedRevision, path: Bytes = ''): Bytes {
  const shared = decodeBase64(common_prefix)
  return shared.slice(0, Math.max(path.length, shared.lastIndexOf('/') + 1))
}

/** Returns what the revision changed under the prefix, with no other filter. Only permissions then leave keys out. */
async function readRevision(revision: number, prefix: Bytes, signal: AbortSignal): Promise<ChangedRevision> {
  const request = { prefix: btoa(prefix), before: revision + 1, limit: 1 }
  const [change] = (await call<ChangesResponse>(routes.changes, request, signal)).revisions ?? []
  if (change !== undefined && int64ToNumber(change.revision) === revision) return change
  throw new Error(
    `Revision ${revision} is no longer available. It has been compacted, or your permissions have changed.`,
  )
}

function revertTo(revision: number, prefix: Bytes) {
  return { key: btoa(prefix), prefix: true, revision: String(revision), batched: true }
}

/** Restores all keys that the revision changed, as far as the user may read them. */
export function Undo({ change }: { change: ChangedRevision }) {
  const revision = int64ToNumber(change.revision)
  const plan = async (signal: AbortSignal): Promise<Plan> => {
    const whole = await readRevision(revision, '', signal)
    const folder = findFolder(whole)
    return {
      name: folder.length > 1 ? folder : `revision ${revision}`,
      edits: [{ revert: { ...revertTo(revision - 1, folder), undo: true, readable_only: true } }],
      omission:
        whole.partial &&
        `Revision ${revision} also changed keys that you may not read, so this undoes only a part of it. If it moved keys, they can end up under neither name. An administrator can undo the whole revision.`,
    }
  }
  return <EditDialog title={`Undo revision ${revision}`} plan={plan} />
}

/** Returns the prefix to its state before the revision, and warns if the revision reaches beyond the prefix. */
export function RestoreBefore({ change, prefix }: { change: ChangedRevision; prefix: Bytes }) {
  const revision = int64ToNumber(change.revision)
  const describeOutside = async (signal: AbortSignal) => {
    const [inside, whole] = await Promise.all([
      readRevision(revision, prefix, signal),
      readRevision(revision, '', signal),
    ])
    const count = int64ToNumber(whole.count) - int64ToNumber(inside.count)
    if (count === 0 && !inside.partial) return undefined
    return (
      <>
        <p>
          Revision {revision} also changed {whole.partial ? 'keys' : formatQuantity(count, 'key')} outside{' '}
          <KeyText bytes={prefix} />, which this does not restore. If it moved keys, they can end up under neither name.
        </p>
        {count > 0 && (
          <Button onClick={() => openDialog(<Undo change={whole} />)}>Undo the whole revision instead</Button>
        )}
      </>
    )
  }
  const plan = async (signal: AbortSignal): Promise<Plan> => ({
    name: prefix,
    edits: [{ revert: revertTo(revision - 1, prefix) }],
    omission: await describeOutside(signal),
  })
  return <EditDialog title={`Restore ${confirmationText(prefix)} to revision ${revision - 1}`} plan={plan} />
}
