/** Writes a new key at fixed times, so that a key names the same write in both runs, and looks for missing keys. */

import { CompareTarget } from '../../../../src/generated/etcdserverpb/kv.ts'
import { within } from '../checks/recovery.ts'
import { CallFailed, Client, catchCallFailed, kv } from '../clients/client.ts'
import type { Machine } from '../machine.ts'
import type { World } from '../world.ts'

const writeIntervalMs = 250
const readIntervalMs = 1_500
/** The simulated client pauses between the parts of a response, which grows with every write. */
const readDeadlineMs = 15_000
const written = { key: 'written/', rangeEnd: 'written0' }
const fillTransactions = 16
const keysPerTransaction = 10
/** Members compare their newest rows after each election, so only the older rows stay unread. */
const coldTransactions = 8

export class Load {
  readonly client: Client
  /** Rows that the load never reads. */
  readonly coldRows: { readonly key: string; readonly revision: number }[] = []
  /** The time of each key's acknowledgement, in order. */
  readonly acknowledged = new Map<string, number>()
  /** The acknowledged keys that a linearizable read has missed. */
  readonly missed = new Set<string>()

  /** Machines that get no requests. */
  readonly avoided = new Set<Machine>()

  constructor(world: World) {
    this.client = new Client(world, 'load')
  }

  /** @param rule is violated if the cluster does not accept the keys */
  async fill(rule: string): Promise<void> {
    const { world, random } = this.client
    for (let i = 0; i < fillTransactions; i++) {
      const success = Array.from({ length: keysPerTransaction }, (_, j) => {
        const value = Buffer.from(Array.from({ length: 100 }, () => random.below(256)))
        return { request: { case: 'requestPut', value: { key: `cold/${i}/${j}`, value } } } as const
      })
      await within(world, 30_000, rule, () => this.client.call(kv.txn, { success }))
      if (i < coldTransactions) this.coldRows.push({ key: `cold/${i}/0`, revision: world.revision })
    }
  }

  /** No call waits for an earlier one, so a member that hangs does not look like a pause of the cluster. */
  start(): void {
    this.#rotate(writeIntervalMs, async (at, turn) => {
      const key = `${written.key}${String(turn).padStart(5, '0')}`
      const response = await catchCallFailed(this.client.call(kv.put, { key }, { at }))
      if (!(response instanceof CallFailed)) this.acknowledged.set(key, this.client.world.nowMs)
    })
    this.#rotate(readIntervalMs, (at) => this.read(at))
  }

  /** Returns false if the member does not serve a linearizable read. */
  async read(at: Machine): Promise<boolean> {
    const expected = [...this.acknowledged.keys()]
    const options = { at, deadlineMs: readDeadlineMs }
    const response = await catchCallFailed(this.client.call(kv.range, { ...written, keysOnly: true }, options))
    if (response instanceof CallFailed) return false
    const found = new Set(response.kvs.map(({ key }) => key))
    const missing = expected.filter((key) => !found.has(key) && !this.missed.has(key))
    if (missing.length > 0) this.client.world.runLog.note(`${at.name} lacks ${missing.length} acknowledged writes`)
    for (const key of missing) this.missed.add(key)
    return true
  }

  /** Reads a value from the disk of one member. */
  get(key: string, at: Machine): Promise<unknown> {
    return catchCallFailed(this.client.call(kv.range, { key, serializable: true }, { at }))
  }

  /** Each member needs the value to apply this transaction, so a member that cannot read it halts. */
  compare(key: string): Promise<unknown> {
    const compare = [{ key, target: CompareTarget.VALUE, targetUnion: { case: 'value', value: Buffer.of(0) } } as const]
    const failure = [{ request: { case: 'requestPut', value: { key: 'compared' } } } as const]
    return catchCallFailed(this.client.call(kv.txn, { compare, failure }))
  }

  /** Returns the acknowledged keys that a read has missed, or that no file on any disk contains. */
  findLost(): string[] {
    const files = this.client.world.machines.flatMap(({ drive: { disk } }) =>
      disk.listFiles('/data').map((path) => disk.peek(path)),
    )
    return [...this.acknowledged.keys()].filter(
      (key) => this.missed.has(key) || !files.some((file) => file.includes(key)),
    )
  }

  #rotate(intervalMs: number, call: (at: Machine, turn: number) => Promise<unknown>, turn = 0): void {
    const { outside, machines } = this.client.world
    outside.after(intervalMs, () => {
      this.#rotate(intervalMs, call, turn + 1)
      const serving = machines.filter((each) => each.process?.methods !== undefined && !this.avoided.has(each))
      const at = serving[turn % serving.length]
      if (at !== undefined) void call(at, turn) // a rejection fails the run
    })
  }
}
