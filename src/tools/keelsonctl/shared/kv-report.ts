/** Output formats for KV responses, standalone and inside a transaction. */
import { unreachable } from '../../../base/assert.ts'
import { keyBytes } from '../../../base/bytes.ts'
import {
  DeleteRangeResponse,
  PutResponse,
  RangeResponse,
  type ResponseOp,
  TxnResponse,
} from '../../../generated/etcdserverpb/kv.ts'
import type { KeyValue } from '../../../generated/mvccpb/kv.ts'
import { escapedHex } from '../../command-line/go-text.ts'
import { field, headerFields, kvFields } from './fields.ts'
import { type Json, omitZeroValues } from './json.ts'
import { headerJson, kvJson } from './messages.ts'
import type { OutputChunk, Report } from './session.ts'

export interface KvFormatOptions {
  readonly hex: boolean
  readonly valueOnly?: boolean
}

/** `inner` is true for a response inside a transaction. */
interface FieldsForm {
  readonly hex: boolean
  readonly inner: boolean
}

/** Formats a key-value as two lines, or only its value as one. */
export function formatKeyValue(kv: KeyValue, { hex, valueOnly = false }: KvFormatOptions): OutputChunk[] {
  const shown = (bytes: Buffer): OutputChunk => (hex ? escapedHex(bytes) : bytes)
  return [...(valueOnly ? [] : [shown(keyBytes(kv.key)), '\n']), shown(kv.value), '\n']
}

export function rangeReport(response: RangeResponse, form: KvFormatOptions): Report {
  return {
    simple: () => response.kvs.flatMap((kv) => formatKeyValue(kv, form)),
    json: () => rangeJson(response),
    fields: (hex) => rangeFields(response, { hex, inner: false }),
    protobuf: () => RangeResponse.encode(response),
  }
}

export function putReport(response: PutResponse, form: KvFormatOptions): Report {
  return {
    simple: () => putPieces(response, form),
    json: () => putJson(response),
    fields: (hex) => putFields(response, { hex, inner: false }),
    protobuf: () => PutResponse.encode(response),
  }
}

export function deleteReport(response: DeleteRangeResponse, form: KvFormatOptions): Report {
  return {
    simple: () => deletePieces(response, form),
    json: () => deleteJson(response),
    fields: (hex) => deleteFields(response, { hex, inner: false }),
    protobuf: () => DeleteRangeResponse.encode(response),
  }
}

export function txnReport(response: TxnResponse, form: KvFormatOptions): Report {
  return {
    simple: () => txnPieces(response, form),
    json: () => txnJson(response),
    fields: (hex) => txnFields(response, { hex, inner: false }),
    protobuf: () => TxnResponse.encode(response),
  }
}

function putPieces({ prevKv }: PutResponse, form: KvFormatOptions): OutputChunk[] {
  return ['OK\n', ...(prevKv === undefined ? [] : formatKeyValue(prevKv, form))]
}

function deletePieces({ deleted, prevKvs }: DeleteRangeResponse, form: KvFormatOptions): OutputChunk[] {
  return [`${deleted}\n`, ...prevKvs.flatMap((kv) => formatKeyValue(kv, form))]
}

function txnPieces({ succeeded, responses }: TxnResponse, form: KvFormatOptions): OutputChunk[] {
  return [succeeded ? 'SUCCESS\n' : 'FAILURE\n', ...responses.flatMap((op) => ['\n', ...opPieces(op, form)])]
}

function opPieces({ response }: ResponseOp, form: KvFormatOptions): OutputChunk[] {
  if (response === undefined) return []
  switch (response.case) {
    case 'responseRange':
      return response.value.kvs.flatMap((kv) => formatKeyValue(kv, form))
    case 'responsePut':
      return putPieces(response.value, form)
    case 'responseDeleteRange':
      return deletePieces(response.value, form)
    case 'responseTxn':
      return txnPieces(response.value, form)
    default:
      return unreachable(response)
  }
}

function rangeJson({ header, kvs, more, count }: RangeResponse): Json {
  return omitZeroValues({ header: headerJson(header), kvs: kvs.map(kvJson), more, count })
}

function putJson({ header, prevKv }: PutResponse): Json {
  return omitZeroValues({ header: headerJson(header), prev_kv: prevKv === undefined ? undefined : kvJson(prevKv) })
}

function deleteJson({ header, deleted, prevKvs }: DeleteRangeResponse): Json {
  return omitZeroValues({ header: headerJson(header), deleted, prev_kvs: prevKvs.map(kvJson) })
}

function txnJson({ header, succeeded, responses }: TxnResponse): Json {
  return omitZeroValues({
    header: headerJson(header),
    succeeded,
    responses: responses.map((op) => ({ Response: opJson(op) })),
  })
}

function opJson({ response }: ResponseOp): Json {
  if (response === undefined) return null
  switch (response.case) {
    case 'responseRange':
      return { response_range: rangeJson(response.value) }
    case 'responsePut':
      return { response_put: putJson(response.value) }
    case 'responseDeleteRange':
      return { response_delete_range: deleteJson(response.value) }
    case 'responseTxn':
      return { response_txn: txnJson(response.value) }
    default:
      return unreachable(response)
  }
}

function rangeFields({ header, kvs, more, count }: RangeResponse, form: FieldsForm): string {
  const pairs = kvs.map((kv) => kvFields(kv, form.hex)).join('')
  return headerFields(header, form.hex, form.inner) + pairs + field('More', more) + field('Count', count)
}

function putFields({ header, prevKv }: PutResponse, form: FieldsForm): string {
  return headerFields(header, form.hex, form.inner) + (prevKv === undefined ? '' : kvFields(prevKv, form.hex, 'Prev'))
}

function deleteFields({ header, deleted, prevKvs }: DeleteRangeResponse, form: FieldsForm): string {
  const pairs = prevKvs.map((kv) => kvFields(kv, form.hex, 'Prev')).join('')
  return headerFields(header, form.hex, form.inner) + field('Deleted', deleted) + pairs
}

function txnFields({ header, succeeded, responses }: TxnResponse, form: FieldsForm): string {
  return (
    headerFields(header, form.hex, form.inner) +
    field('Succeeded', succeeded) +
    responses.map((op) => opFields(op, form.hex)).join('')
  )
}

function opFields({ response }: ResponseOp, hex: boolean): string {
  if (response === undefined) return ''
  const form = { hex, inner: true }
  switch (response.case) {
    case 'responseRange':
      return rangeFields(response.value, form)
    case 'responsePut':
      return putFields(response.value, form)
    case 'responseDeleteRange':
      return deleteFields(response.value, form)
    case 'responseTxn':
      return txnFields(response.value, form)
    default:
      return unreachable(response)
  }
}
