/** What must hold once the faults have healed. */
import { ReplicaPhase, ReplicaService, type ReplicaState } from '../../../src/generated/keelson/replica.ts'
import { isPaused, standaloneState } from '../../../src/state/cluster/replica-state.ts'
import { within } from '../cluster/checks/recovery.ts'
import { Client, kv } from '../cluster/clients/client.ts'
import type { World } from '../cluster/world.ts'
import type { Clients } from './clients.ts'
import { listFences, stateOf } from './sites.ts'

/** Allows for a call that times out, an election and a poll, in sequence. */
export const recoveryMs = 25_000
/** Gives clients time to notice the effect of a delayed call. */
const settleMs = 1_200

/** Returns the state once all members have it, and it is not a pause. */
export async function awaitStableState(replica: World): Promise<ReplicaState> {
  await replica.outside.sleep(settleMs)
  await within(replica, recoveryMs, 'a pause ends', async () => {
    const { leader, machines } = replica
    const state = stateOf(replica)
    if (state === undefined || isPaused(state) || leader?.member === undefined) return false
    const { lastIndex, applied } = leader.member.consensus.status()
    return (
      applied === lastIndex &&
      machines.every(({ member }) => member?.machine.membership.replica.version === state.version)
    )
  })
  return stateOf(replica) ?? standaloneState
}

export async function checkFences(source: World, expected: readonly bigint[]): Promise<void> {
  const rule = expected.length === 0 ? 'no fence is left behind' : 'the former source stays fenced'
  await within(source, recoveryMs, rule, async () => {
    const fences = await listFences(source)
    return expected.length === 0 ? fences.length === 0 : expected.every((id) => fences.includes(id))
  })
}

export async function checkFollowing(replica: World, source: World): Promise<void> {
  await checkFences(source, [])
  const client = new Client(replica, 'inspector')
  await within(replica, recoveryMs, 'a replica has the hash of its source', async () => {
    const { phase, hashes } = await client.call(ReplicaService.methods.status, { verify: true })
    return phase === ReplicaPhase.FOLLOWING && hashes !== undefined && hashes.hash === hashes.remoteHash
  })
}

/** Checks that the former source is fenced at the revision of the promotion. */
export async function checkPromoted({ fenceId, promotedRevision }: ReplicaState, source: World): Promise<void> {
  await checkFences(source, [fenceId])
  await within(source, recoveryMs, 'the former source serves reads', async () => {
    const revision = (await new Client(source, 'inspector').call(kv.range, { key: 'probe' })).header?.revision
    if (revision === promotedRevision) return
    source.runLog.fail(
      'there is one writer',
      `the source is at revision ${revision} after a promotion at ${promotedRevision}`,
    )
  })
}

export async function checkWritable(replica: World, clients: Clients): Promise<void> {
  const client = new Client(replica, 'inspector')
  await within(replica, recoveryMs, 'a write succeeds after the faults', () => clients.put(client, replica, 'probe'))
}

/** Compares every acknowledged write and every read with what the watch on the replica has delivered. */
export async function checkHistory(replica: World, clients: Clients): Promise<void> {
  await clients.stop()
  await within(
    replica,
    recoveryMs,
    'nothing acknowledged is lost',
    async () => clients.watchedRevision >= replica.revision,
  )
  replica.history.check(clients)
}
