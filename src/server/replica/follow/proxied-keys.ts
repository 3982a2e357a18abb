/**
 * Serves reads and watches of a diverged replica from its source, so that clients that have already moved to the
 * replica keep working. Permissions are still checked here.
 */

import { KvService, type TxnRequest } from '../../../generated/etcdserverpb/kv.ts'
import { FilterType, type WatchRequestInit, type WatchResponse } from '../../../generated/etcdserverpb/watch.ts'
import { EventType } from '../../../generated/mvccpb/kv.ts'
import type { RemoteCluster } from '../../../operations/follower/remote-cluster.ts'
import type { RemoteMember, WatchStream as SourceWatch } from '../../../operations/follower/remote-member.ts'
import type { Call, KeysPort } from '../../../protocols/api/calls/member-port.ts'
import { onlyCompares } from '../../../protocols/api/calls/txn-route.ts'
import { RequestError } from '../../../rules/errors.ts'
import type { KeyspaceReader } from '../../../state/mvcc/explore/keyspace-reader.ts'
import type { RangeRequest, RangeResult, TxnResult } from '../../../state/mvcc/types/requests.ts'
import type {
  KeyRange,
  WatchedRange,
  WatchMessage,
  WatchSink,
  WatchStream,
} from '../../../state/mvcc/watch/watch-stream.ts'
import type { WatchRequest } from '../../../state/mvcc/watch/watcher.ts'
import { eventKeyValue } from '../../../state/mvcc/write/copy-events.ts'
import type { LocalCluster } from '../local-cluster.ts'
import { revisionOf, toRangeResult, toTxnResult } from './results.ts'
import { readFromSource } from './source-calls.ts'
import type { SourceUsers } from './source-users.ts'

export class ProxiedKeys implements KeysPort {
  readonly #local: LocalCluster
  readonly #remote: () => RemoteCluster
  readonly #users: SourceUsers
  readonly #onWatchFailed: (error: unknown) => void

  /** @param onWatchFailed must close the clients' streams, so that they reconnect */
  constructor(
    local: LocalCluster,
    remote: () => RemoteCluster,
    users: SourceUsers,
    onWatchFailed: (error: unknown) => void,
  ) {
    this.#local = local
    this.#remote = remote
    this.#users = users
    this.#onWatchFailed = onWatchFailed
  }

  range(request: RangeRequest, call: Call | undefined): RangeResult | Promise<RangeResult> {
    const { auth } = this.#local.member
    const read = () => this.#read((member) => member.range(request as never)).then(toRangeResult)
    return auth.enabled && call !== undefined ? auth.range(call, request, read) : read()
  }

  readTxn(request: TxnRequest, call: Call): TxnResult | Promise<TxnResult> {
    const { auth } = this.#local.member
    const read = () =>
      this.#read(async (member) => {
        // etcd would compare with the member's local state, however outdated.
        if (onlyCompares(request)) await member.readRevision()
        return member.call(KvService.methods.txn, request)
      }).then(toTxnResult)
    return auth.enabled ? auth.readTxn(call, request, read) : read()
  }

  /** etcd 3.5 and 3.6 cannot stream a range, so the result is one chunk. */
  async *rangeStream(request: RangeRequest): AsyncIterable<RangeResult> {
    yield await this.range(request, undefined)
  }

  /** The source cannot be explored through its public API, and the local copy is outdated. */
  openKeyspaceReader(): KeyspaceReader {
    throw new RequestError('ReplicaDiverged')
  }

  listLeases(): Promise<bigint[]> {
    return this.#read(async (member) => {
      await member.readRevision()
      return member.listLeases()
    })
  }

  openWatch(sink: WatchSink): WatchStream {
    const opening = this.#read((member) => member.watch()).then((watch) => ({
      ...watch,
      read: async () => {
        const response = await watch.read()
        await this.#users.requireUnchanged()
        return response
      },
    }))
    return new ProxiedWatch(opening, sink, this.#onWatchFailed)
  }

  async #read<T>(read: (member: RemoteMember) => Promise<T>): Promise<T> {
    await this.#users.requireUnchanged()
    return readFromSource(this.#local, this.#remote, read)
  }
}

/** Relays one client's watch stream over a dedicated stream to the source. */
class ProxiedWatch implements WatchStream {
  readonly #sink: WatchSink
  #source: SourceWatch | undefined
  /** Requests that arrived before the source's stream was open. */
  readonly #unsent: WatchRequestInit[] = []
  /** The ranges whose creation the source has yet to confirm, in order. */
  readonly #requested: KeyRange[] = []
  readonly #rangesById = new Map<number, WatchedRange>()
  /** The revoked watchers whose cancellation the source has yet to confirm, with the reason for the client. */
  readonly #revoked = new Map<number, string>()
  #onDrained: (() => void) | undefined
  #closed = false

  constructor(opening: Promise<SourceWatch>, sink: WatchSink, onFailed: (error: unknown) => void) {
    this.#sink = sink
    this.#relay(opening).catch((error: unknown) => {
      if (!this.#closed) onFailed(error)
    })
  }

  create({ noPut, noDelete, ...request }: WatchRequest): void {
    const filters = [...(noPut ? [FilterType.NOPUT] : []), ...(noDelete ? [FilterType.NODELETE] : [])]
    this.#requested.push(request)
    this.#write({ requestUnion: { case: 'createRequest', value: { ...request, filters } } })
  }

  cancel(watchId: number): void {
    this.#write({ requestUnion: { case: 'cancelRequest', value: { watchId } } })
  }

  revoke(watchId: number, cancelReason: string): void {
    this.#rangesById.delete(watchId)
    this.#revoked.set(watchId, cancelReason)
    this.cancel(watchId)
  }

  ranges(): Iterable<WatchedRange> {
    return [...this.#requested, ...this.#rangesById.values()]
  }

  requestProgress(): void {
    this.#write({ requestUnion: { case: 'progressRequest', value: {} } })
  }

  /** The source sends periodic progress notifications itself. */
  tickProgress(): void {}

  drained(): void {
    this.#onDrained?.()
  }

  close(): void {
    this.#closed = true
    this.#source?.[Symbol.dispose]()
    this.drained()
  }

  #write(request: WatchRequestInit): void {
    if (this.#source === undefined) this.#unsent.push(request)
    else if (!this.#closed) this.#source.write(request)
  }

  async #relay(opening: Promise<SourceWatch>): Promise<void> {
    using source = await opening
    this.#source = source
    for (const request of this.#unsent.splice(0)) this.#write(request)
    while (!this.#closed) {
      const message = this.#applyRevocation(toWatchMessage(await source.read()))
      if (message === undefined) continue
      const range = message.created ? this.#requested.shift() : undefined
      if (message.canceled) this.#rangesById.delete(message.watchId)
      else if (range !== undefined) this.#rangesById.set(message.watchId, { ...range, id: message.watchId })
      if (this.#sink.send(message) || this.#closed) continue
      await new Promise<void>((resolve) => {
        this.#onDrained = resolve
      })
    }
  }

  /** Drops the messages of a revoked watcher, except for its cancellation. */
  #applyRevocation(message: WatchMessage): WatchMessage | undefined {
    const cancelReason = this.#revoked.get(message.watchId)
    if (cancelReason === undefined) return message
    if (!message.canceled) return undefined
    this.#revoked.delete(message.watchId)
    return { ...message, cancelReason }
  }
}

function toWatchMessage(response: WatchResponse): WatchMessage {
  const events = response.events.map((event) => ({
    type: event.type === EventType.DELETE ? ('delete' as const) : ('put' as const),
    kv: eventKeyValue(event),
    prevKv: event.prevKv,
  }))
  return { ...response, revision: revisionOf(response), events }
}
