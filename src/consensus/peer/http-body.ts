import type { IncomingMessage } from 'node:http'
import type { Clock } from '../../platform/io/clock.ts'

/**
 * Discards the rest of a rejected request's body, for at most `ms`. Closing a connection with unread bytes resets it,
 * and the response would be lost.
 */
export function discardBody(request: IncomingMessage, clock: Clock, ms: number): void {
  if (request.complete) return
  const { socket } = request
  request.on('error', () => socket.destroy())
  // `resume` alone is not enough: a stream that has been iterated flows only if it has a `data` listener.
  request.on('data', () => undefined).resume()
  const deadline = clock.setTimer(ms, () => socket.destroy())
  const onDone = (): void => {
    deadline.cancel()
    // A keep-alive connection outlives its requests.
    socket.off('close', onDone)
  }
  socket.once('close', onDone)
  request.once('end', onDone)
}
