/** Calls the etcd API through the JSON gateway, which omits 0, false and empty values. */
import { hexId } from '../../../../base/hex-id.ts'
import { openEnd, prefixEnd } from '../../../../base/key-range.ts'
import type { Bytes } from '../../../../operations/key-files/bytes.ts'
import type { Pair } from '../../../../operations/key-files/key-files.ts'
import { type Base64, type Int64, routes } from '../../messages.ts'
import { call, callOnce } from './requests.ts'

export interface WireKeyValue {
  readonly key: Base64
  readonly value?: Base64
  readonly create_revision?: Int64
  readonly mod_revision: Int64
  readonly version?: Int64
  readonly lease?: Int64
}
export interface KeyValue extends Pair {
  readonly createRevision: number
  readonly modRevision: number
  readonly version: number
  readonly lease: Int64 | undefined
}
/** A single key or a prefix. */
export interface Selection {
  readonly key: Bytes
  readonly prefix: boolean
}
export interface Lease {
  readonly ID: Int64
  /** -1 once the lease has expired or been revoked. */
  readonly TTL?: Int64
  readonly grantedTTL?: Int64
  readonly keys?: readonly Base64[]
}
interface RangeResponse {
  readonly header: { readonly revision: Int64 }
  readonly kvs?: readonly WireKeyValue[]
  readonly more?: boolean
  readonly count?: Int64
}

export function etcd<T>(path: string, request?: object, signal?: AbortSignal): Promise<T> {
  return call(routes.gateway + path, request, signal)
}

/** For a write that the browser must not resend, because that could undo another client's later write. */
export function etcdOnce<T>(path: string, request: object): Promise<T> {
  return callOnce(routes.gateway + path, request)
}

export function decodeBase64(field: Base64 | undefined): Bytes {
  return atob(field ?? '')
}

export function int64ToNumber(field: Int64 | undefined): number {
  return Number(field ?? 0)
}

/** Formats a lease ID as etcdctl does. */
export function formatLeaseId(id: Int64): string {
  return hexId(BigInt(id)).padStart(16, '0')
}

export function parseLeaseId(name: string): Int64 {
  if (!/^[0-9a-f]{1,16}$/i.test(name))
    throw new Error(`"${name}" is not a lease ID. Enter up to 16 hexadecimal digits.`)
  return BigInt.asIntN(64, BigInt(`0x${name}`)).toString()
}

export function decodeKeyValue(kv: WireKeyValue): KeyValue {
  return {
    key: decodeBase64(kv.key),
    value: decodeBase64(kv.value),
    createRevision: int64ToNumber(kv.create_revision),
    modRevision: int64ToNumber(kv.mod_revision),
    version: int64ToNumber(kv.version),
    lease: kv.lease,
    isLeased: kv.lease !== undefined,
  }
}

export function toKeyRange({ key, prefix }: Selection): { key: Base64; range_end?: Base64 } {
  return prefix ? { key: btoa(key || openEnd), range_end: btoa(prefixEnd(key)) } : { key: btoa(key) }
}

export async function range(selection: Selection, options: object = {}, signal?: AbortSignal) {
  const {
    header,
    kvs = [],
    more,
    count,
  } = await etcd<RangeResponse>('kv/range', { ...toKeyRange(selection), ...options }, signal)
  return { revision: int64ToNumber(header.revision), kvs: kvs.map(decodeKeyValue), more, count: int64ToNumber(count) }
}

/** Reads a selection in pages at a single revision, by default the current one. */
export async function* readPages(selection: Selection, revision: number | undefined): AsyncGenerator<KeyValue[]> {
  let page = await range(selection, { revision, limit: 500 })
  const next = { revision: revision ?? page.revision, limit: 500 }
  yield page.kvs
  while (page.more) {
    page = await range(selection, { ...next, key: btoa(`${page.kvs.at(-1)?.key}\0`) })
    yield page.kvs
  }
}

/** Resolves to false if the comparison fails. */
async function txn(request: object): Promise<boolean> {
  return (await etcdOnce<{ succeeded?: boolean }>('kv/txn', request)).succeeded === true
}

/** Writes the pair if the key's mod revision is `modRevision` (0 for a missing key). */
export function compareAndSet(pair: Pair & { lease: Int64 | undefined }, modRevision: number): Promise<boolean> {
  const key = btoa(pair.key)
  return txn({
    compare: [{ key, target: 'MOD', result: 'EQUAL', mod_revision: modRevision }],
    success: [{ request_put: { key, value: btoa(pair.value), lease: pair.lease } }],
  })
}

export async function hasLeaseEnded(id: Int64): Promise<boolean> {
  return int64ToNumber((await etcd<Lease>('lease/timetolive', { ID: id })).TTL) < 0
}

/** Deletes the selection, unless one of its keys was written after `revision`. */
export function deleteIfUnchanged(selection: Selection, revision: number): Promise<boolean> {
  return txn({
    compare: [{ ...toKeyRange(selection), target: 'MOD', result: 'LESS', mod_revision: revision + 1 }],
    success: [{ request_delete_range: toKeyRange(selection) }],
  })
}
