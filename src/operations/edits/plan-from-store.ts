/** Plans an edit on a member, from its key index and its history. */
import { defined } from '../../base/assert.ts'
import type { EditRequest, Import, Move, Revert } from '../../generated/keelson/explorer.ts'
import { RequestError } from '../../rules/errors.ts'
import {
  type KeySpan,
  type KeyspaceReader,
  notFound,
  prefixSpan,
  sliceKeys,
} from '../../state/mvcc/explore/keyspace-reader.ts'
import { type EditPlan, invalid } from './plan.ts'

/** The number of values read concurrently between pauses. */
const groupKeys = 16
/** Only the deletion of a range has more writes in one revision. */
const revisionWritesMax = 20_000

export interface Planning {
  readonly reader: KeyspaceReader
  readonly plan: EditPlan
  /** False for an Apply, which need not find out what a preview only shows. */
  readonly isPreview: boolean
  /** Called with each key that the edit covers, whether or not it must be written. */
  readonly onCovered: (slot: number) => void
}

export async function planEdit(planning: Planning, { edit, planRevision }: EditRequest): Promise<void> {
  switch (edit?.case) {
    case 'revert':
      return planRevert(planning, edit.value)
    case 'copy':
    case 'rename':
      return planMove(planning, edit.case, edit.value, planRevision || planning.reader.revision)
    case 'import':
      return planImport(planning, edit.value)
    default:
      throw invalid('the request has no edit: set one of revert, copy, rename or import')
  }
}

/**
 * Returns the span of a key or prefix.
 * @throws RequestError unless the caller may read the whole span, because a partial edit would look complete
 */
export function requireReadableSpan(reader: KeyspaceReader, key: string, isPrefix = false): KeySpan {
  if (key === '' && !isPrefix) throw new RequestError('EmptyKey')
  const span = isPrefix ? prefixSpan(key) : { from: key, to: `${key}\0` }
  const [part] = reader.readablePartsOf(span)
  if (part?.from !== span.from || part.to !== span.to) throw new RequestError('PermissionDenied')
  return span
}

/** The revision to which a key returns, and whether that discards a write that is not being undone. */
interface Restoration {
  readonly revision: number
  readonly isLaterWrite: boolean
}

/** Returns undefined for a key that the revert does not cover. */
type FindRestoration = (slot: number) => Restoration | undefined

async function planRevert({ reader, plan, isPreview, onCovered }: Planning, revert: Revert): Promise<void> {
  const { index } = reader
  const { revision } = revert
  const span =
    revert.prefix && revert.readableOnly
      ? prefixSpan(revert.key)
      : requireReadableSpan(reader, revert.key, revert.prefix)
  if (revision < 1) throw invalid(`there is no revision ${revision} to revert to: revisions start at 1`)
  reader.requireRevisionAvailable(revision)
  const findRestoration = revert.undo
    ? selectUndoneWrites(reader, revert)
    : (slot: number): Restoration => ({ revision, isLaterWrite: reader.lastWriteOf(slot) > revision + 1 })
  const keepLaterWrites = revert.undo && !revert.overwriteLaterWrites
  const isMove = createMoveCheck(reader, span, findRestoration, keepLaterWrites)
  const read = async ({ key, ...restoration }: Restoration & { readonly key: string }) => {
    const [now, old] = await Promise.all([reader.get(key), reader.get(key, restoration.revision)])
    const writes = isPreview && now !== undefined ? [now.createRevision, now.modRevision] : []
    const moves = await Promise.all(
      writes.filter((each) => each > restoration.revision).map((each) => isMove(key, each)),
    )
    return { key, now, old, past: { isLaterWrite: restoration.isLaterWrite, isMoved: moves.includes(true) } }
  }
  const rules = {
    leaseExists: (id: bigint) => reader.state.leases.exists(id),
    dropEndedLeases: revert.dropEndedLeases,
    includeLeased: revert.includeLeased,
    keepLaterWrites,
  }
  for await (const slots of reader.slices(narrow(span, revert.from, ''))) {
    const written: (Restoration & { readonly key: string })[] = []
    const unwritten: string[] = []
    for (const slot of slots) {
      const restoration = findRestoration(slot)
      if (restoration === undefined) continue
      onCovered(slot)
      const key = index.slots.keyOf(slot)
      const old = index.visibleRecordAt(slot, restoration.revision)
      if (old !== index.visibleRecordAt(slot, reader.revision)) written.push({ key, ...restoration })
      else if (old !== notFound) unwritten.push(key)
    }
    for await (const { key, now, old, past } of readInGroups(reader, written, read)) {
      plan.restore(key, now, old, rules, past)
      if (plan.next === '') continue
      // The next batch counts the keys from `key` on.
      plan.unchanged += unwritten.filter((other) => other < key).length
      return
    }
    plan.unchanged += unwritten.length
  }
}

/**
 * An undo returns each key that the undone revisions wrote to its state before the first of them. An edit writes each key once,
 * so a second write is a later write, even in a revision that was taken for a part of the edit.
 */
function selectUndoneWrites(reader: KeyspaceReader, { revision, alsoUndo }: Revert): FindRestoration {
  const undone = new Set([revision + 1, ...alsoUndo])
  let last = 0
  for (const each of undone) {
    if (each <= revision) throw invalid(`also_undo has the revision ${each}: give only revisions after ${revision}`)
    reader.requireRevisionAvailable(each)
    last = Math.max(last, each)
  }
  return (slot) => {
    let first: number | undefined
    for (let write = reader.lastWriteOf(slot, last); write > revision; write = reader.lastWriteOf(slot, write - 1)) {
      if (undone.has(write)) first = write
    }
    return first === undefined ? undefined : { revision: first - 1, isLaterWrite: reader.lastWriteOf(slot) > first }
  }
}

/**
 * Returns a function that tells whether a revision moved a key from a name that a revert of the span does not bring back.
 *
 * For example, a revision renamed /v1/a to /v2/a. A revert of /v2/ deletes /v2/a, and does not recreate /v1/a. A rename deletes the
 * old name directly after its put. If no deletion follows the put, any deletion of the revision may be the old name.
 */
function createMoveCheck(
  reader: KeyspaceReader,
  span: KeySpan,
  findRestoration: FindRestoration,
  keepLaterWrites: boolean,
): (key: string, revision: number) => Promise<boolean> {
  const { index } = reader
  const staysMissing = (key: string): boolean => {
    // The result must not reveal whether a key exists that the caller may not read.
    if (reader.readablePartsOf({ from: key, to: `${key}\0` }).length === 0) return true
    const slot = index.find(key)
    if (slot < 0) return true
    if (index.visibleRecordAt(slot, reader.revision) !== notFound) return false
    const isInSpan = key >= span.from && (span.to === undefined || key < span.to)
    const restoration = isInSpan ? findRestoration(slot) : undefined
    if (restoration === undefined || (keepLaterWrites && restoration.isLaterWrite)) return true
    return index.visibleRecordAt(slot, restoration.revision) === notFound
  }
  const inspect = async (revision: number): Promise<(key: string) => boolean> => {
    const byNewName = new Map<string, boolean>()
    let isAnyMissing = false
    let lastPut: string | undefined
    for (let sub = 0; sub < revisionWritesMax; sub++) {
      const write = await reader.readWrite(revision, sub)
      if (write === undefined) break
      if (write.version === 0) {
        const isMissing = staysMissing(write.key)
        isAnyMissing ||= isMissing
        if (lastPut !== undefined) byNewName.set(lastPut, isMissing)
      }
      lastPut = write.version === 0 ? undefined : write.key
      if (sub % sliceKeys === sliceKeys - 1) await reader.pause()
    }
    return isAnyMissing ? (key) => byNewName.get(key) ?? true : () => false
  }
  const inspections = new Map<number, Promise<(key: string) => boolean>>()
  return async (key, revision) => {
    const inspection = inspections.get(revision) ?? inspect(revision)
    inspections.set(revision, inspection)
    return (await inspection)(key)
  }
}

/** A copy reads the source at `planRevision`. A rename must not lose a write, so it reads the current values, and needs no history. */
async function planMove(
  { reader, plan }: Planning,
  kind: 'copy' | 'rename',
  { from, to, prefix, start, end }: Move,
  planRevision: number,
): Promise<void> {
  const { index } = reader
  const span = requireReadableSpan(reader, from, prefix)
  requireReadableSpan(reader, to, prefix)
  if (prefix ? from.startsWith(to) || to.startsWith(from) : from === to) {
    throw invalid(
      `${plan.showKey(from)} and ${plan.showKey(to)} overlap: ${kind} in two steps, through a name outside both`,
    )
  }
  const sourceRevision = kind === 'copy' ? planRevision : reader.revision
  reader.requireRevisionAvailable(sourceRevision)
  const targetOf = (key: string): string => to + key.slice(from.length)
  const read = (key: string) => Promise.all([key, reader.get(key, sourceRevision), reader.get(targetOf(key))])
  for await (const slots of reader.slices(narrow(span, start, end))) {
    const keys = slots
      .filter((slot) => index.visibleRecordAt(slot, sourceRevision) !== notFound)
      .map((slot) => index.slots.keyOf(slot))
    for await (const [key, value, target] of readInGroups(reader, keys, read)) {
      const source = defined(value, 'a visible key has a value', key)
      const hasEndedLease = source.lease !== 0n && !reader.state.leases.exists(source.lease)
      if (kind === 'copy') plan.copy(source, targetOf(key), target, hasEndedLease)
      else if (source.createRevision <= planRevision) plan.rename(source, targetOf(key), target)
      if (plan.next !== '') return
    }
  }
}

/** An empty `end` is no bound. */
function narrow({ from, to }: KeySpan, start: string, end: string): KeySpan {
  return { from: start > from ? start : from, to: end !== '' && (to === undefined || end < to) ? end : to }
}

async function planImport({ reader, plan, onCovered }: Planning, { entries }: Import): Promise<void> {
  const seen = new Set<string>()
  const read = (entry: Import['entries'][number]) => Promise.all([entry, reader.get(entry.key)])
  for await (const [{ key, value }, now] of readInGroups(reader, entries, read)) {
    requireReadableSpan(reader, key)
    if (seen.has(key)) throw invalid(`the import contains the key ${plan.showKey(key)} twice: keep one`)
    seen.add(key)
    onCovered(reader.index.find(key))
    plan.writeIfChanged(key, now, { value, lease: now?.lease ?? 0n })
  }
}

async function* readInGroups<T, R>(
  reader: KeyspaceReader,
  items: readonly T[],
  read: (item: T) => Promise<R>,
): AsyncGenerator<R> {
  for (let start = 0; start < items.length; start += groupKeys) {
    await reader.pause()
    yield* await Promise.all(items.slice(start, start + groupKeys).map(read))
  }
}
