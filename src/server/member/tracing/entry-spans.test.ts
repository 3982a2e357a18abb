import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type FakeSpan, FakeTracer } from '../../../../test/support/fakes/spans.ts'
import type { Entry } from '../../../consensus/raft/entry.ts'
import { newMessage } from '../../../consensus/raft/message.ts'
import { Proposals } from '../loop/proposals.ts'
import { EntrySpans } from './entry-spans.ts'

function setUp() {
  const tracer = new FakeTracer()
  const time = { ms: 0 }
  const commitExemplars: string[] = []
  const spans = new EntrySpans({
    tracer,
    observe: {
      onTraced: (work, _seconds, { traceparent }) => {
        if (work === 'commit') commitExemplars.push(traceparent)
      },
    },
    nowMs: () => time.ms,
    inflight: () => 1,
    others: () => 2,
    quorum: () => 2,
  })
  const proposals = new Proposals({ memberId: 1n, wallMs: 0 })
  /** Creates a traced proposal. `ended` records its completion. */
  const propose = (parent = tracer.start('compact')) => {
    const ended: unknown[] = []
    const data = proposals.encode({ case: 'compaction', value: { revision: 1, physical: false } })
    const proposal = proposals.wait(data, time.ms, (error) => ended.push(error))
    spans.onProposed(proposal, parent)
    return { parent, proposal, ended }
  }
  return { tracer, spans, propose, time, commitExemplars }
}

const entries = (first: number, last: number, term = 1): Entry[] =>
  Array.from({ length: last - first + 1 }, (_, i) => ({
    index: first + i,
    term,
    type: 'normal',
    data: Buffer.alloc(4),
  }))

const at =
  (lastIndex: number, isLeader = true) =>
  () => ({ isLeader, term: 1, lastIndex })

test('work shared by a batch appears in the trace of every request in it', () => {
  const { spans, propose } = setUp()
  const one = propose()
  const two = propose()
  spans.onAccepted([one.proposal, two.proposal], 2, at(8))
  const written = entries(6, 8) // entry 6 is not traced
  const appends = spans.onAppend(written)
  const [sent] = spans.onSend([newMessage({ type: 'MsgApp', to: 2n, index: 5, entries: written })])
  assert.deepEqual(
    sent?.traces?.map(({ index }) => index),
    [7, 8],
  )
  spans.onDurable(appends, written, { segment: 3, bytes: 64, records: 3, startMs: 0, endMs: 0 })
  spans.onStepped(newMessage({ type: 'MsgAppResp', to: 1n, from: 2n, index: 8 }), at(8))
  spans.onCommitted(written)
  spans.onApply(written)
  for (const { index } of written) spans.onCommand(index, 'compaction', { revision: index }, 0)
  spans.onApplied()
  spans.onFlushed(8, { bytes: 1, backlogBytes: 0, seconds: 0 })
  const whole = [
    'compact ...',
    '  raft.propose',
    '    raft.batch',
    '      wal.append',
    '        wal.fsync',
    '      raft.replicate',
    '      raft.apply',
    '        mvcc.txn',
    '        storage.flush',
  ].join('\n')
  assert.equal(one.parent.tree, whole)
  assert.equal(two.parent.tree, whole)
})

test('requests in one trace share its spans, and traces after the sixteenth in a batch link to the first', () => {
  const { spans, tracer, propose } = setUp()
  const parent = tracer.start('two puts')
  const all = [propose(parent), propose(parent), ...Array.from({ length: 16 }, () => propose())]
  spans.onAccepted(
    all.map(({ proposal }) => proposal),
    all.length,
    at(18),
  )
  spans.onAppend(entries(1, 18))
  const batches = all.map(({ proposal }) => proposal.span).map((span) => (span as FakeSpan).children)
  assert.deepEqual(
    batches.map(({ length }) => length),
    [1, 0, ...Array.from({ length: 15 }, () => 1), 0],
  )
  const last = all.at(-1)?.proposal.span as FakeSpan
  assert.deepEqual(last.links, [batches[0]?.[0]?.traceparent])
})

test("a follower's spans continue under the leader's span until the entries are applied", () => {
  const { spans, tracer, commitExemplars } = setUp()
  const received = entries(3, 4)
  const { traceparent } = tracer.start('elsewhere')
  const message = newMessage({ type: 'MsgApp', to: 2n, from: 1n, index: 2, entries: received })
  spans.onStepped({ ...message, traces: [{ index: 4, traceparent }] }, at(4, false))
  const appends = spans.onAppend(received)
  const span = tracer.roots.at(-1)
  assert.equal(span?.tree, 'raft.replicate ...\n  wal.append ...')
  spans.onDurable(appends, received, undefined)
  spans.onCommitted(received)
  assert.deepEqual(commitExemplars, [])
  spans.onApply(received)
  spans.onApplied()
  assert.equal(span.tree, 'raft.replicate\n  wal.append\n  raft.apply')
})

test('a proposal forwarded to the leader carries its trace', () => {
  const { spans, propose } = setUp()
  const { proposal, parent, ended } = propose()
  spans.onAccepted([proposal], 1, at(5, false))
  const forwarded = { term: 0, index: 0, type: 'normal', data: proposal.data } as const
  const other = { ...forwarded, data: Buffer.alloc(1) }
  const [sent] = spans.onSend([newMessage({ type: 'MsgProp', to: 2n, entries: [other, forwarded] })])
  assert.deepEqual(sent?.traces, [{ index: 1, traceparent: proposal.span?.traceparent, tracestate: undefined }])

  const leader = setUp()
  leader.spans.onStepped(sent ?? assert.fail(), at(9))
  leader.spans.onAppend(entries(8, 9))
  assert.equal(leader.tracer.roots[0]?.tree, 'raft.batch ...\n  wal.append ...')
  assert.equal(leader.tracer.roots[0].traceparent.slice(0, 36), proposal.span?.traceparent.slice(0, 36))
  leader.spans.onCommitted(entries(8, 9))
  assert.deepEqual(leader.commitExemplars, [proposal.span?.traceparent])

  proposal.finish(undefined, undefined)
  assert.deepEqual([parent.tree, ended], ['compact ...\n  raft.propose', [undefined]])
})

test('tracing stops for an entry that a later term replaced, or after ten seconds', () => {
  const { spans, propose, time } = setUp()
  const lost = propose()
  spans.onAccepted([lost.proposal], 1, at(7))
  spans.onApply(entries(7, 7, 2))
  spans.onApplied()
  assert.equal(lost.parent.tree, 'compact ...\n  raft.propose ...')

  const late = propose()
  spans.onAccepted([late.proposal], 1, at(8))
  spans.onAppend(entries(8, 8))
  time.ms = 10_001
  spans.onTick()
  spans.onApply(entries(8, 8))
  assert.equal(late.parent.tree, 'compact ...\n  raft.propose ...\n    raft.batch\n      wal.append ...')
})

test('a delivery to watchers gets a span only if it sends events for a traced entry', () => {
  const { spans, propose } = setUp()
  const hubAt = (events: number) => ({ stats: { events, streams: 1, watchers: 2, slowWatchers: 0, pendingEvents: 0 } })
  assert.equal(spans.onDispatch(hubAt(5)), undefined)
  const { proposal, parent } = propose()
  spans.onAccepted([proposal], 1, at(7))
  spans.onAppend(entries(7, 7))
  spans.onApply(entries(7, 7))
  for (const events of [5, 8]) spans.onDispatched(hubAt(events), spans.onDispatch(hubAt(5)) ?? assert.fail())
  spans.onApplied()
  const apply = parent.children[0]?.children[0]?.children.at(-1)
  assert.equal(apply?.tree, 'raft.apply\n  watch.dispatch')
  assert.equal(apply.attributes['keelson.watch.events'], 3)
})
