/**
 * Chooses the backup for `--restore-from=latest`.
 *
 * A cluster that was reinstalled empty saves its backups next to those of its predecessor. They are newer, and in time they
 * have higher revisions, so neither the time nor the revision identifies the backup that is wanted.
 *
 * Backups are therefore grouped into installations by their member IDs, which are random for each bootstrap and include the
 * removed members. An installation is eligible if it is the first that has data, or if it began from a restore. The eligible
 * installation with the most recent backup provides its furthest state.
 */

/** A snapshot, or the generations that one cluster has in the archive. */
export interface Backup {
  readonly name: string
  /** The times of its oldest and its newest state. */
  readonly fromMs: number
  readonly toMs: number
  /** The revision of its newest state. */
  readonly revision: number
  readonly memberIds: readonly string[]
  /** True if a restore had raised the revision before `fromMs`. */
  readonly isRaised: boolean
}

export interface UnreadableBackup extends Pick<Backup, 'name' | 'fromMs' | 'toMs'> {
  readonly problem: string
}

export interface Choice<B> {
  readonly chosen: B
  /** The furthest backup of each installation that began empty and has a backup after `chosen`. */
  readonly passedOver: readonly B[]
}

interface Installation<B> {
  readonly first: B
  readonly furthest: B
  readonly toMs: number
}

const emptyRevision = 1

/**
 * Returns undefined if there is no backup at all.
 * @throws Error if an unreadable backup could change the choice
 */
export function chooseBackup<B extends Backup>(
  backups: readonly B[],
  unreadable: readonly UnreadableBackup[],
): Choice<B> | undefined {
  let best: Installation<B> | undefined
  const reinstalled: Installation<B>[] = []
  for (const next of groupByMembers(backups)) {
    if (best === undefined || best.furthest.revision <= emptyRevision) best = next
    else if (!next.first.isRaised) reinstalled.push(next)
    else if (next.toMs >= best.toMs) best = next
  }
  const decisive = unreadable.findLast((each) => best === undefined || couldDisplace(each, best))
  if (decisive !== undefined) {
    throw new Error(
      `${decisive.name} may be the backup to restore, but cannot be read: ${decisive.problem}. ` +
        'Make it readable, move it out of the target, or name another backup in restore.from',
    )
  }
  if (best === undefined) return undefined
  const { furthest: chosen, toMs } = best
  return { chosen, passedOver: reinstalled.filter((each) => each.toMs >= toMs).map(({ furthest }) => furthest) }
}

/** An unreadable backup may be newer, or may be the history that shows this installation to be an empty reinstall. */
function couldDisplace(unreadable: UnreadableBackup, { first, toMs }: Installation<Backup>): boolean {
  return unreadable.toMs >= toMs || (!first.isRaised && unreadable.fromMs < first.fromMs)
}

/** Returns the installations in the order in which they began. */
function groupByMembers<B extends Backup>(backups: readonly B[]): Installation<B>[] {
  let groups: B[][] = []
  for (const backup of backups) {
    const sharesMember = ({ memberIds }: B): boolean => memberIds.some((id) => backup.memberIds.includes(id))
    const linked = groups.filter((group) => group.some(sharesMember))
    groups = [...groups.filter((group) => !linked.includes(group)), [backup].concat(...linked)]
  }
  const installations = groups.map((group) => ({
    first: group.reduce((a, b) => (a.fromMs <= b.fromMs ? a : b)),
    // Within an installation, revisions are more exact than the clocks of different pods.
    furthest: group.reduce((a, b) => ((a.revision - b.revision || a.toMs - b.toMs) >= 0 ? a : b)),
    toMs: Math.max(...group.map(({ toMs }) => toMs)),
  }))
  return installations.sort((a, b) => a.first.fromMs - b.first.fromMs)
}
