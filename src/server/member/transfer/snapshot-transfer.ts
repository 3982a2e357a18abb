/**
 * Sends a snapshot to a member that is behind the start of the log (Raft paper 7).
 *
 * The Raft core requests a snapshot with a `MsgSnap`. The engine's current state is sent instead of the state at the
 * time of the request, because a newer state works just as well and nothing has to be retained. It travels as the
 * engine's files (`file-stream.ts`) or as rows (`state-stream.ts`). The log is pinned during the
 * transfer and for a while afterwards (`catch-up.ts`), so that the receiver can continue with entries. The pin starts
 * at the index that the core requested, because the core's next append starts there.
 */
import { assert } from '../../../base/assert.ts'
import { errorMessage } from '../../../base/error-message.ts'
import { errorCode, type Files } from '../../../platform/io/files.ts'
import { memberItself } from '../../../resources/clients.ts'
import type { WorkScheduler } from '../../../resources/work-scheduler.ts'
import { decodeConfState } from '../../../state/cluster/conf-state-record.ts'
import { type Applied, appliedKey, encodeApplied, readApplied } from '../../../storage/engine/applied.ts'
import type { Engine } from '../../../storage/engine/engine.ts'
import { isJournalKey, keyspace, spaceNames, spaceRange } from '../../../storage/engine/keyspace.ts'
import type { TracedMessage } from '../tracing/traced-message.ts'
import type { DeliveredFiles } from './delivered-files.ts'
import type { SnapshotFormat } from './file-offer.ts'
import type { FileSender } from './file-sender.ts'
import { decodeFileStreamHeader, isFileStream, writeStreamedFiles } from './file-stream.ts'
import { buildNextState, hasWalMarkerKey } from './incoming-state.ts'
import { stopBeforeDiskIsFull } from './receiver-space.ts'
import { openStateStream, readStateStream, SnapshotStreamError, type StateStream } from './state-stream.ts'

export interface SnapshotSource {
  readonly engine: Engine
  readonly scheduler: WorkScheduler
  /** If undefined, only rows are sent. */
  readonly fileSender?: Pick<FileSender, 'open' | 'onInstalled'> | undefined
  /** Returns an error if the sender has come to doubt its state during the transfer. */
  readonly findObjection?: () => Error | undefined
  /** See `SenderLog`. If undefined, the receiver needs the current state in any case. */
  readonly logContinuesFrom?: ((index: number) => boolean) | undefined
  /** Awaited after each chunk. */
  readonly pace?: (bytes: number) => Promise<void>
  appliedIndex(): number
  /** Resolves once everything applied is written to the engine. */
  drain(): Promise<void>
  /**
   * Keeps the log from `index` on. The returned function is called when the transfer ends, with whether it succeeded.
   */
  pinLog(index: number): (succeeded: boolean) => void
}

/** Streams a snapshot to another member in chunks, and resolves once it is installed there. */
export type SendSnapshot = (message: TracedMessage, chunks: AsyncIterable<Buffer>) => Promise<void>

/** Sends the current state to the recipient of `message`. */
export async function sendStateSnapshot(
  source: SnapshotSource,
  message: TracedMessage,
  send: SendSnapshot,
): Promise<void> {
  const onTransferDone = source.pinLog(message.snapshot?.index ?? source.appliedIndex())
  let succeeded = false
  let state: StateStream | undefined
  try {
    await source.drain()
    const { logContinuesFrom: continuesFrom, pinLog: pin } = source
    const files = await source.fileSender?.open(message.to, continuesFrom && { continuesFrom, pin })
    state = files ?? (await openStateStream(source.engine))
    const { index, term, confState } = state.applied
    assert(index <= source.appliedIndex(), 'a snapshot contains only applied entries', index)
    const snapshot = { index, term, confState: decodeConfState(confState), data: Buffer.alloc(0) }
    await send({ ...message, snapshot }, inTurns(source, state.chunks, costPerByte[files ? 'files' : 'rows']))
    source.fileSender?.onInstalled(message.to)
    succeeded = true
  } finally {
    onTransferDone(succeeded)
    await state?.close()
  }
}

/** Reading and encoding rows takes about four times as long as sending them. */
const costPerByte: Record<SnapshotFormat, number> = { rows: 4, files: 1 }

/** Reads each chunk in the member's turn, so that a transfer does not delay client requests. */
async function* inTurns(
  { scheduler, pace, findObjection }: SnapshotSource,
  chunks: AsyncIterable<Buffer>,
  cost: number,
): AsyncGenerator<Buffer> {
  for await (const chunk of chunks) {
    yield chunk
    await pace?.(chunk.length)
    await scheduler.turn(memberItself, cost * chunk.length)
    const objection = findObjection?.()
    if (objection !== undefined) throw objection
  }
}

export interface ReceiveOptions {
  readonly files: Files
  /** The directory that contains `state`. */
  readonly directory: string
  readonly open: (path: string) => Promise<Engine>
  /** Checks every file and row of a closed database. If undefined, only the row stream is accepted. */
  readonly verify?: ((directory: string, applied: Applied) => Promise<void>) | undefined
  /** If undefined, a broken transfer keeps nothing. */
  readonly delivered?: DeliveredFiles
  readonly message: TracedMessage
  readonly chunks: AsyncIterable<Buffer>
  readonly nowMs?: () => number
  /** Reports the duration of the sync. */
  readonly onSynced?: (seconds: number) => void
  /** The sender's index checkpoint was dropped, which only makes the install slower. */
  readonly onCheckpointUnusable?: (reason: string) => void
}

/** How `buildNextState` gets a state from one format. */
interface StateBuilder {
  readonly prepare?: (path: string) => Promise<void>
  readonly fill: (engine: Engine) => Promise<void>
  readonly close?: (engine: Engine) => Promise<unknown>
}

/**
 * Writes the snapshot next to the current state as `state.next`, complete and durable.
 * @throws Error with the underlying cause. Anything written is removed, except for what `DeliveredFiles` keeps.
 */
export async function receiveStateSnapshot(options: ReceiveOptions): Promise<SnapshotFormat> {
  const { files, directory, open, message, onSynced, nowMs = () => 0 } = options
  try {
    const rest = options.chunks[Symbol.asyncIterator]()
    const first = await rest.next()
    if (first.done === true) throw new SnapshotStreamError('the snapshot stream is empty')
    const format = isFileStream(first.value) ? 'files' : 'rows'
    const builder = await (format === 'files' ? fromFiles : fromRows)(options, first.value, rest)
    const fill = async (engine: Engine): Promise<void> => {
      await builder.fill(engine)
      const startMs = nowMs()
      await engine.sync()
      onSynced?.((nowMs() - startMs) / 1000)
    }
    await buildNextState({ files, directory, open, ...builder, fill })
    return format
  } catch (cause) {
    // The sender logs this message too, and does not get its cause.
    const reason = errorCode(cause) === 'ENOSPC' ? `the disk of ${directory} is full` : errorMessage(cause)
    throw new Error(`failed to receive the snapshot at index ${message.snapshot?.index ?? 0}: ${reason}`, { cause })
  }
}

async function fromRows(
  { files, directory, delivered, message }: ReceiveOptions,
  first: Buffer,
  rest: AsyncIterator<Buffer>,
): Promise<StateBuilder> {
  async function* chunks(): AsyncGenerator<Buffer> {
    yield first
    yield* { [Symbol.asyncIterator]: () => rest }
  }
  await delivered?.discard()
  const { applied, rows } = await readStateStream(stopBeforeDiskIsFull(files, directory, chunks()))
  checkPosition(applied, message)
  return {
    fill: async (engine) => {
      for await (const chunk of rows) await engine.write(chunk)
      await engine.write([{ key: appliedKey, value: encodeApplied(applied) }])
    },
  }
}

async function fromFiles(options: ReceiveOptions, first: Buffer, rest: AsyncIterator<Buffer>): Promise<StateBuilder> {
  const { files, directory, verify, delivered, message, onCheckpointUnusable } = options
  if (verify === undefined) throw new SnapshotStreamError("this member's storage engine does not accept files")
  const { applied, listed } = decodeFileStreamHeader(first)
  checkPosition(applied, message)
  return {
    prepare: async (path) => {
      const stream = { [Symbol.asyncIterator]: () => rest }
      if (delivered !== undefined) {
        await delivered.receive(path, listed, stream)
      } else {
        await writeStreamedFiles(files, path, { listed, chunks: stopBeforeDiskIsFull(files, directory, stream) })
      }
      await verify(path, applied)
    },
    fill: async (engine) => {
      // RocksDB has now recovered its log a second time. The install must not be committed if that went differently.
      checkPosition(await readApplied(engine), message)
      await deleteSenderRows(engine)
      const checkpoint = await engine.checkpointStorage?.adopt()
      if (typeof checkpoint === 'object') onCheckpointUnusable?.(checkpoint.unusable)
    },
    // `verify` has counted the rows, so the install need not. If nothing can be recorded, it counts them again.
    close: async (engine) => engine.recordStopAndClose?.(applied.index),
  }
}

function checkPosition(applied: Applied | undefined, { snapshot }: TracedMessage): void {
  const { index = 0, term = 0 } = snapshot ?? {}
  if (applied?.index === index && applied.term === term) return
  throw new SnapshotStreamError(`the snapshot is at index ${applied?.index ?? 0}, but its message has index ${index}`)
}

/**
 * Deletes the rows that were local to the sender, except for the two that every installed state has, and the journal that
 * belongs to the index checkpoint.
 */
async function deleteSenderRows(engine: Engine): Promise<void> {
  for (const space of spaceNames.filter((name) => !keyspace[name].replicated)) {
    for await (const rows of engine.scan(spaceRange(space))) {
      const local = rows.filter(
        ({ key }) => !key.equals(appliedKey) && !key.equals(hasWalMarkerKey) && !isJournalKey(key),
      )
      await engine.write(local.map(({ key }) => ({ key, value: undefined })))
    }
  }
}
