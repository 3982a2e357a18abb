/**
 * Sends one snapshot in chunks, with backpressure, and finishes when the receiver confirms that it is installed. A
 * response that arrives earlier means that the receiver does not want the rest.
 */
import type { ClientRequest, IncomingMessage } from 'node:http'
import type { Clock } from '../../platform/io/clock.ts'
import { readBody } from '../../platform/io/read-body.ts'
import type { PeerLimits } from './peer-limits.ts'
import { SnapshotWriter } from './snapshot-format.ts'
import { fastDigestHeader } from './wire-names.ts'

export interface OutgoingSnapshot {
  /** Metadata that the receiver uses to accept or reject the snapshot. It is sent before the first chunk. */
  readonly meta: Buffer
  /** Read one at a time. Chunks of up to 1 MiB avoid blocking other work. The iterator is always closed. */
  readonly chunks: AsyncIterable<Buffer>
  readonly signal?: AbortSignal | undefined
}

export interface SendSnapshotOptions extends OutgoingSnapshot {
  /** An unsent `POST /keelson/snapshot` request. */
  readonly request: ClientRequest
  readonly clock: Clock
  readonly limits: PeerLimits
  /** When the streams to the receiver opened, or undefined if they are not open. */
  readonly activeSinceMs: () => number | undefined
  readonly onBytes: (bytes: number) => void
}

const maxResponseBytes = 4096

/** @throws Error describing why the transfer failed, or any error that `chunks` throws */
export async function sendSnapshot(options: SendSnapshotOptions): Promise<void> {
  const { request, clock, limits, signal } = options
  let lastProgressMs = clock.monotonicMs()
  let outcome: { readonly response: IncomingMessage } | { readonly error: Error } | undefined
  let wake: () => void = () => undefined
  const onProgress = (): void => {
    lastProgressMs = clock.monotonicMs()
    wake()
  }
  const finish = (result: typeof outcome): void => {
    outcome ??= result
    wake()
  }
  const next = (): Promise<void> =>
    new Promise((resolve) => {
      wake = resolve
    })
  request.on('drain', onProgress)
  request.on('information', onProgress)
  request.on('response', (response) => finish({ response }))
  request.on('error', (error) => finish({ error }))
  request.on('close', () => finish({ error: new Error('the connection broke') }))
  const stallTimer = clock.every(limits.probeMs, () => {
    const reason = checkStalled(options, lastProgressMs)
    if (reason !== undefined) request.destroy(new Error(reason))
  })
  const onAbort = (): void => {
    request.destroy(new Error('the snapshot transfer was canceled'))
  }
  signal?.addEventListener('abort', onAbort)
  if (signal?.aborted === true) onAbort()

  const writer = new SnapshotWriter()
  request.on('information', ({ headers }) => {
    if (headers[fastDigestHeader] === 'gmac') writer.mayUseFastDigest = true
  })
  /** Returns false if a response or an error has already arrived. */
  const send = async (part: Buffer): Promise<boolean> => {
    const head = writer.encodeLengthPrefix(part)
    options.onBytes(head.length + part.length)
    // Do not cork the request: Node.js 26.15 stops emitting `drain` after corked writes (nodejs/node#60432).
    request.write(head)
    const hasCapacity = request.write(part)
    if (!hasCapacity) while (outcome === undefined && request.writableNeedDrain) await next()
    return outcome === undefined
  }

  try {
    let isWanted = await send(options.meta)
    if (isWanted) {
      for await (const chunk of options.chunks) {
        if (chunk.length === 0) continue
        if (chunk.length > limits.chunkBytesMax)
          throw new Error(`a snapshot chunk of ${chunk.length} bytes exceeds the size limit`)
        isWanted = await send(chunk)
        if (!isWanted) break
      }
    }
    if (isWanted) request.end(writer.end())
    while (outcome === undefined) await next()
    if ('error' in outcome) throw outcome.error
    await expectAcknowledged(outcome.response)
  } finally {
    stallTimer.cancel()
    signal?.removeEventListener('abort', onAbort)
    request.destroy()
  }
}

/**
 * Detects a stalled transfer. A receiver that loses power does not close the connection, so the sender relies on the
 * 102 response that a live receiver sends every `probeMs`.
 */
function checkStalled(
  { clock, limits, activeSinceMs }: SendSnapshotOptions,
  lastProgressMs: number,
): string | undefined {
  const nowMs = clock.monotonicMs()
  if (nowMs - lastProgressMs > limits.snapshotSilenceMs) return `no progress for ${limits.snapshotSilenceMs} ms`
  const reachedMs = activeSinceMs()
  if (reachedMs === undefined || reachedMs <= lastProgressMs || nowMs - reachedMs <= limits.silenceMs) return undefined
  return `no progress for ${limits.silenceMs} ms after the member was reached again`
}

async function expectAcknowledged(response: IncomingMessage): Promise<void> {
  const text = (await readBody(response, maxResponseBytes)).toString('utf8').trim()
  if (response.statusCode !== 200) throw new Error(`the snapshot was rejected: ${response.statusCode} ${text}`)
}
