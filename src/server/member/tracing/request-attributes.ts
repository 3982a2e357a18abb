/**
 * Span attributes for requests, using etcd's names. Values are never included, and keys only as `--trace-keys` allows.
 */
import { createHash } from 'node:crypto'
import { hexId } from '../../../base/bytes.ts'
import type { CompactionRequest } from '../../../generated/etcdserverpb/kv.ts'
import type { Attributes } from '../../../platform/telemetry/tracing.ts'
import type { PutRequest, RangeRequest, RequestOp, TxnRequest } from '../../../state/mvcc/types/requests.ts'

/** The values of `--trace-keys`. */
export type TraceKeys = 'off' | 'hash' | 'plain'

/**
 * Formats a key for a span, or returns undefined to omit it.
 *
 * `hash` is a prefix of the key's SHA-256, so `printf %s KEY | sha256sum` finds a key's traces. A keyed hash would
 * prevent confirming a guessed key, but all members and everyone who searches traces would have to share the secret.
 */
export type KeyFormatter = (key: string) => string | undefined

/**
 * The export queue is bounded by the number of spans, so the size of a span must be bounded too. The SDK's own limit
 * takes a substring, which would keep the whole key in memory.
 */
const plainKeyBytesMax = 512

export const keyFormatters: { readonly [K in TraceKeys]: KeyFormatter } = {
  off: () => undefined,
  hash: (key) => (key === '' ? '' : createHash('sha256').update(key, 'latin1').digest('hex').slice(0, 16)),
  // Keys are bytes held as latin1 strings, but OTLP strings are UTF-8.
  plain: (key) => Buffer.from(key.slice(0, plainKeyBytesMax), 'latin1').toString(),
}

export function putAttributes({ key }: Pick<PutRequest, 'key'>, formatKey: KeyFormatter): Attributes {
  return { key: formatKey(key) }
}

export function compactionAttributes({ physical, revision }: CompactionRequest): Attributes {
  return { is_physical: physical, rev: revision }
}

export function leaseAttributes({ id }: { readonly id: bigint }): Attributes {
  return { id: hexId(id) }
}

export function rangeAttributes(request: RangeRequest, formatKey: KeyFormatter): Attributes {
  const { revision, limit, countOnly, keysOnly } = request
  return { ...keyRangeAttributes(request, formatKey), rev: revision, limit, count_only: countOnly, keys_only: keysOnly }
}

export function txnAttributes(
  { compare, success, failure }: TxnRequest,
  readOnly: boolean,
  formatKey: KeyFormatter,
): Attributes {
  const first = success.find(({ request }) => request !== undefined)?.request
  return {
    compare_first_key: formatKey(firstKey(compare.map(({ key }) => key))),
    success_first_key: formatKey(firstKey(success.map(operationKey))),
    success_first_type: first && typeNames[first.case],
    compare_len: compare.length,
    success_len: success.length,
    failure_len: failure.length,
    read_only: readOnly,
  }
}

const typeNames = {
  requestPut: 'put',
  requestRange: 'range',
  requestDeleteRange: 'delete_range',
  requestTxn: 'txn',
} as const

export function keyRangeAttributes(
  { key, rangeEnd }: Pick<RangeRequest, 'key' | 'rangeEnd'>,
  formatKey: KeyFormatter,
): Attributes {
  return { range_begin: formatKey(key), range_end: formatKey(rangeEnd) }
}

/** Returns an empty key for an operation that has no key of its own. */
function operationKey({ request }: RequestOp): string {
  return request === undefined || request.case === 'requestTxn' ? '' : request.value.key
}

function firstKey(keys: readonly string[]): string {
  return keys.find((key) => key !== '') ?? ''
}
