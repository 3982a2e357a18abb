/** Response headers: the responding member, its Raft term and the store revision. */
import type { ResponseHeader } from '../../../generated/etcdserverpb/header.ts'
import type { MemberPort } from './member-port.ts'

/** @param revision the revision that the response reflects; defaults to the current one */
export function header(backend: MemberPort, revision: number = backend.revision): ResponseHeader {
  return { clusterId: backend.clusterId, memberId: backend.memberId, revision, raftTerm: backend.raftTerm }
}
