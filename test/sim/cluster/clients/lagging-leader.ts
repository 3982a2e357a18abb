/**
 * After an early commit, the leader lags behind a follower for one network hop, which other clients usually miss. This
 * client writes at a follower and queries the other members at once.
 */
import type { Machine } from '../machine.ts'
import type { World } from '../world.ts'
import { Client, catchCallFailed, kv, lease } from './client.ts'

const deadlineMs = 300

export async function probeLaggingLeader(world: World): Promise<void> {
  if (world.profile.earlyCommit === 0) return
  const client = new Client(world, 'early prober')
  await client.repeat(() => client.random.pick([readAfterWrite, readDuringRead, queryRevokedLease])(client))
}

/** `Client` checks the revision of the read. */
async function readAfterWrite(client: Client): Promise<void> {
  await client.call(kv.put, { key: 'news' }, { deadlineMs })
  await client.call(kv.range, { key: 'news' }, { deadlineMs })
}

/** The round of the first read may still be in flight when the second begins, with an index from before the write. */
async function readDuringRead(client: Client): Promise<void> {
  const at = client.random.pick(client.world.machines)
  const read = () => client.call(kv.range, { key: 'news' }, { at, deadlineMs: 10 * deadlineMs })
  const readAfterWrite = client.call(kv.put, { key: 'news' }, { deadlineMs }).then(read)
  await Promise.all([read(), readAfterWrite].map(catchCallFailed))
}

async function queryRevokedLease(client: Client): Promise<void> {
  const { world, random } = client
  const at = random.pick(world.machines)
  const { id } = await client.call(lease.leaseGrant, { ttl: 2 }, { at, deadlineMs })
  const { header } = await client.call(lease.leaseRevoke, { id }, { at, deadlineMs })
  const { leader } = world
  if (leader === undefined || !lagsOnlyByEarlyCommit(leader, header?.raftTerm)) return
  world.runLog.count('lagging leaders queried')
  const method = random.pick([lease.leaseKeepAlive, lease.leaseTimeToLive])
  const response = await client.call(method, { id }, { at: leader, deadlineMs })
  if (response.ttl > 0 && response.header?.raftTerm === header?.raftTerm) {
    world.runLog.fail('a revoked lease stays revoked', `${leader.name} reports ${response.ttl} s in a ${method.name}`)
  }
}

/** As in etcd, a new leader or one that is still applying committed entries may report a revoked lease as alive. */
function lagsOnlyByEarlyCommit({ member }: Machine, term: number | undefined): boolean {
  if (member === undefined || member.raftTerm !== term) return false
  const { commit, lastIndex } = member.consensus.status()
  return member.machine.appliedTerm === term && member.machine.appliedIndex === commit && commit < lastIndex
}
