/**
 * One member of a scenario: a node, its disk, and a state machine that appends each entry's data to a string. Each kind of work is a
 * method that returns what the scenario file prints for it, and the messages that it sends.
 */
import { decodeConfChange } from '../../src/consensus/raft/conf-change-codec.ts'
import type { Entry, Index, MemberId } from '../../src/consensus/raft/entry.ts'
import { Log } from '../../src/consensus/raft/log.ts'
import { LogImage } from '../../src/consensus/raft/log-image.ts'
import type { Message } from '../../src/consensus/raft/message.ts'
import type { RaftConfig, Ready } from '../../src/consensus/raft/ready.ts'
import type { HardState, Snapshot } from '../../src/consensus/raft/storage.ts'
import { describeEntries, describeMessage, describeReady } from './describe.ts'
import { appendRequest, applyRequest, type PrintedMessage } from './printed-work.ts'
import { type Imitations, ScenarioNode } from './scenario-node.ts'

export interface MemberConfig extends Omit<RaftConfig, 'id' | 'log' | 'random'>, Imitations {
  /** If false, the work of a Ready is done at once. */
  readonly hasThreads: boolean
}

export interface Outcome {
  readonly text: string
  readonly sent: readonly PrintedMessage[]
}

export type Thread = 'append' | 'apply'

export class ScenarioMember {
  readonly id: MemberId
  readonly config: MemberConfig
  readonly node: ScenarioNode
  readonly queues: Record<Thread, PrintedMessage[]> = { append: [], apply: [] }
  /** The state machine. */
  state: Snapshot

  readonly #log: Log
  readonly #disk = new LogImage()
  /** As of the last Ready. */
  #hardState: HardState
  #randomTicks = 0

  /** @param state the initial state; index 0 for none */
  constructor(id: MemberId, config: MemberConfig, state: Snapshot) {
    this.id = id
    this.config = config
    this.state = state
    if (state.index > 0) this.#disk.write({ snapshot: state })
    this.#log = new Log(this.#disk.contents())
    this.node = new ScenarioNode({
      ...config,
      id,
      log: this.#log,
      getSnapshot: () => this.state,
      random: () => this.#randomTicks,
    })
    this.#hardState = this.node.basicStatus()
  }

  /** Lengthens the current election timeout, and starts it again. Each later timeout is the shortest one. */
  delayElection(ticks: number): void {
    this.#randomTicks = ticks
    this.node.restartElectionTimer()
    this.#randomTicks = 0
  }

  truncate(index: Index): void {
    this.#log.dropThrough(index)
    this.#disk.entries.dropThrough(index)
  }

  describeLog(): string {
    const last = this.#disk.entries.lastIndex
    return describeEntries(this.#disk.contents().entries) || `log is empty: first index=${last + 1}, last index=${last}`
  }

  takeReady(): Outcome {
    const ready = withEarlyVoteRequests(this.node.ready())
    const before = this.#hardState
    const { entries = [], hardState = before } = ready.write ?? {}
    const mustSync = entries.length > 0 || hardState.term !== before.term || hardState.vote !== before.vote
    this.#hardState = hardState
    return this.config.hasThreads ? this.#queue(ready, mustSync) : this.#finish(ready, mustSync)
  }

  /** Does the oldest work of a thread. */
  run(thread: Thread): Outcome {
    const work = this.queues[thread].shift()
    if (work === undefined) return { text: `no ${thread} work to perform`, sent: [] }
    if (thread === 'append') this.#disk.write(work)
    else this.#apply(work.entries)
    const { responses = [] } = work
    const lines = ['Processing:', describeMessage({ ...work, responses: [] }), 'Responses:']
    return { text: [...lines, ...responses.map((response) => describeMessage(response))].join('\n'), sent: responses }
  }

  #queue(ready: Ready, mustSync: boolean): Outcome {
    const appends = ready.write === undefined ? [] : [appendRequest(this.id, ready.write)]
    const applies = ready.committed.length === 0 ? [] : [applyRequest(this.id, ready.committed)]
    this.queues.append.push(...appends)
    this.queues.apply.push(...applies)
    return { text: describeReady(ready, [...ready.messages, ...appends, ...applies], mustSync), sent: ready.messages }
  }

  /** The scenarios expect a Ready to include the committed entries that its own write makes durable. */
  #finish(ready: Ready, mustSync: boolean): Outcome {
    const { id, node } = this
    const { write } = ready
    let { committed } = ready
    if (write !== undefined) {
      this.#disk.write(write)
      node.onDurable(write)
      if (write.snapshot === undefined) committed = [...committed, ...node.ready().committed]
    }
    const replies = write?.replies ?? []
    const sent = [...ready.messages, ...replies.filter(({ to }) => to !== id)]
    this.#apply(committed)
    for (const reply of replies) if (reply.to === id) node.step(reply)
    node.onApplied(committed)
    return { text: describeReady({ ...ready, committed }, sent, mustSync), sent }
  }

  #apply(entries: readonly Entry[]): void {
    for (const entry of entries) {
      const change = entry.type === 'normal' ? undefined : decodeConfChange(entry)
      const confState = change === undefined ? this.state.confState : this.node.applyConfChange(change)
      const data = Buffer.concat([this.state.data, change?.context ?? entry.data])
      this.state = { index: entry.index, term: entry.term, confState, data }
    }
  }
}

/** In the scenarios, vote requests do not wait for the candidate's write. `messageRules` says why they do in a real member. */
function withEarlyVoteRequests(ready: Ready): Ready {
  if (ready.write === undefined) return ready
  const isRequest = ({ type }: Message): boolean => type === 'MsgVote'
  const { replies } = ready.write
  const write = { ...ready.write, replies: replies.filter((reply) => !isRequest(reply)) }
  return { ...ready, write, messages: [...ready.messages, ...replies.filter(isRequest)] }
}
