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
 * A key is deleted with its lease, so a crashed client cannot block the queue. A waiter keeps its place through a fault
 * of its member (`QueueWaiter`), and gives it up if its call fails (`QueueCleanup`).
 */
import { defined } from '../../../base/assert.ts'
import { prefixEnd } from '../../../base/bytes.ts'
import type { ResponseHeaderInit } from '../../../generated/etcdserverpb/header.ts'
import {
  type KvService,
  RangeRequest,
  type RangeRequestInit,
  type RequestOpInit,
  type ResponseOpInit,
  SortOrder,
  SortTarget,
  type TxnResponseInit,
} from '../../../generated/etcdserverpb/kv.ts'
import { LeaseGrantRequest, type LeaseService } from '../../../generated/etcdserverpb/lease.ts'
import type { KeyValueInit } from '../../../generated/mvccpb/kv.ts'
import { RequestError } from '../../../rules/errors.ts'
import type { WatchStream } from '../../../state/mvcc/watch/watch-stream.ts'
import { callHandler, keepIdentity } from '../calls/inner-call.ts'
import type { MemberPort } from '../calls/member-port.ts'
import type { CallContext, Handlers, Timers, UnaryCall } from '../calls/service.ts'
import { conditionalTxn, type KeyCondition } from './conditional-txn.ts'
import { QueueCleanup } from './queue-cleanup.ts'
import { hasUncertainOutcome, QueueWaiter } from './queue-waiter.ts'

/** TTL of the lease created for a client that provides none. This lease is never renewed. */
const defaultLeaseTtlSeconds = 60
const rememberedHoldersMax = 1024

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

export interface QueueRequest {
  readonly name: string
  readonly lease: bigint
  /** If undefined, a new key is empty, and an existing key keeps its value. */
  readonly value?: Buffer
}

export interface Acquired {
  readonly position: QueuePosition
  /** The headers of the responses that found the key in the queue, and at its head. */
  readonly joinHeader: ResponseHeaderInit | undefined
  readonly firstHeader: ResponseHeaderInit | undefined
}

interface EnqueueResult extends QueuePosition {
  /** As of this call's latest write of the key. */
  modRevision: number
  /** False if an earlier call, or an earlier attempt, has created the key. */
  readonly isNew: boolean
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
  readonly #timers: Timers
  readonly #cleanup: QueueCleanup
  readonly #waiters = new Set<QueueWaiter>()
  /**
   * The modification revisions at which this member has lately reported keys at the head of their queues. No cleanup is due
   * for them, so a holder that calls again needs no claim, and causes no new revision, as in etcd.
   */
  readonly #holders = new Set<number>()
  #open = true

  constructor(
    backend: MemberPort,
    timers: Timers,
    kv: Handlers<typeof KvService>,
    lease: Handlers<typeof LeaseService>,
  ) {
    this.#backend = backend
    this.#timers = timers
    this.#kv = kv
    this.#lease = lease
    this.#cleanup = new QueueCleanup(backend, kv, timers)
  }

  /** Pass false when the member is about to stop. That aborts all waits and rejects new ones. */
  setOpen(open: boolean): void {
    this.#open = open
    if (!open) this.interrupt()
  }

  stop(): void {
    this.setOpen(false)
    this.#cleanup.stop()
  }

  /** Aborts all waits, so that their clients can try another member. */
  interrupt(): void {
    for (const waiter of this.#waiters) waiter.abort('Stopped')
  }

  /** Returns the lease, or grants a new one if it is 0. */
  async ensureLease(lease: bigint, caller: CallContext): Promise<bigint> {
    if (lease !== 0n) return lease
    const request = LeaseGrantRequest.create({ ttl: defaultLeaseTtlSeconds })
    const { id } = await callHandler(this.#lease.leaseGrant, request, caller)
    return defined(id, 'a granted lease has an id')
  }

  /**
   * Joins the queue for the name, and waits until there is no older key.
   * @returns undefined if the key is gone, because its lease expired or was revoked
   * @throws RequestError, such as `Canceled` if the caller disconnects, or `Stopped` if the member stops
   */
  async acquire(request: QueueRequest, call: UnaryCall<never>): Promise<Acquired | undefined> {
    const waiter = new QueueWaiter(this.#timers)
    call.onCancel(() => waiter.abort('Canceled'))
    if (!this.#open) waiter.abort('Stopped')
    this.#waiters.add(waiter)
    try {
      const position = await this.#join(
        { ...request, lease: await this.ensureLease(request.lease, call) },
        call,
        waiter,
      )
      const { header, isOldest } = position
      const firstHeader = isOldest ? header : await this.#waitOrLeave(request.name, position, call, waiter)
      if (firstHeader === undefined) return undefined
      if (this.#holders.size >= rememberedHoldersMax) this.#holders.clear()
      this.#holders.add(position.modRevision)
      return { position, joinHeader: header, firstHeader }
    } finally {
      this.#waiters.delete(waiter)
    }
  }

  /** An attempt that timed out may have created the key, so the call goes on until it knows. */
  async #join(request: QueueRequest, call: CallContext, waiter: QueueWaiter): Promise<EnqueueResult> {
    const startMs = this.#timers.nowMs()
    const enqueue = (): Promise<EnqueueResult> => this.#enqueue(request, call)
    const joined = await enqueue().catch((error: unknown) => {
      if (call.canceled || !hasUncertainOutcome(error)) throw error
      return waiter.retry(call, enqueue)
    })
    if (!call.canceled) return joined
    const isLate = this.#timers.nowMs() - startMs > this.#backend.limits.electionTimeoutMs
    if (!joined.isOldest && !isLate) await this.#cleanup.remove(joined, call)
    // An existing key at the head of the queue stays, because an earlier call of the same client may hold the lock by it.
    else if (joined.isNew || !joined.isOldest) this.#cleanup.removeLater(joined, call)
    throw new RequestError('Canceled')
  }

  /** Creates this lease's key, or claims the existing one. */
  async #enqueue(request: QueueRequest, caller: CallContext): Promise<EnqueueResult> {
    const { name, lease, value } = request
    const key = `${queuePrefix(name)}${lease.toString(16)}`
    const put: RequestOpInit = { request: { case: 'requestPut', value: { key, value, lease } } }
    const own: RequestOpInit = { request: { case: 'requestRange', value: { key } } }
    const oldest: RequestOpInit = { request: { case: 'requestRange', value: oldestKeyRequest(name) } }
    const create = conditionalTxn({ key, createRevision: 0 }, [put, oldest], [own, oldest])
    const { succeeded, header, responses } = await callHandler(this.#kv.txn, create, caller, 'patient')
    const found = succeeded === true ? undefined : firstKv(responses?.[0])
    const revision = found?.createRevision ?? getRevision(header)
    const isOldest = firstKv(responses?.[1])?.createRevision === revision
    const modRevision = found?.modRevision ?? revision
    const result = { key, revision, modRevision, lease, isNew: found === undefined, isOldest, header }
    if (found === undefined) return result
    const keepsValue = value === undefined || value.equals(found.value ?? Buffer.alloc(0))
    if (keepsValue && this.#holders.has(modRevision)) return result
    return (await this.#claim(request, result, caller)) ?? this.#enqueue(request, caller)
  }

  /** Writes the key again, so that no other call's cleanup matches it. Returns undefined if the key has changed. */
  async #claim(
    { name, value }: Omit<QueueRequest, 'lease'>,
    found: EnqueueResult,
    caller: CallContext,
  ): Promise<EnqueueResult | undefined> {
    // A claim that comes late must not take the key from the client's next call.
    if (caller.canceled) throw new RequestError('Canceled')
    const { key, lease, revision, modRevision } = found
    const put: RequestOpInit = {
      request: { case: 'requestPut', value: { key, value, lease, ignoreValue: value === undefined } },
    }
    const oldest: RequestOpInit = { request: { case: 'requestRange', value: oldestKeyRequest(name) } }
    const claim = conditionalTxn({ key, modRevision }, [put, oldest], [])
    const { succeeded, header, responses } = await callHandler(this.#kv.txn, claim, caller, 'patient')
    if (succeeded !== true) return undefined
    return {
      ...found,
      modRevision: getRevision(header),
      isOldest: firstKv(responses?.[1])?.createRevision === revision,
    }
  }

  async #waitOrLeave(
    name: string,
    position: EnqueueResult,
    call: CallContext,
    waiter: QueueWaiter,
  ): Promise<ResponseHeaderInit | undefined> {
    try {
      const caller = keepIdentity(this.#backend.auth, call)
      return await waiter.retry(caller, () => this.#waitUntilFirst(name, position, caller, waiter))
    } catch (error) {
      await this.#cleanup.remove(position, call)
      throw error
    }
  }

  /** Returns the header of the read that found the key at the head of the queue, or undefined if the key is gone. */
  async #waitUntilFirst(
    name: string,
    position: EnqueueResult,
    caller: CallContext,
    waiter: QueueWaiter,
  ): Promise<ResponseHeaderInit | undefined> {
    for (;;) {
      const older = await waiter.run(() => this.#readPredecessor(name, position.revision, caller))
      const olderKey = older.kv?.key
      if (olderKey !== undefined) {
        const deleted = await this.#waitForDeletion([olderKey, position.key], older.revision + 1, waiter)
        if (deleted === olderKey) continue
      }
      // Check the caller's own key last. Otherwise the lock could be granted to a caller whose lease has expired.
      const own = await waiter.run(() => this.#read({ key: position.key }, caller))
      if (own.kv?.createRevision !== position.revision) return undefined
      if (olderKey !== undefined) continue
      const { modRevision = 0 } = own.kv
      if (modRevision === position.modRevision) return own.header
      // Another call with the same lease has claimed the key, and would delete it if it has failed.
      const claimed = await this.#claim({ name }, { ...position, modRevision }, caller)
      if (claimed === undefined) continue
      position.modRevision = claimed.modRevision
      return own.header
    }
  }

  txn(
    condition: KeyCondition,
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

  /**
   * Reads the key just before the caller's, which was created at `revision`. No older key can appear after that revision, so any
   * later state will do, and a local read saves a round trip: a key that is already deleted elsewhere only makes the caller wait
   * until this member applies the deletion. An earlier state may lack older keys, as at a replica that has not copied them yet.
   */
  async #readPredecessor(name: string, revision: number, caller: CallContext): Promise<KeyReadResult> {
    const prefix = queuePrefix(name)
    const order = { sortTarget: SortTarget.CREATE, sortOrder: SortOrder.DESCEND, limit: 1 }
    const bounds = { key: prefix, rangeEnd: prefixEnd(prefix), maxCreateRevision: revision - 1 }
    const local = await this.#read({ ...bounds, ...order, serializable: true }, caller)
    return local.revision >= revision ? local : this.#read({ ...bounds, ...order }, caller)
  }

  async #read(request: RangeRequestInit, caller: CallContext): Promise<KeyReadResult> {
    const { header, kvs } = await callHandler(this.#kv.range, RangeRequest.create(request), caller)
    return { revision: getRevision(header), header, kv: kvs?.[0] }
  }

  /**
   * Resolves with the first of the keys that is deleted at or after `revision`, or with undefined if compaction cancels
   * the watch first.
   */
  #waitForDeletion(keys: readonly string[], revision: number, waiter: QueueWaiter): Promise<string | undefined> {
    let watches: WatchStream | undefined
    const watch = (resolve: (key: string | undefined) => void, reject: (error: Error) => void): void => {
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
    }
    return waiter.run(() => new Promise(watch)).finally(() => watches?.close())
  }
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

function getRevision(header: ResponseHeaderInit | undefined): number {
  return defined(header?.revision, 'KV responses have a revision')
}
