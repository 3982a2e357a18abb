/**
 * Membership operations for the plain HTTP APIs. These APIs use a member's name as its id (`keelson meta --id 4` names
 * the member `4`). A member that has never started has no name, so it can only be found by its member id or its
 * address.
 */
import { completeUrl, localhost, parseTcpAddress } from '../../../base/address.ts'
import { hexId } from '../../../base/bytes.ts'
import { ClusterService, type MemberInit } from '../../../generated/etcdserverpb/cluster.ts'
import { errorTable } from '../../../rules/errors.ts'
import { rejectConditions } from './conditions.ts'
import { HttpError, quoteValue } from './http-error.ts'
import { type RequestContext, RpcError } from './request-context.ts'

/** Together, the attempts outlast the few seconds for which members must be connected before a membership change. */
const unhealthyAttemptsMax = 15
const unhealthyRetryMs = 500

const { memberAdd, memberList, memberRemove } = ClusterService.methods

/** Checks that the request may change the membership, and returns the current members. */
async function prepareChange(context: RequestContext): Promise<readonly MemberInit[]> {
  rejectConditions(context.request.headers)
  const { members = [] } = await context.invoke(memberList, { linearizable: true })
  // The linearizable read comes first, so that this check sees every completed password change.
  await context.requireAdmin()
  return members
}

/**
 * Adds a member that will start with this id and peer URL. It joins as a learner and becomes a voter once it has caught
 * up, so the cluster stays available in the meantime.
 */
export async function addMember(context: RequestContext, id: string, peerUrl: string): Promise<void> {
  const members = await prepareChange(context)
  const sameName = members.find(({ name }) => name === id)
  if (sameName !== undefined && sameName.peerUrls?.includes(peerUrl) !== true) {
    throw new HttpError(409, `member ${quoteValue(id)} already exists, at ${sameName.peerUrls?.join()}`)
  }
  const owner = members.find(({ peerUrls }) => peerUrls?.includes(peerUrl))
  if (owner?.name && owner.name !== id) {
    const remedy = 'choose another address, or remove that member first'
    throw new HttpError(409, `${peerUrl} is the address of member ${quoteValue(owner.name)}: ${remedy}`)
  }
  // A member that retries after an interrupted join is already registered.
  if (owner !== undefined) return
  await retryUntilHealthy(context, () => context.invoke(memberAdd, { peerUrls: [peerUrl], isLearner: true }))
}

export async function removeMember(context: RequestContext, id: string): Promise<void> {
  const members = await prepareChange(context)
  const hasHexId = (member: MemberInit): boolean => hexId(member.id ?? 0n) === id.replace(/^0x/, '')
  const found = members.find(({ name }) => name === id) ?? members.find(hasHexId)
  if (found === undefined) {
    const known = members.map(
      ({ name, id, peerUrls }) => name || `${hexId(id ?? 0n)} at ${peerUrls?.join()}, not started`,
    )
    throw new HttpError(404, `there is no member ${quoteValue(id)}; the members are: ${known.join('; ')}`)
  }
  await retryUntilHealthy(context, () => context.invoke(memberRemove, { id: found.id }))
}

/**
 * Retries a membership change while the cluster is unhealthy. The cluster only accepts changes once its members have
 * been connected for a few seconds, and scripts written for other stores do not expect that delay.
 */
async function retryUntilHealthy(context: RequestContext, change: () => Promise<unknown>): Promise<void> {
  for (let attemptsLeft = unhealthyAttemptsMax; ; attemptsLeft--) {
    try {
      await change()
      return
    } catch (error) {
      const isUnhealthy = error instanceof RpcError && error.message === errorTable.Unhealthy.text
      if (!isUnhealthy || context.response.closed) throw error
      if (attemptsLeft === 1)
        throw new HttpError(
          503,
          `${error.message}: not all members are responding. Run keelsonctl doctor to find the member, and start it`,
        )
    }
    await new Promise<void>((resolve) => void context.options.timers.after(unhealthyRetryMs, resolve))
  }
}

/** Accepts `http://host:port` or `host:port`. */
export function parsePeerUrl(text: string, what: string): string {
  try {
    const url = completeUrl(text, localhost).replace(/\/$/, '')
    parseTcpAddress(url)
    return url
  } catch {
    throw new HttpError(400, `${what} must be a peer URL of the form http://HOST:PORT, not ${quoteValue(text)}`)
  }
}
