/** The store's basic types: a key-value at one revision, and a change event. */

/** One revision of a key (proto: `mvccpb.KeyValue`). */
export interface KeyValue {
  /** Latin-1: one character per byte. */
  readonly key: string
  readonly createRevision: number
  readonly modRevision: number
  /** The number of writes since the key was created. 0 in a DELETE event. */
  readonly version: number
  /** May be a view of a larger buffer. Must not be modified. */
  readonly value: Buffer
  /** 0n if the key has no lease. */
  readonly lease: bigint
}

/**
 * A change to one key (proto: `mvccpb.Event`). For a delete, `kv` has only `key` and `modRevision`. `prevKv` is the
 * previous key-value, for watchers that requested it. It is undefined if the key was just created or the previous
 * revision is compacted.
 */
export interface Event {
  readonly type: 'put' | 'delete'
  readonly kv: KeyValue
  readonly prevKv: KeyValue | undefined
  /** Senders cache the encoded event here, to reuse it for other watchers. */
  sent?: unknown
}

export const emptyValue: Buffer = Buffer.alloc(0)

/** Takes the place of a list of key-values, or of a put's previous one, that has not been read. No key has its version. */
export const placeholderKv: KeyValue = {
  key: '',
  createRevision: 0,
  modRevision: 0,
  version: -1,
  value: emptyValue,
  lease: 0n,
}

/** Returns a copy that keeps no cache segment alive. */
export function detachKv({ key, createRevision, modRevision, version, value, lease }: KeyValue): KeyValue {
  const isSmallView = value.buffer.byteLength > 2 * value.length
  return { key, createRevision, modRevision, version, value: isSmallView ? Buffer.from(value) : value, lease }
}

/** Approximate wire size of the numeric fields and framing, excluding key and value. */
const overheadBytes = 48

/** The approximate wire size of a key-value. */
export function keyValueBytes({ key, value }: KeyValue): number {
  return key.length + value.length + overheadBytes
}

/** The memory that the values keep alive. A value is often a view of a cache segment, which counts in full. */
export function retainedValueBytes(kvs: Iterable<KeyValue>): number {
  const seen = new Set<ArrayBufferLike>()
  let previous: ArrayBufferLike | undefined
  let bytes = 0
  for (const { value } of kvs) {
    const { buffer } = value
    if (buffer === previous || seen.has(buffer)) continue
    previous = buffer
    seen.add(buffer)
    bytes += buffer.byteLength
  }
  return bytes
}
