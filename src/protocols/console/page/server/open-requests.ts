/**
 * The requests for which the page is waiting. A request times out if nothing shows that it is still alive, however long it has
 * been running. Its signs of life are the bytes of its response, and a heartbeat in which the member lists it as pending.
 *
 * Silence is counted in heartbeats instead of milliseconds. A browser slows the timers of a background tab, and a page that
 * asks once a minute must not conclude that the member was silent for that minute.
 */

/** A request times out at this heartbeat after its last sign of life. */
export const silentBeatsMax = 5

/** A browser opens six connections to a host, and the heartbeat and a stream must never wait for one. */
const concurrentCallsMax = 4

export interface OpenRequest {
  readonly number: number
  /** Resolves once the request may be sent, or is closed. */
  readonly turn: Promise<void>
  readonly noteProgress: () => void
  readonly close: () => void
}

interface Entry {
  /** Only `sent` counts towards the limit. */
  state: 'queued' | 'sent' | 'unlimited'
  silentBeats: number
  readonly start: () => void
  readonly onTimeout: () => void
}

export class OpenRequests {
  /** By number, and so the oldest first. */
  readonly #entries = new Map<number, Entry>()
  #lastNumber = 0

  get isEmpty(): boolean {
    return this.#entries.size === 0
  }

  open({ isLimited, onTimeout }: { readonly isLimited: boolean; readonly onTimeout: () => void }): OpenRequest {
    const number = ++this.#lastNumber
    const { promise: turn, resolve: start } = Promise.withResolvers<void>()
    const entry: Entry = { state: isLimited ? 'queued' : 'unlimited', silentBeats: 0, start, onTimeout }
    this.#entries.set(number, entry)
    if (isLimited) this.#startQueued()
    else start()
    return {
      number,
      turn,
      noteProgress: () => {
        entry.silentBeats = 0
      },
      close: () => this.#close(number),
    }
  }

  /** Call when a heartbeat is due. */
  beat(): void {
    for (const [number, entry] of this.#entries) {
      if (++entry.silentBeats < silentBeatsMax) continue
      entry.onTimeout()
      this.#close(number)
    }
  }

  /** Call with the response to a heartbeat. The member cannot know the queued requests, so any response keeps them alive. */
  confirm(pending: readonly number[]): void {
    for (const [number, entry] of this.#entries) {
      if (entry.state === 'queued' || pending.includes(number)) entry.silentBeats = 0
    }
  }

  #close(number: number): void {
    this.#entries.get(number)?.start()
    if (this.#entries.delete(number)) this.#startQueued()
  }

  #startQueued(): void {
    const entries = [...this.#entries.values()]
    const free = concurrentCallsMax - entries.filter(({ state }) => state === 'sent').length
    for (const entry of entries.filter(({ state }) => state === 'queued').slice(0, free)) {
      entry.state = 'sent'
      entry.start()
    }
  }
}
