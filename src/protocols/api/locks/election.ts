/**
 * The Election service (v3electionpb). The client at the head of the queue for a name is the leader, and its key holds
 * the value that the leader has proclaimed.
 */

import type { RequestOpInit } from '../../../generated/etcdserverpb/kv.ts'
import type {
  CampaignRequest,
  CampaignResponseInit,
  ElectionService,
  LeaderKey,
  LeaderResponseInit,
  ProclaimResponseInit,
  ResignResponseInit,
} from '../../../generated/v3electionpb/v3election.ts'
import { Code } from '../../../rules/errors.ts'
import type { MemberPort } from '../calls/member-port.ts'
import { type CallContext, failure, type Handlers, type UnaryCall } from '../calls/service.ts'
import { respondAsync } from './concurrency-error.ts'
import { ElectionObserver } from './election-observer.ts'
import type { LockQueue, QueuePosition } from './lock-queue.ts'

export function electionHandlers(backend: MemberPort, queue: LockQueue): Handlers<typeof ElectionService> {
  return {
    campaign(request, call) {
      respondAsync(call, () => campaign(queue, request, call))
    },

    proclaim({ leader, value }, call) {
      respondAsync(call, async () => {
        const { key, rev, lease } = requireLeaderKey(leader)
        return proclaim(queue, { key, revision: rev, lease: await queue.ensureLease(lease, call) }, value, call)
      })
    },

    leader({ name }, call) {
      respondAsync(call, async (): Promise<LeaderResponseInit> => {
        const { header, kv } = await queue.readOldest(name, call)
        if (kv === undefined) throw failure(Code.Unknown, 'election: no leader')
        return { header, kv }
      })
    },

    observe({ name }, stream) {
      new ElectionObserver(backend, queue, name, stream).start()
    },

    // Resigning after leadership has passed to another client is not an error.
    resign({ leader }, call) {
      respondAsync(call, async (): Promise<ResignResponseInit> => {
        const { key, rev } = requireLeaderKey(leader)
        const remove: RequestOpInit = { request: { case: 'requestDeleteRange', value: { key } } }
        const { header } = await queue.txn({ key, createRevision: rev }, [remove], [], call)
        return { header }
      })
    },
  }
}

async function campaign(
  queue: LockQueue,
  { name, lease, value }: CampaignRequest,
  call: UnaryCall<CampaignResponseInit>,
): Promise<CampaignResponseInit> {
  const acquired = await queue.acquire({ name, lease, value }, call)
  // The candidate's key was deleted while it waited. etcd does not check this, and reports the client as leader.
  if (acquired === undefined) throw failure(Code.Unknown, 'election: session is expired')
  const { position, joinHeader: header } = acquired
  return { header, leader: { name, key: position.key, rev: position.revision, lease: position.lease } }
}

async function proclaim(
  queue: LockQueue,
  { key, revision, lease }: QueuePosition,
  value: Buffer,
  caller: CallContext,
): Promise<ProclaimResponseInit> {
  const put: RequestOpInit = { request: { case: 'requestPut', value: { key, value, lease } } }
  const { succeeded, header } = await queue.txn({ key, createRevision: revision }, [put], [], caller)
  if (succeeded !== true) throw failure(Code.Unknown, 'election: not leader')
  return { header }
}

function requireLeaderKey(leader: LeaderKey | undefined): LeaderKey {
  if (leader === undefined) throw failure(Code.Unknown, '"leader" field must be provided')
  return leader
}
