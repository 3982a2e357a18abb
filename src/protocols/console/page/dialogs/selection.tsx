/** Dialogs that work on either a key or a prefix: restore, copy, rename and delete. */
import { useState } from 'preact/hooks'
import { type Bytes, escapeBytes, parseEscaped } from '../../../../operations/key-files/bytes.ts'
import { buildPageUrl } from '../formats/page-url.ts'
import { formatQuantity } from '../formats/units.ts'
import { deleteIfUnchanged, range, type Selection } from '../server/etcd.ts'
import { writeOnce } from '../server/outcome.ts'
import { type DialogWork, FormDialog } from '../ui/dialog.tsx'
import { Field } from '../ui/form.tsx'
import { folderUrl, KeyText, keyUrl } from '../ui/parts.tsx'
import { PreviewDialog } from '../ui/preview-dialog.tsx'
import { Table } from '../ui/table.tsx'
import { Timeline } from '../ui/timeline.tsx'
import { useWriteStatus } from '../ui/write-status.tsx'
import { confirmationText, usePreview } from './preview.tsx'

export function SelectionText({ selection: { key, prefix } }: { selection: Selection }) {
  if (key === '') return <>all keys</>
  return (
    <>
      {prefix && 'the keys below '}
      <KeyText bytes={key} />
    </>
  )
}

export function Restore({ selection, revision }: { selection: Selection; revision: number | undefined }) {
  const { key, prefix } = selection
  const [chosen, setChosen] = useState(revision)
  const { status, preview } = usePreview()
  const work: DialogWork = (fields, closed) => {
    const revert = { key, prefix, revision: Number(fields('revision')) }
    const next = buildPageUrl(prefix ? 'keys' : 'history', key)
    return preview(
      `Restore revision ${revert.revision}`,
      { name: key, edits: [{ case: 'revert', value: revert }], next },
      closed,
    )
  }
  return (
    <FormDialog title="Restore" action="Preview" onlyReads status={status} work={work}>
      <p>
        Put <SelectionText selection={selection} /> back to an earlier revision. This is a new write, so the history
        stays.
      </p>
      {revision === undefined && <Timeline revision={chosen} onChange={setChosen} />}
      <Field label="Revision" name="revision" type="number" initial={chosen} required />
    </FormDialog>
  )
}

/**
 * Completes a target as `mv` would. A folder stays a folder, so `/src/` to `/src2` means `/src2/`, unless the target ends in
 * another separator. A key that is moved to a folder keeps its name.
 */
function completeTarget({ key, prefix }: Selection, to: Bytes): Bytes {
  if (prefix) return key.endsWith('/') && !/[/:._-]$/.test(to) ? `${to}/` : to
  return to.endsWith('/') ? to + key.slice(key.lastIndexOf('/') + 1) : to
}

export function Move({ selection, verb }: { selection: Selection; verb: 'Copy' | 'Rename' }) {
  const { key, prefix } = selection
  const { status, preview } = usePreview()
  const work: DialogWork = (fields, closed) => {
    const to = completeTarget(selection, parseEscaped(fields('to')))
    const move = { case: verb === 'Copy' ? 'copy' : 'rename', value: { from: key, to, prefix } } as const
    const next = prefix ? folderUrl(to) : keyUrl(to)
    const plan = { name: verb === 'Copy' ? to : key, edits: [move], next }
    return preview(`${verb} ${confirmationText(key)} to ${confirmationText(to)}`, plan, closed)
  }
  return (
    <FormDialog title={verb} action="Preview" onlyReads status={status} work={work}>
      <p>
        {verb} <SelectionText selection={selection} />.
      </p>
      <Field label={prefix ? 'New prefix' : 'New key'} name="to" initial={escapeBytes(key)} required />
    </FormDialog>
  )
}

export function Delete({ selection }: { selection: Selection }) {
  const { status, run } = useWriteStatus()
  return (
    <PreviewDialog title="Delete" load={(signal) => range(selection, { keys_only: true, limit: 200 }, signal)}>
      {({ kvs, count, revision, more }) => ({
        title: count === 0 ? 'Delete' : `Delete ${formatQuantity(count, 'key')}`,
        action: count === 0 ? undefined : 'Delete',
        confirm: confirmationText(selection.key),
        status,
        work: async (_, closed) => {
          // A repeated deletion succeeds, so only another client's write fails the comparison.
          const write = { send: () => deleteIfUnchanged(selection, revision), isInEffect: async () => false }
          if (await run(closed, (context) => writeOnce(write, context)))
            return `Deleted. The previous contents are still available at revision ${revision}.`
          throw new Error(
            'Nothing was deleted, because these keys changed in the meantime. Check the new list, then delete again.',
          )
        },
        body: (
          <>
            <Table
              label="Keys to delete"
              rows={kvs}
              empty="There are no keys here, so there is nothing to delete."
              columns={{ Key: ({ key }) => <KeyText bytes={key} /> }}
            />
            {more && <p>And {formatQuantity(count - kvs.length, 'more key')}.</p>}
            {count > 0 && <p class="muted">Deleted keys can be restored until the next compaction.</p>}
          </>
        ),
      })}
    </PreviewDialog>
  )
}
