/**
 * Measures watch fan-out: events per second delivered to 1,000 watchers of one key, on ten streams of 100 watchers
 * each.
 */
import { WatchRequest } from '../../src/generated/etcdserverpb/watch.ts'
import { TestClient } from '../support/client.ts'
import { WatchSocket, waitForCount } from './watch-socket.ts'

const streams = 10
const watchersPerStream = 100
const key = 'bench/watched'

/** Returns the events delivered per second while puts run for `seconds`, with eight in flight. */
export async function fanOut(endpoint: string, seconds: number): Promise<number> {
  const sockets: WatchSocket[] = []
  try {
    for (let i = 0; i < streams; i++) {
      const socket = await WatchSocket.open(endpoint)
      sockets.push(socket)
      const create = WatchRequest.encode({ requestUnion: { case: 'createRequest', value: { key } } })
      for (let watcher = 0; watcher < watchersPerStream; watcher++) socket.request(create)
    }
    const watchers = streams * watchersPerStream
    await waitForCount(sockets, 'created', watchers)
    using client = new TestClient(endpoint)
    const value = Buffer.alloc(256, 'v')
    const startedMs = performance.now()
    let puts = 0
    const writer = async (): Promise<void> => {
      while (performance.now() - startedMs < seconds * 1000) {
        await client.put(key, value)
        puts++
        // Do not get too far ahead of the watchers.
        await waitForCount(sockets, 'events', (puts - 16) * watchers)
      }
    }
    await Promise.all(Array.from({ length: 8 }, writer))
    await waitForCount(sockets, 'events', puts * watchers)
    return (puts * watchers) / ((performance.now() - startedMs) / 1000)
  } finally {
    for (const socket of sockets) socket[Symbol.dispose]()
  }
}
