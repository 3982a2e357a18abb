/**
 * Moves aside and deletes the directories of a volume's former members.
 *
 * Deletion takes proof that the cluster has all of the member's writes: the member knew of no other history, and a quorum
 * committed its removal. Everything else becomes kept data, under a name that no release deletes.
 */
import { join } from 'node:path'
import { assert } from '../../base/assert.ts'
import { hexId } from '../../base/bytes.ts'
import { type Files, isResourceShortage } from '../../platform/io/files.ts'
import type { Logger } from '../../platform/telemetry/log.ts'
import { deleteCatchUpFiles } from '../member/catch-up-files.ts'
import { dataNames, memberDirectory, stateDirectories, walDirectory } from '../member/data-files.ts'
import { holdsOtherHistory, listKeptData } from '../member/kept-data.ts'

export class FormerMembers {
  readonly #files: Files
  readonly #dataDir: string
  readonly #member: string
  readonly #logger: Logger

  constructor(files: Files, dataDir: string, logger: Logger) {
    this.#files = files
    this.#dataDir = dataDir
    this.#member = memberDirectory(dataDir)
    this.#logger = logger
  }

  /** True if `member` holds a state or a log, even an unreadable one. */
  async hasMemberData(): Promise<boolean> {
    for (const path of [...Object.values(stateDirectories(this.#member)), walDirectory(this.#member)]) {
      if ((await this.#files.stat(path))?.isDirectory && (await this.#mayHaveEntries(path))) return true
    }
    return holdsOtherHistory(this.#files, this.#member)
  }

  /** True if the volume must not be deleted automatically. */
  async mayHoldOnlyCopy(): Promise<boolean> {
    if (await holdsOtherHistory(this.#files, this.#member)) return true
    return (await listKeptData(this.#files, this.#dataDir)).length > 0
  }

  /** Leaves a `member` without data. */
  async setAside(id: bigint, isRemovedByQuorum: boolean): Promise<void> {
    // A repeat after a crash finds nothing to move, and must not replace what the first attempt moved.
    if (!(await this.hasMemberData())) return
    await deleteCatchUpFiles(this.#files, this.#member, this.#logger)
    if (!isRemovedByQuorum || (await holdsOtherHistory(this.#files, this.#member))) await this.#keep(this.#member, id)
    else {
      const directory = join(this.#dataDir, dataNames.obsoletePrefix + hexId(id))
      await this.#delete(directory)
      await this.#move(this.#member, directory)
      this.#logger.warn('moved aside the data of a removed member', { directory, 'member-id': hexId(id) })
    }
    await this.#files.makeDirectory(this.#member)
  }

  /** Empties `member` after an interrupted first start, which acknowledged nothing. */
  async discardFirstStart(): Promise<void> {
    if (await holdsOtherHistory(this.#files, this.#member)) await this.#keep(this.#member, 0n)
    else await this.#delete(this.#member)
    await this.#files.makeDirectory(this.#member)
  }

  /** @param isRemovedByQuorum asked again, because the quorum may have been lost and recovered since `setAside` */
  async deleteObsolete(isRemovedByQuorum: (id: bigint) => boolean): Promise<void> {
    for (const name of await this.#files.list(this.#dataDir)) {
      const hex = name.slice(dataNames.obsoletePrefix.length)
      if (!name.startsWith(dataNames.obsoletePrefix) || !/^[\da-f]+$/.test(hex)) continue
      const path = join(this.#dataDir, name)
      const id = BigInt(`0x${hex}`)
      const isObsolete = isRemovedByQuorum(id) && !(await holdsOtherHistory(this.#files, path))
      await (isObsolete ? this.#delete(path) : this.#keep(path, id))
    }
  }

  async #mayHaveEntries(directory: string): Promise<boolean> {
    try {
      return (await this.#files.list(directory)).length > 0
    } catch (error) {
      if (isResourceShortage(error)) throw error
      this.#logger.warn('cannot list a directory; assuming that it holds data', { directory, error })
      return true
    }
  }

  async #delete(path: string): Promise<void> {
    assert(!(await holdsOtherHistory(this.#files, path)), 'another history is never deleted', path)
    await this.#files.remove(path)
    await this.#files.syncDirectory(this.#dataDir)
  }

  async #keep(path: string, id: bigint): Promise<void> {
    const prefix = join(this.#dataDir, `${dataNames.keptMemberPrefix}${hexId(id)}.`)
    let number = 1
    while ((await this.#files.stat(prefix + number)) !== undefined) number++
    await this.#move(path, prefix + number)
    this.#logger.warn('kept the data of a former member, which may hold the only copy of some writes', {
      directory: prefix + number,
      advice: "see 'keelsonctl kept remove --help'",
    })
  }

  async #move(from: string, to: string): Promise<void> {
    await this.#files.rename(from, to)
    await this.#files.syncDirectory(this.#dataDir)
  }
}
