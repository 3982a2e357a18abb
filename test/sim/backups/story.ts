/**
 * Draws the life story of one backup target, and checks each decision against the true history.
 *
 * A story starts on release 0.5 or with recorded origins. It leaves out the two cases that no record can decide: production is
 * lost before its first backup after a copy was made, and a restore that cannot see the target meets a wrong clock.
 * A seed beyond the first 2,000 may find a third: a wrong clock hides an overlap, and contradicts no recorded time.
 */
import { defined } from '../../../src/base/assert.ts'
import { listPredecessors } from '../../../src/operations/lineage/lineage.ts'
import type { BranchOwner, Writer } from '../../../src/operations/lineage/records.ts'
import {
  adoptedOrigin,
  deriveOrigin,
  emptyOrigin,
  type HistoryEnd,
  promoteOrigin,
  unbounded,
} from '../../../src/state/cluster/origin.ts'
import { defaultRevisionBump as bump } from '../../../src/state/mvcc/types/revision-bump.ts'
import { Random } from '../../support/random.ts'
import {
  continues,
  type Disk,
  identify,
  putNewKey,
  raise,
  type Snapshot,
  start,
  takeSnapshot,
  turnOver,
} from './cluster.ts'

/** The decisions under test. */
export interface Logic {
  mayDelete(newer: Snapshot, older: Snapshot): Promise<boolean>
  /** Returns undefined for a refusal. */
  chooseLatest(target: readonly Snapshot[], nowMs: number): string | undefined
  /** The archivers of all owners are silent. */
  place<W extends BranchOwner>(cluster: Writer, owners: readonly W[]): W | 'new branch' | 'rejected'
}

export const rules = {
  wrongBackup: '1: latest restores the last backup of production, or refuses',
  needlessRefusal: '1: latest refuses only in doubt',
  displaced: '2: no running cluster loses its branch',
  notArchived: '2: a restored cluster gets an archive',
  notPruned: '3: a cluster prunes its own backups',
  wrongDeletion: "3: no other history's backup is deleted",
  oldNotPruned: '4: an upgraded cluster prunes its earlier backups',
} as const

interface Cluster {
  disk: Disk
  skewMs: number
}

const hourMs = 3_600_000
const steps = 25

export class Story {
  /** For each broken rule, the events up to its first violation. */
  readonly violations = new Map<string, string>()
  readonly events: string[] = []
  readonly #random: Random
  readonly #logic: Logic
  readonly #keep: number
  readonly #hasWrongClocks: boolean
  readonly #owners: (BranchOwner & { readonly cluster: Cluster })[] = []
  #isRecording: boolean
  #nowMs = 1000 * hourMs
  #serial = 0
  #target: Snapshot[] = []
  #production: Cluster
  #copy: Cluster | undefined
  #diskImage: Disk | undefined
  #wanted: Snapshot | undefined
  /** True while the target may hold something that the records cannot explain. */
  #isInDoubt = false

  constructor(seed: number, logic: Logic) {
    this.#random = new Random(seed)
    this.#logic = logic
    this.#keep = this.#random.between(2, 4)
    this.#isRecording = this.#random.chance(0.7)
    this.#hasWrongClocks = this.#isRecording && this.#random.chance(0.4)
    this.#production = this.#installEmpty()
  }

  async run(): Promise<void> {
    const always = this.#eventsOfAnyRelease()
    const recorded = { ...always, ...this.#eventsWithRecords() }
    for (let step = 0; step < steps; step++) {
      this.#wanted = await this.#backUp(this.#production)
      if (this.#copy !== undefined && this.#random.chance(0.5)) await this.#backUp(this.#copy)
      this.#checkLatest()
      const [name, act] = this.#random.pick(Object.entries(this.#isRecording ? recorded : always))
      this.events.push(name)
      this.#nowMs += hourMs
      await act()
    }
  }

  #eventsOfAnyRelease(): Record<string, () => unknown> {
    return {
      'quiet day': () => {},
      'upgrade or restart': () => {
        this.#isRecording = true
        this.#start(this.#production)
      },
      'all keys turn over': () => {
        this.#production.disk = turnOver(this.#production.disk, ++this.#serial)
      },
      drill: async () => {
        this.#isInDoubt ||= this.#hasWrongClocks || !this.#isRecording
        await this.#backUp(this.#restore(this.#last, this.#random.chance(0.5) ? listPredecessors(this.#target) : []))
      },
      'recreated namespace': () => {
        this.#production = this.#restore(this.#pickOwn(), listPredecessors(this.#target))
        // Cold files of 0.5 cannot be described, so the restore explains nothing about them.
        if (this.#isRecording) this.#isInDoubt = this.#copy !== undefined || this.#target.some(isOpaque)
      },
      'empty reinstall': () => {
        this.#production = this.#installEmpty()
        this.#isInDoubt = true
      },
      'cold storage': () => {
        for (const each of this.#target.slice(0, -2)) each.isCold = true
      },
    }
  }

  #eventsWithRecords(): Record<string, () => unknown> {
    return {
      'copy starts or ends': () => {
        this.#copy = this.#copy === undefined ? this.#restore(this.#last, listPredecessors(this.#target)) : undefined
        this.#isInDoubt = true
      },
      'restore in place': () => {
        this.#production = this.#restoreInPlace()
        this.#isInDoubt ||= this.#hasWrongClocks
      },
      'restore in place in a copied namespace': () => {
        if (this.#hasWrongClocks) return
        this.#copy = this.#restoreInPlace()
        this.#isInDoubt = true
      },
      'offline restore': () => {
        if (this.#hasWrongClocks) return
        const source = this.#pickOwn()
        this.#isInDoubt ||= source !== this.#last
        this.#production = this.#restore(source, [])
      },
      'quorum recovery': () => {
        const { disk } = this.#pickOwn()
        const { record: origin, revision } = disk
        const id = origin.id || identify(disk).clusterId
        const predecessors = [{ id, revision: revision + bump - 1, timeMs: unbounded }]
        const record = deriveOrigin('forced', { origin, fallbackId: id, revision, predecessors })
        this.#production = {
          ...this.#production,
          disk: { ...raise(disk, revision + bump), life: ++this.#serial, record },
        }
        this.#isInDoubt ||= this.#hasWrongClocks
        this.#start(this.#production)
      },
      promotion: () => {
        const { disk } = this.#production
        const { origin, revision, clusterId: id } = identify(disk)
        const replica = this.#install({
          ...disk,
          record: deriveOrigin('replica', { origin, fallbackId: id, revision }),
        })
        const record = promoteOrigin(replica.disk.record, { id, revision, timeMs: unbounded }, this.#nowMs)
        this.#production = { ...replica, disk: { ...replica.disk, record } }
        this.#isInDoubt ||= this.#hasWrongClocks
      },
      'disk image or rollback': () => {
        if (this.#diskImage?.life !== this.#production.disk.life) this.#diskImage = this.#production.disk
        else {
          this.#production.disk = this.#diskImage
          this.#start(this.#production)
          this.#isInDoubt = true
        }
      },
      'clock step': () => {
        this.#production.skewMs = this.#drawSkew()
      },
    }
  }

  get #last(): Snapshot {
    return defined(this.#wanted, 'production has a backup')
  }

  #pickOwn(): Snapshot {
    return this.#random.pick(this.#target.filter(({ disk }) => continues(this.#production.disk, disk)))
  }

  #drawSkew(): number {
    return this.#hasWrongClocks ? this.#random.between(-50, 50) * hourMs : 0
  }

  #installEmpty(): Cluster {
    return this.#install({ record: emptyOrigin, revision: 1, compactRevision: 0, rows: [] })
  }

  #restore({ disk, origin, memberIds, revision }: Snapshot, predecessors: readonly HistoryEnd[]): Cluster {
    const record = deriveOrigin('restored', { origin, fallbackId: memberIds[0], revision, predecessors })
    return this.#install({ ...raise(disk, revision + bump), record })
  }

  #restoreInPlace(): Cluster {
    const { clusterId: id } = identify(this.#production.disk)
    return this.#restore(this.#pickOwn(), [{ id, revision: unbounded, timeMs: unbounded }])
  }

  #install(data: Omit<Disk, 'life' | 'log' | 'memberId'>): Cluster {
    const life = ++this.#serial
    const record = this.#isRecording ? data.record : adoptedOrigin
    const cluster = { disk: { ...data, life, log: [life], memberId: BigInt(life), record }, skewMs: this.#drawSkew() }
    if (this.#isRecording) this.#start(cluster)
    return cluster
  }

  #start(cluster: Cluster): void {
    cluster.disk = start(cluster.disk, ++this.#serial, this.#nowMs + cluster.skewMs)
  }

  async #backUp(cluster: Cluster): Promise<Snapshot> {
    this.#nowMs += hourMs
    for (let puts = this.#random.between(1, 4); puts > 0; puts--) cluster.disk = putNewKey(cluster.disk, ++this.#serial)
    const snapshot = takeSnapshot(cluster.disk, `backup ${this.#serial}`, this.#nowMs + cluster.skewMs)
    let count = 1
    for (const older of this.#target.toSorted((a, b) => b.toMs - a.toMs)) {
      if ((await this.#checkRetention(snapshot, older)) && ++count > this.#keep)
        this.#target = this.#target.filter((each) => each !== older)
    }
    this.#target.push(snapshot)
    this.#checkArchiver(cluster)
    return snapshot
  }

  async #checkRetention(newer: Snapshot, older: Snapshot): Promise<boolean> {
    const mayDelete = await this.#logic.mayDelete(newer, older)
    const sharesRow = older.disk.rows.some((row) => newer.disk.rows.includes(row))
    if (!continues(newer.disk, older.disk)) this.#check(!mayDelete, rules.wrongDeletion)
    else if (older.origin !== undefined) this.#check(mayDelete, rules.notPruned)
    else if (sharesRow && !older.isCold) this.#check(mayDelete, rules.oldNotPruned)
    return mayDelete
  }

  #checkArchiver(cluster: Cluster): void {
    const writer = { ...identify(cluster.disk), toMs: this.#nowMs + cluster.skewMs, cluster }
    const place = this.#owners.length === 0 ? 'new branch' : this.#logic.place(writer, this.#owners)
    if (place === 'rejected') this.#check(cluster.disk.revision < bump, rules.notArchived)
    else if (place === 'new branch') this.#owners.push(writer)
    else {
      this.#check(place.cluster === cluster || ![this.#production, this.#copy].includes(place.cluster), rules.displaced)
      this.#owners[this.#owners.indexOf(place)] = writer
    }
  }

  get #hasOverlap(): boolean {
    const lives = this.#target.map(({ disk }) => disk.life)
    return lives.some((life, at) => lives[at + 1] !== life && lives.lastIndexOf(life) > at)
  }

  #checkLatest(): void {
    const chosen = this.#logic.chooseLatest(this.#target, this.#nowMs)
    if (chosen === undefined) this.#check(this.#isInDoubt || this.#hasOverlap, rules.needlessRefusal)
    else this.#check(chosen === this.#last.name, rules.wrongBackup)
  }

  #check(holds: boolean, rule: string): void {
    if (!holds && !this.violations.has(rule)) this.violations.set(rule, this.events.join(', '))
  }
}

/** A cold snapshot of 0.5 has no origin file. */
export function isOpaque({ isCold, origin }: Snapshot): boolean {
  return isCold && origin === undefined
}
