/** Builds the transaction that makes etcd produce a given revision. */
import { defined } from '../../../base/assert.ts'
import {
  type CompareInit,
  CompareResult,
  CompareTarget,
  type RequestOpInit,
  type TxnRequestInit,
} from '../../../generated/etcdserverpb/kv.ts'
import { HistoryMismatch } from '../../../operations/follower/errors.ts'
import type { Event } from '../../../state/mvcc/types/key-value.ts'

/** etcd's default `--max-txn-ops`. For a nested transaction, the operations of its ancestors count too. */
const txnOpsMax = 128
/** Operations per nested transaction. Four levels stay within `txnOpsMax`, and are enough for the largest request. */
const fanOut = 32

/**
 * @param events all changes of one revision
 * @param isWholeRange true if the events delete every key between their first and their last key
 * @throws HistoryMismatch if etcd accepts no transaction with these changes
 */
export function buildRevisionTxn(events: readonly Event[], isWholeRange: boolean): TxnRequestInit {
  const first = defined(events[0], 'a revision has a change')
  const compare = buildGuard(first)
  if (isWholeRange) {
    const value = { key: first.kv.key, rangeEnd: `${events.at(-1)?.kv.key}\0` }
    return { compare, success: [{ request: { case: 'requestDeleteRange', value } }] }
  }
  const groups = splitAtRepeatedKeys(events)
  const [only] = groups
  if (only !== undefined && groups.length === 1 && only.length <= txnOpsMax) return { compare, success: only }
  let level = groups.flatMap(nest)
  while (level.length > fanOut) level = nest(level)
  return { compare, success: level }
}

/** True if the events are deletes in ascending key order, as from a range deletion, and too many for a transaction. */
export function areAscendingDeletes(events: readonly Event[]): boolean {
  const isNext = ({ type, kv }: Event, i: number): boolean =>
    type === 'delete' && kv.key > (events[i - 1]?.kv.key ?? '')
  return events.length > txnOpsMax && events.every(isNext)
}

/**
 * Requires the first key to be as it was before the revision, so that a repeated transaction has no effect. The guard
 * misses one case: the revision created the key and a later revision deleted it, which looks like the earlier state.
 */
function buildGuard({ type, kv }: Event): CompareInit[] {
  const { key, version, modRevision } = kv
  const hasPreviousVersion =
    type === 'delete'
      ? { result: CompareResult.GREATER, targetUnion: { case: 'version' as const, value: 0 } }
      : { result: CompareResult.EQUAL, targetUnion: { case: 'version' as const, value: version - 1 } }
  return [
    { key, target: CompareTarget.VERSION, ...hasPreviousVersion },
    {
      key,
      target: CompareTarget.MOD,
      result: CompareResult.LESS,
      targetUnion: { case: 'modRevision', value: modRevision },
    },
  ]
}

/** etcd accepts a put and a later delete of the same key only in separate nested transactions. */
function splitAtRepeatedKeys(events: readonly Event[]): RequestOpInit[][] {
  const groups: RequestOpInit[][] = [[]]
  const groupOfKey = new Map<string, number>()
  for (const { type, kv } of events) {
    const { key, value, lease, modRevision } = kv
    const earlierGroup = groupOfKey.get(key)
    if (earlierGroup !== undefined && type === 'put') {
      throw new HistoryMismatch(
        `revision ${modRevision} puts a key that it has already changed, which etcd does not accept`,
      )
    }
    if (earlierGroup === groups.length) groups.push([])
    groupOfKey.set(key, groups.length)
    const request =
      type === 'put'
        ? { case: 'requestPut' as const, value: { key, value, lease } }
        : { case: 'requestDeleteRange' as const, value: { key } }
    groups.at(-1)?.push({ request })
  }
  return groups
}

function nest(ops: readonly RequestOpInit[]): RequestOpInit[] {
  return Array.from({ length: Math.ceil(ops.length / fanOut) }, (_, i) => ({
    request: { case: 'requestTxn', value: { success: ops.slice(i * fanOut, (i + 1) * fanOut) } },
  }))
}
