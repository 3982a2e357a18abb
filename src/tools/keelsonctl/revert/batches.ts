/**
 * Writes the changes of a revert as ordinary transactions, in the order and at the pace that the quotas allow.
 *
 * No key may be deleted after a size quota has rejected an earlier one. For each few thousand keys, the puts therefore share one
 * round trip, and the deletes the next. If a quota rejects a put, the rest is written in the order of the keys, where deletes
 * can make room.
 */

import { errorMessage } from '../../../base/error-message.ts'
import { Client } from '../../../client/index.ts'
import type { ResponseHeader } from '../../../generated/etcdserverpb/header.ts'
import { KvService } from '../../../generated/etcdserverpb/kv.ts'
import { ChangeAction, ChangeActionName } from '../../../generated/keelson/explorer.ts'
import { QuotasService } from '../../../generated/keelson/quota.ts'
import { ExitCode, Failure } from '../../../platform/command-line/failure.ts'
import { type Progress, showProgress } from '../../../platform/command-line/progress.ts'
import { isQuotaExceeded, type SizeChange, writeWithinQuotas } from '../../../rules/edit-order.ts'
import { hasReason } from '../../../rules/errors.ts'
import { createBulkWriter } from '../shared/bulk-writer.ts'
import { formatKeyOrValue } from '../shared/explorer.ts'
import type { Session } from '../shared/session.ts'
import type { KeyWrite } from './plan.ts'

/** Below the defaults of --max-txn-ops and --max-request-bytes. */
export const txnKeysMax = 128
const txnBytesMax = 1 << 20
/** The encoding of a key's comparison and operation, besides the key and the value. */
const writeOverheadBytes = 32
const roundTransactionsMax = 32

type Transaction = readonly KeyWrite[]

/** The unwritten ones of the transactions that are sent together. They have at most `txnBytesMax` in all. */
type Round = Transaction[]

export class RevertWriter {
  readonly #session: Session
  readonly #writes: readonly KeyWrite[]
  readonly #rounds: readonly Round[]
  /** Sorted by key. */
  readonly #pending: Set<KeyWrite>
  readonly #isLastChance: () => Promise<boolean>
  /** Shrinks until the member accepts the transactions. */
  #keysMax = txnKeysMax
  #written = 0
  #header: ResponseHeader | undefined
  /** Why single keys were left unwritten. */
  readonly #problems: string[] = []

  /**
   * @param isLastChance true if the old values exist only in this process. A key that has changed concurrently then does not
   * stop the writes of the others.
   */
  constructor(session: Session, writes: readonly KeyWrite[], isLastChance = async (): Promise<boolean> => false) {
    this.#session = session
    this.#writes = writes
    this.#pending = new Set(writes)
    this.#rounds = group(writes, roundTransactionsMax * txnKeysMax, sizeOf).flatMap(groupPutsFirst)
    this.#isLastChance = isLastChance
  }

  get transactionCount(): number {
    return this.#rounds.flat().length
  }

  /** Returns the header of the last transaction, if there was one. */
  async run(advice = async (): Promise<string> => 'run the command again'): Promise<ResponseHeader | undefined> {
    const session = this.#session
    // The old value may be larger than the requests that a client sends by default.
    const largestBytes = this.#writes.reduce((most, write) => Math.max(most, sizeOf(write)), 0)
    const requestBytesMax = session.globals['max-request-bytes'] || 2 * largestBytes
    await using ownClient =
      largestBytes > txnBytesMax ? new Client({ ...(await session.clientOptions()), requestBytesMax }) : undefined
    const client = ownClient ?? (await session.client())
    using progress = showProgress({ label: 'reverting', unit: 'keys', total: this.#writes.length })
    const write = createBulkWriter(session, progress)
    const writeRound = (round: Round): Promise<void> => write(() => this.#writeRound(client, round, progress))
    try {
      try {
        for (const round of this.#rounds) await writeRound([...round])
      } catch (error) {
        if (!isQuotaExceeded(error)) throw error
      }
      await writeWithinQuotas(groupInKeyOrder([...this.#pending]), {
        changesOf: (round) => round.flat().map(toSizeChange),
        listQuotas: async () => (await client.call(QuotasService.methods.quotaList, {})).quotas,
        write: writeRound,
      })
      if (this.#problems.length > 0) throw new Error(this.#problems.slice(0, 5).join('; '))
    } catch (cause) {
      const state = `${this.#written} of ${this.#writes.length} keys are reverted: ${await advice()}`
      throw new Failure(ExitCode.Error, `${errorMessage(cause)}. ${state}`, { cause })
    }
    return this.#header
  }

  /** Removes what it has written from the round, so that a round that a quota has rejected can be sent again. */
  async #writeRound(client: Client, round: Round, progress: Progress): Promise<void> {
    // A transaction with puts and deletes may have to be split, and its parts then keep their order.
    const concurrency = new Set(round.flat().map(isDelete)).size > 1 ? 1 : roundTransactionsMax
    while (round.length > 0) {
      round.push(...round.splice(0).flatMap((each) => group(each, this.#keysMax, sizeOf)))
      const sent = round.splice(0, concurrency)
      const results = await Promise.allSettled(sent.map((each) => this.#send(client, each, progress)))
      round.unshift(
        ...results.flatMap((result, i) => (result.status === 'fulfilled' ? result.value : sent.slice(i, i + 1))),
      )
      for (const result of results) if (result.status === 'rejected') throw result.reason
    }
  }

  /** Returns the transactions that must be sent in its place. */
  async #send(client: Client, writes: Transaction, progress: Progress): Promise<Transaction[]> {
    const settle = (): [] => {
      for (const write of writes) this.#pending.delete(write)
      return []
    }
    const giveUp = (problem: string): [] => {
      this.#problems.push(`the value of "${formatKeyOrValue(this.#session, writes[0]?.change.key ?? '')}" ${problem}`)
      return settle()
    }
    const request = { compare: writes.map(({ compare }) => compare), success: writes.map(({ op }) => op) }
    try {
      const { succeeded, header } = await client.call(KvService.methods.txn, request)
      if (succeeded) {
        if ((header?.revision ?? 0) > (this.#header?.revision ?? 0)) this.#header = header
        this.#written += writes.length
        progress.add(writes.length)
        return settle()
      }
    } catch (cause) {
      if (exceedsRequestLimit(cause)) {
        if (writes.length === 1)
          return giveUp(
            "is too large for a transaction: put its old value back by hand, or raise the members' --max-request-bytes",
          )
        this.#keysMax = Math.min(this.#keysMax, Math.ceil(writes.length / 2))
        return [writes]
      }
      if (!hasReason(cause, 'LeaseNotFound')) throw cause
    }
    if (!(await this.#isLastChance())) throw new Error('a key has changed in the meantime, or its lease has expired')
    if (writes.length > 1) return writes.map((write) => [write])
    return giveUp('has changed in the meantime, or its lease has expired')
  }
}

function sizeOf({ change }: KeyWrite): number {
  return 2 * change.key.length + change.afterBytes + writeOverheadBytes
}

function isDelete({ change }: KeyWrite): boolean {
  return change.action === ChangeAction.DELETE
}

function toSizeChange({ change }: KeyWrite): SizeChange {
  return { ...change, action: ChangeActionName[change.action] }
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

function groupIntoTransactions(writes: readonly KeyWrite[]): Transaction[] {
  return group(writes, txnKeysMax, sizeOf)
}

/** Writes that fit one transaction stay atomic. */
function groupPutsFirst(writes: readonly KeyWrite[]): Round[] {
  if (writes.length <= txnKeysMax) return [[writes]]
  return [writes.filter((write) => !isDelete(write)), writes.filter(isDelete)].map(groupIntoTransactions)
}

/** A transaction that deletes is a round of its own, so that it waits for the result of the earlier puts. */
function groupInKeyOrder(writes: readonly KeyWrite[]): Round[] {
  return group(groupIntoTransactions(writes), roundTransactionsMax, (each) =>
    each.some(isDelete) ? txnBytesMax : each.reduce((sum, write) => sum + sizeOf(write), 0),
  )
}

/** True if the member has a lower --max-request-bytes or --max-txn-ops than a transaction needs. */
export function exceedsRequestLimit(error: unknown): boolean {
  return hasReason(error, 'RequestTooLarge', 'TooManyOps') || /received message larger than max/.test(String(error))
}
