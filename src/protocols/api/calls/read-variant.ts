import { KvService, type TxnRequest } from '../../../generated/etcdserverpb/kv.ts'
import { AlarmAction, type AlarmRequest, MaintenanceService } from '../../../generated/etcdserverpb/maintenance.ts'
import { routeTxn, TxnRoute } from './txn-route.ts'

/** True if the request only reads, although other requests of its method make changes. */
export function isReadVariant(path: string, request: unknown): boolean {
  if (path === KvService.methods.txn.path) return routeTxn(request as TxnRequest) !== TxnRoute.Replicated
  return path === MaintenanceService.methods.alarm.path && (request as AlarmRequest).action === AlarmAction.GET
}
