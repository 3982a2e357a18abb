/** The warning about a snapshot that may be outdated. `keelsonctl snapshot save` and the console both give it. */

export function describeUnconfirmedMember(member: string, cause: string): string {
  return `${member} could not confirm with a quorum that it is up to date (${cause})`
}

/** @param doubt a clause that gives the reason */
export function formatSnapshotWarning(doubt: string): string {
  return `Warning: ${doubt}, so the snapshot may lack acknowledged writes`
}
