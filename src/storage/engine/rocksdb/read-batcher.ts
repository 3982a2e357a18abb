import { assertCount } from '../../../base/bookkeeping.ts'

/**
 * Batches concurrent point reads into rounds.
 *
 * A single read costs 25 to 50 us, mostly for the round trip to the thread pool. In a batch of 100, a key costs 6 to 11
 * us. The pool also has few threads (four by default) and is shared with the WAL's fdatasync, which must not queue
 * behind a thousand reads. At most `roundsMax` rounds are therefore in flight, and reads that arrive in the meantime
 * form the next round.
 */
type Values = (Buffer | undefined)[]

export type ReadMany = (keys: readonly Buffer[]) => Promise<Values>

interface PendingRead {
  readonly keys: readonly Buffer[]
  readonly resolve: (values: Values) => void
  readonly reject: (error: unknown) => void
}

const roundsMax = 2
const keysMax = 128

export class ReadBatcher {
  readonly #readMany: ReadMany
  #waiting: PendingRead[] = []
  #rounds = 0
  #scheduled = false

  constructor(readMany: ReadMany) {
    this.#readMany = readMany
  }

  /** The number of reads not yet assigned to a round. */
  get depth(): number {
    return this.#waiting.length
  }

  /** Returns the values in the order of `keys`. */
  read(keys: readonly Buffer[]): Promise<Values> {
    if (keys.length <= keysMax) return this.#enqueue(keys)
    const parts: Promise<Values>[] = []
    for (let at = 0; at < keys.length; at += keysMax) parts.push(this.#enqueue(keys.slice(at, at + keysMax)))
    return Promise.all(parts).then((values) => values.flat())
  }

  #enqueue(keys: readonly Buffer[]): Promise<Values> {
    const result = new Promise<Values>((resolve, reject) => this.#waiting.push({ keys, resolve, reject }))
    this.#schedule()
    return result
  }

  /** Defers to a microtask, so that all reads from one tick share a round. */
  #schedule(): void {
    if (this.#scheduled || this.#rounds >= roundsMax) return
    this.#scheduled = true
    void Promise.resolve().then(() => {
      this.#scheduled = false
      this.#startRounds()
    })
  }

  #startRounds(): void {
    while (this.#waiting.length > 0 && this.#rounds < roundsMax) {
      let count = 0
      let keyCount = 0
      for (const { keys } of this.#waiting) {
        keyCount += keys.length
        if (keyCount > keysMax) break
        count++
      }
      this.#rounds++
      // Never rejects: errors are delivered to the individual reads.
      void this.#round(this.#waiting.splice(0, count)).then(() => {
        this.#rounds--
        assertCount('read rounds', this.#rounds)
        this.#startRounds()
      })
    }
  }

  async #round(reads: readonly PendingRead[]): Promise<void> {
    const allKeys: Buffer[] = []
    for (const { keys } of reads) for (const key of keys) allKeys.push(key)
    try {
      const values = await this.#readMany(allKeys)
      let at = 0
      for (const { keys, resolve } of reads) {
        resolve(values.slice(at, at + keys.length))
        at += keys.length
      }
    } catch (error) {
      if (reads.length === 1) reads[0]?.reject(error)
      // One corrupt block fails the whole call, so retry each read alone to let the others succeed.
      else for (const read of reads) await this.#round([read])
    }
  }
}
