/**
 * A large KV response whose lists are read from the store while it is sent. A row is stored in the encoding of a KeyValue,
 * so a row from the storage engine, which has verified its checksum, is copied without being decoded.
 *
 *   | the fields before the list, in its first chunk | tag | length | row | ... | the remaining fields, in the last chunk |
 */
import { assert, throwToProcess } from '../../../base/assert.ts'
import { noBytes } from '../../../generated/runtime/codec.ts'
import type { KeyRow } from '../../../state/mvcc/types/requests.ts'
import { keyRowBytes, writeKeyRow } from '../../../state/mvcc/types/row.ts'
import type { RowPlan } from '../../../state/mvcc/types/row-plan.ts'
import type { Blocked, ChunkedResponse } from '../calls/service.ts'
import type { ClientRead } from './client-read.ts'
import {
  type KvResponse,
  layOutJson,
  layOutProtobuf,
  listItemsJson,
  type ProtobufLayout,
  writeField,
} from './response-layout.ts'
import { type BatchPosition, Transfer } from './transfer.ts'

interface Chunk {
  readonly buffer: Buffer
  /** The part of `buffer` that belongs to the list. */
  readonly items: Buffer
  readonly list: number
  readonly startsList: boolean
}

export class DeferredResponse<Response extends KvResponse> implements ChunkedResponse<Response['value']> {
  readonly bytes: number
  readonly summary: Response['value']
  readonly #response: Response
  readonly #protobuf: ProtobufLayout
  #json: readonly string[] | undefined
  readonly #transfer: Transfer<KeyRow, Chunk>
  readonly #read: ClientRead
  #prepared: Chunk | undefined

  /** @param response has a placeholder for each list of the plan */
  constructor(plan: RowPlan<KeyRow>, response: Response, read: ClientRead) {
    this.#response = response
    this.#protobuf = layOutProtobuf(response, plan.rows.lists)
    this.bytes = this.#protobuf.bytes
    this.summary = response.value
    this.#read = read
    this.#transfer = new Transfer(plan, read, (rows, bytes, position) => this.#encode(rows, bytes, position))
    plan.onBlockingCompaction = () => void this.#transfer.bufferRemainingChunks().catch(throwToProcess)
    if (plan.blocksCompaction) plan.onBlockingCompaction()
  }

  get blocks(): Blocked | undefined {
    return this.#transfer.blocks
  }

  async prepare(encoding?: 'json'): Promise<void> {
    if (!this.#transfer.isFinished) this.#prepared = await this.#transfer.next(encoding)
  }

  nextEncoded(): Buffer | undefined {
    return this.#takeChunk()?.buffer
  }

  nextJson(): string | undefined {
    const chunk = this.#takeChunk()
    if (chunk === undefined) return undefined
    this.#json ??= layOutJson(this.#response)
    const before = chunk.startsList ? this.#json[chunk.list] : ','
    return `${before}${listItemsJson(chunk.items)}${this.#transfer.isFinished ? this.#json.at(-1) : ''}`
  }

  close(): void {
    this.#prepared = undefined
    this.#transfer.close()
    this.#read.release()
  }

  #takeChunk(): Chunk | undefined {
    const chunk = this.#prepared
    this.#prepared = undefined
    return chunk
  }

  #encode(rows: readonly KeyRow[], bytes: number, { list, startsList, endsList }: BatchPosition): Chunk {
    const { between, tags } = this.#protobuf
    const before = startsList ? (between[list] as Buffer) : noBytes
    const after = endsList && list === tags.length - 1 ? (between[list + 1] as Buffer) : noBytes
    const buffer = Buffer.allocUnsafeSlow(before.length + bytes + after.length)
    let at = before.copy(buffer)
    for (const row of rows)
      at = writeKeyRow(buffer, writeField(buffer, at, tags[list] as number, keyRowBytes(row)), row)
    assert(at === before.length + bytes, 'a chunk of a list has its planned size', at, bytes)
    after.copy(buffer, at)
    return { buffer, items: buffer.subarray(before.length, at), list, startsList }
  }
}
