/** A fake member for proxy tests. It has one key space with history, exposes its open watches and can reject tokens. */
import type * as grpc from '@grpc/grpc-js'
import { FakeServer, type MethodHandler, unaryHandler } from '../../../test/support/fakes/server.ts'
import { KvService } from '../../generated/etcdserverpb/kv.ts'
import type { WatchRequest, WatchResponseInit } from '../../generated/etcdserverpb/watch.ts'
import { WatchService } from '../../generated/etcdserverpb/watch.ts'
import { RequestError } from '../../rules/errors.ts'

type WatchStream = grpc.ServerDuplexStream<WatchRequest, WatchResponseInit>

interface OpenWatch {
  readonly call: WatchStream
  readonly key: string
  readonly token: string
}

export class FakeMember implements AsyncDisposable {
  revision = 1
  /** A watch that starts below this revision is canceled. */
  compactRevision = 0
  /** Currently open watches. */
  readonly watches = new Set<OpenWatch>()
  /** If true, progress requests are ignored, as on a lagging member. */
  silent = false
  /** While this is an array, the first responses of new watches are queued here for the test to send later. */
  held: (() => void)[] | undefined
  /** Start revisions of all watches created so far. */
  readonly starts: number[] = []
  /** Tokens that are no longer valid. */
  readonly invalidTokens = new Set<string>()
  readonly #events: { readonly revision: number; readonly key: string }[] = []
  readonly #waiting = new Set<() => void>()
  #server: FakeServer | undefined

  static async start(...more: MethodHandler[]): Promise<FakeMember> {
    const member = new FakeMember()
    const watch: MethodHandler = {
      method: WatchService.methods.watch,
      stream: (call) => member.#onStream(call as unknown as WatchStream),
    }
    const range = unaryHandler(KvService.methods.range, (_request, metadata) => {
      member.#check(getToken(metadata))
      return { header: { revision: member.revision } }
    })
    member.#server = await FakeServer.start(watch, range, ...more)
    return member
  }

  get endpoint(): string {
    return this.#server?.endpoint ?? ''
  }

  /** Writes a key, which creates one revision and one event. */
  put(key: string): void {
    this.revision++
    this.#events.push({ revision: this.revision, key })
    for (const watch of this.watches) if (watch.key === key) this.#send(watch, this.revision)
  }

  /** Fails all watches, as a stopping member does. */
  breakWatches(): void {
    for (const { call } of this.watches) call.emit('error', toStatus(new RequestError('Stopped')))
  }

  /** Resolves once the condition holds. It is checked whenever a watch opens or closes. */
  async until(condition: () => boolean): Promise<void> {
    while (!condition()) await new Promise<void>((resolve) => this.#waiting.add(resolve))
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#server?.[Symbol.asyncDispose]()
  }

  #check(token: string): void {
    if (this.invalidTokens.has(token)) throw new RequestError('InvalidAuthToken')
  }

  #onStream(call: WatchStream): void {
    const token = getToken(call.metadata)
    let watch: OpenWatch | undefined
    const end = (): void => {
      if (watch !== undefined) this.watches.delete(watch)
      this.#changed()
    }
    call.on('cancelled', end)
    call.on('error', end)
    call.on('data', ({ requestUnion }: WatchRequest) => {
      if (requestUnion?.case === 'progressRequest' && !this.silent)
        call.write({ watchId: -1, header: { revision: this.revision } })
      if (requestUnion?.case !== 'createRequest') return
      const { key, startRevision } = requestUnion.value
      this.starts.push(startRevision)
      if (this.invalidTokens.has(token)) {
        call.emit('error', toStatus(new RequestError('InvalidAuthToken')))
        return
      }
      if (startRevision < this.compactRevision) {
        call.write({ header: { revision: this.revision }, created: true })
        call.write({ header: { revision: this.revision }, canceled: true, compactRevision: this.compactRevision })
        return
      }
      const opened = { call, key, token }
      watch = opened
      this.watches.add(opened)
      call.write({ header: { revision: this.revision }, created: true })
      const sendPast = (): void => this.#send(opened, startRevision)
      if (this.held === undefined) sendPast()
      else this.held.push(sendPast)
      this.#changed()
    })
  }

  #send({ call, key }: OpenWatch, from: number): void {
    const events = this.#events
      .filter((event) => event.key === key && event.revision >= from)
      .map(({ revision }) => ({ kv: { key, modRevision: revision } }))
    if (events.length > 0) call.write({ header: { revision: this.revision }, events })
  }

  #changed(): void {
    for (const wake of [...this.#waiting]) wake()
    this.#waiting.clear()
  }
}

function getToken(metadata: grpc.Metadata): string {
  return String(metadata.get('token')[0] ?? '')
}

function toStatus({ code, message }: RequestError): object {
  return { code, details: message }
}
