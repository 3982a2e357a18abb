/**
 * The core of release 0.6 behind the interface of `RawNode`. That core reads its entries from the disk, and exchanges messages with two
 * pseudo-members instead of returning writes and committed entries.
 */
import assert from 'node:assert/strict'
import type { Entry } from '../../../src/consensus/raft/entry.ts'
import type { Message } from '../../../src/consensus/raft/message.ts'
import type { RaftConfig, Ready } from '../../../src/consensus/raft/ready.ts'
import type { HardState, LogWrite } from '../../../src/consensus/raft/storage.ts'
import type { TestNode } from '../../support/raft/test-node.ts'
import type { SimStorage } from '../raft/disk.ts'

export type PreviousCore = new (config: object) => Omit<TestNode, 'ready'> & { ready(): PreviousReady }

interface PreviousReady extends Pick<Ready, 'softState' | 'readStates'> {
  readonly hardState: HardState | undefined
  readonly messages: readonly (Message & { readonly responses: readonly Message[] })[]
}

const isType = (message: Message, type: string): boolean => message.type === type

/** Returns a function that calls a method by its name. */
export function createPreviousNode(Core: PreviousCore, config: RaftConfig, disk: SimStorage) {
  const { getSnapshot, confState, slots, logEvent: _, log: __, ...settings } = config
  const storage = {
    initialState: () => ({ hardState: disk.hardState, confState }),
    slots: () => slots,
    firstIndex: () => disk.entries.base.index + 1,
    lastIndex: () => disk.entries.lastIndex,
    term: (index: number) => disk.entries.term(index) ?? (index > disk.entries.lastIndex ? 'unavailable' : 'compacted'),
    entries: ({ from, to, bytesMax }: Record<'from' | 'to' | 'bytesMax', number>) =>
      disk.entries.read(from, to - 1, bytesMax),
    snapshot: () => getSnapshot?.() ?? 'unavailable',
  }
  const core = new Core({ ...settings, storage, asyncStorageWrites: true })
  // What to tell the core when each write and each batch is done, oldest first.
  const afterWrites: (Message | undefined)[] = []
  const afterApplies: Message[] = []

  const ready = (): Ready => {
    const { softState, readStates, hardState, messages } = core.ready()
    const append = messages.find((message) => isType(message, 'MsgStorageAppend'))
    const apply = messages.find((message) => isType(message, 'MsgStorageApply'))
    afterApplies.push(...(apply?.responses ?? []))
    let write: LogWrite | undefined
    if (append !== undefined) {
      const { snapshot, entries, slots, responses } = append
      const done = responses.find((message) => isType(message, 'MsgStorageAppendResp'))
      afterWrites.push(done)
      const replies = responses.filter((message) => message !== done)
      const last = done?.index ? { term: done.logTerm, index: done.index } : undefined
      write = { snapshot, entries, slots, hardState, replies, term: core.term, last }
    }
    const toPeers = messages.filter((message) => message !== append && message !== apply)
    return { softState, readStates, messages: toPeers, write, committed: apply?.entries ?? [] }
  }
  const adapted = {
    ready,
    onDurable: (): void => {
      const done = afterWrites.shift()
      if (done !== undefined) core.step(done)
    },
    onApplied: (entries: readonly Entry[]): void => {
      core.step(afterApplies.shift() ?? assert.fail(`entries up to ${entries.at(-1)?.index} were not delivered`))
    },
    forgetLeader: (): void => void core.forgetLeader(),
    // That core has no counter for this reason, which the simulation's settings never give.
    fastStatus: () => {
      const { counters, ...status } = core.fastStatus()
      return { ...status, counters: { ...counters, closed: { ...counters.closed, noSlots: 0 } } }
    },
  }
  return (name: string, args: unknown[]): unknown =>
    (Reflect.get(adapted, name) ?? Reflect.get(core, name)).apply(core, args)
}
