/** Writes the changes of a revert as ordinary transactions, in the order and at the pace that the quotas allow. */
import { type SizeChange, writeWithinQuotas } from '../../../base/edit-order.ts'
import { errorMessage } from '../../../base/error-message.ts'
import { hasReason } from '../../../base/errors.ts'
import { Client } from '../../../client/index.ts'
import type { ResponseHeader } from '../../../generated/etcdserverpb/header.ts'
import { KvService } from '../../../generated/etcdserverpb/kv.ts'
import { ChangeAction, ChangeActionName } from '../../../generated/keelson/explorer.ts'
import { QuotasService } from '../../../generated/keelson/quota.ts'
import { ExitCode, Failure } from '../../../platform/command-line/failure.ts'
import { type Progress, showProgress } from '../../../platform/command-line/progress.ts'
import { createBulkWriter } from './bulk-writer.ts'
import { formatKeyOrValue } from './explorer.ts'
import type { KeyWrite } from './revert-plan.ts'
import type { Session } from './session.ts'

/** Below the defaults of --max-txn-ops and --max-request-bytes. */
export const txnKeysMax = 128
const txnBytesMax = 1 << 20
/** The encoding of a key's comparison and operation, besides the key and the value. */
const writeOverheadBytes = 32
const roundTransactionsMax = 8

type Transaction = readonly KeyWrite[]

/**
 * The unwritten ones of the transactions that are sent together, to save round trips. They have at most `txnBytesMax` in all.
 * A transaction that deletes is a round of its own, so that no key is deleted after a quota has rejected an earlier one.
 */
type Round = Transaction[]

export class RevertWriter {
  readonly #session: Session
  readonly #writes: readonly KeyWrite[]
  readonly #transactions: readonly Transaction[]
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
    this.#transactions = group(writes, txnKeysMax, sizeOf)
    this.#isLastChance = isLastChance
  }

  get transactionCount(): number {
    return this.#transactions.length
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
    try {
      await writeWithinQuotas(groupIntoRounds(this.#transactions), {
        changesOf: (round) => round.flat().map(toSizeChange),
        listQuotas: async () => (await client.call(QuotasService.methods.quotaList, {})).quotas,
        write: (round) => write(() => this.#writeRound(client, round, progress)),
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
    const concurrency = round.some(hasDelete) ? 1 : roundTransactionsMax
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
    const giveUp = (problem: string): [] => {
      this.#problems.push(`the value of "${formatKeyOrValue(this.#session, writes[0]?.change.key ?? '')}" ${problem}`)
      return []
    }
    const request = { compare: writes.map(({ compare }) => compare), success: writes.map(({ op }) => op) }
    try {
      const { succeeded, header } = await client.call(KvService.methods.txn, request)
      if (succeeded) {
        if ((header?.revision ?? 0) > (this.#header?.revision ?? 0)) this.#header = header
        this.#written += writes.length
        progress.add(writes.length)
        return []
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

function hasDelete(writes: Transaction): boolean {
  return writes.some(({ change }) => change.action === ChangeAction.DELETE)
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

function groupIntoRounds(transactions: readonly Transaction[]): Round[] {
  return group(transactions, roundTransactionsMax, (writes) =>
    hasDelete(writes) ? txnBytesMax : writes.reduce((sum, write) => sum + sizeOf(write), 0),
  )
}

/** True if the member has a lower --max-request-bytes or --max-txn-ops than a transaction needs. */
export function exceedsRequestLimit(error: unknown): boolean {
  return hasReason(error, 'RequestTooLarge', 'TooManyOps') || /received message larger than max/.test(String(error))
}
