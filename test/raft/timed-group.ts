/** A Raft group in virtual time, in which every message takes one hop and every write of entries takes one sync. */
import { assert } from '../../src/base/assert.ts'
import type { MemberId } from '../../src/consensus/raft/entry.ts'
import type { Message } from '../../src/consensus/raft/message.ts'
import { type MemberOptions, TestMember } from './test-member.ts'

/** A sync is far shorter than a hop, so that a duration shows how many of each it contains. */
const hop = 100
const sync = 1

export class TimedGroup {
  readonly members: readonly TestMember[]
  /** Writes of these members never complete. */
  readonly stalled = new Set<MemberId>()
  /** Returns true for a message that is lost. */
  loses: (message: Message) => boolean = () => false
  #now = 0
  readonly #events: { readonly at: number; readonly run: () => void }[] = []
  /** When each member's last write completes. */
  readonly #writtenAt = new Map<MemberId, number>()
  #requests = 0

  /** Starts with member 1 as the leader, and early commit on. */
  constructor(size: number, options: MemberOptions = {}) {
    const voters = Array.from({ length: size }, (_, i) => BigInt(i + 1))
    const defaults = { earlyCommit: true, readsConfirmLeader: true, voters }
    this.members = [...voters, ...(options.learners ?? [])].map((id) => new TestMember({ ...defaults, ...options, id }))
    this.member(1n).node.campaign()
    this.settle()
    this.tick(1n)
  }

  member(id: MemberId): TestMember {
    const member = this.members[Number(id) - 1]
    assert(member !== undefined, 'there is such a member', id)
    return member
  }

  /** Writes at `id`. Returns the time until each member has applied the write, such as `2d+1s`, or `never`. */
  write(id: MemberId): string[] {
    const data = Buffer.from(`w${++this.#requests}`)
    this.member(id).node.propose(data)
    return this.#time(this.members, ({ applied }) => applied.some((entry) => entry.data.equals(data)))
  }

  /** Reads at `id`. Returns the time until the read can be served. */
  read(id: MemberId): string | undefined {
    const context = this.beginRead(id)
    return this.#time([this.member(id)], () => this.isServed(id, context))[0]
  }

  beginRead(id: MemberId): string {
    const context = `r${++this.#requests}`
    this.member(id).node.readIndex(context)
    return context
  }

  isServed(id: MemberId, context: string): boolean {
    const { reads, log } = this.member(id)
    return reads.some((read) => read.context === context && read.index <= log.applied)
  }

  tick(id: MemberId): void {
    this.member(id).node.tick()
    this.settle()
  }

  /** Runs until nothing is in flight. */
  settle(afterEvent: () => void = () => undefined): void {
    for (;;) {
      for (const member of this.members) this.#work(member)
      afterEvent()
      const event = this.#events.sort((a, b) => a.at - b.at).shift()
      if (event === undefined) return
      this.#now = event.at
      event.run()
    }
  }

  #time(members: readonly TestMember[], isDone: (member: TestMember) => boolean): string[] {
    const start = this.#now
    const times = new Map<TestMember, string>()
    this.settle(() => {
      const time = `${Math.floor((this.#now - start) / hop)}d+${((this.#now - start) % hop) / sync}s`
      for (const member of members) if (!times.has(member) && isDone(member)) times.set(member, time)
    })
    return members.map((member) => times.get(member) ?? 'never')
  }

  #work(member: TestMember): void {
    const { id, node } = member
    while (node.hasReady()) {
      const { messages, readStates, write, committed } = node.ready()
      this.#send(messages)
      member.reads.push(...readStates)
      member.applied.push(...committed)
      node.onApplied(committed)
      if (write === undefined || this.stalled.has(id)) continue
      const needsSync = write.entries.length > 0 || write.slots.length > 0
      const at = Math.max(this.#now, this.#writtenAt.get(id) ?? 0) + (needsSync ? sync : 0)
      this.#writtenAt.set(id, at)
      this.#events.push({ at, run: () => this.#send(member.store(write)) })
    }
  }

  #send(messages: readonly Message[]): void {
    for (const message of messages) {
      if (this.loses(message)) continue
      this.#events.push({ at: this.#now + hop, run: () => this.member(message.to).node.step(message) })
    }
  }
}
