/** Three etcd processes with the fault controls of a `TestServer`. */
import { defined } from '../../../../src/base/assert.ts'
import { Client } from '../../../../src/client/index.ts'
import { startEtcdCluster } from '../../../support/etcd-cluster.ts'
import { eventually } from '../../../support/eventually.ts'
import { TcpProxy } from '../../../support/peer/proxy.ts'
import type { FaultyCluster } from './table.ts'

/** @param credentials for the status requests, once authentication is enabled */
export async function startFaultyEtcd(
  flags: readonly string[],
  credentials: { user: string; password: string },
): Promise<FaultyCluster> {
  const cluster = await startEtcdCluster({ proxied: true, args: [...flags, '--bcrypt-cost=4', '--unsafe-no-fsync'] })
  const fronts = await Promise.all(
    cluster.members.map(({ clientPort }) => TcpProxy.start({ host: '127.0.0.1', port: clientPort })),
  )
  const admin = new Client({ endpoints: cluster.endpoints, credentials })
  let ids: bigint[] = []
  return {
    endpoints: fronts.map(({ port }) => `127.0.0.1:${port}`),
    leader: () =>
      eventually('all members follow one leader', async () => {
        const all = await Promise.all(cluster.endpoints.map((endpoint) => admin.maintenance.status({ endpoint })))
        ids = all.map(({ header }) => header?.memberId ?? 0n)
        const [leader = 0n, ...others] = new Set(all.map(({ leader }) => leader))
        return leader === 0n || others.length > 0 ? undefined : ids.indexOf(leader)
      }),
    kill: (index) => void process.kill(defined(cluster.pids[index], 'the member runs'), 'SIGKILL'),
    freeze: (index) => void process.kill(defined(cluster.pids[index], 'the member runs'), 'SIGSTOP'),
    dropTraffic: (index) => fronts[index]?.hold('both'),
    isolate(index) {
      const sender = `X-Server-From: ${defined(ids[index], 'leader() has read the ids').toString(16)}\r`
      for (const [at, { proxy }] of cluster.members.entries()) {
        proxy?.hold('both', (head) => at === index || head.includes(sender))
      }
    },
    async [Symbol.asyncDispose]() {
      admin.close()
      await Promise.all(fronts.map((front) => front.close()))
      await cluster[Symbol.asyncDispose]()
    },
  }
}
