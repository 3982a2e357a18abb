/** The TypeScript client's `transact` and `watch.ready`, which must work on Keelson and on etcd. */
import assert from 'node:assert/strict'
import type { TestContext } from 'node:test'
import { Client, isTransient, type Namespace, type Transaction } from '../../src/client/index.ts'
import { eventually } from '../support/eventually.ts'
import { TcpProxy } from '../support/peer/proxy.ts'
import { type Subject, section } from './harness.ts'

function connect(t: TestContext, endpoint: string, prefix: string): Namespace {
  const client = new Client({ endpoints: endpoint, dialTimeoutMs: 60_000, requestTimeoutMs: 60_000 })
  t.after(() => client.close())
  return client.namespace(prefix)
}

/** Returns two clients of one new namespace. The remote one connects through a relay. */
async function connectTwice(t: TestContext, { endpoint, prefix }: Subject) {
  const namespace = prefix()
  const relay = await TcpProxy.start({ host: '127.0.0.1', port: Number(endpoint.split(':')[1]) })
  t.after(() => relay.close())
  return { relay, store: connect(t, endpoint, namespace), remote: connect(t, `127.0.0.1:${relay.port}`, namespace) }
}

const readNumber = async (tx: Transaction, key: string): Promise<number> => (await tx.getJson<number>(key)) ?? 0

section('1.2 transact of the TypeScript client', { ownServer: true }, (behaviour) => {
  behaviour('concurrent transfers lose no write, and no attempt sees half of one', async (subject, t) => {
    const namespace = subject.prefix()
    const accounts = ['a', 'b', 'c']
    const writers = [0, 1, 2, 3]
    const transfers = 5
    const expected = new Map(accounts.map((account) => [account, 0]))
    let attempts = 0
    const write = async (writer: number): Promise<void> => {
      const store = connect(t, subject.endpoint, namespace)
      for (let amount = 1; amount <= transfers; amount++) {
        const [from = '', to = '', other = ''] = [0, 1, 2].map((i) => accounts[(writer + amount + i) % 3])
        await store.transact(async (tx) => {
          attempts++
          const [debit, credit] = await Promise.all([readNumber(tx, from), readNumber(tx, to)])
          assert.equal(debit + credit + (await readNumber(tx, other)), 0)
          tx.putJson(from, debit - amount)
          tx.putJson(to, credit + amount)
        })
        expected.set(from, (expected.get(from) ?? 0) - amount).set(to, (expected.get(to) ?? 0) + amount)
      }
    }
    await Promise.all(writers.map(write))
    const store = connect(t, subject.endpoint, namespace)
    for (const [account, balance] of expected) assert.equal(await store.getJson(account), balance, account)
    t.diagnostic(`${attempts} attempts for ${writers.length * transfers} transfers`)
  })

  behaviour(
    'a change to a key that was read or written repeats the function, and no other does',
    async (subject, t) => {
      const store = connect(t, subject.endpoint, subject.prefix())
      const changes: readonly (readonly [name: string, change: () => Promise<unknown>, attempts: number])[] = [
        ['a put of a key that was read', () => store.put('read', 'other'), 2],
        ['a deletion of that key', () => store.delete('read'), 2],
        ['the creation of a key that was missing', () => store.put('missing', ''), 2],
        ['a put of a key that is only written', () => store.put('written', 'other'), 2],
        ['a put of another key', () => store.put('unrelated', ''), 1],
      ]
      for (const [name, change, expected] of changes) {
        await store.put('read', 'first')
        let attempts = 0
        const result = await store.transact(async (tx) => {
          await Promise.all([tx.get('read'), tx.get('missing')])
          if (++attempts === 1) await change()
          tx.put('written', `attempt ${attempts}`)
          return attempts
        })
        assert.deepEqual([result, await store.get('written')], [expected, `attempt ${expected}`], name)
      }
    },
  )

  behaviour('reads see one revision, and start again if it is compacted', async (subject, t) => {
    const store = connect(t, subject.endpoint, subject.prefix())
    const readAround = (compacts: boolean) => {
      let attempts = 0
      return store.transact(async (tx) => {
        await tx.get('first')
        if (++attempts === 1) {
          const { header } = await store.put('second', 'new')
          if (compacts) await store.kv.compact(header.revision)
        }
        return tx.get('second').catch(() => 'a swallowed error')
      })
    }
    await store.put('second', 'old')
    assert.equal(await readAround(false), 'old')
    assert.equal(await readAround(true), 'new')
  })

  behaviour(
    'the function reads its own writes, which are applied in one revision or not at all',
    async (subject, t) => {
      const store = connect(t, subject.endpoint, subject.prefix())
      const { id } = await store.leases.grant(600)
      const { header } = await store.put('gone', 'here')
      const write = async (tx: Transaction): Promise<Transaction> => {
        const bytes = Buffer.of(0xff)
        tx.put('é', 'replaced')
        tx.put(Buffer.from('é'), bytes, { leaseId: id })
        bytes.fill(0)
        tx.put('empty', '')
        tx.delete('gone')
        const values = [await tx.getBytes('é'), await tx.get('empty'), await tx.get('gone')]
        assert.deepEqual(values, [Buffer.of(0xff), '', undefined])
        return tx
      }
      await assert.rejects(
        store.transact((tx) => write(tx).then(() => assert.fail('declined'))),
        /declined/,
      )
      const finished = await store.transact(write)
      assert.throws(() => finished.put('late', ''), /"late" after the transaction's function has returned/)
      const { kvs } = await store.kv.get('', { prefix: true })
      assert.deepEqual(
        kvs.map(({ key, value, leaseId, modRevision }) => [String(key), value.toString('hex'), leaseId, modRevision]),
        [
          ['empty', '', 0n, header.revision + 1],
          ['é', 'ff', id, header.revision + 1],
        ],
      )
    },
  )

  behaviour('a commit whose response is lost is not repeated, even with idempotent', async (subject, t) => {
    const { relay, store, remote } = await connectTwice(t, subject)
    let attempts = 0
    const transfer = async (tx: Transaction): Promise<void> => {
      tx.putJson('from', (await readNumber(tx, 'from')) - 1)
      tx.putJson('to', (await readNumber(tx, 'to')) + 1)
      if (++attempts === 1) relay.hold('toClient')
    }
    const failed = assert.rejects(remote.transact(transfer, { idempotent: true }), isTransient)
    await eventually('the commit is applied', () => store.get('to'))
    relay.breakAll()
    relay.restore()
    await failed
    assert.deepEqual([attempts, await remote.get('from'), await remote.get('to')], [1, '-1', '1'])
  })
})

section('1.3 watch.ready of the TypeScript client', { ownServer: true }, (behaviour) => {
  behaviour('the loop gets each write since then, also if the connection broke before it began', async (subject, t) => {
    const { relay, store, remote } = await connectTwice(t, subject)
    await store.put('reply', 'before')
    await using watch = await remote.watch('reply').ready()
    await store.put('reply', 'first')
    relay.breakAll()
    await store.put('reply', 'second')
    assert.equal(await watch.ready(), watch)
    const values: string[] = []
    for await (const { events } of watch) if (values.push(...events.map(({ kv }) => String(kv.value))) >= 2) break
    assert.deepEqual(values, ['first', 'second'])
  })

  behaviour('it waits through an outage, until a signal aborts or the watch is closed', async (subject, t) => {
    const { relay, store, remote } = await connectTwice(t, subject)
    relay.cut()
    const stop = new AbortController()
    const reason = new Error('enough')
    const [closed, abandoned, kept] = [remote.watch('key'), remote.watch('key'), remote.watch('key')]
    const batches = kept[Symbol.asyncIterator]()
    const next = batches.next()
    const failures = [
      assert.rejects(closed.ready(), { reason: 'Canceled' }),
      assert.rejects(abandoned.ready({ signal: stop.signal }), reason),
      assert.rejects(kept.ready({ signal: stop.signal }), reason),
      assert.rejects(remote.watch('key', { signal: stop.signal }).ready(), reason),
    ]
    closed.close()
    stop.abort(reason)
    await Promise.all(failures)
    relay.restore()
    await assert.rejects(abandoned.ready(), { reason: 'Canceled' })
    await kept.ready()
    await store.put('key', 'value')
    assert.equal(String((await next).value?.events[0]?.kv.value), 'value')
    await batches.return(undefined)
  })
})
