/** Reports an edit as a whole, however many transactions it took. */
import type { VNode } from 'preact'
import type { EditResult } from '../../../../operations/edits/executor.ts'
import type { Edit, Move } from '../../../../operations/edits/model.ts'
import { formatQuantity } from '../formats/units.ts'
import { range } from '../server/etcd.ts'
import { Dialog } from '../ui/dialog.tsx'
import { Loaded, useLoad } from '../ui/load.tsx'
import { KeyText, Notice } from '../ui/parts.tsx'
import { Table } from '../ui/table.tsx'

const verbs = { revert: 'Changed', import: 'Changed', copy: 'Copied', rename: 'Renamed' }

function summarize(edit: Edit, { keys, deletedKeys, transactions }: EditResult, skippedKeys: number): string {
  const isMixed = edit.case === 'revert' && deletedKeys > 0 && deletedKeys < keys
  const done = isMixed
    ? `Restored ${formatQuantity(keys - deletedKeys, 'key')} and deleted ${formatQuantity(deletedKeys, 'key')}`
    : `${verbs[edit.case]} ${formatQuantity(keys, 'key')}`
  const parts = transactions > 1 ? ` in ${formatQuantity(transactions, 'transaction')}` : ''
  return `${done}${parts}.${skippedKeys > 0 ? ` Skipped ${formatQuantity(skippedKeys, 'key')}.` : ''}`
}

function readSource({ from, prefix }: Move, signal?: AbortSignal) {
  return range({ key: from, prefix }, { keys_only: true, limit: 200 }, signal)
}

function LeftBehind({ summary, move }: { summary: string; move: Move }) {
  const load = useLoad((signal) => readSource(move, signal), [move])
  return (
    <Dialog title="Keys under the old name">
      <p>{summary}</p>
      <Loaded load={load}>
        {({ kvs, count, more }) => (
          <>
            {count > 0 && (
              <Notice tone="warn">
                {formatQuantity(count, 'key')} stayed behind, because another client writes under the old name. Point
                that client to <KeyText bytes={move.to} />, and then rename the rest.
              </Notice>
            )}
            <Table
              label="Keys left behind"
              rows={kvs}
              empty="No key is left under the old name."
              columns={{ Key: ({ key }) => <KeyText bytes={key} /> }}
            />
            {more && <p>And {formatQuantity(count - kvs.length, 'more key')}.</p>}
          </>
        )}
      </Loaded>
    </Dialog>
  )
}

/** Returns a message, or a dialog with the keys that a rename has left behind. */
export async function reportEdit(edit: Edit, result: EditResult, skippedKeys: number): Promise<string | VNode> {
  const summary = summarize(edit, result, skippedKeys)
  if (edit.case === 'rename') {
    // If the read fails, the dialog shows the error beside the summary.
    const isComplete = await readSource(edit.value).then(
      ({ count }) => count === 0,
      () => false,
    )
    if (!isComplete) return <LeftBehind summary={summary} move={edit.value} />
  }
  if (result.keys === 0) throw new Error('Nothing was written, because the keys no longer exist.')
  return summary
}
