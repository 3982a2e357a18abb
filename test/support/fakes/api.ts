/**
 * Fakes for testing the services, their hosts and the HTTP layer: a backend that responds immediately, manual timers,
 * and calls that record their outcome. The `.fixture` suffix keeps this file out of the build.
 */

import type {
  ClusterPort,
  CommandRequest,
  KeysPort,
  LeasesPort,
  MaintenancePort,
  MemberPort,
} from '../../../src/protocols/api/calls/member-port.ts'
import { MemberResources } from '../../../src/protocols/api/calls/member-resources.ts'
import {
  type BidiStream,
  type Log,
  type Observer,
  type RequestListener,
  type Timer,
  type Timers,
  toFailure,
  type UnaryCall,
} from '../../../src/protocols/api/calls/service.ts'
import { RequestError } from '../../../src/rules/errors.ts'
import { withDeadline } from '../deadline.ts'

export type FakeMemberPort = MemberPort & {
  /** The proposed commands, in order. */
  readonly proposed: CommandRequest[]
  /** The number of linearizable reads. */
  linearized: number
}

/** Replacement methods for the member port or its sub-ports, by name. */
export type Overrides = Partial<MemberPort & KeysPort & LeasesPort & ClusterPort & MaintenancePort>

/** A backend with an empty store at revision 7 and one member; `overrides` replaces parts of it. */
export function fakeMemberPort(overrides: Overrides = {}): FakeMemberPort {
  const answers: Record<string, unknown> = {
    put: { revision: 8, prevKv: undefined },
    deleteRange: { revision: 8, deleted: 0, prevKvs: [] },
    txn: { revision: 8, succeeded: true, responses: [] },
    compaction: { revision: 7, finished: Promise.resolve() },
    leaseGrant: { id: 5n, ttlSeconds: 60, revision: 7 },
    leaseRevoke: { revision: 7 },
    alarm: { alarms: [], revision: 7 },
    authEnable: { revision: 7 },
    authUserAdd: { revision: 7 },
    authUserDelete: { revision: 7 },
  }
  const emptyRange = { revision: 7, kvs: [], more: false, count: 0 }
  const fake: FakeMemberPort = {
    proposed: [],
    linearized: 0,
    clusterId: 0xcn,
    memberId: 0xan,
    raftTerm: 3,
    revision: 7,
    isLearner: false,
    resources: new MemberResources(setImmediate),
    limits: {
      maxRequestBytes: 1_572_864,
      maxTxnOps: 128,
      minLeaseTtlSeconds: 2,
      requestTimeoutMs: 7_000,
      electionTimeoutMs: 1_000,
      watchProgressNotifyMs: 600_000,
    },
    isReadOnly: () => false,
    hasLeader: () => true,
    leaderlessMs: () => Number.POSITIVE_INFINITY,
    checkQuota: () => undefined,
    checkAlarms: () => undefined,
    propose: (request, _call, done) => {
      const command: CommandRequest = request
      fake.proposed.push(command)
      queueMicrotask(() => done(undefined, answers[command.case] as never))
    },
    linearizeWithWriteErrors: (call, done) => fake.linearize(call, done),
    linearize: (_call, done) => {
      fake.linearized++
      queueMicrotask(() => done(undefined, undefined))
    },
    auth: {
      enabled: false,
      findUser: () => undefined,
      authorize: () => undefined,
      identify: () => undefined,
      findIdentity: () => undefined,
      recheck: () => undefined,
      verifyPassword: async () => undefined,
      authenticate: async () => {
        throw new RequestError('AuthNotEnabled')
      },
      hashPassword: async () => 'aGFzaA==',
      status: () => ({ enabled: false, revision: 1 }),
      users: () => [],
      roles: () => [],
      rolesOf: () => [],
      permissionsOf: () => [],
    },
    findRevertHazard: async () => undefined,
    mayRetryQueueCleanup: () => true,
    clusterVersion: () => '3.7.0',
    keys: {
      range: () => emptyRange,
      readTxn: () => ({ revision: 7, succeeded: true, responses: [] }),
      rangeStream: async function* () {
        yield emptyRange
      },
      openKeyspaceReader: () => {
        throw new Error('this test has no store')
      },
      openWatch: () => {
        throw new Error('this test has no watches')
      },
      ...overrides,
    },
    leases: {
      newId: () => 0x11n,
      renew: async () => ({ ttlSeconds: 60 }),
      timeToLive: async () => undefined,
      ids: async () => [],
      ...overrides,
    },
    cluster: {
      members: () => [],
      addMember: async (peerUrls, isLearner) => {
        const member = { id: 2n, name: '', peerUrls, clientUrls: [], isLearner }
        return { member, members: [member] }
      },
      removeMember: async () => [],
      updateMember: async () => [],
      promoteMember: async () => [],
      ...overrides,
    },
    quotas: {
      set: async ({ prefix, limits }) => ({
        revision: 7,
        quota: { prefix, limits, usedBytes: 0, usedKeys: 0 },
        previousLimits: undefined,
      }),
      remove: async () => ({ revision: 7 }),
      list: () => [],
    },
    maintenance: {
      alarms: () => [],
      status: () => ({
        version: '3.7.1',
        storageVersion: '3.7.0',
        earlyCommit: true,
        dbSize: 4096,
        dbSizeInUse: 2048,
        dbSizeQuota: 2 ** 31,
        leader: 0xan,
        raftIndex: 9,
        raftTerm: 3,
        raftAppliedIndex: 9,
        isLearner: false,
        errors: [],
        downgrade: { enabled: false, targetVersion: '' },
      }),
      hash: async () => 1,
      hashKv: async () => ({ hash: 1, compactRevision: -1, hashRevision: 7, revision: 7 }),
      defragment: async () => undefined,
      snapshot: async () => ({ bytes: 0, version: '3.7.0', chunks: noChunks() }),
      moveLeader: async () => undefined,
      downgrade: async () => '3.7',
      ...overrides,
    },
    ...overrides,
  }
  return fake
}

async function* noChunks(): AsyncGenerator<Buffer> {}

/** Timers that advance only through `pass`. */
export class FakeTimers implements Timers {
  #nowMs = 0
  readonly #waiting = new Set<{ readonly atMs: number; readonly callback: () => void }>()

  get waiting(): number {
    return this.#waiting.size
  }

  nowMs(): number {
    return this.#nowMs
  }

  after(delayMs: number, callback: () => void): Timer {
    const entry = { atMs: this.#nowMs + delayMs, callback }
    this.#waiting.add(entry)
    return { cancel: () => this.#waiting.delete(entry) }
  }

  random(): number {
    return 0.5
  }

  pass(ms: number): void {
    const untilMs = this.#nowMs + ms
    for (;;) {
      const next = [...this.#waiting].filter(({ atMs }) => atMs <= untilMs).toSorted((a, b) => a.atMs - b.atMs)[0]
      if (next === undefined) break
      this.#waiting.delete(next)
      this.#nowMs = next.atMs
      next.callback()
    }
    this.#nowMs = untilMs
  }
}

export const silentLog: Log = { info: () => undefined, warn: () => undefined, error: () => undefined }

export const noopObserver: Observer = {
  onClientRequest: () => undefined,
  onStarted: () => undefined,
  onHandled: () => undefined,
  onMessage: () => undefined,
}

class FakeContext {
  readonly deadlineMs: number | undefined = undefined
  readonly commonName: string | undefined = undefined

  metadataBytes(): undefined {}

  setResponseMetadata(): void {}
  canceled = false
  readonly #metadata: Readonly<Record<string, string>>

  constructor(metadata: Readonly<Record<string, string>> = {}) {
    this.#metadata = metadata
  }

  metadata(name: string): string | undefined {
    return this.#metadata[name]
  }
}

/** A unary call that records its outcome. */
export class FakeCall extends FakeContext implements UnaryCall<unknown> {
  response: unknown
  failure: { readonly code: number; readonly message: string } | undefined
  #onAnswer: (() => void) | undefined
  readonly #answered = new Promise<void>((resolve) => {
    this.#onAnswer = resolve
  })

  /** Resolves when the call completes. */
  get answered(): Promise<void> {
    return withDeadline('the call completes', this.#answered)
  }

  onCancel(): void {}

  reply(response: unknown): void {
    this.response = response
    this.#onAnswer?.()
  }

  fail(error: unknown): void {
    this.failure = toFailure(error, silentLog)
    this.#onAnswer?.()
  }
}

/** A stream that records what is written. After `roomFor` messages it applies backpressure until `drain`. */
export class FakeStream<Request, Response> extends FakeContext implements BidiStream<Request, Response> {
  readonly written: Response[] = []
  failure: { readonly code: number; readonly message: string } | undefined
  ended = false
  paused = false
  roomFor = Number.POSITIVE_INFINITY
  listener: RequestListener<Request> | undefined
  #onDrain: (() => void) | undefined
  readonly #onEnd: (() => void)[] = []
  readonly #arrived: Request[] = []

  write(response: Response): boolean {
    if (this.ended) return true
    this.written.push(response)
    return this.written.length < this.roomFor
  }

  onDrain(listener: () => void): void {
    this.#onDrain = listener
  }

  drain(roomFor = Number.POSITIVE_INFINITY): void {
    this.roomFor = roomFor
    this.#onDrain?.()
  }

  end(error?: unknown): void {
    if (this.ended) return
    this.ended = true
    if (error !== undefined) this.failure = toFailure(error, silentLog)
    for (const listener of this.#onEnd.splice(0)) listener()
  }

  /** Simulates cancellation by the client. */
  cancel(): void {
    this.canceled = true
    this.ended = true
    for (const listener of this.#onEnd.splice(0)) listener()
  }

  onEnd(listener: () => void): void {
    if (this.ended) listener()
    else this.#onEnd.push(listener)
  }

  /** Resolves when the stream closes. */
  get over(): Promise<void> {
    return withDeadline('the stream closes', new Promise<void>((resolve) => this.onEnd(resolve)))
  }

  listen(listener: RequestListener<Request>): void {
    this.listener = listener
  }

  /**
   * As in the real transports, messages that arrive while the stream is paused are delivered synchronously on resume.
   */
  send(request: Request): void {
    this.#arrived.push(request)
    this.#deliver()
  }

  #deliver(): void {
    while (!this.paused) {
      const request = this.#arrived.shift()
      if (request === undefined) return
      this.listener?.onMessage(request)
    }
  }

  pause(): void {
    this.paused = true
  }

  resume(): void {
    this.paused = false
    this.#deliver()
  }
}
