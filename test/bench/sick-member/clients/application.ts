/** One client of one library, with its calls and everything that it holds. */
import { defined } from '../../../../src/base/assert.ts'
import type { TestClient } from '../../../support/client.ts'
import { pollUntil } from '../../../support/eventually.ts'
import type { Driver, Task } from './driver.ts'
import { type Holding, trackLease, trackWaiter, trackWatch } from './holdings.ts'
import { callDeadlineMs, type Experience, type Fate } from './outcome.ts'
import { type CallKind, type Connection, keyPrefix, type Operation } from './protocol.ts'

/** Has four steps, so that a round robin over three members sends every kind to every member. */
const callCycle: readonly CallKind[] = ['put', 'get', 'put', 'serializable-get']
const leaseSeconds = [10, 30]
/** Outlasts the long faults. With the usual 60 s, the time of the last renewal would decide whether a waiter survives. */
const sessionSeconds = 120
/** Calls work again once this many in a row have succeeded after the fault. */
const recoveredCalls = 8

export class Application {
  readonly #driver: Driver
  readonly #connection: Connection
  readonly #endpoints: readonly string[]
  readonly #holdings = new Map<string, Holding>()
  readonly #fates: Record<string, Fate> = {}
  readonly #calls: { readonly kind: CallKind; readonly task: Task }[] = []
  #isReleased = false

  constructor(driver: Driver, connection: Connection, endpoints: readonly string[]) {
    this.#driver = driver
    this.#connection = connection
    this.#endpoints = endpoints
  }

  async connect(): Promise<void> {
    const connecting = this.#start('connect')
    await this.#waitFor('connect', connecting, () => connecting.end?.kind === 'done')
  }

  /** Returns once the watches and waiters are in place. */
  async open(store: TestClient): Promise<void> {
    const { watches, waiters } = this.#driver.library
    for (const kind of waiters)
      await this.#hold(store, kind, await trackWaiter(store, kind, this.#key(kind), () => this.#start(kind)))
    for (const kind of watches) await this.#hold(store, kind, trackWatch(this.#key(kind), this.#start(kind)))
  }

  /** Runs after the compaction. Takes the leases, and opens a watch whose revision is still available. */
  async begin(store: TestClient): Promise<void> {
    const leases = leaseSeconds.map((seconds) => {
      const name = `lease-${seconds}s`
      return this.#hold(store, name, trackLease(this.#key(name), this.#start('lease', name, seconds)))
    })
    const watch = 'recent-watch'
    await Promise.all([...leases, this.#hold(store, watch, trackWatch(this.#key(watch), this.#start('watch', watch)))])
  }

  /** Starts the next call, whether or not the earlier ones have returned. */
  call(): void {
    const kind = defined(callCycle[this.#calls.length % callCycle.length], 'the index is within the cycle')
    this.#calls.push({ kind, task: this.#start(kind) })
  }

  async trigger(store: TestClient): Promise<void> {
    await Promise.all([...this.#holdings.values()].map((holding) => holding.trigger?.(store)))
  }

  /** Updates the fates. Returns true if they are settled and calls work again. */
  async inspect(store: TestClient, healedAtMs: number): Promise<boolean> {
    this.#driver.throwIfExited()
    const latest = this.#decidedCalls(healedAtMs).slice(-recoveredCalls)
    const hasRecovered = latest.length === recoveredCalls && latest.every(({ task }) => errorOf(task) === undefined)
    if (!this.#isReleased && hasRecovered) {
      this.#isReleased = true
      await Promise.all([...this.#holdings.values()].map((holding) => holding.release?.(store)))
    }
    let areSettled = true
    for (const [name, holding] of this.#holdings) {
      const { isSettled, ...fate } = await holding.inspect(store)
      this.#fates[name] = fate
      areSettled &&= isSettled
    }
    return areSettled && hasRecovered
  }

  experience(faultAtMs: number): Experience {
    const calls = this.#decidedCalls(faultAtMs)
    const failures = calls.flatMap(({ kind, task }) => {
      const error = errorOf(task)
      return error === undefined ? [] : { kind, startMs: task.startMs - faultAtMs, error }
    })
    const client = this.#driver.library.name
    return { client, connection: this.#connection, calls: calls.length, failures, fates: this.#fates }
  }

  /** Stops before the first call that may still succeed. */
  #decidedCalls(sinceMs: number) {
    const open = this.#calls.find(({ task }) => task.end === undefined && Date.now() <= task.startMs + callDeadlineMs)
    const untilMs = open?.task.startMs ?? Number.POSITIVE_INFINITY
    return this.#calls.filter(({ task }) => task.startMs >= sinceMs && task.startMs < untilMs)
  }

  #key(name: string): string {
    return `${keyPrefix}${this.#driver.library.name}/${this.#connection}/${name}`
  }

  #start(operation: Operation, name: string = operation, ttlSeconds = sessionSeconds): Task {
    const client = { connection: this.#connection, endpoints: this.#endpoints, deadlineMs: callDeadlineMs }
    return this.#driver.start({ ...client, operation, key: this.#key(name), ttlSeconds })
  }

  #hold(store: TestClient, name: string, holding: Holding): Promise<void> {
    this.#holdings.set(name, holding)
    return this.#waitFor(name, holding.task, () => holding.isEstablished(store))
  }

  #waitFor(name: string, task: Task, isReady: () => boolean | Promise<boolean>): Promise<void> {
    const poll = () => {
      this.#driver.throwIfExited()
      if (task.end?.kind === 'failed') throw new Error(`${this.#key(name)} failed before the fault: ${task.lastError}`)
      return isReady()
    }
    return pollUntil(`${this.#key(name)} is ready`, poll, { intervalMs: 150 })
  }
}

/** A late success is a failure, so that the deadline is the same for every library. */
function errorOf({ startMs, end, lastError }: Task): string | undefined {
  if (end?.kind === 'failed') return lastError
  return end !== undefined && end.atMs <= startMs + callDeadlineMs ? undefined : 'no response within the deadline'
}
