/**
 * The jobs that read a whole copy of the state. Each is a function of files that no longer change, so it can run in
 * another thread (`start-thread.ts`), or inline in the simulator.
 */

import { defined } from '../../../base/assert.ts'
import { crc32c } from '../../../base/crc32c.ts'
import { withoutOrigin } from '../../../state/cluster/membership.ts'
import { openEtcdSnapshot } from '../../../state/etcd-database/snapshot.ts'
import { type HashPlan, hashPlannedRows } from '../../../state/mvcc/hash/hash-kv.ts'
import { encodeApplied, type RowCounter, readApplied, verifyRowCounts } from '../../../storage/engine/applied.ts'
import type { Engine } from '../../../storage/engine/engine.ts'
import { replicatedSpaces, spaceRange } from '../../../storage/engine/keyspace.ts'

export type BulkTask =
  /** Checks every file and row. Has no output. */
  | { readonly kind: 'verify' }
  /** Outputs the result of `hashEngine` as a u32le. */
  | { readonly kind: 'hash' }
  /** Outputs the result of `hashPlannedRows` as a u32le. */
  | { readonly kind: 'hashKv'; readonly plan: HashPlan }
  /** Outputs the size of an etcd snapshot as a doublele, then the snapshot. See `openEtcdSnapshot`. */
  | { readonly kind: 'backup'; readonly storageVersion: string; readonly knownBytes: number | undefined }

/** Plain data, because it is cloned into another thread. */
export interface BulkJob {
  readonly task: BulkTask
  readonly directory: string
  /** The encoded applied record that the copy must have. */
  readonly applied: Uint8Array
}

export interface RunningJob {
  /** Throws if the job fails or is stopped. The job pauses while its output is not read. */
  readonly output: AsyncIterable<Buffer>
  /** Stops the job unless it has finished, and resolves once it has released its files. Idempotent. */
  stop(): Promise<void>
}

export type StartJob = (job: BulkJob) => RunningJob

/**
 * Runs a job on its opened copy. Closing `engine` makes the job fail. The job keeps no view of its output.
 * @param verifiedRows for the task `verify`: the rows that were checked before the copy was opened
 */
export async function* runJob(
  { task, applied: expected }: BulkJob,
  engine: Engine,
  verifiedRows?: RowCounter,
): AsyncGenerator<Buffer> {
  const applied = await readApplied(engine)
  if (applied === undefined || !encodeApplied(applied).equals(expected))
    throw new Error(`the files hold a different state, at index ${applied?.index ?? 0}`)
  switch (task.kind) {
    case 'verify':
      return verifyRowCounts(applied.rows, defined(verifiedRows, 'the rows have been checked'), engine.directory)
    case 'hash':
      return yield encodeHash(await hashEngine(engine))
    case 'hashKv':
      return yield encodeHash(await hashPlannedRows(engine, task.plan))
    case 'backup': {
      const { bytes, chunks } = await openEtcdSnapshot(engine, task.storageVersion, () => task.knownBytes)
      const size = Buffer.alloc(8)
      size.writeDoubleLE(bytes)
      yield size
      yield* chunks
    }
  }
}

function encodeHash(hash: number): Buffer {
  const bytes = Buffer.alloc(4)
  bytes.writeUInt32LE(hash)
  return bytes
}

/** A CRC of all replicated rows. */
export async function hashEngine(engine: Engine): Promise<number> {
  let hash = 0
  await using view = engine.view()
  for (const space of replicatedSpaces) {
    for await (const chunk of view.scan(spaceRange(space))) {
      for (const { key, value } of chunk) hash = crc32c(withoutOrigin(key, value), crc32c(key, hash))
    }
  }
  return hash
}
