/**
 * Remembers which limit raised each NOSPACE alarm, for the log and for `doctor`.
 *
 * The alarm's entry names the limit. The alarm's row cannot, because a member of 0.9 must store the same rows. Each member
 * therefore keeps its own record, in the state's directory, so that a snapshot replaces the alarms and the record together.
 * The limit is unknown after a snapshot, and if a client has raised the alarm.
 *
 * The file has one line for each alarm: the member's ID in hex, a space, and `quota` or `memory`.
 */
import { join } from 'node:path'
import { hexId } from '../../../base/bytes.ts'
import { errorCode, type Files } from '../../../platform/io/files.ts'
import { replaceFile } from '../../../platform/io/replace-file.ts'
import type { Logger } from '../../../platform/telemetry/log.ts'
import { parseSpaceLimit, type SpaceLimit, spaceLimits } from '../../../rules/space-limits.ts'
import { stateNames } from '../data-files.ts'

export interface AlarmLimitsOptions {
  readonly files: Files
  readonly directory: string
  readonly logger: Logger
  /** The IDs of the members that have a NOSPACE alarm now. */
  readonly raised: () => readonly bigint[]
}

export class AlarmLimits {
  readonly #options: AlarmLimitsOptions
  readonly #path: string
  /** By the member's ID in hex. It may have alarms that were disarmed since. */
  readonly #limits = new Map<string, SpaceLimit | undefined>()
  /** The load, and then the saves, in order. Never rejects. */
  #pending: Promise<void> | undefined

  constructor(options: AlarmLimitsOptions) {
    this.#options = options
    this.#path = join(options.directory, stateNames.alarmLimits)
  }

  /** Loads the record in the background, and logs the alarms of an earlier run. */
  start(): void {
    if (this.#options.raised().length === 0) return
    this.#enqueue(async () => {
      for (const id of this.#options.raised()) this.#log('the NOSPACE alarm is still raised', id)
    })
  }

  limitOf(memberId: bigint): SpaceLimit | undefined {
    return this.#limits.get(hexId(memberId))
  }

  /** Called when the entry that raises an alarm is applied. */
  onRaised(memberId: bigint, limit: string): void {
    this.#limits.set(hexId(memberId), parseSpaceLimit(limit))
    this.#log('the NOSPACE alarm was raised', memberId)
    this.#enqueue(() => this.#save())
  }

  async close(): Promise<void> {
    await this.#pending
  }

  #log(event: string, memberId: bigint): void {
    const limit = this.limitOf(memberId)
    this.#options.logger.warn(`${event}, so writes that add data are rejected`, {
      'alarm-member-id': hexId(memberId),
      limit: limit && spaceLimits[limit].name,
    })
  }

  #enqueue(work: () => Promise<void>): void {
    const warn = (error: unknown): void =>
      this.#options.logger.warn('cannot use the record of which limit raised the NOSPACE alarm', { error })
    this.#pending = (this.#pending ?? this.#load().catch(warn)).then(work).catch(warn)
  }

  async #load(): Promise<void> {
    const bytes = await this.#options.files.readFile(this.#path).catch((error: unknown) => {
      if (errorCode(error) !== 'ENOENT') throw error
    })
    for (const line of bytes?.toString().split('\n') ?? []) {
      const [id = '', limit = ''] = line.split(' ')
      if (!this.#limits.has(id)) this.#limits.set(id, parseSpaceLimit(limit))
    }
  }

  #save(): Promise<void> {
    const { files, raised } = this.#options
    const lines = raised().map((id) => `${hexId(id)} ${this.limitOf(id) ?? ''}\n`)
    return replaceFile(files, this.#path, lines.join(''))
  }
}
