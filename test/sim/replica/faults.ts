/** Counts the replica's steps, and injects each planned fault at its step. */
import { awaitRepairs } from '../cluster/checks/recovery.ts'
import type { Machine } from '../cluster/machine.ts'
import { damageState } from '../cluster/state-damage.ts'
import type { World } from '../cluster/world.ts'
import type { CallFault } from './connection.ts'
import { isCallFault, type machineFaultMs, type PlannedFault, type Step } from './plan.ts'
import type { Sites } from './sites.ts'

/** How long a leader stays cut off from its peers after it has been resumed. */
const thawedMs = 1_000

export class Faults {
  readonly steps: Step[] = []
  /** A fault that the scenario itself needs, for the next call with this name. */
  scripted: (CallFault & { readonly call: string }) | undefined
  readonly #sites: Sites
  readonly #replica: World
  readonly #planned: readonly PlannedFault[]
  #healedAtMs = 0

  constructor(sites: Sites, replica: World, planned: readonly PlannedFault[]) {
    this.#sites = sites
    this.#replica = replica
    this.#planned = planned
  }

  /** True if the run has no faults other than those of its scenario. */
  get isCalm(): boolean {
    return this.#planned.length === 0
  }

  /** Steps count only while `commands` runs. Resolves once every fault has healed. */
  async injectDuring<T>(commands: () => Promise<T>): Promise<T> {
    this.#sites.onStep = (step, remote) => this.#onStep(step, remote)
    const result = await commands()
    this.#sites.onStep = () => undefined
    await this.#replica.outside.sleep(Math.max(0, this.#healedAtMs - this.#replica.nowMs))
    await awaitRepairs(this.#replica)
    return result
  }

  #onStep(step: Step, remote: Machine | undefined): CallFault | undefined {
    const { runLog, nowMs } = this.#replica
    const number = this.steps.push(step)
    let callFault: CallFault | undefined
    if (this.scripted?.call === step.name) [callFault, this.scripted] = [this.scripted, undefined]
    if (!step.isCall) runLog.note(`step ${number}: ${step.name}`)
    for (const { name, forMs } of this.#planned.filter((fault) => fault.step === number)) {
      runLog.note(`step ${number}: ${step.name}: FAULT ${name} for ${forMs} ms`)
      runLog.count('faults')
      this.#healedAtMs = Math.max(this.#healedAtMs, nowMs + forMs)
      if (isCallFault(name)) callFault = { name, forMs }
      else this.#inject(name, forMs, remote ?? this.#sites.remote.leader)
    }
    return callFault
  }

  #inject(name: keyof typeof machineFaultMs, forMs: number, remote: Machine | undefined): void {
    const { outside, machines, leader } = this.#replica
    const leaders = leader === undefined ? [] : [leader]
    const peers = machines.filter((machine) => machine !== leader)
    switch (name) {
      case 'crash-leader':
        // The leader is running this step, which it finishes first.
        outside.after(0, () => leader?.crash('power'))
        break
      case 'damage-leader':
        outside.after(0, () => this.#damage(leader))
        break
      case 'isolate-leader':
        this.partition(leaders, peers, forMs)
        break
      case 'deafen-leader':
        this.#cut(peers, leaders, forMs)
        break
      case 'freeze-leader': {
        const process = leader?.process
        process?.pause()
        outside.after(forMs, () => process?.resume())
        this.partition(leaders, peers, forMs + thawedMs)
        break
      }
      case 'partition-remote':
        this.partition(machines, this.#sites.remote.machines, forMs)
        break
      case 'crash-remote':
        // The call has time to arrive, so it may or may not take effect.
        outside.after(outside.entropy.below(10), () => remote?.crash('kill'))
    }
  }

  /** Damages one state at a time, so that a healthy quorum remains and every scenario can finish. */
  #damage(machine: Machine | undefined): void {
    const world = this.#replica
    if (machine === undefined || world.machines.some(({ repairs }) => repairs.isDamaged)) return
    damageState(machine, { world, random: world.newRandom() })
  }

  partition(one: readonly Machine[], other: readonly Machine[], forMs: number): void {
    this.#cut(one, other, forMs)
    this.#cut(other, one, forMs)
  }

  #cut(senders: readonly Machine[], receivers: readonly Machine[], forMs: number): void {
    const { network, outside, nowMs } = this.#replica
    this.#healedAtMs = Math.max(this.#healedAtMs, nowMs + forMs)
    for (const from of senders) {
      for (const to of receivers) outside.after(forMs, network.link(from.address, to.address).shut())
    }
  }
}
