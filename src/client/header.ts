/** The response header, which identifies the source of a response. */
import type { ResponseHeader } from '../generated/etcdserverpb/header.ts'

export interface Header {
  readonly clusterId: bigint
  /** The member that responded. */
  readonly memberId: bigint
  /** The store's revision when the response was created. */
  readonly revision: number
  readonly raftTerm: number
}

/** Replaces a missing header with zeros. Responses inside a transaction have no header, or only its revision. */
export function headerOrDefault(header: ResponseHeader | undefined): Header {
  return header ?? { clusterId: 0n, memberId: 0n, revision: 0, raftTerm: 0 }
}
