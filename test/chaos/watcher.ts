/**
 * Watches everything that the load writes, across all faults. When its stream breaks, it resumes on the next member
 * after the last event it received. The collected events must match the store's history exactly.
 */
import { setTimeout as pause } from 'node:timers/promises'
import type { WatchResponse } from '../../src/generated/etcdserverpb/watch.ts'
import { EventType } from '../../src/generated/mvccpb/kv.ts'
import { type Connect, connectPlain, methods, StreamReader } from '../support/client.ts'
import { DeadlineError } from '../support/deadline.ts'

/** Prefix of all keys that a run writes. */
export const watchedPrefix = 'c/'
const range = { key: watchedPrefix, rangeEnd: 'c0' }
const brokenPauseMs = 50

export class Watcher {
  /** `revision put key=value` or `revision delete key`, in the order of arrival. */
  readonly events: string[] = []
  lastRevision = 1
  breaks = 0
  readonly #endpoints: () => readonly string[]
  readonly #connect: Connect
  #turn: number
  #end = Number.POSITIVE_INFINITY
  #cancel: () => void = () => undefined

  constructor(endpoints: () => readonly string[], turn: number, connect = connectPlain) {
    this.#connect = connect
    this.#endpoints = endpoints
    this.#turn = turn
  }

  /** Runs until `finishAt` has been called and all events up to that revision have arrived. */
  async follow(): Promise<void> {
    while (!this.#reachedEnd) {
      const endpoints = this.#endpoints()
      using client = this.#connect(endpoints[this.#turn % endpoints.length] ?? '')
      const stream = client.stream(methods.watch)
      this.#cancel = () => stream.cancel()
      const reader = new StreamReader<WatchResponse>(stream)
      const createRequest = { ...range, startRevision: this.lastRevision + 1 }
      stream.write({ requestUnion: { case: 'createRequest', value: createRequest } })
      try {
        while (!this.#reachedEnd) this.#take(await reader.next())
      } catch (error) {
        // A reconnection would hide a watch that has stalled.
        if (error instanceof WatchViolation || error instanceof DeadlineError) throw error
        if (this.#reachedEnd) return
        this.breaks++
        this.#turn++
        await pause(brokenPauseMs)
      } finally {
        stream.cancel()
      }
    }
  }

  /** Sets the final revision, which may have arrived already. */
  finishAt(revision: number): void {
    this.#end = revision
    if (this.#reachedEnd) this.#cancel()
  }

  get #reachedEnd(): boolean {
    return this.lastRevision >= this.#end
  }

  #take({ events, canceled, cancelReason }: WatchResponse): void {
    // A stopping member cancels its watches. Any other cancellation is a violation.
    if (canceled && !cancelReason.includes('server stopped')) throw new WatchViolation(`canceled: ${cancelReason}`)
    if (canceled) throw new Error(cancelReason)
    // A response holds all events of its last revision, so resuming after that revision misses none.
    let last = this.lastRevision + 1
    for (const { type, kv } of events) {
      const { key = '', value = Buffer.alloc(0), modRevision = 0 } = kv ?? {}
      if (modRevision < last) throw new WatchViolation(`${modRevision} after ${last}, behind ${this.lastRevision}`)
      last = modRevision
      const change = type === EventType.DELETE ? `delete ${key}` : `put ${key}=${value.toString()}`
      this.events.push(`${modRevision} ${change}`)
    }
    if (events.length > 0) this.lastRevision = last
  }
}

/** A watch violated its guarantees. */
export class WatchViolation extends Error {
  override readonly name = 'WatchViolation'
}
