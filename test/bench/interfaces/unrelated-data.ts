/** Requests whose cost must not grow with data that they do not need. */
import assert from 'node:assert/strict'
import { methods } from '../../support/client.ts'
import { long, range, type Server, until, watch } from '../growth-workloads.ts'
import type { Group } from './run.ts'
import { fill, keyOf, prefixOf, receive, repeat } from './store.ts'

const all = prefixOf('/a/')
const pageKeys = 500
/** The watched prefix changes once for this many transactions of other keys. */
const txnsPerChange = 5

export const unrelatedData: readonly Group[] = [
  {
    of: 'keys',
    prepare: async (server) => {
      const { client } = server
      await fill(server, all.key, { afterTxn: async (n) => n % txnsPerChange === 0 && client.put(`/b/${n}`, 'v') })
      await client.put('/quiet', 'v')
    },
    works: [
      {
        work: '3 resumed watches of a key with one change',
        run: (server) => repeat(3, () => receive(server, [{ key: '/quiet', startRevision: 1 }], 1)),
      },
      {
        work: '3 resumed watches of a prefix with scattered changes',
        run: async (server) => {
          const { count } = await server.client.call(methods.range, { ...prefixOf('/b/'), countOnly: true })
          await repeat(3, () => receive(server, [{ ...prefixOf('/b/'), startRevision: 1 }], count))
        },
      },
      { work: `a list in pages of ${pageKeys}, while its keys change`, run: listInPages },
      {
        work: 'deleting the keys under a watcher with prev_kv',
        prepare: async (server) => server.sockets.push(await watch(server, [{ ...all, prevKv: true }])),
        run: async ({ client, sockets, size }) => {
          await client.call(methods.deleteRange, all, long)
          await until(() => sockets.every(({ events }) => events >= size), ...sockets)
        },
      },
      {
        work: '20 reads of the first key behind the deleted ones',
        prepare: ({ client }) => client.put('/a/z', 'v'),
        run: ({ client }) => repeat(20, () => range(client, { ...all, limit: 1 })),
      },
    ],
  },
]

async function listInPages({ client, size }: Server): Promise<void> {
  const { header } = await client.put('/other', 'v')
  const request = { ...all, limit: pageKeys, revision: header?.revision }
  for (let listed = 0, key = all.key; listed < size; listed += pageKeys) {
    await client.put(keyOf(all.key, (listed * 7919) % size), 'v')
    const { kvs, count } = await client.call(methods.range, { ...request, key }, long)
    assert.equal(count, size - listed)
    key = `${kvs.at(-1)?.key}\0`
  }
}
