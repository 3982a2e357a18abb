/**
 * Describes a large list of events by the positions of their rows, and encodes it chunk by chunk as the `events` field
 * of a WatchResponse. The index knows the size of each previous row, so a message's length is known before any is read.
 *
 *   | 0x5a | length | 0x08 0x01, for a delete | 0x12 | length | key-value | 0x1a | length | previous row |
 */
import { assert, defined } from '../../base/assert.ts'
import { RequestError } from '../../base/errors.ts'
import { EventType, KeyValue } from '../../generated/mvccpb/kv.ts'
import { revisionKey, revisionKeyBytes } from '../../storage/engine/keyspace.ts'
import type { Change } from './change.ts'
import { decodeChange, findPreviousRow } from './change-reader.ts'
import { fieldBytes } from './range-size.ts'
import type { RowRef } from './requests.ts'
import { LoadedRows, type StoreState } from './state.ts'
import { writeVarint } from './varint.ts'
import type { Watcher } from './watcher.ts'

/** A chunk stays within both limits, unless it is a single event. */
const chunkBytesMax = 128 * 1024
const chunkEventsMax = 512
/** An upper bound for the other fields of a response, which count towards the size of a fragment. */
const headBytesMax = 64

const tagEvents = 0x5a
const tagType = 0x08
const tagKv = 0x12
const tagPrevKv = 0x1a
const noRows = new LoadedRows()

/** Consecutive rows of one revision, starting at `sub`. */
interface RowRun extends RowRef {
  count: number
  readonly deleted: boolean
  readonly hasPrevious: boolean
}

export class EventChunk {
  readonly runs: RowRun[] = []
  /** The following chunk of the same message. */
  next: EventChunk | undefined = undefined
  bytes = 0
  eventCount = 0

  add({ kv, sub, deleted }: Change, hasPrevious: boolean, bytes: number): void {
    const run = this.runs.at(-1)
    const isNext = run !== undefined && run.main === kv.modRevision && run.sub + run.count === sub
    if (isNext && run.deleted === deleted && run.hasPrevious === hasPrevious) run.count++
    else this.runs.push({ main: kv.modRevision, sub, count: 1, deleted, hasPrevious })
    this.bytes += bytes
    this.eventCount++
  }
}

/** The events of one response. */
export class MessagePlan {
  readonly chunks: EventChunk[] = []
  bytes = 0
  eventCount = 0

  add(change: Change, hasPrevious: boolean, bytes: number): void {
    let chunk = this.chunks.at(-1)
    if (chunk === undefined || chunk.bytes + bytes > chunkBytesMax || chunk.eventCount === chunkEventsMax) {
      const next = new EventChunk()
      if (chunk !== undefined) chunk.next = next
      chunk = next
      this.chunks.push(chunk)
    }
    chunk.add(change, hasPrevious, bytes)
    this.bytes += bytes
    this.eventCount++
  }
}

export interface EventSelection {
  readonly changes: readonly Change[]
  /** Earlier changes are skipped. */
  readonly firstRevision: number
  readonly watcher: Pick<Watcher, 'wants' | 'prevKv' | 'fragment'>
}

/** Returns one message, or its fragments. The caller must have pinned the revision before the first event. */
export async function planMessages(
  { index, compactRevision, waitForTurn }: StoreState,
  { changes, firstRevision, watcher }: EventSelection,
  fragmentBytes: number,
): Promise<readonly MessagePlan[]> {
  let message = new MessagePlan()
  const messages = [message]
  for (let i = 0; i < changes.length; i++) {
    if (i % (2 * chunkEventsMax) === 0) await waitForTurn()
    const change = changes[i] as Change
    if (change.kv.modRevision < firstRevision || !watcher.wants(change)) continue
    const isKept = change.previous !== undefined || (change.previousOnDisk && change.kv.modRevision > compactRevision)
    const previous = watcher.prevKv && isKept ? findPreviousRow(index, change) : undefined
    const bytes = fieldBytes(eventBytes(change, previous && previous.bytes - revisionKeyBytes))
    if (watcher.fragment && message.eventCount > 0 && headBytesMax + message.bytes + bytes >= fragmentBytes) {
      message = new MessagePlan()
      messages.push(message)
    }
    message.add(change, previous !== undefined, bytes)
  }
  return messages
}

/**
 * Reads and encodes a chunk. The caller must still hold the pin under which the chunk was planned.
 * @throws RequestError Compacted if a compaction at an event's own revision was already deleting its row
 */
export async function encodeChunk(state: StoreState, { runs, bytes }: EventChunk): Promise<Buffer> {
  const refs = runs.flatMap((run) => Array.from({ length: run.count }, (_, i) => ({ ...run, sub: run.sub + i })))
  const rows = await readRows(state, refs)
  const changes = refs.map(({ main, sub, deleted }, i) => decodeChange(main, sub, rows[i] as Buffer, deleted))
  const previousRefs = changes
    .filter((_, i) => refs[i]?.hasPrevious)
    .map((change) => defined(findPreviousRow(state.index, change), 'a pinned revision keeps its keys'))
  const previousRows = (await readRows(state, previousRefs)).values()
  const buffer = Buffer.allocUnsafeSlow(bytes)
  let at = 0
  for (const [i, change] of changes.entries())
    at = writeEvent(buffer, at, change, refs[i]?.hasPrevious ? previousRows.next().value : undefined)
  assert(at === bytes, 'a chunk of events has its planned size', at, bytes)
  return buffer
}

async function readRows(
  state: StoreState,
  refs: readonly (RowRef & { readonly deleted?: boolean })[],
): Promise<readonly Buffer[]> {
  const inMemory = refs.map(({ main, sub }) => state.rowInMemory(main, sub, noRows))
  const keys = refs
    .filter((_, i) => inMemory[i] === undefined)
    .map(({ main, sub, deleted }) => revisionKey(main, sub, deleted))
  const fromEngine = keys.length === 0 ? [] : await state.engine.getMany(keys)
  let next = 0
  return refs.map((ref, i) => {
    const row = inMemory[i] ?? fromEngine[next++]
    if (row !== undefined) return row
    const isEventRow = ref.deleted !== undefined
    throw isEventRow && ref.main <= state.compactRevision ? new RequestError('Compacted') : state.reportLostRow(ref)
  })
}

function eventBytes({ deleted, kv }: Change, previousBytes: number | undefined): number {
  return (
    (deleted ? 2 : 0) + fieldBytes(KeyValue.size(kv)) + (previousBytes === undefined ? 0 : fieldBytes(previousBytes))
  )
}

/** Returns the offset after the event. */
function writeEvent(into: Buffer, start: number, change: Change, previousRow: Buffer | undefined): number {
  let at = writeField(into, start, tagEvents, eventBytes(change, previousRow?.length))
  if (change.deleted) at = writeField(into, at, tagType, EventType.DELETE)
  at = KeyValue.encodeInto(change.kv, into, writeField(into, at, tagKv, KeyValue.size(change.kv)))
  if (previousRow === undefined) return at
  at = writeField(into, at, tagPrevKv, previousRow.length)
  into.set(previousRow, at)
  return at + previousRow.length
}

function writeField(into: Buffer, at: number, tag: number, varint: number): number {
  into[at] = tag
  return writeVarint(into, at + 1, varint)
}
