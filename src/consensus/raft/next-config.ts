/**
 * Computes the configuration that results from a change. It runs once to validate a proposal, and again when the change
 * is applied.
 */
import { Changer, type ConfChangeResult } from './conf-change.ts'
import { type ConfChange, getJointOptions, isJointExit, toConfChangeV2 } from './conf-state.ts'
import type { Index } from './entry.ts'
import type { TrackedConfig } from './tracker.ts'

/** @param lastIndex the last log index; see `Changer` */
export function nextConfig(from: TrackedConfig, lastIndex: Index, change: ConfChange): ConfChangeResult {
  const v2 = toConfChangeV2(change)
  const changer = new Changer(from, lastIndex)
  if (isJointExit(v2)) return changer.leaveJoint()
  const joint = getJointOptions(v2)
  return joint === undefined ? changer.simple(v2.changes) : changer.enterJoint(joint.autoLeave, v2.changes)
}
