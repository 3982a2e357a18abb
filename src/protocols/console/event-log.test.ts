import assert from 'node:assert/strict'
import { test } from 'node:test'
import { PeerStats } from '../../consensus/peer/peer-stats.ts'
import { EventLog, eventsKept } from './event-log.ts'
import type { Observation } from './observation.ts'

test('each difference between two observations is one event, and the number of events is bounded', () => {
  const log = new EventLog(() => 0)
  const members = (...names: string[]) =>
    new Map(names.map((name) => [name, { name, isLearner: false, peerUrls: 'url' }]))
  let now: Observation = {
    term: 2,
    leaderId: 'a',
    disk: 'working',
    members: members('a', 'b'),
    alarms: [],
    peers: new Map(),
  }
  const record = (change: Partial<Observation>): string[] => {
    const earlier = log.events
    now = { ...now, ...change }
    log.record(now)
    return log.events.filter((event) => !earlier.includes(event)).map(({ text }) => text)
  }
  assert.deepEqual(record({}), ['The member started', 'a is the leader in term 2'])
  assert.deepEqual(record({}), [])
  assert.deepEqual(record({ leaderId: undefined, disk: 'stalled' }), ['Lost the leader a', 'The disk stalled'])
  assert.deepEqual(record({ alarms: [{ memberId: 'b', alarm: 'NOSPACE' }] }), ['NOSPACE was raised for b'])
  assert.deepEqual(record({ alarms: [] }), ['NOSPACE was disarmed for b'])
  assert.deepEqual(record({ members: members('a', 'c') }), ['c was added as a voter at url', 'b was removed'])
  const peer = { ...new PeerStats(12n), active: true, disconnects: 1, snapshotSendSuccesses: 1 }
  assert.deepEqual(record({ peers: new Map([['c', peer]]) }), [
    'Lost the connection to c',
    'Reconnected to c',
    'Sent a snapshot to c',
  ])
  for (let term = 3; term < 200; term++) record({ term, leaderId: 'a' })
  assert.equal(log.events.length, eventsKept)
  assert.equal(log.events.at(-1)?.text, 'a is the leader in term 199')
})
