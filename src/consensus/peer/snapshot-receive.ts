/** Receives one snapshot: delivers its chunks on demand, and responds once it is installed. */
import type { IncomingMessage, ServerResponse } from 'node:http'
import { BrokenInvariant } from '../../base/assert.ts'
import { toError } from '../../base/error-message.ts'
import type { Clock } from '../../platform/io/clock.ts'
import { errorCode } from '../../platform/io/files.ts'
import { discardBody } from './http-body.ts'
import type { PeerLimits } from './peer-limits.ts'
import { rejectRequest } from './peer-server.ts'
import { SnapshotError, SnapshotReader } from './snapshot-format.ts'
import { fastDigestHeader, snapshotPath } from './wire-names.ts'

/** A smaller snapshot gains nothing from the fast digest. */
const fastDigestBytesMin = 4 << 20

export interface ReceiveSnapshotOptions {
  readonly request: IncomingMessage
  readonly response: ServerResponse
  readonly clock: Clock
  readonly limits: PeerLimits
  /** Resolves once the snapshot is installed. Installation may start only after `chunks` is read to the end. */
  readonly install: (meta: Buffer, chunks: AsyncIterable<Buffer>) => Promise<void>
  /** True if another snapshot has been rejected because this one is in progress. */
  readonly isBlockingAnother: () => boolean
  readonly onBytes: (bytes: number) => void
}

/**
 * Receives and installs the snapshot, and sends the outcome to the sender. Resolves with the error, or undefined on
 * success.
 */
export async function receiveSnapshot(options: ReceiveSnapshotOptions): Promise<Error | undefined> {
  const { request, response, clock, limits } = options
  const reader = new SnapshotReader({ chunkBytesMax: limits.chunkBytesMax })
  const waiting: Waiting = { sinceMs: undefined }
  const probeTimer = clock.every(limits.probeMs, () => {
    const { sinceMs } = waiting
    const limitMs = options.isBlockingAnother() ? limits.silenceMs : limits.snapshotSilenceMs
    if (sinceMs !== undefined && clock.monotonicMs() - sinceMs > limitMs) {
      request.destroy(new Error(`no snapshot data received for ${limitMs} ms`))
    } else if (!response.headersSent && !response.destroyed && response.writableLength === 0) {
      // Installation can be slow, so periodically signal to the sender that it is still in progress.
      response.writeProcessing()
    }
  })
  const parts = readParts(options, reader, waiting)
  try {
    const first = await parts.next()
    if (first.done === true) throw new SnapshotError('the snapshot has no metadata')
    await options.install(first.value, parts)
    if (!reader.isComplete) throw new SnapshotError('the snapshot was not read to its end')
    response.writeHead(200).end()
    return undefined
  } catch (error) {
    if (error instanceof BrokenInvariant) throw error
    const reason = toError(error)
    // Release the request in case `install` never read a chunk. There is no need to wait for this.
    void parts.return()
    rejectSnapshot(options, reason)
    return reason
  } finally {
    probeTimer.cancel()
  }
}

interface Waiting {
  /**
   * Set while waiting for a chunk. The timeout runs only then, so that a slow local disk is not blamed on the sender.
   */
  sinceMs: number | undefined
}

async function* readParts(
  { request, response, clock, onBytes }: ReceiveSnapshotOptions,
  reader: SnapshotReader,
  waiting: Waiting,
): AsyncGenerator<Buffer, void> {
  // Keep the connection open after an early exit, so that the error response can be sent on it.
  const body = request.iterator({ destroyOnReturn: false })
  try {
    for (let bytes = 0; ;) {
      waiting.sinceMs = clock.monotonicMs()
      const { done, value } = (await body.next()) as IteratorResult<Buffer, undefined>
      waiting.sinceMs = undefined
      if (done === true) break
      onBytes(value.length)
      const wasSmall = bytes < fastDigestBytesMin
      bytes += value.length
      // Node.js sends no hints without a link.
      if (wasSmall && bytes >= fastDigestBytesMin && !response.headersSent)
        response.writeEarlyHints({ link: `<${snapshotPath}>; rel=self`, [fastDigestHeader]: 'gmac' })
      yield* reader.feed(value)
    }
  } catch (cause) {
    // Node.js reports this only as `aborted`.
    throw errorCode(cause) === 'ECONNRESET' ? new Error('the connection to the sender broke', { cause }) : cause
  } finally {
    await body.return?.()
  }
  if (!reader.isComplete) throw new SnapshotError('the snapshot is truncated')
}

function rejectSnapshot({ request, response, clock, limits }: ReceiveSnapshotOptions, reason: Error): void {
  if (response.destroyed || (request.destroyed && !request.complete)) response.destroy()
  else {
    rejectRequest(response, { status: 500, text: reason.message })
    discardBody(request, clock, limits.connectMs)
  }
}
