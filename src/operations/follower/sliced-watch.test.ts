import assert from 'node:assert/strict'
import { test } from 'node:test'
import { WatchResponse } from '../../generated/etcdserverpb/watch.ts'
import { decodeInSlices } from './sliced-watch.ts'

for (const fragment of [false, true]) {
  test(`a large ${fragment ? 'fragment' : 'message'} arrives in fragments, and the event loop runs between them`, async () => {
    const events = Array.from({ length: 5_000 }, (_, i) => ({ kv: { key: String(i).padEnd(30), modRevision: 2 } }))
    const large = WatchResponse.encode({ header: { revision: 9 }, fragment, events })
    const small = WatchResponse.encode({ compactRevision: 5 })
    const messages = [large, small]
    const read = async () => messages.shift() ?? assert.fail('the script has ended')
    using stream = decodeInSlices({ read, write: () => undefined, [Symbol.dispose]: () => undefined })
    let hasLoopRun = false
    setImmediate(() => {
      hasLoopRun = true
    })
    const slices: WatchResponse[] = []
    while (slices.flatMap((slice) => slice.events).length < events.length) slices.push(await stream.read())
    assert.ok(hasLoopRun)
    assert.deepEqual(
      slices.map((slice) => slice.fragment),
      [true, true, true, true, fragment],
    )
    assert.deepEqual({ ...slices.at(-1), events: slices.flatMap((slice) => slice.events) }, WatchResponse.decode(large))
    assert.deepEqual(await stream.read(), WatchResponse.decode(small))
  })
}

test('a message with few large values arrives whole', async () => {
  const events = ['a', 'b', 'c'].map((key) => ({ kv: { key, modRevision: 2, value: Buffer.alloc(100_000) } }))
  const message = WatchResponse.encode({ events })
  using stream = decodeInSlices({
    read: async () => message,
    write: () => undefined,
    [Symbol.dispose]: () => undefined,
  })
  assert.deepEqual(await stream.read(), WatchResponse.decode(message))
})
