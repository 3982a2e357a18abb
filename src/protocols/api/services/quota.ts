/** The Quotas service. Only root changes quotas, and any user lists the quotas of the prefixes that they may read. */
import type { QuotasService } from '../../../generated/keelson/quota.ts'
import { whenAuthorized } from '../calls/authorization.ts'
import { header } from '../calls/header.ts'
import type { MemberPort } from '../calls/member-port.ts'
import { type Handlers, runOrFail } from '../calls/service.ts'

export function quotaHandlers(backend: MemberPort): Handlers<typeof QuotasService> {
  return {
    quotaSet(request, call) {
      backend.quotas
        .set(request, call)
        .then(({ revision, ...change }) => call.reply({ header: header(backend, revision), ...change }))
        .catch((error: unknown) => call.fail(error))
    },

    quotaList({ prefix, serializable }, call) {
      const fail = (error: unknown): void => call.fail(error)
      const reply = (): void => call.reply({ header: header(backend), quotas: backend.quotas.list(prefix, call) })
      const read = (): void => whenAuthorized(backend, call, 'authenticated', fail, reply, 'local')
      if (serializable) read()
      else backend.linearize(call, (error) => (error === undefined ? runOrFail(call, read) : fail(error)), 'cluster')
    },

    quotaRemove({ prefix }, call) {
      backend.quotas
        .remove(prefix, call)
        .then(({ revision }) => call.reply({ header: header(backend, revision) }))
        .catch((error: unknown) => call.fail(error))
    },
  }
}
