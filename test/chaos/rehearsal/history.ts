/** The events of the watched prefix as the store replays them. Live watchers and acknowledged writes must match. */
import assert from 'node:assert/strict'
import { crc32 } from 'node:zlib'
import type { Connect } from '../../support/client.ts'
import type { Journal } from '../../support/workloads/journal.ts'
import { Watcher, watchedPrefix } from '../watcher.ts'
import type { Site } from './site.ts'

/** Summarizes what a watcher has received. It mirrors `position` in test/bench/go/tenant. */
export interface WatchPosition {
  readonly revision: number
  readonly events: number
  readonly checksum: number
}

/** @param event `REVISION put KEY=VALUE` or `REVISION delete KEY` */
export function advance({ events, checksum }: WatchPosition, event: string): WatchPosition {
  return { revision: Number.parseInt(event, 10), events: events + 1, checksum: crc32(event, checksum) }
}

export class History {
  readonly #site: Site
  readonly #connect: Connect
  readonly #events = new Set<string>()
  /** The position of a correct watcher after each revision. */
  readonly #positions = new Map<number, WatchPosition>()
  #position: WatchPosition
  #reads = 0

  constructor(site: Site, connect: Connect, start: WatchPosition) {
    this.#site = site
    this.#connect = connect
    this.#position = start
  }

  /** Writes an event that watchers can wait for, and returns its revision. */
  mark(): Promise<number> {
    const { scope, admin } = this.#site
    return scope.until('a put succeeds', async () => (await admin.kv.put(`${watchedPrefix}mark`, '')).header.revision)
  }

  /** Reads the events since the previous call, each time from another member. */
  async extend(): Promise<void> {
    const reader = new Watcher(() => this.#site.cluster.endpoints, this.#reads++, this.#connect)
    reader.lastRevision = this.#position.revision
    reader.finishAt(await this.mark())
    await reader.follow()
    for (const event of reader.events) {
      this.#events.add(event)
      this.#position = advance(this.#position, event)
      this.#positions.set(this.#position.revision, this.#position)
    }
  }

  assertNoGap(watcher: string, position: WatchPosition): void {
    const expected = this.#positions.get(position.revision)
    const found = `${JSON.stringify(position)} instead of ${JSON.stringify(expected)}`
    const isEqual = position.events === expected?.events && position.checksum === expected.checksum
    assert.ok(isEqual, `the events of ${watcher} differ from the store's history: ${found}`)
  }

  assertNoneLost({ writes }: Journal): void {
    for (const [revision, changes] of writes) {
      if (revision > this.#position.revision) continue
      for (const change of changes) {
        assert.ok(this.#events.has(`${revision} ${change}`), `an acknowledged write is lost: ${revision} ${change}`)
      }
    }
  }
}
