import { RequestError } from '../../../base/errors.ts'
import type { PeerRpc } from '../../../consensus/peer/handlers.ts'
import type { PageRequest } from '../../../state/mvcc/hash-page.ts'
import type { KeySample } from '../../../state/mvcc/key-sample.ts'
import { toUnavailableError } from '../../../state/mvcc/store-closed.ts'
import type { Member } from '../member.ts'
import type { HistoryCheck } from './history-check.ts'

/** @param member returns the running member, or throws */
export function historyHandlers(
  member: () => Member,
): Record<'historySample' | 'historyTally' | 'historyHash', PeerRpc> {
  const serve = <Request>(run: (history: HistoryCheck, request: Request) => Promise<unknown>): PeerRpc => ({
    from: 'members',
    handle: async (from, body) => {
      const { history, machine } = member()
      const response = await run(history, JSON.parse(body.toString()) as Request).catch((error: unknown) => {
        throw toUnavailableError(error) ?? error
      })
      // After --force-new-cluster, this member's history is no longer meant to match its former peers'.
      if (machine.membership.member(from) === undefined) throw new RequestError('MemberNotFound')
      return Buffer.from(JSON.stringify(response))
    },
  })
  return {
    historySample: serve(({ comparison }, sample: KeySample) => comparison.read(sample)),
    historyTally: serve(async (history, sample: KeySample) => (await history.serveTally(sample)).map(String)),
    historyHash: serve(({ comparison }, page: PageRequest) => comparison.hashPage(page)),
  }
}
