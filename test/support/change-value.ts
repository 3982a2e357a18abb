import { join } from 'node:path'
import { realFiles } from '../../src/platform/io/real-files.ts'
import { decodeRow, encodeRow } from '../../src/state/mvcc/types/row.ts'
import { spaceRange } from '../../src/storage/engine/keyspace.ts'
import { openEngine } from '../../src/storage/engine/open.ts'

/** Changes a value of a stopped member, and keeps its checksum valid. A newer row must exist, to carry the applied index. */
export async function changeOldestValue(dataDir: string): Promise<void> {
  await using engine = await openEngine({ kind: 'rocksdb', directory: join(dataDir, 'member/state'), files: realFiles })
  for await (const rows of engine.scan(spaceRange('revisions'))) {
    for (const { key, value } of rows) {
      const row = decodeRow(value)
      const { createRevision, modRevision, version, lease } = row
      const changed = encodeRow(row.key, createRevision, modRevision, version, Buffer.from('other'), lease)
      await engine.write([{ key, value: changed }], { sync: true })
      return
    }
  }
  throw new Error('no row to change')
}
