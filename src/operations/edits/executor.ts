/**
 * Writes the transactions of an edit, and has every retry and all advice:
 *
 * | A transaction...            | Reaction                                                                    |
 * |-----------------------------|-----------------------------------------------------------------------------|
 * | exceeds a write rate quota  | It waits, and is sent again                                                 |
 * | exceeds a size quota        | It waits for later deletes, if they make room                               |
 * | exceeds a request limit     | It is split. A key that is too large by itself is reported at the end       |
 * | gets no response            | Its outcome is found out, or is reported as unknown                         |
 * | meets a key that changed    | The edit stops, unless this is the last chance to write the other keys      |
 */
import { retryAtWriteRate } from '../../rules/write-rate.ts'
import {
  Action,
  type Change,
  exceedsRequestBytes,
  failedWith,
  formatKeyCount,
  isDelete,
  type KeyHistory,
  quoteKey,
  type SizeQuota,
} from './model.ts'
import { type Caller, Conflict, confirmWrite, isOutcomeUnknown, isUntouched, pause, UnknownOutcome } from './outcome.ts'
import { writeWithinQuotas } from './quota-order.ts'

export interface Transaction {
  /** None of them is skipped. */
  readonly changes: readonly Change[]
}

/** What a transaction has written. */
export interface Receipt<T> extends Transaction {
  readonly revision: number
  /** The part that no longer fitted into the transaction. */
  readonly rest?: T | undefined
}

/** A way to send transactions. A round is a list of transactions that are sent together. */
export interface Writer<T extends Transaction> {
  readonly kind: 'revert' | 'copy' | 'rename' | 'import'
  readonly rounds: readonly (readonly T[])[]
  /** A revision from before the first transaction. */
  readonly startRevision: number
  send(transaction: T, isRetry: boolean): Promise<Receipt<T> | Conflict>
  /** Returns undefined if the server does not report histories. */
  readHistory(key: string): Promise<KeyHistory | undefined>
  /** Returns undefined unless the keys are as the transaction would have left them. */
  findReceipt(transaction: T): Promise<Receipt<T> | undefined>
  /** Regroups transactions into rounds that are sorted by key. */
  sort(transactions: readonly T[]): T[][]
  /** Halves a transaction of several keys. */
  split?(transaction: T): T[]
  listQuotas(): Promise<readonly SizeQuota[]>
}

export interface Frontend extends Caller {
  /** How the user repeats an edit, such as "run the same command again". */
  readonly repeatStep: string
  onProgress(keys: number, plannedKeys: number): void
}

/** A renamed key counts once. */
export interface EditResult {
  keys: number
  deletedKeys: number
  transactions: number
  /** The revision of the last transaction, or 0. */
  revision: number
}

const rateNotice = "Waiting for a write rate quota. To finish sooner, raise it with 'keelsonctl quota set'."
const backupAdvice =
  'The revision has been compacted meanwhile, so a second attempt cannot work. Restore the remaining keys from a backup, with keelsonctl revert --from-snapshot or archive revert.'
const problemsShown = 5

export function countKeys(kind: Writer<Transaction>['kind'], changes: readonly Change[]): number {
  return kind === 'rename' ? changes.filter(isDelete).length : changes.length
}

/**
 * @param isLastChance true if the old values of a revert exist only in this process
 * @throws Error that says how far the edit got, and how to continue. An error that stopped the first write is passed on as it is.
 */
export function execute<T extends Transaction>(
  writer: Writer<T>,
  frontend: Frontend,
  isLastChance = async (): Promise<boolean> => false,
): Promise<EditResult> {
  return new Execution(writer, frontend, isLastChance).run()
}

class Execution<T extends Transaction> {
  readonly #writer: Writer<T>
  readonly #frontend: Frontend
  readonly #isLastChance: () => Promise<boolean>
  readonly #plannedKeys: number
  readonly #result: EditResult = { keys: 0, deletedKeys: 0, transactions: 0, revision: 0 }
  /** Why single keys were left unwritten. */
  readonly #problems: string[] = []
  /** True if the edit has continued after a transaction whose outcome is unknown. */
  #hasUnknownOutcome = false

  constructor(writer: Writer<T>, frontend: Frontend, isLastChance: () => Promise<boolean>) {
    this.#writer = writer
    this.#frontend = frontend
    this.#isLastChance = isLastChance
    this.#plannedKeys = countKeys(writer.kind, listChanges(writer.rounds.flat()))
  }

  async run(): Promise<EditResult> {
    try {
      this.#frontend.onProgress(0, this.#plannedKeys)
      await this.#writeAll()
      if (this.#problems.length > 0) throw new Conflict(this.#problems.slice(0, problemsShown).join('; '))
      return this.#result
    } catch (cause) {
      throw await this.#explain(cause)
    }
  }

  async #writeAll(): Promise<void> {
    const unwritten = this.#writer.rounds.map((round) => [...round])
    try {
      for (const round of unwritten) await this.#writeRound(round)
    } catch (error) {
      if (!failedWith(error, 'QuotaExceeded')) throw error
      await writeWithinQuotas<T[]>(this.#writer.sort(unwritten.flat()), {
        changesOf: listChanges,
        listQuotas: () => this.#writer.listQuotas(),
        write: (round) => this.#writeRound(round),
      })
    }
  }

  /** Removes what it has written from the round, so that a round that a quota has rejected can be sent again. */
  async #writeRound(round: T[]): Promise<void> {
    // No key may be deleted after a size quota has rejected an earlier put, so puts and deletes keep their order.
    const isOrdered = new Set(listChanges(round).map(isDelete)).size > 1
    while (round.length > 0) {
      const sent = round.splice(0, isOrdered ? 1 : round.length)
      const results = await Promise.allSettled(sent.map((transaction) => this.#write(transaction)))
      round.unshift(
        ...results.flatMap((result, i) => (result.status === 'fulfilled' ? result.value : sent.slice(i, i + 1))),
      )
      const errors = results.filter((result) => result.status === 'rejected').map(({ reason }): unknown => reason)
      // An unknown outcome comes first, because the report of any other error claims to know what was written.
      if (errors.length > 0) throw errors.find((error) => error instanceof UnknownOutcome) ?? errors[0]
    }
  }

  /** Returns the transactions that must be sent in its place. */
  async #write(transaction: T): Promise<T[]> {
    const writer = this.#writer
    const key = quoteKey(transaction.changes[0]?.key ?? '')
    const splitOrGiveUp = (problem: string): T[] => {
      if (transaction.changes.length > 1 && writer.split) return writer.split(transaction)
      this.#problems.push(problem)
      return []
    }
    // A large edit can outlast the history of its plan, so a retry looks back only to the last confirmed transaction.
    const sentAfter = Math.max(writer.startRevision, this.#result.revision)
    let receipt: Receipt<T> | Conflict
    try {
      const send = (isRetry: boolean) => this.#sendAtWriteRate(transaction, isRetry, sentAfter)
      receipt = await confirmWrite(send, () => writer.findReceipt(transaction), this.#frontend)
    } catch (error) {
      const isClusterResponding = error instanceof UnknownOutcome && !isOutcomeUnknown(error.cause)
      if (isClusterResponding && (await this.#isLastChance())) {
        this.#hasUnknownOutcome = true
        this.#problems.unshift(`the transaction that starts at ${key} was not confirmed, and may have taken effect`)
        return []
      }
      if (!writer.split || !(exceedsRequestBytes(error) || failedWith(error, 'TooManyOps'))) throw error
      const remedy = "put its old value back by hand, or raise the members' --max-request-bytes"
      return splitOrGiveUp(`the value of ${key} is too large for a transaction: ${remedy}`)
    }
    if (receipt instanceof Conflict) {
      if (!(await this.#isLastChance())) throw receipt
      return splitOrGiveUp(receipt.message)
    }
    this.#record(receipt)
    return receipt.rest === undefined ? [] : [receipt.rest]
  }

  #sendAtWriteRate(transaction: T, isRetry: boolean, sentAfter: number): Promise<Receipt<T> | Conflict> {
    const send = async (): Promise<Receipt<T> | Conflict> => {
      if (this.#frontend.signal?.aborted) throw new Error('The edit was stopped.')
      if (isRetry && (await this.#mayCreateAgain(transaction, sentAfter))) return new Conflict()
      return this.#writer.send(transaction, isRetry)
    }
    return retryAtWriteRate(send, (ms) => {
      this.#frontend.onWait(rateNotice)
      return pause(ms)
    })
  }

  /** A transaction is atomic, so the history of one key can show that no attempt has taken effect. */
  async #mayCreateAgain({ changes }: T, sentAfter: number): Promise<boolean> {
    const [first] = changes
    if (first === undefined || changes.some(({ action }) => action !== Action.Create)) return false
    const history = await this.#writer.readHistory(first.key)
    return history === undefined || !isUntouched(history, sentAfter)
  }

  #record({ changes, revision }: Receipt<T>): void {
    if (changes.length === 0) return
    const result = this.#result
    result.keys += countKeys(this.#writer.kind, changes)
    result.deletedKeys += changes.filter(isDelete).length
    result.transactions++
    result.revision = Math.max(result.revision, revision)
    this.#frontend.onProgress(result.keys, this.#plannedKeys)
  }

  async #explain(cause: unknown): Promise<unknown> {
    const { keys } = this.#result
    const isUnknown = cause instanceof UnknownOutcome || this.#hasUnknownOutcome
    if (keys === 0 && !isUnknown && !(cause instanceof Conflict)) return cause
    const { describeError, repeatStep } = this.#frontend
    const reason = describeError(cause).replace(/\.?$/, '.')
    const written = `${keys.toLocaleString('en')} of ${formatKeyCount(this.#plannedKeys)} ${keys === 1 ? 'was' : 'were'}`
    const state = keys > 0 ? ` ${written} written before that.` : isUnknown ? '' : ' Nothing was written.'
    const isCompacted = this.#writer.kind === 'revert' && failedWith(cause, 'Compacted')
    const advice =
      isCompacted || (await this.#isLastChance()) ? backupAdvice : `To write the remaining keys, ${repeatStep}.`
    return new Error(`${reason}${state} ${advice}`, { cause })
  }
}

function listChanges(transactions: readonly Transaction[]): Change[] {
  return transactions.flatMap(({ changes }) => changes)
}
