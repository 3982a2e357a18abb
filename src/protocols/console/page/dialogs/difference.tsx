/** The full diff of one key in an edit. A preview carries only excerpts, so the values are read here. */

import { type Change, type Edit, isDelete, type Revert } from '../../../../operations/edits/model.ts'
import type { Bytes } from '../../../../operations/key-files/bytes.ts'
import { toBytes } from '../server/edits.ts'
import { range } from '../server/etcd.ts'
import { Comparison } from '../ui/comparison.tsx'
import { Loaded, useLoad } from '../ui/load.tsx'
import { KeyText } from '../ui/parts.tsx'

export interface PlannedChange extends Change {
  readonly edit: Edit
  /** The revision at which the edit was previewed. */
  readonly revision: number
}

async function loadValues(change: PlannedChange, signal: AbortSignal): Promise<Bytes[]> {
  const { key, edit, revision } = change
  const read = async (key: Bytes, revision: number) =>
    (await range({ key, prefix: false }, { revision }, signal)).kvs[0]
  // An undo of several revisions restores the value from before the first one that changed the key.
  const readOld = async ({ revision, alsoUndo = [] }: Revert) => {
    for (const undone of alsoUndo.length > 0 ? [revision + 1, ...alsoUndo] : []) {
      const [before, after] = await Promise.all([read(key, undone - 1), read(key, undone)])
      if (before?.modRevision !== after?.modRevision) return before
    }
    return read(key, revision)
  }
  const readAfter = async (): Promise<Bytes | undefined> => {
    if (isDelete(change)) return undefined
    if (edit.case === 'revert') return (await readOld(edit.value))?.value
    if (edit.case !== 'import') return (await read(edit.value.from + key.slice(edit.value.to.length), revision))?.value
    const entry = edit.value.entries.find((each) => each.key === key)
    return entry && toBytes(entry.value)
  }
  const [before, after] = await Promise.all([read(key, revision), readAfter()])
  return [before?.value ?? '', after ?? '']
}

export function Difference({ change }: { change: PlannedChange }) {
  const load = useLoad((signal) => loadValues(change, signal), [change.key, change.revision])
  return (
    <>
      <p>
        Difference in <KeyText bytes={change.key} />
      </p>
      <Loaded load={load}>
        {([before = '', after = '']) => (
          <Comparison before={{ title: 'Now', value: before }} after={{ title: 'Afterwards', value: after }} />
        )}
      </Loaded>
    </>
  )
}
