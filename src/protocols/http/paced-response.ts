/** Applies to a chunked gateway response what the native gRPC host does for its own: a limit on stalls. */
import type { ChunkedResponse, Timer, Timers } from '../api/calls/service.ts'
import { limitStall } from '../api/responses/transfer.ts'

/** @param abort closes the connection, because the client stopped reading while the response blocks other work */
export function paceResponse<T>(
  response: ChunkedResponse<T>,
  timers: Timers,
  abort: (error: Error) => void,
): ChunkedResponse<T> {
  let stall: Timer | undefined
  let isClosed = false
  const noteSent = <Chunk>(chunk: Chunk): Chunk => {
    if (!isClosed)
      stall = limitStall(response, timers, (blocked) =>
        abort(new Error(`the client stopped reading, and its response blocks ${blocked}`)),
      )
    return chunk
  }
  return {
    bytes: response.bytes,
    prepare: (encoding) => {
      stall?.cancel()
      return response.prepare(encoding)
    },
    next: () => noteSent(response.next?.()),
    ...(response.nextJson !== undefined && { nextJson: () => noteSent(response.nextJson?.()) }),
    close: () => {
      isClosed = true
      stall?.cancel()
      response.close()
    },
  }
}
