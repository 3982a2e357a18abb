/** Packs keys and values into a reusable buffer, which avoids allocating an object per key. */
import { RowReader } from '../types/row.ts'

const fullBytes = 256 * 1024
const fullKeys = 2048
/** Up to this length, a loop copies a key faster than a native call. */
const shortKeyBytes = 64

export class KeyValueBatch {
  count = 0
  /** The number of keys that are not deleted. */
  live = 0
  #used = 0
  #bytes = Buffer.alloc(2 * fullBytes)
  readonly #reader = new RowReader()
  readonly #ends = new Uint32Array(2 * fullKeys)
  readonly #revisions = new Float64Array(fullKeys)
  readonly #deleted = new Uint8Array(fullKeys)

  get isFull(): boolean {
    return this.count === fullKeys || this.#used >= fullBytes
  }

  /** Views of the batch's memory. `ends` holds the end offset of each key, followed by that of its value. */
  get content(): { readonly bytes: Buffer; readonly ends: Uint32Array } {
    return { bytes: this.#bytes.subarray(0, this.#used), ends: this.#ends.subarray(0, 2 * this.count) }
  }

  /** Appends a key and value. A batch that is not full accepts any size. */
  add(key: string, value: Uint8Array, modRevision: number, deleted: boolean): void {
    const keyAt = this.#used
    const valueAt = keyAt + key.length
    const bytes = this.#ensureCapacity(key.length + value.length)
    if (key.length > shortKeyBytes) bytes.write(key, keyAt, 'latin1')
    else for (let i = 0; i < key.length; i++) bytes[keyAt + i] = key.charCodeAt(i)
    bytes.set(value, valueAt)
    this.#recordItem(valueAt, value.length, modRevision, deleted)
  }

  /**
   * Like `add`, from the row of a put. Copies the whole row and compacts it in place, because each subarray would
   * allocate an object.
   */
  addRow(row: Buffer): void {
    this.#reader.locate(row)
    const { keyAt, keyLength, valueAt, valueLength, modRevision } = this.#reader
    const start = this.#used
    const bytes = this.#ensureCapacity(row.length)
    bytes.set(row, start)
    bytes.copyWithin(start, start + keyAt, start + keyAt + keyLength)
    bytes.copyWithin(start + keyLength, start + valueAt, start + valueAt + valueLength)
    this.#recordItem(start + keyLength, valueLength, modRevision, false)
  }

  #recordItem(valueAt: number, valueLength: number, modRevision: number, deleted: boolean): void {
    const at = this.count++
    this.#used = valueAt + valueLength
    this.#ends[2 * at] = valueAt
    this.#ends[2 * at + 1] = this.#used
    this.#revisions[at] = modRevision
    this.#deleted[at] = Number(deleted)
    if (!deleted) this.live++
  }

  /** The returned value is a view of the batch's buffer. */
  item(at: number): { key: string; value: Buffer; modRevision: number; deleted: boolean } {
    const valueAt = this.#ends[2 * at] as number
    return {
      key: this.#bytes.toString('latin1', at === 0 ? 0 : (this.#ends[2 * at - 1] as number), valueAt),
      value: this.#bytes.subarray(valueAt, this.#ends[2 * at + 1] as number),
      modRevision: this.#revisions[at] as number,
      deleted: this.#deleted[at] === 1,
    }
  }

  clear(): void {
    this.count = this.live = this.#used = 0
  }

  #ensureCapacity(bytes: number): Buffer {
    if (this.#used + bytes > this.#bytes.length) this.#bytes = Buffer.concat([this.#bytes], 2 * (this.#used + bytes))
    return this.#bytes
  }
}
