/** Watches all keys, so it must see every revision. Resumes on another member whenever its stream closes. */
import { type WatchResponse, WatchService } from '../../../../src/generated/etcdserverpb/watch.ts'
import type { World } from '../world.ts'
import { allKeys, Client, catchCallFailed } from './client.ts'

export class Watcher {
  /** All events up to this revision have been seen. */
  revision: number
  readonly #client: Client
  readonly #rewinds: boolean
  #stopped = false

  /** @param rewinds if true, it sometimes resumes from an earlier revision than necessary */
  constructor(world: World, { rewinds }: { readonly rewinds: boolean }) {
    this.#client = new Client(world, rewinds ? 'rewinding watcher' : 'watcher')
    this.#rewinds = rewinds
    this.revision = world.revision
  }

  async follow(): Promise<void> {
    const client = this.#client
    while (!this.#stopped) {
      if (this.#rewinds && client.world.busy)
        this.revision = Math.max(client.world.firstRevision, this.revision - client.random.below(20))
      if (client.world.replicas.skippedTo.has(this.revision + 1)) this.revision++
      const value = { ...allKeys, startRevision: this.revision + 1, progressNotify: true, prevKv: this.#rewinds }
      const request = { requestUnion: { case: 'createRequest', value } } as const
      const deadlineMs = client.random.between(500, 5_000)
      await catchCallFailed(
        client.stream(WatchService.methods.watch, request, { deadlineMs }, (answer) => this.#take(answer)),
      )
      await client.pause(300)
    }
  }

  stop(): void {
    this.#stopped = true
  }

  #take({ header, created, canceled, compactRevision, events }: WatchResponse): 'more' | 'enough' {
    if (compactRevision > 0) this.#onCompacted(compactRevision)
    if (canceled) return 'enough'
    if (!created && events.length === 0 && (header?.revision ?? 0) > this.revision) {
      this.#fail(`is told that it has seen all up to ${header?.revision}`)
    }
    for (const revision of new Set(events.map(({ kv }) => kv?.modRevision ?? 0))) {
      if (revision !== this.revision + 1) this.#fail(`gets revision ${revision}`)
      this.revision = revision
      this.#client.world.history.onEvents(
        revision,
        events.filter(({ kv }) => kv?.modRevision === revision),
      )
    }
    return 'more'
  }

  #onCompacted(compactRevision: number): void {
    if (compactRevision <= this.revision + 1) this.#fail(`is canceled for a compaction at ${compactRevision}`)
    this.revision = compactRevision - 1
  }

  #fail(what: string): void {
    const { world, name } = this.#client
    world.runLog.fail('watches are whole and in order', `the ${name}, at revision ${this.revision}, ${what}`)
  }
}
