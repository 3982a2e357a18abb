/**
 * Sends concurrent fuzzed requests to three members. After each round they must agree on all revisions, users, roles,
 * leases, members and alarms.
 */

import assert from 'node:assert/strict'
import * as fc from 'fast-check'
import { AuthService } from '../../src/generated/etcdserverpb/auth.ts'
import { AlarmAction, DowngradeAction } from '../../src/generated/etcdserverpb/maintenance.ts'
import { methods } from '../support/client.ts'
import type { ClusterMember, TestCluster } from '../support/cluster.ts'
import { startCluster } from '../support/cluster.ts'
import { eventually } from '../support/eventually.ts'
import { doCall, fuzzedCall } from './rpc-fuzz.ts'

export interface FuzzClusterOptions {
  readonly rounds: number
  readonly callsARound: number
  /** Determines the calls, but not the order in which they arrive. */
  readonly seed: number
  readonly say: (line: string) => void
}

export async function fuzzCluster({ rounds, callsARound, seed, say }: FuzzClusterOptions): Promise<void> {
  await using cluster = await startCluster({ args: ['--bcrypt-cost=4'] })
  for (let round = 0; round < rounds; round++) {
    const calls = await fc.sample(fuzzedCall(), { numRuns: callsARound, seed: (seed + round) % 2 ** 31 })
    const outcomes = await Promise.allSettled(
      calls.map((call, i) => doCall(cluster.member(i % cluster.members.length).client.grpc, call)),
    )
    const failed = outcomes.find((outcome) => outcome.status === 'rejected')
    try {
      if (failed !== undefined) throw failed.reason
      await settle(cluster)
      await cluster.assertConsistent()
      await sameEverywhere(cluster)
    } catch (cause) {
      throw new Error(`seed ${seed}, round ${round}\n${complaints(cluster)}`, { cause })
    }
    const revision = await cluster.assertConsistent()
    say(`round ${round}: ${calls.length} calls, all members the same at revision ${revision}`)
  }
}

/** Returns the errors in the members' logs. */
function complaints(cluster: TestCluster): string {
  const lines = cluster.running.flatMap(({ name, running }) =>
    running.lines
      .filter(({ level }) => level === 'error' || level === 'fatal' || level === 'raw')
      .map((line) => `${name}: ${JSON.stringify(line)}`),
  )
  return lines.slice(-20).join('\n')
}

/** Clears leftover state, such as alarms, that would make the next round's calls fail trivially. */
async function settle(cluster: TestCluster): Promise<void> {
  const { client } = await cluster.leader()
  const { alarms } = await client.call(methods.alarm, {})
  for (const alarm of alarms) await client.call(methods.alarm, { action: AlarmAction.DEACTIVATE, ...alarm })
  await client.call(methods.downgrade, { action: DowngradeAction.CANCEL })
  const { members } = await client.call(methods.memberList, { linearizable: true })
  for (const { id, isLearner } of members) if (isLearner) await client.call(methods.memberRemove, { id })
}

async function sameEverywhere(cluster: TestCluster): Promise<void> {
  // A lagging member catches up, but a divergent one never does.
  await eventually('all members have the same state', async () => {
    const states = await Promise.all(cluster.members.map(stateOf))
    for (const state of states) if (state !== states[0]) assert.equal(state, states[0])
    return true
  })
}

async function stateOf({ client }: ClusterMember): Promise<string> {
  const [users, roles, leases, members, alarms] = await Promise.all([
    client.call(AuthService.methods.userList, {}),
    client.call(AuthService.methods.roleList, {}),
    client.call(methods.leaseLeases, {}),
    client.call(methods.memberList, {}),
    client.call(methods.alarm, {}),
  ])
  const ids = leases.leases.map(({ id }) => id).toSorted((a, b) => (a < b ? -1 : 1))
  const text = [users.users, roles.roles, ids, members.members, alarms.alarms]
  return JSON.stringify(text, (_, value: unknown) => (typeof value === 'bigint' ? String(value) : value))
}
