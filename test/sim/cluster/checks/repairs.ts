/**
 * Checks the invariants of a repair against what the simulation has really damaged. `raft-promises.ts` checks that the
 * term, the vote, the entries and the slots survive.
 */
import type { Member } from '../../../../src/server/member/member.ts'
import { isRepairSnapshot } from '../../../../src/server/member/repair/calls.ts'
import type { RepairStatus } from '../../../../src/server/member/repair/status.ts'
import type { Machine } from '../machine.ts'
import { badTableName } from '../platform/bad-block.ts'
import { findStateFile, statePath } from '../state-damage.ts'
import type { World } from '../world.ts'

/** A file that identifies the damaged state under any directory name. */
const tagName = 'simulation.tag'

/** Follows one machine across its processes. */
export class RepairChecker {
  /** True from the damage until a member opens on an intact state. */
  isDamaged = false
  /** True once any process has reported the current damage. */
  isDamageKnown = false
  readonly #world: World
  readonly #machine: Machine
  #highestApplied = 0
  /** The member's own count of its repairs at the first report of the latest damage. */
  #repairsAtDamage: number | undefined

  constructor(world: World, machine: Machine) {
    this.#world = world
    this.#machine = machine
    machine.drive.observe((operation, path) => {
      if (operation === 'remove' && this.isDamaged && this.#isTagged(path)) this.#onOldStateRemoved(path)
    })
  }

  onDamaged(): void {
    this.isDamaged = true
    this.#repairsAtDamage = undefined
    this.#machine.drive.disk.poke(`${statePath}/${tagName}`, Buffer.of(1))
  }

  /** Without this check, a repair would hide every bug that destroys a state, such as a missing sync. */
  onStatus({ phase, damage, repairs }: RepairStatus): void {
    if (phase === 'healthy' || this.#machine.undoBitFlip !== undefined) return
    this.#repairsAtDamage ??= repairs
    if (!this.isDamaged || repairs > this.#repairsAtDamage)
      this.#fail('only a fault damages a state', `reports: ${damage}`)
    this.isDamageKnown = true
  }

  /** Called for each member that opens, at a start or on a snapshot. */
  onOpened(member: Member): void {
    const { name, drive } = this.#machine
    const { runLog } = this.#world
    this.#watchSnapshots(member)
    this.checkClientView()
    if (!this.isDamaged || drive.disk.sizeOf(`${statePath}/${badTableName}`) > 0) return
    if (member.condition.needsRepair) return
    if (this.#isTagged(statePath)) drive.disk.drop(`${statePath}/${tagName}`)
    else {
      const { lastIndex } = member.consensus.status()
      const { appliedIndex } = member.machine
      runLog.note(`${name} is repaired: state at ${appliedIndex}, log up to ${lastIndex}`)
      runLog.count('repairs')
      if (lastIndex > appliedIndex) runLog.count('repairs that keep entries')
      if (appliedIndex < this.#highestApplied) runLog.count('repairs with an older state')
    }
    this.isDamaged = false
    this.isDamageKnown = false
  }

  /** Called whenever a member opens, applies entries or starts to serve. */
  checkClientView(): void {
    const { member, process } = this.#machine
    if (member === undefined) return
    const applied = member.machine.appliedIndex
    this.#highestApplied = Math.max(this.#highestApplied, applied)
    if (process?.methods === undefined || applied === this.#highestApplied) return
    this.#fail('no client sees a member go back', `serves at index ${applied}, and had applied ${this.#highestApplied}`)
  }

  #watchSnapshots(member: Member): void {
    const sendState = member.sendState.bind(member)
    member.sendState = (message, send, options) => {
      if (isRepairSnapshot(message) && !member.isLeader) this.#fail('only a leader repairs', 'sends its state')
      const damage = member.machine.engine.damage.first
      if (damage === undefined) return sendState(message, send, options)
      const fail = async (): Promise<void> =>
        this.#fail('a damaged member sends no snapshot', `knows: ${damage.message}`)
      return sendState(message, fail, options)
    }
  }

  #onOldStateRemoved(path: string): void {
    const { disk } = this.#machine.drive
    const complete = [statePath, `${statePath}.next`]
    const isReplaced = complete.some((directory) => {
      const file = findStateFile(this.#machine, directory)
      if (file === undefined || directory === path || !disk.isDurable(file)) return false
      return complete.some((durable) => disk.isDurableName(file.replace(directory, durable), file))
    })
    if (!isReplaced) this.#fail('the old state stays until the new one is durable', `removes ${path}`)
  }

  #isTagged(directory: string): boolean {
    return this.#machine.drive.disk.sizeOf(`${directory}/${tagName}`) > 0
  }

  #fail(rule: string, what: string): void {
    this.#world.runLog.fail(rule, `${this.#machine.name} ${what}`)
  }
}
