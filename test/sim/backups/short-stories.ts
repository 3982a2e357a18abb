/**
 * Enumerates every short sequence of operator actions on one target, in which clocks are right and each cluster keeps two
 * snapshots. Production is lost after the last action.
 */
import { defined } from '../../../src/base/assert.ts'
import { listPredecessors } from '../../../src/operations/lineage/lineage.ts'
import { deriveOrigin, emptyOrigin, type HistoryEnd, unbounded } from '../../../src/state/cluster/origin.ts'
import { defaultRevisionBump } from '../../../src/state/mvcc/types/revision-bump.ts'
import { type Disk, identify, putNewKey, raise, type Snapshot, start, takeSnapshot } from './cluster.ts'

const actions = ['backup', 'foreign backup', 'recreation', 'failover', 'drill', 'restore in place'] as const
type Action = (typeof actions)[number]

export interface Ending {
  readonly story: string
  readonly target: readonly Snapshot[]
  /** Production's last backup. */
  readonly wanted: Snapshot
  /** True if production has saved all its retained backups after those of every other cluster. */
  readonly isSettled: boolean
}

const keep = 2
const hourMs = 3_600_000

class Site {
  #hour = 1
  #target: Snapshot[] = []
  #production = this.#boot({ record: emptyOrigin, revision: 1, compactRevision: 0, rows: [] })
  /** A drill, or the old site after a failover. */
  #foreign: Disk | undefined
  /** The controller's list of the clusters that it has stopped, which is lost with the namespace. */
  #stopped: HistoryEnd[] = []
  #wanted: Snapshot | undefined

  /** Returns false if the action is not possible. */
  perform(action: Action): boolean {
    this.#hour++
    if (action === 'backup') {
      this.#production = this.#save(this.#production)
      this.#wanted = this.#target.at(-1)
    } else if (action === 'foreign backup') {
      if (this.#foreign === undefined) return false
      this.#foreign = this.#save(this.#foreign)
    } else if (action === 'restore in place') {
      this.#stopped.unshift({ id: identify(this.#production).clusterId, revision: unbounded, timeMs: unbounded })
      this.#wanted = this.#target.find(({ disk }) => disk.life === this.#wanted?.disk.life)
      this.#production = this.#restore(this.#stopped)
    } else if (action === 'drill') this.#foreign = this.#restore(listPredecessors(this.#target))
    else {
      if (action === 'failover') this.#foreign = this.#production
      this.#stopped = []
      this.#production = this.#restore(listPredecessors(this.#target))
    }
    return true
  }

  /** Returns undefined if no rule could find production: it has no backup, or has missed a whole retention period. */
  end(story: string): Ending | undefined {
    const own = this.#target.slice(-keep).filter(({ disk }) => disk.life === this.#production.life)
    const wanted = own.at(-1)
    return wanted && { story, target: this.#target, wanted, isSettled: own.length === keep }
  }

  #save(before: Disk): Disk {
    const disk = putNewKey(before, this.#hour)
    this.#target.push(takeSnapshot(disk, `hour ${this.#hour}`, this.#hour * hourMs))
    const expired = this.#target.filter((each) => each.disk.life === disk.life).slice(0, -keep)
    this.#target = this.#target.filter((each) => !expired.includes(each))
    return disk
  }

  #restore(predecessors: readonly HistoryEnd[]): Disk {
    const { disk, origin, revision } = defined(this.#wanted, 'production has a backup')
    const highest = Math.max(...this.#target.map((each) => each.revision))
    const record = deriveOrigin('restored', { origin, fallbackId: undefined, revision, predecessors })
    return this.#boot({ ...raise(disk, highest + defaultRevisionBump), record })
  }

  #boot(data: Omit<Disk, 'life' | 'log' | 'memberId'>): Disk {
    const life = this.#hour
    return start({ ...data, life, log: [life], memberId: BigInt(life) }, life, life * hourMs)
  }
}

export function* enumerateEndings(actionsMax: number, story: readonly Action[] = []): Generator<Ending> {
  const site = new Site()
  for (let i = 0; i < keep; i++) site.perform('backup')
  if (!story.every((action) => site.perform(action))) return
  const ending = site.end(story.join(', '))
  if (ending !== undefined) yield ending
  if (story.length < actionsMax) for (const action of actions) yield* enumerateEndings(actionsMax, [...story, action])
}
