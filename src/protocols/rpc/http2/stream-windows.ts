/**
 * Switches the receive window of a connection's streams between its normal size and a narrow one.
 *
 * A change of SETTINGS_INITIAL_WINDOW_SIZE also changes the windows of open streams (RFC 9113 6.9.2). The client may
 * use the old window until it acknowledges the change. A narrower window therefore takes effect on the
 * acknowledgement, and a wider one immediately.
 */
import { Setting } from './frames.ts'
import type { Sender } from './sender.ts'
import type { Stream } from './stream.ts'
import type { StreamTable } from './stream-table.ts'

/** Enough for a get, or a put of a small value. */
export const narrowWindowBytes = 1024

export class StreamWindows {
  readonly #normalBytes: number
  readonly #sender: Sender
  readonly #streams: StreamTable<Stream>
  /** The connection's first SETTINGS frame is unacknowledged at the start. */
  #unacknowledged = 1
  #state: 'normal' | 'narrowing' | 'narrow' = 'normal'

  constructor(normalBytes: number, sender: Sender, streams: StreamTable<Stream>) {
    this.#normalBytes = normalBytes
    this.#sender = sender
    this.#streams = streams
  }

  /** The window of a new stream. */
  get initialBytes(): number {
    return this.#state === 'narrow' ? narrowWindowBytes : this.#normalBytes
  }

  /** How much smaller than normal the window of a new stream is. */
  get missingBytes(): number {
    return this.#normalBytes - this.initialBytes
  }

  narrow(): void {
    if (this.#state !== 'normal') return
    this.#state = 'narrowing'
    this.#announce(narrowWindowBytes)
  }

  widen(): void {
    if (this.#state !== 'narrow') return
    for (const stream of this.#streams.values()) stream.receiveWindow += this.missingBytes
    this.#state = 'normal'
    this.#announce(this.#normalBytes)
  }

  onSettingsAcknowledged(): void {
    if (this.#unacknowledged > 0) this.#unacknowledged--
    if (this.#unacknowledged > 0 || this.#state !== 'narrowing') return
    this.#state = 'narrow'
    for (const stream of [...this.#streams.values()]) {
      stream.receiveWindow -= this.missingBytes
      if (!stream.remoteClosed) stream.onWindowNarrowed()
    }
  }

  #announce(bytes: number): void {
    this.#unacknowledged++
    this.#sender.settings([[Setting.InitialWindowSize, bytes]])
  }
}
