import assert from 'node:assert/strict'
import { mock, test } from 'node:test'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { SimulatedClock } from '../../../../test/support/simulated/clock.ts'
import { Placement } from './placement.ts'
import { PlacementLoop } from './placement-loop.ts'
import { idleReport, isQuorum } from './report.fixture.ts'
import type { VitalsReport } from './report.ts'

const defaults = {
  isLeader: true,
  /** Undefined without regions. */
  isRegionLeader: undefined as boolean | undefined,
  avoidsSlowMembers: true,
  /** Undefined without writes. */
  syncMs: undefined as number | undefined,
  roundTripMs: 10,
  isWriting: false,
  writeDenial: undefined as Error | undefined,
  syncError: undefined as Error | undefined,
  callError: undefined as Error | undefined,
  leadTransferee: 0n,
  transfer: 'moves' as 'moves' | 'fails' | 'hangs',
  disconnected: 0n,
  unmeasured: 0n,
  unstable: 0n,
  behind: 0n,
  leaving: 0n,
}

/** Member 1 of three, with a real `Placement`. It uses half a core, and writes 2,000 bytes a second. */
function setUp(changes: Partial<typeof defaults> = {}) {
  const state = { ...defaults, ...changes }
  const clock = Object.assign(new SimulatedClock(), { cpuMs: (): number => clock.monotonicMs() / 2 })
  const placement = new Placement({ ...state, memberId: 1n, priority: 1, isQuorum, condition: () => 'healthy' })
  const onRound = mock.method(placement, 'onRound')
  const planTransfer = mock.method(placement, 'planTransfer')
  const events: string[] = []
  const sent: VitalsReport[] = []
  const record =
    (name: string) =>
    (...values: unknown[]) =>
      void events.push([name, ...values].join(' ').trim())
  const transfer = async (...values: unknown[]): Promise<void> => {
    record('transfer')(...values)
    if (state.transfer === 'hangs') await new Promise(() => undefined)
    if (state.transfer === 'moves') Object.assign(state, { isLeader: false, isRegionLeader: false })
  }
  const firstFlush = { startMs: 5, endMs: 8 }
  const regions = {
    get isRegionLeader() {
      return state.isRegionLeader
    },
    electionTimeoutMs: 5_000,
    successors: () => (state.isRegionLeader ? [3n, 2n] : []),
    stepDown: () => transfer('region'),
  }
  const parts = {
    memberId: 1n,
    clock,
    placement,
    onFatal: assert.ifError,
    regions: state.isRegionLeader === undefined ? undefined : regions,
    logger: {
      info: () => events.push('log info'),
      warn: () => events.push('log warn'),
      debug: () => events.push('log debug'),
    },
    log: {
      get stats() {
        return { bytesWritten: 2 * clock.monotonicMs() }
      },
      get lastFlush() {
        return state.syncMs === undefined ? firstFlush : { startMs: 0, endMs: state.syncMs }
      },
      get isWriting() {
        return state.isWriting
      },
      rewriteHardState: async () => state.syncError && Promise.reject(state.syncError),
    },
    condition: {
      report: ({ cause }: { cause?: string }) => record('condition')(cause),
      checkProposal: () => state.writeDenial,
    },
    machine: { membership: { members: () => [{ id: 1n }, { id: 2n }, { id: 3n }] } },
    consensus: {
      term: 5,
      status: () => ({ term: 5, leadTransferee: state.leadTransferee }),
      disk: { began: record('disk began'), ended: record('disk ended') },
      onDiskFailure: record('disk failed'),
    },
    peers: {
      connectivity: {
        isConnected: (id: bigint) => id !== state.disconnected,
        isStablyConnected: (id: bigint) => id !== state.unstable,
      },
      roundTripMs: (id: bigint) => (id === state.unmeasured ? Number.POSITIVE_INFINITY : state.roundTripMs),
      call: async (_to: bigint, _name: string, report: VitalsReport) => {
        if (state.callError !== undefined) throw state.callError
        sent.push(report)
        return idleReport
      },
    },
    leadership: {
      get isLeader() {
        return state.isLeader
      },
      onRound: record('round'),
      successors: () => [2n, 3n],
      isBehind: (id: bigint) => id === state.behind,
      yieldTo: transfer,
      transferTo: async () => {
        if (state.transfer === 'fails') throw new Error('timed out')
        await nextTurn()
        parts.consensus.term++
      },
    },
    leavePermits: { isLeaving: (id: bigint) => id === state.leaving },
  }
  const loop = new PlacementLoop(parts as unknown as ConstructorParameters<typeof PlacementLoop>[0])
  loop.start()
  /** Returns the inputs of `Placement` in the last round. */
  const run = async (rounds: number) => {
    const untilMs = clock.monotonicMs() + rounds * 1_300
    for (const last = onRound.mock.callCount() + rounds; onRound.mock.callCount() < last; await nextTurn()) {
      clock.advance(clock.nextTimerMs ?? assert.fail('the loop has stopped'))
      assert.ok(clock.monotonicMs() <= untilMs)
    }
    return { round: onRound.mock.calls.at(-1)?.arguments[0], tenure: planTransfer.mock.calls.at(-1)?.arguments[0] }
  }
  const seen = (prefix: string): string[] => events.filter((event) => event.startsWith(prefix))
  return { loop, placement, state, clock, sent, run, seen }
}

test('a round lasts a second, and measures the timers, the CPU time, the writes and each flush once', async () => {
  const { run, seen } = setUp()
  assert.deepEqual((await run(1)).round?.syncsMs, [3])
  const { round } = await run(1)
  assert.ok(round !== undefined && round.elapsedMs >= 1_000)
  assert.deepEqual([round.syncsMs, round.cpuMs, round.leaderBytesPerSecond], [[], round.elapsedMs / 2, 2_000])
  assert.deepEqual(new Set(round.timerDelaysMs), new Set([0]))
  assert.equal(seen('round').length, 2)
})

test('the delay between samples varies', () => {
  const { clock } = setUp()
  clock.advance(100)
  assert.equal(clock.nextTimerMs, 224)
})

test("a follower's writes fill no link, unless it leads a region", async () => {
  for (const isRegionLeader of [undefined, false, true])
    assert.equal(
      (await setUp({ isLeader: false, isRegionLeader }).run(1)).round?.leaderBytesPerSecond,
      isRegionLeader ? 2_000 : 0,
    )
})

test('only connected peers with a known round trip are measured', async () => {
  for (const changes of [{ disconnected: 2n }, { unmeasured: 2n }]) {
    const { loop, state, run } = setUp(changes)
    assert.deepEqual((await run(1)).round?.roundTripsMs, new Map([[3n, 10]]))
    state.roundTripMs = 25
    await run(1)
    assert.equal(loop.quorumRoundTripMs, 25)
  }
})

// biome-ignore format: one row per rule
const tenures: readonly [string, Partial<typeof defaults>, bigint[]?][] = [
  ['all voters can succeed the leader', {}, [2n, 3n]],
  ['a voter that has just connected is no successor', { unstable: 2n }, [3n]],
  ['a voter whose log is behind is no successor', { behind: 2n }, [3n]],
  ['a voter that is about to restart is no successor', { leaving: 2n }, [3n]],
  ['a region leader considers only the member that it would step down for', { isLeader: false, isRegionLeader: true }, [3n]],
  ['a follower has no tenure', { isLeader: false }],
  ['no transfer is planned during another', { leadTransferee: 2n }],
]
for (const [name, changes, successors] of tenures) {
  test(name, async () => {
    const isRegional = changes.isRegionLeader === true
    assert.deepEqual((await setUp(changes).run(1)).tenure, successors && { term: 5, isRegional, successors })
  })
}

for (const [role, changes, request] of [
  ['leader', {}, 'transfer 2 slow'],
  ['leader of all regions', { isRegionLeader: true }, 'transfer 2 slow 5000'],
  ['region leader', { isLeader: false, isRegionLeader: true }, 'transfer region'],
] as const) {
  for (const [transfer, kind] of [
    ['moves', 'slow'],
    ['fails', 'failed'],
    ['hangs', undefined],
  ] as const) {
    test(`a slow ${role} whose transfer ${transfer} tells its peers at once, and retries only after a failure`, async () => {
      const { loop, sent, run, seen } = setUp({ ...changes, transfer, syncMs: 500 })
      await run(12)
      assert.deepEqual([seen('transfer'), sent.at(-1)?.transfers[0]?.kind], [[request], kind])
      await run(8)
      assert.equal(seen('transfer').length, transfer === 'fails' ? 2 : 1)
      assert.deepEqual(loop.transfers, { slow: Number(transfer === 'moves'), overloaded: 0, preference: 0 })
    })
  }
}

test('a verdict and its end are logged once, and change the condition only if reactions are on', async () => {
  for (const avoidsSlowMembers of [true, false]) {
    const { loop, state, run, seen } = setUp({ avoidsSlowMembers, syncMs: 500 })
    await run(12)
    assert.deepEqual(
      [loop.slowCause, seen('condition').at(-1)],
      ['disk', avoidsSlowMembers ? 'condition disk' : 'condition'],
    )
    state.syncMs = 1
    await run(35)
    assert.deepEqual([seen('log'), seen('condition').at(-1)], [['log warn', 'log info'], 'condition'])
  }
})

for (const [name, changes, expected] of [
  ['the stall detector watches the sync of an idle disk', {}, ['disk began log', 'disk ended log']],
  ['a failed sync is a disk failure', { syncError: new Error('EIO') }, ['disk began log', 'disk failed Error: EIO']],
  ['a log that is being written gets no extra sync', { isWriting: true }, []],
  ['a member that must not write gets no extra sync', { writeDenial: new Error('halted') }, []],
] as const) {
  test(name, async () => {
    const { run, seen } = setUp(changes)
    await run(21)
    assert.deepEqual(seen('disk'), expected)
  })
}

test('reports are sent only when due, and a failed exchange is logged', async () => {
  const { state, sent, run, seen } = setUp()
  await run(5)
  state.callError = new Error('unreachable')
  await run(1)
  assert.deepEqual([sent.length, seen('log debug').length], [2, 2])
})

test("a peer's first report is recorded, and gets this member's in response", () => {
  const { loop, placement } = setUp()
  const response = loop.serve(2n, { ...idleReport, priority: 7 })
  assert.deepEqual([response.priority, placement.fitnessOf(2n).priority], [1, 7])
})

test("peers learn the term of an operator's choice at once, unless the transfer fails", async () => {
  const { loop, placement, state, sent } = setUp({ transfer: 'fails' })
  await assert.rejects(loop.moveLeader(2n, 1_000))
  assert.equal(placement.history.isChosen(5), false)
  state.transfer = 'moves'
  await loop.moveLeader(2n, 1_000)
  assert.deepEqual(
    sent.map(({ chosenTerm }) => chosenTerm),
    [6, 6],
  )
})

test('a stopped loop has no timer, and exchanges no reports', async () => {
  const { loop, clock, sent } = setUp()
  loop.stop()
  await loop.moveLeader(2n, 1_000)
  assert.deepEqual([clock.nextTimerMs, sent], [undefined, []])
  assert.throws(() => loop.serve(2n, idleReport), { reason: 'Stopped' })
})
