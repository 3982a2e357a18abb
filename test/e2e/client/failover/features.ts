/** The rows of the failover table. Each feature is set up before the failure, and must work again after it. */
import assert from 'node:assert/strict'
import { type Client, type Namespace, RequestError, RpcError } from '../../../../src/client/index.ts'
import { eventually } from '../../../support/eventually.ts'

export interface Stage {
  /** Uses the member that fails. */
  readonly client: Client
  /** Knows only the members that do not fail. */
  readonly bystander: Client
  /** Creates a client that lists the member that fails first. */
  readonly connect: () => Client
}

/** Sets a feature up, and returns the check that runs as soon as the member has failed. */
type Feature = (stage: Stage) => Promise<() => Promise<unknown>>

/** Long enough that a lease expires only if its renewals never fail over. */
const ttlSeconds = 45
const limitMs = 90_000
/** The default timeout. The table's clients are more patient, so that a slow machine fails no read. */
const writeOptions = { timeoutMs: 5000 }
/** On a slow machine, an election can also interrupt the setup. */
const retried = { idempotent: true }

const until = (what: string, check: () => boolean | Promise<boolean>) =>
  eventually(what, async () => (await check()) || undefined, limitMs)

const untilQueued = (client: Namespace, name: string, length: number) =>
  until(`${length} keys are queued`, async () => (await client.kv.get(`${name}/`, { prefix: true })).count === length)

/** Repeats a write for as long as its outcome is reported as unknown. */
async function repeatWrite(write: () => Promise<unknown>): Promise<void> {
  for (let attempt = 1; ; attempt++) {
    try {
      return void (await write())
    } catch (error) {
      if (attempt === 10 || !(error instanceof RequestError || error instanceof RpcError)) throw error
      assert.match(error.message, /interrupted|timed out|deadline|dropped|ECONNRESET|EPIPE|RST_STREAM|cancel/i)
    }
  }
}

/** Lets a promise reject before the check awaits it, for example when another feature's setup has failed. */
function awaitedLater<T>(promise: Promise<T>): Promise<T> {
  void Promise.allSettled([promise])
  return promise
}

function createGate(): { readonly opened: Promise<void>; readonly open: () => void } {
  const { promise: opened, resolve: open } = Promise.withResolvers<void>()
  return { opened, open }
}

export const features: Readonly<Record<string, Feature>> = {
  async read({ client }) {
    await client.put('read', 'value', retried)
    return async () => assert.equal(await client.get('read'), 'value')
  },

  async 'streamed read'({ client }) {
    await client.put('streamed', 'value', retried)
    return async () => {
      const values: string[] = []
      for await (const { kvs } of client.kv.getStream('streamed')) values.push(...kvs.map(({ value }) => String(value)))
      assert.deepEqual(values, ['value'])
    }
  },

  write:
    async ({ client }) =>
    () =>
      repeatWrite(() => client.put('write', '', writeOptions)),

  'new client':
    async ({ connect }) =>
    () =>
      repeatWrite(() => connect().put('new', '', writeOptions)),

  async watch({ client, bystander }) {
    const batches = client.watch('watch', {
      startRevision: (await client.put('watch', 'before', retried)).header.revision,
    })
    const values: string[] = []
    const revisions: number[] = []
    const reading = awaitedLater(
      (async () => {
        for await (const { events } of batches) {
          values.push(...events.map(({ kv }) => String(kv.value)))
          revisions.push(...events.map(({ kv }) => kv.modRevision))
          if (values.includes('after')) return
        }
      })(),
    )
    await until('the watch is established', () => values.length > 0)
    return async () => {
      await bystander.put('watch', 'after', retried)
      await reading
      assert.deepEqual([...new Set(values)], ['before', 'after'])
      assert.equal(new Set(revisions).size, revisions.length, 'no event is repeated')
    }
  },

  async lease({ client }) {
    const { id } = await client.leases.grant(ttlSeconds)
    let renewals = 0
    const alive = client.leases.keepAlive(id, { onRenewed: () => renewals++ })
    await until('the first renewal', () => renewals > 0)
    return async () => {
      const before = renewals
      await client.leases.keepAliveOnce(id, { timeoutMs: limitMs })
      // A stream that has not moved renews only when a third of the TTL has passed.
      await until('the next renewal', () => renewals > before || alive.lost.aborted)
      alive.lost.throwIfAborted()
    }
  },

  async 'lock holder'({ client, bystander }) {
    const done = createGate()
    let isHolding = false
    const holding = awaitedLater(
      client.lock(
        'held',
        async ({ heldComparison }) => {
          isHolding = true
          await done.opened
          return (await client.kv.txn({ compare: [heldComparison()] }, retried)).succeeded
        },
        { ttlSeconds },
      ),
    )
    await until('the lock is held', () => isHolding)
    const next = awaitedLater(bystander.lock('held', () => {}, { ttlSeconds }))
    await untilQueued(client, 'held', 2)
    return async () => {
      done.open()
      assert.equal(await holding, true)
      await next
    }
  },

  async 'lock waiter'({ client, bystander }) {
    const lock = await (await bystander.session({ ttlSeconds })).mutex('awaited').lock()
    const waiting = awaitedLater(client.lock('awaited', () => {}, { ttlSeconds }))
    await untilQueued(client, 'awaited', 2)
    return () => Promise.all([lock.unlock(), waiting])
  },

  'new lock':
    async ({ client }) =>
    () =>
      client.lock('new-lock', () => {}, { ttlSeconds }),

  async mutex({ client, bystander }) {
    const session = await client.session({ ttlSeconds })
    const lock = await session.mutex('unlocked').lock()
    return async () => {
      await Promise.all([lock.unlock(), session.mutex('locked').lock()])
      await untilQueued(bystander, 'unlocked', 0)
    }
  },

  async election({ client, bystander }) {
    const leadership = await (await bystander.session({ ttlSeconds })).election('elected').campaign('first')
    const elected = awaitedLater(client.elect('elected', () => {}, { ttlSeconds }))
    await untilQueued(client, 'elected', 2)
    return () => Promise.all([leadership.resign(), elected])
  },

  async observer({ client, bystander }) {
    const leadership = await (await bystander.session({ ttlSeconds })).election('observed').campaign('first')
    const successor = awaitedLater((await bystander.session({ ttlSeconds })).election('observed').campaign('second'))
    await untilQueued(client, 'observed', 2)
    const leaders = client.election('observed').observe()
    assert.equal(String((await leaders.next()).value?.kv.value), 'first')
    const next = awaitedLater(leaders.next())
    return async () => {
      await Promise.all([leadership.resign(), successor])
      assert.equal(String((await next).value?.kv.value), 'second')
    }
  },

  async cache({ client, bystander }) {
    const errors: string[] = []
    const cache = await client.cache('cache/', { onError: ({ message }) => errors.push(message) })
    await client.put('cache/key', 'before', retried)
    await until('the cache follows', () => cache.has('cache/key'))
    return async () => {
      await bystander.put('cache/key', 'after', retried)
      await until('the cache has the write', () => cache.get('cache/key') === 'after')
      assert.doesNotMatch(errors.join(), /no longer has the data|token/)
    }
  },

  async registration({ client, bystander }) {
    await client.register('registered', 'here', { ttlSeconds })
    return async () => {
      await bystander.delete('registered', retried)
      await until('the key is back', async () => (await bystander.get('registered')) === 'here')
    }
  },
}
