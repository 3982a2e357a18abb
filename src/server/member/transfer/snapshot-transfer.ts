/**
 * Sends a snapshot to a member that is behind the start of the log (Raft paper 7).
 *
 * The Raft core requests a snapshot with a `MsgSnap`. The engine's current state is sent instead of the state at the
 * time of
 * the request, because a newer state works just as well and nothing has to be retained. The log is pinned during the
 * transfer and for a while afterwards (`catch-up.ts`), so that the receiver can continue with entries. The pin starts
 * at the index that the core requested, because the core's next append starts there.
 */
import { assert } from '../../../base/assert.ts'
import type { Files } from '../../../platform/io/files.ts'
import { memberItself } from '../../../resources/clients.ts'
import type { WorkScheduler } from '../../../resources/work-scheduler.ts'
import { decodeConfState } from '../../../state/cluster/conf-state-record.ts'
import { appliedKey, encodeApplied } from '../../../storage/engine/applied.ts'
import type { Engine } from '../../../storage/engine/engine.ts'
import type { TracedMessage } from '../tracing/traced-message.ts'
import { buildNextState } from './incoming-state.ts'
import { openStateStream, readStateStream, SnapshotStreamError, type StateStream } from './state-stream.ts'

export interface SnapshotSource {
  readonly engine: Engine
  readonly scheduler: WorkScheduler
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
    state = await openStateStream(source.engine)
    const { index, term, confState } = state.applied
    assert(index <= source.appliedIndex(), 'a snapshot contains only applied entries', index)
    const snapshot = { index, term, confState: decodeConfState(confState), data: Buffer.alloc(0) }
    await send({ ...message, snapshot }, inTurns(source.scheduler, state.chunks))
    succeeded = true
  } finally {
    onTransferDone(succeeded)
    await state?.close()
  }
}

/** Reading and encoding a snapshot takes about four times as long as sending it. */
const costPerByte = 4

/** Reads each chunk in the member's turn, so that a transfer does not delay client requests. */
async function* inTurns(scheduler: WorkScheduler, chunks: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
  for await (const chunk of chunks) {
    yield chunk
    await scheduler.turn(memberItself, costPerByte * chunk.length)
  }
}

export interface ReceiveOptions {
  readonly files: Files
  /** The directory that contains `state`. */
  readonly directory: string
  readonly open: (path: string) => Promise<Engine>
  readonly message: TracedMessage
  readonly chunks: AsyncIterable<Buffer>
  readonly nowMs?: () => number
  /** Reports the duration of the sync. */
  readonly onSynced?: (seconds: number) => void
}

/**
 * Writes the snapshot next to the current state as `state.next`, complete and durable.
 * @throws Error with the underlying cause. Anything written is removed.
 */
export async function receiveStateSnapshot(options: ReceiveOptions): Promise<void> {
  const { files, directory, open, message, onSynced, nowMs = () => 0 } = options
  const fillAndSync = async (engine: Engine): Promise<void> => {
    await fill(engine, options)
    const startMs = nowMs()
    await engine.sync()
    onSynced?.((nowMs() - startMs) / 1000)
  }
  await buildNextState({ files, directory, open, fill: fillAndSync }).catch((cause: unknown) => {
    throw new Error(`failed to receive the snapshot at index ${message.snapshot?.index ?? 0} from another member`, {
      cause,
    })
  })
}

async function fill(engine: Engine, { message, chunks }: ReceiveOptions): Promise<void> {
  const { applied, rows } = await readStateStream(chunks)
  const { index = 0, term = 0 } = message.snapshot ?? {}
  if (applied.index !== index || applied.term !== term) {
    throw new SnapshotStreamError(`the snapshot is at index ${applied.index}, but its message has index ${index}`)
  }
  for await (const chunk of rows) await engine.write(chunk)
  await engine.write([{ key: appliedKey, value: encodeApplied(applied) }])
}
