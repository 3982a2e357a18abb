/** Options and results of the KV calls, and their conversion to and from wire messages. */

import {
  type DeleteRangeRequestInit,
  type DeleteRangeResponse,
  type PutRequestInit,
  type PutResponse,
  type RangeRequestInit,
  type RangeResponse,
  SortOrder,
  SortTarget,
} from '../generated/etcdserverpb/kv.ts'
import { describeArgument, must, type OptionRules, oneOf } from './arguments.ts'
import { type Header, headerOrDefault } from './header.ts'
import {
  type Bytes,
  type KeyValue,
  type RangeOptions,
  rangeRules,
  toKeyValue,
  wireKey,
  wireLease,
  wireNumbers,
  wireRange,
  wireValue,
} from './keys.ts'

export interface PutOptions {
  /** Attaches the key to a lease. The key is deleted when the lease expires or is revoked. */
  readonly leaseId?: bigint | undefined
  /** Returns the previous key-value pair. */
  readonly prevKv?: boolean | undefined
  /** Keeps the current value; the value argument must be empty. Fails with `KeyNotFound` if the key does not exist. */
  readonly ignoreValue?: boolean | undefined
  /** Keeps the current lease. Fails with `KeyNotFound` if the key does not exist. */
  readonly ignoreLease?: boolean | undefined
}

export interface PutResult {
  readonly header: Header
  /** Set if `prevKv` was requested and the key existed. */
  readonly prevKv: KeyValue | undefined
}

export interface GetOptions extends RangeOptions {
  /** Reads at this revision. 0 means the latest. */
  readonly revision?: number | undefined
  /** Maximum number of pairs. 0 means no limit. */
  readonly limit?: number | undefined
  readonly sortBy?: 'key' | 'version' | 'createRevision' | 'modRevision' | 'value' | undefined
  readonly order?: 'ascending' | 'descending' | undefined
  /** Reads the contacted member's local state, which is faster but may be stale. */
  readonly serializable?: boolean | undefined
  readonly keysOnly?: boolean | undefined
  readonly countOnly?: boolean | undefined
  readonly minModRevision?: number | undefined
  readonly maxModRevision?: number | undefined
  readonly minCreateRevision?: number | undefined
  readonly maxCreateRevision?: number | undefined
}

export interface GetResult {
  readonly header: Header
  readonly kvs: readonly KeyValue[]
  /** True if `limit` truncated the result. */
  readonly more: boolean
  /** Number of keys in the range, ignoring the limit. */
  readonly count: number
}

export interface DeleteOptions extends RangeOptions {
  readonly prevKv?: boolean | undefined
}

export interface DeleteResult {
  readonly header: Header
  readonly deleted: number
  readonly prevKvs: readonly KeyValue[]
}

export const putRules: OptionRules<PutOptions> = {
  leaseId: must.unchecked,
  prevKv: must.boolean,
  ignoreValue: must.boolean,
  ignoreLease: must.boolean,
}

export const getRules: OptionRules<GetOptions> = {
  ...rangeRules,
  revision: must.integer,
  limit: must.integer,
  sortBy: must.unchecked,
  order: oneOf('ascending', 'descending'),
  serializable: must.boolean,
  keysOnly: must.boolean,
  countOnly: must.boolean,
  minModRevision: must.integer,
  maxModRevision: must.integer,
  minCreateRevision: must.integer,
  maxCreateRevision: must.integer,
}

export const deleteRules: OptionRules<DeleteOptions> = { ...rangeRules, prevKv: must.boolean }

const sortTargets = {
  key: SortTarget.KEY,
  version: SortTarget.VERSION,
  createRevision: SortTarget.CREATE,
  modRevision: SortTarget.MOD,
  value: SortTarget.VALUE,
} as const

export function putRequest(key: Bytes, value: Bytes, options: PutOptions): PutRequestInit {
  return {
    key: wireKey(key),
    value: wireValue(value),
    lease: wireLease(options.leaseId),
    prevKv: options.prevKv,
    ignoreValue: options.ignoreValue,
    ignoreLease: options.ignoreLease,
  }
}

export function getRequest(key: Bytes, options: GetOptions): RangeRequestInit {
  const { limit, revision, minModRevision, maxModRevision, minCreateRevision, maxCreateRevision } = options
  const { sortBy = 'key' } = options
  if (!Object.hasOwn(sortTargets, sortBy)) {
    throw new TypeError(`cannot sort keys by ${describeArgument(sortBy)}: use ${Object.keys(sortTargets).join(', ')}`)
  }
  const target = sortTargets[sortBy]
  const descending = options.order === 'descending'
  // Keys are returned in ascending order by default. Requesting that order explicitly would make the server sort.
  const sorted = options.order !== undefined && (descending || target !== SortTarget.KEY)
  return {
    ...wireRange(key, options),
    ...wireNumbers({ limit, revision, minModRevision, maxModRevision, minCreateRevision, maxCreateRevision }),
    sortTarget: target,
    sortOrder: sorted ? (descending ? SortOrder.DESCEND : SortOrder.ASCEND) : SortOrder.NONE,
    serializable: options.serializable,
    keysOnly: options.keysOnly,
    countOnly: options.countOnly,
  }
}

export function deleteRequest(key: Bytes, options: DeleteOptions): DeleteRangeRequestInit {
  return { ...wireRange(key, options), prevKv: options.prevKv }
}

export function putResult({ header, prevKv }: PutResponse): PutResult {
  return { header: headerOrDefault(header), prevKv: prevKv === undefined ? undefined : toKeyValue(prevKv) }
}

export function getResult({ header, kvs, more, count }: RangeResponse): GetResult {
  return { header: headerOrDefault(header), kvs: kvs.map(toKeyValue), more, count }
}

export function deleteResult({ header, deleted, prevKvs }: DeleteRangeResponse): DeleteResult {
  return { header: headerOrDefault(header), deleted, prevKvs: prevKvs.map(toKeyValue) }
}
