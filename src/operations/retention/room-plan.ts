/** Decides which snapshots a save deletes from a full file system, although `--keep` would keep them. Pure. */

/** This many older snapshots always stay, because the save can still fail, and the newest one may have the mistake. */
export const olderSnapshotsMin = 2

export interface SizedSnapshot {
  readonly name: string
  /** The space that its deletion frees, which is 0 for a file that has another link. */
  readonly bytes: number
}

export interface RoomFacts {
  /** The stored snapshots that the new one continues, oldest first. */
  readonly continued: readonly SizedSnapshot[]
  /** The size of the files that could not be written. */
  readonly neededBytes: number
  readonly freeBytes: number
}

/**
 * Returns the fewest oldest snapshots whose sizes make room, or none if all that may be deleted would not make room.
 *
 * Example: the snapshots 1 to 5 have 10 MB each, and 4 MB are free. A new snapshot of 12 MB deletes snapshot 1, and one of 30 MB
 * deletes 1 to 3. One of 40 MB deletes nothing, because 4 and 5 must stay.
 */
export function chooseOldestForRoom({ continued, neededBytes, freeBytes }: RoomFacts): SizedSnapshot[] {
  // The write has failed, so free space that should have sufficed is not usable. The file system may be out of inodes.
  let roomBytes = freeBytes < neededBytes ? freeBytes : 0
  const chosen: SizedSnapshot[] = []
  for (const snapshot of continued.slice(0, -olderSnapshotsMin)) {
    if (snapshot.bytes === 0) continue
    chosen.push(snapshot)
    roomBytes += snapshot.bytes
    if (roomBytes >= neededBytes) return chosen
  }
  return []
}
