import type { CommandRequest, CommandResults } from '../../../protocols/api/calls/member-port.ts'
import type { DeleteRangeResult, OpResult, PutResult, TxnResult } from '../../../state/mvcc/types/requests.ts'

/**
 * Returns the revision that an applied command created, or undefined if it changed no key. The result of such a command
 * has the store's current revision, which another command created.
 */
export function writtenRevision(kind: CommandRequest['case'], result: unknown): number | undefined {
  if (result === undefined) return undefined
  if (kind === 'put') return (result as PutResult).revision
  if (kind === 'txn') {
    const { responses, revision } = result as TxnResult
    return responses.some(hasChangedKeys) ? revision : undefined
  }
  if (kind !== 'deleteRange' && kind !== 'leaseRevoke') return undefined
  const { deleted = 0, revision } = result as DeleteRangeResult | CommandResults['leaseRevoke']
  return deleted > 0 ? revision : undefined
}

function hasChangedKeys(op: OpResult): boolean {
  if (op.case === 'responseTxn') return op.value.responses.some(hasChangedKeys)
  return op.case === 'responsePut' || (op.case === 'responseDeleteRange' && op.value.deleted > 0)
}
