import assert from 'node:assert/strict'
import { test } from 'node:test'
import { SimulatedClock } from '../../../../test/support/simulated/clock.ts'
import { MemberStatus } from '../../../generated/keelson/regions.ts'
import { CatchUpPins } from '../../member/transfer/catch-up.ts'
import { FetchServer } from './fetch-server.ts'
import { PeerView } from './peer-view.ts'
import type { TierPorts, TierSettings } from './ports.ts'

test("a joining region is served again after its snapshot's receiver has crashed, even in an idle cluster", () => {
  const [crashed, neighbor] = [21n, 22n]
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
