/** Plans a revert in a client, from old keys that a file or a backup provides. It uses only etcd's API, and holds only the keys that differ. */

import { openEnd, prefixEnd } from '../../base/bytes.ts'
import { codeOf } from '../../client/errors.ts'
import type { Client } from '../../client/index.ts'
import { KvService, type RangeResponse } from '../../generated/etcdserverpb/kv.ts'
import { LeaseService } from '../../generated/etcdserverpb/lease.ts'
import { EditResponse } from '../../generated/keelson/explorer.ts'
import { showProgress } from '../../platform/command-line/progress.ts'
import { Code, hasReason } from '../../rules/errors.ts'
import type { KeyValue } from '../../state/mvcc/types/key-value.ts'
import type { Revert } from './model.ts'
import { EditPlan, type KeyWrite } from './plan.ts'

/** Keys in ascending order. No page is empty. */
export type KeyPages = AsyncGenerator<readonly KeyValue[]>

export interface RevertPlan {
  /** It has the digest of a member's preview of the same changes. */
  readonly preview: EditResponse
  /** Sorted by key. */
  readonly writes: readonly KeyWrite[]
}

interface KeyRange {
  readonly key: string
  readonly rangeEnd: string
}

interface KeyPair {
  readonly key: string
  now?: KeyValue
  old?: KeyValue
}

const pageKeys = 500
const concurrentLeaseReads = 64
/** The memory of a planned change besides its key and value. */
const changeOverheadBytes = 1024

export function selectRange({ key, prefix }: Revert): KeyRange {
  return { key: key || openEnd, rangeEnd: prefix ? prefixEnd(key) : '' }
}

/** @param checkMemory called with the approximate memory that the plan has taken so far, and may throw */
export async function planFromKeys(
  client: Client,
  revert: Revert & { readonly onlyDeleted?: boolean },
  oldKeys: KeyPages,
  checkMemory?: (bytes: number) => void,
): Promise<RevertPlan> {
  const range = selectRange(revert)
  const { header } = await client.call(KvService.methods.range, { key: range.key, countOnly: true })
  using progress = showProgress({ label: 'comparing', unit: 'keys' })
  const plan = new EditPlan(Number.POSITIVE_INFINITY, { changesMax: Number.POSITIVE_INFINITY })
  const leases = new Map<bigint, boolean>()
  const rules = {
    leaseExists: (id: bigint) => leases.get(id) === true,
    dropEndedLeases: revert.dropEndedLeases ?? false,
    includeLeased: revert.includeLeased ?? false,
  }
  for await (const page of pairByKey(oldKeys, readCurrentKeys(client, range))) {
    const pairs = revert.onlyDeleted ? page.filter(({ now }) => now === undefined) : page
    await readLeases(client, pairs, leases)
    for (const { key, now, old } of pairs) {
      const isLaterWrite = (now?.modRevision ?? 0) > revert.revision + 1
      // The value is copied, because it would keep its whole page in memory.
      plan.restore(key, now, old && { value: Buffer.from(old.value), lease: old.lease }, rules, { isLaterWrite })
    }
    checkMemory?.(plan.bytes + changeOverheadBytes * plan.changes.length)
    progress.add(page.length)
  }
  const { changes, unchanged, digest, writes } = plan
  return { preview: { ...EditResponse.create({ header, unchanged, digest }), changes }, writes }
}

/** Records in `leases` whether the leases of the old keys still exist. */
async function readLeases(client: Client, pairs: readonly KeyPair[], leases: Map<bigint, boolean>): Promise<void> {
  const unknown = new Set<bigint>()
  for (const { now, old } of pairs) {
    if (old === undefined || old.lease === 0n || leases.has(old.lease)) continue
    if (old.lease === now?.lease) leases.set(old.lease, true)
    else unknown.add(old.lease)
  }
  const read = async (id: bigint): Promise<void> => {
    leases.set(id, (await client.call(LeaseService.methods.leaseTimeToLive, { id })).grantedTtl > 0)
  }
  for (const ids = [...unknown]; ids.length > 0;) await Promise.all(ids.splice(0, concurrentLeaseReads).map(read))
}

async function* pairByKey(oldPages: KeyPages, currentPages: KeyPages): AsyncGenerator<KeyPair[]> {
  const sides = [
    { name: 'old' as const, pages: oldPages, rest: [] as KeyValue[] },
    { name: 'now' as const, pages: currentPages, rest: [] as KeyValue[] },
  ]
  try {
    for (;;) {
      for (const side of sides) if (side.rest.length === 0) side.rest = [...((await side.pages.next()).value ?? [])]
      // Both sides are known up to the earlier end of their pages.
      const [end] = sides.flatMap(({ rest }) => rest.at(-1)?.key ?? []).sort()
      if (end === undefined) return
      const pairs = new Map<string, KeyPair>()
      for (const { name, rest } of sides) {
        for (const kv of rest.splice(0, rest.findLastIndex(({ key }) => key <= end) + 1)) {
          const pair = pairs.get(kv.key) ?? { key: kv.key }
          pair[name] = kv
          pairs.set(kv.key, pair)
        }
      }
      yield [...pairs.values()].sort((a, b) => (a.key < b.key ? -1 : 1))
    }
  } finally {
    for (const { pages } of sides) await pages.return(undefined)
  }
}

/** Reads a range at a revision, in messages whose size the member bounds. */
export async function* streamKeys(client: Client, range: KeyRange & { readonly revision?: number }): KeyPages {
  for await (const { rangeResponse } of client.stream(KvService.methods.rangeStream, range))
    if (rangeResponse?.kvs.length) yield rangeResponse.kvs
}

/** The pages need not be of one revision, because each write compares its key's revision. A compaction therefore does no harm. */
async function* readCurrentKeys(client: Client, { key, rangeEnd }: KeyRange): KeyPages {
  let from = key
  try {
    for await (const page of streamKeys(client, { key, rangeEnd })) {
      yield page
      from = `${page.at(-1)?.key}\0`
    }
    return
  } catch (error) {
    // etcd has no RangeStream before 3.7.
    if (!hasReason(error, 'Compacted') && codeOf(error) !== Code.Unimplemented) throw error
  }
  for (let more = rangeEnd !== '' || from === key; more;) {
    const page: RangeResponse = await client.call(KvService.methods.range, { key: from, rangeEnd, limit: pageKeys })
    if (page.kvs.length > 0) yield page.kvs
    from = `${page.kvs.at(-1)?.key}\0`
    more = page.more
  }
}
