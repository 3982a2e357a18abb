/** The `keelson.scrub.Scrubber` service. */
import type { ScrubberService } from '../../generated/keelson/scrub.ts'
import { whenAuthorized } from '../../protocols/api/calls/authorization.ts'
import type { Handlers } from '../../protocols/api/calls/service.ts'
import type { Host } from '../member/host.ts'

const statusWaitMs = 1_000

export function scrubHandlers(host: Host): Handlers<typeof ScrubberService> {
  return {
    scrub: ({ start, background }, call) => {
      const fail = (error: unknown): void => call.fail(error)
      const respond = async (): Promise<void> => {
        const { scrubber } = host.member.background
        if (start) scrubber.scrubNow({ background })
        call.reply(await scrubber.waitForStatus(statusWaitMs))
      }
      whenAuthorized(host, call, 'admin', fail, () => void respond().catch(fail))
    },
  }
}
