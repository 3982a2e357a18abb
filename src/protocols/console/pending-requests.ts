/**
 * Lets a page tell a slow request from a lost one. Until a response begins, the page's heartbeat lists its request as pending.
 * Afterwards, the response's own bytes are the evidence, so an idle stream gets empty lines.
 */
import type { ServerResponse } from 'node:http'
import type { Clock } from '../../platform/io/clock.ts'
import { heartbeatMs, requestIdHeader } from './messages.ts'

interface RequestId {
  readonly page: string
  readonly number: number
}

function readRequestId({ req }: ServerResponse): RequestId | undefined {
  const [, page, number] = /^(\w{1,64})-(\d{1,15})$/.exec(String(req.headers[requestIdHeader])) ?? []
  return page === undefined ? undefined : { page, number: Number(number) }
}

export class PendingRequests {
  readonly #clock: Pick<Clock, 'every'>
  readonly #open = new Map<ServerResponse, RequestId>()

  constructor(clock: Pick<Clock, 'every'>) {
    this.#clock = clock
  }

  /** Ignores a request without an ID. Such a request comes from a page of 0.9, which cannot parse an empty line. */
  track(response: ServerResponse, { isStream }: { readonly isStream: boolean }): void {
    const id = readRequestId(response)
    if (id === undefined || response.closed) return
    this.#open.set(response, id)
    const keepAlive = isStream ? this.#clock.every(heartbeatMs, () => writeEmptyLine(response)) : undefined
    response.once('close', () => {
      keepAlive?.cancel()
      this.#open.delete(response)
    })
  }

  /** Returns the requests of the heartbeat's page whose responses have not begun. Undefined if the heartbeat has no ID. */
  listFor(heartbeat: ServerResponse): number[] | undefined {
    const page = readRequestId(heartbeat)?.page
    if (page === undefined) return undefined
    return [...this.#open].flatMap(([response, id]) => (id.page === page && !response.headersSent ? [id.number] : []))
  }
}

/** Every stream writes whole lines, so this cannot split a message. */
function writeEmptyLine(response: ServerResponse): void {
  if (response.headersSent && !response.writableEnded && !response.writableNeedDrain) response.write('\n')
}
