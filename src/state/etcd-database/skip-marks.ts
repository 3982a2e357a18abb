/** Reads the marks by which a snapshot changes how many revisions its restore skips. */
import { feedTargetVersion, metaKeys } from './buckets.ts'
import { type EtcdDatabase, readBucket } from './database.ts'

/**
 * True if a Keelson cluster saved the snapshot while its feed waited for a target. The version is the only mark that release 0.8
 * leaves. etcd 3.6 writes the same version without an origin, and Keelson writes it during a downgrade.
 */
export async function isSavedForFeed(database: EtcdDatabase): Promise<boolean> {
  if (database.storageVersion !== feedTargetVersion || (await database.origin()) === undefined) return false
  const downgrade = await readValue(database, 'cluster', 'downgrade')
  return downgrade === undefined || JSON.parse(downgrade.toString()).enabled !== true
}

/** Returns the lowest revision at which a cluster that is restored from the snapshot may start, or 0. */
export async function readMinRevision(database: EtcdDatabase): Promise<number> {
  return Number((await readValue(database, 'meta', metaKeys.minRevision))?.readBigUInt64BE() ?? 0)
}

async function readValue({ bolt }: EtcdDatabase, bucket: string, name: string): Promise<Buffer | undefined> {
  return (await readBucket(bolt, bucket)).find(({ key }) => key.toString() === name)?.value
}
