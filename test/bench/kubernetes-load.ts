/**
 * Simulates the load of Kubernetes API servers. Every write is `Txn(mod_revision == known) -> Put, else Range`, sent to
 * the members round robin. Three watchers receive every change with its previous value, and a page of objects is listed
 * five times per second.
 */
import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { setTimeout as delay } from 'node:timers/promises'
import { defined } from '../../src/base/assert.ts'
import { KvService } from '../../src/generated/etcdserverpb/kv.ts'
import { WatchService } from '../../src/generated/etcdserverpb/watch.ts'
import { percentile } from './figures.ts'
import { GrpcSocket } from './grpc-socket.ts'
import { cpuSeconds, residentBytes, type Subject } from './subjects.ts'

const { range, txn } = KvService.methods
const { watch } = WatchService.methods
const inFlight = 64
const apiServers = 3
const leasesEach = 80
const objectBytes = 1024
const leaseBytes = 300
const listEveryMs = 200
/** Source of incompressible values. */
const noise = randomBytes(1 << 22)

export interface Measured {
  readonly rate: number
  readonly p50Ms: number
  readonly p99Ms: number
  /** Time from sending a write until a watcher receives its event. */
  readonly eventP99Ms: number
  /** CPU time per write, summed over all members. */
  readonly cpuUs: number
  readonly residentMib: number
}

export class KubernetesLoad implements Disposable {
  readonly #subject: Subject
  readonly #sockets: readonly GrpcSocket[]
  readonly #revisions = new Map<string, number>()
  #objects = 0
  #watchers = 0
  #latencies: number[] = []
  #delays: number[] = []

  private constructor(subject: Subject, sockets: readonly GrpcSocket[]) {
    this.#subject = subject
    this.#sockets = sockets
  }

  static async open(subject: Subject): Promise<KubernetesLoad> {
    const sockets = Array.from({ length: apiServers }, (_, i) => GrpcSocket.open(inTurn(subject.endpoints, i)))
    const load = new KubernetesLoad(subject, await Promise.all(sockets))
    for (const socket of load.#sockets) load.#watch(socket)
    await load.#until(() => load.#watchers === apiServers)
    return load
  }

  create(count: number): Promise<Measured> {
    const last = this.#objects + count
    return this.#run(objectBytes, () =>
      this.#objects < last ? `/registry/pods/team-${this.#objects % 50}/pod-${this.#objects++}` : undefined,
    )
  }

  renew(seconds: number): Promise<Measured> {
    const untilMs = performance.now() + seconds * 1000
    return this.#run(leaseBytes, (caller, turn) =>
      performance.now() < untilMs ? `/registry/leases/kube-node-lease/node-${caller}-${turn % leasesEach}` : undefined,
    )
  }

  [Symbol.dispose](): void {
    for (const socket of this.#sockets) socket[Symbol.dispose]()
  }

  /** @param nextKey returns undefined when that caller is done */
  async #run(valueBytes: number, nextKey: (caller: number, turn: number) => string | undefined): Promise<Measured> {
    const { pids } = this.#subject
    this.#latencies = []
    this.#delays = []
    const [fromCpu, fromMs] = [cpuSeconds(pids), performance.now()]
    let calling = inFlight
    const resume = (caller: number, turn: number): void => {
      const key = nextKey(caller, turn)
      if (key === undefined) calling--
      else this.#write(inTurn(this.#sockets, caller + turn), key, valueBytes, () => resume(caller, turn + 1))
    }
    for (let caller = 0; caller < inFlight; caller++) resume(caller, 0)
    let pages = 0
    const listing = setInterval(() => this.#list(inTurn(this.#sockets, pages++)), listEveryMs)
    await this.#until(() => calling === 0 && this.#delays.length >= apiServers * this.#latencies.length).finally(() =>
      clearInterval(listing),
    )
    const count = this.#latencies.length
    return {
      rate: (1000 * count) / (performance.now() - fromMs),
      cpuUs: (1e6 * (cpuSeconds(pids) - fromCpu)) / count,
      p50Ms: percentile(this.#latencies, 0.5),
      p99Ms: percentile(this.#latencies, 0.99),
      eventP99Ms: percentile(this.#delays, 0.99),
      residentMib: residentBytes(pids) / 2 ** 20,
    }
  }

  #write(socket: GrpcSocket, key: string, valueBytes: number, then: () => void): void {
    const at = Math.floor(Math.random() * (noise.length - valueBytes))
    const value = noise.subarray(at, at + valueBytes)
    const sentMs = performance.now()
    value.writeDoubleBE(sentMs)
    const request = txn.request.encode({
      compare: [{ key, target: 2, targetUnion: { case: 'modRevision', value: this.#revisions.get(key) ?? 0 } }],
      success: [{ request: { case: 'requestPut', value: { key, value } } }],
      failure: [{ request: { case: 'requestRange', value: { key } } }],
    })
    socket.unary(txn.path, request, (bytes, from, end) => {
      const { succeeded, header } = txn.response.decode(bytes, from, end)
      assert.ok(succeeded && header !== undefined, 'each key has one writer')
      this.#revisions.set(key, header.revision)
      this.#latencies.push(performance.now() - sentMs)
      then()
    })
  }

  #list(socket: GrpcSocket): void {
    const request = range.request.encode({
      key: '/registry/pods/team-7/',
      rangeEnd: '/registry/pods/team-70',
      limit: 500,
    })
    socket.unary(range.path, request, range.response.decode)
  }

  #watch(socket: GrpcSocket): void {
    const stream = socket.begin(watch.path, (bytes, from, end) => {
      const { created, events } = watch.response.decode(bytes, from, end)
      if (created) this.#watchers++
      const nowMs = performance.now()
      for (const { kv } of events) this.#delays.push(nowMs - defined(kv, 'an event has its key').value.readDoubleBE())
    })
    const value = { key: '/registry/', rangeEnd: '/registry0', prevKv: true }
    socket.send(stream, watch.request.encode({ requestUnion: { case: 'createRequest', value } }))
  }

  async #until(isDone: () => boolean): Promise<void> {
    while (!isDone()) {
      for (const socket of this.#sockets) socket.check()
      await delay(10)
    }
  }
}

function inTurn<T>(items: readonly T[], turn: number): T {
  return defined(items[turn % items.length], 'there is one at least')
}
