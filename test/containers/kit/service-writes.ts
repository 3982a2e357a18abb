/** Steady writes through a release's Service, and so through kube-proxy's rules and the pods' readiness. */
import assert from 'node:assert/strict'
import type { TestContext } from 'node:test'
import type { Client } from '../../../src/client/index.ts'
import { SteadyWrites } from '../../support/steady-writes.ts'
import { connect } from './release.ts'

const prefix = 'steady/'

export class ServiceWrites implements AsyncDisposable {
  readonly #t: TestContext
  readonly #client: Client
  readonly #writes: SteadyWrites<string>

  /** Half of the writes share one connection, as in a server. The others each open a new one, so they reach every pod of the Service. */
  constructor(t: TestContext, endpoint: string) {
    this.#t = t
    this.#client = connect(endpoint)
    const write = async (id: number): Promise<string> => {
      const key = `${prefix}${id}`
      await using fresh = id % 2 === 0 ? connect(endpoint) : undefined
      try {
        await (fresh ?? this.#client).kv.put(key, '')
      } catch (cause) {
        const connection = fresh === undefined ? 'the shared' : 'a new'
        throw new Error(`a put on ${connection} connection failed at ${new Date().toISOString()}`, { cause })
      }
      return key
    }
    this.#writes = new SteadyWrites({ writers: 4, gapMs: 200, write })
  }

  /** Asserts that no write fails during `change`, and that the cluster then has every acknowledged write. */
  async assertUndisturbedBy(what: string, change: () => Promise<unknown>): Promise<void> {
    const longestMs = await this.#writes.assertUndisturbedBy(change)
    const acknowledged = this.#writes.acknowledged.flat()
    const { kvs } = await this.#client.kv.get(prefix, { prefix: true })
    const stored = new Set(kvs.map(({ key }) => key.toString()))
    assert.deepEqual(
      acknowledged.filter((key) => !stored.has(key)),
      [],
    )
    this.#t.diagnostic(
      `${what}: the slowest write took ${Math.round(longestMs)} ms, ${acknowledged.length} writes so far`,
    )
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#writes.stop()
    await this.#client[Symbol.asyncDispose]()
  }
}
