/** Reads text from files and pipes. */
import { readFileSync } from 'node:fs'
import { decodeTextFile, decodeUtf8 } from '../../base/decode-text.ts'
import { errorCode } from './files.ts'
import { checkInputSize, readInputFile } from './input-file.ts'

/** Reads a file that a user has written. @throws EncodingError */
export function readText(path: string, bytesMax?: number): string {
  return decodeTextFile(readInputFile(path, bytesMax))
}

/** Yields the lines of a stream as they arrive, without line endings. Throws if the input is not UTF-8. */
export async function* textLines(
  input: AsyncIterable<Buffer | string>,
  lineBytesMax = Number.POSITIVE_INFINITY,
): AsyncGenerator<string> {
  let rest: Buffer = Buffer.alloc(0)
  let number = 0
  const take = (bytes: Buffer): string => decodeUtf8(bytes, ++number).replace(/\r$/, '')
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

export function readIfExists(path: string): string | undefined {
  try {
    return readFileSync(path, 'utf8')
  } catch (error) {
    // A file in /proc fails with ESRCH if its process exited between open and read.
    if (errorCode(error) === 'ENOENT' || errorCode(error) === 'ESRCH') return undefined
    throw error
  }
}
