import type { CallHandlers, CallName } from '../../../consensus/peer/calls.ts'
import { RequestError } from '../../../rules/errors.ts'
import { toUnavailableError } from '../../../state/mvcc/types/store-closed.ts'
import type { StateMachine } from '../state/state-machine.ts'
import type { HistoryCheck } from './history-check.ts'

/** The peer calls that compare members' data. */
type HistoryCall = Extract<CallName, `history${string}`>

interface Responder {
  readonly history: Pick<HistoryCheck, 'comparison' | 'serveTally' | 'onDoubt'>
  readonly machine: Pick<StateMachine, 'membership'>
}

/** @param member returns the running member, or throws */
export function historyHandlers(
  member: () => Responder,
  onPeerHasKeys: (from: bigint) => void,
): CallHandlers<HistoryCall> {
  /** After --force-new-cluster, this member's history is no longer meant to match its former peers'. */
  const serve = async <Response>(
    from: bigint,
    run: (history: Responder['history']) => Promise<Response>,
    isWitness = false,
  ): Promise<Response> => {
    const { history, machine } = member()
    const response = await run(history).catch((error: unknown) => {
      throw toUnavailableError(error) ?? error
    })
    // A witness may be too far behind to know the caller, so it rejects only members that it has removed.
    const { membership } = machine
    if (isWitness ? membership.isRemoved(from) : membership.member(from) === undefined)
      throw new RequestError('MemberNotFound')
    return response
  }
  return {
    historySample: (sample, { from }) => serve(from, ({ comparison }) => comparison.serveSample(from, sample)),
    historyTally: (sample, { from }) => serve(from, (history) => history.serveTally(sample)),
    historyHash: (page, { from }) => serve(from, ({ comparison }) => comparison.readings.hashPage(page)),
    historyDoubt: (_, { from }) =>
      serve(from, async (history) => {
        history.onDoubt(from)
        return {}
      }),
    historyHasKeys: (_, { from }) =>
      serve(from, async () => {
        onPeerHasKeys(from)
        return {}
      }),
    historyEvidence: (request, { from }) =>
      serve(from, ({ comparison }) => comparison.readings.readEvidence(request), true),
  }
}
