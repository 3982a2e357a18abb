/**
 * The changes of one edit, and the ordinary transaction that applies them. The transaction compares the revision of
 * every key it changes, so it never overwrites anything that the preview did not show.
 */
import { createHash } from 'node:crypto'
import { keyToBytes } from '../../base/bytes.ts'
import { Compare, CompareTarget, RequestOp, TxnRequest } from '../../generated/etcdserverpb/kv.ts'
import { ChangeAction, KeyChange, type KeyChangeInit } from '../../generated/keelson/explorer.ts'
import { Code } from '../../rules/errors.ts'
import { isLockKey } from '../../rules/lock-key.ts'
import { excerpt } from '../../state/mvcc/explore/keyspace-reader.ts'
import { emptyValue, type KeyValue } from '../../state/mvcc/types/key-value.ts'
import { batchChangesMax } from './model.ts'

type Content = Pick<KeyValue, 'value' | 'lease'>

interface RestoreRules {
  readonly leaseExists: (id: bigint) => boolean
  /** If true, a key whose lease no longer exists is restored without a lease. Otherwise the key is skipped. */
  readonly dropEndedLeases: boolean
  /** If true, keys that `isHeld` are changed too, and released locks are recreated. */
  readonly includeLeased: boolean
  /** If true, a key that `isLaterWrite` is skipped. */
  readonly keepLaterWrites?: boolean
}

/** What the history says about the current state of a key that is restored. */
type KeyPast = Pick<KeyChangeInit, 'isLaterWrite' | 'isMoved'>

/** The change of one key, with its part of a transaction. */
export interface KeyWrite {
  readonly change: KeyChange
  readonly compare: Compare
  readonly op: RequestOp
}

/**
 * True if a running client owns the key, such as a lock or a service's registration, so that a revert leaves it alone. A key's
 * lease is live, because the end of a lease deletes its keys. A key that had no lease at the old revision has gained it by the
 * change that is being reverted, and would expire unless it is restored.
 */
function isHeld(now: Pick<Content, 'lease'> | undefined, old: Pick<Content, 'lease'> | undefined): boolean {
  return now !== undefined && now.lease !== 0n && old?.lease !== 0n
}

/** Reserved for the log entry's overhead around the transaction. */
const envelopeBytes = 256
/** The number of unchanged bytes that a preview shows before the first difference. */
const contextBytes = 24

/** Why a key is skipped. If no field is set, its old lease no longer exists. */
type SkipReason = Pick<KeyChangeInit, 'hasLiveLease' | 'isReleasedLock' | 'isLaterWrite'>

export class EditPlan {
  readonly changes: KeyChange[] = []
  /** The changes that are not skipped. */
  readonly writes: KeyWrite[] = []
  unchanged = 0
  /** In a batched plan, the first key that did not fit. The caller must stop planning once this is not empty. */
  next = ''
  readonly #hash = createHash('sha256')
  readonly #bytesMax: number
  readonly #changesMax: number
  readonly #batched: boolean
  #bytes = envelopeBytes
  /** Formats a key for an error message. */
  readonly showKey: (key: string) => string

  /** A change that does not fit fails the plan, unless the plan is `batched` and a later batch can hold the change. */
  constructor(maxRequestBytes: number, { batched = false, changesMax = batchChangesMax, namespaceBytes = 0 } = {}) {
    this.showKey = (key) => JSON.stringify(keyToBytes(key.slice(namespaceBytes, namespaceBytes + 200)).toString())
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
    else this.#add(key, [createWrite(key, now, wanted)])
  }

  /**
   * Like `writeIfChanged`, under the rules for later writes and leases.
   *
   * The deleted key of a lock or an election is not recreated. Its former owner does not know of the new key and would never delete
   * it, so every other client would wait for as long as that owner renews its lease, and forever if the key has no lease.
   */
  restore(
    key: string,
    now: KeyValue | undefined,
    old: Content | undefined,
    rules: RestoreRules,
    past: KeyPast = {},
  ): void {
    const hasEndedLease = old !== undefined && old.lease !== 0n && !rules.leaseExists(old.lease)
    const isReleasedLock = now === undefined && old !== undefined && isLockKey(key, old.lease)
    const wanted = hasEndedLease && rules.dropEndedLeases ? { value: old.value, lease: 0n } : old
    if (isSame(now, wanted)) this.unchanged++
    else if (rules.keepLaterWrites && past.isLaterWrite) this.#skip(key, now, old, { isLaterWrite: true })
    else if (!rules.includeLeased && isHeld(now, old)) this.#skip(key, now, old, { hasLiveLease: true })
    else if (hasEndedLease && !rules.dropEndedLeases) this.#skip(key, now, old, {})
    else if (!rules.includeLeased && isReleasedLock)
      this.#skip(key, now, old, { isReleasedLock, hasLiveLease: !hasEndedLease })
    else this.#add(key, [createWrite(key, now, wanted, now && past)])
  }

  /** Plans a copy of `source` to `targetKey`. A batch ends at the source's key. */
  copy(source: KeyValue, targetKey: string, target: KeyValue | undefined, hasEndedLease: boolean): void {
    if (isSame(target, source)) this.unchanged++
    else if (hasEndedLease) this.#add(source.key, [createSkip(targetKey, target, source, {})])
    else this.#add(source.key, [createWrite(targetKey, target, source)])
  }

  /**
   * Like `copy`, and deletes the source in the same transaction. The target is written even if it already has this value, so
   * that the transaction compares its revision. Otherwise a concurrent change to the target could lose the value.
   */
  rename(source: KeyValue, targetKey: string, target: KeyValue | undefined): void {
    this.#add(source.key, [createWrite(targetKey, target, source), createWrite(source.key, source, undefined)])
  }

  /** Reports a key that differs but is left unchanged. */
  #skip(key: string, now: KeyValue | undefined, wanted: Content | undefined, reason: SkipReason): void {
    this.#add(key, [createSkip(key, now, wanted, reason)])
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
    return toTxn(this.writes)
  }

  /** Adds all of the steps for `key`, or leaves all of them to the next batch. */
  #add(key: string, steps: readonly (KeyWrite | KeyChange)[]): void {
    const writes = steps.filter((step) => 'op' in step)
    const encoded = writes.map((write) => TxnRequest.encode(toTxn([write])))
    const bytes = encoded.reduce((sum, { length }) => sum + length, writes.length === 0 ? key.length : 0)
    const isTooLarge = this.#bytes + bytes > this.#bytesMax
    if (!isTooLarge && this.changes.length + steps.length <= this.#changesMax) {
      this.#bytes += bytes
      this.changes.push(...steps.map((step) => ('op' in step ? step.change : step)))
      this.writes.push(...writes)
      for (const part of encoded) this.#hash.update(part)
      return
    }
    const sizeLimit = `${this.#bytesMax} bytes (--max-request-bytes)`
    if (this.changes.length === 0) {
      throw invalid(
        `the value of ${this.showKey(key)} is too large for a transaction: it needs ${this.#bytes + bytes} bytes, and the limit is ${sizeLimit}. Write this key with a plain put, which needs less, or raise the limit on the members`,
      )
    }
    if (!this.#batched) {
      const limit = isTooLarge ? sizeLimit : `${this.#changesMax} keys`
      throw invalid(
        `the edit is too large for one transaction, which is limited to ${limit}: split it by using longer prefixes or fewer keys`,
      )
    }
    this.next = key
  }
}

/** The status of a call whose edit cannot be planned. */
export function invalid(text: string): { readonly code: Code; readonly message: string } {
  return { code: Code.InvalidArgument, message: `keelson: ${text}` }
}

export function toTxn(writes: readonly KeyWrite[]): TxnRequest {
  return { compare: writes.map(({ compare }) => compare), success: writes.map(({ op }) => op), failure: [] }
}

function createSkip(
  key: string,
  now: KeyValue | undefined,
  wanted: Content | undefined,
  reason: SkipReason,
): KeyChange {
  return KeyChange.create({ key, action: ChangeAction.SKIP, ...reason, ...beforeAndAfter(now, wanted) })
}

function createWrite(key: string, now: KeyValue | undefined, wanted: Content | undefined, past?: KeyPast): KeyWrite {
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
  const put = now === undefined ? ChangeAction.CREATE : ChangeAction.UPDATE
  const action = wanted === undefined ? ChangeAction.DELETE : put
  return { change: KeyChange.create({ key, action, ...past, ...beforeAndAfter(now, wanted) }), compare, op }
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
  const before = now?.value ?? emptyValue
  const after = wanted?.value ?? emptyValue
  const offset = before.equals(after) ? 0 : findExcerptOffset(before, after)
  return {
    before: excerpt(before.subarray(offset)),
    after: excerpt(after.subarray(offset)),
    beforeBytes: before.length,
    afterBytes: after.length,
    offset,
    beforeLease: now?.lease,
    afterLease: wanted?.lease,
  }
}
