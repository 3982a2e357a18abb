/** Connects to the remote cluster through the client's transport. Import it on first use, because it loads gRPC. */

import { mkdir } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { causeMessage, errorMessage } from '../../base/error-message.ts'
import { formatByteSize } from '../../base/format-size.ts'
import { callError, RpcError, wasNeverProcessed } from '../../client/errors.ts'
import { Link } from '../../client/link.ts'
import type { ClientOptions } from '../../client/options.ts'
import { ProbeToken } from '../../client/probe.ts'
import { Snapshot } from '../../client/snapshot.ts'
import { drainCalls, moveCalls } from '../../client/stranded-calls.ts'
import { Transport } from '../../client/transport.ts'
import { UsedAddresses } from '../../client/used-addresses.ts'
import { MaintenanceService } from '../../generated/etcdserverpb/maintenance.ts'
import type { MethodDefinition, RequestInitOf, ResponseOf } from '../../generated/runtime/service.ts'
import { errorCode } from '../../platform/io/files.ts'
import { Code } from '../../rules/errors.ts'
import { type BackupState, openSnapshotCopy } from '../../state/etcd-database/open-snapshot.ts'
import { snapshotFileChunks, writeTemporaryCopy } from '../backup/snapshot-store.ts'
import { scrapeMetrics } from '../metrics/scrape.ts'
import {
  bulkWindowBytes,
  type CallOptions,
  type Connection,
  type Network,
  type SnapshotOptions,
  type Stream,
} from './connection.ts'
import { NotSent } from './errors.ts'
import { waitUntilStalled } from './link-monitor.ts'
import { decodeInSlices, encodedWatchMethod } from './sliced-watch.ts'

/** A download that delivers nothing for this long is abandoned. */
const snapshotStallMs = 60_000

export interface GrpcNetworkOptions {
  /** Called for each connection, so that an unusable TLS file fails only that connection. */
  readonly readOptions: () => Omit<ClientOptions, 'endpoints'>
  /** The directory for downloaded snapshots. By default, the system's temporary directory. */
  readonly temporaryDirectory?: string
}

export class GrpcNetwork implements Network {
  readonly #options: GrpcNetworkOptions
  /** The addresses of members that have stalled. New connections prefer the other addresses of a name. */
  readonly #stalled = new UsedAddresses()

  constructor(options: GrpcNetworkOptions) {
    this.#options = options
  }

  async connect(endpoint: string, responseBytesMax?: number): Promise<Connection> {
    const { readOptions, temporaryDirectory = tmpdir() } = this.#options
    let transport: Transport | undefined
    try {
      const receiveWindowBytes = responseBytesMax === undefined ? undefined : bulkWindowBytes
      const options = { ...readOptions(), endpoints: [endpoint], responseBytesMax, receiveWindowBytes }
      transport = new Transport(options, { failsOver: false, usedAddresses: this.#stalled.copy() })
      return new GrpcConnection(transport, await transport.connect(), options, temporaryDirectory, this.#stalled)
    } catch (cause) {
      transport?.close()
      throw new NotSent(causeMessage(cause), { cause })
    }
  }

  async readMetrics(endpoint: string): Promise<string> {
    return scrapeMetrics(endpoint, this.#options.readOptions().tls)
  }
}

class GrpcConnection implements Connection {
  readonly #transport: Transport
  readonly #link: Link
  readonly #options: ClientOptions
  readonly #temporaryDirectory: string
  readonly #stalled: UsedAddresses
  readonly #streams = new Set<Disposable>()
  #hashesInFlight = 0

  constructor(
    transport: Transport,
    link: Link,
    options: ClientOptions,
    temporaryDirectory: string,
    stalled: UsedAddresses,
  ) {
    this.#stalled = stalled
    this.#transport = transport
    this.#link = link
    this.#options = options
    this.#temporaryDirectory = temporaryDirectory
    // A probe would otherwise reconnect the link, possibly to a cluster with another history.
    link.isPinned = true
    link.onceNotReady(() => this.close())
  }

  get bytesReceived(): number {
    return this.#link.bytesReceived
  }

  get isReady(): boolean {
    return !this.#transport.closed.aborted && this.#link.isReady
  }

  async call<M extends MethodDefinition>(
    method: M,
    request: RequestInitOf<M>,
    { timeoutMs, idempotent }: CallOptions,
  ): Promise<ResponseOf<M>> {
    this.#requireReady()
    const hashes = method.path === MaintenanceService.methods.hashKv.path ? 1 : 0
    this.#hashesInFlight += hashes
    try {
      // `atOnce` bypasses the transport's limit on calls in flight.
      const options = { timeoutMs, idempotent, triesMax: 1, atOnce: true, requireLeader: true }
      // A hash can take minutes, so it does not outlive the connection.
      return await this.#transport.call(method, request, {
        ...options,
        signal: hashes ? this.#transport.closed : undefined,
      })
    } catch (error) {
      const isUnsent = wasNeverProcessed(error) || error === this.#transport.closed.reason
      throw isUnsent ? new NotSent(errorMessage(error), { cause: error }) : error
    } finally {
      this.#hashesInFlight -= hashes
    }
  }

  async openStream<M extends MethodDefinition>(method: M): Promise<Stream<M>> {
    // Other connections carry the watches of clients, which expect fragments only if they have requested them.
    const isBacklog = method.path === encodedWatchMethod.path && this.#options.responseBytesMax !== undefined
    if (!isBacklog) return this.#openStream(method)
    return decodeInSlices(await this.#openStream(encodedWatchMethod)) as unknown as Stream<M>
  }

  async #openStream<M extends MethodDefinition>(method: M): Promise<Stream<M>> {
    this.#requireReady()
    const { stream: duplex } = await this.#transport.duplexStream(method, { requireLeader: true })
    const responses: ResponseOf<M>[] = []
    let failure: Error | undefined
    let wakeReader = (): void => {}
    const fail = (error: unknown): void => {
      failure ??= callError(error)
      wakeReader()
    }
    // A Node.js stream would read 16 messages ahead, whatever their size.
    duplex._read = () => {}
    duplex.on('data', (response: ResponseOf<M>) => {
      responses.push(response)
      wakeReader()
    })
    duplex.on('error', fail)
    duplex.on('status', () => fail(new RpcError(Code.Unavailable, 'the stream was closed')))
    const stream: Stream<M> = {
      write: (request) => void duplex.write(request),
      async read() {
        if (responses.length === 0 && failure === undefined) {
          await new Promise<void>((resolve) => {
            wakeReader = resolve
            duplex.call?.startRead()
          })
        }
        return responses.shift() ?? Promise.reject(failure)
      },
      [Symbol.dispose]: () => {
        this.#streams.delete(stream)
        // `Canceled` would tell a forwarded request's client that it had given up by itself.
        fail(new RpcError(Code.Unavailable, `the stream to ${this.#link.endpoint} was closed`))
        duplex.cancel()
      },
    }
    this.#streams.add(stream)
    if (!this.isReady) stream[Symbol.dispose]()
    return stream
  }

  async readSnapshot({ signal, onProgress }: SnapshotOptions): Promise<BackupState> {
    const download = new AbortController()
    const cancel = (): void => download.abort(signal?.reason)
    const stall = setTimeout(
      () => download.abort(new Error(`the snapshot stalled for ${snapshotStallMs / 1000} s`)),
      snapshotStallMs,
    )
    const snapshot = new Snapshot(this.#transport, { signal: download.signal })
    async function* chunks(): AsyncGenerator<Buffer> {
      let bytes = 0
      for await (const chunk of snapshotFileChunks(snapshot)) {
        stall.refresh()
        bytes += chunk.length
        onProgress?.(bytes, snapshot.bytes ?? bytes)
        yield chunk
      }
    }
    signal?.addEventListener('abort', cancel)
    try {
      await mkdir(this.#temporaryDirectory, { recursive: true })
      return await openSnapshotCopy(await writeTemporaryCopy(chunks(), this.#temporaryDirectory))
    } catch (error) {
      if (errorCode(error) !== 'ENOSPC' && errorCode(error) !== 'EDQUOT') throw error
      const size = snapshot.bytes === undefined ? '' : ` of ${formatByteSize(snapshot.bytes)}`
      throw new Error(
        `no space left in ${this.#temporaryDirectory} for the snapshot${size}: the data directory needs room for the snapshot as well as the store`,
      )
    } finally {
      clearTimeout(stall)
      signal?.removeEventListener('abort', cancel)
    }
  }

  monitor(alternatives: () => readonly string[]): void {
    void this.#leaveWhenStalled(alternatives) // never rejects
  }

  async #leaveWhenStalled(alternatives: () => readonly string[]): Promise<void> {
    const link = this.#link
    const { closed } = this.#transport
    const token = (): string | undefined => this.#transport.token
    // etcd applies no entries while it hashes, so it fails the probes.
    const isExcused = (): boolean => this.#hashesInFlight > 0
    await waitUntilStalled(link, { client: this.#options, token, alternatives, isExcused, signal: closed })
    if (closed.aborted) return
    if (link.remoteAddress !== undefined) this.#stalled.add(link.remoteAddress)
    this.close()
    moveCalls(link)
    const spare = new Link(link.endpoint, this.#options)
    await drainCalls(link, spare, { token: new ProbeToken(token), signal: new AbortController().signal })
    spare.close()
  }

  close(): void {
    for (const stream of this.#streams) stream[Symbol.dispose]()
    this.#transport.close()
  }

  /** Keeps the transport from reconnecting silently, because the endpoint may now belong to another cluster. */
  #requireReady(): void {
    if (!this.isReady) throw new NotSent(`the connection to ${this.#link.endpoint} was lost`)
  }
}
