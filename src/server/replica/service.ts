/** The `keelson.replica.Replica` service. Any user may read the status. Everything else needs the root role. */

import { errorMessage } from '../../base/error-message.ts'
import { redactValue } from '../../base/redact.ts'
import type { ReplicaService, ReplicaStatusInit } from '../../generated/keelson/replica.ts'
import { whenAuthorized } from '../../protocols/api/calls/authorization.ts'
import { failure, type Handlers, type UnaryCall } from '../../protocols/api/calls/service.ts'
import { Code, RequestError } from '../../rules/errors.ts'
import { parseUrls } from '../config/urls.ts'
import type { Host } from '../member/host.ts'
import { ReplicaError } from './errors.ts'
import type { LeaderRequest } from './leader.ts'

/** @param hasRegions true with `--enable-c-raft` */
export function replicaHandlers(host: Host, hasRegions: boolean): Handlers<typeof ReplicaService> {
  const serve = (call: UnaryCall<ReplicaStatusInit>, isChange: boolean, build: () => LeaderRequest): void => {
    const fail = (error: unknown): void =>
      call.fail(error instanceof ReplicaError ? failure(Code.FailedPrecondition, `keelson: ${error.message}`) : error)
    const respond = async (): Promise<void> => {
      const { replica } = host.member
      if (replica === undefined) throw new RequestError('NotCapable')
      if (hasRegions && isChange) {
        throw new ReplicaError('a cluster with --enable-c-raft cannot follow or feed another: move it with a snapshot')
      }
      call.reply(hasRegions ? replica.status() : await replica.request(build()))
    }
    const proceed = (): void => void respond().catch(fail)
    if (isChange) whenAuthorized(host, call, 'admin', fail, proceed, 'current')
    else whenAuthorized(host, call, 'authenticated', fail, proceed)
  }
  return {
    status: (value, call) => serve(call, value.verify, () => ({ case: 'status', value })),
    promote: (value, call) => serve(call, true, () => ({ case: 'promote', value })),
    feed: ({ endpoints }, call) =>
      serve(call, true, () => ({ case: 'feed', value: { endpoints: checkUrls(endpoints) } })),
    demote: (value, call) => serve(call, true, () => ({ case: 'demote', value })),
    forget: (value, call) => serve(call, true, () => ({ case: 'forget', value })),
  }
}

function checkUrls(endpoints: readonly string[]): string[] {
  const list = endpoints.join(',')
  try {
    const urls = parseUrls(list).map(({ text }) => text)
    if (urls.length === 0) throw new Error('the list is empty')
    return urls
  } catch (cause) {
    const remedy = "give the target's client URLs, such as https://etcd-1:2379,https://etcd-2:2379"
    throw new ReplicaError(`cannot feed ${JSON.stringify(redactValue(list))}: ${errorMessage(cause)}: ${remedy}`, {
      cause,
    })
  }
}
