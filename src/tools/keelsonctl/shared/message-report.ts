/** A report that prints a sentence in the simple format, and the response message in other formats. */
import type { ResponseHeader } from '../../../generated/etcdserverpb/header.ts'
import type { MethodDefinition, RequestInitOf, ResponseOf } from '../../../generated/runtime/service.ts'
import { escapeForTerminal } from '../../../platform/command-line/go-text.ts'
import { headerFields } from './fields.ts'
import { type Json, omitZeroValues } from './json.ts'
import { headerJson } from './messages.ts'
import type { OutputChunk, Report, Session } from './session.ts'

type ResponseWithHeader<M extends MethodDefinition> = ResponseOf<M> & { readonly header: ResponseHeader | undefined }

/** @param more JSON fields in addition to the header */
export function messageReport<M extends MethodDefinition>(
  method: M,
  response: ResponseWithHeader<M>,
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

/** Sends a request whose response has only a header, and prints `sentence` or that header. */
export async function callAndPrint<M extends MethodDefinition>(
  session: Session,
  method: M,
  request: RequestInitOf<M>,
  sentence: string,
): Promise<void> {
  const response = (await session.call(method, request)) as ResponseWithHeader<M>
  await session.print(messageReport(method, response, [`${escapeForTerminal(sentence)}\n`]))
}
