/** The keys that the workloads share, and requests for them. */
import { randomBytes } from 'node:crypto'
import { prefixEnd } from '../../../src/base/bytes.ts'
import type { WatchCreateRequestInit } from '../../../src/generated/etcdserverpb/watch.ts'
import { each, put, type Server, txn, until, watch } from '../growth-workloads.ts'

const keysPerTxn = 100
const valueBytes = 256

export function prefixOf(key: string): { readonly key: string; readonly rangeEnd: string } {
  return { key, rangeEnd: prefixEnd(key) }
}

export function keyOf(prefix: string, i: number): string {
  return prefix + String(i).padStart(9, '0')
}

/**
 * Puts `size` keys with half-compressible values. Neighboring keys get distant revisions.
 * @param afterTxn called with the number of each transaction
 */
export function fill(
  { client, size }: Server,
  prefix: string,
  { lease = 0n, afterTxn = async (_: number): Promise<unknown> => undefined } = {},
): Promise<void> {
  const txns = Math.ceil(size / keysPerTxn)
  return each(txns, async (n) => {
    const numbers = Array.from({ length: keysPerTxn }, (_, i) => i * txns + n).filter((i) => i < size)
    const value = (): Buffer => Buffer.from(randomBytes(valueBytes / 2).toString('hex'))
    await txn(
      client,
      numbers.map((i) => put(keyOf(prefix, i), lease, value())),
    )
    await afterTxn(n)
  })
}

export async function repeat(times: number, act: (i: number) => Promise<unknown>): Promise<void> {
  for (let i = 0; i < times; i++) await act(i)
}

/** Watches ranges on a new connection, until it has received this many events. */
export async function receive(
  server: Server,
  ranges: readonly WatchCreateRequestInit[],
  events: number,
): Promise<void> {
  using socket = await watch(server, ranges)
  await until(() => socket.events >= events, socket)
}
