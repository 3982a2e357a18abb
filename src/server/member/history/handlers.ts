import { RequestError } from '../../../base/errors.ts'
import type { PeerRpc } from '../../../consensus/peer/handlers.ts'
import { toUnavailableError } from '../../../state/mvcc/store-closed.ts'
import type { StateMachine } from '../state/state-machine.ts'
import type { HistoryCheck } from './history-check.ts'
import { type HistoryCall, historyCalls, type RequestOf, type ResponseOf } from './messages.ts'

interface Responder {
  readonly history: Pick<HistoryCheck, 'comparison' | 'serveTally' | 'onDoubt'>
  readonly machine: Pick<StateMachine, 'membership'>
}

/** @param member returns the running member, or throws */
export function historyHandlers(
  member: () => Responder,
  onPeerHasKeys: (from: bigint) => void,
): Record<HistoryCall, PeerRpc> {
  const serve = <Call extends HistoryCall>(
    name: Call,
    run: (history: Responder['history'], request: RequestOf<Call>, from: bigint) => Promise<ResponseOf<Call>>,
  ): PeerRpc => ({
    from: 'members',
    handle: async (from, body) => {
      const { history, machine } = member()
      const response = await run(history, historyCalls[name].request.decode(body), from).catch((error: unknown) => {
        throw toUnavailableError(error) ?? error
      })
      // After --force-new-cluster, this member's history is no longer meant to match its former peers'. A witness may
      // be too far behind to know the caller, so it rejects only members that it has removed.
      const { membership } = machine
      if (name === 'historyEvidence' ? membership.isRemoved(from) : membership.member(from) === undefined)
        throw new RequestError('MemberNotFound')
      return historyCalls[name].response.encode(response)
    },
  })
  return {
    historySample: serve('historySample', ({ comparison }, sample, from) => comparison.serveSample(from, sample)),
    historyTally: serve('historyTally', (history, sample) => history.serveTally(sample)),
    historyHash: serve('historyHash', ({ comparison }, page) => comparison.readings.hashPage(page)),
    historyDoubt: serve('historyDoubt', async (history, _request, from) => {
      history.onDoubt(from)
      return {}
    }),
    historyHasKeys: serve('historyHasKeys', async (_history, _request, from) => {
      onPeerHasKeys(from)
      return {}
    }),
    historyEvidence: serve('historyEvidence', ({ comparison }, request) => comparison.readings.readEvidence(request)),
  }
}
