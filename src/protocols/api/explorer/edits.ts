/** Plans the per-key changes of a revert, copy, rename or import. */
import { defined } from '../../../base/assert.ts'
import type { EditRequest, Import, Move, Revert } from '../../../generated/keelson/explorer.ts'
import { RequestError } from '../../../rules/errors.ts'
import { type KeySpan, type KeyspaceReader, notFound, prefixSpan } from '../../../state/mvcc/explore/keyspace-reader.ts'
import { type EditPlan, invalid } from './plan.ts'

/** The number of values read concurrently between pauses. */
const groupKeys = 16

export async function planEdit(reader: KeyspaceReader, { edit }: EditRequest, plan: EditPlan): Promise<void> {
  switch (edit?.case) {
    case 'revert':
      return planRevert(reader, edit.value, plan)
    case 'copy':
    case 'rename':
      return planMove(reader, { ...edit.value, kind: edit.case }, plan)
    case 'import':
      return planImport(reader, edit.value, plan)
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

async function planRevert(reader: KeyspaceReader, revert: Revert, plan: EditPlan): Promise<void> {
  const { index } = reader
  const { revision } = revert
  const span =
    revert.prefix && revert.readableOnly
      ? prefixSpan(revert.key)
      : requireReadableSpan(reader, revert.key, revert.prefix)
  if (revision < 1) throw invalid(`there is no revision ${revision} to revert to: revisions start at 1`)
  reader.requireRevisionAvailable(revision)
  if (revert.undo) reader.requireRevisionAvailable(revision + 1)
  const read = (key: string) => Promise.all([key, reader.get(key), reader.get(key, revision)])
  for await (const slots of reader.slices(startAt(span, revert.from))) {
    const written: string[] = []
    const unwritten: string[] = []
    for (const slot of slots) {
      const old = index.visibleRecordAt(slot, revision)
      if (revert.undo && old === index.visibleRecordAt(slot, revision + 1)) continue
      if (old !== index.visibleRecordAt(slot, reader.revision)) written.push(index.slots.keyOf(slot))
      else if (old !== notFound) unwritten.push(index.slots.keyOf(slot))
    }
    for await (const [key, now, old] of readInGroups(reader, written, read)) {
      plan.restore(key, now, old, {
        leaseExists: (id) => reader.state.leases.exists(id),
        dropEndedLeases: revert.dropEndedLeases,
        includeLeased: revert.includeLeased,
      })
      if (plan.next === '') continue
      // The next batch counts the keys from `key` on.
      plan.unchanged += unwritten.filter((other) => other < key).length
      return
    }
    plan.unchanged += unwritten.length
  }
}

async function planMove(
  reader: KeyspaceReader,
  { from, to, prefix, start, kind }: Move & { readonly kind: 'copy' | 'rename' },
  plan: EditPlan,
): Promise<void> {
  const { index } = reader
  const span = requireReadableSpan(reader, from, prefix)
  requireReadableSpan(reader, to, prefix)
  if (prefix ? from.startsWith(to) || to.startsWith(from) : from === to) {
    throw invalid(
      `${plan.showKey(from)} and ${plan.showKey(to)} overlap: ${kind} in two steps, through a name outside both`,
    )
  }
  const targetOf = (key: string): string => to + key.slice(from.length)
  const read = (key: string) => Promise.all([key, reader.get(key), reader.get(targetOf(key))])
  for await (const slots of reader.slices(startAt(span, start))) {
    const keys = slots
      .filter((slot) => index.visibleRecordAt(slot, reader.revision) !== notFound)
      .map((slot) => index.slots.keyOf(slot))
    for await (const [key, source, target] of readInGroups(reader, keys, read)) {
      plan[kind](defined(source, 'a visible key has a value', key), targetOf(key), target)
      if (plan.next !== '') return
    }
  }
}

function startAt(span: KeySpan, key: string): KeySpan {
  return key > span.from ? { ...span, from: key } : span
}

async function planImport(reader: KeyspaceReader, { entries }: Import, plan: EditPlan): Promise<void> {
  const seen = new Set<string>()
  const read = (entry: Import['entries'][number]) => Promise.all([entry, reader.get(entry.key)])
  for await (const [{ key, value }, now] of readInGroups(reader, entries, read)) {
    requireReadableSpan(reader, key)
    if (seen.has(key)) throw invalid(`the import contains the key ${plan.showKey(key)} twice: keep one`)
    seen.add(key)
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
