/**
 * Decides whether a save may overwrite the file that has its name. Pure.
 *
 * `replace.ts` gathers the facts. The rows go from the best evidence to the weakest: the changes in the two snapshots, their
 * records, and the old file's size and age. The first row that applies is the verdict.
 */
import { defined } from '../../base/assert.ts'

/** Each string is a clause about the old file. */
export interface ReplaceFacts {
  /** The old file's revision, if the comparison is complete. */
  readonly revision?: number | undefined
  /** The evidence of a complete comparison that the old file has writes which the new snapshot lacks. */
  readonly lostWrites?: string | undefined
  /** Why the comparison has failed. The remaining facts are gathered only in that case. */
  readonly readError?: string | undefined
  /** Like `lostWrites`, but from the records alone. */
  readonly lostByRecords?: string | undefined
  /** Undefined if the size and the age are unknown too. */
  readonly unread?: UnreadFile | undefined
}

/** What is known about a file without reading it. */
export interface UnreadFile {
  readonly bytes: number
  /** Undefined in S3, and if the new snapshot does not record when its cluster began. */
  readonly isOlderThanCluster: boolean | undefined
  /** True if the new snapshot has never had a key. */
  readonly isNewEmpty: boolean
}

/** `keep` gives the old file another name first. `replaceUncompared` warns. */
export type ReplaceVerdict =
  { readonly action: 'replace' } | { readonly action: 'keep' | 'replaceUncompared'; readonly reason: string }

type Row = readonly [applies: (facts: ReplaceFacts) => boolean, verdict: (facts: ReplaceFacts) => ReplaceVerdict]

/** A database has at least four pages. */
const snapshotBytesMin = 4 * 4096

const otherwise = (): boolean => true

// biome-ignore format: one row per verdict
const table: readonly Row[] = [
  [(f) => f.lostWrites !== undefined,                                  (f) => keep(f.lostWrites)],
  [(f) => f.readError === undefined,                                   () => ({ action: 'replace' })],
  // A damaged file may still be worth a salvage.
  [(f) => f.lostByRecords !== undefined,                               (f) => keep(f.lostByRecords)],
  [(f) => f.unread === undefined || f.unread.bytes < snapshotBytesMin, replaceUncompared],
  [(f) => f.unread?.isOlderThanCluster === true,                       (f) => keepUnread(f, 'it is older than this cluster')],
  [(f) => f.unread?.isOlderThanCluster === false,                      replaceUncompared],
  [(f) => f.unread?.isNewEmpty === true,                               (f) => keepUnread(f, 'it is not known to be empty like the new one')],
  // Keeping every unreadable file would fill the disk of a script that encrypts each snapshot in place, or gives it to another user.
  [otherwise,                                                          replaceUncompared],
]

/** Example: a file that another user owns cannot be read. It is kept if it is older than the cluster, and replaced if it is newer. */
export function judgeReplacement(facts: ReplaceFacts): ReplaceVerdict {
  const row = table.find(([applies]) => applies(facts))
  const [, verdict] = defined(row, 'the last row always applies')
  return verdict(facts)
}

function keep(evidence: string | undefined): ReplaceVerdict {
  return { action: 'keep', reason: defined(evidence, 'the row has found evidence') }
}

function keepUnread({ readError }: ReplaceFacts, evidence: string): ReplaceVerdict {
  return keep(`${evidence}, and cannot be read: ${readError}`)
}

function replaceUncompared({ readError }: ReplaceFacts): ReplaceVerdict {
  return { action: 'replaceUncompared', reason: defined(readError, 'only a failed read prevents the comparison') }
}
