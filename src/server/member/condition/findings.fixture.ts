import type { Finding } from './transitions.ts'

const cause = new Error('ENOSPC')
const lasting = { message: 'checksum', mayPass: false }
const passing = { message: 'EIO', mayPass: true }

/** One of each finding that the state machine tells apart. */
export const findings = {
  unreadable: { kind: 'damaged', damage: passing },
  unreadableAtStart: { kind: 'stateless', damage: passing },
  unreadableInApply: { kind: 'halted', damage: passing, isSoleVoter: false },
  unreadableInApplyAlone: { kind: 'halted', damage: passing, isSoleVoter: true },
  readable: { kind: 'readable' },
  stateless: { kind: 'stateless', damage: lasting },
  damaged: { kind: 'damaged', damage: lasting },
  halted: { kind: 'halted', damage: lasting, isSoleVoter: false },
  haltedAlone: { kind: 'halted', damage: lasting, isSoleVoter: true },
  diskFailed: { kind: 'diskFailed', cause, isSoleVoter: false, atMs: 0 },
  diskFailedAlone: { kind: 'diskFailed', cause, isSoleVoter: true, atMs: 0 },
  abstained: { kind: 'abstained' },
  admitted: { kind: 'admitted' },
  agreed: { kind: 'agreed' },
  inconclusive: { kind: 'inconclusive' },
  disputed: { kind: 'disputed', reason: 'x' },
  outvoted: { kind: 'outvoted', divergence: { reason: 'x', majority: [1n, 2n] } },
  otherHash: { kind: 'hashCompared', differs: true },
  sameHash: { kind: 'hashCompared', differs: false },
  alarm: { kind: 'corruptAlarm', isActive: true },
  disarmed: { kind: 'corruptAlarm', isActive: false },
} as const satisfies Record<string, Finding>

/** The findings that say nothing about the member's data. */
export const sickFindings = {
  stalled: { kind: 'availability', availability: 'stalled', hasServingPeer: true, outageStage: 'brief' },
  cutOff: { kind: 'availability', availability: 'cutOff', hasServingPeer: true, outageStage: 'brief' },
  isolated: { kind: 'availability', availability: 'isolated', hasServingPeer: false, outageStage: 'brief' },
  recovering: { kind: 'availability', availability: 'recovering', hasServingPeer: false, outageStage: 'brief' },
  available: { kind: 'availability', availability: 'available', hasServingPeer: false, outageStage: 'brief' },
  slow: { kind: 'slow', cause: 'disk' },
  fast: { kind: 'slow', cause: undefined },
} as const satisfies Record<string, Finding>
