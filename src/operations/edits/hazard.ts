/**
 * The refusal of a revert that has no lasting copy of the old values, and whose writes could compact the revision that it reads.
 */
import { quoteShellWord } from '../../base/shell-word.ts'
import { toUint8Array } from '../key-files/bytes.ts'
import type { Batch } from './batches.ts'
import type { Revert } from './model.ts'

/** A larger value may exceed the size of a request that `keelsonctl` sends by default. */
const plainBytesMax = 1.5 * 2 ** 20

/**
 * Returns the refusal if the preview of the last batch has a hazard.
 * @param connectionFlags the flags with which `keelsonctl` reaches the cluster
 */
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
  const { hazard, isNamespaced } = last.preview
  const revert = last.edit.value
  const danger = `this revert's own writes could make --compact-to-fit remove revision ${revert.revision}, which has the old values: ${hazard}.`
  const withCopy =
    'Nothing was written. Run the revert now with keelsonctl on a machine where your home directory or XDG_STATE_HOME is on a writable disk, so that it can copy the old values first.'
  const scope = revert.undo
    ? ['That also reverts the later changes. Check it with --dry-run, or add --only-deleted to undo a delete.']
    : []
  // Behind a proxy with `--namespace`, the same key names other data in a snapshot.
  if (isNamespaced) return [danger, withCopy, ...scope].join('\n')
  // With the store's revision in its name, the snapshot never overwrites an earlier one.
  const file = `revert-${last.planRevision}.db`
  const source = ['--from-snapshot', file, '--to-revision', String(revert.revision)]
  if (largestBytes > plainBytesMax) source.push(`--max-request-bytes=${2 * largestBytes}`)
  return [
    danger,
    `${withCopy} Or save a snapshot now, which needs the root role, and revert from that:`,
    formatCommand('snapshot', 'save', file, ...connectionFlags),
    formatCommand('revert', ...source, ...connectionFlags, ...listKeyArguments(revert)),
    ...scope,
  ].join('\n')
}

/** The arguments with which `keelsonctl revert` selects the same keys. */
function listKeyArguments({ key, prefix, dropEndedLeases, includeLeased }: Revert): string[] {
  const leaseFlags = [
    ...(dropEndedLeases ? ['--drop-ended-leases'] : []),
    ...(includeLeased ? ['--include-leased'] : []),
  ]
  if (key === '') return [...leaseFlags, '--all']
  const text = new TextDecoder().decode(toUint8Array(key))
  return [...leaseFlags, ...(prefix ? [] : ['--exact']), ...(key.startsWith('-') ? ['--'] : []), text]
}

function formatCommand(...words: string[]): string {
  return `  keelsonctl ${words.map(quoteShellWord).join(' ')}`
}
