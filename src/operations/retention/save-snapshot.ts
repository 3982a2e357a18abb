/** Implements `snapshot save`: stores a snapshot, reads it back, and applies retention. */
import { errorMessage } from '../../base/error-message.ts'
import { ExitCode, Failure } from '../../platform/command-line/failure.ts'
import type { OutputStream } from '../backup/output-stream.ts'
import { isOutOfSpace, isS3, type SnapshotStore } from '../backup/snapshot-store.ts'
import { hasTime } from './catalog.ts'
import { identifyFile } from './fingerprint.ts'
import {
  deleteAbandonedParts,
  isOnFullDisk,
  mayMakeRoom,
  readBackMakingRoom,
  type Series,
  writeToFullStore,
} from './full-store.ts'
import { encodeSnapshot, type NewSnapshot, openNewHistory } from './new-snapshot.ts'
import { type SnapshotDescription, writeOriginFile } from './origin-file.ts'
import type { OpenNewSnapshot } from './replace.ts'
import { applyRetention, type RetentionStep } from './retention.ts'
import { AlreadyStored, NoTemporaryDirectory, storeSnapshot } from './store-snapshot.ts'

/** A member or a data directory. */
export interface SnapshotSource {
  /** Says why the snapshot may lack acknowledged writes. Retention then deletes nothing. */
  readonly doubt: string | undefined
  /** Passes the bytes of a snapshot file to `write`. Each call takes a new snapshot. */
  transfer<T>(write: (chunks: AsyncIterable<Buffer>) => Promise<T>): Promise<T>
  /** Describes the next snapshot without taking it. */
  readonly describe: OpenNewSnapshot
}

export interface SaveOptions {
  readonly source: SnapshotSource
  readonly store: SnapshotStore
  /** The name as it was given, which may have `{time}`. */
  readonly pattern: string
  readonly name: string
  /** Set if the name is a pipe or a device. The snapshot then goes there instead of into the store, and `keep` is 0. */
  readonly stream: OutputStream | undefined
  /** With 0, no snapshot is deleted. */
  readonly keep: number
  readonly recipients: readonly string[]
  /** Reads the revision also from a file that is not read back. */
  readonly needsRevision: boolean
  readonly signal: AbortSignal
  warn(message: string): void
}

/** What a save has done. A save that fails may still have stored the snapshot, or deleted files. */
export interface SaveResult {
  /** The SHA-256 of the database, in hex. Set once the snapshot is stored. */
  digest?: string
  revision?: number
  isReadBack: boolean
  /** What happened to the older files, in order. */
  readonly steps: RetentionStep[]
  /** How many of the deleted snapshots `keep` would have kept, if the file system had had room. */
  deletedForRoom: number
  /** The error that has stopped the save. */
  failure?: unknown
}

/** Names the step of a save that has failed. */
export class StepFailure extends Failure {
  /** Completes "could not", as in `save backup.db`. */
  readonly step: string

  constructor(step: string, cause: unknown, remedy = '') {
    super(ExitCode.Interrupted, `could not ${step}: ${errorMessage(cause)}${remedy}`, { cause })
    this.step = step
  }
}

/** A save in progress. Its `keep` is 0 if the source is in doubt. */
interface Save extends SaveOptions, Series {
  /** True if `--keep` is given for a source in doubt, whose repeated snapshots would fill the store. */
  readonly isOncePerRevision: boolean
  readonly result: SaveResult
}

const fullDiskRemedy =
  '. Enlarge the storage, or move other files away: it needs room for three snapshots, besides those of other histories'
const fullStoreRemedy =
  '. Enlarge the storage or lower --keep: it needs room for one snapshot more than --keep, besides those of other histories'
const doubtRemedy = "Check the cluster with 'keelsonctl doctor', and list all its members in --endpoints"

/** Never throws: the result has the failure, together with what was done before it. */
export async function saveSnapshot(options: SaveOptions): Promise<SaveResult> {
  const result: SaveResult = { isReadBack: false, steps: [], deletedForRoom: 0 }
  const isInDoubt = options.source.doubt !== undefined
  const save: Save = {
    ...options,
    keep: isInDoubt ? 0 : options.keep,
    isOncePerRevision: isInDoubt && options.keep > 0,
    result,
    onDeleted: (name) => result.steps.push({ outcome: 'deleted', name }),
    onDeletedForRoom(name) {
      result.steps.push({ outcome: 'deleted', name })
      result.deletedForRoom++
    },
  }
  try {
    await (options.stream === undefined ? saveToStore(save) : saveToStream(save, options.stream))
  } catch (error) {
    result.failure = error
  }
  return result
}

/** A stream can be neither compared nor read back. The source has verified the checksum, which is sent last. */
async function saveToStream(save: Save, stream: OutputStream): Promise<void> {
  async function send(chunks: AsyncIterable<Buffer>): Promise<NewSnapshot> {
    const encoded = await encodeSnapshot(save.name, chunks, save.recipients)
    await stream.write(encoded.chunks)
    return encoded.describe()
  }
  const sent = await transfer(save, send)
  save.result.digest = sent.digest
}

async function saveToStore(save: Save): Promise<void> {
  const { name, keep, recipients, isOncePerRevision, result } = save
  await deleteAbandonedParts(save)
  const saved = await write(save)
  result.digest = saved.digest
  const needsFingerprint = recipients.length > 0 && hasTime(name)
  if (isS3(name) || keep > 0 || isOncePerRevision || needsFingerprint) await verifyAndPrune(save, saved)
  else if (recipients.length > 0 || save.needsRevision) await describeFile(save, saved)
  if (isOncePerRevision) throw doubtFailure(`${name} may be outdated, so no older snapshot was deleted`)
}

/** Stores the snapshot. If the store is full, takes another snapshot, and makes room for that one. */
async function write(save: Save): Promise<NewSnapshot> {
  try {
    return await writeAfterComparison(save)
  } catch (error) {
    if (!(await mayMakeRoom(save, error))) throw error
    save.warn('the storage is full, so the snapshot waits in TMPDIR while older ones are compared with it')
    return transfer(save, (chunks) => writeToFullStore(save, save.name, chunks, save.recipients))
  }
}

async function writeAfterComparison(save: Save): Promise<NewSnapshot> {
  const { name, recipients, isOncePerRevision, source } = save
  const options = { name, recipients, isOncePerRevision }
  try {
    return await transfer(save, (chunks) => storeSnapshot(save, chunks, options))
  } catch (error) {
    if (!(error instanceof StepFailure && error.cause instanceof NoTemporaryDirectory)) throw error
    save.warn(`without room in TMPDIR, only revisions and origins are compared: ${error.cause.message}`)
    return transfer(save, (chunks) => storeSnapshot(save, chunks, { ...options, describeSource: source.describe }))
  }
}

function transfer<T>(save: Save, writeChunks: (chunks: AsyncIterable<Buffer>) => Promise<T>): Promise<T> {
  return save.source.transfer((chunks) => runStep(save, `save ${save.name}`, writeChunks(chunks)))
}

/** Reads only the records of a local file that retention does not need. */
async function describeFile(save: Save, saved: NewSnapshot): Promise<void> {
  const { store, name, signal, result } = save
  await using history = await runStep(save, `read ${name} back`, openNewHistory(store, saved, signal))
  result.revision = history.revision
  if (saved.envelope === undefined) return
  const bytes = await store.size(name)
  const fileId = identifyFile(saved.envelope.head, bytes)
  await recordOrigin(save, { ...history, bytes, isEncrypted: true, fileId }, 'the next save compares')
}

async function verifyAndPrune(save: Save, saved: NewSnapshot): Promise<void> {
  const { store, pattern, name, keep, signal, result } = save
  const fingerprint =
    saved.envelope === undefined ? '' : ' and store its fingerprint, without which --keep never deletes it'
  await using history = await runStep(save, `read ${name} back${fingerprint}`, readBackMakingRoom(save, saved))
  result.revision = history.revision
  result.isReadBack = true
  if (isS3(name) && hasTime(name)) await recordOrigin(save, history, '--keep needs in cold storage')
  if (keep === 0) return
  async function prune(): Promise<void> {
    for await (const step of applyRetention(store, { pattern, newest: name, history, keep, signal }))
      result.steps.push(step)
  }
  await runStep(save, 'delete older snapshots', prune())
}

async function recordOrigin(save: Save, description: SnapshotDescription, purpose: string): Promise<void> {
  await writeOriginFile(save.store, save.name, description).catch((error: Error) =>
    save.warn(`could not write ${save.name}.origin, which ${purpose}: ${error.message}`),
  )
}

/** Adds a description of the step to any error. */
async function runStep<T>(save: Save, step: string, done: Promise<T>): Promise<T> {
  try {
    return await done
  } catch (cause) {
    if (cause instanceof AlreadyStored)
      throw doubtFailure(`${save.source.doubt}, and ${cause.message}. No file was stored`)
    throw new StepFailure(step, cause, adviseOnSpace(save, cause))
  }
}

function adviseOnSpace(save: Save, error: unknown): string {
  if (save.keep === 0 || !isOutOfSpace(error)) return ''
  return isOnFullDisk(save, error) ? fullDiskRemedy : fullStoreRemedy
}

function doubtFailure(problem: string): Failure {
  return new Failure(ExitCode.Interrupted, `${problem}. ${doubtRemedy}`)
}
