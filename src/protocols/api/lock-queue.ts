/**
 * A FIFO queue per name, shared by the Lock and Election services. It follows the concurrency recipes of etcd's
 * clients.
 *
 * Each client creates the key `name/<lease in hex>`. The oldest key is the holder, and every other client waits for the
 * key just before its own.
 *
 *   lock/1a  created at 5     holds the lock
 *   lock/2b  created at 7     waits until lock/1a is deleted
 *   lock/3c  created at 9     waits until lock/2b is deleted: each deletion wakes one waiter
 *
 * A key is deleted with its lease, so a crashed client cannot block the queue.
 */
import { defined } from '../../base/assert.ts'
import { prefixEnd } from '../../base/bytes.ts'
import { RequestError } from '../../base/errors.ts'
import type { ResponseHeaderInit } from '../../generated/etcdserverpb/header.ts'
import {
  CompareResult,
  CompareTarget,
  type KvService,
  RangeRequest,
  type RangeRequestInit,
  type RequestOpInit,
  type ResponseOpInit,
  SortOrder,
  SortTarget,
  TxnRequest,
  type TxnResponseInit,
} from '../../generated/etcdserverpb/kv.ts'
import { LeaseGrantRequest, type LeaseService } from '../../generated/etcdserverpb/lease.ts'
import type { KeyValueInit } from '../../generated/mvccpb/kv.ts'
import type { WatchStream } from '../../state/mvcc/watch-stream.ts'
import { callHandler, callHandlerDetached } from './inner-call.ts'
import type { MemberPort } from './member-port.ts'
import type { CallContext, Handlers, UnaryCall } from './service.ts'

/** TTL of the lease created for a client that provides none. This lease is never renewed. */
const defaultLeaseTtlSeconds = 60

/** The settings of a watch for all events of one key. */
export const watchDefaults = {
  rangeEnd: '',
  prevKv: false,
  fragment: false,
  progressNotify: false,
  noPut: false,
  noDelete: false,
}

export interface QueuePosition {
  readonly key: string
  /** The key's create revision. The key with the smallest one is the holder. */
  readonly revision: number
  readonly lease: bigint
}

export interface EnqueueResult {
  readonly position: QueuePosition
  /** The key's previous value, or undefined if this lease was not in the queue yet. */
  readonly previousValue: Uint8Array | undefined
  /** True if no key is older, so the caller is already the holder. */
  readonly isOldest: boolean
  readonly header: ResponseHeaderInit | undefined
}

/** The fields of a range response that this module uses. */
interface KeyReadResult {
  readonly revision: number
  readonly header: ResponseHeaderInit | undefined
  readonly kv: KeyValueInit | undefined
}

export class LockQueue {
  readonly #backend: MemberPort
  readonly #kv: Handlers<typeof KvService>
  readonly #lease: Handlers<typeof LeaseService>
  /** Functions that abort each pending wait. */
  readonly #waits = new Set<() => void>()
  #open = true

  constructor(backend: MemberPort, kv: Handlers<typeof KvService>, lease: Handlers<typeof LeaseService>) {
    this.#backend = backend
    this.#kv = kv
    this.#lease = lease
  }

  /** Pass false when the member is about to stop. That aborts all waits and rejects new ones. */
  setOpen(open: boolean): void {
    this.#open = open
    if (!open) this.interrupt()
  }

  /**
   * Aborts all waits so that their clients retry. Needed when the member's state is replaced, which invalidates the
   * watches.
   */
  interrupt(): void {
    for (const end of [...this.#waits]) end()
  }

  /** Returns the lease, or grants a new one if it is 0. */
  async ensureLease(lease: bigint, caller: CallContext): Promise<bigint> {
    if (lease !== 0n) return lease
    const request = LeaseGrantRequest.create({ ttl: defaultLeaseTtlSeconds })
    const { id } = await callHandler(this.#lease.leaseGrant, request, caller)
    return defined(id, 'a granted lease has an id')
  }

  /** Joins the queue for the name, or finds this lease's existing position. */
  async enqueue(name: string, lease: bigint, value: Buffer, caller: CallContext): Promise<EnqueueResult> {
    const key = `${queuePrefix(name)}${lease.toString(16)}`
    const put: RequestOpInit = { request: { case: 'requestPut', value: { key, value, lease } } }
    const own: RequestOpInit = { request: { case: 'requestRange', value: { key } } }
    const oldest: RequestOpInit = { request: { case: 'requestRange', value: oldestKeyRequest(name) } }
    const isNew = { key, createRevision: 0 }
    const { succeeded, header, responses } = await this.txn(isNew, [put, oldest], [own, oldest], caller)
    const found = succeeded === true ? undefined : firstKv(responses?.[0])
    const revision = found?.createRevision ?? getRevision(header)
    return {
      position: { key, revision, lease },
      previousValue: found?.value,
      isOldest: firstKv(responses?.[1])?.createRevision === revision,
      header,
    }
  }

  /**
   * Waits until there is no older key under the name.
   * @returns the header of the read that found the key at the head of the queue, or undefined if the key is gone
   * because its lease expired or was revoked
   * @throws RequestError `Canceled` if the caller disconnects, or `Stopped` if the member stops; in both cases the key
   * is deleted
   */
  async waitUntilFirst(
    name: string,
    position: QueuePosition,
    call: UnaryCall<never>,
  ): Promise<ResponseHeaderInit | undefined> {
    const wait: Wait = { end: undefined }
    call.onCancel(() => wait.end?.(new RequestError('Canceled')))
    try {
      for (;;) {
        const older = await this.#readPredecessor(name, position.revision, call)
        const olderKey = older.kv?.key
        if (olderKey !== undefined) {
          if (call.canceled) throw new RequestError('Canceled')
          const deleted = await this.#waitForDeletion([olderKey, position.key], older.revision + 1, wait)
          if (deleted === olderKey) continue
        }
        // Check the caller's own key last. Otherwise the lock could be granted to a caller whose lease has expired.
        const own = await this.#read({ key: position.key }, call)
        if (own.kv?.createRevision !== position.revision) return undefined
        if (olderKey === undefined) return own.header
      }
    } catch (error) {
      await this.leave(position, call)
      throw error
    }
  }

  /** Leaves the queue, even if the caller has disconnected. On failure, the key is deleted when its lease expires. */
  async leave({ key, revision }: QueuePosition, caller: CallContext): Promise<void> {
    const remove: RequestOpInit = { request: { case: 'requestDeleteRange', value: { key } } }
    try {
      await callHandlerDetached(this.#kv.txn, conditionalTxn({ key, createRevision: revision }, [remove], []), caller)
    } catch (error) {
      if (!(error instanceof RequestError)) throw error
    }
  }

  /** Runs a transaction conditional on the key's create revision, which is 0 for a missing key. */
  txn(
    condition: { readonly key: string; readonly createRevision: number },
    success: readonly RequestOpInit[],
    failure: readonly RequestOpInit[],
    caller: CallContext,
  ): Promise<TxnResponseInit> {
    return callHandler(this.#kv.txn, conditionalTxn(condition, success, failure), caller)
  }

  /** Reads the key at the head of the queue. */
  readOldest(name: string, caller: CallContext): Promise<KeyReadResult> {
    return this.#read(oldestKeyRequest(name), caller)
  }

  #readPredecessor(name: string, revision: number, caller: CallContext): Promise<KeyReadResult> {
    const prefix = queuePrefix(name)
    const order = { sortTarget: SortTarget.CREATE, sortOrder: SortOrder.DESCEND, limit: 1 }
    const bounds = { key: prefix, rangeEnd: prefixEnd(prefix), maxCreateRevision: revision - 1 }
    return this.#read({ ...bounds, ...order }, caller)
  }

  async #read(request: RangeRequestInit, caller: CallContext): Promise<KeyReadResult> {
    const { header, kvs } = await callHandler(this.#kv.range, RangeRequest.create(request), caller)
    return { revision: getRevision(header), header, kv: kvs?.[0] }
  }

  /**
   * Resolves with the first of the keys that is deleted at or after `revision`, or with undefined if compaction cancels
   * the watch first.
   */
  #waitForDeletion(keys: readonly string[], revision: number, wait: Wait): Promise<string | undefined> {
    let watches: WatchStream | undefined
    const stop = (): void => wait.end?.(new RequestError('Stopped'))
    const deleted = new Promise<string | undefined>((resolve, reject) => {
      wait.end = reject
      if (!this.#open) throw new RequestError('Stopped')
      watches = this.#backend.keys.openWatch({
        fail: reject,
        send: ({ canceled, events }) => {
          const deletion = events.find(({ type }) => type === 'delete')
          if (deletion !== undefined) resolve(deletion.kv.key)
          // Compaction cancelled the watch, so it may have missed a deletion.
          else if (canceled) resolve(undefined)
          return true
        },
      })
      const deletions = { ...watchDefaults, startRevision: revision, noPut: true }
      for (const [i, key] of keys.entries()) watches.create({ ...deletions, key, watchId: i + 1 })
      this.#waits.add(stop)
    })
    return deleted.finally(() => {
      wait.end = undefined
      this.#waits.delete(stop)
      watches?.close()
    })
  }
}

/** Lets other code abort a call's current wait. */
interface Wait {
  end: ((error: RequestError) => void) | undefined
}

export function queuePrefix(name: string): string {
  return `${name}/`
}

function oldestKeyRequest(name: string): RangeRequestInit {
  const prefix = queuePrefix(name)
  const order = { sortTarget: SortTarget.CREATE, sortOrder: SortOrder.ASCEND, limit: 1 }
  return { key: prefix, rangeEnd: prefixEnd(prefix), ...order }
}

function firstKv(op: ResponseOpInit | undefined): KeyValueInit | undefined {
  return op?.response?.case === 'responseRange' ? op.response.value.kvs?.[0] : undefined
}

function conditionalTxn(
  { key, createRevision }: { readonly key: string; readonly createRevision: number },
  success: readonly RequestOpInit[],
  failure: readonly RequestOpInit[],
): TxnRequest {
  const comparison = {
    key,
    target: CompareTarget.CREATE,
    result: CompareResult.EQUAL,
    targetUnion: { case: 'createRevision', value: createRevision },
  } as const
  return TxnRequest.create({ compare: [comparison], success, failure })
}

function getRevision(header: ResponseHeaderInit | undefined): number {
  return defined(header?.revision, 'KV responses have a revision')
}
