/** Saves the base of a new generation. */

import { createHash } from 'node:crypto'
import { createReadStream } from 'node:fs'
import { defined } from '../../base/assert.ts'
import type { Client } from '../../client/index.ts'
import { digestBytes } from '../../client/snapshot.ts'
import { showProgress } from '../../platform/command-line/progress.ts'
import { realClock } from '../../platform/io/clock.ts'
import { EtcdDatabase } from '../../state/etcd-database/database.ts'
import { openSnapshotDatabase } from '../../state/etcd-database/open-snapshot.ts'
import { SnapshotFile } from '../../storage/etcd-files/snapshot-file.ts'
import { createEnvelope, encryptStream } from '../backup/age-file.ts'
import { snapshotFileChunks, writeTemporaryCopy } from '../backup/snapshot-store.ts'
import { type Archive, newBaseName } from './archive.ts'
import { ArchiveClock, type SystemClock } from './clock.ts'
import { digestRow } from './rows.ts'
import type { SegmentHeader } from './segment.ts'
import { readAuthVersion, readStatus } from './source.ts'

export interface BaseOptions {
  readonly archive: Archive
  readonly client: Client
  /** The public keys to encrypt to. If there are none, the generation is not encrypted. */
  readonly recipients?: readonly string[]
  readonly clock?: SystemClock
}

type Content = Pick<
  SegmentHeader,
  'revision' | 'compactRevision' | 'lastRowDigest' | 'origin' | 'appliedIndex' | 'memberIds'
>

/** Returns the header of segment 0, which the caller stores to commit the generation. */
export async function saveBase(options: BaseOptions, generation: number, signal: AbortSignal): Promise<SegmentHeader> {
  const { archive, client, recipients = [] } = options
  const clock = new ArchiveClock(options.clock ?? realClock)
  const startMs = clock.nowMs()
  const status = await readStatus(client, signal)
  // Read the auth version before the snapshot. If users or roles change in between, the archiver's first poll of the
  // source finds a different version and archives the change.
  const authVersion = await readAuthVersion(client, signal)
  const isEncrypted = recipients.length > 0
  const base = newBaseName(generation, isEncrypted)
  const snapshot = client.maintenance.snapshot({ signal })
  let timeMs = 0
  using progress = showProgress({ label: `saving ${base}` })
  async function* chunks(): AsyncGenerator<Buffer> {
    for await (const chunk of snapshotFileChunks(snapshot, progress)) {
      timeMs ||= clock.nowMs()
      yield chunk
    }
  }
  const { digest, ...content } = isEncrypted
    ? await storeEncrypted(archive, base, chunks(), recipients, signal)
    : await storePlain(archive, base, chunks())
  // A member that is behind returns a snapshot that was already out of date when it was requested.
  if (content.revision < status.revision) {
    await archive.remove(base)
    throw new Error(`the snapshot has revision ${content.revision}, but the cluster has reached ${status.revision}`)
  }
  return {
    generation,
    number: 0,
    history: generation,
    sealed: false,
    base,
    previous: digest ?? defined(snapshot.digest, 'a complete snapshot has a digest').toString('hex'),
    clusterId: status.clusterId,
    ...content,
    authVersion,
    timeMs,
    // No time before `timeMs` is restored from this generation, so the base's revision is the lowest to offer.
    confirmed: { timeMs: startMs, revision: content.revision },
    recipients: isEncrypted ? recipients : undefined,
    clockOffsetMs: clock.offsetMs || undefined,
  }
}

/** Uses no local disk. */
async function storePlain(
  archive: Archive,
  name: string,
  chunks: AsyncIterable<Buffer>,
): Promise<Content & { readonly digest?: undefined }> {
  await archive.store.write(archive.location + name, chunks)
  const file = await archive.store.open(archive.location + name)
  try {
    return await readContent(await EtcdDatabase.fromOpenFile(file, file.bytes - digestBytes))
  } finally {
    await file.close()
  }
}

/** Downloads into a temporary file first, because the archiver cannot read the revision from the encrypted one. */
async function storeEncrypted(
  archive: Archive,
  name: string,
  chunks: AsyncIterable<Buffer>,
  recipients: readonly string[],
  signal: AbortSignal,
): Promise<Content & { readonly digest: string }> {
  await using copy = await writeTemporaryCopy(chunks)
  await using database = await openSnapshotDatabase(await SnapshotFile.open(copy.path))
  const content = await readContent(database)
  const hash = createHash('sha256')
  async function* encrypted(): AsyncGenerator<Buffer> {
    for await (const chunk of encryptStream(await createEnvelope(recipients), createReadStream(copy.path))) {
      signal.throwIfAborted()
      hash.update(chunk)
      yield chunk
    }
  }
  await archive.store.write(archive.location + name, encrypted())
  return { ...content, digest: hash.digest('hex') }
}

async function readContent(database: EtcdDatabase): Promise<Content> {
  const revision = await database.revision()
  const last = await database.bolt.last('key')
  const hasRow = last !== undefined && last.value.length > 0 && Number(last.key.readBigUInt64BE()) === revision
  const { compactRevision, appliedIndex } = database
  const standing = { revision, appliedIndex, origin: await database.origin(), memberIds: await database.memberIds() }
  return { ...standing, compactRevision, lastRowDigest: hasRow ? digestRow(last.value) : '' }
}
