/** Enforces `--console=read-only` with an allowlist, so a new method is rejected until it is listed here. */

import { Code } from '../../base/errors.ts'
import type { TxnRequest } from '../../generated/etcdserverpb/kv.ts'
import { AlarmAction, type AlarmRequest } from '../../generated/etcdserverpb/maintenance.ts'
import { isReadOnly } from '../api/kv-check.ts'
import { type CallInterceptor, type Failure, failure, type HostedService, hostMethod } from '../api/service.ts'

export const readOnlyError: Failure = failure(
  Code.PermissionDenied,
  'keelson: this console is read-only (--console=read-only)',
)

const readMethods: ReadonlySet<string> = new Set([
  ...['Range', 'RangeStream', 'Watch', 'LeaseTimeToLive', 'LeaseLeases', 'Leader', 'Observe'],
  ...['MemberList', 'Status', 'Hash', 'HashKV'],
  ...['AuthStatus', 'UserGet', 'UserList', 'RoleGet', 'RoleList'],
  ...['Tree', 'Search', 'Weigh', 'History', 'Changes', 'Locks', 'Preview'],
  ...['ClientList', 'Authors'],
  'QuotaList',
  'Snapshot',
])

function isReadRequest(name: string, request: unknown): boolean {
  if (name === 'Txn') return isReadOnly(request as TxnRequest)
  if (name === 'Alarm') return (request as AlarmRequest).action === AlarmAction.GET
  return readMethods.has(name)
}

const readOnlyInterceptor: CallInterceptor = {
  unary: ({ name }, request) => (isReadRequest(name, request) ? undefined : readOnlyError),
  stream: ({ name }) => (readMethods.has(name) ? undefined : readOnlyError),
}

export function readOnlyServices(services: readonly HostedService[]): HostedService[] {
  return services.map(({ name, methods }) => ({
    name,
    methods: methods.map(({ definition, handle }) => hostMethod(definition, handle, readOnlyInterceptor)),
  }))
}
