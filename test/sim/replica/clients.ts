/**
 * The clients of all clusters. They share the replica's `World`, so the responses of both sides must form one history.
 * `Client` checks that no response has a lower revision than one that was known when the request was sent.
 *
 * No client deletes a key that has no lease. The feed's guard cannot tell such a key from one that was never created, so a
 * transaction that is delayed beyond the demotion would create it again.
 */

import { type WatchResponse, WatchService } from '../../../src/generated/etcdserverpb/watch.ts'
import { acceptsWrites } from '../../../src/state/cluster/replica-state.ts'
import { defaultRevisionBump } from '../../../src/state/mvcc/types/revision-bump.ts'
import { allKeys, CallFailed, Client, catchCallFailed, kv, lease } from '../cluster/clients/client.ts'
import { checkSuccessor } from '../cluster/clients/leases.ts'
import type { World } from '../cluster/world.ts'
import { stateOf } from './sites.ts'

/** A short deadline keeps requests arriving at every member while one of them hangs. */
const deadlineMs = 700
const sharedKeys = { key: 'key/', rangeEnd: 'key0' }

export class Clients {
  /** The cluster that some clients write to directly. They stay there behind the fence, which must reject them. */
  writesAt: World | undefined
  /** The cluster that some clients read directly. A fenced cluster serves old data, so they leave before a promotion. */
  readsAt: World | undefined
  /** The last revision that the watch has delivered. */
  watchedRevision: number
  /** The revisions of the writes that went through the replica. */
  readonly acknowledgedByReplica: number[] = []
  /** The acknowledged writes, by revision. */
  readonly writes = new Map<number, readonly string[]>()
  readonly #replica: World
  readonly #running: Promise<unknown>
  #isWatching = true
  #values = 0

  constructor(replica: World, source: World) {
    this.#replica = replica
    this.writesAt = source
    this.readsAt = source
    this.watchedRevision = replica.newestMember?.machine.store.revision ?? 1
    const start = (name: string, thinkMs: number, work: (client: Client) => Promise<unknown>): Promise<void> => {
      const client = new Client(replica, name)
      return client.repeat(() => work(client), thinkMs)
    }
    this.#running = Promise.all([
      start('writer', 200, (client) => this.#writeAndRead(client, replica, this.readsAt ?? replica)),
      start(
        'direct writer',
        150,
        async (client) => this.writesAt && this.#writeAndRead(client, this.writesAt, replica),
      ),
      start('reader', 300, (client) => this.#read(client, replica)),
      ...['holder 1', 'holder 2'].map((name) => start(name, 100, (client) => this.#holdLease(client))),
    ])
    // A rejection is an uncaught exception, which fails the run.
    void this.#watch(new Client(replica, 'watcher'))
  }

  /** Stops all clients except the watcher. */
  async stop(): Promise<void> {
    this.#replica.busy = false
    await this.#running
  }

  stopWatching(): void {
    this.#isWatching = false
  }

  /** @throws CallFailed */
  async put(client: Client, site: World, key: string, leaseId = 0n): Promise<void> {
    const { runLog } = this.#replica
    const value = `${client.name} ${++this.#values}`
    // A write through the replica may be held for a whole pause, and must then be performed exactly once.
    const options = { at: client.random.pick(site.machines), deadlineMs: client.random.pick([deadlineMs, 7_000]) }
    const { header } = await client.call(kv.put, { key, value: Buffer.from(value), lease: leaseId }, options)
    const revision = header?.revision ?? 0
    const write = `put ${key}=${value}`
    const other = this.writes.get(revision)
    if (other !== undefined)
      runLog.fail('there is one writer', `revision ${revision} is "${other}", and also "${write}"`)
    this.writes.set(revision, [write])
    if (site === this.#replica) this.acknowledgedByReplica.push(revision)
  }

  /** Reading on the other side right after a write is the best chance of a stale read. */
  async #writeAndRead(client: Client, writeAt: World, readAt: World): Promise<void> {
    await this.put(client, writeAt, `key/${client.random.below(4)}`)
    if (readAt === this.#replica || readAt === this.readsAt) await this.#read(client, readAt)
  }

  async #read(client: Client, site: World): Promise<void> {
    const { header, kvs } = await client.call(kv.range, sharedKeys, {
      at: client.random.pick(site.machines),
      deadlineMs,
    })
    this.#replica.history.onListing(header?.revision ?? 0, kvs, sharedKeys)
  }

  /** Attaches a key to a new lease, renews it for a while and lets it expire. A TTL counts from the request. */
  async #holdLease(client: Client): Promise<void> {
    const { world, random } = client
    const key = `lease/${++this.#values}`
    let requestedMs = world.nowMs
    const { id, ttl } = await client.call(lease.leaseGrant, { ttl: random.pick([4, 12]) }, { deadlineMs })
    world.history.onPromised(key, requestedMs + ttl * 1000)
    await catchCallFailed(this.put(client, world, key, id))
    for (let renewals = random.pick([1, 5, 40]); renewals > 0 && world.busy; renewals--) {
      await client.pause(600)
      requestedMs = world.nowMs
      const renewed = await catchCallFailed(client.call(lease.leaseKeepAlive, { id }, { deadlineMs }))
      if (renewed instanceof CallFailed) continue
      if (renewed.ttl <= 0) return world.history.onGone(key)
      world.history.onPromised(key, requestedMs + renewed.ttl * 1000)
      const state = stateOf(world)
      if (state !== undefined && acceptsWrites(state)) checkSuccessor(world, renewed, requestedMs)
    }
  }

  async #watch(client: Client): Promise<void> {
    while (this.#isWatching) {
      const value = { ...allKeys, startRevision: this.watchedRevision + 1 }
      const request = { requestUnion: { case: 'createRequest', value } } as const
      const options = { deadlineMs: client.random.between(500, 4_000) }
      await catchCallFailed(
        client.stream(WatchService.methods.watch, request, options, (response) => this.#onEvents(response)),
      )
      await client.pause(100)
    }
  }

  #onEvents({ canceled, compactRevision, events }: WatchResponse): 'more' | 'enough' {
    const { runLog, history } = this.#replica
    const fail = (what: string): void =>
      runLog.fail('watches are gapless', `the watch at revision ${this.watchedRevision} ${what}`)
    if (!this.#isWatching) return 'enough'
    if (compactRevision > 0) {
      // No client compacts, so only a promotion without the source does.
      if (compactRevision < defaultRevisionBump) fail(`is canceled by a compaction at ${compactRevision}`)
      this.watchedRevision = compactRevision
    }
    for (const revision of new Set(events.map((event) => event.kv?.modRevision ?? 0))) {
      if (revision !== this.watchedRevision + 1) fail(`receives revision ${revision}`)
      this.watchedRevision = revision
      history.onEvents(
        revision,
        events.filter((event) => event.kv?.modRevision === revision),
      )
    }
    return canceled ? 'enough' : 'more'
  }
}
