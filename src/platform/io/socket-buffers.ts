/**
 * Frees the Buffers that a socket has finished with. Only an operating system socket, plain or with TLS, copies its bytes.
 * Any other stream may pass the same Buffer on to its reader, so its Buffers are left to the collector.
 */
import { Socket } from 'node:net'
import type { Duplex } from 'node:stream'
import { assertNotFreed, freeBuffer } from '../../base/free-buffer.ts'

/** Frees a chunk from the socket's only `data` listener, which must have kept no view of it. */
export function freeReceived(socket: Duplex, chunk: Buffer): void {
  if (socket instanceof Socket) freeBuffer(chunk)
}

/**
 * Writes chunks with one system call, and returns false under backpressure.
 * @param spent Buffers of which nothing is used but these chunks and earlier ones. They are freed once the socket has
 * taken all their bytes, and never after a failed write.
 */
export function writeChunks(socket: Duplex, chunks: readonly Buffer[], spent: readonly Buffer[]): boolean {
  for (const chunk of chunks) assertNotFreed(chunk)
  const onWritten = spent.length > 0 && socket instanceof Socket ? freeOnSuccess(socket, spent) : undefined
  const last = chunks.length - 1
  if (last === 0) return socket.write(chunks[0], onWritten)
  let canWriteMore = true
  socket.cork()
  for (let i = 0; i <= last; i++) canWriteMore = socket.write(chunks[i], i === last ? onWritten : undefined)
  socket.uncork()
  return canWriteMore
}

function freeOnSuccess(socket: Socket, spent: readonly Buffer[]): (error?: Error | null) => void {
  return (error) => {
    // Node.js reports no error for a write that was in flight when the socket was destroyed.
    if (!error && !socket.destroyed) for (const bytes of spent) freeBuffer(bytes)
  }
}
