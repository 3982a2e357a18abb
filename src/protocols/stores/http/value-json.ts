/**
 * Encodes values as JSON in chunks. A control character takes six characters in JSON, so an encoded value can exceed
 * the maximum string length. Chunking also avoids buffering a whole value for a slow client.
 */
import { isUtf8 } from 'node:buffer'
import type { ServerResponse } from 'node:http'
import { coalesceFragments, type JsonText } from '../../http/json-text.ts'
import { TextQueue } from '../../http/text-queue.ts'

/** Values above this size are encoded lazily, as the client reads them. */
const streamThresholdBytes = 256 * 1024

/** A multiple of 3, so that base64 chunks can be concatenated. */
const chunkBytes = 3 * 64 * 1024

/** Creates a queue that writes to the response with backpressure. */
export function createResponseQueue(response: ServerResponse): TextQueue {
  const texts = new TextQueue({ write: (fragment) => response.write(fragment), abort: () => response.destroy() })
  response.on('drain', () => texts.onDrain())
  response.once('close', () => texts.drop())
  return texts
}

/** @param bytes total size of the values in the chunks */
export function joinOrStream(fragments: Iterable<string>, bytes: number): JsonText {
  return bytes > streamThresholdBytes ? coalesceFragments(fragments) : [...fragments].join('')
}

/** Encodes a value as a JSON member: `value` if it is valid UTF-8, otherwise `base64`. */
export function* encodeValueMember(value: Uint8Array): Generator<string, void> {
  const bytes = Buffer.from(value.buffer, value.byteOffset, value.byteLength)
  if (isUtf8(bytes)) {
    yield '"value":'
    yield* encodeJsonString(bytes)
    return
  }
  yield '"base64":"'
  for (let at = 0; at < bytes.length; at += chunkBytes) yield bytes.toString('base64', at, at + chunkBytes)
  yield '"'
}

/** Encodes valid UTF-8 bytes as a JSON string. */
export function* encodeJsonString(utf8: Buffer): Generator<string, void> {
  yield '"'
  for (let at = 0; at < utf8.length;) {
    let end = Math.min(at + chunkBytes, utf8.length)
    while (isContinuationByte(utf8[end])) end--
    yield JSON.stringify(utf8.toString('utf8', at, end)).slice(1, -1)
    at = end
  }
  yield '"'
}

function isContinuationByte(byte: number | undefined): boolean {
  return byte !== undefined && (byte & 0b1100_0000) === 0b1000_0000
}
