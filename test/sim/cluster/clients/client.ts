/** A simulated client. It can reach every member, even a partitioned one, and picks a member for each call. */
import { AuthService } from '../../../../src/generated/etcdserverpb/auth.ts'
import { ClusterService } from '../../../../src/generated/etcdserverpb/cluster.ts'
import { KvService } from '../../../../src/generated/etcdserverpb/kv.ts'
import { LeaseService } from '../../../../src/generated/etcdserverpb/lease.ts'
import { MaintenanceService } from '../../../../src/generated/etcdserverpb/maintenance.ts'
import type { MethodDefinition, RequestInitOf, ResponseOf } from '../../../../src/generated/runtime/service.ts'
import type { Random } from '../../../support/random.ts'
import type { Machine } from '../machine.ts'
import { brief } from '../run-log.ts'
import type { World } from '../world.ts'
import { type Caller, SimulatedCall } from './simulated-call.ts'

export const auth = AuthService.methods
export const cluster = ClusterService.methods
export const kv = KvService.methods
export const lease = LeaseService.methods
export const maintenance = MaintenanceService.methods

export const allKeys = { key: '\0', rangeEnd: '\0' }

const linearizable: ReadonlySet<MethodDefinition> = new Set([kv.put, kv.range, kv.txn, kv.deleteRange])

/** An error from the member, a broken connection or a timeout. The call may have taken effect. */
export class CallFailed extends Error {}

export interface CallOptions extends Pick<Caller, 'requireLeader' | 'isGoClient'> {
  readonly at?: Machine
  readonly token?: string
  /** Relative to the start of the call. */
  readonly deadlineMs?: number
  /** Supplies further requests while the stream is open. */
  readonly next?: () => unknown
}

/** Returns the result of `work`, or the `CallFailed` that it threw. */
export function catchCallFailed<T>(work: Promise<T>): Promise<T | CallFailed> {
  return work.catch((error: unknown) => (error instanceof CallFailed ? error : Promise.reject(error)))
}

export class Client {
  readonly world: World
  readonly name: string
  readonly random: Random

  constructor(world: World, name: string, random = world.newRandom()) {
    this.world = world
    this.name = name
    this.random = random
  }

  /** Repeats `work` for the duration of the run, ignoring failed calls. */
  async repeat(work: () => Promise<unknown>, thinkMs = this.world.profile.thinkMs): Promise<void> {
    while (this.world.busy) {
      await catchCallFailed(work())
      await this.pause(2 * thinkMs)
    }
  }

  pause(upToMs: number): Promise<void> {
    return this.world.outside.sleep(this.random.below(upToMs))
  }

  /**
   * Returns the first response.
   * @throws CallFailed
   */
  async call<M extends MethodDefinition>(
    method: M,
    request: RequestInitOf<M>,
    options: CallOptions = {},
  ): Promise<ResponseOf<M>> {
    const floor = this.world.revision
    let first: ResponseOf<M> | undefined
    await this.stream(method, request, options, (response) => {
      first = response
      return 'enough'
    })
    if (first === undefined) throw new CallFailed('no response')
    this.world.runLog.count(method.name)
    const { serializable } = request as { readonly serializable?: boolean }
    if (linearizable.has(method) && !serializable)
      this.#checkRevision(method, first as ResponseOf<typeof kv.put>, floor)
    return first
  }

  /**
   * Resolves when the member finishes the call or `take` returns 'enough'.
   * @throws CallFailed
   */
  async stream<M extends MethodDefinition>(
    method: M,
    request: RequestInitOf<M>,
    { at = this.#pickMember(), token, deadlineMs = 3_000, next, ...metadata }: CallOptions,
    take: (response: ResponseOf<M>) => 'more' | 'enough',
  ): Promise<void> {
    const { runLog, outside } = this.world
    const server = at.process
    runLog.count('requests')
    runLog.trace(() => `${this.name} asks ${at.name}: ${method.name} ${brief(request)}`)
    if (server === undefined) throw new CallFailed('connection refused')
    const error = await new Promise<string | undefined>((resolve) => {
      let open = true
      const onEnd = (how: string | undefined): void => {
        open = false
        timer.cancel()
        if (!exchange.ended) exchange.cancel()
        resolve(how)
      }
      const onMessage = (response: unknown): void => {
        if (!open) return
        runLog.trace(() => `${this.name} hears from ${at.name}: ${brief(response)}`)
        if (take(response as ResponseOf<M>) === 'enough') onEnd(undefined)
      }
      const timer = outside.after(deadlineMs, () => onEnd('deadline exceeded'))
      const caller = { ...metadata, method, token, timeoutMs: deadlineMs, onMessage, onEnd }
      const exchange = new SimulatedCall(this.world, server, caller)
      exchange.begin(request)
      const sendNext = (): void => {
        if (!open) return
        const further = next?.()
        runLog.trace(() => `${this.name} tells ${at.name}: ${brief(further)}`)
        exchange.request(further)
        outside.after(this.random.below(this.random.pick([2, 1_500])), sendNext)
      }
      if (next !== undefined) sendNext()
    })
    if (error === undefined) return
    runLog.trace(() => `${this.name} hears from ${at.name}: ${error}`)
    throw new CallFailed(error)
  }

  #pickMember(): Machine {
    const serving = this.world.machines.filter(({ process }) => process?.methods !== undefined)
    return this.random.pick(serving.length > 0 ? serving : this.world.machines)
  }

  #checkRevision({ name }: MethodDefinition, { header }: ResponseOf<typeof kv.put>, floor: number): void {
    const revision = header?.revision ?? 0
    this.world.revision = Math.max(this.world.revision, revision)
    if (revision >= floor) return
    const detail = `${this.name}: a ${name} is answered at revision ${revision}; ${floor} was known before it was asked`
    this.world.runLog.fail('the revision never goes back', detail)
  }
}
