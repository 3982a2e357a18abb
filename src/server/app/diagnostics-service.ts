/** The `keelson.diagnostics.Diagnostics` service. */
import type { DiagnosticsService, MemberReportInit } from '../../generated/keelson/diagnostics.ts'
import { whenAuthorized } from '../../protocols/api/calls/authorization.ts'
import { header } from '../../protocols/api/calls/header.ts'
import { type Handlers, replyWhenResolved } from '../../protocols/api/calls/service.ts'
import type { Host } from '../member/host.ts'

export function diagnosticsHandlers(
  host: Host,
  reportMembers: () => Promise<MemberReportInit[]>,
): Handlers<typeof DiagnosticsService> {
  return {
    memberReports: (_request, call) => {
      const respond = (): void =>
        replyWhenResolved(call, reportMembers(), (reports) => ({ header: header(host, 0), reports }))
      whenAuthorized(host, call, 'authenticated', (error) => call.fail(error), respond)
    },
  }
}
