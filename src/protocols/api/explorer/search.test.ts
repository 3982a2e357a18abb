import assert from 'node:assert/strict'
import { test } from 'node:test'
import { FakeStream, FakeTimers } from '../../../../test/support/fakes/api.ts'
import { putOf, TestStore } from '../../../../test/support/fixtures/store.ts'
import { ResponseHeader } from '../../../generated/etcdserverpb/header.ts'
import { SearchRequest, type SearchResponseInit } from '../../../generated/keelson/explorer.ts'
import { KeyspaceReader, prefixSpan } from '../../../state/mvcc/explore/keyspace-reader.ts'
import type { Timer } from '../calls/service.ts'
import { search } from './search.ts'

/** Short timers fire immediately, and work takes no time. */
class HastyTimers extends FakeTimers {
  override after(delayMs: number, callback: () => void): Timer {
    const timer = super.after(delayMs, callback)
    if (delayMs < 1000) this.pass(delayMs)
    return timer
  }
}

const rows = [
  { name: 'is not throttled without concurrent writes', othersWrite: false, wantMs: 0 },
  { name: 'is throttled to 450 keys per millisecond during concurrent writes', othersWrite: true, wantMs: 20 },
]
for (const { name, othersWrite, wantMs } of rows) {
  test(`a search ${name}`, async () => {
    const { store } = await TestStore.open()
    for (let i = 0; i < 9000; i++) store.applyPut(putOf(`key-${i}`, ''))
    const reader = new KeyspaceReader(store.state, [prefixSpan('')], () => undefined)
    if (othersWrite) store.applyPut(putOf('other', ''))
    const timers = new HastyTimers()
    const stream = new FakeStream<never, SearchResponseInit>()
    const request = SearchRequest.create({ pattern: 'absent', limit: 1 })
    await search(request, { reader, stream, timers, header: ResponseHeader.create({}) })
    assert.equal(Math.round(timers.nowMs()), wantMs)
  })
}
