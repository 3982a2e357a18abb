/** Implements a connection's transport on a socket. */
import type { Duplex } from 'node:stream'
import { closeOnError } from '../../platform/io/error-boundary.ts'
import { freeReceived, writeChunks } from '../../platform/io/socket-buffers.ts'
import type { Log, Timer, Timers } from '../api/calls/service.ts'
import type { Connection } from './http2/connection.ts'
import type { Transport } from './http2/ports.ts'
import { unsentBytesMax as bodyBytesMax } from './http2/sender.ts'

/**
 * Reading pauses at this many unsent bytes, which means that the client sends requests without reading the responses.
 * Response bodies alone stay below this limit, so a large response on a slow link does not pause reading, and the
 * client's lease renewals still arrive.
 */
const unsentBytesMax = bodyBytesMax + 1024 * 1024
/** Time for the client to read our GOAWAY. If we closed while it was still sending, TCP would reset the connection. */
const closeDelayMs = 1_000

/** Calls `resume` when the connection may read again. */
type WaitForTurn = (resume: () => void) => Timer

export class SocketTransport implements Transport {
  readonly #socket: Duplex
  readonly #timers: Timers
  readonly #log: Log
  readonly #waitForTurn: WaitForTurn
  #connection: Connection | undefined
  #closeTimer: Timer | undefined
  /** True while reading is paused because too much is unsent. */
  #full = false
  #throttleTimer: Timer | undefined

  constructor(socket: Duplex, timers: Timers, log: Log, waitForTurn: WaitForTurn) {
    this.#socket = socket
    this.#log = log
    this.#timers = timers
    this.#waitForTurn = waitForTurn
  }

  start(connection: Connection, onClose: () => void): void {
    const socket = this.#socket
    this.#connection = connection
    socket.on('data', (chunk: Buffer) => {
      closeOnError(this.#log, socket, () => {
        const { keptInputs } = connection
        const used = connection.receive(chunk)
        if (used < chunk.length) socket.unshift(chunk.subarray(used))
        else if (connection.keptInputs === keptInputs) freeReceived(socket, chunk)
      })
    })
    socket.on('drain', () => {
      if (this.#full) {
        this.#full = false
        this.#resumeReading()
      }
      connection.onTransportDrain()
    })
    socket.on('error', () => socket.destroy())
    socket.once('end', () => this.end())
    socket.once('close', () => {
      this.#closeTimer?.cancel()
      this.#throttleTimer?.cancel()
      connection.onTransportClose()
      onClose()
    })
    if (socket.destroyed) socket.emit('close')
  }

  write(chunks: readonly Buffer[], spent: readonly Buffer[]): boolean {
    const socket = this.#socket
    if (!socket.writable) return true
    const canWriteMore = writeChunks(socket, chunks, spent)
    if (!canWriteMore && !this.#full && socket.writableLength > unsentBytesMax) {
      this.#full = true
      socket.pause()
    }
    return canWriteMore
  }

  pauseReading(ms: number): void {
    this.#socket.pause()
    this.#throttleTimer?.cancel()
    const resume = (): void => {
      this.#throttleTimer = undefined
      if (ms === 0) this.#connection?.onTurn()
      this.#resumeReading()
    }
    this.#throttleTimer = ms > 0 ? this.#timers.after(ms, resume) : this.#waitForTurn(resume)
  }

  #resumeReading(): void {
    if (!this.#full && this.#throttleTimer === undefined) this.#socket.resume()
  }

  end(): void {
    const socket = this.#socket
    if (socket.writable) socket.end()
    if (this.#closeTimer !== undefined || socket.destroyed) return
    this.#closeTimer = this.#timers.after(closeDelayMs, () => socket.destroy())
  }

  destroy(): void {
    this.#socket.destroy()
  }
}
