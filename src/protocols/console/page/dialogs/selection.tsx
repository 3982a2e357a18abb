/** Dialogs that work on either a key or a prefix: restore, copy, rename and delete. */
import { useRef, useState } from 'preact/hooks'
import { type Bytes, escapeBytes, parseEscaped } from '../../../../operations/key-files/bytes.ts'
import { buildPageUrl } from '../formats/page-url.ts'
import { formatQuantity } from '../formats/units.ts'
import { deleteIfUnchanged, range, type Selection } from '../server/etcd.ts'
import { Dialog, FormDialog } from '../ui/dialog.tsx'
import { Checkbox, Field, type FormValues } from '../ui/form.tsx'
import { Loaded, useLoad } from '../ui/load.tsx'
import { KeyText, keyUrl } from '../ui/parts.tsx'
import { PreviewDialog } from '../ui/preview-dialog.tsx'
import { Table } from '../ui/table.tsx'
import { Timeline } from '../ui/timeline.tsx'
import { confirmationText, preview } from './preview.tsx'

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
  const work = (fields: FormValues) => {
    const revert = {
      key: btoa(key),
      prefix,
      revision: fields('revision'),
      drop_ended_leases: fields('ended') !== '',
      include_leased: fields('leased') !== '',
      batched: true,
    }
    const next = buildPageUrl(prefix ? 'keys' : 'history', key)
    return preview({ title: `Restore revision ${revert.revision}`, name: key, edits: [{ revert }], next })
  }
  return (
    <FormDialog title="Restore" action="Preview" work={work}>
      <p>
        Put <SelectionText selection={selection} /> back to an earlier revision. This is a new write, so the history
        stays.
      </p>
      {revision === undefined && <Timeline revision={chosen} onChange={setChosen} />}
      <Field label="Revision" name="revision" type="number" initial={chosen} required />
      <Checkbox name="ended">Also restore keys whose lease has ended, without a lease</Checkbox>
      <Checkbox name="leased">Also delete or overwrite keys with a live lease, such as held locks</Checkbox>
    </FormDialog>
  )
}

/**
 * Like `Restore` for a prefix, but skips the form and opens the preview, which reloads if the restore fails. With
 * `undo`, it restores only the keys that the next revision changed.
 */
export function RestorePreview({
  prefix,
  revision,
  undo = false,
}: {
  prefix: Bytes
  revision: number
  undo?: boolean
}) {
  const title = undo ? `Undo revision ${revision + 1}` : `Restore revision ${revision}`
  const [isIncluded, setIncluded] = useState(false)
  const revert = {
    key: btoa(prefix),
    prefix: true,
    revision: String(revision),
    batched: true,
    undo,
    include_leased: isIncluded,
  }
  const load = useLoad(
    () => preview({ title, name: prefix, edits: [{ revert }], includeLeased: () => setIncluded(true) }),
    revert,
  )
  // If the member went down during the restore, the reload fails too. The old preview then stays, with its advice.
  const latest = useRef(load.value)
  latest.current = load.value ?? latest.current
  return (
    latest.current ?? (
      <Dialog wide title={title}>
        <Loaded load={load}>{() => null}</Loaded>
      </Dialog>
    )
  )
}

export function Move({ selection, verb }: { selection: Selection; verb: 'Copy' | 'Rename' }) {
  const { key, prefix } = selection
  const work = (fields: FormValues) => {
    const to = parseEscaped(fields('to'))
    const move = { from: btoa(key), to: btoa(to), prefix }
    const next = prefix ? buildPageUrl('keys', to.slice(0, to.lastIndexOf('/') + 1)) : keyUrl(to)
    if (verb === 'Copy') return preview({ title: verb, name: to, edits: [{ copy: move }], next })
    return preview({ title: verb, name: key, edits: [{ rename: move }], next })
  }
  return (
    <FormDialog title={verb} action="Preview" work={work}>
      <p>
        {verb} <SelectionText selection={selection} />.
      </p>
      <Field label={prefix ? 'New prefix' : 'New key'} name="to" initial={escapeBytes(key)} required />
    </FormDialog>
  )
}

export function Delete({ selection }: { selection: Selection }) {
  return (
    <PreviewDialog title="Delete" load={(signal) => range(selection, { keys_only: true, limit: 200 }, signal)}>
      {({ kvs, count, revision, more }) => ({
        title: count === 0 ? 'Delete' : `Delete ${formatQuantity(count, 'key')}`,
        action: count === 0 ? undefined : 'Delete',
        confirm: confirmationText(selection.key),
        work: async () => {
          if (await deleteIfUnchanged(selection, revision))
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
