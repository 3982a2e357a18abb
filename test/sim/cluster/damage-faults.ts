/** Faults that damage states at chosen moments, and that disturb the repairs. `checks/repairs.ts` judges the outcome. */
import type { MessageType } from '../../../src/consensus/raft/message.ts'
import { changingOperations, type Stop } from '../../support/simulated/disk.ts'
import { flood } from './clients/flood.ts'
import { operations } from './clients/operator.ts'
import type { Fault, FaultContext } from './faults.ts'
import type { Machine } from './machine.ts'
import type { MessageInterceptor } from './outbox.ts'
import { startScrub } from './scrub.ts'
import { type DamageKind, damageState } from './state-damage.ts'

/** Choices that a test fixes, and that are otherwise drawn from the seed. */
export interface DamageScript {
  readonly kind?: DamageKind
  /** For `crashInRepair`. A step is a change to the disk, counted from 1. */
  readonly crash?: { readonly step: number; readonly how: Stop }
}

/** How long a fault waits for the moment that it needs. */
const patienceMs = 10_000
/** About the number of steps in a repair. */
const repairSteps = 60

export const damageFaults = {
  damageOne: async (s) => void damage(s, s.target),
  damageAllButOne: async (s) => {
    for (const machine of othersOf(s)) damage(s, machine)
  },
  damageWithoutQuorum: async (s) => {
    const source = s.random.pick(s.world.inService.length > 1 ? othersOf(s) : [s.target])
    const down = othersOf(s).filter((machine) => machine !== source)
    if (!damage(s, s.target)) return
    s.note(`only ${source.name} stays up to repair ${s.target.name}`)
    const restarts = down.map(({ supervisor }) => supervisor.shut())
    for (const machine of down) machine.crash('kill')
    if (await waitFor(s, () => !s.target.repairs.isDamaged)) s.world.runLog.count('recoveries with one peer')
    for (const restart of restarts) restart()
  },
  damageNearLaggingPeer,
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

function othersOf({ world, target }: FaultContext): Machine[] {
  return world.inService.filter((machine) => machine !== target)
}

async function waitFor({ world }: FaultContext, isDone: () => boolean): Promise<boolean> {
  for (const untilMs = world.nowMs + patienceMs; !isDone() && world.nowMs < untilMs; ) await world.outside.sleep(3)
  return isDone()
}

/**
 * Damages the next member that makes a promise with this message. All Raft messages are then lost until the
 * repair is over, so that the peer's state does not cover the promise.
 */
async function damageSender(s: FaultContext, wanted: MessageType): Promise<void> {
  const machines = [...s.world.machines]
  let sender: Machine | undefined
  const intercept: MessageInterceptor = ({ type, from, reject }) => {
    if (type === wanted && !reject) sender ??= machines.find(({ member }) => member?.memberId === from)
    return sender && []
  }
  for (const { outbox } of machines) outbox.interceptors.add(intercept)
  await waitFor(s, () => sender !== undefined)
  if (sender !== undefined && damage(s, sender)) await waitFor(s, () => !sender?.repairs.isDamaged)
  for (const { outbox } of machines) outbox.interceptors.delete(intercept)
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
  if (!damage(s, target)) return
  let steps = 0
  const stopObserving = target.drive.observe((operation, path) => {
    const isRoutine = target.member !== undefined && /\/wal\b|CURRENT$/.test(path)
    if (!changingOperations.has(operation) || !target.repairs.isDamageKnown || isRoutine || ++steps !== step) return
    s.note(`step ${step} of the repair of ${target.name} is ${operation} ${path}`)
    world.runLog.count('crashes in a repair')
    target.crashAtFileCall(how, 0)
  })
  const isRepaired = await waitFor(s, () => !target.repairs.isDamaged)
  stopObserving()
  if (isRepaired) target.crash('power', 'right after its repair')
}
