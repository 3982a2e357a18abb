/**
 * One event loop for all simulated processes.
 *
 * A task belongs to a process and has a due time. Each task runs in its own `setImmediate`, so that Node.js drains all
 * promises and `nextTick` callbacks before the next one. Processes interact only through tasks, so whatever runs
 * between two tasks belongs to the first task's process. A process is killed by dropping its tasks, and paused by
 * deferring them.
 */
import { setImmediate as realImmediate } from 'node:timers'
import { defined } from '../../../../src/base/assert.ts'
import type { Clock, Timer } from '../../../../src/platform/io/clock.ts'
import type { Member } from '../../../../src/server/member/member.ts'
import { ExpiryHeap, type ExpiryHeapEntry } from '../../../../src/state/lease/expiry-heap.ts'
import type { LogSlot } from '../../../../src/storage/wal/entry.ts'
import { SeededEntropy } from '../../../support/simulated/entropy.ts'

class Task implements ExpiryHeapEntry, Timer {
  at = Number.NaN
  position = -1
  readonly owner: Process
  run: (() => void) | undefined

  constructor(owner: Process, at: number, run: () => void) {
    this.owner = owner
    this.at = at
    this.run = run
  }

  cancel(): void {
    this.run = undefined
    this.owner.scheduler.remove(this)
  }
}

const tasksPerTurn = 256
const epochMs = Date.UTC(2026, 0, 1)
/** Offset that keeps tasks with the same due time in order. */
const instantMs = 1e-6

let running: Process | undefined

export function runningProcess(): Process {
  return defined(running, 'a simulated process runs')
}

export class Scheduler {
  nowMs = 0
  tasksRun = 0
  readonly #tasks = new ExpiryHeap<Task>()
  #realWork: Promise<unknown> | undefined
  #stopped = false

  add(task: Task): void {
    this.#tasks.push(task)
  }

  remove(task: Task): void {
    if (task.position >= 0) this.#tasks.remove(task)
  }

  /** Resolves after `stop`. An exception from a task is uncaught, as in a real process. */
  async run(): Promise<void> {
    let tasks = 1
    while (!this.#stopped) {
      for (let i = 0; i < tasks; i++) realImmediate(this.#step)
      await new Promise((resolve) => realImmediate(resolve))
      // Real I/O wastes the rest of a batch, so use a small batch after it.
      tasks = this.#realWork === undefined ? Math.min(2 * tasks, tasksPerTurn) : 8
      await this.#realWork
    }
  }

  stop(): void {
    this.#stopped = true
  }

  /**
   * Freezes simulated time during real I/O, so that its duration has no effect. Must be called in a task of its own.
   */
  withFrozenTime<T>(work: () => Promise<T>): Promise<T> {
    const done = work().finally(() => {
      this.#realWork = undefined
    })
    this.#realWork = Promise.allSettled([done])
    return done
  }

  readonly #step = (): void => {
    if (this.#stopped || this.#realWork !== undefined) return
    const task = defined(this.#tasks.first(), 'something is left to happen')
    this.#tasks.remove(task)
    const { owner, run } = task
    if (run === undefined || !owner.alive) return
    this.nowMs = task.at
    if (owner.deferredTasks !== undefined) {
      owner.deferredTasks.push(task)
      return
    }
    running = owner
    this.tasksRun++
    run()
  }
}

export class Process implements Clock {
  readonly scheduler: Scheduler
  /** The address of its machine. */
  readonly address: string
  readonly entropy: SeededEntropy
  alive = true
  wallOffsetMs = 0
  /** Latency added to each engine read. */
  engineReadMs = 0
  /** While this returns true, the reads of the state and of a scrub fail, although no byte has changed. */
  hasReadErrors = (): boolean => false
  /** The fast path slots in the Raft log when it was last opened. */
  recoveredSlots: readonly LogSlot[] = []
  /** Called before a member runs, which after a swap is before the host shows it. */
  onMemberStart: ((member: Member) => void) | undefined
  /** Tasks that became due during a pause. Undefined while the process runs. */
  deferredTasks: Task[] | undefined
  readonly #startMs: number
  #lastSoonMs = 0

  constructor(scheduler: Scheduler, address: string, seed: number) {
    this.scheduler = scheduler
    this.address = address
    this.entropy = new SeededEntropy(seed)
    this.#startMs = scheduler.nowMs
  }

  monotonicMs(): number {
    return this.scheduler.nowMs - this.#startMs
  }

  wallMs(): number {
    return Math.floor(epochMs + this.scheduler.nowMs + this.wallOffsetMs)
  }

  /** Runs exactly `ms` from now. */
  after(ms: number, run: () => void): Timer {
    const task = new Task(this, this.scheduler.nowMs + ms, run)
    this.scheduler.add(task)
    return task
  }

  /** Like `setImmediate`: runs in call order, but other tasks may run first. */
  soon(run: () => void): void {
    const { nowMs } = this.scheduler
    this.#lastSoonMs = Math.max(this.#lastSoonMs + instantMs, nowMs + this.entropy.fraction() * 0.3)
    this.after(this.#lastSoonMs - nowMs, run)
  }

  setTimer(ms: number, run: () => void): Timer {
    return this.after(Math.max(1, ms) + this.entropy.fraction(), run)
  }

  every(ms: number, run: () => void): Timer {
    const again = (): void => {
      timer = this.setTimer(ms, again)
      run()
    }
    let timer = this.setTimer(ms, again)
    return { cancel: () => timer.cancel() }
  }

  sleep(ms: number): Promise<void> {
    return new Promise((resolve) => this.after(ms, resolve))
  }

  pause(): void {
    this.deferredTasks ??= []
  }

  resume(): void {
    for (const [i, task] of (this.deferredTasks ?? []).entries()) {
      task.at = this.scheduler.nowMs + i * instantMs
      this.scheduler.add(task)
    }
    this.deferredTasks = undefined
  }
}

/** Delivers to one process in order, regardless of individual delays. */
export class Inbox {
  readonly #owner: Process
  readonly #waiting: (() => void)[] = []

  constructor(owner: Process) {
    this.#owner = owner
  }

  post(delayMs: number, deliver: () => void): void {
    this.#waiting.push(deliver)
    this.#owner.after(delayMs, this.#deliverNext)
  }

  readonly #deliverNext = (): void => this.#waiting.shift()?.()
}

/** Blocks work while at least one fault keeps it shut. */
export class Valve {
  #shut = 0
  readonly #held: (() => void)[] = []

  pass(work: () => void): void {
    if (this.#shut === 0) work()
    else this.#held.push(work)
  }

  /** @returns a function that reopens it */
  shut(): () => void {
    this.#shut++
    return () => {
      if (--this.#shut === 0) for (const work of this.#held.splice(0)) work()
    }
  }
}
