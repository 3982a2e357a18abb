/**
 * Posts events to the API server in order, without blocking the caller. As in client-go, a rejected or throttled event
 * is dropped, an event that gets no response is retried, and a full queue drops new events. Dropped events are logged.
 */
import { V1MicroTime } from '@kubernetes/client-node'
import { type Clock, sleep } from '../../../platform/io/clock.ts'
import type { Logger } from '../../../platform/telemetry/log.ts'
import { ApiError, succeedsUnlessConflict } from '../../api/api-error.ts'
import type { KubeEvent } from '../model/kube.ts'
import type { ApiConnection } from './api-connection.ts'

export interface EventQueueOptions {
  readonly api: Pick<ApiConnection, 'call'>
  readonly namespace: string
  readonly statefulSet: string
  readonly identity: string
  readonly clock: Clock
  readonly logger: Logger
}

const maxQueuedEvents = 1000
/** The API server rejects a longer message. */
const messageBytesMax = 1024
const maxAttempts = 12
const retryMs = 10_000
const flushMs = 1_000

export class EventQueue {
  readonly #options: EventQueueOptions
  #queueTail: Promise<void> = Promise.resolve()
  #waiting = 0
  #lastTimestampMs = 0
  readonly #stopping = new AbortController()

  constructor(options: EventQueueOptions) {
    this.#options = options
  }

  post(event: KubeEvent, setUid: string): void {
    const { clock, logger } = this.#options
    const drop = (error: unknown): void => logger.warn('an event was dropped', { ...event, error })
    if (this.#waiting >= maxQueuedEvents) {
      drop(`the queue is full (${maxQueuedEvents} events)`)
      return
    }
    // Give each event a unique timestamp. The timestamp is part of the event's name, so the API server rejects a retry
    // of an event that it has already stored.
    this.#lastTimestampMs = Math.max(clock.wallMs(), this.#lastTimestampMs + 1)
    const body = this.#body(event, setUid, this.#lastTimestampMs)
    this.#waiting++
    this.#queueTail = this.#queueTail
      .then(() => this.#send(body))
      .catch(drop)
      .finally(() => this.#waiting--)
  }

  /** Waits briefly for the queued events to be sent, then stops. */
  async stop(): Promise<void> {
    await new Promise<void>((resolve) => {
      const timer = this.#options.clock.setTimer(flushMs, resolve)
      void this.#queueTail.then(resolve).then(() => timer.cancel()) // never rejects
    })
    this.#stopping.abort()
  }

  async #send(body: object): Promise<void> {
    const { api, clock } = this.#options
    for (let attempt = 1; !this.#stopping.signal.aborted; attempt++) {
      try {
        await succeedsUnlessConflict(api.call('createEvent', { body }))
        return
      } catch (error) {
        if (error instanceof ApiError || attempt === maxAttempts || this.#stopping.signal.aborted) throw error
      }
      await sleep(clock, retryMs, this.#stopping.signal)
    }
    throw new Error('the controller is stopping')
  }

  #body({ type, reason, message }: KubeEvent, uid: string, atMs: number): object {
    const { namespace, statefulSet, identity } = this.#options
    return {
      metadata: { name: `${statefulSet}.${atMs.toString(16)}` },
      involvedObject: { apiVersion: 'apps/v1', kind: 'StatefulSet', name: statefulSet, namespace, uid },
      type,
      reason,
      message: truncateMessage(message),
      action: reason,
      eventTime: new V1MicroTime(atMs),
      reportingComponent: 'keelson-controller',
      reportingInstance: identity,
      source: { component: 'keelson-controller' },
      firstTimestamp: new Date(atMs),
      lastTimestamp: new Date(atMs),
      count: 1,
    }
  }
}

/** Cuts between characters. */
export function truncateMessage(message: string): string {
  if (Buffer.byteLength(message) <= messageBytesMax) return message
  const ellipsis = '...'
  const { read } = new TextEncoder().encodeInto(message, new Uint8Array(messageBytesMax - ellipsis.length))
  return message.slice(0, read) + ellipsis
}
