/** Classifies calls for client statistics and audit levels. */
import { Code, errorTable } from '../../base/errors.ts'
import { type CallKind, rpcTable } from '../../base/rpc-table.ts'
import { isReadVariant } from '../api/read-variant.ts'

/**
 * An HTTP route that is not an RPC is `admin`, which every audit level records.
 * @param request undefined if it has not arrived
 */
export function kindOf(path: string, request: unknown): CallKind {
  if (request !== undefined && isReadVariant(path, request)) return 'read'
  return rpcTable.get(path)?.kind ?? 'admin'
}

/** etcd reports these denials as `InvalidArgument`. */
const denialTexts: ReadonlySet<string> = new Set([
  errorTable.UserEmpty.text,
  errorTable.AuthFailed.text,
  errorTable.AuthOldRevision.text,
])

/** True if a call failed because its caller lacks valid credentials or a permission. */
export function isDenial(code: Code, statusText: string): boolean {
  if (code === Code.OK) return false
  return code === Code.PermissionDenied || code === Code.Unauthenticated || denialTexts.has(statusText)
}
