/** A tenant that stays at its quota, and keeps trying to exceed it. */
import assert from 'node:assert/strict'
import type { Client } from '../../../src/client/index.ts'
import { hasReason } from '../../../src/rules/errors.ts'
import type { Archiver } from './archiver.ts'
import { currentRevision, type Site } from './site.ts'

const prefix = 'full/'
const keys = Array.from({ length: 20 }, (_, i) => `${prefix}data/${i}`)
/** All values together take two transactions of a revert, and the first exceeds the burst of `writeBytesPerSecond`. */
const valueBytes = 60_000
const writeBytesPerSecond = 256 * 1024
const growingKey = `${prefix}growing`
const keysMax = keys.length + 1

export class FullTenant {
  readonly #site: Site
  readonly #clients: readonly Client[]
  #growingBytes = 0

  private constructor(site: Site) {
    this.#site = site
    this.#clients = site.urls.map((url) => site.scope.use(site.credentials.connect('full', { endpoints: url })))
  }

  static async start(site: Site): Promise<FullTenant> {
    const tenant = new FullTenant(site)
    for (const key of keys) await tenant.#put(key, valueBytes)
    await tenant.#put(growingKey, 0)
    await tenant.#setLimits({})
    return tenant
  }

  /** Each member must reject a new key. If the members disagreed on a small update, so would their revisions and hashes. */
  async check(): Promise<void> {
    for (const client of this.#clients)
      assert.ok(!(await this.#put(`${prefix}extra`, 0, client)), 'a tenant has exceeded its limit of keys')
    await this.#put(growingKey, ++this.#growingBytes)
  }

  /** Sets a byte limit far below the usage. */
  limitBytes(): Promise<void> {
    return this.#setLimits({ bytes: valueBytes })
  }

  /** Above the byte limit, a small update must pass and a large one must not. */
  async useAllowance(): Promise<void> {
    const key = `${prefix}data/0`
    await this.#site.scope.until('a small update passes the byte limit', async () => {
      await this.limitBytes()
      return this.#put(key, valueBytes + 100)
    })
    assert.ok(!(await this.#put(key, 2 * valueBytes)), 'a tenant has exceeded its limit of bytes')
  }

  /** Deletes the keys by mistake, and restores them from the archive under a write rate. */
  async deleteAndRevert(archiver: Archiver): Promise<void> {
    const { scope, admin } = this.#site
    const read = async () => {
      const { kvs } = await scope.until("the tenant's keys are read", () => admin.kv.get(prefix, { prefix: true }))
      return kvs.map(({ key, value }) => `${key} ${value.length}`)
    }
    const before = await read()
    const revision = await currentRevision(this.#site)
    await scope.until("the tenant's keys are deleted", () => admin.kv.delete(prefix, { prefix: true }))
    await this.#setLimits({ writeBytesPerSecond })
    await archiver.waitFor(revision + 1)
    await archiver.revert(prefix, revision)
    assert.deepEqual(await read(), before, "the revert has not restored the tenant's keys")
  }

  async #setLimits(limits: { readonly bytes?: number; readonly writeBytesPerSecond?: number }): Promise<void> {
    const { scope, admin } = this.#site
    await scope.until("the tenant's quota is set", () => admin.quotas.set(prefix, { keys: keysMax, ...limits }))
  }

  /** Returns false if a size limit rejects the put, and retries after any other error. */
  async #put(key: string, bytes: number, client = this.#site.admin): Promise<boolean> {
    const outcome = await this.#site.scope.until(`${key} is written or rejected`, () =>
      client.kv.put(key, Buffer.alloc(bytes)).catch((error: unknown) => {
        if (hasReason(error, 'QuotaExceeded')) return 'rejected' as const
        throw error
      }),
    )
    return outcome !== 'rejected'
  }
}
