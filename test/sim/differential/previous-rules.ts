/** Undoes the intended differences from the previous release's core, so that the comparison finds any other. */
import { Core } from '../../../src/consensus/raft/core.ts'
import { Leadership } from '../../../src/consensus/raft/leadership.ts'
import { whileReplaced } from '../../support/raft/replace-methods.ts'

/** Runs `act` with leaders that do not repeat `MsgTimeoutNow` on a tick. */
export function withPreviousRules<T>(act: () => T): T {
  const { tick } = Leadership.prototype
  const { send } = Core.prototype
  let isTicking = false
  return whileReplaced((replace) => {
    replace(Leadership.prototype, 'tick', function (this: Leadership) {
      isTicking = true
      tick.call(this)
      isTicking = false
    })
    replace(Core.prototype, 'send', function (this: Core, message) {
      if (!isTicking || message.type !== 'MsgTimeoutNow') send.call(this, message)
    })
  }, act)
}
