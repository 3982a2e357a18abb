/** Enforces `--console=read-only`. */

import { Code } from '../../rules/errors.ts'
import { rpcTable } from '../../rules/rpc-table.ts'
import { isReadVariant } from '../api/calls/read-variant.ts'
import { type CallInterceptor, type Failure, failure, type HostedService, hostMethod } from '../api/calls/service.ts'

export const readOnlyError: Failure = failure(
  Code.PermissionDenied,
  'keelson: this console is read-only (--console=read-only)',
)

const readOnlyInterceptor: CallInterceptor = {
  unary: ({ path }, request) =>
    rpcTable.get(path)?.isReadOnly || isReadVariant(path, request) ? undefined : readOnlyError,
  stream: ({ path }) => (rpcTable.get(path)?.isReadOnly ? undefined : readOnlyError),
}

export function readOnlyServices(services: readonly HostedService[]): HostedService[] {
  return services.map(({ name, methods }) => ({
    name,
    methods: methods.map(({ definition, handle }) => hostMethod(definition, handle, readOnlyInterceptor)),
  }))
}
