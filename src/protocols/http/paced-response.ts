/** Applies to a chunked gateway response what the native gRPC host does for its own: turns, and a limit on stalls. */
import { type ChunkedResponse, stallTimeoutsMs, type Timer, type Timers } from '../api/service.ts'

const checkIntervalMs = 2_000

/** @param abort closes the connection, because the client stopped reading while the response blocks other work */
export function paceResponse<T>(
  response: ChunkedResponse<T>,
  timers: Timers,
  abort: (error: Error) => void,
): ChunkedResponse<T> {
  /** When the client was given the last chunk. Undefined while the next one is being prepared. */
  let sentMs: number | undefined
  let timer: Timer
  const check = (): void => {
    const { blocks } = response
    if (blocks !== undefined && sentMs !== undefined && timers.nowMs() - sentMs >= stallTimeoutsMs[blocks]) {
      abort(new Error(`the client stopped reading, and its response blocks ${blocks}`))
    } else timer = timers.after(checkIntervalMs, check)
  }
  timer = timers.after(checkIntervalMs, check)
  const noteSent = <Chunk>(chunk: Chunk): Chunk => {
    sentMs = timers.nowMs()
    return chunk
  }
  return {
    bytes: response.bytes,
    prepare: async () => {
      sentMs = undefined
      await response.prepare?.()
      await response.waitForTurn?.()
    },
    next: () => noteSent(response.next?.()),
    ...(response.nextJson !== undefined && { nextJson: () => noteSent(response.nextJson?.()) }),
    close: () => {
      timer.cancel()
      response.close()
    },
  }
}
