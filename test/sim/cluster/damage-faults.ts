/** Faults that damage states at chosen moments, and that disturb the repairs. `checks/repairs.ts` judges the outcome. */
import { defined } from '../../../src/base/assert.ts'
import type { MessageType } from '../../../src/consensus/raft/message.ts'
import { CompareTarget } from '../../../src/generated/etcdserverpb/kv.ts'
import { changingOperations, type Stop } from '../../support/simulated/disk.ts'
import { Client, catchCallFailed, kv } from './clients/client.ts'
import { flood } from './clients/flood.ts'
import { operations } from './clients/operator.ts'
import type { Fault, FaultContext } from './faults.ts'
import type { Machine } from './machine.ts'
import type { MessageInterceptor } from './outbox.ts'
import { startScrub } from './scrub.ts'
import { type DamageKind, damageState, placeBadBlock } from './state-damage.ts'

/** Choices that a test fixes, and that are otherwise drawn from the seed. */
export interface DamageScript {
  readonly kind?: DamageKind
  /** For `crashInRepair`. A step is a change to the disk, counted from 1. */
  readonly crash?: { readonly step: number; readonly how: Stop }
  /** For `damageWithoutQuorum`, if no other fault can restore the quorum or halt the member. */
  readonly mustWait?: boolean
  /** For `crashInRepair`. A transaction needs the damaged row, which halts the member. */
  readonly halts?: boolean
}

/** How long a fault waits for the moment that it needs. */
const patienceMs = 10_000
/** About the number of steps in a repair. */
const repairSteps = 60
const repairWritesMax = 100

export const damageFaults = {
  damageOne: async (s) => void damage(s, s.target),
  damageTwo: async (s) => {
    for (const machine of [s.target, ...othersOf(s).slice(0, 1)]) damage(s, machine)
  },
  damageAllButOne: async (s) => {
    for (const machine of othersOf(s)) damage(s, machine)
  },
  damageWithoutQuorum: async (s) => {
    // Otherwise the repair would wait for another reason in an idle cluster, whose leader has never held a key.
    if (s.script?.mustWait) await new Client(s.world, 'writer', s.random).call(kv.put, { key: 'repair' })
    const source = s.random.pick(s.world.inService.length > 1 ? othersOf(s) : [s.target])
    const down = othersOf(s).filter((machine) => machine !== source)
    if (!damage(s, s.target)) return
    s.note(`only ${source.name} stays up with ${s.target.name}`)
    const restarts = down.map(({ supervisor }) => supervisor.shut())
    for (const machine of down) machine.crash('kill')
    if (!(await waitFor(s, () => !s.target.repairs.isDamaged))) s.world.runLog.count('repairs that wait for a quorum')
    else if (s.script?.mustWait)
      s.world.runLog.fail('a repair needs a quorum of other members', `${s.target.name} is repaired without one`)
    for (const restart of restarts) restart()
  },
  damageNearLaggingPeer,
  writeDuringRepair,
  damageAfterVote: (s) => {
    s.world.leader?.crash('kill')
    return damageSender(s, 'MsgVoteResp')
  },
  damageAfterAcknowledgement: async (s) => {
    const hasFastVotes = s.world.profile.fastPath === 1 && s.world.inService.length > 3
    await Promise.all([damageSender(s, hasFastVotes ? 'MsgFastVote' : 'MsgAppResp'), flood(s)])
  },
  damageInMemberChange: async (s) => {
    const { world, random } = s
    const changing = operations[random.pick(['join', 'addVoter', 'removeMember', 'replaceMember'] as const)](s)
    await world.outside.sleep(random.below(random.pick([20, 2_000])))
    damage(s, random.pick(world.machines))
    await changing
  },
  disturbRepairSource: async (s) => {
    const findSender = (): Machine | undefined => othersOf(s).find(({ process }) => process?.isSendingSnapshot)
    if (!damage(s, s.target) || !(await waitFor(s, () => findSender() !== undefined))) return
    const sender = findSender() ?? s.target
    s.world.runLog.count('repair sources disturbed')
    if (s.random.chance(0.3) || !damage(s, sender)) sender.crash('power', 'while it sends its state')
  },
  crashInRepair,
  scrubAll: async ({ world, note }) => {
    note('all members scrub')
    for (const machine of world.inService) startScrub(world, machine)
  },
} satisfies Record<string, Fault>

function damage(s: FaultContext, machine: Machine): boolean {
  return damageState(machine, s, s.script?.kind)
}

/** Damages a row of the target, and commits a transaction that compares its value. */
async function halt({ world, target, random }: FaultContext): Promise<void> {
  const client = new Client(world, 'halter', random)
  const key = 'halt'
  const { header } = await client.call(kv.put, { key, value: Buffer.of(1) })
  const { revision } = defined(header, 'a response has a header')
  // The row stays in memory until it is flushed.
  await world.outside.sleep(2_000)
  target.repairs.onDamaged()
  placeBadBlock(target, { fromRevision: revision, toRevision: revision + 1 })
  const compare = [{ key, target: CompareTarget.VALUE, targetUnion: { case: 'value', value: Buffer.of(0) } } as const]
  const failure = [{ request: { case: 'requestPut', value: { key } } } as const]
  void catchCallFailed(client.call(kv.txn, { compare, failure })) // any other error fails the run
}

function othersOf({ world, target }: FaultContext): Machine[] {
  return world.inService.filter((machine) => machine !== target)
}

async function waitFor({ world }: FaultContext, isDone: () => boolean): Promise<boolean> {
  for (const untilMs = world.nowMs + patienceMs; !isDone() && world.nowMs < untilMs;) await world.outside.sleep(3)
  return isDone()
}

/**
 * Damages the next member that makes a promise with this message. In half of the runs, all Raft messages are then lost
 * for a while, so that the repair happens in a later term.
 */
async function damageSender(s: FaultContext, wanted: MessageType): Promise<void> {
  const machines = [...s.world.machines]
  const losesMessages = s.random.chance(0.5)
  let sender: Machine | undefined
  const intercept: MessageInterceptor = ({ type, from, reject }) => {
    if (type === wanted && !reject) sender ??= machines.find(({ member }) => member?.memberId === from)
    return sender !== undefined && losesMessages ? [] : undefined
  }
  for (const { outbox } of machines) outbox.interceptors.add(intercept)
  await waitFor(s, () => sender !== undefined)
  if (sender !== undefined && damage(s, sender)) await waitFor(s, () => !sender?.repairs.isDamaged)
  for (const { outbox } of machines) outbox.interceptors.delete(intercept)
}

/**
 * Writes during the transfer, so that the target makes promises that the new state does not cover. In half of the runs
 * the target receives no appends, so that its log ends before the state and its fast votes stay undecided.
 */
async function writeDuringRepair(s: FaultContext): Promise<void> {
  const { world, target, random } = s
  const targetId = target.member?.memberId
  if (!damage(s, target) || !(await waitFor(s, () => target.repairs.isDamageKnown))) return
  const drop: MessageInterceptor = ({ type, to }) => (type === 'MsgApp' && to === targetId ? [] : undefined)
  const senders = random.chance(0.5) ? othersOf(s) : []
  for (const { outbox } of senders) outbox.interceptors.add(drop)
  if (await waitFor(s, () => othersOf(s).some(({ process }) => process?.isSendingSnapshot))) {
    const client = new Client(world, 'writer', random)
    const writes: Promise<unknown>[] = []
    while (target.repairs.isDamaged && writes.length < repairWritesMax) {
      writes.push(catchCallFailed(client.call(kv.put, { key: 'repair' })))
      await world.outside.sleep(random.below(20))
    }
    await Promise.all(writes)
  }
  for (const { outbox } of senders) outbox.interceptors.delete(drop)
}

/** Keeps one peer behind, and then lets the damaged target reach only that peer for a while. */
async function damageNearLaggingPeer(s: FaultContext): Promise<void> {
  const { world, target } = s
  const lagging = othersOf(s).find((machine) => machine !== world.leader)
  if (lagging === undefined) return
  const rest = othersOf(s).filter((machine) => machine !== lagging)
  const cutOff = ({ address }: Machine, senders: readonly Machine[]): (() => void)[] =>
    senders.map((sender) => world.network.link(sender.address, address).shut())
  const heals = cutOff(lagging, rest)
  const laggingId = lagging.member?.memberId
  const drop: MessageInterceptor = ({ to }) => (to === laggingId ? [] : undefined)
  target.outbox.interceptors.add(drop)
  s.note(`${lagging.name} falls behind, and is then the only peer that ${target.name} hears`)
  await flood(s)
  await world.outside.sleep(500)
  heals.push(...cutOff(target, rest))
  if (damage(s, target)) await waitFor(s, () => !target.repairs.isDamaged)
  target.outbox.interceptors.delete(drop)
  for (const heal of heals) heal()
}

/** Crashes the target at one step of its repair, and cuts its power right after the repair, which must be durable by then. */
async function crashInRepair(s: FaultContext): Promise<void> {
  const { world, target, random } = s
  const drawn = { step: random.between(1, repairSteps), how: random.pick(['kill', 'power'] as const) }
  const { step, how } = s.script?.crash ?? drawn
  if (s.script?.halts) await halt(s)
  else if (!damage(s, target)) return
  let steps = 0
  const stopObserving = target.drive.observe((operation, path) => {
    const isRoutine = target.member !== undefined && /\/wal\b|CURRENT$/.test(path)
    if (!changingOperations.has(operation) || !target.repairs.isDamageKnown || isRoutine || ++steps !== step) return
    s.note(`step ${step} of the repair of ${target.name} is ${operation} ${path}`)
    world.runLog.count('crashes in a repair')
    if (target.process?.host !== undefined && target.member === undefined) world.runLog.count('crashes in a swap')
    target.crashAtFileCall(how, 0)
  })
  const isRepaired = await waitFor(s, () => !target.repairs.isDamaged)
  stopObserving()
  if (isRepaired) target.crash('power', 'right after its repair')
}
