/** Reads a range in every possible way: whole, sorted, streamed, in a transaction, or paged across members. */
import { SortOrder, SortTarget } from '../../../../src/generated/etcdserverpb/kv.ts'
import type { KeyValue } from '../../../../src/generated/mvccpb/kv.ts'
import type { World } from '../world.ts'
import { Client, kv } from './client.ts'
import { drawRange, type Keys } from './key-ranges.ts'

type Request = Keys & { readonly revision: number; readonly serializable: boolean }

interface Listed {
  readonly header?: { readonly revision: number } | undefined
  readonly kvs: readonly KeyValue[]
  readonly count: number
}

const ways = {
  whole: (client, request) => client.call(kv.range, request),

  sorted: (client, request) =>
    client.call(kv.range, { ...request, sortTarget: SortTarget.VALUE, sortOrder: SortOrder.DESCEND }),

  async streamed(client, request) {
    let all: Listed = { kvs: [], count: 0 }
    await client.stream(kv.rangeStream, request, {}, ({ rangeResponse: piece }) => {
      if (piece !== undefined) all = { ...piece, kvs: [...all.kvs, ...piece.kvs] }
      return 'more'
    })
    return all
  },

  async transactional(client, request) {
    const value = { ...request, serializable: false }
    const { header, responses } = await client.call(kv.txn, { success: [{ request: { case: 'requestRange', value } }] })
    const response = responses[0]?.response
    return { ...(response?.case === 'responseRange' ? response.value : { kvs: [], count: -1 }), header }
  },

  async paged(client, request) {
    const limit = client.random.between(2, 20)
    const first = await client.call(kv.range, { ...request, limit })
    const revision = request.revision || (first.header?.revision ?? 0)
    const kvs = [...first.kvs]
    for (let page = first; page.more; kvs.push(...page.kvs)) {
      page = await client.call(kv.range, { ...request, key: `${kvs.at(-1)?.key}\0`, limit, revision })
    }
    return { ...first, kvs }
  },
} satisfies Record<string, (client: Client, request: Request) => Promise<Listed>>

export function list(world: World): Promise<void> {
  const client = new Client(world, 'lister')
  const { random } = client
  return client.repeat(async () => {
    const [name, read] = random.pick(Object.entries(ways))
    const keys = drawRange(client)
    const past = random.chance(0.5) ? 0 : Math.max(1, world.revision - random.below(30))
    const { header, kvs, count } = await read(client, { ...keys, revision: past, serializable: random.chance(0.3) })
    if (count !== kvs.length)
      world.runLog.fail('a range has as many keys as it says', `a ${name} one says ${count}, and has ${kvs.length}`)
    const inOrder = (a: KeyValue, b: KeyValue): boolean =>
      name === 'sorted' ? a.value.compare(b.value) >= 0 : a.key < b.key
    const misplaced = kvs.find((each, i) => i > 0 && !inOrder(kvs[i - 1] ?? each, each))
    if (misplaced !== undefined)
      world.runLog.fail('a range is in order', `${misplaced.key} is out of place in a ${name} one`)
    world.history.onListing(past || (header?.revision ?? 0), kvs, keys)
  })
}
