/** The workloads of `overheads`. Both servers get the same flags and requests. CPU time covers all threads. */
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { get as httpGet } from 'node:http'
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { createSecureContext, type SecureContext } from 'node:tls'
import { defined } from '../../src/base/assert.ts'
import { AuthService } from '../../src/generated/etcdserverpb/auth.ts'
import { replaceFile, TestCa, writePair } from '../support/certificates.ts'
import { methods, TestClient } from '../support/client.ts'
import { withDeadline } from '../support/deadline.ts'
import { pollUntil } from '../support/eventually.ts'
import { freePorts } from '../support/free-port.ts'
import type { LoggedProcess } from '../support/logged-process.ts'
import { commandOutput } from '../support/run-command.ts'
import { median } from './figures.ts'
import { GrpcSocket } from './grpc-socket.ts'
import { writeBody } from './h2load.ts'
import { type Cluster, cpuSeconds, residentBytes, startSubject } from './subjects.ts'
import { WatchSocket } from './watch-socket.ts'

/** Starts a single member. The name selects its data directory. */
export type Start = (name: string, flags: readonly string[]) => Promise<LoggedProcess & { readonly endpoint: string }>
/** Configures three members, which the workload starts and disposes of. */
type CreateCluster = (name: string) => Promise<Cluster>
/** Keyed by row title. */
export type Figures = Readonly<Record<string, number>>
/** Results that are promises are awaited after the last round. */
export type Round = (round: number) => Promise<Readonly<Record<string, number | Promise<number>>>>
/**
 * Prepares one server. Processes that it starts are stopped after the last round. `directory` is for auxiliary files.
 * `ctl` runs the server's own command-line client.
 */
export type Workload = (
  start: Start,
  directory: string,
  createCluster: CreateCluster,
  ctl: readonly string[],
) => Promise<Round>

export const overheadWorkloads: Readonly<Record<string, Workload>> = {
  start: starts,
  login,
  get,
  scrape,
  memory,
  snapshot,
  connections,
  events,
  'catch-up': catchUp,
}

const MiB = 1024 * 1024
const inFlight = 64
/** Source of incompressible values. */
const noise = randomBytes(MiB)
const smallRead = methods.range.request.encode({ key: 'none', serializable: true })

async function starts(start: Start): Promise<Round> {
  const untilHealthy = async (name: string): Promise<{ ms: number; cpuMs: number; residentMiB: number }> => {
    const fromMs = performance.now()
    const member = await start(name, [])
    await until(async () => (await fetch(`http://${member.endpoint}/health`)).ok)
    const took = {
      ms: performance.now() - fromMs,
      cpuMs: 1000 * cpuSeconds([member.pid]),
      residentMiB: residentBytes([member.pid]) / MiB,
    }
    await member.stop()
    return took
  }
  return async (round) => {
    const first = await untilHealthy(`m${round}`)
    const again = await untilHealthy(`m${round}`)
    return {
      'first start to healthy, ms': first.ms,
      'restart to healthy, ms': again.ms,
      'CPU of a restart, ms': again.cpuMs,
      'resident memory after a restart, MiB': again.residentMiB,
    }
  }
}

async function login(start: Start): Promise<Round> {
  const auth = AuthService.methods
  const root = { name: 'root', password: 'secret' }
  const first = await start('m', [])
  using admin = new TestClient(first.endpoint)
  await admin.call(auth.userAdd, root)
  await admin.call(auth.userGrantRole, { user: 'root', role: 'root' })
  await admin.call(auth.authEnable, {})
  admin.grpc.close()
  await first.stop()
  return async () => {
    const member = await start('m', [])
    const ms = await cpuMs(member.pid, async () => {
      using client = new TestClient(member.endpoint)
      await client.call(auth.authenticate, root)
    })
    await member.stop()
    return { 'CPU of the first login after a restart, ms': ms }
  }
}

async function get(
  start: Start,
  _directory: string,
  _createCluster: CreateCluster,
  ctl: readonly string[],
): Promise<Round> {
  const { endpoint } = await start('m', [])
  const timed = [
    '-c',
    'TIMEFORMAT="%U %S"; { time "$@"; } 2>&1',
    'bash',
    ...ctl,
    `--endpoints=${endpoint}`,
    'get',
    'none',
  ]
  return async () => {
    const seconds = await commandOutput('bash', timed, { env: { PATH: process.env['PATH'] } })
    return {
      'CPU of a get in the command-line client, ms': seconds
        .split(' ')
        .reduce((ms, part) => ms + 1000 * Number(part), 0),
    }
  }
}

/** One client reads without a pause, so its slowest read during a scrape is the longest that the scrape delays a request. */
async function scrape(start: Start): Promise<Round> {
  const { endpoint } = await start('m', [])
  const download = async (): Promise<void> => {
    const [response] = await once(httpGet(`http://${endpoint}/metrics`), 'response')
    if (response.statusCode !== 200) throw new Error(`/metrics responded with status ${response.statusCode}`)
    await once(response.resume(), 'end')
  }
  const round = async (): Promise<Figures> => {
    using socket = await GrpcSocket.open(endpoint)
    const read = () => new Promise((resolve) => socket.unary(methods.range.path, smallRead, resolve))
    const durations: number[] = []
    const during: number[] = []
    const without: number[] = []
    for (let i = 0; i < 20; i++) {
      const fromMs = performance.now()
      during.push(await slowestMs(read, download()))
      const durationMs = performance.now() - fromMs
      durations.push(durationMs)
      without.push(await slowestMs(read, pause(durationMs)))
    }
    return {
      'a scrape next to reads, ms': median(durations),
      'slowest read during a scrape: median of 20, ms': median(during),
      'slowest read during a scrape: maximum of 20, ms': Math.max(...during),
      'slowest read without a scrape: median of 20, ms': median(without),
      'slowest read without a scrape: maximum of 20, ms': Math.max(...without),
    }
  }
  await round()
  return round
}

async function memory(start: Start): Promise<Round> {
  return async (round) => {
    const { endpoint, pid } = await start(`m${round}`, [])
    const resident = (): number => residentBytes([pid]) / MiB
    const empty = resident()
    await putKeys(endpoint, { count: 10_000, valueBytes: 1024 })
    return {
      'resident without keys, MiB': empty,
      'resident right after putting 10,000 keys of 1 KiB, MiB': resident(),
      'resident 15 s later, MiB': pause(15_000).then(resident),
    }
  }
}

async function snapshot(start: Start): Promise<Round> {
  const { endpoint, pid } = await start('m', [])
  await putKeys(endpoint, { count: 50_000, valueBytes: 1024 })
  const save = async (): Promise<void> => {
    using client = new TestClient(endpoint)
    let bytes = 0
    for await (const { blob } of client.serverStream(methods.snapshot, {})) bytes += blob.length
    if (bytes < 50_000 * 1024) throw new Error(`a snapshot of ${bytes} bytes lacks values`)
  }
  return async () => ({ 'CPU of a snapshot of 50,000 keys of 1 KiB, ms': await cpuMs(pid, save) })
}

/** Each connection performs a full TLS 1.3 handshake with P-256 certificates and one read. */
async function connections(start: Start, directory: string): Promise<Round> {
  const authority = new TestCa('bench')
  const ca = await replaceFile(join(directory, `ca-${randomBytes(4).toString('hex')}.pem`), authority.cert)
  const pair = authority.issue({ hosts: ['127.0.0.1'] })
  const files = await writePair(directory, pair.serial, pair)
  // Set the curve explicitly: it affects the cost, and Node's default depends on the machine's OpenSSL configuration.
  const context = createSecureContext({ ecdhCurve: 'X25519', ca: authority.cert, ...authority.issue() })
  const serve = async (name: string, flags: readonly string[]) => {
    const [plain = '', secure = ''] = (await freePorts(2)).map((port) => `127.0.0.1:${port}`)
    const urls = `--listen-client-urls=http://${plain},https://${secure}`
    const { pid } = await start(name, [urls, `--cert-file=${files.cert}`, `--key-file=${files.key}`, ...flags])
    return { pid, plain, secure }
  }
  const open = await serve('open', [])
  const mutual = await serve('mutual', ['--client-cert-auth', `--trusted-ca-file=${ca}`])
  const bodyFile = join(directory, 'read')
  await writeBody(bodyFile, smallRead)
  return async () => ({
    'longest put while 2,000 TLS connections come at once, ms': await longestPutMs(open.plain, () =>
      connectAtOnce(open.secure, 2_000, bodyFile),
    ),
    'CPU of a new connection without TLS, us': await connectionUs(open.pid, open.plain, 1_000),
    'CPU of a new TLS connection, us': await connectionUs(open.pid, open.secure, 300, context),
    'CPU of a new TLS connection with a client certificate, us': await connectionUs(
      mutual.pid,
      mutual.secure,
      300,
      context,
    ),
  })
}

/** The server's CPU time for a new connection and one read. */
export async function connectionUs(
  pid: number,
  endpoint: string,
  count: number,
  context?: SecureContext,
): Promise<number> {
  const connect = async (): Promise<void> => {
    using socket = await GrpcSocket.open(endpoint, context)
    await new Promise((resolve) => socket.unary(methods.range.path, smallRead, resolve))
  }
  return (1000 * (await cpuMs(pid, () => each(count, connect)))) / count
}

/** Connects from another process, so that this one is free to time puts. */
async function connectAtOnce(endpoint: string, count: number, bodyFile: string): Promise<void> {
  const request = ['-d', bodyFile, '-H', 'content-type: application/grpc', `https://${endpoint}${methods.range.path}`]
  const stdout = await commandOutput('h2load', [`-c${count}`, `-n${count}`, ...request])
  if (!stdout.includes(` ${count} succeeded`)) throw new Error(`not all connections were served:\n${stdout}`)
}

async function longestPutMs(endpoint: string, during: () => Promise<void>): Promise<number> {
  using client = new TestClient(endpoint)
  await client.put('probe', 'v')
  return await slowestMs(() => client.put('probe', 'v'), during(), 5)
}

/** Repeats `request`, with a gap between two, until `work` has finished. Returns the duration of the slowest. */
async function slowestMs(request: () => Promise<unknown>, work: Promise<void>, gapMs = 0): Promise<number> {
  let slowest = 0
  let isOver = false
  const probe = async (): Promise<void> => {
    while (!isOver) {
      const fromMs = performance.now()
      await request()
      slowest = Math.max(slowest, performance.now() - fromMs)
      if (gapMs > 0) await pause(gapMs)
    }
  }
  const end = (): void => {
    isOver = true
  }
  await withDeadline('the measured work finishes', Promise.all([probe(), work.finally(end)]))
  return slowest
}

/** 10,000 watchers on 100 connections. The time includes that of the writes. */
async function events(start: Start): Promise<Round> {
  const { endpoint, pid } = await start('m', [])
  const watchers = 10_000
  const eventUs = async (key: (i: number) => string, count: number, write: () => Promise<void>): Promise<number> => {
    const sockets = await Promise.all(Array.from({ length: 100 }, () => WatchSocket.open(endpoint)))
    const sum = (of: 'created' | 'events'): number => sockets.reduce((total, socket) => total + socket[of], 0)
    for (let i = 0; i < watchers; i++) {
      const requestUnion = { case: 'createRequest', value: { key: key(i) } } as const
      sockets[i % sockets.length]?.request(methods.watch.request.encode({ requestUnion }))
    }
    await until(() => sum('created') === watchers)
    const ms = await cpuMs(pid, () => write().then(() => until(() => sum('events') === count)))
    for (const socket of sockets) socket[Symbol.dispose]()
    return (1000 * ms) / count
  }
  const putAll = (): Promise<void> => putKeys(endpoint, { count: watchers, valueBytes: 256 })
  const putFirst = async (): Promise<void> => {
    for (let i = 0; i < 10; i++) await putKeys(endpoint, { count: 1, valueBytes: 256 })
  }
  return async () => ({
    'CPU of a put and its event, 10,000 watchers of a key each, us': await eventUs(keyOf, watchers, putAll),
    'CPU of an event, 10,000 watchers of the same key, us': await eventUs(() => keyOf(0), 10 * watchers, putFirst),
  })
}

async function catchUp(_start: Start, _directory: string, createCluster: CreateCluster): Promise<Round> {
  return async (round) => {
    await using cluster = await createCluster(`cluster-${round}`)
    return { 'a follower starts and catches up on 50,000 puts of 256 B, ms': await catchUpMs(cluster, 50_000) }
  }
}

/** Starts the cluster. Measures from the restart of a follower that missed `count` puts until it has applied the last. */
export async function catchUpMs(cluster: Cluster, count: number): Promise<number> {
  const { endpoint: leader } = await startSubject(cluster)
  const follower = defined(
    cluster.members.find(({ endpoint }) => endpoint !== leader),
    'the cluster has a follower',
  )
  await follower.stop()
  await putKeys(leader, { count, valueBytes: 256, atOnce: 1_000 })
  using writer = new TestClient(leader)
  const key = 'last'
  await writer.put(key, 'v')
  const fromMs = performance.now()
  // etcd's follower sometimes does not finish starting until the leader appends another entry.
  const started = follower.start().then(() => true)
  while (!(await Promise.race([started, pause(250, false)]))) await writer.put('another', 'v')
  using reader = new TestClient(follower.endpoint)
  await until(async () => (await reader.call(methods.range, { key, serializable: true })).count === 1)
  return performance.now() - fromMs
}

function keyOf(i: number): string {
  return `/registry/bench/${String(i).padStart(16, '0')}`
}

async function putKeys(endpoint: string, puts: { count: number; valueBytes: number; atOnce?: number }): Promise<void> {
  using socket = await GrpcSocket.open(endpoint)
  let sent = 0
  let answered = 0
  const send = (): void => {
    if (sent === puts.count) return
    const at = (sent * 4099) % (noise.length - puts.valueBytes)
    const message = methods.put.request.encode({ key: keyOf(sent++), value: noise.subarray(at, at + puts.valueBytes) })
    socket.unary(methods.put.path, message, () => {
      answered++
      send()
    })
  }
  for (let i = 0; i < (puts.atOnce ?? inFlight); i++) send()
  await until(() => {
    socket.check()
    return answered === puts.count
  })
}

async function each(count: number, act: () => Promise<void>): Promise<void> {
  let begun = 0
  const work = async (): Promise<void> => {
    while (begun++ < count) await act()
  }
  await Promise.all(Array.from({ length: inFlight }, work))
}

async function cpuMs(pid: number, work: () => Promise<void>): Promise<number> {
  const before = cpuSeconds([pid])
  await withDeadline('the measured work finishes', work())
  return 1000 * (cpuSeconds([pid]) - before)
}

function until(done: () => boolean | Promise<boolean>): Promise<void> {
  return withDeadline(String(done), pollUntil(String(done), done, { intervalMs: 5 }))
}
