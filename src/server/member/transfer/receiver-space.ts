/**
 * Keeps a snapshot from filling the receiver's disk. A failed write of the log or of RocksDB stops the whole member,
 * so the receiver must give up before that write.
 */
import { formatBinarySize } from '../../../base/format-size.ts'
import { type Files, readFreeBytes } from '../../../platform/io/files.ts'
import { spareDiskBytes } from '../bulk/state-copies.ts'

const MiB = 1024 * 1024
const bytesPerCheck = MiB
/** Enough for RocksDB to flush both of its write buffers, and for the member's own writes meanwhile. */
const reservedBytesMax = 48 * MiB

/**
 * The free space that a receiver needs for rows. They pass through RocksDB's log uncompressed, and `stopBeforeDiskIsFull`
 * reserves as much again.
 * @param totalBytes the size of the sender's files, which may also hold deleted rows
 * @param logicalBytes the size of the live rows, uncompressed
 */
export function estimateSpaceForRows(totalBytes: number, logicalBytes: number): number {
  return Math.min(totalBytes, logicalBytes) + Math.min(2 * logicalBytes, spareDiskBytes)
}

export function noSpaceError(directory: string, freeBytes: number, neededBytes?: number): Error {
  const need = neededBytes === undefined ? '' : `, which needs ${formatBinarySize(neededBytes)}`
  return new Error(
    `no space for a snapshot${need}: the disk of ${directory} has ${formatBinarySize(freeBytes)} free. ` +
      'Enlarge the disk, or replace this member with one that has an empty data directory',
  )
}

/**
 * Passes the chunks on while the disk of `directory` has space for them. The offer is not enough, because other programs
 * may use the disk.
 */
export async function* stopBeforeDiskIsFull(
  files: Pick<Files, 'freeBytes'>,
  directory: string,
  chunks: AsyncIterable<Buffer>,
): AsyncGenerator<Buffer> {
  let receivedBytes = 0
  let checkedBytes = 0
  for await (const chunk of chunks) {
    receivedBytes += chunk.length
    if (receivedBytes - checkedBytes >= bytesPerCheck) {
      checkedBytes = receivedBytes
      const free = await readFreeBytes(files, directory)
      if (free < Math.min(receivedBytes, reservedBytesMax)) throw noSpaceError(directory, free)
    }
    yield chunk
  }
}
