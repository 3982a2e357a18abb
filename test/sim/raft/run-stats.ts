/** Event counts of a run. They verify coverage, since a simulation in which nothing happens finds nothing. */

export interface RunStats {
  steps: number
  /** Number of terms that had a leader. */
  leaders: number
  entriesCommitted: number
  /** Config changes applied, counted once per member. */
  configsApplied: number
  /** The applied config changes that entered a joint configuration. */
  jointConfigsApplied: number
  /** Entries committed by fast votes, and entries that a new leader recovered from slots. */
  fastCommits: number
  entriesRecovered: number
  /** Entries that a follower committed from decisive offers, and by counting acknowledgements. */
  earlyCommits: number
  countedCommits: number
  /** Reads that a follower confirmed itself. */
  directReads: number
  readsServed: number
  compactions: number
  snapshotsInstalled: number
  crashes: number
  partitions: number
  /** Messages delivered. */
  messages: number
}

export function emptyRunStats(): RunStats {
  return {
    steps: 0,
    leaders: 0,
    entriesCommitted: 0,
    configsApplied: 0,
    jointConfigsApplied: 0,
    fastCommits: 0,
    entriesRecovered: 0,
    earlyCommits: 0,
    countedCommits: 0,
    directReads: 0,
    readsServed: 0,
    compactions: 0,
    snapshotsInstalled: 0,
    crashes: 0,
    partitions: 0,
    messages: 0,
  }
}
