/** A report that prints a sentence in the simple format, and the response message in other formats. */
import type { ResponseHeader } from '../../../generated/etcdserverpb/header.ts'
import type { MethodDefinition, ResponseOf } from '../../../generated/runtime/service.ts'
import { headerFields } from './fields.ts'
import { type Json, omitZeroValues } from './json.ts'
import { headerJson } from './messages.ts'
import type { OutputChunk, Report } from './session.ts'

/** @param more JSON fields in addition to the header */
export function messageReport<M extends MethodDefinition>(
  method: M,
  response: ResponseOf<M> & { readonly header: ResponseHeader | undefined },
  sentence: readonly OutputChunk[],
  more: { readonly [name: string]: Json } = {},
): Report {
  return {
    simple: () => sentence,
    fields: (hex) => headerFields(response.header, hex),
    json: () => omitZeroValues({ header: headerJson(response.header), ...more }),
    protobuf: () => method.response.encode(response),
  }
}
