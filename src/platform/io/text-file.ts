/**
 * Decodes text from files and pipes. UTF-8 is accepted with or without a byte order mark (BOM), and files may also be
 * UTF-16 with a BOM. Other encodings are rejected, because a misread character would silently change a path, name or
 * password.
 */
import { isUtf8 } from 'node:buffer'
import { readFileSync } from 'node:fs'
import { errorCode } from './files.ts'
import { checkInputSize, readInputFile } from './input-file.ts'

/** @throws Error naming the encoding or the first line that is not UTF-8 */
export function readText(path: string, bytesMax?: number): string {
  return decodeTextFile(readInputFile(path, bytesMax))
}

export function decodeTextFile(bytes: Buffer): string {
  if (isUtf16(bytes)) return decodeUtf16(bytes)
  if (!isUtf8(bytes))
    throw new Error(
      `line ${findInvalidLine(bytes)} is not UTF-8: save the file as UTF-8, not as Latin-1 or a similar encoding`,
    )
  return bytes.toString('utf8').replace(/^\ufeff/, '')
}

/** The BOM gives the byte order. */
function decodeUtf16(bytes: Buffer): string {
  try {
    return new TextDecoder(bytes[0] === 0xff ? 'utf-16le' : 'utf-16be', { fatal: true }).decode(bytes)
  } catch (cause) {
    throw new Error('the file has a UTF-16 byte order mark but is not valid UTF-16: save it as UTF-8', { cause })
  }
}

/** Detects UTF-16 by its BOM. */
function isUtf16(bytes: Buffer): boolean {
  return ['fffe', 'feff'].includes(bytes.toString('hex', 0, 2))
}

/**
 * Returns the text of a file in which only ASCII matters, such as a key, without byte order marks and zero bytes. That covers UTF-8,
 * UTF-16, and the mixture that results from appending one to the other. Other bytes are read as Latin-1.
 */
export function decodeAscii(file: Buffer | string): string {
  return file.toString('latin1').replace(/\0+|\xef\xbb\xbf|\xff\xfe|\xfe\xff/g, '')
}

/** Yields the lines of a stream as they arrive, without line endings. Throws if the input is not UTF-8. */
export async function* textLines(
  input: AsyncIterable<Buffer | string>,
  lineBytesMax = Number.POSITIVE_INFINITY,
): AsyncGenerator<string> {
  let rest: Buffer = Buffer.alloc(0)
  let number = 0
  const take = (bytes: Buffer): string => {
    number++
    if (number === 1 && isUtf16(bytes)) throw new Error('the input is UTF-16: convert it to UTF-8')
    if (!isUtf8(bytes)) throw new Error(`line ${number} of the input is not UTF-8: convert the input to UTF-8`)
    const text = bytes.toString().replace(/\r$/, '')
    return number === 1 ? text.replace(/^\ufeff/, '') : text
  }
  for await (const chunk of input) {
    rest = Buffer.concat([rest, Buffer.from(chunk)])
    for (let end = rest.indexOf(10); end >= 0; end = rest.indexOf(10)) {
      const line = rest.subarray(0, end)
      rest = rest.subarray(end + 1)
      yield take(line)
    }
    checkInputSize(rest.length, lineBytesMax)
  }
  if (rest.length > 0) yield take(rest)
}

function findInvalidLine(bytes: Buffer): number {
  let line = 1
  for (let from = 0; from < bytes.length; line++) {
    const newline = bytes.indexOf(10, from)
    const end = newline < 0 ? bytes.length : newline
    if (!isUtf8(bytes.subarray(from, end))) return line
    from = end + 1
  }
  return line
}

export function readIfExists(path: string): string | undefined {
  try {
    return readFileSync(path, 'utf8')
  } catch (error) {
    // A file in /proc fails with ESRCH if its process exited between open and read.
    if (errorCode(error) === 'ENOENT' || errorCode(error) === 'ESRCH') return undefined
    throw error
  }
}
