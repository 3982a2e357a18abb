/** Runs `doctor --scrub`. */
import { causeMessage } from '../../../base/error-message.ts'
import { formatBinarySize } from '../../../base/format-size.ts'
import { codeOf } from '../../../client/errors.ts'
import type { Client } from '../../../client/index.ts'
import { ScrubberService, ScrubStatus } from '../../../generated/keelson/scrub.ts'
import {
  type ClusterView,
  getMemberDisplayName,
  isDirectlyReachable,
  type MemberView,
} from '../../../operations/doctor/cluster-view.ts'
import { Code } from '../../../rules/errors.ts'

/** A member holds each call for up to this long. */
const statusWaitMs = 1_000

interface ScrubOptions {
  /** For each call, not for the whole scrub. */
  readonly timeoutMs: number
  readonly onProgress: (line: string) => void
}

/** Scrubs one member at a time, so that the disks of a quorum stay free for writes. */
export async function scrubMembers(
  client: Client,
  view: ClusterView,
  options: ScrubOptions,
): Promise<ReadonlyMap<bigint, ScrubStatus>> {
  const results = new Map<bigint, ScrubStatus>()
  for (const each of view.members) {
    if (isDirectlyReachable(each)) results.set(each.member.id, await scrubMember(client, each, options))
  }
  return results
}

async function scrubMember(
  client: Client,
  { member, endpoint }: MemberView,
  { timeoutMs, onProgress }: ScrubOptions,
): Promise<ScrubStatus> {
  const options = { endpoint, timeoutMs: timeoutMs && timeoutMs + statusWaitMs }
  let status = ScrubStatus.create({})
  try {
    for (let start = true; start || status.running; start = false) {
      const next = await client.call(ScrubberService.methods.scrub, { start }, options)
      // A member that has repaired itself since the last call no longer knows the scrub.
      if (!next.running && !next.complete && next.error === '') break
      if (next.verifiedBytes !== status.verifiedBytes) {
        const percent = Math.floor((100 * next.verifiedBytes) / Math.max(1, next.totalBytes))
        onProgress(`scrubbing ${getMemberDisplayName(member)}: ${percent}% of ${formatBinarySize(next.totalBytes)}`)
      }
      status = next
    }
    return status
  } catch (error) {
    const code = codeOf(error)
    if (code === undefined) throw error
    return {
      ...status,
      error: code === Code.Unimplemented ? 'it is etcd or a proxy' : causeMessage(error),
    }
  }
}
