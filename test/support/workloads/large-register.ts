/**
 * A register whose value spans several keys, and is so large that every read, previous value and watch message is sent in
 * chunks. Some writes are followed by a compaction at their own revision, which races with those transfers.
 */
import assert from 'node:assert/strict'
import type { RangeStreamResponse } from '../../../src/generated/etcdserverpb/kv.ts'
import type { WatchResponse } from '../../../src/generated/etcdserverpb/watch.ts'
import type { Event, KeyValue } from '../../../src/generated/mvccpb/kv.ts'
import { errorTable } from '../../../src/rules/errors.ts'
import { methods, StreamReader, type TestClient } from '../client.ts'
import type { SeededEntropy } from '../simulated/entropy.ts'
import { findRegisterViolation, type Input, type Output, type RegisterOperation, type Value } from './register.ts'

const range = { key: 'large/', rangeEnd: 'large0' }
const keys = Array.from({ length: 12 }, (_, i) => `${range.key}${10 + i}`)
/** Together above the 1 MiB at which streaming starts, and below the limit of a request. */
const partBytes = 100_000

/** A slow machine may cause elections and timeouts, and a compaction may overtake a RangeStream or another compaction. */
const expectedFailure = new RegExp(
  `${errorTable.Compacted.text}|etcdserver: (request timed out|leader changed|no leader)`,
)

function makePart(key: string, value: string): Buffer {
  return Buffer.alloc(partBytes, `${value} ${key} `)
}

/** Must be the only writer of its cluster, so that each revision is one value. */
export class LargeRegister {
  /** The highest acknowledged revision. */
  revision = 1
  /** What has been checked or done so far. */
  readonly counts = { range: 0, txn: 0, stream: 0, compactions: 0, eventsWithPrevious: 0 }
  readonly #entropy: SeededEntropy
  readonly #history: RegisterOperation[] = []
  /** The value of each revision, according to the first response or event that showed it. */
  readonly #values = new Map<number, Value>([[1, undefined]])
  /** The highest revision whose compaction has been requested. */
  #compactRevision = 0

  constructor(entropy: SeededEntropy) {
    this.#entropy = entropy
  }

  /** Returns a description of the linearizability violation, if there is one. */
  problem(): string | undefined {
    return findRegisterViolation(this.#history)
  }

  /** Makes and records one random call. Rejects if its response is wrong or cut short. */
  async call(client: number, connection: TestClient): Promise<void> {
    const input: Input = this.#entropy.chance(0.4)
      ? { kind: 'put', value: `${client}.${this.#history.length}` }
      : { kind: 'get' }
    const callMs = performance.now()
    let output: Output | undefined
    try {
      if (input.kind === 'put') await this.write(connection, input.value, this.#entropy.chance(0.5))
      output = input.kind === 'put' ? { kind: 'put' } : { kind: 'get', value: await this.#read(connection) }
    } catch (error) {
      if (!expectedFailure.test(String(error))) throw error
    }
    this.#history.push({ client, key: range.key, input, output, callMs, returnMs: performance.now() })
  }

  /** Checks each revision's events up to `lastRevision`. If a compaction cancels the watch, it resumes at that compaction. */
  async watch(connection: TestClient, lastRevision: number, fragment: boolean): Promise<void> {
    const stream = connection.stream(methods.watch)
    const reader = new StreamReader<WatchResponse>(stream)
    const create = (startRevision: number) =>
      stream.write({
        requestUnion: { case: 'createRequest', value: { ...range, startRevision, prevKv: true, fragment } },
      })
    const events: Event[] = []
    let next = 2
    create(next)
    try {
      while (next <= lastRevision) {
        const response = await reader.next()
        events.push(...response.events)
        if (response.fragment) continue
        while (events.length > 0) this.#checkEvents(next++, events.splice(0, keys.length))
        if (!response.canceled) continue
        assert.ok(response.compactRevision > next, `a watch at revision ${next} was canceled without need`)
        next = response.compactRevision
        create(next)
      }
    } finally {
      stream.cancel()
    }
  }

  /** @param compacts requests no previous values, and then compacts at the write's revision, while its events may be in flight */
  async write(connection: TestClient, value: string, compacts = false): Promise<void> {
    const success = keys.map((key) => ({
      request: { case: 'requestPut', value: { key, value: makePart(key, value), prevKv: !compacts } } as const,
    }))
    const { header, responses } = await connection.call(methods.txn, { success })
    const revision = header?.revision ?? 0
    this.#noteValue(revision, value)
    this.revision = Math.max(this.revision, revision)
    if (compacts) {
      this.#compactRevision = Math.max(this.#compactRevision, revision)
      await connection.call(methods.compact, { revision, physical: true })
      this.counts.compactions++
    } else {
      const previous = responses.flatMap(({ response }) =>
        response?.case === 'responsePut' ? (response.value.prevKv ?? []) : [],
      )
      this.#check(revision - 1, previous)
    }
  }

  async #read(connection: TestClient): Promise<Value> {
    const way = (['range', 'txn', 'stream'] as const)[this.#entropy.below(3)] ?? 'range'
    const { header, kvs } = await reads[way](connection)
    this.counts[way]++
    return this.#check(header?.revision ?? 0, kvs)
  }

  #checkEvents(revision: number, events: readonly Event[]): void {
    this.#check(
      revision,
      events.flatMap(({ kv }) => kv ?? []),
    )
    const previous = events.flatMap(({ prevKv }) => prevKv ?? [])
    // A compaction that precedes the message removes the previous values that have not been loaded yet.
    const kept = keys.filter((_, i) => revision > this.#compactRevision || events[i]?.prevKv !== undefined)
    if (kept.length > 0) this.#check(revision - 1, previous, kept)
    this.counts.eventsWithPrevious += previous.length
  }

  /** Checks that `kvs` has those keys of the register at that revision, and returns its value. */
  #check(revision: number, kvs: readonly KeyValue[], expectedKeys = keys): Value {
    const [value] = kvs[0]?.value.toString('latin1', 0, 32).split(' ') ?? []
    assert.deepEqual(
      kvs.map((kv) => [kv.key, kv.modRevision, kv.value.equals(makePart(kv.key, value ?? ''))]),
      revision === 1 ? [] : expectedKeys.map((key) => [key, revision, true]),
    )
    this.#noteValue(revision, value)
    return value
  }

  #noteValue(revision: number, value: Value): void {
    if (!this.#values.has(revision)) this.#values.set(revision, value)
    assert.equal(value, this.#values.get(revision), `revision ${revision} has two values`)
  }
}

const reads = {
  range: (connection: TestClient) => connection.call(methods.range, range),

  async txn(connection: TestClient) {
    const { header, responses } = await connection.call(methods.txn, {
      success: [{ request: { case: 'requestRange', value: range } }],
    })
    const response = responses[0]?.response
    return { header, kvs: response?.case === 'responseRange' ? response.value.kvs : [] }
  },

  async stream(connection: TestClient) {
    const chunks: RangeStreamResponse[] = await connection.serverStream(methods.rangeStream, range).toArray()
    return {
      header: chunks.at(-1)?.rangeResponse?.header,
      kvs: chunks.flatMap(({ rangeResponse }) => rangeResponse?.kvs ?? []),
    }
  },
}
