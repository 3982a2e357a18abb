/** Runs interaction scenarios: commands for a few members, with the expected output of each. */
import { readFileSync, writeFileSync } from 'node:fs'
import type { ConfChange, ConfChangeTransition } from '../../src/consensus/raft/conf-state.ts'
import { noData } from '../../src/consensus/raft/entry.ts'
import { newMessage } from '../../src/consensus/raft/message.ts'
import type { ProposeResult } from '../../src/consensus/raft/ready.ts'
import { type Arguments, parse, type Stanza } from './datadriven.ts'
import { describeMessage, describePeer, parseChanges, roleNames } from './describe.ts'
import { errorText, ScenarioGroup, ScriptError, type Stage, section, stages } from './scenario-group.ts'
import type { MemberConfig, ScenarioMember } from './scenario-member.ts'

/** Returns one message per stanza whose output differed. */
export function runInteractionFile(path: string, group = new ScenarioGroup()): string[] {
  const failures: string[] = []
  for (const stanza of parse(readFileSync(path, 'utf8'))) {
    const expected = comparable(stanza.expected)
    const actual = comparable(run(group, stanza))
    if (actual !== expected) {
      failures.push(`${path}:${stanza.line}: ${stanza.command}\n--- expected\n${expected}\n--- actual\n${actual}`)
    }
  }
  return failures
}

/** Replaces the expected output in the file with the actual output. Review the diff like code. */
export function rewriteInteractionFile(path: string): void {
  const text = readFileSync(path, 'utf8')
  const lines = text.split('\n')
  const group = new ScenarioGroup()
  let shift = 0
  for (const stanza of parse(text)) {
    const output = ['----', ...comparable(run(group, stanza)).split('\n')]
    const { from, to } = stanza.answerLines
    lines.splice(from + shift, to - from, ...output)
    shift += output.length - (to - from)
  }
  writeFileSync(path, lines.join('\n'))
}

/** Ignores log lines below ERROR, which differ between implementations. */
function comparable(output: string): string {
  const lines = output.split('\n').filter((line) => !/^\s*(DEBUG|INFO|WARN)\b/.test(line))
  const text = lines.join('\n').replace(/\n+$/, '')
  return text === '' ? 'ok' : text
}

function run(group: ScenarioGroup, stanza: Stanza): string {
  const command = commands[stanza.command]
  try {
    if (command === undefined) throw new ScriptError('unknown command')
    const level = stanza.args.value('log-level')
    const text = command(group, stanza.args, stanza.input) ?? ''
    return (level === undefined ? group.isQuiet : isQuiet(level)) ? '' : text
  } catch (error) {
    if (error instanceof ScriptError) return error.message
    // An exception from the core fails this stanza, but the rest of the file still runs.
    return error instanceof Error ? (error.stack ?? error.message) : String(error)
  }
}

/** The core's log lines are not compared, so only the level `none` has an effect. */
function isQuiet(level: string): boolean {
  return level.toLowerCase() === 'none'
}

// biome-ignore lint/suspicious/noConfusingVoidType: many commands print nothing
type Output = string | void
type Command = (group: ScenarioGroup, args: Arguments, input: string) => Output

const electionTicks = 3

/** A command whose first argument is a member. */
function atMember(act: (member: ScenarioMember, args: Arguments, group: ScenarioGroup) => Output): Command {
  return (group, args) => act(group.member(args.word(0)), args, group)
}

function stageCommand(stage: Stage): Command {
  return (group, { words }) => {
    const members = words.map((id) => group.member(id))
    const run = (member: ScenarioMember) => group.run(stage, member)
    return members.map((member) => (members.length > 1 ? section(stage, member, run(member)) : run(member))).join('')
  }
}

function tickCommand(setting: 'electionTicks' | 'heartbeatTicks'): Command {
  return atMember(({ node, config }) => {
    for (let i = 0; i < config[setting]; i++) node.tick()
  })
}

const commands: Record<string, Command> = {
  'add-nodes': addNodes,
  campaign: atMember(({ node }) => node.campaign()),
  compact: atMember((member, args) => {
    member.truncate(Number(args.word(1)))
    return member.describeLog()
  }),
  'deliver-msgs': (group, args) => {
    const type = args.value('type')
    const delivered = args.words.map((id) => group.deliver(group.member(id), type))
    const dropped = args.values('drop').map((id) => group.drop(BigInt(id), type))
    return [...delivered, ...dropped].join('') || 'no messages'
  },
  'forget-leader': atMember(({ node }) => node.forgetLeader()),
  'log-level': (group, args) => {
    group.isQuiet = isQuiet(args.word(0))
  },
  'process-append-thread': stageCommand(stages.append),
  'process-apply-thread': stageCommand(stages.apply),
  'process-ready': stageCommand(stages.ready),
  propose: atMember(({ node }, args) => expectAccepted(node.propose(Buffer.from(args.word(1))))),
  'propose-conf-change': proposeConfChange,
  'raft-log': atMember((member) => member.describeLog()),
  'raft-state': ({ members }) => members.map(describeRole).join('\n'),
  'read-index': atMember(({ node }, args) => expectAccepted(node.readIndex(args.word(1)))),
  'report-snapshot': atMember(({ node }, args) =>
    node.reportSnapshot(BigInt(args.word(1)), args.value('status') !== 'failure'),
  ),
  'report-unreachable': atMember(({ node }, args) => node.reportUnreachable(BigInt(args.word(1)))),
  'send-snapshot': atMember(({ id, node, state }, args, group) => {
    const message = newMessage({
      type: 'MsgSnap',
      term: node.term,
      from: id,
      to: BigInt(args.word(1)),
      snapshot: state,
    })
    group.network.push(message)
    return describeMessage(message)
  }),
  'set-randomized-election-timeout': atMember((member, args) => {
    const extraTicks = Number(args.value('timeout')) - electionTicks
    if (!(extraTicks >= 0)) throw new ScriptError(`the timeout must be at least ${electionTicks}`)
    if (extraTicks > 0) member.delayElection(extraTicks)
  }),
  stabilize: (group, { words }) =>
    group.settle(words.length === 0 ? group.members : words.map((id) => group.member(id))),
  status: atMember(({ node }) =>
    [...node.status().progress].map(([id, peer]) => `${id}: ${describePeer(peer)}`).join('\n'),
  ),
  'tick-election': tickCommand('electionTicks'),
  'tick-heartbeat': tickCommand('heartbeatTicks'),
  'transfer-leadership': (group, args) =>
    group.member(args.value('from') ?? '').node.transferLeader(BigInt(args.value('to') ?? '')),
}

function describeRole({ node }: ScenarioMember): string {
  const { id, role, term, leader, config } = node.status()
  const isVoter = [...config.voters, ...config.votersOutgoing].includes(id)
  return `${id}: ${roleNames[role]} ${isVoter ? '(Voter)' : '(Non-Voter)'} Term:${term} Lead:${leader}`
}

function expectAccepted(result: ProposeResult): void {
  const text = errorText(result)
  if (text !== undefined) throw new ScriptError(text)
}

function addNodes(group: ScenarioGroup, args: Arguments): void {
  const index = Number(args.value('index') ?? 0)
  const flag = (name: string) => args.value(name) === 'true'
  const number = (name: string) => (args.has(name) ? Number(args.value(name)) : undefined)
  const config = {
    electionTicks,
    heartbeatTicks: 1,
    applied: index,
    hasThreads: flag('async-storage-writes'),
    preVote: flag('prevote'),
    checkQuorum: flag('checkquorum'),
    leadsAfterRemoval: !flag('step-down-on-removal'),
    acceptsAnyChange: flag('disable-conf-change-validation'),
    maxInflightMessages: number('inflight') ?? Number.POSITIVE_INFINITY,
    maxInflightBytes: number('inflight-bytes') ?? 0,
    maxSizePerMessage: number('max-size-per-msg') ?? Number.POSITIVE_INFINITY,
    maxCommittedSizePerReady: number('max-committed-size-per-ready') ?? 0,
    maxUncommittedEntriesSize: number('max-uncommitted-size') ?? 0,
  } as const satisfies MemberConfig
  const state = {
    index,
    term: index === 0 ? 0 : 1,
    confState: {
      voters: args.values('voters').map(BigInt),
      learners: args.values('learners').map(BigInt),
      votersOutgoing: [],
      learnersNext: [],
      autoLeave: false,
    },
    data: Buffer.from(args.value('content') ?? ''),
  }
  for (let count = Number(args.word(0)); count > 0; count--) group.add(config, state)
}

const transitions: Record<string, ConfChangeTransition> = {
  auto: 'auto',
  implicit: 'jointImplicit',
  explicit: 'jointExplicit',
}

function proposeConfChange(group: ScenarioGroup, args: Arguments, input: string): void {
  const node = group.member(args.word(0)).node
  const changes = parseChanges(input)
  const transition = transitions[args.value('transition') ?? 'auto']
  if (transition === undefined) throw new ScriptError(`unknown transition ${args.value('transition')}`)
  let change: ConfChange = { transition, changes, context: noData }
  if (args.value('v1') === 'true') {
    const [only, ...others] = changes
    if (only === undefined || others.length > 0 || transition !== 'auto') {
      throw new ScriptError('v1 conf change can only have one operation and no transition')
    }
    change = { ...only, id: 0n, context: noData }
  }
  expectAccepted(node.proposeConfChange(change))
}
