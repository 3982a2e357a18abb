import assert from 'node:assert/strict'
import { test } from 'node:test'
import { MemberCondition } from '../member/condition/member-condition.ts'
import type { Availability, Facts, Finding } from '../member/condition/transitions.ts'
import { ClientDismissal } from './client-dismissal.ts'

const halted: Finding = { kind: 'halted', damage: { message: 'checksum', mayPass: false }, isSoleVoter: false }

function becomes(availability: Availability, outageStage: Facts['outageStage'] = 'lasting'): Finding {
  return {
    kind: 'availability',
    availability,
    outageStage,
    hasServingPeer: availability === 'stalled' || availability === 'cutOff',
  }
}

/** Counts how often each kind of connection is closed in two minutes. */
function countCloses(...reported: readonly Finding[]) {
  const counts = { stranded: 0, other: 0, idle: 0 }
  const stranded = {}
  const rounds = new Set<() => void>()
  const dismissal = new ClientDismissal({
    clock: {
      every: (_ms, run) => {
        rounds.add(run)
        return { cancel: () => void rounds.delete(run) }
      },
    },
    isStranded: (connection) => connection === stranded,
    dismiss: ({ selects, isUrgent }) => {
      counts.stranded += Number(selects(stranded))
      counts.other += Number(selects({}))
      counts.idle += Number(isUrgent && selects({}))
    },
  })
  const condition = new MemberCondition()
  condition.listen(() => dismissal.onCondition(condition))
  for (const finding of [{ kind: 'agreed' } as const, ...reported]) condition.report(finding)
  for (let second = 0; second < 120; second++) for (const run of rounds) run()
  return counts
}

test('a member that cannot serve closes all connections every second, until it has recovered', () => {
  for (const finding of [halted, becomes('stalled'), becomes('cutOff')])
    assert.deepEqual(countCloses(finding), { stranded: 120, other: 120, idle: 120 })
  assert.deepEqual(countCloses(becomes('cutOff'), becomes('available')), { stranded: 0, other: 0, idle: 0 })
})

test('no connection is closed during a brief outage, or after it', () => {
  for (const availability of ['stalled', 'cutOff', 'isolated', 'recovering'] as const)
    assert.deepEqual(countCloses(becomes(availability, 'brief')), { stranded: 0, other: 0, idle: 0 })
})

test('an isolated member keeps the connections that need no quorum', () => {
  assert.deepEqual(countCloses(becomes('isolated')), { stranded: 120, other: 0, idle: 0 })
})

test('a stalled member keeps all connections while no peer serves', () => {
  const stalled = {
    kind: 'availability',
    availability: 'stalled',
    hasServingPeer: false,
    outageStage: 'prolonged',
  } as const
  assert.deepEqual(countCloses(stalled), { stranded: 0, other: 0, idle: 0 })
})

test('a slow member asks its clients to reconnect less and less often, and risks no request', () => {
  assert.deepEqual(countCloses({ kind: 'slow', cause: 'disk' }), { stranded: 14, other: 14, idle: 0 })
})
