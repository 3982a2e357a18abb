import { openEnd } from '../../../base/bytes.ts'
import type { Call, KeysPort } from '../../../protocols/api/calls/member-port.ts'
import { HistoryHoldsMemory } from '../../../resources/memory-shortage.ts'
import type { Resources } from '../../../resources/resources.ts'
import { RequestError } from '../../../rules/errors.ts'
import { KeyspaceReader } from '../../../state/mvcc/explore/keyspace-reader.ts'
import type {
  RangeRequest,
  RangeResult,
  ReadControl,
  RequestOp,
  TxnRequest,
  TxnResult,
} from '../../../state/mvcc/types/requests.ts'
import type { WatchSink, WatchStream } from '../../../state/mvcc/watch/watch-stream.ts'
import type { MemberParts } from '../member-parts.ts'
import type { MemoryGuard } from '../space/memory-guard.ts'
import type { MemoryWaits } from '../space/memory-waits.ts'
import { type HeapEstimate, rangeHeapBytes, txnHeapBytes } from '../state/request-memory.ts'
import type { RequestSpans } from '../state/request-spans.ts'
import type { StateMachine } from '../state/state-machine.ts'
import type { Access } from './access.ts'

export class KeyReads implements KeysPort {
  readonly #machine: StateMachine
  readonly #auth: Access
  readonly #requestSpans: RequestSpans
  readonly #memory: MemoryGuard
  readonly #memoryWaits: Pick<MemoryWaits, 'retry'>
  readonly #chunkBytes: number
  readonly #resources: Resources

  constructor(
    { machine, config, resources }: Pick<MemberParts, 'machine' | 'config' | 'resources'>,
    auth: Access,
    requestSpans: RequestSpans,
    {
      memory,
      fit,
    }: { readonly memory: MemoryGuard; readonly fit: { readonly memoryWaits: Pick<MemoryWaits, 'retry'> } },
  ) {
    this.#memoryWaits = fit.memoryWaits
    this.#memory = memory
    this.#machine = machine
    this.#auth = auth
    this.#requestSpans = requestSpans
    this.#chunkBytes = config.maxRequestBytes
    this.#resources = resources
  }

  range(request: RangeRequest, call: Call | undefined, control?: ReadControl): RangeResult | Promise<RangeResult> {
    if (call?.span === undefined && request.rangeEnd === '') return this.#range(request, call, control)
    const read = () =>
      this.#withMemoryWait({ case: 'requestRange', value: request }, call, control, () =>
        this.#range(request, call, control),
      )
    return call?.span === undefined ? read() : this.#requestSpans.range(call.span, request, read)
  }

  #range(
    request: RangeRequest,
    call: Call | undefined,
    control: ReadControl | undefined,
  ): RangeResult | Promise<RangeResult> {
    const { auth, store } = this.#machine
    if (!auth.enabled || call === undefined) return store.range(this.#checkMemory(request, rangeHeapBytes), control)
    const read = () => store.range(this.#checkMemory(request, rangeHeapBytes), control)
    return this.#auth.range<RangeResult>(call, request, read, ({ deferred }) => deferred?.close())
  }

  readTxn(request: TxnRequest, call: Call, control?: ReadControl): TxnResult | Promise<TxnResult> {
    const read = () =>
      this.#withMemoryWait({ case: 'requestTxn', value: request }, call, control, () =>
        this.#readTxn(request, call, control),
      )
    return call.span === undefined ? read() : this.#requestSpans.txn(call.span, request, read)
  }

  #readTxn(request: TxnRequest, call: Call, control: ReadControl | undefined): TxnResult | Promise<TxnResult> {
    const { auth, store } = this.#machine
    if (!auth.enabled) return store.readTxn(this.#checkMemory(request, txnHeapBytes), control)
    const read = () => store.readTxn(this.#checkMemory(request, txnHeapBytes), control)
    return this.#auth.readTxn<TxnResult>(call, request, read, ({ deferred }) => deferred?.close())
  }

  /** Repeats a read that lacked memory, if a compaction frees that memory. `read` checks the permission first. */
  #withMemoryWait<Result>(
    request: RequestOp['request'],
    call: Call | undefined,
    control: ReadControl | undefined,
    read: () => Result | Promise<Result>,
  ): Result | Promise<Result> {
    const repeat = (error: unknown): Promise<Result> => {
      if (!(error instanceof HistoryHoldsMemory) || call === undefined) throw error
      return this.#memoryWaits.retry(error, { op: { request }, call, isSentWhole: control?.mayDefer !== true }, read)
    }
    try {
      const result = read()
      return result instanceof Promise ? result.catch(repeat) : result
    } catch (error) {
      return repeat(error)
    }
  }

  /** @throws RequestError if the request needs more memory than is available */
  #checkMemory<Request>(request: Request, heapBytes: HeapEstimate<Request>): Request {
    const tooLarge = this.#memory.check(request, heapBytes)
    if (tooLarge !== undefined) throw tooLarge
    return request
  }

  rangeStream(request: RangeRequest, control?: ReadControl): AsyncIterable<RangeResult> {
    return this.#machine.store.rangeStream(request, { targetBytes: this.#chunkBytes, control })
  }

  openKeyspaceReader(call: Call, throwIfCancelled: () => void): KeyspaceReader {
    const { auth, store } = this.#machine
    const { enabled, revision } = auth
    const check = (): void => {
      throwIfCancelled()
      // Permissions may have been revoked since the scan started.
      if (auth.enabled && (!enabled || auth.revision !== revision)) throw new RequestError('AuthOldRevision')
    }
    const { scheduler, clients } = this.#resources
    const client = clients.identify(call)
    const reader = new KeyspaceReader(store.state, this.#auth.readable(call), check, () => scheduler.turn(client))
    reader.onScanned = (keys, { from, to = openEnd }) =>
      this.#resources.onScanned?.(client, keys, { key: from, rangeEnd: to }, call.span)
    return reader
  }

  openWatch(sink: WatchSink): WatchStream {
    return this.#machine.hub.open(sink)
  }
}
