/** State shared by the calls of one connection. */

import { type Client, memberItself } from '../../../resources/clients.ts'
import type { Resources } from '../../../resources/resources.ts'
import type { CallRecorder, ClientSocket } from '../../api/calls/call-record.ts'
import type { Log, Observer, Timers } from '../../api/calls/service.ts'
import type { HpackEncoder } from '../http2/hpack-encoder.ts'
import { ChunkSlots } from './chunk-slots.ts'
import type { Deadlines } from './deadlines.ts'
import { RequestMemory } from './request-memory.ts'
import { okTrailers, responseHeaderFields } from './status.ts'

export interface CallPorts {
  readonly timers: Timers
  readonly observer: Observer
  readonly log: Log
  readonly deadlines: Deadlines
  readonly maxMessageBytes: number
  readonly recorder?: CallRecorder | undefined
  /** The current time. The value is cached until the next `process.nextTick`. */
  nowMs(): number
  readonly resources: Resources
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
  readonly socket: ClientSocket | undefined
  readonly replyBlocks = new ReplyBlocks()
  readonly chunkSlots = new ChunkSlots()
  readonly requestMemory: RequestMemory
  /** The client of the latest call. Memory that belongs to the connection as a whole is charged to it. */
  client: Client = memberItself

  /** @param peer the client's address, for log lines */
  constructor(ports: CallPorts, peer: string, commonName: string | undefined, socket?: ClientSocket) {
    this.ports = ports
    this.peer = peer
    this.commonName = commonName
    this.socket = socket
    this.requestMemory = new RequestMemory(ports.resources.memory)
  }
}
