import type { Clock } from '../../../platform/io/clock.ts'
import type { Files } from '../../../platform/io/files.ts'
import type { Logger } from '../../../platform/telemetry/log.ts'
import { type RepairHistory, readHistory, writeHistory } from './records.ts'
import {
  adviceFor,
  describeObstacle,
  type RepairObstacle,
  type RepairStatus,
  repairsPerDayMax,
  waitingAdvice,
} from './status.ts'

const dayMs = 24 * 60 * 60 * 1000

export interface RepairTrackerOptions {
  readonly config: {
    readonly autoRepair: boolean
    readonly name: string
    readonly advertisePeerUrls: readonly string[]
  }
  readonly files: Files
  readonly clock: Pick<Clock, 'wallMs'>
  readonly logger: Logger
  readonly onRepairStatus?: ((status: RepairStatus) => void) | undefined
}

/** Holds a host's repair status and history. It logs and publishes each change of the status once. */
export class RepairTracker {
  readonly #options: RepairTrackerOptions
  readonly #directory: string
  #history: RepairHistory = { total: 0, recentMs: [] }
  #status: RepairStatus = { phase: 'healthy', damage: '', repairs: 0 }
  #hasLoggedWait = false

  /** @param directory the directory that contains `state` */
  constructor(options: RepairTrackerOptions, directory: string) {
    this.#options = options
    this.#directory = directory
  }

  get status(): RepairStatus {
    return this.#status
  }

  async load(): Promise<void> {
    this.#history = await readHistory(this.#options.files, this.#directory)
    this.onHealthy()
  }

  /** Returns the reason not to attempt a repair now, if there is one. */
  findObstacle({ isAlone }: { readonly isAlone: boolean }): RepairObstacle | undefined {
    const { config, clock } = this.#options
    if (isAlone) return 'alone'
    if (!config.autoRepair) return 'disabled'
    const recent = this.#history.recentMs.filter((ms) => Math.abs(clock.wallMs() - ms) < dayMs)
    return recent.length >= repairsPerDayMax ? 'tooFrequent' : undefined
  }

  onHealthy(): void {
    this.#publish({ phase: 'healthy', damage: '' })
  }

  onDamage(damage: string): void {
    if (damage === this.#status.damage) return
    this.#options.logger.error("this member's state is damaged", { error: damage })
    this.#publish({ phase: 'waiting', damage })
  }

  onNoSource(): void {
    if (this.#hasLoggedWait) return
    this.#publish({ phase: 'waiting', damage: this.#status.damage })
    this.#hasLoggedWait = true
    this.#options.logger.error('no healthy peer can repair this member yet', { advice: waitingAdvice })
  }

  onObstacle(obstacle: RepairObstacle): void {
    if (obstacle === this.#status.obstacle) return
    const { config, logger } = this.#options
    logger.error('this member cannot repair itself', {
      reason: describeObstacle(obstacle),
      advice: adviceFor(obstacle, config.name, config.advertisePeerUrls),
    })
    this.#publish({ phase: 'impossible', damage: this.#status.damage, obstacle })
  }

  onRepairing(): void {
    this.#publish({ phase: 'repairing', damage: this.#status.damage })
  }

  async recordRepair(): Promise<void> {
    const { files, clock } = this.#options
    const { total, recentMs } = this.#history
    this.#history = { total: total + 1, recentMs: [...recentMs, clock.wallMs()].slice(-repairsPerDayMax) }
    await writeHistory(files, this.#directory, this.#history)
  }

  #publish(status: Omit<RepairStatus, 'repairs'>): void {
    this.#hasLoggedWait = false
    this.#status = { ...status, repairs: this.#history.total }
    this.#options.onRepairStatus?.(this.#status)
  }
}
