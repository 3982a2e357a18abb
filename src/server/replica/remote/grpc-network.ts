/** Connects to the remote cluster through the client's transport. It is imported on first use, because it loads gRPC. */
import { mkdir } from 'node:fs/promises'
import { createSecureContext } from 'node:tls'
import { causeMessage, errorMessage } from '../../../base/error-message.ts'
import { Code } from '../../../base/errors.ts'
import { formatByteSize } from '../../../base/format-size.ts'
import { hardMaxRequestBytes } from '../../../base/request-size.ts'
import { readTlsFiles, type TlsOptions } from '../../../client/endpoint.ts'
import { callError, RpcError, wasNeverProcessed } from '../../../client/errors.ts'
import type { Link } from '../../../client/link.ts'
import { Snapshot } from '../../../client/snapshot.ts'
import { Transport } from '../../../client/transport.ts'
import type { MethodDefinition, RequestInitOf, ResponseOf } from '../../../generated/runtime/service.ts'
import { errorCode } from '../../../platform/io/files.ts'
import { snapshotFileChunks, writeTemporaryCopy } from '../../../tools/backup/snapshot-store.ts'
import { scrapeMetrics } from '../../../tools/proxy/checks.ts'
import type { RemoteAccess } from '../../config/follow.ts'
import { type BackupState, openSnapshotCopy } from '../../member/start/import-backup.ts'
import { NotSent } from '../errors.ts'
import type { Connection, Network, SnapshotOptions, Stream } from './connection.ts'

/** A download that delivers nothing for this long is abandoned. */
const snapshotStallMs = 60_000

export class GrpcNetwork implements Network {
  readonly #access: RemoteAccess
  readonly #temporaryDirectory: string

  constructor(access: RemoteAccess, temporaryDirectory: string) {
    this.#access = access
    this.#temporaryDirectory = temporaryDirectory
  }

  async connect(endpoint: string): Promise<Connection> {
    let transport: Transport | undefined
    try {
      const { credentials } = this.#access
      // The remote cluster enforces its own limit on the size of requests.
      const options = { tls: this.#readTls(), credentials, requestBytesMax: hardMaxRequestBytes }
      transport = new Transport({ endpoints: [endpoint], ...options })
      return new GrpcConnection(transport, await transport.connect(), this.#temporaryDirectory)
    } catch (cause) {
      transport?.close()
      throw new NotSent(causeMessage(cause), { cause })
    }
  }

  async readMetrics(endpoint: string): Promise<string> {
    return scrapeMetrics(endpoint, this.#readTls())
  }

  /** The files are read for each connection, so that renewed certificates take effect without a restart. */
  #readTls(): TlsOptions | undefined {
    const { tlsFiles } = this.#access
    if (tlsFiles === undefined) return undefined
    try {
      const tls = readTlsFiles(tlsFiles)
      // The transport would reject a bad key pair too, but without naming the files.
      createSecureContext({ cert: tls.cert, key: tls.key })
      return tls
    } catch (error) {
      const flags = Object.entries({ cacert: tlsFiles.ca, cert: tlsFiles.cert, key: tlsFiles.key })
        .filter(([, path]) => path !== undefined)
        .map(([name, path]) => `--follow-${name}=${path}`)
      throw new Error(`cannot load the TLS files (${errorMessage(error)}): check ${flags.join(' ')}`)
    }
  }
}

class GrpcConnection implements Connection {
  readonly #transport: Transport
  readonly #link: Link
  readonly #temporaryDirectory: string
  readonly #streams = new Set<Disposable>()

  constructor(transport: Transport, link: Link, temporaryDirectory: string) {
    this.#transport = transport
    this.#link = link
    this.#temporaryDirectory = temporaryDirectory
  }

  get isReady(): boolean {
    return !this.#transport.closed.aborted && this.#link.isReady
  }

  async call<M extends MethodDefinition>(
    method: M,
    request: RequestInitOf<M>,
    timeoutMs: number,
  ): Promise<ResponseOf<M>> {
    this.#requireReady()
    try {
      // `atOnce` bypasses the transport's limit on calls in flight.
      return await this.#transport.call(method, request, { timeoutMs, triesMax: 1, atOnce: true, requireLeader: true })
    } catch (error) {
      const isUnsent = wasNeverProcessed(error) || error === this.#transport.closed.reason
      throw isUnsent ? new NotSent(errorMessage(error), { cause: error }) : error
    }
  }

  async openStream<M extends MethodDefinition>(method: M): Promise<Stream<M>> {
    this.#requireReady()
    const { stream: duplex } = await this.#transport.duplexStream(method, { requireLeader: true })
    // Save the error for `read` to throw. Without a listener, Node would raise it as an uncaught exception.
    let failure: unknown
    duplex.on('error', (error) => {
      failure = error
    })
    const responses: AsyncIterator<ResponseOf<M>> = duplex[Symbol.asyncIterator]()
    const stream: Stream<M> = {
      write: (request) => void duplex.write(request),
      async read() {
        const next = await responses.next().catch((error: unknown) => Promise.reject(callError(failure ?? error)))
        if (next.done === true) throw callError(failure ?? new RpcError(Code.Unavailable, 'the stream was closed'))
        return next.value
      },
      [Symbol.dispose]: () => {
        this.#streams.delete(stream)
        duplex.cancel()
      },
    }
    this.#streams.add(stream)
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

  close(): void {
    for (const stream of this.#streams) stream[Symbol.dispose]()
    this.#transport.close()
  }

  /** Keeps the transport from reconnecting silently, because the endpoint may now belong to another cluster. */
  #requireReady(): void {
    if (!this.isReady) throw new NotSent(`the connection to ${this.#link.endpoint} was lost`)
  }
}
