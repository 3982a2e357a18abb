/**
 * The refusal of a revert that has no lasting copy of the old values, and whose writes could compact the revision that it reads.
 */
import { quoteShellWord } from '../../base/shell-word.ts'
import { toUint8Array } from '../key-files/bytes.ts'
import type { Batch } from './batches.ts'

/** A larger value may exceed the size of a request that `keelsonctl` sends by default. */
const plainBytesMax = 1.5 * 2 ** 20

export interface EndangeredRevert {
  /** A key or a prefix, as text. The empty prefix selects all keys. */
  readonly key: string
  readonly isPrefix: boolean
  readonly revision: number
  readonly dropsEndedLeases: boolean
  readonly includesLeased: boolean
  /** The size of the largest restored key with its value. */
  readonly largestBytes: number
  /** The store's revision. It is in the snapshot's name, so that the advice never overwrites an earlier snapshot. */
  readonly currentRevision: number
  /** True behind a proxy with `--namespace`, where the same key names other data in a snapshot. */
  readonly isNamespaced?: boolean
}

/** Returns the refusal if the preview of the last batch has a hazard. */
export async function findHazard(
  batches: Iterable<Batch> | AsyncIterable<Batch>,
  connectionFlags: readonly string[] = [],
): Promise<string | undefined> {
  let last: Batch | undefined
  let largestBytes = 0
  for await (last of batches) {
    for (const { key, afterBytes } of last.changes) largestBytes = Math.max(largestBytes, key.length + afterBytes)
  }
  if (last?.edit.case !== 'revert' || last.preview.hazard === '') return undefined
  const { key, prefix, revision, dropEndedLeases = false, includeLeased = false, undo } = last.edit.value
  const revert = {
    key: new TextDecoder().decode(toUint8Array(key)),
    isPrefix: prefix,
    revision,
    dropsEndedLeases: dropEndedLeases,
    includesLeased: includeLeased,
    largestBytes,
    currentRevision: last.planRevision,
    isNamespaced: last.preview.isNamespaced ?? false,
  }
  const scope =
    '\nThat also reverts the later changes. Check it with --dry-run, or add --only-deleted to undo a delete.'
  return describeRevertHazard(revert, last.preview.hazard, connectionFlags) + (undo ? scope : '')
}

/**
 * @param cause the `hazard` of the preview
 * @param connectionFlags the flags with which `keelsonctl` reaches the cluster
 */
export function describeRevertHazard(
  {
    key,
    isPrefix,
    revision,
    dropsEndedLeases,
    includesLeased,
    largestBytes,
    currentRevision,
    isNamespaced,
  }: EndangeredRevert,
  cause: string,
  connectionFlags: readonly string[] = [],
): string {
  const danger = `this revert's own writes could make --compact-to-fit remove revision ${revision}, which has the old values: ${cause}.`
  const withCopy =
    'Nothing was written. Run the revert now with keelsonctl on a machine where your home directory or XDG_STATE_HOME is on a writable disk, so that it can copy the old values first.'
  if (isNamespaced) return `${danger}\n${withCopy}`
  const file = `revert-${currentRevision}.db`
  const selection =
    key === '' ? ['--all'] : [...(isPrefix ? [] : ['--exact']), ...(key.startsWith('-') ? ['--'] : []), key]
  const source = ['--from-snapshot', file, '--to-revision', String(revision)]
  if (largestBytes > plainBytesMax) source.push(`--max-request-bytes=${2 * largestBytes}`)
  const leaseFlags = [
    ...(dropsEndedLeases ? ['--drop-ended-leases'] : []),
    ...(includesLeased ? ['--include-leased'] : []),
  ]
  const format = (...words: string[]): string => `  keelsonctl ${words.map(quoteShellWord).join(' ')}`
  return [
    danger,
    `${withCopy} Or save a snapshot now, which needs the root role, and revert from that:`,
    format('snapshot', 'save', file, ...connectionFlags),
    format('revert', ...source, ...connectionFlags, ...leaseFlags, ...selection),
  ].join('\n')
}
