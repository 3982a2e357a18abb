/**
 * Encodes responses directly into the connection's output buffer, so the common case allocates nothing per message. A
 * successful unary response is written in one go:
 *
 *   | HEADERS :status 200, content-type | DATA | 0 u8 | length u32be | message | HEADERS grpc-status 0 |
 *
 * Both header blocks are the same few bytes every time.
 */

import { MessageTooLong, messageBytesMax } from '../../../generated/runtime/codec.ts'
import { Code } from '../../../rules/errors.ts'
import { type Failure, failure } from '../../api/calls/service.ts'
import { Flag, FrameType, frameHeaderBytes, writeUint32 } from '../http2/frames.ts'
import type { Stream } from '../http2/stream.ts'
import { prefixBytes } from './message-reader.ts'
import type { Route } from './routes.ts'
import type { GrpcSession } from './session.ts'
import { okTrailers, responseHeaderFields } from './status.ts'

/** The minimum space reserved for a message. */
const minReserveBytes = 256
/** Above this estimate, a unary response is measured first, and a stream's message is encoded into its own buffer. */
const maxReserveBytes = 2_048

/** Sends a complete unary response and returns the size of its message. */
export function sendReply(session: GrpcSession, stream: Stream, route: Route, response: unknown): number {
  const { sender } = stream.connection
  const estimate = estimateReserveBytes(route)
  const reserveBytes = estimate <= maxReserveBytes ? estimate : route.response.size(response)
  let bytes = -1
  if (
    prefixBytes + reserveBytes <= sender.maxFrameBytes &&
    stream.remoteClosed &&
    session.replyBlocks.ready(sender.encoder)
  ) {
    bytes = tryWriteReply(session, stream, route, response, reserveBytes)
  }
  if (bytes < 0) bytes = sendBuffered(stream, route, response)
  route.lastReplyBytes = bytes
  return bytes
}

/** Returns -1, having written nothing, if the message does not fit the buffer or the flow control windows. */
function tryWriteReply(
  session: GrpcSession,
  stream: Stream,
  route: Route,
  response: unknown,
  reserveBytes: number,
): number {
  const { sender } = stream.connection
  const { output } = sender
  const { head, trailers } = session.replyBlocks
  output.reserve(3 * frameHeaderBytes + head.length + prefixBytes + reserveBytes + trailers.length)
  const { buffer } = output
  const dataAt = output.at + frameHeaderBytes + head.length
  const bodyAt = dataAt + frameHeaderBytes
  const messageAt = bodyAt + prefixBytes
  const end = tryEncode(route, response, buffer, messageAt)
  if (end < 0) return -1
  const bodyBytes = end - bodyAt
  if (end + frameHeaderBytes + trailers.length > buffer.length) return -1
  if (!sender.tryConsumeWindow(stream, bodyBytes)) return -1
  const { id } = stream
  writeBlock(buffer, output.at, head, Flag.EndHeaders, id)
  writeHeader(buffer, dataAt, bodyBytes, FrameType.Data, 0, id)
  buffer[bodyAt] = 0
  writeUint32(buffer, bodyAt + 1, end - messageAt)
  output.at = writeBlock(buffer, end, trailers, Flag.EndHeaders | Flag.EndStream, id)
  sender.onLastWritten(stream)
  return end - messageAt
}

/** Sends one message of a stream whose headers are already sent. Returns the message size. */
export function sendMessage(stream: Stream, route: Route, response: unknown): number {
  const reserveBytes = estimateReserveBytes(route)
  let bytes =
    stream.waiting === undefined && reserveBytes <= maxReserveBytes
      ? tryWriteMessage(stream, route, response, reserveBytes)
      : -1
  if (bytes < 0) {
    const body = encodeBody(route, response)
    stream.connection.sender.lastUseBody(stream, body)
    bytes = body.length - prefixBytes
  }
  route.lastReplyBytes = bytes
  return bytes
}

/** Like `tryWriteReply`, for a single stream message. */
function tryWriteMessage(stream: Stream, route: Route, response: unknown, reserveBytes: number): number {
  const { sender } = stream.connection
  const { output } = sender
  output.reserve(frameHeaderBytes + prefixBytes + reserveBytes)
  const { buffer, at } = output
  const bodyAt = at + frameHeaderBytes
  const messageAt = bodyAt + prefixBytes
  const end = tryEncode(route, response, buffer, messageAt)
  if (end < 0 || !sender.tryConsumeWindow(stream, end - bodyAt)) return -1
  writeHeader(buffer, at, end - bodyAt, FrameType.Data, 0, stream.id)
  buffer[bodyAt] = 0
  writeUint32(buffer, bodyAt + 1, end - messageAt)
  output.at = end
  return end - messageAt
}

function estimateReserveBytes(route: Route): number {
  return Math.max(minReserveBytes, route.lastReplyBytes * 2)
}

/** Returns the end offset, or -1 if the message does not fit. */
function tryEncode(route: Route, response: unknown, buffer: Buffer, at: number): number {
  try {
    return route.response.encodeInto(response, buffer, at)
  } catch (error) {
    if (error instanceof RangeError) return -1
    throw error
  }
}

function sendBuffered(stream: Stream, route: Route, response: unknown): number {
  const { sender } = stream.connection
  const body = encodeBody(route, response)
  sender.headers(stream, responseHeaderFields, false)
  sender.lastUseBody(stream, body)
  sender.end(stream, okTrailers)
  return body.length - prefixBytes
}

/**
 * Encodes a message with its prefix.
 * @throws Failure see {@link checkMessageSize}
 */
export function encodeBody(route: Route, response: unknown): Buffer {
  const body = encode(route, response)
  body[0] = 0
  writeUint32(body, 1, body.length - prefixBytes)
  return body
}

/** Returns the gRPC prefix for a message of this size. */
export function encodeMessagePrefix(bytes: number): Buffer {
  const prefix = Buffer.alloc(prefixBytes)
  writeUint32(prefix, 1, bytes)
  return prefix
}

function encode(route: Route, response: unknown): Buffer {
  try {
    return route.response.encode(response, prefixBytes)
  } catch (error) {
    throw error instanceof MessageTooLong ? checkMessageSize(error.bytes) : error
  }
}

/** Returns grpc-go's error for an oversized message, or undefined if the size is allowed. */
export function checkMessageSize(bytes: number): Failure | undefined {
  if (bytes <= messageBytesMax) return undefined
  const text = `grpc: trying to send message larger than max (${bytes} vs. ${messageBytesMax})`
  return failure(Code.ResourceExhausted, text)
}

function writeBlock(buffer: Buffer, at: number, block: Buffer, flags: number, id: number): number {
  let to = writeHeader(buffer, at, block.length, FrameType.Headers, flags, id)
  // For a few bytes, a loop is faster than a native call.
  for (let i = 0; i < block.length; i++) buffer[to++] = block[i] as number
  return to
}

function writeHeader(buffer: Buffer, at: number, length: number, type: number, flags: number, id: number): number {
  buffer[at] = length >>> 16
  buffer[at + 1] = length >>> 8
  buffer[at + 2] = length
  buffer[at + 3] = type
  buffer[at + 4] = flags
  return writeUint32(buffer, at + 5, id)
}
