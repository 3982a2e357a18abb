/** What a client with one endpoint keeps through a fault of its member: calls, leases, watches and places in a queue. */
import assert from 'node:assert/strict'
import { CompareResult } from '../../../../src/generated/etcdserverpb/kv.ts'
import { type WatchResponse, WatchService } from '../../../../src/generated/etcdserverpb/watch.ts'
import { LockService } from '../../../../src/generated/v3lockpb/v3lock.ts'
import { CallFailed, type CallOptions, Client, catchCallFailed, kv, lease } from '../clients/client.ts'
import type { Machine } from '../machine.ts'
import type { World } from '../world.ts'
import type { StoryName } from './scenarios.ts'

const foreverMs = 600_000

export class Story {
  readonly client: Client
  readonly sick: Machine
  readonly healthy: Machine
  readonly #world: World
  readonly #inject: () => readonly (() => void)[]

  constructor(world: World, sick: Machine, healthy: Machine, inject: () => readonly (() => void)[]) {
    this.client = new Client(world, 'the client')
    this.sick = sick
    this.healthy = healthy
    this.#world = world
    this.#inject = inject
    // A member notices its hung disk only if entries are committed.
    void this.client.repeat(() => this.client.call(kv.deleteRange, { key: 'traffic' }, { at: healthy }), 300)
  }

  sleep(seconds: number): Promise<void> {
    return this.#world.outside.sleep(1_000 * seconds)
  }

  /** Keeps the fault up during `work`, and then gives the member time to catch up. */
  async during(work: () => Promise<unknown>): Promise<void> {
    const undo = this.#inject()
    await work()
    for (const heal of undo) heal()
    await this.sleep(12)
  }

  async put(key: string, options: CallOptions = { at: this.healthy }): Promise<number> {
    return (await this.client.call(kv.put, { key }, options)).header?.revision ?? 0
  }

  async compact(): Promise<void> {
    await this.put('other')
    await this.client.call(kv.compact, { revision: await this.put('other') }, { at: this.healthy })
  }

  async keys(prefix: string): Promise<string[]> {
    const { kvs } = await this.client.call(
      kv.range,
      { key: `${prefix}/`, rangeEnd: `${prefix}0` },
      { at: this.healthy },
    )
    return kvs.map(({ key }) => key)
  }

  /** Resolves with the key, or with the error's text. */
  async lock(id: bigint, at: Machine, deadlineMs = foreverMs): Promise<string> {
    const locking = this.client.call(LockService.methods.lock, { name: 'job', lease: id }, { at, deadlineMs })
    const result = await catchCallFailed(locking)
    return result instanceof CallFailed ? result.message : result.key
  }

  async grantLeases(): Promise<void> {
    for (const id of [1n, 2n]) await this.client.call(lease.leaseGrant, { id, ttl: 600 }, { at: this.healthy })
  }

  /** Lease 1 takes the lock, and lease 2 waits for it at the sick member. */
  async queueUp(deadlineMs?: number): Promise<{ readonly waiting: Promise<string> }> {
    await this.grantLeases()
    await this.lock(1n, this.healthy)
    const waiting = this.lock(2n, this.sick, deadlineMs)
    await this.sleep(1)
    return { waiting }
  }

  async unlock(): Promise<void> {
    await this.client.call(LockService.methods.unlock, { key: 'job/1' }, { at: this.healthy })
  }

  /** Watches the key `quiet` at the sick member, and resumes there by the rules of the Go client. */
  watch(options: CallOptions, progressNotify = false): Readonly<Record<'events' | 'ends' | 'notifications', number>> {
    const seen = { events: 0, ends: 0, notifications: 0 }
    let startRevision = 0
    const take = ({ header, created, canceled, events }: WatchResponse): 'more' => {
      seen.events += events.length
      if (!created && !canceled && events.length === 0) seen.notifications++
      if (created) startRevision ||= header?.revision ?? 0
      else if (!canceled) startRevision = (header?.revision ?? 0) + 1
      return 'more'
    }
    const open = async (): Promise<void> => {
      const request = {
        requestUnion: { case: 'createRequest', value: { key: 'quiet', startRevision, progressNotify } },
      } as const
      const at = { ...options, at: this.sick, deadlineMs: foreverMs }
      await catchCallFailed(this.client.stream(WatchService.methods.watch, request, at, take))
      seen.ends++
    }
    void this.client.repeat(open, 1)
    return seen
  }
}

export const stories: Readonly<Record<StoryName, (story: Story) => Promise<void>>> = {
  'calls and watches outlast a brief fault': async (story) => {
    const { client, sick } = story
    const watches = [story.watch({}), story.watch({ isGoClient: true })]
    const calls: Promise<unknown>[] = []
    await story.sleep(1)
    await story.during(async () => {
      for (let i = 0; i < 8; i++) {
        const options = { at: sick, deadlineMs: 7_000 }
        calls.push(
          ...[story.put(`k/${i}`, options), client.call(kv.range, { key: 'k' }, options)].map(catchCallFailed<unknown>),
        )
        await story.sleep(0.5)
      }
      assert.equal(sick.member?.condition.outage?.stage, 'brief')
    })
    assert.deepEqual(
      (await Promise.all(calls)).filter((result) => result instanceof CallFailed),
      [],
    )
    assert.deepEqual(
      watches.map(({ ends }) => ends),
      [0, 0],
    )
  },

  'a write that times out after the detection has no effect': async (story) => {
    await story.during(async () => {
      await story.sleep(4)
      for (const deadlineMs of [10_000, 1_000])
        await assert.rejects(story.put(`k/${deadlineMs}`, { at: story.sick, deadlineMs }))
      await story.sleep(0.5)
    })
    assert.deepEqual(await story.keys('k'), [])
  },

  'quiet watches outlive compactions before and during a long fault': async (story) => {
    const go = { isGoClient: true }
    const other = story.watch({})
    const compacted = story.watch(go)
    const notified = story.watch(go, true)
    await story.sleep(1)
    await story.compact()
    await story.sleep(1)
    const recent = story.watch(go)
    await story.sleep(1)
    await story.during(() => story.sleep(15).then(() => story.compact()))
    await story.put('quiet')
    await story.sleep(1)
    const stayed = { events: 1, ends: 0, notifications: 0 }
    assert.deepEqual([other, compacted], [stayed, stayed])
    assert.deepEqual([recent.events, recent.ends > 0, recent.notifications], [1, true, 0])
    assert.deepEqual([notified.events, notified.ends > 0], [1, true])
  },

  'watches stay if the other members compact as the fault begins': async (story) => {
    const watches = [story.watch({ isGoClient: true }), story.watch({ isGoClient: true }, true)]
    await story.sleep(1)
    await story.during(async () => {
      await story.sleep(2)
      await story.compact()
      await story.sleep(13)
    })
    await story.put('quiet')
    await story.sleep(1)
    for (const seen of watches) assert.deepEqual(seen, { events: 1, ends: 0, notifications: 0 })
  },

  'a comparison does not confirm a lock that another client has got': async (story) => {
    const { client, sick } = story
    await story.grantLeases()
    const key = await story.lock(1n, sick)
    const compare = [{ key, result: CompareResult.GREATER, targetUnion: { case: 'version', value: 0 } }] as const
    const isOwner = async () => (await client.call(kv.txn, { compare }, { at: sick })).succeeded
    assert.equal(await isOwner(), true)
    await story.during(async () => {
      await story.unlock()
      assert.equal(await story.lock(2n, story.healthy), 'job/2')
      await assert.rejects(isOwner(), CallFailed)
    })
    assert.equal(await isOwner(), false)
  },

  'renewals go on': async (story) => {
    const { client, sick, healthy } = story
    const { id } = await client.call(lease.leaseGrant, { ttl: 5 }, { at: healthy })
    const options = { at: sick, deadlineMs: foreverMs, requireLeader: true, isGoClient: true, next: () => ({ id }) }
    void catchCallFailed(client.stream(lease.leaseKeepAlive, { id }, options, () => 'more'))
    await story.during(() => story.sleep(70))
    assert.ok((await client.call(lease.leaseTimeToLive, { id }, { at: healthy })).ttl > 0)
  },

  'a waiter keeps its place': async (story) => {
    const { waiting } = await story.queueUp()
    await story.during(() => story.unlock().then(() => story.sleep(20)))
    assert.equal(await waiting, 'job/2')
  },

  'a waiter keeps its place while a snapshot is installed': async (story) => {
    const { waiting } = await story.queueUp()
    const { member } = story.sick
    await story.during(() =>
      story
        .sleep(40)
        .then(() => story.unlock())
        .then(() => story.compact()),
    )
    assert.ok(story.sick.member !== member, 'a snapshot has replaced the member')
    assert.equal(await waiting, 'job/2')
  },

  'a call that joins the queue as the fault begins gets the lock': async (story) => {
    await story.grantLeases()
    const [, key] = await Promise.all([story.during(() => story.sleep(15)), story.lock(2n, story.sick)])
    assert.equal(key, 'job/2')
  },

  'a call that is canceled while it joins the queue leaves no key': async (story) => {
    await story.grantLeases()
    await story.during(() => story.lock(2n, story.sick, 3_000).then(() => story.sleep(20)))
    assert.deepEqual(await story.keys('job'), [])
  },

  'a waiter that gives up leaves no key once the member is back': async (story) => {
    await story.queueUp(6_000)
    await story.during(() => story.sleep(20))
    assert.deepEqual(await story.keys('job'), ['job/1'])
  },

  'a waiter that gives up and calls another member keeps the lock that it gets there': async (story) => {
    const { waiting } = await story.queueUp(6_000)
    await story.during(async () => {
      await waiting
      await story.sleep(1)
      await story.unlock()
      assert.equal(await story.lock(2n, story.healthy), 'job/2')
      await story.sleep(15)
    })
    assert.deepEqual(await story.keys('job'), ['job/2'])
  },

  'a failed call does not take the lock from an earlier call with the same lease': async (story) => {
    await story.grantLeases()
    await story.lock(1n, story.healthy)
    const first = story.lock(2n, story.healthy)
    await story.sleep(1)
    const second = story.lock(2n, story.sick, 3_000)
    await story.sleep(1)
    await story.during(async () => {
      await second
      await story.unlock()
      assert.equal(await first, 'job/2')
      await story.sleep(15)
    })
    assert.deepEqual(await story.keys('job'), ['job/2'])
  },

  'calls that are canceled at a healthy member leave no keys while another member is down': async (story) => {
    await story.grantLeases()
    await story.lock(1n, story.healthy)
    await story.during(async () => {
      for (let deadlineMs = 1; deadlineMs < 500; deadlineMs *= 2) {
        const { id } = await story.client.call(lease.leaseGrant, { ttl: 600 }, { at: story.healthy })
        await story.lock(id, story.healthy, deadlineMs)
      }
      await story.sleep(3)
      assert.deepEqual(await story.keys('job'), ['job/1'])
    })
  },

  'a member that does not return gives up its waiters, and their keys': async (story) => {
    const { waiting } = await story.queueUp(90_000)
    await story.during(async () => {
      assert.equal(await waiting, 'etcdserver: server stopped')
      assert.deepEqual(await story.keys('job'), ['job/1'])
    })
  },

  'the client ports show that the peers serve': (story) =>
    story.during(async () => {
      await story.sleep(8)
      assert.deepEqual(story.sick.member?.condition.outage, {
        reason: 'CutOff',
        hasServingPeer: true,
        stage: 'lasting',
      })
    }),

  'the client ports show that no member is better off': (story) =>
    story.during(async () => {
      for (let second = 0; second < 15; second++) {
        await story.sleep(1)
        for (const { member } of [story.sick, story.healthy]) assert.equal(member?.condition.outage, undefined)
      }
    }),
}
