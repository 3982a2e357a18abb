/** The refusal of a revert whose writes could compact the revision that it reads. `keelsonctl` and the console share it. */
import { quoteShellWord } from './shell-word.ts'

/** A larger value may exceed the size of a request that `keelsonctl` sends by default. */
const plainBytesMax = 1.5 * 2 ** 20

export interface EndangeredRevert {
  /** A key or a prefix, as text. The empty prefix selects all keys. */
  readonly key: string
  readonly isPrefix: boolean
  readonly revision: number
  readonly dropsEndedLeases: boolean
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
  { key, isPrefix, revision, dropsEndedLeases, largestBytes, currentRevision, isNamespaced }: EndangeredRevert,
  cause: string,
  connectionFlags: readonly string[] = [],
): string {
  const danger = `this revert's own writes could make --compact-to-fit remove revision ${revision}, which has the old values: ${cause}.`
  if (isNamespaced)
    return `${danger}\nNothing was written. Run this command now against a member instead of the proxy, with the proxy's --namespace before the key. It then prints how to revert from a snapshot.`
  const file = `revert-${currentRevision}.db`
  const selection =
    key === '' ? ['--all'] : [...(isPrefix ? [] : ['--exact']), ...(key.startsWith('-') ? ['--'] : []), key]
  const source = ['--from-snapshot', file, '--to-revision', String(revision)]
  if (largestBytes > plainBytesMax) source.push(`--max-request-bytes=${2 * largestBytes}`)
  const format = (...words: string[]): string => `  keelsonctl ${words.map(quoteShellWord).join(' ')}`
  return [
    danger,
    'Nothing was written. Save a snapshot now, which needs the root role, and revert from that:',
    format('snapshot', 'save', file, ...connectionFlags),
    format('revert', ...source, ...connectionFlags, ...(dropsEndedLeases ? ['--drop-ended-leases'] : []), ...selection),
  ].join('\n')
}
