/**
 * Reverts that a client has planned. They are written as ordinary transactions, and so work with etcd too.
 *
 * No key may be deleted after a size quota has rejected an earlier one. For each few thousand keys, the puts therefore share one
 * round trip, and the deletes the next.
 */
import { codeOf } from '../../client/errors.ts'
import type { Client } from '../../client/index.ts'
import { KvService } from '../../generated/etcdserverpb/kv.ts'
import { ExplorerService } from '../../generated/keelson/explorer.ts'
import { QuotasService } from '../../generated/keelson/quota.ts'
import { Code, hasReason } from '../../rules/errors.ts'
import type { KeyValue } from '../../state/mvcc/types/key-value.ts'
import type { Receipt, Transaction, Writer } from './executor.ts'
import { isDelete, type KeyHistory, quoteKey, txnKeysMax } from './model.ts'
import { Conflict } from './outcome.ts'
import { type KeyWrite, toTxn } from './plan.ts'

/** Below the default of --max-request-bytes. A round has at most as much. */
export const txnBytesMax = 1 << 20
/** The encoding of a key's comparison and operation, besides the key and the value. */
const writeOverheadBytes = 32
const roundTransactionsMax = 32

interface Txn extends Transaction {
  readonly writes: readonly KeyWrite[]
}

export function createTxnWriter(client: Client, writes: readonly KeyWrite[], startRevision: number): Writer<Txn> {
  return {
    kind: 'revert',
    rounds: group(writes, roundTransactionsMax * txnKeysMax, sizeOf).flatMap(groupPutsFirst),
    startRevision,
    send: (txn) => send(client, txn),
    readHistory: (key) => readHistory(client, key),
    findReceipt: (txn) => findReceipt(client, txn),
    sort: groupInKeyOrder,
    split: ({ writes }) => group(writes, Math.ceil(writes.length / 2), sizeOf).map(createTxn),
    listQuotas: async () => (await client.call(QuotasService.methods.quotaList, {})).quotas,
  }
}

async function send(client: Client, { changes, writes }: Txn): Promise<Receipt<Txn> | Conflict> {
  try {
    const { succeeded, header } = await client.call(KvService.methods.txn, toTxn(writes))
    if (succeeded) return { changes, revision: header?.revision ?? 0 }
  } catch (error) {
    if (!hasReason(error, 'LeaseNotFound')) throw error
    const leased = changes.filter(({ afterLease }) => afterLease !== 0n).map(({ key }) => quoteKey(key))
    return new Conflict(`the lease of ${leased[0]}${leased.length > 1 ? ' or of a later key' : ''} has expired`)
  }
  const current = await readCurrent(client, writes)
  const changed = writes.find(({ compare }, i) => compare.targetUnion?.value !== (current[i]?.modRevision ?? 0))
  return new Conflict(`${changed ? `the key ${quoteKey(changed.change.key)}` : 'a key'} has changed in the meantime`)
}

async function findReceipt(client: Client, { changes, writes }: Txn): Promise<Receipt<Txn> | undefined> {
  const current = await readCurrent(client, writes)
  const isInEffect = writes.every(({ op: { request } }, i) => {
    const now = current[i]
    if (request?.case !== 'requestPut') return now === undefined
    return now?.lease === request.value.lease && now.value.equals(request.value.value)
  })
  if (!isInEffect) return undefined
  const { header } = await client.call(KvService.methods.range, { key: changes[0]?.key, countOnly: true })
  return { changes, revision: header?.revision ?? 0 }
}

async function readHistory(client: Client, key: string): Promise<KeyHistory | undefined> {
  try {
    return await client.call(ExplorerService.methods.history, { key, limit: 1 })
  } catch (error) {
    // etcd has no Explorer service.
    if (codeOf(error) === Code.Unimplemented) return undefined
    throw error
  }
}

function readCurrent(client: Client, writes: readonly KeyWrite[]): Promise<(KeyValue | undefined)[]> {
  return Promise.all(
    writes.map(async ({ change: { key } }) => (await client.call(KvService.methods.range, { key })).kvs[0]),
  )
}

export function sizeOf({ change }: KeyWrite): number {
  return 2 * change.key.length + change.afterBytes + writeOverheadBytes
}

/** Splits a list into groups of at most `countMax` items and `txnBytesMax`. A larger item is a group of its own. */
function group<T>(items: readonly T[], countMax: number, measure: (item: T) => number): T[][] {
  const groups: T[][] = []
  let freeBytes = 0
  for (const item of items) {
    const bytes = measure(item)
    if (bytes > freeBytes || groups.at(-1)?.length === countMax) {
      groups.push([])
      freeBytes = txnBytesMax
    }
    groups.at(-1)?.push(item)
    freeBytes -= bytes
  }
  return groups
}

function createTxn(writes: readonly KeyWrite[]): Txn {
  return { writes, changes: writes.map(({ change }) => change) }
}

function groupIntoTxns(writes: readonly KeyWrite[]): Txn[] {
  return group(writes, txnKeysMax, sizeOf).map(createTxn)
}

/** Writes that fit one transaction stay atomic. */
function groupPutsFirst(writes: readonly KeyWrite[]): Txn[][] {
  if (writes.length <= txnKeysMax) return [[createTxn(writes)]]
  const puts = writes.filter(({ change }) => !isDelete(change))
  const deletes = writes.filter(({ change }) => isDelete(change))
  return [groupIntoTxns(puts), groupIntoTxns(deletes)]
}

/** A transaction that deletes is a round of its own, so that it waits for the result of the earlier puts. */
function groupInKeyOrder(txns: readonly Txn[]): Txn[][] {
  const sorted = txns.flatMap(({ writes }) => writes).sort((a, b) => (a.change.key < b.change.key ? -1 : 1))
  return group(groupIntoTxns(sorted), roundTransactionsMax, ({ changes, writes }) =>
    changes.some(isDelete) ? txnBytesMax : writes.reduce((sum, write) => sum + sizeOf(write), 0),
  )
}
