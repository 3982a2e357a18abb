/**
 * Starts a listener's TLS handshakes one at a time, so that other work runs between them.
 *
 * A handshake takes milliseconds on the thread that also runs Raft. Node performs all that are ready in one
 * iteration of the event loop, so a few thousand clients that connect together would delay a leader's heartbeats and
 * cause an election.
 *
 * The number of unfinished handshakes is not limited, because clients that stall would then lock out the others.
 */
import type { Socket } from 'node:net'
import type { Server } from 'node:tls'
import { Fifo } from '../../base/fifo.ts'
import { handshakeTimedOut } from '../io/handshake-failure.ts'

/**
 * The least time between two starts, which is about the cost of a cheap handshake. Only the first message is queued, and
 * it costs almost nothing if the server asks for another key share. Second messages can still arrive together.
 */
const pauseMs = 1
/** The size of a TLS record. Further input stays in the socket until the connection's turn. */
const maxHeldBytes = 16 * 1024

export interface HandshakeQueueOptions {
  /** How long a connection may stay silent. */
  readonly firstBytesTimeoutMs: number
  /** Called for a connection that ends before its handshake starts. */
  readonly onRejected: (socket: Socket, reason: string) => void
}

/** Defers the `connection` listeners that `server` has now, which include Node's own. Later ones run on accept. */
export function queueHandshakes(server: Server, options: HandshakeQueueOptions): void {
  const deferred = server.listeners('connection')
  const waiting = new Fifo<WaitingConnection>()
  let pause: NodeJS.Timeout | undefined
  const startNext = (): void => {
    pause = undefined
    let socket: Socket | undefined
    while (socket === undefined && waiting.length > 0) socket = waiting.shift()?.release()
    if (socket === undefined) return
    // After a slow handshake the timer is already due, and Node may run it before it polls for I/O.
    pause = setTimeout(() => setImmediate(startNext), pauseMs)
    for (const listener of deferred) listener.call(server, socket)
  }
  const enqueue = (connection: WaitingConnection): void => {
    waiting.push(connection)
    if (pause === undefined) startNext()
  }
  server.removeAllListeners('connection')
  server.on('connection', (socket: Socket) => new WaitingConnection(socket, options, enqueue))
}

/** Joins the queue when its first bytes arrive, because a silent connection would use its turn before it has work. */
class WaitingConnection {
  readonly #socket: Socket
  readonly #removeListeners: () => void
  /** Held outside the socket, which reports the end of its input only once its buffer is empty. */
  #held: Buffer | undefined

  constructor(socket: Socket, options: HandshakeQueueOptions, onReady: (connection: WaitingConnection) => void) {
    this.#socket = socket
    let reason = 'EOF'
    const onClose = (): void => options.onRejected(socket, reason)
    const onTimeout = (): void => {
      reason = handshakeTimedOut
      socket.destroy()
    }
    const onReadable = (): void => {
      const held = this.#held
      if (held !== undefined && held.length >= maxHeldBytes) return
      const bytes = socket.read() as Buffer | null
      if (bytes === null) return
      this.#held = held === undefined ? bytes : Buffer.concat([held, bytes])
      if (held !== undefined) return
      socket.setTimeout(0)
      onReady(this)
    }
    this.#removeListeners = () => socket.off('close', onClose).off('timeout', onTimeout).off('readable', onReadable)
    socket.on('error', () => socket.destroy())
    socket.on('close', onClose).on('timeout', onTimeout).on('readable', onReadable)
    socket.setTimeout(options.firstBytesTimeoutMs)
    onReadable()
  }

  /** Returns the socket with its input restored, or undefined if the client has left. */
  release(): Socket | undefined {
    if (!this.#socket.readable) return undefined
    this.#removeListeners()
    this.#socket.unshift(this.#held)
    this.#held = undefined
    return this.#socket
  }
}
