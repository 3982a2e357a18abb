/**
 * The route on the client port at which a member without peer links asks another member whether it serves.
 *
 * A client URL may lead to a load balancer, or back to the caller. The request therefore names the member that it is meant
 * for, and any other member responds with 404.
 */
import type { IncomingMessage, ServerResponse } from 'node:http'
import { hexId } from '../../base/bytes.ts'
import type { MemberPort } from '../api/calls/member-port.ts'
import { sendJson, sendNotFound } from './reply.ts'

/** The plain HTTP key API treats no path under `/debug` as a key. */
export const servingProbePath = '/debug/serving'

export type ProbedMember = Pick<MemberPort, 'clusterId' | 'memberId' | 'servingStatus'>

export function servingProbeTarget(clusterId: bigint, memberId: bigint): string {
  return `${servingProbePath}?cluster=${hexId(clusterId)}&member=${hexId(memberId)}`
}

export function serveServingProbe(member: ProbedMember, request: IncomingMessage, response: ServerResponse): void {
  const { clusterId, memberId, servingStatus } = member
  if (request.url !== servingProbeTarget(clusterId, memberId) || servingStatus === undefined) sendNotFound(response)
  else sendJson(response, 200, JSON.stringify(servingStatus))
}
