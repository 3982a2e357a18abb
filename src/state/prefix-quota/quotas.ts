/**
 * The replicated quotas by key prefix. Each quota is one row, whose key is the prefix and whose value is a
 * `keelson.quota.QuotaRow`.
 *
 * This table holds no usage. The store counts the usage and enforces the size limits (`usage-tracker.ts`), and
 * each member enforces the write rate before it proposes a write.
 */
import { assert, defined } from '../../base/assert.ts'
import { type Quota, QuotaLimits, QuotaRow } from '../../generated/keelson/quota.ts'
import type { Engine, WriteOp } from '../../storage/engine/engine.ts'
import { keyWithoutPrefix, spaceKey, spaceRange } from '../../storage/engine/keyspace.ts'
import type { UsageCounter } from '../mvcc/prefix-quota/usage-tracker.ts'
import type { Store } from '../mvcc/store.ts'
import { mapOutcome, type Outcome } from '../mvcc/types/requests.ts'
import { quotasMax } from './quota-check.ts'

export interface QuotaChange {
  readonly revision: number
  readonly quota: Quota
  readonly previousLimits: QuotaLimits | undefined
}

/** Bounds the counters that are left behind when a member fails between preparing a quota and setting it. */
const preparedMax = 8

export class Quotas {
  readonly #store: Store
  readonly #quotas = new Map<string, { readonly limits: QuotaLimits; readonly counter: UsageCounter }>()
  /** The prefixes that this member counts ahead of their quota, oldest first. Not replicated. */
  readonly #prepared = new Map<string, { readonly counter: UsageCounter; readonly counted: Promise<void> }>()
  #ops: WriteOp[] = []

  constructor(store: Store) {
    this.#store = store
    store.state.usage.onAllowanceChange = (counter) => this.#save(counter)
  }

  get size(): number {
    return this.#quotas.size
  }

  limitsOf(prefix: string): QuotaLimits | undefined {
    return this.#quotas.get(prefix)?.limits
  }

  /** All quotas with their usage at the store's revision, sorted by prefix. */
  list(): Quota[] {
    const quotas = [...this.#quotas.values()].map(({ counter, limits }) => toQuota(counter, limits))
    return quotas.sort((a, b) => (a.prefix < b.prefix ? -1 : 1))
  }

  /**
   * Starts to count a prefix in the background, so that `set` does not hold up the entries after it. This changes no
   * replicated state: a member that restarts in between counts the keys in `set`, with the same result.
   */
  prepare(prefix: string): void {
    if (this.#quotas.has(prefix) || this.#prepared.has(prefix)) return
    const { usage } = this.#store.state
    const [oldest] = this.#prepared.values()
    if (oldest !== undefined && this.#prepared.size >= preparedMax) {
      this.#prepared.delete(oldest.counter.prefix)
      usage.untrack(oldest.counter)
    }
    const counter = usage.track(prefix)
    this.#prepared.set(prefix, { counter, counted: this.#store.countUsageInBackground(counter) })
  }

  /** Resolves once the count that `prepare` started has finished or stopped. Never rejects. */
  async waitUntilPrepared(prefix: string): Promise<void> {
    await this.#prepared.get(prefix)?.counted
  }

  /** Creates a quota or replaces its limits, which must be valid (`checkQuota`). */
  set(prefix: string, limits: QuotaLimits): Outcome<QuotaChange> {
    const previousLimits = this.limitsOf(prefix)
    if (previousLimits === undefined && this.size >= quotasMax) return { failed: 'TooManyQuotas' }
    this.#prepared.delete(prefix)
    const counter = this.#store.state.usage.track(prefix)
    return mapOutcome(this.#store.applyUsageCount(counter), () => {
      this.#enforce(counter, limits)
      // A script that keeps setting the same limit must not renew the allowance. Stored logs from before the allowance always reset it.
      if (limits.bytes !== previousLimits?.bytes || !this.#store.state.usage.hasAllowance)
        counter.allowanceUsedBytes = 0
      this.#save(counter)
      return { revision: this.#store.revision, quota: toQuota(counter, limits), previousLimits }
    })
  }

  remove(prefix: string): Outcome<{ readonly revision: number }> {
    const quota = this.#quotas.get(prefix)
    if (quota === undefined) return { failed: 'QuotaNotFound' }
    this.#quotas.delete(prefix)
    this.#store.state.usage.untrack(quota.counter)
    this.#ops.push({ key: spaceKey('quotas', prefix), value: undefined })
    return { ok: { revision: this.#store.revision } }
  }

  /** Returns the writes since the last call, to be stored in the same batch as the applied index. */
  takeOps(): WriteOp[] {
    const ops = this.#ops
    this.#ops = []
    return ops
  }

  /** Loads all quotas into an empty instance, and counts their usage. */
  async restore(engine: Pick<Engine, 'scan'>): Promise<void> {
    assert(this.size === 0, 'quotas are restored once', this.size)
    const { usage, yieldToLoop } = this.#store.state
    const restored: (readonly [UsageCounter, QuotaLimits])[] = []
    for await (const rows of engine.scan(spaceRange('quotas'))) {
      for (const { key, value } of rows) {
        const counter = usage.track(keyWithoutPrefix('quotas', key))
        counter.allowanceUsedBytes = QuotaRow.decode(value).allowanceUsedBytes
        restored.push([counter, QuotaLimits.decode(value)])
      }
    }
    // In reverse order, each prefix can reuse the counts of the prefixes nested in it.
    for (const [counter, limits] of restored.toReversed()) {
      for (const _ of usage.count(counter)) await yieldToLoop()
      this.#enforce(counter, limits)
    }
  }

  #save({ prefix, allowanceUsedBytes }: UsageCounter): void {
    const limits = defined(this.limitsOf(prefix), 'only a prefix with a quota has a row')
    this.#ops.push({ key: spaceKey('quotas', prefix), value: QuotaRow.encode({ ...limits, allowanceUsedBytes }) })
  }

  #enforce(counter: UsageCounter, limits: QuotaLimits): void {
    assert(counter.cursor === undefined, 'only a complete counter has limits', counter.prefix)
    counter.bytesMax = limits.bytes || Number.POSITIVE_INFINITY
    counter.keysMax = limits.keys || Number.POSITIVE_INFINITY
    this.#quotas.set(counter.prefix, { limits, counter })
  }
}

function toQuota({ prefix, committedBytes, committedKeys }: UsageCounter, limits: QuotaLimits): Quota {
  return { prefix, limits, usedBytes: committedBytes, usedKeys: committedKeys }
}
