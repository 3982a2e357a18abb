import type { StartStatus } from '../../platform/process/start-progress.ts'
import type { Host } from '../member/host.ts'

/** @param host undefined until the member is about to contact its cluster */
export function describeStart(host: Host | undefined): StartStatus {
  if (host === undefined) return { text: 'opening, importing or fetching the data', isWaiting: false, position: 0 }
  const position = host.running?.machine.appliedIndex ?? 0
  // A stateless member may be waiting for an unreadable log, which has no timeout.
  const isReceiving = !host.condition.is('stateless')
  if (host.receiving) return { text: 'receiving a snapshot', isWaiting: false, isReceiving, position }
  if (host.hasLeader()) return { text: 'catching up with the leader', isWaiting: false, position }
  return { text: 'waiting for a quorum: start the other members, and check their peer URLs', isWaiting: true, position }
}
