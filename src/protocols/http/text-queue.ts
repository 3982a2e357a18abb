/**
 * An ordered queue of messages to one client. A large message is produced in fragments as the client reads, and later
 * messages wait until it is sent.
 */
import { BrokenInvariant } from '../../base/assert.ts'
import type { JsonText } from './json-text.ts'

export interface TextSink {
  /**
   * `last` marks the final fragment of a message. Returns false under backpressure, which lasts until the queue's
   * `onDrain` is called.
   */
  write(fragment: string, last: boolean): boolean
  /** Aborts a partly sent message so that the client does not mistake it for a complete one. */
  abort(error: unknown): void
}

/** Collects the fragments of a message for a sink that must send it whole. Uses buffers, because strings have a size limit. */
export class FragmentJoiner {
  readonly #fragments: Buffer[] = []

  /** Returns the message once it is complete. */
  add(fragment: string, last: boolean): string | Buffer | undefined {
    if (last && this.#fragments.length === 0) return fragment
    this.#fragments.push(Buffer.from(fragment))
    return last ? Buffer.concat(this.#fragments.splice(0)) : undefined
  }
}

export class TextQueue {
  readonly #sink: TextSink
  readonly #texts: JsonText[] = []
  /** One fragment of lookahead for the current large message, needed to tell whether a fragment is the last. */
  #lookahead: string | undefined
  #scheduled = false
  /** True while the next fragment is being read. */
  #reading = false
  #onWritable: (() => void) | undefined
  #onDone: (() => void) | undefined

  constructor(sink: TextSink) {
    this.#sink = sink
  }

  /** Returns false under backpressure. The `whenWritable` listener is called when writing can continue. */
  write(text: JsonText): boolean {
    if (this.#texts.length === 0 && typeof text === 'string') return this.#sink.write(text, true)
    this.#texts.push(text)
    this.#schedule()
    return false
  }

  whenWritable(listener: () => void): void {
    this.#onWritable = listener
  }

  /** Ends writing. `done` is called once all queued messages are sent. */
  finish(done: () => void): void {
    if (this.#texts.length === 0) done()
    else this.#onDone = done
  }

  /** Called when the sink can accept data again. */
  onDrain(): void {
    if (this.#texts.length > 0) this.#schedule()
    else this.#onWritable?.()
  }

  /** Discards queued messages after the client disconnects. */
  drop(): void {
    this.#texts.length = 0
    this.#lookahead = undefined
  }

  /** Writes one fragment per event loop iteration, so that a fast reader cannot starve other clients. */
  #schedule(): void {
    if (this.#scheduled || this.#reading) return
    this.#scheduled = true
    setImmediate(() => {
      this.#scheduled = false
      if (this.#texts.length === 0) return
      let hasRoom: boolean
      try {
        hasRoom = this.#writeFragment()
      } catch (error) {
        this.abort(error)
        return
      }
      if (this.#texts.length > 0) {
        if (hasRoom) this.#schedule()
      } else if (this.#onDone !== undefined) this.#onDone()
      else if (hasRoom) this.#onWritable?.()
    })
  }

  #writeFragment(): boolean {
    const text = this.#texts[0] ?? ''
    if (typeof text === 'string') {
      this.#texts.shift()
      return this.#sink.write(text, true)
    }
    for (;;) {
      const next = text.next().value ?? undefined
      if (next instanceof Promise) {
        this.#await(next)
        return false
      }
      const fragment = this.#lookahead
      this.#lookahead = next
      if (next === undefined) {
        this.#texts.shift()
        return this.#sink.write(fragment ?? '', true)
      }
      if (fragment !== undefined) return this.#sink.write(fragment, false)
    }
  }

  #await(read: Promise<void>): void {
    this.#reading = true
    read
      .then(() => {
        this.#reading = false
        if (this.#texts.length > 0) this.#schedule()
      })
      .catch((error: unknown) => this.abort(error))
  }

  /** Aborts the message being sent, if there is one. */
  abort(error: unknown): void {
    if (error instanceof BrokenInvariant) throw error
    if (this.#texts.length === 0) return
    this.drop()
    this.#sink.abort(error)
  }
}
