import assert from 'node:assert/strict'
import { test } from 'node:test'
import { StatusResponse } from '../../generated/etcdserverpb/maintenance.ts'
import { ClusterFeed } from './cluster-feed.ts'
import type { MemberCalls, MemberPorts } from './member-calls.ts'

/** Polls three members. The third is silent, and `isLinked` says whether its peers are connected to it in their nth report. */
async function pollWithSilentMember(isLinked: (nth: number) => boolean): Promise<string> {
  const members = [1n, 2n, 3n].map((id) => {
    const url = `http://m${id}`
    return { id, name: `m${id}`, peerUrls: [`${url}:2380`], clientUrls: [`${url}:2379`], isLearner: false }
  })
  const host = {
    clusterId: 9n,
    cluster: { members: () => members },
    maintenance: { alarms: () => [] },
    summary: () => ({ revision: 1, compactRevision: 0, keyCount: 0 }),
  }
  const reports = new Map<bigint, number>()
  const calls = {
    async report(id: bigint) {
      if (id === 3n) throw new Error('timed out')
      reports.set(id, (reports.get(id) ?? 0) + 1)
      const status = StatusResponse.encode({ header: { clusterId: 9n, memberId: id }, leader: 1n, raftTerm: 2 })
      const details = { peers: [{ id: '3', connected: isLinked(reports.get(id) ?? 0) }], certificates: [] }
      return { status: status.toString('base64'), metrics: '', nowMs: 0, details, samples: [] }
    },
    describeFailure: () => ({ trouble: 'timed out', reason: undefined, isUnresponsive: false }),
  }
  const ports = { host, clock: { monotonicMs: () => 0, wallMs: () => 0 } }
  const feed = new ClusterFeed(ports as unknown as MemberPorts, calls as unknown as MemberCalls)
  return JSON.stringify((await feed.pollNow()).findings)
}

test('a member whose links break during a poll is not reported as connected', async () => {
  assert.doesNotMatch(await pollWithSilentMember((nth) => nth === 1), /is connected to m1/)
})

test('a silent member whose links have lasted is reported as connected', async () => {
  assert.match(await pollWithSilentMember(() => true), /is connected to m1/)
})
