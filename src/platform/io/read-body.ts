import type { IncomingMessage } from 'node:http'

export class BodyTooLarge extends Error {
  override readonly name = 'BodyTooLarge'
}

export interface BodyChecks {
  /** Creates the error for a body over the limit. The default is a `BodyTooLarge`. */
  readonly tooLarge?: () => Error
  /** Called with the size of each chunk within the limit. An error that it returns rejects the body. */
  readonly admit?: (chunkBytes: number) => Error | undefined
}

/** Reads an HTTP body into one buffer. Rejects if the body exceeds `maxBytes` or the connection closes early. */
export function readBody(message: IncomingMessage, maxBytes: number, checks: BodyChecks = {}): Promise<Buffer> {
  const { admit, tooLarge = () => new BodyTooLarge(`a body has more than ${maxBytes} bytes`) } = checks
  return new Promise((resolve, reject) => {
    const chunks: Buffer[] = []
    let bytes = 0
    message.on('data', (chunk: Buffer) => {
      bytes += chunk.length
      const error = bytes > maxBytes ? tooLarge() : admit?.(chunk.length)
      if (error === undefined) {
        chunks.push(chunk)
        return
      }
      message.removeAllListeners('data')
      chunks.length = 0
      reject(error)
    })
    message.on('end', () => resolve(Buffer.concat(chunks)))
    message.on('error', reject)
    message.on('close', () => {
      if (!message.readableEnded) reject(new Error('the connection broke'))
    })
  })
}
