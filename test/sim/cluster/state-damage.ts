/** The ways in which the simulation damages one member's state. The Raft log stays intact. */
import { dumpName } from '../../../src/storage/engine/memory/dump.ts'
import type { Random } from '../../support/random.ts'
import type { Machine } from './machine.ts'
import { type BadBlock, badTableName, encodeBadBlock } from './platform/bad-block.ts'
import { JournaledEngine } from './platform/engine.ts'
import { journalName } from './platform/engine-journal.ts'
import type { World } from './world.ts'

export const statePath = '/data/member/state'

export interface DamageContext {
  readonly world: World
  readonly random: Random
}

interface Damage {
  readonly appliesTo: (machine: Machine) => boolean
  /** If true, the machine loses power first. */
  readonly isOffline: boolean
  readonly inflict: (machine: Machine, context: DamageContext, file: string) => void
}

const damages = {
  'bad block while running': {
    appliesTo: ({ member, process }) =>
      process?.autoRepair === true && member?.machine.engine instanceof JournaledEngine,
    isOffline: false,
    inflict: addBadBlock,
  },
  'bad block while stopped': {
    appliesTo: (machine) => findStateFile(machine)?.endsWith(journalName) === true,
    isOffline: true,
    inflict: addBadBlock,
  },
  // A dump no longer opens. A journal opens as an older state, which the Raft log may or may not reach.
  'flipped bit': {
    appliesTo: () => true,
    isOffline: true,
    inflict: ({ drive: { disk } }, { random }, file) => void disk.flipBit(file, random.below(8 * disk.sizeOf(file))),
  },
  'deleted file': { appliesTo: () => true, isOffline: true, inflict: ({ drive }, _, file) => drive.disk.drop(file) },
  'deleted directory': { appliesTo: () => true, isOffline: true, inflict: ({ drive }) => drive.disk.drop(statePath) },
} satisfies Record<string, Damage>

export type DamageKind = keyof typeof damages

/** Returns the file that holds the rows of the state in `directory`. */
export function findStateFile({ drive }: Machine, directory = statePath): string | undefined {
  return [dumpName, journalName].map((name) => `${directory}/${name}`).find((path) => drive.disk.sizeOf(path) > 0)
}

/**
 * Does nothing if the machine has no state, or has the only healthy one.
 * @returns true if the state was damaged
 */
export function damageState(machine: Machine, context: DamageContext, kind = drawKind(machine, context)): boolean {
  const { world } = context
  const { appliesTo, isOffline, inflict }: Damage = damages[kind]
  const hasHealthyPeer = world.inService.some(
    (peer) => peer !== machine && world.isVoter(peer) && !peer.repairs.isDamaged,
  )
  const isUnderOperator = machine.forcesNewCluster || machine.undoBitFlip !== undefined
  if (!hasHealthyPeer || !machine.hasOpened || machine.retired || isUnderOperator) return false
  if (isOffline) machine.crash('power')
  const file = findStateFile(machine)
  if (file === undefined || !appliesTo(machine)) return false
  world.runLog.note(`the state of ${machine.name} is damaged: ${kind}`)
  world.runLog.count('states damaged')
  machine.repairs.onDamaged()
  inflict(machine, context, file)
  return true
}

function drawKind(machine: Machine, { random }: DamageContext): DamageKind {
  const kinds = (Object.keys(damages) as DamageKind[]).filter((kind) => damages[kind].appliesTo(machine))
  const online = kinds.filter((kind) => !damages[kind].isOffline)
  return random.pick(online.length > 0 && random.chance(0.4) ? online : kinds)
}

function addBadBlock(machine: Machine, { world, random }: DamageContext): void {
  const toRevision = Math.max(2, (machine.member ?? world).revision + 1 - random.pick([0, 0, 5, 50]))
  const fromRevision = Math.max(1, toRevision - random.pick([1, 10, 1_000]))
  placeBadBlock(machine, { fromRevision, toRevision, latentMs: random.below(random.pick([10, 4_000])) })
}

/** Replaces any earlier bad block of the state. */
export function placeBadBlock({ drive, member }: Machine, block: BadBlock): void {
  drive.disk.poke(`${statePath}/${badTableName}`, encodeBadBlock(block))
  const engine = member?.machine.engine
  if (engine instanceof JournaledEngine) engine.addBadBlock(block)
}

export function findBadBlock({ drive: { disk } }: Machine): BadBlock | undefined {
  const path = `${statePath}/${badTableName}`
  return disk.sizeOf(path) > 0 ? JSON.parse(disk.peek(path).toString()) : undefined
}
