import { LeaseService } from '../../generated/etcdserverpb/lease.ts'
import { rpcTable } from '../../rules/rpc-table.ts'

/** Which of the present connections to close gracefully. */
export interface Dismissal {
  /** Receives the `connection` of the calls. */
  readonly selects: (connection: object) => boolean
  /** True if requests fail at this member anyway, so that a connection is closed even at the risk of failing one. */
  readonly isUrgent: boolean
}

/**
 * True if a connection must get no GOAWAY while this call is open. Node.js cannot ping after a GOAWAY, so a grpc-js client
 * drops all its calls at the next keepalive. Watches and renewals resume, but a write, a backup or a wait for a lock
 * would fail.
 */
export function postponesGoAway({ isUrgent }: Dismissal, path: string, userAgent: string | undefined): boolean {
  if (userAgent?.includes('grpc-node-js/') !== true) return false
  const { isLocal = false, recovery, underOverload } = rpcTable.get(path) ?? {}
  if (isUrgent) return isLocal || underOverload === 'blocking'
  return recovery !== 'resume' && path !== LeaseService.methods.leaseKeepAlive.path
}
