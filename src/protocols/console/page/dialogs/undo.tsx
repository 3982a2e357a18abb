/** Undoes a row of the Changes screen. Its filters may show only a part of the revision, so the revision is read again. */
import type { ComponentChildren } from 'preact'
import type { Edit, Revert } from '../../../../operations/edits/model.ts'
import { findParts, type RevisionSummary } from '../../../../operations/edits/parts.ts'
import type { Bytes } from '../../../../operations/key-files/bytes.ts'
import { type ChangedRevision, type ChangesResponse, routes } from '../../messages.ts'
import { formatQuantity } from '../formats/units.ts'
import { decodeBase64, int64ToNumber } from '../server/etcd.ts'
import { call, session } from '../server/requests.ts'
import { AuthorOf, useAuthors } from '../ui/author.tsx'
import { openDialog } from '../ui/dialog.tsx'
import { Button, KeyText } from '../ui/parts.tsx'
import { Table } from '../ui/table.tsx'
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

/** The revisions around one in which its other parts are sought. A member lists no more at once. */
const nearbyRevisions = 200

function revertTo(revision: number, prefix: Bytes, more: Partial<Revert> = {}): Edit {
  return { case: 'revert', value: { key: prefix, prefix: true, revision, ...more } }
}

interface Part extends RevisionSummary {
  readonly change: ChangedRevision
}

function summarize(change: ChangedRevision): Part {
  const timeMs = int64ToNumber(change.time_ms)
  return {
    change,
    revision: int64ToNumber(change.revision),
    folder: findFolder(change),
    keys: change.keys.map(({ key }) => decodeBase64(key)),
    count: int64ToNumber(change.count),
    deletedCount: int64ToNumber(change.deleted_count),
    bytes: int64ToNumber(change.bytes),
    fromMs: timeMs === 0 ? Number.NEGATIVE_INFINITY : timeMs - int64ToNumber(change.time_error_ms),
    toMs: timeMs === 0 ? Number.POSITIVE_INFINITY : timeMs,
  }
}

function readParts(own: Part, signal: AbortSignal): Promise<Part[]> {
  return findParts(own, session().maxRequestBytes, async (side, revision) => {
    const request = { before: side === 'before' ? revision : revision + 1 + nearbyRevisions, limit: nearbyRevisions }
    const { revisions = [] } = await call<ChangesResponse>(routes.changes, request, signal)
    const listed = revisions.map(summarize)
    return side === 'before' ? listed : listed.filter((other) => other.revision > revision).reverse()
  })
}

function listRevisions(parts: readonly Part[]): string {
  const numbers = new Intl.ListFormat('en').format(parts.map(({ revision }) => String(revision)))
  return `${parts.length > 1 ? 'revisions' : 'revision'} ${numbers}`
}

/** Restores all keys that the revisions changed, as far as the user may read them. The revisions between them stay. */
function planUndo(parts: readonly Part[], more?: ComponentChildren): Plan {
  const [first = 0, ...alsoUndo] = parts.map(({ revision }) => revision)
  const folder = parts.map((part) => part.folder).reduce(findCommonFolder)
  const unreadable = parts.filter(({ change }) => change.partial)
  const partial = unreadable.length > 0 && (
    <p>
      The {listRevisions(unreadable)} also changed keys that you may not read, so this undoes only a part. If keys were
      moved, they can end up under neither name. An administrator can undo all of it.
    </p>
  )
  return {
    name: folder.length > 1 ? folder : `revision ${first}`,
    edits: [revertTo(first - 1, folder, { undo: true, alsoUndo, readableOnly: true })],
    scope: `This undoes only ${listRevisions(parts)}. A large edit takes several revisions, and any others stay.`,
    omission: (partial || more) && [partial, more],
  }
}

function findCommonFolder(a: Bytes, b: Bytes): Bytes {
  let length = 0
  while (length < a.length && a[length] === b[length]) length++
  return a.slice(0, a.slice(0, length).lastIndexOf('/') + 1)
}

/** The parts are a guess, so the user must see what each one wrote, and who wrote it. */
function PartList({ parts }: { parts: readonly Part[] }) {
  const authors = useAuthors(parts.map(({ change }) => change.revision))
  const columns = {
    Revision: ({ revision }: Part) => revision,
    Keys: ({ count, keys: [first = ''] }: Part) => (
      <>
        {formatQuantity(count, 'key')}, starting with <KeyText bytes={first} />
      </>
    ),
    ...(session().admin && {
      Author: ({ change }: Part) => <AuthorOf revision={change.revision} load={authors} brief />,
    }),
  }
  return (
    <>
      <p>
        These revisions are grouped only by their size, folder and time, so one of them may be another client's write.
        Check each of them. If one does not belong, close this dialog and undo the others one by one.
      </p>
      <Table label="Revisions to undo" rows={parts} columns={columns} empty="There are no revisions." />
    </>
  )
}

export function Undo({ change }: { change: ChangedRevision }) {
  const revision = int64ToNumber(change.revision)
  const plan = async (signal: AbortSignal): Promise<Plan> => {
    const own = summarize(await readRevision(revision, '', signal))
    const parts = await readParts(own, signal)
    const planAll = () => planUndo(parts, <PartList parts={parts} />)
    const undoAll = () => openDialog(<EditDialog title={`Undo ${parts.length} revisions`} plan={planAll} />)
    const otherParts = parts.length > 1 && (
      <>
        <p>
          Revision {revision} seems to be part {parts.indexOf(own) + 1} of {parts.length} of one large edit, which took{' '}
          {listRevisions(parts)}. This undoes only that part.
        </p>
        <Button onClick={undoAll}>Undo all parts instead</Button>
      </>
    )
    return planUndo([own], otherParts)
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
    edits: [revertTo(revision - 1, prefix)],
    omission: await describeOutside(signal),
  })
  return <EditDialog title={`Restore ${confirmationText(prefix)} to revision ${revision - 1}`} plan={plan} />
}
