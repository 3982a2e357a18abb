/**
 * The bucket that carries a cluster's origin in a snapshot.
 *
 * etcd keeps a bucket that it does not know, so a cluster that etcd has restored would claim the origin in all its own
 * snapshots. The record is therefore stored under the Raft position of its snapshot, and is ignored at any other position.
 */
import { hash } from 'node:crypto'
import { Origin } from '../../generated/keelson/origin.ts'
import type { Row } from '../../storage/engine/engine.ts'

export const originBucket = 'keelson_origin'

/** @param position the applied index, the term and the configuration, as the bucket `meta` has them */
export function encodeOriginRow(origin: Origin, position: readonly Buffer[]): Row {
  return { key: hashPosition(position), value: Origin.encode(origin) }
}

export function findOrigin(rows: readonly Row[], position: readonly Buffer[]): Origin | undefined {
  const row = rows.find(({ key }) => key.equals(hashPosition(position)))
  return row && Origin.decode(row.value)
}

function hashPosition(position: readonly Buffer[]): Buffer {
  return hash('sha256', Buffer.concat(position), 'buffer')
}
