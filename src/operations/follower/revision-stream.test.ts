import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { WatchResponse } from '../../generated/etcdserverpb/watch.ts'
import { KeyValue } from '../../generated/mvccpb/kv.ts'
import { RequestError } from '../../rules/errors.ts'
import { keyValueBytes } from '../../state/mvcc/types/key-value.ts'
import { HistoryMismatch, RemoteError } from './errors.ts'
import type { RemoteMember } from './remote-member.ts'
import { HistoryCompacted, RevisionStream, type RevisionStreamOptions } from './revision-stream.ts'

const kvOf = (modRevision: number) => KeyValue.create({ key: 'key', modRevision })

/** A response with one event for each listed revision, from a source at revision 100. */
function responseOf(revisions: readonly number[], fragment = false): WatchResponse {
  const events = revisions.map((revision) => ({ kv: kvOf(revision) }))
  return WatchResponse.decode(WatchResponse.encode({ header: { revision: 100 }, events, fragment }))
}

function scene(script: (WatchResponse | Error)[], options: Partial<RevisionStreamOptions> = {}) {
  const calls: string[] = []
  const read = async (): Promise<WatchResponse> => {
    const next = script.shift() ?? new Error('the script has ended')
    if (next instanceof Error) throw next
    return next
  }
  const watch = async ({ startRevision, fragment }: { startRevision: number; fragment: boolean }) => {
    calls.push(`watch ${startRevision}${fragment ? ' in fragments' : ''}`)
    return { read, [Symbol.dispose]: () => calls.push('close') }
  }
  return { calls, stream: new RevisionStream({ watch } as unknown as RemoteMember, { after: 1, ...options }) }
}

test('revisions are returned complete, wherever the fragments end', async () => {
  // Each event says what precedes it: nothing, the end of a fragment, or also a response without events.
  const events = fc.array(fc.constantFrom('none', 'end', 'progress'), { minLength: 1, maxLength: 4 })
  await fc.assert(
    fc.property(fc.array(events, { minLength: 1 }), async (revisions) => {
      const script: WatchResponse[] = []
      const unsent: number[] = []
      for (const { revision, cut } of revisions.flatMap((cuts, i) => cuts.map((cut) => ({ revision: i + 2, cut })))) {
        if (cut !== 'none') script.push(responseOf(unsent.splice(0), true))
        if (cut === 'progress') script.push(responseOf([]))
        unsent.push(revision)
      }
      script.push(responseOf(unsent))
      const { stream } = scene(script, { isFragmented: true })
      const received = []
      while (script.length > 0) received.push(...(await stream.read()))
      assert.deepEqual(
        received.map((each) => [each.revision, each.events.length, each.bytes]),
        revisions.map(({ length }, i) => [i + 2, length, length * keyValueBytes(kvOf(i + 2))]),
      )
    }),
  )
})

test('after an oversized message, the stream requests fragments from the next revision until it has caught up', async () => {
  // The stream looks only at the code, which is ResourceExhausted.
  const exhausted = new RequestError('NoSpace')
  const script = [responseOf([98]), exhausted, responseOf([99]), responseOf([100]), responseOf([101])]
  const { stream, calls } = scene(script, { after: 97 })
  while (script.length > 0) await stream.read()
  assert.deepEqual(calls, ['watch 98', 'close', 'watch 99 in fragments', 'close', 'watch 101'])
})

test('a compaction or a gap at the start is permanent, and a later gap is not', async () => {
  await assert.rejects(scene([{ ...responseOf([]), compactRevision: 5 }]).stream.read(), HistoryCompacted)
  await assert.rejects(scene([responseOf([3])]).stream.read(), HistoryMismatch)
  await assert.rejects(scene([responseOf([2, 4])]).stream.read(), (error: Error) => error.constructor === RemoteError)
})

test('a further fragment is read only once the copy has room, and complete revisions do not wait for that', async () => {
  const script = [responseOf([2, 2, 3], true), responseOf([3], true), responseOf([3])]
  const { stream } = scene(script, {
    waitForRoom: async ({ revision, events }) => {
      if (events.length > 1) throw new Error(`no room for revision ${revision}`)
    },
  })
  assert.equal((await stream.read()).length, 1)
  await assert.rejects(stream.read(), /no room for revision 3/)
  assert.equal(script.length, 1)
})

test('a watch that opens after the stream was closed is closed too', async () => {
  const { stream, calls } = scene([responseOf([2])])
  const reading = stream.read()
  stream[Symbol.dispose]()
  await assert.rejects(reading, /the watch is closed/)
  assert.deepEqual(calls, ['watch 2', 'close'])
})
