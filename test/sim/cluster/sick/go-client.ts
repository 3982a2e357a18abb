import { WatchService } from '../../../../src/generated/etcdserverpb/watch.ts'
import { type Code, errorTable } from '../../../../src/rules/errors.ts'
import { CallFailed, type CallOptions, Client, catchCallFailed, lease } from '../clients/client.ts'
import type { Machine } from '../machine.ts'
import type { World } from '../world.ts'

const codes = new Map<string, Code>(Object.values(errorTable).map(({ text, code }) => [text, code]))
const timeoutMs = 10_000
const foreverMs = 600_000

/** The retry rules and the round robin of etcd's Go client. */
export class GoClient extends Client {
  readonly #endpoints: readonly Machine[]
  #picks = 0

  /** The first call goes to the first endpoint. */
  constructor(world: World, endpoints: readonly Machine[]) {
    super(world, `the client of ${endpoints.map(({ name }) => name)}`)
    this.#endpoints = endpoints
  }

  /** @throws CallFailed */
  async retry(kind: 'read' | 'write', send: (options: CallOptions) => Promise<unknown>): Promise<void> {
    const { outside } = this.world
    const untilMs = this.world.nowMs + timeoutMs
    for (let attempt = 1; ; attempt++) {
      const result = await catchCallFailed(send(this.#pick(untilMs - this.world.nowMs)))
      if (!(result instanceof CallFailed)) return
      const { code, text } = errorTable.Overloaded
      const isSafe = kind === 'read' ? codes.get(result.message) === code : result.message === text
      if (attempt % ((this.#endpoints.length >> 1) + 1) === 0) await outside.sleep(25)
      if (!isSafe || attempt === 100 || this.world.nowMs >= untilMs) throw result
    }
  }

  /** Appends the revision of each event. After `NoLeader` it watches again, as kube-apiserver does. */
  async watch(revisions: number[], requireLeader: boolean, onEnd: (error: string) => void): Promise<never> {
    for (;;) {
      const value = { key: '\0', rangeEnd: '\0', startRevision: (revisions.at(-1) ?? 1) + 1 }
      const request = { requestUnion: { case: 'createRequest', value } } as const
      const options = { ...this.#pick(foreverMs), requireLeader }
      const watching = this.stream(WatchService.methods.watch, request, options, ({ events }) => {
        revisions.push(...events.map(({ kv }) => kv?.modRevision ?? 0))
        return 'more'
      })
      onEnd(String(await catchCallFailed(watching)))
      await this.world.outside.sleep(100)
    }
  }

  async keepAlive(id: bigint): Promise<never> {
    for (;;) {
      const options = { ...this.#pick(foreverMs), requireLeader: true, next: () => ({ id }) }
      await catchCallFailed(this.stream(lease.leaseKeepAlive, { id }, options, () => 'more'))
      await this.world.outside.sleep(500)
    }
  }

  #pick(deadlineMs: number): CallOptions {
    return { at: this.#endpoints[this.#picks++ % this.#endpoints.length] as Machine, deadlineMs, isGoClient: true }
  }
}
