/**
 * Finds the lease revokes, and the changes of users or roles, that other members may have applied ahead of this leader.
 *
 * A leader applies an entry only once its own disk has it, whereas followers can commit and acknowledge the entry without
 * that disk. The leader must not renew a lease whose revoke a client has seen. Waiting until everything is applied would
 * ensure that, but a stalled disk would then hold up every renewal. Reading the log in memory limits the wait to the
 * revoked leases.
 */
import type { Entry } from '../../../consensus/raft/entry.ts'
import { readControlCommand, readRevokedLease } from '../loop/command-prefix.ts'
import { isUserChange } from '../state/command-table.ts'

export interface LeaderLog {
  readonly appliedIndex: () => number
  /** The highest index that another member may have applied. */
  readonly visibleIndex: () => number
  readonly entry: (index: number) => Entry | undefined
}

export class UnappliedRevokes {
  readonly #log: LeaderLog
  /** The index of each lease's last revoke, in ascending order. */
  readonly #indexes = new Map<bigint, number>()
  #userChangeIndex = 0
  #scannedIndex = 0
  #term = 0

  constructor(log: LeaderLog) {
    this.#log = log
  }

  /** @param term the term in which this member leads. Each entry is read at most once per term. */
  has(id: bigint, term: number): boolean {
    this.#update(term)
    return this.#indexes.has(id)
  }

  hasUserChange(term: number): boolean {
    this.#update(term)
    return this.#userChangeIndex > this.#log.appliedIndex()
  }

  #update(term: number): void {
    const appliedIndex = this.#log.appliedIndex()
    if (term !== this.#term) {
      this.#term = term
      this.#scannedIndex = 0
      this.#userChangeIndex = 0
      this.#indexes.clear()
    }
    for (const [revoked, index] of this.#indexes) {
      if (index > appliedIndex) break
      this.#indexes.delete(revoked)
    }
    this.#scan(Math.max(this.#scannedIndex, appliedIndex) + 1, this.#log.visibleIndex())
  }

  #scan(from: number, last: number): void {
    for (let index = from; index <= last; index++) {
      const entry = this.#log.entry(index)
      this.#scannedIndex = index
      if (entry?.type !== 'normal') continue
      const control = readControlCommand(entry.data)
      if (control !== undefined && isUserChange(control)) this.#userChangeIndex = index
      const id = readRevokedLease(entry.data)
      if (id === undefined) continue
      this.#indexes.delete(id)
      this.#indexes.set(id, index)
    }
  }
}
