/**
 * A few manually driven members. Messages and storage work wait until a command processes them, and everything that
 * happens is printed.
 *
 * A member's state machine appends each entry's data to a string, which is also its snapshot.
 */
import { defined } from '../../src/base/assert.ts'
import { decodeConfChange } from '../../src/consensus/raft/conf-change-codec.ts'
import type { ConfState } from '../../src/consensus/raft/conf-state.ts'
import type { Entry, Index, MemberId } from '../../src/consensus/raft/entry.ts'
import { Log } from '../../src/consensus/raft/log.ts'
import { LogImage } from '../../src/consensus/raft/log-image.ts'
import { type Message, newMessage } from '../../src/consensus/raft/message.ts'
import { RawNode } from '../../src/consensus/raft/raw-node.ts'
import type { ProposeResult, RaftConfig, Ready, StepResult } from '../../src/consensus/raft/ready.ts'
import type { HardState, LogWrite, Snapshot } from '../../src/consensus/raft/storage.ts'
import { describeEntries, describeMessage, describePeer, describeReady, roleNames } from './describe.ts'
import { appendRequest, applyRequest, type PrintedMessage } from './printed-work.ts'

export interface MemberConfig extends Omit<RaftConfig, 'id' | 'log' | 'random'> {
  /** If false, the work of a Ready is done at once. */
  readonly hasThreads: boolean
}

interface Member {
  readonly id: MemberId
  readonly config: MemberConfig
  readonly node: RawNode
  readonly log: Log
  readonly disk: LogImage
  /** As of the last Ready. */
  hardState: HardState
  /** The state after each applied entry. A snapshot holds the last one. */
  readonly history: Snapshot[]
  readonly appendWork: PrintedMessage[]
  readonly applyWork: PrintedMessage[]
}

/** An error that a command prints instead of its output. */
export class ScriptError extends Error {
  override readonly name = 'ScriptError'
}

const levels = ['DEBUG', 'INFO', 'WARN', 'ERROR', 'FATAL', 'NONE']

export class InteractionEnv {
  /** Applies to members added after it is set. */
  fastPath: RaftConfig['fastPath']
  readonly #members: Member[] = []
  #messages: PrintedMessage[] = []
  #output = ''
  #level = 0

  /** Returns the output since the last call. */
  takeOutput(): string {
    const output = this.#output
    this.#output = ''
    return output
  }

  /** Level NONE silences everything but errors. */
  get quiet(): boolean {
    return this.#level === levels.length - 1
  }

  get level(): number {
    return this.#level
  }

  set level(level: number) {
    this.#level = level
  }

  setLevel(name: string): void {
    const level = levels.indexOf(name.toUpperCase())
    if (level === -1) throw new ScriptError(`log levels must be either of [${levels.join(' ')}]`)
    this.#level = level
  }

  /** @param snapshot the initial state; index 0 for none */
  addMembers(count: number, config: MemberConfig, snapshot: Snapshot): void {
    for (let i = 0; i < count; i++) {
      const disk = new LogImage()
      const history: Snapshot[] = []
      if (snapshot.confState.voters.length > 0 || snapshot.confState.learners.length > 0 || snapshot.index > 0) {
        if (snapshot.index <= 1) throw new ScriptError('index must be specified as > 1 due to bootstrap')
        disk.write({ snapshot })
      }
      const log = new Log(disk.contents())
      history.push(snapshot)
      const id = BigInt(this.#members.length + 1)
      const node = new RawNode({
        ...config,
        id,
        fastPath: this.fastPath,
        log,
        getSnapshot: () => history.at(-1),
        random: () => 0,
      })
      this.#members.push({
        id,
        config,
        node,
        log,
        disk,
        hardState: node.basicStatus(),
        history,
        appendWork: [],
        applyWork: [],
      })
    }
  }

  get ids(): MemberId[] {
    return this.#members.map(({ id }) => id)
  }

  node(id: MemberId): RawNode {
    return this.#member(id).node
  }

  tickElection(id: MemberId): void {
    const { node, config } = this.#member(id)
    for (let i = 0; i < config.electionTicks; i++) node.tick()
  }

  tickHeartbeat(id: MemberId): void {
    const { node, config } = this.#member(id)
    for (let i = 0; i < config.heartbeatTicks; i++) node.tick()
  }

  /** Truncates the log of `id` up to and including `index`, and prints the rest. */
  compact(id: MemberId, index: Index): void {
    const { log, disk } = this.#member(id)
    log.dropThrough(index)
    disk.entries.dropThrough(index)
    this.printLog(id)
  }

  printLog(id: MemberId): void {
    const { disk } = this.#member(id)
    const { entries } = disk.contents()
    const last = disk.entries.lastIndex
    this.#print(describeEntries(entries) || `log is empty: first index=${last + 1}, last index=${last}`)
  }

  printStates(): void {
    for (const { node } of this.#members) {
      const { id, role, term, leader, config } = node.status()
      const voter = config.voters.includes(id) || config.votersOutgoing.includes(id)
      this.#print(`${id}: ${roleNames[role]} ${voter ? '(Voter)' : '(Non-Voter)'} Term:${term} Lead:${leader}\n`)
    }
  }

  printProgress(id: MemberId): void {
    for (const [peer, status] of this.node(id).status().progress) this.#print(`${peer}: ${describePeer(status)}\n`)
  }

  sendSnapshot(from: MemberId, to: MemberId): void {
    const { node, history } = this.#member(from)
    const snapshot = defined(history.at(-1), 'a member has a state')
    const message = newMessage({ type: 'MsgSnap', term: node.basicStatus().term, from, to, snapshot })
    this.#messages.push(message)
    this.#print(describeMessage(message))
  }

  /**
   * Delivers or drops the pending messages of each recipient. Messages to the member itself or to a storage thread are
   * never dropped.
   * @returns the number of messages handled
   */
  deliver(recipients: readonly { readonly id: MemberId; readonly drop: boolean }[], type?: string): number {
    let count = 0
    for (const { id, drop } of recipients) {
      const handled = this.#waitingFor(id, drop, type)
      this.#messages = this.#messages.filter((message) => !handled.includes(message))
      count += handled.length
      for (const message of handled) {
        this.#print(`${drop ? 'dropped: ' : ''}${describeMessage(message)}\n`)
        if (drop) continue
        message.report?.(this.node(id))
        const text = message.report ? undefined : refusalText(this.node(id).step(message as Message))
        if (text !== undefined) this.#print(`${text}\n`)
      }
    }
    return count
  }

  #waitingFor(id: MemberId, drop: boolean, type?: string): PrintedMessage[] {
    const mayHandle = ({ from, to, report }: PrintedMessage) => !drop || (from !== to && report === undefined)
    return this.#messages.filter(
      (message) => message.to === id && mayHandle(message) && (type === undefined || message.type === type),
    )
  }

  processReady(id: MemberId): void {
    const member = this.#member(id)
    const ready = withEarlyVoteRequests(member.node.ready())
    const { entries = [], hardState = member.hardState } = ready.write ?? {}
    const { term, vote } = member.hardState
    const mustSync = entries.length > 0 || hardState.term !== term || hardState.vote !== vote
    member.hardState = hardState
    if (member.config.hasThreads) this.#queueWork(member, ready, mustSync)
    else this.#finishWork(member, ready, mustSync)
  }

  #queueWork({ id, appendWork, applyWork }: Member, ready: Ready, mustSync: boolean): void {
    const appends = ready.write === undefined ? [] : [appendRequest(id, ready.write)]
    const applies = ready.committed.length === 0 ? [] : [applyRequest(id, ready.committed)]
    this.#print(describeReady(ready, [...ready.messages, ...appends, ...applies], mustSync))
    this.#messages.push(...ready.messages)
    appendWork.push(...appends)
    applyWork.push(...applies)
  }

  /** The scenarios expect a Ready to include the committed entries that its own write makes durable. */
  #finishWork(member: Member, ready: Ready, mustSync: boolean): void {
    const { id, node, disk } = member
    const { write } = ready
    let { committed } = ready
    if (write !== undefined) {
      disk.write(write)
      node.onDurable(write)
      if (write.snapshot === undefined) committed = [...committed, ...node.ready().committed]
    }
    const replies = write?.replies ?? []
    const messages = [...ready.messages, ...replies.filter(({ to }) => to !== id)]
    this.#print(describeReady({ ...ready, committed }, messages, mustSync))
    this.#messages.push(...messages)
    apply(member, committed)
    for (const reply of replies) if (reply.to === id) node.step(reply)
    node.onApplied(committed)
  }

  processAppendThread(id: MemberId): void {
    const member = this.#member(id)
    const message = member.appendWork.shift()
    if (message === undefined) {
      this.#print('no append work to perform')
      return
    }
    this.#printWork(message)
    member.disk.write(message)
    this.#respond(message)
  }

  processApplyThread(id: MemberId): void {
    const member = this.#member(id)
    const message = member.applyWork.shift()
    if (message === undefined) {
      this.#print('no apply work to perform')
      return
    }
    this.#printWork(message)
    apply(member, message.entries)
    this.#respond(message)
  }

  #printWork(message: PrintedMessage): void {
    this.#print(`Processing:\n${describeMessage({ ...message, responses: [] })}\n`)
  }

  #respond({ responses = [] }: PrintedMessage): void {
    this.#print(`Responses:\n${responses.map((response) => `${describeMessage(response)}\n`).join('')}`)
    this.#messages.push(...responses)
  }

  /** Processes all work of `members` in rounds until none is left. */
  stabilize(members: readonly MemberId[]): void {
    for (let done = false; !done; ) {
      done = true
      const section = (id: MemberId, title: string, work: () => void) => {
        this.#print(`> ${id} ${title}\n`)
        this.indented(work)
        done = false
      }
      for (const id of members) {
        if (this.node(id).hasReady()) section(id, 'handling Ready', () => this.processReady(id))
      }
      for (const id of members) {
        if (this.#waitingFor(id, false).length > 0) {
          section(id, 'receiving messages', () => this.deliver([{ id, drop: false }]))
        }
      }
      for (const id of members) {
        const { appendWork } = this.#member(id)
        const work = () => {
          while (appendWork.length > 0) this.processAppendThread(id)
        }
        if (appendWork.length > 0) section(id, 'processing append thread', work)
      }
      for (const id of members) {
        const { applyWork } = this.#member(id)
        const work = () => {
          while (applyWork.length > 0) this.processApplyThread(id)
        }
        if (applyWork.length > 0) section(id, 'processing apply thread', work)
      }
    }
  }

  /** Runs `work` for each member, printing a title if there are several. */
  each(members: readonly MemberId[], title: string, work: (id: MemberId) => void): void {
    for (const id of members) {
      if (members.length === 1) {
        work(id)
        continue
      }
      this.#print(`> ${id} ${title}\n`)
      this.indented(() => work(id))
    }
  }

  /** Indents the output of `work`. */
  indented(work: () => void): void {
    const before = this.#output
    this.#output = ''
    work()
    const lines = this.#output.split('\n')
    if (lines.at(-1) === '') lines.pop()
    this.#output = before + lines.map((line) => `  ${line}\n`).join('')
  }

  print(text: string): void {
    this.#print(text)
  }

  #print(text: string): void {
    if (!this.quiet) this.#output += text
  }

  #member(id: MemberId): Member {
    const member = this.#members[Number(id) - 1]
    if (member === undefined) throw new ScriptError(`there is no member ${id}`)
    return member
  }
}

/** Throws the scenario error text if the proposal was dropped. */
export function expectAccepted(proposed: ProposeResult): void {
  const text = refusalText(proposed)
  if (text !== undefined) throw new ScriptError(text)
}

function refusalText(result: StepResult): string | undefined {
  if (result.ok) return undefined
  return result.dropped === 'unknownPeer' ? 'raft: cannot step as peer not found' : 'raft proposal dropped'
}

/** In the scenarios, vote requests do not wait for the candidate's write. `messageRules` says why they do in a real member. */
function withEarlyVoteRequests(ready: Ready): Ready {
  if (ready.write === undefined) return ready
  const isRequest = ({ type }: Message): boolean => type === 'MsgVote'
  const write: LogWrite = { ...ready.write, replies: ready.write.replies.filter((reply) => !isRequest(reply)) }
  return { ...ready, write, messages: [...ready.messages, ...ready.write.replies.filter(isRequest)] }
}

function apply({ node, history }: Member, entries: readonly Entry[]): void {
  for (const entry of entries) {
    const before = defined(history.at(-1), 'a member has a state')
    let confState: ConfState = before.confState
    let update = entry.data
    if (entry.type !== 'normal') {
      const change = decodeConfChange(entry)
      confState = node.applyConfChange(change)
      update = change.context
    }
    const data = Buffer.concat([before.data, update])
    history.push({ index: entry.index, term: entry.term, confState, data })
  }
}
