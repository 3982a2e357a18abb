/** Classifies calls for client statistics and audit levels. */

import { ClusterService } from '../../generated/etcdserverpb/cluster.ts'
import { KvService, type RangeRequest } from '../../generated/etcdserverpb/kv.ts'
import { Code, errorTable } from '../../rules/errors.ts'
import { type CallKind, rpcTable } from '../../rules/rpc-table.ts'
import type { CallRecord } from '../api/calls/call-record.ts'
import { isReadVariant } from '../api/calls/read-variant.ts'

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

/**
 * True for the ordinary calls that clients use as health checks, and for which they take a denial as success. Keelson's
 * client lists the members and requires a leader. `etcdctl endpoint health` reads the key `health`, which counts as a
 * check only if it fails, because a successful read reveals a value.
 */
export function isHealthCheck(record: CallRecord, code: Code): boolean {
  if (record.path === ClusterService.methods.memberList.path) return record.metadata('hasleader') === 'true'
  if (code === Code.OK || record.path !== KvService.methods.range.path) return false
  const request = record.request as RangeRequest | undefined
  return request?.key === 'health' && request.rangeEnd === ''
}

/** False if the status proves that a write had no effect. In doubt it is true, so that a new error cannot hide a write. */
export function mayHaveBeenApplied(code: Code, statusText: string): boolean {
  return code !== Code.InvalidArgument && !isDenial(code, statusText) && statusText !== errorTable.Overloaded.text
}
