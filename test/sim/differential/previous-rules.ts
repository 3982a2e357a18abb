/** Undoes the intended differences from the previous release's core, so that the comparison finds any other. */
import { Core } from '../../../src/consensus/raft/core.ts'
import { Leadership } from '../../../src/consensus/raft/leadership.ts'

/** Runs `act` with leaders that do not repeat `MsgTimeoutNow` on a tick. */
export function withPreviousRules<T>(act: () => T): T {
  const { tick } = Leadership.prototype
  const { send } = Core.prototype
  let isTicking = false
  Leadership.prototype.tick = function () {
    isTicking = true
    tick.call(this)
    isTicking = false
  }
  Core.prototype.send = function (message) {
    if (!isTicking || message.type !== 'MsgTimeoutNow') send.call(this, message)
  }
  try {
    return act()
  } finally {
    Leadership.prototype.tick = tick
    Core.prototype.send = send
  }
}
