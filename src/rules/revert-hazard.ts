/**
 * The refusal of a revert that has no lasting copy of the old values, and whose writes could compact the revision that it reads.
 * `keelsonctl` and the console share it.
 */
import { quoteShellWord } from '../base/shell-word.ts'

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
