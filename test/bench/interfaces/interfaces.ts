/** The less common requests of the API. Counts of leases, watchers, users and candidates are fractions of the store's keys. */
import { once } from 'node:events'
import { PermissionType } from '../../../src/generated/authpb/auth.ts'
import { AuthService } from '../../../src/generated/etcdserverpb/auth.ts'
import type { CompareInit, RangeRequestInit } from '../../../src/generated/etcdserverpb/kv.ts'
import { MaintenanceService } from '../../../src/generated/etcdserverpb/maintenance.ts'
import { ElectionService } from '../../../src/generated/v3electionpb/v3election.ts'
import { CompareResult, CompareTarget, SortOrder, SortTarget } from '../../../src/state/mvcc/types/requests.ts'
import { methods } from '../../support/client.ts'
import { compact, each, long, range, type Server, txn, until, type Workload, watch } from '../growth-workloads.ts'
import type { Group } from './run.ts'
import { fill, keyOf, prefixOf, receive, repeat } from './store.ts'

const auth = AuthService.methods
const election = ElectionService.methods
const all = prefixOf('/a/')
const lease = 1n
/** The requests of more would exceed the stream's initial window, and `WatchSocket` has no flow control. */
const watchersPerSocket = 1000
const fillAll = (server: Server): Promise<void> => fill(server, all.key)
const share = ({ size }: Server, divisor: number): number => Math.ceil(size / divisor)

function ranges(work: string, request: RangeRequestInit): Workload {
  return { work: `5 ${work}`, run: ({ client }) => repeat(5, () => range(client, { ...all, ...request })) }
}

function compares(work: string, compare: CompareInit): Workload {
  const request = { compare: [{ ...all, result: CompareResult.Greater, ...compare }] }
  return { work: `5 ${work}`, run: ({ client }) => repeat(5, () => client.call(methods.txn, request, long)) }
}

export const interfaces: readonly Group[] = [
  {
    of: 'keys',
    prepare: fillAll,
    works: [
      ranges('ranges of the 10 newest', { limit: 10, sortTarget: SortTarget.Mod, sortOrder: SortOrder.Descend }),
      ranges('ranges of the oldest', { limit: 1, sortTarget: SortTarget.Create, sortOrder: SortOrder.Ascend }),
      ranges('ranges of the 10 lowest values', {
        limit: 10,
        sortTarget: SortTarget.Value,
        sortOrder: SortOrder.Ascend,
      }),
      ranges('ranges of the last 10', { limit: 10, sortOrder: SortOrder.Descend }),
      ranges('filtered ranges of 10', { limit: 10, minModRevision: 10 }),
      ranges('filtered ranges without a match', { minModRevision: 2 ** 40 }),
      ranges('ranges of all keys, without values', { keysOnly: true }),
      compares('compares of all revisions', { target: CompareTarget.Mod }),
      compares('compares of all values', { target: CompareTarget.Value }),
      { work: 'all read in transactions of 100 gets', run: getInTransactions },
      {
        work: 'all replayed to a watcher',
        run: (server) => receive(server, [{ ...all, startRevision: 1 }], server.size),
      },
      { work: 'all overwritten in transactions of 100 puts', run: fillAll },
      {
        work: 'those replayed with prev_kv',
        run: (server) =>
          receive(server, [{ ...all, startRevision: share(server, 100) + 2, prevKv: true }], server.size),
      },
      { work: 'HashKV', run: ({ client }) => client.call(methods.hashKv, {}, long) },
      { work: 'a snapshot', run: ({ client }) => drain(client.serverStream(MaintenanceService.methods.snapshot, {})) },
      {
        work: 'deleted with prev_kv',
        run: ({ client }) => client.call(methods.deleteRange, { ...all, prevKv: true }, long),
      },
      { work: 'compacted', run: ({ client }) => compact(client) },
    ],
  },
  {
    of: 'leases',
    prepare: async (server) => {
      await server.client.call(methods.leaseGrant, { id: lease, ttl: 3600 })
      await fill(server, all.key, { lease })
      await each(share(server, 10), () => server.client.call(methods.leaseGrant, { ttl: 3600 }))
    },
    works: [
      {
        work: '5 lists of a lease per 10 keys',
        run: ({ client }) => repeat(5, () => client.call(methods.leaseLeases, {}, long)),
      },
      {
        work: '5 TTLs with all keys',
        run: ({ client }) => repeat(5, () => client.call(methods.leaseTimeToLive, { id: lease, keys: true }, long)),
      },
      { work: 'one revoked with all keys', run: ({ client }) => client.call(methods.leaseRevoke, { id: lease }, long) },
    ],
  },
  {
    of: 'watchers',
    works: [
      {
        work: 'one created per 10 keys',
        run: (server) => watchTenKeyPrefixes(server, 0),
      },
      {
        work: 'all keys put under them',
        run: async (server) => {
          await fillAll(server)
          await untilReceived(server, server.size)
        },
      },
      {
        work: 'all resumed from the start',
        run: async (server) => {
          await watchTenKeyPrefixes(server, 1)
          await untilReceived(server, 2 * server.size)
        },
      },
    ],
  },
  {
    of: 'auth',
    prepare: enableAuth,
    works: [
      { work: 'a user and a role added per 200 keys', run: addUsers },
      { work: '1,000 gets by a user with all those roles', run: readWithAllRoles },
    ],
  },
  { of: 'elections', works: [{ work: 'a candidate per 200 keys, each leading once, and observed', run: elect }] },
]

function getInTransactions(server: Server): Promise<void> {
  return each(share(server, 100), (n) =>
    txn(
      server.client,
      Array.from({ length: 100 }, (_, i) => ({
        request: { case: 'requestRange', value: { key: keyOf(all.key, 100 * n + i) } },
      })),
    ),
  )
}

async function watchTenKeyPrefixes(server: Server, startRevision: number): Promise<void> {
  const requests = Array.from({ length: share(server, 10) }, (_, i) => ({
    ...prefixOf(keyOf(all.key, 10 * i).slice(0, -1)),
    startRevision,
  }))
  while (requests.length > 0) server.sockets.push(await watch(server, requests.splice(0, watchersPerSocket)))
}

function untilReceived({ sockets }: Server, total: number): Promise<void> {
  return until(() => sockets.reduce((sum, { events }) => sum + events, 0) >= total, ...sockets)
}

async function drain(stream: NodeJS.ReadableStream): Promise<void> {
  await once(stream.resume(), 'end')
}

async function enableAuth({ client }: Server): Promise<void> {
  for (const name of ['root', 'ann']) await client.call(auth.userAdd, { name, password: 'secret' }, long)
  await client.call(auth.userGrantRole, { user: 'root', role: 'root' }, long)
  await client.call(auth.authEnable, {}, long)
}

async function logIn({ client }: Server, name: string) {
  const { token } = await client.call(auth.authenticate, { name, password: 'secret' }, long)
  return { ...long, metadata: { token } }
}

async function addUsers(server: Server): Promise<void> {
  const { client } = server
  const asRoot = await logIn(server, 'root')
  await repeat(share(server, 200), async (i) => {
    const name = `tenant${i}`
    const perm = { permType: PermissionType.READ, ...prefixOf(`/${name}/`) }
    await client.call(auth.userAdd, { name, options: { noPassword: true } }, asRoot)
    await client.call(auth.roleAdd, { name }, asRoot)
    await client.call(auth.roleGrantPermission, { name, perm }, asRoot)
    for (const user of [name, 'ann']) await client.call(auth.userGrantRole, { user, role: name }, asRoot)
  })
}

async function readWithAllRoles(server: Server): Promise<void> {
  const asAnn = await logIn(server, 'ann')
  await each(1000, (i) => server.client.call(methods.range, { key: `/tenant${i % share(server, 200)}/key` }, asAnn))
}

async function elect(server: Server): Promise<void> {
  const { client } = server
  const name = 'election'
  const observer = client.serverStream(election.observe, { name })
  const ended = new Promise((resolve) => observer.resume().on('error', resolve))
  await Promise.all(
    Array.from({ length: share(server, 200) }, async () => {
      const { id } = await client.call(methods.leaseGrant, { ttl: 3600 }, long)
      const { leader } = await client.call(election.campaign, { name, lease: id, value: Buffer.from('v') }, long)
      await client.call(election.resign, { leader }, long)
    }),
  )
  observer.cancel()
  await ended
}
