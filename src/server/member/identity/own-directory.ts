/** What an opened member knows about its own data directory, and about those of its peers. */
import { assert } from '../../../base/assert.ts'
import { hexId } from '../../../base/bytes.ts'
import type { Entry } from '../../../consensus/raft/entry.ts'
import type { DirectoryRecord } from '../../../generated/keelson/directory.ts'
import type { Entropy } from '../../../platform/io/entropy.ts'
import { type Files, isFailedRead } from '../../../platform/io/files.ts'
import type { Logger } from '../../../platform/telemetry/log.ts'
import { adoptedPrefix, findDirectory, mergeDirectories, type Publication } from '../../../state/cluster/directories.ts'
import { readPublication } from '../loop/command-prefix.ts'
import type { StateMachine } from '../state/state-machine.ts'
import { type DirectoryFile, readDirectoryFile, writeDirectoryFile } from './directory-file.ts'

export interface DirectoryFacts extends DirectoryFile {
  readonly records: readonly DirectoryRecord[]
  readonly revision: number
}

interface Parts {
  readonly files: Files
  readonly directory: { readonly wal: string }
  readonly entropy: Entropy
  readonly logger: Logger
  readonly memberId: bigint
  readonly machine: StateMachine
}

export class OwnDirectory {
  readonly #parts: Parts
  /** After a crash, the state may lack records that are in the log, and peers connect before the log is replayed. */
  readonly #unapplied: readonly (Publication & { readonly index: number })[]
  readonly id: string
  #storedOriginId: string | undefined

  /** Reads the directory's ID, or durably gives it one. @param log the entries on disk */
  static async open(parts: Parts, log: readonly Entry[]): Promise<OwnDirectory> {
    const { files, directory, machine, memberId } = parts
    const file = await readDirectoryFile(files, directory.wal).catch((error: unknown) => {
      if (!isFailedRead(error) || findDirectory(machine.membership.directories, memberId) === '') throw error
      parts.logger.warn("cannot read this data directory's ID, so the cluster's record replaces it", { error })
      return undefined
    })
    const own = new OwnDirectory(parts, log, file)
    if (file === undefined) {
      await own.store()
      parts.logger.debug("stored this data directory's ID", { 'directory-id': own.id })
    }
    assert(own.#storedOriginId !== undefined, "a directory's ID is on disk before any peer sees it", own.id)
    return own
  }

  private constructor(parts: Parts, log: readonly Entry[], file: DirectoryFile | undefined) {
    const { machine, memberId, entropy } = parts
    this.#parts = parts
    this.#unapplied = log.flatMap(({ type, index, data }) => {
      const publication = type === 'normal' && index > machine.appliedIndex ? readPublication(data) : undefined
      return publication === undefined ? [] : [{ ...publication, index }]
    })
    const prefix = log.length > 0 || machine.appliedIndex > 1 ? adoptedPrefix : ''
    // A directory that holds its member's record has only lost the file, because any other has a file or voids the record.
    this.id = file?.id ?? (findDirectory(this.#records, memberId) || prefix + hexId(entropy.u64()))
    this.#storedOriginId = file?.origin.id
  }

  get facts(): DirectoryFacts {
    const { membership, store } = this.#parts.machine
    return { id: this.id, origin: membership.origin, records: this.#records, revision: store.revision }
  }

  /** Updates the file if the origin has changed. */
  async store(): Promise<void> {
    const { facts } = this
    if (facts.origin.id === this.#storedOriginId) return
    await writeDirectoryFile(this.#parts.files, this.#parts.directory.wal, facts)
    this.#storedOriginId = facts.origin.id
  }

  get #records(): readonly DirectoryRecord[] {
    const { membership, appliedIndex } = this.#parts.machine
    return this.#unapplied
      .filter(({ index }) => index > appliedIndex)
      .reduce((records, each) => mergeDirectories(records, each, each.index), membership.directories)
  }
}
