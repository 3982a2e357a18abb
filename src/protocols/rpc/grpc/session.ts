/** State shared by the calls of one connection. */
import type { Log, Observer, Timers } from '../../api/service.ts'
import type { HpackEncoder } from '../http2/hpack-encoder.ts'
import type { SharedByteCount } from '../http2/ports.ts'
import { ChunkScheduler } from './chunk-scheduler.ts'
import type { Deadlines } from './deadlines.ts'
import { okTrailers, responseHeaderFields } from './status.ts'
import { Uploads } from './uploads.ts'

export interface CallPorts {
  readonly timers: Timers
  readonly observer: Observer
  readonly log: Log
  readonly deadlines: Deadlines
  readonly maxMessageBytes: number
  /** Unary calls that take longer are logged. */
  readonly warnUnaryMs: number
  /** The current time. The value is cached until the next `process.nextTick`. */
  nowMs(): number
  /** Schedules a callback for the next event loop iteration. */
  readonly soon: (next: () => void) => void
  /** Bytes held by incomplete messages across all connections. */
  readonly totalUploadBytes: SharedByteCount
}

/** Caches the two encoded header blocks of a successful response for as long as the HPACK table is unchanged. */
class ReplyBlocks {
  #version = -1
  head: Buffer = Buffer.alloc(0)
  trailers: Buffer = Buffer.alloc(0)

  /**
   * True if both blocks are cached. They can be cached only after the slow path has sent them once, which adds their
   * fields to the table.
   */
  ready(encoder: HpackEncoder): boolean {
    if (this.#version === encoder.version) return true
    const head = encoder.encodeIfCacheable(responseHeaderFields)
    const trailers = encoder.encodeIfCacheable(okTrailers)
    if (head === undefined || trailers === undefined) return false
    this.head = head
    this.trailers = trailers
    this.#version = encoder.version
    return true
  }
}

export class GrpcSession {
  readonly ports: CallPorts
  readonly peer: string
  /** The common name in the client certificate. */
  readonly commonName: string | undefined
  readonly replyBlocks = new ReplyBlocks()
  readonly chunkScheduler: ChunkScheduler
  readonly uploads: Uploads

  /** @param peer the client's address, for log lines */
  constructor(ports: CallPorts, peer: string, commonName: string | undefined) {
    this.ports = ports
    this.peer = peer
    this.commonName = commonName
    this.chunkScheduler = new ChunkScheduler(ports.soon)
    this.uploads = new Uploads(ports.totalUploadBytes, ports.maxMessageBytes)
  }
}
