import assert from 'node:assert/strict'
import { test } from 'node:test'
import { SimulatedClock } from '../../../../test/support/simulated/clock.ts'
import type { Entry } from '../../../consensus/raft/entry.ts'
import { MemberStatus } from '../../../generated/keelson/regions.ts'
import { CatchUpPins } from '../../member/transfer/catch-up.ts'
import { FetchServer } from './fetch-server.ts'
import { Fetcher } from './fetcher.ts'
import type { LocalGroup } from './local-group.ts'
import { PeerView } from './peer-view.ts'
import type { TierPorts, TierSettings } from './ports.ts'

test("a joining region is served again after its snapshot's receiver has crashed, even in an idle cluster", () => {
  const crashed = 21n
  const neighbor = 22n
  const clock = new SimulatedClock()
  const snapshotsSent: bigint[] = []
  const settings = {
    region: 1n,
    localElectionTicks: 10,
    globalHeartbeatTicks: 5,
    globalElectionTicks: 50,
  } as TierSettings
  const ports = {
    regions: () => [{ id: 2n, members: [{ id: crashed }, { id: neighbor }] }],
    committed: {
      durableIndex: () => 100,
      entriesAfter: () => undefined,
      snapshotReceivers: () => catchUp.receivers,
      sendSnapshot: (to: bigint) => {
        snapshotsSent.push(to)
        catchUp.pin(to, 100)(true)
      },
    },
  } as unknown as TierPorts
  const peers = new PeerView(settings, ports)
  const server = new FetchServer(settings, ports, peers)
  const catchUp: CatchUpPins = new CatchUpPins({
    clock,
    keepEntries: 10,
    pinLog: () => () => undefined,
    progressOf: (id) => server.progressOf(id),
  })
  const requestAfter = (seconds: number): void => {
    clock.advance(seconds * 1_000)
    peers.ticks += seconds * 10
    catchUp.releaseFinishedPins()
    server.serve(neighbor, 0)
  }
  server.serve(crashed, 0)
  peers.onStatus(crashed, MemberStatus.create({ region: 2n, durableIndex: 100, aheadOfRegion: true }))
  requestAfter(10)
  assert.deepEqual(snapshotsSent, [crashed])
  requestAfter(30)
  assert.deepEqual(snapshotsSent, [crashed, neighbor])
})

/** Fetches 50 responses of 4 MiB over a link that carries one at a time. Returns how many were sent, and the ticks that it took. */
function fetchOverLink(ticksPerResponse: number, isLost = (_response: number) => false) {
  const settings = { region: 1n, localElectionTicks: 10, globalElectionTicks: 50 } as TierSettings
  const data = Buffer.alloc(4 * 2 ** 20)
  const link: { entries: Entry[]; arrivalTick: number }[] = []
  let held = 1
  let sent = 0
  const source = {
    committed: { durableIndex: () => 51, entriesAfter: (index: number) => [{ index: index + 1, data }] },
    send: (_to: bigint, { value: { entries } }: { value: { entries: Entry[] } }) => {
      const arrivalTick = (link.at(-1)?.arrivalTick ?? peers.ticks) + ticksPerResponse
      assert.ok(sent < 1000, 'the copies multiply')
      if (!isLost(sent++)) link.push({ entries, arrivalTick })
    },
  } as unknown as TierPorts
  const peers = new PeerView(settings, source)
  const server = new FetchServer(settings, source, peers)
  const receiver = {
    committed: { lastIndex: () => held, durableIndex: () => held, append: () => held++ },
    send: (_to: bigint, { value }: { value: number }) => server.serve(2n, value),
  } as unknown as TierPorts
  const fetcher = new Fetcher(settings, receiver, {} as LocalGroup, peers)
  for (; !fetcher.ensure(51, 1n, { isNeighbor: true }); peers.ticks++) {
    fetcher.tick()
    if (link[0]?.arrivalTick === peers.ticks) fetcher.onEntries(1n, link.shift()?.entries ?? [])
  }
  return { sent, ticks: peers.ticks }
}

for (const ticksPerResponse of [2, 12, 40, 130]) {
  test(`a fetch sends few responses twice if each takes ${ticksPerResponse} ticks`, () => {
    const { sent } = fetchOverLink(ticksPerResponse)
    assert.ok(sent <= 60, `${sent} responses`)
  })
}

test('a lost response on a fast link is repeated at the next request', () => {
  const { ticks } = fetchOverLink(2, (response) => response === 20)
  assert.ok(ticks <= fetchOverLink(2).ticks + 11, `${ticks} ticks`)
})
