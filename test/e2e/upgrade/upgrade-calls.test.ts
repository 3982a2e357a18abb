/** Checks the table of peer calls against the previous release. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { callTable } from '../../../src/consensus/peer/call-table.ts'
import { callNames, type RequestInitOf, sendCall, type UnsignedCallName } from '../../../src/consensus/peer/calls.ts'
import { PeerClient } from '../../../src/consensus/peer/peer-client.ts'
import { callPath } from '../../../src/consensus/peer/wire-names.ts'
import { realClock } from '../../../src/platform/io/clock.ts'
import { methods } from '../../support/client.ts'
import { startCluster } from '../../support/cluster.ts'
import { eventually } from '../../support/eventually.ts'
import { builtRelease, missingRelease, previousRelease } from '../../support/releases.ts'

const sample = { keys: ['a'], withValues: true }
/** The calls that change nothing, and whose messages are not protobuf. */
const queries: { readonly [Name in UnsignedCallName]?: RequestInitOf<Name> } = {
  leaseRenewMany: [7n],
  snapshotStatus: {},
  snapshotOffer: { format: 'unknown', fileBytes: 1, rowBytes: 1 },
  historySample: sample,
  historyTally: sample,
  historyHash: { from: { main: 0, sub: 0 }, revision: 2, compactRevision: -1 },
  historyEvidence: { ...sample, revision: 0 },
  vitals: {
    vitals: {
      syncMs: 0,
      lastSyncMs: 0,
      lagMs: 0,
      cpuPercent: 0,
      starvedPercent: 0,
      distanceMs: 0,
      linkDelayMs: 0,
      connectedPeers: 1,
    },
    condition: 'healthy',
    priority: 1,
    isSlow: false,
    isOverloaded: false,
    suspectsDisk: false,
    transfers: [],
    chosenTerm: 0,
  },
  console: { ask: 'report', afterMs: 0 },
}

const { version } = previousRelease
const program = builtRelease(version)
const skip = program === undefined && missingRelease(version)
const isServed = (name: (typeof callNames)[number]): boolean =>
  callTable[name].since.localeCompare(version, 'en', { numeric: true }) <= 0

test(`release ${version} serves the calls that the table lists for it, and its responses are valid`, {
  skip,
}, async (t) => {
  await using cluster = await startCluster({
    members: 2,
    prepare: (prepared) => {
      prepared.member(0).program = program
    },
  })
  const earlier = cluster.member(0)
  const current = cluster.member(1)
  const leader = await cluster.leader()
  if (leader !== earlier) await leader.client.call(methods.moveLeader, { targetId: earlier.id })
  const { header } = await current.client.put('a', '1')
  await earlier.client.put('b', '1')

  // A member that knows a call rejects a GET with status 405, and runs no handler.
  for (const name of callNames.filter((each) => !each.startsWith('lifecycle'))) {
    const response = await fetch(`${earlier.peerUrl}${callPath}${name}`)
    assert.equal(response.status, isServed(name) ? 405 : 404, `${name}: ${await response.text()}`)
  }

  const identity = { clusterId: header?.clusterId ?? 0n, memberId: current.id, version: '3.7.1' }
  const client = new PeerClient({ clock: realClock, identity })
  t.after(() => client.close())
  const call = <Name extends UnsignedCallName>(name: Name, request: RequestInitOf<Name>) =>
    sendCall(client, earlier.peerUrl, name, request, { timeoutMs: 30_000 })
  for (const name of (Object.keys(queries) as UnsignedCallName[]).filter(isServed)) await call(name, queries[name])
  const readSample = async () => (await call('console', { ask: 'report', afterMs: 0 }))?.samples[0]
  await eventually('the report has a sample', readSample)
})
