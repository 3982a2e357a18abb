/**
 * The changes of one edit, and the ordinary transaction that applies them. The transaction compares the revision of
 * every key it changes, so it never overwrites anything that the preview did not show.
 */
import { createHash } from 'node:crypto'
import { Code } from '../../../base/errors.ts'
import { Compare, CompareTarget, RequestOp, TxnRequest } from '../../../generated/etcdserverpb/kv.ts'
import { ChangeAction, type KeyChangeInit } from '../../../generated/keelson/explorer.ts'
import { excerpt } from '../../../state/mvcc/explore/keyspace-reader.ts'
import { emptyValue, type KeyValue } from '../../../state/mvcc/types/key-value.ts'
import { failure } from '../calls/service.ts'

export type Content = Pick<KeyValue, 'value' | 'lease'>

export interface LeaseRules {
  readonly leaseExists: (id: bigint) => boolean
  /** If true, a key whose lease no longer exists is restored without a lease. Otherwise the key is skipped. */
  readonly dropEndedLeases: boolean
  /** If true, keys that `isHeld` are changed too. */
  readonly includeLeased: boolean
}

/**
 * True if a running client owns the key, such as a lock or a service's registration, so that a revert leaves it alone. A key's
 * lease is live, because the end of a lease deletes its keys. A key that had no lease at the old revision has gained it by the
 * change that is being reverted, and would expire unless it is restored.
 */
export function isHeld(now: Pick<Content, 'lease'> | undefined, old: Pick<Content, 'lease'> | undefined): boolean {
  return now !== undefined && now.lease !== 0n && old?.lease !== 0n
}

/** Limits the changes of an edit, because encoding its transaction and sending its preview block the event loop. */
const defaultChangesMax = 10_000
/** Reserved for the log entry's overhead around the transaction. */
const envelopeBytes = 256
/** The number of unchanged bytes that a preview shows before the first difference. */
const contextBytes = 24

export class EditPlan {
  readonly changes: KeyChangeInit[] = []
  unchanged = 0
  /** In a batched plan, the first key that did not fit. The caller must stop planning once this is not empty. */
  next = ''
  readonly #compare: Compare[] = []
  readonly #success: RequestOp[] = []
  readonly #hash = createHash('sha256')
  readonly #bytesMax: number
  readonly #changesMax: number
  readonly #batched: boolean
  #bytes = envelopeBytes

  /** A change that does not fit fails the plan, unless the plan is `batched`. */
  constructor(maxRequestBytes: number, { batched = false, changesMax = defaultChangesMax } = {}) {
    this.#changesMax = changesMax
    this.#bytesMax = maxRequestBytes
    this.#batched = batched
  }

  /**
   * Plans a write unless the key already has the wanted content. Call once per key. `now` is undefined if the key does
   * not exist, and `wanted` is undefined if the edit should delete the key.
   */
  writeIfChanged(key: string, now: KeyValue | undefined, wanted: Content | undefined): void {
    if (isSame(now, wanted)) this.unchanged++
    else this.write(key, now, wanted)
  }

  /** Like `writeIfChanged`, under the rules for leases. */
  restore(key: string, now: KeyValue | undefined, old: Content | undefined, rules: LeaseRules): void {
    if (isSame(now, old)) this.unchanged++
    else if (!rules.includeLeased && isHeld(now, old)) this.#skip(key, now, old, true)
    else if (old === undefined || old.lease === 0n || rules.leaseExists(old.lease)) this.write(key, now, old)
    else if (rules.dropEndedLeases) this.writeIfChanged(key, now, { value: old.value, lease: 0n })
    // A lock restored without its lease would be held forever.
    else this.#skip(key, now, old, false)
  }

  /** Like `writeIfChanged`, but writes even if nothing changes. */
  write(key: string, now: KeyValue | undefined, wanted: Content | undefined): void {
    const compare = Compare.create({
      key,
      target: CompareTarget.MOD,
      targetUnion: { case: 'modRevision', value: now?.modRevision ?? 0 },
    })
    const op = RequestOp.create({
      request:
        wanted === undefined
          ? { case: 'requestDeleteRange', value: { key } }
          : { case: 'requestPut', value: { key, value: wanted.value, lease: wanted.lease } },
    })
    const encoded = TxnRequest.encode({ compare: [compare], success: [op] })
    const put = now === undefined ? ChangeAction.CREATE : ChangeAction.UPDATE
    const action = wanted === undefined ? ChangeAction.DELETE : put
    if (!this.#add({ key, action, ...beforeAndAfter(now, wanted) }, encoded.length)) return
    this.#hash.update(encoded)
    this.#compare.push(compare)
    this.#success.push(op)
  }

  /** Reports a key that differs but is left unchanged. */
  #skip(key: string, now: KeyValue | undefined, wanted: Content | undefined, hasLiveLease: boolean): void {
    this.#add({ key, action: ChangeAction.SKIP, hasLiveLease, ...beforeAndAfter(now, wanted) }, key.length)
  }

  /** Identical transactions have the same digest on every member. */
  get digest(): string {
    return this.#hash.copy().digest('hex')
  }

  /** The approximate size of the transaction. */
  get bytes(): number {
    return this.#bytes
  }

  get txn(): TxnRequest {
    return { compare: this.#compare, success: this.#success, failure: [] }
  }

  /** Returns false if the change is left to the next batch. */
  #add(change: KeyChangeInit & { readonly key: string }, bytes: number): boolean {
    const isTooLarge = this.#bytes + bytes > this.#bytesMax
    if (!isTooLarge && this.changes.length < this.#changesMax) {
      this.#bytes += bytes
      this.changes.push(change)
      return true
    }
    if (this.#batched) {
      this.next = change.key
      return false
    }
    const limit = isTooLarge ? `${this.#bytesMax} bytes (--max-request-bytes)` : `${this.#changesMax} keys`
    throw failure(
      Code.InvalidArgument,
      `keelson: the edit is too large for one transaction, which is limited to ${limit}: split it by using longer prefixes or fewer keys`,
    )
  }
}

function isSame(a: Content | undefined, b: Content | undefined): boolean {
  return a === undefined || b === undefined ? a === b : a.lease === b.lease && a.value.equals(b.value)
}

/** Returns an offset shortly before the first difference, at the start of a UTF-8 character. */
function findExcerptOffset(before: Buffer, after: Buffer): number {
  const length = Math.min(before.length, after.length)
  let same = 0
  while (same < length && before[same] === after[same]) same++
  if (same <= 2 * contextBytes) return 0
  let offset = same - contextBytes
  for (let steps = 0; steps < 3 && before.readUInt8(offset) >> 6 === 0b10; steps++) offset--
  return offset
}

function beforeAndAfter(now: Content | undefined, wanted: Content | undefined): Omit<KeyChangeInit, 'key'> {
  const [before, after] = [now?.value ?? emptyValue, wanted?.value ?? emptyValue]
  const offset = before.equals(after) ? 0 : findExcerptOffset(before, after)
  return {
    before: excerpt(before.subarray(offset)),
    after: excerpt(after.subarray(offset)),
    beforeBytes: before.length,
    afterBytes: after.length,
    offset,
  }
}
