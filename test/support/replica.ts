/** Starts replicas, and calls their Replica service. */
import assert from 'node:assert/strict'
import { isDeepStrictEqual } from 'node:util'
import type { Client } from '../../src/client/index.ts'
import {
  type ReplicaPhase,
  ReplicaPhaseName,
  type ReplicaPromoteRequestInit,
  ReplicaService,
  type ReplicaStatus,
  type ReplicaStatusRequestInit,
} from '../../src/generated/keelson/replica.ts'
import { fingerprintCluster } from './archive.ts'
import { type ClusterOptions, startCluster, type TestCluster } from './cluster.ts'
import { eventually } from './eventually.ts'

/** Starts one member with `--follow`, and adds the other members with `--join`. */
export async function startReplica(source: readonly string[], options: ClusterOptions = {}): Promise<TestCluster> {
  const cluster = await startCluster({
    ...options,
    members: 1,
    prepare: async (created) => {
      const founder = created.member(0)
      founder.args = [...founder.args, `--follow=${source.join(',')}`]
    },
  })
  try {
    for (let i = 1; i < (options.members ?? 1); i++) {
      const member = await cluster.newMember([`--join=${cluster.member(0).peerUrl}`])
      await (await member.start()).waitForLine(({ msg }) => msg === 'promoted to a voter')
    }
    return cluster
  } catch (error) {
    await cluster[Symbol.asyncDispose]()
    throw error
  }
}

const { methods } = ReplicaService
const withoutTimeout = { timeoutMs: 0 }

export function replicaCalls(client: Client) {
  const status = (request: ReplicaStatusRequestInit = {}) => client.call(methods.status, request, withoutTimeout)
  const waitFor = (what: string, isDone: (status: ReplicaStatus) => boolean): Promise<ReplicaStatus> =>
    eventually(what, async () => [await status()].find(isDone))
  return {
    status,
    waitFor,
    waitForPhase: (wanted: ReplicaPhase) =>
      waitFor(`the state ${ReplicaPhaseName[wanted]}`, ({ phase }) => phase === wanted),
    /** The timeout is generous, because tests run on slow machines. */
    promote: (request: ReplicaPromoteRequestInit = {}) =>
      client.call(methods.promote, { timeoutMs: 60_000, ...request }, withoutTimeout),
    feed: (endpoints: readonly string[]) => client.call(methods.feed, { endpoints }, withoutTimeout),
    demote: () => client.call(methods.demote, { timeoutMs: 60_000 }, withoutTimeout),
    forget: (force = false) => client.call(methods.forget, { force }, withoutTimeout),
  }
}

/** Waits until both clusters have the same revision, hash, leases and users. */
export async function assertSameState(a: Client, b: Client): Promise<void> {
  await eventually('both clusters have the same state', async () => {
    const first = await fingerprintCluster(a)
    const second = await fingerprintCluster(b)
    return isDeepStrictEqual(first, second) || assert.deepEqual(first, second)
  })
}
