/** The members of a scenario, and the messages between them. Nothing happens until a command runs one of the `stages`. */
import type { MemberId } from '../../src/consensus/raft/entry.ts'
import type { Message } from '../../src/consensus/raft/message.ts'
import type { RaftConfig, StepResult } from '../../src/consensus/raft/ready.ts'
import type { Snapshot } from '../../src/consensus/raft/storage.ts'
import { describeMessage } from './describe.ts'
import type { PrintedMessage } from './printed-work.ts'
import { type MemberConfig, type Outcome, ScenarioMember, type Thread } from './scenario-member.ts'

/** An error that a command prints instead of its output. */
export class ScriptError extends Error {
  override readonly name = 'ScriptError'
}

export interface Stage {
  readonly title: string
  /** The number of times to call `run`, so that the member's present work is done. */
  readonly backlog: (member: ScenarioMember, group: ScenarioGroup) => number
  readonly run: (member: ScenarioMember, group: ScenarioGroup) => Outcome
}

const threadStage = (thread: Thread): Stage => ({
  title: `processing ${thread} thread`,
  backlog: ({ queues }) => queues[thread].length,
  run: (member) => member.run(thread),
})

/** In the order in which the scenario files print them. */
export const stages = {
  ready: {
    title: 'handling Ready',
    backlog: ({ node }) => Number(node.hasReady()),
    run: (member) => member.takeReady(),
  },
  inbox: {
    title: 'receiving messages',
    backlog: ({ id }, group) => Number(group.network.some(({ to }) => to === id)),
    run: (member, group) => ({ text: group.deliver(member), sent: [] }),
  },
  append: threadStage('append'),
  apply: threadStage('apply'),
} as const satisfies Record<string, Stage>

export class ScenarioGroup {
  readonly members: ScenarioMember[] = []
  network: PrintedMessage[] = []
  /** True while only errors are printed. */
  isQuiet = false
  readonly #fastPath: RaftConfig['fastPath']

  constructor(fastPath?: RaftConfig['fastPath']) {
    this.#fastPath = fastPath
  }

  add(config: MemberConfig, state: Snapshot): void {
    const id = BigInt(this.members.length + 1)
    this.members.push(new ScenarioMember(id, { ...config, fastPath: this.#fastPath }, state))
  }

  member(id: string | MemberId): ScenarioMember {
    const member = this.members[Number(id) - 1]
    if (member === undefined) throw new ScriptError(`there is no member ${id}`)
    return member
  }

  /** Runs a stage once, and returns its text. */
  run(stage: Stage, member: ScenarioMember): string {
    const { text, sent } = stage.run(member, this)
    this.network.push(...sent)
    return text
  }

  /** Runs all stages for `members`, again and again until none has work. */
  settle(members: readonly ScenarioMember[]): string {
    let round = ''
    for (const stage of Object.values<Stage>(stages)) {
      for (const member of members) {
        const texts = Array.from({ length: stage.backlog(member, this) }, () => this.run(stage, member))
        if (texts.length > 0) round += section(stage, member, texts.join('\n'))
      }
    }
    return round === '' ? '' : round + this.settle(members)
  }

  deliver({ id, node }: ScenarioMember, type?: string): string {
    const texts = this.#take(id, type).map((message) => {
      message.report?.(node)
      const error = message.report ? undefined : errorText(node.step(message as Message))
      return `${describeMessage(message)}\n${error === undefined ? '' : `${error}\n`}`
    })
    return texts.join('')
  }

  /** What a member sends to itself, and what its threads report, cannot be lost. */
  drop(id: MemberId, type?: string): string {
    const lost = this.#take(id, type, ({ from, report }) => from !== id && report === undefined)
    return lost.map((message) => `dropped: ${describeMessage(message)}\n`).join('')
  }

  #take(id: MemberId, type?: string, isEligible = (_: PrintedMessage) => true): PrintedMessage[] {
    const taken = this.network.filter((each) => each.to === id && each.type === (type ?? each.type) && isEligible(each))
    this.network = this.network.filter((each) => !taken.includes(each))
    return taken
  }
}

export function section({ title }: Stage, { id }: ScenarioMember, text: string): string {
  const lines = text === '' ? [] : text.replace(/\n$/, '').split('\n')
  return `> ${id} ${title}\n${lines.map((line) => `  ${line}\n`).join('')}`
}

/** The text of the scenario files for a message or proposal that is not accepted. */
export function errorText(result: StepResult): string | undefined {
  if (result.ok) return undefined
  return result.dropped === 'unknownPeer' ? 'raft: cannot step as peer not found' : 'raft proposal dropped'
}
