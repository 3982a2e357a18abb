/**
 * Benchmarks large numbers of watchers: `npm run bench -- --only many-watchers`. Measures memory per idle watcher
 * (1,000 streams of 100), events per second to 10,000 watchers of one prefix, and the same alongside streams that are
 * never read.
 */
import { setTimeout as pause } from 'node:timers/promises'
import { WatchRequest } from '../../src/generated/etcdserverpb/watch.ts'
import { TestClient } from '../support/client.ts'
import { formatInteger } from './figures.ts'
import { residentBytes, type Subject } from './subjects.ts'
import { WatchSocket, waitForCount } from './watch-socket.ts'

const streams = 1_000
const watchersPerStream = 100
const sharing = { streams: 100, watchersPerStream: 100 }
const slowStreams = 10
const MiB = 1024 * 1024
const prefix = 'bench/shared/'

export async function watchers(subject: Subject, seconds: number): Promise<void> {
  await idle(subject)
  await shared(subject, seconds)
}

/** Each watcher has its own key, so nothing is shared. */
async function idle({ endpoint, pids }: Subject): Promise<void> {
  using sockets = new Sockets()
  for (let i = 0; i < streams; i++) await sockets.open(endpoint)
  let key = 0
  const addToEach = async (count: number): Promise<number> => {
    for (const socket of sockets.all) {
      for (let i = 0; i < count; i++) socket.request(create({ key: `bench/idle/${key++}` }))
    }
    await sockets.until('created', key)
    // Wait for the next garbage collection to free these requests.
    await pause(2_000)
    return residentBytes(pids)
  }
  const before = await addToEach(1)
  const after = await addToEach(watchersPerStream - 1)
  const added = streams * (watchersPerStream - 1)
  console.log(
    `${formatInteger(streams)} streams of ${watchersPerStream} watchers, each with a key of its own: ` +
      `${formatInteger((after - before) / added)} bytes of memory a watcher`,
  )
}

async function shared({ endpoint, pids }: Subject, seconds: number): Promise<void> {
  using readers = new Sockets()
  const open = async (sockets: Sockets, count: number): Promise<void> => {
    for (let i = 0; i < count; i++) {
      const socket = await sockets.open(endpoint)
      for (let j = 0; j < sharing.watchersPerStream; j++) {
        socket.request(create({ key: prefix, rangeEnd: prefix.replace(/.$/, '0') }))
      }
    }
    await sockets.until('created', count * sharing.watchersPerStream)
  }
  await open(readers, sharing.streams)
  const alone = await eventsPerSecond(endpoint, readers, seconds)
  console.log(
    `${formatInteger(readers.all.length * sharing.watchersPerStream)} watchers of one prefix: ${formatInteger(alone)} events/s`,
  )
  using slow = new Sockets()
  await open(slow, slowStreams)
  for (const socket of slow.all) socket.pause()
  const before = residentBytes(pids)
  const beside = await eventsPerSecond(endpoint, readers, seconds)
  const grown = residentBytes(pids) - before
  console.log(
    `beside ${slowStreams} streams of ${sharing.watchersPerStream} watchers that nobody reads: ${formatInteger(beside)} events/s; ` +
      `the process grew by ${formatInteger(grown / MiB)} MiB`,
  )
}

async function eventsPerSecond(endpoint: string, sockets: Sockets, seconds: number): Promise<number> {
  using client = new TestClient(endpoint)
  const watching = sockets.all.length * sharing.watchersPerStream
  const first = sockets.sum('events')
  const startMs = performance.now()
  const value = Buffer.alloc(256, 'v')
  let puts = 0
  while (performance.now() - startMs < seconds * 1000) {
    await client.put(`${prefix}${puts % 100}`, value)
    puts++
    // Do not get too far ahead of the watchers.
    await sockets.until('events', first + (puts - 4) * watching)
  }
  await sockets.until('events', first + puts * watching)
  return (puts * watching) / ((performance.now() - startMs) / 1000)
}

function create(value: { readonly key: string; readonly rangeEnd?: string }): Buffer {
  return WatchRequest.encode({ requestUnion: { case: 'createRequest', value } })
}

class Sockets implements Disposable {
  readonly all: WatchSocket[] = []

  async open(endpoint: string): Promise<WatchSocket> {
    const socket = await WatchSocket.open(endpoint)
    this.all.push(socket)
    return socket
  }

  sum(what: 'created' | 'events'): number {
    return this.all.reduce((sum, socket) => sum + socket[what], 0)
  }

  until(what: 'created' | 'events', count: number): Promise<void> {
    return waitForCount(this.all, what, count)
  }

  [Symbol.dispose](): void {
    for (const socket of this.all) socket[Symbol.dispose]()
  }
}
