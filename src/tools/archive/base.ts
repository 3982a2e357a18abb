/** Saves the base of a new generation. */
import { defined } from '../../base/assert.ts'
import type { Client } from '../../client/index.ts'
import { digestBytes } from '../../client/snapshot.ts'
import { EtcdDatabase } from '../../server/member/etcd-files/database.ts'
import { snapshotFileChunks } from '../backup/snapshot-store.ts'
import { showProgress } from '../command-line/progress.ts'
import { type Archive, newBaseName } from './archive.ts'
import { digestRow } from './rows.ts'
import type { SegmentHeader } from './segment.ts'
import { readAuthVersion, readStatus } from './source.ts'

/** Returns the header of segment 0, which the caller stores to commit the generation. */
export async function saveBase(
  archive: Archive,
  client: Client,
  generation: number,
  signal: AbortSignal,
): Promise<SegmentHeader> {
  // Read the auth version before the snapshot. If users or roles change in between, the archiver's first poll of the
  // source finds a different version and archives the change.
  const authVersion = await readAuthVersion(client, signal)
  const { clusterId } = await readStatus(client, signal)
  const base = newBaseName(generation)
  const snapshot = client.maintenance.snapshot({ signal })
  let timeMs = 0
  using progress = showProgress({ label: `saving ${base}` })
  async function* chunks(): AsyncGenerator<Buffer> {
    for await (const chunk of snapshotFileChunks(snapshot, progress)) {
      timeMs ||= Date.now()
      yield chunk
    }
  }
  await archive.store.write(archive.location + base, chunks())
  const file = await archive.store.open(archive.location + base)
  try {
    const database = await EtcdDatabase.fromOpenFile(file, file.bytes - digestBytes)
    const revision = await database.revision()
    const last = await database.bolt.last('key')
    const hasRow = last !== undefined && last.value.length > 0 && Number(last.key.readBigUInt64BE()) === revision
    return {
      ...{ generation, number: 0, history: generation, sealed: false, base },
      previous: defined(snapshot.digest, 'a complete snapshot has a digest').toString('hex'),
      ...{ clusterId, revision, compactRevision: database.compactRevision, authVersion, timeMs },
      lastRowDigest: hasRow ? digestRow(last.value) : '',
    }
  } finally {
    await file.close()
  }
}
