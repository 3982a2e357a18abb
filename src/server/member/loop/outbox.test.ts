import assert from 'node:assert/strict'
import { test } from 'node:test'
import { SimulatedClock } from '../../../../test/support/simulated/clock.ts'
import { type Message, newMessage } from '../../../consensus/raft/message.ts'
import { commitNoticeDelayMs, commitNoticeStreakMin, Outbox } from './outbox.ts'

function open() {
  const clock = new SimulatedClock()
  const sent: Message[] = []
  const outbox = new Outbox({
    send: (messages) => sent.push(...messages),
    setTimer: (ms, run) => clock.setTimer(ms, run),
    nowMs: () => clock.monotonicMs(),
    heartbeatIntervalMs: 100,
  })
  let index = 0
  const send = (fields: Partial<Message>): void => outbox.send([newMessage({ type: 'MsgApp', to: 2n, ...fields })])
  /** Returns the messages sent since the last call. */
  const left = (): string[] =>
    sent.splice(0).map(({ type, entries }) => (type !== 'MsgApp' ? type : entries.length > 0 ? 'entries' : 'notice'))
  /** Sends one entry to member 2 and commits it. */
  const write = (from?: bigint): string[] => {
    index++
    if (from !== undefined) outbox.onProposed(from, index)
    send({ index: index - 1, commit: index - 1, entries: [{ term: 1, index, type: 'normal', data: Buffer.alloc(1) }] })
    send({ index, commit: index })
    return left()
  }
  return { outbox, sent, clock, send, left, write }
}

/** Returns an outbox that is delaying a commit notice. */
function inStreak(): ReturnType<typeof open> {
  const opened = open()
  for (let i = 0; i < commitNoticeStreakMin; i++) assert.deepEqual(opened.write(), ['entries', 'notice'])
  assert.deepEqual(opened.write(), ['entries'])
  return opened
}

test('a follower is notified of each commit at once while writes are far apart', () => {
  const { clock, write } = open()
  for (let i = 0; i < 3 * commitNoticeStreakMin; i++) {
    assert.deepEqual(write(), ['entries', 'notice'])
    clock.advance(commitNoticeDelayMs)
  }
})

test('the member whose client waits is sent to first, unless it waits for the other voters', () => {
  const recipients = (listeners: bigint[]): string[] => {
    const { outbox, sent } = open()
    outbox.onProposed(3n, 2)
    const entries = [{ term: 1, index: 1, type: 'normal', data: Buffer.alloc(1) } as const]
    const append = (to: bigint, index: number) => newMessage({ type: 'MsgApp', to, index, entries, listeners })
    outbox.send([append(2n, 0), append(3n, 0), append(2n, 1), append(3n, 1)])
    return sent.map(({ to, index }) => `${to}:${index}`)
  }
  assert.deepEqual(recipients([]), ['3:0', '2:0', '2:1', '3:1'])
  assert.deepEqual(recipients([3n]), ['2:0', '3:0', '2:1', '3:1'])
})

test('in a rapid series of writes only the last gets a commit notice, and the next write is not delayed', () => {
  const { clock, left, write } = inStreak()
  for (let i = 0; i < 5; i++) {
    clock.advance(commitNoticeDelayMs / 2)
    assert.deepEqual(write(), ['entries'])
  }
  clock.advance(commitNoticeDelayMs)
  assert.deepEqual(left(), ['notice'])
  assert.deepEqual(write(), ['entries', 'notice'])
})

test('a commit notice is not delayed if it follows the response to a read that waits for it', () => {
  const { send, left, write } = inStreak()
  send({ type: 'MsgReadIndexResp', index: commitNoticeStreakMin + 2 })
  left()
  assert.deepEqual(write(), ['entries', 'notice'])
})

test('a commit notice is not delayed if a write or read on the follower waits for it', () => {
  const { send, left, write } = inStreak()
  assert.deepEqual(write(2n), ['entries', 'notice'])
  assert.deepEqual(write(3n), ['entries'])
  send({ type: 'MsgReadIndexResp' })
  assert.deepEqual(left(), ['notice', 'MsgReadIndexResp'])
})

test('a leader that steps down sends its delayed notice once', () => {
  const { outbox, clock, left } = inStreak()
  outbox.reset()
  assert.deepEqual(left(), ['notice'])
  clock.advance(commitNoticeDelayMs)
  assert.deepEqual(left(), [])
})

test('a thousand rounds of reads a second add twenty empty appends to the queue of a follower that is behind', () => {
  const { clock, send, left } = open()
  for (let ms = 0; ms < 1000; ms++) {
    send({ index: 5, commit: 100 + ms })
    clock.advance(1)
  }
  assert.equal(left().length, 20)
})

test('an empty append is sent at once if it has another index, follower or leader, or commits more', () => {
  const { outbox, send, left } = open()
  const leaves = (fields: Partial<Message>): boolean => {
    send({ index: 5, commit: 3, ...fields })
    return left().length > 0
  }
  assert.deepEqual([leaves({}), leaves({})], [true, false])
  assert.deepEqual(
    [leaves({ index: 4 }), leaves({}), leaves({ commit: 4 }), leaves({ to: 3n })],
    [true, true, true, true],
  )
  outbox.reset()
  assert.ok(leaves({}))
})

test('a repeated acknowledgement is sent at once after a heartbeat, a rejection or a term change', () => {
  const { send, left } = open()
  const leaves = (fields: Partial<Message> = {}): boolean => {
    send({ type: 'MsgAppResp', term: 1, index: 5, ...fields })
    return left().length > 0
  }
  assert.deepEqual([leaves(), leaves()], [true, false])
  for (const between of [
    { type: 'MsgHeartbeatResp' } as const,
    { reject: true },
    { term: 2 },
    { index: 6 },
    { to: 3n },
  ]) {
    assert.deepEqual([leaves(between), leaves(), leaves()], [true, true, false])
  }
})

test('a response that the core keeps repeating is still sent every other time', () => {
  const { send, left } = open()
  for (let i = 0; i < 6; i++) send({ type: 'MsgAppResp', term: 3 })
  assert.equal(left().length, 3)
})
