/** Names the keys of lost rows. Rows are stored by revision, so a key's name is usually lost with its value. */

import { join } from 'node:path'
import { keyFromBytes } from '../../base/bytes.ts'
import { formatKey } from '../../base/format-key.ts'
import { readFileAroundErrors } from '../../platform/io/bad-sectors.ts'
import { realFiles } from '../../platform/io/real-files.ts'
import { findMissingRows } from '../../state/mvcc/read/missing-rows.ts'
import { CheckpointFile } from '../../storage/engine/checkpoint-file.ts'
import { findFault } from '../../storage/engine/damage.ts'
import { FieldReader } from '../../storage/engine/rocksdb/files/coding.ts'
import type { StateMachine } from '../member/state/state-machine.ts'
import type { CopiedState } from './copy-rows.ts'

/** A revision row is a `KeyValue`, which starts with its key. */
const keyTag = 0x0a

/** Returns one line for each key that the remains of its row or the index checkpoint in `directory` can name. */
export async function describeLostKeys(
  { engine, store }: StateMachine,
  directory: string,
  copied: CopiedState,
): Promise<string[]> {
  const lines = new Map<string, string>()
  for (const value of copied.damagedValues.filter((each) => each[0] === keyTag)) {
    // A row whose key is cut off appears only in the counts.
    await findFault(async () => {
      const key = keyFromBytes(new FieldReader(value.subarray(1)).lengthPrefixed())
      lines.set(key, `missing: a revision of ${formatKey(key)} (the name is from the damaged row)`)
    })
  }
  const owner = await readFileAroundErrors(realFiles, join(directory, 'IDENTITY'))
  const checkpoint = new CheckpointFile(realFiles, directory, { owner, onSyncFailed: () => undefined })
  const { journal, finishedCompactRevision } = copied
  const remains = { engine, journal, finishedCompactRevision, compactRevision: store.compactRevision }
  for await (const { key, revision } of findMissingRows(checkpoint, remains))
    lines.set(key, `missing: revision ${revision} of ${formatKey(key)}`)
  return [...lines.values()]
}
