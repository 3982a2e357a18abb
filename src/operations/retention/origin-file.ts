/**
 * `NAME.origin` describes a snapshot in S3 once a lifecycle rule has made the snapshot unreadable. By default, such a rule leaves
 * objects below 128 KB alone. The snapshot's own metadata cannot serve, because it is fixed before the upload begins.
 *
 * The file also describes an encrypted local snapshot with a fixed name to the next save, which reveals less than a fingerprint.
 */
import { hash } from 'node:crypto'
import { posix } from 'node:path'
import { Readable } from 'node:stream'
import { findObjectFault, type SnapshotStore } from '../backup/snapshot-store.ts'
import type { Standing } from '../lineage/records.ts'

export const originSuffix = '.origin'

export interface SnapshotDescription extends Standing {
  /** The size of the stored file. */
  readonly bytes: number
  readonly isEncrypted: boolean
  /** The result of `identifyFile` for an encrypted snapshot with a fixed name. Release 0.9 does not write it. */
  readonly fileId?: string | undefined
}

const intro = 'keelson-origin/v1'
const fileBytesMax = 1 << 20

export async function writeOriginFile(
  store: SnapshotStore,
  name: string,
  snapshot: SnapshotDescription,
): Promise<void> {
  const { bytes, isEncrypted, fileId, revision, authRevision, appliedIndex, memberIds, origin } = snapshot
  const json = JSON.stringify({ bytes, isEncrypted, fileId, revision, authRevision, appliedIndex, memberIds, origin })
  await store.write(name + originSuffix, Readable.from([Buffer.from(`${intro}\n${json}\n${checksum(name, json)}\n`)]))
}

/** Returns undefined if the file is missing, cold or damaged, or describes another snapshot. */
export async function readOriginFile(store: SnapshotStore, name: string): Promise<SnapshotDescription | undefined> {
  const file = await store.open(name + originSuffix).catch((error: unknown) => {
    if (findObjectFault(error) === undefined) throw error
  })
  if (file === undefined) return undefined
  const content = Buffer.alloc(Math.min(file.bytes, fileBytesMax))
  await file.read(content, 0).finally(() => file.close())
  const [format, json = '', found] = content.toString().split('\n')
  if (format !== intro || found !== checksum(name, json)) return undefined
  const description: SnapshotDescription = JSON.parse(json)
  return description.bytes === (await store.size(name)) ? description : undefined
}

function checksum(name: string, json: string): string {
  return hash('sha256', posix.basename(name) + json)
}
