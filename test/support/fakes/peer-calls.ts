/** Peers without a network. Their messages pass through the real codecs. */
import {
  type CallChannel,
  type CallHandlers,
  type PeerCaller,
  sendCall,
  serveCalls,
  type UnsignedCallName,
} from '../../../src/consensus/peer/calls.ts'
import type { PeerRpc } from '../../../src/consensus/peer/handlers.ts'
import { PeerCallError } from '../../../src/consensus/peer/peer-client.ts'

/**
 * @param handlersOf returns the handlers of a peer, once for each call. A call without a handler fails as on an earlier release.
 * @param from the calling member
 */
export function fakePeerCalls(
  handlersOf: (id: bigint) => Partial<CallHandlers<UnsignedCallName>>,
  from = 1n,
): PeerCaller {
  const channel: CallChannel<bigint> = {
    async call(to, name, body) {
      const routes: Readonly<Record<string, PeerRpc>> = serveCalls(handlersOf(to) as CallHandlers<UnsignedCallName>)
      const route = routes[name]
      if (route === undefined) throw new PeerCallError('refused', `unknown call ${name}`, { status: 404 })
      return route.handle(from, body, new AbortController().signal)
    },
  }
  return { call: (to, name, request, timeoutMs) => sendCall(channel, to, name, request, { timeoutMs }) }
}
