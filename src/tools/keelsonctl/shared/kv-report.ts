/** Output formats for KV responses, standalone and inside a transaction. */
import { keyToBytes } from '../../../base/bytes.ts'
import {
  DeleteRangeResponse,
  PutResponse,
  RangeResponse,
  type ResponseOp,
  TxnResponse,
} from '../../../generated/etcdserverpb/kv.ts'
import type { KeyValue } from '../../../generated/mvccpb/kv.ts'
import { escapedHex } from '../../../platform/command-line/go-text.ts'
import { field, headerFields, kvFields } from './fields.ts'
import { omitZeroValues } from './json.ts'
import { headerJson, kvJson } from './messages.ts'
import type { OutputChunk, Report } from './session.ts'

export interface KvFormatOptions {
  readonly hex: boolean
  readonly valueOnly?: boolean
}

/** A transaction prints each of its responses with `isNested`, which includes the revision even if it is 0. */
interface KvReport extends Report {
  readonly fields: (hex: boolean, isNested?: boolean) => string
}

/** Formats a key-value as two lines, or only its value as one. */
export function formatKeyValue(kv: KeyValue, { hex, valueOnly = false }: KvFormatOptions): OutputChunk[] {
  const shown = (bytes: Buffer): OutputChunk => (hex ? escapedHex(bytes) : bytes)
  return [...(valueOnly ? [] : [shown(keyToBytes(kv.key)), '\n']), shown(kv.value), '\n']
}

export function rangeReport(response: RangeResponse, options: KvFormatOptions): KvReport {
  const { header, kvs, more, count } = response
  return {
    simple: () => kvs.flatMap((kv) => formatKeyValue(kv, options)),
    json: () => omitZeroValues({ header: headerJson(header), kvs: kvs.map(kvJson), more, count }),
    fields: (hex, isNested) => {
      const pairs = kvs.map((kv) => kvFields(kv, hex)).join('')
      return headerFields(header, hex, isNested) + pairs + field('More', more) + field('Count', count)
    },
    protobuf: () => RangeResponse.encode(response),
  }
}

export function putReport(response: PutResponse, options: KvFormatOptions): KvReport {
  const { header, prevKv } = response
  return {
    simple: () => ['OK\n', ...(prevKv === undefined ? [] : formatKeyValue(prevKv, options))],
    json: () => omitZeroValues({ header: headerJson(header), prev_kv: prevKv && kvJson(prevKv) }),
    fields: (hex, isNested) => headerFields(header, hex, isNested) + (prevKv ? kvFields(prevKv, hex, 'Prev') : ''),
    protobuf: () => PutResponse.encode(response),
  }
}

export function deleteReport(response: DeleteRangeResponse, options: KvFormatOptions): KvReport {
  const { header, deleted, prevKvs } = response
  return {
    simple: () => [`${deleted}\n`, ...prevKvs.flatMap((kv) => formatKeyValue(kv, options))],
    json: () => omitZeroValues({ header: headerJson(header), deleted, prev_kvs: prevKvs.map(kvJson) }),
    fields: (hex, isNested) => {
      const pairs = prevKvs.map((kv) => kvFields(kv, hex, 'Prev')).join('')
      return headerFields(header, hex, isNested) + field('Deleted', deleted) + pairs
    },
    protobuf: () => DeleteRangeResponse.encode(response),
  }
}

export function txnReport(response: TxnResponse, options: KvFormatOptions): KvReport {
  const { header, succeeded } = response
  const ops = response.responses.map((op) => operationReport(op, options))
  return {
    simple: () => [succeeded ? 'SUCCESS\n' : 'FAILURE\n', ...ops.flatMap((op) => ['\n', ...(op?.simple() ?? [])])],
    json: () => {
      const responses = ops.map((op) => ({ Response: op === undefined ? null : { [op.jsonName]: op.json() } }))
      return omitZeroValues({ header: headerJson(header), succeeded, responses })
    },
    fields: (hex, isNested) => {
      const nested = ops.map((op) => op?.fields(hex, true) ?? '').join('')
      return headerFields(header, hex, isNested) + field('Succeeded', succeeded) + nested
    },
    protobuf: () => TxnResponse.encode(response),
  }
}

function operationReport(
  { response }: ResponseOp,
  options: KvFormatOptions,
): (KvReport & { readonly jsonName: string }) | undefined {
  switch (response?.case) {
    case 'responseRange':
      return { jsonName: 'response_range', ...rangeReport(response.value, options) }
    case 'responsePut':
      return { jsonName: 'response_put', ...putReport(response.value, options) }
    case 'responseDeleteRange':
      return { jsonName: 'response_delete_range', ...deleteReport(response.value, options) }
    case 'responseTxn':
      return { jsonName: 'response_txn', ...txnReport(response.value, options) }
    case undefined:
      return undefined
  }
}
