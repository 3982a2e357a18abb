/** Tells an operator which backups a refused restore could use. */
import { errorMessage } from '../../base/error-message.ts'
import { formatByteSize } from '../../base/format-size.ts'
import { formatTime } from '../../base/human-time.ts'
import type { AmbiguousBackups } from './lineage.ts'
import { describeCluster } from './ownership.ts'
import type { Backup } from './records.ts'

export interface SelectableBackup extends Backup {
  /** The size of a snapshot, or of a generation's base. It can take a request. */
  readonly readBytes: () => Promise<number>
  /** Selects exactly one generation of an archive. */
  readonly baseId?: string | undefined
  /** True if a generation is damaged after `revision` and `toMs`, so that a restore must name one of them. */
  readonly hasDamagedEnd?: boolean
}

/** @param formatFlag returns the flag that selects a backup. For a generation, `id` is a value for `--cluster`. */
export async function listChoices<B extends SelectableBackup>(
  cause: AmbiguousBackups,
  backups: readonly B[],
  formatFlag: (backup: B, id: string | undefined) => string,
): Promise<Error> {
  const choices = backups.filter((each) => cause.choices.includes(each)).sort((a, b) => a.toMs - b.toMs)
  const describe = async (backup: B): Promise<string> => {
    const { name, revision, toMs, origin, baseId } = backup
    const size = await backup.readBytes().then(formatByteSize, (error) => `size unknown: ${errorMessage(error)}`)
    // Unlike the ID of a base, that of an origin also selects the generations that follow.
    const isExact =
      cause.doubt !== 'unreadable' && choices.every((each) => each === backup || each.origin?.id !== origin?.id)
    const flag = formatFlag(backup, isExact ? (origin?.id ?? baseId) : baseId)
    return `${flag} for ${name} (revision ${revision} at ${formatTime(toMs)}, ${size}; ${describeCluster(backup)})`
  }
  if (choices.length === 0) return cause
  return new Error(`${cause.message}. The choices are ${(await Promise.all(choices.map(describe))).join(', or ')}`, {
    cause,
  })
}
