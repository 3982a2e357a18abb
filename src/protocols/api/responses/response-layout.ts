/**
 * Encodes everything in a KV response except its deferred lists, for which the response has placeholders. The sizes of
 * the lists are known, so each enclosing message gets its final length. Fields have the order of a whole encoding.
 */
import { assert, defined } from '../../../base/assert.ts'
import {
  DeleteRangeResponse,
  PutResponse,
  RangeResponse,
  type ResponseOpInit,
  TxnResponse,
} from '../../../generated/etcdserverpb/kv.ts'
import { KeyValue } from '../../../generated/mvccpb/kv.ts'
import { type Codec, eagerLists } from '../../../generated/runtime/codec.ts'
import { placeholderKv } from '../../../state/mvcc/types/key-value.ts'
import type { ListSize } from '../../../state/mvcc/types/row-plan.ts'
import { varintSize, writeVarint } from '../../../state/mvcc/types/varint.ts'

export type KvResponse = NonNullable<ResponseOpInit['response']>

/** The protobuf tags of each response in `ResponseOp`, and of the response's own list. */
const formats = {
  responseRange: { codec: RangeResponse, opTag: 0x0a, listTag: 0x12 },
  responsePut: { codec: PutResponse, opTag: 0x12, listTag: 0x12 },
  responseDeleteRange: { codec: DeleteRangeResponse, opTag: 0x1a, listTag: 0x1a },
  responseTxn: { codec: TxnResponse, opTag: 0x22, listTag: 0x1a },
} satisfies Record<KvResponse['case'], unknown>

interface Gap {
  readonly tag: number
  readonly length: number
}

type Part = Buffer | Gap

export interface ProtobufLayout {
  /** The size of the response with its lists. */
  readonly bytes: number
  /** The bytes before each list, and those after the last. */
  readonly between: readonly Buffer[]
  /** The tag that the key-values of each list need. */
  readonly tags: readonly number[]
}

export function layOutProtobuf(response: KvResponse, lists: readonly ListSize[]): ProtobufLayout {
  const parts = encodeParts(response, lists.values())
  const between: Buffer[] = []
  const tags: number[] = []
  const adjacent: Buffer[] = []
  for (const part of parts) {
    if ('tag' in part) {
      between.push(Buffer.concat(adjacent.splice(0)))
      tags.push(part.tag)
    } else adjacent.push(part)
  }
  assert(tags.length === lists.length, 'each deferred list has a placeholder', tags.length, lists.length)
  return { bytes: totalLength(parts), between: [...between, Buffer.concat(adjacent)], tags }
}

/** Returns the text before each list's items, and after the last. Keys and values are in base64, so none looks like a placeholder. */
export function layOutJson(response: KvResponse): readonly string[] {
  return JSON.stringify(codecOf(response).toJson(response.value, eagerLists)).split(keyValueJson(placeholderKv))
}

/** Converts encoded items of one list to JSON, without the brackets. */
export function listItemsJson(items: Buffer): string {
  const isDeletion = items[0] === formats.responseDeleteRange.listTag
  const kvs = isDeletion ? DeleteRangeResponse.decode(items).prevKvs : RangeResponse.decode(items).kvs
  return kvs.map(keyValueJson).join(',')
}

/** The size of a length-delimited field with a one-byte tag. */
export function fieldBytes(bytes: number): number {
  return 1 + varintSize(bytes) + bytes
}

/** The tags of `WatchResponse.events`, of an event's fields, and of `KeyValue.value`. */
export const eventTags = { event: 0x5a, type: 0x08, kv: 0x12, prevKv: 0x1a, value: 0x2a } as const

/** Writes a tag and a number or length. Returns the offset after them. */
export function writeField(into: Buffer, at: number, tag: number, varint: number): number {
  into[at] = tag
  return writeVarint(into, at + 1, varint)
}

function keyValueJson(kv: KeyValue): string {
  return JSON.stringify(KeyValue.toJson(kv, eagerLists))
}

function codecOf(response: KvResponse): Codec<unknown, unknown> {
  return formats[response.case].codec as Codec<unknown, unknown>
}

function encodeParts(response: KvResponse, lists: Iterator<ListSize, undefined>): readonly Part[] {
  const { listTag } = formats[response.case]
  const gap = (): Gap => ({
    tag: listTag,
    length: defined(lists.next().value, 'each placeholder has a list').encodedBytes,
  })
  if (response.case === 'responseTxn') {
    const { responses = [], ...before } = response.value
    const ops = responses.flatMap((op) => {
      const inner = defined(op.response, 'each operation has a response')
      return asField(listTag, asField(formats[inner.case].opTag, encodeParts(inner, lists)))
    })
    return [TxnResponse.encode(before), ...ops]
  }
  if (response.case === 'responseRange' && response.value.kvs?.[0] === placeholderKv) {
    const { header, more, count } = response.value
    return [RangeResponse.encode({ header }), gap(), RangeResponse.encode({ more, count })]
  }
  if (response.case === 'responseDeleteRange' && response.value.prevKvs?.[0] === placeholderKv)
    return [DeleteRangeResponse.encode({ ...response.value, prevKvs: [] }), gap()]
  if (response.case === 'responsePut' && response.value.prevKv === placeholderKv)
    return [PutResponse.encode({ header: response.value.header }), gap()]
  return [codecOf(response).encode(response.value)]
}

/** Prepends the tag and the total length. */
export function asField<P extends Part>(tag: number, parts: readonly P[]): readonly (P | Buffer)[] {
  const length = totalLength(parts)
  const prefix = Buffer.allocUnsafe(1 + varintSize(length))
  writeField(prefix, 0, tag, length)
  return [prefix, ...parts]
}

function totalLength(parts: readonly Part[]): number {
  return parts.reduce((sum, { length }) => sum + length, 0)
}
