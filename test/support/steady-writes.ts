/** Keeps several writers busy while a test changes the cluster. A failed write is recorded and never repeated. */
import assert from 'node:assert/strict'
import { setTimeout as delay } from 'node:timers/promises'
import { withDeadline } from './deadline.ts'
import { eventually } from './eventually.ts'

export interface SteadyWritesOptions<T> {
  readonly writers: number
  /** The time between a response and the same writer's next write. */
  readonly gapMs: number
  /** `id` is unique. */
  readonly write: (id: number) => Promise<T>
}

export class SteadyWrites<T> implements AsyncDisposable {
  /** The results of each writer's successful writes, in order. */
  readonly acknowledged: T[][]
  readonly #finished: Promise<unknown>
  #failures: unknown[] = []
  #longestMs = 0
  #nextId = 0
  #isStopped = false

  constructor(options: SteadyWritesOptions<T>) {
    this.acknowledged = Array.from({ length: options.writers }, () => [])
    this.#finished = Promise.all(this.acknowledged.map((results) => this.#writeUntilStopped(options, results)))
  }

  /** Waits until each writer has succeeded several more times. All earlier writes have finished by then. */
  async waitForProgress(): Promise<void> {
    const goals = this.acknowledged.map(({ length }) => length + 5)
    await eventually('every writer makes progress', () => {
      if (this.acknowledged.every(({ length }, i) => length >= (goals[i] ?? 0))) return true
      throw this.#failures.at(-1)
    })
  }

  /** Runs `change`, asserts that no write fails during or right after it, and returns the longest write's latency. */
  async assertUndisturbedBy(change: () => Promise<unknown>): Promise<number> {
    await this.waitForProgress()
    this.#failures = []
    this.#longestMs = 0
    await change()
    await this.waitForProgress()
    assert.deepEqual(this.#failures, [])
    return this.#longestMs
  }

  async stop(): Promise<void> {
    this.#isStopped = true
    await withDeadline('the last writes finish', this.#finished)
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop()
  }

  async #writeUntilStopped({ write, gapMs }: SteadyWritesOptions<T>, results: T[]): Promise<void> {
    while (!this.#isStopped) {
      const startMs = performance.now()
      try {
        results.push(await write(this.#nextId++))
      } catch (error) {
        this.#failures.push(error)
      }
      this.#longestMs = Math.max(this.#longestMs, performance.now() - startMs)
      await delay(gapMs)
    }
  }
}
