/**
 * RangeStream: returns one range in chunks, so that neither side holds a large result in memory.
 *
 * The number of keys per chunk adapts to the size of the previous chunk. It doubles if that was below half the target,
 * and halves if it was above twice the target (as in etcd 3.7).
 */
import { defined } from '../../base/assert.ts'
import type { KeyValue } from './key-value.ts'
import type { RangeRequest, RangeResult } from './requests.ts'

const firstKeys = 10

/** Reads a range. If `counting` is false, the result's count is not needed. */
export type ReadRange = (request: RangeRequest, counting: boolean) => RangeResult | Promise<RangeResult>

/** @param current the store's revision, used for the header and for reading unless the request specifies another */
export async function* streamRange(
  read: ReadRange,
  current: number,
  request: RangeRequest,
  targetBytes: number,
): AsyncGenerator<RangeResult, void, undefined> {
  const revision = request.revision > 0 ? request.revision : current
  let keysMax = firstKeys
  let left = request.limit > 0 ? request.limit : Number.MAX_SAFE_INTEGER
  let key = request.key
  let count: number | undefined
  for (;;) {
    const chunk = await read({ ...request, key, limit: Math.min(keysMax, left), revision }, count === undefined)
    count ??= chunk.count
    left -= chunk.kvs.length
    const last = chunk.kvs.at(-1)
    if (!chunk.more || left === 0 || last === undefined) {
      yield { revision: current, kvs: chunk.kvs, more: chunk.more, count }
      return
    }
    yield { revision: 0, kvs: chunk.kvs, more: false, count: 0 }
    let bytes = 0
    for (const kv of chunk.kvs) bytes += kv.key.length + kv.value.length
    if (bytes < targetBytes / 2) keysMax *= 2
    else if (bytes > targetBytes * 2) keysMax = Math.max(1, Math.floor(keysMax / 2))
    key = `${last.key}\0` // the key right after the last one
  }
}

/**
 * Streams a range that has a sort target other than the key. The chunks add up to the result of a plain Range.
 *
 * Such a range cannot be resumed from a key, so the order is determined first. Only the sorted keys stay in memory, and
 * each value is read when its chunk is built.
 */
export async function* streamSortedRange(
  read: ReadRange,
  current: number,
  request: RangeRequest,
  targetBytes: number,
): AsyncGenerator<RangeResult, void, undefined> {
  const revision = request.revision > 0 ? request.revision : current
  const { kvs: sorted, more, count } = await read({ ...request, revision, keysOnly: true }, true)
  let kvs: KeyValue[] = []
  let bytes = 0
  for (const entry of sorted) {
    if (bytes >= targetBytes) {
      yield { revision: 0, kvs, more: false, count: 0 }
      kvs = []
      bytes = 0
    }
    const found = request.keysOnly
      ? [entry]
      : (await read({ ...request, key: entry.key, rangeEnd: '', revision }, false)).kvs
    const kv = defined(found[0], 'a revision does not change')
    kvs.push(kv)
    bytes += kv.key.length + kv.value.length
  }
  yield { revision: current, kvs, more, count }
}
