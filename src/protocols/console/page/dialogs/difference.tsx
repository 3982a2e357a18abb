/** The full diff of one key in an edit. A preview carries only excerpts, so the values are read here. */
import type { Bytes } from '../../../../operations/key-files/bytes.ts'
import type { Edit, KeyChange } from '../../messages.ts'
import { decodeBase64, range } from '../server/etcd.ts'
import { Comparison } from '../ui/comparison.tsx'
import { Loaded, useLoad } from '../ui/load.tsx'
import { KeyText } from '../ui/parts.tsx'

export interface PlannedChange extends KeyChange {
  readonly edit: Edit
  /** The revision at which the edit was previewed. */
  readonly revision: number
}

async function loadValues({ edit, revision, action, ...change }: PlannedChange, signal: AbortSignal): Promise<Bytes[]> {
  const key = decodeBase64(change.key)
  const read = async (key: Bytes, revision: number) =>
    (await range({ key, prefix: false }, { revision }, signal)).kvs[0]?.value ?? ''
  const readAfter = () => {
    if (action === 'DELETE') return ''
    if ('import' in edit) return decodeBase64(edit.import.entries.find((entry) => entry.key === change.key)?.value)
    if ('revert' in edit) return read(key, Number(edit.revert.revision))
    const { from, to } = 'copy' in edit ? edit.copy : edit.rename
    return read(decodeBase64(from) + key.slice(decodeBase64(to).length), revision)
  }
  return Promise.all([read(key, revision), readAfter()])
}

export function Difference({ change }: { change: PlannedChange }) {
  const load = useLoad((signal) => loadValues(change, signal), [change.key, change.revision])
  return (
    <>
      <p>
        Difference in <KeyText bytes={decodeBase64(change.key)} />
      </p>
      <Loaded load={load}>
        {([before = '', after = '']) => (
          <Comparison before={{ title: 'Now', value: before }} after={{ title: 'Afterwards', value: after }} />
        )}
      </Loaded>
    </>
  )
}
