/** Names what a plan would destroy, besides the values that the user has asked to replace. */
import { hexId } from '../../base/hex-id.ts'
import { isLockKey } from '../../rules/lock-key.ts'
import { type Change, formatKeyCount, isWrite, quoteKey } from './model.ts'

const keysNamed = 5

interface Loss {
  applies(change: Change): boolean
  describe(count: string): string
  /** The lease to name beside each key. */
  readonly lease?: 'beforeLease' | 'afterLease'
}

const endsLease = ({ beforeLease, afterLease }: Change): boolean => beforeLease !== 0n && afterLease !== beforeLease
const isLock = ({ key, beforeLease }: Change): boolean => isLockKey(key, beforeLease)

const losses: readonly Loss[] = [
  {
    applies: ({ isMoved }) => isMoved,
    describe: (count) =>
      `This can leave ${count} under neither name, because it undoes a rename without restoring the old name`,
  },
  {
    applies: ({ isLaterWrite }) => isLaterWrite,
    describe: (count) => `This discards later writes to ${count}`,
  },
  {
    applies: (change) => endsLease(change) && isLock(change),
    describe: (count) => `This removes ${count} of a lock or an election, so each holder or waiter loses its place`,
    lease: 'beforeLease',
  },
  {
    applies: (change) => endsLease(change) && !isLock(change),
    describe: (count) => `This takes ${count} away from a running client's lease`,
    lease: 'beforeLease',
  },
  {
    applies: ({ afterLease }) => afterLease !== 0n,
    describe: (count) => `This writes ${count} with a lease, and such a key disappears when its lease ends`,
    lease: 'afterLease',
  },
]

/** Returns a sentence for each kind of loss, the worst first. */
export function describeLosses(changes: readonly Change[]): string[] {
  return losses.flatMap(({ applies, describe, lease }) => {
    const lost = changes.filter((change) => isWrite(change) && applies(change))
    if (lost.length === 0) return []
    const names = lost.slice(0, keysNamed).map((change) => {
      return quoteKey(change.key) + (lease ? ` (lease ${hexId(change[lease]).padStart(16, '0')})` : '')
    })
    const more = lost.length > keysNamed ? ` and ${(lost.length - keysNamed).toLocaleString('en')} more` : ''
    return `${describe(formatKeyCount(lost.length))}: ${names.join(', ')}${more}.`
  })
}

/** True if a preview should list the change before the others. */
export function needsAttention(change: Change): boolean {
  return !isWrite(change) || losses.some(({ applies }) => applies(change))
}
