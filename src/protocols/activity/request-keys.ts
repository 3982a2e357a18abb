/** Finds the keys that a request names. Keys are strings with one character per byte. */
import { prefixEnd } from '../../base/bytes.ts'
import type { RequestOp, TxnRequest, TxnResponseInit } from '../../generated/etcdserverpb/kv.ts'
import { ChangeAction, type EditRequest, type EditResponseInit } from '../../generated/keelson/explorer.ts'
import type { Measure } from './heavy-keys.ts'

export interface KeyAccess {
  /** Set for the operations of a transaction or an edit. */
  readonly op?: 'compare' | 'range' | 'put' | 'delete'
  readonly key: string
  /** Empty or absent for a single key. */
  readonly rangeEnd?: string
  readonly valueBytes?: number
}

/** The fields in which requests carry keys. Each request has only some of them. */
interface KeyFields extends Partial<TxnRequest>, Partial<Pick<EditRequest, 'edit'>> {
  readonly key?: string
  readonly rangeEnd?: string
  readonly countOnly?: boolean
  readonly keysOnly?: boolean
  readonly value?: Buffer
  readonly prefix?: string
  /** The name of a lock or an election if the request has a `lease`. Other requests use this field for users and roles. */
  readonly name?: string
  readonly lease?: bigint
  readonly leader?: { readonly key: string }
  readonly perm?: { readonly key: string; readonly rangeEnd: string }
  /** Of a watch response. */
  readonly events?: readonly { readonly kv?: { readonly key: string } }[]
}

/**
 * Picks the key or range that stands for a sampled request or watch response. Among the keys of a transaction, each is
 * as likely as its part of the measure.
 * @param amount what the request has added to the measure
 */
export function pickKey(request: unknown, measure: Measure, amount: number): KeyAccess | undefined {
  const fields = (request ?? {}) as KeyFields
  if (isProbe(fields)) return undefined
  const { events } = fields
  if (events !== undefined) {
    const key = events[Math.floor(Math.random() * events.length)]?.kv?.key
    return key === undefined ? undefined : { key }
  }
  const all = keysOf(request, undefined)
  if (all.length < 2) return all[0]
  const operations = filterOrAll(all, ({ op }) => op !== 'compare')
  if (measure === 'requests') return pickWeighted(operations, () => 1)
  const ranges = new Set(filterOrAll(operations, ({ rangeEnd = '' }) => rangeEnd !== ''))
  if (measure === 'keysScanned') return pickWeighted([...ranges], () => 1)
  // The bytes that are not in the request's keys and values were returned, most likely by its ranges.
  const sentBytes = ({ key, valueBytes = 0 }: KeyAccess): number => key.length + valueBytes
  const returnedBytes = Math.max(0, amount - operations.reduce((sum, access) => sum + sentBytes(access), 0))
  return pickWeighted(
    operations,
    (access) => sentBytes(access) + (ranges.has(access) ? returnedBytes / ranges.size : 0),
  )
}

/**
 * True for a read that only asks for the revision or checks a member's health. Archivers and standbys send such reads
 * all the time, with the placeholder key `\0` or `\0\0`.
 */
function isProbe({ key, rangeEnd, countOnly, keysOnly }: KeyFields): boolean {
  return (countOnly === true || keysOnly === true) && rangeEnd === '' && (key === '\0' || key === '\0\0')
}

function filterOrAll<T>(items: readonly T[], isPreferred: (item: T) => boolean): readonly T[] {
  return items.some(isPreferred) ? items.filter(isPreferred) : items
}

function pickWeighted<T>(items: readonly T[], weightOf: (item: T) => number): T | undefined {
  let left = Math.random() * items.reduce((sum, item) => sum + weightOf(item), 0)
  for (const item of items) {
    left -= weightOf(item)
    if (left < 0) return item
  }
  return items.at(-1)
}

/**
 * Lists a request's keys and ranges. Given the response, it lists only the operations that a transaction executed, and
 * the keys that an edit changed.
 */
export function keysOf(request: unknown, response: unknown): readonly KeyAccess[] {
  if (request === undefined) return []
  const fields = request as KeyFields
  const { key, rangeEnd = '', value } = fields
  if (key !== undefined) return [value === undefined ? { key, rangeEnd } : { key, valueBytes: value.length }]
  if (fields.success !== undefined) return txnKeys(request as TxnRequest, response as TxnResponseInit | undefined)
  if (fields.edit !== undefined) return editKeys(fields.edit, response as EditResponseInit | undefined)
  if (fields.prefix !== undefined) return [prefixRange(fields.prefix)]
  if (fields.perm !== undefined) return [{ key: fields.perm.key, rangeEnd: fields.perm.rangeEnd }]
  if (fields.leader !== undefined) return [{ key: fields.leader.key }]
  return fields.name !== undefined && fields.lease !== undefined ? [prefixRange(`${fields.name}/`)] : []
}

function prefixRange(prefix: string): KeyAccess {
  return { key: prefix, rangeEnd: prefixEnd(prefix) }
}

function txnKeys(txn: TxnRequest, response: TxnResponseInit | undefined): KeyAccess[] {
  const keys: KeyAccess[] = []
  addTxnKeys(txn, response, keys)
  return keys
}

/** Comparisons are listed only if nothing else shows what the transaction was about. */
function addTxnKeys(txn: TxnRequest, response: TxnResponseInit | undefined, keys: KeyAccess[]): void {
  const { compare, success, failure } = txn
  const ops: readonly RequestOp[] =
    response === undefined ? [...success, ...failure] : response.succeeded === true ? success : failure
  if (response === undefined || ops.length === 0)
    for (const { key, rangeEnd } of compare) keys.push({ op: 'compare', key, rangeEnd })
  for (let i = 0; i < ops.length; i++) {
    const op = ops[i]?.request
    if (op === undefined) continue
    if (op.case === 'requestPut') keys.push({ op: 'put', key: op.value.key, valueBytes: op.value.value.length })
    else if (op.case === 'requestTxn') {
      const result = response?.responses?.[i]?.response
      addTxnKeys(op.value, result?.case === 'responseTxn' ? result.value : undefined, keys)
    } else
      keys.push({ op: op.case === 'requestRange' ? 'range' : 'delete', key: op.value.key, rangeEnd: op.value.rangeEnd })
  }
}

function editKeys(edit: NonNullable<EditRequest['edit']>, response: EditResponseInit | undefined): KeyAccess[] {
  if (response !== undefined) {
    return (response.changes ?? [])
      .filter(({ action }) => action !== ChangeAction.SKIP)
      .map(({ key = '', action }) => ({ op: action === ChangeAction.DELETE ? 'delete' : 'put', key }))
  }
  if (edit.case === 'import') return edit.value.entries.map(({ key }) => ({ key }))
  const keys = edit.case === 'revert' ? [edit.value.key] : [edit.value.from, edit.value.to]
  return keys.map((key) => (edit.value.prefix ? prefixRange(key) : { key }))
}
