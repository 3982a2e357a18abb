/** A simulated machine: a disk, the member's process, and a supervisor that restarts the process whenever it exits. */
import type { Files } from '../../../src/platform/io/files.ts'
import type { InitialMember } from '../../../src/server/member/directory/bootstrap.ts'
import type { HostOptions } from '../../../src/server/member/host.ts'
import type { Member } from '../../../src/server/member/member.ts'
import type { EngineKind } from '../../../src/storage/engine/open.ts'
import type { Random } from '../../support/random.ts'
import type { Stop } from '../../support/simulated/disk.ts'
import { RepairChecker } from './checks/repairs.ts'
import { MemberProcess } from './member-process.ts'
import { Outbox } from './outbox.ts'
import { drawSeed } from './plan.ts'
import { Drive } from './platform/drive.ts'
import { Valve } from './platform/scheduler.ts'
import type { World } from './world.ts'

export interface StartOptions {
  readonly config: Partial<HostOptions['config']>
}

/** No socket is ever opened to these addresses. */
export function peerOf(number: number): InitialMember & { readonly host: string; readonly address: string } {
  const host = `m${number}.test`
  return { name: `m${number}`, host, address: `127.0.0.${number}`, peerUrls: [`http://${host}:2380`] }
}

export class Machine {
  readonly name: string
  readonly host: string
  readonly address: string
  readonly peerUrls: readonly string[]
  readonly options: StartOptions
  readonly random: Random
  readonly drive: Drive
  readonly outbox: Outbox
  readonly repairs: RepairChecker
  /** Restarts wait while this is shut. */
  readonly supervisor = new Valve()
  process: MemberProcess | undefined
  wallOffsetMs = 0
  /** Flags for the next start. */
  storageEngine: EngineKind
  forcesNewCluster = false
  /** If true, the process is not restarted. */
  retired = false
  /** True once a process has opened a member on this machine. */
  hasOpened = false
  /** Undoes file corruption. Called when a start fails because of it. */
  undoBitFlip: (() => void) | undefined
  /** If true, a fault has given the member a reason to exit with any error that is not a bug. */
  mayExit = false
  /** Called when the process exits with an error. */
  onExit: ((code: number) => void) | undefined
  readonly #world: World
  #lastExitReason = ''
  #isRefusedAgain = false
  #plannedStop: Stop = 'kill'

  constructor(world: World, number: number, options: StartOptions) {
    const { name, host, address, peerUrls } = peerOf(number)
    this.name = name
    this.host = host
    this.address = address
    world.network.addHost(host, address)
    this.peerUrls = peerUrls
    this.options = options
    this.storageEngine = world.profile.engine === 'memory' ? 'memory' : 'rocksdb'
    this.#world = world
    this.random = world.newRandom()
    this.drive = new Drive(drawSeed(this.random), world.profile.syncMs)
    this.outbox = new Outbox(world, this)
    this.repairs = new RepairChecker(world, this)
    this.#startSoon()
  }

  get member(): Member | undefined {
    return this.process?.host?.running
  }

  mount(process: MemberProcess): Files {
    return this.drive.mount(process, () => this.crash(this.#plannedStop, 'in a call to a file'))
  }

  crash(how: Stop, when = ''): void {
    this.end(how, `${how === 'kill' ? 'is killed' : 'loses power'} ${when}`.trim())
  }

  scrap(): void {
    this.retired = true
    this.crash('power', 'for good')
  }

  crashAtFileCall(how: Stop, callsFromNow: number): void {
    this.#plannedStop = how
    this.drive.disk.stopAt = { operation: this.drive.disk.operations + callsFromNow, how }
  }

  end(how: Stop, told: string): void {
    const { network, runLog } = this.#world
    const { process } = this
    this.drive.disk.stop(how)
    if (process === undefined) return
    this.#isRefusedAgain = process.host === undefined && told === this.#lastExitReason
    if (!this.#isRefusedAgain) runLog.note(`${this.name} ${told}`)
    this.#lastExitReason = told
    this.process = undefined
    process.alive = false
    if (how === 'power') network.withoutPower.add(this.address)
    else for (const hangUp of process.connections) hangUp()
    network.onExit(process)
    this.#startSoon(this.#isRefusedAgain ? 4_000 : 600)
  }

  #startSoon(withinMs = 600): void {
    this.#world.outside.after(this.random.between(20, withinMs), () => this.supervisor.pass(() => this.#start()))
  }

  #start(): void {
    if (this.retired) return
    this.#world.network.withoutPower.delete(this.address)
    this.#world.runLog.count('starts')
    if (this.#lastExitReason !== '' && !this.#isRefusedAgain) this.#world.runLog.note(`${this.name} starts again`)
    this.process = new MemberProcess(this.#world, this)
  }
}
