/**
 * Light reads and writes through all members of Keelson or etcd, with every response checked against the acknowledged
 * writes. A request may fail, but a response must be right.
 *
 * A value consists of its write's ID and of bytes derived from that ID and the key. It can therefore be checked even if
 * its write was never acknowledged.
 */
import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { setTimeout as pause } from 'node:timers/promises'
import { defined } from '../../../src/base/assert.ts'
import type { WatchResponse } from '../../../src/generated/etcdserverpb/watch.ts'
import type { KeyValue } from '../../../src/generated/mvccpb/kv.ts'
import { methods, StreamReader, TestClient } from '../client.ts'
import type { TestCluster } from '../cluster.ts'
import { withDeadline } from '../deadline.ts'
import { eventually } from '../eventually.ts'
import { SteadyWrites } from '../steady-writes.ts'

const range = { key: 'checked/', rangeEnd: 'checked0' }
const valueBytes = 1000
const keysPerTransaction = 100
const writesInFlight = 10
const reconnectMs = 150
const patient = { deadlineMs: 20_000 }
/** etcd does not respond to a write that a leader change has dropped. */
const hasty = { deadlineMs: 2000 }

interface Write {
  readonly id: number
  readonly revision: number
}

function makeValue(key: string, id: number): Buffer {
  const value = createHash('shake128', { outputLength: valueBytes }).update(`${key} ${id}`).digest()
  value.writeUInt32BE(id)
  return value
}

export class CheckedLoad implements AsyncDisposable {
  /** The wrong responses so far. */
  readonly violations: { readonly endpoint: string; readonly what: string }[] = []
  readonly #endpoints: readonly string[]
  readonly #keys: readonly string[]
  readonly #acknowledged: ReadonlyMap<string, Write[]>
  readonly #clients = new Map<string, TestClient>()
  #steady: SteadyWrites<void> | undefined
  #nextId = 0
  #revision = 0
  #compactedRevision = 0

  constructor(endpoints: readonly string[], keyCount = 200) {
    this.#endpoints = endpoints
    this.#keys = Array.from({ length: keyCount }, (_, i) => `${range.key}${i}`)
    this.#acknowledged = new Map(this.#keys.map((key) => [key, []]))
  }

  /** The highest acknowledged revision. */
  get revision(): number {
    return this.#revision
  }

  /** Creates the keys, and then reads and overwrites them until disposal. */
  async start(): Promise<void> {
    for (let i = 0; i < this.#keys.length; i += keysPerTransaction) {
      await eventually('the keys are created', () => this.#put(this.#keys.slice(i, i + keysPerTransaction), patient))
    }
    this.#steady = new SteadyWrites({ writers: 2, gapMs: 150, write: (turn) => this.#writeAndRead(turn) })
  }

  /** Returns once `count` additional writes have been acknowledged. */
  async write(count: number): Promise<void> {
    const write = () => eventually('a write is acknowledged', () => this.#put([this.#keyAt(this.#nextId)], hasty))
    for (let left = count; left > 0; left -= writesInFlight) {
      await Promise.all(Array.from({ length: Math.min(left, writesInFlight) }, write))
    }
  }

  async compact(endpoint: string): Promise<void> {
    const revision = this.#revision
    this.#compactedRevision = revision
    await this.withClient(endpoint, (client) => client.call(methods.compact, { revision }))
  }

  /** Reads all keys and their history from one member, and records any violation. Rejects if a request fails. */
  async readEverything(endpoint: string): Promise<void> {
    await this.#read(endpoint, range, this.#keys)
    await this.withClient(endpoint, (client) => this.#replayHistory(endpoint, client))
  }

  /** Asserts that the running members accept writes and have all data, and that no response has been wrong. */
  async assertIntact(cluster: TestCluster): Promise<void> {
    await this.write(10)
    for (const { name, endpoint } of cluster.running) {
      await eventually(`${name} serves all data`, () => this.readEverything(endpoint).then(() => true))
    }
    assert.deepEqual(this.violations, [])
    await cluster.assertConsistent()
  }

  /** Reconnects after a failure, which avoids gRPC's back-off. */
  async withClient<T>(endpoint: string, use: (client: TestClient) => Promise<T>): Promise<T> {
    const client = this.#clients.get(endpoint) ?? new TestClient(endpoint)
    this.#clients.set(endpoint, client)
    try {
      return await use(client)
    } catch (error) {
      // Retries against a member that is down would otherwise take the CPU from its start.
      await pause(reconnectMs)
      if (this.#clients.get(endpoint) === client) this.#clients.delete(endpoint)
      client[Symbol.dispose]()
      throw error
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#steady?.stop()
    for (const client of this.#clients.values()) client[Symbol.dispose]()
  }

  /** Scatters consecutive turns over the keys. */
  #keyAt(turn: number): string {
    return defined(this.#keys[(turn * 7919) % this.#keys.length], 'there is a key')
  }

  #endpointAt(turn: number): string {
    return defined(this.#endpoints[turn % this.#endpoints.length], 'there is an endpoint')
  }

  async #writeAndRead(turn: number): Promise<void> {
    const key = this.#keyAt(turn)
    await this.#put([this.#keyAt(this.#nextId)], hasty)
    await this.#read(this.#endpointAt(turn), { key, serializable: turn % 2 === 0 }, [key], hasty)
  }

  async #put(keys: readonly string[], deadline: typeof hasty): Promise<number> {
    const id = this.#nextId++
    const endpoint = this.#endpointAt(id)
    const before = this.#revision
    const success = keys.map((key) => ({
      request: { case: 'requestPut', value: { key, value: makeValue(key, id), prevKv: true } } as const,
    }))
    const { header, responses } = await this.withClient(endpoint, (client) =>
      client.call(methods.txn, { success }, deadline),
    )
    const revision = header?.revision ?? 0
    if (revision <= before) {
      this.violations.push({ endpoint, what: `a write got revision ${revision} after revision ${before}` })
      return revision
    }
    const previous = responses.flatMap(({ response }) =>
      response?.case === 'responsePut' ? (response.value.prevKv ?? []) : [],
    )
    this.#checkState(endpoint, keys, previous, revision - 1)
    for (const key of keys) this.#writesOf(key).push({ id, revision })
    this.#revision = Math.max(this.#revision, revision)
    return revision
  }

  async #read(
    endpoint: string,
    request: { readonly key: string; readonly serializable?: boolean },
    keys: readonly string[],
    deadline = patient,
  ): Promise<void> {
    const revisionMin = request.serializable === true ? 0 : this.#revision
    const { header, kvs } = await this.withClient(endpoint, (client) => client.call(methods.range, request, deadline))
    this.#checkState(endpoint, keys, kvs, Math.max(revisionMin, header?.revision ?? 0))
  }

  async #replayHistory(endpoint: string, client: TestClient): Promise<void> {
    const startRevision = this.#compactedRevision + 1
    const endRevision = this.#revision
    const stream = client.stream(methods.watch)
    const reader = new StreamReader<WatchResponse>(stream)
    stream.write({ requestUnion: { case: 'createRequest', value: { ...range, startRevision } } })
    const seen = new Set<string>()
    try {
      for (let reached = startRevision - 1; reached < endRevision;) {
        const response = await withDeadline('the history arrives', reader.next(), { limitMs: patient.deadlineMs })
        if (response.canceled) throw new Error(`${endpoint} canceled the watch: ${response.cancelReason}`)
        for (const kv of response.events.flatMap(({ kv }) => kv ?? [])) {
          this.#checkValue(endpoint, kv)
          seen.add(`${kv.key} ${kv.modRevision}`)
          reached = kv.modRevision
        }
      }
    } finally {
      stream.cancel()
    }
    for (const [key, writes] of this.#acknowledged) {
      for (const { revision } of writes) {
        if (revision < startRevision || revision > endRevision || seen.has(`${key} ${revision}`)) continue
        this.violations.push({ endpoint, what: `a watch skipped ${key} at revision ${revision}` })
      }
    }
  }

  /** Checks that `kvs` reflects all acknowledged writes to `keys` up to `atRevision`. */
  #checkState(endpoint: string, keys: readonly string[], kvs: readonly KeyValue[], atRevision: number): void {
    for (const kv of kvs) this.#checkValue(endpoint, kv)
    const found = new Map(kvs.map(({ key, modRevision }) => [key, modRevision]))
    for (const key of keys) {
      const missed = this.#writesOf(key).find(
        ({ revision }) => revision > (found.get(key) ?? 0) && revision <= atRevision,
      )
      if (missed === undefined) continue
      this.violations.push({ endpoint, what: `${key} lacks its write of revision ${missed.revision}` })
    }
  }

  #checkValue(endpoint: string, { key, value, modRevision }: KeyValue): void {
    const id = value.length === valueBytes ? value.readUInt32BE() : 0
    const agrees = this.#writesOf(key).every((write) => (write.id === id) === (write.revision === modRevision))
    if (agrees && value.equals(makeValue(key, id))) return
    this.violations.push({ endpoint, what: `${key} has a wrong value at revision ${modRevision}` })
  }

  #writesOf(key: string): Write[] {
    return this.#acknowledged.get(key) ?? []
  }
}
