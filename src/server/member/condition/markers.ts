/**
 * The files that carry a condition across restarts. They are on a disk that may damage data, so a marker with unreadable
 * contents still counts.
 */
import { join } from 'node:path'
import { errorCode, type Files } from '../../../platform/io/files.ts'
import { replaceFile } from '../../../platform/io/replace-file.ts'
import { divergedMemberAdvice } from '../../../rules/divergence-advice.ts'
import { damageMarkerPath, divergenceMarkerPath, memberNames, stateDirectories } from '../data-files.ts'
import type { Damage, Divergence, Verdict } from './transitions.ts'

/** For stored data: a marker from before 0.6 has only the message, with the text of Node.js, glibc or musl. */
const legacyReadErrorPattern = /(Input\/output|I\/O) error/i

/** This member has another history than a majority, and stays down until an operator decides or a majority has its history. */
export class HistoryDiverged extends Error {
  override readonly name = 'HistoryDiverged'

  constructor({ reason, majority }: Divergence) {
    // Without a majority, the reason is the message of `LogDiverged`, which has this advice.
    super(majority.length === 0 ? reason : `${reason}. ${divergedMemberAdvice}`)
  }
}

export class Markers {
  readonly #files: Files
  readonly #state: string
  readonly #damage: string
  /** A state with this marker is never deleted. Whatever replaces the state renames it. */
  readonly #divergence: string
  readonly #legacyDivergence: string
  readonly #comparison: string

  /** @param member the directory that contains `state` */
  constructor(files: Files, member: string) {
    this.#files = files
    this.#state = stateDirectories(member).current
    this.#damage = damageMarkerPath(member)
    this.#divergence = divergenceMarkerPath(this.#state)
    this.#legacyDivergence = join(member, memberNames.legacyDivergenceMarker)
    this.#comparison = join(member, memberNames.comparisonRecord)
  }

  async readDamage(): Promise<Damage | undefined> {
    // The read error that the marker records may still last, and hit the marker too.
    const fields = await readFields(this.#files, this.#damage, {
      damage: `${this.#damage} cannot be read`,
      mayPass: true,
    })
    if (fields === undefined) return undefined
    const { damage: message, mayPass } = fields
    if (typeof message !== 'string') return { message: `${this.#damage} marks the state as damaged`, mayPass: false }
    return { message, mayPass: typeof mayPass === 'boolean' ? mayPass : legacyReadErrorPattern.test(message) }
  }

  markDamaged({ message, mayPass }: Damage): Promise<void> {
    return this.#write(this.#damage, { damage: message, mayPass })
  }

  clearDamage(): Promise<void> {
    return this.#files.remove(this.#damage)
  }

  /** Returns the verdict that keeps this member down, if there is one. */
  async readVerdict(): Promise<Verdict | undefined> {
    const { reason, majority, outvoted, commit, needsFullHash, isFinal } =
      (await readFields(this.#files, this.#divergence)) ?? {}
    const ids = Array.isArray(majority) ? majority.filter((id) => /^\d+$/.test(id)).map(BigInt) : []
    const scope = {
      commit: typeof commit === 'number' ? commit : undefined,
      needsFullHash: needsFullHash !== false,
      isFinal: isFinal === true,
    }
    if (outvoted === true || ids.length > 0) return { reason: String(reason), majority: ids, ...scope }
    if ((await this.#files.stat(this.#legacyDivergence)) === undefined) return undefined
    return { reason: (await this.#files.readFile(this.#legacyDivergence)).toString().trim(), majority: [], ...scope }
  }

  async markOutvoted(verdict: Verdict): Promise<void> {
    await this.#files.makeDirectory(this.#state)
    await this.#write(this.#divergence, { ...verdict, majority: verdict.majority.map(String), outvoted: true })
  }

  /** A majority has this state's history after all. The state stays protected until `releaseState`. */
  async liftVerdict({ reason }: Verdict): Promise<void> {
    await this.#write(this.#divergence, { reason, majority: [], undecided: true })
    await this.#files.remove(this.#legacyDivergence)
  }

  /** Protects the state from deletion until `releaseState`. */
  async keepState(reason: string, otherHash = false): Promise<void> {
    // A verdict protects the state too, and must outlast the findings of an appeal.
    if ((await this.readVerdict()) !== undefined) return
    const earlier = await readFields(this.#files, this.#divergence)
    // A stored marker of release 0.4 does not say when it may be removed.
    const undecided = earlier?.['reason'] === undefined || earlier['undecided'] === true
    await this.#write(this.#divergence, { reason, majority: [], undecided, otherHash })
  }

  /** True if only a scrub can clear the state. An unreadable marker may have been a scrub's verdict. */
  async needsScrub(): Promise<boolean> {
    const fields = await readFields(this.#files, this.#divergence)
    return fields !== undefined && (fields['otherHash'] === true || fields['reason'] === undefined)
  }

  async releaseState(): Promise<void> {
    if ((await readFields(this.#files, this.#divergence))?.['undecided'] === true)
      await this.#files.remove(this.#divergence)
  }

  /** Ties a process's comparison to this data directory, because the member's next process may start on another volume. */
  recordComparison(instance: string): Promise<void> {
    return this.#write(this.#comparison, { instance })
  }

  /** True if one of these processes made the last comparison in this data directory. */
  async wasComparedIn(instances: readonly string[]): Promise<boolean> {
    const fields = await readFields(this.#files, this.#comparison)
    return instances.some((instance) => instance === fields?.['instance'])
  }

  /** The operator has declared this state to be the one that counts. */
  async clearVerdict(): Promise<void> {
    for (const path of [this.#divergence, this.#legacyDivergence]) {
      if ((await this.#files.stat(path)) === undefined) continue
      await this.#files.remove(path)
      await this.#files.syncDirectory(join(path, '..'))
    }
  }

  #write(path: string, fields: object): Promise<void> {
    return replaceFile(this.#files, path, `${JSON.stringify(fields)}\n`)
  }
}

/** Reads a JSON object. Returns undefined if the file does not exist, and no fields if it is damaged. */
export async function readFields(
  files: Files,
  path: string,
  ifUnreadable: Record<string, unknown> = {},
): Promise<Record<string, unknown> | undefined> {
  if ((await files.stat(path)) === undefined) return undefined
  try {
    return { ...JSON.parse((await files.readFile(path)).toString()) }
  } catch (error) {
    if (error instanceof SyntaxError) return {}
    if (errorCode(error) === 'EIO') return ifUnreadable
    throw error
  }
}
