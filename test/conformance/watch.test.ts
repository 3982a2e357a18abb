/** Watches: which responses are sent, in which order, and which are never sent. */
import assert from 'node:assert/strict'
import type { ClientDuplexStream } from '@grpc/grpc-js'
import {
  FilterType,
  type WatchCreateRequestInit,
  type WatchRequestInit,
  type WatchResponse,
} from '../../src/generated/etcdserverpb/watch.ts'
import { EventType } from '../../src/generated/mvccpb/kv.ts'
import { Code } from '../../src/rules/errors.ts'
import { StreamReader, type TestClient } from '../support/client.ts'
import { methods, prefixRangeEnd, revisionOf, section } from './harness.ts'

/** One watch stream, canceled when the test finishes. */
class WatchStream implements Disposable {
  readonly #stream: ClientDuplexStream<WatchRequestInit, WatchResponse>
  readonly reader: StreamReader<WatchResponse>

  constructor(client: TestClient) {
    const stream = client.stream(methods.watch)
    this.#stream = stream
    this.reader = new StreamReader<WatchResponse>(stream)
  }

  write(requestUnion: WatchRequestInit['requestUnion']): void {
    this.#stream.write({ requestUnion })
  }

  next(): Promise<WatchResponse> {
    return this.reader.next()
  }

  async create(value: WatchCreateRequestInit): Promise<WatchResponse> {
    this.write({ case: 'createRequest', value })
    const created = await this.next()
    assert.equal(created.created, true, 'the first answer')
    return created
  }

  halfClose(): void {
    this.#stream.end()
  }

  cancel(): void {
    this.#stream.cancel()
  }

  [Symbol.dispose](): void {
    this.cancel()
  }
}

/** Formats events as `+a=1` or `-a`. */
function short(at: string, { events }: WatchResponse): string[] {
  return events.map(({ type, kv }) => {
    const key = kv?.key.slice(at.length)
    return type === EventType.DELETE ? `-${key}` : `+${key}=${kv?.value.toString()}`
  })
}

section('1.3 Watch: creation', {}, (behaviour) => {
  behaviour('the first response has created, the id and the current revision', async ({ client, prefix }) => {
    const key = prefix()
    const now = revisionOf(await client.put(key, 'x'))
    using watch = new WatchStream(client)
    const first = await watch.create({ key })
    assert.deepEqual([first.watchId, first.canceled, first.events.length, revisionOf(first)], [0, false, 0, now])
    assert.equal((await watch.create({ key })).watchId, 1)
  })

  behaviour('a client may choose ids, and the server skips them when assigning ids', async ({ client, prefix }) => {
    const key = prefix()
    using watch = new WatchStream(client)
    assert.equal((await watch.create({ key, watchId: 1 })).watchId, 1)
    assert.equal((await watch.create({ key })).watchId, 0)
    assert.equal((await watch.create({ key })).watchId, 2)
    assert.equal((await watch.create({ key, watchId: -7 })).watchId, -7)
  })

  behaviour('an id in use is rejected, and the stream stays open', async ({ client, prefix }) => {
    const key = prefix()
    using watch = new WatchStream(client)
    await watch.create({ key, watchId: 5 })
    const refused = await watch.create({ key, watchId: 5 })
    assert.deepEqual(
      [refused.watchId, refused.canceled, refused.cancelReason],
      [-1, true, 'mvcc: duplicate watch ID provided on the WatchStream'],
    )
    await client.put(key, 'x')
    assert.deepEqual(short(key, await watch.next()), ['+=x'])
  })

  behaviour('an empty range is rejected', async ({ client, prefix }) => {
    const at = prefix()
    using watch = new WatchStream(client)
    for (const rangeEnd of [`${at}b`, `${at}a`]) {
      const refused = await watch.create({ key: `${at}b`, rangeEnd })
      assert.deepEqual(
        [refused.watchId, refused.canceled, refused.cancelReason],
        [-1, true, 'mvcc: watcher range is empty'],
      )
    }
  })

  behaviour('a negative start revision is rejected', async ({ client, prefix }) => {
    using watch = new WatchStream(client)
    const refused = await watch.create({ key: prefix(), startRevision: -1 })
    assert.deepEqual(
      [refused.watchId, refused.canceled, refused.cancelReason, refused.compactRevision],
      [-1, true, 'etcdserver: mvcc: required revision has been compacted', 0],
    )
  })

  behaviour('an empty request is ignored', async ({ client, prefix }) => {
    using watch = new WatchStream(client)
    watch.write(undefined)
    assert.equal((await watch.create({ key: prefix() })).watchId, 0)
  })

  behaviour('an empty key is the lowest key', async ({ client, prefix }) => {
    const at = prefix()
    using watch = new WatchStream(client)
    await watch.create({ key: '', rangeEnd: '\0' })
    await client.put(at, 'x')
    assert.deepEqual(short('', await watch.next()), [`+${at}=x`])
  })
})

section('1.3 Watch: events', {}, (behaviour) => {
  behaviour(
    'a put event carries the new pair, and a delete event the key and its revision',
    async ({ client, prefix }) => {
      const key = prefix()
      using watch = new WatchStream(client)
      await watch.create({ key })
      const put = revisionOf(await client.put(key, 'x'))
      const first = await watch.next()
      assert.equal(revisionOf(first), put)
      const [event] = first.events
      assert.equal(event?.type, EventType.PUT)
      assert.deepEqual(
        [event?.kv?.value.toString(), event?.kv?.createRevision, event?.kv?.modRevision, event?.kv?.version],
        ['x', put, put, 1],
      )
      const deleted = revisionOf(await client.call(methods.deleteRange, { key }))
      const [gone] = (await watch.next()).events
      assert.equal(gone?.type, EventType.DELETE)
      assert.deepEqual(
        [gone?.kv?.key, gone?.kv?.modRevision, gone?.kv?.createRevision, gone?.kv?.version, gone?.kv?.value.length],
        [key, deleted, 0, 0, 0],
      )
      assert.equal(gone?.prevKv, undefined)
    },
  )

  behaviour('the previous pair is included on request', async ({ client, prefix }) => {
    const key = prefix()
    using watch = new WatchStream(client)
    await watch.create({ key, prevKv: true })
    await client.put(key, '1')
    await client.put(key, '2')
    await client.call(methods.deleteRange, { key })
    const previous: (string | undefined)[] = []
    for (let i = 0; i < 3; i++) previous.push((await watch.next()).events[0]?.prevKv?.value.toString())
    assert.deepEqual(previous, [undefined, '1', '2'])
  })

  behaviour('the events of a transaction arrive together and in order', async ({ client, prefix }) => {
    const at = prefix()
    await client.put(`${at}old`, '')
    using watch = new WatchStream(client)
    await watch.create({ key: at, rangeEnd: prefixRangeEnd(at) })
    await client.call(methods.txn, {
      success: [
        { request: { case: 'requestPut', value: { key: `${at}b`, value: Buffer.from('1') } } },
        { request: { case: 'requestDeleteRange', value: { key: `${at}old` } } },
        { request: { case: 'requestPut', value: { key: `${at}a`, value: Buffer.from('2') } } },
      ],
    })
    assert.deepEqual(short(at, await watch.next()), ['+b=1', '-old', '+a=2'])
  })

  behaviour('filters leave out puts or deletes', async ({ client, prefix }) => {
    const key = prefix()
    using watch = new WatchStream(client)
    await watch.create({ key, filters: [FilterType.NOPUT] })
    await watch.create({ key, filters: [FilterType.NODELETE] })
    await client.put(key, 'x')
    const put = await watch.next()
    assert.deepEqual([put.watchId, short(key, put)], [1, ['+=x']])
    await client.call(methods.deleteRange, { key })
    const gone = await watch.next()
    assert.deepEqual([gone.watchId, short(key, gone)], [0, ['-']])
  })

  behaviour('the deletes of a revoked lease arrive in one response, in key order', async ({ client, prefix }) => {
    const at = prefix()
    const { id } = await client.call(methods.leaseGrant, { ttl: 60 })
    for (const key of ['c', 'a', 'b']) await client.call(methods.put, { key: at + key, lease: id })
    using watch = new WatchStream(client)
    await watch.create({ key: at, rangeEnd: prefixRangeEnd(at) })
    await client.call(methods.leaseRevoke, { id })
    assert.deepEqual(short(at, await watch.next()), ['-a', '-b', '-c'])
  })

  behaviour('two watchers of one key both receive the event', async ({ client, prefix }) => {
    const key = prefix()
    using watch = new WatchStream(client)
    await watch.create({ key })
    await watch.create({ key: prefix() })
    await watch.create({ key })
    await client.put(key, 'x')
    const ids = [(await watch.next()).watchId, (await watch.next()).watchId]
    assert.deepEqual(ids.toSorted(), [0, 2])
  })
})

section('1.3 Watch: start revision', {}, (behaviour) => {
  behaviour('a past start revision replays the history, then sends new events', async ({ client, prefix }) => {
    const at = prefix()
    const from = revisionOf(await client.put(`${at}a`, '1'))
    await client.put(`${at}b`, '2')
    await client.call(methods.deleteRange, { key: `${at}a` })
    using watch = new WatchStream(client)
    await watch.create({ key: at, rangeEnd: prefixRangeEnd(at), startRevision: from })
    const seen: string[] = []
    while (seen.length < 3) seen.push(...short(at, await watch.next()))
    assert.deepEqual(seen, ['+a=1', '+b=2', '-a'])
    await client.put(`${at}c`, '3')
    assert.deepEqual(short(at, await watch.next()), ['+c=3'])
  })

  behaviour('a future start revision sends no events until it is reached', async ({ client, prefix }) => {
    const key = prefix()
    const now = revisionOf(await client.put(key, '0'))
    using watch = new WatchStream(client)
    await watch.create({ key, startRevision: now + 3 })
    for (const value of ['1', '2', '3', '4']) await client.put(key, value)
    assert.deepEqual(short(key, await watch.next()), ['+=3'])
    assert.deepEqual(short(key, await watch.next()), ['+=4'])
  })

  behaviour(
    'a compacted start revision is created, then canceled with the compaction revision',
    async ({ client, prefix }) => {
      const key = prefix()
      const old = revisionOf(await client.put(key, '1'))
      await client.put(key, '2')
      const now = revisionOf(await client.put(key, '3'))
      await client.call(methods.compact, { revision: now })
      using watch = new WatchStream(client)
      const { watchId } = await watch.create({ key, startRevision: old })
      const cancelled = await watch.next()
      assert.deepEqual(
        [cancelled.watchId, cancelled.canceled, cancelled.compactRevision, cancelled.cancelReason],
        [watchId, true, now, ''],
      )
      assert.equal(revisionOf(cancelled), 0)
    },
  )

  behaviour('a start at the compaction revision replays everything from there', async ({ client, prefix }) => {
    const key = prefix()
    await client.put(key, '1')
    const now = revisionOf(await client.put(key, '2'))
    await client.call(methods.compact, { revision: now })
    using watch = new WatchStream(client)
    await watch.create({ key, startRevision: now })
    assert.deepEqual(short(key, await watch.next()), ['+=2'])
  })
})

section('1.3 Watch: cancel and progress', {}, (behaviour) => {
  behaviour('a cancel gets a response, unless the id is unknown', async ({ client, prefix }) => {
    const key = prefix()
    using watch = new WatchStream(client)
    const { watchId } = await watch.create({ key })
    watch.write({ case: 'cancelRequest', value: { watchId: 99 } })
    watch.write({ case: 'cancelRequest', value: { watchId } })
    const answer = await watch.next()
    assert.deepEqual([answer.watchId, answer.canceled, answer.created, answer.cancelReason], [watchId, true, false, ''])
    await client.put(key, 'x')
    assert.equal((await watch.create({ key })).created, true, 'no event came in between')
  })

  behaviour('a progress request gets one response for the whole stream', async ({ client, prefix }) => {
    const key = prefix()
    const now = revisionOf(await client.put(key, 'x'))
    using watch = new WatchStream(client)
    await watch.create({ key })
    watch.write({ case: 'progressRequest', value: {} })
    const answer = await watch.next()
    assert.deepEqual([answer.watchId, answer.events.length, revisionOf(answer)], [-1, 0, now])
    assert.deepEqual([answer.created, answer.canceled], [false, false])
  })

  behaviour(
    'no progress is sent on a stream without watchers, or with a watcher at a future revision',
    async ({ client, prefix }) => {
      const key = prefix()
      const now = revisionOf(await client.put(key, 'x'))
      using watch = new WatchStream(client)
      watch.write({ case: 'progressRequest', value: {} })
      await watch.create({ key, startRevision: now + 1 })
      watch.write({ case: 'progressRequest', value: {} })
      assert.equal((await watch.create({ key })).watchId, 1, 'nothing was said before')
    },
  )

  behaviour('a client that half-closes the stream still receives events', async ({ client, prefix }) => {
    const key = prefix()
    using watch = new WatchStream(client)
    await watch.create({ key })
    watch.halfClose()
    await client.put(key, 'x')
    assert.deepEqual(short(key, await watch.next()), ['+=x'])
  })

  behaviour('a stream that is cancelled ends', async ({ client, prefix }) => {
    const watch = new WatchStream(client)
    await watch.create({ key: prefix() })
    watch.cancel()
    await assert.rejects(watch.next(), { code: Code.Canceled })
  })
})

section('1.3 Watch: periodic progress', { args: ['--watch-progress-notify-interval=200ms'] }, (behaviour) => {
  behaviour(
    'progress notifications go to watchers that request them, with the current revision',
    async ({ client, prefix }) => {
      const now = revisionOf(await client.put(prefix(), 'x'))
      using watch = new WatchStream(client)
      await watch.create({ key: prefix() })
      const wanted = await watch.create({ key: prefix(), progressNotify: true })
      const progress = await watch.next()
      assert.deepEqual([progress.watchId, progress.events.length, revisionOf(progress)], [wanted.watchId, 0, now])
    },
  )

  behaviour('a watcher at a future revision gets no progress notifications', async ({ client, prefix }) => {
    const key = prefix()
    const now = revisionOf(await client.put(key, 'x'))
    using watch = new WatchStream(client)
    await watch.create({ key, startRevision: now + 1, progressNotify: true })
    const told = await watch.create({ key, progressNotify: true })
    assert.deepEqual([(await watch.next()).watchId, (await watch.next()).watchId], [told.watchId, told.watchId])
  })
})

section('1.3 Watch: fragments', { args: ['--max-request-bytes=100000'] }, (behaviour) => {
  /** Deletes ten 90 kB values at once, which exceeds the fragment limit of 624288 bytes. Returns the revision. */
  async function manyBytes(client: TestClient, at: string): Promise<number> {
    for (let i = 0; i < 10; i++) await client.put(`${at}${i}`, 'x'.repeat(90_000))
    return revisionOf(await client.call(methods.deleteRange, { key: at, rangeEnd: prefixRangeEnd(at) }))
  }

  behaviour('a large response is fragmented on request', async ({ client, prefix }) => {
    const at = prefix()
    using watch = new WatchStream(client)
    // The watch comes first, because etcd does not fragment events that are ready before it has sent `created`.
    const filters = [FilterType.NOPUT]
    await watch.create({ key: at, rangeEnd: prefixRangeEnd(at), filters, prevKv: true, fragment: true })
    await manyBytes(client, at)
    const pieces = [await watch.next()]
    while (pieces.at(-1)?.fragment === true) pieces.push(await watch.next())
    assert.ok(pieces.length >= 2, 'more than one piece')
    assert.equal(pieces.flatMap(({ events }) => events).length, 10)
  })

  behaviour('a large response is not fragmented by default', async ({ client, prefix }) => {
    const at = prefix()
    const startRevision = await manyBytes(client, at)
    using watch = new WatchStream(client)
    await watch.create({ key: at, rangeEnd: prefixRangeEnd(at), startRevision, prevKv: true })
    const { events, fragment } = await watch.next()
    assert.deepEqual([events.length, fragment], [10, false])
  })
})
