import { formatTime } from '../base/human-time.ts'
import type { Origin } from '../generated/keelson/origin.ts'

/** Returns a predicate for "the cluster", such as "started empty at 2027-01-01T00:00:00.000Z". */
export function describeOrigin({ kind, timeMs, source, sourceRevision }: Origin): string {
  const at = `at ${formatTime(timeMs)}`
  switch (kind) {
    case 'empty':
      return `started empty ${at}`
    case 'restored':
      return `was restored ${at} from ${source || 'a backup'}, revision ${sourceRevision}`
    case 'forced':
      return `was recovered from one member ${at}, revision ${sourceRevision}`
    case 'replica':
      return `started as a replica ${at}`
    case 'promoted':
      return `was promoted from a replica ${at}, revision ${sourceRevision}`
    default:
      return `began before ${formatTime(timeMs)}`
  }
}
