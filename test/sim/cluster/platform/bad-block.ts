/**
 * Models a damaged block of a RocksDB table: the rows of some revisions cannot be read. A file with a table's name lists
 * those revisions, so that the damage survives restarts, travels with copies of the files, and disappears with the state.
 */
import { join } from 'node:path'
import type { Files } from '../../../../src/platform/io/files.ts'
import type { KeyRange } from '../../../../src/storage/engine/engine.ts'
import { revisionRange } from '../../../../src/storage/engine/keyspace.ts'
import { tableName } from '../../../../src/storage/engine/rocksdb/files/directory.ts'

export const badTableName = tableName(13)

export const badBlockFault = `block checksum mismatch in ${badTableName}`

export function readFailure(): Error {
  return Object.assign(new Error('EIO: i/o error, read'), { code: 'EIO', syscall: 'read' })
}

export interface BadBlock {
  readonly fromRevision: number
  readonly toRevision: number
  /** How long an open engine takes to find the block without a read, as a merge would. By default it never does. */
  readonly latentMs?: number
  /** If true, each start reads the block, so that the state does not open. */
  readonly failsStart?: boolean
}

export function encodeBadBlock(block: BadBlock): Buffer {
  return Buffer.from(JSON.stringify(block))
}

export async function readBadBlock(files: Files, directory: string): Promise<BadBlock | undefined> {
  const path = join(directory, badTableName)
  return (await files.stat(path)) && JSON.parse((await files.readFile(path)).toString())
}

export function keysOfBlock({ fromRevision, toRevision }: BadBlock): KeyRange {
  return revisionRange(fromRevision, toRevision)
}
