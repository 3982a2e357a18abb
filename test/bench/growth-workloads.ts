/**
 * The workloads of `growth`: each scales keys, revisions, watchers, leases, clients or users, and runs the requests
 * that depend on that count.
 */
import { PermissionType } from '../../src/generated/authpb/auth.ts'
import { AuthService } from '../../src/generated/etcdserverpb/auth.ts'
import type { RangeRequestInit, RequestOpInit } from '../../src/generated/etcdserverpb/kv.ts'
import { type WatchCreateRequestInit, WatchRequest } from '../../src/generated/etcdserverpb/watch.ts'
import { methods, type TestClient } from '../support/client.ts'
import { withDeadline } from '../support/deadline.ts'
import { pollUntil } from '../support/eventually.ts'
import { WatchSocket } from './watch-socket.ts'

/** The server under test. */
export interface Server {
  readonly client: TestClient
  readonly endpoint: string
  /** Target size of the scaled dimension. */
  readonly size: number
  /** Additional clients opened by earlier workloads. */
  readonly sockets: WatchSocket[]
}

export interface Workload {
  readonly work: string
  /** Runs first, and is not measured. */
  readonly prepare?: (server: Server) => Promise<unknown>
  readonly run: (server: Server) => Promise<unknown>
}

export interface Dimension {
  readonly of: string
  readonly size: number
  readonly prepare?: (server: Server) => Promise<unknown>
  /** Run in this order on the same server. */
  readonly works: readonly Workload[]
}

const auth = AuthService.methods
export const long = { deadlineMs: 3_600_000 }
const inFlight = 32
const perTxn = 500
const all = { key: 'k', rangeEnd: 'l' }
const newest: RangeRequestInit = { ...all, keysOnly: true, limit: 1, sortTarget: 3, sortOrder: 2 }
const aThousand = 1000

export const dimensions: readonly Dimension[] = [
  {
    of: 'keys',
    size: 20_000,
    works: [
      { work: 'put, 500 in a transaction', run: (server) => putKeys(server) },
      { work: 'counted', run: ({ client }) => range(client, { ...all, countOnly: true }) },
      { work: 'listed', run: ({ client }) => range(client, all) },
      { work: 'the one with the newest change', run: ({ client }) => range(client, newest) },
      {
        work: 'the same ten times in a transaction',
        run: ({ client }) => txn(client, Array(10).fill({ request: { case: 'requestRange', value: newest } })),
      },
      { work: '1,000 reads of one of them', run: ({ client }) => reads(client) },
      { work: 'HashKV', run: ({ client }) => client.call(methods.hashKv, {}, long) },
      { work: 'deleted in one request, under a watch', run: deleteWatched },
      { work: 'compacted', run: ({ client }) => compact(client) },
    ],
  },
  {
    of: 'revisions of one key',
    size: 20_000,
    works: [
      { work: 'put', run: putRevisions },
      { work: '1,000 reads of its first one', run: ({ client }) => reads(client, { revision: 2 }) },
      { work: 'watched from the first one on', run: watchPast },
      { work: 'compacted', run: ({ client }) => compact(client) },
    ],
  },
  {
    of: 'watchers on one stream',
    size: 2_000,
    works: [
      { work: 'created, each for a key of its own', run: watchKeys },
      { work: '1,000 puts to other keys', run: ({ client }) => each(aThousand, (i) => client.put(`other/${i}`, 'v')) },
      { work: 'a put that all hear of', run: notifyAllWatchers },
      { work: 'gone with their connection', run: closeAll },
    ],
  },
  {
    of: 'leases',
    size: 5_000,
    works: [
      { work: 'granted', run: ({ client, size }) => each(size, () => client.call(methods.leaseGrant, { ttl: 3600 })) },
      { work: 'listed', run: ({ client }) => client.call(methods.leaseLeases, {}, long) },
      { work: '1,000 of them renewed', run: renewSome },
    ],
  },
  {
    of: 'keys of one lease',
    size: 20_000,
    prepare: ({ client }) => client.call(methods.leaseGrant, { id: 1n, ttl: 3600 }),
    works: [
      { work: 'put, 500 in a transaction', run: (server) => putKeys(server, 1n) },
      { work: 'listed', run: ({ client }) => client.call(methods.leaseTimeToLive, { id: 1n, keys: true }, long) },
      { work: 'deleted with it', run: ({ client }) => client.call(methods.leaseRevoke, { id: 1n }, long) },
    ],
  },
  {
    of: 'clients',
    size: 200,
    works: [
      { work: 'connected, each with a watch', run: connectAll },
      { work: '1,000 reads of another one', run: ({ client }) => reads(client) },
      { work: 'a put that all hear of', run: notifyAllWatchers },
      { work: 'gone', run: closeAll },
    ],
  },
  {
    of: 'users',
    size: 500,
    prepare: addPeople,
    works: [
      {
        work: 'added',
        run: ({ client, size }) =>
          each(size, (i) => client.call(auth.userAdd, { name: `user${i}`, options: { noPassword: true } }, long)),
      },
      { work: 'listed', run: ({ client }) => client.call(auth.userList, {}, long) },
      {
        work: 'as many roles added',
        run: ({ client, size }) => each(size, (i) => client.call(auth.roleAdd, { name: `role${i}` }, long)),
      },
      {
        work: 'all of them granted to one user',
        run: ({ client, size }) =>
          each(size, (i) => client.call(auth.userGrantRole, { user: 'ann', role: `role${i}` }, long)),
      },
      { work: '1,000 reads by that user', run: readAsAnn },
    ],
  },
]

/** Keeps JIT compilation time out of the measurement of the smaller size. */
export async function warmUp({ client }: Server): Promise<void> {
  await each(5 * aThousand, (i) => client.put(`warm/${i % aThousand}`, 'v'))
  await each(5 * aThousand, (i) => client.get(`warm/${i % aThousand}`))
  const keys = { key: 'warm/', rangeEnd: 'warm0' }
  await each(100, () => client.call(methods.range, keys))
  await client.call(methods.deleteRange, keys)
}

/** Calls `act` `count` times with bounded concurrency. */
export async function each(count: number, act: (i: number) => Promise<unknown>): Promise<void> {
  let next = 0
  const work = async (): Promise<void> => {
    while (next < count) await act(next++)
  }
  await Promise.all(Array.from({ length: inFlight }, work))
}

export async function range(client: TestClient, request: RangeRequestInit): Promise<void> {
  const { count } = await client.call(methods.range, request, long)
  if (count === 0) throw new Error('a range that was to have keys has none')
}

function reads(client: TestClient, request: RangeRequestInit = {}): Promise<void> {
  return each(aThousand, () => client.call(methods.range, { key: 'k', ...request }))
}

export function txn(client: TestClient, success: readonly RequestOpInit[]): Promise<unknown> {
  return client.call(methods.txn, { success }, long)
}

export function put(key: string, lease = 0n, value: Buffer = Buffer.from('v')): RequestOpInit {
  return { request: { case: 'requestPut', value: { key, value, lease } } }
}

function putKeys({ client, size }: Server, lease = 0n): Promise<void> {
  return each(size / perTxn, (i) =>
    txn(
      client,
      Array.from({ length: perTxn }, (_, j) => put(`k${(i * perTxn + j) * 7919}`, lease)),
    ),
  )
}

/** Uses separate puts, because a transaction can put a key only once. */
function putRevisions({ client, size }: Server): Promise<void> {
  return each(size, () => client.put('k', 'v'))
}

export async function compact(client: TestClient): Promise<void> {
  const { header } = await client.put('last', 'v')
  await client.call(methods.compact, { revision: header?.revision, physical: true }, long)
}

async function deleteWatched(server: Server): Promise<void> {
  const socket = await watch(server, [all])
  await server.client.call(methods.deleteRange, all, long)
  await until(() => socket.events >= server.size, socket)
  socket[Symbol.dispose]()
}

async function watchPast(server: Server): Promise<void> {
  const socket = await watch(server, [{ key: 'k', startRevision: 2 }])
  await until(() => socket.events >= server.size, socket)
  socket[Symbol.dispose]()
}

async function watchKeys(server: Server): Promise<void> {
  const keys = Array.from({ length: server.size }, (_, i) => ({ key: `told/${i}` }))
  server.sockets.push(await watch(server, keys))
}

async function connectAll(server: Server): Promise<void> {
  await each(server.size, async () => {
    server.sockets.push(await watch(server, [{ key: 'told/', rangeEnd: 'told0' }]))
  })
}

/** Triggers one event for each watcher. */
async function notifyAllWatchers(server: Server): Promise<void> {
  const heard = (): number => server.sockets.reduce((sum, { events }) => sum + events, 0)
  const before = heard()
  if (server.sockets.length > 1) await server.client.put('told/1', 'v')
  else
    await each(server.size / perTxn, (i) =>
      txn(
        server.client,
        Array.from({ length: perTxn }, (_, j) => put(`told/${i * perTxn + j}`)),
      ),
    )
  await until(() => heard() - before >= server.size, ...server.sockets)
}

async function closeAll({ client, sockets }: Server): Promise<void> {
  for (const socket of sockets.splice(0)) socket[Symbol.dispose]()
  await client.put('afterwards', 'v')
}

/** Resolves when all watches are created. */
export async function watch({ endpoint }: Server, ranges: readonly WatchCreateRequestInit[]): Promise<WatchSocket> {
  const socket = await WatchSocket.open(endpoint)
  for (const value of ranges) socket.request(WatchRequest.encode({ requestUnion: { case: 'createRequest', value } }))
  await until(() => socket.created === ranges.length, socket)
  return socket
}

export async function until(done: () => boolean, ...sockets: readonly WatchSocket[]): Promise<void> {
  const isDone = (): boolean => {
    for (const socket of sockets) socket.check()
    return done()
  }
  await pollUntil(String(done), isDone, { intervalMs: 10, limitMs: long.deadlineMs })
}

async function renewSome({ client }: Server): Promise<void> {
  const { leases } = await client.call(methods.leaseLeases, {}, long)
  const stream = client.stream(methods.leaseKeepAlive)
  let answered = 0
  const renewed = new Promise<void>((resolve, reject) => {
    stream.on('data', () => {
      if (++answered === aThousand) resolve()
    })
    stream.on('error', reject)
    for (const { id } of leases.slice(0, aThousand)) stream.write({ id })
  })
  await withDeadline('the leases are renewed', renewed)
  stream.end()
}

async function addPeople({ client }: Server): Promise<void> {
  await client.call(auth.roleAdd, { name: 'root' }, long)
  await client.call(auth.roleAdd, { name: 'reader' }, long)
  const perm = { permType: PermissionType.READ, key: 'k', rangeEnd: '' }
  await client.call(auth.roleGrantPermission, { name: 'reader', perm }, long)
  for (const [name, role] of [['root', 'root'] as const, ['ann', 'reader'] as const]) {
    await client.call(auth.userAdd, { name, password: 'secret' }, long)
    await client.call(auth.userGrantRole, { user: name, role }, long)
  }
}

async function readAsAnn({ client }: Server): Promise<void> {
  await client.call(auth.authEnable, {}, long)
  const { token } = await client.call(auth.authenticate, { name: 'ann', password: 'secret' }, long)
  await each(aThousand, () => client.call(methods.range, { key: 'k' }, { metadata: { token } }))
}
