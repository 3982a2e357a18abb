/**
 * Continuously mirrors the keys of one cluster to another.
 *
 * The keys are first copied at one revision. Each later revision is then applied as its own transaction, so readers of
 * the mirror see states that the source had. Other keys in the destination are left untouched.
 */

import type { RequestOpInit } from '../generated/etcdserverpb/kv.ts'
import { realClock, sleep } from '../platform/io/clock.ts'
import { retryAtWriteRate } from '../rules/write-rate.ts'
import { checkOptions, must, type OptionRules } from './arguments.ts'
import type { Namespace } from './namespace.ts'
import { op } from './txn.ts'

export interface MirrorOptions {
  /** Mirrors only keys with this prefix. Empty means all keys. */
  readonly prefix?: string | undefined
  /** Replaces `prefix` in the destination. Defaults to `prefix`. */
  readonly destinationPrefix?: string | undefined
  /** The first revision to mirror, skipping the initial copy. With 0 or 1, all keys are copied first. */
  readonly revision?: number | undefined
  /** Maximum operations per transaction, matching the destination's `--max-txn-ops`. Default 128. */
  readonly txnOpsMax?: number | undefined
  /** Called with the number of keys in the initial copy. */
  readonly onTotal?: ((keys: number) => void) | undefined
  /** Called with the number of keys written or deleted by each transaction. */
  readonly onMirrored?: ((keys: number) => void) | undefined
  /** Called when the initial copy is complete. */
  readonly onCopied?: (() => void) | undefined
  /** Stops mirroring without an error. */
  readonly signal?: AbortSignal | undefined
}

const mirrorRules: OptionRules<MirrorOptions> = {
  prefix: must.string,
  destinationPrefix: must.string,
  revision: must.integer,
  txnOpsMax: must.integer,
  onTotal: must.function,
  onMirrored: must.function,
  onCopied: must.function,
  signal: must.signal,
}

const txnOpsMaxDefault = 128
/** Maximum bytes of values per transaction. Servers reject requests larger than 1.5 MiB. */
const txnBytesMax = 512 * 1024

/**
 * Copies keys to another cluster, and then replays each revision there as one transaction. Runs until the signal aborts, and
 * waits for the destination's write rate quotas.
 * @throws any error from either cluster, or `WatchCanceled` if the mirror falls too far behind
 */
export async function mirror(source: Namespace, destination: Namespace, options: MirrorOptions = {}): Promise<void> {
  const { prefix = '', destinationPrefix = prefix, signal } = checkOptions('mirror', options, mirrorRules)
  const writer = new TxnBatcher(destination, options)
  const toDestinationKey = (key: Buffer): Buffer => {
    return Buffer.concat([Buffer.from(destinationPrefix), key.subarray(Buffer.byteLength(prefix))])
  }
  const firstRevision = options.revision ?? 0
  const copiedRevision =
    firstRevision > 1 ? firstRevision - 1 : await copyAll(source, prefix, toDestinationKey, writer, options)
  options.onCopied?.()
  const watch = source.watch(prefix, { prefix: true, startRevision: copiedRevision + 1, fragment: true, signal })
  for await (const { events } of watch) {
    let revision = 0
    for (const { kind, kv } of events) {
      if (kv.modRevision !== revision) await writer.flush()
      revision = kv.modRevision
      const key = toDestinationKey(kv.key)
      await writer.add(kind === 'put' ? op.put(key, kv.value) : op.delete(key), kv.value.length)
    }
    await writer.flush()
  }
}

/**
 * Copies the current keys.
 * @returns the revision at which they were read
 */
async function copyAll(
  source: Namespace,
  prefix: string,
  toDestinationKey: (key: Buffer) => Buffer,
  writer: TxnBatcher,
  { onTotal, signal }: MirrorOptions,
): Promise<number> {
  let revision = 0
  for await (const page of source.kv.pages(prefix, { signal })) {
    if (revision === 0) {
      revision = page.header.revision
      onTotal?.(page.count)
    }
    for (const kv of page.kvs) await writer.add(op.put(toDestinationKey(kv.key), kv.value), kv.value.length)
  }
  await writer.flush()
  return revision
}

/** Batches operations into transactions. */
class TxnBatcher {
  readonly #destination: Namespace
  readonly #options: MirrorOptions
  readonly #opsMax: number
  #ops: RequestOpInit[] = []
  #bytes = 0

  constructor(destination: Namespace, options: MirrorOptions) {
    this.#destination = destination
    this.#options = options
    this.#opsMax = options.txnOpsMax ?? txnOpsMaxDefault
  }

  async add(operation: RequestOpInit, bytes: number): Promise<void> {
    if (this.#ops.length === this.#opsMax || this.#bytes + bytes > txnBytesMax) await this.flush()
    this.#ops.push(operation)
    this.#bytes += bytes
  }

  async flush(): Promise<void> {
    const count = this.#ops.length
    if (count === 0) return
    const { signal } = this.#options
    await retryAtWriteRate(
      () => this.#destination.kv.txn({ success: this.#ops }, { signal }),
      (ms) => sleep(realClock, ms, signal),
    )
    this.#ops = []
    this.#bytes = 0
    this.#options.onMirrored?.(count)
  }
}
