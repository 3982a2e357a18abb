/**
 * Hedged requests: peers are queried in order, and the next is tried after this delay instead of after the previous
 * one's timeout.
 */
import type { Clock, Timer } from '../../../platform/io/clock.ts'

const hedgeDelayMs = 1_000

export interface HedgedRequestOptions<T> {
  readonly clock: Clock
  readonly request: (url: string) => Promise<T>
  /** Not called once a peer has responded. */
  readonly onFailure: (url: string, error: unknown) => void
}

/**
 * Returns the first successful response. The caller must cancel any requests still in flight.
 * @returns undefined if all requests fail
 */
export function hedgedRequest<T>(
  urls: readonly string[],
  { clock, request, onFailure }: HedgedRequestOptions<T>,
): Promise<{ readonly url: string; readonly response: T } | undefined> {
  return new Promise((resolve) => {
    let sent = 0
    let failed = 0
    let responded = false
    let timer: Timer | undefined
    const sendNext = (): void => {
      timer?.cancel()
      if (failed === urls.length) resolve(undefined)
      const url = urls[sent++]
      if (url === undefined) return
      timer = clock.setTimer(hedgeDelayMs, sendNext)
      request(url).then(
        (response) => {
          responded = true
          timer?.cancel()
          resolve({ url, response })
        },
        (error: unknown) => {
          if (responded) return
          failed++
          onFailure(url, error)
          sendNext()
        },
      )
    }
    sendNext()
  })
}
