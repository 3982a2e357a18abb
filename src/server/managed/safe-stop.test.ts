import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Clock } from '../../platform/io/clock.ts'
import { createLogger } from '../../platform/telemetry/log.ts'
import { type Intent, waitUntilSafeToStop } from './safe-stop.ts'

/** A clock that advances instantly to each timer. */
function fastClock(): Clock {
  let nowMs = 0
  return {
    monotonicMs: () => nowMs,
    wallMs: () => nowMs,
    setTimer(ms, run) {
      setImmediate(() => {
        nowMs += ms
        run()
      })
      return { cancel: () => undefined }
    },
    every: () => ({ cancel: () => undefined }),
  }
}

interface Script {
  /** The controller's response at each second, or undefined for no response. */
  readonly intent: (second: number) => Intent | undefined
  readonly leave?: (second: number) => string | undefined
  readonly lacksLeader?: (second: number) => boolean
  readonly mustLeave?: boolean
  readonly removedAt?: number
  /** Whether the quorum guard allows the member to remove itself. */
  readonly removable?: boolean
}

async function run({
  intent,
  leave = () => undefined,
  lacksLeader = () => false,
  removedAt = Number.POSITIVE_INFINITY,
  removable = true,
  mustLeave = false,
}: Script) {
  const clock = fastClock()
  const second = (): number => clock.monotonicMs() / 1000
  let removed = false
  let tries = 0
  const logger = createLogger({ level: 'fatal', format: 'json', outputs: [], caller: 'test' })
  const end = await waitUntilSafeToStop({
    clock,
    logger,
    graceMs: 600_000,
    electionTimeoutMs: 1_000,
    leaveTimeoutMs: 60_000,
    queryIntent: async () => intent(second()),
    onWait: () => undefined,
    requestRestartPermit: async () => (lacksLeader(second()) ? undefined : leave(second())),
    lacksLeader: () => lacksLeader(second()),
    mustLeave: () => mustLeave,
    isRemoved: () => removed || second() >= removedAt,
    removeSelf: async () => {
      tries++
      removed = removable
      assert.ok(second() < 700, 'the kill has come')
    },
  })
  return { end, second: second(), tries }
}

const rows: (Script & { name: string; want: { end: string; second: number; tries?: number } })[] = [
  { name: 'uninstall stops immediately', intent: () => 'uninstall', want: { end: 'stop', second: 0 } },
  { name: 'scaling to zero stops immediately', intent: () => 'hibernate', want: { end: 'stop', second: 0 } },
  { name: 'a permitted restart stops immediately', intent: () => 'restart', want: { end: 'stop', second: 0 } },
  {
    name: 'a restart waits for a permit',
    intent: () => 'restart',
    leave: (s) => (s < 7 ? 'wait' : undefined),
    want: { end: 'stop', second: 7 },
  },
  {
    name: 'a leadership transfer is no permit',
    intent: () => 'restart',
    lacksLeader: (s) => s < 3 || s === 5,
    leave: (s) => (s < 7 ? 'wait' : undefined),
    want: { end: 'stop', second: 7 },
  },
  {
    name: 'a member that stays without a leader needs no permit',
    intent: () => 'restart',
    lacksLeader: () => true,
    want: { end: 'stop', second: 3 },
  },
  {
    name: 'a restart stops waiting for a permit after the timeout',
    intent: () => 'restart',
    leave: () => 'wait',
    want: { end: 'stop', second: 60 },
  },
  {
    name: 'a member that loses its data waits for a permit beyond the timeout and an election, and then removes itself',
    intent: () => 'restart',
    mustLeave: true,
    lacksLeader: (s) => s === 70,
    leave: (s) => (s < 200 ? 'wait' : undefined),
    want: { end: 'removed', second: 201, tries: 1 },
  },
  {
    name: 'a member that loses its data and cannot be removed stops before the kill',
    intent: () => 'restart',
    mustLeave: true,
    removable: false,
    want: { end: 'stop', second: 570 },
  },
  {
    name: 'a member that loses its data outwaits a long election',
    intent: () => 'restart',
    mustLeave: true,
    lacksLeader: (s) => s >= 2 && s < 100,
    leave: (s) => (s < 2 ? 'wait' : undefined),
    want: { end: 'removed', second: 101, tries: 1 },
  },
  {
    name: 'a member that loses its data waits for a first leader',
    intent: () => 'restart',
    mustLeave: true,
    lacksLeader: (s) => s < 20,
    want: { end: 'removed', second: 21, tries: 1 },
  },
  {
    name: 'a member that loses its data waits only until the timeout for a cluster that has no leader',
    intent: () => 'restart',
    mustLeave: true,
    lacksLeader: () => true,
    want: { end: 'stop', second: 60, tries: 0 },
  },
  {
    name: 'on scale-down the member keeps voting until it is removed',
    intent: () => 'decommission',
    removedAt: 200,
    want: { end: 'removed', second: 200 },
  },
  {
    name: 'a scale-up during a scale-down turns it into a restart',
    intent: (s) => (s < 30 ? 'decommission' : 'restart'),
    want: { end: 'stop', second: 30 },
  },
  {
    name: 'without a controller response, the member stops if the leader permits it',
    intent: () => undefined,
    want: { end: 'stop', second: 5 },
  },
  {
    name: 'without a controller response or a permit, the member keeps polling the controller',
    intent: (s) => (s < 60 ? undefined : 'decommission'),
    leave: () => 'wait',
    removedAt: 65,
    want: { end: 'removed', second: 65 },
  },
  {
    name: 'if the controller never responds, the member stops before the kill and never removes itself',
    intent: () => undefined,
    leave: () => 'wait',
    want: { end: 'stop', second: 570, tries: 0 },
  },
  {
    name: 'if the controller crashes after ordering removal, the member eventually removes itself',
    intent: (s) => (s < 3 ? 'decommission' : undefined),
    leave: () => 'wait',
    want: { end: 'removed', second: 481, tries: 1 },
  },
]
for (const { name, want, ...script } of rows) {
  test(name, async () => {
    const { end, second, tries } = await run(script)
    assert.deepEqual({ end, second }, { end: want.end, second: want.second })
    if (want.tries !== undefined) assert.equal(tries, want.tries)
  })
}

test('a member whose removal is rejected keeps retrying and voting', async () => {
  const script = {
    intent: (s: number) => (s < 3 ? ('decommission' as const) : undefined),
    removable: false,
    removedAt: 599,
  }
  const { end, tries } = await run(script)
  assert.equal(end, 'removed')
  assert.ok(tries > 50, String(tries))
})
