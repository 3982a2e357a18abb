import { methods, TestClient } from './client.ts'
import { defaultLimitMs } from './deadline.ts'
import { pollUntil } from './eventually.ts'

/** Asks members of Keelson or etcd in turn until one is the leader. It does not pause, so that a start can be timed. */
export async function findLeaderEndpoint(endpoints: readonly string[], limitMs = defaultLimitMs): Promise<string> {
  let endpoint = ''
  let attempts = 0
  const isNextLeader = async (): Promise<boolean> => {
    endpoint = endpoints[attempts++ % endpoints.length] ?? ''
    using client = new TestClient(endpoint)
    const { header, leader } = await client.call(methods.status, {})
    return leader !== 0n && leader === header?.memberId
  }
  await pollUntil(`one of ${endpoints.join(', ')} is the leader`, isNextLeader, { limitMs })
  return endpoint
}
