/**
 * Repeats `kill -9` under load on one data directory. Every acknowledged write must survive with its revision, no
 * revision may be reused, and a resumed watch must neither miss nor repeat events.
 *
 * Kill points are seeded counts of acknowledged writes, so they do not depend on a clock. `SEED=7
 * CRASH_ROUNDS=200 npm test -- test/e2e/recovery/crash.test.ts` runs a different series.
 */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { WatchResponse } from '../../../src/generated/etcdserverpb/watch.ts'
import type { Event } from '../../../src/generated/mvccpb/kv.ts'
import { methods, StreamReader, TestClient } from '../../support/client.ts'
import { fullFormOnly, isFullForm } from '../../support/full-form.ts'
import { KeelsonProcess } from '../../support/keelson-process.ts'
import { SeededEntropy } from '../../support/simulated/entropy.ts'
import { temporaryDirectory } from '../../support/temporary-directory.ts'

const seed = Number(process.env['SEED'] ?? 1)
const rounds = Number(process.env['CRASH_ROUNDS'] ?? (isFullForm ? 8 : 2))
const writers = 16

/** Formats an event for comparison: `12 put a=1` or `12 delete a`. */
function formatEvent({ type, kv }: Event): string {
  assert.ok(kv !== undefined)
  return type === 0 ? `${kv.modRevision} put ${kv.key}=${kv.value.toString()}` : `${kv.modRevision} delete ${kv.key}`
}

/** Watches the whole key space across server restarts. */
class ResumingWatcher {
  readonly events: string[] = []
  lastRevision = 1

  /** Collects events until the stream breaks or revision `until` is reached. */
  async follow(client: TestClient, until = Number.POSITIVE_INFINITY): Promise<void> {
    const stream = client.stream(methods.watch)
    const reader = new StreamReader<WatchResponse>(stream)
    const createRequest = { key: '\0', rangeEnd: '\0', startRevision: this.lastRevision + 1 }
    stream.write({ requestUnion: { case: 'createRequest', value: createRequest } })
    try {
      while (this.lastRevision < until) {
        const { events, canceled, cancelReason } = await reader.next()
        assert.ok(!canceled, cancelReason)
        for (const event of events) {
          this.events.push(formatEvent(event))
          this.lastRevision = event.kv?.modRevision ?? 0
        }
      }
    } finally {
      stream.cancel()
    }
  }
}

class Load {
  readonly #entropy: SeededEntropy
  #written = 0
  /** The expected events of each acknowledged write, by revision. */
  readonly acknowledged = new Map<number, readonly string[]>()

  constructor(entropy: SeededEntropy) {
    this.#entropy = entropy
  }

  /** Writes until the connection breaks, and reports each acknowledgement. */
  async write(client: TestClient, writer: number, onAcknowledged: () => void): Promise<void> {
    for (;;) {
      const value = Buffer.from(`${writer}.${++this.#written}.`.padEnd(this.#entropy.below(600), '.'))
      const key = `k${this.#entropy.below(40)}`
      const other = `o${writer}`
      const kind = this.#entropy.below(10)
      if (kind === 0) {
        const { header, deleted } = await client.call(methods.deleteRange, { key })
        if (deleted > 0) this.#promise(header?.revision, [`delete ${key}`])
      } else if (kind === 1) {
        const put = (to: string) => ({ request: { case: 'requestPut' as const, value: { key: to, value } } })
        const { header } = await client.call(methods.txn, { success: [put(key), put(other)] })
        this.#promise(header?.revision, [`put ${key}=${value}`, `put ${other}=${value}`])
      } else {
        const { header } = await client.call(methods.put, { key, value })
        this.#promise(header?.revision, [`put ${key}=${value}`])
      }
      onAcknowledged()
    }
  }

  #promise(revision: number | undefined, events: readonly string[]): void {
    assert.ok(revision !== undefined)
    assert.ok(!this.acknowledged.has(revision), `revision ${revision} was given to two writes`)
    this.acknowledged.set(
      revision,
      events.map((event) => `${revision} ${event}`),
    )
  }
}

/** This test causes connection errors. Any other error is a bug. */
function isBroken(error: unknown): boolean {
  const { code, message } = error as { code?: number; message?: string }
  return code === 14 || code === 1 || (message ?? '').includes('the stream ended')
}

async function brokenOnly(work: Promise<void>): Promise<void> {
  try {
    await work
  } catch (error) {
    if (!isBroken(error)) throw error
  }
}

for (const engine of ['rocksdb', 'memory'] as const) {
  const times = engine === 'rocksdb' ? rounds : Math.ceil(rounds / 5)
  const skip = engine === 'memory' && fullFormOnly
  test(`${engine}: no acknowledged write is lost after ${times} kills under load`, { skip }, async (t) => {
    t.diagnostic(`seed ${seed}`)
    const entropy = new SeededEntropy(seed)
    await using data = await temporaryDirectory()
    const follower = new ResumingWatcher()
    const load = new Load(entropy)
    // Snapshot often, so that the log is truncated during the test.
    const args = [`--storage-engine=${engine}`, '--snapshot-count=500', '--snapshot-catchup-entries=50']
    for (let round = 0; round < times; round++) {
      await using server = await KeelsonProcess.start({ dataDir: data.path, args })
      using client = new TestClient(server.endpoint)
      const following = brokenOnly(follower.follow(client))
      let left = 1 + entropy.below(400)
      const onAcknowledged = (): void => {
        left--
        if (left === 0) server.signal('SIGKILL')
      }
      const writing = Array.from({ length: writers }, (_, writer) =>
        brokenOnly(load.write(client, writer, onAcknowledged)),
      )
      await Promise.all([...writing, following])
      await server.ended()
    }

    await using server = await KeelsonProcess.start({ dataDir: data.path, args })
    using client = new TestClient(server.endpoint)
    const { header } = await client.call(methods.range, { key: 'k', countOnly: true })
    const current = header?.revision ?? 0
    await follower.follow(client, current)
    const whole = new ResumingWatcher()
    await whole.follow(client, current)
    assert.deepEqual(follower.events, whole.events, 'the watch that was cut off and resumed saw what a new one sees')
    const history = new Set(whole.events)
    assert.equal(history.size, whole.events.length, 'no event twice')
    let checked = 0
    for (const events of load.acknowledged.values()) {
      for (const event of events) {
        assert.ok(history.has(event), `lost: ${event.slice(0, 100)}`)
        checked++
      }
    }
    assert.ok(checked > times, 'the load wrote something')
    t.diagnostic(`${checked} acknowledged changes in ${current} revisions`)
    await checkOldRevisions(client, load, entropy)
  })
}

/** Reads a sample of acknowledged writes at their revisions. */
async function checkOldRevisions(client: TestClient, load: Load, entropy: SeededEntropy): Promise<void> {
  const revisions = [...load.acknowledged.keys()]
  for (let i = 0; i < 200; i++) {
    const revision = revisions[entropy.below(revisions.length)] ?? 0
    const [event = ''] = load.acknowledged.get(revision) ?? []
    const put = /^\d+ put ([^=]+)=(.*)$/.exec(event)
    if (put === null) continue
    const { kvs } = await client.call(methods.range, { key: put[1] ?? '', revision })
    assert.equal(kvs[0]?.modRevision, revision)
    assert.equal(kvs[0]?.value.toString(), put[2])
  }
}
