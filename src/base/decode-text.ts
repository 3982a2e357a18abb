/**
 * Turns the bytes of a user's file, pipe or request body into text. Invalid bytes are rejected, because a misread character would
 * silently change a path, name or password. A leading byte order mark (BOM) is not part of the text. The console's page uses this file too.
 */
import { getBOMEncoding } from '@exodus/bytes/encoding-lite.js'

export class EncodingError extends Error {
  override readonly name = 'EncodingError'
}

const encodingOf = (file: Uint8Array): string => getBOMEncoding(file) ?? 'utf-8'
const utf8 = new TextDecoder('utf-8', { fatal: true })

/**
 * Decodes UTF-8, or UTF-16 with a BOM, as PowerShell writes it.
 * @throws EncodingError
 */
export function decodeTextFile(file: Uint8Array): string {
  return decode(new TextDecoder(encodingOf(file), { fatal: true }), file, 1)
}

/**
 * Decodes a request body, or a part of a stream that starts at the line `firstLine`.
 * @throws EncodingError
 */
export function decodeUtf8(bytes: Uint8Array, firstLine = 1): string {
  return decode(utf8, bytes, firstLine)
}

/** Decodes a file of keys or certificates. Only its ASCII characters count, so invalid bytes in a comment become U+FFFD. */
export function decodeKeyFile(file: Uint8Array): string {
  return new TextDecoder(encodingOf(file)).decode(file)
}

function decode(decoder: typeof utf8, bytes: Uint8Array, firstLine: number): string {
  try {
    return decoder.decode(bytes)
  } catch (cause) {
    const problem =
      decoder.encoding === 'utf-8'
        ? `line ${firstLine + countValidLines(bytes)} is not UTF-8`
        : 'the text has a UTF-16 byte order mark but is not valid UTF-16'
    throw new EncodingError(`${problem}: convert it to UTF-8`, { cause })
  }
}

/** The decoder does not say where it failed. That is the first byte that changes if the text is decoded leniently and encoded again. */
function countValidLines(bytes: Uint8Array): number {
  const replaced = new TextEncoder().encode(new TextDecoder('utf-8', { ignoreBOM: true }).decode(bytes))
  let lines = 0
  for (let at = 0; at < bytes.length && bytes[at] === replaced[at]; at++) if (bytes[at] === 0x0a) lines++
  return lines
}
