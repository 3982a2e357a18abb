import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setImmediate } from 'node:timers/promises'
import { AlarmAction } from '../../../generated/etcdserverpb/maintenance.ts'
import { silentLogger } from '../../../platform/telemetry/log.ts'
import { AlarmType, type CommandRequest } from '../../../protocols/api/calls/member-port.ts'
import { RequestError } from '../../../rules/errors.ts'
import { Alarms } from '../../../state/cluster/alarms.ts'
import { RowCounter } from '../../../storage/engine/applied.ts'
import { SpaceQuota, type SpaceQuotaOptions } from './space-quota.ts'

type Finish = (error: RequestError | undefined) => void

/** Creates member 1 of 3 with a quota of 1000 bytes. Proposals are applied when the test calls `commit`. */
function setUp(options: Partial<SpaceQuotaOptions> = {}) {
  const state = { bytes: 0, leads: false, nowMs: 0 }
  const alarms = new Alarms(new RowCounter())
  const proposed: { request: CommandRequest; finish: Finish }[] = []
  const space = new SpaceQuota({
    nowMs: () => state.nowMs,
    memberId: 1n,
    quotaBytes: 1000,
    autoDisarm: true,
    alarms,
    logger: silentLogger,
    logicalBytes: () => state.bytes,
    memoryUsage: () => 0,
    isLeader: () => state.leads,
    isMember: (id) => id <= 3n,
    isAbsent: (id) => id === 3n,
    propose: (request, finish) => proposed.push({ request, finish }),
    ...options,
  })
  const commit = (): void => {
    const next = proposed.shift()
    assert.ok(next?.request.case === 'alarm', 'an alarm is on its way')
    const { action, memberId } = next.request.value
    if (action === AlarmAction.ACTIVATE) alarms.activate(memberId, AlarmType.NOSPACE)
    else alarms.deactivate(memberId, AlarmType.NOSPACE)
    next.finish(undefined)
  }
  const fail = (): void => proposed.shift()?.finish(new RequestError('Timeout'))
  return { state, alarms, proposed, space, commit, fail }
}

test('the quota is exceeded when size plus cost reaches it, and the alarm is raised once', async () => {
  const { state, alarms, proposed, space, commit, fail } = setUp()
  state.bytes = 700
  assert.equal(space.check(299), undefined)
  assert.equal(space.check(0), undefined)
  const rejects = () => assert.rejects(space.check(300) ?? assert.fail('it fits'), { reason: 'NoSpace' })
  const rejections = [rejects(), rejects()]
  assert.equal(proposed.length, 1)
  fail() // no leader: the next request that does not fit raises the alarm again
  rejections.push(rejects())
  commit()
  await Promise.all(rejections)
  assert.deepEqual(alarms.list(), [{ memberId: 1n, alarm: AlarmType.NOSPACE }])
  await rejects()
  assert.equal(proposed.length, 0)
  for (const quotaBytes of [0, -1]) assert.equal(setUp({ quotaBytes }).space.check(1e12), undefined)
})

test('a request is rejected only once the alarm is active', async () => {
  const { alarms, space, commit } = setUp()
  const alarmsAtRejection = space.check(1000)?.catch(() => alarms.list())
  await setImmediate()
  commit()
  assert.deepEqual(await alarmsAtRejection, [{ memberId: 1n, alarm: AlarmType.NOSPACE }])
})

test('only a compaction that leaves a tenth of the quota free disarms the alarm', () => {
  const { state, alarms, proposed, space, commit, fail } = setUp()
  alarms.activate(1n, AlarmType.NOSPACE)
  alarms.activate(1n, AlarmType.CORRUPT)
  state.bytes = 100
  space.tick()
  assert.equal(proposed.length, 0, 'an alarm that is set by hand stays until a compaction')
  state.bytes = 901
  space.onCompacted()
  state.bytes = 900
  space.tick()
  assert.equal(proposed.length, 0, 'a compaction that left too little is over')
  space.onCompacted()
  state.nowMs = 4_999
  space.tick()
  assert.equal(proposed.length, 0, 'whoever disarms by hand finds the alarm for a while')
  state.nowMs = 5_000
  space.tick()
  assert.equal(proposed.length, 1)
  fail()
  space.tick()
  commit()
  assert.deepEqual(alarms.list(), [{ memberId: 1n, alarm: AlarmType.CORRUPT }])
  space.tick()
  assert.equal(proposed.length, 0)
})

test("each member disarms its own alarm, and the leader disarms a removed member's", () => {
  const { state, alarms, proposed, space, commit } = setUp()
  alarms.activate(2n, AlarmType.NOSPACE)
  alarms.activate(7n, AlarmType.NOSPACE)
  space.onCompacted()
  state.nowMs = 5_000
  space.tick()
  assert.equal(proposed.length, 0)
  state.leads = true
  space.tick()
  commit()
  space.tick()
  assert.deepEqual(alarms.list(), [{ memberId: 2n, alarm: AlarmType.NOSPACE }])
  assert.equal(proposed.length, 0)
})

test('without --auto-disarm-nospace an alarm stays active', () => {
  const { state, alarms, proposed, space } = setUp({ autoDisarm: false })
  alarms.activate(1n, AlarmType.NOSPACE)
  space.onCompacted()
  state.nowMs = 5_000
  space.tick()
  assert.equal(proposed.length, 0)
})

test('an alarm that is applied after its timeout and after the compaction that freed space is still disarmed', () => {
  const { state, alarms, space, commit, fail } = setUp()
  state.bytes = 990
  space.raiseAlarmIfExceeded(300)
  fail()
  state.bytes = 100
  space.onCompacted()
  alarms.activate(1n, AlarmType.NOSPACE)
  for (state.nowMs of [0, 5_000]) space.tick()
  commit()
  assert.deepEqual(alarms.list(), [])
})

test('an alarm caused by one large request is disarmed if the store is compacted and has free space', () => {
  for (const [compacted, bytes, disarms] of [
    [true, 600, 1],
    [true, 901, 0],
    [false, 600, 0],
  ] as const) {
    const { state, proposed, space, commit } = setUp()
    state.bytes = bytes
    if (compacted) space.onCompacted()
    state.nowMs = 60_000
    space.raiseAlarmIfExceeded(450)
    commit()
    for (state.nowMs of [60_000, 64_999]) space.tick()
    assert.equal(proposed.length, 0)
    state.nowMs = 65_000
    space.tick()
    assert.equal(proposed.length, disarms)
  }
})

test('the leader disarms the alarm of a member that went down after the last compaction', () => {
  const { state, alarms, space, commit } = setUp()
  state.leads = true
  space.onCompacted()
  alarms.activate(3n, AlarmType.NOSPACE)
  for (state.nowMs of [60_000, 65_000]) space.tick()
  commit()
  assert.deepEqual(alarms.list(), [])
})
