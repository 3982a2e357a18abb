/** Streams the output of an async iterable, with backpressure. */
import { throwToProcess } from '../../../base/assert.ts'
import type { ResponseStream } from './service.ts'

/**
 * Writes every message of `source`, pausing under backpressure, and then closes the stream. If the source throws, the
 * stream closes with that error. If the stream closes early, the source is closed with `return`. Runs in the
 * background.
 */
export function sendAll<T>(stream: ResponseStream<T>, source: AsyncIterable<T>): void {
  pump(stream, source).catch(throwToProcess)
}

async function pump<T>(stream: ResponseStream<T>, source: AsyncIterable<T>): Promise<void> {
  let wake = (): void => undefined
  stream.onDrain(() => wake())
  stream.onEnd(() => wake())
  try {
    for await (const message of source) {
      if (stream.ended) return
      if (stream.write(message)) continue
      if (stream.ended) return
      await new Promise<void>((resolve) => {
        wake = resolve
      })
    }
    stream.end()
  } catch (error) {
    stream.end(error)
  }
}
